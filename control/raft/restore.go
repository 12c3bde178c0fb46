package raft

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	hraft "github.com/hashicorp/raft"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/journal"
	"github.com/isthmusdata/isthmus/control/logtable"
	"github.com/isthmusdata/isthmus/control/raft/internal/disk"
	"github.com/isthmusdata/isthmus/internal/objstore"
)

// lostTerms is how many terms a restore skips, because lost entries may belong to later terms.
const lostTerms = 32

// RestoreOptions specify what to restore, and where.
type RestoreOptions struct {
	// Dir is the new data directory. It must be empty or missing, or be that of a restore that was killed.
	Dir string
	// Diskless restores to the bucket alone, for OpenDiskless. Dir is then ignored.
	Diskless bool
	// NodeID is the name of the new node.
	NodeID string
	// Cluster is the name of the cluster, and Store its bucket, which errors call Bucket.
	Cluster string
	Store   Claims
	Bucket  string
	// Backup is a file of Node.Backup. If it is nil, the journal in the bucket is restored. If that reaches as far, the error wraps
	// ErrOlderBackup.
	Backup io.Reader
	// AcceptGap restores the state before a missing or damaged part of the journal. Otherwise the error wraps a *journal.Gap.
	AcceptGap bool
	// OpenTable opens the table in which the log of a diskless cluster continues.
	OpenTable logtable.Opener
	// WithoutTable restores what the bucket has if that table is no help. Otherwise the error wraps a *journal.TableError.
	WithoutTable bool
	// OtherBucket opens the second bucket of a state that has a pair, so that Restore doesn't split the pair. If it is nil, Restore does
	// without that bucket.
	OtherBucket func(context.Context, *controlpb.Pair) (Bucket, error)
	// Pause is the longest that an old leader takes to notice that it must no longer lead. The default suits the
	// default of Config.TurnLook.
	Pause  time.Duration
	Logger *slog.Logger
}

// Restored is a rebuilt state, which Save writes to the data directory.
type Restored struct {
	// State is the state as it was. Save begins its new incarnation.
	State *control.State
	// Identity is that of the new data directory.
	Identity Identity
	// From is the incarnation that is continued.
	From uint32
	// Crossed means that From has run at the other bucket of a pair. Switch and FailOver then swap the buckets in State.
	Crossed bool
	// Index is that of the last entry in the state.
	Index uint64
	// Taken is the time of the last command in the state.
	Taken time.Time
	// Missing is the length of the period before the old leader stopped in which acknowledged writes may be lost. It is 0 if
	// nothing is lost.
	Missing time.Duration
	// Gap describes the gap in the journal before which the state ends, if there is one. Everything after Taken is then lost.
	Gap string
	// WithoutTable says why the end of the log could not be read from its table, if so.
	WithoutTable string
	// Origin decides whether the state is complete. If Store is a copy of the cluster's bucket, the caller must say so here before Save.
	Origin control.Origin
	// Secrets are those of Deps.Secrets, encrypted.
	Secrets []byte
	// JournalKey is what DisklessDeps.UseSecrets returns for Secrets. With RestoreOptions.Diskless, Save needs both.
	JournalKey []byte
	// Unread says which part of the audit's archive could not be read for Origin.Later.
	Unread []string

	options RestoreOptions
	dir     *dataDir
	ownsDir bool // it is marked as unfinished
	machine *machine
	claim   *claim
	gone    uint32 // a later incarnation whose objects were all deleted, or 0
	left    uint32 // a later incarnation that a switch has claimed for the other bucket, or 0
	exceeds uint32 // the newest incarnation that the other bucket has claimed
}

// Restore rebuilds the state of a cluster that has lost its data directory, or of a backup. It changes nothing until it has read the state.
// Then it makes sure that no old leader can continue:
//
//  1. It claims the next incarnation.
//  2. It takes the next turn of the old one, and waits until its leader must have noticed.
//  3. It reads the journal to its end and closes it there. A leader that can't write its journal answers nothing more.
//
// check may refuse the restore before it changes the bucket. It may read State, Secrets and the cluster's id, and may be nil. The caller
// must call Save or Close.
func Restore(ctx context.Context, o RestoreOptions, check func(context.Context, *Restored) error) (_ *Restored, err error) {
	r, err := newRestored(o)
	if err != nil {
		return nil, err
	}
	defer r.closeAfter(&err)
	var about *journal.About
	if o.Backup != nil {
		if about, err = journal.ReadFile(o.Backup); err != nil {
			return nil, err
		}
	}
	first, last, err := r.incarnations(ctx, about)
	if err != nil {
		return nil, err
	}
	var takeover *journal.Takeover
	if about == nil {
		takeover, err = r.readJournal(ctx, first, last)
	} else if err = r.checkBackup(ctx, about, first, last); err == nil { // first, so that memory holds one state at a time
		err = r.readBackup(about)
	}
	if err == nil {
		err = r.checkPair(ctx, takeover == nil || takeover.Gap != nil)
	}
	if err == nil && check != nil {
		err = check(ctx, r)
	}
	if err != nil {
		return nil, err
	}
	if err := r.claimAfter(ctx, last); err != nil {
		return nil, err
	}
	if about == nil {
		err = r.takeOver(ctx, takeover, func(ctx context.Context) error { return r.fenceAll(ctx, first, last) })
	} else {
		err = r.stopForBackup(ctx, about, first, last)
	}
	if err != nil {
		return nil, err
	}
	r.Origin.Later = r.eventsOfArchive(ctx)
	return r, nil
}

