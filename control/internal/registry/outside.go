package registry

import (
	"iter"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/base"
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

// findOutside finds the schema that has a given id in an outside registry. It searches the given topic or, if that is nil, all topics that
// the caller sees. It puts the details of a refusal into answer.
func (v View) findOutside(q *controlpb.FindSchemaRequest, only *topic.Topic, answer *controlpb.FindSchemaResponse) (t *Text, holders []string, err error) {
	var waiting []string
	elsewhere := map[string]string{}
	search := func(ids iter.Seq[topic.ID]) {
		for id := range ids {
			text, wanted := v.r.outside(id, q.GetId())
			switch seen, registry := v.topicWithID(id[:]), v.r.Of(id).GetRegistry(); {
			case seen == nil || (text == nil && !wanted):
			case only == nil && registry != q.GetRegistry():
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
		return nil, nil, schema.Errorf(schema.NotYet, "schema %d has not been copied from its registry yet", q.GetId())
	}
	answer.Elsewhere = elsewhere
	return nil, nil, schema.NotFound()
}

// outside returns a topic's schema with a given id of its outside registry. If there is none, wanted says whether it may still be copied.
func (r *Registry) outside(t topic.ID, id int32) (_ *Text, wanted bool) {
	for _, key := range []bool{false, true} {
		if e := r.entries[entryKey{t, id, key}]; e != nil {
			return r.texts[e.GetId()], false
		}
	}
	x := r.Of(t)
	return nil, x.GetImporting() || slices.ContainsFunc(x.GetWanted(), func(w *controlpb.WantedSchema) bool { return w.GetId() == id && !w.GetMissing() })
}

// ToCopy describes the topics that wait for the caller to copy schemas from an outside registry. If the parameter all is set, it describes
// every topic whose schemas the caller may copy from there.
func (v View) ToCopy(registry string, all bool) (topics []*controlpb.TopicSchemas) {
	if group, _ := v.r.GroupOf(registry); group != v.who.Group() {
		return nil
	}
	for id := range v.r.topicsOf(registry) {
		if x := v.r.Of(id); all || x.GetImporting() || len(x.GetWanted()) > 0 {
			if t := v.topicWithID(id[:]); t != nil && v.mayCopy(t, registry) == nil {
				described := v.describeTopic(t, all)
				described.Topic, topics = v.r.host.OutsideName(t), append(topics, described)
				v.visited(len(x.GetSchemas()))
			}
		}
		v.visited(1)
	}
	return topics
}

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
	outside, key := q.GetOutsideId(), q.GetKey()
	if outside <= 0 || outside >= schema.FirstID {
		return nil, schema.Errorf(schema.Unprocessable, "the id %d of an outside registry must be from 1 to %d", outside, schema.FirstID-1)
	}
	draft, err := c.r.draft(add.GetSchemas())
	if err != nil {
		return nil, err
	}
	if have, known := c.r.aliases[aliasKey{q.GetRegistry(), outside}]; known {
		// An id of an outside registry must always mean the same schema (I18).
		if !slices.Equal(c.r.texts[have.id].Stored.GetNormal(), draft.Stored.GetNormal()) {
			return nil, schema.Errorf(schema.Conflict, "id %d of the registry %s was copied with another schema", outside, q.GetRegistry())
		}
		draft = c.r.texts[have.id]
	}
	p, x := c.r.placeIn(c.topic, key), c.r.editTopic(c.topic.ID)
	lacks, wanted := c.r.entries[entryKey{c.topic.ID, outside, key}] == nil, slices.ContainsFunc(x.GetWanted(), wants(outside, key))
	if lacks && x.GetContract() && !wanted && !x.GetImporting() {
		return nil, schema.Errorf(schema.Forbidden, "topic %s has a contract, so it takes new schemas only from isthmus schema import", c.topic.Name)
	}
	// An import of all of a topic's schemas from an outside registry may include some that a mirror's filter excludes. Skip those.
	if f, _ := c.r.host.Filter(c.topic.ID); lacks && !wanted && (c.r.byRecords(c.topic.ID) || !passes(f, key, draft)) {
		return nil, nil
	}
	var version *controlpb.SubjectVersion
	if _, err := p.version(q.GetVersion(), true); err != nil && q.GetVersion() > 0 && (lacks || !x.GetPromoted()) {
		version = &controlpb.SubjectVersion{Version: q.GetVersion(), OutsideId: outside}
	}
	if !lacks && version == nil {
		return nil, nil
	}
	if err := c.fits(p, draft, version, lacks); err != nil {
		if c.payer = c.r.reserve(c.topic.ID); c.payer == "" || c.fits(p, draft, version, lacks) != nil {
			return nil, err
		}
	}
	return func() {
		id := c.r.store(draft).ID()
		if version != nil {
			version.Id, version.Payer = id, c.payer
			c.addVersion(p, version)
		}
		// If none of the topic's records uses a schema yet, the copied schema can't break a reader, and needs no comparison.
		history := !slices.ContainsFunc(x.GetSchemas(), (*controlpb.TopicSchema).GetUsed) && !wanted
		// A filtered mirror can import no history. So a schema that its record names takes its place by age, as an imported one does.
		e := &controlpb.TopicSchema{Id: id, OutsideId: outside, Key: key, Used: wanted && !c.r.byRecords(c.topic.ID), Compared: history, Payer: c.payer}
		addEntry(x, e)
		e.Used = wanted
		x.Wanted = slices.DeleteFunc(x.Wanted, wants(outside, key))
		c.r.setTopic(x)
		c.record("copy schema %d of registry %s to topic %s", outside, q.GetRegistry(), c.topic.Name)
	}, nil
}

// noteProgress records that an outside registry lacks an id that a topic wants, or that the import of the topic's schemas is complete.
func (c change) noteProgress(q *controlpb.CopySchemaRequest) (func(), error) {
	if err := c.mayCopy(c.topic, q.GetRegistry()); err != nil {
		return nil, err
	}
	x := c.r.editTopic(c.topic.ID)
	news := func(w *controlpb.WantedSchema) bool {
		return q.GetMissing() && !w.GetMissing() && wants(q.GetOutsideId(), q.GetKey())(w)
	}
	changed := edit(x.Wanted, news, func(w *controlpb.WantedSchema) { w.Missing = true })
	if q.GetImported() && x.GetImporting() {
		x.Importing, changed = false, true
	}
	if !changed {
		return nil, nil
	}
	return func() { c.r.setTopic(x) }, nil
}
