package identity

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"
)

const (
	tenantA   = "0b0f7a5c-3c1e-4d52-9a5e-6d3f0a1b2c3d"
	tenantB   = "7c9e6679-7425-40de-944b-e07fc1f90ae7"
	objectID  = "5e2d1c0b-9a88-4776-9655-443322110000"
	issuerV1  = "https://sts.windows.net/" + tenantA + "/"
	issuerV2  = "https://login.microsoftonline.com/" + tenantA + "/v2.0"
	azureApp  = "api://isthmus-prod"
	azureApp2 = "3f2504e0-4f89-41d3-9a0c-0305e82c3301" // tokens of version 2 have the app's id as audience
)

// azureFixture is a control plane that accepts the tokens of a tenant, whose keys are at a server on loopback.
type azureFixture struct {
	*clock
	issuer   *testIssuer
	verifier *Azure
}

func newAzureFixture(t *testing.T) *azureFixture {
	w := &azureFixture{clock: &clock{at: start}, issuer: newIssuer(t)}
	keys := w.issuer.URL + "/keys"
	w.verifier = made(NewAzure(OIDCOptions{Issuers: []Issuer{{URL: issuerV1, JWKS: keys}, {URL: issuerV2, JWKS: keys}}, Now: w.now}, azureApp, azureApp2))
	return w
}

// claims are those of a token that a machine gets for its managed identity.
func (w *azureFixture) claims() map[string]any {
	at := w.now().Unix()
	return map[string]any{
		"iss": issuerV1, "aud": azureApp, "tid": tenantA, "oid": objectID, "sub": objectID, "appid": azureApp2, "ver": "1.0",
		"iat": at - 300, "nbf": at - 300, "exp": at + 86400,
	}
}

func (w *azureFixture) login(claims map[string]any) (Proven, error) {
	return w.verifier.Authenticate(context.Background(), challenge(1), compact(googleHeader, made(json.Marshal(claims)), rs256(testKeys().rsa)), testPeer)
}

func TestAnAzureTokenIsProof(t *testing.T) {
	w := newAzureFixture(t)
	want := Proven{Method: MethodAzure, Issuer: tenantA, Subject: objectID}
	for _, claims := range []map[string]any{w.claims(), with(with(w.claims(), "iss", issuerV2), "aud", azureApp2), w.claims()} {
		got, err := w.login(claims)
		if want.Expires = got.Expires; err != nil || got != want || !got.Expires.Equal(start.Add(24*time.Hour)) {
			t.Errorf("got %+v, %v; wanted %+v", got, err, want)
		}
	}
	w.add(24 * time.Hour)
	p, err := w.login(with(with(w.claims(), "iat", start.Unix()), "exp", start.Unix()+86400))
	refused(t, p, err, ErrRefused, "expired")
}

func TestClaimsOfAnAzureToken(t *testing.T) {
	w := newAzureFixture(t)
	at, good := start.Unix(), w.claims()
	for name, c := range map[string]struct {
		claims map[string]any
		class  error
		says   string
	}{
		"another service's audience":   {with(good, "aud", "https://storage.azure.com"), ErrRefused, "--oidc-audience"},
		"two audiences":                {with(good, "aud", []string{azureApp, azureApp2}), ErrRefused, "--oidc-audience"},
		"no audience":                  {with(good, "aud", nil), ErrRefused, "--oidc-audience"},
		"another tenant":               {with(good, "iss", strings.Replace(issuerV1, tenantA, tenantB, 1)), ErrRefused, "does not accept tokens"},
		"another tenant in its claims": {with(good, "tid", tenantB), ErrRefused, "of the tenant"},
		"no tenant":                    {with(good, "tid", nil), ErrRefused, "of the tenant"},
		"no object":                    {with(good, "oid", nil), ErrRefused, "object id"},
		"a user":                       {with(good, "scp", "user_impersonation"), ErrRefused, "in a user's name"},
		"valid for too long":           {with(good, "exp", at+48*3600), ErrRefused, "valid for up to"},
		"not valid yet":                {with(good, "nbf", at+100), ErrRefused, "not valid before"},
		"issued in the future":         {with(good, "iat", at+100), ErrClock, "clock says"},
		"never issued":                 {with(good, "iat", nil), ErrRefused, "issued"},
		"an object that is a list":     {with(good, "oid", []string{objectID}), ErrRefused, "claims of the token"},
	} {
		t.Run(name, func(t *testing.T) {
			p, err := w.login(c.claims)
			refused(t, p, err, c.class, c.says)
		})
	}
	forged := compact(googleHeader, made(json.Marshal(good)), rs256(testKeys().small))
	p, err := w.verifier.Authenticate(context.Background(), challenge(1), forged, testPeer)
	refused(t, p, err, ErrRefused, "not signed")
}

func TestOptionsOfAzure(t *testing.T) {
	for says, c := range map[string]struct {
		options   OIDCOptions
		audiences []string
	}{
		"does not belong to a tenant": {OIDCOptions{Issuers: []Issuer{{URL: "https://sts.windows.net/common/"}}}, []string{azureApp}},
		"--oidc-audience":             {OIDCOptions{Issuers: []Issuer{{URL: issuerV1}}}, nil},
		"leave out --oidc-bound":      {OIDCOptions{Issuers: []Issuer{{URL: issuerV1}}, RequireBound: true}, []string{azureApp}},
	} {
		if _, err := NewAzure(c.options, c.audiences...); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%s: %v", says, err)
		}
	}
	for issuer, want := range map[string]string{
		issuerV1: tenantA, issuerV2: tenantA, strings.TrimSuffix(issuerV1, "/"): "", "https://sts.windows.net.example/" + tenantA + "/": "",
		strings.Replace(issuerV1, tenantA, strings.ToUpper(tenantA), 1): "", GoogleIssuer: "", issuerV1 + "v2.0": "",
	} {
		if got := AzureTenant(issuer); got != want {
			t.Errorf("%s belongs to tenant %q, want %q", issuer, got, want)
		}
	}
}

func TestAzureTokensThatAreUnavailable(t *testing.T) {
	for says, token := range map[string]func(context.Context, string) (string, error){
		"managed identity": func(context.Context, string) (string, error) { return "", errors.New("no identity") },
		"0 bytes":          func(context.Context, string) (string, error) { return "", nil },
	} {
		if _, err := NewAzureSource(azureApp, token).Proof(context.Background(), challenge(1)); !errors.Is(err, ErrUnavailable) || !strings.Contains(err.Error(), says) {
			t.Errorf("%s: %v", says, err)
		}
	}
}

func TestMatchAzure(t *testing.T) {
	agent := Proven{Method: MethodAzure, Issuer: tenantA, Subject: objectID}
	for name, c := range map[string]struct {
		rule MatchRule
		want bool
	}{
		"tenant and object": {MatchRule{Method: MethodAzure, Issuer: tenantA, Subject: objectID}, true},
		"another tenant":    {MatchRule{Method: MethodAzure, Issuer: tenantB, Subject: objectID}, false},
		"another object":    {MatchRule{Method: MethodAzure, Issuer: tenantA, Subject: tenantB}, false},
		"the whole tenant":  {MatchRule{Method: MethodAzure, Issuer: tenantA, Subject: "*"}, false},
		"no tenant":         {MatchRule{Method: MethodAzure, Subject: objectID}, false},
		"with a unique id":  {MatchRule{Method: MethodAzure, Issuer: tenantA, Subject: objectID, UniqueID: "1"}, false},
	} {
		if got := Match(c.rule, agent); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
