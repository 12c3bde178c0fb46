package raft

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	hraft "github.com/hashicorp/raft"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/journal"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
)

const (
	// journalParts is how many parts are written before the next snapshot. A restore reads all of them.
	journalParts = 4096
	// stateBytesPerPart allows more parts after a large snapshot. Under load, a synchronous journal has journalParts after five minutes.
	stateBytesPerPart = 16 << 10
	// journalStop is how long a stopping node tries to write the last entries.
	journalStop = 5 * time.Second
)

func journalPlace(store journal.Store, cluster string, incarnation uint32) journal.Place {
	return journal.Place{Store: store, Prefix: segment.MetaKey(cluster, fmt.Sprintf("%d/journal/", incarnation)), Sched: sched.Machine()}
}

// beginJournal continues the journal of the last leader. From then on, commands wait if the journal falls too far behind. If the journal
// has more entries than this node, the data directory is an older copy.
//
// A node that leads for the first time waits until it has read the end of the journal. Other nodes read it while they log the first entry
// of their term.
func (n *Node) beginJournal(ctx context.Context) error {
	place := journalPlace(n.deps.Store, n.identity.Cluster, n.identity.Incarnation)
	policy := journal.DefaultPolicy()
	// What a standby copies must have every answer, or a switch would lose some.
	n.machine.read(func(s *control.State) { policy.Sync = n.config.JournalSync || s.Pair() != nil })
	w := journal.NewWriterBefore(place, policy, n.log)
	applied := n.raft.LastIndex() // everything is applied, and nothing was proposed in this term. AppliedIndex may be behind
	if n.entered {
		n.journal.Store(w)
		n.machine.journal.Store(w)
		n.workers.Go(func() {
			if err := n.openJournal(ctx, place, policy, w, applied); err != nil {
				if ctx.Err() == nil {
					n.Fail(err) // ends ctx
				}
				w.End(context.Cause(ctx)) // the state machine may be waiting
			}
		})
		return nil
	}
	n.setWaiting("waiting for the bucket to list the journal " + place.Prefix)
	if err := n.openJournal(ctx, place, policy, w, applied); err != nil {
		return err
	}
	n.journal.Store(w)
	n.machine.journal.Store(w)
	return nil
}

// openJournal finds the end of the journal and starts writing. applied is the last entry that the writer doesn't get from the state
// machine.
func (n *Node) openJournal(ctx context.Context, place journal.Place, policy journal.Policy, w *journal.Writer, applied uint64) error {
	var have *journal.Contents
	var last *journal.Part
	var noSecrets bool
	err := n.claim.retryWhile(ctx, func(ctx context.Context) (err error) {
		if have, err = place.Contents(ctx); err == nil && len(have.Parts) > 0 {
			last, err = place.Part(ctx, have.Parts[len(have.Parts)-1])
		}
		if err == nil {
			noSecrets, err = n.lacksSecrets(ctx, place, have)
		}
		return err
	}, retryable)
	if err != nil {
		return err
	}
	end, err := n.journalEnd(have, last, applied)
	if err != nil {
		return err
	}
	missing, whole := n.logged(end, applied)
	usable := whole && (end == 0 || have.Usable()) && !noSecrets
	next := end + 1
	if !usable {
		next, missing = max(applied, end)+1, nil
		n.log.Info("the journal begins with a snapshot", "prefix", place.Prefix)
	}
	w.Open(next, usable, usable || have.Usable() || policy.Sync || noSecrets, missing)
	n.workers.Go(func() {
		if err := w.Run(ctx); err != nil && !n.deposed(err) {
			n.Fail(n.explainJournal(err))
		}
	})
	n.workers.Go(func() { n.writeStates(ctx, w) })
	return nil
}

// deposed reports whether an error of the journal only means that another node leads and has continued it.
func (n *Node) deposed(err error) bool {
	return n.several.Load() && errors.Is(err, journal.ErrForeign) && n.verify() != nil
}

// journalEnd returns the index of the last entry in the journal. The error wraps ErrSuperseded if this directory has not
// written it.
func (n *Node) journalEnd(have *journal.Contents, last *journal.Part, applied uint64) (end uint64, err error) {
	if len(have.States) > 0 {
		end = have.States[len(have.States)-1]
	}
	if last == nil {
		return end, n.checkJournalEnd(end, applied)
	}
	if last.Closed != "" {
		return 0, n.explainJournal(fmt.Errorf("%w: %s", journal.ErrClosed, last.Closed))
	}
	end = max(end, last.Last)
	if err := n.checkJournalEnd(end, applied); err != nil {
		return 0, err
	}
	var mine hraft.Log
	written := last.Entries[len(last.Entries)-1]
	if err := n.store.GetLog(written.Index, &mine); errors.Is(err, hraft.ErrLogNotFound) {
		return end, nil // a snapshot has it
	} else if err != nil {
		return 0, err
	}
	if mine.Term != written.Term || string(control.WithoutSecrets(mine.Data)) != string(written.Data) {
		return 0, n.explainJournal(fmt.Errorf("%w: entry %d", journal.ErrForeign, written.Index))
	}
	return end, nil
}

