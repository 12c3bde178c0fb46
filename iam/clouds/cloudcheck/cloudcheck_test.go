package cloudcheck_test

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/clouds/cloudcheck"
	"github.com/isthmusdata/isthmus/iam/clouds/cloudpolicy"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/iam/preflight"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/test/standin"
)

const (
	account = "acmestream"
	uuid    = "11111111-2222-3333-4444-555555555555"
	member  = "agent"
	owner   = "owner"
)

var layout = policy.Layout{Bucket: "bucket", Cluster: "main", Share: "orders", Group: "prod"}

func spec(role iam.Role, l policy.Layout) cloudpolicy.Spec {
	return cloudpolicy.Spec{Role: role, Layout: l, Project: "acme-prod", Account: account, Subscription: uuid, ResourceGroup: "streaming"}
}

// cloud is a stand-in with a bucket, where member has permissions.
type cloud struct {
	http.Handler
	url    string
	access func(token string) open.Access
	// grant gives member a role's policy, without the permissions in without.
	grant func(role iam.Role, l policy.Layout, without ...string) error
	// widen gives member permissions for the whole bucket.
	widen func(permissions ...string) error
}

// writeInterval is the time for one write of an object at the stand-in for Google, which has a shorter one than Google.
const writeInterval = 20 * time.Millisecond

func google() cloud {
	g := standin.NewGoogle()
	g.LimitWrites(writeInterval)
	g.AddBucket(layout.Bucket)
	g.Admit(member, member)
	g.Admit(owner, owner)
	g.AllowAll(owner)
	allow := func(role iam.Role, l policy.Layout, change func(*cloudpolicy.Google)) error {
		s := spec(role, l)
		s.Member = "serviceAccount:agent@acme-prod.iam.gserviceaccount.com"
		p, err := cloudpolicy.NewGoogle(s)
		change(&p)
		return errors.Join(err, g.Allow(member, p))
	}
	return cloud{
		g, "gs://" + layout.Bucket + "?", func(token string) open.Access { return open.Access{Google: standin.GoogleToken(token)} },
		func(role iam.Role, l policy.Layout, without ...string) error {
			return allow(role, l, func(p *cloudpolicy.Google) {
				for id, r := range p.Roles {
					r.Permissions = except(r.Permissions, without)
					p.Roles[id] = r
				}
			})
		}, func(permissions ...string) error {
			return allow(iam.Fetch, layout, func(p *cloudpolicy.Google) {
				p.Roles = map[string]cloudpolicy.GoogleRole{"wide": {Permissions: permissions}}
				p.Bucket.Bindings = []cloudpolicy.GoogleBinding{{Role: "projects/acme-prod/roles/wide"}}
				p.Folders = nil
			})
		},
	}
}

func azure() cloud {
	a := standin.NewAzure()
	a.AddContainer(account, layout.Bucket)
	a.Admit(member, member)
	a.Admit(owner, owner)
	a.AllowAll(owner)
	allow := func(role iam.Role, l policy.Layout, change func(*cloudpolicy.Azure)) error {
		s := spec(role, l)
		s.Member = uuid
		p, err := cloudpolicy.NewAzure(s)
		change(&p)
		return errors.Join(err, a.Allow(member, p))
	}
	return cloud{
		a, "azblob://" + layout.Bucket + "?account=" + account + "&", func(token string) open.Access { return open.Access{Azure: standin.AzureToken(token)} },
		func(role iam.Role, l policy.Layout, without ...string) error {
			return allow(role, l, func(p *cloudpolicy.Azure) { p.Role.DataActions = except(p.Role.DataActions, without) })
		}, func(permissions ...string) error {
			return allow(iam.Fetch, layout, func(p *cloudpolicy.Azure) {
				p.Role.DataActions, p.Assignment.Condition = permissions, ""
			})
		},
	}
}

// except returns the permissions that end with none of others.
func except(permissions, others []string) []string {
	return slices.DeleteFunc(slices.Clone(permissions), func(p string) bool {
		return slices.ContainsFunc(others, func(other string) bool { return strings.HasSuffix(p, other) })
	})
}

