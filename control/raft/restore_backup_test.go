package raft

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/control/journal"
	"github.com/isthmusdata/isthmus/internal/objstore"
)

func (b *disklessBed) backup(d *Diskless) []byte {
	b.t.Helper()
	var backup bytes.Buffer
	if err := d.Backup(b.t.Context(), &backup); err != nil {
		b.t.Fatal(err)
	}
	return backup.Bytes()
}

func (b *disklessBed) restoreBackup(backup []byte) error {
	_, err := b.restore(RestoreOptions{Backup: bytes.NewReader(backup), AcceptGap: true})
	return err
}

func partOf(d *Diskless) string { return fmt.Sprintf("main/meta/1/journal/log/%016d", d.Applied()) }

func TestI22ABackupIsRefusedIfTheJournalReachesAsFar(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDisklessBed(t)
		d := b.start("a")
		refused := func(backup []byte, how string) {
			t.Helper()
			if err := b.restoreBackup(backup); !errors.Is(err, ErrOlderBackup) || !strings.Contains(err.Error(), how) {
				t.Fatalf("want a refusal with %q: %v", how, err)
			}
		}
		b.propose(d, createShare("1"))
		backup := b.backup(d)
		refused(backup, "has everything")
		time.Sleep(time.Minute)
		b.propose(d, createShare("2"))
		refused(backup, "is 1m0s newer")
		b.propose(d, createShare("3"))
		lost := partOf(d)
		b.propose(d, createShare("4"))
		b.lose(lost)
		refused(backup, "up to its gap")
		time.Sleep(time.Minute)
		b.propose(d, createShare("5")) // no refusal has stopped the leader

		if err := b.restoreBackup(b.backup(d)); err != nil {
			t.Fatalf("a backup from behind the gap: %v", err)
		}
		if got := fmt.Sprint(shares(b.start("b").node)); got != "[1 2 3 4 5]" {
			t.Errorf("shares %s", got)
		}
		refused(backup, "newer")
	})
}

func TestABetterBackupCanFollowOneThatNobodyHasStarted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDisklessBed(t)
		d := b.start("a")
		older := b.backup(d)
		time.Sleep(time.Minute)
		b.propose(d, createShare("1"))
		newer := b.backup(d)
		d.Fail(errors.New("killed"))
		b.lose("main/meta/1/journal/")
		if _, err := b.open(t.Context(), "empty"); !errors.Is(err, errNoJournal) {
			t.Errorf("a node without the journal: %v", err)
		}
		if err := errors.Join(b.restoreBackup(older), b.restoreBackup(newer)); err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(shares(b.start("b").node)); got != "[1]" {
			t.Errorf("shares %s", got)
		}
	})
}

func TestABackupGetsALaterIncarnationThanAnOldCopyOfTheBucketHas(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDisklessBed(t)
		b.start("a")
		if _, err := b.restore(RestoreOptions{}); err != nil {
			t.Fatal(err)
		}
		d := b.start("b")
		backup := b.backup(d)
		d.Fail(errors.New("killed"))
		b.lose("main/meta/2/")
		if err := b.restoreBackup(backup); err != nil {
			t.Fatal(err)
		}
		if got := b.start("c").Identity().Incarnation; got != 3 {
			t.Errorf("a backup of incarnation 2 continues as %d", got)
		}
	})
}

func TestI22AJournalWhoseSuccessorIsGoneHasAGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDisklessBed(t)
		b.propose(b.start("a"), createShare("1"))
		if _, err := b.restore(RestoreOptions{}); err != nil {
			t.Fatal(err)
		}
		d := b.start("b")
		b.propose(d, createShare("2"))
		d.Fail(errors.New("killed"))
		b.lose("main/meta/2/")
		if _, err := b.restore(RestoreOptions{}); !errors.As(err, new(*journal.Gap)) {
			t.Fatalf("the restore ends with %v", err)
		}
		r, err := b.restore(RestoreOptions{AcceptGap: true})
		if err != nil || r.Origin.Whole || r.Gap == "" || b.start("c").Identity().Incarnation != 3 {
			t.Errorf("with the gap accepted: %+v, %v", r, err)
		}
	})
}

// unlisted is a bucket that denies lists of journals.
type unlisted struct{ Claims }

func (u unlisted) List(ctx context.Context, prefix, after string, limit int) ([]objstore.Info, bool, error) {
	if strings.Contains(prefix, "/journal/") {
		return nil, false, objstore.ErrDenied
	}
	return u.Claims.List(ctx, prefix, after, limit)
}

func TestI22AJournalThatCannotBeListedIsNotGone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDisklessBed(t)
		backup := b.backup(b.start("a"))
		b.store = unlisted{b.store}
		if err := b.restoreBackup(backup); !errors.Is(err, objstore.ErrDenied) {
			t.Errorf("the restore ends with %v", err)
		}
	})
}

func TestAnEntryThatCannotBeAppliedIsAGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDisklessBed(t)
		d := b.start("a")
		b.propose(d, createShare("1"))
		term := d.term.Load()
		if _, err := term.leader.Append(t.Context(), term.number, []byte("no entry")); err != nil {
			t.Fatal(err)
		}
		d.Fail(errors.New("killed"))
		if _, err := b.restore(RestoreOptions{}); !errors.As(err, new(*journal.Gap)) {
			t.Fatalf("the restore ends with %v", err)
		}
		r, err := b.restore(RestoreOptions{AcceptGap: true})
		if err != nil || r.Origin.Whole || fmt.Sprint(shares(b.start("b").node)) != "[1]" {
			t.Errorf("with the gap accepted: %+v, %v", r, err)
		}
	})
}
