package registry

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// SubjectCommand returns the command for a request to change a subject, and the versions that the command would delete now.
func (v View) SubjectCommand(q *controlpb.ChangeSubjectRequest) (_ *controlpb.SchemasCommand, deleted []int32, err error) {
	if err := checkSubject(q.GetSubject()); err != nil && q.GetSubject() != "" {
		return nil, nil, err
	}
	p, err := v.expected(q.GetSubject(), q.Topic)
	if err != nil {
		return nil, nil, err
	}
	logged := &controlpb.ChangeSubjectRequest{Subject: q.GetSubject(), Change: q.GetChange(), Permanent: q.GetPermanent()}
	c := &controlpb.SchemasCommand{TopicId: p.topicID(), Op: &controlpb.SchemasCommand_Change{Change: logged}}
	if _, deletes := q.GetChange().(*controlpb.ChangeSubjectRequest_DeleteVersion); !deletes {
		return c, nil, nil
	}
	versions, err := v.doomed(p, q)
	if err != nil {
		return nil, nil, err
	}
	for _, x := range versions {
		if err := v.unreferenced(p, x); err != nil {
			return nil, nil, err
		}
		deleted = append(deleted, x.GetVersion())
	}
	if q.GetDeleteVersion() == schema.Latest {
		logged.Change = &controlpb.ChangeSubjectRequest_DeleteVersion{DeleteVersion: deleted[0]}
	}
	return c, deleted, nil
}

// unreferenced refuses to delete a version that another subject refers to. Stored schemas refer to each other by id, so this check only
// prevents mistakes. It ignores subjects that the caller can't change, because otherwise any reader could block a deletion.
func (v View) unreferenced(p place, x *controlpb.SubjectVersion) (err error) {
	names := func(ref *schemapb.Reference) bool {
		return ref.GetSubject() == p.name && ref.GetVersion() == x.GetVersion()
	}
	refers := func(y *controlpb.SubjectVersion) bool {
		return !y.GetDeleted() && slices.ContainsFunc(y.GetReferences(), names)
	}
	t := v.r.texts[x.GetId()]
	v.eachUse(t, v.holders(t), true, func(other place, versions []*controlpb.SubjectVersion) bool {
		if other.name != p.name && slices.ContainsFunc(versions, refers) && v.who.May(Delete, other.topic) == nil {
			err = schema.Errorf(schema.Referenced, "One or more references exist to version %d of subject '%s'.", x.GetVersion(), p.name)
		}
		return err == nil
	})
	return err
}

// doomed returns the versions that a request would delete, or the reason to refuse the request.
func (v View) doomed(p place, q *controlpb.ChangeSubjectRequest) ([]*controlpb.SubjectVersion, error) {
	all, live := p.versions(true), p.versions(false)
	if len(all) == 0 {
		return nil, schema.SubjectNotFound(p.name)
	}
	if err := cmp.Or(v.mayChange(p, Delete), v.writable(p)); err != nil {
		return nil, err
	}
	// Only an owner may delete the schemas of a topic with a contract. With no schema left to compare with, any new one would be accepted.
	if v.r.part(p).GetContract() && v.who.May(Decide, p.topic) != nil {
		return nil, schema.Errorf(schema.Forbidden, "topic %s has a contract, so only its owner may delete schemas", p.topic.Name)
	}
	switch {
	case q.GetDeleteVersion() != 0:
	case q.GetPermanent() && len(live) > 0:
		return nil, schema.Errorf(schema.SubjectNotDeleted, "Subject '%s' must be deleted before it can be deleted permanently.", p.name)
	case q.GetPermanent():
		return all, nil
	case len(live) == 0:
		return nil, schema.Errorf(schema.SubjectDeleted, "Subject '%s' is deleted already. Set permanent=true to remove it.", p.name)
	default:
		return live, nil
	}
	x, err := p.version(q.GetDeleteVersion(), q.GetPermanent() || q.GetDeleteVersion() != schema.Latest)
	switch {
	case err != nil:
		return nil, err
	case q.GetPermanent() && !x.GetDeleted():
		return nil, schema.Errorf(schema.VersionNotDeleted, "Version %d of subject '%s' must be deleted before it can be deleted permanently.", x.GetVersion(), p.name)
	case !q.GetPermanent() && x.GetDeleted():
		return nil, schema.Errorf(schema.VersionDeleted, "Version %d of subject '%s' is deleted already. Set permanent=true to remove it.", x.GetVersion(), p.name)
	}
	return []*controlpb.SubjectVersion{x}, nil
}

func (c change) deleteVersions(p place, q *controlpb.ChangeSubjectRequest) (func(), error) {
	versions, err := c.doomed(p, q)
	if err != nil {
		return nil, err
	}
	doomed := func(x *controlpb.SubjectVersion) bool { return slices.Contains(versions, x) }
	return func() {
		s, verb, what := editSubject(p.subject, p.stored, c.payer), "delete", fmt.Sprintf("version %d", versions[0].GetVersion())
		if q.GetPermanent() {
			s.Versions, verb = slices.DeleteFunc(s.Versions, doomed), "purge"
		} else {
			edit(s.Versions, doomed, func(x *controlpb.SubjectVersion) { x.Deleted = true })
		}
		if q.GetDeleteVersion() == 0 {
			what = "all versions"
		}
		if _, partner := c.defaults(p); c.r.host.Rules() < base.RegistryRules && q.GetDeleteVersion() == 0 {
			s.Level = ""
		} else if c.r.host.Rules() >= base.RegistryRules && len(s.GetVersions()) == 0 && !partner {
			dropSettings(s)
		}
		c.r.setSubject(p.holder, s)
		c.record("%s %s of subject %q", verb, what, p.name)
		if p.topic == nil {
			return
		}
		x := c.r.editTopic(p.topic.ID)
		x.Schemas = slices.DeleteFunc(x.Schemas, func(e *controlpb.TopicSchema) bool {
			kept := e.GetUsed() || e.GetOutsideId() != 0 || c.r.uses[use{e.GetId(), p.holder, false}][p.stored] > 0
			return e.GetKey() == p.key && !kept
		})
		c.r.setTopic(x)
	}, nil
}
