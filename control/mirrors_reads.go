package control

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/internal/registry"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// MirrorOf returns the mirror with the id of a topic, or nil. Callers must not change it.
func (s *State) MirrorOf(id topic.ID) *mirrorpb.Mirror { return s.mirrors.of(id) }

// ReadOnly returns why clients can't write to a mirror. It returns "" for an ordinary topic, and for a mirror that may be promoted.
func (s *State) ReadOnly(t *topic.Topic) string {
	if m := s.mirrors.readOnly(t.ID); m != nil && !promotable(m) {
		return fmt.Sprintf("topic %s is a mirror, which can only be read: produce to its source", t.Name)
	}
	return ""
}

// AwaitsPromotion reports whether a topic is a mirror that may be promoted, so that clients may soon be able to write to it.
func (s *State) AwaitsPromotion(id topic.ID) bool { return promotable(s.mirrors.of(id)) }

// MirrorNames returns the sorted names of the mirrors that a person may see. It reports its progress to visited, which may pause it to let
// commands run (see paced.Read).
func (s *State) MirrorNames(r access.Rights, visited func(int)) (names []string) {
	for _, m := range base.Each(&s.mirrors.byID, "") {
		if t := s.topics.byID[idOfMirror(m)]; t != nil && s.sightOf(r, m, t) != seesNothing {
			names = append(names, t.topic.Name)
		}
		visited(1)
	}
	slices.Sort(names)
	return names
}

// mirrorSight says how much information about a mirror a person is allowed to see.
type mirrorSight uint8

const (
	seesNothing mirrorSight = iota
	seesAsReader
	seesAsCopier
	seesAsOwner
)

func (s *State) sightOf(r access.Rights, m *mirrorpb.Mirror, t *topicEntry) mirrorSight {
	switch {
	case slices.ContainsFunc(s.sharesOf(t), r.SeesShare):
		return seesAsOwner
	case !s.SeesTopic(r, t.topic.Share, t.topic.Name):
		return seesNothing
	case r.SeesGroup(m.GetSettings().GetGroup()):
		return seesAsCopier
	case m.GetState() == promoted:
		return seesNothing
	}
	return seesAsReader
}

// MirrorStatus returns what the state knows about a mirror and its partitions, or nil unless the person may see the mirror. If the result
// has Limited set, the person is only a reader of the mirror, and the caller must remove the details that readers may not see.
func (s *State) MirrorStatus(r access.Rights, name string, now int64) *mirrorpb.Status {
	t, ok := s.topics.byName.Get(name)
	if !ok {
		return nil
	}
	m := s.mirrors.of(t.topic.ID)
	sight, source := s.sightOf(r, m, t), s.sourceOf(m)
	if m == nil || sight == seesNothing {
		return nil
	}
	x := &mirrorpb.Status{Mirror: mirroring.Brief(m), Topic: name, Share: t.topic.Share, Limited: sight == seesAsReader, PartitionCount: t.topic.Partitions, Older: s.olderOf(m, t)}
	if m.GetState() != stopped {
		group := m.GetSettings().GetGroup()
		x.Fault = cmp.Or(s.lackingGrant(group, &t.topic, source), s.tooOldToCopy(group, t, source))
	}
	if x.CopiesAgain = s.copiesAgain(t); sight == seesAsOwner {
		x.Recopy = s.recopyOf(m, t)
	}
	if source != nil && m.GetState() == following && s.copiesAgain(source) {
		x.Delay = "its source is being copied again"
	}
	if m.GetState() == following && s.FollowsStop(t.topic.ID) && !s.lags(t) {
		x.Delay = "its source has stopped, so its readers get an error at the end"
	}
	if s.paused(m, t) {
		x.Paused, x.Fault = true, ""
	}
	if fromKafka(m) && !x.GetLimited() {
		for _, w := range s.schemas.Lacking(t.topic.ID) {
			x.MissingSchemas = append(x.MissingSchemas, fmt.Sprint(registry.TagOf(w)))
		}
	}
	for i, slot := range t.slots {
		p, at := s.index.partitions.At(slot), s.mirrors.position(t.topic.ID, int32(i))
		status := &mirrorpb.PartitionStatus{Position: at, Start: p.logStart, End: p.shownEnd()}
		if source != nil {
			from := s.index.partitions.At(source.slots[i])
			status.SourceEnd, status.SourceStable = new(from.shownEnd()), new(from.shownStable())
			if next := max(at.GetNext(), from.logStart); next < from.end {
				status.LagMs = max(now-from.entry(&s.index.blocks, from.find(&s.index.blocks, next)).committed, 0)
			}
		}
		x.Partitions, x.Bytes = append(x.Partitions, status), x.GetBytes()+p.bytes
	}
	return x
}

