package fetch

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/segment/segmenttest"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/internal/wire"
	"github.com/isthmusdata/isthmus/internal/wire/wiretest"
)

// compact replaces all locations of a partition. It keeps each batch with a chance of one in four, with its offsets, and puts
// up to six neighbours into one location. A location of which nothing is kept has no object. The batches must have no
// producer id, because a segment has those with one last.
func (w *fixture) compact(p topic.Partition, rng *rand.Rand) {
	w.t.Helper()
	w.mu.Lock()
	defer w.mu.Unlock()
	l := w.logs[p]
	rest := l.written
	l.locations, l.written, l.starts = nil, nil, nil
	for len(rest) > 0 {
		loc := segment.Location{Partition: p, Base: topic.Offset(record.Batch(rest).BaseOffset()), Epoch: w.incarnation}
		var kept []record.Batch
		for range 1 + rng.IntN(6) {
			if len(rest) == 0 {
				break
			}
			b, more, err := record.Split(rest)
			if err != nil {
				w.t.Fatal(err)
			}
			for range b.NumRecords() {
				l.starts = append(l.starts, len(l.written)) // of the next batch that is kept, if this one is not
			}
			if rng.IntN(4) == 0 {
				kept = append(kept, b)
				l.written = append(l.written, b...)
				loc.Records += uint32(b.NumRecords())
			} else {
				loc.Empty += uint32(b.NumRecords())
			}
			rest = more
		}
		if len(kept) > 0 {
			w.storeStamped(&loc, kept)
		}
		l.locations = append(l.locations, loc)
	}
}

// storeStamped stores batches with their offsets in a compacted segment, and says in loc where they are.
func (w *fixture) storeStamped(loc *segment.Location, batches []record.Batch) {
	w.sequence++
	loc.Epoch = w.incarnation
	loc.Object = segment.Object{Share: "s1", Group: "prod", ID: segment.ID{Incarnation: w.incarnation, Session: 8, Sequence: segment.FirstTask + w.sequence}}
	loc.Stamped = true
	for i, b := range batches {
		batches[i] = bytes.Clone(b)
		record.Stamp((*[record.HeaderSize]byte)(batches[i]), b, topic.Offset(b.BaseOffset()), int32(loc.Epoch))
	}
	data := bytes.Join(asBytes(batches), nil)
	loc.Length = uint32(len(data))
	secret := segmenttest.Secret(loc.Object.ID)
	out := segment.NewCompacted(cluster, "s1", loc.Object.ID, secret)
	if err := out.Add(data, loc); err != nil {
		w.t.Fatal(err)
	}
	loc.Position = out.End().Position
	segmenttest.GiveKey(loc, secret)
	out.Finish()
	loc.Size = uint32(out.Size())
	w.objects[segment.Key(cluster, loc.Object)] = bytes.Join(out.Take(), nil)
}

func asBytes(batches []record.Batch) (all [][]byte) {
	for _, b := range batches {
		all = append(all, b)
	}
	return all
}

// skip gives offsets to nothing, as the end of a transaction does, and pushes the events.
func (w *fixture) skip(p topic.Partition, offsets uint32) {
	w.mu.Lock()
	defer w.mu.Unlock()
	l := w.logs[p]
	loc := segment.Location{Partition: p, Base: l.high, Empty: offsets, Epoch: w.incarnation}
	l.locations = append(l.locations, loc)
	l.high = loc.End()
	for range offsets {
		l.starts = append(l.starts, len(l.written))
	}
	for _, watch := range w.watches {
		watch.push([]*segment.Event{{Partition: p, LogStart: l.start, HighWatermark: l.high, Locations: []segment.Location{loc}}})
	}
}

