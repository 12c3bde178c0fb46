package logins

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// A certificate is checked after the TLS handshake, in which the client proves that it has the key. By then TLS has no way
// left to say why the connection closes, and clients just connect again. So the agent remembers the refusal, and fails the
// next handshake with the alert bad_certificate, which clients report.
const (
	rememberRefusal = 10 * time.Second
	maxRefusals     = 1 << 12
)

type refusedCertificates = recent[[sha256.Size]byte, error]

func newRefusedCertificates() *refusedCertificates {
	return newRecent[[sha256.Size]byte, error](maxRefusals, rememberRefusal)
}

func chainKey(chain []*x509.Certificate) [sha256.Size]byte {
	h := sha256.New()
	for _, c := range chain {
		h.Write(c.Raw)
	}
	return [sha256.Size]byte(h.Sum(nil))
}

// Certificate implements wire.Authenticator.
func (k *Checker) Certificate(ctx context.Context, c *wire.Conn, chain []*x509.Certificate) (*wire.Identity, error) {
	limited, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	login, err := k.Control.CheckCertificate(limited, connOf(c), chain)
	if err == nil {
		return identityOf(login), nil
	}
	if wrongLogin(err) != nil {
		k.refused.put(chainKey(chain), fmt.Errorf("%w: %w", wire.ErrRefusedBefore, err))
	}
	sched.Pause(ctx, failurePause)
	return nil, forWire(err)
}

// SetAuthorities sets the distinguished names that TLS handshakes list, so that a client with several certificates shows the right one.
func (k *Checker) SetAuthorities(names [][]byte) {
	pool := x509.NewCertPool()
	for _, name := range names {
		pool.AddCert(&x509.Certificate{Raw: name, RawSubject: name}) // the handshake reads only the subject, and verifies nothing
	}
	k.authorities.Store(pool)
}

// AskForCertificates makes a listener's TLS ask clients for a certificate. The control plane verifies it. If clients can use
// SASL instead, the handshake succeeds with any certificate or none.
func (k *Checker) AskForCertificates(config *tls.Config, sasl bool) {
	config.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
		named := config.Clone()
		named.ClientCAs = k.authorities.Load()
		return named, nil
	}
	if sasl {
		config.ClientAuth = tls.RequestClientCert
		return
	}
	config.ClientAuth = tls.RequireAnyClientCert
	config.VerifyConnection = func(s tls.ConnectionState) error {
		refusal, _ := k.refused.get(chainKey(s.PeerCertificates))
		return refusal
	}
}
