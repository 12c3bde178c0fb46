package fetch

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sort"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/chunk"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/queue/queuepb"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/timesearch"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func shareWant(p *sharePart, offset, bytes int64) wanted {
	return wanted{ref: ref{id: p.Topic, index: p.Index}, offset: topic.Offset(offset), maxBytes: int32(min(bytes, math.MaxInt32)), epoch: -1}
}

// newFetch returns a Fetch of the share group's partitions, and releases the one before it. It checks no ACLs, because the control plane has.
func (s *shareFetch) newFetch(ctx context.Context, wants []wanted) *fetch {
	h := s.h
	s.release()
	f := &fetch{h: h, req: &kmsg.FetchRequest{MaxBytes: math.MaxInt32}, version: 13, start: h.now(), draining: s.draining, parts: make([]part, len(wants))}
	if s.committed {
		f.req.IsolationLevel = 1
	}
	for i := range wants {
		f.parts[i] = newPart(wants[i])
	}
	f.scratch.pool = h.scratch
	h.mu.Lock()
	h.checkIncarnation()
	f.since = h.planner.arrive()
	h.mu.Unlock()
	f.resolve(ctx)
	s.last = f
	return f
}

func (s *shareFetch) release() {
	if f := s.last; f != nil {
		s.h.reader.Release(f.reads...)
		f.scratch.release()
	}
}

// read reads the acquired records, up to a number of bytes. It leaves in each part the ranges that the member gets, and reports whether
// asking again at once may give others.
func (s *shareFetch) read(ctx context.Context, left int64) (progress bool) {
	var parts []*sharePart
	var wants []wanted
	for _, p := range s.parts {
		if len(p.acquired) > 0 {
			parts, wants = append(parts, p), append(wants, shareWant(p, p.acquired[0].GetFirst(), p.state.GetBytes()+1))
		}
	}
	// Records that can't be read must be given back before their lock expires, which would count as a delivery.
	ctx, cancel := s.h.sched.Timeout(ctx, min(s.h.cfg.PlanTimeout+s.h.cfg.ReadTimeout+s.h.cfg.PeerTimeout, time.Duration(s.lockMs)*time.Millisecond/2))
	defer cancel()
	f := s.newFetch(ctx, wants)
	if t := s.h.deps.Tracer; t != nil {
		f.trace = &fetchTrace{tracer: t, clientID: s.from.ClientID, arrived: t.Now()}
	}
	f.keepsGaps = true
	f.locate(ctx, parts)
	if f.trace != nil {
		f.trace.planned = f.trace.tracer.Now()
	}
	began := s.h.now()
	s.h.reader.Acquire(ctx, f.reads)
	some := false
	for i, p := range parts {
		if s.h.scratch.lent.Load() > s.h.cfg.CopiedBytes {
			left = 0
		}
		progress = s.deliver(ctx, &f.parts[i], p, left, !some) || progress
		left, some = max(0, left-int64(p.records.size)), some || p.records.size > 0
	}
	if f.trace != nil {
		f.trace.read = f.trace.tracer.Now()
	}
	f.ahead(began)
	return progress
}

func (p *sharePart) lastAcquired() topic.Offset {
	return topic.Offset(p.acquired[len(p.acquired)-1].GetLast())
}

// locate chooses the locations of the acquired records. The control plane has them, but the watch may not have announced them yet.
func (f *fetch) locate(ctx context.Context, parts []*sharePart) {
	for deadline := f.h.now() + f.h.cfg.PlanTimeout; ; {
		woken := make(chan struct{})
		seen := f.lookOnce(func() { close(woken) })
		behind, short := false, false
		for i := range f.parts {
			p, last := &f.parts[i], parts[i].lastAcquired()
			v := &p.view
			switch {
			case p.code != 0 || v.verdict == refused:
			case v.verdict != ready || v.high <= last || (f.committed() && v.stable <= last):
				behind = true
			case v.locations[len(v.locations)-1].End() <= last && v.bytes >= int64(p.maxBytes) && int64(p.maxBytes) < min(f.maxBytes(), math.MaxInt32/2):
				p.maxBytes, short = 2*p.maxBytes, true // the control plane's estimate was too low
			}
		}
		if short {
			f.leave(seen.waiter)
			continue
		}
		late := !behind || f.h.now() >= deadline || ctx.Err() != nil || f.h.ctx.Err() != nil
		if !late {
			f.h.wait(ctx, min(deadline, f.h.now()+f.h.cfg.AskBackoff), woken, f.h.ctx.Done())
		}
		if f.leave(seen.waiter); late {
			break
		}
	}
	for i := range f.parts {
		p := &f.parts[i]
		for p.code == 0 && p.view.verdict == ready && p.hasMore() && p.nextLocation().Base <= parts[i].lastAcquired() {
			f.chooseNext(p)
		}
	}
}

