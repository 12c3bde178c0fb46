package mesh

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// names describes a column, with an account's heading in brackets.
func names(boxes []Box) string {
	var all []string
	for _, b := range boxes {
		if b.Account != "" {
			all = append(all, "["+b.Account+"]")
		}
		for _, r := range b.Rows {
			switch {
			case r.Rest > 0:
				all = append(all, fmt.Sprintf("+%d %s", r.Rest, r.RestOf))
			case r.Group != "":
				all = append(all, r.Group)
			default:
				all = append(all, r.Account+r.Share)
			}
		}
	}
	return strings.Join(all, " ")
}

func TestFewGroupsStandInTheirAccountsNextToTheirShares(t *testing.T) {
	m := Draw([]Use{
		{Account: "A", Group: "a1", Share: "orders", Reads: true},
		{Account: "B", Group: "b", Share: "clicks", Reads: true},
		{Account: "A", Group: "a2", Share: "orders", Reads: true},
		{Group: "alone", Reads: true},
		{Group: "prod", Share: "orders"},
	}, []string{"orders", "clicks"}, nil)
	for _, c := range [][2]string{{names(m.Writers), "prod"}, {names(m.Shares), "clicks orders"}, {names(m.Readers), "[B] b [A] a1 a2 alone"}} {
		if c[0] != c[1] {
			t.Errorf("a column is %q, want %q", c[0], c[1])
		}
	}
	if want := 2*headHeight + 4*rowHeight + 2*gap; m.Height != want || len(m.Reads) != 3 || len(m.Writes) != 1 {
		t.Errorf("height %d with %d and %d lines, want %d with 1 and 3", m.Height, len(m.Writes), len(m.Reads), want)
	}
}

func accounts(n int) (uses []Use) {
	for i := range n {
		name := fmt.Sprintf("%02d", i)
		uses = append(uses, Use{Account: name, Group: "g" + name, Share: "s", Reads: true, Rate: int64(100 + i)})
	}
	return uses
}

func TestProblemsComeFirstThenEndsThenRates(t *testing.T) {
	uses := accounts(20)
	uses[3].Level, uses[1].Level = Problem, Warning
	if got, want := names(Draw(uses, []string{"s"}, nil).Readers), "03 01 19 18 17 16 15 14 +12 account"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	for i := range uses {
		uses[i].Account = "one"
	}
	if got, want := names(Draw(uses, []string{"s"}, nil).Readers), "[one] g03 g01 g19 g18 g17 g16 g15 g14 +12 group"; got != want {
		t.Errorf("of one account: got %q, want %q", got, want)
	}
}

func TestRowsKeepTheirPlacesWhenRatesChange(t *testing.T) {
	uses := accounts(20)
	before := Draw(uses, []string{"s"}, nil)
	uses[0].Rate, uses[19].Rate, uses[2].Level = 1e9, 0, Problem
	after := Draw(uses, []string{"s"}, before.Order)
	if names(after.Readers) != names(before.Readers) {
		t.Errorf("%q became %q", names(before.Readers), names(after.Readers))
	}
	if rest := after.Readers[MaxRows].Rows[0]; rest.Worst.Group != "g02" {
		t.Errorf("the last row hides the new problem: %+v", rest.Worst)
	}
}

// Whatever the cluster, the map is small, loses no bytes, and each line ends at its boxes.
func TestEveryMapIsSmallAndComplete(t *testing.T) {
	for seed := range uint64(200) {
		rng := rand.New(rand.NewPCG(seed, 0))
		var shares []string
		for i := range 1 + rng.IntN(30) {
			shares = append(shares, fmt.Sprint("s", i))
		}
		var uses []Use
		var want, got int64
		for range rng.IntN(1 + int(seed)) {
			g := rng.IntN(100)
			u := Use{Group: fmt.Sprint("g", g), Share: shares[rng.IntN(len(shares))], Reads: rng.IntN(2) == 0, Rate: rng.Int64N(1000), Blocked: rng.IntN(9) == 0}
			if g%7 > 0 {
				u.Account = fmt.Sprint("a", g%(1+int(seed)%40))
			}
			uses, want = append(uses, u), want+u.Rate
		}
		m := Draw(uses, shares, nil)
		for _, column := range [][]Box{m.Writers, m.Shares, m.Readers} {
			rows := 0
			for _, b := range column {
				rows += len(b.Rows)
			}
			if rows > MaxRows+1 {
				t.Fatalf("seed %d: a column has %d rows", seed, rows)
			}
		}
		for _, l := range slices.Concat(m.Writes, m.Reads) {
			got += l.Rate
			if 2*max(l.sideY-l.side.middle, l.side.middle-l.sideY) > rowHeight || 2*max(l.shareY-l.share.middle, l.share.middle-l.shareY) > shareHeight {
				t.Fatalf("seed %d: the line %s misses a box", seed, l.Path)
			}
			if l.Width < idleWidth || l.Width > widestWidth {
				t.Fatalf("seed %d: a line is %v wide", seed, l.Width)
			}
		}
		if got != want {
			t.Fatalf("seed %d: the lines carry %d bytes of %d", seed, got, want)
		}
	}
}

func TestPartnersWithAShareEachAreNamedWithTheirShares(t *testing.T) {
	shares, uses := []string{"source"}, []Use{{Account: "owner", Group: "owner", Share: "source", Reads: true}}
	for i := range 500 {
		name := fmt.Sprintf("%03d", i)
		shares = append(shares, "for-"+name)
		uses = append(uses, Use{Account: name, Group: name, Share: "for-" + name, Reads: true})
		if i >= 493 { // these get records, which they have yet to read
			uses = append(uses, Use{Account: "owner", Group: "owner", Share: "for-" + name, Rate: 100})
		}
	}
	m := Draw(uses, shares, nil)
	if got, want := names(m.Shares), "for-493 for-494 for-495 for-496 for-497 for-498 for-499 source +493 share"; got != want {
		t.Errorf("the shares are %q, want %q", got, want)
	}
	if got, want := names(m.Readers), "493 494 495 496 497 498 499 owner +493 account"; got != want {
		t.Errorf("the readers are %q, want %q", got, want)
	}
}
