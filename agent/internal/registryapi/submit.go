package registryapi

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// submission reads the schema in the body. It may refer only to what the client sees.
func (r *request) submission(action controlpb.SchemaAction) (*controlpb.SubmitSchemaRequest, error) {
	var body struct {
		document
		References [schema.MaxReferences + 1]*reference `json:"references"` // an array, so that further ones take no memory
	}
	if err := r.decode(&body); err != nil {
		return nil, err
	}
	s := &schemapb.Schema{
		Type: cmp.Or(strings.ToUpper(strings.TrimSpace(body.Type)), schema.Avro), Text: body.Schema, Metadata: compact(body.Metadata), RuleSet: compact(body.RuleSet),
	}
	switch {
	case strings.TrimSpace(s.GetText()) == "":
		return nil, schema.Errorf(schema.InvalidSchema, `the schema is empty: send {"schema": "ITS TEXT"}`)
	case s.GetType() != schema.Avro && s.GetType() != schema.Protobuf && s.GetType() != schema.JSON:
		return nil, schema.Errorf(schema.InvalidSchema, "%.80q is no schemaType: use AVRO, PROTOBUF or JSON", body.Type)
	case len(s.GetText())+len(s.GetMetadata())+len(s.GetRuleSet()) > schema.MaxBytes:
		return nil, schema.Errorf(schema.TooLarge, "the schema has more than %d MiB", schema.MaxBytes>>20)
	case body.References[schema.MaxReferences] != nil:
		return nil, schema.Errorf(schema.InvalidSchema, "the schema has more than %d references", schema.MaxReferences)
	case action == controlpb.SchemaAction_SCHEMA_ACTION_REGISTER && (body.ID > 0 || body.Version > 0):
		return nil, schema.Errorf(schema.NotPermitted, "leave out id and version: %s", noImport)
	}
	for _, to := range body.References {
		if to == nil {
			continue
		}
		subject := strings.TrimPrefix(to.Subject, defaultContext)
		if subject == "" || max(len(subject), len(to.Name)) > schema.MaxNameBytes {
			return nil, schema.Errorf(schema.InvalidSchema, "the reference %.80q needs a name and a subject of 1 to %d bytes", to.Name, schema.MaxNameBytes)
		}
		subject, to.Version = byID(subject, to.Version)
		if err := r.mayRead(subject); schema.CodeOf(err) == schema.NoSubject {
			return nil, schema.ReferenceNotFound(to.Name, subject, to.Version)
		} else if err != nil {
			return nil, err
		}
		s.References = append(s.References, &schemapb.Reference{Name: to.Name, Subject: subject, Version: to.Version})
	}
	return &controlpb.SubmitSchemaRequest{Action: action, Subject: r.subject, Bundle: &schemapb.Bundle{Schema: s}, Normalize: r.flag("normalize"), Version: r.version}, nil
}

// byID resolves the version that a lookup gives an import whose subject is hidden. That version is the schema's id.
func byID(subject string, version int32) (string, int32) {
	if version >= schema.FirstID {
		return schema.IDSubject(version), 1
	}
	return subject, version
}

// compact returns a part of a body without spaces, or "" if it is absent or empty.
func compact(part json.RawMessage) string {
	var b bytes.Buffer
	if json.Compact(&b, part) != nil || b.String() == "null" || b.String() == "{}" {
		return ""
	}
	return b.String()
}

// submit registers or looks up. It uses the cache only without the control plane: another agent may just have deleted the version.
func (r *request) submit(q *controlpb.SubmitSchemaRequest) (*controlpb.SubmitSchemaResponse, error) {
	api, asker := r.API, r.asker()
	return ask(r, question[*controlpb.SubmitSchemaRequest, *controlpb.SubmitSchemaResponse]{
		message: q, subject: r.subject,
		call: func(ctx context.Context, q *controlpb.SubmitSchemaRequest) (*controlpb.SubmitSchemaResponse, error) {
			q = proto.CloneOf(q)
			q.Asker = asker // only here, so that users share the answer
			got, err := api.Control.SubmitSchema(ctx, q)
			if got.GetAdded() {
				api.cache.wrote()
			}
			return got, err
		},
	})
}

func (r *request) register() (any, error) {
	q, err := r.submission(controlpb.SchemaAction_SCHEMA_ACTION_REGISTER)
	if err != nil {
		return nil, err
	}
	got, err := r.findOrAdd(q)
	v := onlyVersion(got.GetSubject())
	// Without a text, clients keep their own. Python's couldn't read Protobuf's source.
	return document{ID: r.idOf(v), Version: v.GetVersion(), GUID: guidText(got.GetBundle().GetSchema().GetGuid())}, err
}

// findOrAdd lets a client that may not write register what is already there, as serializers do by default.
func (r *request) findOrAdd(q *controlpb.SubmitSchemaRequest) (*controlpb.SubmitSchemaResponse, error) {
	if topic := topicOf(r.subject); !r.passes(acl.Write, topic) {
		var got *controlpb.SubmitSchemaResponse
		err := r.mayRead(r.subject)
		if err == nil {
			lookup := proto.CloneOf(q)
			lookup.Action = controlpb.SchemaAction_SCHEMA_ACTION_LOOK_UP
			got, err = r.submit(lookup)
		}
		if schema.CodeOf(err).Status() != http.StatusNotFound {
			return got, err
		}
	}
	if err := r.mayChange(acl.Write); err != nil {
		return nil, err
	}
	return r.submit(q)
}

func (r *request) lookUp() (any, error) {
	q, err := r.submission(controlpb.SchemaAction_SCHEMA_ACTION_LOOK_UP)
	if err != nil {
		return nil, err
	}
	if err := r.mayRead(r.subject); err != nil {
		return nil, err
	}
	q.Deleted, q.Shared = r.flag("deleted"), true
	got, err := r.submit(q)
	if got.GetShared() {
		if err = r.mayRead(schema.IDSubject(got.GetBundle().GetSchema().GetId())); schema.CodeOf(err) == schema.NoSubject {
			q = proto.CloneOf(q) // an earlier call may still read it
			q.Shared = false
			got, err = r.submit(q)
		}
	}
	if err != nil {
		return nil, err
	}
	return r.document(got.GetBundle(), onlyVersion(got.GetSubject()))
}

func (r *request) check() (any, error) {
	q, err := r.submission(controlpb.SchemaAction_SCHEMA_ACTION_CHECK)
	if err != nil {
		return nil, err
	}
	if err := r.mayRead(r.subject); err != nil {
		return nil, err
	}
	got, err := uncached(r, "check", r.Control.SubmitSchema, q)
	verdict := object{"is_compatible": len(got.GetConflicts()) == 0}
	if r.flag("verbose") {
		verdict["messages"] = append([]string{}, got.GetConflicts()...)
	}
	return verdict, err
}
