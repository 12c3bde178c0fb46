package login

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/iam/identity"
)

// quiet removes the variables by which platforms and users name identities of Google and Azure.
func quiet(t *testing.T) {
	for _, name := range []string{"GOOGLE_APPLICATION_CREDENTIALS", "GCE_METADATA_HOST", "AZURE_FEDERATED_TOKEN_FILE", "IDENTITY_ENDPOINT", "IDENTITY_HEADER", "AZURE_CLIENT_ID"} {
		t.Setenv(name, "")
	}
}

// TestAutoLeavesOtherCloudsAlone: auto tries identities of Google and Azure only if the environment names them, and after those of AWS.
func TestAutoLeavesOtherCloudsAlone(t *testing.T) {
	aws := []string{identity.MethodOIDC, identity.MethodSigV4}
	for name, c := range map[string]struct {
		environment string
		change      func(*Config)
		more        []string
	}{
		"a machine that names none":     {"", func(c *Config) { c.Audience = "api://isthmus" }, nil},
		"a key or workload of Google":   {"GOOGLE_APPLICATION_CREDENTIALS", func(*Config) {}, []string{identity.MethodGoogle}},
		"a metadata server of Google":   {"GCE_METADATA_HOST", func(*Config) {}, []string{identity.MethodGoogle}},
		"a pod of Azure":                {"AZURE_FEDERATED_TOKEN_FILE", func(c *Config) { c.Audience = "api://isthmus" }, []string{identity.MethodAzure}},
		"a container of Azure":          {"IDENTITY_ENDPOINT", func(c *Config) { c.Audience = "api://isthmus" }, []string{identity.MethodAzure}},
		"Azure, but no audience":        {"IDENTITY_ENDPOINT", func(*Config) {}, nil},
		"Azure, but everybody may read": {"IDENTITY_ENDPOINT", func(c *Config) { c.Audience, c.Plain = "api://isthmus", true }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			quiet(t)
			if c.environment != "" {
				t.Setenv(c.environment, "named")
			}
			config := Default()
			c.change(&config)
			var got []string
			for _, s := range config.sources() {
				got = append(got, s.Method())
			}
			if want := append(slices.Clone(aws), c.more...); !slices.Equal(got, want) {
				t.Errorf("auto tries %v, want %v", got, want)
			}
		})
	}
}

func TestOptionsOfAzureLogins(t *testing.T) {
	for says, c := range map[string]Config{
		"--login-audience, such as":  {Method: identity.MethodAzure},
		"use TLS":                    {Method: identity.MethodAzure, Audience: "api://isthmus", Plain: true},
		"is for --login azure-oidc":  {Method: identity.MethodGoogle, Audience: "api://isthmus"},
		`did you mean "google-oidc"`: {Method: "google-odic"},
	} {
		if err := c.Check(); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%+v: %v, want %q", c, err, says)
		}
	}
	if err := (&Config{Method: identity.MethodAzure, Audience: "api://isthmus"}).Check(); err != nil {
		t.Error(err)
	}
}

// TestPlatformsThatGiveNoToken: a command ends at once if somebody must change something, and tries again if the platform is away.
func TestPlatformsThatGiveNoToken(t *testing.T) {
	private, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	der, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		t.Fatal(err)
	}
	answer := func(code int) string {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Metadata-Flavor", "Google")
			http.Error(w, `{"error":"invalid_grant"}`, code)
		}))
		t.Cleanup(s.Close)
		return s.URL
	}
	file := func(content map[string]string) string {
		raw, err := json.Marshal(content)
		if err != nil {
			t.Fatal(err)
		}
		path := filepath.Join(t.TempDir(), "credentials.json")
		if err := os.WriteFile(path, raw, 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	key := func(code int) string {
		return file(map[string]string{
			"type": "service_account", "client_email": "agent@acme.iam.gserviceaccount.com", "private_key_id": "1", "token_uri": answer(code),
			"private_key": string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})),
		})
	}
	for name, c := range map[string]struct {
		method, variable, value string
		class                   error
	}{
		"no file":                       {identity.MethodGoogle, "GOOGLE_APPLICATION_CREDENTIALS", filepath.Join(t.TempDir(), "none"), identity.ErrRefused},
		"a user":                        {identity.MethodGoogle, "GOOGLE_APPLICATION_CREDENTIALS", file(map[string]string{"type": "authorized_user", "client_id": "a", "client_secret": "b", "refresh_token": "c"}), identity.ErrRefused},
		"a key that was deleted":        {identity.MethodGoogle, "GOOGLE_APPLICATION_CREDENTIALS", key(http.StatusBadRequest), identity.ErrRefused},
		"Google is away":                {identity.MethodGoogle, "GOOGLE_APPLICATION_CREDENTIALS", key(http.StatusNotImplemented), identity.ErrUnavailable},
		"a machine without an account":  {identity.MethodGoogle, "GCE_METADATA_HOST", strings.TrimPrefix(answer(http.StatusNotFound), "http://"), identity.ErrRefused},
		"a machine without an identity": {identity.MethodAzure, "IDENTITY_ENDPOINT", answer(http.StatusBadRequest), identity.ErrRefused},
		"a pod without its variables":   {identity.MethodAzure, "AZURE_FEDERATED_TOKEN_FILE", "none", identity.ErrRefused},
	} {
		t.Run(name, func(t *testing.T) {
			quiet(t)
			t.Setenv("AZURE_TENANT_ID", "")
			t.Setenv("IDENTITY_HEADER", "secret")
			t.Setenv(c.variable, c.value)
			config := Config{Method: c.method, Audience: "api://isthmus"}
			_, err := config.sources()[0].Proof(t.Context(), identity.Challenge{Server: "lab", Nonce: make([]byte, 16)})
			if !errors.Is(err, c.class) {
				t.Errorf("%v, want %v", err, c.class)
			}
		})
	}
}
