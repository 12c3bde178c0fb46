package raft

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	hraft "github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/quorum"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// scriptedLeader sends a real node the requests of a leader, one by one. Entry 7 of term 3 creates the share e7-3, and snapshots have no shares.
type scriptedLeader struct {
	*testbed
	node  *Node
	wire  *hraft.InmemTransport
	term  uint64
	state []byte
}

func newScriptedLeader(t *testing.T) *scriptedLeader {
	l := &scriptedLeader{testbed: newBed(t), term: 10}
	l.config.TrailingEntries = 0
	n := l.lead()
	n.machine.mu.Lock()
	l.state = snapshotOf(t, n.machine.state)
	n.machine.mu.Unlock()
	l.connect(n)
	l.mustAppend(0, 0, 0, 0)
	eventually.True(t, "the node's own term has ended", func() bool { return n.ledTerm.Load() == 0 && n.journal.Load() == nil })
	l.mustInstall(100, 10)
	return l
}

func (l *scriptedLeader) connect(n *Node) {
	l.node = n
	_, l.wire = hraft.NewInmemTransportWithTimeout("leader", time.Minute)
	l.wire.Connect("node", n.transport.Transport)
}

func (l *scriptedLeader) restart() {
	l.t.Helper()
	l.close(l.node)
	n, err := l.open()
	if err != nil {
		l.t.Fatal(err)
	}
	l.t.Cleanup(func() { n.Close() })
	l.connect(n)
}

var leaderHeader = hraft.RPCHeader{ProtocolVersion: hraft.ProtocolVersionMax, ID: []byte("leader"), Addr: []byte("leader")}

// mustAppend sends the entries after previous up to last.
func (l *scriptedLeader) mustAppend(previous, previousTerm, last, commit uint64) {
	l.t.Helper()
	r := &hraft.AppendEntriesRequest{RPCHeader: leaderHeader, Term: l.term, PrevLogEntry: previous, PrevLogTerm: previousTerm, LeaderCommitIndex: commit}
	for i := previous + 1; i <= last; i++ {
		data, err := proto.Marshal(&controlpb.Entry{Term: l.term, Commands: []*controlpb.Command{createShare(fmt.Sprintf("e%d-%d", i, l.term))}})
		if err != nil {
			l.t.Fatal(err)
		}
		r.Entries = append(r.Entries, &hraft.Log{Index: i, Term: l.term, Data: data})
	}
	var answer hraft.AppendEntriesResponse
	if err := l.wire.AppendEntries("1", "node", r, &answer); err != nil || !answer.Success {
		l.t.Fatalf("the node refuses the entries after %d up to %d: %v, %v", previous, last, err, l.node.Err())
	}
}

func (l *scriptedLeader) install(index, term uint64, state io.Reader) error {
	voters := hraft.Configuration{Servers: []hraft.Server{{ID: "1", Address: "node"}, {ID: "leader", Address: "leader"}}}
	var answer hraft.InstallSnapshotResponse
	err := l.wire.InstallSnapshot("1", "node", &hraft.InstallSnapshotRequest{
		RPCHeader: leaderHeader, SnapshotVersion: hraft.SnapshotVersionMax, Term: l.term, LastLogIndex: index, LastLogTerm: term,
		Configuration: hraft.EncodeConfiguration(voters), ConfigurationIndex: 1, Size: int64(len(l.state)),
	}, &answer, state)
	if err == nil && !answer.Success {
		return errors.New("refused")
	}
	return err
}

func (l *scriptedLeader) mustInstall(index, term uint64) {
	l.t.Helper()
	if err := l.install(index, term, bytes.NewReader(l.state)); err != nil {
		l.t.Fatalf("install the snapshot of entry %d: %v", index, err)
	}
}

func (l *scriptedLeader) has(applied uint64, want ...string) {
	l.t.Helper()
	eventually.True(l.t, fmt.Sprint("the node has applied entry ", applied), func() bool { return l.node.Applied() >= applied })
	got := shares(l.node)
	if slices.Sort(got); !slices.Equal(got, want) || l.node.Applied() != applied {
		l.t.Fatalf("after entry %d the node has the shares %v, want %v after entry %d", l.node.Applied(), got, want, applied)
	}
}

