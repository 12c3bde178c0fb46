package registry

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Described has a topic's schemas and schema settings, as one caller may see them.
type Described struct {
	*controlpb.TopicSchemas
	LatestText *Text              // the latest schema for values; nil if the topic has none
	Filters    []*mirrorpb.Filter // the filters that have dropped or hashed fields of the topic's records
}

// Topics describes the schemas of one topic, or of a page of topics. now is the leader's time.
func (v View) Topics(q *controlpb.ListTopicSchemasRequest, now int64) (page []Described, more bool, err error) {
	shown := func(t *topic.Topic) bool {
		return t != nil && (v.who.Sees(t) || (q.GetFields() && v.r.Of(t.ID).GetListFields() && v.who.Finds(t)))
	}
	var topics []*topic.Topic
	switch one := v.r.host.Topic(q.GetTopic()); {
	case shown(one):
		topics = append(topics, one)
	case q.GetTopic() != "":
		return nil, false, errNoTopic(q.GetTopic())
	case q.GetRecentBreaks():
		topics = v.broken(now)
	default:
		for _, x := range base.Each(&v.r.topics, "") {
			if t := v.r.host.TopicWithID(topic.ID(x.GetTopicId())); shown(t) {
				topics = append(topics, t)
			}
			v.visited(1)
		}
	}
	topics = slices.DeleteFunc(topics, func(t *topic.Topic) bool { return t.Name <= q.GetAfter() })
	slices.SortFunc(topics, func(a, b *topic.Topic) int { return strings.Compare(a.Name, b.Name) })
	size := 0
	for _, t := range topics {
		if size > PageBytes {
			return page, true, nil
		}
		x := v.describeTopic(t, !q.GetRecentBreaks())
		if q.GetRecentBreaks() {
			x.Breaks, x.Wanted = recent(x.GetBreaks(), now), nil
		}
		if !q.GetFields() && v.r.plainJSON(t) { // the type JSON, with no fields, tells the caller that values carry no schema id
			x.Type = schema.JSON
		}
		page, size = append(page, Described{x, v.r.texts[v.r.latest(v.r.Of(t.ID))], v.r.Selecting(t)}), size+proto.Size(x)
		v.visited(1 + len(x.GetSchemas()))
	}
	return page, false, nil
}

func (v View) describeTopic(t *topic.Topic, schemas bool) *controlpb.TopicSchemas {
	if !v.who.Sees(t) {
		return &controlpb.TopicSchemas{Topic: t.Name, Share: t.Share, ListFields: true}
	}
	x := v.r.editTopic(t.ID)
	x.Topic, x.Share, x.Latest, x.Words = t.Name, t.Share, v.r.latest(x), nil
	x.Derived, x.Former, x.DerivedWith = nil, nil, nil
	x.AwaitsSchema = v.r.awaitsSchema(t.ID)
	if !schemas {
		x.Schemas = nil
	}
	edit(x.Schemas, func(*controlpb.TopicSchema) bool { return true }, func(e *controlpb.TopicSchema) { e.Payer = "" })
	edit(x.Wanted, (*controlpb.WantedSchema).GetSeenHere, func(w *controlpb.WantedSchema) { w.Payer = "" })
	if !v.who.SeesUse(x.GetRegistryGroup(), t) {
		x.RegistryGroup = ""
	}
	return x
}

// Latest returns the id of a topic's newest schema for values, or 0.
func (r *Registry) Latest(id topic.ID) int32 { return r.latest(r.Of(id)) }

// latest returns the id of a topic's newest schema for values, or 0. It prefers the versions of the topic's subject to other schemas.
func (r *Registry) latest(x *controlpb.TopicSchemas) int32 {
	if len(x.GetSchemas()) == 0 {
		return 0
	}
	s, _ := r.subjects.Get(topicHolder(topic.ID(x.GetTopicId())) + schema.SubjectOf("", false))
	for _, version := range slices.Backward(s.GetVersions()) {
		if !version.GetDeleted() {
			return version.GetId()
		}
	}
	for _, e := range slices.Backward(x.GetSchemas()) {
		if !e.GetKey() {
			return e.GetId()
		}
	}
	return 0
}

// Words returns the names and docs of a topic's fields, for the search in the listings.
func (r *Registry) Words(id topic.ID) string {
	if x := r.Of(id); x.GetWords().GetId() == r.latest(x) {
		return x.GetWords().GetText()
	}
	return ""
}