// newRestored locks the new data directory.
func newRestored(o RestoreOptions) (_ *Restored, err error) {
	if o.Pause == 0 {
		o.Pause = 2 * Default().TurnLook
	}
	r := &Restored{options: o, claim: &claim{store: o.Store, bucket: o.Bucket, dir: o.Dir, log: o.Logger}}
	if o.Diskless {
		r.options.Dir = "the bucket"
		return r, nil
	}
	if r.dir, err = openDir(o.Dir); err != nil {
		return nil, err
	}
	defer r.closeAfter(&err)
	if err := r.dir.beginRestore(); err != nil {
		return nil, err
	}
	r.ownsDir = true
	return r, nil
}

func (r *Restored) closeAfter(err *error) {
	if *err != nil {
		*err = errors.Join(*err, r.Close())
	}
}

// incarnations returns the first and the last incarnation that were claimed in the bucket. A backup can be restored to a
// bucket without any: then last is 0.
func (r *Restored) incarnations(ctx context.Context, backup *journal.About) (first, last uint32, err error) {
	r.claim.key = firstClaimKey(r.options.Cluster)
	var found clusterObject
	err = r.claim.retry(ctx, func(ctx context.Context) error { return r.claim.read(ctx, r.claim.key, &found) })
	switch {
	case err == nil:
	case backup != nil && mayBeFree(err):
		r.Identity = Identity{ClusterID: backup.ClusterID, Incarnation: backup.Incarnation}
		return 1, 0, nil
	case errors.Is(err, objstore.ErrNotFound):
		return 0, 0, fmt.Errorf("bucket %s has no cluster %s (%w): check --bucket and --cluster", r.options.Bucket, r.options.Cluster, err)
	default:
		return 0, 0, err
	}
	if backup != nil && backup.ClusterID != found.ClusterID {
		return 0, 0, fmt.Errorf("the backup is of cluster %s (id %s), and bucket %s has a cluster with id %s: name the bucket of the backup's cluster, or another prefix", backup.Cluster, backup.ClusterID, r.options.Bucket, found.ClusterID)
	}
	r.Identity.ClusterID, first, last = found.ClusterID, found.Incarnation, found.Incarnation
	for {
		err := r.claim.retry(ctx, func(ctx context.Context) error {
			return r.claim.read(ctx, incarnationKey(r.options.Cluster, last+1), &found)
		})
		if errors.Is(err, objstore.ErrNotFound) {
			return first, last, nil
		}
		if err != nil {
			return 0, 0, err
		}
		last++
	}
}

// source returns the newest incarnation with a journal. One that was claimed by a restore that did not finish has none. But if a
// node has led it, its journal is lost, and an earlier one would be an old state.
func (r *Restored) source(ctx context.Context, first, last uint32) (uint32, error) {
	for i := last; i >= first; i-- {
		var have *journal.Contents
		var turn turnObject
		led := false
		err := r.claim.retry(ctx, func(ctx context.Context) (err error) {
			if have, err = r.journal(i).Contents(ctx); err != nil || have.Usable() || i == first {
				return err
			}
			if err = r.claim.read(ctx, turnKeyOf(r.options.Cluster, i, 1), &turn); errors.Is(err, objstore.ErrNotFound) {
				return nil
			}
			led = turn.Restored == 0
			return err
		})
		if err != nil {
			return 0, err
		}
		if have.Usable() {
			return i, nil
		}
		if led || len(have.Parts) > 0 {
			return 0, fmt.Errorf("the journal %s has lost its beginning, a snapshot or its first part: bring the objects back from versions or a copy, or %w", r.journal(i).Prefix, errNoJournal)
		}
	}
	return 0, fmt.Errorf("bucket %s has no journal of cluster %s: %w", r.options.Bucket, r.options.Cluster, errNoJournal)
}

func (r *Restored) journal(incarnation uint32) journal.Place {
	return journalPlace(r.options.Store, r.options.Cluster, incarnation)
}

