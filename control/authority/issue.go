package authority

import (
	"cmp"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/url"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/internal/certs"
)

const (
	// AgentLife is how long an agent's certificate is valid. It is renewed with the token, long before.
	AgentLife = certs.PeerLife
	// JoinedLife is how long a certificate is valid if its agent joined with a token. It is the
	// agent's only proof of identity, and the agent may be offline for a while. It becomes invalid earlier
	// with its binding or its group's epoch.
	JoinedLife = 30 * 24 * time.Hour
	// serverLife is how long a control node's certificate is valid. The node renews it. It is valid for the
	// same time before its creation, so clients accept it even if the control plane's clock has jumped.
	serverLife = 48 * time.Hour
	// skew is how far behind another machine's clock may be.
	skew = certs.Skew
	// maxCSR is the maximum size of a certificate request, in bytes. An agent's has a few hundred.
	maxCSR = 8 << 10
)

// ErrCSR means that a certificate request is invalid.
var ErrCSR = errors.New("certificate request")

// CertifyAgent signs a certificate for an agent with the key of its request. The control plane sets
// everything else. The certificate contains the binding of the login, so that the agent can log in with it
// again.
func (a *Authority) CertifyAgent(csr []byte, name certs.Name, facts certs.AgentFacts, epoch uint64, life time.Duration) ([]byte, error) {
	return a.issueAgent(csr, name, facts.Subject(name.ID), epoch, life)
}

func (a *Authority) issueAgent(csr []byte, name certs.Name, subject pkix.Name, epoch uint64, life time.Duration) ([]byte, error) {
	if name.Kind != certs.Agent {
		return nil, fmt.Errorf("the certificate for %s would not be for an agent", name)
	}
	key, err := requested(csr)
	if err != nil {
		return nil, err
	}
	return a.issue(name, key, subject, epoch, life, func(c *x509.Certificate) {
		c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	})
}

// BindingOf returns the binding in an agent's certificate, or an empty string.
func BindingOf(c *x509.Certificate) string {
	if len(c.Subject.OrganizationalUnit) != 1 {
		return ""
	}
	return c.Subject.OrganizationalUnit[0]
}

// CheckCSR checks a certificate request.
func CheckCSR(csr []byte) error {
	_, err := requested(csr)
	return err
}

// requested returns the key of a request and verifies the request's signature.
func requested(csr []byte) (crypto.PublicKey, error) {
	if len(csr) > maxCSR {
		return nil, fmt.Errorf("%w of %d bytes: at most %d", ErrCSR, len(csr), maxCSR)
	}
	r, err := x509.ParseCertificateRequest(csr)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrCSR, err)
	}
	switch key := r.PublicKey.(type) {
	case *ecdsa.PublicKey:
		if key.Curve != elliptic.P256() {
			return nil, fmt.Errorf("%w: its key uses curve %s; use P-256 or Ed25519", ErrCSR, key.Curve.Params().Name)
		}
	case ed25519.PublicKey:
	default:
		return nil, fmt.Errorf("%w: its key is a %T; use P-256 or Ed25519", ErrCSR, key)
	}
	if err := r.CheckSignature(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrCSR, err)
	}
	return r.PublicKey, nil
}

// Admin creates an operator's certificate and key, both in PEM.
func (a *Authority) Admin(id string, life time.Duration) (certificate, key []byte, err error) {
	name := certs.Name{Kind: certs.Admin, Cluster: a.cluster, ID: id}
	if life <= 0 || life > authorityLife {
		return nil, nil, fmt.Errorf("a certificate for %s: it cannot be valid for %s", name, life)
	}
	signer, err := newECDSA()
	if err != nil {
		return nil, nil, fmt.Errorf("create the key of %s: %w", name, err)
	}
	der, err := a.issue(name, signer.Public(), pkix.Name{CommonName: id}, 0, life, func(c *x509.Certificate) {
		c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	})
	if err != nil {
		return nil, nil, err
	}
	raw, err := x509.MarshalPKCS8PrivateKey(signer)
	if err != nil {
		return nil, nil, fmt.Errorf("encode the key of %s: %w", name, err)
	}
	return certificatePEM(der), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: raw}), nil
}

func (a *Authority) issue(name certs.Name, key crypto.PublicKey, subject pkix.Name, epoch uint64, life time.Duration, more func(*x509.Certificate)) ([]byte, error) {
	name.Cluster = cmp.Or(name.Cluster, a.cluster)
	if err := name.Check(); err != nil {
		return nil, err
	}
	var random [10]byte
	if _, err := rand.Read(random[:]); err != nil {
		return nil, fmt.Errorf("create a serial number: %w", err)
	}
	now := a.now()
	template := &x509.Certificate{
		SerialNumber: certs.Serial(epoch, random), Subject: subject, URIs: []*url.URL{name.URI()},
		NotBefore: now.Add(-skew), NotAfter: now.Add(life), BasicConstraintsValid: true, KeyUsage: x509.KeyUsageDigitalSignature,
	}
	more(template)
	der, err := x509.CreateCertificate(rand.Reader, template, a.ca, key, a.key)
	if err != nil {
		return nil, fmt.Errorf("sign the certificate of %s: %w", name, err)
	}
	if _, err := x509.ParseCertificate(der); err != nil { // fail here rather than at its owner
		return nil, fmt.Errorf("the certificate of %s cannot be read: %w", name, err)
	}
	return der, nil
}

func addHosts(c *x509.Certificate, hosts ...string) {
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			c.IPAddresses = append(c.IPAddresses, ip)
		} else {
			c.DNSNames = append(c.DNSNames, host)
		}
	}
}

// Server is a control node's certificate. It is renewed after half of its life.
type Server struct {
	authority *Authority
	name      certs.Name
	hosts     []string

	mu      sync.Mutex
	current *tls.Certificate
	renew   time.Time
}

// Server creates the certificate of a node for the given names and addresses.
func (a *Authority) Server(node string, hosts []string) (*Server, error) {
	s := &Server{authority: a, name: certs.Name{Kind: certs.Control, Cluster: a.cluster, ID: node}, hosts: hosts}
	_, err := s.Get()
	return s, err
}

// Get returns the current certificate and the authority's certificate, which clients with a pin need.
func (s *Server) Get() (*tls.Certificate, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.authority.now()
	if s.current != nil && now.Before(s.renew) && !now.Before(s.current.Leaf.NotBefore) {
		return s.current, nil
	}
	key, err := newECDSA()
	if err != nil {
		return nil, fmt.Errorf("create the key of %s: %w", s.name, err)
	}
	der, err := s.authority.issue(s.name, key.Public(), pkix.Name{CommonName: s.name.ID}, 0, serverLife, func(c *x509.Certificate) {
		// Control nodes also use it as a client certificate for each other.
		c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
		c.NotBefore = now.Add(-serverLife)
		addHosts(c, s.hosts...)
	})
	if err != nil {
		return nil, err
	}
	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, fmt.Errorf("read the certificate of %s: %w", s.name, err)
	}
	s.current = &tls.Certificate{Certificate: [][]byte{der, s.authority.ca.Raw}, PrivateKey: key, Leaf: leaf}
	s.renew = now.Add(serverLife / 2)
	return s.current, nil
}
