package registry

import (
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// View is the registry as one caller sees it. Its errors are refusals. A hidden topic or schema gets the same refusal as a missing one.
type View struct {
	r       *Registry
	who     Caller
	visited func(entries int)
	hidden  map[string]bool // topics and groups found hidden from the caller in one commit; nil in reads, as grants may change
}

// For returns a caller's view of the registry. Its reads call visited with the number of entries that they have just looked at. visited may
// block, to let the state change during a long read.
func (r *Registry) For(who Caller, visited func(entries int)) View { return View{r, who, visited, nil} }

var (
	errMalformed = schema.Errorf(schema.Unprocessable, "the request is incomplete or contradicts itself")
	errChanged   = schema.Errorf(schema.NotYet, "the subject or its topic has just changed: try again")
)

func errNoTopic(name string) error {
	return schema.Errorf(schema.NoSubject, "there is no topic %.250q", name)
}

// Topic returns a topic that the caller sees.
func (v View) Topic(name string) (*topic.Topic, error) {
	if t := v.r.host.Topic(name); t != nil && v.who.Sees(t) {
		return t, nil
	}
	return nil, errNoTopic(name)
}

// topicWithID returns a topic that the caller sees, or nil.
func (v View) topicWithID(raw []byte) *topic.Topic {
	if len(raw) == len(topic.ID{}) {
		if t := v.r.host.TopicWithID(topic.ID(raw)); t != nil && v.who.Sees(t) {
			return t
		}
	}
	return nil
}

// seesHolder takes the key of a topic or group that has schemas, and reports whether the caller sees it. It also returns the topic, if any.
func (v View) seesHolder(holder string) (*topic.Topic, bool) {
	if id, ok := heldTopic(holder); ok {
		t := v.topicWithID(id[:])
		return t, t != nil
	}
	return nil, holder == groupHolder(v.who.Group())
}

// sees reports whether the caller may see the schema t. It returns false if t is nil.
func (v View) sees(t *Text) bool {
	if t == nil {
		return false
	}
	if v.r.holders[t.ID()][groupHolder(v.who.Group())] > 0 {
		return true
	}
	for holder := range v.r.holders[t.ID()] {
		if v.hidden[holder] {
			continue
		}
		if _, ok := v.seesHolder(holder); ok {
			return true
		}
		if v.hidden != nil {
			v.hidden[holder] = true
		}
	}
	return false
}

// holders returns the topics and groups that have the schema t and that the caller sees. The caller's own group comes first.
func (v View) holders(t *Text) (seen []string) {
	if t == nil {
		return nil
	}
	for _, holder := range slices.Collect(maps.Keys(v.r.holders[t.ID()])) {
		if _, ok := v.seesHolder(holder); ok {
			seen = append(seen, holder)
		}
		v.visited(1)
	}
	slices.Sort(seen)
	return seen
}

func (v View) sight(t *topic.Topic) *controlpb.SchemaSight {
	if t == nil {
		return &controlpb.SchemaSight{}
	}
	return &controlpb.SchemaSight{Topic: t.Name, TopicId: t.ID[:], Until: v.who.Until(t)}
}

func (v View) sights(holders []string) (all []*controlpb.SchemaSight) {
	for _, holder := range holders {
		if t, ok := v.seesHolder(holder); ok {
			all = append(all, v.sight(t))
		}
		v.visited(1)
	}
	return all
}

// place says which stored subject a name means to one caller: a topic's subject, or one of the group's own subjects.
type place struct {
	name           string // the subject's name as callers write it
	holder, stored string
	topic          *topic.Topic // nil if the subject belongs to the group
	key            bool
	subject        *controlpb.Subject // nil if the subject doesn't exist yet
}

func (r *Registry) placeIn(t *topic.Topic, key bool) place {
	p := place{name: schema.SubjectOf(t.Name, key), holder: topicHolder(t.ID), stored: schema.SubjectOf("", key), topic: t, key: key}
	p.subject, _ = r.subjects.Get(p.holder + p.stored)
	return p
}

func (v View) own(name string) place {
	p := place{name: name, holder: groupHolder(v.who.Group()), stored: name}
	p.subject, _ = v.r.subjects.Get(p.holder + name)
	return p
}

// resolve finds the subject that a name means to the caller. Kafka clients register a schema before their first record creates its topic,
// so a group may have a subject orders-value of its own. The name means that subject until the topic orders has one too. A topic that the
// group sees only by an unasked grant never takes over the name, so a stranger can't hide the group's subject.
func (v View) resolve(name string) place {
	own := v.own(name)
	topicName, key := schema.TopicOf(name)
	t := v.r.host.Topic(topicName)
	if t == nil || !v.who.Sees(t) {
		return own
	}
	p := v.r.placeIn(t, key)
	if own.subject != nil && (v.r.adopts(p) || v.who.Unasked(t)) {
		return own
	}
	return p
}

// adopts reports whether a topic would take over a group's subject of the same name when the group writes its first record.
func (r *Registry) adopts(p place) bool {
	return p.subject == nil && !r.Of(p.topic.ID).GetContract() && !r.copied(p)
}

// placeOf finds a stored subject. ok is false if the caller can't see the subject, or if its name means another subject to the caller.
func (v View) placeOf(holder, stored string) (p place, ok bool) {
	t, ok := v.seesHolder(holder)
	if !ok {
		return p, false
	}
	if t != nil {
		stored = t.Name + stored
	}
	p = v.resolve(stored)
	return p, p.holder == holder && p.subject != nil
}

// expected finds the subject that a name means, and fails unless it belongs to the expected topic. So a change can't hit another
// subject with the same name.
func (v View) expected(name string, topicName *string) (place, error) {
	p := v.resolve(name)
	if topicName != nil && *topicName != p.topicName() {
		return p, errChanged
	}
	return p, nil
}

func (p place) topicName() string {
	if p.topic == nil {
		return ""
	}
	return p.topic.Name
}

func (p place) topicID() []byte {
	if p.topic == nil {
		return nil
	}
	return p.topic.ID[:]
}

// part returns the schemas and schema settings of the topic that a subject belongs to, or nil.
func (r *Registry) part(p place) *controlpb.TopicSchemas {
	x, _ := r.topics.Get(string(p.topicID()))
	return x
}

// copied reports whether a subject is read-only because its topic's schemas are copied from an outside registry.
func (r *Registry) copied(p place) bool {
	return r.part(p).GetRegistry() != "" && !r.part(p).GetPromoted()
}

// versions returns the subject's versions, with or without the deleted ones.
func (p place) versions(deleted bool) []*controlpb.SubjectVersion {
	return slices.DeleteFunc(slices.Clone(p.subject.GetVersions()), func(x *controlpb.SubjectVersion) bool { return x.GetDeleted() && !deleted })
}

func (p place) version(number int32, deleted bool) (*controlpb.SubjectVersion, error) {
	if number < 1 && number != schema.Latest {
		return nil, schema.Errorf(schema.InvalidVersion, "%d is no version: use a number from 1, or latest", number)
	}
	exists := false
	for _, x := range slices.Backward(p.subject.GetVersions()) {
		if x.GetDeleted() && !deleted {
			continue
		}
		if exists = true; number == x.GetVersion() || number == schema.Latest {
			return x, nil
		}
	}
	if !exists {
		return nil, schema.SubjectNotFound(p.name)
	}
	return nil, errNoVersion(number)
}

func errNoVersion(number int32) error {
	return schema.Errorf(schema.NoVersion, "Version %d not found.", number)
}

// readable finds the subject that a name means to the caller. It also accepts id:N, a read-only subject for the schema with id N.
func (v View) readable(name string) place {
	id, ok := schema.IDOf(name)
	if !ok {
		return v.resolve(name)
	}
	p := place{name: name}
	if v.visited(len(v.r.holders[id])); v.sees(v.r.texts[id]) {
		p.subject = &controlpb.Subject{ReadOnly: true, Versions: []*controlpb.SubjectVersion{{Version: 1, Id: id}}}
	}
	return p
}

func checkSubject(name string) error {
	if name == "" || len(name) > schema.MaxNameBytes || strings.ContainsFunc(name, unicode.IsControl) {
		return schema.Errorf(schema.InvalidSubject, "the subject %.80q must have 1 to %d bytes, and no control character", name, schema.MaxNameBytes)
	}
	return nil
}
