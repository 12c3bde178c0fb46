//go:build e2e

package cluster

import (
	"errors"
	"io"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/clouds/cloudpolicy"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
	"github.com/isthmusdata/isthmus/internal/test/proc"
	"github.com/isthmusdata/isthmus/internal/test/standin"
	"github.com/isthmusdata/isthmus/internal/test/standin/federation"
)

const (
	reader       = "orders-fetch@acme-orders.iam.gserviceaccount.com"
	secondReader = "orders-fetch-2@acme-orders.iam.gserviceaccount.com"
	awsProvider  = "//iam.googleapis.com/projects/123456789/locations/global/workloadIdentityPools/isthmus/providers/analytics"
)

// googleFor is Google Cloud Storage for identities of AWS: a bucket, and the services that exchange their credentials.
type googleFor struct {
	*federation.Services
	buckets *standin.Google
	server  *standin.Server
	clouds  *federation.Server
	issued  sync.Map // has the identities that got a token
	member  string   // how policies of Google name the role of the account
}

func startGoogleFor(a *awsLogins, account string) *googleFor {
	a.t.Helper()
	g := &googleFor{buckets: standin.NewGoogle()}
	g.buckets.AddBucket("acme-orders")
	var err error
	g.server, err = standin.Listen(g.buckets, a.t.TempDir())
	a.must(err)
	a.t.Cleanup(g.server.Close)
	g.Services, err = federation.New(federation.Options{AWS: a.aws, Admit: func(token, identity string) {
		g.buckets.Admit(token, identity)
		g.issued.Store(identity, true)
	}})
	a.must(err)
	g.clouds, err = federation.Listen(g.Services, a.t.TempDir())
	a.must(err)
	a.t.Cleanup(g.clouds.Close)
	g.AddProvider(awsProvider, federation.Provider{AWSAccount: account})
	pool, _, _ := strings.Cut(awsProvider, "/providers/")
	g.member = "principalSet:" + pool + "/attribute.aws_role/arn:aws:sts::" + account + ":assumed-role/isthmus-agent"
	return g
}

