package registry

import (
	"cmp"
	"encoding/hex"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// PageBytes is the approximate size of a page in a list of subjects or topics.
const PageBytes = 512 << 10

// Find returns the schema with an id or GUID. Even with an error, the answer may have details about the refusal.
func (v View) Find(q *controlpb.FindSchemaRequest) (*controlpb.FindSchemaResponse, error) {
	answer := &controlpb.FindSchemaResponse{}
	tag, t := schema.NewTag(q.GetId(), q.GetGuid()), v.r.texts[q.GetId()]
	if tag.ID == 0 {
		t = v.r.byGUID[tag.GUID]
	}
	var holders []string
	only := v.topicWithID(q.GetTopicId())
	switch {
	case only == nil && len(q.GetTopicId()) > 0:
		return answer, schema.NotFound()
	case only == nil: // a built-in schema comes first, so that no outside registry can replace it
		holders = v.holders(t)
	case tag.ID != 0 && v.r.mayCollide(only.ID) && slices.ContainsFunc(v.r.Of(only.ID).GetWanted(), wants(tag, false)):
		// The topic may hold the schema with that id as an import, but its records mean the outside registry's.
	case t != nil && v.r.holders[t.ID()][topicHolder(only.ID)] > 0 && v.r.outside(only.ID, tag) == nil:
		holders = []string{topicHolder(only.ID)}
	}
	if len(holders) == 0 {
		var err error
		if t, holders, err = v.findOutside(q, only, answer); err != nil {
			return answer, err
		}
	}
	if answer.Sights = v.sights(holders); len(answer.GetSights()) == 0 {
		return answer, schema.NotFound()
	}
	answer.Bundle = v.bundle(t, nil)
	if q.GetUses() {
		answer.Subjects, answer.Referrers = v.uses(t, holders, false), v.uses(t, v.holders(t), true)
	}
	return answer, nil
}

// eachUse calls f for each subject that has a given schema as a version, until f returns false. If the parameter refers is set, it looks
// for versions that refer to the schema instead.
func (v View) eachUse(t *Text, holders []string, refers bool, f func(place, []*controlpb.SubjectVersion) bool) {
	for _, holder := range holders {
		names := v.r.uses[use{t.ID(), holder, refers}].Names()
		v.visited(1 + len(names))
		for _, name := range names {
			p, ok := v.placeOf(holder, name)
			versions := base.Those(p.subject.GetVersions(), func(x *controlpb.SubjectVersion) bool {
				if refers {
					return slices.Contains(v.r.texts[x.GetId()].imports, t)
				}
				return x.GetId() == t.ID()
			})
			if ok && len(versions) > 0 && !f(p, versions) {
				return
			}
			v.visited(1 + len(p.subject.GetVersions())/10)
		}
	}
}

func (v View) uses(t *Text, holders []string, refers bool) (all []*controlpb.Subject) {
	v.eachUse(t, holders, refers, func(p place, versions []*controlpb.SubjectVersion) bool {
		all = append(all, v.describe(p, versions...))
		return true
	})
	return all
}

// describe returns a subject with the given versions for an answer. It leaves out internal fields, such as whose budget pays.
func (v View) describe(p place, versions ...*controlpb.SubjectVersion) *controlpb.Subject {
	s := &controlpb.Subject{Name: p.name, Level: p.subject.GetLevel(), ReadOnly: p.subject.GetReadOnly() || v.r.copied(p), Registry: v.r.part(p).GetRegistry()}
	if p.subject != nil {
		s.Normalize = p.subject.Normalize
	}
	if p.subject.GetPartnersLevel() {
		s.Level = string(v.level(p))
	}
	if p.holder != "" {
		s.Sight = v.sight(p.topic)
	}
	for _, x := range versions {
		s.Versions = append(s.Versions, &controlpb.SubjectVersion{Version: x.GetVersion(), Id: x.GetId(), OutsideId: x.GetOutsideId(), Deleted: x.GetDeleted()})
	}
	return s
}

// bundle returns a schema with the schemas that it imports. An import is named by subject and version, so bundle rewrites it to a subject
// that the caller sees. It keeps the registered subject and version if they mean the same schema to the caller.
func (v View) bundle(t *Text, registered []*schemapb.Reference) *schemapb.Bundle {
	named := map[int32]*schemapb.Reference{}
	for _, ref := range registered {
		p := v.resolve(ref.GetSubject())
		if x, err := p.version(ref.GetVersion(), false); err == nil {
			named[x.GetId()] = p.reference(x)
		}
	}
	var all []*schemapb.Schema
	for _, part := range t.All() {
		s := proto.CloneOf(part.Stored.GetSchema())
		for i, ref := range s.GetReferences() {
			if named[ref.GetId()] == nil {
				named[ref.GetId()] = v.reference(part.imports[i])
			}
			proto.Merge(ref, named[ref.GetId()])
		}
		all = append(all, s)
	}
	return &schemapb.Bundle{Schema: all[t.reach], Imports: all[:t.reach]}
}

func (p place) reference(x *controlpb.SubjectVersion) *schemapb.Reference {
	return &schemapb.Reference{Subject: p.name, Version: x.GetVersion(), Topic: p.topicName()}
}

// reference returns a reference to the imported schema t: a version of one of the caller's group's subjects, or else the subject id:N. It
// avoids other subjects: clients fetch the subject in a second request, and another account could give its subject a different schema in
// between.
func (v View) reference(t *Text) (found *schemapb.Reference) {
	v.eachUse(t, []string{groupHolder(v.who.Group())}, false, func(p place, versions []*controlpb.SubjectVersion) bool {
		if last := versions[len(versions)-1]; !last.GetDeleted() {
			found = p.reference(last)
		}
		return found == nil
	})
	return cmp.Or(found, &schemapb.Reference{Subject: schema.IDSubject(t.ID()), Version: 1})
}

// Subjects returns one subject, or a page of subjects.
func (v View) Subjects(q *controlpb.ListSubjectsRequest) (*controlpb.ListSubjectsResponse, error) {
	defaults := v.own("")
	answer := &controlpb.ListSubjectsResponse{}
	v.describeDefaults(defaults, answer)
	switch {
	case q.GetDefaultsOnly():
		return answer, nil
	case q.GetName() != "":
		return answer, v.subject(q, answer)
	}
	after, err := hex.DecodeString(q.GetAfter())
	if err != nil {
		return answer, errMalformed
	}
	size := 0
	for _, prefix := range []string{defaults.holder, "t"} {
		for key, s := range base.Each(&v.r.subjects, max(prefix, string(after))+"\x00") {
			if !strings.HasPrefix(key, prefix) {
				break
			}
			if p, ok := v.placeOf(holderOf(key, s), s.GetName()); ok {
				described := v.describe(p, p.subject.GetVersions()...)
				answer.Subjects = append(answer.Subjects, described)
				if size += proto.Size(described); size > PageBytes {
					answer.Next = hex.EncodeToString([]byte(key))
					return answer, nil
				}
				v.visited(len(described.GetVersions()))
			}
			v.visited(1)
		}
	}
	return answer, nil
}

func (v View) describeDefaults(p place, answer *controlpb.ListSubjectsResponse) {
	s, _ := v.defaults(p)
	s = cmp.Or(s, &controlpb.Subject{})
	answer.DefaultLevel, answer.DefaultNormalize = cmp.Or(s.GetLevel(), string(schema.DefaultLevel)), s.Normalize
	answer.DefaultReadOnly = v.writable(p) != nil
}

func (v View) subject(q *controlpb.ListSubjectsRequest, answer *controlpb.ListSubjectsResponse) error {
	if err := checkSubject(q.GetName()); err != nil {
		return err
	}
	if id, ok := schema.IDOf(q.GetName()); ok {
		answer.Sights = v.sights(v.holders(v.r.texts[id]))
	}
	p := v.readable(q.GetName())
	if q.GetVersion() == 0 {
		v.describeDefaults(p, answer)
		answer.Subjects = []*controlpb.Subject{v.describe(p, p.subject.GetVersions()...)}
		return nil
	}
	x, err := p.version(q.GetVersion(), q.GetDeleted())
	if err != nil {
		answer.Subjects = []*controlpb.Subject{v.describe(p)} // the agent needs the subject to check ACLs, even after an error
		return err
	}
	answer.Subjects = []*controlpb.Subject{v.describe(p, x)}
	answer.Bundle = v.bundle(v.r.texts[x.GetId()], x.GetReferences())
	return nil
}