// deliver cuts the records of one partition, and notes what the control plane must learn about the others.
func (s *shareFetch) deliver(ctx context.Context, from *part, p *sharePart, left int64, due bool) (progress bool) {
	f := s.last
	c := shareCutter{
		cutter:   cutter{records: &from.out.records, scratch: &f.scratch, next: from.offset, budget: left, due: due, until: from.view.until},
		acquired: p.acquired, last: p.lastAcquired(), aborted: from.view.aborted,
		wantsRest: !s.exact && p.acquired[len(p.acquired)-1].GetDeliveries() == 1,
		trim:      func(b record.Batch, keep func(int, record.Record) bool) record.Batch { return s.h.trim(ctx, b, keep) },
		finalGap:  func(b record.Batch) int32 { return s.h.finalGap(ctx, b) },
	}
	if f.trace != nil {
		c.taken = f.trace.finder(from)
	}
	err := c.cutAll(ctx, s.h.reader, from)
	code := from.code
	switch v := &from.view; {
	case code != 0:
	case v.verdict == refused && v.code == kafka.OffsetOutOfRange: // the records were deleted meanwhile
		progress = true
	case v.verdict == refused:
		code = v.code
	case v.verdict != ready:
		code = kafka.KafkaStorageError
	case errors.Is(err, objstore.ErrNotFound) && !p.replanned: // compacted or deleted since (I7)
		s.h.metrics.gone.Inc()
		s.h.mu.Lock()
		s.h.planner.gone(p.Partition)
		s.h.mu.Unlock()
		p.replanned, progress = true, true
	case err != nil && !errors.Is(err, chunk.ErrNoMemory) && ctx.Err() == nil:
		code = kafka.KafkaStorageError
		s.h.unreadable(err)
		s.h.rate.Warn("read "+from.topicName, "records could not be read", "topic", from.topicName, "partition", p.Index, "offset", int64(c.next), "error", err)
	}
	if p.records = from.out.records; p.records.size == 0 {
		p.code = code
	}
	if len(c.empty) > 0 {
		s.session.owe(p.Partition).Empty = c.empty
	}
	if c.next <= c.last {
		owed := s.session.owe(p.Partition)
		owed.Undelivered = append(owed.Undelivered, &queuepb.Undelivered{First: int64(c.next), Last: int64(c.last), Since: p.acquiredIn})
	}
	p.acquired = c.delivered()
	if n := len(p.acquired); n > 0 && c.wantsRest && p.lastAcquired() == c.last && c.batchEnd > c.last+1 {
		p.rest = &queuepb.Range{First: int64(c.last) + 1, Last: int64(c.batchEnd) - 1}
	}
	return progress || len(c.empty) > 0
}

// shareCutter chooses the batches with acquired records. Its offset next is where it has stopped.
type shareCutter struct {
	cutter
	acquired []*queuepb.Acquired
	last     topic.Offset // of acquired
	aborted  []segment.AbortedTransaction
	// wantsRest means that the member also gets the records after last in its batch.
	wantsRest bool
	trim      func(b record.Batch, keep func(int, record.Record) bool) record.Batch
	finalGap  func(record.Batch) int32

	empty    []*queuepb.Range // offsets that have no record, a marker, or a record of an aborted transaction
	batchEnd topic.Offset     // of the last batch that it has chosen
}

