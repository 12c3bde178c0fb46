package chunk

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// The segments of these tests are a 32nd of real ones, and so are the price of a GET and the caches.
const scale = 32

// scene is a reader of segments that each hold all partitions.
type scene struct {
	t         *testing.T
	bucket    *bucket
	reader    *Reader
	segments  [][]segment.Location // by partition
	delivered int
}

func newScene(t *testing.T, segments, partitions int) *scene {
	s := &scene{t: t, bucket: newBucket()}
	s.reader = s.bucket.reader(t, func(c *Config, _ *Deps) {
		c.CoalesceGap, c.HedgeBudget = 128<<10/scale, 0
		c.Tail.CacheBytes, c.Tail.FlightBytes, c.Cold.CacheBytes = 256<<20/scale, 128<<20/scale, 128<<20/scale
	})
	for n := range uint64(segments) {
		builder := segment.NewBuilder(testCluster, testShare)
		for i := range int32(partitions) {
			builder.Add(topic.Partition{Index: i}, recordtest.Batch(recordtest.Options{Records: 1, Size: 4 << 20 / scale / partitions, Seed: n}))
		}
		o := segment.Object{Share: testShare, Group: "prod", ID: segment.ID{Incarnation: 1, Session: 7, Sequence: n + 1}}
		sealed, err := builder.Finish(o.ID)
		if err != nil {
			t.Fatal(err)
		}
		s.bucket.objects[segment.Key(testCluster, o)] = bytes.Join(sealed.Body, nil)
		var all []segment.Location
		for _, row := range sealed.Manifest.Rows {
			all = append(all, segment.Location{Partition: row.Partition, Records: row.Records, Object: o, Size: sealed.Manifest.Size, Position: row.Position, Length: row.Length})
		}
		s.segments = append(s.segments, all)
	}
	return s
}

// ask reads some partitions of a segment in one request.
func (s *scene) ask(class Class, n int, partitions ...int) {
	s.t.Helper()
	var reads []*Read
	for _, p := range partitions {
		reads = append(reads, &Read{Location: s.segments[n][p], Class: class})
	}
	s.reader.Acquire(s.t.Context(), reads)
	defer s.reader.Release(reads...)
	for _, read := range reads {
		data, err := s.reader.Await(s.t.Context(), read)
		if err != nil || !bytes.Equal(data, s.bucket.bytes(read.Location)) {
			s.t.Fatalf("segment %d, %s: %d bytes, %v", n, read.Location.Partition, len(data), err)
		}
		s.delivered += len(data)
	}
}

// check compares the GETs and bytes since the last call with their limits.
func (s *scene) check(about string, gets int, bytesEach float64) {
	s.t.Helper()
	b := s.bucket
	b.mu.Lock()
	defer b.mu.Unlock()
	if each := float64(b.read) / float64(s.delivered); b.gets > gets || each > bytesEach {
		s.t.Errorf("%s: %d GETs and %.2f bytes for each delivered; want at most %d and %.2f", about, b.gets, each, gets, bytesEach)
	}
	b.gets, b.read, s.delivered = 0, 0, 0
}

func TestConsumersShareGetsOnlyWhileTheyAreTogether(t *testing.T) {
	const consumers, apart = 8, 60
	s := newScene(t, 1000, 3*consumers)
	steps := func(from, to, distance int) {
		for n := from; n < to; n++ {
			for c := range consumers {
				s.ask(Cold, n+c*distance, c, c+consumers, c+2*consumers)
			}
		}
	}
	steps(0, 100, 1)
	s.check("together", 300, 1.1)
	steps(110, 120, apart)
	s.check("drifting apart", 10*3*consumers, 4)
	steps(120, 150, apart)
	s.check("apart", 30*3*consumers, 1.01)
	steps(600, 650, 0)
	s.check("meeting again", 700, 1.2)
	steps(650, 750, 0)
	s.check("together again", 101, 1.01)
}

func TestASmallTopicTakesOneGetOfItsOwnBytes(t *testing.T) {
	s := newScene(t, 50, 400)
	rng := rand.New(rand.NewPCG(1, 1))
	for n, all := range s.segments {
		var awaited []*segment.Location
		for p := 100; p < 120; p++ {
			awaited = append(awaited, &all[p])
		}
		s.reader.Expect(awaited)
		for _, p := range rng.Perm(len(awaited)) {
			s.ask(Tail, n, 100+p)
		}
	}
	s.check("twenty consumers", 50, 1.01)
}

