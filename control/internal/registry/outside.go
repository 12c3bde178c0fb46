package registry

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// topicsOf yields the topics of an outside registry, including deleted topics. An empty name stands for all outside registries.
func (r *Registry) topicsOf(registry string) iter.Seq[topic.ID] {
	if registry != "" {
		registry += "/"
	}
	return func(yield func(topic.ID) bool) {
		for key, id := range base.Each(&r.ofRegistry, registry) {
			if !strings.HasPrefix(key, registry) || !yield(id) {
				return
			}
		}
	}
}

// GroupOf returns the group whose agents copy schemas from an outside registry. The name is empty if that group was deleted.
func (r *Registry) GroupOf(registry string) (group string, exists bool) {
	for id := range r.topicsOf(registry) {
		return r.Of(id).GetRegistryGroup(), true
	}
	return "", false
}

// findOutside finds the schema that has a given id or GUID in an outside registry. It searches the given topic or, if that is nil, all topics that
// the caller sees. It puts the details of a refusal into answer.
func (v View) findOutside(q *controlpb.FindSchemaRequest, only *topic.Topic, answer *controlpb.FindSchemaResponse) (t *Text, holders []string, err error) {
	var waiting []string
	elsewhere, tag := map[string]string{}, schema.NewTag(q.GetId(), q.GetGuid())
	search := func(ids iter.Seq[topic.ID]) {
		for id := range ids {
			text, wanted := v.r.outside(id, tag), v.r.awaits(id, tag)
			switch seen, registry := v.topicWithID(id[:]), v.r.Of(id).GetRegistry(); {
			case seen == nil || (text == nil && !wanted):
			case only == nil && registry != q.GetRegistry() && (tag.Low() || text != nil): // other tags may turn out to be built-in, and need no path
				elsewhere[seen.Name] = registry
			case text != nil:
				t, holders = text, append(holders, topicHolder(id))
			default:
				waiting = append(waiting, topicHolder(id))
			}
			v.visited(1)
		}
	}
	if only != nil {
		search(slices.Values([]topic.ID{only.ID}))
	} else if search(v.r.topicsOf(q.GetRegistry())); len(holders)+len(waiting) == 0 && q.GetRegistry() != "" {
		search(v.r.topicsOf(""))
	}
	switch {
	case t != nil:
		answer.Waiting = v.sights(waiting)
		return t, holders, nil
	case len(waiting) > 0:
		answer.Sights = v.sights(waiting)
		return nil, nil, schema.Errorf(schema.NotYet, "schema %v has not been copied from its registry yet", tag)
	}
	answer.Elsewhere = elsewhere
	return nil, nil, schema.NotFound()
}

// entry returns the schema that a topic has under an id, or under a GUID of its outside registry.
func (r *Registry) entry(t topic.ID, tag schema.Tag, key bool) *controlpb.TopicSchema {
	if tag.ID != 0 {
		return r.entries[entryKey{t, tag.ID, key}]
	}
	if have, known := r.aliases[aliasKey{r.Of(t).GetRegistry(), tag}]; known {
		for _, e := range r.Of(t).GetSchemas() {
			if e.GetId() == have.id && e.GetKey() == key && schema.NewTag(0, e.GetOutsideGuid()) == tag {
				return e
			}
		}
	}
	return nil
}

// outside returns the schema that a topic has under a tag, for its values or its keys.
func (r *Registry) outside(t topic.ID, tag schema.Tag) *Text {
	return r.texts[cmp.Or(r.entry(t, tag, false), r.entry(t, tag, true)).GetId()]
}

// awaits reports whether the schema with a tag may still be copied to a topic.
func (r *Registry) awaits(t topic.ID, tag schema.Tag) bool {
	x := r.Of(t)
	return (x.GetImporting() && tag.Low()) || slices.ContainsFunc(x.GetWanted(), func(w *controlpb.WantedSchema) bool { return !w.GetMissing() && TagOf(w) == tag })
}

