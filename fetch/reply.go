package fetch

import (
	"cmp"
	"context"
	"time"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// errorHold is how long a response with only retriable errors is delayed, unless max_wait is shorter.
const errorHold = 500 * time.Millisecond

// delayErrors delays a response without records, but with errors that clients retry at once, until min(max_wait,
// errorHold) after the request. Some clients would otherwise ask thousands of times a second.
func (f *fetch) delayErrors(ctx context.Context) {
	failed := false
	for i := range f.parts {
		o := &f.parts[i].out
		if o.records.size > 0 || o.code == kafka.OffsetOutOfRange {
			return
		}
		failed = failed || o.code != 0 || f.parts[i].view.verdict == uncopied // also with min_bytes 0
	}
	if until := f.start + min(f.maxWait(), errorHold); failed && until > f.h.now() {
		f.h.wait(ctx, until, f.draining, f.h.ctx.Done())
	}
}

// reply encodes the response. It releases the chunks that the response refers to once it is written.
func (f *fetch) reply() wire.Reply {
	resp := response{version: f.version, sessionID: f.sessionID, committed: f.committed()}
	resp.parts = f.mentioned()
	size := 0
	for i := range resp.parts {
		size += resp.parts[i].records.size
		if code := resp.parts[i].code; code != 0 {
			f.refused(cmp.Or(resp.parts[i].name, resp.parts[i].id.String()), code, resp.parts[i].why)
		}
	}
	f.h.metrics.records.Add(float64(size))
	f.h.usage.count(f.parts)
	f.h.deps.count(f.parts)
	return wire.Reply{Gathered: resp.encode(), Throttle: true, Awaited: f.h.reader.Blocked, Done: func() {
		f.h.reader.Release(f.reads...)
		f.scratch.release()
		if f.trace != nil {
			f.trace.sent()
		}
	}}
}

// mentioned lists the partitions in the response: all, or those that have changed in an incremental session.
func (f *fetch) mentioned() []answered {
	f.h.mu.Lock()
	defer f.h.mu.Unlock()
	out := make([]answered, 0, len(f.parts))
	for i := range f.parts {
		p := &f.parts[i]
		f.raiseEnds(p)
		o := &p.out
		if f.showsMarkers() && o.code == 0 && o.records.size == 0 && (p.crossed.from > p.offset || p.askAgain > 0) {
			o.high, o.stable = p.offset, min(o.stable, p.offset) // or kafka-go takes the empty answer for a broken one, and reconnects
		}
		if f.session != nil && !f.session.mustMention(p.ref, o.code, o.high, o.logStart, o.records.size) && f.incremental {
			continue
		}
		if p.denied != "" {
			o.why = p.denied
		} else if p.stopped {
			o.why = mirrorStopped
		} else if o.code == kafka.TopicAuthorizationFailed && p.share != "" {
			o.why = topic.MissingGrant(f.h.deps.Group, "fetch", p.share, p.topicName) + ", or its binding is not for this share"
		}
		out = append(out, *o)
	}
	return out
}

// raiseEnds raises the ends of a partition to what this agent now knows. Another response may have sent a client higher
// ones while this one was being read, and no response may go back (I9).
func (f *fetch) raiseEnds(p *part) {
	if p.out.code != 0 {
		return
	}
	if t := f.h.planner.tracks[p.partition]; t != nil && t.confirmed && !p.internal {
		p.out.high, p.out.stable = max(p.out.high, t.high), max(p.out.stable, t.stable)
		p.out.logStart = max(p.out.logStart, t.logStart)
	}
}
