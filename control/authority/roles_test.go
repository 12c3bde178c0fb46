package authority

import (
	"crypto/tls"
	"crypto/x509"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/certs"
)

// agentHolder returns a holder with a new key, and the certificate that issue signs for it.
func agentHolder(t *testing.T, a *Authority, now func() time.Time, issue func(csr []byte) ([]byte, error)) *certs.Holder {
	t.Helper()
	csr, key := request(t, &x509.CertificateRequest{})
	der, err := issue(csr)
	if err != nil {
		t.Fatal(err)
	}
	h := certs.NewHolder(certs.Agent, now)
	if err := h.Set(tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, a.Certificate()); err != nil {
		t.Fatal(err)
	}
	return h
}

// TestOnlyFetchAgentsShareCaches: an agent without that role can neither read a cache nor offer one. No certificate works for
// more than an hour, however long it is valid for logins.
func TestOnlyFetchAgentsShareCaches(t *testing.T) {
	c := newClock()
	a := opened(t, t.TempDir(), c)
	holder := func(issue func(csr []byte) ([]byte, error)) *certs.Holder { return agentHolder(t, a, c.Now, issue) }
	with := func(roles ...string) *certs.Holder {
		return holder(func(csr []byte) ([]byte, error) {
			return a.CertifyAgent(csr, agentName("a1"), certs.AgentFacts{Binding: "b/00", Roles: roles, Generation: 3}, 1, JoinedLife)
		})
	}
	meets := func(what string, other *certs.Holder, want bool) {
		t.Helper()
		one, back := converse(t, with("fetch"), other), converse(t, other, with("fetch"))
		if (one == nil) != want || (back == nil) != want {
			t.Errorf("%s: %v, and the other way: %v", what, one, back)
		}
	}
	both := with("produce", "fetch")
	roleless := holder(func(csr []byte) ([]byte, error) {
		subject := certs.AgentFacts{Binding: "b/00"}.Subject("a2")
		subject.Organization = nil
		return a.issueAgent(csr, agentName("a2"), subject, 1, JoinedLife)
	})
	meets("produce and fetch", both, true)
	meets("produce and jobs", with("produce", "jobs"), false)
	meets("no roles", with(), false)
	meets("no list of roles", roleless, false)

	// Earlier versions read exactly one name and one unit.
	leaf := both.Current().Leaf
	if name, err := certs.Of(leaf); err != nil || name.ID != "a1" || BindingOf(leaf) != "b/00" || certs.Generation(leaf) != 3 {
		t.Errorf("%v, %v, subject %s", name, err, leaf.Subject)
	}

	c.now = c.now.Add(certs.PeerLife + time.Minute)
	meets("not renewed", both, false)
}

// TestOnlyEqualProducersRelay: an agent writes for another only if both have the role produce from the same binding. An open link ends
// with the certificate, although its signature isn't checked again.
func TestOnlyEqualProducersRelay(t *testing.T) {
	c := newClock()
	a := opened(t, t.TempDir(), c)
	holder := func(binding string, life time.Duration, roles ...string) *certs.Holder {
		return agentHolder(t, a, c.Now, func(csr []byte) ([]byte, error) {
			return a.CertifyAgent(csr, agentName("a1"), certs.AgentFacts{Binding: binding, Roles: roles}, 1, life)
		})
	}
	target := holder("b/00", JoinedLife, "produce")
	check := func(what string, other *certs.Holder, want bool) {
		t.Helper()
		if err := target.RelayTLS().VerifyConnection(tls.ConnectionState{PeerCertificates: []*x509.Certificate{other.Current().Leaf}}); (err == nil) != want {
			t.Errorf("%s: %v", what, err)
		}
	}
	equal, brief := holder("b/00", JoinedLife, "fetch", "produce"), holder("b/00", time.Minute, "produce")
	check("the same binding", equal, true)
	check("another binding", holder("c/00", JoinedLife, "produce"), false)
	check("no binding", holder("", JoinedLife, "produce"), false)
	check("only fetch", holder("b/00", JoinedLife, "fetch"), false)

	check("valid for a minute", brief, true)
	expired := tls.ConnectionState{PeerCertificates: []*x509.Certificate{brief.Current().Leaf}}
	c.now = c.now.Add(2 * time.Minute)
	if target.RelayTLS().VerifyConnection(expired) == nil {
		t.Error("an expired certificate passes")
	}
	check("still valid", equal, true)
	target.Refuse(2)
	check("of an earlier epoch", equal, false)
}