func (n *Node) checkJournalEnd(end, applied uint64) error {
	if end > applied {
		return fmt.Errorf("%w: the journal in the bucket has entry %d, and data directory %s ends with entry %d: it is an older copy and would assign offsets twice; start the newest directory, or restore the cluster from the bucket (isthmus control restore)",
			ErrSuperseded, end, n.dir.path, applied)
	}
	return nil
}

// explainJournal adds advice to the error after another process has written to the journal.
func (n *Node) explainJournal(err error) error {
	if errors.Is(err, journal.ErrClosed) {
		return fmt.Errorf("%w: %w; data directory %s must no longer be used", ErrSuperseded, err, n.dir.path)
	}
	return fmt.Errorf("%w: %w: another copy of data directory %s has written to the journal, and this one would assign offsets twice; start only the newest directory", ErrSuperseded, err, n.dir.path)
}

// logged returns the commands after end, up to and including through. whole is false if the log no longer has all of them.
func (n *Node) logged(end, through uint64) (entries []journal.Entry, whole bool) {
	for i := end + 1; i <= through; i++ {
		var l hraft.Log
		if err := n.store.GetLog(i, &l); err != nil {
			return nil, false
		}
		entries = append(entries, journalEntries([]*hraft.Log{&l})...)
	}
	return entries, true
}

func journalEntries(logs []*hraft.Log) []journal.Entry {
	entries := make([]journal.Entry, 0, len(logs))
	for _, l := range logs {
		if l.Type == hraft.LogCommand {
			entries = append(entries, journal.Entry{Index: l.Index, Term: l.Term, Data: control.WithoutSecrets(l.Data)})
		}
	}
	return entries
}

// endJournal ends the journal of a term. Its goroutines end with the term.
func (n *Node) endJournal() {
	n.machine.journal.Store(nil)
	n.journal.Store(nil)
}

// stopJournal writes the remaining entries to the journal before the node stops, so that a restore would lose nothing.
func (n *Node) stopJournal() {
	w := n.journal.Load()
	if w == nil {
		return
	}
	n.proposer.stop()
	ctx, cancel := context.WithTimeout(n.ctx, journalStop)
	defer cancel()
	applied := make(chan error, 1)
	go func() { applied <- n.await(n.raft.Barrier(journalStop)) }()
	var err error
	select {
	case err = <-applied:
	case <-ctx.Done():
		err = context.Cause(ctx)
	}
	if err == nil {
		err = w.Stop(ctx)
	}
	if err != nil && n.ctx.Err() == nil {
		n.log.Warn("the last entries are not in the journal; they are safe in the data directory", "dir", n.dir.path, "error", err)
	}
}

// lacksSecrets reports whether the cluster has secrets to store, and the journal has none. It then needs a snapshot before the first answer,
// or the cluster could lose its authority with its disks.
func (n *Node) lacksSecrets(ctx context.Context, place journal.Place, have *journal.Contents) (bool, error) {
	if n.deps.Secrets == nil {
		return false, nil
	}
	there, err := secretsIn(ctx, place, have)
	if len(there) > 0 || (err != nil && !errors.Is(err, journal.ErrDamaged)) {
		return false, err // this comes first, so that a key service that is away stops no election
	}
	return n.hasSecrets(ctx), nil
}

// hasSecrets reports whether snapshots have secrets. It leaves an error to the snapshot, which reports it.
func (n *Node) hasSecrets(ctx context.Context) bool {
	if n.deps.Secrets == nil {
		return false
	}
	secrets, err := n.deps.Secrets(ctx)
	return err != nil || len(secrets) > 0
}

// Journaled returns when the journal has everything that was applied before the call. Until then, no object that a restored state could
// refer to may be deleted.
func (n *Node) Journaled(ctx context.Context) error {
	w := n.journal.Load()
	if w == nil {
		return n.notLeading()
	}
	if err := w.Flush(ctx); err != nil {
		return fmt.Errorf("wait for the journal: %w", err)
	}
	return nil
}

