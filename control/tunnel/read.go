package tunnel

import (
	"context"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/paced"
)

// read is View for requests that can visit many entries of the state; see paced.Read. f must not call visited while it iterates over a
// part of the state, except with the iterators of State.
func (t *Tunnel) read(ctx context.Context, f func(s *control.State, visited func(entries int))) error {
	// The check that this node leads waits for other nodes, so it doesn't count among the reads of the caller's group.
	if err := t.backend.View(ctx, func(*control.State) {}); err != nil {
		return err
	}
	return paced.ReadFor(ctx, &t.readers, t.backend.Peek, f)
}
