package server

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/certreport"
	"github.com/isthmusdata/isthmus/control/quorum"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/internal/sched"
)

const (
	// meetInterval is how often a node reports to the others, and catchUpInterval how often it does so while it doesn't vote or has no
	// leader. An election may wait for the answer; see raft.Node.Remembers.
	meetInterval    = time.Second
	catchUpInterval = 50 * time.Millisecond
	// peerTimeout limits a small request to another node.
	peerTimeout = time.Second
)

// peers are connections to the other control nodes, with certificates on both sides.
type peers struct {
	reach func(ctx context.Context, node string) (net.Conn, error)

	mu    sync.Mutex
	conns map[string]*grpc.ClientConn // by node; nil: closed
}

func newPeers(reach func(ctx context.Context, node string) (net.Conn, error)) *peers {
	return &peers{reach: reach, conns: map[string]*grpc.ClientConn{}}
}

// node returns a connection to a node. Each attempt to connect looks for the node at all its possible addresses.
func (p *peers) node(id string) (controlpb.NodesServiceClient, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.conns == nil {
		return nil, errStopping
	}
	if c := p.conns[id]; c != nil {
		return controlpb.NewNodesServiceClient(c), nil
	}
	c, err := dialNode(nodeName, insecure.NewCredentials(), grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
		return p.reach(ctx, id) // with TLS
	}))
	if err != nil {
		return nil, err
	}
	p.conns[id] = c
	return controlpb.NewNodesServiceClient(c), nil
}

func dialNode(address string, by credentials.TransportCredentials, more ...grpc.DialOption) (*grpc.ClientConn, error) {
	c, err := grpc.NewClient("passthrough:///"+address, append(more, grpc.WithTransportCredentials(by), grpc.WithDisableServiceConfig(),
		grpc.WithNoProxy(), // HTTPS_PROXY is for the internet, and raft's own connections are direct
		grpc.WithStaticStreamWindowSize(controlpb.StreamWindow), grpc.WithStaticConnWindowSize(controlpb.ConnectionWindow),
		// A machine that is gone closes no connection, and its node may run elsewhere by now.
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 3 * time.Second}),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff: backoff.Config{BaseDelay: 50 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: peerTimeout}, MinConnectTimeout: peerTimeout,
		}))...)
	if err != nil {
		return nil, fmt.Errorf("prepare connection to control node %s: %w", address, err)
	}
	return c, nil
}

func (p *peers) close() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	var faults []error
	for _, c := range p.conns {
		faults = append(faults, c.Close())
	}
	p.conns = nil
	return errors.Join(faults...)
}

// meetOthers reports to the other nodes until ctx ends. From the reports, the leader learns when a new node has caught up, and all nodes
// learn how long each log was; see remembered.
func (s *service) meetOthers(ctx context.Context) {
	for ctx.Err() == nil {
		s.collectNodes()
		members, err := s.node.Members()
		interval := meetInterval
		if err == nil && (!s.node.Voter() || (len(members) > 1 && !s.config.Raft.Diskless && !s.node.HearsLeader())) {
			interval = catchUpInterval
		}
		due := certreport.Write(s.certificates.Due()) // also without other nodes, because asking keeps the certificates of status current
		var calls sync.WaitGroup
		for _, m := range members {
			if m.ID != s.node.Identity().Node && !s.config.Raft.Diskless { // a standby reports to the leader by itself
				calls.Go(func() { s.meet(ctx, m, due) })
			}
		}
		calls.Wait()
		sched.Pause(ctx, interval)
	}
}

func (s *service) meet(ctx context.Context, m raft.Member, due []*controlpb.DueCertificate) {
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	there, err := s.peers.node(m.ID)
	if err != nil {
		return
	}
	r := s.node.Report()
	var trailer metadata.MD
	answer, err := there.Meet(ctx, &controlpb.MeetRequest{
		RaftId: r.RaftID, Address: r.Address, Last: r.Last, Written: r.Written, Rules: r.Rules, Listens: r.Listens, Agents: s.agentsAt, Places: r.Places,
		Certificates: due, LacksBucket: r.LacksBucket,
	}, grpc.Trailer(&trailer))
	if err != nil {
		s.log.Debug("another control node does not answer", "node", m.ID, "address", m.Address, "error", err)
		return
	}
	if len(trailer.Get(controlpb.MomentTrailer)) > 0 { // only a leader sends it. Raft knows the leader only if the way back works too
		s.relays.leaderAnswered(m.ID)
	}
	s.node.Remembers(m.ID, lengthIn(answer))
	if answer.GetGone() {
		s.node.Fail(fmt.Errorf("node %s was removed from the cluster, or another machine has taken its place: delete data directory %s, or give this node another id", s.node.Identity().Node, s.config.Raft.Dir))
	}
}

// remembered asks the other nodes how long this node's log was. They know unless they have restarted since.
func (s *service) remembered(ctx context.Context, own raft.Identity, others []raft.Peer) (lengths []quorum.Length) {
	if err := s.openAuthority(own); err != nil {
		return nil // the start reports it
	}
	var there []controlpb.NodesServiceClient
	for _, other := range others {
		c, err := dialNode(s.layer.route(other.Address), credentials.NewTLS(s.memberTLS()))
		if err != nil {
			continue // the others may know it, too
		}
		defer func() { _ = c.Close() }() // no call is in progress on it
		there = append(there, controlpb.NewNodesServiceClient(c))
	}
	for _, answer := range s.askOthers(ctx, peerTimeout, there, &controlpb.MeetRequest{RaftId: own.Member()}) {
		lengths = append(lengths, lengthIn(answer))
	}
	return lengths
}

func lengthIn(answer *controlpb.MeetResponse) quorum.Length {
	return quorum.Length{Last: answer.GetHighest(), Written: answer.GetWritten()}
}

// othersHearLeader asks the other nodes whether one of them hears from a leader.
func (s *service) othersHearLeader(ctx context.Context) bool {
	select {
	case <-s.opened: // raft may ask as soon as it runs
	case <-ctx.Done():
		return false
	}
	members, err := s.node.Members()
	if err != nil {
		return false
	}
	var others []controlpb.NodesServiceClient
	for _, m := range members {
		if m.ID == s.node.Identity().Node {
			continue
		}
		if there, err := s.peers.node(m.ID); err == nil {
			others = append(others, there)
		}
	}
	return slices.ContainsFunc(s.askOthers(ctx, peerTimeout/4, others, &controlpb.MeetRequest{}), (*controlpb.MeetResponse).GetHearsLeader)
}

// askOthers sends a request to several nodes at once, and returns the answers of those that give one.
func (s *service) askOthers(ctx context.Context, timeout time.Duration, others []controlpb.NodesServiceClient, r *controlpb.MeetRequest) (answers []*controlpb.MeetResponse) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	got := make(chan *controlpb.MeetResponse, len(others))
	for _, there := range others {
		go func() {
			answer, err := there.Meet(ctx, r)
			if err != nil {
				s.log.Debug("another control node does not answer", "error", err)
			}
			got <- answer
		}()
	}
	for range others {
		if answer := <-got; answer != nil {
			answers = append(answers, answer)
		}
	}
	return answers
}
