package control

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// modelEntry is an index entry of the model.
type modelEntry struct {
	base, records, length, position int64
	empty                           int64 // offsets without a record
	maxTime, committed              int64
	sequence                        uint64
}

// model is a simple index of one partition, in a slice.
type model struct {
	entries       []modelEntry
	logStart, end int64
}

func (m *model) bytes() (n int64) {
	for _, e := range m.entries {
		n += e.length
	}
	return n
}

func (e *modelEntry) end() int64 { return e.base + e.records + e.empty }

func (m *model) retain(now, ms, size int64) {
	for len(m.entries) > 0 {
		e := m.entries[0]
		if e.end() > m.logStart && !(ms >= 0 && now >= e.committed+ms) && !(size >= 0 && m.bytes()-e.length >= size) {
			break
		}
		m.entries = m.entries[1:]
	}
	left := m.end
	if len(m.entries) > 0 {
		left = m.entries[0].base
	}
	m.logStart = max(m.logStart, left)
}

// indexFixture applies the same operations to a state and a model.
type indexFixture struct {
	s        *State
	parts    []topic.Partition
	models   []model
	now      int64
	session  uint64
	sequence uint64
	ms, size int64 // retention
}

func newIndexFixture(maxExtent int64, partitions int) *indexFixture {
	l := testLimits()
	l.MaxExtentBytes = maxExtent
	w := &indexFixture{s: NewState(l), now: 1000, models: make([]model, partitions), ms: -1, size: -1}
	id := topic.ID{1}
	w.apply(&controlpb.Command{Op: &controlpb.Command_CreateShare{CreateShare: &controlpb.CreateShareCommand{Share: &controlpb.Share{Name: "default"}}}})
	w.apply(&controlpb.Command{Op: &controlpb.Command_CreateTopic{CreateTopic: &controlpb.CreateTopicCommand{
		Name: "t", Id: id[:], Partitions: int32(partitions), Share: "default", Config: map[string]string{"retention.ms": "-1"},
	}}})
	w.apply(&controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: 1, Rules: Rules}}})
	w.session = w.apply(&controlpb.Command{Op: &controlpb.Command_Login{Login: &controlpb.LoginCommand{
		Request: &controlpb.LoginRequest{Agent: "a", Group: "g", Roles: []string{"produce", "jobs"}, FeatureLevel: FeatureLevel},
	}}}).Login.GetSession()
	for i := range partitions {
		w.parts = append(w.parts, topic.Partition{Topic: id, Index: int32(i)})
	}
	return w
}

func (w *indexFixture) apply(c *controlpb.Command) Result {
	c.Time = w.now
	return w.s.Apply(c)
}

func (w *indexFixture) commit(rows []segment.Row) Result {
	m := segment.Manifest{Rows: rows, Size: rows[len(rows)-1].Position + rows[len(rows)-1].Length}
	w.sequence++
	return w.apply(&controlpb.Command{Op: &controlpb.Command_Commit{Commit: &controlpb.CommitRequest{
		Session: w.session, Share: "default", Sequence: w.sequence, After: w.sequence - 1, Acked: w.sequence - 1,
		Nonce: make([]byte, 12), Manifest: segment.AppendManifest(nil, &m),
	}}})
}

// place commits random rows and returns the locations in the events.
func (w *indexFixture) place(t *rapid.T) {
	var rows []segment.Row
	at := int64(10)
	for i := range w.parts {
		m := &w.models[i]
		for range rapid.IntRange(0, 20).Draw(t, "rows") {
			length := int64(rapid.IntRange(61, 200).Draw(t, "length"))
			at += int64(rapid.SampledFrom([]int{0, 0, 0, 5}).Draw(t, "hole"))
			e := modelEntry{base: m.end, records: int64(rapid.IntRange(1, 4).Draw(t, "records")), length: length, position: at,
				maxTime: int64(rapid.IntRange(-1, 1000).Draw(t, "time")), committed: w.now, sequence: w.sequence + 1}
			rows = append(rows, segment.Row{Partition: w.parts[i], Position: uint32(at), Length: uint32(length), Records: uint32(e.records),
				MaxTimestamp: e.maxTime, Producer: segment.Producer{ID: segment.NoProducer}})
			at += length
			m.end += e.records
			m.add(e, w.s.limits.MaxExtentBytes)
		}
	}
	if len(rows) == 0 {
		return
	}
	ends := map[topic.Partition]topic.Offset{}
	for _, e := range w.commit(rows).Events {
		for _, l := range e.Locations {
			if before, ok := ends[e.Partition]; ok && before != l.Base {
				t.Fatalf("events of %s: location at %d after one that ends at %d", e.Partition, l.Base, before)
			}
			ends[e.Partition] = l.End()
		}
		if ends[e.Partition] != e.HighWatermark {
			t.Fatalf("events of %s end at %d, high watermark %d", e.Partition, ends[e.Partition], e.HighWatermark)
		}
	}
}

