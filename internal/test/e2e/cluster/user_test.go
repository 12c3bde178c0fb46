//go:build e2e

package cluster

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

func asUser(name, password string) kgo.Opt {
	return kgo.SASL(scram.Auth{User: name, Pass: password}.AsSha512Mechanism())
}

// TestUsersOfAPlayground follows what the playground prints, and then manages users, issuers and rules.
func TestUsersOfAPlayground(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	p := play(t, "--user", "alice", "--dir", dir)
	password := regexp.MustCompile(`sasl\.password=(\w+)`).FindStringSubmatch(p.stdout.String())[1]
	ctx, cancel := context.WithTimeout(t.Context(), lifetime)
	defer cancel()
	logsIn := func(name, password string, want error) {
		t.Helper()
		eventually.Succeeds(t, "the login of "+name+" is decided", func() error {
			err := p.client(asUser(name, password)).Ping(ctx)
			if decided := err == nil || errors.Is(err, kerr.SaslAuthenticationFailed); !decided {
				return err
			}
			if !errors.Is(err, want) {
				t.Errorf("log in as %s: %v, want %v", name, err, want)
			}
			return nil
		})
	}
	user := func(args ...string) []string {
		return append(append([]string{"user"}, args...), "--control", p.control)
	}
	logsIn("alice", password, nil)

	drawn := decode[struct{ Password string }](t, succeeds(t, user("create", "bob", "--group", "playground,shop", "-o", "json")...)).Password
	logsIn("bob", drawn, nil)
	saved := filepath.Join(t.TempDir(), "saved by Notepad")
	if err := os.WriteFile(saved, []byte("\xff\xfen\x00e\x00w\x00\r\x00\n\x00"), 0o600); err != nil {
		t.Fatal(err)
	}
	if out := succeeds(t, user("password", "User:bob", "--password-file", saved)...); strings.Contains(out, "new") {
		t.Errorf("a password from a file is printed: %s", out)
	}
	logsIn("bob", "new", nil)
	succeeds(t, user("alter", "bob", "--remove-group", "playground")...)
	logsIn("bob", "new", kerr.SaslAuthenticationFailed)

	altered, err := kadm.NewClient(p.client(asUser("alice", password))).AlterUserSCRAMs(ctx, nil, []kadm.UpsertSCRAM{{User: "bob", Mechanism: kadm.ScramSha512, Iterations: 4096, Password: "other"}})
	if err = errors.Join(err, altered.Error()); err != nil {
		t.Fatal(err)
	}
	logsIn("bob", "other", nil)
	refusal(t, 1, user("delete", "bob"), "2 users are called bob", "--group shop")
	succeeds(t, user("delete", "bob", "--group", "shop")...)
	if u := decode[client.User](t, succeeds(t, user("describe", "bob", "-o", "json")...)); !strings.HasPrefix(u.CreatedBy, "User:alice") {
		t.Errorf("%+v", u)
	}
	out := filepath.Join(t.TempDir(), "out")
	refusal(t, 1, user("create", "alice", "--group", "playground", "--out", out), "already")
	succeeds(t, user("create", "carl", "--group", "playground", "--out", out)...)
	refusal(t, 1, user("password", "carl", "--out", out), "exists")
	refusal(t, 2, user("create", "dora"), "give --group")

	refusal(t, 1, user("issuer", "create", "google", "--group", "playground", "--google"), "--allow")
	succeeds(t, user("issuer", "create", "google", "--group", "playground", "--google", "--allow", "*@acme.iam.gserviceaccount.com")...)
	if i := decode[client.TokenIssuer](t, succeeds(t, user("issuer", "alter", "google", "--claim", "hd=acme", "-o", "json")...)); i.NameClaim != "email" || len(i.Conditions) != 2 {
		t.Errorf("%+v", i)
	}
	refusal(t, 1, user("create", "google:x", "--group", "playground"), "belong to issuer google")
	refusal(t, 1, user("rule", "create", "corp", "--group", "playground", "--ca", out), "no certificate")
	succeeds(t, user("rule", "create", "corp", "--group", "playground", "--ca", filepath.Join(dir, "control/ca/ca.crt"))...)

	p.stops()
	p = play(t, "--user", "alice", "--dir", dir)
	logsIn("alice", password, nil)
	if rules := decode[[]client.CertificateRule](t, succeeds(t, user("rule", "list", "-o", "json")...)); len(rules) != 1 {
		t.Errorf("after a restart: %+v", rules)
	}
}

// passwordsAfterRestore starts the control plane that was restored from a cluster with the user alice. Her password works only if the
// authority came back.
func passwordsAfterRestore(t *testing.T, old *testCluster, key string) *testCluster {
	l := startControlOn(t, t.TempDir(), old.bucket, func(c *controlConfig) { c.SecretsKey, c.Raft.Dir = key, filepath.Join(old.dir, "restored") })
	l.operate("control", "resume", "prod", "--yes") // after a backup
	if listed := l.operate("user", "list"); !strings.Contains(listed, "alice") || strings.Contains(listed, "(lost)") != (key == "") {
		t.Errorf("isthmus user list prints:\n%s", listed)
	}
	if key == "" {
		_, err := l.dialControl().ChangeUser(l.ctx, client.UserChange{Name: "alice", Password: "secret"})
		l.must(err)
	}
	l.addAgent("prod-2", "prod", rolesOf("produce"), func(c *agent.Config) { c.KafkaLogins = []string{"scram"} })
	eventually.Succeeds(t, "alice logs in", func() error { return l.client("prod", asUser("alice", "secret")).Ping(l.ctx) })
	return l
}
