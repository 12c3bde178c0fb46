package registry

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// LateSchemas returns the built-in schemas that a topic's records may name, for PrepareLate in a later incarnation.
func (r *Registry) LateSchemas(id topic.ID) (all []*controlpb.LateSchema) {
	for _, e := range r.Of(id).GetSchemas() {
		if e.GetOutsideId() != 0 || !e.GetUsed() {
			continue
		}
		x, texts := &controlpb.LateSchema{Id: e.GetId(), Key: e.GetKey()}, r.texts[e.GetId()].All()
		for _, text := range texts {
			s := proto.CloneOf(text.Stored)
			for i, other := range text.imports {
				s.Schema.References[i].Id = int32(slices.Index(texts, other))
			}
			x.Schemas = append(x.Schemas, s)
		}
		all = append(all, x)
	}
	return all
}

// PrepareLate returns a function that gives a topic the schemas of late records, with the ids that those name. It changes no subject, whose
// latest version would otherwise be an older one.
func (r *Registry) PrepareLate(t *topic.Topic, schemas []*controlpb.LateSchema) (execute func(), _ error) {
	payer, cost, counted := sharePayer+t.Share, int64(0), map[*Text]bool{}
	var lacking []*controlpb.TopicSchema
	var drafts []*Text
	for _, s := range schemas {
		draft, err := r.draft(s.GetSchemas())
		if err != nil {
			return nil, err
		}
		twice := slices.ContainsFunc(drafts, func(other *Text) bool { return (other.GUID() == draft.GUID()) != (other.ID() == s.GetId()) })
		if !r.mayHave(draft, s.GetId()) || draft.ID() != s.GetId() || twice {
			return nil, fmt.Errorf("the id %d stands for another schema here, or the schema has another id", s.GetId())
		}
		if r.entries[entryKey{t.ID, s.GetId(), s.GetKey()}] == nil {
			lacking = append(lacking, &controlpb.TopicSchema{Id: s.GetId(), Key: s.GetKey(), Used: true, Compared: true, Payer: payer})
			drafts, cost = append(drafts, draft), cost+linkCost(draft)+r.unpaid(draft, payer, counted)
		}
	}
	if len(lacking) == 0 {
		return func() {}, nil
	}
	if len(r.Of(t.ID).GetSchemas())+len(lacking) > schema.MaxOfTopic {
		return nil, fmt.Errorf("a topic may have %d schemas", schema.MaxOfTopic)
	}
	return func() {
		x := r.editTopic(t.ID)
		for i, e := range lacking {
			lacking[i].Id = r.storeAs(drafts[i], e.GetId()).ID()
		}
		x.Schemas = slices.Concat(lacking, x.GetSchemas()) // as the oldest, so that they don't become what new schemas are compared with
		r.setTopic(x)
		r.host.Changed(t)
	}, r.room(payer, cost)
}
