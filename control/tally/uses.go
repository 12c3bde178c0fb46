package tally

import (
	"github.com/isthmusdata/isthmus/control/access"
)

// Uses returns which groups have produced to or fetched from which topics since the last Take.
func (t *Tally) Uses() []access.Use {
	t.mu.Lock()
	defer t.mu.Unlock()
	uses := make([]access.Use, 0, len(t.moved))
	for k := range t.moved {
		uses = append(uses, access.Use{Group: k.who.Group, Role: k.kind, Topic: k.topic})
	}
	return uses
}
