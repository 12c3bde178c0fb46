package follow

import (
	"context"
	"fmt"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/schema"
)

// costlySchema takes a second of the fake clock whenever a filter uses it.
type costlySchema struct {
	filter.Schema
	seconds, scans atomic.Int64
}

func (s *costlySchema) Type() string {
	time.Sleep(time.Second)
	s.seconds.Add(1)
	return schema.JSON
}

// costly plays a scenario with two processors, in which values have a costlySchema.
func costly(t *testing.T, play func(*rig, *costlySchema)) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2))
	scenario(t, func(r *rig) {
		s := &costlySchema{}
		r.f.deps.Schema = func(context.Context, *mirrorpb.Source, schema.Tag, time.Time) (filter.Schema, error) {
			s.scans.Add(1)
			return s, nil
		}
		play(r, s)
	})
}

func byValue() *mirrorpb.Filter {
	return &mirrorpb.Filter{Format: filter.Registry, Where: []string{"@key=big"}, Keep: []string{"a"}}
}

func byKey() *mirrorpb.Filter { return &mirrorpb.Filter{Where: []string{"@key=k"}} }

// big appends one compressed batch, whose records only byValue parses.
func (l *fakeLog) big(n int) {
	o := recordtest.Options{BaseOffset: l.end, Codec: record.CodecZstd, Key: "big"}
	for i := range n {
		o.Values = append(o.Values, string(fmt.Appendf(schema.AppendID(nil, 7), `{"a":%d}`, i)))
	}
	b := recordtest.Batch(o)
	clear(b[12:16]) // the leader epoch, which the checksum doesn't cover
	l.batches, l.end = append(l.batches, b), l.end+int64(n)
}

func TestACostlyFilterHoldsUpNoOtherOwnerAndLosesNothing(t *testing.T) {
	costly(t, func(r *rig, s *costlySchema) {
		slow, cheap, whole, own := r.filtered(0, byValue()), r.filtered(1, byKey()), r.mirror(2), r.mirror(0)
		r.pass(2 * time.Second)
		r.kafka.logs[0].big(100)
		r.kafka.logs[0].append(1, 1)
		r.pass(5 * time.Second)
		for range 4 {
			r.stream(15, 10, cheap, whole, own)
			r.says(slow, "filters of share 0 need more processor time", "")
			r.says(cheap, "", "")
		}
		r.expect(slow.positions[0].Next > 0, "the costly filter's records aren't placed while it works")
		r.pass(4 * time.Minute)
		r.says(slow, "", "")
		r.expect(slow.records == 100 && slow.misfits == 0, "it has %d records and %d misfits", slow.records, slow.misfits)
		r.expect(s.scans.Load() <= 2+s.seconds.Load()/20, "%d scans for %d s of work", s.scans.Load(), s.seconds.Load())
	})
}

// Batches come faster than the costly filter takes them.
func TestAFilterThatFallsBehindLeavesTheTail(t *testing.T) {
	costly(t, func(r *rig, _ *costlySchema) {
		_, cheap := r.filtered(0, byValue()), r.filtered(1, byKey())
		r.pass(2 * time.Second)
		for range 200 {
			l := r.kafka.logs[0]
			l.big(1)
			l.append(1, 10)
			r.pass(time.Second / 2)
			r.expect(l.end-cheap.positions[0].Next < 30, "the other owner's mirror is at %d of %d", cheap.positions[0].Next, l.end)
		}
	})
}

func TestDeletingOrAlteringAMirrorEndsItsWork(t *testing.T) {
	for name, change := range map[string]func(*fakeMirror){
		"delete": func(m *fakeMirror) { m.Mirror.State = mirrorpb.State_STATE_STOPPED },
		"alter":  func(m *fakeMirror) { m.Mirror.Settings.Filter = byKey() },
	} {
		t.Run(name, func(t *testing.T) {
			costly(t, func(r *rig, s *costlySchema) {
				m, _ := r.filtered(0, byValue()), r.mirror(1) // the second mirror keeps the route open
				r.kafka.logs[0].big(100)
				r.pass(5 * time.Second)
				change(m)
				before := s.seconds.Load()
				r.pass(time.Minute)
				r.expect(before > 0 && s.seconds.Load() <= before+2, "it has worked %d s before the change, and %d s in all", before, s.seconds.Load())
				r.expect(m.records == 0 && m.misfits == 0, "it has %d records and %d misfits", m.records, m.misfits)
			})
		})
	}
}