// consume reads a partition from an offset to its end and continues after each batch's last offset, as clients do. It returns
// the batches with records.
func consume(t *testing.T, w *fixture, h wire.Handler, version int16, a ask, maxBytes int32) (out []byte) {
	t.Helper()
	for {
		p := only(t, serve(t, h, w.request(version, 10, 1, maxBytes, a)))
		if p.ErrorCode != 0 || len(p.RecordBatches) == 0 {
			if p.ErrorCode != 0 || int64(a.offset) != p.HighWatermark {
				t.Fatalf("offset %d: code %d, no batches, high watermark %d", a.offset, p.ErrorCode, p.HighWatermark)
			}
			return out
		}
		for rest := p.RecordBatches; len(rest) > 0; {
			b, more, err := record.Split(rest)
			if err == nil {
				err = record.CheckCRC(b)
			}
			next := topic.Offset(b.BaseOffset()) + topic.Offset(b.LastOffsetDelta()) + 1
			if err != nil || next <= a.offset || b.Epoch() != 1 {
				t.Fatalf("offset %d: batch from %d to %d of epoch %d (%v)", a.offset, b.BaseOffset(), next, b.Epoch(), err)
			}
			if !b.IsControl() {
				out = append(out, b...)
			} else if left := w.from(w.partition(a.topic, a.index), a.offset); len(left) > 0 {
				t.Fatalf("offset %d: a marker, although %d bytes of batches follow", a.offset, len(left))
			}
			a.offset, rest = next, more
		}
	}
}

// TestConsumersReadWhatCompactionLeaves reads logs with random gaps with random limits, versions and starts. A consumer gets
// every record that is left, and always reaches the end.
func TestConsumersReadWhatCompactionLeaves(t *testing.T) {
	for seed := range uint64(12) {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				rng := rand.New(rand.NewPCG(seed, 2))
				w := newFixture(t, "events")
				p := w.partition("events", 0)
				produceSome := func() {
					for range 10 {
						f := frame{partition: p}
						for range 1 + rng.IntN(4) {
							f.batches = append(f.batches, mirrored(batchOf(rng.Uint64N(1000), 1+rng.IntN(9), 1+rng.IntN(700)), 9*rng.Int32N(2)))
						}
						w.produce(f)
						if rng.IntN(4) == 0 {
							w.skip(p, 1+rng.Uint32N(3))
						}
					}
				}
				for range 3 {
					f := frame{partition: p}
					for range 40 {
						f.batches = append(f.batches, batchOf(rng.Uint64N(1000), 1+rng.IntN(9), 1+rng.IntN(700)))
					}
					w.produce(f)
				}
				w.compact(p, rng)
				h := w.handler(func(c *Config, _ *Deps) { c.PlanBytes = 16 << 10 })
				for range 8 {
					start := topic.Offset(rng.Int64N(int64(w.logs[p].high)))
					limit := int32(rng.IntN(5000))
					version := int16(4 + rng.IntN(14))
					if version == 10 { // see TestKafkaGoGetsNoMarkers
						version++
					}
					got := consume(t, w, h, version, ask{"events", 0, start, limit}, limit+int32(rng.IntN(2000)))
					if want := w.from(p, start); !bytes.Equal(got, want) {
						t.Fatalf("from %d: read %d bytes, wanted %d", start, len(got), len(want))
					}
					produceSome()
					synctest.Wait() // for the watch, or the earlier end would look like a final gap
				}
			})
		})
	}
}

// TestOffsetsWithoutRecordsCountAsABatch: an answer about them needs no GET, counts for min_bytes as much as its batch has
// bytes, and wakes waiting requests.
func TestOffsetsWithoutRecordsCountAsABatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, "events")
		p := w.partition("events", 0)
		w.skip(p, 100)
		h := w.handler()
		for minBytes, wait := range map[int32]time.Duration{1: 0, markerSize: 0, markerSize + 1: 300 * time.Millisecond} {
			start := time.Now()
			got := only(t, serve(t, h, w.request(12, 300, minBytes, 1<<20, ask{"events", 0, 50, 1 << 20})))
			if took := time.Since(start); took != wait || len(got.RecordBatches) != markerSize {
				t.Errorf("min_bytes %d: %d bytes after %s, wanted one marker after %s", minBytes, len(got.RecordBatches), took, wait)
			}
		}
		go func() {
			time.Sleep(100 * time.Millisecond)
			w.skip(p, 1)
		}()
		start := time.Now()
		got := only(t, serve(t, h, w.request(12, 300, 1, 1<<20, ask{"events", 0, 100, 1 << 20})))
		if took := time.Since(start); took != 100*time.Millisecond || len(got.RecordBatches) != markerSize {
			t.Errorf("woken after %s with %d bytes", took, len(got.RecordBatches))
		}
		if n := w.getCount(); n > 0 {
			t.Errorf("%d GETs", n)
		}
	})
}

