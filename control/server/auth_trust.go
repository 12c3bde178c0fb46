package server

import (
	"context"
	"crypto/x509"
	"maps"
	"time"

	"github.com/isthmusdata/isthmus/iam/identity"
)

// changingMTLS verifies client certificates with the authorities that are trusted at the time of the login.
type changingMTLS struct {
	*identity.MTLS
	domains map[string]*x509.CertPool
	current map[string]func() *x509.CertPool // see Deps.CurrentRoots
	now     func() time.Time
}

// Authenticate implements identity.Authenticator.
func (m changingMTLS) Authenticate(ctx context.Context, c identity.Challenge, proof []byte, peer identity.Peer) (identity.Proven, error) {
	domains := maps.Clone(m.domains)
	for domain, roots := range m.current {
		domains[domain] = roots()
	}
	return identity.NewMTLS(domains, m.now).Authenticate(ctx, c, proof, peer)
}
