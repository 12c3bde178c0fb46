package registry

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// UseRegistry gives a new topic an outside registry. The caller must have checked that no other group has a registry with this name.
func (r *Registry) UseRegistry(t *topic.Topic, name, group string) {
	r.setTopic(&controlpb.TopicSchemas{TopicId: slices.Clone(t.ID[:]), Registry: name, RegistryGroup: group})
}

// Promote lets a topic's subjects be written without its outside registry.
func (r *Registry) Promote(t *topic.Topic) {
	if x := r.editTopic(t.ID); x.GetRegistry() != "" {
		x.Promoted, x.Importing = true, false
		r.setTopic(x)
		r.host.Changed(t)
	}
}

// choice reports whether a mirror is to get the schema of its source that has a tag.
type choice func(key bool, tag schema.Tag) bool

// Inherit gives a mirror the schemas, subjects and outside registry of its source, and reports whether they fit the limits and budgets. A
// mirror that has stopped, or gets its schemas by its records, gets only the schemas that it already wants.
func (r *Registry) Inherit(t *topic.Topic, source topic.ID, group string, follows bool) bool {
	all := follows && !r.byRecords(t.ID)
	return r.inheritChosen(t, source, group, follows, func(bool, schema.Tag) bool { return all })
}

// InheritFor gives a filtered mirror the schemas of its source that a row names, and reports whether they fit. If the row's agent hasn't
// noted them, the mirror gets all that its filter allows. n is nil if no row of the commit names a schema.
func (r *Registry) InheritFor(n *Notes, row int, noted bool, t *topic.Topic, source topic.ID, group string) bool {
	switch {
	case !r.byRecords(t.ID):
		return true
	case !noted:
		return r.inheritChosen(t, source, group, true, func(bool, schema.Tag) bool { return true })
	case n == nil:
		return true
	}
	return n.each(row, t.ID, func(l *schemapb.Noted) bool {
		named := r.newFor(l, t.ID, source)
		full := len(l.GetIds())+len(l.GetGuids()) == schema.MaxOfRow // the row may have further ids
		if len(named) == 0 && !full {
			return true
		}
		fits := n.unaffordable < maxUnaffordable && r.inheritChosen(t, source, group, true, func(key bool, tag schema.Tag) bool {
			return key == l.GetKey() && (full || named[tag])
		})
		if !fits {
			n.unaffordable++
		}
		return fits
	})
}

// newFor returns the tags in a list that a mirror can get from its source, and neither has nor wants yet. Built-in GUIDs become ids.
func (r *Registry) newFor(l *schemapb.Noted, mirror, source topic.ID) map[schema.Tag]bool {
	f, _ := r.host.Filter(mirror)
	key, named := l.GetKey(), map[schema.Tag]bool{}
	knows := func(t topic.ID, tag schema.Tag) bool {
		// A GUID stands for a built-in id, also if the topic lists the schema under an outside id.
		builtIn := func(e *controlpb.TopicSchema) bool { return e.GetId() == tag.ID && e.GetKey() == key }
		return r.entry(t, tag, key) != nil || slices.ContainsFunc(r.Of(t).GetWanted(), wants(tag, key)) ||
			(r.texts[tag.ID] != nil && slices.ContainsFunc(r.Of(t).GetSchemas(), builtIn))
	}
	for _, tag := range tagsOf(l) {
		if !knows(source, tag) {
			tag = schema.Tag{ID: r.idIn(source, tag)}
		}
		text := r.texts[cmp.Or(r.entry(source, tag, key).GetId(), tag.ID)]
		if passes(f, key, text) && !knows(mirror, tag) && knows(source, tag) {
			named[tag] = true
		}
	}
	return named
}

// reserve returns who pays for a mirror's schemas when the budget of its group is used up, or "". That is the share of its source, or its
// own share if the source is at Kafka. So no other owner's mirrors can stop it.
func (r *Registry) reserve(id topic.ID) string {
	if mirror, _ := r.host.Mirrored(id); !mirror || r.host.Rules() < base.FilterRules {
		return ""
	}
	if _, source := r.host.Filter(id); source != nil {
		id = source.ID
	}
	return sharePayer + r.host.ShareOf(id)
}

