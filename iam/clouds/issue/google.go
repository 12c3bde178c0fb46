package issue

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"cloud.google.com/go/auth"
	"cloud.google.com/go/auth/credentials"
	"cloud.google.com/go/auth/credentials/downscope"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/clouds/cloudpolicy"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
)

// allScopes is what a token needs to be exchanged for a narrower one.
const allScopes = "https://www.googleapis.com/auth/cloud-platform"

// Google downscopes Google access tokens.
type Google struct {
	Own    auth.TokenProvider // whose tokens have all scopes; nil: that of the identity that Google's library finds
	Client *http.Client       // for Google's token services; nil: the library's
}

func (g Google) token(ctx context.Context, spec open.Spec, role iam.Role, l policy.Layout) (Token, error) {
	l.Bucket = spec.GCS.Bucket
	t, err := g.Narrow(ctx, role, l)
	if err != nil {
		return Token{}, err
	}
	return Token{Value: t.Value, Expires: t.Expiry}, nil
}

// Narrow returns a token that is limited to what a role needs. It reads files with credentials again at each call.
func (g Google) Narrow(ctx context.Context, role iam.Role, l policy.Layout) (*auth.Token, error) {
	rules, err := cloudpolicy.Boundary(role, l)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrImpossible, err)
	}
	return g.limit(ctx, rules)
}

// NarrowToTables is Narrow for the files of some tables.
func (g Google) NarrowToTables(ctx context.Context, l policy.Layout, tables []iam.TableScope) (*auth.Token, error) {
	rules, err := cloudpolicy.TableBoundary(l, tables)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrImpossible, err)
	}
	return g.limit(ctx, rules)
}

func (g Google) limit(ctx context.Context, rules []downscope.AccessBoundaryRule) (_ *auth.Token, err error) {
	own := auth.NewCredentials(&auth.CredentialsOptions{TokenProvider: g.Own})
	if g.Own == nil {
		if own, err = credentials.DetectDefault(&credentials.DetectOptions{Scopes: []string{allScopes}, Client: g.Client}); err != nil {
			return nil, fmt.Errorf("find Google credentials: %w", err)
		}
	}
	narrow, err := downscope.NewCredentials(&downscope.Options{Credentials: own, Rules: rules, Client: g.Client})
	if err != nil {
		return nil, err
	}
	token, err := narrow.Token(ctx)
	switch {
	case err != nil:
		return nil, fmt.Errorf("get a token from Google: %w", err)
	case token.Value == "" || !token.Expiry.After(time.Now()):
		return nil, errors.New("get a token from Google: the answer has none that can be used")
	}
	return token, nil
}
