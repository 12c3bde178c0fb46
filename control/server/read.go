package server

import (
	"context"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/paced"
)

// read is Peek for calls that can visit many entries of the state; see paced.Read. f must not call visited while it iterates over a
// part of the state, except with the iterators of State.
func (s *service) read(f func(st *control.State, visited func(entries int))) {
	paced.ReadAll(s.node.Peek, f)
}

// readFor is read for a call that agents may make. It waits while their group has too many reads in progress.
func (s *service) readFor(ctx context.Context, f func(st *control.State, visited func(entries int))) error {
	return paced.ReadFor(ctx, &s.readers, s.node.Peek, f)
}

// turn runs one part of a read that the caller splits up itself. It waits like readFor.
func (s *service) turn(ctx context.Context, first bool, read func(*control.State)) error {
	return s.readers.Turn(ctx, first, func() { s.node.Peek(read) })
}
