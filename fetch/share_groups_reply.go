package fetch

import (
	"cmp"
	"net"
	"strconv"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// reply encodes the response. It releases the chunks that the response refers to once it is written.
func (s *shareFetch) reply() wire.Reply {
	s.from.Refused(s.group, s.code, s.reason)
	var parts []*sharePart
	size := 0
	for _, p := range s.parts {
		if s.code != 0 || (!p.named && p.code == 0 && p.records.size == 0) {
			continue
		}
		parts, size = append(parts, p), size+p.records.size
		s.from.Refused(s.group, cmp.Or(p.code, p.ackCode), cmp.Or(p.reason, p.ackReason))
		if p.code != 0 {
			s.h.metrics.codes.WithLabelValues(strconv.Itoa(int(p.code))).Inc()
		}
	}
	s.h.metrics.records.Add(float64(size))
	f := s.last
	if f != nil {
		s.h.usage.count(f.parts)
		s.h.deps.count(f.parts)
	}
	resp := shareResponse{fetches: s.from.Key == kafka.KeyShareFetch, version: s.from.Version, code: s.code, reason: s.reason, lockMs: s.lockMs, parts: parts}
	return wire.Reply{Gathered: resp.encode(), Throttle: true, Withheld: s.withheld, Awaited: s.h.reader.Blocked, Done: func() {
		if s.release(); f != nil && f.trace != nil {
			f.trace.sent()
		}
	}}
}

// shareResponse is an answer to ShareFetch or ShareAcknowledge to be encoded.
type shareResponse struct {
	fetches bool
	version int16
	code    int16
	reason  string
	lockMs  int32
	parts   []*sharePart
}

func (r *shareResponse) encode() net.Buffers {
	e := encoder{flexible: true}
	e.int32(0) // throttle
	e.fault(r.code, r.reason)
	if r.fetches || r.version >= 2 {
		e.int32(r.lockMs)
	}
	var ids []topic.ID
	byTopic := map[topic.ID][]*sharePart{}
	for _, p := range r.parts {
		if byTopic[p.Topic] == nil {
			ids = append(ids, p.Topic)
		}
		byTopic[p.Topic] = append(byTopic[p.Topic], p)
	}
	e.arrayLen(len(ids))
	for _, id := range ids {
		e.b = append(e.b, id[:]...)
		e.arrayLen(len(byTopic[id]))
		for _, p := range byTopic[id] {
			e.sharePartition(p, r.fetches)
		}
		e.tags()
	}
	e.arrayLen(0) // other leaders
	e.tags()
	return e.finish()
}

func (e *encoder) sharePartition(p *sharePart, fetches bool) {
	e.int32(p.Index)
	if fetches {
		e.fault(p.code, p.reason)
	}
	e.fault(p.ackCode, p.ackReason)
	e.int32(-1) // the current leader
	e.int32(-1) // and its epoch
	e.tags()
	if fetches {
		e.bytesLen(p.records.size)
		e.refer(p.records.slices)
		e.arrayLen(len(p.acquired))
		for _, r := range p.acquired {
			e.int64(r.GetFirst())
			e.int64(r.GetLast())
			e.int16(int16(r.GetDeliveries()))
			e.tags()
		}
	}
	e.tags()
}

// fault writes an error code and its message, which is null if it is empty.
func (e *encoder) fault(code int16, reason string) {
	if e.int16(code); reason == "" {
		e.b = append(e.b, 0)
		return
	}
	e.string(wire.FitErrorMessage(reason))
}