// claimAfter claims the new incarnation (I12). It is the partitions' leader epoch, so it must also follow that of a backup, which an old copy
// of the bucket may lack. Claims have no gaps.
func (r *Restored) claimAfter(ctx context.Context, last uint32) error {
	if last == 0 { // a backup in a new bucket
		return r.claimNext(ctx, firstClaimKey(r.options.Cluster), max(r.From, r.exceeds)+1)
	}
	for next := last + 1; next <= max(last, r.From, r.gone, r.exceeds)+1; next++ {
		if err := r.claimNext(ctx, incarnationKey(r.options.Cluster, next), next); err != nil {
			return err
		}
	}
	return nil
}

func (r *Restored) claimNext(ctx context.Context, key string, next uint32) error {
	r.Identity = Identity{Format: nodeFormat, Node: r.options.NodeID, Cluster: r.options.Cluster, ClusterID: r.Identity.ClusterID, Incarnation: next, Ready: true}
	r.claim.identity = r.Identity
	object := clusterObject{
		ClusterID: r.Identity.ClusterID, Cluster: r.Identity.Cluster, Incarnation: next, Created: time.Now().UTC().Format(time.RFC3339),
		Diskless: r.options.Diskless, From: r.From, Crossed: r.Crossed,
	}
	err := r.claim.retry(ctx, func(ctx context.Context) error {
		return r.claim.createObject(ctx, key, parallelPuts, func(put int) any { object.Put = put; return object })
	})
	if errors.Is(err, objstore.ErrExists) {
		return fmt.Errorf("another restore has just claimed incarnation %d (%s): wait for it, or run this one again if the other has failed", next, key)
	}
	return err
}

func (r *Restored) fenceAll(ctx context.Context, first, last uint32) error {
	for i := first; i <= last; i++ {
		if err := r.fence(ctx, i); err != nil {
			return err
		}
	}
	return nil
}

// fence takes the next turn of an incarnation, so that no node can lead in it again.
func (r *Restored) fence(ctx context.Context, incarnation uint32) error {
	o := turnObject{ClusterID: r.Identity.ClusterID, Node: r.options.NodeID, Dir: r.options.Dir, Restored: r.Identity.Incarnation}
	return r.claim.retry(ctx, func(ctx context.Context) error { return r.options.target().takeNextTurn(ctx, incarnation, o) })
}

// readJournal rebuilds the state from what the newest journal has so far.
func (r *Restored) readJournal(ctx context.Context, first, last uint32) (_ *journal.Takeover, err error) {
	if r.From, err = r.source(ctx, first, last); err != nil {
		return nil, err
	}
	t := &journal.Takeover{
		Place: r.journal(r.From), Pause: r.options.Pause, AcceptGap: r.options.AcceptGap,
		OpenTable: r.options.OpenTable, WithoutTable: r.options.WithoutTable,
		Begin: func(about *journal.About, state io.ReadCloser) error {
			if err := r.newMachine(r.From); err != nil || about == nil {
				return err
			}
			r.began(about)
			return r.machine.Restore(state)
		},
		Apply: func(e *journal.Entry) error { return r.machine.replay(e) },
	}
	if err := t.Read(ctx); err != nil {
		return nil, fmt.Errorf("read the journal: %w", err)
	}
	if r.gone, err = r.successor(ctx, last); err != nil {
		return nil, err
	}
	if gap := r.gapAfter(t); gap != nil && !r.options.AcceptGap {
		return nil, gap
	}
	r.finishReading()
	return t, r.readSecrets(ctx)
}

// successor returns the incarnation that has stopped the last one with a claim, or 0. A restore claims before it stops anybody, so somebody
// has deleted that claim.
func (r *Restored) successor(ctx context.Context, last uint32) (uint32, error) {
	var turn turnObject
	err := r.claim.retry(ctx, func(ctx context.Context) (err error) {
		turn, err = r.options.target().readLastTurn(ctx, last)
		return err
	})
	if errors.Is(err, errUnexpectedContent) { // the restore needs nothing else of it
		r.options.Logger.Warn("cannot tell whether a later incarnation has continued the journal", "error", err)
		return 0, nil
	}
	return turn.Restored, err
}

// gapAfter returns the gap at which reading has ended, or nil. A journal that is whole may have been continued by one that is gone.
func (r *Restored) gapAfter(t *journal.Takeover) *journal.Gap {
	if t.Gap == nil && r.left != 0 {
		return r.leftGap(t.Last())
	}
	if t.Gap != nil || r.gone == 0 {
		return t.Gap
	}
	key := incarnationKey(r.options.Cluster, r.gone)
	return &journal.Gap{First: t.Last() + 1, Key: key, Damage: fmt.Errorf("incarnation %d has continued it, and %s is gone", r.gone, key)}
}

