package cloudpolicy_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/clouds/cloudpolicy"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/azurestore"
	"github.com/isthmusdata/isthmus/internal/objstore/gcsstore"
	"github.com/isthmusdata/isthmus/internal/test/standin"
)

var update = flag.Bool("update", false, "write the page")

const id = "11111111-2222-3333-4444-555555555555"

func spec(role iam.Role, multipart bool) cloudpolicy.Spec {
	return cloudpolicy.Spec{
		Role: role, Layout: policy.Layout{Bucket: bucket, Cluster: "main", Share: "orders", Group: "prod", Multipart: multipart},
		Project: "acme-prod", Account: account, Subscription: id, ResourceGroup: "streaming",
		Tables: []iam.TableScope{{Topic: "paid", Until: time.Now().Add(24 * time.Hour)}, {Topic: "old", Until: time.Now().Add(-time.Second)}},
	}
}

const (
	bucket  = "acme-stream"
	other   = "acme-other"
	account = "acmestream"
	member  = "agent" // for the stand-ins
	owner   = "owner"
)

// cloud is a stand-in.
type cloud struct {
	name string
	// allow starts one that gives member a role and returns its handler.
	allow func(t *testing.T, role iam.Role, multipart bool) http.Handler
	// open opens a bucket with a token. Each member's is its name.
	open    func(t *testing.T, s *standin.Server, bucket, token string) objstore.Store
	replace func(bucket, key string) (*http.Request, error) // a put without a condition, for a server without an address
}

func clouds() []cloud {
	return []cloud{{
		"Google", func(t *testing.T, role iam.Role, multipart bool) http.Handler {
			t.Helper()
			s := spec(role, multipart)
			s.Member = "agent@acme-prod.iam.gserviceaccount.com"
			p, err := cloudpolicy.NewGoogle(s)
			google := standin.NewGoogle()
			google.LimitWrites(0)
			google.AddBucket(bucket)
			google.AddBucket(other)
			google.Admit(member, member)
			google.Admit(owner, owner)
			google.AllowAll(owner)
			if err := errors.Join(err, google.Allow(member, p)); err != nil {
				t.Fatal(err)
			}
			return google
		}, func(t *testing.T, server *standin.Server, bucket, token string) objstore.Store {
			t.Helper()
			c := gcsstore.Default()
			c.Bucket, c.Endpoint, c.CAFile, c.Credentials = bucket, server.URL, server.CAFile, standin.GoogleToken(token)
			s, err := gcsstore.New(c)
			return opened(t, s, err)
		}, func(bucket, key string) (*http.Request, error) {
			return http.NewRequest(http.MethodPost, "/upload/storage/v1/b/"+bucket+"/o?uploadType=resumable", strings.NewReader(`{"name":"`+key+`"}`))
		},
	}, {
		"Azure", func(t *testing.T, role iam.Role, multipart bool) http.Handler {
			t.Helper()
			s := spec(role, multipart)
			s.Member = id
			p, err := cloudpolicy.NewAzure(s)
			azure := standin.NewAzure()
			azure.AddContainer(account, bucket)
			azure.AddContainer(account, other)
			azure.Admit(member, member)
			azure.Admit(owner, owner)
			azure.AllowAll(owner)
			if err := errors.Join(err, azure.Allow(member, p)); err != nil {
				t.Fatal(err)
			}
			return azure
		}, func(t *testing.T, server *standin.Server, bucket, token string) objstore.Store {
			t.Helper()
			c := azurestore.Default()
			c.Account, c.Container, c.Endpoint, c.PathStyle, c.CAFile, c.Credential = account, bucket, server.URL, true, server.CAFile, standin.AzureToken(token)
			s, err := azurestore.New(c)
			return opened(t, s, err)
		}, func(bucket, key string) (*http.Request, error) {
			return http.NewRequest(http.MethodPut, "/"+account+"/"+bucket+"/"+key, http.NoBody)
		},
	}}
}

func opened(t *testing.T, s objstore.Store, err error) objstore.Store {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return s
}

