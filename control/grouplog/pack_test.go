package grouplog

import (
	"bytes"
	"errors"
	"fmt"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/coordinator"
)

// large returns a group with n members that subscribe to the same topics with two
// protocols.
func large(n, topics int) *controlpb.SyncGroupCommand {
	var said []byte
	for i := range topics {
		said = fmt.Appendf(said, "warehouse.inventory.changes.%05d", i)
	}
	g := &controlpb.SyncGroupCommand{Group: "g", ProtocolType: "consumer", Protocol: "range", Generation: 7, Leader: "member-0"}
	for i := range n {
		g.Members = append(g.Members, &controlpb.GroupMember{
			Id: fmt.Sprintf("member-%d", i), ClientId: "c", ClientHost: "/10.0.0.1", SessionTimeoutMs: 45000, RebalanceTimeoutMs: 60000,
			Assignment: fmt.Appendf(nil, "partitions of %d", i),
			Protocols:  []*controlpb.GroupProtocol{{Name: "range", Metadata: said}, {Name: "sticky", Metadata: said}, {Name: "silent"}},
		})
	}
	return g
}

// TestPackedGroupIsReadBack: 1,000 members with 10,000 topics each take about as much
// space as one, and unpacking restores them.
func TestPackedGroupIsReadBack(t *testing.T) {
	g := large(1000, 10_000)
	packed, err := pack(g)
	if err != nil {
		t.Fatal(err)
	}
	if one := len(g.Members[0].Protocols[0].Metadata); storedBytes(g) > 2*one || len(packed.GetPacked()) > one/2 || len(packed.GetMembers()) > 0 {
		t.Errorf("one subscription has %d bytes; the group has %d, and %d packed", one, storedBytes(g), len(packed.GetPacked()))
	}
	members, err := unpack(packed.GetPacked())
	if err != nil || len(members) != len(g.Members) {
		t.Fatalf("%d members come back: %v", len(members), err)
	}
	for i, m := range members {
		if !proto.Equal(m, g.Members[i]) {
			t.Fatalf("member %d comes back as %.300v", i, m)
		}
	}
	for _, damaged := range [][]byte{packed.GetPacked()[:100], []byte("nothing that was packed")} {
		if _, err := unpack(damaged); err == nil {
			t.Error("damaged members are read")
		}
	}
}

// TestLargeGroupOutlivesAnElection: the state stores the group packed, and the next
// leader restores it.
func TestLargeGroupOutlivesAnElection(t *testing.T) {
	limits := base.DefaultLimits()
	limits.Meta = base.Meta{Cluster: "test", Incarnation: 1}
	s := control.NewState(limits)
	l := alone(t)
	g := large(50, 1000)
	l.push(job{commands: []*controlpb.Command{{Op: &controlpb.Command_SyncGroup{SyncGroup: g}}}, group: "g", token: 99})
	l.push(job{commands: []*controlpb.Command{{}}})
	b := l.Take(1 << 10)
	commands := b.Commands()
	if len(commands) != 1 || len(commands[0].GetSyncGroup().GetPacked()) == 0 {
		t.Fatalf("%d commands, the first of group %v", len(commands), commands[0].GetSyncGroup().GetGroup())
	}
	if r := s.Apply(commands[0]); r.Code != 0 {
		t.Fatalf("store: %d %s", r.Code, r.Reason)
	}
	if stored, _ := s.Group("g"); !stored.HasMembers() || len(stored.Members) > 0 {
		t.Fatalf("the state has group %+v", stored)
	}
	if r := s.Apply(&controlpb.Command{Op: &controlpb.Command_DeleteGroup{DeleteGroup: &controlpb.DeleteGroupCommand{Group: "g"}}}); r.Code != 68 {
		t.Errorf("a group with members is deleted: code %d", r.Code)
	}
	next := New(coordinator.Default(), func(group string, code int16, err error) { t.Errorf("%s is lost: %d %v", group, code, err) })
	next.Restore(0, s)
	next.With(0, func(m *coordinator.Machine) {
		got, ok := m.Describe("g")
		if !ok || got.State != coordinator.Stable || got.Generation != 7 || len(got.Members) != 50 {
			t.Fatalf("group g is %s in generation %d with %d members", got.State, got.Generation, len(got.Members))
		}
		for i, mem := range got.Members {
			if mem.ID != g.Members[i].Id || !bytes.Equal(mem.Metadata, g.Members[i].Protocols[0].Metadata) || !bytes.Equal(mem.Assignment, g.Members[i].Assignment) {
				t.Fatalf("member %d comes back as %s with %q", i, mem.ID, mem.Assignment)
			}
		}
	})
}

// TestUnreadableGroupIsLost: the members of a damaged group join again, and other groups
// are restored.
func TestUnreadableGroupIsLost(t *testing.T) {
	limits := base.DefaultLimits()
	limits.Meta = base.Meta{Cluster: "test", Incarnation: 1}
	s := control.NewState(limits)
	s.Apply(&controlpb.Command{Op: &controlpb.Command_SyncGroup{SyncGroup: &controlpb.SyncGroupCommand{Group: "bad", Generation: 1, Packed: []byte("x")}}})
	s.Apply(&controlpb.Command{Op: &controlpb.Command_SyncGroup{SyncGroup: large(1, 1)}})
	var lost error
	l := New(coordinator.Default(), func(group string, _ int16, err error) { lost = errors.Join(lost, fmt.Errorf("%s: %w", group, err)) })
	l.Restore(0, s)
	if groups, _, _, _ := l.Sizes(); groups != 1 || lost == nil {
		t.Errorf("%d groups are restored, lost: %v", groups, lost)
	}
}
