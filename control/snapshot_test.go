package control

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"github.com/tidwall/btree"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/cow"
)

// derived lists the fields that reading a snapshot rebuilds. They are not compared. A new field is
// compared, so it must be in the snapshot or in this list.
var derived = map[string][]string{
	"State": {
		"gen", // counts snapshots
		"nameIDs", "topicByID", "producerAt", "producersOf", "idAt", "schedule",
		// Lists and tables are compared entry by entry below.
		"shares", "topics", "partitions", "deletedPartitions", "blocks", "segments", "dead", "producers", "producerIDs",
		"sessions", "nodes", "groups", "agentGroups", "grants", "bindings", "joinTokens", "gossip", "audit", "meter", "reported", "records",
		"grantsOf", "budgets", "auditQueues", "idsByGroup", "index", "groupsByTopic", "deleted", "tasks", "nodeRules", "garbage",
		"transactionals", "transactionalIDs", "open", "held", "keptBy", "reports",
	},
	"topicEntry":    {"slots", "grantCache"},
	"fullBlock":     {"block"},
	"share":         {"pb"}, // protobuf values are compared separately
	"grant":         {"pb"},
	"binding":       {"pb"},
	"partition":     {"links", "head", "full", "tail", "tailLen", "tailMax", "transactions"}, // the layout of its entries may differ
	"producer":      {"links", "prevSame", "nextSame"},
	"idEntry":       {"links", "first"},
	"session":       {"gen"},
	"group":         {"gen", "offsets"},
	"transactional": {"gen", "offsets", "parts"}, // the slots of its partitions may differ
}

// TestI4SnapshotHoldsEveryField checks that a state read from a snapshot has the same fields. The replay
// test finds only differences that affect answers.
func TestI4SnapshotHoldsEveryField(t *testing.T) {
	for seed := range uint64(12) {
		l := testLimits()
		s := NewState(l)
		c := newChaos(seed + 200)
		for step := range 400 {
			s.Apply(c.command(s))
			if step%40 == 39 {
				compareStates(t, fmt.Sprintf("seed %d step %d", seed, step), s, restored(t, snapshotOf(t, s), l))
			}
		}
	}
}

func compareStates(t *testing.T, at string, a, b *State) {
	t.Helper()
	x, y := entries(a), entries(b)
	if len(x) != len(y) {
		t.Fatalf("%s: %d entries in the state, %d in its snapshot", at, len(x), len(y))
	}
	for i := range x {
		compareFields(t, fmt.Sprintf("%s: entry %d", at, i), reflect.ValueOf(x[i]).Elem(), reflect.ValueOf(y[i]).Elem())
	}
}

func compareFields(t *testing.T, at string, a, b reflect.Value) {
	t.Helper()
	if a.Type() != b.Type() {
		t.Fatalf("%s is %s in the state, %s in its snapshot", at, a.Type(), b.Type())
	}
	for i := range a.NumField() {
		f := a.Type().Field(i)
		if slices.Contains(derived[a.Type().Name()], f.Name) {
			continue
		}
		if x, y := fmt.Sprintf("%+v", a.Field(i)), fmt.Sprintf("%+v", b.Field(i)); x != y {
			t.Fatalf("%s: %s.%s is %s, in the snapshot %s", at, a.Type().Name(), f.Name, x, y)
		}
	}
}

