package registry

import (
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// A filtered mirror has only the schemas whose ids can occur in its records. How this file interprets a filter affects the replicated state
// (I4). So this file doesn't use the parser of filters, and its behaviour must not change.

// The formats in which a filter can read values: plain JSON, or with a schema id from a registry.
const plainFormat, registryFormat = "json", "registry"

// whole reports whether the records that pass a filter are unchanged. The filter may be nil.
func whole(f *mirrorpb.Filter) bool { return len(f.GetKeep())+len(f.GetHash()) == 0 }

// ShowsKey reports whether record keys pass a filter unchanged. In a filter's list of parts to keep, "@key" stands for the key, in upper
// or lower case. The leader refuses filters that name the key in another way.
func ShowsKey(f *mirrorpb.Filter) bool {
	return whole(f) || slices.ContainsFunc(f.GetKeep(), func(part string) bool { return strings.EqualFold(part, "@key") })
}

// passes reports whether records can still carry a schema's id after passing a filter. t is the schema, or nil if it has yet to be copied
// from an outside registry. A filter that selects fields needs a value's schema, so it lets no value through before that copy.
func passes(f *mirrorpb.Filter, key bool, t *Text) bool {
	if key {
		return ShowsKey(f)
	}
	return whole(f) || (f.GetFormat() == registryFormat && t != nil && t.Stored.GetSchema().GetType() != schema.JSON)
}

// byRecords reports whether a topic is a mirror that gets only the schemas that its records name. Its source may have other kinds of events,
// and their schemas would tell its readers what a filter withholds.
func (r *Registry) byRecords(id topic.ID) bool {
	f, _ := r.host.Filter(id)
	return f != nil && r.host.Rules() >= base.FilterRules
}

// awaitsSchema reports whether a mirror has no schema for values, although a topic that its records come from has one.
func (r *Registry) awaitsSchema(id topic.ID) bool {
	_, source := r.host.Filter(id)
	return source != nil && r.Latest(id) == 0 && (r.Latest(source.ID) != 0 || r.awaitsSchema(source.ID))
}

// Selecting returns the filters that have dropped or hashed fields of a topic's records, along the whole chain of mirrors and sources.
func (r *Registry) Selecting(t *topic.Topic) (all []*mirrorpb.Filter) {
	for t != nil {
		var f *mirrorpb.Filter
		if f, t = r.host.Filter(t.ID); !whole(f) {
			all = append(all, f)
		}
	}
	return all
}

// plainJSON reports whether a topic's values are known to be JSON without a schema id. They are if they have passed a mirror's filter that
// reads plain JSON, or one whose output lacks the id of its source's latest schema.
func (r *Registry) plainJSON(t *topic.Topic) bool {
	for t != nil {
		var f *mirrorpb.Filter
		if f, t = r.host.Filter(t.ID); f.GetFormat() == plainFormat {
			return true
		}
		if t != nil && !whole(f) {
			if latest := r.texts[r.latest(r.Of(t.ID))]; latest != nil {
				return !passes(f, false, latest)
			}
		}
	}
	return false
}

// Refilter is called when a mirror or its source gets a new filter. It makes the leader list the mirror's searchable field names again. If
// the mirror was emptied, Refilter also removes the schemas that only its earlier records have needed.
func (r *Registry) Refilter(id topic.ID, emptied bool) {
	if r.Of(id) == nil {
		return
	}
	x := r.editTopic(id)
	if x.Words = nil; emptied {
		r.narrow(id, x)
	}
	r.setTopic(x)
}

func (r *Registry) narrow(id topic.ID, x *controlpb.TopicSchemas) {
	f, source := r.host.Filter(id)
	kept := r.forgetDerived(x)
	goes := func(key bool, builtIn, outside int32) bool {
		if !key && outside == 0 && kept[builtIn] {
			return false
		}
		return r.byRecords(id) || !passes(f, key, r.texts[builtIn]) || (source != nil && !r.has(source.ID, key, builtIn, outside))
	}
	x.Schemas = slices.DeleteFunc(x.Schemas, func(e *controlpb.TopicSchema) bool { return goes(e.GetKey(), e.GetId(), e.GetOutsideId()) })
	x.Breaks = slices.DeleteFunc(x.Breaks, func(b *controlpb.SchemaBreak) bool { return len(r.side(x.GetSchemas(), b.GetKey())) == 0 })
	x.Wanted = nil // the mirror is empty, so no record needs a schema copied from an outside registry
	for _, key := range []bool{false, true} {
		if s, ok := r.subjects.Get(topicHolder(id) + schema.SubjectOf("", key)); ok {
			s = editSubject(s, s.GetName(), "")
			s.Versions = slices.DeleteFunc(s.Versions, func(v *controlpb.SubjectVersion) bool { return goes(key, v.GetId(), v.GetOutsideId()) })
			r.setSubject(topicHolder(id), s)
		}
	}
}

// has reports whether a topic has the given schema for its keys (if key is set) or its values.
func (r *Registry) has(id topic.ID, key bool, builtIn, outside int32) bool {
	return r.entries[keyOf(id, &controlpb.TopicSchema{Id: builtIn, OutsideId: outside, Key: key})] != nil
}
