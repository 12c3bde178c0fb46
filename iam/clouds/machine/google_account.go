package machine

import (
	"bytes"
	"context"
	"fmt"
	"strings"

	"cloud.google.com/go/auth"
	"cloud.google.com/go/auth/credentials"
	"cloud.google.com/go/auth/credentials/impersonate"
	"cloud.google.com/go/compute/metadata"

	"github.com/isthmusdata/isthmus/iam/identity"
)

const googleScopes = "https://www.googleapis.com/auth/cloud-platform"

// GoogleAccount is the email address of a service account of this machine's own project. If the machine doesn't have it, it impersonates it,
// as a person does who tries an agent on their own computer. The empty one is whichever account Google's library finds.
type GoogleAccount string

// Token returns an ID token for an audience.
func (a GoogleAccount) Token(ctx context.Context, audience string) (string, error) {
	if a == "" {
		return Google(ctx, audience)
	}
	found, has, err := a.own(ctx)
	if err != nil {
		return "", err
	}
	if has {
		return Google(ctx, audience)
	}
	account, err := impersonate.NewIDTokenCredentials(&impersonate.IDTokenOptions{Audience: audience, TargetPrincipal: string(a), IncludeEmail: true, Credentials: found})
	if err != nil {
		return "", lasting(err)
	}
	token, err := account.Token(ctx)
	if err != nil {
		return "", a.notImpersonated(err)
	}
	return token.Value, nil
}

// Credentials returns credentials with all scopes.
func (a GoogleAccount) Credentials(ctx context.Context) (*auth.Credentials, error) {
	found, has, err := a.own(ctx)
	if err != nil || has {
		return found, err
	}
	return impersonate.NewCredentials(&impersonate.CredentialsOptions{TargetPrincipal: string(a), Scopes: []string{googleScopes}, Credentials: found})
}

// own returns the machine's credentials, and whether they are the account's.
func (a GoogleAccount) own(ctx context.Context) (found *auth.Credentials, has bool, err error) {
	if found, err = credentials.DetectDefault(&credentials.DetectOptions{Scopes: []string{googleScopes}}); err != nil {
		if a == "" {
			return nil, false, err
		}
		return nil, false, &identity.Error{Class: identity.ErrRefused, Reason: err.Error(), Try: "on your own computer, run gcloud auth application-default login"}
	}
	if file := found.JSON(); len(file) > 0 || a == "" { // a key names its account, and other files the URL that impersonates it
		return found, a == "" || bytes.Contains(file, []byte(`"`+a+`"`)) || bytes.Contains(file, []byte("/"+a+":")), nil
	}
	email, err := metadata.EmailWithContext(ctx, "default")
	if err != nil {
		return nil, false, fmt.Errorf("ask for this machine's service account: %w", err)
	}
	return found, email == string(a), nil
}

// notImpersonated marks refusals. The library reports their status only as text.
func (a GoogleAccount) notImpersonated(err error) error {
	if !strings.Contains(err.Error(), "status code 40") {
		return err
	}
	return &identity.Error{
		Class: identity.ErrRefused, Reason: fmt.Sprintf("this machine neither has the service account %s nor may impersonate it: %v", a, err),
		Try: "attach it to the machine or pod, or get roles/iam.serviceAccountTokenCreator on it",
	}
}