// olderOf says whether a mirror has records that its present filter would not have passed as they are.
func (s *State) olderOf(m *mirrorpb.Mirror, t *topicEntry) (older mirrorpb.Older) {
	if m.GetSettings().GetFilter() == nil || m.GetVersion() == 1 {
		return older
	}
	for i, slot := range t.slots {
		switch p := s.index.partitions.At(slot); {
		case p.logStart < s.mirrors.position(t.topic.ID, int32(i)).GetOlderEnd():
			return mirrorpb.Older_OLDER_PRESENT
		case p.logStart < p.end && !knowsOlder(m):
			older = mirrorpb.Older_OLDER_POSSIBLE
		}
	}
	return older
}

// MirrorReaders returns the groups that can read a mirror. It returns nil unless the asking person may see the mirror's share, or a share
// that the mirror's records come from.
func (s *State) MirrorReaders(r access.Rights, name string, visited func(int)) []string {
	x := &mirrorpb.Status{Topic: name}
	s.AddMirrorReaders(r, x, visited)
	return x.GetReaders()
}

// AddMirrorReaders is MirrorReaders for a mirror's status. It also says which readers have only the bucket.
func (s *State) AddMirrorReaders(r access.Rights, x *mirrorpb.Status, visited func(int)) {
	if t, ok := s.topics.byName.Get(x.GetTopic()); ok && slices.ContainsFunc(s.sharesOf(t), r.SeesShare) {
		x.Share = t.topic.Share
		s.access.Readers(math.MaxInt, visited)(x)
	}
}

// Mirror implements access.Lookups.
func (h accessHost) Mirror(name string) *mirrorpb.Mirror {
	if t, ok := h.s.topics.byName.Get(name); ok {
		return h.s.mirrors.of(t.topic.ID)
	}
	return nil
}

// MirrorsFrom implements access.Lookups.
func (h accessHost) MirrorsFrom(wanted func(share string) bool, visited func(int)) map[string][]*mirrorpb.Status {
	all := map[string][]*mirrorpb.Status{}
	for _, m := range base.Each(&h.s.mirrors.byID, "") {
		if t := h.s.topics.byID[idOfMirror(m)]; t != nil {
			for _, share := range base.Sorted(base.Those(h.s.sharesOf(t)[1:], wanted)) { // a chain may pass a share twice
				x := &mirrorpb.Status{Mirror: mirroring.Brief(m), Topic: t.topic.Name, Share: t.topic.Share}
				if h.s.rules >= base.PartnerRules { // finished reviews are stored
					x.Older = h.s.olderOf(m, t)
				}
				all[share] = append(all[share], x)
			}
		}
		visited(1)
	}
	for _, list := range all {
		slices.SortFunc(list, func(a, b *mirrorpb.Status) int { return cmp.Compare(a.GetTopic(), b.GetTopic()) })
	}
	return all
}

// OutsideName implements registry.Host. A topic that has failed over keeps its source's name, because it may still lack schemas.
func (h registryHost) OutsideName(t *topic.Topic) string {
	if m := h.s.mirrors.of(t.ID); fromKafka(m) && (m.GetState() != promoted || m.GetFailedOver()) {
		return m.GetSource().GetTopic()
	}
	return cmp.Or(h.s.late.nameAtKafka(t.ID), t.Name)
}

// Filter implements registry.Host.
func (h registryHost) Filter(id topic.ID) (_ *mirrorpb.Filter, source *topic.Topic) {
	m := h.s.mirrors.of(id)
	if t := h.s.sourceOf(m); t != nil {
		source = &t.topic
	}
	return m.GetSettings().GetFilter(), source
}

// Rules implements registry.Host.
func (h registryHost) Rules() uint32 { return h.s.rules }

// IsMirror reports whether a topic is a mirror that has not been promoted.
func (s *State) IsMirror(id topic.ID) bool { return s.mirrors.readOnly(id) != nil }

// Mirrored implements registry.Host.
func (h registryHost) Mirrored(id topic.ID) (mirror, inherits bool) {
	m := h.s.mirrors.readOnly(id)
	return m != nil, m != nil && !fromKafka(m)
}

func (h registryHost) Followed(id topic.ID) bool {
	m := h.s.mirrors.of(id)
	return h.s.rules >= base.LostSourceRules && promotable(m) && h.s.followedBy(m.GetSettings().GetGroup(), m.GetSource().GetKafka()).GetOffsets()
}
