//go:build e2e

package cluster

import (
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/clouds/cloudpolicy"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/iam/preflight"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/test/standin"
)

// cloudBucket is a bucket at a stand-in for Google or Azure.
type cloudBucket struct {
	t           *testing.T
	url         string
	server      *standin.Server
	environment func(s *standin.Server, member string) ([]string, error)
	grant       func(member string, role iam.Role)
	own         func(member string) // gives a member all permissions
}

const cloudAccount, cloudID = "acmestream", "11111111-2222-3333-4444-555555555555"

// cloudSpec is the role of group prod at the share orders of the cluster isthmus.
func cloudSpec(role iam.Role) cloudpolicy.Spec {
	return cloudpolicy.Spec{
		Role: role, Layout: policy.Layout{Bucket: "acme-stream", Cluster: "isthmus", Share: "orders", Group: "prod"},
		Project: "acme-prod", Account: cloudAccount, Subscription: cloudID, ResourceGroup: "streaming", Member: cloudID,
	}
}

func listenCloud(t *testing.T, url string, h http.Handler, environment func(*standin.Server, string) ([]string, error)) *cloudBucket {
	t.Helper()
	server, err := standin.Listen(h, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Close)
	return &cloudBucket{t: t, url: url + server.Options(), server: server, environment: environment}
}

// be makes this process a member, for stores that are opened later.
func (b *cloudBucket) be(member string) {
	b.t.Helper()
	variables, err := b.environment(b.server, member)
	if err != nil {
		b.t.Fatal(err)
	}
	for _, variable := range variables {
		name, value, _ := strings.Cut(variable, "=")
		b.t.Setenv(name, value)
	}
}

// put stores an object as the bucket's owner.
func (b *cloudBucket) put(key, text string) {
	b.t.Helper()
	b.own("owner")
	b.be("owner")
	s, err := open.Open(b.t.Context(), b.url)
	if err != nil {
		b.t.Fatal(err)
	}
	defer s.Close()
	body := [][]byte{[]byte(text)}
	if err := s.PutNew(b.t.Context(), key, body, objstore.Sum(body)); err != nil {
		b.t.Fatal(err)
	}
}

func startGoogle(t *testing.T) *cloudBucket {
	t.Helper()
	g := standin.NewGoogle()
	g.AddBucket("acme-stream")
	b := listenCloud(t, "gs://acme-stream?", g, g.Environment)
	b.own = g.AllowAll
	b.grant = func(member string, role iam.Role) {
		t.Helper()
		s := cloudSpec(role)
		s.Member = "agent@acme-prod.iam.gserviceaccount.com"
		p, err := cloudpolicy.NewGoogle(s)
		if err := errors.Join(err, g.Allow(member, p)); err != nil {
			t.Fatal(err)
		}
	}
	return b
}

func startAzure(t *testing.T) *cloudBucket {
	t.Helper()
	a := standin.NewAzure()
	a.AddContainer(cloudAccount, "acme-stream")
	b := listenCloud(t, "azblob://acme-stream?account="+cloudAccount+"&", a, a.Environment)
	b.own = a.AllowAll
	b.grant = func(member string, role iam.Role) {
		t.Helper()
		p, err := cloudpolicy.NewAzure(cloudSpec(role))
		if err := errors.Join(err, a.Allow(member, p)); err != nil {
			t.Fatal(err)
		}
	}
	return b
}

var cloudBuckets = map[string]func(*testing.T) *cloudBucket{"gcp": startGoogle, "azure": startAzure}

// TestDoctorAtOtherClouds checks roles that have the permissions that isthmus prints, and others.
func TestDoctorAtOtherClouds(t *testing.T) {
	if !isolated(t) {
		return
	}
	for name, start := range cloudBuckets {
		t.Run(name, func(t *testing.T) {
			b := start(t)
			b.put("isthmus/"+policy.Canary, policy.CanaryBody("isthmus"))
			b.put(policy.Outside, "outside")
			doctor := func(member string, role iam.Role, more ...string) (code int, checks []preflight.Check, stderr string) {
				t.Helper()
				b.be(member)
				code, stdout, stderr := command(t, append([]string{
					"doctor", "--bucket", b.url, "--role", string(role), "--cluster", "isthmus", "--share", "orders", "--group", "prod", "--outside-canary", "--settle", "0s", "-o", "json",
				}, more...)...)
				if err := json.Unmarshal([]byte(stdout), &checks); err != nil {
					t.Fatalf("%s: %v: %s%s", member, err, stdout, stderr)
				}
				return code, checks, stderr
			}
			for _, role := range iam.Roles() {
				b.grant(string(role), role)
				code, checks, stderr := doctor(string(role), role)
				if code != 0 || len(checks) < 7 || checks[0].Name != "clock: this machine's is right" {
					t.Errorf("%s: code %d: %+v%s", role, code, checks, stderr)
				}
			}
			if code, checks, stderr := doctor("owner", iam.Produce); code != 2 || !strings.Contains(checks[2].Detail, "isthmus iam policy --cloud "+name) {
				t.Errorf("the owner: code %d: %+v%s", code, checks, stderr)
			}
			if code, checks, stderr := doctor("nobody", iam.Produce); code != 1 || !strings.Contains(checks[1].Detail, "missing permission") {
				t.Errorf("nobody: code %d: %+v%s", code, checks, stderr)
			}
			b.server.CloseBuckets()
			if code, checks, stderr := doctor("produce", iam.Produce); code != 3 {
				t.Errorf("without the server: code %d: %+v%s", code, checks, stderr)
			}
		})
	}
}

// TestDoctorPricesSoftDelete: 30 days in Frankfurt are 3 · 720 / 730 months at 2.3 cents.
func TestDoctorPricesSoftDelete(t *testing.T) {
	if !isolated(t) {
		return
	}
	g := standin.NewGoogle()
	g.AddBucket("acme-stream")
	g.AllowAll("owner")
	b := listenCloud(t, "gs://acme-stream?", g, g.Environment)
	for _, c := range []struct {
		member string
		kept   time.Duration
		says   string
	}{
		{"owner", 30 * 24 * time.Hour, "keeps them for 30d, which costs as much as 90d more of retention: 6.8 cents for each GiB written in europe-west3"},
		{"owner", 0, "it is off"},
		{"agent", 0, "Google's default is 7d, which costs as much as 21d more of retention: 1.4 cents"},
	} {
		g.ReportSoftDelete(c.kept)
		b.be(c.member)
		_, stdout, stderr := command(t, "doctor", "--bucket", b.url, "--role", "fetch", "--cluster", "isthmus", "--share", "orders", "--group", "prod", "--settle", "0s")
		if !strings.Contains(stdout, c.says) {
			t.Errorf("%s, %v: %s%s", c.member, c.kept, stdout, stderr)
		}
	}
}