// operations are those of the stores. Each gets a key, or a prefix to list.
var operations = []struct {
	name string
	do   func(ctx context.Context, s objstore.Store, key string) error
}{
	{"Put a new object", func(ctx context.Context, s objstore.Store, key string) error { return s.PutNew(ctx, key, nil, 0) }},
	{"Put a new object in parts", func(ctx context.Context, s objstore.Store, key string) error {
		u, err := s.Multipart(ctx, key)
		if err != nil {
			return err
		}
		if err := u.Part(ctx, [][]byte{{1}}); err != nil {
			return err
		}
		return u.Complete(ctx)
	}},
	{"Replace an object", nil},
	{"Get", func(ctx context.Context, s objstore.Store, key string) error {
		_, err := s.GetRange(ctx, key, 0, -1)
		return err
	}},
	{"Head", func(ctx context.Context, s objstore.Store, key string) error {
		_, err := s.Head(ctx, key)
		return err
	}},
	{"List its prefix", func(ctx context.Context, s objstore.Store, prefix string) error {
		_, _, err := s.List(ctx, prefix, "", 10)
		return err
	}},
	{"Delete", func(ctx context.Context, s objstore.Store, key string) error { return s.Delete(ctx, key) }},
}

// targets are those of the truth table for AWS, seen from group prod and share orders of cluster main.
var targets = []struct{ name, prefix string }{
	{"share itself", "main/data/orders/"}, {"own group", "main/data/orders/prod/"}, {"other group", "main/data/orders/other/"}, {"longer name of the group", "main/data/orders/prod2/"},
	{"other share", "main/data/billing/prod/"}, {"longer name of the share", "main/data/orders2/prod/"}, {"turns", "main/meta/1/turns/"}, {"journal", "main/meta/1/journal/"}, {"canary", "main/_isthmus/canary"},
	{"granted table", "main/tables/orders/paid/"}, {"longer name of the table", "main/tables/orders/paid2/"}, {"table after its grant's end", "main/tables/orders/old/"},
	{"table of another share", "main/tables/orders2/paid/"},
	{"probes", "main/_preflight/"}, {"other cluster", "main2/data/orders/prod/"}, {"outside", "_outside/"}, {"whole bucket", ""}, {"other bucket", "@main/data/orders/prod/"},
}

// may is what the roles are meant to do, and what the clouds can't keep them from, in words other than the policies'.
func may(cloud string, role iam.Role, operation, target string, multipart bool) bool {
	share := slices.Contains([]string{"share itself", "own group", "other group", "longer name of the group"}, target)
	if role == iam.Table {
		return target == "granted table" && (operation == "Get" || operation == "Head" || (operation == "List its prefix" && cloud == "Azure"))
	}
	tables := slices.Contains([]string{"granted table", "longer name of the table", "table after its grant's end"}, target)
	mine := map[iam.Role]bool{
		iam.Produce: target == "own group" || target == "probes", iam.Fetch: share || target == "canary",
		iam.Jobs: share || tables || target == "probes", iam.Control: target == "turns" || target == "journal",
	}[role]
	switch operation {
	case "Put a new object":
		return mine && role != iam.Fetch
	case "Put a new object in parts":
		return mine && (role == iam.Jobs || (cloud == "Google" && role != iam.Fetch) || (role == iam.Produce && multipart))
	case "Replace an object":
		return mine && (role == iam.Jobs || (cloud == "Google" && target == "journal") || (cloud == "Azure" && role == iam.Produce && multipart))
	case "Get", "Head":
		return mine && role != iam.Produce
	case "List its prefix":
		return mine && (role == iam.Jobs || role == iam.Control)
	case "Delete":
		return mine && (role == iam.Jobs || target == "journal")
	}
	return false
}