func (r *Registry) inheritChosen(t *topic.Topic, source topic.ID, group string, follows bool, chosen choice) bool {
	return r.inherit(t, source, group, follows, chosen) || (r.reserve(t.ID) != "" && r.inherit(t, source, r.reserve(t.ID), follows, chosen))
}

func (r *Registry) inherit(t *topic.Topic, source topic.ID, payer string, follows bool, chosen choice) bool {
	from, old := r.Of(source), r.Of(t.ID)
	if from.GetRegistry() != old.GetRegistry() && slices.ContainsFunc(old.GetSchemas(), hasAlias) {
		return false // with another outside registry, the schema ids in the mirror's records would change their meaning (I18)
	}
	f, _ := r.host.Filter(t.ID)
	gets := func(key bool, tag schema.Tag, text *Text) bool {
		return (chosen(key, tag) && passes(f, key, text)) || slices.ContainsFunc(old.GetWanted(), wants(tag, key))
	}
	concerns := func(key bool, builtIn, outside int32) bool {
		tags := append(aliasesOf(r.entries[entryKey{source, cmp.Or(outside, builtIn), key}]), schema.Tag{ID: builtIn}, schema.Tag{ID: outside})
		return slices.ContainsFunc(tags, func(tag schema.Tag) bool { return gets(key, tag, r.texts[builtIn]) })
	}
	wanted := base.Those(from.GetWanted(), func(w *controlpb.WantedSchema) bool { return gets(w.GetKey(), TagOf(w), nil) })
	var lacking []*controlpb.TopicSchema
	cost, counted := int64(0), map[*Text]bool{}
	edit(wanted, (*controlpb.WantedSchema).GetSeenHere, func(w *controlpb.WantedSchema) {
		w.Payer = payer // the source's writer pays for no mirror
		paid := func(had *controlpb.WantedSchema) bool {
			return had.GetPayer() == payer && wants(TagOf(w), w.GetKey())(had)
		}
		if text := r.texts[w.GetId()]; !slices.ContainsFunc(old.GetWanted(), paid) {
			cost += linkCost(text) + r.unpaid(text, payer, counted)
		}
	})
	for _, e := range from.GetSchemas() {
		has := r.entries[keyOf(t.ID, e)]
		if (has == nil || len(has.GetOutsideGuid()) < len(e.GetOutsideGuid())) && concerns(e.GetKey(), e.GetId(), e.GetOutsideId()) {
			text := r.texts[e.GetId()]
			lacking, cost = append(lacking, e), cost+linkCost(text)+r.unpaid(text, payer, counted)
		}
	}
	var subjects []*controlpb.Subject
	for _, key := range []bool{false, true} {
		if s, more := r.inheritedSubject(t.ID, source, key, payer, concerns); s != nil && follows {
			subjects, cost = append(subjects, s), cost+more
		}
	}
	sameWanted := slices.EqualFunc(wanted, old.GetWanted(), func(a, b *controlpb.WantedSchema) bool { return a == b || proto.Equal(a, b) })
	if len(lacking)+len(subjects) == 0 && sameWanted && from.GetRegistry() == old.GetRegistry() {
		return true
	}
	if len(old.GetSchemas())+len(lacking) > schema.MaxOfTopic || r.room(payer, cost) != nil {
		return false
	}
	x := r.editTopic(t.ID)
	x.Registry, x.RegistryGroup, x.Wanted = from.GetRegistry(), from.GetRegistryGroup(), wanted
	// Records may name schemas in any order. The mirror lists them as its source does, so that an older schema that comes late is no break.
	place, newest := map[entryKey]int{}, map[bool]int{}
	for i, e := range from.GetSchemas() {
		if r.host.Rules() >= base.FilterRules {
			if place[keyOf(t.ID, e)] = i + 1; r.entries[keyOf(t.ID, e)] != nil {
				newest[e.GetKey()] = i + 1
			}
		}
	}
	for id, age := range r.derivedAges(t.ID) {
		at := entryKey{t.ID, id, false}
		place[at], newest[false] = max(place[at], age), max(newest[false], age)
	}
	for _, e := range lacking {
		history := len(old.GetSchemas()) == 0 || place[keyOf(t.ID, e)] < newest[e.GetKey()] // a new mirror has no readers to break
		addEntry(x, &controlpb.TopicSchema{Id: e.GetId(), OutsideId: e.GetOutsideId(), OutsideGuid: e.GetOutsideGuid(), Key: e.GetKey(), Used: true, Compared: history, Payer: payer})
	}
	slices.SortStableFunc(x.Schemas, func(a, b *controlpb.TopicSchema) int { return place[keyOf(t.ID, a)] - place[keyOf(t.ID, b)] })
	for _, s := range subjects {
		r.setSubject(topicHolder(t.ID), s)
	}
	if r.setTopic(x); x.GetRegistry() != old.GetRegistry() {
		r.host.Changed(t)
	}
	return true
}

