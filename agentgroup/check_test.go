package agentgroup

import (
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// TestCheckFindsAKilledMemberBeforeGossipDoes: probes are effectively off here, so only the refused connection can
// reveal it.
func TestCheckFindsAKilledMemberBeforeGossipDoes(t *testing.T) {
	sleepy := func(c *Config, _ *Member, _ *Deps) { c.ProbeInterval, c.ProbeTimeout = time.Hour, time.Second }
	one := agent(t, "prod", 1, nil, sleepy)
	seeds := []string{one.Self().Gossip}
	two := agent(t, "prod", 2, seeds, sleepy)
	agent(t, "prod", 3, seeds, sleepy)
	one.seesIDs(t, "1 2 3")
	one.Check()
	one.seesIDs(t, "1 2 3")

	if err := two.Close(); err != nil {
		t.Fatal(err)
	}
	eventually.True(t, "a check removes the killed member", func() bool { // on a busy machine, a check may time out
		one.Check()
		return ids(one.Members()) == "1 3"
	})
	if m, ok := one.Leader(topic.Partition{Topic: topic.ID{1}}, "a", "produce"); !ok || m.NodeID == 2 {
		t.Errorf("the leader is %v (%v), which was killed", m.NodeID, ok)
	}
}
