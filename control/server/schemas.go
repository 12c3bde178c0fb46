package server

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/registry"
	"github.com/isthmusdata/isthmus/control/internal/schemacheck"
	"github.com/isthmusdata/isthmus/internal/fair"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
	"github.com/isthmusdata/isthmus/internal/schema/formats/shape"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// schemasService serves controlpb.SchemasService.
type schemasService struct {
	controlpb.UnimplementedSchemasServiceServer
	*service
}

// schemaCall is a call of the registry whose caller is known.
type schemaCall struct {
	*service
	who    access.Caller
	rights access.Rights
	group  string // whose own subjects are meant
	by     *controlpb.Author
}

// serve runs a call for its caller. It returns the registry's refusal, which belongs into the answer, or else the call's error.
func (s *schemasService) serve(ctx context.Context, asker *controlpb.SchemaAsker, run func(schemaCall) error) (*controlpb.SchemaRefusal, error) {
	who, err := s.authorizeCall(ctx, access.Call{Kind: access.CallTopics}, asker.GetSession())
	if err != nil {
		return nil, err
	}
	c := schemaCall{service: s.service, who: who, group: who.Group}
	s.node.Peek(func(st *control.State) { c.rights, c.by = st.Rights(who), st.Author(who, asker.GetUser()) })
	if group := asker.GetGroup(); group != "" && group != who.Group {
		if c.group = group; who.Group != "" || !base.ValidName(group) || !c.rights.SeesGroup(group) {
			return nil, errNoRight(c.rights, fmt.Sprintf("admin, view, or member %.80s", group))
		}
	}
	err = run(c)
	if refusal, ok := errors.AsType[*schema.Error](err); ok {
		return &controlpb.SchemaRefusal{Code: int32(refusal.Code), Message: strings.ToValidUTF8(refusal.Message, "")}, nil
	}
	return nil, err
}

// view reads the registry as the caller sees it.
func (c schemaCall) view(ctx context.Context, read func(registry.View) error) (err error) {
	if failed := c.readFor(ctx, func(st *control.State, visited func(int)) { err = read(st.SchemasFor(c.who, c.group, visited)) }); failed != nil {
		return failed
	}
	return err
}

// A group, or the people of a binding, may change schemas this often a second, and at once. Every schemaChangeBytes count as one more.
const schemaChanges, schemaBurst, schemaChangeBytes = 50, 5000, 16 << 10

// check returns the refusal that a command would get, and whether it would change anything.
func (c schemaCall) check(ctx context.Context, command *controlpb.SchemasCommand) (changes bool, err error) {
	command.Group, command.Session = c.group, c.who.Session
	err = c.view(ctx, func(v registry.View) error {
		execute, err := v.Prepare(command, c.by)
		changes = execute != nil
		return err
	})
	return changes, err
}

// execute writes a command to the log, unless it would be refused or change nothing.
func (c schemaCall) execute(ctx context.Context, command *controlpb.SchemasCommand) error {
	if changes, err := c.check(ctx, command); !changes {
		return err
	}
	now, queue := time.Now(), queueOf(c.who)
	if queue != "" && !c.loginRates.get(now, "schemas of "+queue, schemaChanges, schemaBurst).AllowN(now, 1+proto.Size(command)/schemaChangeBytes) {
		return schema.Errorf(schema.TooOften, "more than %d changes of schemas a second: try again later", schemaChanges)
	}
	return c.proposeSchemas(ctx, command, c.by)
}

func (s *service) proposeSchemas(ctx context.Context, command *controlpb.SchemasCommand, by *controlpb.Author) error {
	results, err := s.node.Propose(ctx, &controlpb.Command{By: by, Op: &controlpb.Command_Schemas{Schemas: command}})
	switch {
	case err != nil:
		return fmt.Errorf("change schemas: %w", err)
	case results[0].Code != 0:
		return &schema.Error{Code: schema.Code(results[0].Number), Message: results[0].Reason}
	}
	return nil
}

// FindSchema reads a schema by its id or GUID.
func (s *schemasService) FindSchema(ctx context.Context, r *controlpb.FindSchemaRequest) (answer *controlpb.FindSchemaResponse, _ error) {
	refusal, err := s.serve(ctx, r.GetAsker(), func(c schemaCall) error {
		return c.view(ctx, func(v registry.View) (err error) { answer, err = v.Find(r); return err })
	})
	if err != nil {
		return nil, err
	}
	answer.Refusal = refusal
	return answer, nil
}

// ListSubjects reads one subject, or a page of them.
func (s *schemasService) ListSubjects(ctx context.Context, r *controlpb.ListSubjectsRequest) (answer *controlpb.ListSubjectsResponse, _ error) {
	refusal, err := s.serve(ctx, r.GetAsker(), func(c schemaCall) error {
		return c.view(ctx, func(v registry.View) (err error) { answer, err = v.Subjects(r); return err })
	})
	if err != nil {
		return nil, err
	}
	answer.Refusal = refusal
	return answer, nil
}

// submitTries is how often a schema is judged if its subject keeps changing meanwhile.
const submitTries = 4

