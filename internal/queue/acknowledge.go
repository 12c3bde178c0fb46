package queue

import (
	"errors"
	"sort"
)

// Type is what a member says about a record. The numbers are Kafka's.
type Type int32

// The types of acknowledgements.
const (
	Gap Type = iota // the offset has no record
	Accept
	Release
	Reject
	Renew
)

// Acknowledgement is what a member says about a range of records.
type Acknowledgement struct {
	Range
	Type Type
}

// The errors of Acknowledge.
var (
	ErrMalformed = errors.New("acknowledgements must ascend without overlap, and have known types")
	ErrBeyond    = errors.New("the offsets are past the acquired records")
	ErrNotHeld   = errors.New("the member doesn't hold the records: they were acknowledged before, or their lock has expired")
)

// Acknowledge applies all acknowledgements of a member, or none. It ignores offsets before the start, as Kafka does.
//
// A call can't acknowledge what it has acquired itself. Otherwise a repeated call would release again the records that it has
// released and then acquired.
func (q *Queue) Acknowledge(now int64, by Holder, acks []Acknowledgement, r Rules) error {
	ranges := make([]Range, len(acks))
	for i, a := range acks {
		if ranges[i] = a.Range; a.Type < Gap || a.Type > Renew {
			return ErrMalformed
		}
	}
	if !Ascending(ranges) {
		return ErrMalformed
	}
	if n := len(acks); n > 0 && acks[n-1].Last >= q.End() {
		if len(q.Spans) == 0 {
			return ErrNotHeld
		}
		return ErrBeyond
	}
	var err error
	next := *q
	next.change(ranges, func(i int, s Span) Span {
		if s.State != Held || s.Holder.Member != by.Member || s.Holder == by {
			err = ErrNotHeld
		}
		switch acks[i].Type {
		case Release:
			return r.release(s)
		case Renew:
			s.Until = now + r.Lock
			return s
		default:
			return done(s)
		}
	})
	if err == nil {
		*q = next
	}
	return err
}

// Ascending reports whether ranges are valid, and ascend without overlap.
func Ascending(ranges []Range) bool {
	last := int64(-1)
	for _, r := range ranges {
		if r.First <= last || r.Last < r.First {
			return false
		}
		last = r.Last
	}
	return true
}

// TakeBack undoes the deliveries of records that a share session has acquired in a call from since on, but before this one. Its member
// never got them, so they don't count toward the limit.
func (q *Queue) TakeBack(by Holder, in Range, since uint64) {
	q.change([]Range{in}, func(_ int, s Span) Span {
		if s.State == Held && s.Holder.Session == by.Session && s.Holder.Call >= since && s.Holder.Call < by.Call {
			return Span{First: s.First, Last: s.Last, Deliveries: s.Deliveries - 1}
		}
		return s
	})
}

// Skip marks offsets as done at which an agent has found no record to deliver. It leaves those that another session holds, whose
// member may have got the record before compaction removed it. The ranges must ascend. The last may reach beyond the end, up to logEnd.
func (q *Queue) Skip(by Holder, empty []Range, logEnd int64) {
	end := q.End()
	q.change(empty, func(_ int, s Span) Span {
		if s.State == Held && s.Holder.Session != by.Session {
			return s
		}
		return done(s)
	})
	i := sort.Search(len(empty), func(i int) bool { return empty[i].Last >= end })
	if i < len(empty) && empty[i].First <= end && end < logEnd {
		q.extend(Span{First: end, Last: min(empty[i].Last, logEnd-1), State: Done})
	}
}
