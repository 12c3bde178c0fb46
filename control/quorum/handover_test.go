package quorum

import (
	"slices"
	"testing"
	"time"
)

func TestHandover(t *testing.T) {
	all, noBucket := Links{true, true, true}, Links{Reaches: true, Reached: true}
	unreached, alone := Links{Bucket: true, Reaches: true}, Links{Bucket: true, Reached: true}
	for name, one := range map[string]struct {
		own, b, c Links
		want      []string
	}{
		"only the leader lacks the bucket": {noBucket, all, all, []string{"", "", "b", "c"}},
		"all lack it":                      {noBucket, noBucket, noBucket, []string{"", "", "", ""}},
		"all pass the test":                {all, all, all, []string{"", "", "", ""}},
		"the best one is chosen":           {noBucket, unreached, all, []string{"", "", "c", "b"}},
		"nobody can call the leader":       {unreached, noBucket, all, []string{"", "", "c", ""}},
		"one can't win, one doesn't say":   {noBucket, alone, Links{}, []string{"", "", "", ""}},
	} {
		var h Handover
		var got []string
		for range one.want {
			got = append(got, h.Compare(one.own, map[string]Links{"b": one.b, "c": one.c}))
		}
		if !slices.Equal(got, one.want) {
			t.Errorf("%s: %q, want %q", name, got, one.want)
		}
	}
}

func TestHandoverNeedsAnUnbrokenSeries(t *testing.T) {
	all := Links{true, true, true}
	others := map[string]Links{"b": all}
	for name, interrupt := range map[string]func(*Handover){
		"the leader passes a test": func(h *Handover) { h.Compare(all, others) },
		"the other node fails one": func(h *Handover) { h.Compare(Links{}, nil) },
		"the stall ends":           func(h *Handover) { h.Due(0, true) },
	} {
		var h Handover
		for range 3 {
			if next := h.Compare(Links{}, others) + h.Compare(Links{}, others); next != "" {
				t.Errorf("%s, and %s takes over", name, next)
			}
			interrupt(&h)
		}
	}
}

func TestSearchTriesARelaySeldom(t *testing.T) {
	var s Search
	var tried []int
	for _, second := range []int{0, 1, 2, 3, 4, 60, 61, 62} {
		if s.Failed(time.Duration(second) * time.Second) {
			tried = append(tried, second)
		}
	}
	if s.Found(); s.Failed(65*time.Second) || !slices.Equal(tried, []int{2, 4, 62}) {
		t.Errorf("relays are tried after %v seconds, or at once after a leader was found", tried)
	}
}
