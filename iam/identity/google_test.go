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
	serviceAccount   = "isthmus-agent@acme-prod.iam.gserviceaccount.com"
	serviceAccountID = "112233445566778899001"
)

var googleHeader = map[string]any{"alg": "RS256", "typ": "JWT", "kid": "rsa"}

// googleFixture is a control plane that accepts Google's tokens, whose keys are at a server on loopback.
type googleFixture struct {
	*clock
	issuer   *testIssuer
	verifier *Google
}

func newGoogleFixture(t *testing.T) *googleFixture {
	w := &googleFixture{clock: &clock{at: start}, issuer: newIssuer(t)}
	w.verifier = made(NewGoogle(OIDCOptions{Issuers: []Issuer{{URL: GoogleIssuer, JWKS: w.issuer.URL + "/keys"}}, Now: w.now}))
	return w
}

// claims are those of a token that Google makes for a service account of a virtual machine.
func (w *googleFixture) claims(audience string) map[string]any {
	at := w.now().Unix()
	return map[string]any{
		"iss": GoogleIssuer, "aud": audience, "azp": serviceAccountID, "sub": serviceAccountID, "email": serviceAccount, "email_verified": true,
		"iat": at, "exp": at + 3600, "google": map[string]any{"compute_engine": map[string]any{"project_id": "acme-prod"}},
	}
}

func (w *googleFixture) sign(claims map[string]any) []byte {
	return compact(googleHeader, made(json.Marshal(claims)), rs256(testKeys().rsa))
}

func (w *googleFixture) login(c Challenge, proof []byte) (Proven, error) {
	return w.verifier.Authenticate(context.Background(), c, proof, testPeer)
}

// TestAGoogleTokenIsProof: the source asks for a token for one login, and the control plane accepts it for that one only.
func TestAGoogleTokenIsProof(t *testing.T) {
	w := newGoogleFixture(t)
	source := NewGoogleSource(func(_ context.Context, audience string) (string, error) {
		return string(w.sign(w.claims(audience))), nil
	})
	proof, err := source.Proof(context.Background(), challenge(1))
	if err != nil {
		t.Fatal(err)
	}
	got, err := w.login(challenge(1), proof)
	want := Proven{Method: MethodGoogle, Issuer: GoogleIssuer, Subject: serviceAccount, UniqueID: serviceAccountID, Bound: true, Expires: got.Expires}
	if err != nil || got != want || !got.Expires.Equal(start.Add(time.Hour)) {
		t.Errorf("got %+v, %v; wanted %+v", got, err, want)
	}

	p, err := w.login(challenge(2), proof)
	refused(t, p, err, ErrRefused, "another login")
	for name, change := range map[string]func(*Challenge){
		"group":   func(c *Challenge) { c.Claim.Group = "analytics" },
		"agent":   func(c *Challenge) { c.Claim.Agent = "other" },
		"roles":   func(c *Challenge) { c.Claim.Roles = nil },
		"csr":     func(c *Challenge) { c.Claim.CSR = []byte("x") },
		"cluster": func(c *Challenge) { c.Server = "other-cluster" },
	} {
		t.Run(name, func(t *testing.T) {
			c := challenge(1)
			change(&c)
			p, err := w.login(c, proof)
			refused(t, p, err, ErrRefused, "login")
		})
	}
}

func TestClaimsOfAGoogleToken(t *testing.T) {
	w := newGoogleFixture(t)
	at, good := start.Unix(), w.claims(googleAudience(challenge(1)))
	for name, c := range map[string]struct {
		claims map[string]any
		class  error
		says   string
	}{
		"the cluster alone as audience": {with(good, "aud", Audience(challenge(1).Server)), ErrRefused, "for this login"},
		"another service's audience":    {with(good, "aud", "https://service.example"), ErrRefused, "for this login"},
		"two audiences":                 {with(good, "aud", []string{googleAudience(challenge(1)), "https://service.example"}), ErrRefused, "for this login"},
		"no audience":                   {with(good, "aud", nil), ErrRefused, "for this login"},
		"another issuer":                {with(good, "iss", "https://accounts.example"), ErrRefused, "does not accept tokens"},
		"an issuer without https":       {with(good, "iss", "accounts.google.com"), ErrRefused, "does not accept tokens"},
		"expired":                       {with(with(good, "iat", at-3600), "exp", at), ErrRefused, "expired"},
		"valid for too long":            {with(good, "exp", at+3601), ErrRefused, "valid for up to"},
		"never expires":                 {with(good, "exp", nil), ErrRefused, "expires"},
		"issued in the future":          {with(with(good, "iat", at+100), "exp", at+200), ErrClock, "clock says"},
		"a user":                        {with(good, "email", "ada@example.com"), ErrRefused, "not a service account's"},
		"a domain that looks like it":   {with(good, "email", "a@xgserviceaccount.com"), ErrRefused, "not a service account's"},
		"no address":                    {with(good, "email", nil), ErrRefused, "not a service account's"},
		"an address nobody verified":    {with(good, "email_verified", false), ErrRefused, "not a service account's"},
		"no unique id":                  {with(good, "sub", nil), ErrRefused, "unique id"},
		"an audience that is an object": {with(good, "aud", map[string]any{}), ErrRefused, "claims of the token"},
	} {
		t.Run(name, func(t *testing.T) {
			p, err := w.login(challenge(1), w.sign(c.claims))
			refused(t, p, err, c.class, c.says)
		})
	}
	if _, err := w.login(challenge(1), w.sign(good)); err != nil {
		t.Errorf("the token as it should be: %v", err)
	}
}