// SubmitSchema registers a schema, looks it up, or checks it.
func (s *schemasService) SubmitSchema(ctx context.Context, r *controlpb.SubmitSchemaRequest) (answer *controlpb.SubmitSchemaResponse, err error) {
	answer = &controlpb.SubmitSchemaResponse{}
	answer.Refusal, err = s.serve(ctx, r.GetAsker(), func(c schemaCall) error {
		if r.GetAction() < controlpb.SchemaAction_SCHEMA_ACTION_REGISTER || r.GetAction() > controlpb.SchemaAction_SCHEMA_ACTION_CHECK {
			return fmt.Errorf("%w: the action %d is unknown", errInvalid, r.GetAction())
		}
		if n := len(r.GetBreaking()); n > schemacheck.MaxReasonBytes {
			return schema.Errorf(schema.Unprocessable, "the reason has %d bytes: the limit is %d", n, schemacheck.MaxReasonBytes)
		}
		if err := schemacheck.CheckSize(r.GetBundle()); err != nil {
			return err
		}
		leave, err := c.parsers.subjects.Enter(fair.With(ctx, queueOf(c.who)+"/"+c.group+"/"+r.GetSubject()), 1)
		if err != nil {
			return err
		}
		defer leave()
		for range submitTries {
			if err = c.submit(ctx, r, answer); schema.CodeOf(err) != schema.NotYet {
				break
			}
		}
		return err
	})
	return answer, err
}

func (c schemaCall) judge(ctx context.Context, r *controlpb.SubmitSchemaRequest, step schemacheck.Step) (schemacheck.Verdict, error) {
	var facts *registry.Submission
	if err := c.view(ctx, func(v registry.View) (err error) { facts, err = v.Submission(r); return err }); err != nil {
		return schemacheck.Verdict{}, err
	}
	if r.GetShared() && r.GetAction() == controlpb.SchemaAction_SCHEMA_ACTION_LOOK_UP {
		facts.Shared = func(normal []byte) (found []registry.Version, _ error) {
			err := c.view(ctx, func(v registry.View) error { found = v.Shared(r, normal); return nil })
			return found, err
		}
	}
	return schemacheck.Judge(r, facts, c.who.Group == "", step, c.parsers.cache.For(c.pool()))
}

// submit ends the caller's turn before it waits for the log, so that one write can take the versions of many subjects. The rate of changes
// limits the bytes that wait.
func (c schemaCall) submit(ctx context.Context, r *controlpb.SubmitSchemaRequest, answer *controlpb.SubmitSchemaResponse) error {
	var verdict schemacheck.Verdict
	err := c.parsing(ctx, func(step schemacheck.Step) (err error) { verdict, err = c.judge(ctx, r, step); return err })
	if answer.Conflicts, answer.Breaks = verdict.Conflicts, verdict.Breaks; err != nil {
		return err
	}
	if verdict.Command != nil {
		if err := c.execute(ctx, verdict.Command); err != nil {
			return err
		}
		answer.Added, r = true, &controlpb.SubmitSchemaRequest{Subject: r.GetSubject()}
	}
	return c.view(ctx, func(v registry.View) error { return v.Submitted(r, verdict.GUID, answer) })
}

// ChangeSubject sets a compatibility level or a mode, or deletes versions.
func (s *schemasService) ChangeSubject(ctx context.Context, r *controlpb.ChangeSubjectRequest) (answer *controlpb.ChangeSubjectResponse, err error) {
	answer = &controlpb.ChangeSubjectResponse{}
	answer.Refusal, err = s.serve(ctx, r.GetAsker(), func(c schemaCall) error {
		var command *controlpb.SchemasCommand
		var deleted []int32
		if err := c.view(ctx, func(v registry.View) (err error) { command, deleted, err = v.SubjectCommand(r); return err }); err != nil {
			return err
		}
		if err := c.execute(ctx, command); err != nil {
			return err
		}
		answer.Deleted = deleted
		return nil
	})
	return answer, err
}

// ListTopicSchemas describes one topic, or a page of them.
func (s *schemasService) ListTopicSchemas(ctx context.Context, r *controlpb.ListTopicSchemasRequest) (answer *controlpb.ListTopicSchemasResponse, err error) {
	answer = &controlpb.ListTopicSchemasResponse{}
	answer.Refusal, err = s.serve(ctx, r.GetAsker(), func(c schemaCall) error {
		var page []registry.Described
		var more bool
		now, size := s.node.Now(), 0
		if err := c.view(ctx, func(v registry.View) (err error) { page, more, err = v.Topics(r, now); return err }); err != nil {
			return err
		}
		for _, x := range page {
			if size > registry.PageBytes {
				return nil
			}
			if group := x.GetRegistryGroup(); group != "" {
				x.RegistryFault = s.registries.fault(group, x.GetRegistry(), s.now())
			}
			if r.GetFields() && x.LatestText != nil {
				if err := c.addFields(ctx, x); err != nil {
					return err
				}
				size += proto.Size(x.LatestText.Bundle()) + proto.Size(x.TopicSchemas)
			}
			answer.Topics, answer.Next = append(answer.Topics, x.TopicSchemas), x.GetTopic()
		}
		if !more {
			answer.Next = ""
		}
		return nil
	})
	return answer, err
}

func (c schemaCall) addFields(ctx context.Context, x registry.Described) error {
	return c.parsing(ctx, func(step schemacheck.Step) error {
		return step(func() error {
			x.Record, x.Type = x.LatestText.Stored.GetRecord(), x.LatestText.Stored.GetSchema().GetType()
			if parsed, err := formats.Parse(x.LatestText.Bundle()); err == nil {
				x.Fields = schemacheck.Fields(parsed, x.Filters)
			} else { // a refusal would let one account's topic stop everybody's list
				x.Fields = []*schemapb.Field{{Path: shape.More, Doc: "The fields can't be listed: " + err.Error()}}
			}
			return nil
		})
	})
}
