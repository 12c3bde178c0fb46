package scale

import (
	"bytes"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/paced"
)

// TestOthersGetTurns: a read or a tick visits a limited number of entries before others may use the state.
func TestOthersGetTurns(t *testing.T) {
	const n = 3 * paced.AtOnce
	holds, err := Holds(Sizes{Topics: n, Wide: n, Producers: 3, Spread: n, Transactions: n, Groups: n, Offsets: 4 * n, Grants: n, Bindings: n, Sessions: n, Entries: 100 * n})
	if err != nil {
		t.Fatal(err)
	}
	for _, h := range holds {
		if h.Most > 0 && h.Turns < h.Entries/h.Most {
			t.Errorf("%s: %d entries in %d turns, but one turn should have %d", h.What, h.Entries, h.Turns, h.Most)
		}
	}
	var out bytes.Buffer
	if err := PrintHolds(&out, holds); err != nil || strings.Count(out.String(), "\n") != len(holds)+2 {
		t.Errorf("%v\n%s", err, out.String())
	}
}
