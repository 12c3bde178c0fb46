package control

import (
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Copies implements registry.Host.
func (h registryHost) Copies(session uint64, id topic.ID) bool {
	x, known := h.s.sessions.byID.Get(session)
	m := h.s.mirrors.of(id)
	return known && m.GetState() == following && h.s.copies(x, m, h.s.topics.byID[id])
}

// IsOlder implements registry.Host.
func (h registryHost) IsOlder(session uint64) bool {
	x, known := h.s.sessions.byID.Get(session)
	return known && x.level < filterLevel
}

// FilterVersion implements registry.Host.
func (h registryHost) FilterVersion(id topic.ID) uint32 { return h.s.mirrors.of(id).GetVersion() }

// noteZeros is called before a mirror's row is added. It keeps track of where the records of older agents end, which have zeros for the
// fields that the filter drops.
func (pl *placement) noteZeros(m *mirrorpb.Mirror, index int32) {
	s := pl.state
	if s.rules < base.DerivedSchemaRules || m.GetSettings().GetFilter() == nil {
		return
	}
	had := s.mirrors.position(idOfMirror(m), index).ZerosEnd
	switch derives := pl.session.level >= filterLevel; {
	case derives && had == nil:
		s.mirrors.move(idOfMirror(m), index, func(at *mirrorpb.Position) { at.ZerosEnd = new(pl.log.end) })
	case !derives && had != nil:
		s.mirrors.move(idOfMirror(m), index, func(at *mirrorpb.Position) { at.ZerosEnd = nil })
	}
}

// MayHaveZeros reports whether a filtered mirror has records in Avro or Protobuf that an agent of version 0.6 may have copied.
func (s *State) MayHaveZeros(id topic.ID) bool {
	t := s.topics.byID[id]
	if t == nil || s.rules < base.DerivedSchemaRules || s.schemas.Latest(id) == 0 {
		return false
	}
	for i, slot := range t.slots {
		p, at := s.index.partitions.At(slot), s.mirrors.position(id, int32(i))
		if p.logStart < p.end && (at.ZerosEnd == nil || p.logStart < at.GetZerosEnd()) {
			return true
		}
	}
	return false
}
