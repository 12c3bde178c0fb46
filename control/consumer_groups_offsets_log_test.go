package control

import (
	"os"
	"testing"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// TestRecordsOfAnOlderSnapshot: offsets from a snapshot without records of __consumer_offsets get one
// record each, in the order in which they were committed.
func TestRecordsOfAnOlderSnapshot(t *testing.T) {
	b, err := os.ReadFile("testdata/snapshot-3")
	if err != nil {
		t.Fatal(err)
	}
	l := base.DefaultLimits()
	l.Meta = base.Meta{}
	s := restored(t, b, l)
	committed := 0
	checkRecords(t, s, func(r GroupRecord) {
		if r.Committed != nil {
			committed++
		}
	})
	if committed == 0 || committed != s.Stats().Offsets {
		t.Errorf("%d records of %d committed offsets", committed, s.Stats().Offsets)
	}
}

// checkRecords checks the order of the records in __consumer_offsets and finds each by its time.
func checkRecords(t *testing.T, s *State, each func(GroupRecord)) {
	t.Helper()
	last := GroupRecord{Offset: -1}
	p := topic.Partition{Topic: offsetsTopicID()}
	_, end, _ := s.Ends(p)
	s.EachGroupRecord(0, func(r GroupRecord) bool {
		if r.Offset <= last.Offset || r.Offset >= end || r.At < last.At {
			t.Errorf("%+v follows %+v; the topic ends at %d", r, last, end)
		}
		if r.At > last.At { // the first record of its time
			if f := s.FindOffset(segment.OffsetQuery{Partition: p, Timestamp: r.At}); f.Offset != r.Offset || f.Timestamp != r.At {
				t.Errorf("at %d: %+v, want offset %d", r.At, f, r.Offset)
			}
		}
		last = r
		each(r)
		return true
	})
	if f := s.FindOffset(segment.OffsetQuery{Partition: p, Timestamp: last.At + 1}); f.Offset != topic.NoOffset {
		t.Errorf("after the last record: %+v", f)
	}
}

// TestRecordsFollowTheState: after any commits, deletions and expiries the topic has one record for each
// key.
func TestRecordsFollowTheState(t *testing.T) {
	for seed := range uint64(5) {
		s, c := NewState(testLimits()), newGenerator(seed+900)
		for range 1500 {
			s.Apply(c.command(s))
		}
		seen, groups := map[recordKey]bool{}, 0
		checkRecords(t, s, func(r GroupRecord) {
			key := recordKey{group: r.Group.Name}
			if r.Committed != nil {
				key.partition = partitionKey(r.Partition)
			} else {
				groups++
			}
			if seen[key] {
				t.Errorf("seed %d: two records of %+v", seed, key)
			}
			seen[key] = true
		})
		if len(seen)-groups != s.Stats().Offsets || groups > s.Stats().Groups || len(seen) != s.groups.records.Len() {
			t.Errorf("seed %d: %d records, %d of groups; the state has %+v", seed, len(seen), groups, s.Stats())
		}
	}
}
