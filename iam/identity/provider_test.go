package identity

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/go-jose/go-jose/v4/json"
)

func TestPersonHas(t *testing.T) {
	const issuer = "https://login.example.com"
	for _, x := range []struct {
		claims, claim, value string
		has                  bool
	}{
		{`"email":"Kim@Example.com","email_verified":true`, "email", "kim@example.COM", true},
		{`"email":"kim@example.com"`, "email", "kim@example.com", false},
		{`"email":"\u212Aim@example.com","email_verified":true`, "email", "kim@example.com", false}, // the sign for kelvin
		{`"email":"kim@example.com","email_verified":"true"`, "email", "*@example.com", true},
		{`"email":"kim@example.com","email_verified":false`, "email", "*@example.com", false},
		{`"email":"kim@example.com","email_verified":null`, "email", "*@example.com", false},
		{`"email":"kim@notexample.com","email_verified":true`, "email", "*@example.com", false},
		{`"email":"kim@example.org@example.com","email_verified":true`, "email", "*@example.com", false},
		{`"groups":["a","b"]`, "groups", "b", true},
		{`"groups":["a","b"]`, "groups", "B", false},
		{`"groups":["a","b"]`, "roles", "b", false},
		{`"realm_access":{"roles":["a"]}`, "realm_access.roles", "a", true},
	} {
		var all map[string]any
		if err := json.Unmarshal([]byte(`{"aud":"c","nonce":"n","sub":"s",`+x.claims+`}`), &all); err != nil {
			t.Fatal(err)
		}
		p, err := NewProvider(issuer, "c").personOf(all, "n")
		if err != nil || p.Has(issuer, x.claim, x.value) != x.has || p.Has(issuer+"/", x.claim, x.value) {
			t.Errorf("%+v: %+v, %v", x, p, err)
		}
	}
}

func TestGoogleVouchesOnlyForItsOwnAndManagedAddresses(t *testing.T) {
	for _, x := range []struct {
		email, hd string
		matches   bool
	}{{"kim@example.com", "example.com", true}, {"kim@example.com", "", false}, {"kim@Gmail.com", "", true}, {"kim@notgmail.com", "", false}} {
		all := map[string]any{"aud": "c", "nonce": "n", "sub": "s", "email": x.email, "email_verified": true}
		if x.hd != "" {
			all["hd"] = x.hd
		}
		if p, err := NewProvider(GoogleIssuer, "c").personOf(all, "n"); err != nil || p.Has(GoogleIssuer, "email", x.email) != x.matches {
			t.Errorf("%+v: %+v, %v", x, p, err)
		}
	}
}

func TestKeysBehindALogin(t *testing.T) {
	for _, status := range []int{http.StatusUnauthorized, http.StatusForbidden} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
		_, err := (&keySet{client: server.Client(), issuer: server.URL}).fetch(t.Context())
		if server.Close(); err == nil || !strings.Contains(err.Error(), "system:service-account-issuer-discovery") {
			t.Errorf("%d: %v", status, err)
		}
	}
}

// FuzzProvider: a provider with TLS can't send browsers or secrets anywhere in plain text, and each person has one subject and a name.
func FuzzProvider(f *testing.F) {
	const issuer = "https://login.example.com"
	valid := `{"issuer":"` + issuer + `","authorization_endpoint":"https://a/?p=1","token_endpoint":"https://t","jwks_uri":"https://k","aud":"c","nonce":"n","sub":"s"}`
	f.Add([]byte(valid))
	f.Add([]byte(strings.Replace(valid, "https://t", "http://127.0.0.1", 1)))
	f.Add([]byte(strings.Replace(valid, "https://a/", "javascript://a/", 1)))
	f.Fuzz(func(t *testing.T, body []byte) {
		if at, err := parseEndpoints(issuer, body); err == nil {
			for _, url := range []string{at.Authorization, at.Token, at.Keys} {
				if !strings.HasPrefix(strings.ToLower(url), "https://") {
					t.Errorf("accepted %q", url)
				}
			}
		}
		var all map[string]any
		if json.Unmarshal(body, &all) != nil {
			return
		}
		if p, err := NewProvider(issuer, "c").personOf(all, "n"); err == nil && (p.Name == "" || len(p.Claims["sub"]) != 1) {
			t.Errorf("%+v", p)
		}
	})
}
