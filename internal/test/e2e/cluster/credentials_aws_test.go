//go:build e2e

package cluster

import (
	"errors"
	"fmt"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/control/node"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/iam/standin"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

const (
	labData  = "111111111111"
	labAgent = "222222222222"
)

// twoAccounts is a cluster whose bucket belongs to another account than its agents. The bucket's account has a role for each
// group.
type twoAccounts struct {
	*testCluster
	aws                    *standin.World
	url                    string
	produceRole, fetchRole string

	ahead  atomic.Int64 // nanoseconds by which the clock of AWS, and of agents that go by it, is moved
	mu     sync.Mutex
	events []standin.Event
}

func (w *twoAccounts) now() time.Time { return time.Now().Add(time.Duration(w.ahead.Load())) }

func statements(t *testing.T, list ...string) policy.Document {
	t.Helper()
	doc, err := policy.Parse([]byte(`{"Version":"2012-10-17","Statement":[` + strings.Join(list, ",") + `]}`))
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

// permission returns the policy that isthmus prints for a role of the share.
func permission(t *testing.T, role iam.Role) policy.Document {
	t.Helper()
	doc, err := policy.Permission(role, policy.Layout{Bucket: "lab", Cluster: "isthmus", Share: "private", Group: "prod", Region: "us-east-1", Account: labData})
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

// newTwoAccounts creates the accounts and the bucket, but no cluster.
func newTwoAccounts(t *testing.T) *twoAccounts {
	t.Helper()
	w := &twoAccounts{}
	w.aws = standin.New(standin.Options{Now: w.now, Moved: true, Observe: func(e standin.Event) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.events = append(w.events, e)
	}})
	server := httptest.NewServer(w.aws)
	t.Cleanup(server.Close)
	w.url = server.URL
	w.aws.Bucket(labData, "lab")
	key, secret := w.aws.User(labAgent, "agents")
	for name, value := range map[string]string{
		"AWS_ACCESS_KEY_ID": key, "AWS_SECRET_ACCESS_KEY": secret, "AWS_SESSION_TOKEN": "", "AWS_REGION": "us-east-1", "AWS_PROFILE": "",
		"AWS_CONFIG_FILE": filepath.Join(t.TempDir(), "none"), "AWS_SHARED_CREDENTIALS_FILE": filepath.Join(t.TempDir(), "none"),
		"AWS_ENDPOINT_URL": "", "AWS_EC2_METADATA_DISABLED": "true",
	} {
		t.Setenv(name, value)
	}
	w.aws.SetPermission(w.aws.UserARN(labAgent, "agents"), statements(t, `{"Effect":"Allow","Action":"sts:AssumeRole","Resource":"arn:aws:iam::111111111111:role/isthmus-*"}`))
	w.produceRole = w.aws.Role(labData, "isthmus-lab-private-prod-produce", w.trust(t, "prod"), permission(t, iam.Produce))
	w.fetchRole = w.aws.Role(labData, "isthmus-lab-private-analytics-fetch", w.trust(t, "analytics"), permission(t, iam.Fetch))
	w.aws.PutObject("lab", agent.CanaryKey("isthmus"), []byte(policy.CanaryBody("isthmus")))
	return w
}

// startTwoAccounts also starts a control plane with a share in that bucket, and an agent of each group.
func startTwoAccounts(t *testing.T) *twoAccounts {
	t.Helper()
	w := newTwoAccounts(t)
	w.testCluster = startControl(t)
	for group, role := range map[string]string{"prod": "produce", "analytics": "fetch"} {
		w.operate("group", "create", group, "--roles", role)
	}
	w.operate("share", "create", "private", "--bucket", "s3://lab?region=us-east-1&path-style=true&endpoint="+w.url, "--account", labData,
		"--role", "prod/produce="+w.produceRole, "--role", "analytics/fetch="+w.fetchRole)
	for group, role := range map[string]string{"prod": "produce", "analytics": "fetch"} {
		w.operate("grant", "create", "--group", group, "--access", role, "--share", "private")
	}
	w.operate("topic", "create", "orders", "--share", "private")
	w.changeDeps = func(_ string, d *agent.Deps) { d.Wall = w.now }
	sts := func(c *agent.Config) { c.Credentials.STSEndpoint = w.url }
	w.addAgent("prod-1", "prod", rolesOf("produce"), sts, func(c *agent.Config) {
		c.Produce.UploadDeadline, c.Produce.AttemptTimeout, c.Produce.RetryMax = 2*time.Second, 2*time.Second, 500*time.Millisecond
	})
	w.addAgent("analytics-1", "analytics", rolesOf("fetch"), sts)
	return w
}

func (w *twoAccounts) trust(t *testing.T, group string) policy.Document {
	return statements(t, `{"Effect":"Allow","Action":"sts:AssumeRole","Principal":{"AWS":"arn:aws:iam::222222222222:root"},
		"Condition":{"StringEquals":{"sts:ExternalId":"isthmus/`+group+`"},"StringLike":{"sts:RoleSessionName":"`+group+`-*"}}}`)
}

// send produces records and waits until they are acknowledged.
func (w *twoAccounts) send(values ...string) {
	w.t.Helper()
	w.testCluster.produce(w.client("prod"), texts("orders", values...)...)
}

// by counts the successful requests for an action at the bucket, by caller.
func (w *twoAccounts) by(action string) map[string]int {
	w.mu.Lock()
	defer w.mu.Unlock()
	who := map[string]int{}
	for _, e := range w.events {
		if e.Action == action && e.Code == "" {
			who[e.Principal]++
		}
	}
	return who
}

// TestEachRoleHasItsOwnCredentials: producers' agents reach the bucket only with the produce role, and consumers' agents only
// with the fetch role.
func TestEachRoleHasItsOwnCredentials(t *testing.T) {
	if !isolated(t) {
		return
	}
	w := startTwoAccounts(t)
	w.send("a", "b", "c")
	if got := w.read("orders", 3); len(got) != 3 {
		t.Errorf("read %d records", len(got))
	}
	prod, analytics := w.sessions("prod")[0], w.sessions("analytics")[0]
	for action, want := range map[string]string{
		"s3:PutObject": "arn:aws:sts::111111111111:assumed-role/isthmus-lab-private-prod-produce/prod-" + prod,
		"s3:GetObject": "arn:aws:sts::111111111111:assumed-role/isthmus-lab-private-analytics-fetch/analytics-" + analytics,
	} {
		if who := w.by(action); len(who) != 1 || who[want] == 0 {
			t.Errorf("%s by %v, want %s alone", action, who, want)
		}
	}
}

// TestNarrowSessions: with --narrow-sessions an agent can't use what a role allows by mistake.
func TestNarrowSessions(t *testing.T) {
	if !isolated(t) {
		return
	}
	w := startTwoAccounts(t)
	w.aws.SetPermission(w.produceRole, statements(t, `{"Effect":"Allow","Action":"s3:*","Resource":"*"}`))
	w.addAgent("prod-2", "prod", rolesOf("produce"), func(c *agent.Config) {
		c.Credentials.STSEndpoint, c.Credentials.Narrow = w.url, true
	})
	for name, narrow := range map[string]bool{"prod-1": false, "prod-2": true} {
		o, err := w.running(name).Bucket(w.ctx, "private", "produce")
		w.must(err)
		_, err = o.GetRange(w.ctx, agent.CanaryKey("isthmus"), 0, -1)
		if denied := errors.Is(err, objstore.ErrDenied); denied != narrow {
			t.Errorf("%s reads with the role of a producer that may: %v", name, err)
		}
	}
	w.kill("prod-1")
	w.send("narrowed")
}

// TestSTSAwayPastExpiry: clients notice nothing while STS does not answer for 50 minutes. Once the session has expired,
// producers must retry, and their records are stored when STS answers again.
func TestSTSAwayPastExpiry(t *testing.T) {
	if !isolated(t) {
		return
	}
	w := startTwoAccounts(t)
	w.send("1")
	if got := w.read("orders", 1); len(got) != 1 {
		t.Errorf("read %d records", len(got))
	}
	w.aws.Down(standin.STS, true)
	w.ahead.Add(int64(50 * time.Minute))
	w.send("2")
	if got := w.read("orders", 2); len(got) != 2 {
		t.Errorf("read %d records", len(got))
	}
	w.ahead.Add(int64(11 * time.Minute))
	c := w.client("prod", kgo.RecordRetries(0), kgo.DisableIdempotentWrite())
	if err := c.ProduceSync(w.ctx, texts("orders", "lost")...).FirstErr(); err == nil || !kerr.IsRetriable(err) {
		t.Errorf("with a session that has expired: %v", err)
	}
	acked := make(chan error, 1)
	w.client("prod").Produce(w.ctx, texts("orders", "3")[0], func(_ *kgo.Record, err error) { acked <- err })
	w.aws.Down(standin.STS, false)
	if err := <-acked; err != nil {
		t.Errorf("with STS again: %v", err)
	}
	got := w.read("orders", 3)
	if len(got) != 3 || string(got[2].Value) != "3" {
		t.Errorf("read %d records", len(got))
	}
}

// TestAccessLostToTheWriter: while the produce role has no permission, the agent acknowledges nothing, tells clients to retry,
// and reports the reason. It recovers by itself.
func TestAccessLostToTheWriter(t *testing.T) {
	if !isolated(t) {
		return
	}
	w := startTwoAccounts(t)
	w.send("before")
	ready := func() string { return fmt.Sprint(w.running("prod-1").ready()) }
	w.aws.SetPermission(w.produceRole)
	c := w.client("prod", kgo.RecordRetries(0), kgo.DisableIdempotentWrite())
	if err := c.ProduceSync(w.ctx, texts("orders", "lost")...).FirstErr(); err == nil || !kerr.IsRetriable(err) {
		t.Errorf("a record that cannot be stored: %v", err)
	}
	if got := ready(); !strings.Contains(got, "storage_access_revoked") || !strings.Contains(got, "produce on share private") {
		t.Errorf("not ready for %s", got)
	}
	eventually.Succeeds(t, "isthmus status reports it", func() error {
		code, r := w.status()
		if code != 1 || !slices.ContainsFunc(r.Findings, func(f finding) bool {
			return f.Kind == "share" && strings.Contains(f.Text, "share private: 1 agent can't use its bucket in the role produce (group prod)")
		}) {
			return fmt.Errorf("exit code %d, %+v", code, r.Findings)
		}
		return nil
	})
	again := w.client("prod")
	acked := make(chan error, 1)
	again.Produce(w.ctx, texts("orders", "patient")[0], func(_ *kgo.Record, err error) { acked <- err })
	w.aws.SetPermission(w.produceRole, permission(t, iam.Produce))
	if err := <-acked; err != nil {
		t.Errorf("a client that tries again: %v", err)
	}
	eventually.True(t, "the agent is ready again", func() bool { return ready() == "<nil>" })
	for _, r := range w.read("orders", 2) {
		if v := string(r.Value); v != "before" && v != "patient" {
			t.Errorf("read %q", v)
		}
	}
}

// TestAccessLostToTheReader: while the fetch role has no permission, consumers retry, and they lose nothing.
func TestAccessLostToTheReader(t *testing.T) {
	if !isolated(t) {
		return
	}
	w := startTwoAccounts(t)
	w.send("1", "2")
	ready := func() string { return fmt.Sprint(w.running("analytics-1").ready()) }
	w.aws.SetPermission(w.fetchRole)
	c := w.client("analytics", kgo.ConsumeTopics("orders"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	read := make(chan []*kgo.Record, 1)
	go func() { read <- w.poll(c, 2) }()
	eventually.True(t, "the agent says that it may not read", func() bool { return strings.Contains(ready(), "storage_access_revoked: fetch on share private") })
	w.aws.SetPermission(w.fetchRole, permission(t, iam.Fetch))
	if got := <-read; len(got) != 2 || string(got[0].Value) != "1" || string(got[1].Value) != "2" {
		t.Errorf("read %d records", len(got))
	}
	eventually.True(t, "the agent is ready again", func() bool { return ready() == "<nil>" })
}

// TestAnotherRoleReachesTheBucket: running agents use the new role of a changed share.
func TestAnotherRoleReachesTheBucket(t *testing.T) {
	if !isolated(t) {
		return
	}
	w := startTwoAccounts(t)
	w.send("1")
	second := w.aws.Role(labData, "isthmus-second", w.trust(t, "prod"), permission(t, iam.Produce))
	w.operate("share", "alter", "private", "--role", "prod/produce="+second)
	w.aws.Delete(w.produceRole)
	w.send("2")
	if got := w.read("orders", 2); len(got) != 2 {
		t.Errorf("read %d records", len(got))
	}
	found := false
	for who := range w.by("s3:PutObject") {
		found = found || strings.Contains(who, "assumed-role/isthmus-second/prod-")
	}
	if !found {
		t.Errorf("stored by %v", w.by("s3:PutObject"))
	}
}

// TestControlNodeUsesItsRoleForMetaAlone: a control node needs no permission outside CLUSTER/meta/.
func TestControlNodeUsesItsRoleForMetaAlone(t *testing.T) {
	if !isolated(t) {
		return
	}
	w := newTwoAccounts(t)
	role := w.aws.Role(labData, "isthmus-lab-control", w.trust(t, "control"), permission(t, iam.Control))
	startControlOn(t, t.TempDir(), "s3://lab?region=us-east-1&path-style=true&endpoint="+w.url, func(c *controlConfig) {
		c.Meta, c.Admission.STSEndpoint = node.MetaRole{ARN: role, ExternalID: "isthmus/control"}, w.url
	})
	if keys := w.aws.Keys("lab"); len(keys) < 2 {
		t.Errorf("the control node has stored %q", keys)
	}
	for action, who := range map[string]map[string]int{"s3:PutObject": w.by("s3:PutObject"), "s3:GetObject": w.by("s3:GetObject")} {
		for principal := range who {
			if !strings.Contains(principal, "assumed-role/isthmus-lab-control/control-") {
				t.Errorf("%s by %s", action, principal)
			}
		}
	}
}