func (m *model) add(e modelEntry, bound int64) {
	if n := len(m.entries); n > 0 {
		last := &m.entries[n-1]
		if last.sequence == e.sequence && last.position+last.length == e.position && last.length+e.length <= bound {
			last.length += e.length
			last.records += e.records
			last.maxTime = max(last.maxTime, e.maxTime)
			return
		}
	}
	m.entries = append(m.entries, e)
}

// retain sets a random retention and runs ticks until nothing is due.
func (w *indexFixture) retain(t *rapid.T) {
	w.ms = rapid.SampledFrom([]int64{-1, 2000, 500, 50}).Draw(t, "retention.ms")
	w.size = rapid.SampledFrom([]int64{-1, 8000, 1000, 0}).Draw(t, "retention.bytes")
	id := w.parts[0].Topic
	w.apply(&controlpb.Command{Op: &controlpb.Command_AlterTopicConfig{AlterTopicConfig: &controlpb.AlterTopicConfigCommand{
		Id: id[:], Config: map[string]string{"retention.ms": fmt.Sprint(w.ms), "retention.bytes": fmt.Sprint(w.size)},
	}}})
	w.tick()
}

// tick runs ticks until nothing is due.
func (w *indexFixture) tick() {
	for at, ok := w.s.NextDue(); ok && at <= w.now; at, ok = w.s.NextDue() {
		w.apply(&controlpb.Command{Op: &controlpb.Command_Tick{Tick: &controlpb.TickCommand{}}})
	}
	for i := range w.models {
		w.models[i].retain(w.now, w.ms, w.size)
	}
}

// deleteRecords raises the log start offset to any offset, or tries to lower it.
func (w *indexFixture) deleteRecords(t *rapid.T) {
	i := rapid.IntRange(0, len(w.parts)-1).Draw(t, "partition")
	m := &w.models[i]
	offset := int64(rapid.IntRange(0, int(m.end)).Draw(t, "offset"))
	r := w.apply(&controlpb.Command{Op: &controlpb.Command_DeleteRecords{DeleteRecords: &controlpb.DeleteRecordsCommand{
		Partition: &controlpb.Partition{TopicId: w.parts[i].Topic[:], Index: w.parts[i].Index}, Offset: offset,
	}}})
	m.logStart = max(m.logStart, offset)
	if int64(r.LogStart) != m.logStart || r.Code != 0 {
		t.Fatalf("delete records of %d before %d: code %d, log start %d", i, offset, r.Code, r.LogStart)
	}
	w.tick()
}