func (c *shareCutter) cutAll(ctx context.Context, reader *chunk.Reader, p *part) error {
	for _, read := range p.reads {
		data, err := reader.Await(ctx, read)
		if err != nil {
			return &readError{read.Location, err}
		}
		before := c.records.referred
		ended, err := c.cutLocation(data, &read.Location)
		if c.records.referred == before {
			reader.Release(read)
		}
		if p.reached = read.Location.End(); err != nil || ended {
			return err
		}
	}
	return nil
}

// cutLocation goes on past the acquired offsets while there are no records, so that the queue skips a long gap in one step.
func (c *shareCutter) cutLocation(data []byte, l *segment.Location) (ended bool, err error) {
	c.epoch = l.LeaderEpoch()
	for base := l.Base; len(data) > 0; {
		var b record.Batch
		if b, data, err = record.Split(data); err != nil {
			return true, err
		}
		if l.Stamped {
			base = topic.Offset(b.BaseOffset())
		}
		first := base
		base += topic.Offset(b.LastOffsetDelta()) + 1
		if base <= c.next {
			continue
		}
		c.skipTo(first)
		end := base // what follows it is skipped with the next batch, or at the end of the location
		if c.overlaps(first, base) && !b.IsControl() {
			if end -= topic.Offset(c.finalGap(b)); end <= c.next {
				continue
			}
			b = c.needed(b, first, end)
		}
		switch {
		case c.until > 0 && first >= c.until:
			return true, nil
		case b.IsControl() || b.NumRecords() == 0 || c.isAborted(b, first):
			c.skipTo(base)
			continue
		case first > c.last:
			return true, nil
		case !c.overlaps(first, end):
		case !c.fits(c.records.size, len(b)):
			return true, nil
		default:
			c.take(b, first, l)
			c.batchEnd = end
		}
		c.next = end
	}
	c.skipTo(l.End())
	return false, nil
}

// needed returns a batch without the records that the member doesn't get, if those are at least half of it. Otherwise records that are
// released, or acquired a few at a time, would be sent and charged with their whole batch each time.
func (c *shareCutter) needed(b record.Batch, first, end topic.Offset) record.Batch {
	gets := func(at topic.Offset) bool { return c.overlaps(at, at+1) || (c.wantsRest && at > c.last) }
	n := int64(0)
	if c.wantsRest {
		n = max(0, int64(end-1-c.last))
	}
	for _, r := range c.acquired[c.reaching(first):] {
		if r.GetFirst() >= int64(end) {
			break
		}
		n += min(r.GetLast()+1, int64(end)) - max(r.GetFirst(), int64(first))
	}
	if 2*n > int64(end-first) {
		return b
	}
	return c.trim(b, func(_ int, r record.Record) bool { return gets(first + topic.Offset(r.OffsetDelta)) })
}

// maxTrimmed bounds the decompressed records of a batch that is trimmed, in bytes.
const maxTrimmed = 16 << 20

// trim returns a batch with only some of its records. The whole batch is right too, so trim returns that if it can't make a smaller one.
func (h *Handler) trim(ctx context.Context, b record.Batch, keep func(int, record.Record) bool) record.Batch {
	if (b.Codec() != 0 && len(b) <= smallBatch) || h.sched.Wait(ctx, sched.Never, h.inflating) != 0 {
		return b
	}
	defer func() { h.inflating <- struct{}{} }()
	if less, err := record.Retain(b, maxTrimmed, keep); err == nil && less != nil && len(less) < len(b) {
		return less
	}
	return b
}

// shortGap is how many empty offsets of a batch aren't worth decompressing it. The member acknowledges them as gaps.
const shortGap = 64

// finalGap returns how many offsets a batch covers after its last record, or 0 if they are few or unknown. In a mirror they may be
// millions, and the batch would be sent again for each part of them that is acquired.
func (h *Handler) finalGap(ctx context.Context, b record.Batch) int32 {
	if b.LastOffsetDelta()-b.NumRecords() < shortGap {
		return 0
	}
	return h.gapAtEnd(ctx, b)
}

