package jobs

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/segment/segmenttest"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// keptLog is a partition of a compacted topic, with the records that a log cleaner like Apache Kafka's has left.
type keptLog struct {
	b         *fixture
	locations []segment.Location
	want      []kept
	end       topic.Offset
	segments  *uint64
	aborted   []segment.AbortedTransaction
	gap       int32 // offsets that each new batch covers after its records, and that lie between segments, as in a mirror
}

// finish ends a transaction of a producer that began at an offset.
func (l *keptLog) finish(producer int64, first topic.Offset, commit bool) {
	m := segment.Marker{Kind: segment.Committed, Producer: producer}
	if !commit {
		m.Kind = segment.Aborted
		l.aborted = append(l.aborted, segment.AbortedTransaction{Producer: producer, First: first, Last: l.end})
		l.want = slices.DeleteFunc(l.want, func(r kept) bool { return r.offset >= first })
	}
	l.locations = append(l.locations, segment.Location{Base: l.end, Empty: 1, Epoch: 1, Marker: m})
	l.end++
}

// tester is a *testing.T or a *rapid.T.
type tester interface {
	Context() context.Context
	Fatal(args ...any)
	Fatalf(format string, args ...any)
}

type kept struct {
	offset topic.Offset
	recordtest.Pair
}

// append stores a segment with some batches.
func (l *keptLog) append(t tester, batches ...recordtest.Options) {
	*l.segments++
	o := segment.Object{Share: "default", Group: "prod", ID: segment.ID{Incarnation: 1, Session: 2, Sequence: *l.segments}}
	builder := segment.NewBuilder("main", "default")
	next := l.end
	for _, b := range batches {
		batch := recordtest.Batch(b)
		record.SetLastOffsetDelta(batch, batch.LastOffsetDelta()+l.gap)
		builder.Add(topic.Partition{}, batch)
		for _, p := range b.Pairs {
			l.want = append(l.want, kept{next, p})
			next++
		}
		next += topic.Offset(l.gap)
	}
	sealed, err := builder.Finish(o.ID)
	if err == nil {
		err = l.b.storeSegment(o, &sealed)
	}
	if err != nil {
		t.Fatal(err)
	}
	row := sealed.Manifest.Rows[0] // batches of a transaction have one each
	for _, more := range sealed.Manifest.Rows[1:] {
		row.Length, row.MaxTimestamp = row.Length+more.Length, max(row.MaxTimestamp, more.MaxTimestamp)
	}
	empty := uint32(l.gap) * uint32(len(batches))
	l.locations = append(l.locations, segment.Location{Base: l.end, Records: uint32(next-l.end) - empty, Empty: empty, Epoch: 1, Object: o, Size: sealed.Manifest.Size,
		Position: row.Position, Length: row.Length, MaxTimestamp: row.MaxTimestamp})
	segmenttest.GiveKey(&l.locations[len(l.locations)-1], segmenttest.Secret(o.ID))
	if l.end = next; l.gap > 0 {
		l.locations = append(l.locations, segment.Location{Base: l.end, Empty: uint32(l.gap), Epoch: 1})
		l.end += topic.Offset(l.gap)
	}
}

// clean does to the model what Apache Kafka's log cleaner does up to an offset.
func (l *keptLog) clean(end, tombstones topic.Offset) {
	latest := map[string]topic.Offset{}
	for _, r := range l.want {
		if r.offset < end {
			latest[r.Key] = r.offset
		}
	}
	l.want = slices.DeleteFunc(l.want, func(r kept) bool {
		return r.offset < end && (r.Key == "" || r.offset < latest[r.Key] || (r.Value == "" && r.offset < tombstones))
	})
}

// apply puts the ranges of a result in the place of what they replace, as the control plane does.
func (l *keptLog) apply(t tester, c *Compacted) {
	for _, x := range c.Ranges {
		from := slices.IndexFunc(l.locations, func(in segment.Location) bool { return in.Base == x.Base })
		to := 1 + slices.IndexFunc(l.locations, func(in segment.Location) bool { return in.End() == x.End() })
		if from < 0 || to <= from {
			t.Fatalf("no locations from %d to %d", x.Base, x.End())
		}
		var sum segment.Inputs
		for i := range l.locations[from:to] {
			sum.Add(&l.locations[from+i])
		}
		if sum != x.Inputs {
			t.Fatalf("the range from %d to %d has other inputs", x.Base, x.End())
		}
		by := x.Location
		by.Stamped = true
		if x.Length > 0 {
			by.Object, by.Size = c.Outputs[x.Output].Object, c.Outputs[x.Output].Size
			segmenttest.GiveKey(&by, c.Outputs[x.Output].Secret)
		}
		l.locations = slices.Replace(l.locations, from, to, by)
	}
}

