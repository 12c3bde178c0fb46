package registry

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// A filter that drops fields of Avro or Protobuf gives values a derived schema. The mirror's agent registers it before the first row, and
// doesn't ask again while the filter has the same version. So the mirror must keep the schema that long (I19), even if it is emptied.

// refiltered is the break for readers that go on after a mirror was emptied. Its earlier schemas are gone, so nothing can be compared.
const refiltered = "the mirror's filter has changed, and so have the fields of its records"

// maxOfHeaders limits the schemas that one version of a filter derives for records with the header isthmus.fields. Any producer can write
// that header, and must not use up the mirror's schemas with it.
const maxOfHeaders = 128

// derive gives a mirror a schema that its agent has derived from a schema of its source.
func (c change) derive(add *controlpb.AddDerivedSchema, session uint64) (func(), error) {
	r, id, from := c.r, c.topic.ID, add.GetFrom()
	if err := c.mayDerive(from, session); err != nil {
		return nil, err
	}
	draft, err := r.draft(add.GetSchemas())
	if err != nil {
		return nil, err
	}
	if f, _ := r.host.Filter(id); !passes(f, false, draft) {
		return nil, errMalformed
	}
	x, p, stored := r.editTopic(id), r.placeIn(c.topic, false), r.byGUID[draft.GUID()] != nil
	same := func(d *controlpb.Derivation) bool {
		return stored && d.GetId() == draft.ID() && d.GetSource() == from.GetSource()
	}
	if slices.ContainsFunc(x.GetDerived(), func(d *controlpb.Derivation) bool { return same(d) && d.GetFilter() == from.GetFilter() }) {
		return nil, nil
	}
	ofHeader := func(d *controlpb.Derivation) bool { return d.GetOfHeader() && d.GetFilter() == from.GetFilter() }
	if from.GetOfHeader() && len(base.Those(x.GetDerived(), ofHeader)) >= maxOfHeaders {
		return nil, schema.Errorf(schema.Conflict, "mirror %s has %d schemas for records with the header isthmus.fields, which is the limit", c.topic.Name, maxOfHeaders)
	}
	if x.Derived = slices.DeleteFunc(x.Derived, same); len(x.GetDerived()) >= schema.MaxOfTopic {
		return nil, schema.Errorf(schema.NotPermitted, "mirror %s has %d derived schemas, which is the limit: copy it again with isthmus mirror alter --history", c.topic.Name, schema.MaxOfTopic)
	}
	var version *controlpb.SubjectVersion
	if from.GetVersion() > 0 && !r.inherits(id) { // other mirrors take their versions from their source
		version = &controlpb.SubjectVersion{Version: from.GetVersion()}
	}
	lacks := !stored || !r.has(id, false, draft.ID(), 0)
	if err := c.fits(p, draft, version, lacks); err != nil {
		if c.payer = r.reserve(id); c.fits(p, draft, version, lacks) != nil {
			return nil, err
		}
	}
	return func() {
		d := &controlpb.Derivation{Id: r.store(draft).ID(), Source: from.GetSource(), Version: from.GetVersion(), Filter: from.GetFilter(), OfHeader: from.GetOfHeader()}
		if lacks {
			r.addDerived(x, d, c.payer)
		}
		edit(x.Schemas, func(e *controlpb.TopicSchema) bool { return keyOf(id, e) == entryKey{id, d.GetId(), false} }, func(e *controlpb.TopicSchema) { e.Used = true })
		c.record("derive schema %d for mirror %s", d.GetId(), c.topic.Name)
		selected := r.selectedFields(c.topic)
		if former := x.GetFormer(); len(former) > 0 && !slices.Contains(former, d.GetId()) && !bytes.Equal(selected, x.GetDerivedWith()) {
			c.announce(x, &controlpb.SchemaBreak{Previous: former[len(former)-1], Changes: []string{refiltered}}, d.GetId(), false)
		}
		x.Derived, x.Former, x.DerivedWith = append(x.Derived, d), nil, selected
		if version != nil {
			version.Id, version.Payer = d.GetId(), c.payer
			c.replaceVersion(p, version)
		}
		r.setTopic(x)
	}, nil
}

// selectedFields returns a hash of what the filters of a mirror and of its sources keep and hash.
func (r *Registry) selectedFields(mirror *topic.Topic) []byte {
	var text []byte
	for _, f := range r.Selecting(mirror) {
		text = fmt.Appendf(text, "%x;%x;", slices.Sorted(slices.Values(f.GetKeep())), slices.Sorted(slices.Values(f.GetHash())))
	}
	sum := sha256.Sum256(text)
	return sum[:]
}

func (c change) mayDerive(from *controlpb.Derivation, session uint64) error {
	r, id := c.r, c.topic.ID
	switch f, source := r.host.Filter(id); {
	case r.host.Rules() < base.DerivedSchemaRules:
		return schema.Errorf(schema.Unsupported, "a schema without the dropped fields %s", base.NeedsUpgrade)
	case !r.host.Copies(session, id):
		return schema.Errorf(schema.Forbidden, "this agent doesn't copy topic %s", c.topic.Name)
	case from.GetFilter() != r.host.FilterVersion(id):
		return schema.Errorf(schema.NotYet, "the filter of mirror %s has just changed", c.topic.Name)
	case whole(f):
		return schema.Errorf(schema.Forbidden, "mirror %s drops no fields, so it has the schemas of its source", c.topic.Name)
	case source != nil && r.agesIn(id)(from.GetSource(), 0) == 0:
		return schema.Errorf(schema.NoSchema, "the source of mirror %s has no schema %d for values", c.topic.Name, from.GetSource())
	}
	return nil
}