// TestRefineCompacted: stored offsets count, and an empty range has no record of any time.
func TestRefineCompacted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, "events")
		h := w.handler()
		l := segment.Location{Partition: w.partition("events", 0), Base: 10, Records: 4, Empty: 16}
		w.storeStamped(&l, []record.Batch{
			recordtest.Batch(recordtest.Options{Records: 2, Time: 100, Step: 10, BaseOffset: 13}),
			widened(recordtest.Batch(recordtest.Options{Records: 2, Time: 200, LogAppendTime: true, BaseOffset: 20}), 3),
		})
		for ts, want := range map[int64]topic.Offset{0: 13, 105: 14, 111: 20, 201: topic.NoOffset} {
			if offset, _, err := h.FindRecord(t.Context(), l, l.Base, ts); err != nil || offset != want {
				t.Errorf("time %d: offset %d (%v), wanted %d", ts, offset, err, want)
			}
		}
		empty := segment.Location{Partition: l.Partition, Base: 30, Empty: 5}
		if offset, _, err := h.FindRecord(t.Context(), empty, empty.Base, 0); err != nil || offset != topic.NoOffset {
			t.Errorf("without records: offset %d (%v)", offset, err)
		}
	})
}

// kafkaServer serves a fixture to real clients. It notes up to which offset they have asked.
type kafkaServer struct {
	w     *fixture
	pipes *wiretest.Pipes

	mu    sync.Mutex
	asked int64
}

func serveKafka(t *testing.T, w *fixture, h *Handler) *kafkaServer {
	s := &kafkaServer{w: w, pipes: wiretest.NewPipes()}
	fetches := API(h)
	fetches.Handler = wire.HandlerFunc(func(ctx context.Context, r *wire.Request, reply func(wire.Reply)) {
		s.mu.Lock()
		for _, rt := range r.Body.(*kmsg.FetchRequest).Topics {
			for _, rp := range rt.Partitions {
				s.asked = max(s.asked, rp.FetchOffset)
			}
		}
		s.mu.Unlock()
		h.Serve(ctx, r, reply)
	})
	server, err := wire.NewServer(wire.Default(), wire.Deps{}, []wire.API{fetches,
		{Key: int16(kmsg.Metadata), Min: 0, Max: 12, Handler: wire.HandlerFunc(s.metadata)},
		{Key: int16(kmsg.ListOffsets), Min: 1, Max: 7, ServeMin: 1, Handler: wire.HandlerFunc(s.listOffsets)}})
	if err != nil {
		t.Fatal(err)
	}
	served := make(chan error, 1)
	go func() { served <- server.Serve(s.pipes) }()
	t.Cleanup(func() { server.Close(); <-served })
	return s
}

func (s *kafkaServer) metadata(_ context.Context, _ *wire.Request, reply func(wire.Reply)) {
	resp := kmsg.NewPtrMetadataResponse()
	broker := kmsg.NewMetadataResponseBroker()
	broker.NodeID, broker.Host, broker.Port = 1, "agent", 9092
	resp.Brokers, resp.ControllerID = append(resp.Brokers, broker), 1
	for _, one := range s.w.topics {
		rt := kmsg.NewMetadataResponseTopic()
		rt.Topic, rt.TopicID = kmsg.StringPtr(one.Name), one.ID
		for i := range one.Partitions {
			rp := kmsg.NewMetadataResponseTopicPartition()
			rp.Partition, rp.Leader, rp.LeaderEpoch, rp.Replicas, rp.ISR = i, 1, 1, []int32{1}, []int32{1}
			rt.Partitions = append(rt.Partitions, rp)
		}
		resp.Topics = append(resp.Topics, rt)
	}
	reply(wire.Reply{Body: resp})
}

