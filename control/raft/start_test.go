package raft

import (
	"errors"
	"path/filepath"
	"testing"

	"github.com/isthmusdata/isthmus/control/quorum"
	"github.com/isthmusdata/isthmus/control/raft/internal/disk"
)

func TestOnlyAReceivedSnapshotExcusesAGap(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		before, entries, received, snapshot, term uint64
		moves, rejoins, damaged                   bool
	}{
		"the log has the snapshot's last entry": {before: 48, entries: 4, snapshot: 50},
		"the old log isn't deleted yet":         {before: 10, entries: 2, received: 50, snapshot: 50, moves: true},
		"the old log is deleted":                {before: 12, received: 50, snapshot: 50, moves: true},
		"the old log has another term":          {before: 48, entries: 4, received: 50, snapshot: 50, term: 7, moves: true},
		"0.6 has deleted more":                  {before: 60, received: 50, snapshot: 50, rejoins: true},
		"0.6 has noted another snapshot":        {before: 12, received: 90, snapshot: 50, rejoins: true},
		"an older log and its own snapshot":     {before: 10, entries: 2, received: 10, snapshot: 50, damaged: true},
		"a later snapshot is lost":              {before: 60, entries: 2, received: 50, snapshot: 50, damaged: true},
		"all snapshots are lost":                {before: 50, received: 50, damaged: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			log, err := disk.CreateLogAfter(filepath.Join(t.TempDir(), "log.db"), c.before)
			if err != nil {
				t.Fatal(err)
			}
			defer log.Close()
			if err := errors.Join(log.StoreLogs(noops(c.before+1, c.entries)), raiseNumber(log, receivedKey, c.received)); err != nil {
				t.Fatal(err)
			}
			err = (&Node{store: log}).continueLogAt(c.snapshot, c.term)
			before, last := log.Span()
			want := [2]uint64{c.before, c.before + c.entries}
			if c.moves {
				want = [2]uint64{c.snapshot, max(c.snapshot, want[1])}
			}
			if marked, err := loadNumber(log, markedKey); err != nil || (marked > 0) != c.rejoins {
				t.Errorf("the mark of an older copy is %d: %v", marked, err)
			}
			if (err != nil) != c.damaged || [2]uint64{before, last} != want {
				t.Errorf("the log has the entries after %d up to %d, want %v: %v", before, last, want, err)
			}
		})
	}
}

// TestAReceivedSnapshotIsReported: the report must exceed a copy from before the snapshot, but not what the node's next start finds.
func TestAReceivedSnapshotIsReported(t *testing.T) {
	t.Parallel()
	log, err := disk.CreateLog(filepath.Join(t.TempDir(), "log.db"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	if err := errors.Join(log.StoreLogs(noops(1, 40)), log.DeleteRange(11, 40), raiseNumber(log, receivedKey, 35)); err != nil {
		t.Fatal(err)
	}
	n := &Node{store: log}
	before, after := n.noteLength(10, 10).Written, n.noteLength(35, 35).Written
	if err := n.continueLogAt(35, 0); err != nil {
		t.Fatal(err)
	}
	if restarted := quorum.LengthOf(log.Extent()).Written; before != 40 || after != 65 || restarted != after {
		t.Errorf("the node reports %d before the snapshot and %d after it, and its next start finds %d", before, after, restarted)
	}
}
