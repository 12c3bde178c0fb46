package raft

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"sync/atomic"
	"time"

	hraft "github.com/hashicorp/raft"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/raft/internal/disk"
)

// errNoValue means that log.db has no value for a key.
var errNoValue = disk.ErrNotFound

// Keys of numbers in the log's file, which a node deletes when it joins again.
const (
	markedKey   = "isthmus-older-copy" // 1 or missing; see quorum.Directory.Marked
	receivedKey = "isthmus-received"   // the last entry of the snapshot that a leader began to send last
)

// loadNumber returns 0 if the key has no value.
func loadNumber(log *disk.Log, key string) (uint64, error) {
	number, err := log.GetUint64([]byte(key))
	if err != nil && !errors.Is(err, errNoValue) {
		return 0, fmt.Errorf("read log.db: %w", err)
	}
	return number, nil
}

// raiseNumber stores a number, unless the key has a higher one.
func raiseNumber(log *disk.Log, key string, number uint64) error {
	if old, err := loadNumber(log, key); err != nil || old >= number {
		return err
	}
	if err := log.SetUint64([]byte(key), number); err != nil {
		return fmt.Errorf("write log.db: %w", err)
	}
	return nil
}

// load opens the log and the snapshots, and restores the newest snapshot. It does not need the bucket, so a damaged
// directory gives an error at once.
func (n *Node) load() (err error) {
	if err := n.openStores(); err != nil {
		return n.dir.refuse(err)
	}
	n.machine = &machine{
		limits: n.config.Limits, applied: n.deps.Applied, restored: n.deps.Restored, fail: n.Fail, m: n.m, mono: n.mono,
		stopping: func() bool { return n.ctx.Err() != nil }, several: n.several.Load,
		state: control.NewState(n.config.Limits),
	}
	return n.dir.refuse(n.restore())
}

func (n *Node) openStores() (err error) {
	if n.identity.Ready && n.identity.Format < nodeFormat {
		if err := n.upgrade(); err != nil {
			return err
		}
	}
	log := n.dir.logPath()
	_, err = os.Stat(log)
	missing := errors.Is(err, os.ErrNotExist)
	switch {
	case n.identity.Ready && missing:
		return incompleteDir("it has lost its log, log.db")
	case missing, n.identity.Format < nodeFormat: // nothing has been acknowledged yet
		n.store, err = disk.CreateLog(log)
	default:
		n.store, err = disk.OpenLog(log)
	}
	if err != nil {
		return err
	}
	n.snapshotStore, err = disk.OpenSnapshots(n.dir.snapshotPath())
	return err
}

// upgrade adds checksums to the files of an earlier version. After a crash the next start repeats it.
func (n *Node) upgrade() error {
	if err := disk.Upgrade(n.dir.logPath(), n.dir.snapshotPath(), raftLogger(n.log)); err != nil {
		return err
	}
	n.identity.Format = nodeFormat
	if err := n.dir.store(n.identity); err != nil {
		return err
	}
	n.claim.identity = n.identity
	n.log.Info("data directory upgraded: all its files have checksums now", "dir", n.dir.path)
	return nil
}

// logStore is raft's log. After a failed write it accepts no other: nobody knows how much reached the disk, and raft
// would continue in a new term after entries that it believes are missing.
//
// It is no hraft.MonotonicLogStore, because raft empties such a log after a snapshot from the leader but remembers its last index, and
// then refuses all entries. installer moves the log instead.
type logStore struct {
	hraft.LogStore
	cut       func(from uint64) error
	snapshots *disk.Snapshots
	path      string
	fail      func(error)
	m         *metrics
	broken    atomic.Bool
	// replaceable reports whether another node can take over from this one.
	replaceable func() bool
}

// slowWrite is how long a write of the log may take before a leader with other voters gives up. While it waits, raft can't
// notice anything else, and the others believe that all is well.
const slowWrite = 4 * time.Second

// DeleteRange implements hraft.LogStore. Raft deletes entries that the snapshot has, and entries after the snapshot that a new leader
// replaces. Either may be the whole log, so only the snapshot tells where the log continues.
func (s *logStore) DeleteRange(from, to uint64) error {
	snapshot, err := newestSnapshot(s.snapshots)
	switch {
	case err != nil:
		return err
	case from > snapshot.Index:
		return s.cut(from)
	}
	return s.LogStore.DeleteRange(from, to)
}

func (s *logStore) StoreLog(l *hraft.Log) error { return s.StoreLogs([]*hraft.Log{l}) }

func (s *logStore) StoreLogs(logs []*hraft.Log) error {
	if s.broken.Load() {
		return ErrStopped
	}
	start := time.Now()
	watch := watchWrite(func() {
		if s.replaceable() {
			s.fail(fmt.Errorf("a write of %s takes longer than %s: another node takes over; look at the disk", s.path, slowWrite))
		}
	})
	defer watch.stop()
	if err := s.LogStore.StoreLogs(logs); err != nil {
		s.broken.Store(true)
		err = fmt.Errorf("write %s: %w (free some disk space and start again; acknowledged data is safe)", s.path, err)
		s.fail(err)
		return err
	}
	s.m.logged.Observe(time.Since(start).Seconds())
	return nil
}

// voteStore stores raft's term and vote.
//
// Raft panics if it cannot store its term, which would end the whole process at once. So while raft runs, a failed
// write ends the node and then the calling goroutine, which is raft's main loop. Its deferred functions run, the
// node no longer leads, and the process shuts down cleanly. NewRaft also stores a term, before raft runs. That
// write only returns an error, and newRaft recovers the panic.
type voteStore struct {
	hraft.StableStore
	path      string
	fail      func(error)
	tolerated atomic.Int64 // how many of the next writes may fail without ending the node
}

func newVoteStore(s hraft.StableStore, path string, fail func(error)) *voteStore {
	v := &voteStore{StableStore: s, path: path, fail: fail}
	v.tolerated.Store(1 << 62)
	return v
}

// tolerate lets the next n writes fail without ending the node.
func (s *voteStore) tolerate(n int64) { s.tolerated.Store(n) }

func (s *voteStore) Set(key, value []byte) error {
	return s.check(s.StableStore.Set(key, value))
}

func (s *voteStore) SetUint64(key []byte, value uint64) error {
	return s.check(s.StableStore.SetUint64(key, value))
}

func (s *voteStore) check(err error) error {
	quiet := s.tolerated.Add(-1) >= 0
	if err == nil {
		return nil
	}
	err = fmt.Errorf("write %s: %w (free some disk space and start again)", s.path, err)
	if quiet {
		return err
	}
	s.fail(err)
	runtime.Goexit()
	return err
}