// inheritedSubject returns a mirror's subject with its source's versions, and the bytes that this adds to a budget. It returns nil if the
// subject wouldn't change.
func (r *Registry) inheritedSubject(mirror, source topic.ID, key bool, payer string, gets func(key bool, builtIn, outside int32) bool) (_ *controlpb.Subject, cost int64) {
	name := schema.SubjectOf("", key)
	from, _ := r.subjects.Get(topicHolder(source) + name)
	old, _ := r.subjects.Get(topicHolder(mirror) + name)
	f, _ := r.host.Filter(mirror)
	versions := from.GetVersions()
	has := func(v *controlpb.SubjectVersion) bool {
		return r.has(mirror, key, v.GetId(), v.GetOutsideId()) || gets(key, v.GetId(), v.GetOutsideId())
	}
	if !key {
		versions = r.derivedVersions(mirror, versions, has)
	}
	if r.byRecords(mirror) {
		versions = base.Those(versions, has)
	} else if !passes(f, key, nil) {
		versions = base.Those(versions, func(v *controlpb.SubjectVersion) bool {
			// Keep a version if the mirror's filter allows its schema, or if the mirror got that schema under an earlier filter.
			return passes(f, key, r.texts[v.GetId()]) || r.has(mirror, key, v.GetId(), v.GetOutsideId())
		})
	}
	if slices.EqualFunc(versions, old.GetVersions(), func(a, b *controlpb.SubjectVersion) bool {
		return a.GetVersion() == b.GetVersion() && a.GetId() == b.GetId() && a.GetOutsideId() == b.GetOutsideId() && a.GetDeleted() == b.GetDeleted()
	}) {
		return nil, 0
	}
	s := &controlpb.Subject{Name: name, Payer: payer}
	for _, v := range versions { // the mirror's copies omit each version's references, which name subjects of another account
		v = &controlpb.SubjectVersion{Version: v.GetVersion(), Id: v.GetId(), OutsideId: v.GetOutsideId(), Deleted: v.GetDeleted(), Payer: payer}
		// Whoever pays for the text pays for its version too. Another payer would be charged for the text again.
		if e := r.entries[entryKey{mirror, cmp.Or(v.GetOutsideId(), v.GetId()), key}]; e != nil && r.host.Rules() >= base.FilterRules {
			v.Payer = e.GetPayer()
		}
		s.Versions, cost = append(s.Versions, v), cost+versionCost(v, r.texts[v.GetId()])
	}
	for _, v := range old.GetVersions() {
		cost -= versionCost(v, r.texts[v.GetId()])
	}
	return s, max(cost, 0)
}

// inherits reports whether a topic is a mirror that gets all its schemas from its source in this cluster.
func (r *Registry) inherits(id topic.ID) bool {
	_, inherits := r.host.Mirrored(id)
	return inherits
}

// checkMirror refuses changes to a mirror's schemas that must be made at the mirror's source instead.
func (c change) checkMirror(command *controlpb.SchemasCommand) error {
	if c.topic == nil {
		return nil
	}
	q := command.GetAlter()
	switch mirror, inherits := c.r.host.Mirrored(c.topic.ID); {
	case mirror && q.GetContract():
		return schema.Errorf(schema.NotPermitted, "topic %s is a mirror, which can refuse no record: give its source the contract", c.topic.Name)
	case inherits && (command.GetAdd() != nil || command.GetChange() != nil || (q != nil && (q.Registry != nil || q.GetImport() || q.GetPromoted() || q.GetForgetMissing()))):
		return schema.Errorf(schema.NotPermitted, "topic %s is a mirror, and has the schemas of its source: change them there", c.topic.Name)
	}
	return nil
}
