package logins

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"encoding/base64"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/iam/identity"
)

const issuerURL = "https://sso.example"

// fakeIssuer plays every issuer, without a network.
type fakeIssuer struct {
	mu       sync.Mutex
	keys     []jose.JSONWebKey
	away     bool
	requests int
}

func (i *fakeIssuer) RoundTrip(r *http.Request) (*http.Response, error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.requests++; i.away {
		return nil, errors.New("connection refused")
	}
	var answer any = jose.JSONWebKeySet{Keys: i.keys}
	if issuer, ok := strings.CutSuffix(r.URL.String(), "/.well-known/openid-configuration"); ok {
		if identity.AzureTenant(issuer+"/") != "" {
			issuer += "/"
		}
		answer = map[string]string{"issuer": issuer, "jwks_uri": issuerURL + "/keys"}
	}
	body, err := json.Marshal(answer)
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(bytes.NewReader(body))}, err
}

func (i *fakeIssuer) publish(away bool, keys ...jose.JSONWebKey) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.away = away
	for _, key := range keys {
		i.keys = append(i.keys, key.Public())
	}
}

func newSigner(t testing.TB, algorithm, id string) jose.JSONWebKey {
	var key crypto.Signer
	var err error
	switch algorithm {
	case "RS256":
		key, err = rsa.GenerateKey(rand.Reader, 2048)
	case "ES384":
		key, err = ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	default:
		key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	}
	if err != nil {
		t.Fatal(err)
	}
	return jose.JSONWebKey{Key: key, KeyID: id, Algorithm: algorithm}
}

type claims = map[string]any

// sign returns a token for group prod that is valid for an hour, unless changed says otherwise. A nil value drops a claim.
func (w *world) sign(key jose.JSONWebKey, changed claims) []byte {
	all := claims{"iss": issuerURL, "sub": "orders", "aud": "isthmus:acme:prod", "iat": w.now.Unix(), "exp": w.now.Add(time.Hour).Unix()}
	maps.Copy(all, changed)
	maps.DeleteFunc(all, func(_ string, v any) bool { return v == nil })
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.SignatureAlgorithm(key.Algorithm), Key: key}, nil)
	if err != nil {
		w.t.Fatal(err)
	}
	token, err := jwt.Signed(signer).Claims(all).Serialize()
	if err != nil {
		w.t.Fatal(err)
	}
	return []byte(token)
}

func (w *world) addIssuer(i *controlpb.TokenIssuer) {
	w.t.Helper()
	i.Groups = []string{"prod", "shop"}
	if err := CheckIssuer(i); err != nil && len(i.GetConditions()) > 0 { // issuers that version 0.6 stored may have none
		w.t.Fatal(err)
	}
	w.change(&controlpb.UsersChange{Change: &controlpb.UsersChange_PutIssuer{PutIssuer: i}})
}

func (c connection) bearer(token []byte) *controlpb.LoginAnswer {
	return c.send(&controlpb.LoginStep{Step: &controlpb.LoginStep_Token{Token: token}})
}

func only(claim string, values ...string) []*controlpb.ClaimCondition {
	return []*controlpb.ClaimCondition{{Claim: claim, Values: values}}
}

func TestTokens(t *testing.T) {
	w, key := newWorld(t), newSigner(t, "ES256", "k")
	w.issuer.publish(false, key)
	w.addIssuer(&controlpb.TokenIssuer{Name: "sso", Url: issuerURL})
	in := func(d time.Duration) int64 { return w.now.Add(d).Unix() }
	for _, c := range []struct {
		changed claims
		want    string
	}{
		{nil, "ok sso:orders"},
		{claims{"aud": []string{"account", "isthmus:acme:prod"}}, "ok sso:orders"},
		{claims{"sub": "1234567890123456789012"}, "ok sso:1234567890123456789012"},
		{claims{"exp": in(-30 * time.Second)}, "ok sso:orders"},
		{claims{"iat": in(30 * time.Second), "nbf": in(30 * time.Second)}, "ok sso:orders"},
		{claims{"exp": in(-2 * time.Minute)}, "wrong expired at"},
		{claims{"iat": in(2 * time.Minute)}, "wrong NTP"},
		{claims{"nbf": in(2 * time.Minute)}, "wrong not valid before"},
		{claims{"exp": nil}, "wrong when it expires"},
		{claims{"exp": "never"}, "wrong not a number"},
		{claims{"aud": "isthmus:acme:shop"}, "wrong must be for isthmus:acme:prod"},
		{claims{"aud": nil}, "wrong must be for"},
		{claims{"sub": nil}, "wrong one name"},
		{claims{"sub": "a\nb"}, "wrong control character"},
		{claims{"iss": "https://other.example"}, "wrong no issuer"},
	} {
		expect(t, w.at("prod").bearer(w.sign(key, c.changed)), c.want)
	}
	expect(t, w.at("ads").bearer(w.sign(key, claims{"aud": "isthmus:acme:ads"})), "wrong no issuer")
	expect(t, w.at("prod").bearer(w.sign(newSigner(t, "ES256", "k"), nil)), "wrong not signed by")
	unsigned := base64.RawURLEncoding.EncodeToString([]byte(`{"alg":"none"}`)) + "." + strings.Split(string(w.sign(key, nil)), ".")[1] + "."
	expect(t, w.at("prod").bearer([]byte(unsigned)), "wrong unsecured")
	if w.issuer.requests != 2 {
		t.Errorf("%d requests to issuers, want one for the configuration and one for the keys", w.issuer.requests)
	}
}