// start serves the cloud, and stores the canary and the object that roles must not read.
func (c cloud) start(t *testing.T) open.Spec {
	t.Helper()
	server, err := standin.Listen(c, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Close)
	s, err := open.Parse(c.url + server.Options())
	if err != nil {
		t.Fatal(err)
	}
	s.GCS.WriteInterval = writeInterval
	store, err := c.as(t, s, owner).Open(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	for key, text := range map[string]string{layout.Key(policy.Canary): policy.CanaryBody(layout.Cluster), policy.Outside: "outside"} {
		body := [][]byte{[]byte(text)}
		if err := store.PutNew(t.Context(), key, body, objstore.Sum(body)); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

func (c cloud) as(t *testing.T, s open.Spec, token string) open.Spec {
	t.Helper()
	s, err := s.By(c.access(token))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// check runs checks without real pauses, and returns how long they would have been.
func check(t *testing.T, run func(context.Context, preflight.Options) []preflight.Check, s open.Spec, role iam.Role, l policy.Layout) (checks []preflight.Check, waited time.Duration) {
	t.Helper()
	bucket, err := cloudcheck.Open(s)
	if err != nil {
		t.Error(err)
		return nil, 0
	}
	defer bucket.Close()
	o := bucket.Options(role, l)
	o.Outside, o.Settle, o.Again = true, time.Minute, 30*time.Second
	o.Wait = func(_ context.Context, d time.Duration) error { waited += d; return nil }
	return run(t.Context(), o), waited
}

func result(checks []preflight.Check, name string) preflight.Result {
	for _, c := range checks {
		if c.Name == name {
			return c.Result
		}
	}
	return ""
}

var clouds = map[string]func() cloud{"Google": google, "Azure": azure}

// TestRightRolesPass: what isthmus iam policy prints is neither too little nor too much. A check says what the cloud can't limit.
func TestRightRolesPass(t *testing.T) {
	for name, start := range clouds {
		for _, role := range iam.Roles() {
			for _, multipart := range []bool{false, true} {
				l := layout
				l.Multipart = multipart
				c := start()
				s := c.as(t, c.start(t), member)
				if err := c.grant(role, l); err != nil {
					t.Fatal(err)
				}
				checks, waited := check(t, preflight.Run, s, role, l)
				if preflight.ExitCode(checks) != 0 || waited != 0 || len(checks) < 7 {
					t.Errorf("%s, %s, multipart %v: waited %v: %+v", name, role, multipart, waited, checks)
				}
				told := slices.ContainsFunc(checks, func(c preflight.Check) bool { return strings.Contains(c.Detail, "can't keep") })
				if want := role == iam.Jobs || (name == "Azure" && role == iam.Produce && multipart); told != want {
					t.Errorf("%s, %s, multipart %v: says that the cloud can't limit it: %v", name, role, multipart, told)
				}
				if role == iam.Control {
					continue
				}
				if checks, waited = check(t, preflight.Start, s, role, l); preflight.ExitCode(checks) != 0 || waited != 0 || len(checks) < 2 {
					t.Errorf("%s, %s at the start: waited %v: %+v", name, role, waited, checks)
				}
			}
		}
	}
}

// TestTooWideIsExcess adds permissions, one by one, that a role must not have.
func TestTooWideIsExcess(t *testing.T) {
	const blobs = "Microsoft.Storage/storageAccounts/blobServices/containers/blobs"
	for name, start := range clouds {
		read, create, remove, list := []string{"storage.objects.get"}, []string{"storage.objects.create"}, []string{"storage.objects.delete"}, []string{"storage.objects.list"}
		replace := append(create, remove...)
		if name == "Azure" {
			read, create, remove, list, replace = []string{blobs + "/read"}, []string{blobs + "/add/action"}, []string{blobs + "/delete"}, []string{blobs + "/read"}, []string{blobs + "/write"}
		}
		for _, c := range []struct {
			role        iam.Role
			permissions []string
			check       string
		}{
			{iam.Produce, read, "get the object just put"},
			{iam.Produce, replace, "replace the object just put"},
			{iam.Produce, list, "list the cluster's prefix"},
			{iam.Produce, remove, "delete an object"},
			{iam.Produce, create, "put an object outside the cluster's prefix"},
			{iam.Fetch, create, "put an object"},
			{iam.Fetch, list, "list the whole bucket"},
			{iam.Fetch, remove, "delete an object"},
			{iam.Fetch, read, "get an object outside the cluster's prefix"},
			{iam.Jobs, list, "list the cluster's prefix"},
			{iam.Jobs, create, "put an object outside the cluster's prefix"},
			{iam.Control, create, "put an object outside the control plane's prefix"},
			{iam.Control, remove, "delete an object"},
			{iam.Control, replace, "replace the object just put"},
		} {
			t.Run(name+" "+string(c.role)+" "+c.check, func(t *testing.T) {
				cloud := start()
				s := cloud.as(t, cloud.start(t), member)
				if err := errors.Join(cloud.grant(c.role, layout), cloud.widen(c.permissions...)); err != nil {
					t.Fatal(err)
				}
				checks, waited := check(t, preflight.Run, s, c.role, layout)
				if got := result(checks, c.check); got != preflight.Excess || preflight.ExitCode(checks) != 2 || waited < 30*time.Second {
					t.Errorf("%q is %q: exit %d, waited %v: %+v", c.check, got, preflight.ExitCode(checks), waited, checks)
				}
			})
		}
	}
}

// TestMissingPermissionFails takes permissions from each role, one by one.
func TestMissingPermissionFails(t *testing.T) {
	for name, start := range clouds {
		for _, c := range []struct {
			role          iam.Role
			google, azure string // the end of the permission's name
		}{
			{iam.Produce, "create", "add/action"}, {iam.Fetch, "get", "read"}, {iam.Jobs, "list", "write"}, {iam.Jobs, "delete", "delete"}, {iam.Jobs, "get", "read"},
			{iam.Control, "create", "add/action"}, {iam.Control, "delete", "delete"}, {iam.Control, "list", "read"}, {iam.Control, "get", "read"},
		} {
			lost := map[string]string{"Google": c.google, "Azure": c.azure}[name]
			cloud := start()
			s := cloud.as(t, cloud.start(t), member)
			if err := cloud.grant(c.role, layout, lost); err != nil {
				t.Fatal(err)
			}
			checks, waited := check(t, preflight.Run, s, c.role, layout)
			if preflight.ExitCode(checks) != 1 || waited < time.Minute {
				t.Errorf("%s, %s without %s: exit %d after %v: %+v", name, c.role, lost, preflight.ExitCode(checks), waited, checks)
			}
		}
	}
}

// TestOtherFaultsAreInconclusive: nothing but a missing permission is reported as one.
func TestOtherFaultsAreInconclusive(t *testing.T) {
	var running sync.WaitGroup // requests that may pass later are repeated after pauses
	defer running.Wait()
	for name, start := range clouds {
		cloud := start()
		right := cloud.as(t, cloud.start(t), member)
		gone := right
		closed, err := standin.Listen(cloud, t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		closed.Close()
		gone.GCS.Endpoint, gone.Azure.Endpoint = closed.URL, closed.URL
		untrusted, missing := right, right
		untrusted.GCS.CAFile, untrusted.Azure.CAFile = "", ""
		missing.GCS.Bucket, missing.Azure.Container = "missing", "missing"
		if name == "Azure" {
			missing = cloud.as(t, missing, owner) // others aren't told
		}
		wall, err := standin.Listen(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("X-Ms-Error-Code", "AuthorizationFailure") // of Azure's firewall
			http.Error(w, "Request is prohibited by organization's policy.", http.StatusForbidden)
		}), t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(wall.Close)
		walled := right
		walled.GCS.Endpoint, walled.GCS.CAFile, walled.Azure.Endpoint, walled.Azure.CAFile = wall.URL, wall.CAFile, wall.URL, wall.CAFile
		for fault, s := range map[string]open.Spec{
			"unknown token": cloud.as(t, right, "unknown"), "no server": gone, "unknown certificate": untrusted, "missing bucket": missing, "firewall": walled,
		} {
			for _, role := range iam.Roles() {
				running.Go(func() {
					checks, waited := check(t, preflight.Run, s, role, layout)
					for _, c := range checks {
						if (c.Result != preflight.Inconclusive && !strings.Contains(c.Detail, "can't keep")) || waited != 0 {
							t.Errorf("%s, %s, %s: waited %v: %+v", name, fault, role, waited, c)
						}
					}
				})
			}
		}
	}
}