// Agents that ask the owner come one by one, and nothing announces them.
func TestGetsOfAChunkAreBounded(t *testing.T) {
	s := newScene(t, 50, 400)
	rng := rand.New(rand.NewPCG(1, 1))
	for n := range s.segments {
		for _, p := range rng.Perm(400) {
			s.ask(Tail, n, p)
		}
		if n == 0 {
			s.check("the first segment", 42, 1.3) // 40 GETs cost as much as the chunk
		}
	}
	s.check("the next segments", 49, 1.2) // the footer is a tenth
}

// Each zone's owner is asked by the agents of that zone, for the partitions that each of them leads.
func TestAZoneWithAThirdOfThePartitionsMakesOneGet(t *testing.T) {
	for _, c := range []struct{ agents, partitions int }{{2, 12}, {2, 48}, {4, 48}} {
		s := newScene(t, 50, c.partitions)
		for n := range s.segments {
			for agent := range c.agents {
				var leads []int
				for p := 3 * agent; p < c.partitions; p += 3 * c.agents {
					leads = append(leads, p)
				}
				s.ask(Tail, n, leads...)
			}
		}
		s.check(fmt.Sprintf("%+v", c), 55, 3.2)
	}
}

func TestDemandForgets(t *testing.T) {
	cfg := testConfig()
	d, err := newDemand(&cfg)
	if err != nil {
		t.Fatal(err)
	}
	for n := range uint64(3 * recentChunks) {
		l := &load{object: segment.Object{ID: segment.ID{Session: n}}, chunk: span{0, 100}, class: Cold}
		d.expect(nameOf(&l.object, l.chunk), []span{{10, 20}})
		d.miss(l, []span{{10, 20}}, 1000, false)
		d.miss(l, []span{{0, 100}}, 1000, false)
		d.miss(l, []span{{0, 100}}, 1000, false)
	}
	if d.visits[Cold].Len() != 10 || d.bytes[Cold] != 1000 || d.saved.Len() != recentWriters || d.expected.Len() != recentChunks {
		t.Errorf("%d visits of %d bytes, %d writers, %d expected chunks", d.visits[Cold].Len(), d.bytes[Cold], d.saved.Len(), d.expected.Len())
	}
}

// Only a chunk's owner uses up what is expected. Other agents keep it until newer chunks push it out.
func TestWhatIsExpectedTakesLittleMemory(t *testing.T) {
	s := newScene(t, 1, 400)
	var awaited []*segment.Location
	for p := range s.segments[0] {
		awaited = append(awaited, &s.segments[0][p])
	}
	s.reader.Expect(awaited)
	if _, spans, _ := s.reader.demand.expected.GetOldest(); len(spans) != 1 || cap(spans) > 2 {
		t.Errorf("%d ranges take the room of %d", len(spans), cap(spans))
	}
}

func TestABucketThatThrottlesGetsOneGetForAChunk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, 150, 400)
		steps := func(from, to, agents int, throttled bool) {
			for n := from; n < to; n++ {
				if throttled {
					s.reader.noteResult(testShare, true)
				}
				for p := range agents {
					s.ask(Tail, n, 100+p)
				}
			}
		}
		steps(0, 40, 8, false)
		s.check("before", 40*8, 1.01)
		steps(40, 80, 8, true)
		s.check("the change", 40*2, 60)
		steps(80, 100, 8, true)
		s.check("throttled", 20, 60)
		time.Sleep(time.Minute)
		steps(100, 140, 8, false)
		s.check("the way back", 40*8, 60)
		steps(140, 150, 8, false)
		s.check("afterwards", 10*8, 1.01)
	})
}

// Parts are charged when they are read ahead. If a cached chunk were charged only when consumers get there, whole chunks would seem dearer
// as soon as they are chosen.
func TestReadingAheadKeepsChunksWhole(t *testing.T) {
	const consumers, ahead, segments = 8, 28, 400
	s := newScene(t, segments+ahead, 3*consumers)
	for n := range segments {
		for c := range consumers {
			next := s.segments[n+ahead]
			s.reader.ReadAhead([]segment.Location{next[c], next[c+consumers], next[c+2*consumers]})
			s.reader.loads.Wait()
			s.ask(Cold, n, c, c+consumers, c+2*consumers)
		}
	}
	s.check("eight consumers", (segments+ahead)*5/4, 1.1)
}