// entries lists pointers to all entries of the state, in a fixed order.
func entries(s *State) []any {
	out := []any{s}
	type named[T any] struct {
		Name  string
		Value T
	}
	ids := s.transactionalIDs
	out = append(out, &named[string]{"transactional ids", fmt.Sprint(ids.idle.Items(), ids.most.Items(), ids.number)})
	out = append(out, &named[string]{"budgets", fmt.Sprint(s.budgets.defaults, s.budgets.floors.Keys(), s.budgets.floors.Values())})
	out = append(out, &named[string]{"faults", fmt.Sprint(s.segments.findings.Keys(), s.segments.findings.Values(), s.segments.faults, s.reports.Values())})
	s.schedule.Scan(func(v timer) bool {
		v.slot = 0 // slots of partitions may differ
		out = append(out, &v)
		return true
	})
	s.shares.Scan(func(name string, v share) bool {
		out = append(out, &v, &named[string]{name, fmt.Sprintf("%+v", v.pb)})
		return true
	})
	s.agentGroups.Scan(func(name string, v *controlpb.AgentGroup) bool {
		out = append(out, &named[string]{name, fmt.Sprintf("%+v", v)})
		return true
	})
	s.grants.Scan(func(name string, v *grant) bool {
		out = append(out, v, &named[string]{name, fmt.Sprintf("%+v", v.pb)})
		return true
	})
	s.bindings.Scan(func(name string, v *binding) bool {
		out = append(out, v, &named[string]{name, fmt.Sprintf("%+v", v.pb)})
		return true
	})
	s.joinTokens.Scan(func(name string, v *controlpb.JoinToken) bool {
		out = append(out, &named[string]{name, fmt.Sprintf("%+v", v)})
		return true
	})
	s.gossip.Scan(func(name string, v *gossipKeys) bool { out = append(out, v, &named[string]{name, ""}); return true })
	s.audit.Scan(func(number uint64, v *controlpb.AuditEvent) bool {
		out = append(out, &named[string]{fmt.Sprint(number), fmt.Sprintf("%+v", v)})
		return true
	})
	for _, m := range []*btree.Map[string, []int64]{&s.meter, &s.reported} {
		m.Scan(func(key string, v []int64) bool { out = append(out, &named[[]int64]{key, v}); return true })
	}
	for w := range s.names {
		out = append(out, &named[shareUsage]{s.names[w], s.segments.usageOf(uint16(w))}, &named[Garbage]{s.names[w], s.Garbage(s.names[w])})
	}
	s.nodes.Scan(func(name string, v node) bool { out = append(out, &named[node]{name, v}); return true })
	s.dead.Scan(func(_ uint64, v DeadObject) bool { out = append(out, &v); return true })
	s.sessions.Scan(func(_ uint64, v *session) bool { out = append(out, v); return true })
	s.groups.Scan(func(_ string, g *group) bool {
		out = append(out, g)
		g.offsets.Scan(func(k string, o CommittedOffset) bool { out = append(out, &named[CommittedOffset]{k, o}); return true })
		return true
	})
	for i := range s.segments.slab.Len() {
		out = append(out, s.segments.at(uint32(i)))
	}
	for i := s.producers.First(); i != cow.None; i = s.producers.At(i).links.Next {
		out = append(out, s.producers.At(i))
	}
	for i := s.producerIDs.First(); i != cow.None; i = s.producerIDs.At(i).links.Next {
		out = append(out, s.producerIDs.At(i))
	}
	place := func(i uint32) {
		p := s.partitions.At(i)
		out = append(out, p)
		if t := p.transactions; t != nil {
			out = append(out, &named[string]{"transactions", fmt.Sprint(t.open, t.aborted)})
		} else {
			out = append(out, &named[string]{"transactions", "[] []"})
		}
		for _, e := range p.all(&s.blocks) {
			out = append(out, e)
		}
	}
	s.topics.Scan(func(_ string, v *topicEntry) bool {
		out = append(out, v)
		for _, i := range v.slots {
			place(i)
		}
		return true
	})
	s.deleted.Scan(func(name string, v *deletedTopic) bool {
		out = append(out, v.entry, &named[string]{name, fmt.Sprint(v.at, v.offsets.Items())})
		for _, i := range v.entry.slots {
			place(i)
		}
		return true
	})
	s.tasks.Scan(func(_ uint64, v *lease) bool { out = append(out, v); return true })
	s.transactionals.Scan(func(_ string, v *transactional) bool {
		out = append(out, v, &named[string]{"offsets", fmt.Sprint(v.offsets.Values())})
		return true
	})
	for _, key := range slices.Concat(s.held.Keys(), s.keptBy.Keys()) {
		out = append(out, &named[string]{Name: key})
	}
	s.open.Scan(func(number uint64, id string) bool { out = append(out, &named[uint64]{id, number}); return true })
	s.nodeRules.Scan(func(name string, v uint32) bool { out = append(out, &named[uint32]{name, v}); return true })
	for _, i := range s.deletedPartitions {
		place(i)
	}
	return out
}