// read returns all records as a consumer with read_committed gets them. Before an offset, no other records may remain.
func (l *keptLog) read(t *rapid.T, clean topic.Offset) (got []kept) {
	open := map[int64]bool{} // producers whose records are skipped
	for i := range l.locations {
		in := input{Location: &l.locations[i]}
		if in.Length == 0 {
			if in.Marker.Kind == segment.Aborted {
				delete(open, in.Marker.Producer)
			}
			continue
		}
		var err error
		if in.data, err = l.b.bytesOf(in.Location); err == nil {
			err = segment.VerifyRange(in.data, in.Location)
		}
		if err != nil {
			t.Fatal(err)
		}
		eachBatch(&in, func(b record.Batch, base topic.Offset) {
			for _, a := range l.aborted {
				if a.First <= base && base < a.Last {
					open[a.Producer] = true
				}
			}
			if b.IsControl() {
				if b.Aborts() {
					delete(open, b.ProducerID())
				}
				return
			}
			if b.IsTransactional() && open[b.ProducerID()] {
				if base < clean {
					t.Fatalf("a record of an aborted transaction is left at %d", base)
				}
				return
			}
			for r, err := range record.Records(b, maxInflated) {
				if err != nil {
					t.Fatal(err)
				}
				got = append(got, kept{base + topic.Offset(r.OffsetDelta), recordtest.Pair{Key: string(r.Key), Value: string(r.Value)}})
			}
		})
	}
	return got
}

// TestKeepsTheLatest compares log compactions with a model of Apache Kafka's log cleaner, with any codec and however little memory
// there is for keys.
func TestKeepsTheLatest(t *testing.T) {
	b := newFixture(t)
	number, segments := segment.FirstTask, uint64(0)
	rapid.Check(t, func(t *rapid.T) {
		l := &keptLog{b: b, end: topic.Offset(rapid.IntRange(0, 100).Draw(t, "start")), segments: &segments}
		b.worker.cfg.Memory = int64(rapid.SampledFrom([]int{100, 300, 2000, 1 << 20}).Draw(t, "memory"))
		values := 0
		clean, tombstones := topic.Offset(0), topic.Offset(0)
		for range rapid.IntRange(1, 4).Draw(t, "rounds") {
			for range rapid.IntRange(0, 6).Draw(t, "segments") {
				transaction, producer, first := rapid.Bool().Draw(t, "transaction"), rapid.Int64Range(1, 3).Draw(t, "producer"), l.end
				var batches []recordtest.Options
				for range rapid.IntRange(1, 3).Draw(t, "batches") {
					o := recordtest.Options{Codec: int8(rapid.IntRange(0, 4).Draw(t, "codec")), Time: int64(values), Idempotent: transaction, Transactional: transaction, ProducerID: producer}
					for range rapid.IntRange(1, 6).Draw(t, "records") {
						values++
						p := recordtest.Pair{Key: fmt.Sprint("key", rapid.IntRange(0, 40).Draw(t, "key")), Value: fmt.Sprint(values)}
						if rapid.IntRange(0, 4).Draw(t, "kind") == 0 {
							p.Value = ""
						}
						o.Pairs = append(o.Pairs, p)
					}
					batches = append(batches, o)
				}
				if l.gap = 0; !transaction {
					l.gap = rapid.SampledFrom([]int32{0, 0, 3, 1 << 29}).Draw(t, "gap")
				}
				l.append(t, batches...)
				if transaction {
					l.finish(producer, first, rapid.Bool().Draw(t, "commit"))
				}
			}
			if len(l.locations) == 0 {
				continue
			}
			number++
			some := rapid.IntRange(1, len(l.locations)).Draw(t, "old enough")
			if some < len(l.locations) && l.locations[some].Marker.Kind != segment.NoMarker {
				some++ // the last stable offset is never inside a transaction
			}
			if l.locations[some-1].End() < clean {
				continue
			}
			run := Run{Locations: slices.Clone(l.locations[:some]), Dirty: clean, Aborted: l.aborted}
			if rapid.Bool().Draw(t, "tombstones are old") {
				run.Tombstones = tombstones
			}
			got, err := b.worker.compact(t.Context(), b.stores["default"], Task{Number: number, Encrypt: true, Kind: LogCompaction, Share: "default", Runs: []Run{run},
				Output: segment.Object{Share: "default", Group: "maintenance", ID: segment.ID{Incarnation: 1, Session: 5, Sequence: number}}})
			if err != nil || len(got.Partitions) != 1 || len(got.Damaged) > 0 {
				t.Fatalf("%+v, %v", got, err)
			}
			l.apply(t, &got)
			clean = got.Partitions[0].End
			tombstones = clean
			l.clean(clean, run.Tombstones)
			if read := l.read(t, clean); !slices.Equal(read, l.want) {
				t.Fatalf("after a log compaction up to %d:\n%v\nwanted\n%v", clean, read, l.want)
			}
			left := slices.ContainsFunc(l.want, func(r kept) bool { return r.offset < clean && r.Value == "" })
			if got.Partitions[0].Tombstones != left {
				t.Fatalf("tombstones are left: %v, reported %v", left, !left)
			}
		}
	})
}

