package raft

import (
	"context"
	"errors"
	"time"

	"github.com/isthmusdata/isthmus/control/journal"
)

// journalWatch checks the journal of a term from time to time. Otherwise a deleted object would be noticed only by the restore that needs it.
type journalWatch struct {
	node    *Node
	checker journal.Checker
	due     time.Duration // by Node.mono
}

func (n *Node) watchJournal() *journalWatch {
	place := journalPlace(n.deps.Store, n.identity.Cluster, n.identity.Incarnation)
	return &journalWatch{node: n, checker: journal.Checker{Place: place}, due: n.mono() + n.config.SnapshotAge}
}

// findsLoss reports whether a check was due, and has found that the journal needs a snapshot. stored is its last entry.
func (w *journalWatch) findsLoss(term context.Context, stored uint64) bool {
	n := w.node
	if n.mono() < w.due {
		return false
	}
	w.due = n.mono() + n.config.SnapshotAge
	ctx, cancel := context.WithTimeout(term, time.Minute)
	defer cancel()
	err := w.checker.Check(ctx, stored)
	if errors.Is(err, journal.ErrDamaged) {
		n.log.Error("a restore could not read the journal, so this node writes a snapshot; find out what deletes or changes its objects", "error", err)
		return true
	}
	if err != nil && term.Err() == nil {
		n.log.Warn("cannot check the journal", "error", err)
	}
	return false
}
