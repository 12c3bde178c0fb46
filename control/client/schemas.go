package client

import (
	"context"
	"fmt"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// The calls of the schema registry put the client's session into a copy of their request. The error of a refusal is a *schema.Error, and
// comes with the answer.

// FindSchema reads a schema by its id or GUID.
func (c *Client) FindSchema(ctx context.Context, r *controlpb.FindSchemaRequest) (*controlpb.FindSchemaResponse, error) {
	r = proto.CloneOf(r)
	return callSchemas(ctx, c, "FindSchema", alwaysInAnySession, controlpb.SchemasServiceClient.FindSchema, r, sessionIn(&r.Asker))
}

// ListSubjects reads one subject, or all pages of them.
func (c *Client) ListSubjects(ctx context.Context, r *controlpb.ListSubjectsRequest) (*controlpb.ListSubjectsResponse, error) {
	r = proto.CloneOf(r)
	var all []*controlpb.Subject
	for {
		got, err := callSchemas(ctx, c, "ListSubjects", alwaysInAnySession, controlpb.SchemasServiceClient.ListSubjects, r, sessionIn(&r.Asker))
		if err != nil {
			return got, err
		}
		all = append(all, got.GetSubjects()...)
		if r.After = got.GetNext(); r.GetAfter() != "" {
			continue
		}
		if r.GetName() != "" && len(all) != 1 {
			return nil, fmt.Errorf("read subject %q: %w: %d answers", r.GetName(), ErrInternal, len(all))
		}
		got.Subjects = all
		return got, nil
	}
}

// SubmitSchema registers a schema in a subject, looks it up, or checks it.
func (c *Client) SubmitSchema(ctx context.Context, r *controlpb.SubmitSchemaRequest) (*controlpb.SubmitSchemaResponse, error) {
	r = proto.CloneOf(r)
	again := alwaysInAnySession
	if r.GetAction() == controlpb.SchemaAction_SCHEMA_ACTION_REGISTER {
		again = onceATermInAnySession
	}
	return callSchemas(ctx, c, "SubmitSchema", again, controlpb.SchemasServiceClient.SubmitSchema, r, sessionIn(&r.Asker))
}

// ChangeSubject sets a compatibility level or a mode, or deletes versions.
func (c *Client) ChangeSubject(ctx context.Context, r *controlpb.ChangeSubjectRequest) (*controlpb.ChangeSubjectResponse, error) {
	r = proto.CloneOf(r)
	again := onceATermInAnySession
	if r.GetDeleteVersion() == schema.Latest { // a second copy would delete another version
		again = onlyIfRefused
	}
	return callSchemas(ctx, c, "ChangeSubject", again, controlpb.SchemasServiceClient.ChangeSubject, r, sessionIn(&r.Asker))
}

// ListTopicSchemas describes one topic, or all that have schemas or settings for them.
func (c *Client) ListTopicSchemas(ctx context.Context, r *controlpb.ListTopicSchemasRequest) ([]*controlpb.TopicSchemas, error) {
	r = proto.CloneOf(r)
	var all []*controlpb.TopicSchemas
	for {
		got, err := callSchemas(ctx, c, "ListTopicSchemas", alwaysInAnySession, controlpb.SchemasServiceClient.ListTopicSchemas, r, sessionIn(&r.Asker))
		if err != nil {
			return nil, err
		}
		all = append(all, got.GetTopics()...)
		if r.After = got.GetNext(); r.GetAfter() != "" {
			continue
		}
		if r.GetTopic() != "" && len(all) != 1 {
			return nil, fmt.Errorf("read the schemas of topic %q: %w: %d answers", r.GetTopic(), ErrInternal, len(all))
		}
		return all, nil
	}
}

// AlterTopicSchemas changes a topic's contract or outside registry. It needs admin, or own for the topic's share.
func (c *Client) AlterTopicSchemas(ctx context.Context, r *controlpb.AlterTopicSchemasRequest) error {
	_, err := callSchemas(ctx, c, "AlterTopicSchemas", onceATerm, controlpb.SchemasServiceClient.AlterTopicSchemas, r, new(uint64))
	return err
}

// CopySchema gives a topic a schema of its outside registry.
func (c *Client) CopySchema(ctx context.Context, r *controlpb.CopySchemaRequest) error {
	r = proto.CloneOf(r)
	_, err := callSchemas(ctx, c, "CopySchema", onceATermInAnySession, controlpb.SchemasServiceClient.CopySchema, r, &r.Session)
	return err
}

// DeriveSchema gives a filtered mirror a derived schema, and returns its id.
func (c *Client) DeriveSchema(ctx context.Context, r *controlpb.DeriveSchemaRequest) (int32, error) {
	r = proto.CloneOf(r)
	got, err := callSchemas(ctx, c, "DeriveSchema", alwaysInAnySession, controlpb.SchemasServiceClient.DeriveSchema, r, &r.Session)
	return got.GetId(), err
}

// PollRegistries reports how the agent's outside registries are, and returns the topics for which it is to copy schemas.
func (c *Client) PollRegistries(ctx context.Context, r *controlpb.PollRegistriesRequest) ([]*controlpb.TopicSchemas, error) {
	r = proto.CloneOf(r)
	got, err := callSchemas(ctx, c, "PollRegistries", alwaysInAnySession, controlpb.SchemasServiceClient.PollRegistries, r, &r.Session)
	return got.GetTopics(), err
}

func sessionIn(asker **controlpb.SchemaAsker) *uint64 {
	if *asker == nil {
		*asker = &controlpb.SchemaAsker{}
	}
	return &(*asker).Session
}

type schemaAnswer interface {
	GetRefusal() *controlpb.SchemaRefusal
}

// callSchemas makes a call. session points into the request, because it may change between attempts.
func callSchemas[R any, A schemaAnswer](
	ctx context.Context, c *Client, name string, again retryPolicy,
	method func(controlpb.SchemasServiceClient, context.Context, R, ...grpc.CallOption) (A, error), request R, session *uint64,
) (got A, err error) {
	err = c.do(ctx, name, again, func(ctx context.Context, n node, trailer *metadata.MD) (err error) {
		*session = c.Session()
		got, err = method(controlpb.NewSchemasServiceClient(n.conn), ctx, request, grpc.Trailer(trailer))
		return err
	})
	if refusal := got.GetRefusal(); refusal != nil {
		err = &schema.Error{Code: schema.Code(refusal.GetCode()), Message: printable.Line(refusal.GetMessage())}
	}
	return got, err
}
