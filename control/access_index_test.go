package control

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// indexText prints the derived data that the state keeps.
func indexText(s *State) string {
	var b strings.Builder
	fmt.Fprintf(&b, "sessions %v, active %v, seeds %v\n", s.sessions.byBinding, s.sessions.active.Keys(), s.sessions.seeds)
	fmt.Fprintln(&b, dump(inside(s, "config.index")), dump(inside(s, "audit.queues")))
	for _, group := range slices.Sorted(maps.Keys(s.budgets.usage)) {
		u, unused := *s.budgets.usage[group], func(_ uint16, n int64) bool { return n == 0 }
		u.entriesIn, u.segmentsIn = maps.Clone(u.entriesIn), maps.Clone(u.segmentsIn)
		maps.DeleteFunc(u.entriesIn, unused)
		maps.DeleteFunc(u.segmentsIn, unused)
		if fmt.Sprint(u) != fmt.Sprint(usage{}) {
			fmt.Fprintf(&b, "group %q has %+v\n", group, u)
		}
	}
	s.groups.byTopic.Scan(func(key string, _ struct{}) bool {
		fmt.Fprintf(&b, "%x %q\n", key[:idBytes], key[idBytes:])
		return true
	})
	return b.String()
}

// TestIndexFollowsState compares derived data with that of a state read from a snapshot.
func TestIndexFollowsState(t *testing.T) {
	for seed := range uint64(12) {
		l := testLimits()
		s := NewState(l)
		c := newGenerator(seed + 900)
		for step := range 400 {
			s.Apply(c.command(s))
			if step%20 != 19 {
				continue
			}
			if have, want := indexText(s), indexText(restored(t, snapshotOf(t, s), l)); have != want {
				t.Fatalf("seed %d step %d: the state keeps\n%s\nit should keep\n%s", seed, step, have, want)
			}
		}
	}
}

// TestDeletingATopicDeletesItsOffsets: deleting a topic deletes the offsets of all groups for it, and no
// others.
func TestDeletingATopicDeletesItsOffsets(t *testing.T) {
	s := NewState(testLimits())
	s.Apply(&controlpb.Command{Op: &controlpb.Command_CreateShare{CreateShare: &controlpb.CreateShareCommand{Share: &controlpb.Share{Name: "default", Bucket: "mem://"}}}})
	ids := map[string]topic.ID{}
	for i, name := range []string{"left", "right"} {
		id := topic.ID{byte(i + 1)}
		ids[name] = id
		if r := s.Apply(&controlpb.Command{Op: &controlpb.Command_CreateTopic{CreateTopic: &controlpb.CreateTopicCommand{Name: name, Id: id[:], Partitions: 2, Share: "default"}}}); r.Code != 0 {
			t.Fatalf("create %s: %d %s", name, r.Code, r.Reason)
		}
	}
	commit := func(group, name string, partition int32) {
		id := ids[name]
		r := s.Apply(&controlpb.Command{Op: &controlpb.Command_CommitOffsets{CommitOffsets: &controlpb.CommitOffsetsCommand{
			Offsets: []*controlpb.GroupOffset{{Group: group, TopicId: id[:], Partition: partition, Offset: 7}},
		}}})
		if r.Codes[0] != 0 {
			t.Fatalf("commit of %s: %v %s", group, r.Codes, r.Reason)
		}
	}
	commit("both", "left", 0)
	commit("both", "left", 1)
	commit("both", "right", 0)
	commit("one", "right", 1)
	left := ids["left"]
	s.Apply(&controlpb.Command{Op: &controlpb.Command_DeleteTopic{DeleteTopic: &controlpb.DeleteTopicCommand{Id: left[:]}}})
	have := map[string]int{}
	s.EachGroup(func(g Group) bool { have[g.Name] = g.Offsets; return true })
	if want := map[string]int{"both": 1, "one": 1}; !maps.Equal(have, want) || s.Stats().Offsets != 2 {
		t.Errorf("groups have %v offsets, and the state counts %d; want %v", have, s.Stats().Offsets, want)
	}
	if keys := s.groups.byTopic.Keys(); len(keys) != 2 || slices.ContainsFunc(keys, func(k string) bool { return strings.HasPrefix(k, string(left[:])) }) {
		t.Errorf("%d groups are still said to have offsets: %q", len(keys), keys)
	}
}
