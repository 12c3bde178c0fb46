package login

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/internal/test/standin/federation"
)

// proofFor makes this program print a proof by the method that it names, instead of running tests. Proxies and authorities are read from
// the environment only once, so they need a process of their own.
const proofFor = "ISTHMUS_TEST_PROOF_FOR"

// Tokens that the clouds answer. Google's library reads when a token expires: here in 2100.
const (
	tokenOfGoogle = "e30.eyJleHAiOjQxMDI0NDQ4MDB9.c2ln"
	tokenOfAzure  = "a token of Azure"
)

func TestMain(m *testing.M) {
	method := os.Getenv(proofFor)
	if method == "" {
		os.Exit(m.Run())
	}
	config := Default()
	config.Method, config.Audience = method, "api://isthmus"
	proof, err := config.sources()[0].Proof(context.Background(), identity.Challenge{Server: "lab", Nonce: make([]byte, 16)})
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	fmt.Print(string(proof))
	os.Exit(0)
}

// TestPodsOfKubernetesLogIn: a pod exchanges the token of its Kubernetes service account for one of Google or Azure. All requests go to
// a proxy on loopback, which stands for both.
func TestPodsOfKubernetesLogIn(t *testing.T) {
	quiet(t)
	dir := t.TempDir()
	write := func(name string, content []byte) string {
		t.Helper()
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, content, 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	token := write("token", []byte("of-kubernetes"))
	workload, err := json.Marshal(map[string]any{
		"type": "external_account", "audience": "//iam.googleapis.com/projects/1/locations/global/workloadIdentityPools/p/providers/k",
		"subject_token_type": "urn:ietf:params:oauth:token-type:jwt", "token_url": "https://sts.googleapis.com/v1/token",
		"credential_source":                 map[string]string{"file": token},
		"service_account_impersonation_url": "https://iamcredentials.googleapis.com/v1/projects/-/serviceAccounts/agent@acme.iam.gserviceaccount.com:generateAccessToken",
	})
	if err != nil {
		t.Fatal(err)
	}
	clouds, err := federation.Listen(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { answerAsCloud(t, w, r) }), dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(clouds.Close)
	for method, environment := range map[string][]string{
		identity.MethodGoogle: {"GOOGLE_APPLICATION_CREDENTIALS=" + write("workload.json", workload)},
		identity.MethodAzure: {
			"AZURE_FEDERATED_TOKEN_FILE=" + token, "AZURE_CLIENT_ID=3f2504e0-4f89-41d3-9a0c-0305e82c3301",
			"AZURE_TENANT_ID=0b0f7a5c-3c1e-4d52-9a5e-6d3f0a1b2c3d", "AZURE_AUTHORITY_HOST=https://login.microsoftonline.com/",
		},
	} {
		program, err := os.Executable()
		if err != nil {
			t.Fatal(err)
		}
		cmd := exec.CommandContext(t.Context(), program)
		cmd.Env = append(os.Environ(), append(append(environment, clouds.Environment()...), proofFor+"="+method, "HOME="+dir)...)
		out, err := cmd.CombinedOutput()
		if want := map[string]string{identity.MethodGoogle: tokenOfGoogle, identity.MethodAzure: tokenOfAzure}[method]; err != nil || string(out) != want {
			t.Errorf("%s: %v, %s, want %s", method, err, out, want)
		}
	}
}

func answerAsCloud(t *testing.T, w http.ResponseWriter, r *http.Request) {
	const azure = "https://login.microsoftonline.com/0b0f7a5c-3c1e-4d52-9a5e-6d3f0a1b2c3d"
	var answer map[string]any
	switch url := "https://" + r.Host + r.URL.Path; url {
	case "https://sts.googleapis.com/v1/token":
		if r.FormValue("subject_token") != "of-kubernetes" {
			t.Errorf("Google gets the token %q", r.FormValue("subject_token"))
		}
		answer = map[string]any{"access_token": "federated", "issued_token_type": "urn:ietf:params:oauth:token-type:access_token", "token_type": "Bearer", "expires_in": 3600}
	case "https://iamcredentials.googleapis.com/v1/projects/-/serviceAccounts/agent@acme.iam.gserviceaccount.com:generateIdToken":
		var asked struct {
			Audience     string `json:"audience"`
			IncludeEmail bool   `json:"includeEmail"`
		}
		if err := json.NewDecoder(r.Body).Decode(&asked); err != nil || !strings.HasPrefix(asked.Audience, "isthmus:lab:") || !asked.IncludeEmail || r.Header.Get("Authorization") != "Bearer federated" {
			t.Errorf("Google is asked for %+v with %v, %v", asked, r.Header, err)
		}
		answer = map[string]any{"token": tokenOfGoogle}
	case "https://login.microsoftonline.com/common/discovery/instance":
		answer = map[string]any{"tenant_discovery_endpoint": azure + "/v2.0/.well-known/openid-configuration", "metadata": []any{map[string]any{
			"preferred_network": r.Host, "preferred_cache": r.Host, "aliases": []string{r.Host},
		}}}
	case azure + "/v2.0/.well-known/openid-configuration":
		answer = map[string]any{"issuer": azure + "/v2.0", "authorization_endpoint": azure + "/oauth2/v2.0/authorize", "token_endpoint": azure + "/oauth2/v2.0/token"}
	case azure + "/oauth2/v2.0/token":
		if r.FormValue("client_assertion") != "of-kubernetes" || !strings.Contains(r.FormValue("scope"), "api://isthmus/.default") {
			t.Errorf("Azure gets %v", r.Form)
		}
		answer = map[string]any{"access_token": tokenOfAzure, "token_type": "Bearer", "expires_in": 86399, "ext_expires_in": 86399}
	default:
		t.Errorf("a request to %s", url)
		http.NotFound(w, r)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	if err := json.NewEncoder(w).Encode(answer); err != nil {
		t.Error(err)
	}
}
