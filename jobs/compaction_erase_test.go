package jobs

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/segment/segmenttest"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// TestCompactionLeavesOutDeletedRecords cuts new segments, and then the result, which is too large to be read at once.
func TestCompactionLeavesOutDeletedRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFixture(t)
		b.worker.cfg.Memory, b.worker.cfg.PartBytes = 12<<20, objstore.MinPart
		task := b.written(8, 1, 400_000)
		for _, start := range []topic.Offset{101, 104, 115} {
			task.Runs[0].Start = start
			var inputs segment.Inputs
			for i := range task.Runs[0].Locations {
				inputs.Add(&task.Runs[0].Locations[i])
			}
			b.tasks, b.results = []Task{task}, nil
			b.run(time.Minute)
			if len(b.results) != 1 || len(b.results[0].Ranges) != 1 {
				t.Fatalf("%+v, %s", b.results, b.log)
			}
			x, data := b.results[0].Ranges[0], b.merged(b.results[0])
			if x.Base != 100 || x.End() != 116 || x.Cut != start || x.Inputs != inputs || topic.Offset(x.Records) != 116-start {
				t.Errorf("from %d: %+v", start, x)
			}
			l := x.Location
			l.Object, l.Size, l.Stamped = b.results[0].Outputs[0].Object, uint32(len(data)), true
			segmenttest.GiveKey(&l, b.results[0].Outputs[0].Secret)
			var got, want []topic.Offset
			eachBatch(&input{Location: &l, data: data[l.Position : l.Position+l.Length]}, func(batch record.Batch, base topic.Offset) {
				for r, err := range record.Records(batch, maxInflated) {
					if err != nil {
						t.Fatal(err)
					}
					got = append(got, base+topic.Offset(r.OffsetDelta))
				}
			})
			for at := start; at < 116; at++ {
				want = append(want, at)
			}
			if fmt.Sprint(got) != fmt.Sprint(want) || len(data) > 401_000*len(want) {
				t.Errorf("from %d: the offsets %v in %d bytes", start, got, len(data))
			}
			task.Runs[0].Locations = []segment.Location{l}
			task.Output.ID.Sequence++
		}
	})
}
