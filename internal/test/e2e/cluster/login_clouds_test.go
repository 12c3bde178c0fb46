//go:build e2e

package cluster

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/iam/standin"
)

const (
	googleAgent   = "isthmus-agent@acme.iam.gserviceaccount.com"
	googleID      = "112233445566778899001"
	azureTenant   = "0b0f7a5c-3c1e-4d52-9a5e-6d3f0a1b2c3d"
	azureObject   = "5e2d1c0b-9a88-4776-9655-443322110000"
	azureAudience = "api://isthmus-lab"
	azureIssuer   = "https://sts.windows.net/" + azureTenant + "/"
)

// platform is a server on loopback that stands for the metadata servers and token services of Google and Azure, and for their
// published keys.
type platform struct {
	t   *testing.T
	url string

	key *rsa.PrivateKey // signs all tokens
	aws *standin.World  // signs them instead, if it isn't nil

	mu     sync.Mutex
	change map[string]any // claims that differ from the right ones
}

func startPlatform(t *testing.T, aws *standin.World) *platform {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	p := &platform{t: t, key: key, aws: aws}
	s := httptest.NewServer(p)
	t.Cleanup(s.Close)
	p.url = s.URL
	return p
}

func (p *platform) set(change map[string]any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.change = change
}

func (p *platform) google(audience string) string {
	if p.aws != nil {
		return p.aws.GoogleToken(googleID, googleAgent, audience)
	}
	now := time.Now()
	return p.sign(map[string]any{
		"iss": identity.GoogleIssuer, "aud": audience, "sub": googleID, "azp": googleID, "email": googleAgent, "email_verified": true,
		"iat": now.Unix(), "exp": now.Add(time.Hour).Unix(),
	})
}

func (p *platform) azure(audience string) string {
	if p.aws != nil {
		return p.aws.AzureToken(azureTenant, azureObject, audience)
	}
	now := time.Now()
	return p.sign(map[string]any{
		"iss": azureIssuer, "aud": audience, "tid": azureTenant, "oid": azureObject, "sub": azureObject, "ver": "1.0",
		"iat": now.Add(-5 * time.Minute).Unix(), "nbf": now.Add(-5 * time.Minute).Unix(), "exp": now.Add(24 * time.Hour).Unix(),
	})
}

func (p *platform) sign(claims map[string]any) string {
	maps.Copy(claims, p.change)
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.RS256, Key: p.key}, (&jose.SignerOptions{}).WithType("JWT").WithHeader("kid", "first"))
	if err != nil {
		p.t.Error(err)
		return ""
	}
	token, err := jwt.Signed(signer).Claims(claims).Serialize()
	if err != nil {
		p.t.Error(err)
	}
	return token
}

func (p *platform) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	answer := func(v any) {
		w.Header().Set("Content-Type", "application/json")
		if err := json.NewEncoder(w).Encode(v); err != nil {
			p.t.Error(err)
		}
	}
	switch r.URL.Path {
	case "/keys":
		answer(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{KeyID: "first", Key: &p.key.PublicKey, Use: "sig"}}})
	case "/computeMetadata/v1/instance/service-accounts/default/identity":
		if r.Header.Get("Metadata-Flavor") != "Google" || r.FormValue("format") != "full" {
			p.t.Errorf("Google's metadata server is asked for %s with %v", r.URL, r.Header)
		}
		w.Header().Set("Metadata-Flavor", "Google")
		fmt.Fprint(w, p.google(r.FormValue("audience")))
	case "/google/token": // for key files
		assertion, err := jwt.ParseSigned(r.FormValue("assertion"), []jose.SignatureAlgorithm{jose.RS256})
		var claims struct {
			Audience string `json:"target_audience"`
		}
		if err == nil {
			err = assertion.UnsafeClaimsWithoutVerification(&claims)
		}
		if err != nil {
			p.t.Error(err)
		}
		answer(map[string]string{"id_token": p.google(claims.Audience)})
	case "/azure/token":
		if r.Header.Get("X-Identity-Header") != "secret" {
			p.t.Errorf("the identity endpoint of Azure is asked for %s with %v", r.URL, r.Header)
		}
		answer(map[string]any{
			"access_token": p.azure(r.FormValue("resource")), "expires_on": fmt.Sprint(time.Now().Add(24 * time.Hour).Unix()),
			"resource": r.FormValue("resource"), "token_type": "Bearer",
		})
	default:
		http.NotFound(w, r)
	}
}

// useGoogle gives this process a metadata server like that of a virtual machine in Google's cloud.
func (p *platform) useGoogle() {
	p.t.Setenv("HOME", p.t.TempDir()) // without credentials of gcloud
	p.t.Setenv("GOOGLE_APPLICATION_CREDENTIALS", "")
	p.t.Setenv("GCE_METADATA_HOST", strings.TrimPrefix(p.url, "http://"))
}

// useGoogleKey gives this process a service account's key file instead.
func (p *platform) useGoogleKey() {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		p.t.Fatal(err)
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		p.t.Fatal(err)
	}
	file, err := json.Marshal(map[string]string{
		"type": "service_account", "client_email": googleAgent, "private_key_id": "1", "token_uri": p.url + "/google/token",
		"private_key": string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})),
	})
	if err != nil {
		p.t.Fatal(err)
	}
	path := filepath.Join(p.t.TempDir(), "key.json")
	if err := os.WriteFile(path, file, 0o600); err != nil {
		p.t.Fatal(err)
	}
	p.t.Setenv("GOOGLE_APPLICATION_CREDENTIALS", path)
}

