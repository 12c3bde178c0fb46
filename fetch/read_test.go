package fetch

import (
	"bytes"
	"runtime"
	"testing"
	"testing/synctest"

	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// TestWorkGrowsNoFasterThanWhatIsRead reads a partition that is spread over small objects, one object per response.
// Allocation measures work, because everything that a response inspects is allocated for it.
func TestWorkGrowsNoFasterThanWhatIsRead(t *testing.T) {
	allocated := func(objects int) (bytesUsed uint64) {
		synctest.Test(t, func(t *testing.T) {
			w := newFixture(t, "events")
			p := w.partition("events", 0)
			for i := range objects {
				w.produce(frame{p, []record.Batch{batchOf(uint64(i), 1, 100)}})
			}
			h := w.handler()
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			got := read(t, w, h, 12, ask{"events", 0, 0, 200}, 200)
			runtime.ReadMemStats(&after)
			if !bytes.Equal(got, w.from(p, 0)) {
				t.Fatalf("read %d bytes of %d objects", len(got), objects)
			}
			bytesUsed = after.TotalAlloc - before.TotalAlloc
		})
		return bytesUsed
	}
	few, many := allocated(200), allocated(2000)
	if many > 15*few {
		t.Errorf("ten times as many objects took %d times as much", many/few)
	}
}

// TestHistoryIsReadOnce: a consumer of all partitions of a topic reads almost every segment only once, though its answers have room for
// more of one partition than the cache holds segments.
func TestHistoryIsReadOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, "events")
		const segments = 60
		size := 0
		for n := range uint64(segments) {
			var frames []frame
			for i := range int32(4) {
				frames = append(frames, frame{w.partition("events", i), []record.Batch{batchOf(n*4+uint64(i), 10, 100)}})
			}
			size = len(w.objects[w.produce(frames...)])
		}
		h := w.handler(func(c *Config, _ *Deps) {
			c.MaxChunk = int64(size) * 2
			c.ColdCacheBytes, c.ColdFlightBytes = int64(size)*6, int64(size)*6
		})
		offsets := [4]topic.Offset{}
		for offsets != [4]topic.Offset{segments * 10, segments * 10, segments * 10, segments * 10} {
			var asks []ask
			for i := range int32(4) {
				asks = append(asks, ask{"events", i, offsets[i], int32(size) * 8})
			}
			for _, p := range serve(t, h, w.request(12, 10, 1, int32(size)*8, asks...)).Topics[0].Partitions {
				for rest := p.RecordBatches; len(rest) > 0; {
					b, more, err := record.Split(rest)
					if err != nil {
						t.Fatal(err)
					}
					offsets[p.Partition] += topic.Offset(b.NumRecords())
					rest = more
				}
			}
		}
		// An answer may end between two partitions of a segment, which then can leave the cache before the next answer.
		if n := w.getCount(); n > segments*5/4 {
			t.Errorf("%d GETs for %d segments", n, segments)
		}
	})
}
