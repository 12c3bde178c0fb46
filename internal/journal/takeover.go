package journal

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/sched"
)

// Takeover reads the journal of a leader that may still run, and makes sure that this leader answers nothing that the
// reader doesn't know.
type Takeover struct {
	Place Place
	// Fence takes the next turn, after which the leader stops when it checks the turns.
	Fence func(context.Context) error
	// Pause is how long it may take the leader to check them.
	Pause time.Duration
	// By says who closes the journal.
	By string
	// Begin gets the newest snapshot, or nil for an empty state. It may be called again: then everything received before must be discarded.
	Begin func(*About, io.ReadCloser) error
	// Apply gets the entries after it, in their order.
	Apply func(*Entry) error

	next uint64 // the first index that was not read
	sync bool   // the leader waited for the journal
	gap  bool   // a part was read that does not follow
}

// Run takes the next turn, waits until the leader must have noticed, reads the journal to its end and closes it. If
// complete is true, the journal has everything that was acknowledged.
//
// The order matters. A leader checks the turns only from time to time, and answers until then. What it answers while
// Run waits is in the journal, or at most as far behind as its Policy allows. Afterwards it can no longer write its
// journal.
func (t *Takeover) Run(ctx context.Context) (last uint64, complete bool, err error) {
	if err := t.Fence(ctx); err != nil {
		return 0, false, err
	}
	noticed := t.Place.Sched.Now() + t.Pause
	if err := t.readMost(ctx); err != nil {
		return 0, false, err
	}
	if t.Place.Sched.Wait(ctx, noticed) != sched.Late {
		return 0, false, context.Cause(ctx)
	}
	for closed := false; !closed; {
		if err := t.readNew(ctx); err != nil {
			return 0, false, err
		}
		next := t.next
		there, err := t.Place.Close(ctx, next, t.By)
		if err == nil && (there == nil || there.Closed != "") {
			err = t.readNew(ctx) // the leader may have deleted the part that was there
			closed = t.next == next
		}
		if err != nil {
			return 0, false, err
		}
	}
	stopped, err := t.Place.Stopped(ctx, t.next)
	return t.next - 1, stopped || t.sync, err
}

// readMost reads what is already stored. The leader may write a snapshot meanwhile and delete older parts.
func (t *Takeover) readMost(ctx context.Context) (err error) {
	for range 5 {
		if err = t.readAll(ctx); !errors.Is(err, objstore.ErrNotFound) {
			break
		}
	}
	return err
}

func (t *Takeover) readAll(ctx context.Context) error {
	have, err := t.Place.Contents(ctx)
	if err != nil {
		return err
	}
	t.next = 1
	if len(have.States) == 0 {
		err = t.Begin(nil, nil)
	} else {
		var about *About
		if about, err = t.Place.About(ctx, have.States[len(have.States)-1]); err == nil {
			t.next = about.Index + 1
			err = t.Begin(about, t.Place.State(ctx, about))
		}
	}
	if err != nil {
		return err
	}
	return t.Place.EachPart(ctx, have.After(t.next-1), t.apply)
}

// readNew reads the parts that were written since. If some are gone, a newer snapshot has replaced them, and it starts
// again from that snapshot.
func (t *Takeover) readNew(ctx context.Context) error {
	have, err := t.Place.Contents(ctx)
	if err != nil {
		return err
	}
	t.gap = false
	err = t.Place.EachPart(ctx, have.After(t.next-1), t.apply)
	replaced := len(have.States) > 0 && have.States[len(have.States)-1] >= t.next
	if errors.Is(err, objstore.ErrNotFound) || err == nil && t.gap && replaced {
		return t.readMost(ctx)
	}
	return err
}

// apply passes on the entries of a part that are new. A part that doesn't follow is from a time when the log waited for a
// snapshot, so none of its commands was answered.
func (t *Takeover) apply(p *Part) error {
	if p.First > t.next || p.Last < t.next || p.Closed != "" {
		t.gap = t.gap || p.First > t.next && p.Closed == ""
		return nil
	}
	for i := range p.Entries {
		if e := &p.Entries[i]; e.Index >= t.next {
			if err := t.Apply(e); err != nil {
				return err
			}
		}
	}
	t.next, t.sync = p.Last+1, p.Sync
	return nil
}