func (s *kafkaServer) listOffsets(_ context.Context, r *wire.Request, reply func(wire.Reply)) {
	resp := kmsg.NewPtrListOffsetsResponse()
	for _, t := range r.Body.(*kmsg.ListOffsetsRequest).Topics {
		rt := kmsg.NewListOffsetsResponseTopic()
		rt.Topic = t.Topic
		for _, p := range t.Partitions {
			rp := kmsg.NewListOffsetsResponseTopicPartition()
			rp.Partition, rp.LeaderEpoch = p.Partition, 1
			s.w.set(func() {
				l := s.w.logs[s.w.partition(t.Topic, p.Partition)]
				if rp.Offset = int64(l.start); p.Timestamp == segment.TimestampLatest {
					rp.Offset = int64(l.high)
				}
			})
			rt.Partitions = append(rt.Partitions, rp)
		}
		resp.Topics = append(resp.Topics, rt)
	}
	reply(wire.Reply{Body: resp})
}

// TestFranzGoReadsCompactedLogs: the client gets every record that is left, continues after the last record to the end of the
// log, and gets what is written there later.
func TestFranzGoReadsCompactedLogs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		rng := rand.New(rand.NewPCG(1, 3))
		w := newFixture(t, "events")
		p := w.partition("events", 0)
		for range 20 {
			w.produce(frame{p, []record.Batch{batchOf(1, 1+rng.IntN(5), 100), batchOf(2, 1+rng.IntN(5), 100)}})
		}
		w.compact(p, rng)
		w.skip(p, 1<<10)
		s := serveKafka(t, w, w.handler())
		client, err := kgo.NewClient(kgo.SeedBrokers("agent:9092"), kgo.DisableFetchSessions(), kgo.FetchMaxWait(time.Second),
			kgo.Dialer(func(context.Context, string, string) (net.Conn, error) { return s.pipes.Dial(), nil }),
			kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{"events": {0: kgo.NewOffset().AtStart()}}))
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		readToEnd := func(from topic.Offset) {
			t.Helper()
			var got, want []int64
			for rest := w.from(p, from); len(rest) > 0; {
				b := record.Batch(rest)
				for i := range int64(b.NumRecords()) {
					want = append(want, b.BaseOffset()+i)
				}
				rest = rest[b.Length():]
			}
			high := int64(w.logs[p].high)
			for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); {
				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				fetches := client.PollFetches(ctx)
				cancel()
				fetches.EachRecord(func(r *kgo.Record) { got = append(got, r.Offset) })
				s.mu.Lock()
				asked := s.asked
				s.mu.Unlock()
				if asked == high && len(got) >= len(want) {
					break
				}
			}
			if s.mu.Lock(); s.asked != high || !slices.Equal(got, want) {
				t.Errorf("read %v and asked up to %d, wanted %v and %d", got, s.asked, want, high)
			}
			s.mu.Unlock()
		}
		readToEnd(0)
		end := w.logs[p].high
		w.skip(p, 5)
		w.produce(frame{p, []record.Batch{batchOf(3, 4, 100)}})
		w.skip(p, 1)
		readToEnd(end)
	})
}

// TestFindTimeInALongExtent: the marks say where to look, so a search reads a small part.
func TestFindTimeInALongExtent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, "events")
		h := w.handler(func(c *Config, _ *Deps) { c.LongExtent = 1000 })
		l := segment.Location{Partition: w.partition("events", 0), Base: 0, Records: 40}
		var batches []record.Batch
		for i := range 20 { // times rise, except for the 13th batch, which has the latest
			at := int64(1000 + 10*i)
			if i == 13 {
				at = 5000
			}
			batches = append(batches, recordtest.Batch(recordtest.Options{Records: 2, Size: 40_000, Time: at, Step: 1, BaseOffset: int64(2 * i)}))
		}
		w.storeStamped(&l, batches)
		for _, tc := range []struct {
			ts         int64
			from, want topic.Offset
		}{
			{0, 0, 0}, {1051, 0, 11}, {1052, 0, 12}, {1000, 17, 17}, {1140, 0, 26}, {1140, 28, 28}, {5001, 0, 27}, {5002, 0, topic.NoOffset},
			{segment.TimestampMax, 0, 27}, {segment.TimestampMax, 27, 27}, {segment.TimestampMax, 28, 39}, {segment.TimestampMax, 39, 39},
		} {
			if offset, _, err := h.FindRecord(t.Context(), l, tc.from, tc.ts); err != nil || offset != tc.want {
				t.Errorf("time %d from %d: offset %d (%v), wanted %d", tc.ts, tc.from, offset, err, tc.want)
			}
		}
	})
}
