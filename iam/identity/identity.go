package identity

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/binary"
	"encoding/hex"
	"slices"
	"time"
)

// Methods, as they are named in the protocol and in bindings.
const (
	MethodSigV4  = "aws-sigv4"
	MethodOIDC   = "aws-oidc"
	MethodGoogle = "google-oidc"
	MethodAzure  = "azure-oidc"
	MethodMTLS   = "mtls"
)

// Challenge is the data to which a proof is bound. Both sides build it from what they know; it is not sent
// with a proof.
type Challenge struct {
	Server string // the cluster's id, 1 to 128 characters of [A-Za-z0-9._-]
	Nonce  []byte // chosen by the server for one proof, 16 to 128 bytes
	Claim  Claim

	// STSRegions are those whose STS the server asks. They only guide the client, and no proof is bound to them. Older servers name none.
	STSRegions []string
}

// Claim describes the requested login.
type Claim struct {
	Group string // empty: an operator
	Agent string
	Roles []string // in any order
	CSR   []byte   // a certificate request that belongs to the login; may be empty
}

// Digest returns a hash of the whole claim.
func (c Claim) Digest() [sha256.Size]byte {
	h := sha256.New()
	part := func(s string) { // with its length, so that different parts cannot give the same input
		h.Write(binary.BigEndian.AppendUint64(nil, uint64(len(s))))
		h.Write([]byte(s))
	}
	part("isthmus login claim 1")
	part(c.Group)
	part(c.Agent)
	roles := slices.Sorted(slices.Values(c.Roles))
	h.Write(binary.BigEndian.AppendUint64(nil, uint64(len(roles))))
	for _, r := range roles {
		part(r)
	}
	part(string(c.CSR))
	return [sha256.Size]byte(h.Sum(nil))
}

// check checks the format of a challenge. Errors are the caller's fault.
func (c Challenge) check() error {
	if !hasOnly(c.Server, 1, 128, nameChars) {
		return failf(ErrMalformed, "", "the server's name %.140q in a challenge is not 1 to 128 characters of [A-Za-z0-9._-]", c.Server)
	}
	if len(c.Nonce) < 16 || len(c.Nonce) > 128 {
		return failf(ErrMalformed, "", "the nonce of a challenge has %d bytes, but needs 16 to 128", len(c.Nonce))
	}
	return nil
}

func (c Challenge) nonce() string { return hex.EncodeToString(c.Nonce) }

func (c Challenge) claim() string {
	d := c.Claim.Digest()
	return hex.EncodeToString(d[:])
}

// Peer is the client's side of the connection.
type Peer struct {
	// Address is the source for rate limits: host or host:port.
	Address string
	// Certificates are the client's certificates from the TLS handshake, its own first. The handshake
	// proves that the client has the key. The authenticator verifies who signed them.
	Certificates []*x509.Certificate
}

// Source creates proofs, on the client's side.
type Source interface {
	Method() string
	Proof(ctx context.Context, c Challenge) ([]byte, error)
}

// Authenticator verifies proofs of one method, on the server's side. Its errors are *Error.
type Authenticator interface {
	Method() string
	Authenticate(ctx context.Context, c Challenge, proof []byte, peer Peer) (Proven, error)
}

// Proven is an authenticated identity. Fields that a method does not know are empty.
type Proven struct {
	Method   string
	ARN      string    // aws-sigv4: arn:aws:iam::ACCOUNT:role/NAME or :user/NAME, without path or session
	UniqueID string    // aws-sigv4: AROA… or AIDA…; google-oidc: digits; changes if the role or account is recreated
	Account  string    // 12 digits; only for the AWS methods
	Issuer   string    // aws-oidc, google-oidc: as configured; azure-oidc: id of the tenant
	Subject  string    // aws-oidc: for AWS, the ARN of the role, path included; google-oidc: email address of the service account; azure-oidc: object id
	URI      string    // mtls: spiffe://DOMAIN/PATH
	Bound    bool      // to the nonce and the claim of the challenge, not only to the server
	Expires  time.Time // of the token or certificate; zero: unknown
}

// Name returns the identity for people and for the audit.
func (p Proven) Name() string {
	switch p.Method {
	case MethodSigV4:
		return p.ARN
	case MethodOIDC, MethodGoogle:
		return p.Subject
	case MethodAzure:
		return p.Issuer + "/" + p.Subject
	default:
		return p.URI
	}
}

const (
	digits    = "0123456789"
	letters   = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
	nameChars = letters + digits + "._-"
)
