package queue

import "slices"

// Want says what a call may acquire.
type Want struct {
	Records int64
	Fresh   int64 // how many of them may be fresh
	Before  int64 // only offsets before this one
}

// Next returns the first offset that can be acquired once the log has it. ok is false if too many records are in flight.
func (q *Queue) Next(r Rules) (offset int64, ok bool) {
	for _, s := range q.Spans {
		if s.State == Available {
			return s.First, true
		}
	}
	return q.End(), q.End()-q.Start < r.Window
}

// Acquire locks the first available records. A repeated call acquires nothing more. Acquired returns the result.
func (q *Queue) Acquire(now int64, by Holder, w Want, r Rules) {
	if slices.ContainsFunc(q.Spans, func(s Span) bool { return s.Holder == by }) {
		return
	}
	q.changeIf(func(s Span) bool { return s.State == Available && s.Deliveries >= r.DeliveryLimit }, done) // the limit was lowered
	var ranges []Range
	for _, s := range q.Spans {
		if s.State != Available {
			continue
		}
		n := min(s.Len(), w.Records, w.Before-s.First)
		most, suspect := r.atOnce(s)
		if n <= 0 || (suspect && len(ranges) > 0) {
			w.Records = 0
			break
		}
		n = min(n, most)
		ranges = append(ranges, Range{s.First, s.First + n - 1})
		if w.Records -= n; suspect {
			w.Records = 0
		}
	}
	q.change(ranges, func(_ int, s Span) Span { return r.hold(now, by, s) })
	end := q.End()
	if n := min(w.Records, w.Fresh, w.Before-end, r.Window-(end-q.Start)); n > 0 {
		q.extend(r.hold(now, by, Span{First: end, Last: end + n - 1}))
	}
}

// atOnce returns how many records of an available span one call may acquire. One record that crashes its consumers would take all
// others of its delivery to the limit. So, as in Kafka, records that have used half of their deliveries are suspect: they are delivered
// without others, in ever smaller parts, and alone at the last attempt.
func (r Rules) atOnce(s Span) (most int64, suspect bool) {
	switch half := max(2, (r.DeliveryLimit+1)/2); {
	case s.Deliveries < half:
		return s.Len(), false
	case s.Deliveries == r.DeliveryLimit-1:
		return 1, true
	default:
		return max(1, s.Len()>>(s.Deliveries-half+1)), true
	}
}

func (r Rules) hold(now int64, by Holder, s Span) Span {
	return Span{First: s.First, Last: s.Last, State: Held, Deliveries: s.Deliveries + 1, Holder: by, Until: now + r.Lock}
}

// MaxRest is how many records AcquireRest takes at most.
const MaxRest = 20_000

// AcquireRest locks the fresh records at the end of a batch whose other records the session holds. Only agents know where batches end.
// As in Kafka, a batch may exceed the window.
func (q *Queue) AcquireRest(now int64, by Holder, rest Range, r Rules) {
	n := len(q.Spans)
	if n == 0 || rest.First != q.End() || rest.Last < rest.First || rest.First-q.Start > r.Window {
		return
	}
	if last := q.Spans[n-1]; last.State == Held && last.Holder.Session == by.Session {
		q.extend(r.hold(now, by, Span{First: rest.First, Last: min(rest.Last, rest.First+MaxRest-1)}))
	}
}

// Acquired returns the records that a call has acquired and still holds.
func (q *Queue) Acquired(by Holder) (spans []Span) {
	for _, s := range q.Spans {
		if s.State == Held && s.Holder == by {
			spans = append(spans, s)
		}
	}
	return spans
}
