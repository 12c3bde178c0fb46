package certs

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"sync"
	"time"
)

// Holder holds the certificate that a process shows to its peers: the agents of its group, or the other control nodes.
// The certificate may be replaced and the minimum epoch raised while connections are open. Its methods may be called
// concurrently.
type Holder struct {
	kind Kind
	now  func() time.Time

	mu      sync.Mutex
	current *tls.Certificate
	name    Name
	roots   *x509.CertPool
	least   uint64
}

// NewHolder returns a holder without a certificate. Until Set is called, all connections fail in both directions.
func NewHolder(kind Kind, now func() time.Time) *Holder { return &Holder{kind: kind, now: now} }

// Set installs a certificate with its key, and the authority that signs both ends. It keeps the minimum epoch.
func (h *Holder) Set(certificate tls.Certificate, authority []byte) error {
	leaf, err := x509.ParseCertificate(certificate.Certificate[0])
	if err != nil {
		return fmt.Errorf("read the certificate: %w", err)
	}
	ca, err := x509.ParseCertificate(authority)
	if err != nil {
		return fmt.Errorf("read the authority's certificate: %w", err)
	}
	name, err := Of(leaf)
	if err != nil {
		return err
	}
	if name.Kind != h.kind {
		return fmt.Errorf("the certificate %s is not for %s", name, h.kind)
	}
	roots := x509.NewCertPool()
	roots.AddCert(ca)
	certificate.Leaf = leaf
	h.mu.Lock()
	defer h.mu.Unlock()
	h.current, h.name, h.roots = &certificate, name, roots
	return nil
}

// Refuse rejects certificates with an epoch below least. The minimum never decreases.
func (h *Holder) Refuse(least uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.least = max(h.least, least)
}

// Least returns the lowest accepted epoch.
func (h *Holder) Least() uint64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.least
}

var errNoCertificate = errors.New("this process has no certificate from its cluster yet")

// TLS returns the configuration for both ends. Each checks the other as Check does, once the other has proven that it holds its key.
func (h *Holder) TLS() *tls.Config {
	return &tls.Config{
		MinVersion:             tls.VersionTLS13,
		ClientAuth:             tls.RequireAnyClientCert,
		InsecureSkipVerify:     true, // certificates have a URI instead of a host name; VerifyConnection checks it on both ends
		SessionTicketsDisabled: true, // an epoch may have risen since
		GetCertificate:         func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return h.get() },
		GetClientCertificate:   func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return h.get() },
		VerifyConnection:       h.Check,
	}
}

// Current returns the certificate, or nil if there is no valid one.
func (h *Holder) Current() *tls.Certificate {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.current == nil || h.now().After(h.current.Leaf.NotAfter) {
		return nil
	}
	return h.current
}

func (h *Holder) get() (*tls.Certificate, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.current == nil {
		return nil, errNoCertificate
	}
	return h.current, nil
}

// Check verifies that the other end of a connection is still a control node of the same cluster, or a fetch agent of the same group.
// Open connections are checked again, because the minimum epoch may rise or a certificate may expire meanwhile.
func (h *Holder) Check(c tls.ConnectionState) error {
	h.mu.Lock()
	me, roots, least, known := h.name, h.roots, h.least, h.current != nil
	h.mu.Unlock()
	if !known {
		return errNoCertificate
	}
	if len(c.PeerCertificates) == 0 {
		return errors.New("the other side sent no certificate")
	}
	leaf := c.PeerCertificates[0]
	usage := x509.ExtKeyUsageClientAuth // for both ends; see the package comment
	if _, err := leaf.Verify(x509.VerifyOptions{Roots: roots, CurrentTime: h.now(), KeyUsages: []x509.ExtKeyUsage{usage}}); err != nil {
		return fmt.Errorf("the certificate of the other side: %w", err)
	}
	name, err := Of(leaf)
	switch {
	case err != nil:
		return err
	case name.Kind != me.Kind || name.Cluster != me.Cluster || name.Group != me.Group:
		return fmt.Errorf("the other side's certificate is for %s, and this one for %s", name, me)
	case Epoch(leaf) < least:
		return fmt.Errorf("the certificate of %s has epoch %d, but the lowest valid epoch is %d", name, Epoch(leaf), least)
	case name.Kind == Agent:
		return checkPeer(leaf, name, h.now())
	}
	return nil
}
