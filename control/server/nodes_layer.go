package server

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	hraft "github.com/hashicorp/raft"

	"github.com/isthmusdata/isthmus/control/quorum"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/internal/certs"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

// raftProtocol is the ALPN name of connections with raft's messages. They use the same ports as gRPC.
const raftProtocol = "isthmus-raft"

// nodeName is the server name by which control nodes ask for a certificate of the cluster's authority. Agents may get another one.
const nodeName = "control-node.isthmus.internal"

// memberProtocol is the prefix of an ALPN name that specifies which member a node wants to reach. Versions that don't know it ignore it.
const memberProtocol = "isthmus-member/"

// nodeLayer carries raft's messages. It dials other nodes, and gets the connections that transport has accepted.
type nodeLayer struct {
	*raft.Layer
	config   *tls.Config
	member   atomic.Pointer[string] // this one's id in raft's configuration; nil: it isn't known yet
	route    func(address string) string
	accepted chan net.Conn
	closed   chan struct{}

	mu   sync.Mutex
	open map[*layerConn]struct{} // accepted ones; nil: the layer is closed
}

func newNodeLayer(address string, config *tls.Config) *nodeLayer {
	config = config.Clone()
	config.NextProtos = []string{raftProtocol}
	return &nodeLayer{
		Layer: raft.NewLayer(nil, address, config), config: config, route: direct, accepted: make(chan net.Conn), closed: make(chan struct{}), open: map[*layerConn]struct{}{},
	}
}

func direct(address string) string { return address }

// Dial implements hraft.StreamLayer.
func (l *nodeLayer) Dial(address hraft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	select {
	case <-l.closed: // a failed node sends nothing either
		return nil, net.ErrClosed
	default:
		return l.Layer.Dial(hraft.ServerAddress(l.route(string(address))), timeout)
	}
}

// DialMember connects for raft's messages.
func (l *nodeLayer) DialMember(ctx context.Context, member, address string) (net.Conn, error) {
	select {
	case <-l.closed:
		return nil, net.ErrClosed
	default:
		return l.dialMember(ctx, raftProtocol, member, address)
	}
}

// dialMember connects to a control node, and makes sure that it is the right one: addresses may be out of date, and another node may have
// one now. If two members were one process, a majority could consist of too few disks. The certificate names the node. If a process with
// an older data directory of that node is also running, whichever is reached refuses connections meant for the other.
func (l *nodeLayer) dialMember(ctx context.Context, protocol, member, address string) (net.Conn, error) {
	config := l.config.Clone()
	config.NextProtos = []string{protocol}
	if member != "" {
		config.NextProtos = append(config.NextProtos, memberProtocol+member)
		config.VerifyConnection = func(s tls.ConnectionState) error { return isNode(s, l.config.VerifyConnection, quorum.NodeID(member)) }
	}
	d := tls.Dialer{NetDialer: &net.Dialer{}, Config: config}
	return d.DialContext(ctx, "tcp", l.route(address))
}

// isNode checks that the other side is a certain control node of this cluster.
func isNode(s tls.ConnectionState, check func(tls.ConnectionState) error, node string) error {
	if err := check(s); err != nil {
		return err
	}
	name, err := certs.Of(s.PeerCertificates[0])
	if err == nil && name.ID != node {
		err = fmt.Errorf("node %s is there now", name.ID)
	}
	return err
}

// wants returns an error if a caller wants to reach a different member.
func (l *nodeLayer) wants(protocols []string) error {
	own := l.member.Load()
	for _, p := range protocols {
		if member, ok := strings.CutPrefix(p, memberProtocol); ok && own != nil && !quorum.Proves(member, *own) {
			return fmt.Errorf("this is member %s of the control plane, not %s", *own, member)
		}
	}
	return nil
}

// take passes a connection on to raft, which closes it.
func (l *nodeLayer) take(c net.Conn) {
	mine := &layerConn{Conn: c, layer: l}
	l.mu.Lock()
	if l.open != nil {
		l.open[mine] = struct{}{}
	}
	l.mu.Unlock()
	select {
	case l.accepted <- mine:
	case <-l.closed:
		_ = mine.Close() // the other node notices that it is gone, whatever the result
	}
}

// Accept implements net.Listener.
func (l *nodeLayer) Accept() (net.Conn, error) {
	select {
	case c := <-l.accepted:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

// Close ends all accepted connections, so that a failed node stops answering.
func (l *nodeLayer) Close() error {
	l.mu.Lock()
	open := l.open
	l.open = nil
	l.mu.Unlock()
	if open == nil {
		return nil
	}
	close(l.closed)
	var faults []error
	for c := range open {
		faults = append(faults, c.Conn.Close())
	}
	return errors.Join(faults...)
}

// layerConn is an accepted connection.
type layerConn struct {
	net.Conn
	layer *nodeLayer
}

// Close implements net.Conn.
func (c *layerConn) Close() error {
	c.layer.mu.Lock()
	delete(c.layer.open, c)
	c.layer.mu.Unlock()
	return c.Conn.Close()
}

// listenBetween opens a port for the other nodes if --peers names one for this node that differs from that of --listen.
func listenBetween(c Config, agents net.Listener) (net.Listener, error) {
	self, err := selfOf(c.Raft)
	if err != nil || self == nil {
		return nil, err
	}
	_, port, err := net.SplitHostPort(self.Address)
	if err != nil {
		return nil, err
	}
	if t, ok := agents.Addr().(*net.TCPAddr); ok && port == fmt.Sprint(t.Port) {
		return nil, nil
	}
	address := ":" + port // the machine may be known to others by a name or address that it doesn't have itself
	if loopback, _ := units.Loopback(self.Address); loopback {
		address = self.Address
	}
	l, err := net.Listen("tcp", address)
	if err != nil {
		return nil, fmt.Errorf("listen for other control nodes on %s: %w (see --peers)", address, err)
	}
	return l, nil
}

func selfOf(c raft.Config) (*raft.Peer, error) {
	peers, err := raft.ParsePeers(c.Peers)
	for i := range peers {
		if peers[i].ID == c.NodeID {
			return &peers[i], err
		}
	}
	return nil, err
}

// betweenAddress is where other nodes reach this one: as given in --peers, or at the port for agents.
func betweenAddress(c Config, agents net.Listener) string {
	if self, err := selfOf(c.Raft); err == nil && self != nil {
		return self.Address
	}
	t, ok := agents.Addr().(*net.TCPAddr)
	if !ok {
		return agents.Addr().String()
	}
	host := t.IP.String()
	if t.IP.IsUnspecified() {
		var err error
		if len(c.Advertise) > 0 {
			host = c.Advertise[0]
		} else if host, err = os.Hostname(); err != nil {
			host = "localhost"
		}
	}
	return net.JoinHostPort(host, fmt.Sprint(t.Port))
}
