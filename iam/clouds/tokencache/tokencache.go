// Package tokencache keeps access tokens for buckets at Google and Azure. They are renewed as package creds renews credentials of AWS: in the
// background after half of their lifetime, with backoff after failures. They are used until they expire.
package tokencache

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"log/slog"
	"time"

	"cloud.google.com/go/auth"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/isthmusdata/isthmus/iam/creds"
)

// timeout limits one renewal.
const timeout = 20 * time.Second

// Options describe tokens.
type Options struct {
	Of          string // whose they are, in logs
	Share, Role string // for metrics and logs
	Metrics     *creds.Metrics
	Log         *slog.Logger // nil: none
	Clock       creds.Clock  // nil: the machine's
}

// Token is a token with its expiry time.
type Token struct {
	Value   string
	Expires time.Time
}

// Tokens are the tokens of one source. A store can use them in the form that its cloud needs. Run renews them in the background.
type Tokens struct{ *creds.Provider }

// New returns tokens that come from the function get. It sends no request.
func New(ctx context.Context, o Options, get func(context.Context) (Token, error)) (Tokens, error) {
	k := creds.Default()
	k.Mode, k.Timeout, k.Of, k.Share, k.Role, k.Metrics, k.Log, k.Clock = creds.Ambient, timeout, o.Of, o.Share, o.Role, o.Metrics, o.Log, o.Clock
	k.Source = aws.CredentialsProviderFunc(func(ctx context.Context) (aws.Credentials, error) {
		ctx, cancel := context.WithTimeout(ctx, timeout) // the SDK has removed the deadline
		defer cancel()
		t, err := get(ctx)
		if err != nil {
			return aws.Credentials{}, err
		}
		sum := sha256.Sum256([]byte(t.Value))
		return aws.Credentials{AccessKeyID: hex.EncodeToString(sum[:8]), SessionToken: t.Value, CanExpire: true, Expires: t.Expires}, nil
	})
	p, err := creds.New(ctx, k)
	return Tokens{p}, err
}

// Token implements auth.TokenProvider, for Google.
func (t Tokens) Token(ctx context.Context) (*auth.Token, error) {
	c, err := t.Retrieve(ctx)
	if err != nil {
		return nil, err
	}
	return &auth.Token{Value: c.SessionToken, Type: "Bearer", Expiry: c.Expires}, nil
}

// GetToken implements azcore.TokenCredential, for Azure. The token is for storage, whatever the options say.
func (t Tokens) GetToken(ctx context.Context, _ policy.TokenRequestOptions) (azcore.AccessToken, error) {
	c, err := t.Retrieve(ctx)
	return azcore.AccessToken{Token: c.SessionToken, ExpiresOn: c.Expires}, err
}

// Query implements azurestore.SAS, if the tokens are shared access signatures.
func (t Tokens) Query(ctx context.Context) (string, error) {
	c, err := t.Retrieve(ctx)
	return c.SessionToken, err
}