// TestTruthTable lets the stores send their requests to servers that enforce each role's policy, compares the answers with
// may, and writes the page.
func TestTruthTable(t *testing.T) {
	var b strings.Builder
	b.WriteString(head)
	for _, role := range append(iam.Roles(), iam.Table) {
		allowed := map[string][]string{} // clouds by operation and target
		for _, c := range clouds() {
			for _, multipart := range []bool{false, true} {
				a := c.start(t, role, multipart)
				for _, o := range operations {
					for _, target := range targets {
						got := a.try(t, o.name, target.name, target.prefix)
						if got != may(c.name, role, o.name, target.name, multipart) {
							t.Errorf("%s, %s, %s on %s, multipart %v: %v", c.name, role, o.name, target.name, multipart, got)
						}
						if cell := o.name + target.name; got && !multipart {
							allowed[cell] = append(allowed[cell], c.name)
						}
					}
				}
			}
		}
		fmt.Fprintf(&b, "\n## %s\n\n| operation |", role)
		for _, target := range targets {
			b.WriteString(" " + target.name + " |")
		}
		b.WriteString("\n| --- |" + strings.Repeat(" --- |", len(targets)) + "\n")
		for _, o := range operations {
			b.WriteString("| " + o.name + " |")
			for _, target := range targets {
				cell := "no"
				switch names := allowed[o.name+target.name]; len(names) {
				case 1:
					cell = names[0] + " only"
				case 2:
					cell = "**yes**"
				}
				b.WriteString(" " + cell + " |")
			}
			b.WriteString("\n")
		}
	}
	const page = "../../../docs/evidence/iam-truth-table-clouds.md"
	if *update {
		if err := os.WriteFile(page, []byte(b.String()), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if want, err := os.ReadFile(page); err != nil || string(want) != b.String() {
		t.Errorf("%s differs (-update writes it), %v:\n%s", page, err, b.String())
	}
}

const head = `# What Google's and Azure's roles allow at the bucket

` + "`go test ./iam/clouds/cloudpolicy -run TestTruthTable -update`" + ` writes this page. The stores of isthmus send their requests to
servers that evaluate what ` + "`isthmus iam policy --cloud gcp`" + ` and ` + "`--cloud azure`" + ` print. No real cloud takes part: the servers ask for the
permissions that the clouds' documentation names. The tables are for the group ` + "`prod`" + ` and the share ` + "`orders`" + ` of the cluster ` + "`main`" + `.

- "Share itself" is the owner marker ` + "`.owner`" + ` directly below the share's prefix, and a list of all objects of the share.
- The role ` + "`table`" + ` has a grant for the topic ` + "`paid`" + `, and one that has ended.
- isthmus never replaces an object. The row shows what a thief could do with the role.
- On Azure, ` + "`--multipart`" + ` lets the role ` + "`produce`" + ` put objects in parts, and also replace those of its own group.
- [AWS](iam-truth-table.md) has a page of its own.
`

// attempt is a running stand-in, where member has a role.
type attempt struct {
	cloud
	http.Handler
	server      *standin.Server
	mine, owned map[string]objstore.Store // by bucket
}

func (c cloud) start(t *testing.T, role iam.Role, multipart bool) attempt {
	t.Helper()
	a := attempt{cloud: c, Handler: c.allow(t, role, multipart), mine: map[string]objstore.Store{}, owned: map[string]objstore.Store{}}
	var err error
	if a.server, err = standin.Listen(a.Handler, t.TempDir()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(a.server.Close)
	for _, name := range []string{bucket, other} {
		a.mine[name], a.owned[name] = c.open(t, a.server, name, member), c.open(t, a.server, name, owner)
	}
	return a
}

// fill stores an object as its owner, unless there is one.
func (a attempt) fill(t *testing.T, bucket, key string) {
	t.Helper()
	if err := a.owned[bucket].PutNew(t.Context(), key, nil, 0); err != nil && !errors.Is(err, objstore.ErrExists) {
		t.Fatal(err)
	}
}

// try reports whether the server allows an operation.
func (a attempt) try(t *testing.T, operation, target, prefix string) bool {
	t.Helper()
	in := bucket
	if rest, elsewhere := strings.CutPrefix(prefix, "@"); elsewhere {
		in, prefix = other, rest
	}
	key := prefix + "x"
	switch target {
	case "canary":
		key = prefix
	case "share itself":
		key = prefix + ".owner"
	}
	if strings.HasPrefix(operation, "Put") {
		if err := a.owned[in].Delete(t.Context(), key); err != nil {
			t.Fatal(err)
		}
	} else {
		a.fill(t, in, key)
	}
	for _, o := range operations {
		switch {
		case o.name != operation:
			continue
		case o.do == nil:
			return a.replaces(t, in, key)
		case o.name == "List its prefix":
			key = prefix
		}
		err := o.do(t.Context(), a.mine[in], key)
		if err != nil && !errors.Is(err, objstore.ErrDenied) {
			t.Fatalf("%s, %s on %s: %v", a.name, operation, target, err)
		}
		return err == nil
	}
	return false
}

func (a attempt) replaces(t *testing.T, bucket, key string) bool {
	t.Helper()
	r, err := a.replace(bucket, key)
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Authorization", "Bearer "+member)
	w := httptest.NewRecorder()
	a.ServeHTTP(w, r)
	return w.Code < 300
}

// TestRepeatedPut: a role that can't replace objects learns that its earlier put was carried out.
func TestRepeatedPut(t *testing.T) {
	for _, c := range clouds() {
		for role, key := range map[iam.Role]string{iam.Produce: "main/data/orders/prod/x", iam.Jobs: "main/data/orders/x", iam.Control: "main/meta/1/turns/x"} {
			a := c.start(t, role, false)
			a.fill(t, bucket, key)
			if err := a.mine[bucket].PutNew(t.Context(), key, nil, 0); !errors.Is(err, objstore.ErrExists) {
				t.Errorf("%s, %s: %v", c.name, role, err)
			}
		}
	}
}
