package queue

import (
	"errors"
	"math"
	"slices"
)

// State is what has become of a record.
type State uint8

// The states. Snapshots contain their numbers.
const (
	Available State = iota
	Held
	Done // accepted, rejected, or given up
)

// Holder says who acquired records, and in which call. It isn't zero.
type Holder struct {
	Member  uint64 // the hash of its id
	Session uint64
	Call    uint64
}

// Span is a range of offsets in one state.
type Span struct {
	First, Last int64
	State       State
	Deliveries  int16  // 0 if it is done
	Holder      Holder // if it is held
	Until       int64  // if it is held: when the lock expires
}

// Len is the number of offsets.
func (s Span) Len() int64 { return s.Last - s.First + 1 }

// continues reports whether s differs from the span before it only in its offsets.
func (s Span) continues(before Span) bool {
	before.First, before.Last = s.First, s.Last
	return s == before
}

// Queue is the state of a partition's records.
type Queue struct {
	Start int64
	Spans []Span // from Start on, without holes. The first isn't done
}

// Rules are the settings of a share group.
type Rules struct {
	DeliveryLimit int16 // after so many deliveries, a record that is released is done
	Window        int64 // how many offsets may be in flight
	Lock          int64 // how long a member may hold a record
}

// End returns the first offset that nobody has had.
func (q *Queue) End() int64 {
	if len(q.Spans) == 0 {
		return q.Start
	}
	return q.Spans[len(q.Spans)-1].Last + 1
}

// InFlight returns how many spans the queue can come to have without acquiring more: one for each record that isn't done, and one
// for each run of records that are.
func (q *Queue) InFlight() (n int64) {
	for _, s := range q.Spans {
		if n++; s.State != Done {
			n += s.Len() - 1
		}
	}
	return n
}

// Lag returns how many offsets of a log aren't done.
func (q *Queue) Lag(logStart, logEnd int64) int64 {
	lag := logEnd - max(q.Start, logStart)
	for _, s := range q.Spans {
		if s.State == Done {
			lag -= max(0, s.Last+1-max(s.First, logStart))
		}
	}
	return max(lag, 0)
}

// Never is the result of Expiry if no record is held.
const Never = math.MaxInt64

// Expiry returns when the first lock expires.
func (q *Queue) Expiry() int64 {
	at := int64(Never)
	for _, s := range q.Spans {
		if s.State == Held {
			at = min(at, s.Until)
		}
	}
	return at
}

// Expire releases the records whose lock has expired.
func (q *Queue) Expire(now int64, r Rules) {
	q.changeIf(func(s Span) bool { return s.State == Held && s.Until <= now }, r.release)
}

// Close releases the records that a share session holds.
func (q *Queue) Close(session uint64, r Rules) {
	q.changeIf(func(s Span) bool { return s.State == Held && s.Holder.Session == session }, r.release)
}

// Truncate forgets the records before the start of the log.
func (q *Queue) Truncate(logStart int64) {
	if logStart <= q.Start {
		return
	}
	q.change([]Range{{q.Start, logStart - 1}}, func(_ int, s Span) Span { return done(s) })
	q.Start = max(q.Start, logStart)
}

// release ends a delivery without success.
func (r Rules) release(s Span) Span {
	if s.Deliveries >= r.DeliveryLimit {
		return done(s)
	}
	return Span{First: s.First, Last: s.Last, Deliveries: s.Deliveries}
}

func done(s Span) Span { return Span{First: s.First, Last: s.Last, State: Done} }

// Range includes both offsets.
type Range struct{ First, Last int64 }

func (q *Queue) changeIf(which func(Span) bool, to func(Span) Span) {
	var ranges []Range
	for _, s := range q.Spans {
		if which(s) {
			ranges = append(ranges, Range{s.First, s.Last})
		}
	}
	q.change(ranges, func(_ int, s Span) Span { return to(s) })
}

// change replaces the parts of the spans that are in ranges, which must ascend. It passes each part to a function, with the index of its
// range. Then it merges equal neighbours, and moves the start past what is done.
func (q *Queue) change(ranges []Range, to func(i int, s Span) Span) {
	if len(ranges) == 0 {
		return
	}
	// Each range splits at most two spans. Growing step by step would allocate several times as much.
	next := Queue{Start: q.Start, Spans: make([]Span, 0, min(int64(len(q.Spans)+2*len(ranges)), q.End()-q.Start))}
	i := 0
	for _, rest := range q.Spans {
		for rest.First <= rest.Last {
			for i < len(ranges) && ranges[i].Last < rest.First {
				i++
			}
			part := rest
			switch {
			case i == len(ranges):
			case ranges[i].First > rest.First:
				part.Last = min(rest.Last, ranges[i].First-1)
			default:
				part.Last = min(rest.Last, ranges[i].Last)
				part = to(i, part)
			}
			next.add(part)
			rest.First = part.Last + 1
		}
	}
	if *q = next; len(q.Spans) == 0 {
		q.Spans = nil
	} else if cap(q.Spans) > 2*len(q.Spans)+8 { // the state keeps it, and its budget counts only what is in flight
		q.Spans = slices.Clone(q.Spans)
	}
}

// add appends a span to a queue whose memory no other shares.
func (q *Queue) add(s Span) {
	switch n := len(q.Spans); {
	case n == 0 && s.State == Done:
		q.Start = s.Last + 1
	case n > 0 && s.continues(q.Spans[n-1]):
		q.Spans[n-1].Last = s.Last
	default:
		q.Spans = append(q.Spans, s)
	}
}

// extend appends a span at the end.
func (q *Queue) extend(s Span) {
	q.Spans = append(make([]Span, 0, len(q.Spans)+1), q.Spans...)
	q.add(s)
}

// MaxOffset is the greatest offset that a queue can have. Sums of such offsets don't overflow.
const MaxOffset = 1 << 61

// Validate checks a queue that was read from outside.
func (q *Queue) Validate() error {
	if q.Start < 0 || q.Start > MaxOffset {
		return errors.New("the start is out of range")
	}
	next := q.Start
	for i, s := range q.Spans {
		switch {
		case s.First != next || s.Last < s.First || s.Last > MaxOffset:
			return errors.New("the spans have a hole, or overlap")
		case s.State > Done || s.Deliveries < 0 || (s.State == Done && (i == 0 || s != done(s))):
			return errors.New("a span has an impossible state")
		case s.State == Held && (s.Deliveries == 0 || s.Until == Never), s.State != Held && (s.Holder != Holder{} || s.Until != 0):
			return errors.New("a span's lock contradicts its state")
		case i > 0 && s.continues(q.Spans[i-1]):
			return errors.New("two spans should be one")
		}
		next = s.Last + 1
	}
	return nil
}
