//go:build e2e

package cluster

import (
	"crypto/x509"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/testca"
)

// TestKeysOfAGroupAreRotatedWhileItServes: during a rotation agents keep gossiping and reading from each other's caches.
// Afterwards the old key and the old certificates are invalid.
func TestKeysOfAGroupAreRotatedWhileItServes(t *testing.T) {
	t.Parallel()
	l := startTestCluster(t)
	l.create("news", 4)
	producer := l.client("prod")
	keys := func() (found *controlpb.GossipKeys) {
		l.node.Server().Peek(func(st *control.State) { found, _ = st.GossipKeys("analytics") })
		return found
	}
	members := func(name string) int { return int(metric(t, l.running(name), "isthmus_agentgroup_members")) }
	// A busy machine can make gossip lose a member for a moment. Agents without a common key would never find each other again.
	together := func() bool { return members("analytics-1") == 2 && members("analytics-2") == 2 }
	before, old := keys(), l.running("analytics-1").Certificate().Current()
	l.operate("group", "rotate", "analytics")
	written := 0
	eventually.True(t, "the rotation ends", func() bool {
		l.produce(producer, texts("news", numbered("n", 1)...)...)
		written++
		eventually.True(t, "the agents see each other", together)
		now := keys()
		return now.GetEpoch() >= before.GetEpoch()+3 && len(now.GetKeys()) == 1
	})
	after := keys()
	if string(after.GetKeys()[0]) == string(before.GetKeys()[0]) || after.GetLeastCertificate() != before.GetEpoch()+1 {
		t.Errorf("after the rotation: least certificate %d, epoch %d", after.GetLeastCertificate(), after.GetEpoch())
	}
	eventually.True(t, "agents refuse old certificates and have new ones", func() bool {
		for _, name := range []string{"analytics-1", "analytics-2"} {
			c := l.running(name).Certificate()
			if c.Least() < after.GetLeastCertificate() || c.Current() == old {
				return false
			}
		}
		return true
	})
	l.read("news", written)
	eventually.True(t, "the agents see each other in the end", together)
	// An agent that joins later has only the new key.
	l.addAgent("analytics-3", "analytics", rolesOf("fetch"))
	eventually.True(t, "the three see each other", func() bool {
		return members("analytics-1") == 3 && members("analytics-3") == 3
	})
}

// TestAgentsLogInByACompanysCertificates: each certificate gives access to one group. An agent loses its access when its binding
// is deleted, and gets it back with a new binding.
func TestAgentsLogInByACompanysCertificates(t *testing.T) {
	t.Parallel()
	dir, end, authority := t.TempDir(), time.Now().Add(time.Hour), testca.Authority("corp")
	authority.NotAfter = end
	corp := testca.MustSign(t, nil, authority)
	corpFile, _ := corp.MustWrite(t, dir, "ca")
	issue := func(name string) (cert, key string) {
		return testca.MustSign(t, corp, &x509.Certificate{
			URIs: []*url.URL{{Scheme: "spiffe", Host: "corp.example", Path: "/" + name}}, NotAfter: end, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
		}).MustWrite(t, dir, name)
	}
	l, address, admin := startControlEverywhere(t, func(c *controlConfig) {
		c.Admission.ClientCAs = []string{"corp.example=" + corpFile}
	})
	operate := func(args ...string) {
		t.Helper()
		if code, _, stderr := command(t, append(args, asAdmin(address, admin)...)...); code != 0 {
			t.Fatalf("isthmus %s: %s", strings.Join(args, " "), stderr)
		}
	}
	bindAnalytics := []string{"binding", "create", "analytics", "--uri", "spiffe://corp.example/analytics", "--group", "analytics", "--roles", "fetch"}
	operate("binding", "create", "ops", "--uri", "spiffe://corp.example/ops", "--admin")
	operate("binding", "create", "prod", "--uri", "spiffe://corp.example/prod", "--group", "prod", "--roles", "produce")
	operate(bindAnalytics...)
	operate("grant", "create", "--group", "prod", "--access", "produce", "--share", "default", "--create-topics")
	operate("grant", "create", "--group", "analytics", "--access", "fetch", "--share", "default")
	login := func(name string) func(*agent.Config) {
		cert, key := issue(name)
		return func(c *agent.Config) {
			c.Login.Addresses, c.Login.Pin, c.Login.Cert, c.Login.Key = []string{address}, l.pin(), cert, key
		}
	}
	l.addAgent("prod-1", "prod", rolesOf("produce"), login("prod"))
	l.addAgent("analytics-1", "analytics", rolesOf("fetch"), login("analytics"))
	cert, key := issue("ops")
	if code, _, stderr := command(t, "topic", "list", "--control", address, "--control-pin", l.pin(), "--login-cert", cert, "--login-key", key); code != 0 {
		t.Errorf("an operator by a binding: %s", stderr)
	}
	cert, key = issue("analytics")
	refusal(t, 1, []string{
		"agent", "--control", address, "--control-pin", l.pin(), "--login-cert", cert, "--login-key", key,
		"--group", "prod", "--roles", "produce", "--kafka", "127.0.0.1:0", "--gossip", "127.0.0.1:0", "--http", "",
	}, `is bound by analytics to group "analytics", and not to prod`)

	producer := l.client("prod", kgo.AllowAutoTopicCreation())
	l.produce(producer, texts("letters", "a")...)
	if got := l.read("letters", 1); string(got[0].Value) != "a" {
		t.Errorf("read %q", got[0].Value)
	}
	operate("binding", "delete", "analytics")
	eventually.True(t, "the agent is out", func() bool { return len(l.sessions("analytics")) == 0 && l.running("analytics-1").ready() != nil })
	l.produce(producer, texts("letters", "b")...)
	operate(bindAnalytics...)
	eventually.True(t, "the agent is back", func() bool { return len(l.sessions("analytics")) == 1 && l.running("analytics-1").ready() == nil })
	if got := l.read("letters", 2); string(got[1].Value) != "b" {
		t.Errorf("read %q", got[1].Value)
	}
}
