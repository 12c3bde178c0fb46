package raft

import (
	"errors"
	"fmt"
	"path/filepath"
	"time"

	hraft "github.com/hashicorp/raft"

	"github.com/isthmusdata/isthmus/control/base"
)

// Config is the configuration of a node.
type Config struct {
	// Dir is the data directory. Open creates it if its parent exists.
	Dir string
	// NodeID is the name of the node. It must never change.
	NodeID string
	// Peers are the nodes of the cluster, this one included, as ParsePeers reads them. They found a new cluster together.
	// Empty: this node founds it alone.
	Peers []string
	// Join makes an empty data directory join a cluster instead of founding one.
	Join bool
	// Keys means that this node can read the cluster's keys in the bucket. An empty node that is listed in its own Peers may then join.
	Keys bool
	// EntryBytes is the maximum size of a log entry with several proposals. A larger proposal, such as the members of
	// a large consumer group, becomes an entry by itself.
	EntryBytes int
	// InFlight is the maximum number of entries that are proposed and not applied yet.
	InFlight int
	// QueueBytes is the maximum size of all queued proposals. A single one may have half of it.
	QueueBytes int
	// SnapshotBytes is how much the log must grow to trigger a snapshot. If the last snapshot was larger, its size applies instead.
	SnapshotBytes int64
	// SnapshotAge triggers a snapshot when the oldest entry that no snapshot covers reaches this age. A leader checks its journal as often.
	SnapshotAge time.Duration
	// TrailingEntries is how many entries stay in the log after a snapshot.
	TrailingEntries uint64
	// ElectionTimeout is how long a node waits for a leader before it becomes a candidate. A single node doesn't wait.
	ElectionTimeout time.Duration
	// TurnLook is how old the last turn check may be before a leader that writes checks again. If the check is twice as old, writes wait for
	// the next one.
	TurnLook time.Duration
	// JournalSync makes every command wait until the journal in the bucket has it. Otherwise the journal may be a second
	// behind.
	JournalSync bool
	// Diskless makes the journal the only log; see OpenDiskless. Dir may then be empty.
	Diskless bool
	// Standby makes a node wait at an empty bucket as at a standby's copy, instead of founding a cluster there.
	Standby bool
	// LogTable names the table in which a diskless leader keeps the end of its log. It may be empty.
	LogTable string
	// ClockJump is how far the wall clock may be ahead of the state time at an election without confirmation.
	ClockJump time.Duration
	// Limits are the limits of the state. Open sets their Meta. They take effect when this node leads.
	Limits base.Limits

	wrapLog func(hraft.LogStore) hraft.LogStore // lets a test fill the disk
}

// Default returns the configuration of a node without Dir.
func Default() Config {
	return Config{
		NodeID:          "1",
		EntryBytes:      128 << 10,
		InFlight:        8,
		QueueBytes:      64 << 20,
		SnapshotBytes:   64 << 20,
		SnapshotAge:     10 * time.Minute,
		TrailingEntries: 128,
		ElectionTimeout: 750 * time.Millisecond,
		TurnLook:        10 * time.Second,
		JournalSync:     true,
		ClockJump:       time.Minute,
		Limits:          base.DefaultLimits(),
	}
}

// largest returns the maximum size of a proposal, in bytes.
func (c Config) largest() int { return max(c.EntryBytes, c.QueueBytes/2) }

// journalEntryBytes is the size of a full entry that waits for the journal. It limits the log to this much for each PUT request.
const journalEntryBytes = 2 << 20

// forProposer returns the settings of the proposer. If entries wait for the journal, only one is in flight, and the next one collects all
// that arrives meanwhile. Several would wait for their PUT requests one after another.
func (c Config) forProposer() Config {
	if c.JournalSync || c.Diskless {
		c.InFlight, c.EntryBytes = 1, max(c.EntryBytes, min(journalEntryBytes, c.QueueBytes))
	}
	return c
}

// Validate reports all errors at once.
func (c Config) Validate() error {
	var faults []error
	fault := func(bad bool, format string, args ...any) {
		if bad {
			faults = append(faults, fmt.Errorf(format, args...))
		}
	}
	fault(c.Dir == "" && !c.Diskless, "the data directory is missing: name it with --data-dir")
	fault(c.Dir != "" && filepath.Clean(c.Dir) == "/", "data directory is /: give one of its own with --data-dir")
	fault(c.LogTable != "" && !c.Diskless, "--log-table is for diskless nodes: add --diskless, or leave it out")
	fault(c.NodeID == "", "node id is empty: give one with --id")
	faults = append(faults, checkPeers(c.Peers, c.NodeID))
	fault(c.EntryBytes < 64<<10 || c.EntryBytes > 4<<20, "entry size %d B is outside 64 KiB to 4 MiB", c.EntryBytes)
	fault(c.InFlight < 1 || c.InFlight > 64, "entries in flight %d is outside 1 to 64", c.InFlight)
	fault(c.QueueBytes < c.EntryBytes, "a queue of %d B is smaller than an entry of %d B", c.QueueBytes, c.EntryBytes)
	fault(c.SnapshotBytes < 1, "snapshot after %d B of log is not positive", c.SnapshotBytes)
	fault(c.SnapshotAge < time.Second, "snapshot after %s is below 1s", c.SnapshotAge)
	fault(c.ElectionTimeout < 10*time.Millisecond, "election timeout %s is below 10ms", c.ElectionTimeout)
	fault(c.TurnLook < 10*time.Millisecond, "turn check interval %s is below 10ms", c.TurnLook)
	fault(c.ClockJump < time.Second, "clock jump %s is below 1s", c.ClockJump)
	return errors.Join(faults...)
}