func TestALoginEndsWithItsTokenOrIssuer(t *testing.T) {
	w, key := newWorld(t), newSigner(t, "ES256", "k")
	w.issuer.publish(false, key)
	w.addIssuer(&controlpb.TokenIssuer{Name: "sso", Url: issuerURL})
	c := w.at("prod")
	long, short := c.bearer(w.sign(key, nil)), c.bearer(w.sign(key, claims{"exp": w.now.Unix() + 5}))
	if long.GetLifeMs() != time.Hour.Milliseconds() || short.GetLifeMs() != leastLife.Milliseconds() {
		t.Errorf("lives of %d and %d ms", long.GetLifeMs(), short.GetLifeMs())
	}
	w.now = w.now.Add(leastLife + grace + time.Second)
	expect(t, c.renewal(short.GetTicket()), "wrong has expired")
	alter := func(i *controlpb.TokenIssuer) {
		i.Name, i.Url, i.Groups = "sso", issuerURL, []string{"prod"}
		w.change(&controlpb.UsersChange{Replace: true, Change: &controlpb.UsersChange_PutIssuer{PutIssuer: i}})
	}
	alter(&controlpb.TokenIssuer{})
	expect(t, c.renewal(long.GetTicket()), "ok sso:orders")
	alter(&controlpb.TokenIssuer{Conditions: only("sub", "other")})
	expect(t, c.renewal(long.GetTicket()), "wrong was changed")
}

func TestKeysThatChangeOrCannotBeReached(t *testing.T) {
	w, old, next := newWorld(t), newSigner(t, "ES256", "old"), newSigner(t, "ES256", "next")
	w.addIssuer(&controlpb.TokenIssuer{Name: "sso", Url: issuerURL})
	after := func(d time.Duration, key jose.JSONWebKey, want string) {
		t.Helper()
		w.now = w.now.Add(d)
		expect(t, w.at("prod").bearer(w.sign(key, nil)), want)
	}
	w.issuer.publish(true, old)
	after(0, old, "again connection refused")
	w.issuer.publish(false)
	after(time.Minute, old, "ok sso:orders")
	after(time.Minute, next, "wrong has no key")
	w.issuer.publish(false, next)
	after(0, next, "again a moment ago")
	after(time.Minute, next, "ok sso:orders")
	w.issuer.publish(true)
	after(2*time.Hour, next, "ok sso:orders")
}

func TestIdentitiesOfClouds(t *testing.T) {
	const tenant, aws, role = "11111111-1111-1111-1111-111111111111", "https://id.tokens.sts.global.api.aws", "arn:aws:iam::222222222222:role/orders"
	w, ec, rs := newWorld(t), newSigner(t, "ES384", "ec"), newSigner(t, "RS256", "rs")
	w.issuer.publish(false, ec, rs)
	w.addIssuer(&controlpb.TokenIssuer{Name: "aws", Url: aws, Conditions: only("https://sts.amazonaws.com/.aws_account", "222222222222")})
	w.addIssuer(&controlpb.TokenIssuer{Name: "google", Url: identity.GoogleIssuer, NameClaim: "email", Conditions: only("email", "*@acme.iam.gserviceaccount.com")})
	w.addIssuer(&controlpb.TokenIssuer{Name: "azure", Url: "https://sts.windows.net/" + tenant + "/", NameClaim: "oid", Audience: "api://kafka", Conditions: only("roles", "kafka")})
	for want, token := range map[string][]byte{
		"ok aws:" + role:    w.sign(ec, claims{"iss": aws, "sub": role, "https://sts.amazonaws.com/": claims{"aws_account": "222222222222"}}),
		"wrong aws_account": w.sign(ec, claims{"iss": aws, "sub": role, "https://sts.amazonaws.com/": claims{"aws_account": "333333333333"}}),
		"ok google:orders@acme.iam.gserviceaccount.com": w.sign(rs, claims{"iss": identity.GoogleIssuer, "email": "orders@acme.iam.gserviceaccount.com", "email_verified": true}),
		"wrong is not verified":                         w.sign(rs, claims{"iss": identity.GoogleIssuer, "email": "orders@acme.iam.gserviceaccount.com", "email_verified": false}),
		"wrong claim email":                             w.sign(rs, claims{"iss": identity.GoogleIssuer, "email": "x@acme.iam.gserviceaccount.com.example"}),
		"ok azure:one":                                  w.sign(rs, claims{"iss": "https://sts.windows.net/" + tenant + "/", "aud": "api://kafka", "oid": "one", "roles": []string{"x", "kafka"}}),
		"ok azure:two":                                  w.sign(rs, claims{"iss": "https://login.microsoftonline.com/" + tenant + "/v2.0", "aud": "api://kafka", "oid": "two", "roles": "kafka"}),
		"wrong no issuer":                               w.sign(rs, claims{"iss": "https://sts.windows.net/2" + tenant[1:] + "/", "aud": "api://kafka", "oid": "one", "roles": "kafka"}),
	} {
		expect(t, w.at("prod").bearer(token), want)
	}
	for want, i := range map[string]*controlpb.TokenIssuer{
		"--allow '*'": {Url: "https://id.tokens.sts.global.api.aws"}, "{email: ['*']}": {Url: identity.GoogleIssuer, NameClaim: "email"},
		"--audience": {Url: "https://sts.windows.net/" + tenant + "/"}, "not https": {Url: "http://sso.example"},
		"every identity": {Url: "https://sts.windows.net/" + tenant + "/", Audience: "x"}, "a claim and a value": {Url: issuerURL, Conditions: only("sub")},
	} {
		if err := CheckIssuer(i); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: %v, want %s", i, err, want)
		}
	}
}