// TestI3FollowerContinuesAfterASnapshot begins each story with a node that has just installed the snapshot of entry 100. Each story also
// runs with a restart at its interruption.
func TestI3FollowerContinuesAfterASnapshot(t *testing.T) {
	t.Parallel()
	for name, story := range map[string]func(l *scriptedLeader, interrupt func()){
		"the cluster is idle": func(l *scriptedLeader, interrupt func()) {
			interrupt()
			l.has(100)
		},
		"the answer to the first entries is lost": func(l *scriptedLeader, interrupt func()) {
			l.mustAppend(100, 10, 101, 100)
			interrupt()
			l.mustAppend(100, 10, 102, 102)
			l.has(102, "e101-10", "e102-10")
		},
		"the node's own snapshot has passed entries whose answer was lost": func(l *scriptedLeader, interrupt func()) {
			l.mustAppend(100, 10, 102, 102)
			l.has(102, "e101-10", "e102-10")
			if err := l.node.Snapshot(l.t.Context()); err != nil {
				l.t.Fatal(err)
			}
			interrupt()
			l.mustInstall(100, 10)
			l.mustAppend(100, 10, 103, 103)
			l.has(103, "e101-10", "e102-10", "e103-10")
		},
		"the snapshot arrives again after acknowledged entries": func(l *scriptedLeader, interrupt func()) {
			l.mustAppend(100, 10, 102, 101)
			l.mustInstall(100, 10)
			l.has(101, "e101-10")
			interrupt()
			l.mustAppend(102, 10, 102, 102)
			l.has(102, "e101-10", "e102-10")
		},
		"a snapshot ends in the middle of the log": func(l *scriptedLeader, interrupt func()) {
			l.mustAppend(100, 10, 102, 100)
			l.mustInstall(101, 10)
			interrupt()
			l.mustAppend(102, 10, 102, 102)
			l.has(102, "e101-10", "e102-10")
		},
		"a second snapshot breaks off": func(l *scriptedLeader, interrupt func()) {
			if err := l.install(200, 10, iotest.ErrReader(io.ErrUnexpectedEOF)); err == nil {
				l.t.Fatal("half a snapshot is accepted")
			}
			interrupt()
			l.mustAppend(100, 10, 101, 101)
			l.has(101, "e101-10")
		},
		"a new leader replaces all entries after the snapshot": func(l *scriptedLeader, interrupt func()) {
			l.mustAppend(100, 10, 103, 100)
			l.term++
			l.mustAppend(100, 10, 101, 100)
			interrupt()
			l.mustAppend(101, 11, 101, 101)
			l.has(101, "e101-11")
		},
		"an earlier leader's entries go beyond the next snapshot": func(l *scriptedLeader, interrupt func()) {
			l.mustAppend(100, 10, 105, 100)
			l.term++
			l.mustInstall(102, 11)
			interrupt()
			l.mustAppend(102, 11, 102, 103) // the leader has committed an entry since it chose what to send
			l.mustAppend(102, 11, 103, 103)
			l.has(103, "e103-11")
		},
	} {
		for _, restart := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, restart=%v", name, restart), func(t *testing.T) {
				t.Parallel()
				l := newScriptedLeader(t)
				story(l, func() {
					if restart {
						l.restart()
					}
				})
				l.restart()
				if marked, err := loadNumber(l.node.store, markedKey); err != nil || marked != 0 {
					t.Errorf("the node has lost its vote: %v", err)
				}
			})
		}
	}
}

func TestAnUnreadableSnapshotEndsTheNode(t *testing.T) {
	t.Parallel()
	l := newScriptedLeader(t)
	err := l.install(200, 10, bytes.NewReader(make([]byte, len(l.state))))
	if err == nil || !strings.Contains(fmt.Sprint(l.node.Err()), "install the leader's snapshot") {
		t.Errorf("the leader gets %v, and the node has the error %v", err, l.node.Err())
	}
}

func TestAFollowerIsReadyOnlyWithTheLeadersLog(t *testing.T) {
	t.Parallel()
	l := newScriptedLeader(t)
	l.mustAppend(100, 10, 101, 103)
	l.has(101, "e101-10")
	l.mustAppend(101, 10, 101, 103)
	if err := l.node.settled(); !errors.Is(err, quorum.ErrBehind) {
		t.Errorf("a node that lacks committed entries says %v", err)
	}
	l.mustAppend(101, 10, 103, 103)
	eventually.Succeeds(t, "the node is ready", func() error {
		l.mustAppend(103, 10, 103, 103)
		return l.node.Ready()
	})
}
