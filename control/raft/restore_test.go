package raft

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// restore rebuilds a node from the bucket, in a new data directory.
func (b *testbed) restore(backup io.Reader) *Restored {
	b.t.Helper()
	r, err := b.tryRestore(backup)
	if err != nil {
		b.t.Fatal(err)
	}
	if err := r.Save(b.t.Context()); err != nil {
		b.t.Fatal(err)
	}
	b.config.Dir = r.options.Dir
	return r
}

func (b *testbed) tryRestore(backup io.Reader) (*Restored, error) {
	return Restore(b.t.Context(), RestoreOptions{
		Dir: filepath.Join(b.t.TempDir(), "new"), NodeID: "1", Cluster: "main", Store: b.store, Bucket: "mem://", Backup: backup,
		Pause: time.Millisecond, Logger: slog.New(slog.DiscardHandler),
	}, nil)
}

func TestRestoreFromTheBucketAlone(t *testing.T) {
	t.Parallel()
	for _, snapshots := range []bool{false, true} {
		t.Run(fmt.Sprintf("snapshots=%v", snapshots), func(t *testing.T) {
			t.Parallel()
			b := newBed(t)
			b.config.JournalSync = false
			if snapshots {
				b.config.SnapshotBytes, b.config.SnapshotAge = 1, time.Second
			}
			n := b.lead()
			for i := range 20 {
				b.propose(n, createShare(fmt.Sprintf("s%02d", i)))
				eventually.True(t, "no snapshot is due", func() bool { return !n.snapshotDue(n.mono()) })
			}
			want, old := shares(n), n.Identity()
			b.close(n)
			r := b.restore(nil)
			if r.Missing != 0 || !r.Origin.Whole {
				t.Errorf("after an orderly stop, %s may be missing; whole: %t", r.Missing, r.Origin.Whole)
			}
			n = b.lead()
			if got := shares(n); fmt.Sprint(got) != fmt.Sprint(want) {
				t.Errorf("restored shares %v, there were %v", got, want)
			}
			if id := n.Identity(); id.ClusterID != old.ClusterID || id.Incarnation != 2 {
				t.Errorf("restored as %+v, it was %+v", id, old)
			}
			b.propose(n, createShare("later"))
			b.close(n)
			b.restore(nil)
			if n = b.lead(); !strings.Contains(fmt.Sprint(shares(n)), "later") || n.Identity().Incarnation != 3 {
				t.Errorf("the second restore has %v in incarnation %d", shares(n), n.Identity().Incarnation)
			}
		})
	}
}

func TestRestoreABackup(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	n := b.lead()
	b.propose(n, createShare("a"))
	var backup bytes.Buffer
	if err := n.Backup(t.Context(), &backup); err != nil {
		t.Fatal(err)
	}
	b.propose(n, createShare("b"))
	b.close(n)
	loseObjects(t, b.store, "main/meta/1/journal/")
	for i := range backup.Len() {
		if i%7 != 0 {
			continue
		}
		damaged := bytes.Clone(backup.Bytes())
		damaged[i] ^= 1
		if r, err := b.tryRestore(bytes.NewReader(damaged)); err == nil {
			r.Close()
			t.Fatalf("a backup with a changed byte at %d was accepted", i)
		}
	}
	b.restore(&backup)
	if n = b.lead(); fmt.Sprint(shares(n)) != "[a]" {
		t.Errorf("the backup has shares %v", shares(n))
	}
}

// TestOldLeaderEndsAfterARestore restores while the old leader runs. It must not answer anything afterwards.
func TestOldLeaderEndsAfterARestore(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	n := b.lead()
	b.propose(n, createShare("a"))
	r, err := b.tryRestore(nil)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if _, err := n.Propose(ctx, createShare("b")); err == nil {
		t.Error("the old leader has acknowledged a command that the restored state lacks")
	}
	select {
	case <-n.Done():
	case <-ctx.Done():
		t.Fatal("the old leader runs on")
	}
	if !errors.Is(n.Err(), ErrSuperseded) || !strings.Contains(n.Err().Error(), "incarnation 2") {
		t.Errorf("the old leader ended with %v", n.Err())
	}
	names := 0
	r.State.EachShare(func(string, string) bool { names++; return true })
	if names != 1 {
		t.Errorf("restored %d shares", names)
	}
}

