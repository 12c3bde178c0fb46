package control

import (
	"iter"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// A family is a source with all its mirrors. Package access judges whether a group can get around the filters in one.

// sourceKey identifies the source of a mirror: by its id, or at Kafka by its cluster and name.
func sourceKey(m *mirrorpb.Mirror) string {
	if source := m.GetSource(); fromKafka(m) {
		return "kafka " + source.GetClusterId() + "/" + source.GetTopic() + strings.Repeat(" ", idBytes) // longer than any id
	}
	return string(m.GetSource().GetTopicId())
}

// ancestry returns the key of the first source of a mirror's records, and whether they have passed a filter.
func (s *State) ancestry(m *mirrorpb.Mirror) (family string, filtered bool) {
	for m != nil {
		family, filtered = sourceKey(m), filtered || m.GetSettings().GetFilter() != nil
		m, _ = s.mirrors.byID.Get(family)
	}
	return family, filtered
}

// draft is a mirror or a source as a change would leave it.
type draft struct {
	topic  *topic.Topic
	mirror *mirrorpb.Mirror // nil for a source
}

// family returns a family as it is, or with a draft in place of the topic that has its id.
func (s *State) family(id string, d *draft) access.Family {
	f := access.Family{ID: id}
	if d != nil && d.mirror == nil {
		f.Members = append(f.Members, access.Relative{Topic: d.topic.Name, Share: d.topic.Share})
	} else if t, _ := s.topics.lookup([]byte(id)); t != nil {
		f.Members = append(f.Members, access.Relative{Topic: t.topic.Name, Share: t.topic.Share})
	}
	var addMirrorsOf func(source string, filtered bool)
	add := func(x draft, filtered bool) {
		filtered = filtered || x.mirror.GetSettings().GetFilter() != nil
		f.Members = append(f.Members, relativeOf(x, filtered))
		addMirrorsOf(string(x.topic.ID[:]), filtered)
	}
	addMirrorsOf = func(source string, filtered bool) {
		for m, t := range s.eachMirror(slices.Concat(s.mirrors.ofSource[source], s.mirrors.ofKafka[source])) {
			if d == nil || d.topic.ID != t.topic.ID {
				add(draft{&t.topic, m}, filtered)
			}
		}
		if d != nil && d.mirror != nil && sourceKey(d.mirror) == source {
			add(*d, filtered)
		}
	}
	addMirrorsOf(id, false)
	return f
}

func relativeOf(x draft, filtered bool) access.Relative {
	return access.Relative{Topic: x.topic.Name, Share: x.topic.Share, Copier: x.mirror.GetSettings().GetGroup(), Filtered: filtered}
}

// checkFamily refuses to create, change or restore a topic if a group could then bypass a filter.
func (s *State) checkFamily(d draft) base.Status {
	id := string(d.topic.ID[:])
	if d.mirror != nil {
		id, _ = s.ancestry(d.mirror)
	}
	return s.access.CheckFamily(d.topic.Share, s.family(id, nil), s.family(id, &d))
}

// Family implements access.Lookups.
func (h accessHost) Family(id string) access.Family { return h.s.family(id, nil) }

// HasMirrors implements access.Lookups.
func (h accessHost) HasMirrors() bool { return len(h.s.mirrors.inShare) > 0 }

// MirrorsIn implements access.Lookups.
func (h accessHost) MirrorsIn(share string) iter.Seq2[access.Relative, string] {
	return func(yield func(access.Relative, string) bool) {
		for m, t := range h.s.eachMirror(h.s.mirrors.inShare[share]) {
			if id, filtered := h.s.ancestry(m); !yield(relativeOf(draft{&t.topic, m}, filtered), id) {
				return
			}
		}
	}
}

// paused reports whether a partner's mirror stands still, because nobody may read it.
func (s *State) paused(m *mirrorpb.Mirror, t *topicEntry) bool {
	if !m.GetForPartner() || m.GetState() != following || len(s.mirrors.ofSource[string(t.topic.ID[:])]) > 0 {
		return false
	}
	return !s.HasReader(t.topic.Share, t.topic.Name, m.GetSettings().GetGroup())
}

// markPartnersMirrors recognizes the mirrors that version 0.6 has made for partners, by their names. Such a name alone isn't
// enough, because any mirror in a share whose name begins with "for-" has one.
func (s *State) markPartnersMirrors() {
	for _, m := range s.mirrors.byID.Values() {
		t := s.topicWithID(m.GetTopicId())
		group, found := strings.CutPrefix(t.Name, m.GetSource().GetTopic()+"-for-")
		isPartner := found && group != m.GetSettings().GetGroup() && s.WasGiven(group, t.Share)
		if isPartner && !fromKafka(m) {
			m = proto.CloneOf(m)
			m.ForPartner = true
			s.putMirror(m)
		}
	}
}
