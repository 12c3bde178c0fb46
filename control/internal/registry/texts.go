package registry

import (
	"encoding/binary"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// Text is a schema and what it refers to. It is immutable, so it may be read without the state's lock.
type Text struct {
	Stored  *controlpb.StoredSchema
	imports []*Text // one for each reference
	reach   int     // how many texts it refers to, directly or not
}

func newText(s *controlpb.StoredSchema, imports []*Text) *Text {
	t := &Text{Stored: s, imports: imports}
	t.reach = len(t.All()) - 1
	return t
}

// ID returns the built-in id.
func (t *Text) ID() int32 { return t.Stored.GetSchema().GetId() }

// GUID returns the hash of the text and its references.
func (t *Text) GUID() schema.GUID { return schema.GUID(t.Stored.GetSchema().GetGuid()) }

// All returns what a text refers to, each after its own imports, and then the text.
func (t *Text) All() []*Text { return t.appendAll(nil) }

func (t *Text) appendAll(all []*Text) []*Text {
	if slices.Contains(all, t) {
		return all
	}
	for _, other := range t.imports {
		all = other.appendAll(all)
	}
	return append(all, t)
}

// Bundle returns the text for a parser. Its references name no subjects.
func (t *Text) Bundle() *schemapb.Bundle {
	b := &schemapb.Bundle{Schema: t.Stored.GetSchema()}
	for _, other := range t.All()[:t.reach] {
		b.Imports = append(b.Imports, other.Stored.GetSchema())
	}
	return b
}

// cost doesn't depend on ids, so it is the same before and after the text is stored.
func (t *Text) cost() int64 {
	s := t.Stored.GetSchema()
	n := 4*overhead + len(s.GetText()) + len(s.GetMetadata()) + len(s.GetRuleSet()) + len(t.Stored.GetRecord())
	for _, ref := range s.GetReferences() {
		n += overhead + len(ref.GetName())
	}
	return int64(n)
}

// unpaid returns what it would cost a payer to have a text. It leaves out the counted texts, and adds to them.
func (r *Registry) unpaid(t *Text, payer string, counted map[*Text]bool) (bytes int64) {
	if counted[t] || (r.texts[t.ID()] == t && r.payers[t.ID()][payer] > 0) {
		return 0
	}
	counted[t] = true
	for _, other := range t.imports {
		bytes += r.unpaid(other, payer, counted)
	}
	return bytes + t.cost()
}

func (r *Registry) pay(t *Text, payer string, sign int) {
	if r.payers.add(t.ID(), payer, sign) {
		r.charge(payer, int64(sign)*t.cost())
		for _, other := range t.imports {
			r.pay(other, payer, sign)
		}
	}
}

func (r *Registry) hold(t *Text, holder string, sign int) {
	if !r.holders.add(t.ID(), holder, sign) {
		return
	}
	for _, other := range t.imports {
		r.hold(other, holder, sign)
	}
	if len(r.holders[t.ID()]) == 0 {
		r.stored.Delete(t.ID())
		delete(r.texts, t.ID())
		delete(r.byGUID, t.GUID())
	}
}

// draft links the schemas of a command, and returns the last. Those that the state doesn't have yet get their ids from store.
func (r *Registry) draft(list []*controlpb.StoredSchema) (*Text, error) {
	if len(list) == 0 || len(list) > schema.MaxReferences+1 {
		return nil, errMalformed
	}
	var texts []*Text
	for _, s := range list {
		guid := s.GetSchema().GetGuid()
		if len(guid) != len(schema.GUID{}) {
			return nil, errMalformed
		}
		if t := r.byGUID[schema.GUID(guid)]; t != nil {
			texts = append(texts, t)
			continue
		}
		if s.GetSchema().GetType() == "" { // it was deleted since the leader saw it
			return nil, errChanged
		}
		var imports []*Text
		for _, ref := range s.GetSchema().GetReferences() {
			if ref.GetId() < 0 || int(ref.GetId()) >= len(texts) {
				return nil, errMalformed
			}
			imports = append(imports, texts[ref.GetId()])
		}
		t := newText(s, imports)
		if t.reach > schema.MaxReferences || slices.ContainsFunc(texts, func(other *Text) bool { return other.GUID() == t.GUID() }) {
			return nil, errMalformed
		}
		texts = append(texts, t)
	}
	return texts[len(texts)-1], nil
}

// store gives a draft and its imports their ids. The caller must give the result a holder.
func (r *Registry) store(draft *Text) *Text {
	if t := r.byGUID[draft.GUID()]; t != nil {
		return t
	}
	s := proto.CloneOf(draft.Stored)
	var imports []*Text
	for i, other := range draft.imports {
		imports = append(imports, r.store(other))
		s.Schema.References[i].Id = imports[i].ID()
	}
	s.Schema.Id = r.freeID(draft.GUID())
	r.stored.Set(s.GetSchema().GetId(), s)
	return r.index(newText(s, imports))
}

func (r *Registry) index(t *Text) *Text {
	r.texts[t.ID()], r.byGUID[t.GUID()] = t, t
	return t
}

// freeID returns the id that 30 bits of the GUID give, or the next one that is free.
func (r *Registry) freeID(guid schema.GUID) int32 {
	for n := binary.BigEndian.Uint32(guid[:]) >> 2; ; n++ {
		if id := int32(schema.FirstID | n%schema.FirstID); r.texts[id] == nil {
			return id
		}
	}
}
