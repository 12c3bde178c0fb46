package coordinator

import (
	"fmt"
	"testing"

	"github.com/isthmusdata/isthmus/internal/kafka"
)

// joinThrough asks for a member id through an agent group with a budget.
func joinThrough(m *Machine, agentGroup, group, random string) *JoinReply {
	m.Join(0, Join{
		Request: 1, Group: group, Random: random, RequireMember: true, SessionTimeoutMs: 60_000, ProtocolType: "consumer",
		Protocols: []Protocol{{Name: "range"}}, AgentGroup: agentGroup, MaxGroups: 2,
	})
	return m.Take().Replies[0].Join
}

func TestAnAgentGroupLeavesGroupsAndMemoryToOthers(t *testing.T) {
	c := Default()
	c.MaxTotalBytes = 100_000
	m := New(c)
	for i, want := range []int16{kafka.MemberIDRequired, kafka.MemberIDRequired, kafka.CoordinatorNotAvailable} {
		if r := joinThrough(m, "rival", fmt.Sprint("g", i), "x"); r.Code != want {
			t.Errorf("consumer group %d: %+v", i, r)
		}
	}
	for i := 0; joinThrough(m, "rival", "g0", fmt.Sprint(i)).Code == kafka.MemberIDRequired; i++ {
	}
	if r := joinThrough(m, "prod", "theirs", "x"); r.Code != kafka.MemberIDRequired || m.bytes < 70_000 || m.bytes > 76_000 {
		t.Errorf("members take %d bytes, and one of another agent group gets %+v", m.bytes, r)
	}
	m.Drop("g0")
	if r := joinThrough(m, "rival", "g2", "x"); r.Code != kafka.MemberIDRequired {
		t.Errorf("after a consumer group is dropped: %+v", r)
	}
}

func TestMembersThatLeaveLeaveNoTimers(t *testing.T) {
	m := New(Default())
	stays := joinThrough(m, "prod", "theirs", "x").Member
	for i := range 10_000 {
		m.Leave(0, "g", []Leaver{{Member: joinThrough(m, "rival", "g", fmt.Sprint(i)).Member}})
	}
	if n := m.timers.Len(); n > 2000 {
		t.Errorf("%d timers are queued", n)
	}
	if m.Tick(60_000); m.groups["theirs"].pending[stays] != nil {
		t.Error("a timer that was set before does not fire")
	}
}