// TestReadsLongExtentsInPieces: a log compaction reads a long extent in pieces, and replaces it as a whole.
func TestReadsLongExtentsInPieces(t *testing.T) {
	b := newFixture(t)
	b.worker.cfg.PartBytes, b.worker.cfg.Memory = 1<<20, 200<<10 // pieces have 64 KiB, and an output is one part
	values := make([]string, 3*6*20)
	for i := range values {
		values[i] = fmt.Sprintf("%02000d", i)
	}
	rapid.Check(t, func(t *rapid.T) {
		b.emptyBucket()
		segments, values := uint64(0), values
		l := &keptLog{b: b, segments: &segments}
		clean := topic.Offset(0)
		for round := range 3 {
			for range 6 {
				var o recordtest.Options
				for range 20 {
					o.Pairs = append(o.Pairs, recordtest.Pair{Key: fmt.Sprint("key", rapid.IntRange(0, 200).Draw(t, "key")), Value: values[0]})
					values = values[1:]
				}
				l.append(t, o)
			}
			*l.segments++
			number := segment.FirstTask + *l.segments
			got, err := b.worker.compact(t.Context(), b.stores["default"], Task{Number: number, Encrypt: true, Kind: LogCompaction, Share: "default",
				Runs:   []Run{{Locations: slices.Clone(l.locations), Dirty: clean}},
				Output: segment.Object{Share: "default", Group: "maintenance", ID: segment.ID{Incarnation: 1, Session: 5, Sequence: number}}})
			if err != nil || len(got.Damaged) > 0 {
				t.Fatalf("%+v, %v", got, err)
			}
			l.apply(t, &got)
			clean = got.Partitions[0].End
			l.clean(clean, 0)
			if !slices.Equal(l.read(t, clean), l.want) {
				t.Fatalf("round %d: other records than those of the model", round)
			}
		}
	})
}

// TestDamagedMarks: an extent whose marks are damaged is reported and stays, and the rest is compacted.
func TestDamagedMarks(t *testing.T) {
	b := newFixture(t)
	b.worker.cfg.PartBytes = objstore.MinPart
	for at := range int64(31) { // the count, and every field of the first mark
		b.emptyBucket()
		segments := uint64(0)
		l := &keptLog{b: b, segments: &segments}
		compact := func() Compacted {
			*l.segments++
			number := segment.FirstTask + *l.segments
			got, err := b.worker.compact(t.Context(), b.stores["default"], Task{Number: number, Encrypt: true, Kind: LogCompaction, Share: "default",
				Runs:   []Run{{Locations: slices.Clone(l.locations)}},
				Output: segment.Object{Share: "default", Group: "maintenance", ID: segment.ID{Incarnation: 1, Session: 5, Sequence: number}}})
			if err != nil {
				t.Fatal(err)
			}
			l.apply(t, &got)
			return got
		}
		for i := range 50 {
			l.append(t, recordtest.Options{Pairs: []recordtest.Pair{{Key: fmt.Sprint("key", i), Value: fmt.Sprintf("%010000d", i)}}})
		}
		compact()
		long := l.locations[0]
		position, _ := segment.MarksAt(&long)
		key := segment.Key("main", long.Object)
		data, err := b.stores["default"].Store.GetRange(t.Context(), key, 0, -1)
		if err == nil {
			data = slices.Clone(data)
			data[position+at] ^= 1
			if err = b.stores["default"].Store.Delete(t.Context(), key); err == nil {
				err = b.stores["default"].PutNew(t.Context(), key, [][]byte{data}, objstore.Sum([][]byte{data}))
			}
		}
		if err != nil {
			t.Fatal(err)
		}
		l.append(t, recordtest.Options{Pairs: []recordtest.Pair{{Key: "a", Value: "1"}, {Key: "a", Value: "2"}, {Key: "key3", Value: "3"}}})
		got := compact()
		if len(got.Damaged) != 1 || got.Damaged[0].Base != long.Base || got.Partitions[0].End != 0 || len(got.Ranges) != 1 || got.Ranges[0].Records != 2 {
			t.Fatalf("byte %d: %+v", at, got)
		}
	}
}