// compact replaces consecutive entries by one, from which any number of records is missing.
func (w *indexFixture) compact(t *rapid.T) {
	i := rapid.IntRange(0, len(w.parts)-1).Draw(t, "partition")
	m, p := &w.models[i], w.parts[i]
	if len(m.entries) == 0 {
		return
	}
	from := rapid.IntRange(0, len(m.entries)-1).Draw(t, "from")
	to := rapid.IntRange(from, min(from+100, len(m.entries)-1)).Draw(t, "to") + 1
	first, last := m.entries[from], m.entries[to-1]
	offsets := last.end() - first.base
	task := w.apply(&controlpb.Command{Op: &controlpb.Command_LeaseTask{LeaseTask: &controlpb.LeaseTaskCommand{
		Session: w.session, Kind: controlpb.TaskKind_TASK_KIND_COMPACTION, Share: "default",
	}}}).Task
	by := modelEntry{base: first.base, records: int64(rapid.SampledFrom([]int{0, 1, int(offsets)}).Draw(t, "records")), sequence: task.Number, maxTime: noTime}
	by.empty = offsets - by.records
	if by.records > 0 {
		by.length, by.position, by.maxTime = int64(rapid.IntRange(61, 4000).Draw(t, "length")), 10, 500
	}
	for _, e := range m.entries[from:to] {
		by.committed = max(by.committed, e.committed)
	}
	inputs, ok := w.s.Inputs(p, topic.Offset(first.base), uint32(offsets))
	if !ok {
		t.Fatalf("%s has no entries with exactly the offsets from %d to %d", p, first.base, last.end())
	}
	stale := rapid.Bool().Draw(t, "stale")
	if stale {
		inputs++
	}
	r := w.apply(&controlpb.Command{Op: &controlpb.Command_FinishTask{FinishTask: &controlpb.FinishTaskCommand{
		Session: w.session, Task: task.Number, Output: &controlpb.CompactedObject{Nonce: make([]byte, 12), Size: 5000},
		Ranges: []*controlpb.CompactedRange{{
			Partition: &controlpb.Partition{TopicId: p.Topic[:], Index: p.Index}, Base: by.base, Offsets: uint32(offsets), Inputs: inputs,
			Records: uint32(by.records), Position: uint32(by.position), Length: uint32(by.length), MaxTimestamp: 500,
		}},
	}}})
	if len(r.Codes) != 1 || (r.Codes[0] != 0) != stale {
		t.Fatalf("stale %t: codes %v", stale, r.Codes)
	}
	if !stale {
		m.entries = slices.Replace(m.entries, from, to, by)
	}
	w.tick()
}

func (w *indexFixture) check(t *rapid.T) {
	for i, p := range w.parts {
		m := &w.models[i]
		start, end, ok := w.s.Ends(p)
		if !ok || int64(start) != m.logStart || int64(end) != m.end {
			t.Fatalf("%s: [%d,%d), want [%d,%d)", p, start, end, m.logStart, m.end)
		}
		w.checkPlan(t, p, m)
		w.checkTime(t, p, m)
	}
}

func (w *indexFixture) checkPlan(t *rapid.T, p topic.Partition, m *model) {
	offset := int64(rapid.IntRange(int(m.logStart)-1, int(m.end)).Draw(t, "offset"))
	bound := int64(rapid.IntRange(0, 5000).Draw(t, "max bytes"))
	plan := w.s.Plan(p, topic.Offset(offset), bound)
	var want []modelEntry
	bytes := int64(0)
	for _, e := range m.entries {
		if offset >= m.logStart && e.end() > offset && (len(want) == 0 || bytes < bound) {
			want = append(want, e)
			bytes += e.length
		}
	}
	if len(plan.Locations) != len(want) {
		t.Fatalf("plan of %s from %d, %d bytes: %d locations, want %d", p, offset, bound, len(plan.Locations), len(want))
	}
	for i, l := range plan.Locations {
		e := want[i]
		if e.records == 0 {
			e.sequence = 0 // there is no object
		}
		if int64(l.Base) != e.base || int64(l.Records) != e.records || int64(l.Empty) != e.empty || int64(l.Position) != e.position ||
			int64(l.Length) != e.length || l.Object.ID.Sequence != e.sequence || l.MaxTimestamp != e.maxTime || l.Epoch != 1 {
			t.Fatalf("plan of %s from %d: %+v, want %+v", p, offset, l, e)
		}
	}
}

func (w *indexFixture) checkTime(t *rapid.T, p topic.Partition, m *model) {
	ts := int64(rapid.IntRange(0, 1100).Draw(t, "timestamp"))
	want, latest, at := int64(-1), int64(-1), int64(math.MinInt64)
	for _, e := range m.entries {
		if want < 0 && e.maxTime >= ts {
			want = max(e.base, m.logStart)
		}
		if e.maxTime > at {
			latest, at = max(e.base, m.logStart), e.maxTime
		}
	}
	if f := w.s.FindOffset(segment.OffsetQuery{Partition: p, Timestamp: ts}); int64(f.Offset) != want {
		t.Fatalf("offset of %s by time %d: %d, want %d", p, ts, f.Offset, want)
	}
	if f := w.s.FindOffset(segment.OffsetQuery{Partition: p, Timestamp: -3}); int64(f.Offset) != latest {
		t.Fatalf("offset of %s of the maximum timestamp: %d, want %d", p, f.Offset, latest)
	}
}