func TestManySharesAndMirrorsLeaveProcessorsAndTheTailFree(t *testing.T) {
	costly(t, func(r *rig, s *costlySchema) {
		cheap := r.filtered(0, byKey())
		r.kafka.logs[0].big(1000)
		r.pass(2 * time.Second)
		for i := range uint64(18) {
			r.filtered(1+i%6, byValue())
		}
		r.stream(30, 10, cheap)
		before := s.seconds.Load()
		r.stream(120, 10, cheap)
		worked := s.seconds.Load() - before
		r.expect(worked > 120 && worked < 200, "filters have used %d of 240 s of two processors", worked)
		for _, m := range r.copies[1:] {
			r.expect(m.misfits == 0, "a mirror in share %s has misfits", m.GetShare())
		}
	})
}

func TestAnOwnerStartsFewLookupsOfSchemasThatDontCome(t *testing.T) {
	scenario(t, func(r *rig) {
		var late atomic.Int64
		r.f.deps.Schema = func(ctx context.Context, _ *mirrorpb.Source, _ schema.Tag, _ time.Time) (filter.Schema, error) {
			if ctx.Err() != nil {
				late.Add(1)
			}
			<-ctx.Done()
			return nil, ctx.Err()
		}
		r.kafka.logs = append(r.kafka.logs, &fakeLog{})
		for _, l := range r.kafka.logs {
			l.add(0, kmsg.Record{Key: []byte("big"), Value: schema.AppendID(nil, 7)})
		}
		m := r.filtered(0, byValue())
		m.Partitions = 2
		r.pass(20 * time.Second)
		r.says(m, "waits for the schema", "")
		r.expect(late.Load() == 0, "%d lookups began after the job's wait was used up", late.Load())
	})
}

func TestAnOwnerOfManySharesGivesWayToOthers(t *testing.T) {
	costly(t, func(r *rig, _ *costlySchema) {
		r.kafka.logs[0].big(1000)
		r.kafka.logs[0].append(1, 1)
		for i := range uint64(6) {
			r.filtered(1+i, byValue())
		}
		r.pass(90 * time.Second) // they have jobs of their own now, which take all slots of the history
		for range 3 {
			late := r.filtered(0, byKey())
			r.pass(15 * time.Second)
			r.expect(late.positions[0].Next > 1000, "another owner's mirror is at %d", late.positions[0].Next)
		}
	})
}

// The response is so large that a job of several owners may take longer than crowdTime.
func TestOwnersAreSetApartWhileJobsWaitForSlots(t *testing.T) {
	play := func(r *rig, _ *costlySchema) {
		l, o := r.kafka.logs[0], recordtest.Options{Key: "big"}
		for range 1000 {
			o.Values = append(o.Values, string(fmt.Appendf(schema.AppendID(nil, 7), `{"a":1%6000s}`, "")))
		}
		b := recordtest.Batch(o)
		clear(b[12:16])
		l.batches, l.end = append(l.batches, b), 1000
		l.append(1, 1)
		r.f.queued[tail].Add(1)
		r.f.queued[history].Add(1)
		cheap, _ := r.filtered(0, byKey()), r.filtered(1, byValue())
		r.pass(20 * time.Second)
		r.expect(cheap.positions[0].Next > 1000, "the other owner's mirror is at %d", cheap.positions[0].Next)
	}
	for range 8 { // the mirrors' order is random, and only one order keeps them at the same offset
		costly(t, play)
	}
}
