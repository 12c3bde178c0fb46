package cli

import (
	"context"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

// Sight says whether the lists that the caller gets are complete.
type Sight bool

const (
	SeesAll  Sight = true
	SeesSome Sight = false
)

// Sight asks the control plane. After an error, it returns SeesSome, whose words are true for everybody.
func (o *Operator) Sight(ctx context.Context) Sight {
	if o.Sees == nil {
		rights, err := o.Client.Rights(ctx)
		o.Sees = new(Sight(err == nil && (rights.SeesAll() || rights.Open)))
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

// Missing reports that something does not exist, and suggests a similar name. A caller who sees only some groups gets no suggestion for a
// group: the typed name may be right, and the similar name may be another account's.
func (s Sight) Missing(what, name string, known []string) string {
	text := fmt.Sprintf("no %s %s%s", what, name, s.Limit())
	if near := s.nearest(what, name, known); near != "" {
		text += fmt.Sprintf("; did you mean %s?", printable.Line(near))
	}
	return text
}

// Misspelt reports whether a name is new, and Missing would suggest another.
func (s Sight) Misspelt(what, name string, known []string) bool {
	return name != "" && !slices.Contains(known, name) && s.nearest(what, name, known) != ""
}

func (s Sight) nearest(what, name string, known []string) string {
	if s == SeesSome && what == "group" {
		return ""
	}
	return units.Nearest(name, known)
}
