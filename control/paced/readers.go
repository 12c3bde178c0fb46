package paced

import (
	"context"
	"sync"

	"github.com/isthmusdata/isthmus/internal/fair"
)

// Readers limits how many reads of each agent group run at once. A writer waits for all that run, so without a limit a group could
// delay it indefinitely with many concurrent reads.
// The zero value is ready to use.
type Readers struct {
	once sync.Once
	gate *fair.Gate
}

// Most reads end in their first turn, and wait for the writer more than they work. So a group may start many reads, but
// continue only a few at a time.
const (
	firstTurns = 32
	laterTurns = 2
)

// Turn runs one turn of a read for the group of ctx: the first, or a later one. If ctx ends first, it returns the cause.
func (r *Readers) Turn(ctx context.Context, first bool, turn func()) error {
	r.once.Do(func() { r.gate = fair.NewGate(firstTurns) })
	size := firstTurns / laterTurns
	if first {
		size = 1
	}
	leave, err := r.gate.Enter(ctx, size)
	if err != nil {
		return err
	}
	defer leave()
	turn()
	return nil
}

// ReadFor is ReadAll for the group of ctx. It returns an error only if ctx ends before the read begins.
func ReadFor[S any](ctx context.Context, r *Readers, read func(func(S)), f func(s S, visited func(entries int))) error {
	lasting := context.WithoutCancel(ctx)
	return Read(
		func(some func(S)) error { return r.Turn(ctx, true, func() { read(some) }) },
		func(some func(S)) { _ = r.Turn(lasting, false, func() { read(some) }) }, // only the end of its context is an error
		f)
}