// JournalBehind returns how far the journal is behind the log, if that delays answers; 0: it delays none.
func (n *Node) JournalBehind() time.Duration {
	if w := n.journal.Load(); w != nil {
		if age, waits := w.Age(); waits {
			return max(age, time.Millisecond)
		}
	}
	return 0
}

// writeStates writes a snapshot to the journal when one is due. Only snapshots have the secrets, and their key may have
// changed since the last start. So each process with secrets begins with one.
func (n *Node) writeStates(ctx context.Context, w *journal.Writer) {
	watch, lost := n.watchJournal(), false
	for ; ctx.Err() == nil; n.pause(ctx, n.config.SnapshotAge/600) {
		if lost = lost || watch.findsLoss(ctx, w.Last()); !lost && !n.stateDue(ctx, w) {
			continue
		}
		if err := n.writeState(ctx, w); err == nil {
			lost = false
		} else if ctx.Err() == nil {
			n.log.Error("a snapshot for the journal failed, trying again", "error", err)
			n.pause(ctx, n.config.SnapshotAge/60)
		}
	}
}

// stateDue reports whether the journal has no beginning, has grown long, or lacks this process's secrets.
func (n *Node) stateDue(ctx context.Context, w *journal.Writer) bool {
	parts, bytes, usable := w.Written()
	size := n.machine.size.Load()
	if !usable || int64(parts) >= max(journalParts, size/stateBytesPerPart) || bytes >= max(n.config.SnapshotBytes, size) {
		return true
	}
	return !n.keptSecrets.Load() && n.hasSecrets(ctx)
}

// writeState writes a snapshot to the journal.
func (n *Node) writeState(ctx context.Context, w *journal.Writer) error {
	start := time.Now()
	about, write, release := n.machine.copy()
	defer release()
	if err := n.describe(ctx, &about); err != nil {
		return err
	}
	err := w.WriteState(ctx, about, write)
	left, stored := errors.AsType[*journal.DeleteError](err)
	if err != nil && !stored {
		return err
	}
	if left != nil && ctx.Err() == nil {
		n.log.Warn("old parts of the journal stay in the bucket: allow the control plane's role to delete them (isthmus iam policy --role control)", "error", left.Err)
	}
	n.keptSecrets.Store(true)
	n.log.Debug("the journal has a new snapshot", "index", about.Index, "took", time.Since(start))
	return nil
}

// describe completes the description of a copy of the state.
func (n *Node) describe(ctx context.Context, a *journal.About) (err error) {
	a.Cluster, a.ClusterID, a.Incarnation = n.identity.Cluster, n.identity.ClusterID, n.identity.Incarnation
	if n.deps.Secrets != nil {
		a.Secrets, err = n.deps.Secrets(ctx)
	}
	return err
}

// SealedKeys returns the cluster's keys from its newest journal, encrypted as Deps.Secrets returned them, and the cluster that they belong
// to. There may be none.
func SealedKeys(ctx context.Context, store Claims, cluster string) (id Identity, sealed []byte, err error) {
	c := &claim{store: store, key: firstClaimKey(cluster)}
	var found clusterObject
	for err = c.read(ctx, c.key, &found); err == nil; err = c.read(ctx, incarnationKey(cluster, found.Incarnation+1), &found) {
		id.ClusterID, id.Incarnation = found.ClusterID, found.Incarnation
	}
	if !errors.Is(err, objstore.ErrNotFound) {
		return id, nil, err
	}
	if id.Incarnation == 0 {
		return id, nil, fmt.Errorf("the bucket has no cluster %s: %w", cluster, err)
	}
	sealed, err = Bucket{Store: store, Cluster: cluster, Sched: sched.Machine()}.Secrets(ctx, id.Incarnation)
	return id, sealed, err
}

// secretsIn returns the encrypted keys in the newest snapshot of a journal. There may be none.
func secretsIn(ctx context.Context, place journal.Place, have *journal.Contents) ([]byte, error) {
	if len(have.States) == 0 {
		return nil, nil
	}
	about, err := place.About(ctx, have.States[len(have.States)-1])
	if err != nil {
		return nil, err
	}
	return about.Secrets, nil
}

// Backup writes a copy of the state, from which Restore can rebuild the cluster. It has no secrets except those of objects, and those of
// Deps.Secrets, which are encrypted.
func (n *Node) Backup(ctx context.Context, to io.Writer) error {
	if err := n.Confirm(ctx); err != nil {
		return err
	}
	about, write, release := n.machine.copy()
	defer release()
	if err := n.describe(ctx, &about); err != nil {
		return err
	}
	return journal.WriteFile(to, about, write)
}
