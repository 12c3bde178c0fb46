package raft

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/control/journal"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// TestI22DefaultsLoseNothing restores right after the first answers, twice.
func TestI22DefaultsLoseNothing(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.deps.Secrets = func(context.Context) ([]byte, error) { return []byte("authority"), nil }
	n := b.lead()
	b.propose(n, createShare("a"))
	n.Fail(errors.New("killed"))
	for range 2 {
		if r := b.restore(nil); !r.Origin.Whole || !r.State.HasShare("a") || string(r.Secrets) != "authority" {
			t.Errorf("%+v, with the secrets %q", r.Origin, r.Secrets)
		}
	}
}

func TestI22AnAsynchronousLeaderUndoesACleanStop(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.config.JournalSync = false
	b.close(b.lead())
	n := b.lead()
	b.propose(n, createShare("a"))
	n.Fail(errors.New("killed"))
	if r := b.restore(nil); r.Origin.Whole {
		t.Error("the journal counts as whole")
	}
}

func TestALeaderReplacesWhatItsJournalHasLost(t *testing.T) {
	t.Parallel()
	for _, lost := range []string{"log/0000000000000001", "state/", ""} {
		t.Run("lost="+lost, func(t *testing.T) {
			t.Parallel()
			b := newBed(t)
			b.config.SnapshotAge = time.Second
			if lost == "state/" {
				b.deps.Secrets = func(context.Context) ([]byte, error) { return []byte("authority"), nil }
			}
			n := b.lead()
			b.propose(n, createShare("a"))
			loseObjects(t, b.store, "main/meta/1/journal/"+lost)
			eventually.True(t, "the journal is whole again", func() bool {
				return (&journal.Checker{Place: journalPlace(b.store, "main", 1)}).Check(t.Context(), n.Applied()) == nil
			})
			n.Fail(errors.New("killed"))
			if r := b.restore(nil); !r.Origin.Whole || !r.State.HasShare("a") {
				t.Errorf("restored from %+v", r.Origin)
			}
		})
	}
}

func TestADisklessLeaderReplacesWhatItsJournalHasLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDisklessBed(t)
		d := b.start("a")
		b.propose(d, createShare("1"))
		time.Sleep(11 * time.Minute)
		if page, _, err := b.store.List(t.Context(), "main/meta/1/journal/state/", "", 1); err != nil || len(page) > 0 {
			t.Errorf("a whole journal got the snapshot %v: %v", page, err)
		}
		b.lose(partOf(d)) // the newest part, which no restore would miss
		time.Sleep(11 * time.Minute)
		d.Fail(errors.New("killed"))
		if got := fmt.Sprint(shares(b.start("b").node)); got != "[1]" {
			t.Errorf("shares %s", got)
		}
	})
}
