package identity

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4/json"
	"github.com/go-jose/go-jose/v4/jwt"
)

// maxAzureLife is the longest life of Azure's tokens. Those of managed identities are valid for a day, and from five minutes before
// they are issued.
const maxAzureLife = 28 * time.Hour

// azureIssuers are the URLs of a tenant's issuers. A registered app chooses between the versions 1 and 2 of tokens, and each has its
// issuer.
var azureIssuers = []struct{ before, after string }{
	{"https://sts.windows.net/", "/"},
	{"https://login.microsoftonline.com/", "/v2.0"},
	{"https://login.microsoftonline.us/", "/v2.0"},
	{"https://sts.chinacloudapi.cn/", "/"},
	{"https://login.partner.microsoftonline.cn/", "/v2.0"},
}

// AzureTenant returns the id of the tenant that an issuer belongs to. It is empty for issuers outside Azure.
func AzureTenant(issuer string) string {
	for _, form := range azureIssuers {
		rest, begins := strings.CutPrefix(issuer, form.before)
		if tenant, ends := strings.CutSuffix(rest, form.after); begins && ends && IsAzureID(tenant) {
			return tenant
		}
	}
	return ""
}

// IsAzureID reports whether s is an id as Azure writes it: a UUID in lower case.
func IsAzureID(s string) bool {
	part := strings.Split(s, "-")
	return len(s) == 36 && len(part) == 5 && len(part[0]) == 8 && len(part[1]) == 4 && len(part[2]) == 4 && len(part[3]) == 4 &&
		hasOnly(s, 36, 36, "0123456789abcdef-")
}

// AzureSource proves the identity of a managed identity, or of another service principal.
type AzureSource struct {
	audience string
	token    func(ctx context.Context, audience string) (string, error)
}

// NewAzureSource needs the audience that the control plane accepts, and a function that gets an access token for it. Its errors
// wrap ErrRefused if asking again doesn't help.
func NewAzureSource(audience string, token func(ctx context.Context, audience string) (string, error)) *AzureSource {
	return &AzureSource{audience: audience, token: token}
}

// Method implements Source.
func (s *AzureSource) Method() string { return MethodAzure }

// Proof implements Source. Azure doesn't let callers add anything to a token, so it isn't bound to the challenge.
func (s *AzureSource) Proof(ctx context.Context, c Challenge) ([]byte, error) {
	if err := c.check(); err != nil {
		return nil, err
	}
	got, err := s.token(ctx, s.audience)
	if err != nil {
		return nil, causef(classOf(err), err, "the machine needs a managed identity, or the pod workload identity, and the tenant an app with this audience",
			"get an Azure token for %.200q", s.audience)
	}
	if got == "" || len(got) > maxToken {
		return nil, failf(ErrUnavailable, "", "Azure returned a token of %d bytes, but the limits are 1 and %d", len(got), maxToken)
	}
	return []byte(got), nil
}

// Azure verifies proofs by azure-oidc.
type Azure struct {
	signatures
	audiences []string
}

// NewAzure reports all configuration errors at once. All issuers must belong to Azure tenants. audiences are those of the apps that
// represent the control plane: tokens for other services are refused. It sends no request.
func NewAzure(o OIDCOptions, audiences ...string) (*Azure, error) {
	s, err := newSignatures(o)
	faults := []error{err}
	for _, i := range o.Issuers {
		if AzureTenant(i.URL) == "" || i.Account != "" {
			faults = append(faults, fmt.Errorf("the issuer %s does not belong to a tenant of Azure", i.URL))
		}
	}
	if len(audiences) == 0 || slices.Contains(audiences, "") {
		faults = append(faults, errors.New("tokens of Azure need the audience of an app that is registered for the control plane: name it with --oidc-audience"))
	}
	if o.RequireBound {
		faults = append(faults, errors.New("tokens of Azure can't be bound to one login: leave out --oidc-bound, or the issuers of Azure"))
	}
	return &Azure{s, audiences}, errors.Join(faults...)
}

// Method implements Authenticator.
func (v *Azure) Method() string { return MethodAzure }

// azureClaims are the claims of Azure's tokens that are checked.
type azureClaims struct {
	Issuer    string           `json:"iss"`
	Audience  jwt.Audience     `json:"aud"`
	Expires   *jwt.NumericDate `json:"exp"`
	NotBefore *jwt.NumericDate `json:"nbf"`
	Issued    *jwt.NumericDate `json:"iat"`
	Tenant    string           `json:"tid"`
	Object    string           `json:"oid"`
	Scopes    string           `json:"scp"` // only in tokens that an app got in a user's name
}

// Authenticate implements Authenticator. A token can be used until it expires, because Azure gives all processes of a machine the same
// one for up to a day.
func (v *Azure) Authenticate(ctx context.Context, c Challenge, proof []byte, peer Peer) (Proven, error) {
	if err := c.check(); err != nil {
		return Proven{}, err
	}
	now := v.now()
	i, payload, err := v.verify(ctx, now, proof, peer)
	if err != nil {
		return Proven{}, err
	}
	var said azureClaims
	if err := json.Unmarshal(payload, &said); err != nil {
		return Proven{}, causef(ErrRefused, err, "", "the claims of the token of %s", i.URL)
	}
	return v.accept(now, i, said)
}

func (v *Azure) accept(now time.Time, i *issuer, said azureClaims) (Proven, error) {
	refuse := func(try, format string, args ...any) (Proven, error) {
		return Proven{}, failf(ErrRefused, try, "the token "+format, args...)
	}
	if len(said.Audience) != 1 || !slices.Contains(v.audiences, said.Audience[0]) {
		return refuse("compare --login-audience of the agent and --oidc-audience of the control plane", "is for %.200q, but must be for one of %q", []string(said.Audience), v.audiences)
	}
	expires, err := lifetime(now, said.Issued, said.Expires, maxAzureLife)
	switch tenant := AzureTenant(i.URL); {
	case err != nil:
		return Proven{}, err
	case said.NotBefore != nil && said.NotBefore.Time().Sub(now) > maxSkew:
		return refuse("", "is not valid before %s", formatTime(said.NotBefore.Time()))
	case said.Tenant != tenant:
		return refuse("", "is of the tenant %.100q, but its issuer belongs to %s", said.Tenant, tenant)
	case said.Scopes != "":
		return refuse("log in as a managed identity or a service principal", "was given to an app in a user's name")
	case !IsAzureID(said.Object):
		return refuse("", "has the object id %.100q, which is not an Azure object id", said.Object)
	}
	return Proven{Method: MethodAzure, Issuer: said.Tenant, Subject: said.Object, Expires: expires}, nil
}
