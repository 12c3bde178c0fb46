package raft

import (
	"testing"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

func TestRemovingTheLastOlderNodeRaisesTheRules(t *testing.T) {
	t.Parallel()
	n := newBed(t).lead()
	const oldest = controlpb.OldestRules - 1
	mixed := control.NewState(n.config.Limits)
	mixed.Apply(announcement(&controlpb.AnnounceNodeCommand{Node: "oldest", Rules: oldest}))
	mixed.Apply(announcement(&controlpb.AnnounceNodeCommand{Node: "older", Rules: oldest + 1}))
	mixed.Apply(announcement(&controlpb.AnnounceNodeCommand{Node: n.identity.Node, Rules: control.Rules}))
	n.machine.mu.Lock()
	n.machine.state = mixed // this version can't begin a log with older rules
	n.machine.mu.Unlock()

	for _, step := range []struct {
		node string
		want uint32
	}{{"oldest", oldest + 1}, {"older", control.Rules}} {
		if err := n.Remove(t.Context(), step.node); err != nil {
			t.Fatal(err)
		}
		n.Peek(func(s *control.State) {
			if s.Rules() != step.want {
				t.Errorf("without node %s the rules are %d, want %d", step.node, s.Rules(), step.want)
			}
		})
	}
}