func TestWhatProvidersLeaveOut(t *testing.T) {
	const entra = "https://sts.windows.net/11111111-1111-1111-1111-111111111111/"
	w, rs := newWorld(t), newSigner(t, "RS256", "rs")
	w.issuer.publish(false, rs)
	w.addIssuer(&controlpb.TokenIssuer{Name: "google", Url: identity.GoogleIssuer, Conditions: only("email", "*@acme.example")})
	w.addIssuer(&controlpb.TokenIssuer{Name: "azure", Url: entra, Audience: "api://kafka", Conditions: only("groups", "orders")})
	for want, said := range map[string]claims{
		"ok google:1":        {"iss": identity.GoogleIssuer, "sub": "1", "email": "kim@acme.example", "email_verified": true, "hd": "acme.example"},
		"wrong not verified": {"iss": identity.GoogleIssuer, "sub": "3", "email": "kim@acme.example", "hd": "acme.example"},
		"wrong no claim hd":  {"iss": identity.GoogleIssuer, "sub": "2", "email": "kim@acme.example", "email_verified": true},
		"wrong above 200":    {"iss": entra, "aud": "api://kafka", "_claim_names": claims{"groups": "src1"}},
	} {
		expect(t, w.at("prod").bearer(w.sign(rs, said)), want)
	}
}

func TestPatternsOfClaims(t *testing.T) {
	for pair, want := range map[[2]string]bool{
		{"a", "a"}: true, {"a", "ab"}: false, {"*", ""}: true, {"a*", "ab"}: true, {"*b", "ab"}: true, {"a*a", "a"}: false, {"a*b*c", "abbc"}: true, {"a*b*b", "ab"}: false,
	} {
		if matches(pair[0], pair[1]) != want {
			t.Errorf("%q: want %t", pair, want)
		}
	}
}

func TestAChangedIssuerEndsOnlyTheLoginsThatItWouldRefuse(t *testing.T) {
	key := newSigner(t, "ES256", "k")
	both := func(names, roles []string) []*controlpb.ClaimCondition {
		return append(only("roles", roles...), only("sub", names...)...)
	}
	orders, kafka := []string{"orders"}, []string{"kafka"}
	for what, c := range map[string]struct {
		to    *controlpb.TokenIssuer
		stays bool
	}{
		"a further name":   {&controlpb.TokenIssuer{Conditions: both([]string{"billing", "orders"}, kafka)}, true},
		"a wider name":     {&controlpb.TokenIssuer{Conditions: both([]string{"o*"}, kafka)}, true},
		"a further value":  {&controlpb.TokenIssuer{Conditions: both(orders, []string{"admin", "kafka"})}, true},
		"no conditions":    {&controlpb.TokenIssuer{}, true},
		"another name":     {&controlpb.TokenIssuer{Conditions: both([]string{"billing"}, kafka)}, false},
		"another value":    {&controlpb.TokenIssuer{Conditions: both(orders, []string{"admin"})}, false},
		"a further claim":  {&controlpb.TokenIssuer{Conditions: only("team", "*")}, false},
		"another audience": {&controlpb.TokenIssuer{Audience: "other"}, false},
		"other keys":       {&controlpb.TokenIssuer{KeysUrl: issuerURL + "/other"}, false},
		"another claim":    {&controlpb.TokenIssuer{NameClaim: "email"}, false},
		"shared names":     {&controlpb.TokenIssuer{SharedNames: true}, false},
	} {
		w := newWorld(t)
		w.issuer.publish(false, key)
		w.addIssuer(&controlpb.TokenIssuer{Name: "sso", Url: issuerURL, Conditions: both(orders, kafka)})
		login := w.at("prod").bearer(w.sign(key, claims{"roles": []string{"web", "kafka"}}))
		expect(t, login, "ok sso:orders")
		c.to.Name, c.to.Url, c.to.Groups = "sso", issuerURL, []string{"prod"}
		w.change(&controlpb.UsersChange{Replace: true, Change: &controlpb.UsersChange_PutIssuer{PutIssuer: c.to}})
		w.expectStanding(what, login, c.stays)
	}
}
