package raft

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/control/journal"
	"github.com/isthmusdata/isthmus/internal/objstore/memstore"
)

func (b *disklessBed) restore(o RestoreOptions) (*Restored, error) { return b.restoreIf(o, nil) }

func (b *disklessBed) restoreIf(o RestoreOptions, check func(context.Context, *Restored) error) (*Restored, error) {
	o.Diskless, o.NodeID, o.Cluster, o.Store, o.Logger = true, "1", "main", b.store, slog.New(slog.DiscardHandler)
	r, err := Restore(b.t.Context(), o, check)
	if err != nil {
		return nil, err
	}
	if r.JournalKey = testJournalKey; len(r.Secrets) == 0 { // the backups of this bed have none
		r.Secrets = []byte("new keys")
	}
	return r, r.Save(b.t.Context())
}

func (b *disklessBed) lose(prefix string) {
	b.t.Helper()
	loseObjects(b.t, b.store, prefix)
}

// loseObjects deletes the objects with a prefix.
func loseObjects(t testing.TB, store Claims, prefix string) {
	t.Helper()
	objects, _, err := store.List(t.Context(), prefix, "", 1000)
	for _, o := range objects {
		err = errors.Join(err, store.(*memstore.Store).Delete(t.Context(), o.Key))
	}
	if err != nil || len(objects) == 0 {
		t.Fatalf("delete %d objects below %s: %v", len(objects), prefix, err)
	}
}

// TestI3RestoreRefusesBeforeItStopsTheLeader, which has the only whole state.
func TestI3RestoreRefusesBeforeItStopsTheLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDisklessBed(t)
		leader := b.start("a")
		b.propose(leader, createShare("before"))
		b.propose(leader, createShare("lost"))
		key := fmt.Sprintf("main/meta/1/journal/log/%016d", leader.Applied())
		b.propose(leader, createShare("after"))
		b.lose(key)

		var gap *journal.Gap
		if _, err := b.restore(RestoreOptions{}); !errors.As(err, &gap) || gap.Key != key {
			t.Fatalf("a restore without %s: %v", key, err)
		}
		var backup strings.Builder
		if err := leader.Backup(t.Context(), &backup); err != nil {
			t.Fatal(err)
		}
		_, err := b.restore(RestoreOptions{Backup: strings.NewReader(backup.String()[:backup.Len()-1])})
		if err == nil || errors.Is(err, ErrOlderBackup) {
			t.Fatalf("a backup without its end: %v", err)
		}
		time.Sleep(time.Minute)
		b.propose(leader, createShare("still leads"))

		r, err := b.restore(RestoreOptions{AcceptGap: true})
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(shares(b.start("b").node)); got != "[before]" || r.Missing < time.Minute || !strings.Contains(r.Gap, key) || leader.Err() == nil {
			t.Errorf("shares %s, %s may be missing, gap %q, the old leader: %v", got, r.Missing, r.Gap, leader.Err())
		}
	})
}

// TestI3LostSnapshotIsNoticed: neither the journal of the incarnation before nor an empty state may take its place.
func TestI3LostSnapshotIsNoticed(t *testing.T) {
	for _, lost := range []string{"main/meta/2/journal/state/", "main/meta/2/journal/"} {
		synctest.Test(t, func(t *testing.T) {
			b := newDisklessBed(t)
			b.propose(b.start("a"), createShare("1"))
			if _, err := b.restore(RestoreOptions{}); err != nil {
				t.Fatal(err)
			}
			leader := b.start("b")
			b.propose(leader, createShare("2"))
			leader.Fail(errors.New("killed"))
			b.lose(lost)
			if _, err := b.restore(RestoreOptions{AcceptGap: true}); err == nil || !strings.Contains(err.Error(), "lost its beginning") {
				t.Errorf("a restore without %s: %v", lost, err)
			}
			next, err := b.open(t.Context(), "c")
			if err != nil {
				t.Fatal(err)
			}
			b.until("the next node fails", func() bool { return errors.Is(next.Err(), journal.ErrDamaged) })
		})
	}
}