// plausibleID is above the ids that outside registries count to. Few random values begin with a lower id.
const plausibleID = 1 << 20

// Lacking returns the wanted tags that a topic's readers need. It leaves out those that may be other bytes, which only look like a tag.
func (r *Registry) Lacking(t topic.ID) []*controlpb.WantedSchema {
	keys, _ := r.subjects.Get(topicHolder(t) + schema.SubjectOf("", true)) // a numeric key gives the topic any schema whose id it resembles, but no version
	typed := map[bool]bool{true: len(keys.GetVersions()) > 0, false: len(r.side(r.Of(t).GetSchemas(), false)) > 0}
	return base.Those(r.Of(t).GetWanted(), func(w *controlpb.WantedSchema) bool {
		likely := w.GetLikely() || typed[w.GetKey()] || (!w.GetKey() && w.GetId() > 0 && w.GetId() < plausibleID)
		return likely && r.outside(t, TagOf(w)) == nil && r.outside(t, schema.Tag{ID: r.idIn(t, TagOf(w))}) == nil
	})
}

// ToCopy describes the topics that wait for the caller to copy schemas from an outside registry. If the parameter all is set, it describes
// every topic whose schemas the caller may copy from there.
func (v View) ToCopy(registry string, all bool) (topics []*controlpb.TopicSchemas) {
	if group, _ := v.r.GroupOf(registry); group != v.who.Group() {
		return nil
	}
	for id := range v.r.topicsOf(registry) {
		if x, followed := v.r.Of(id), v.r.follows(id); all || followed || x.GetImporting() || len(x.GetWanted()) > 0 {
			if t := v.topicWithID(id[:]); t != nil && v.mayCopy(t, registry) == nil {
				described := v.describeTopic(t, all)
				described.Topic, described.Followed, topics = v.r.host.OutsideName(t), followed, append(topics, described)
				v.visited(len(x.GetSchemas()))
			}
		}
		v.visited(1)
	}
	return topics
}

// follows reports whether agents keep importing a topic's subjects. Once those can be written here, the registry no longer decides.
func (r *Registry) follows(id topic.ID) bool { return r.host.Followed(id) && !r.Of(id).GetPromoted() }

// Copied calls f for each topic that the caller sees and whose schemas a group's agents copy from an outside registry. It skips a topic if
// the caller may not know which group that is.
func (v View) Copied(f func(*topic.Topic, *controlpb.TopicSchemas)) {
	for id := range v.r.topicsOf("") {
		if t, x := v.topicWithID(id[:]), v.r.Of(id); t != nil && x != nil && !v.r.inherits(id) && v.who.SeesUse(x.GetRegistryGroup(), t) {
			f(t, x)
		}
		v.visited(1)
	}
}

func (v View) mayCopy(t *topic.Topic, registry string) error {
	if x := v.r.Of(t.ID); x.GetRegistry() != registry || x.GetRegistryGroup() != v.who.Group() || v.who.Group() == "" || v.r.inherits(t.ID) {
		return schema.Errorf(schema.Forbidden, "this group doesn't copy the schemas of topic %s from the registry %.80q", t.Name, registry)
	}
	return v.who.May(Write, t)
}

