package registry

import (
	"cmp"
	"encoding/binary"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// Text is a stored schema, with the schemas that it refers to. It is immutable, so it may be read without the state's lock.
type Text struct {
	Stored  *controlpb.StoredSchema
	imports []*Text // the schema that each reference points to
	reach   int     // how many schemas this schema refers to, directly or indirectly
}

func newText(s *controlpb.StoredSchema, imports []*Text) *Text {
	t := &Text{Stored: s, imports: imports}
	t.reach = len(t.All()) - 1
	return t
}

// ID returns the id that this cluster has given the schema, as opposed to an id of an outside registry.
func (t *Text) ID() int32 { return t.Stored.GetSchema().GetId() }

// GUID returns the hash of the schema and its references.
func (t *Text) GUID() schema.GUID { return schema.GUID(t.Stored.GetSchema().GetGuid()) }

// All returns all schemas that t refers to, directly or indirectly, and then t. Each schema comes after the schemas that it imports.
func (t *Text) All() []*Text { return t.appendAll(nil, map[*Text]bool{}) }

func (t *Text) appendAll(all []*Text, seen map[*Text]bool) []*Text {
	if seen[t] {
		return all
	}
	seen[t] = true
	for _, other := range t.imports {
		all = other.appendAll(all, seen)
	}
	return append(all, t)
}

// Bundle returns the schema and its imports for a parser. The references have ids, but no subject names.
func (t *Text) Bundle() *schemapb.Bundle {
	b := &schemapb.Bundle{Schema: t.Stored.GetSchema()}
	for _, other := range t.All()[:t.reach] {
		b.Imports = append(b.Imports, other.Stored.GetSchema())
	}
	return b
}

// cost returns the bytes that a schema charges to a budget. It doesn't depend on ids, so storing the schema doesn't change it.
func (t *Text) cost() int64 {
	s := t.Stored.GetSchema()
	n := 4*overhead + len(s.GetText()) + len(s.GetMetadata()) + len(s.GetRuleSet()) + len(t.Stored.GetRecord())
	for _, ref := range s.GetReferences() {
		n += overhead + len(ref.GetName())
	}
	return int64(n)
}

// unpaid returns the bytes that a schema and its imports would add to a budget. The set counted keeps a schema from being counted twice.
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
		r.spellings.add(string(t.Stored.GetNormal()), string(t.Stored.GetSchema().GetGuid()), -1)
	}
}

// draft builds the schema that a command adds, which is the last in its list, with its imports. It stores nothing, and assigns no ids.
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
		// The command has only the schema's GUID, because the schema existed when the leader checked. It has been deleted since.
		if s.GetSchema().GetType() == "" {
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
	if max(len(texts)-1, texts[len(texts)-1].reach) > 100 && r.host.Rules() < base.RegistryRules {
		return nil, schema.Errorf(schema.TooLarge, "a schema that refers to more than 100 others %s", base.NeedsUpgrade)
	}
	return texts[len(texts)-1], nil
}

// store stores a new schema and its imports, and gives them ids. The caller must add the result to a topic or subject.
func (r *Registry) store(draft *Text) *Text { return r.storeAs(draft, 0) }

// storeAs is store with an id that mayHave has accepted, or 0 for any id.
func (r *Registry) storeAs(draft *Text, id int32) *Text {
	if t := r.byGUID[draft.GUID()]; t != nil {
		return t
	}
	if id != 0 {
		r.texts[id] = draft // so that no import takes the id
	}
	s := proto.CloneOf(draft.Stored)
	var imports []*Text
	for i, other := range draft.imports {
		imports = append(imports, r.store(other))
		s.Schema.References[i].Id = imports[i].ID()
	}
	s.Schema.Id = cmp.Or(id, r.freeID(draft.GUID()))
	r.stored.Set(s.GetSchema().GetId(), s)
	return r.index(newText(s, imports))
}

func (r *Registry) index(t *Text) *Text {
	r.texts[t.ID()], r.byGUID[t.GUID()] = t, t
	r.spellings.add(string(t.Stored.GetNormal()), string(t.Stored.GetSchema().GetGuid()), 1)
	return t
}

// mayHave reports whether a schema of another cluster has the built-in id that it has there, or would get that id if it were registered.
// With a choice of ids, a group could move a text that another group needs, and a refusal would tell that a hidden text is stored.
func (r *Registry) mayHave(draft *Text, id int32) bool {
	if stored := r.byGUID[draft.GUID()]; stored != nil {
		return stored.ID() == id
	}
	return r.freeID(draft.GUID()) == id
}

// freeID derives a schema id from 30 bits of the GUID. If that id is taken, it returns the next free id.
func (r *Registry) freeID(guid schema.GUID) int32 {
	for n := binary.BigEndian.Uint32(guid[:]) >> 2; ; n++ {
		if id := int32(schema.FirstID | n%schema.FirstID); r.texts[id] == nil {
			return id
		}
	}
}