// takeOver stops the old leader, and reads what it has added.
func (r *Restored) takeOver(ctx context.Context, t *journal.Takeover, fence func(context.Context) error) error {
	t.Fence, t.By = fence, fmt.Sprintf("incarnation %d, in %s", r.Identity.Incarnation, r.options.Dir)
	last, whole, err := t.Run(ctx)
	if err != nil {
		return fmt.Errorf("read the journal: %w", err)
	}
	r.machine.index.Store(last)
	gap := r.gapAfter(t)
	if r.Origin.Whole = whole && gap == nil; !r.Origin.Whole {
		r.Missing = journal.DefaultPolicy().Lag
	}
	r.finishReading()
	if t.TableError != nil {
		r.WithoutTable = t.TableError.Error()
	}
	if errors.Is(t.TableError, journal.ErrTableAhead) {
		r.Missing = max(r.Missing, time.Since(r.Taken))
	}
	if gap != nil {
		r.Gap, r.Missing = gap.Error(), max(r.Missing, time.Since(r.Taken))
	}
	return r.readSecrets(ctx)
}

// readSecrets is for a young diskless cluster, which has no snapshot.
func (r *Restored) readSecrets(ctx context.Context) error {
	if len(r.Secrets) > 0 {
		return nil
	}
	return r.claim.retry(ctx, func(ctx context.Context) (err error) {
		r.Secrets, err = r.claim.readKeys(ctx, r.options.Cluster, r.From)
		return err
	})
}

func (r *Restored) began(about *journal.About) {
	r.machine.index.Store(about.Index)
	r.machine.term = about.Term
	r.Secrets = about.Secrets
}

func (r *Restored) finishReading() {
	r.State, r.Index = r.machine.state, r.machine.index.Load()
	r.Taken = time.UnixMilli(r.State.Time()).UTC()
}

func (r *Restored) newMachine(incarnation uint32) (err error) {
	r.machine, err = newReplayer(base.Meta{Cluster: r.options.Cluster, ClusterID: r.Identity.ClusterID, Incarnation: incarnation})
	return err
}

// Save begins the new incarnation, and writes the state to its journal and to the data directory. A node can start there afterwards.
func (r *Restored) Save(ctx context.Context) error {
	r.State.BeginIncarnation(r.Identity.Incarnation, r.Origin, func() []byte {
		key := make([]byte, 32)
		_, _ = rand.Read(key) // never fails: crypto/rand ends the process instead
		return key
	})
	about, s := r.machine.snapshot()
	defer s.Release()
	about.Cluster, about.ClusterID, about.Incarnation, about.Secrets = r.Identity.Cluster, r.Identity.ClusterID, r.Identity.Incarnation, r.Secrets
	about.Term, about.Sync = about.Term+lostTerms, true // each leader stores a part before it answers
	if r.options.Diskless {
		by, err := newSecretsCipher(r.JournalKey)
		if err != nil {
			return err
		}
		about.Hidden = hiddenOf(by, s)
	}
	if err := r.journal(r.Identity.Incarnation).WriteState(ctx, about, writerOf(s)); err != nil {
		return err
	}
	if r.options.Diskless {
		return r.claim.retry(ctx, func(ctx context.Context) error { return r.claim.writeKeys(ctx, r.Identity, r.Secrets) })
	}
	if err := r.writeDir(about.Index, about.Term); err != nil {
		return fmt.Errorf("write data directory %s: %w", r.dir.path, err)
	}
	return errors.Join(r.dir.finishRestore(r.Identity), r.Close())
}

func (r *Restored) writeDir(index, term uint64) error {
	snapshots, err := disk.OpenSnapshots(r.dir.snapshotPath())
	if err != nil {
		return err
	}
	id := r.Identity.Node
	voters := hraft.Configuration{Servers: []hraft.Server{{ID: hraft.ServerID(id), Address: hraft.ServerAddress(id)}}}
	sink, err := snapshots.Create(hraft.SnapshotVersionMax, index, term, voters, index, nil)
	if err != nil {
		return err
	}
	s := r.State.Snapshot()
	defer s.Release()
	if _, err := s.WriteTo(sink); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	if err := sink.Close(); err != nil {
		return err
	}
	log, err := disk.CreateLogAfter(r.dir.logPath(), index)
	if err != nil {
		return err
	}
	return errors.Join(log.SetUint64([]byte("CurrentTerm"), term), log.Close())
}

// Close releases the data directory, and removes what a failed restore has written there. After Save it does nothing.
func (r *Restored) Close() error {
	if r.dir == nil {
		return nil
	}
	dir := r.dir
	r.dir = nil
	if dir.has("node.json") {
		return dir.Close()
	}
	var err error
	if r.ownsDir {
		if err = dir.empty(); err == nil {
			err = os.Remove(filepath.Join(dir.path, unfinishedFile))
		}
	}
	return errors.Join(err, os.Remove(filepath.Join(dir.path, "lock")), dir.Close())
}
