package registryapi

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/fair"
	"github.com/isthmusdata/isthmus/internal/schema"
)

// maxListBytes limits the schemas in one answer.
const maxListBytes = 8 << 20

// find reads a schema that the client may see.
func (r *request) find(q *controlpb.FindSchemaRequest, maxAge time.Duration) (*controlpb.FindSchemaResponse, error) {
	got, err := ask(r, question[*controlpb.FindSchemaRequest, *controlpb.FindSchemaResponse]{
		call: r.Control.FindSchema, message: q, maxAge: maxAge,
		useful: func(a *controlpb.FindSchemaResponse) bool { return r.seesAny(a.GetSights()) },
	})
	code := schema.CodeOf(err)
	if err != nil && code != schema.NoSchema && len(got.GetSights()) == 0 {
		return nil, err
	}
	switch seen := r.mayFind(got.GetSights()); {
	case seen && err == nil:
		return got, nil
	case seen && code == schema.NotYet, r.seesAny(got.GetWaiting()): // the latter if only hidden topics have it so far
		return nil, schema.Errorf(schema.NotYet, "schema %v has not been copied from its registry yet: try again", schema.NewTag(q.GetId(), q.GetGuid()))
	}
	if q.GetRegistry() != "" { // the control plane names other paths only for an id that is missing here, which would betray a hidden one
		return r.find(&controlpb.FindSchemaRequest{Id: q.GetId(), Guid: q.GetGuid()}, maxAge)
	}
	paths := map[string]bool{}
	for topic, registry := range got.GetElsewhere() {
		if r.sees(topic) && registry != r.registry {
			paths["/registries/"+registry] = true
		}
	}
	if len(paths) == 0 {
		return nil, schema.NotFound()
	}
	return nil, schema.Errorf(schema.NoSchema, "%v. An outside registry has this id: end the registry's URL with %s", schema.NotFound(),
		strings.Join(slices.Sorted(maps.Keys(paths)), " or "))
}

// named reads the schema that the path names.
func (r *request) named(uses bool) (*controlpb.FindSchemaResponse, error) {
	q := &controlpb.FindSchemaRequest{Id: r.id, Guid: r.guid, Uses: uses}
	if r.id < schema.FirstID { // also for a GUID
		q.Registry = r.registry
	}
	if uses { // franz-go looks here for the version that it has just registered, perhaps at another agent
		return r.find(q, 0)
	}
	return r.find(q, fresh)
}

func (r *request) schemaByID() (any, error) {
	got, err := r.named(false)
	if err != nil {
		return nil, err
	}
	d, err := r.document(got.GetBundle(), version{})
	d.GUID = cmp.Or(guidText(r.guid), d.GUID) // an outside GUID differs from the built-in one
	return d, err
}

func (r *request) subjectsOfSchema() (any, error) {
	got, err := r.named(true)
	if err != nil {
		return nil, err
	}
	return page(r, subjectNames(r.versions(got.GetSubjects())))
}

func (r *request) versionsOfSchema() (any, error) {
	got, err := r.named(true)
	if err != nil {
		return nil, err
	}
	var all []document
	for _, v := range r.versions(got.GetSubjects()) {
		all = append(all, document{Subject: v.subject.GetName(), Version: v.GetVersion()})
	}
	return page(r, all)
}

func (r *request) idsOfSchema() (any, error) {
	got, err := r.named(true)
	if err != nil {
		return nil, err
	}
	id := got.GetBundle().GetSchema().GetId()
	for _, v := range r.versions(got.GetSubjects()) {
		id = min(id, r.idOf(v)) // outside ids are lower
	}
	return []object{{"context": ".", "id": id}}, nil
}

func (r *request) listSchemas() (any, error) {
	subjects, err := r.allSubjects()
	if err != nil {
		return nil, err
	}
	versions := r.versions(subjects)
	if r.flag("latestOnly") {
		slices.Reverse(versions)
		versions = slices.CompactFunc(versions, func(a, b version) bool { return a.subject == b.subject })
		slices.Reverse(versions)
	}
	if versions, err = page(r, versions); err != nil {
		return nil, err
	}
	leave, err := r.turns.Enter(fair.With(r.ctx, "list"), 1)
	if err != nil {
		return nil, errBusy
	}
	defer leave()
	all := make([]document, len(versions))
	var size atomic.Int64
	reading, ctx := errgroup.WithContext(r.ctx)
	reading.SetLimit(callsAtOnce / 2)
	for i, v := range versions {
		r := *r
		r.ctx = ctx
		reading.Go(func() error {
			if err := ctx.Err(); err != nil {
				return err
			}
			got, err := r.find(&controlpb.FindSchemaRequest{Id: v.GetId()}, time.Hour) // the list has just shown that it is still there
			if schema.CodeOf(err) == schema.NoSchema {
				return nil // deleted since
			} else if err != nil {
				return err
			}
			d, err := r.document(got.GetBundle(), v)
			if all[i] = d; size.Add(int64(len(d.Schema)+len(d.Metadata)+len(d.RuleSet)+partBytes*(1+len(d.References)))) > maxListBytes {
				return schema.Errorf(schema.Unprocessable, "these schemas have more than %d MiB: ask for fewer, with offset and limit", maxListBytes>>20)
			}
			return err
		})
	}
	err = reading.Wait()
	return slices.DeleteFunc(all, func(d document) bool { return d.ID == 0 }), err
}
