package raft

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	hraft "github.com/hashicorp/raft"

	"github.com/isthmusdata/isthmus/control/quorum"
)

// transportTimeout limits a message to another node and its answer.
const transportTimeout = 5 * time.Second

// pipelineDepth is how many messages to a follower may wait for their answer. Raft stops reading answers after a refusal, for instance
// in a new term, but may send a few more messages before it notices. With its default of 2 the pipeline has no buffer, so such a send
// blocks forever: the follower gets no more entries, and this node can't shut down.
const pipelineDepth = 32

// transport is raft's transport. It can also make raft hold an election at once, and it keeps followers from getting ahead of the leader.
//
// Raft names a member by its id and its address in the log. The address may be out of date, so the layer below gets both, and looks
// for the member: see Node.reach.
type transport struct {
	hraft.Transport
	preVote      hraft.WithPreVote
	inner        hraft.WithClose
	alone        bool // there is no layer to other nodes
	checkElector func(hraft.ServerID) error
	expect       func(snapshot uint64) error // before raft receives it
	applied      func() uint64               // how far this node's state goes
	before       func() uint64               // the entry before the first one of this node's log
	now          func() time.Duration
	lag          ownLag
	calls        chan hraft.RPC
	done         chan struct{}
	once         sync.Once
}

// openTransport returns the transport over Deps.Layer. Without a layer, no other node can join.
func (n *Node) openTransport() *transport {
	t := &transport{calls: make(chan hraft.RPC), done: make(chan struct{}), alone: n.deps.Layer == nil, checkElector: n.checkElector, applied: n.machine.reached}
	log := n.store // a request may arrive while the node closes
	t.now = n.mono
	t.before = func() uint64 {
		before, _ := log.Span()
		return before
	}
	t.expect = func(snapshot uint64) error {
		err := log.SetUint64([]byte(receivedKey), snapshot)
		if err != nil {
			n.Fail(fmt.Errorf("write log.db: %w", err))
		}
		return err
	}
	if t.alone {
		_, m := hraft.NewInmemTransport(hraft.ServerAddress(n.config.NodeID))
		t.Transport, t.preVote, t.inner = m, m, m
	} else {
		m := hraft.NewNetworkTransportWithConfig(&hraft.NetworkTransportConfig{
			Stream: seekingLayer{n.deps.Layer, n}, MaxPool: 3, MaxRPCsInFlight: pipelineDepth, Timeout: transportTimeout, Logger: raftLogger(n.log),
		})
		t.Transport, t.preVote, t.inner = m, m, m
	}
	go t.forward()
	return t
}

func (t *transport) forward() {
	from := t.Transport.Consumer()
	for {
		select {
		case call := <-from:
			if t.answerKnownSnapshot(call) {
				continue
			}
			if err := t.admit(call.Command); err != nil {
				call.Respond(nil, err)
				continue
			}
			select {
			case t.calls <- call:
			case <-t.done:
				call.Respond(nil, hraft.ErrRaftShutdown)
			}
		case <-t.done:
			return
		}
	}
}

// admit prepares a request for raft, or refuses it.
func (t *transport) admit(request any) error {
	switch r := request.(type) {
	case *hraft.RequestVoteRequest:
		nameCandidate(r)
		return t.checkElector(hraft.ServerID(r.ID))
	case *hraft.RequestPreVoteRequest:
		return t.checkElector(hraft.ServerID(r.ID))
	case *hraft.AppendEntriesRequest:
		t.lag.offered(t.now(), r, t.applied())
		fitToLog(r, t.before())
	case *hraft.InstallSnapshotRequest:
		return t.expect(r.LastLogIndex)
	}
	return nil
}

// idEnd separates the id of a member from an address. Neither contains it.
const idEnd = "="

// nameCandidate adds the candidate's id to its address. Raft stores only the address with its vote, and grants a repeated request of
// the same candidate. If two nodes swap their addresses, it could vote for both of them in one term.
func nameCandidate(r *hraft.RequestVoteRequest) {
	if len(r.ID) > 0 {
		r.Addr = []byte(string(r.ID) + idEnd + string(r.Addr))
	}
}

