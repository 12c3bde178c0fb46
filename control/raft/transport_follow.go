package raft

import (
	"io"
	"slices"
	"sync"
	"time"

	hraft "github.com/hashicorp/raft"

	"github.com/isthmusdata/isthmus/control/quorum"
)

// A leader repeats a request if the answer gets lost. hashicorp/raft mishandles two such repetitions: it refuses entries that follow
// one which only the snapshot has, and it installs a snapshot that the log has passed, which takes the state back. This file prevents both.

// ownLag is how far this node is behind the leader, judged by the leader's requests.
type ownLag struct {
	mu   sync.Mutex
	term uint64 // of the newest leader
	lag  quorum.Lag
}

func (o *ownLag) offered(now time.Duration, r *hraft.AppendEntriesRequest, applied uint64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if r.Term >= o.term {
		o.term = r.Term
		o.lag.Offered(now, r.PrevLogEntry, r.LeaderCommitIndex, applied)
	}
}

func (o *ownLag) get() *quorum.Lag {
	o.mu.Lock()
	defer o.mu.Unlock()
	lag := o.lag
	return &lag
}

// fitToLog adapts a request to a log that begins after the entry before. The entries up to that one are committed, so they match those of
// every leader that raft accepts, and need no comparison.
func fitToLog(r *hraft.AppendEntriesRequest, before uint64) {
	// Raft would commit up to the end of its log, where an earlier leader's entries may remain.
	r.LeaderCommitIndex = min(r.LeaderCommitIndex, r.PrevLogEntry+uint64(len(r.Entries)))
	if r.PrevLogEntry <= before {
		r.PrevLogEntry, r.PrevLogTerm = 0, 0
		r.Entries = slices.DeleteFunc(r.Entries, func(e *hraft.Log) bool { return e.Index <= before })
	}
}

// answerKnownSnapshot answers a request to install a snapshot if this node has all entries of it, and reports whether it did.
//
// It asks raft to append nothing after the snapshot's last entry. Raft then checks the term and compares the logs, after it has finished
// all earlier requests.
func (t *transport) answerKnownSnapshot(call hraft.RPC) bool {
	r, ok := call.Command.(*hraft.InstallSnapshotRequest)
	for ok {
		before := t.before()
		probe := &hraft.AppendEntriesRequest{
			RPCHeader: r.RPCHeader, Term: r.Term,
			PrevLogEntry: r.LastLogIndex, PrevLogTerm: r.LastLogTerm, LeaderCommitIndex: r.LastLogIndex,
		}
		fitToLog(probe, before)
		result := t.call(probe)
		if result.Error != nil {
			go answerSnapshot(call, nil, result.Error)
			return true
		}
		if a, is := result.Response.(*hraft.AppendEntriesResponse); is && a.Success {
			go answerSnapshot(call, &hraft.InstallSnapshotResponse{RPCHeader: a.RPCHeader, Term: a.Term, Success: true}, nil)
			return true
		}
		ok = t.before() != before // another snapshot has shortened the log meanwhile
	}
	return false
}

// answerSnapshot first reads the snapshot, because the leader reads no answer until it has sent all of it.
func answerSnapshot(call hraft.RPC, answer *hraft.InstallSnapshotResponse, err error) {
	if _, unread := io.Copy(io.Discard, call.Reader); err == nil {
		err = unread
	}
	call.Respond(answer, err)
}

// call passes a request of this node's own to raft, and waits for the answer.
func (t *transport) call(request any) hraft.RPCResponse {
	answer := make(chan hraft.RPCResponse, 1)
	select {
	case t.calls <- hraft.RPC{Command: request, RespChan: answer}:
	case <-t.done:
		return hraft.RPCResponse{Error: hraft.ErrRaftShutdown}
	}
	select {
	case a := <-answer:
		return a
	case <-t.done:
		return hraft.RPCResponse{Error: hraft.ErrRaftShutdown}
	}
}
