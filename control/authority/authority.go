package authority

import (
	"crypto"
	"crypto/ed25519"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/isthmusdata/isthmus/internal/certs"
)

// Options configure an authority.
type Options struct {
	Dir       string // the folder ca of the data directory
	Cluster   string // the cluster's name
	ClusterID string
	Now       func() time.Time // nil: the machine's clock
	Cipher    Cipher           // of the keys
}

// Authority signs for one cluster. Its methods may be called concurrently.
type Authority struct {
	cluster   string
	clusterID string
	now       func() time.Time
	key       crypto.Signer
	ca        *x509.Certificate
	roots     *x509.CertPool
	tokens    ed25519.PrivateKey
	genuine   *lru.Cache[string, Claims] // tokens whose signature was verified
}

// Open opens the folder and creates missing files.
func Open(o Options) (*Authority, error) { return open(o, true) }

// Load opens the folder without changes, for tools that run next to a control node.
func Load(o Options) (*Authority, error) { return open(o, false) }

func open(o Options, create bool) (*Authority, error) {
	a := &Authority{cluster: o.Cluster, clusterID: o.ClusterID, now: o.Now}
	if a.now == nil {
		a.now = time.Now
	}
	if err := (certs.Name{Kind: certs.Control, Cluster: o.Cluster, ID: "x"}).Check(); err != nil {
		return nil, err
	}
	f := folder{o.Dir, o.Cipher}
	makeCA, makeTokens := newECDSA, newEd25519
	if create {
		var err error
		if f, err = openFolder(o.Dir, o.Cipher); err != nil {
			return nil, err
		}
	} else {
		makeCA, makeTokens = nil, nil
	}
	var err error
	if a.genuine, err = lru.New[string, Claims](rememberedTokens); err != nil {
		return nil, err
	}
	if a.key, err = f.key("ca.key", makeCA); err != nil {
		return nil, err
	}
	if a.ca, err = f.certificate(o.Cluster, a.key, a.now(), create); err != nil {
		return nil, err
	}
	tokens, err := f.key("token.key", makeTokens)
	if err != nil {
		return nil, err
	}
	var ok bool
	if a.tokens, ok = tokens.(ed25519.PrivateKey); !ok {
		return nil, f.damaged("token.key", fmt.Errorf("a %T is not an Ed25519 key", tokens))
	}
	a.roots = x509.NewCertPool()
	a.roots.AddCert(a.ca)
	if create {
		return a, f.addChecksums()
	}
	return a, nil
}

// Cluster returns the cluster's name.
func (a *Authority) Cluster() string { return a.cluster }

// Certificate returns the authority's certificate in DER.
func (a *Authority) Certificate() []byte { return a.ca.Raw }

// PEM returns the authority's certificate in PEM, for clients.
func (a *Authority) PEM() []byte { return certificatePEM(a.ca.Raw) }

// Roots returns a pool with only this authority.
func (a *Authority) Roots() *x509.CertPool { return a.roots }

// Pin returns the pin of the authority's certificate.
func (a *Authority) Pin() string { return Pin(a.ca.Raw) }

// Pin returns the pin of a certificate in DER.
func Pin(der []byte) string {
	sum := sha256.Sum256(der)
	return "sha256:" + hex.EncodeToString(sum[:])
}