// allow gives a member what a role needs in the bucket, and nothing else.
func (g *googleFor) allow(t *testing.T, member string, role iam.Role) {
	t.Helper()
	p, err := cloudpolicy.NewGoogle(cloudpolicy.Spec{
		Role: role, Layout: policy.Layout{Bucket: "acme-orders", Cluster: "isthmus", Share: "orders", Group: "prod"}, Member: "serviceAccount:" + reader, Project: "acme-orders",
	})
	if err == nil {
		err = g.buckets.Allow(member, p)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// TestAgentOfAWSReadsAtGoogle: an agent with an IAM role of AWS, and no credentials of Google, reads a share in Google Cloud Storage.
// Google exchanges its role for the service account that the share names.
func TestAgentOfAWSReadsAtGoogle(t *testing.T) {
	if !isolated(t) {
		return
	}
	a := startAWSLogins(t)
	g := startGoogleFor(a, analyticsAccount)
	g.allow(t, "prod", iam.Produce)
	g.allow(t, reader, iam.Fetch)
	g.allow(t, secondReader, iam.Fetch)

	a.operator("binding", "create", "me", "--uri", "spiffe://lab/me", "--admin")
	a.operator("binding", "create", "prod", "--arn", a.aws.RoleARN(prodAccount, "isthmus-agent"), "--group", "prod", "--roles", "produce")
	a.operator("binding", "create", "analytics", "--arn", a.aws.RoleARN(analyticsAccount, "isthmus-agent"), "--group", "analytics", "--roles", "fetch")
	a.operator("share", "create", "orders", "--bucket", "gs://acme-orders?"+g.server.Options(), "--role", "analytics/fetch="+reader+","+strings.TrimPrefix(awsProvider, "//iam.googleapis.com/")) // as gcloud prints it
	a.operator("grant", "create", "--group", "prod", "--access", "produce", "--share", "orders", "--create-topics")
	a.operator("grant", "create", "--group", "analytics", "--access", "fetch", "--share", "orders")

	// The producer's agent has a key of Google, because the share names no identity for its group.
	key, err := g.buckets.Environment(g.server, "prod")
	a.must(err)
	name, value, _ := strings.Cut(key[0], "=")
	t.Setenv(name, value)
	a.as(prodAccount)
	a.addAgent("prod-1", "prod", rolesOf("produce"), a.by("aws-sigv4"))
	a.operator("topic", "create", "letters", "--config", "isthmus.share=orders")
	producer := a.client("prod")
	a.produce(producer, texts("letters", "a", "b")...)

	a.as(analyticsAccount)
	kafka, web := freeport.Of(t), freeport.Of(t)
	fetcher := startProcessWith(t, append(g.clouds.Environment(), name+"="), "agent", "--control", a.controlAddr(), "--control-ca", filepath.Join(a.dir, "control", "ca", "ca.crt"),
		"--login", "aws-sigv4", "--group", "analytics", "--roles", "fetch", "--kafka", kafka, "--http", web, "--gossip", freeport.Of(t))
	consumer := a.client("analytics", kgo.SeedBrokers(kafka), kgo.ConsumeTopics("letters"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))

	// The service account doesn't trust the role yet. The log says how to change that.
	eventually.True(t, "the agent logs the missing trust", func() bool {
		return fetcher.logs("gcloud iam service-accounts add-iam-policy-binding "+reader) && fetcher.logs(g.member)
	})
	g.LetImpersonate(g.member, reader)
	if got := values(a.poll(consumer, 2)); got[0] != "a" || got[1] != "b" {
		t.Errorf("read %q", got)
	}
	if n := regexp.MustCompile(`isthmus_iam_credentials_expiry_seconds\{role="fetch",share="orders"\} [1-9]`); !n.MatchString(metricsAt(t, web)) {
		t.Error("the metrics don't say when the credentials expire")
	}

	// Another identity takes effect without a restart.
	g.LetImpersonate(g.member, secondReader)
	a.operator("share", "alter", "orders", "--role", "analytics/fetch="+secondReader+","+awsProvider)
	eventually.True(t, "the agent takes on the other identity", func() bool {
		a.produce(producer, texts("letters", "c")...)
		a.poll(consumer, 1)
		_, used := g.issued.Load(secondReader)
		return used
	})
	fetcher.stops()
}

func metricsAt(t *testing.T, address string) string {
	t.Helper()
	response, err := http.Get("http://" + address + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestControlNodeOfAWSAtGoogle: a control node with an IAM role of AWS keeps its log in a bucket at Google.
func TestControlNodeOfAWSAtGoogle(t *testing.T) {
	if !isolated(t) {
		return
	}
	a := startAWSLogins(t)
	g := startGoogleFor(a, prodAccount)
	g.allow(t, reader, iam.Control)
	g.LetImpersonate(g.member, reader)
	a.as(prodAccount)
	web := freeport.Of(t)
	control := startProcessWith(t, g.clouds.Environment(), "control", "--data-dir", filepath.Join(t.TempDir(), "control"), "--bucket", "gs://acme-orders?"+g.server.Options(),
		"--listen", freeport.Of(t), "--http", web, "--meta-role-arn", reader, "--meta-external-id", awsProvider)
	proc.AwaitReady(t, "the control node", web)
	if _, used := g.issued.Load(reader); !used {
		t.Error("the node reached the bucket with other credentials")
	}
	control.stops()
}

// TestDoctorOfAWSAtGoogle checks a service account from a machine with an IAM role of AWS.
func TestDoctorOfAWSAtGoogle(t *testing.T) {
	if !isolated(t) {
		return
	}
	a := startAWSLogins(t)
	g := startGoogleFor(a, prodAccount)
	g.allow(t, reader, iam.Produce)
	a.as(prodAccount)
	doctor := func() (code int, out string) {
		cmd := isthmus(g.clouds.Environment(), "doctor", "--bucket", "gs://acme-orders?"+g.server.Options(), "--role", "produce", "--cluster", "isthmus",
			"--share", "orders", "--group", "prod", "--settle", "0s", "--role-arn", reader, "--other-role-arn", secondReader, "--external-id", awsProvider)
		text, err := cmd.CombinedOutput()
		if cmd.ProcessState == nil {
			t.Fatal(err)
		}
		return cmd.ProcessState.ExitCode(), string(text)
	}
	if code, out := doctor(); code != 1 || !strings.Contains(out, "gcloud iam service-accounts add-iam-policy-binding "+reader) {
		t.Errorf("without trust: code %d\n%s", code, out)
	}
	g.LetImpersonate(g.member, reader)
	if code, out := doctor(); code != 0 {
		t.Errorf("code %d\n%s", code, out)
	}
	g.LetImpersonate(g.member, secondReader)
	if code, out := doctor(); code != 2 || strings.Count(out, "excess") != 1 || !strings.Contains(out, "another group's role") {
		t.Errorf("with the trust of another group's service account: code %d\n%s", code, out)
	}
}

// TestTooWideIdentityAtGoogle: an agent does not serve if the service account that the share names can do more than it should.
func TestTooWideIdentityAtGoogle(t *testing.T) {
	if !isolated(t) {
		return
	}
	a := startAWSLogins(t)
	g := startGoogleFor(a, prodAccount)
	g.buckets.AllowAll(reader)
	g.LetImpersonate(g.member, reader)
	a.operator("binding", "create", "me", "--uri", "spiffe://lab/me", "--admin")
	a.operator("binding", "create", "prod", "--arn", a.aws.RoleARN(prodAccount, "isthmus-agent"), "--group", "prod", "--roles", "produce")
	a.operator("share", "create", "orders", "--bucket", "gs://acme-orders?"+g.server.Options(), "--role", "prod/produce="+reader+","+awsProvider)
	a.operator("grant", "create", "--group", "prod", "--access", "produce", "--share", "orders")
	a.as(prodAccount)
	line := []string{
		"agent", "--control", a.controlAddr(), "--control-ca", filepath.Join(a.dir, "control", "ca", "ca.crt"), "--login", "aws-sigv4", "--group", "prod", "--roles", "produce",
		"--kafka", freeport.Of(t), "--http", "", "--gossip", freeport.Of(t),
	}
	// tryStart returns what the agent logs until it exits or serves. On a busy machine its checks may run out of time, and it serves.
	tryStart := func(flags ...string) (served bool, logged string) {
		p := start(t, isthmus(g.clouds.Environment(), append(line, flags...)...))
		eventually.True(t, "the agent exits or serves", func() bool { return p.Exited() || p.logs("agent serves") })
		if served = !p.Exited(); served {
			p.stops()
		} else if p.wait() == 0 {
			t.Error("an agent that could not start exits with code 0")
		}
		return served, p.stderr.String()
	}
	eventually.Succeeds(t, "the agent refuses to start", func() error {
		served, logged := tryStart()
		if served {
			return errors.New(logged)
		}
		return lacks(logged, "excess privilege", "role "+reader, "get the object just put", "--allow-excess",
			"isthmus iam policy --role produce --cloud gcp --bucket acme-orders --project PROJECT --member "+reader+" --cluster isthmus --share orders --group prod")
	})
	eventually.Succeeds(t, "with --allow-excess, the agent serves", func() error {
		_, logged := tryStart("--allow-excess")
		return lacks(logged, "because of --allow-excess", "agent serves")
	})
}
