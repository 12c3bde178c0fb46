package schemas

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// Subject names a list of versions.
type Subject struct {
	Group string // empty: it belongs to a topic
	Name  string // empty: the group's defaults
}

func (s Subject) String() string {
	switch {
	case s.Group == "":
		return s.Name
	case s.Name == "":
		return "defaults of group " + s.Group
	}
	return s.Name + " of group " + s.Group
}

// Asker says in a request whose subjects are meant.
func (s Subject) Asker() *controlpb.SchemaAsker { return &controlpb.SchemaAsker{Group: s.Group} }

// Topic says in a request to which topic the subject must belong. Otherwise a group's T-value could be taken for that of the topic T.
func (s Subject) Topic() *string {
	if s.Group != "" {
		return new("")
	}
	return nil
}

// Read returns the subject with all versions, also the deleted ones. It has none if it doesn't exist. A group's subject has
// the level in effect.
func (s Subject) Read(ctx context.Context, c *client.Client) (*controlpb.Subject, error) {
	got, err := c.ListSubjects(ctx, &controlpb.ListSubjectsRequest{Asker: s.Asker(), Name: s.Name})
	if err != nil {
		return nil, err
	}
	found := got.GetSubjects()[0]
	if s.Group != "" && len(found.GetVersions()) > 0 {
		found.Level = cmp.Or(found.GetLevel(), got.GetDefaultLevel())
	}
	return found, nil
}

// Schema returns a schema by its built-in id.
func (s Subject) Schema(ctx context.Context, c *client.Client, id int32) (*schemapb.Bundle, error) {
	got, err := c.FindSchema(ctx, &controlpb.FindSchemaRequest{Asker: s.Asker(), Id: id})
	if err != nil {
		return nil, fmt.Errorf("read schema %d: %w", id, err)
	}
	return got.GetBundle(), nil
}

// Add registers a schema. With a reason, it passes the level and the contract.
func (s Subject) Add(ctx context.Context, c *client.Client, b *schemapb.Bundle, breaking string) (*controlpb.SubmitSchemaResponse, error) {
	return c.SubmitSchema(ctx, &controlpb.SubmitSchemaRequest{
		Asker: s.Asker(), Action: controlpb.SchemaAction_SCHEMA_ACTION_REGISTER, Subject: s.Name, Topic: s.Topic(), Bundle: b, Breaking: breaking,
	})
}

// SetLevel sets the compatibility level. Empty is the default.
func (s Subject) SetLevel(ctx context.Context, c *client.Client, level string) error {
	_, err := c.ChangeSubject(ctx, &controlpb.ChangeSubjectRequest{
		Asker: s.Asker(), Subject: s.Name, Topic: s.Topic(), Change: &controlpb.ChangeSubjectRequest_Level{Level: level},
	})
	return err
}

// DefaultLevel is what people write for a subject without a level of its own.
const DefaultLevel = "default"

// ParseLevel reads a level for SetLevel.
func ParseLevel(text string) (string, error) {
	if strings.EqualFold(strings.TrimSpace(text), DefaultLevel) {
		return "", nil
	}
	level, err := schema.ParseLevel(text)
	if err != nil {
		return "", fmt.Errorf("%w or %s", err, DefaultLevel)
	}
	return string(level), nil
}

// Live returns the versions that are not deleted.
func Live(s *controlpb.Subject) []*controlpb.SubjectVersion {
	return slices.DeleteFunc(slices.Clone(s.GetVersions()), (*controlpb.SubjectVersion).GetDeleted)
}

// OfGroup returns a group's own subjects by name, and its default level.
func OfGroup(ctx context.Context, c *client.Client, group string) (own []*controlpb.Subject, level string, err error) {
	got, err := c.ListSubjects(ctx, &controlpb.ListSubjectsRequest{Asker: Subject{Group: group}.Asker()})
	own = slices.DeleteFunc(got.GetSubjects(), func(s *controlpb.Subject) bool { return s.GetSight().GetTopic() != "" })
	slices.SortFunc(own, func(a, b *controlpb.Subject) int { return cmp.Compare(a.GetName(), b.GetName()) })
	return own, got.GetDefaultLevel(), err
}
