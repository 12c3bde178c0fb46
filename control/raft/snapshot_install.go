package raft

import (
	"errors"
	"fmt"
	"io"

	hraft "github.com/hashicorp/raft"

	"github.com/isthmusdata/isthmus/control/raft/internal/disk"
)

// installer is the state machine as raft sees it. Raft calls Restore only for a snapshot from the leader, after it has stored that snapshot,
// and handles no entries until Restore returns.
type installer struct {
	*machine
	log       *disk.Log
	snapshots *disk.Snapshots
}

// Restore implements raft.FSM. A failure ends the node, because its state and its log would not match the stored snapshot.
func (i installer) Restore(r io.ReadCloser) error {
	err := i.install(r)
	if err != nil {
		i.fail(fmt.Errorf("install the leader's snapshot: %w", err))
	}
	return err
}

func (i installer) install(r io.ReadCloser) error {
	snapshot, err := newestSnapshot(i.snapshots)
	if err != nil {
		return errors.Join(err, r.Close())
	}
	if err := i.restoreAt(snapshot, r); err != nil {
		return err
	}
	// Entries after the snapshot stay, because raft remembers its last index. They are an earlier leader's, and the next entries replace them.
	return i.log.SkipTo(snapshot.Index)
}

// restoreAt replaces the state by a snapshot's.
func (f *machine) restoreAt(snapshot *hraft.SnapshotMeta, r io.ReadCloser) error {
	if err := f.Restore(r); err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.index.Store(snapshot.Index)
	f.term = snapshot.Term
	f.m.applied.Set(float64(snapshot.Index))
	return nil
}

// newestSnapshot describes the newest snapshot. Its index is 0 if there is none.
func newestSnapshot(snapshots *disk.Snapshots) (*hraft.SnapshotMeta, error) {
	list, err := snapshots.List()
	if err != nil || len(list) == 0 {
		return &hraft.SnapshotMeta{}, err
	}
	return list[0], nil
}

// continueLogAt checks at a start that the log continues after the newest snapshot, which ends with the entry at of the given term.
//
// A node that stopped between storing a leader's snapshot and moving its log moves the log now. receivedKey distinguishes this case from a
// log and a snapshot that don't belong together.
func (n *Node) continueLogAt(at, term uint64) error {
	before, last := n.store.Span()
	if before == at {
		return nil
	}
	if before < at && at <= last {
		var own hraft.Log
		if err := n.store.GetLog(at, &own); err != nil || own.Term == term {
			return err
		}
		return n.store.SkipTo(at) // the snapshot has replaced an earlier leader's entries
	}
	received, err := loadNumber(n.store, receivedKey)
	switch {
	case err != nil:
		return err
	case last < at && at == received:
		return n.store.SkipTo(at)
	case before == last && 0 < at && at <= received:
		// Versions up to 0.6 emptied the log for each snapshot from the leader, perhaps with acknowledged entries. So the node joins again.
		return n.markOlderCopy()
	}
	return incompleteDir(fmt.Sprintf("log.db begins after entry %d and ends with entry %d, and the newest snapshot ends with entry %d", before, last, at))
}
