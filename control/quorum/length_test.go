package quorum

import "testing"

func TestWhatARememberedLengthShows(t *testing.T) {
	log := LengthOf(20, 5)
	for name, c := range map[string]struct {
		reports       []Length
		older, proved bool
	}{
		"nothing":                      {},
		"the log before it was cut":    {reports: []Length{LengthOf(25, 0), log}},
		"one more entry":               {reports: []Length{LengthOf(25, 0), LengthOf(21, 5)}, older: true, proved: true},
		"reports out of order":         {reports: []Length{LengthOf(21, 5), log}, older: true, proved: true},
		"an earlier version, the same": {reports: []Length{{Last: 20}}},
		"an earlier version, more":     {reports: []Length{{Last: 21}}, older: true},
		"more after a downgrade":       {reports: []Length{log, {Last: 21}}, older: true},
		"the same after an upgrade":    {reports: []Length{{Last: 20}, LengthOf(25, 0), log}},
		"more before an upgrade":       {reports: []Length{{Last: 21}, log}, older: true},
	} {
		var remembered Length
		for _, r := range c.reports {
			remembered = remembered.Then(r)
		}
		if d := (Directory{Log: log, Remembered: []Length{{}, remembered}}); d.Older() != c.older || d.Proved() != c.proved {
			t.Errorf("%s: %+v is older: %t, proved: %t", name, d, d.Older(), d.Proved())
		}
	}
}
