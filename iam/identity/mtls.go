package identity

import (
	"context"
	"crypto/x509"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

const domainChars = "abcdefghijklmnopqrstuvwxyz" + digits + "._-"

// MTLS verifies client certificates. Each trust domain has its own roots, so no authority can sign for
// another's domain.
type MTLS struct {
	domains map[string]*x509.CertPool
	now     func() time.Time
}

// NewMTLS returns an authenticator with the roots of each accepted trust domain.
func NewMTLS(domains map[string]*x509.CertPool, now func() time.Time) *MTLS {
	return &MTLS{domains: domains, now: now}
}

func (m *MTLS) Method() string { return MethodMTLS }

// Of returns the accepted trust domains.
func (m *MTLS) Of() []string { return slices.Sorted(maps.Keys(m.domains)) }

// Authenticate requires an empty proof, because the TLS handshake is the proof.
func (m *MTLS) Authenticate(_ context.Context, c Challenge, proof []byte, peer Peer) (Proven, error) {
	if err := c.check(); err != nil {
		return Proven{}, err
	}
	if len(proof) != 0 {
		return Proven{}, failf(ErrMalformed, "", "a login by mtls has no proof besides the certificate, but %d bytes were sent", len(proof))
	}
	if len(peer.Certificates) == 0 {
		return Proven{}, failf(ErrRefused, "give the agent a client certificate and its key", "the client sent no certificate")
	}
	leaf := peer.Certificates[0]
	id, err := spiffeID(leaf)
	if err != nil {
		return Proven{}, causef(ErrRefused, err, "", "the client certificate")
	}
	roots, ok := m.domains[id.domain]
	if !ok {
		return Proven{}, failf(ErrRefused, "", "this control plane does not accept the trust domain %s of the client certificate", id.domain)
	}
	between := x509.NewCertPool()
	for _, other := range peer.Certificates[1:] {
		between.AddCert(other)
	}
	_, err = leaf.Verify(x509.VerifyOptions{Roots: roots, Intermediates: between, CurrentTime: m.now(),
		KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}})
	if err != nil {
		return Proven{}, causef(ErrRefused, err, "", "the client certificate of %s", id)
	}
	return Proven{Method: MethodMTLS, URI: id.String(), Bound: true, Expires: leaf.NotAfter}, nil
}

// spiffe is spiffe://domain/path.
type spiffe struct{ domain, path string }

func (s spiffe) String() string { return "spiffe://" + s.domain + s.path }

// spiffeID requires exactly one URI in a certificate. With two, another program might use the other one.
func spiffeID(cert *x509.Certificate) (spiffe, error) {
	if cert.IsCA {
		return spiffe{}, fmt.Errorf("it belongs to an authority, not to an agent")
	}
	if len(cert.URIs) != 1 {
		return spiffe{}, fmt.Errorf("it has %d URIs, but needs exactly one, spiffe://DOMAIN/PATH", len(cert.URIs))
	}
	return parseSPIFFE(cert.URIs[0].String())
}

// parseSPIFFE accepts only one spelling: no user, port, query, fragment, escape, empty segment, dot segment
// or trailing slash. So names are equal only if their bytes are.
func parseSPIFFE(s string) (spiffe, error) {
	rest, ok := strings.CutPrefix(s, "spiffe://")
	if !ok || len(s) > 2048 {
		return spiffe{}, fmt.Errorf("the URI %.140q is not spiffe://DOMAIN/PATH", s)
	}
	domain, path, ok := strings.Cut(rest, "/")
	if !ok || !hasOnly(domain, 1, 255, domainChars) {
		return spiffe{}, fmt.Errorf("the trust domain of %.140q is not 1 to 255 characters of [a-z0-9._-] before a path", s)
	}
	for segment := range strings.SplitSeq(path, "/") {
		if !hasOnly(segment, 1, 255, nameChars) || segment == "." || segment == ".." {
			return spiffe{}, fmt.Errorf("the path of %.140q is not segments of [A-Za-z0-9._-] with one slash between them", s)
		}
	}
	return spiffe{domain: domain, path: "/" + path}, nil
}

// NewCertificate returns the source for mtls. TLS presents the certificate, and the proof is empty.
func NewCertificate() Source { return certificate{} }

type certificate struct{}

func (certificate) Method() string { return MethodMTLS }

func (certificate) Proof(_ context.Context, c Challenge) ([]byte, error) { return nil, c.check() }