// useAzure gives this process a managed identity like that of a container in Azure.
func (p *platform) useAzure() {
	p.t.Setenv("AZURE_FEDERATED_TOKEN_FILE", "")
	p.t.Setenv("AZURE_CLIENT_ID", rand.Text()) // the library keeps a token for each identity, as long as the process lives
	p.t.Setenv("IDENTITY_ENDPOINT", p.url+"/azure/token")
	p.t.Setenv("IDENTITY_HEADER", "secret")
}

// TestAgentsLogInByOtherClouds: an agent with a Google service account produces, and one with a managed identity of Azure fetches.
// Each gets in only with its own identity and a right token.
func TestAgentsLogInByOtherClouds(t *testing.T) {
	if !isolated(t) {
		return
	}
	p := startPlatform(t, nil)
	dir := t.TempDir()
	a := &awsLogins{testCluster: startControlOn(t, dir, "file://"+filepath.Join(dir, "bucket"), func(c *controlConfig) {
		c.Admission.Issuers = []string{identity.GoogleIssuer, azureIssuer}
		c.Admission.Audiences = []string{azureAudience}
		c.Admission.JWKS = []string{identity.GoogleIssuer + "=" + p.url + "/keys", azureIssuer + "=" + p.url + "/keys"}
	})}
	admin := filepath.Join(dir, "admin")
	if code, _, stderr := command(t, "control", "admin-cert", "--data-dir", filepath.Join(dir, "control"), "--out", admin); code != 0 {
		t.Fatal(stderr)
	}
	a.admin = asAdmin(a.controlAddr(), admin)
	a.operator("binding", "create", "me", "--uri", "spiffe://lab/me", "--admin")
	a.operator("binding", "create", "google", "--google-account", strings.ToUpper(googleAgent[:1])+googleAgent[1:], "--unique-id", googleID, "--group", "google", "--roles", "produce")
	a.operator("binding", "create", "azure", "--azure-identity", strings.ToUpper(azureTenant)+"/"+azureObject, "--group", "azure", "--roles", "fetch")
	a.operator("grant", "create", "--group", "google", "--access", "produce", "--share", "default", "--create-topics")
	a.operator("grant", "create", "--group", "azure", "--access", "fetch", "--share", "default")
	if list := a.operator("binding", "list"); !strings.Contains(list, googleAgent) || !strings.Contains(list, azureTenant+"/"+azureObject) {
		t.Errorf("bindings:\n%s", list)
	}

	byAzure := func(c *agent.Config) { c.Login.Audience = azureAudience }
	p.useGoogle()
	a.addAgent("google-1", "google", rolesOf("produce"), a.by(identity.MethodGoogle))
	p.useGoogleKey()
	a.addAgent("google-2", "google", rolesOf("produce"), a.by(identity.MethodGoogle))
	p.useAzure()
	a.addAgent("azure-1", "azure", rolesOf("fetch"), a.by(identity.MethodAzure), byAzure)

	a.produce(a.client("google", kgo.AllowAutoTopicCreation()), texts("letters", "a", "b")...)
	reader := a.client("azure", kgo.ConsumeTopics("letters"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	if got := values(a.poll(reader, 2)); got[0] != "a" || got[1] != "b" {
		t.Errorf("read %q", got)
	}
	// Each renewal gets a new token, or the same one of Azure.
	for _, name := range []string{"google-1", "google-2", "azure-1"} {
		a.must(a.running(name).control().Renew(a.ctx))
	}

	// An operator logs in with the same command line options. auto finds the key file.
	a.operator("binding", "alter", "google", "--admin")
	for _, method := range []string{identity.MethodGoogle, "auto"} {
		code, stdout, stderr := command(t, "topic", "list", "--control", a.controlAddr(), "--control-ca", filepath.Join(dir, "control", "ca", "ca.crt"), "--login", method)
		if code != 0 || !strings.Contains(stdout, "letters") {
			t.Errorf("an operator with --login %s: exit code %d\n%s%s", method, code, stdout, stderr)
		}
	}

	for _, c := range []struct {
		who, group string
		method     string
		change     map[string]any
		says       string
	}{
		{"another service account", "google", identity.MethodGoogle, map[string]any{"email": "other@acme.iam.gserviceaccount.com"}, "is in no binding"},
		{"an account that was recreated", "google", identity.MethodGoogle, map[string]any{"sub": "2"}, "is in no binding"},
		{"a token for another login", "google", identity.MethodGoogle, map[string]any{"aud": "isthmus:another"}, "must be for this login"},
		{"an expired token", "google", identity.MethodGoogle, map[string]any{"iat": 1, "exp": 100}, "expired"},
		{"another group", "azure", identity.MethodGoogle, nil, "is bound by google to group"},
		{"another object", "azure", identity.MethodAzure, map[string]any{"oid": "00000000-9a88-4776-9655-443322110000"}, "is in no binding"},
		{"another tenant", "azure", identity.MethodAzure, map[string]any{"tid": "00000000-9a88-4776-9655-443322110000"}, "of the tenant"},
		{"a token for another service", "azure", identity.MethodAzure, map[string]any{"aud": "https://storage.azure.com"}, "--oidc-audience"},
	} {
		t.Run(c.who, func(t *testing.T) {
			p.set(c.change)
			defer p.set(nil)
			config := loopbackAgent(c.group, rolesOf("fetch"))
			if c.group == "google" {
				config = loopbackAgent(c.group, rolesOf("produce"))
			}
			a.by(c.method)(&config)
			if c.method == identity.MethodAzure {
				byAzure(&config)
				t.Setenv("AZURE_CLIENT_ID", c.who+rand.Text())
			}
			ctx, cancel := context.WithCancel(a.ctx)
			defer cancel()
			if err := a.add(ctx, "refused", config); err == nil {
				a.kill("refused")
				t.Error("it is let in")
			} else if !strings.Contains(err.Error(), c.says) {
				t.Errorf("the error doesn't say %q: %v", c.says, err)
			}
		})
	}
}