// TestI1DenseIndex compares the index with the model while snapshots are in use.
func TestI1DenseIndex(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := newIndexFixture(300, 2)
		var kept *Snapshot
		var want []byte
		write := func(sn *Snapshot) []byte {
			var b bytes.Buffer
			if _, err := sn.WriteTo(&b); err != nil {
				t.Fatal(err)
			}
			return b.Bytes()
		}
		t.Repeat(map[string]func(*rapid.T){
			"place":  func(t *rapid.T) { w.place(t) },
			"place2": func(t *rapid.T) { w.place(t) },
			"retain": func(t *rapid.T) { w.retain(t) },
			"delete": func(t *rapid.T) { w.deleteRecords(t) },
			"merge":  func(t *rapid.T) { w.compact(t) },
			"merge2": func(t *rapid.T) { w.compact(t) },
			"time":   func(t *rapid.T) { w.now += int64(rapid.IntRange(0, 300).Draw(t, "ms")) },
			"restart": func(t *rapid.T) {
				s, err := ReadState(bytes.NewReader(write(w.s.Snapshot())), w.s.Limits())
				if err != nil {
					t.Fatal(err)
				}
				w.s, kept = s, nil
			},
			"snapshot": func(t *rapid.T) {
				kept = w.s.Snapshot()
				want = write(kept)
			},
			"release": func(t *rapid.T) {
				if kept == nil {
					return
				}
				if !bytes.Equal(write(kept), want) {
					t.Fatal("a snapshot changed while it was kept")
				}
				kept.Release()
				kept = nil
			},
			"": w.check,
		})
	})
}

// TestI1ManyBlocks removes entries at the front of a partition while it grows over many blocks. A snapshot
// taken at the start must stay intact.
func TestI1ManyBlocks(t *testing.T) {
	w := newIndexFixture(61, 1)
	grow := func(n int) {
		for range n {
			var rows []segment.Row
			for i := range 50 {
				rows = append(rows, segment.Row{Partition: w.parts[0], Position: uint32(10 + 61*i), Length: 61, Records: 1,
					MaxTimestamp: w.now, Producer: segment.Producer{ID: segment.NoProducer}})
			}
			w.commit(rows)
			w.now++
		}
	}
	grow(100)
	sn := w.s.Snapshot()
	var want, got bytes.Buffer
	if _, err := sn.WriteTo(&want); err != nil {
		t.Fatal(err)
	}
	blocks := w.s.index.blocks.Blocks()
	id := w.parts[0].Topic
	for range 5 {
		w.apply(&controlpb.Command{Op: &controlpb.Command_AlterTopicConfig{AlterTopicConfig: &controlpb.AlterTopicConfigCommand{
			Id: id[:], Config: map[string]string{"retention.ms": "10"},
		}}})
		w.apply(&controlpb.Command{Op: &controlpb.Command_Tick{Tick: &controlpb.TickCommand{}}})
		grow(50)
	}
	checkDense(t, w.s)
	if _, err := sn.WriteTo(&got); err != nil || !bytes.Equal(got.Bytes(), want.Bytes()) {
		t.Fatalf("the snapshot changed (%v)", err)
	}
	sn.Release()
	before := w.s.index.blocks.Blocks()
	for range 20 {
		w.apply(&controlpb.Command{Op: &controlpb.Command_Tick{Tick: &controlpb.TickCommand{}}})
		grow(50)
	}
	if after := w.s.index.blocks.Blocks(); before <= blocks || after > before {
		t.Errorf("%d blocks, %d while the snapshot was held, %d after: freed ones are not used again", blocks, before, after)
	}
	p, _ := w.s.partition(w.parts[0])
	if _, ok := p.byTime(&w.s.index.blocks, w.now); ok {
		t.Error("found a time that is not there")
	}
	if i, ok := p.byTime(&w.s.index.blocks, w.now-1); !ok || i.maxTime != w.now-1 {
		t.Error("the last commit's time is not found")
	}
}
