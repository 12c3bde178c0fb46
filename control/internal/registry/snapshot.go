package registry

import (
	"slices"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Since implements base.Part.
func (*Registry) Since() uint64 { return base.SchemaSnapshot }

// Snapshot implements base.Part.
func (r *Registry) Snapshot() func(*base.Encoder) {
	stored, subjects, topics := r.stored.Copy(), r.subjects.Copy(), r.topics.Copy()
	return func(e *base.Encoder) {
		base.WriteMessages(e, stored, func(id int32) { e.Int(int64(id)) })
		base.WriteMessages(e, subjects, e.String)
		base.WriteMessages(e, topics, e.String)
	}
}

// Read implements base.Part.
func (r *Registry) Read(d *base.Decoder) {
	var subjects cow.Map[string, *controlpb.Subject]
	var topics cow.Map[string, *controlpb.TopicSchemas]
	base.ReadMessages(d, &r.stored, func() int32 { return d.Int32("schema id") })
	base.ReadMessages(d, &subjects, func() string { return d.String("subject") })
	base.ReadMessages(d, &topics, func() string { return d.String("topic with schemas") })
	for id := range base.Each(&r.stored, 0) {
		if r.load(id, 0) == nil {
			d.Fail("schema %d is damaged, or refers to one that is missing", id)
			return
		}
	}
	for key, s := range base.Each(&subjects, "") {
		if holderOf(key, s)+s.GetName() != key || lacksText(r, s.GetVersions()) {
			d.Fail("subject %.80q has another name, or a schema that is missing", key)
			return
		}
		r.setSubject(holderOf(key, s), s)
	}
	for key, x := range base.Each(&topics, "") {
		seen := base.Those(x.GetWanted(), (*controlpb.WantedSchema).GetSeenHere)
		if len(key) != len(topic.ID{}) || key != string(x.GetTopicId()) || lacksText(r, x.GetSchemas()) || lacksText(r, seen) {
			d.Fail("topic %.32x has another id, or a schema that is missing", key)
			return
		}
		r.setTopic(x)
	}
	if len(r.holders) != r.stored.Len() {
		d.Fail("%d of %d schemas belong to a topic or subject", len(r.holders), r.stored.Len())
	}
}

func lacksText[T interface{ GetId() int32 }](r *Registry, list []T) bool {
	return slices.ContainsFunc(list, func(x T) bool { return r.texts[x.GetId()] == nil })
}

// load indexes a stored schema, after the schemas that it imports. It returns nil if one of these schemas is missing or damaged.
func (r *Registry) load(id int32, depth int) *Text {
	if t := r.texts[id]; t != nil {
		return t
	}
	s, _ := r.stored.Get(id)
	if depth > schema.MaxReferences || s.GetSchema().GetId() != id || len(s.GetSchema().GetGuid()) != len(schema.GUID{}) {
		return nil
	}
	imports := make([]*Text, len(s.GetSchema().GetReferences()))
	for i, ref := range s.GetSchema().GetReferences() {
		if imports[i] = r.load(ref.GetId(), depth+1); imports[i] == nil {
			return nil
		}
	}
	return r.index(newText(s, imports))
}
