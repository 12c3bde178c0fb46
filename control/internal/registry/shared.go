package registry

import (
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
)

// Clients look a schema up under the subject that its producer has used, which is hidden from other groups. So a lookup also finds the
// schemas of the caller's topics under subjects that lack them. Whether the producer has such a subject makes no difference.

// Shared returns the schemas with a normal form that a lookup finds although its subject lacks them.
func (v View) Shared(q *controlpb.SubmitSchemaRequest, normal []byte) (found []Version) {
	for _, guid := range v.r.spellings[string(normal)].Names() {
		t := v.r.byGUID[schema.GUID([]byte(guid))]
		if _, x := v.shared(q, t); x != nil {
			found = append(found, Version{Number: x.GetVersion(), Text: t})
		}
	}
	return found
}

// shared returns the version under which a lookup finds a schema, or nil. The place has the name that was asked for, and the schema's topic.
func (v View) shared(q *controlpb.SubmitSchemaRequest, t *Text) (place, *controlpb.SubjectVersion) {
	p, holders := v.resolve(q.GetSubject()), v.holders(t)
	_, forID := schema.IDOf(p.name)
	topicName, _ := schema.TopicOf(p.name)
	// A pipeline registers only what it doesn't find, so it must not find its own schemas under a new name. It asks for no deleted versions.
	strict := !q.GetDeleted()
	own := topicName != "" || len(p.subject.GetVersions()) > 0 || (t != nil && len(v.r.uses[use{t.ID(), groupHolder(v.who.Group()), false}]) > 0)
	if !q.GetShared() || forID || (strict && own) {
		return p, nil
	}
	// Versions are counted within a topic, so prefer the topic that a name like orders-shop.Order begins with.
	if in := v.r.host.Topic(p.name[:max(0, strings.LastIndexByte(p.name, '-'))]); in != nil && slices.Contains(holders, topicHolder(in.ID)) {
		holders = slices.Insert(holders, 0, topicHolder(in.ID))
	}
	for _, holder := range holders {
		in, _ := v.seesHolder(holder)
		if in == nil || (topicName != "" && topicName != in.Name) {
			continue
		}
		v.visited(len(v.r.Of(in.ID).GetSchemas()))
		entries := v.r.Of(in.ID).GetSchemas()
		at := slices.IndexFunc(entries, func(e *controlpb.TopicSchema) bool { return e.GetId() == t.ID() })
		registered := at >= 0 && entries[at].GetPayer() == v.who.Group()
		if strict && (registered || v.who.Unasked(in)) { // or a stranger's grant could keep a pipeline from registering
			continue
		}
		// A writer refers to an import by the version that it gets here. The id serves as that version, and agents resolve it.
		x := &controlpb.SubjectVersion{Version: t.ID(), Id: t.ID()}
		if at >= 0 && !strings.HasSuffix(p.name, ".proto") {
			x.Version, x.OutsideId = v.r.ordinal(entries[:at+1]), entries[at].GetOutsideId()
		}
		return place{name: p.name, holder: holder, topic: in}, x
	}
	return p, nil
}

// ordinal counts the entries that have the same record as the last. Sinks take the schema with the higher version for the newer one.
func (r *Registry) ordinal(entries []*controlpb.TopicSchema) (n int32) {
	last := entries[len(entries)-1]
	for _, t := range r.side(entries, last.GetKey()) {
		if t.Stored.GetRecord() == r.texts[last.GetId()].Stored.GetRecord() {
			n++
		}
	}
	return n
}
