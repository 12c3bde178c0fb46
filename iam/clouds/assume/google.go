package assume

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"cloud.google.com/go/auth"
	"cloud.google.com/go/auth/credentials/externalaccount"
	"cloud.google.com/go/auth/credentials/impersonate"
	"cloud.google.com/go/compute/metadata"

	"github.com/isthmusdata/isthmus/iam/clouds/machine"
	"github.com/isthmusdata/isthmus/iam/creds"
)

const (
	allScopes    = "https://www.googleapis.com/auth/cloud-platform"
	storageScope = "https://www.googleapis.com/auth/devstorage.read_write"

	awsRequest = "urn:ietf:params:aws:token-type:aws4_request"
	jsonToken  = "urn:ietf:params:oauth:token-type:jwt"
)

// google returns an access token of the service account.
func (w *wanted) google(ctx context.Context) (token, error) {
	own, member, err := w.ownGoogle(ctx)
	if err != nil {
		return token{}, err
	}
	scope := storageScope
	if w.AllScopes {
		scope = allScopes
	}
	account, err := impersonate.NewCredentials(&impersonate.CredentialsOptions{
		TargetPrincipal: w.Name, Scopes: []string{scope}, Lifetime: w.Duration, Client: clientOf(own),
	})
	if err != nil {
		return token{}, w.failed(creds.ErrRequest, "cannot be impersonated", err, "")
	}
	t, err := account.Token(ctx)
	if err != nil {
		return token{}, w.notImpersonated(err, member)
	}
	return token{t.Value, t.Expiry}, nil
}

// ownGoogle returns an access token that Google gives this process for its own identity, and a function that returns how Google's policies
// name that identity.
func (w *wanted) ownGoogle(ctx context.Context) (own *auth.Token, member func() string, err error) {
	if w.atGoogle() {
		found, err := machine.GoogleAccount(w.Google).Credentials(ctx)
		if err == nil {
			own, err = found.Token(ctx)
		}
		if err != nil {
			return nil, nil, w.noProof(err, tryGoogle)
		}
		return own, func() string { return "serviceAccount:" + cmp.Or(w.Google, accountOf(ctx, found)) }, nil
	}
	pool, _, _ := strings.Cut(w.With, "/providers/")
	o := &externalaccount.Options{Audience: w.With, Scopes: []string{allScopes}, Client: clientOf(nil)}
	var accept func() string
	if w.Home == machine.HomeAWS && w.TokenFile == "" {
		key, region, err := w.AWS.Credentials(ctx)
		if err != nil {
			return nil, nil, w.noProof(err, tryAWS)
		}
		o.SubjectTokenType = awsRequest
		o.AwsSecurityCredentialsProvider = signer{externalaccount.AwsSecurityCredentials{AccessKeyID: key.AccessKeyID, SecretAccessKey: key.SecretAccessKey, SessionToken: key.SessionToken}, region}
		accept = func() string {
			return "the AWS account of " + w.roleOf(ctx) + " (gcloud iam workload-identity-pools providers create-aws)"
		}
		member = func() string { return "principalSet:" + pool + "/attribute.aws_role/" + w.roleOf(ctx) }
	} else {
		proof, err := w.proof(ctx)
		if err != nil {
			return nil, nil, err
		}
		c := creds.ClaimsOf(proof)
		o.SubjectTokenType, o.SubjectTokenProvider = jsonToken, constant(proof)
		accept = func() string {
			return fmt.Sprintf("tokens with %s (gcloud iam workload-identity-pools providers create-oidc)", c)
		}
		member = func() string { return "principal:" + pool + "/subject/" + c.Subject }
	}
	exchanged, err := externalaccount.NewCredentials(o)
	if err != nil {
		return nil, nil, w.failed(creds.ErrRequest, "no valid workload identity provider", err, "")
	}
	own, err = exchanged.Token(ctx)
	var no *refusal
	switch {
	case errors.As(err, &no) && no.lasting():
		return nil, nil, w.failed(creds.ErrTrustDenied, "Google does not accept this process's identity", no, "check that the provider "+w.With+" exists and accepts "+accept())
	case err != nil:
		return nil, nil, w.away("Google's token service", err)
	}
	return own, member, nil
}

// roleOf returns the ARN by which Google knows this process's identity at AWS, without the name of the session.
func (w *wanted) roleOf(ctx context.Context) string {
	arn, err := w.AWS.Caller(ctx)
	if err != nil {
		return "arn:aws:sts::ACCOUNT:assumed-role/ROLE" // this is for advice only
	}
	if strings.Contains(arn, ":assumed-role/") {
		return arn[:strings.LastIndex(arn, "/")]
	}
	return arn
}

