package raft

import (
	"slices"
	"testing"
	"testing/synctest"
)

func TestEqualReportsCompareEqual(t *testing.T) {
	t.Parallel()
	n := newBed(t).lead()
	if a, b := n.Report(), n.Report(); a.Addresses == nil || a.Addresses != b.Addresses {
		t.Errorf("two reports of a node have the lists %p and %p", a.Addresses, b.Addresses)
	}

	hear := func(lists *Addresses) Report {
		n.Heard(Report{RaftID: "2~b", Address: "b:7400", Addresses: lists})
		h, _ := n.lastHeard("2~b")
		return h.Report
	}
	first := hear(&Addresses{Agents: []string{"b:7401"}})
	if again := hear(&Addresses{Agents: []string{"b:7401"}}); again != first {
		t.Errorf("the same report was heard as %+v and as %+v", first, again)
	}
	if moved := hear(&Addresses{Agents: []string{"c:7401"}}); moved == first || moved.Agents[0] != "c:7401" {
		t.Errorf("another address was heard as %+v", moved.Addresses)
	}
	if bare := hear(nil); len(bare.Agents) != 0 || bare != hear(nil) || bare != hear(&Addresses{}) {
		t.Errorf("a report without lists was heard as %+v", bare)
	}
}

func TestEqualDisklessReportsCompareEqual(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDisklessBed(t)
		leader, standby := b.start("a"), b.start("b")
		synctest.Wait()
		if first, again := standby.Report(), standby.Report(); first != again {
			t.Errorf("a standby reports %+v and %+v", first, again)
		}
		for _, d := range []*Diskless{leader, standby} {
			reports := func() []Report {
				leader.Heard(Report{RaftID: "3~c", Address: "c", Addresses: &Addresses{Agents: []string{"c:7401"}}})
				leader.Heard(Report{RaftID: "4~d", Address: "d"})
				all, _ := d.Reports()
				return all
			}
			first, again := reports(), reports()
			if len(first) == 0 || !slices.Equal(first, again) || slices.ContainsFunc(first, func(r Report) bool { return r.Addresses == nil }) {
				t.Errorf("node %s has heard %+v and %+v", d.Identity().Node, first, again)
			}
		}
	})
}
