package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Groups returns all groups that a share, group, grant, binding or running agent names.
func (o *Operator) Groups(ctx context.Context, w client.AccessConfig) ([]string, error) {
	status, err := o.Client.Status(ctx)
	if err != nil {
		return nil, err
	}
	all := GroupsOf(w)
	for _, a := range status.Agents {
		all = append(all, a.Group)
	}
	return all, nil
}

// GroupsOf returns all groups that the access config names. A name may occur several times.
func GroupsOf(w client.AccessConfig) (all []string) {
	for _, g := range w.Groups {
		all = append(all, g.Name)
	}
	for _, b := range w.Bindings {
		all = append(all, b.Group)
	}
	for _, g := range w.Grants {
		all = append(all, g.Group)
	}
	for _, b := range w.Bindings {
		all = append(all, b.Member...)
	}
	for _, s := range w.Shares {
		for _, r := range s.Roles {
			all = append(all, r.Group)
		}
	}
	return slices.DeleteFunc(all, func(name string) bool { return name == "" })
}

// TopicFault adds the name of a similar topic to the error for an unknown one.
func (o *Operator) TopicFault(ctx context.Context, name string, err error) error {
	if !errors.Is(err, kerr.UnknownTopicOrPartition) {
		return err
	}
	names, more := o.TopicNames(ctx)
	if more != nil {
		return errors.Join(err, more)
	}
	return fmt.Errorf("%s (isthmus topic list shows all topics): %w", o.Sight(ctx).Missing("topic", name, names), CodeName{kerr.UnknownTopicOrPartition})
}

// TopicNames returns the names of the topics that the caller may see.
func (o *Operator) TopicNames(ctx context.Context) ([]string, error) {
	found, err := o.Client.Topics(ctx, topic.Query{All: true})
	if err != nil {
		return nil, err
	}
	names := make([]string, len(found))
	for i, f := range found {
		names[i] = f.Topic.Name
	}
	return names, nil
}

// FindNamed returns the object with a name, or an error that suggests a similar name. what is the command for such objects.
func FindNamed[T any](ctx context.Context, o *Operator, what, name string, all []T, nameOf func(T) string) (T, error) {
	var known []string
	for _, x := range all {
		if nameOf(x) == name {
			return x, nil
		}
		known = append(known, nameOf(x))
	}
	var none T
	sees := o.Sight(ctx)
	fault := fmt.Errorf("there is no %s %q%s", what, name, sees.Limit())
	if near := sees.nearest(what, name, known); near != "" {
		fault = fmt.Errorf("%w: did you mean %s?", fault, near)
	}
	return none, fmt.Errorf("%w (isthmus %s list shows all of them)", fault, what)
}
