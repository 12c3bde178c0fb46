package authority

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"
)

// Generate returns a new authority in the form of Export, without writing a file.
func Generate(cluster string, now time.Time) ([]byte, error) {
	key, err := newECDSA()
	if err != nil {
		return nil, fmt.Errorf("create the authority's key: %w", err)
	}
	ca, err := signOwn(cluster, key, now)
	if err != nil {
		return nil, err
	}
	return (&Authority{key: key, ca: ca}).Export()
}

// Parse opens the result of Export in memory, and ignores o.Dir. The key that signs tokens is derived from the authority's key. So all
// processes of an incarnation accept the same tokens, and a restore still makes all callers log in again.
func Parse(o Options, exported []byte, incarnation uint32) (_ *Authority, err error) {
	a := &Authority{cluster: o.Cluster, clusterID: o.ClusterID, now: o.Now, roots: x509.NewCertPool()}
	if a.now == nil {
		a.now = time.Now
	}
	certificate, rest := pem.Decode(exported)
	block, _ := pem.Decode(rest)
	if certificate == nil || block == nil {
		return nil, errDamagedCopy
	}
	if a.ca, err = x509.ParseCertificate(certificate.Bytes); err != nil {
		return nil, errors.Join(errDamagedCopy, err)
	}
	parsed, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	key, ok := parsed.(*ecdsa.PrivateKey)
	if !ok || !key.PublicKey.Equal(a.ca.PublicKey) {
		return nil, errors.Join(errDamagedCopy, err)
	}
	a.key = key
	a.roots.AddCert(a.ca)
	seed, err := a.DeriveKey(fmt.Sprintf("tokens of incarnation %d", incarnation))
	if err != nil {
		return nil, err
	}
	a.tokens = ed25519.NewKeyFromSeed(seed)
	a.genuine, err = lru.New[string, Claims](rememberedTokens)
	return a, err
}

// JournalKey returns the key that encrypts the secrets of the state in the journal of a diskless cluster.
func (a *Authority) JournalKey() ([]byte, error) { return a.DeriveKey("journal") }