// agesIn returns a function that says how new a schema of a mirror's source is. Its result is 0 if that is unknown. A source in this cluster
// lists its schemas by age, and an outside registry counts its ids, unless it is another cluster of isthmus.
func (r *Registry) agesIn(mirror topic.ID) func(id, version int32) int {
	_, source := r.host.Filter(mirror)
	if source == nil {
		return func(id, version int32) int {
			if id < schema.FirstID {
				return int(id)
			}
			return int(version)
		}
	}
	places := map[int32]int{}
	for i, e := range r.Of(source.ID).GetSchemas() {
		if !e.GetKey() {
			places[e.GetId()] = i + 1
		}
	}
	return func(id, _ int32) int { return places[id] }
}

// derivedAges returns, by their ids, how new the schemas are from which a mirror's schemas were derived.
func (r *Registry) derivedAges(mirror topic.ID) map[int32]int {
	ages, ageOf := map[int32]int{}, r.agesIn(mirror)
	for _, d := range r.Of(mirror).GetDerived() {
		ages[d.GetId()] = max(ages[d.GetId()], ageOf(d.GetSource(), d.GetVersion()))
	}
	return ages
}

// addDerived lists a new schema in the order of the source. It is no break if the same filter has already passed a newer one.
func (r *Registry) addDerived(x *controlpb.TopicSchemas, d *controlpb.Derivation, payer string) {
	id := topic.ID(x.GetTopicId())
	ages, ageOf := r.derivedAges(id), r.agesIn(id)
	age := cmp.Or(ageOf(d.GetSource(), d.GetVersion()), schema.FirstID)
	at := slices.IndexFunc(x.GetSchemas(), func(e *controlpb.TopicSchema) bool {
		own := e.GetId()
		if !r.inherits(id) {
			own = cmp.Or(e.GetOutsideId(), own)
		}
		return !e.GetKey() && cmp.Or(ages[e.GetId()], ageOf(own, 0)) > age
	})
	if at < 0 {
		at = len(x.GetSchemas())
	}
	late := slices.ContainsFunc(x.GetDerived(), func(other *controlpb.Derivation) bool {
		return other.GetFilter() == d.GetFilter() && ageOf(other.GetSource(), other.GetVersion()) > age
	})
	first := len(r.side(x.GetSchemas()[:at], false)) == 0
	x.Schemas = slices.Insert(x.Schemas, at, &controlpb.TopicSchema{Id: d.GetId(), Compared: first || late, Payer: payer})
}

// replaceVersion is addVersion for a number that the subject may have from an earlier filter.
func (c change) replaceVersion(p place, version *controlpb.SubjectVersion) {
	p.subject = editSubject(p.subject, p.stored, c.payer)
	p.subject.Versions = slices.DeleteFunc(p.subject.Versions, func(v *controlpb.SubjectVersion) bool { return v.GetVersion() == version.GetVersion() })
	c.addVersion(p, version)
}

// derivedVersions returns the versions of a source's subject for values, with the schemas that a mirror has derived from them. One of an
// earlier filter counts only unless the mirror has the source's own, or gets it now.
func (r *Registry) derivedVersions(mirror topic.ID, versions []*controlpb.SubjectVersion, own func(*controlpb.SubjectVersion) bool) []*controlpb.SubjectVersion {
	if len(r.Of(mirror).GetDerived()) == 0 {
		return versions
	}
	last := map[int32]*controlpb.Derivation{}
	for _, d := range r.Of(mirror).GetDerived() {
		last[d.GetSource()] = d
	}
	versions = slices.Clone(versions)
	for i, v := range versions {
		if d := last[v.GetId()]; d != nil && (d.GetFilter() == r.host.FilterVersion(mirror) || !own(v)) {
			versions[i] = &controlpb.SubjectVersion{Version: v.GetVersion(), Id: d.GetId(), Deleted: v.GetDeleted()}
		}
	}
	return versions
}

// derivedBefore reports whether a mirror's schema was derived, and only for earlier versions of its filter.
func (r *Registry) derivedBefore(mirror topic.ID, id int32) (before bool) {
	for _, d := range r.Of(mirror).GetDerived() {
		if d.GetId() == id && d.GetFilter() == r.host.FilterVersion(mirror) {
			return false
		}
		before = before || d.GetId() == id
	}
	return before
}

// forgetDerived prepares a mirror's schemas for the removal of its records, and returns the ids that it must keep.
func (r *Registry) forgetDerived(x *controlpb.TopicSchemas) (kept map[int32]bool) {
	id := topic.ID(x.GetTopicId())
	if had := r.side(x.GetSchemas(), false); len(had) > 0 && r.host.Rules() >= base.DerivedSchemaRules {
		x.Former = nil
		for _, t := range had {
			x.Former = append(x.Former, t.ID())
		}
	}
	x.Derived = base.Those(x.GetDerived(), func(d *controlpb.Derivation) bool { return d.GetFilter() == r.host.FilterVersion(id) })
	kept = map[int32]bool{}
	for _, d := range x.GetDerived() {
		kept[d.GetId()] = true
	}
	return kept
}

// DerivedID returns the id of a schema that the caller has just registered for a mirror.
func (v View) DerivedID(mirror []byte, guid schema.GUID) (int32, error) {
	if t, text := v.topicWithID(mirror), v.r.byGUID[guid]; t != nil && text != nil && v.r.has(t.ID, false, text.ID(), 0) {
		return text.ID(), nil
	}
	return 0, errChanged
}
