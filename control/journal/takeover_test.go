package journal

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore/memstore"
	"github.com/isthmusdata/isthmus/internal/sched"
)

// stoppedJournal returns a synchronous journal with five parts of one entry and a mark.
func stoppedJournal(t *testing.T) *played {
	policy := DefaultPolicy()
	policy.Sync = true
	p := play(t, policy)
	for i := range uint64(5) {
		p.Add(entry(i + 1))
		if err := p.Flush(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if err := p.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	return p
}

func (p *played) lose(t *testing.T, first uint64, instead string) {
	err := p.store.Delete(t.Context(), p.place.partKey(first))
	if err == nil && instead != "" {
		err = p.place.put(t.Context(), p.place.partKey(first), [][]byte{[]byte(instead)})
	}
	if err != nil {
		t.Fatal(err)
	}
}

func TestI3TakeoverFindsGaps(t *testing.T) {
	for _, instead := range []string{"", "other bytes"} {
		for lost := uint64(1); lost <= 5; lost++ {
			synctest.Test(t, func(t *testing.T) {
				p := stoppedJournal(t)
				p.lose(t, lost, instead)
				applied := uint64(0)
				over := Takeover{
					Place: p.place, By: "a test", Fence: func(context.Context) error { return nil },
					Begin: func(*About, io.ReadCloser) error { return nil }, Apply: func(e *Entry) error { applied = e.Index; return nil },
				}
				var gap *Gap
				if err := over.Read(t.Context()); !errors.As(err, &gap) || gap.Key != p.place.partKey(lost) {
					t.Fatalf("part %d is %q: %v", lost, instead, err)
				}
				if _, _, err := over.Run(t.Context()); !errors.As(err, &gap) {
					t.Fatalf("part %d is %q, and Run returns %v", lost, instead, err)
				}
				over.AcceptGap = true
				if last, complete, err := over.Run(t.Context()); err != nil || complete || last != lost-1 || applied != last || over.Gap == nil {
					t.Errorf("part %d is %q: ends at %d, applied %d, complete %t, %v", lost, instead, last, applied, complete, err)
				}
			})
		}
	}
}

// TestI3LogFindsGaps: the mark proves that there was a last part.
func TestI3LogFindsGaps(t *testing.T) {
	for lost := uint64(1); lost <= 5; lost++ {
		synctest.Test(t, func(t *testing.T) {
			p := stoppedJournal(t)
			p.lose(t, lost, "")
			l := Log{Place: p.place, Begin: func(*About, io.ReadCloser) error { return nil }, Apply: func(*Entry) error { return nil }}
			if _, err := l.CatchUp(t.Context()); !errors.Is(err, ErrDamaged) {
				t.Errorf("without part %d: %v", lost, err)
			}
		})
	}
}

// TestNoPartFollowsDroppedEntries: a writer without a snapshot drops entries when it has too many, even while it writes the first one.
func TestNoPartFollowsDroppedEntries(t *testing.T) {
	policy := DefaultPolicy()
	policy.MaxBytes = 1
	w := NewWriter(Place{Store: memstore.New(nil), Prefix: "j/", Sched: sched.Machine()}, policy, 1, false, false, slog.New(slog.DiscardHandler))
	w.Add(entry(1), entry(2))
	for _, index := range []uint64{1, 2} {
		if err := w.WriteState(t.Context(), About{Index: index}, func(to io.Writer) error { _, err := fmt.Fprint(to, "state"); return err }); err != nil {
			t.Fatal(err)
		}
		if _, _, usable := w.Written(); usable != (index == 2) {
			t.Errorf("after a snapshot at %d, parts may follow: %t", index, usable)
		}
	}
}

func emptyState(io.Writer) error { return nil }

// TestDroppedEntriesDontWait for a snapshot, which can't have them until they are applied. Later entries do.
func TestDroppedEntriesDontWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		policy := DefaultPolicy()
		policy.MaxBytes = 1
		w := NewWriter(Place{Store: memstore.New(nil), Prefix: "j/", Sched: sched.Machine()}, policy, 1, false, false, slog.New(slog.DiscardHandler))
		wait := func() error { return w.Wait(t.Context()) }
		w.Add(entry(1), entry(2))
		if err := w.WriteState(t.Context(), About{Index: 1}, emptyState); err != nil {
			t.Fatal(err)
		}
		if blocked(time.Minute, wait) {
			t.Error("a dropped entry waits")
		}
		w.Add(entry(3))
		if !blocked(time.Minute, wait) {
			t.Error("the next entry doesn't wait")
		}
	})
}

func TestDamagedPartBeforeTheSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := stoppedJournal(t)
		if err := p.WriteState(t.Context(), About{Index: 5}, emptyState); err != nil {
			t.Fatal(err)
		}
		p.lose(t, 5, "other bytes")
		over := Takeover{Place: p.place, Begin: func(_ *About, state io.ReadCloser) error { return state.Close() }}
		if err := over.Read(t.Context()); err != nil {
			t.Errorf("with a mark: %v", err)
		}
		if err := p.store.Delete(t.Context(), p.place.markKey(6)); err != nil {
			t.Fatal(err)
		}
		if err := over.Read(t.Context()); !strings.Contains(fmt.Sprint(err), "may have entries from 6 on") {
			t.Errorf("without a mark: %v", err)
		}
	})
}
