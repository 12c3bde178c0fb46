package fetch

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/internal/chunk"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// replay is a consumer that reads compacted history with the default sizes of clients. As in a session, a partition that got records goes
// to the end of the next request.
type replay struct {
	about                    string
	partitions               int32
	batch, perExtent, extent int // bytes of a batch, batches of an extent, extents of a partition
	memory                   int64
	pause                    time.Duration // after each response
	getsPerMiB               float64       // at most
	largestGet               int           // if a GET has pieces of several responses, the last one keeps the memory of all
	neighbours               bool          // the partitions share their segments
}

func TestAReplayReadsEachByteOnce(t *testing.T) {
	for _, c := range []replay{
		{"long extents", 24, 60_000, 70, 1, 16 << 20, 0, 1.7, 1 << 20, false},
		{"a consumer that takes minutes for a turn", 24, 60_000, 70, 1, 16 << 20, 20 * time.Second, 1.7, 1 << 20, false},
		{"extents a little larger than max_bytes", 24, 60_000, 20, 2, 16 << 20, 0, 2.7, 1 << 20, false},
		{"extents that don't add up to max_bytes", 24, 60_000, 7, 6, 16 << 20, 0, 2.5, 1 << 20, false},
		{"small extents of neighbours", 24, 20_000, 1, 60, 16 << 20, 0, 2.5, 1 << 20, true},
		{"large batches", 24, 700_000, 4, 1, 16 << 20, 0, 2, 1 << 20, false},
		{"few partitions keep large pieces", 4, 60_000, 140, 1, 32 << 20, 0, 0.7, 3 << 20, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newFixture(t, "events")
			stored := c.store(w)
			read, largest := 0, 0
			w.corrupt = func(_ int, data []byte) []byte {
				w.set(func() { read, largest = read+len(data), max(largest, len(data)) })
				return data
			}
			c.run(t, w, w.handler(func(cfg *Config, _ *Deps) {
				cfg.MaxChunk, cfg.HedgeBudget = 1<<20, 0
				cfg.CacheBytes, cfg.FlightBytes, cfg.ColdCacheBytes, cfg.ColdFlightBytes = 1<<20, 1<<20, c.memory-2<<20, 8<<20
			}))
			synctest.Wait()
			times, gets := float64(read)/float64(stored), float64(w.getCount())/float64(stored)*(1<<20)
			if times > 1.02 || gets > c.getsPerMiB || largest > c.largestGet {
				t.Errorf("%s: each byte was read %.2f times, with %.2f GETs for each MiB, of up to %d bytes", c.about, times, gets, largest)
			}
		})
	}
}

// store writes the history, and returns its size.
func (c replay) store(w *fixture) (size int) {
	w.topics[0].Partitions = c.partitions
	var all []record.Batch
	var written []byte
	for offset := range c.perExtent * c.extent {
		b := recordtest.Batch(recordtest.Options{Records: 1, Size: c.batch, BaseOffset: int64(offset)})
		record.Stamp((*[record.HeaderSize]byte)(b), b, topic.Offset(offset), int32(w.incarnation))
		all, written = append(all, b), append(written, b...)
	}
	var partitions []topic.Partition
	for i := range c.partitions {
		p := w.partition("events", i)
		partitions, w.logs[p] = append(partitions, p), &fakeLog{written: written}
	}
	perSegment := 1
	if c.neighbours {
		perSegment = len(partitions)
	}
	for extent := range slices.Chunk(all, c.perExtent) {
		for together := range slices.Chunk(partitions, perSegment) {
			w.appendExtents(together, extent)
		}
	}
	return len(written) * int(c.partitions)
}

// appendExtents stores a compacted segment in which each partition has the same stamped batches.
func (w *fixture) appendExtents(partitions []topic.Partition, batches []record.Batch) {
	w.sequence++
	object := segment.Object{Share: "s1", Group: "prod", ID: segment.ID{Incarnation: w.incarnation, Session: 8, Sequence: segment.FirstTask + w.sequence}}
	data, out := bytes.Join(asBytes(batches), nil), segment.NewCompacted(cluster, "s1", object.ID, segment.Secret{})
	for _, p := range partitions {
		l := w.logs[p]
		loc := segment.Location{Partition: p, Base: l.high, Records: uint32(len(batches)), Length: uint32(len(data))}
		loc.Object, loc.Epoch, loc.Stamped = object, w.incarnation, true
		if err := out.Add(data, &loc); err != nil {
			w.t.Fatal(err)
		}
		loc.Position = out.End().Position
		l.locations, l.high = append(l.locations, loc), loc.End()
	}
	out.Finish()
	for _, p := range partitions {
		locations := w.logs[p].locations
		locations[len(locations)-1].Size = uint32(out.Size())
	}
	w.objects[segment.Key(cluster, object)] = bytes.Join(out.Take(), nil)
}

func (c replay) run(t *testing.T, w *fixture, h *Handler) {
	var asks []ask
	left := map[int32][]byte{}
	for i := range c.partitions {
		asks, left[i] = append(asks, ask{"events", i, 0, 1 << 20}), w.logs[w.partition("events", i)].written
	}
	rand.New(rand.NewPCG(1, 1)).Shuffle(len(asks), func(i, j int) { asks[i], asks[j] = asks[j], asks[i] }) // clients keep no order
	for len(asks) > 0 {
		var waiting, served []ask
		for i, p := range serve(t, h, w.request(12, 500, 1, 4<<20, asks...)).Topics[0].Partitions {
			a, rest := asks[i], p.RecordBatches
			if p.ErrorCode != 0 || !bytes.HasPrefix(left[a.index], rest) {
				t.Fatalf("%s: partition %d at %d: code %d, or wrong records", c.about, a.index, a.offset, p.ErrorCode)
			}
			a.offset += topic.Offset(len(rest) / (len(left[a.index]) / (c.perExtent*c.extent - int(a.offset))))
			if left[a.index] = left[a.index][len(rest):]; len(rest) == 0 {
				waiting = append(waiting, a)
			} else if len(left[a.index]) > 0 {
				served = append(served, a)
			}
		}
		if len(waiting) == len(asks) {
			t.Fatalf("%s: a response without records", c.about)
		}
		asks = append(waiting, served...)
		time.Sleep(c.pause)
	}
}

func TestACrowdEndsWhenItsConsumersHaveLeft(t *testing.T) {
	const life, memory, task = 5 * time.Minute, 2 * memoryPerReplay, segment.FirstTask + 1
	c := &newPlanner(&Config{}).crowd
	plan := func(now time.Duration, partition int32, sequence uint64) int64 {
		l := segment.Location{Object: segment.Object{ID: segment.ID{Sequence: sequence}}}
		c.note(now, life, memory, []segment.PlanQuery{{Partition: topic.Partition{Index: partition}}}, []segment.PartitionPlan{{Locations: []segment.Location{l}}})
		return c.scaled(chunk.PieceBytes) >> 10
	}
	got := []int64{
		plan(0, 0, task), plan(0, 1, task), plan(0, 1, task),
		plan(0, 2, 1), // not compacted
		plan(0, 2, task), plan(life, 2, task), plan(2*life, 2, task),
	}
	if want := []int64{2048, 2048, 2048, 2048, 256, 256, 2048}; !slices.Equal(got, want) {
		t.Errorf("pieces of %v KiB, not %v", got, want)
	}
}