// unwritable is a bucket that refuses new parts of the journal while away is set.
type unwritable struct {
	Claims
	away atomic.Bool
}

func (u *unwritable) PutNew(ctx context.Context, key string, body [][]byte, crc uint32) error {
	if u.away.Load() && strings.Contains(key, "/journal/") {
		return objstore.ErrUnavailable
	}
	return u.Claims.PutNew(ctx, key, body, crc)
}

// TestNobodySeesWhatTheJournalLacks: with a synchronous journal, neither answers nor reads nor watches show a command that
// a restore could lose.
func TestNobodySeesWhatTheJournalLacks(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	bucket := &unwritable{Claims: b.store}
	b.deps.Store = bucket
	var passedOn atomic.Int64
	b.deps.Applied = func(*control.State, control.Result) { passedOn.Add(1) }
	n := b.lead()
	bucket.away.Store(true)
	before := passedOn.Load()
	p, err := n.EnqueueFor("", createShare("a"))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()
	if _, err := p.Wait(ctx); err == nil || len(shares(n)) != 0 || passedOn.Load() != before {
		t.Errorf("the journal lacks a command that has the answer %v, shares %v, and was passed on %d times", err, shares(n), passedOn.Load()-before)
	}
	eventually.True(t, "the node says that answers wait", func() bool { return n.JournalBehind() > 0 })
	bucket.away.Store(false)
	if _, err := p.Wait(t.Context()); err != nil || len(shares(n)) != 1 {
		t.Errorf("after the bucket has recovered: %v, shares %v", err, shares(n))
	}
}

// TestI12CopyBehindTheJournalIsRefused: the copy has the last turn, because there was no election and no snapshot since.
func TestI12CopyBehindTheJournalIsRefused(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	n := b.lead()
	b.propose(n, createShare("a"))
	copied := filepath.Join(t.TempDir(), "copy")
	if err := os.CopyFS(copied, os.DirFS(b.config.Dir)); err != nil {
		t.Fatal(err)
	}
	b.propose(n, createShare("b"))
	b.close(n)
	b.config.Dir, b.config.TurnLook = copied, 10*time.Millisecond
	second, err := b.open()
	if err != nil {
		t.Fatal(err)
	}
	defer second.Close()
	select {
	case <-second.Done():
	case <-time.After(time.Minute):
		t.Fatal("the copy runs on")
	}
	if err := second.Err(); !errors.Is(err, ErrSuperseded) || !strings.Contains(err.Error(), "copy of data directory") {
		t.Errorf("the copy ended with %v", err)
	}
}

// TestARefusedRestoreStopsNobody also follows a restore that did not finish, after which the newest incarnation has no secrets.
func TestARefusedRestoreStopsNobody(t *testing.T) {
	t.Parallel()
	b := newDisklessBed(t)
	d := b.start("a")
	b.propose(d, createShare("1"))
	wrongKey := errors.New("wrong key")
	refused := func() {
		t.Helper()
		var seen string
		_, err := b.restoreIf(RestoreOptions{Pause: time.Millisecond}, func(_ context.Context, r *Restored) error {
			seen = fmt.Sprintf("%s %s %t", r.Identity.ClusterID, r.Secrets, r.State.HasShare("1"))
			return wrongKey
		})
		if want := d.node.identity.ClusterID + " keys of a true"; !errors.Is(err, wrongKey) || seen != want {
			t.Fatalf("the check got %q, want %q; the restore ends with %v", seen, want, err)
		}
	}
	refused()
	if _, err := b.store.Head(t.Context(), incarnationKey("main", 2)); !errors.Is(err, objstore.ErrNotFound) {
		t.Fatalf("the refused restore has claimed an incarnation: %v", err)
	}
	b.propose(d, createShare("2"))

	unsaved := RestoreOptions{Diskless: true, NodeID: "1", Cluster: "main", Store: b.store, Pause: time.Millisecond, Logger: slog.New(slog.DiscardHandler)}
	if _, err := Restore(t.Context(), unsaved, nil); err != nil {
		t.Fatal(err)
	}
	refused()
}
