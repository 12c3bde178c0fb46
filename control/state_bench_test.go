package control

import (
	"encoding/binary"
	"fmt"
	"io"
	"math"
	"runtime"
	"testing"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func benchPlace(b *testing.B, partitions, rows int, idempotent bool) {
	w := newIndexFixture(4<<20, partitions)
	var ids []int64
	for range partitions * rows {
		ids = append(ids, w.apply(&controlpb.Command{Op: &controlpb.Command_InitProducer{InitProducer: &controlpb.InitProducerCommand{ProducerId: -1}}}).ProducerID)
	}
	next := make([]int32, len(ids))
	commit := &controlpb.CommitRequest{Session: w.session, Share: "default", Nonce: make([]byte, 12)}
	cmd := &controlpb.Command{Op: &controlpb.Command_Commit{Commit: commit}}
	m := segment.Manifest{Size: uint32(100 * partitions * rows)}
	placed := 0
	for b.Loop() {
		m.Rows = m.Rows[:0]
		for i := range partitions * rows {
			r := segment.Row{Partition: w.parts[i/rows], Position: uint32(100 * i), Length: 100, Records: 10, Producer: segment.Producer{ID: segment.NoProducer}}
			if idempotent {
				r.Producer = segment.Producer{ID: ids[i], First: next[i], Last: next[i] + 9}
				next[i] += 10
			}
			m.Rows = append(m.Rows, r)
		}
		w.sequence++
		w.now++
		commit.Sequence, commit.After, commit.Acked = w.sequence, w.sequence-1, w.sequence-1
		commit.Manifest = segment.AppendManifest(commit.Manifest[:0], &m)
		cmd.Time = w.now
		answers := w.s.Apply(cmd).Reply.Answers
		if len(answers) != len(m.Rows) {
			b.Fatalf("%d answers to %d rows", len(answers), len(m.Rows))
		}
		placed += len(answers)
	}
	b.ReportMetric(float64(placed)/b.Elapsed().Seconds(), "placements/s")
}

// A commit of 1,000 batches for as many partitions.
func BenchmarkPlaceExtents(b *testing.B) { benchPlace(b, 1000, 1, false) }

// A commit of 1,000 batches of as many idempotent producers for 100 partitions.
func BenchmarkPlaceIdempotent(b *testing.B) { benchPlace(b, 100, 10, true) }

// filledIndex has entries of as many commits in each partition.
func filledIndex(partitions, commits int) *indexFixture {
	w := newIndexFixture(100, partitions)
	var rows []segment.Row
	for i, p := range w.parts {
		rows = append(rows, segment.Row{
			Partition: p, Position: uint32(100 * i), Length: 100, Records: 10, Producer: segment.Producer{ID: segment.NoProducer},
		})
	}
	for range commits {
		w.commit(rows)
	}
	return w
}

// bytesPerEntry fills an index and measures all memory that its state takes.
func bytesPerEntry() float64 {
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	w := filledIndex(1000, 1000)
	runtime.GC()
	runtime.ReadMemStats(&after)
	return (float64(after.HeapAlloc) - float64(before.HeapAlloc)) / float64(w.s.index.entries)
}

func BenchmarkIndexBytes(b *testing.B) {
	for b.Loop() {
		b.ReportMetric(bytesPerEntry(), "bytes/entry")
	}
}

// BenchmarkPlan plans 64 entries at a time, all over an index with a million.
func BenchmarkPlan(b *testing.B) {
	w := filledIndex(1000, 1000)
	for i := 0; b.Loop(); i++ {
		if plan := w.s.PlanSome(w.parts[i%1000], topic.Offset(i*7919%9000), math.MaxInt64, 64); len(plan.Locations) != 64 {
			b.Fatalf("%d locations", len(plan.Locations))
		}
	}
}

// BenchmarkSnapshot takes and writes a snapshot with a million entries.
func BenchmarkSnapshot(b *testing.B) {
	w := filledIndex(1000, 1000)
	var written int64
	for b.Loop() {
		sn := w.s.Snapshot()
		n, err := sn.WriteTo(io.Discard)
		if err != nil {
			b.Fatal(err)
		}
		sn.Release()
		written = n
	}
	b.ReportMetric(float64(written)/float64(w.s.index.entries), "bytes/entry")
	b.ReportMetric(float64(w.s.index.entries)*float64(b.N)/b.Elapsed().Seconds(), "entries/s")
}

// BenchmarkDeleteTopic deletes a topic for which one group has offsets. The number of other groups must not
// matter.
func BenchmarkDeleteTopic(b *testing.B) {
	for _, groups := range []int{5_000, 50_000} {
		b.Run(fmt.Sprint(groups, " groups"), func(b *testing.B) {
			w := newIndexFixture(4<<20, 1)
			commit := func(group string, id []byte) {
				w.apply(&controlpb.Command{Op: &controlpb.Command_CommitOffsets{CommitOffsets: &controlpb.CommitOffsetsCommand{
					Offsets: []*controlpb.GroupOffset{{Group: group, TopicId: id}},
				}}})
			}
			for i := range groups {
				commit(fmt.Sprint("g", i), w.parts[0].Topic[:])
			}
			id := make([]byte, 16)
			for n := uint64(1); b.Loop(); n++ {
				binary.BigEndian.PutUint64(id, n)
				w.apply(&controlpb.Command{Op: &controlpb.Command_CreateTopic{CreateTopic: &controlpb.CreateTopicCommand{Name: "t", Id: id, Partitions: 1, Share: "default"}}})
				commit("g0", id)
				w.apply(&controlpb.Command{Op: &controlpb.Command_DeleteTopic{DeleteTopic: &controlpb.DeleteTopicCommand{Id: id}}})
			}
		})
	}
}

// BenchmarkPutBinding replaces a binding. The number of other bindings must not matter.
func BenchmarkPutBinding(b *testing.B) {
	for _, bindings := range []int{1_000, 10_000} {
		b.Run(fmt.Sprint(bindings, " bindings"), func(b *testing.B) {
			w := newIndexFixture(4<<20, 1)
			put := func(i int) {
				w.apply(&controlpb.Command{Op: &controlpb.Command_ChangeWalls{ChangeWalls: &controlpb.ChangeWallsCommand{
					GossipKey: make([]byte, 32),
					Change: &controlpb.WallChange{Change: &controlpb.WallChange_PutBinding{PutBinding: &controlpb.Binding{
						Name: fmt.Sprint("b", i), Group: fmt.Sprint("g", i%100), Roles: []string{controlpb.RoleFetch}, Admin: true, IdPrefixes: []string{fmt.Sprintf("g%d-", i%100)},
						Match: &controlpb.Match{Method: access.MethodSigV4, Arn: fmt.Sprintf("arn:aws:iam::222222222222:role/r%d", i)},
					}}},
				}}})
			}
			for i := range bindings {
				put(i)
			}
			for b.Loop() {
				put(7)
			}
		})
	}
}

// BenchmarkCommitOffsets commits 100 offsets at a time for 1,000 consumer groups, and reports the memory that an offset takes.
func BenchmarkCommitOffsets(b *testing.B) {
	const groups, partitions = 1000, 100
	w := newIndexFixture(4<<20, partitions)
	c := &controlpb.CommitOffsetsCommand{}
	for _, p := range w.parts {
		c.Offsets = append(c.Offsets, &controlpb.GroupOffset{TopicId: p.Topic[:], Partition: p.Index})
	}
	commit := func(n int) {
		group := fmt.Sprint("app-", n%groups)
		for _, o := range c.GetOffsets() {
			o.Group, o.Offset = group, int64(n)
		}
		if r := w.apply(&controlpb.Command{Op: &controlpb.Command_CommitOffsets{CommitOffsets: c}}); r.Codes[0] != 0 {
			b.Fatal(r.Reason)
		}
	}
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	n := 0
	for ; n < groups; n++ {
		commit(n)
	}
	runtime.GC()
	runtime.ReadMemStats(&after)
	for ; b.Loop(); n++ {
		commit(n)
	}
	b.ReportMetric(float64(after.HeapAlloc-before.HeapAlloc)/(groups*partitions), "bytes/offset")
}
