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
	signed  map[string]*x509.Certificate // by the bytes of a certificate: the authority in roots that has signed it
}

// maxSigned bounds the certificates whose signature a holder remembers.
const maxSigned = 1024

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
	h.current, h.name, h.roots, h.signed = &certificate, name, roots, map[string]*x509.Certificate{}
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
func (h *Holder) TLS() *tls.Config { return h.config(h.Check) }

// RelayTLS is TLS for agents that relay batches. One writes for the other, so both need the role produce and the same binding.
func (h *Holder) RelayTLS() *tls.Config {
	return h.config(func(c tls.ConnectionState) error {
		leaf, name, err := h.member(c)
		if err != nil {
			return err
		}
		own, err := h.get()
		if err != nil {
			return err
		}
		return checkRelay(leaf, name, own.Leaf, h.now())
	})
}

func (h *Holder) config(check func(tls.ConnectionState) error) *tls.Config {
	return &tls.Config{
		MinVersion:             tls.VersionTLS13,
		ClientAuth:             tls.RequireAnyClientCert,
		InsecureSkipVerify:     true, // certificates have a URI instead of a host name; VerifyConnection checks it on both ends
		SessionTicketsDisabled: true, // an epoch may have risen since
		GetCertificate:         func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return h.get() },
		GetClientCertificate:   func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return h.get() },
		VerifyConnection:       check,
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
	leaf, name, err := h.member(c)
	if err != nil || name.Kind != Agent {
		return err
	}
	return checkPeer(leaf, name, h.now())
}

// member returns the certificate of the other end, if it is valid and of the same kind, cluster and group.
func (h *Holder) member(c tls.ConnectionState) (*x509.Certificate, Name, error) {
	h.mu.Lock()
	me, least, known := h.name, h.least, h.current != nil
	h.mu.Unlock()
	if !known {
		return nil, Name{}, errNoCertificate
	}
	if len(c.PeerCertificates) == 0 {
		return nil, Name{}, errors.New("the other side sent no certificate")
	}
	leaf := c.PeerCertificates[0]
	if err := h.verify(leaf); err != nil {
		return nil, Name{}, fmt.Errorf("the certificate of the other side: %w", err)
	}
	name, err := Of(leaf)
	switch {
	case err != nil:
	case name.Kind != me.Kind || name.Cluster != me.Cluster || name.Group != me.Group:
		err = fmt.Errorf("the other side's certificate is for %s, and this one for %s", name, me)
	case Epoch(leaf) < least:
		err = fmt.Errorf("the certificate of %s has epoch %d, but the lowest valid epoch is %d", name, Epoch(leaf), least)
	}
	return leaf, name, err
}

// verify checks that the authority has signed leaf, and that both are valid now. It checks each signature once, because that takes
// longer than most requests between agents.
func (h *Holder) verify(leaf *x509.Certificate) error {
	now := h.now()
	valid := func(c *x509.Certificate) bool { return !now.Before(c.NotBefore) && !now.After(c.NotAfter) }
	h.mu.Lock()
	roots, signed := h.roots, h.signed
	authority := signed[string(leaf.Raw)]
	h.mu.Unlock()
	if authority != nil && valid(leaf) && valid(authority) {
		return nil
	}
	usage := x509.ExtKeyUsageClientAuth // for both ends; see the package comment
	chains, err := leaf.Verify(x509.VerifyOptions{Roots: roots, CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{usage}})
	if err != nil {
		return err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(signed) >= maxSigned {
		clear(signed)
	}
	signed[string(leaf.Raw)] = chains[0][len(chains[0])-1] // if Set has replaced the map meanwhile, nobody reads this
	return nil
}
