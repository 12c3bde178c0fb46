package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Some commands accept names of things that do not exist yet, such as a grant for a group without agents. If such a name looks like a
// typo, they print a note on standard error.

// Note prints a note on standard error.
func (o *Operator) Note(format string, args ...any) {
	fmt.Fprintf(o.Err, "note: "+format+"\n", args...)
}

// Sight says whether the lists that the caller gets are complete.
type Sight bool

const (
	SeesAll  Sight = true
	SeesSome Sight = false
)

// Sight asks the control plane. An older one hides nothing. After another error it returns SeesSome, whose words are true for everybody.
func (o *Operator) Sight(ctx context.Context) Sight {
	if o.Sees == nil {
		rights, err := o.Client.Rights(ctx)
		o.Sees = new(Sight(rights.SeesAll() || rights.Open || errors.Is(err, client.ErrOlder)))
	}
	return *o.Sees
}

// Limit follows the statement that something does not exist.
func (s Sight) Limit() string {
	if s == SeesAll {
		return ""
	}
	return " that you may see"
}

// Missing reports that something does not exist, and suggests a similar name. Who sees only some groups gets none for a group: the name may be
// right, and the similar one another account's.
func (s Sight) Missing(what, name string, known []string) string {
	text := fmt.Sprintf("no %s %s%s", what, name, s.Limit())
	if near := s.nearest(what, name, known); near != "" {
		text += fmt.Sprintf("; did you mean %s?", printable.Line(near))
	}
	return text
}

func (s Sight) nearest(what, name string, known []string) string {
	if s == SeesSome && what == "group" {
		return ""
	}
	return units.Nearest(name, known)
}

// NoteMissing prints a note if a name is not known.
func (o *Operator) NoteMissing(ctx context.Context, what, name string, known []string) {
	if name != "" && !slices.Contains(known, name) {
		o.Note("%s", o.Sight(ctx).Missing(what, name, known))
	}
}

// NoteNear prints a note if a name is new and similar to a known one.
func (o *Operator) NoteNear(ctx context.Context, what, name string, known []string) {
	if name != "" && !slices.Contains(known, name) && units.Nearest(name, known) != "" {
		o.NoteMissing(ctx, what, name, known)
	}
}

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

// MostNotes limits the notes of one command: a file may name thousands of things.
const MostNotes = 20

// NoteAll prints the first few of many notes. It builds the text of only those, because searching for a similar name is slow.
func (o *Operator) NoteAll(notes []func() string) {
	for _, text := range notes[:min(len(notes), MostNotes)] {
		o.Note("%s", text())
	}
	if more := len(notes) - MostNotes; more > 0 {
		o.Note("and %d more like these", more)
	}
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
