package registryapi

import (
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/schema"
)

// list reads subjects. One that is asked for by name must be visible to the client.
func (r *request) list(q *controlpb.ListSubjectsRequest, useful func(*controlpb.ListSubjectsResponse) bool) (*controlpb.ListSubjectsResponse, error) {
	if q.GetName() != "" {
		if err := r.mayRead(q.GetName()); err != nil {
			return nil, err
		}
	}
	return ask(r, question[*controlpb.ListSubjectsRequest, *controlpb.ListSubjectsResponse]{r.Control.ListSubjects, q, q.GetName(), fresh, useful})
}

// allSubjects returns the group's subjects that begin with subjectPrefix.
func (r *request) allSubjects() ([]*controlpb.Subject, error) {
	got, err := r.list(&controlpb.ListSubjectsRequest{}, nil)
	prefix := strings.TrimPrefix(strings.TrimPrefix(r.query.Get("subjectPrefix"), ":*:"), defaultContext)
	return slices.DeleteFunc(slices.Clone(got.GetSubjects()), func(s *controlpb.Subject) bool { return !strings.HasPrefix(s.GetName(), prefix) }), err
}

// versions returns those that the client sees and has asked for, by subject and number.
func (r *request) versions(subjects []*controlpb.Subject) (all []version) {
	onlyDeleted, deleted := r.flag("deletedOnly"), r.flag("deleted")
	for _, s := range slices.SortedFunc(slices.Values(subjects), func(a, b *controlpb.Subject) int { return strings.Compare(a.GetName(), b.GetName()) }) {
		if !r.sees(topicOf(s.GetName())) {
			continue
		}
		for _, v := range s.GetVersions() {
			if v.GetDeleted() == onlyDeleted || (v.GetDeleted() && deleted) {
				all = append(all, version{v, s})
			}
		}
	}
	return all
}

func subjectNames(versions []version) (names []string) {
	for _, v := range versions {
		names = append(names, v.subject.GetName())
	}
	return slices.Compact(names)
}

func (r *request) listSubjects() (any, error) {
	subjects, err := r.allSubjects()
	if err != nil {
		return nil, err
	}
	if r.flag("deletedOnly") {
		subjects = slices.DeleteFunc(subjects, func(s *controlpb.Subject) bool {
			return slices.ContainsFunc(s.GetVersions(), func(v *controlpb.SubjectVersion) bool { return !v.GetDeleted() })
		})
	}
	return page(r, subjectNames(r.versions(subjects)))
}

func (r *request) listVersions() (any, error) {
	exists := func(a *controlpb.ListSubjectsResponse) bool {
		return len(r.versions(a.GetSubjects())) > 0 || (r.flag("deletedOnly") && len(a.GetSubjects()[0].GetVersions()) > 0)
	}
	got, err := r.list(&controlpb.ListSubjectsRequest{Name: r.subject}, exists)
	if err != nil {
		return nil, err
	}
	if !exists(got) {
		return nil, schema.SubjectNotFound(r.subject)
	}
	var numbers []int32
	for _, v := range r.versions(got.GetSubjects()) {
		numbers = append(numbers, v.GetVersion())
	}
	return page(r, numbers)
}

func (r *request) schemaByVersion() (any, error) {
	subject, number := byID(r.subject, r.version)
	got, err := r.list(&controlpb.ListSubjectsRequest{Name: subject, Version: number, Deleted: r.flag("deleted")}, nil)
	if err != nil {
		return nil, err
	}
	return r.document(got.GetBundle(), onlyVersion(got.GetSubjects()[0]))
}

func (r *request) referrers() (any, error) {
	named, err := r.list(&controlpb.ListSubjectsRequest{Name: r.subject, Version: r.version, Deleted: r.version != schema.Latest}, nil)
	if err != nil {
		return nil, err
	}
	got, err := r.find(&controlpb.FindSchemaRequest{Id: named.GetBundle().GetSchema().GetId(), Uses: true}, fresh)
	if err != nil {
		return nil, err
	}
	var ids []int32
	for _, v := range r.versions(got.GetReferrers()) {
		ids = append(ids, r.idOf(v))
	}
	slices.Sort(ids)
	return page(r, slices.Compact(ids))
}

// deleteVersions deletes the version that the path names, or else all.
func (r *request) deleteVersions() (any, error) {
	got, err := r.change(acl.Delete, &controlpb.ChangeSubjectRequest{
		Change: &controlpb.ChangeSubjectRequest_DeleteVersion{DeleteVersion: r.version}, Permanent: r.flag("permanent"),
	})
	if err != nil {
		return nil, err
	}
	r.cache.removeIf(func(e *entry) bool { return e.subject == r.subject })
	if r.version != 0 && len(got.GetDeleted()) == 1 {
		return got.GetDeleted()[0], nil
	}
	return append([]int32{}, got.GetDeleted()...), nil
}

// change changes the request's subject, if the ACLs allow an operation.
func (r *request) change(op acl.Operation, q *controlpb.ChangeSubjectRequest) (*controlpb.ChangeSubjectResponse, error) {
	if err := r.mayChange(op); err != nil {
		return nil, err
	}
	defer r.cache.wrote() // also if the answer is lost
	q.Asker, q.Subject = r.asker(), r.subject
	return uncached(r, "change", r.Control.ChangeSubject, q)
}
