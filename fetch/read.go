package fetch

import (
	"context"
	"errors"
	"slices"
	"strconv"

	"github.com/isthmusdata/isthmus/internal/chunk"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// read reads the records that were found, and chooses the batches to return.
func (f *fetch) read(ctx context.Context) {
	ctx, cancel := f.h.sched.Timeout(ctx, f.h.cfg.ReadTimeout+f.h.cfg.PeerTimeout)
	defer cancel()
	if f.allowed > 0 {
		f.choose()
	}
	began := f.h.now()
	f.h.reader.Acquire(ctx, f.reads)
	left := min(f.maxBytes(), f.allowed)
	some := false // a partition has records
	for i := range f.parts {
		p := &f.parts[i]
		if f.h.scratch.lent.Load() > f.h.cfg.CopiedBytes {
			left = 0 // responses with many small batches hold copies, and the next ones must wait until those are sent
		}
		f.finish(ctx, p, left, !some)
		left = max(0, left-int64(p.out.records.size))
		some = some || p.out.records.size > 0
	}
	f.ahead(began)
}

// finish builds the response for a partition. due means that no partition before it has records.
func (f *fetch) finish(ctx context.Context, p *part, left int64, due bool) {
	code, err := p.code, error(nil)
	v := &p.view
	if code == 0 {
		switch v.verdict {
		case refused:
			code = f.codeFor(v.code)
		case ready:
			if f.allowed == 0 {
				break // the quota allows no records now, so the client must ask again
			}
			if p.internal {
				if due || int64(len(p.fromState.batches)) <= left {
					p.out.records.refer(p.fromState.batches)
				}
				break
			}
			err = f.cut(ctx, p, left, due)
			if errors.Is(err, objstore.ErrNotFound) && !p.replanned {
				err = f.replan(ctx, p, left, due)
			}
		}
		if !v.known && code == 0 {
			code = kafka.KafkaStorageError // before the first confirmed read, there are no offsets that may be sent to clients (I9)
		}
	}
	if err != nil && p.out.records.size == 0 && !errors.Is(err, chunk.ErrNoMemory) {
		code = kafka.KafkaStorageError
		f.h.unreadable(err)
		if ctx.Err() == nil { // otherwise the client has left
			f.h.rate.Warn("read "+p.topicName, "records could not be read", "topic", p.topicName, "partition", p.index,
				"offset", int64(p.offset), "error", err)
		}
	}
	p.out.ref, p.out.code = p.ref, code
	p.out.high, p.out.logStart, p.out.stable = v.high, v.logStart, v.stable
	if f.committed() && p.out.records.size > 0 {
		p.out.aborted = abortedFrom(v.aborted, p.offset)
	}
	if code != 0 {
		p.out.high, p.out.logStart, p.out.stable = topic.NoOffset, topic.NoOffset, topic.NoOffset
		f.h.metrics.codes.WithLabelValues(strconv.Itoa(int(code))).Inc()
	}
}

// abortedFrom leaves out the transactions that ended before an offset. A client would treat later records of their
// producers as aborted too.
func abortedFrom(all []segment.AbortedTransaction, offset topic.Offset) []segment.AbortedTransaction {
	return slices.DeleteFunc(slices.Clone(all), func(a segment.AbortedTransaction) bool { return a.Last < offset })
}

// codeFor translates the error code of a plan for the version of the request.
func (f *fetch) codeFor(code int16) int16 {
	if code == kafka.UnknownTopicID && f.version < 13 {
		return kafka.UnknownTopicOrPartition
	}
	return code
}

// cut adds the batches of a partition to the response. It releases a chunk at once if the response does not refer to
// it.
func (f *fetch) cut(ctx context.Context, p *part, left int64, due bool) error {
	c := cutter{records: &p.out.records, scratch: &f.scratch, next: p.crossed.from, budget: min(int64(max(p.maxBytes, 0)), left), due: due, until: p.view.until}
	if f.trace != nil {
		c.taken = f.trace.finder(p)
	}
	if f.showsMarkers() {
		c.spent = func(b record.Batch, delta int32) bool { return f.h.endsBefore(ctx, b, delta) }
	}
	for _, read := range p.reads {
		data, err := f.h.reader.Await(ctx, read)
		if err != nil {
			return &readError{read.Location, err}
		}
		before := p.out.records.referred
		full, err := c.cut(data, &read.Location)
		if p.out.records.referred == before {
			f.h.reader.Release(read)
		}
		if p.reached = read.Location.End(); err != nil || full {
			return err
		}
		if p.out.records.size == 0 {
			p.passed, p.crossed.epoch = c.next, c.epoch
		}
	}
	return nil
}

// replan asks again where a partition's records are, because their object was compacted or deleted since (I7). The
// records may no longer exist.
//
// If the response has records of earlier objects, it ends there. Their chunks must stay in memory until it is written, and
// the client's next request finds the new locations.
func (f *fetch) replan(ctx context.Context, p *part, left int64, due bool) error {
	f.h.metrics.gone.Inc()
	p.replanned = true
	f.h.mu.Lock()
	f.h.planner.gone(p.partition)
	since := f.h.planner.arrive()
	f.h.mu.Unlock()
	if p.out.records.size > 0 {
		return nil
	}
	f.h.reader.Release(p.reads...)
	p.reads, p.chosen = nil, 0
	deadline := f.h.now() + f.h.cfg.PlanTimeout
	for {
		woken := make(chan struct{})
		f.h.mu.Lock()
		p.view = f.h.planner.look(f.h.now(), since, p.partition, p.crossed.from, max(1, min(int64(p.maxBytes), left)), f.h.cfg.MaxRequestLocations, f.committed())
		w := &waiter{need: 1, wake: func() { close(woken) }}
		if p.view.verdict == asking {
			f.h.planner.wait(w, []topic.Partition{p.partition})
		}
		f.h.ask()
		f.h.mu.Unlock()
		if p.view.verdict != asking {
			break
		}
		if f.h.wait(ctx, deadline, woken) == 0 {
			continue
		}
		f.leave(w)
		return errors.New("locate records again after a missing object: control plane did not answer in time")
	}
	if p.view.verdict != ready {
		return nil
	}
	before := len(f.reads)
	for budget := max(1, min(int64(max(p.maxBytes, 0)), left)); p.chosen < budget && p.hasMore(); {
		f.chooseNext(p)
	}
	f.h.reader.TryAcquire(ctx, f.reads[before:])
	return f.cut(ctx, p, left, due)
}
