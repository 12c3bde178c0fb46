package agentgroup

import (
	"reflect"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/topic"
)

// In a group that is getting a second listener, one agent is old, one has both listeners, and one has closed the first.
func TestClientsSeeOnlyAgentsWithTheirListener(t *testing.T) {
	old := Member{NodeID: 1, Host: "a", Port: 9092}
	both := Member{NodeID: 2, Host: "b", Port: 9092, Cut: true, Addresses: []Address{{"default", "b", 9092}, {"secure", "b.example", 9093}}}
	moved := Member{NodeID: 3, Host: "c", Port: 9093, Addresses: []Address{{"secure", "c", 9093}}}
	var members []Member
	for _, m := range []Member{old, both, moved} {
		read, err := parseMeta(appendMeta(nil, m))
		if err != nil || !reflect.DeepEqual(read, m.normal()) {
			t.Fatalf("gossiped %+v, read %+v, %v", m, read, err)
		}
		members = append(members, read)
	}
	g := &Group{self: both, start: time.Now()}
	g.ring.Store(NewRing(0).With(0, members))

	for listener, want := range map[string]struct {
		members []Address
		other   int32 // the only member there that reaches the control plane
	}{
		"default": {[]Address{{"", "a", 9092}, {"", "b", 9092}}, 1},
		"secure":  {[]Address{{"", "b.example", 9093}, {"", "c", 9093}}, 3},
	} {
		v := g.At(listener)
		var got []Address
		for _, m := range v.Members() {
			got = append(got, Address{Host: m.Host, Port: m.Port})
		}
		if !reflect.DeepEqual(got, want.members) {
			t.Errorf("%s: members %v, want %v", listener, got, want.members)
		}
		for i := range int32(50) {
			if m, ok := v.CoordinatorOf(topic.Partition{Index: i}, "", ""); !ok || m.NodeID != want.other {
				t.Fatalf("%s: name %d has the coordinator %d, want %d", listener, i, m.NodeID, want.other)
			}
			if m, ok := v.Leader(topic.Partition{Index: i}, "", ""); !ok || m.NodeID != want.other {
				t.Fatalf("%s: partition %d has the leader %d, want %d", listener, i, m.NodeID, want.other)
			}
		}
	}
}

// TestCoordinatorsStayWhileMembersSettle: they are the leaders of the settled group from the start, whichever member is asked.
func TestCoordinatorsStayWhileMembersSettle(t *testing.T) {
	viewOf := func(self, settled int) View {
		members := make([]Member, 4)
		for i := range members {
			members[i] = Member{NodeID: int32(i + 1), Slot: uint32(i + 1), Roles: []string{RoleFetch}, Settled: i < settled}
		}
		g := &Group{self: members[self]}
		g.ring.Store(NewRing(settle).With(0, members))
		return g.At("default")
	}
	for _, p := range partitions() {
		want, _ := viewOf(0, 4).Leader(p, "", RoleFetch)
		for n := range 4 {
			if got, ok := viewOf(n, n).CoordinatorOf(p, "", RoleFetch); !ok || got.NodeID != want.NodeID {
				t.Fatalf("with %d settled members, %v has the coordinator %d, want %d", n, p, got.NodeID, want.NodeID)
			}
		}
	}
}
