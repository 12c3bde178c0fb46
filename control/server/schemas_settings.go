package server

import (
	"context"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// AlterTopicSchemas changes a topic's contract or outside registry.
func (s *schemasService) AlterTopicSchemas(ctx context.Context, r *controlpb.AlterTopicSchemasRequest) (answer *controlpb.AlterTopicSchemasResponse, err error) {
	answer = &controlpb.AlterTopicSchemasResponse{}
	answer.Refusal, err = s.serve(ctx, nil, func(c schemaCall) (err error) {
		if !c.rights.Admin && len(c.rights.Own) == 0 {
			return errNoRight(c.rights, "admin, or own for the share")
		}
		var command *controlpb.SchemasCommand
		if failed := s.turn(ctx, true, func(st *control.State) { command, err = c.alteration(st, r) }); failed != nil {
			return failed
		}
		switch {
		case err != nil:
		case r.GetCheckOnly():
			_, err = c.check(ctx, command)
		default:
			err = c.execute(ctx, command)
		}
		return err
	})
	return answer, err
}

// alteration makes the checks that need a person's rights or the leader's memory.
func (c schemaCall) alteration(st *control.State, r *controlpb.AlterTopicSchemasRequest) (*controlpb.SchemasCommand, error) {
	t, err := st.SchemasFor(c.who, "", func(int) {}).Topic(r.GetTopic())
	if err != nil {
		return nil, err
	}
	if !c.rights.Decides(t.Share) {
		return nil, errNoRight(c.rights, "admin, or own for the share")
	}
	has := st.Registry().Of(t.ID)
	logged := proto.CloneOf(r)
	// Only at one of its topics, or an admin who picks a name that is taken would move that registry unawares.
	takesOver := c.rights.Admin && r.GetRegistryGroup() != "" && (r.Registry == nil || r.GetRegistry() == has.GetRegistry())
	logged.Topic, logged.RegistryGroup, logged.TakeOver = "", "", takesOver
	if r.Registry == nil && r.GetRegistryGroup() != "" {
		if logged.Registry = new(has.GetRegistry()); has.GetRegistry() == "" {
			return nil, schema.Errorf(schema.Unprocessable, "topic %s has no outside registry for a group to copy from: name one with --registry", t.Name)
		}
	}
	if name := logged.GetRegistry(); name != "" {
		if logged.RegistryGroup, err = c.copyingGroup(st, t, name, r.GetRegistryGroup()); err != nil {
			return nil, err
		}
		// Otherwise an owner could make another account's agents copy from that account's registry.
		if (name != has.GetRegistry() || logged.GetRegistryGroup() != has.GetRegistryGroup()) && !c.rights.ActsFor(logged.GetRegistryGroup()) {
			return nil, errNoRight(c.rights, fmt.Sprintf("admin, or member %.80s", logged.GetRegistryGroup()))
		}
	}
	return &controlpb.SchemasCommand{TopicId: t.ID[:], Op: &controlpb.SchemasCommand_Alter{Alter: logged}}, nil
}

// copyingGroup returns the group that is to copy a topic's schemas from a registry: the named one, or else the obvious one.
func (c schemaCall) copyingGroup(st *control.State, t *topic.Topic, registry, named string) (string, error) {
	if err := schema.CheckRegistry(registry); err != nil || named != "" {
		return named, err
	}
	if group, _ := st.Registry().GroupOf(registry); group != "" && (st.MayProduce(group, t) || st.Registry().Of(t.ID).GetRegistry() == registry) {
		return group, nil
	}
	writers := base.Those(st.AgentGroupNames(), func(group string) bool { return st.MayProduce(group, t) })
	if len(writers) > 1 {
		writers = base.Those(writers, func(group string) bool { return c.registries.reached(group, registry, c.now()) })
	}
	if len(writers) != 1 {
		return "", schema.Errorf(schema.Unprocessable, "which group's agents reach the registry %s? Name it with --registry-group. It needs a grant to write %s", registry, t.Name)
	}
	return writers[0], nil
}