// TestKeysOfGoogleRotate: a token signed with another key is refused until Google publishes that key, and one signed with the old
// key is refused once it is gone.
func TestKeysOfGoogleRotate(t *testing.T) {
	w := newGoogleFixture(t)
	login := func(kid string) error {
		header := with(googleHeader, "kid", kid)
		_, err := w.login(challenge(1), compact(header, made(json.Marshal(w.claims(googleAudience(challenge(1))))), rs256(testKeys().rsa)))
		return err
	}
	forged := compact(googleHeader, made(json.Marshal(w.claims(googleAudience(challenge(1))))), rs256(testKeys().small))
	if p, err := w.login(challenge(1), forged); err == nil || !strings.Contains(err.Error(), "not signed") {
		t.Errorf("a token signed with a stranger's key: %+v, %v", p, err)
	}
	if err := login("rsa"); err != nil {
		t.Fatal(err)
	}
	w.add(keysInterval)
	if err := login("next"); !errors.Is(err, ErrRefused) {
		t.Errorf("a key that isn't published yet: %v", err)
	}
	w.issuer.mu.Lock()
	w.issuer.set = nil
	w.issuer.mu.Unlock()
	w.issuer.publish("next", &testKeys().rsa.PublicKey, "RS256")
	w.add(keysInterval)
	if err := login("next"); err != nil {
		t.Errorf("the next key: %v", err)
	}
	w.add(keysInterval)
	if err := login("rsa"); !errors.Is(err, ErrRefused) {
		t.Errorf("a withdrawn key: %v", err)
	}
}

func TestGoogleTokensThatAreUnavailable(t *testing.T) {
	for says, token := range map[string]func(context.Context, string) (string, error){
		"GOOGLE_APPLICATION_CREDENTIALS": func(context.Context, string) (string, error) { return "", errors.New("no credentials") },
		"0 bytes":                        func(context.Context, string) (string, error) { return "", nil },
		"limits are":                     func(context.Context, string) (string, error) { return strings.Repeat("a", maxToken+1), nil },
	} {
		if _, err := NewGoogleSource(token).Proof(context.Background(), challenge(1)); !errors.Is(err, ErrUnavailable) || !strings.Contains(err.Error(), says) {
			t.Errorf("%s: %v", says, err)
		}
	}
	if _, err := NewGoogle(OIDCOptions{Issuers: []Issuer{{URL: "https://issuer.example"}}}); err == nil {
		t.Error("another issuer signs for Google's service accounts")
	}
}

func TestMatchGoogle(t *testing.T) {
	agent := Proven{Method: MethodGoogle, Issuer: GoogleIssuer, Subject: serviceAccount, UniqueID: serviceAccountID}
	for name, c := range map[string]struct {
		rule MatchRule
		want bool
	}{
		"by address":            {MatchRule{Method: MethodGoogle, Subject: serviceAccount}, true},
		"and by unique id":      {MatchRule{Method: MethodGoogle, Subject: serviceAccount, UniqueID: serviceAccountID}, true},
		"made again":            {MatchRule{Method: MethodGoogle, Subject: serviceAccount, UniqueID: "2"}, false},
		"another account":       {MatchRule{Method: MethodGoogle, Subject: "other@acme-prod.iam.gserviceaccount.com"}, false},
		"another project":       {MatchRule{Method: MethodGoogle, Subject: "isthmus-agent@acme-test.iam.gserviceaccount.com"}, false},
		"a pattern":             {MatchRule{Method: MethodGoogle, Subject: "isthmus-agent@acme-*"}, false},
		"by unique id alone":    {MatchRule{Method: MethodGoogle, UniqueID: serviceAccountID}, false},
		"as a token of AWS":     {MatchRule{Method: MethodOIDC, Issuer: GoogleIssuer, Subject: serviceAccount}, false},
		"with a field of AWS":   {MatchRule{Method: MethodGoogle, Subject: serviceAccount, ARN: roleProd}, false},
		"with letters as an id": {MatchRule{Method: MethodGoogle, Subject: serviceAccount, UniqueID: "AROA"}, false},
	} {
		if got := Match(c.rule, agent); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