// TestTooManyRecords: a partition with more records than there is memory for is left out, and the next one is compacted.
func TestTooManyRecords(t *testing.T) {
	b := newFixture(t)
	b.worker.cfg.Memory = 1 << 20
	task := b.written(3, 1, 10)
	large := segment.Location{Records: 5 << 20, Length: 10, Epoch: 1}
	task.Kind, task.Runs = LogCompaction, []Run{{Locations: []segment.Location{large}}, task.Runs[0]}
	got, err := b.worker.compact(t.Context(), b.stores["default"], task)
	if err != nil || len(got.Partitions) != 2 || got.Partitions[0].End != 0 || got.Partitions[1].End != 106 || !strings.Contains(b.log.String(), "--memory") {
		t.Fatalf("%+v, %v: %s", got, err, b.log)
	}
	if !got.Partitions[0].TooLarge || got.Partitions[1].TooLarge || got.Partitions[1].Unreadable {
		t.Errorf("the result names the wrong partition: %+v", got.Partitions)
	}
}

func TestABatchWhoseKeysCantBeReadIsReported(t *testing.T) {
	b := recordtest.Batch(recordtest.Options{Records: 3, Codec: record.CodecZstd})
	s := &keySearch{keyed: &keyed{run: &Run{}, unread: 9, gone: newBitset(9), tombstones: newBitset(9)}}
	if s.look(numbered{Batch: b[:len(b)-5], number: 2}); !s.unreadable || s.unread != 2 {
		t.Errorf("unreadable: %v, from record %d on", s.unreadable, s.unread)
	}
}

// smallPartitions stores segments that each have two records of every partition. The second one's value has the partition as its id.
func (b *fixture) smallPartitions(partitions, segments int) []Run {
	runs := make([]Run, partitions)
	for s := range uint64(segments) {
		o := segment.Object{Share: "default", Group: "prod", ID: segment.ID{Incarnation: 1, Session: 2, Sequence: s + 1}}
		builder := segment.NewBuilder("main", "default")
		for p := range partitions {
			pairs := []recordtest.Pair{{Key: fmt.Sprint(p, s), Value: "{}"}, {Key: fmt.Sprint(int(s) % (1 + p%segments)), Value: fmt.Sprintf(`{"id": %d, "segment": %d}`, p, s)}}
			builder.Add(topic.Partition{Index: int32(p)}, recordtest.Batch(recordtest.Options{Pairs: pairs}))
		}
		sealed, err := builder.Finish(o.ID)
		if err == nil {
			err = b.storeSegment(o, &sealed)
		}
		if err != nil {
			b.t.Fatal(err)
		}
		for p, row := range sealed.Manifest.Rows {
			l := segment.Location{Partition: row.Partition, Base: topic.Offset(2 * s), Records: 2, Epoch: 1, Object: o, Size: sealed.Manifest.Size, Position: row.Position, Length: row.Length}
			segmenttest.GiveKey(&l, segmenttest.Secret(o.ID))
			runs[p].Partition, runs[p].Locations = row.Partition, append(runs[p].Locations, l)
		}
	}
	return runs
}

// TestSmallPartitionsShareRequests compares partitions that are read together with each of them alone.
func TestSmallPartitionsShareRequests(t *testing.T) {
	const partitions, segments = 50, 3
	b := newFixture(t)
	runs := b.smallPartitions(partitions, segments)
	compact := func(runs []Run) (extents []string) {
		task := Task{Number: 1, Encrypt: true, Kind: LogCompaction, Share: "default", Runs: runs, Output: segment.Object{Share: "default", Group: "maintenance"}}
		task.Output.ID = segment.ID{Incarnation: 1, Session: 5, Sequence: segment.FirstTask + 1}
		got, err := b.worker.compact(t.Context(), b.stores["default"], task)
		if err != nil || len(got.Ranges) != len(runs) || len(got.Partitions) != len(runs) {
			t.Fatalf("%+v, %v", got, err)
		}
		for i, run := range runs {
			l := keptLog{b: b, locations: slices.Clone(run.Locations)}
			l.apply(t, &Compacted{Outputs: got.Outputs, Ranges: got.Ranges[i : i+1]})
			data, err := b.bytesOf(&l.locations[0])
			if err != nil {
				t.Fatal(err)
			}
			extents = append(extents, fmt.Sprintf("%#v %x", got.Partitions[i], data))
		}
		return extents
	}
	var alone []string
	for p := range runs {
		alone = append(alone, compact(runs[p:p+1])...)
	}
	for memory, most := range map[int64]int{512 << 20: segments, 32 << 10: partitions} {
		b.worker.cfg.Memory, b.stores["default"].asked = memory, nil
		together := compact(runs)
		reads := slices.DeleteFunc(b.stores["default"].asked, func(request string) bool { return !strings.Contains(request, "/prod/") })
		if !slices.Equal(together, alone) || len(reads) < segments || len(reads) > most {
			t.Errorf("with %d bytes, after %d reads:\n%q, alone:\n%q", memory, len(reads), together, alone)
		}
	}
}
