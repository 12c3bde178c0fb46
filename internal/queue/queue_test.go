package queue

import (
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"
)

// states returns the state of each offset up to the end.
func states(q *Queue) (all []Span) {
	for at := range q.Start {
		all = append(all, done(Span{First: at, Last: at}))
	}
	for _, s := range q.Spans {
		for at, last := s.First, s.Last; at <= last; at++ {
			s.First, s.Last = at, at
			all = append(all, s)
		}
	}
	return all
}

// TestI15RandomCalls checks the package's guarantees for every offset, after each of many random operations.
func TestI15RandomCalls(t *testing.T) {
	for seed := range uint64(30) {
		rng, q, now := rand.New(rand.NewPCG(seed, 0)), Queue{}, int64(0)
		r := Rules{DeliveryLimit: int16(2 + rng.IntN(6)), Window: 20, Lock: 30}
		for call := range uint64(150) {
			now += rng.Int64N(4)
			by := Holder{Member: rng.Uint64N(2), Call: call + 1}
			by.Session = by.Member
			first := max(0, q.Start+rng.Int64N(12)-1)
			ack := Acknowledgement{Range{first, first + rng.Int64N(4)}, Type(rng.IntN(5))}
			old, spans, before := q, slices.Clone(q.Spans), states(&q)
			acknowledged, op := false, rng.IntN(8)
			switch op {
			case 0, 1:
				q.Acquire(now, by, Want{Records: rng.Int64N(9), Fresh: 9, Before: 1000}, r)
			case 2:
				q.Expire(now, r)
			case 3:
				q.Close(by.Session, r)
			default:
				acknowledged = q.Acknowledge(now, by, []Acknowledgement{ack}, r) == nil
			}
			if err := q.Validate(); err != nil || !slices.Equal(old.Spans, spans) {
				t.Fatalf("seed %d: %+v is invalid, or its copy has changed: %v", seed, q, err)
			}
			if q.End()-q.Start > r.Window || int64(len(q.Spans)) > q.InFlight() || (op > 1 && q.InFlight() > old.InFlight()) {
				t.Fatalf("seed %d: %+v has grown too much from %+v", seed, q, old)
			}
			for at, is := range states(&q)[:len(before)] {
				was := before[at]
				told := acknowledged && ack.First <= was.First && was.First <= ack.Last
				finished := told && ack.Type != Release && ack.Type != Renew
				switch {
				case was.State == Done && is.State != Done,
					was.State == Held && is.State == Held && is.Holder != was.Holder,
					was.State != Done && is.State == Done && !finished && was.Deliveries < r.DeliveryLimit,
					finished && is.State != Done,
					told && was.State != Done && (was.State != Held || was.Holder.Member != by.Member),
					was.State == Available && is.State == Held && is.Deliveries != was.Deliveries+1,
					is.Deliveries > r.DeliveryLimit:
					t.Fatalf("seed %d: operation %d of %+v with %+v turns %+v into %+v", seed, op, by, ack, was, is)
				}
			}
		}
	}
}

// TestEverySecondRecord: an acknowledgement that splits a queue into single records allocates their spans once, and the queue keeps no
// room that it doesn't need.
func TestEverySecondRecord(t *testing.T) {
	for _, records := range []int64{200, 2000, 20_000} {
		r, held := Rules{DeliveryLimit: 5, Window: records, Lock: 30}, Queue{}
		held.Acquire(0, Holder{Call: 1}, Want{Records: records, Fresh: records, Before: records}, r)
		var odd, even []Acknowledgement
		for at := int64(1); at < records; at += 2 {
			odd, even = append(odd, Acknowledgement{Range{at, at}, Accept}), append(even, Acknowledgement{Range{at - 1, at - 1}, Accept})
		}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		q := held
		err := q.Acknowledge(0, Holder{Call: 2}, odd, r)
		runtime.ReadMemStats(&after)
		if each := (after.TotalAlloc - before.TotalAlloc) / uint64(records); err != nil || int64(len(q.Spans)) != records || each > 100 {
			t.Errorf("%d records: %d spans, %d bytes for each, error %v", records, len(q.Spans), each, err)
		}
		if err := q.Acknowledge(0, Holder{Call: 3}, even[1:], r); err != nil || len(q.Spans) != 2 || cap(q.Spans) > 20 {
			t.Errorf("%d records: %d spans are left in room for %d, error %v", records, len(q.Spans), cap(q.Spans), err)
		}
	}
}
