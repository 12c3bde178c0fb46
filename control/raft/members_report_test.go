package raft

import "testing"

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
		t.Errorf("another address was heard as %+v", moved.Lists())
	}
	if bare := hear(nil); bare != (Report{RaftID: "2~b", Address: "b:7400"}) || len(bare.Lists().Agents) != 0 {
		t.Errorf("a report without lists was heard as %+v", bare)
	}
}