// accountOf returns the email address of Google credentials.
func accountOf(ctx context.Context, found *auth.Credentials) string {
	var file struct {
		Email string `json:"client_email"`
	}
	if len(found.JSON()) == 0 {
		if email, err := metadata.EmailWithContext(ctx, "default"); err == nil {
			return email
		}
	} else if json.Unmarshal(found.JSON(), &file) == nil && file.Email != "" {
		return file.Email
	}
	return "ACCOUNT-OF-THIS-MACHINE" // this is for advice only
}

// noProvider is the error of a process that can't prove its identity to Google.
func (w *wanted) noProvider() error {
	return w.failed(creds.ErrRequest, "no workload identity provider is named, which Google needs to recognize an agent that runs at "+string(w.Home), nil,
		"name one after the service account: "+w.Name+",//iam.googleapis.com/projects/NUMBER/locations/global/workloadIdentityPools/POOL/providers/PROVIDER")
}

// notImpersonated converts an error of the service that gives tokens of service accounts.
func (w *wanted) notImpersonated(err error, member func() string) error {
	var no *refusal
	switch {
	case !errors.As(err, &no) || !no.lasting():
		return w.away("Google's service for tokens of service accounts", err)
	case no.status == http.StatusNotFound:
		return w.failed(creds.ErrTrustDenied, "there is no such service account", no, "check its name: gcloud iam service-accounts list")
	case strings.Contains(no.text, "SERVICE_DISABLED"):
		return w.failed(creds.ErrTrustDenied, "its project does not issue tokens", no, "gcloud services enable iamcredentials.googleapis.com")
	case strings.Contains(no.text, "ACCESS_TOKEN_SCOPE_INSUFFICIENT"):
		return w.failed(creds.ErrTrustDenied, "this machine's access scopes exclude service accounts", no, "stop the machine and run: gcloud compute instances set-service-account INSTANCE --scopes cloud-platform")
	}
	return w.failed(creds.ErrTrustDenied, "this process may not impersonate the service account", no,
		fmt.Sprintf("gcloud iam service-accounts add-iam-policy-binding %s --role roles/iam.workloadIdentityUser --member %s", w.Name, member()))
}

// signer gives Google's library an AWS access key.
type signer struct {
	key    externalaccount.AwsSecurityCredentials
	region string
}

// AwsRegion implements externalaccount.AwsSecurityCredentialsProvider.
func (s signer) AwsRegion(context.Context, *externalaccount.RequestOptions) (string, error) {
	return s.region, nil
}

// AwsSecurityCredentials implements externalaccount.AwsSecurityCredentialsProvider.
func (s signer) AwsSecurityCredentials(context.Context, *externalaccount.RequestOptions) (*externalaccount.AwsSecurityCredentials, error) {
	return &s.key, nil
}

// constant is a fixed token.
type constant string

// SubjectToken implements externalaccount.SubjectTokenProvider.
func (c constant) SubjectToken(context.Context, *externalaccount.RequestOptions) (string, error) {
	return string(c), nil
}

// refusal is an error status of a token service. Google's libraries would return only its text.
type refusal struct {
	status  int
	message string
	text    string // the whole answer
}

func (r *refusal) Error() string { return fmt.Sprintf("status %d (%s)", r.status, r.message) }

// lasting reports whether another attempt would get the same answer.
func (r *refusal) lasting() bool {
	return r.status >= 400 && r.status < 500 && r.status != http.StatusRequestTimeout && r.status != http.StatusTooManyRequests
}

// exchanger sends requests to Google's token services, and returns their refusals as errors.
type exchanger struct{ own *auth.Token }

func clientOf(own *auth.Token) *http.Client { return &http.Client{Transport: exchanger{own}} }

// RoundTrip implements http.RoundTripper.
func (e exchanger) RoundTrip(r *http.Request) (*http.Response, error) {
	if e.own != nil {
		r = r.Clone(r.Context())
		r.Header.Set("Authorization", "Bearer "+e.own.Value)
	}
	response, err := http.DefaultTransport.RoundTrip(r)
	if err != nil || response.StatusCode < 300 {
		return response, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, 16<<10))
	if err != nil {
		return nil, err
	}
	no := &refusal{status: response.StatusCode, text: string(body), message: http.StatusText(response.StatusCode)}
	var oauth struct {
		Description string `json:"error_description"`
	}
	var api struct {
		Error struct{ Message string }
	}
	if json.Unmarshal(body, &oauth) == nil && oauth.Description != "" {
		no.message = oauth.Description
	}
	if json.Unmarshal(body, &api) == nil && api.Error.Message != "" {
		no.message = api.Error.Message
	}
	return nil, no
}
