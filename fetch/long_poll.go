package fetch

import (
	"context"
	"time"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// look checks all partitions until there are enough records, there is an error that must not wait, or the time is
// up.
func (f *fetch) look(ctx context.Context) {
	deadline := f.start + f.maxWait()
	waited := false
	for {
		askAgain := f.readInternal(ctx)
		woken := make(chan struct{})
		s := f.lookOnce(func() { close(woken) })
		if s.lead > 0 {
			f.leave(s.waiter)
			f.h.metrics.leads.Inc()
			f.h.wait(ctx, f.h.now()+s.lead, f.draining, f.h.ctx.Done())
			continue
		}
		if f.renamed(ctx, s.refused) {
			f.leave(s.waiter)
			continue
		}
		until := f.until(s, deadline)
		if until <= f.h.now() || s.urgent || !f.park(s.waiter) {
			f.leave(s.waiter)
			return
		}
		if !waited {
			waited = true
			f.h.metrics.waits.Inc()
		}
		again := min(until, askAgain)
		if s.retry {
			again = min(again, f.h.now()+f.h.cfg.AskBackoff)
		}
		switch f.h.wait(ctx, again, woken, f.draining, f.h.ctx.Done()) {
		case 0:
			continue
		case sched.Late:
			if again < until {
				f.leave(s.waiter)
				continue
			}
		}
		f.leave(s.waiter)
		f.lookOnce(nil)
		return
	}
}

// summary is the result of one look at all partitions.
type summary struct {
	waiter  *waiter
	bytes   int64
	open    bool          // a query to the control plane is open
	blank   bool          // one such query is about a partition of which nothing is known
	retry   bool          // a query must be repeated, because no event may ever wake the request
	errors  bool          // there are errors to delay
	urgent  bool          // there is an error that the client acts on at once
	lead    time.Duration // how long to wait for consumers that are behind
	refused []int         // indexes of partitions whose topic is gone, by a confirmed read
}

// lookOnce checks every partition. Changes of a partition call wake, unless that is nil.
func (f *fetch) lookOnce(wake func()) summary {
	h := f.h
	h.mu.Lock()
	defer h.mu.Unlock()
	s := summary{}
	memory := h.reader.HistoryMemory()
	f.crowded = h.planner.crowd.crowded
	left := f.maxBytes()
	room := h.cfg.MaxRequestLocations
	var watched []topic.Partition
	var mine []*scan
	now := h.now()
	for i := range f.parts {
		p := &f.parts[i]
		if p.code != 0 {
			s.errors = s.errors || p.code != kafka.OffsetOutOfRange
			s.urgent = s.urgent || p.code == kafka.OffsetOutOfRange
			continue
		}
		if p.internal {
			p.view = p.fromState.view
		} else {
			f.lookAt(now, p, room)
			room -= len(p.view.locations)
			watched = append(watched, p.partition)
		}
		v := &p.view
		switch v.verdict {
		case ready:
			if !v.tail && !p.internal && !f.paced && f.reader != 0 {
				all, offsets := &h.planner.tracks[p.partition].scans, window(v, p.crossed.from, memory/2/int64(len(f.parts)))
				me := all.note(now, f.reader, int64(p.crossed.from))
				mine, s.lead = append(mine, me), max(s.lead, all.lead(me, offsets, scanReach*offsets))
			}
			n := min(v.bytes, int64(max(p.maxBytes, 0)), left)
			if s.bytes == 0 {
				n = max(n, 1)
			}
			s.bytes += n
			left -= n
		case atFinalGap:
			s.bytes += markerSize
		case atEnd:
			s.errors = s.errors || (p.stopped && !f.own)
		case asking:
			s.open = true
			s.blank = s.blank || !v.known
		case unavailable, uncopied:
			s.retry = true
		case refused:
			if v.code == kafka.OffsetOutOfRange {
				s.urgent = true
				break
			}
			if s.errors = true; v.code != kafka.KafkaStorageError {
				s.refused = append(s.refused, i)
			}
		}
	}
	if len(mine) > 0 {
		ofWriters, wait := f.joinConvoy(now, memory)
		f.paced, s.lead = true, max(s.lead, wait)
		for _, me := range append(mine, ofWriters...) {
			me.served(s.lead, f.narrowed)
		}
	}
	if wake != nil {
		s.waiter = &waiter{need: max(1, f.minBytes()-s.bytes), wake: wake}
		h.planner.wait(s.waiter, watched)
	}
	h.ask()
	return s
}

// lookAt finds out what a partition has for the request, in at most room locations. The caller holds the handler's lock.
func (f *fetch) lookAt(now time.Duration, p *part, room int) {
	planner := f.h.planner
	switch {
	case p.view.verdict == uncopied && now >= p.askAgain:
		p.since = planner.arrive()
	case p.view.withheld:
		return // a track keeps few negative answers, so many requests that looked again would ask in turns without a pause
	}
	if !f.keepsGaps && planner.cross(now, p.partition, p.offset, &p.crossed, f.committed()) && !f.showsMarkers() {
		p.view = planner.tracks[p.partition].ends()
		p.view.verdict = atFinalGap
		return
	}
	p.view = planner.look(now, max(f.since, p.since), p.partition, p.crossed.from, max(1, min(int64(p.maxBytes), f.maxBytes())), room, f.committed())
	switch {
	case !p.view.withheld:
	case p.view.code == kafka.TopicAuthorizationFailed:
		p.stopped, p.view.verdict = true, atEnd
	case !f.keepsGaps: // the error would end the consumers of KafkaJS. A share group's member must give its records back
		p.askAgain, p.view.verdict = now+f.h.cfg.AskBackoff, uncopied
	}
}

// until returns when to answer if nothing changes.
func (f *fetch) until(s summary, deadline time.Duration) time.Duration {
	enough := s.bytes >= f.minBytes() && (s.bytes > 0 || f.req.MinBytes <= 0)
	switch {
	case enough && s.open:
		// Other partitions wait for the control plane, usually for a few milliseconds.
		return f.start + f.h.cfg.Patience
	case enough:
		return 0
	case s.blank:
		// Before the first confirmed read, the only answer for this partition is an error. An error in another
		// partition doesn't justify it.
		return max(deadline, f.start+f.h.cfg.PlanTimeout)
	case s.errors:
		return f.start + min(f.maxWait(), errorHold)
	case s.open:
		return max(deadline, f.start+f.h.cfg.Patience)
	default:
		return deadline
	}
}

func (f *fetch) leave(w *waiter) {
	if w == nil {
		return
	}
	f.h.mu.Lock()
	defer f.h.mu.Unlock()
	w.leave()
}
