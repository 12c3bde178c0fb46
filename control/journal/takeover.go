package journal

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/isthmusdata/isthmus/control/logtable"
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
	// Apply gets the entries after it, in their order. If its error wraps ErrDamaged, the journal has a gap before that entry.
	Apply func(*Entry) error
	// AcceptGap makes the journal end at its first gap. Otherwise the Gap is an error.
	AcceptGap bool
	// Gap is the gap at which reading has ended, or nil.
	Gap *Gap
	// OpenTable opens the table in which a Log continues.
	OpenTable logtable.Opener
	// WithoutTable lets the journal end in the bucket if that table is no help. Otherwise the error is a *TableError.
	WithoutTable bool
	// TableError says why the journal ends in the bucket, or is nil.
	TableError error

	ring    *Ring  // in which the log continues at next
	inTable uint64 // the last entry that Read has seen there
	next    uint64 // the first index that was not read
	sync    bool   // the leader waited for the journal
	closed  bool   // the part at next closes the journal

	following bool   // see Follow
	lastPart  uint64 // the first index of the last part that was read since the snapshot, or 0
	checked   uint64 // as in Log
}

// Read reads what is stored, and changes nothing. So a journal that can't be restored is refused while its leader, which may have the only
// whole log, still runs. Run continues from there.
func (t *Takeover) Read(ctx context.Context) error {
	if err := t.readMost(ctx); err != nil {
		return err
	}
	return t.readToEnd(ctx, "")
}

// Last returns the index of the last entry that was read, or seen in the table.
func (t *Takeover) Last() uint64 { return max(t.next-1, t.inTable) }

// readToEnd reads the new parts, and the ring in which the log continues. If by is not empty, it closes that ring and moves its entries to
// the bucket. Only then are they applied, because until then the leader may leave out the last one.
func (t *Takeover) readToEnd(ctx context.Context, by string) error {
	t.TableError = nil
	var failed error
	for tried := uint64(0); ; tried = t.next {
		if err := t.readNew(ctx); err != nil || t.ring == nil || t.Gap != nil {
			return err
		}
		if t.next == tried && failed == nil {
			failed = &TableError{Table: t.ring.Table, After: t.next - 1, Err: errors.New("an earlier restore has closed the journal without it")}
		}
		if t.next == tried || (failed != nil && !errors.Is(failed, ErrTableAhead)) {
			if t.TableError = failed; t.WithoutTable {
				return nil
			}
			return failed
		}
		var end *Part
		if end, failed = t.ring.readEnd(ctx, t.Place, t.OpenTable, t.next, by); failed != nil {
			continue // the leader may have moved back meanwhile
		}
		if t.inTable = end.Last - 1; by == "" {
			return nil
		}
		if err := t.Place.retry(ctx, func() error { return t.Place.offer(ctx, end) }); err != nil {
			return err
		}
	}
}

// Run follows Read. It takes the next turn, waits until the leader must have noticed, reads the journal to its end and closes it. If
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
	if t.Place.Sched.Wait(ctx, noticed) != sched.Late {
		return 0, false, context.Cause(ctx)
	}
	for closed := false; !closed; {
		if err := t.readToEnd(ctx, t.By); err != nil {
			return 0, false, err
		}
		if t.Gap != nil {
			// As after a backup, the turn stops the leader. The key stays free for the lost part.
			return t.next - 1, false, nil //nolint:nilerr // the caller has accepted the gap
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
	return t.next - 1, (stopped || t.sync) && t.Gap == nil, err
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
	t.next, t.sync, t.ring = 1, false, nil
	t.closed, t.lastPart, t.checked = false, 0, have.newest()
	if len(have.States) == 0 {
		err = t.Begin(nil, nil)
	} else {
		var about *About
		if about, err = t.Place.About(ctx, have.States[len(have.States)-1]); err == nil {
			t.next, t.sync, t.ring = about.Index+1, about.Sync, about.Ring
			err = t.Begin(about, t.Place.State(ctx, about))
		}
	}
	if err != nil {
		t.next = 0 // the next Follow starts over
		return err
	}
	return t.readParts(ctx, have.After(t.next-1), have.stopped)
}

// readNew reads the parts that were written since. If some are gone, a newer snapshot has replaced them, and it starts
// again from that snapshot. Otherwise they are lost.
func (t *Takeover) readNew(ctx context.Context) error {
	for suspect := uint64(0); ; {
		have, err := t.listNew(ctx)
		if err != nil {
			return err
		}
		t.Gap = nil
		err = t.readParts(ctx, have.After(t.next-1), have.stopped)
		if t.Gap == nil && err == nil && have.stopped > t.next {
			t.Gap = t.gapBefore(have.stopped)
		}
		switch {
		case errors.Is(err, objstore.ErrNotFound), err == nil && have.newest() >= t.next:
			if err := t.readMost(ctx); err != nil {
				return err
			}
			suspect = 0
		case err != nil, t.Gap == nil:
			return err
		case t.next != suspect: // a list may lack a part that was stored while it was made. The next list has it
			suspect = t.next
		case t.AcceptGap:
			return nil
		default:
			return t.Gap
		}
	}
}

// readParts applies parts up to the first one that doesn't follow or is damaged. That sets Gap. stopped is the index of the last mark.
func (t *Takeover) readParts(ctx context.Context, firsts []uint64, stopped uint64) error {
	read := 0
	err := t.Place.EachPart(ctx, firsts, func(p *Part) error { read++; return t.apply(p) })
	if errors.Is(err, ErrDamaged) {
		early := read == 0 && firsts[0] < t.next // the snapshot may have all of the damaged part
		if early && stopped == t.next {
			return t.readParts(ctx, firsts[1:], stopped) // it has, because no part crosses a mark
		}
		err = &Gap{First: t.next, Key: t.Place.partKey(t.next), Damage: err, unsure: early && len(firsts) == 1 && stopped < t.next}
	}
	if errors.As(err, &t.Gap) {
		return nil
	}
	return err
}

// apply passes on the entries of a part that are new. A writer that skips entries first stores a snapshot with them, so a part that
// doesn't follow means that another is gone.
func (t *Takeover) apply(p *Part) error {
	if p.First > t.next {
		return t.gapBefore(p.First)
	}
	if t.closed = p.Closed != ""; p.Last < t.next || t.closed {
		return nil
	}
	for i := range p.Entries {
		if e := &p.Entries[i]; e.Index >= t.next {
			if err := t.Apply(e); err != nil {
				return err
			}
			t.next = e.Index + 1
		}
	}
	t.next, t.sync, t.ring = p.Last+1, p.Sync, p.ringAfter(t.ring)
	t.lastPart = p.First
	return nil
}

func (t *Takeover) gapBefore(next uint64) *Gap {
	return &Gap{First: t.next, Last: next - 1, Key: t.Place.partKey(t.next)}
}

// Gap is an error: the journal lacks entries that it once had. No later entry can be applied, because its result depends on them.
type Gap struct {
	First, Last uint64 // Last is 0 if a part is damaged
	Key         string // of the part that would begin with First
	Damage      error  // nil: the part is gone

	unsure bool // the damaged part may end before First
}

func (g *Gap) Error() string {
	if g.unsure {
		return fmt.Sprintf("the journal may have entries from %d on, in a part that can't be read: %v", g.First, g.Damage)
	}
	if g.Damage != nil {
		return fmt.Sprintf("the journal can't be read from entry %d on: %v", g.First, g.Damage)
	}
	return fmt.Sprintf("the journal lacks entries %d to %d: %s is gone, or a snapshot that replaced it", g.First, g.Last, g.Key)
}
