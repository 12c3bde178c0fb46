package jobs

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// A merge erases up to any offset, also one in a gap.
func TestMergesKeepTheOffsetsOfAMirror(t *testing.T) {
	b, segments := newFixture(t), uint64(0)
	rapid.Check(t, func(t *rapid.T) {
		l := &keptLog{b: b, end: 1 << 33, segments: &segments}
		for i := range 3 {
			o := recordtest.Options{Pairs: []recordtest.Pair{{Value: fmt.Sprint(i)}, {Value: "second"}}}
			l.gap = rapid.Int32Range(0, 3).Draw(t, "gap")
			l.append(t, o, o)
		}
		start := topic.Offset(rapid.Int64Range(1<<33, int64(l.end)-1).Draw(t, "start"))
		id := segment.ID{Incarnation: 1, Session: 5, Sequence: segment.FirstTask + segments}
		got, err := b.worker.compact(t.Context(), b.stores["default"], Task{Number: id.Sequence, Kind: Compaction, Share: "default",
			Runs: []Run{{Locations: slices.Clone(l.locations), Start: start}}, Output: segment.Object{Share: "default", Group: "maintenance", ID: id}})
		if err != nil {
			t.Fatal(err)
		}
		l.apply(t, &got)
		want := slices.DeleteFunc(l.want, func(r kept) bool { return r.offset < start })
		if read := l.read(t, 0); len(l.locations) != 1 || !slices.Equal(read, want) {
			t.Fatalf("%d locations have %v, wanted %v", len(l.locations), read, want)
		}
	})
}

func TestATableHasTheOffsetsOfAMirror(t *testing.T) {
	b, w := newFixture(t), newTable(1, table.Raw)
	batch := record.Detach(valuesBatch("a", "bb"))
	record.SetLastOffsetDelta(batch, 3)
	for range 2 {
		b.place(batch, &w)
		plan := &w.Plans[0]
		plan.Locations = append(plan.Locations, segment.Location{Partition: topic.Partition{Topic: w.TopicID}, Base: plan.LastStable, Empty: 2, Epoch: 1})
		plan.LastStable += 2
	}
	b.write(&w)
	if got := fmt.Sprintf("%q", b.rows(&w)); got != `["0 1 0" "1 2 0" "6 1 0" "7 2 0"]` || w.Partitions[0].Next != 12 {
		t.Errorf("rows %s until %d", got, w.Partitions[0].Next)
	}
}
