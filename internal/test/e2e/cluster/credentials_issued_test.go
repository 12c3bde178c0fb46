//go:build e2e

package cluster

import (
	"bytes"
	"errors"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"github.com/prometheus/common/expfmt"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam/clouds/cloudpolicy"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/test/standin"
)

// issuerOf is a control plane's role for the share orders in the bucket stream.
func issuerOf(cluster string) cloudpolicy.Spec {
	const id = "11111111-2222-3333-4444-555555555555"
	return cloudpolicy.Spec{
		Role: cloudpolicy.Issuer, Layout: policy.Layout{Bucket: "stream", Cluster: cluster, Share: "orders"}, Member: id,
		Project: "acme-prod", Account: "acmestream", Subscription: id, ResourceGroup: "streaming",
	}
}

func listenFor(t *testing.T, h http.Handler) *standin.Server {
	t.Helper()
	s, err := standin.Listen(h, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s
}

// issuesGoogle lets this process issue tokens for a bucket of Google, and returns the bucket.
func issuesGoogle(t *testing.T, cluster string) (bucket string, google *http.Client) {
	t.Helper()
	g := standin.NewGoogle()
	s := listenFor(t, g)
	g.AddBucket("stream")
	spec := issuerOf(cluster)
	spec.Member = "control@acme-prod.iam.gserviceaccount.com"
	p, err := cloudpolicy.NewGoogle(spec)
	if err == nil {
		err = g.Allow("control", p)
	}
	if err != nil {
		t.Fatal(err)
	}
	setAll(t)(g.Environment(s, "control"))
	return "gs://stream?" + s.Options(), s.Client()
}

// issuesAzure does the same for a container of Azure.
func issuesAzure(t *testing.T, cluster string) (bucket string, google *http.Client) {
	t.Helper()
	a := standin.NewAzure()
	s := listenFor(t, a)
	a.AddContainer("acmestream", "stream")
	p, err := cloudpolicy.NewAzure(issuerOf(cluster))
	if err == nil {
		err = a.Allow("control", p)
	}
	if err != nil {
		t.Fatal(err)
	}
	setAll(t)(a.Environment(s, "control"))
	return "azblob://stream?account=acmestream&" + s.Options(), nil
}

// setAll returns a function that sets variables for this test.
func setAll(t *testing.T) func(variables []string, err error) {
	return func(variables []string, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		for _, v := range variables {
			name, value, _ := strings.Cut(v, "=")
			t.Setenv(name, value)
		}
	}
}

// TestIssuedTokens: agents without an identity at Google or Azure write and read a share there with tokens of the control plane, and
// reach nothing else with them.
func TestIssuedTokens(t *testing.T) {
	if !isolated(t) {
		return
	}
	for name, start := range map[string]func(*testing.T, string) (string, *http.Client){"Google": issuesGoogle, "Azure": issuesAzure} {
		t.Run(name, func(t *testing.T) {
			const cluster = "isthmus"
			bucket, google := start(t, cluster)
			l := startControl(t, func(c *controlConfig) { c.IssueTokens, c.deps.Google = true, google })
			var logged lockedBuffer
			l.log = slog.New(slog.NewTextHandler(&logged, &slog.HandlerOptions{Level: slog.LevelDebug}))
			l.operate("share", "create", "orders", "--bucket", bucket)
			l.operate("grant", "create", "--group", "prod", "--access", "produce", "--share", "orders", "--create-topics")
			l.operate("grant", "create", "--group", "analytics", "--access", "fetch", "--share", "orders")
			l.operate("topic", "create", "letters", "--share", "orders")
			byControl := func(c *agent.Config) { c.Credentials.Mode = "issued" }
			l.addAgent("prod-1", "prod", rolesOf("produce"), byControl)
			l.addAgent("analytics-1", "analytics", rolesOf("fetch"), byControl)

			l.produce(l.client("prod"), texts("letters", "a", "b")...)
			reader := l.client("analytics", kgo.ConsumeTopics("letters"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
			if got := values(l.poll(reader, 2)); got[0] != "a" || got[1] != "b" {
				t.Errorf("read %q", got)
			}

			for agent, role := range map[string]string{"prod-1": "produce", "analytics-1": "fetch"} {
				a := l.running(agent)
				s, err := a.Bucket(l.ctx, "orders", role)
				l.must(err)
				if err := s.PutNew(l.ctx, cluster+"/data/bills/prod/x", nil, 0); !errors.Is(err, objstore.ErrDenied) {
					t.Errorf("%s stores an object of another share: %v", agent, err)
				}
				if _, _, err := s.List(l.ctx, cluster+"/data/orders/", "", 10); !errors.Is(err, objstore.ErrDenied) {
					t.Errorf("%s lists objects: %v", agent, err)
				}
				if err := s.Delete(l.ctx, cluster+"/data/orders/prod/x"); !errors.Is(err, objstore.ErrDenied) {
					t.Errorf("%s deletes an object: %v", agent, err)
				}
				token, err := a.control().BucketToken(l.ctx, "orders", role) // the same one, because it was issued just now
				l.must(err)
				families, err := a.registry.Gather()
				l.must(err)
				var metrics bytes.Buffer
				for _, f := range families {
					_, err := expfmt.MetricFamilyToText(&metrics, f)
					l.must(err)
				}
				if !strings.Contains(metrics.String(), `isthmus_iam_refresh_total{result="ok",role="`+role+`",share="orders"} 1`) {
					t.Errorf("%s has asked for other than one token:\n%s", agent, metrics.String())
				}
				for _, where := range []string{logged.String(), metrics.String()} {
					if strings.Contains(where, token.Token) {
						t.Errorf("%s shows its token:\n%s", agent, where)
					}
				}
			}

			if second := []string{"share", "create", "bills", "--bucket", bucket}; name == "Azure" { // its tokens would reach that share, too
				refusal(t, 1, append(second, "--control", l.controlAddr()), `tokens for share "orders"`, "use another container")
			} else {
				l.operate(second...)
			}

			l.operate("grant", "delete", "prod-produce-orders")
			if _, err := l.running("prod-1").control().BucketToken(l.ctx, "orders", "produce"); !errors.Is(err, client.ErrDenied) {
				t.Errorf("a token without a grant: %v", err)
			}
		})
	}
}

// TestNarrowSessionsAtGoogle: an agent whose identity may do everything can do only what its role needs.
func TestNarrowSessionsAtGoogle(t *testing.T) {
	if !isolated(t) {
		return
	}
	g := standin.NewGoogle()
	s := listenFor(t, g)
	g.AddBucket("stream")
	g.AllowAll("agent")
	setAll(t)(g.Environment(s, "agent"))
	l := startControl(t)
	l.operate("share", "create", "orders", "--bucket", "gs://stream/eu?"+s.Options())
	l.operate("grant", "create", "--group", "prod", "--access", "produce", "--share", "orders")
	l.operate("topic", "create", "letters", "--share", "orders")
	for name, narrow := range map[string]bool{"wide": false, "narrow": true} {
		l.addAgent(name, "prod", rolesOf("produce"), func(c *agent.Config) { c.Credentials.Narrow, c.Credentials.Google = narrow, s.Client() })
		b, err := l.running(name).Bucket(l.ctx, "orders", "produce")
		l.must(err)
		l.must(b.PutNew(l.ctx, "isthmus/data/orders/prod/"+name, nil, 0))
		if err := b.PutNew(l.ctx, "isthmus/data/bills/prod/"+name, nil, 0); errors.Is(err, objstore.ErrDenied) != narrow {
			t.Errorf("%s: put into another share: %v", name, err)
		}
		if _, _, err := b.List(l.ctx, "isthmus/data/orders/", "", 10); errors.Is(err, objstore.ErrDenied) != narrow {
			t.Errorf("%s: list: %v", name, err)
		}
	}
	l.produce(l.client("prod"), texts("letters", "a")...)
}
