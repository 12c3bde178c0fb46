package client

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/credentials"

	"github.com/isthmusdata/isthmus/internal/certs"
	"github.com/isthmusdata/isthmus/internal/proxydial"
)

// TLS returns the configuration that verifies the control plane, by its name and an authority, or by a pin.
//
// A pin is the hash of a certificate that the control plane sends: its own, or that of its authority. With a
// pinned authority, a certificate must belong to a control node or have the right host name, so those of
// agents are refused.
func TLS(authorities *x509.CertPool, pin string) (*tls.Config, error) {
	c := &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: authorities} // none: those of the machine
	if pin == "" {
		return c, nil
	}
	want, err := parsePin(pin)
	if err != nil {
		return nil, err
	}
	c.InsecureSkipVerify = true // VerifyConnection does it
	c.VerifyConnection = func(s tls.ConnectionState) error { return pinned(s, want, time.Now()) }
	return c, nil
}

const pinPrefix = "sha256:"

func parsePin(pin string) (sum [sha256.Size]byte, err error) {
	raw, err := hex.DecodeString(strings.TrimPrefix(pin, pinPrefix))
	if err != nil || len(raw) != len(sum) || !strings.HasPrefix(pin, pinPrefix) {
		return sum, fmt.Errorf("pin %.100q: write sha256: and 64 hexadecimal digits, as the control plane prints it", pin)
	}
	return [sha256.Size]byte(raw), nil
}

// ErrStranger means that the server is not the configured control plane.
var ErrStranger = errors.New("this is not the control plane that was named")

// withClientCertificate makes a configuration present a client certificate, if there is one.
func withClientCertificate(config *tls.Config, certificate func() *tls.Certificate) *tls.Config {
	if certificate != nil {
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			if shown := certificate(); shown != nil {
				return shown, nil
			}
			return &tls.Certificate{}, nil
		}
	}
	return config
}

// verifyingTransport remembers why the server's certificate was last refused, because gRPC passes that on
// only as text.
type verifyingTransport struct {
	credentials.TransportCredentials
	config  func() *tls.Config // for one handshake, because the authorities may change
	failure *tlsFailure
	proxy   *proxydial.Dialer // nil: none
}

type tlsFailure struct{ err atomic.Pointer[error] }

func (s *tlsFailure) last() error {
	if err := s.err.Load(); err != nil {
		return *err
	}
	return nil
}

// ClientHandshake implements credentials.TransportCredentials.
func (r *verifyingTransport) ClientHandshake(ctx context.Context, authority string, conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	secret, info, err := credentials.NewTLS(r.config()).ClientHandshake(ctx, authority, conn)
	if err != nil && r.proxy != nil {
		r.proxy.Failed()
	}
	var unverified *tls.CertificateVerificationError
	var invalid x509.CertificateInvalidError
	switch {
	case err == nil:
		r.failure.err.Store(nil)
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		err = fmt.Errorf("%w: %w (check the clocks of both machines; if they are right, renew its certificate)", ErrStranger, invalid)
		r.failure.err.Store(&err)
	case errors.As(err, &unverified):
		_, remedy := certs.Distrust(err, "connect with a name that it has, or name its pin with --control-pin",
			"name its authority with --control-ca, or its pin with --control-pin")
		err = fmt.Errorf("%w: %w (%s)", ErrStranger, unverified.Err, remedy)
		r.failure.err.Store(&err)
	case errors.Is(err, errPin):
		err = fmt.Errorf("%w: %w", ErrStranger, err)
		r.failure.err.Store(&err)
	}
	return secret, info, err
}

// Clone implements credentials.TransportCredentials.
func (r *verifyingTransport) Clone() credentials.TransportCredentials {
	return &verifyingTransport{r.TransportCredentials.Clone(), r.config, r.failure, r.proxy}
}

var errPin = errors.New("the control plane has a different certificate than the pinned one: it is another control plane, its data directory was lost, or somebody intercepts the connection")

func pinned(s tls.ConnectionState, want [sha256.Size]byte, now time.Time) error {
	at := slices.IndexFunc(s.PeerCertificates, func(c *x509.Certificate) bool { return sha256.Sum256(c.Raw) == want })
	switch {
	case at < 0:
		return errPin
	case at == 0:
		return nil // nobody else has its key
	}
	leaf, roots, between := s.PeerCertificates[0], x509.NewCertPool(), x509.NewCertPool()
	roots.AddCert(s.PeerCertificates[at])
	for _, c := range s.PeerCertificates[1:at] {
		between.AddCert(c)
	}
	if _, err := leaf.Verify(x509.VerifyOptions{Roots: roots, Intermediates: between, CurrentTime: now}); err != nil { // of a server
		return fmt.Errorf("%w: its certificate: %w", errPin, err)
	}
	if name, err := certs.Of(leaf); err == nil && name.Kind == certs.Control {
		return nil
	}
	if err := leaf.VerifyHostname(s.ServerName); err != nil {
		return fmt.Errorf("%w: %w", errPin, err)
	}
	return nil
}
