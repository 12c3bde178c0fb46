package server

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"os"
	"slices"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/peer"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/certs"
)

// tlsRecord is the first byte of a TLS handshake. HTTP/2 in plain text begins with P.
const tlsRecord = 0x16

// transport accepts connections with TLS and, where it is allowed, in plain text. The first byte shows which it is.
type transport struct {
	credentials.TransportCredentials      // TLS
	plain                            bool // also from other machines
	layer                            *nodeLayer
	relay                            func(net.Conn) error // takes over a connection that is meant for the leader
}

// newTransport accepts any client certificate if the client has its key. The login checks who signed it. Connections with
// raft's messages go to the layer, which has rules of its own. Those rules also say who may pass a caller's connection on.
func newTransport(certificate func() (*tls.Certificate, error), layer *nodeLayer, relay func(net.Conn) error, plain bool) *transport {
	relayed := layer.config.Clone()
	relayed.NextProtos = []string{relayProtocol}
	return &transport{plain: plain, layer: layer, relay: relay, TransportCredentials: credentials.NewTLS(&tls.Config{
		GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			if err := layer.wants(hello.SupportedProtos); err != nil {
				return nil, err
			}
			if slices.Contains(hello.SupportedProtos, raftProtocol) {
				return layer.config, nil
			}
			if slices.Contains(hello.SupportedProtos, relayProtocol) {
				return relayed, nil
			}
			return nil, nil // all other callers get the default configuration
		},
		MinVersion: tls.VersionTLS13,
		GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
			if hello.ServerName == nodeName {
				return layer.config.GetCertificate(hello)
			}
			return certificate()
		},
		ClientAuth:             tls.RequestClientCert,
		SessionTicketsDisabled: true, // a client that returns must authenticate again
	})}
}

var errPlain = errors.New("a caller without TLS uses a listener for other machines, which needs TLS (--control-ca, --control-pin)")

// ServerHandshake implements credentials.TransportCredentials. The server has set a deadline.
func (t *transport) ServerHandshake(conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	var first [1]byte
	if _, err := conn.Read(first[:]); err != nil {
		return nil, nil, err
	}
	_, outside := conn.RemoteAddr().(externalAddr)
	_, relayed := conn.(relayedConn)
	conn = &peekedConn{Conn: conn, first: first[:]}
	switch {
	case first[0] == tlsRecord:
		return t.secureHandshake(conn)
	case first[0] == controlpb.RelayRequest[0] && !relayed: // a connection is passed on once, so it can't go round in circles
		return nil, nil, cmp.Or(t.relay(conn), credentials.ErrConnDispatched)
	case t.plain || !outside:
		return insecure.NewCredentials().ServerHandshake(conn)
	}
	return nil, nil, errPlain
}

func (t *transport) secureHandshake(conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	secure, info, err := t.TransportCredentials.ServerHandshake(conn)
	about, ok := info.(credentials.TLSInfo)
	if err != nil || !ok {
		return secure, info, err
	}
	switch about.State.NegotiatedProtocol {
	case raftProtocol:
		name, err := certs.Of(about.State.PeerCertificates[0])
		if err != nil {
			return nil, nil, err
		}
		if a, ok := secure.LocalAddr().(countedAddr); ok {
			a.conn.belongsToNode(name.ID)
		}
		go t.layer.take(secure)
		return nil, nil, credentials.ErrConnDispatched
	case relayProtocol: // the certificate is the node's, and says nothing about the caller
		caller, err := acceptRelayed(secure, about.State)
		if err != nil {
			return nil, nil, err
		}
		return t.ServerHandshake(caller)
	}
	return secure, info, nil
}

// Clone implements credentials.TransportCredentials.
func (t *transport) Clone() credentials.TransportCredentials {
	return &transport{t.TransportCredentials.Clone(), t.plain, t.layer, t.relay}
}

// peekedConn is a connection whose first byte was read ahead. Only one goroutine may read it.
type peekedConn struct {
	net.Conn
	first []byte
}

func (c *peekedConn) Read(b []byte) (int, error) {
	if len(c.first) > 0 && len(b) > 0 {
		n := copy(b, c.first)
		c.first = c.first[n:]
		return n, nil
	}
	return c.Conn.Read(b)
}

// peerCertificates returns the certificates for which the caller has proved that it has the key. There are
// none in plain text.
func peerCertificates(ctx context.Context) []*x509.Certificate {
	p, ok := peer.FromContext(ctx)
	if !ok {
		return nil
	}
	info, ok := p.AuthInfo.(credentials.TLSInfo)
	if !ok {
		return nil
	}
	return info.State.PeerCertificates
}

// externalListener is a listener that other machines can reach. Its connections have an externalAddr.
type externalListener struct{ net.Listener }

// markExternal wraps a listener that other machines can reach.
func markExternal(l net.Listener) net.Listener {
	if isLocal(l.Addr()) {
		return l
	}
	return externalListener{l}
}

func (o externalListener) Accept() (net.Conn, error) {
	c, err := o.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return externalConn{c}, nil
}

type externalConn struct{ net.Conn }

func (c externalConn) RemoteAddr() net.Addr { return externalAddr{c.Conn.RemoteAddr()} }

// externalAddr is the address of a caller at an externalListener.
type externalAddr struct{ net.Addr }

// isExternal reports whether a caller may be on another machine. This includes callers without an address.
func isExternal(ctx context.Context) bool {
	p, ok := peer.FromContext(ctx)
	if !ok {
		return true
	}
	_, outside := p.Addr.(externalAddr)
	return outside
}

// isLocal reports whether only this machine can reach a listener.
func isLocal(a net.Addr) bool {
	t, ok := a.(*net.TCPAddr)
	return !ok || t.IP.IsLoopback() // a listener without TCP is inside this process
}

// hosts returns the names and addresses for the server certificate: those of this machine, and those under
// which others know it.
func hosts(listens []net.Addr, advertised []string) ([]string, error) {
	all := []string{"localhost", "127.0.0.1", "::1"}
	add := func(host string) {
		if host != "" && !slices.Contains(all, host) {
			all = append(all, host)
		}
	}
	for _, a := range listens {
		t, ok := a.(*net.TCPAddr)
		switch {
		case !ok:
		case !t.IP.IsUnspecified():
			add(t.IP.String())
		default:
			own, err := net.InterfaceAddrs()
			if err != nil {
				return nil, err
			}
			for _, o := range own {
				if n, ok := o.(*net.IPNet); ok {
					add(n.IP.String())
				}
			}
			if name, err := os.Hostname(); err == nil { // addresses suffice without a name
				add(name)
			}
		}
	}
	for _, host := range advertised {
		add(host)
	}
	return all, nil
}