// copySchema gives a topic a schema that an agent has copied from the topic's outside registry.
func (c change) copySchema(add *controlpb.AddSchema) (func(), error) {
	q := add.GetCopy()
	if err := c.mayCopy(c.topic, q.GetRegistry()); err != nil {
		return nil, err
	}
	named, key := schema.Tag{ID: q.GetOutsideId()}, q.GetKey()
	if named.ID <= 0 || (!named.Low() && c.r.host.Rules() < base.RegistryRules) {
		return nil, schema.Errorf(schema.Unprocessable, "the id %v of an outside registry must be from 1 to %d", named, schema.FirstID-1)
	}
	draft, err := c.r.draft(add.GetSchemas())
	if err != nil {
		return nil, err
	}
	if have, known := c.r.aliases[aliasKey{q.GetRegistry(), named}]; known {
		// An id of an outside registry must always mean the same schema (I18).
		if !slices.Equal(c.r.texts[have.id].Stored.GetNormal(), draft.Stored.GetNormal()) {
			return nil, schema.Errorf(schema.Conflict, "id %d of the registry %s was copied with another schema", named.ID, q.GetRegistry())
		}
		draft = c.r.texts[have.id]
	}
	outside, builtIn := named.ID, int32(0)
	if !named.Low() { // the registry is another cluster's, whose ids are hashes too
		if outside, builtIn = 0, named.ID; !c.r.mayHave(draft, builtIn) {
			return nil, schema.Errorf(schema.Unprocessable, "the schema can't have the id %d here: its text has another id, or another text has this id", builtIn)
		}
	}
	p, x, had := c.r.placeIn(c.topic, key), c.r.editTopic(c.topic.ID), c.r.entry(c.topic.ID, named, key)
	guid, err := c.newGUID(q, draft, had)
	if err != nil {
		return nil, err
	}
	answered := func(w *controlpb.WantedSchema) bool { return wants(named, key)(w) || wants(guid, key)(w) }
	lacks, wanted := had == nil, slices.ContainsFunc(x.GetWanted(), answered)
	if lacks && x.GetContract() && !wanted && !x.GetImporting() {
		return nil, schema.Errorf(schema.Forbidden, "topic %s has a contract, so it takes new schemas only from isthmus schema import", c.topic.Name)
	}
	// An import of all of a topic's schemas from an outside registry may include some that a mirror's filter excludes. Skip those.
	if f, _ := c.r.host.Filter(c.topic.ID); lacks && !wanted && (c.r.byRecords(c.topic.ID) || !passes(f, key, draft)) {
		return nil, nil
	}
	var version *controlpb.SubjectVersion
	taken, err := p.version(q.GetVersion(), true)
	if free := err != nil || (lacks && c.r.derivedBefore(c.topic.ID, taken.GetId())); free && q.GetVersion() > 0 && (lacks || !x.GetPromoted()) {
		version = &controlpb.SubjectVersion{Version: q.GetVersion(), OutsideId: outside}
	}
	if !lacks && version == nil && !wanted && len(had.GetOutsideGuid()) >= len(guid.GUIDBytes()) {
		return nil, nil
	}
	if err := c.fits(p, draft, version, lacks); err != nil {
		if c.payer = c.r.reserve(c.topic.ID); c.payer == "" || c.fits(p, draft, version, lacks) != nil {
			return nil, err
		}
	}
	return func() {
		id := c.r.storeAs(draft, builtIn).ID()
		if version != nil {
			version.Id, version.Payer = id, c.payer
			c.replaceVersion(p, version)
		}
		// If none of the topic's records uses a schema yet, the copied schema can't break a reader, and needs no comparison.
		history := !slices.ContainsFunc(x.GetSchemas(), (*controlpb.TopicSchema).GetUsed) && !wanted
		// A filtered mirror can import no history. So a schema that its record names takes its place by age, as an imported one does.
		e := &controlpb.TopicSchema{Id: id, OutsideId: outside, OutsideGuid: guid.GUIDBytes(), Key: key, Used: wanted && !c.r.byRecords(c.topic.ID), Compared: history, Payer: c.payer}
		addEntry(x, e)
		at := keyOf(c.topic.ID, e)
		edit(x.Schemas, func(e *controlpb.TopicSchema) bool { return wanted && keyOf(c.topic.ID, e) == at }, func(e *controlpb.TopicSchema) { e.Used = true })
		x.Wanted = slices.DeleteFunc(x.Wanted, answered)
		c.r.setTopic(x)
		c.record("copy schema %d of registry %s to topic %s", named.ID, q.GetRegistry(), c.topic.Name)
	}, nil
}