// DecodePeer implements hraft.Transport. It returns an address without the id that nameCandidate has added.
func (t *transport) DecodePeer(b []byte) hraft.ServerAddress {
	return t.Transport.DecodePeer(b[strings.LastIndex(string(b), idEnd)+1:])
}

// Consumer implements hraft.Transport.
func (t *transport) Consumer() <-chan hraft.RPC { return t.calls }

// both returns what seekingLayer needs to find a member.
func (t *transport) both(id hraft.ServerID, address hraft.ServerAddress) hraft.ServerAddress {
	if t.alone {
		return address
	}
	return hraft.ServerAddress(string(id) + idEnd + string(address))
}

// limitCommit lowers the commit index that a follower is told (I9). The follower still stores all entries, so commits don't wait.
func (t *transport) limitCommit(r *hraft.AppendEntriesRequest) {
	r.LeaderCommitIndex = quorum.Visible(r.LeaderCommitIndex, t.applied())
}

// AppendEntriesPipeline implements hraft.Transport.
func (t *transport) AppendEntriesPipeline(id hraft.ServerID, at hraft.ServerAddress) (hraft.AppendPipeline, error) {
	p, err := t.Transport.AppendEntriesPipeline(id, t.both(id, at))
	if err != nil {
		return nil, err
	}
	return pipeline{p, t}, nil
}

// pipeline sends entries as transport.AppendEntries does, without waiting for the answers.
type pipeline struct {
	hraft.AppendPipeline
	transport *transport
}

// AppendEntries implements hraft.AppendPipeline.
func (p pipeline) AppendEntries(r *hraft.AppendEntriesRequest, answer *hraft.AppendEntriesResponse) (hraft.AppendFuture, error) {
	p.transport.limitCommit(r)
	return p.AppendPipeline.AppendEntries(r, answer)
}

// AppendEntries implements hraft.Transport.
func (t *transport) AppendEntries(id hraft.ServerID, at hraft.ServerAddress, r *hraft.AppendEntriesRequest, answer *hraft.AppendEntriesResponse) error {
	t.limitCommit(r)
	return t.Transport.AppendEntries(id, t.both(id, at), r, answer)
}

// RequestVote implements hraft.Transport.
func (t *transport) RequestVote(id hraft.ServerID, at hraft.ServerAddress, r *hraft.RequestVoteRequest, answer *hraft.RequestVoteResponse) error {
	if err := t.checkElector(id); err != nil {
		return err
	}
	return t.Transport.RequestVote(id, t.both(id, at), r, answer)
}

// RequestPreVote implements hraft.WithPreVote.
func (t *transport) RequestPreVote(id hraft.ServerID, at hraft.ServerAddress, r *hraft.RequestPreVoteRequest, answer *hraft.RequestPreVoteResponse) error {
	if err := t.checkElector(id); err != nil {
		return err
	}
	return t.preVote.RequestPreVote(id, t.both(id, at), r, answer)
}

// InstallSnapshot implements hraft.Transport.
func (t *transport) InstallSnapshot(id hraft.ServerID, at hraft.ServerAddress, r *hraft.InstallSnapshotRequest, answer *hraft.InstallSnapshotResponse, data io.Reader) error {
	return t.Transport.InstallSnapshot(id, t.both(id, at), r, answer, data)
}

// TimeoutNow implements hraft.Transport.
func (t *transport) TimeoutNow(id hraft.ServerID, at hraft.ServerAddress, r *hraft.TimeoutNowRequest, answer *hraft.TimeoutNowResponse) error {
	return t.Transport.TimeoutNow(id, t.both(id, at), r, answer)
}

// Close implements hraft.WithClose.
func (t *transport) Close() error {
	t.once.Do(func() { close(t.done) })
	return t.inner.Close()
}

// elect makes raft hold an election now instead of after a timeout.
func (t *transport) elect() error {
	return t.call(&hraft.TimeoutNowRequest{RPCHeader: hraft.RPCHeader{ProtocolVersion: hraft.ProtocolVersionMax}}).Error
}
