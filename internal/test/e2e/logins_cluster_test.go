//go:build e2e

package e2e

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/iam/standin"
	"github.com/isthmusdata/isthmus/internal/test/e2e/security"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// loginCluster is a control plane whose group apps accepts passwords, the tokens of three clouds, and the certificates of
// one authority.
type loginCluster struct {
	*cluster
	ca      *security.CA
	clouds  *standin.World
	skew    time.Duration // of the issuers' clock
	tlsKeys string        // of --listener
}

const (
	loginPassword = "correct-horse-battery-staple-42"
	loginAudience = "isthmus:isthmus:apps"
	loginAccount  = "222222222222"
	loginRole     = "arn:aws:iam::" + loginAccount + ":role/orders"
	loginEmail    = "orders@acme.iam.gserviceaccount.com"
	loginTenant   = "11111111-2222-3333-4444-555555555555"
	loginObject   = "66666666-7777-8888-9999-000000000000"
	azureAudience = "api://isthmus-apps"
	// accountWithoutKeys has an issuer whose keys can't be fetched.
	accountWithoutKeys = "333333333333"
)

func startLoginCluster(t *testing.T) *loginCluster {
	t.Helper()
	c := &loginCluster{cluster: startAgents(t, "file://"+filepath.Join(t.TempDir(), "bucket"), 0)}
	c.clouds = standin.New(standin.Options{Now: func() time.Time { return time.Now().Add(c.skew) }})
	jwks := c.clouds.JWKS()
	issuers := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/keys" {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		w.Write(jwks)
	}))
	t.Cleanup(issuers.Close)
	var err error
	if c.ca, err = security.NewCA(filepath.Join(c.dir, "ca"), "acme"); err != nil {
		t.Fatal(err)
	}
	cert, key, err := c.ca.Server("agent", "127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	c.tlsKeys = ",tls-cert=" + cert + ",tls-key=" + key
	c.isthmus("topic", "create", "logins", "--partitions", "4")
	for name, how := range map[string][]string{
		"aws":    {"--allow", "*", "--aws", c.clouds.Issuer(loginAccount), "--keys-url", issuers.URL + "/keys"},
		"google": {"--google", "--allow", loginEmail, "--keys-url", issuers.URL + "/keys"},
		"azure":  {"--azure", loginTenant, "--audience", azureAudience, "--allow", loginObject, "--keys-url", issuers.URL + "/keys"},
		"down":   {"--allow", "*", "--aws", c.clouds.Issuer(accountWithoutKeys), "--keys-url", issuers.URL + "/down"},
	} {
		c.isthmus(append([]string{"user", "issuer", "create", name, "--group", "apps"}, how...)...)
	}
	c.isthmus("user", "rule", "create", "acme", "--group", "apps", "--ca", c.ca.File())
	return c
}

func (c *loginCluster) createUser(t *testing.T, name string) {
	t.Helper()
	c.isthmus("user", "create", name, "--group", "apps", "--password-file", savedAs(t, "password", loginPassword))
}

// savedAs writes a file and returns its path.
func savedAs(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// keystore returns a file with a client's key and certificate.
func keystore(t *testing.T, ca *security.CA, name string) string {
	t.Helper()
	cert, key, err := ca.Client(name, "spiffe://acme/"+name)
	if err != nil {
		t.Fatal(err)
	}
	both := ""
	for _, file := range []string{key, cert} {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		both += string(text)
	}
	return savedAs(t, "app.pem", both)
}

// loginAgent has three listeners besides the default one, whose clients don't log in.
type loginAgent struct {
	*agent
	sasl string // TLS with all mechanisms
	mtls string // certificates
	bare string // SCRAM and PLAIN without TLS
}

func (c *loginCluster) startLoginAgent(t *testing.T, more ...string) loginAgent {
	t.Helper()
	a := loginAgent{sasl: freeport.Of(t), mtls: freeport.Of(t), bare: freeport.Of(t)}
	own := *c.cluster
	own.t = t
	a.agent = own.startAgent("apps", "produce,fetch", append(more,
		"--listener", "name=sasl,address="+a.sasl+",logins=scram,plain,oauthbearer"+c.tlsKeys,
		"--listener", "name=mtls,address="+a.mtls+",logins=certificate"+c.tlsKeys,
		"--listener", "name=bare,address="+a.bare+",logins=scram,plain")...)
	ready(t, "agent", a.http)
	return a
}

// logLines returns the lines of the agent's log that contain all parts.
func (a loginAgent) logLines(t *testing.T, parts ...string) []string {
	t.Helper()
	text, err := os.ReadFile(a.Log)
	if err != nil {
		t.Fatal(err)
	}
	return slices.DeleteFunc(strings.Split(string(text), "\n"), func(line string) bool { return !containsAll(line, parts) })
}

// startLogins makes a driver try logins. Each is a line as the package's comment describes it.
func (d driver) startLogins(t *testing.T, logins []string) *driverRun {
	t.Helper()
	return d.start(t, "login", "--topic", "logins", "--timeout", "600s", "--logins", savedAs(t, "logins", strings.Join(logins, "\n")+"\n"))
}

// about returns a driver's events of one kind for one login.
func (c *driverRun) about(name, kind string) []line {
	return slices.DeleteFunc(events(c.said(), kind), func(l line) bool { return l.Name != name })
}