// newGUID returns the outside GUID that a topic is to have for a copied schema, or the zero tag. had is the topic's entry, if any.
func (c change) newGUID(q *controlpb.CopySchemaRequest, draft *Text, had *controlpb.TopicSchema) (none schema.Tag, _ error) {
	guid := schema.NewTag(0, q.GetGuid())
	wanted := slices.ContainsFunc(c.r.Of(c.topic.ID).GetWanted(), wants(guid, q.GetKey()))
	// A GUID keeps its meaning in the registry and in the topic (I18). Hidden schemas don't count, or a refusal would reveal them.
	other := c.r.texts[c.r.aliases[aliasKey{q.GetRegistry(), guid}].id]
	if own := c.r.byGUID[guid.GUID]; other == nil && own != nil && c.r.holders[own.ID()][topicHolder(c.topic.ID)] > 0 {
		other = own
	}
	taken := (other != nil && other != draft) || (len(had.GetOutsideGuid()) > 0 && schema.NewTag(0, had.GetOutsideGuid()) != guid)
	switch {
	case taken && wanted:
		return none, schema.Errorf(schema.Unprocessable, "the GUID %v means another schema here, or schema %d was copied with another GUID", guid, q.GetOutsideId())
	case taken, c.r.host.Rules() < base.RegistryRules, !wanted && guid.GUID == draft.GUID():
		return none, nil
	}
	return guid, nil
}

// noteProgress records that an outside registry lacks an id that a topic wants, that an import is complete, or the level of a subject.
func (c change) noteProgress(q *controlpb.CopySchemaRequest, session uint64) (func(), error) {
	if err := c.mayCopy(c.topic, q.GetRegistry()); err != nil {
		return nil, err
	}
	if q.GetLevel() != "" {
		return c.copyLevel(q)
	}
	x := c.r.editTopic(c.topic.ID)
	// An id counts before a GUID, which older nodes don't read (I4).
	named := wants(cmp.Or(schema.Tag{ID: q.GetOutsideId()}, schema.NewTag(0, q.GetGuid())), q.GetKey())
	news := func(w *controlpb.WantedSchema) bool { return q.GetMissing() && !w.GetMissing() && named(w) }
	inSubject := q.GetVersion() > 0 && c.r.host.Rules() >= base.RegistryRules // the topic's own subject has the schema, but may not leave
	changed := edit(x.Wanted, news, func(w *controlpb.WantedSchema) { w.Missing, w.Likely = true, w.GetLikely() || inSubject })
	// If the registry lacks an id, the id can only mean the built-in schema. An older agent also reports ids that it has failed to copy (I18).
	if q.GetMissing() && !q.GetTaken() && !c.r.host.IsOlder(session) {
		changed = takeSeen(x, named) || changed
	}
	if q.GetImported() && x.GetImporting() {
		x.Importing, changed = false, true
	}
	if !changed {
		return nil, nil
	}
	return func() { c.r.setTopic(x) }, nil
}

// copyLevel gives a subject the compatibility level that it has at the outside registry.
func (c change) copyLevel(q *controlpb.CopySchemaRequest) (func(), error) {
	level, err := schema.ParseLevel(q.GetLevel())
	p := c.r.placeIn(c.topic, q.GetKey())
	if err != nil || !c.r.follows(c.topic.ID) || p.subject.GetLevel() == string(level) {
		return nil, err
	}
	if err := c.r.room(c.payer, p.newCost()); err != nil {
		return nil, err
	}
	return func() {
		s := editSubject(p.subject, p.stored, c.payer)
		s.Level, s.PartnersLevel = string(level), false
		c.r.setSubject(p.holder, s)
		c.record("copy compatibility %s of registry %s to subject %q", level, q.GetRegistry(), p.name)
	}, nil
}