// gapAtEnd returns how many offsets a batch covers after its last record, or 0 if that is unknown.
func (h *Handler) gapAtEnd(ctx context.Context, b record.Batch) int32 {
	if h.sched.Wait(ctx, sched.Never, h.inflating) != 0 {
		return 0
	}
	defer func() { h.inflating <- struct{}{} }()
	last := int32(0)
	for r, err := range record.Records(b, maxTrimmed) {
		if err != nil {
			return 0
		}
		last = max(last, r.OffsetDelta)
	}
	return max(b.LastOffsetDelta()-last, 0)
}

func (c *shareCutter) take(b record.Batch, first topic.Offset, l *segment.Location) {
	switch {
	case !l.Stamped:
		c.stamp(b, first)
	case len(b) <= smallBatch:
		copy(c.copied(len(b)), b)
	default:
		c.refer(b)
	}
	if c.records.count += int64(b.NumRecords()); c.taken != nil {
		c.taken(b, first, l)
	}
}

// skipTo notes that the offsets from next to before end have no record for the share group.
func (c *shareCutter) skipTo(end topic.Offset) {
	if c.until > 0 {
		end = min(end, c.until)
	}
	if end <= c.next {
		return
	}
	if n := len(c.empty); n > 0 && c.empty[n-1].GetLast()+1 == int64(c.next) {
		c.empty[n-1].Last = int64(end) - 1
	} else if c.overlaps(c.next, end) || c.next == c.last+1 { // those between acquired ranges are done already
		c.empty = append(c.empty, &queuepb.Range{First: int64(c.next), Last: int64(end) - 1})
	}
	c.next = end
}

func (c *shareCutter) isAborted(b record.Batch, first topic.Offset) bool {
	return b.IsTransactional() && slices.ContainsFunc(c.aborted, func(a segment.AbortedTransaction) bool {
		return a.Producer == b.ProducerID() && a.First <= first && first <= a.Last
	})
}

// overlaps reports whether an offset from first to before end is acquired.
func (c *shareCutter) overlaps(first, end topic.Offset) bool {
	i := c.reaching(first)
	return i < len(c.acquired) && c.acquired[i].GetFirst() < int64(end)
}

// reaching returns the index of the first acquired range that doesn't end before an offset.
func (c *shareCutter) reaching(at topic.Offset) int {
	return sort.Search(len(c.acquired), func(i int) bool { return c.acquired[i].GetLast() >= int64(at) })
}

// delivered returns the acquired offsets before next that aren't empty. Holes within a compacted batch stay, and the member
// acknowledges them as gaps.
func (c *shareCutter) delivered() (ranges []*queuepb.Acquired) {
	empty := c.empty
	for _, r := range c.acquired {
		for first, last := r.GetFirst(), min(r.GetLast(), int64(c.next)-1); first <= last; {
			for len(empty) > 0 && empty[0].GetLast() < first {
				empty = empty[1:]
			}
			to := last
			if len(empty) > 0 {
				if empty[0].GetFirst() <= first {
					first = empty[0].GetLast() + 1
					continue
				}
				to = min(to, empty[0].GetFirst()-1)
			}
			ranges, first = append(ranges, &queuepb.Acquired{First: first, Last: to, Deliveries: r.GetDeliveries()}), to+1
		}
	}
	return ranges
}

// offsetSince returns the offset of the first record at or after a time, or end if there is none.
func (h *Handler) offsetSince(ctx context.Context, p topic.Partition, ts int64, end topic.Offset) (topic.Offset, error) {
	ctx, cancel := h.sched.Timeout(ctx, h.cfg.PlanTimeout+h.cfg.ReadTimeout)
	defer cancel()
	q := segment.OffsetQuery{Partition: p, Timestamp: ts}
	rough, err := h.deps.Index.ListOffsets(ctx, []segment.OffsetQuery{q})
	if err != nil {
		return 0, err
	}
	switch found, err := timesearch.Exact(ctx, h.deps.Index, h, q, rough[0]); {
	case err != nil:
		return 0, err
	case found.Code != 0:
		return 0, fmt.Errorf("the control plane answered with code %d", found.Code)
	case found.Offset == topic.NoOffset:
		return end, nil
	default:
		return found.Offset, nil
	}
}
