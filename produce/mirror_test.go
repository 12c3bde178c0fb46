package produce

import (
	"bytes"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/cockroachdb/datadriven"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/rows"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/pipeline"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/tagset"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// rowOf returns a row of the topic with LogAppendTime. Each batch has one record, whose time is from.
func rowOf(partition int32, from int64, batches, size int) rows.Row {
	b := record.Detach(recordtest.Batch(recordtest.Options{Size: size, Time: from, LogAppendTime: true}))
	return rows.Row{
		Partition: topic.Partition{Topic: topic.ID{2}, Index: partition}, Batches: slices.Repeat([]record.Batch{b}, batches),
		Span: &mirrorpb.Span{From: from, Base: from, Offsets: uint32(batches), Next: from + int64(batches)},
	}
}

// checkSpans checks that each span of a commit names its own whole row, and returns where they begin.
func checkSpans(t *testing.T, c *segment.Commit) (from []int64) {
	t.Helper()
	size := 0
	for i, s := range c.Spans {
		if r := c.Manifest.Rows[s.Row]; r.Records != s.Offsets || r.MaxTimestamp != s.From || (i > 0 && s.Row <= c.Spans[i-1].Row) {
			t.Fatalf("the span %v has the row %+v", s, r)
		}
		from, size = append(from, s.From), size+proto.Size(s)
	}
	if size > maxSpanBytes {
		t.Errorf("%d bytes of spans", size)
	}
	return from
}

func (r *rig) mirror(all ...rows.Row) []int16 {
	r.t.Helper()
	wait, err := r.runner.Mirror(r.t.Context(), "default", all)
	if err != nil {
		r.t.Fatal(err)
	}
	codes, err := wait(r.t.Context())
	if err != nil {
		r.t.Fatal(err)
	}
	return codes
}

func TestMirroredRowsStayWholeAndInOrder(t *testing.T) {
	for _, c := range []struct{ rows, batches, size, segments int }{{0, 0, 0, 0}, {9, 3, 10, 1}, {4, 7, 100_000, 2}, {5000, 1, 1, 2}} {
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t, func(cfg *Config) { cfg.FlushBytes = 1 << 20 })
			defer r.stop()
			var all []rows.Row
			for i := range c.rows {
				all = append(all, rowOf(0, 1<<40+int64(i*c.batches), c.batches, c.size))
			}
			if codes := r.mirror(all...); !slices.Equal(codes, make([]int16, c.rows)) {
				t.Fatalf("%+v: codes %v", c, codes)
			}
			synctest.Wait()
			var from []int64
			for i := range r.seq.commits {
				from = append(from, checkSpans(t, &r.seq.commits[i])...)
			}
			if len(from) != c.rows || !slices.IsSorted(from) || len(r.bucket.objects) != c.segments || r.runner.pending.held != 0 {
				t.Errorf("%+v: %d spans in %d objects, and %d bytes are held", c, len(from), len(r.bucket.objects), r.runner.pending.held)
			}
		})
	}
}

func TestMirroredRowsGetTheirOwnAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, nil)
		stale, typed := rowOf(1, 5, 2, 1), rowOf(0, 7, 2, 1)
		r.seq.refuse[stale.Partition], typed.Tags.Values = mirroring.Stale, tagset.List(tagged(0, ""))
		r.bucket.fault = func(int, string) (error, error) { return objstore.ErrInvalid, nil }
		if got := r.mirror(typed); got[0] != kafka.KafkaStorageError {
			t.Errorf("an abandoned row: %v", got)
		}
		synctest.Wait() // the commit that names it as abandoned follows the answer
		r.bucket.fault, r.seq.loseNext = nil, true
		if got := r.mirror(stale, typed); !slices.Equal(got, []int16{mirroring.Stale, 0}) || !slices.Contains(r.notedIDs(), schema.FirstID) {
			t.Errorf("codes %v, schemas %v", got, r.notedIDs())
		}
		if got := checkSpans(t, &r.seq.commits[len(r.seq.commits)-1]); !slices.Equal(got, []int64{7, 5}) {
			t.Errorf("the last commit has spans from %v", got)
		}
		for _, bad := range []rows.Row{rowOf(0, 0, 0, 1), rowOf(0, 0, 50, 100_000), {Batches: typed.Batches}} {
			if _, err := r.runner.Mirror(t.Context(), "default", []rows.Row{bad}); err == nil {
				t.Errorf("a row of %d batches with the span %v was taken", len(bad.Batches), bad.Span)
			}
		}
		wait, err := r.runner.Mirror(t.Context(), "default", []rows.Row{typed})
		if r.stop(); err != nil {
			t.Fatal(err)
		}
		if got, err := wait(t.Context()); err != nil || got[0] != kafka.RequestTimedOut {
			t.Errorf("when the agent stops: %v, %v", got, err)
		}
	})
}

// Clients may write to the partition at the same time, because they wait for its promotion.
func TestSpansSurviveHoles(t *testing.T) {
	s := newScript(t, &datadriven.TestData{})
	row := rowOf(1, 7, 3, 1)
	client := func() *Batch { return &Batch{Share: "default", Partition: row.Partition, Bytes: batchOf(1)} }
	orphan, conn := client(), pipeline.NewConn(new(pipeline.Budget))
	orphan.Turn = conn.ArrivePlain()
	_, batches, err := newMirrorCall("default", []rows.Row{row})
	if err != nil {
		t.Fatal(err)
	}
	s.w.Append(s.at(), slices.Concat([]*Batch{client(), orphan, client()}, batches, []*Batch{client()})...)
	put := s.w.Effects(nil)[0].Put
	conn.Close()
	s.w.PutDone(s.at(), put.Object.Nonce, PutStored)
	effects := s.w.Effects(nil)
	c := effects[slices.IndexFunc(effects, func(e Effect) bool { return e.Kind == Send })].Commit
	if len(checkSpans(t, c)) != 1 || len(c.Manifest.Rows) != 4 {
		t.Fatalf("rows %+v, spans %v", c.Manifest.Rows, c.Spans)
	}
	if r := c.Manifest.Rows[c.Spans[0].Row]; !bytes.Equal(slices.Concat(put.Sealed.Body...)[r.Position:][:r.Length], frame(row.Batches...)) {
		t.Error("the span's row has other bytes")
	}
}
