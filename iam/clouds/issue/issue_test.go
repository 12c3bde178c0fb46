package issue_test

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"cloud.google.com/go/auth"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/clouds/cloudpolicy"
	"github.com/isthmusdata/isthmus/iam/clouds/issue"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/test/standin"
)

const (
	account = "acmestream"
	id      = "11111111-2222-3333-4444-555555555555"
)

// fixed is a token that doesn't change, for either cloud.
type fixed string

func (f fixed) Token(context.Context) (*auth.Token, error) { return &auth.Token{Value: string(f)}, nil }
func (f fixed) Query(context.Context) (string, error)      { return string(f), nil }
func (fixed) Invalidate()                                  {}

// cloud is a stand-in with a bucket stream, whose issuer may issue tokens for the share orders of the cluster main.
type cloud struct {
	url    string
	issuer *issue.Issuer
	asked  *counter
	revoke func() // makes all signatures of the account invalid; only for Azure
	away   func() // stops the stand-in
}

// counter counts the requests to a stand-in that ask for a token.
type counter struct {
	http.Handler
	mu     sync.Mutex
	tokens int
}

func (c *counter) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path == "/v1/token" || r.URL.Query().Get("comp") == "userdelegationkey" {
		c.mu.Lock()
		c.tokens++
		c.mu.Unlock()
	}
	c.Handler.ServeHTTP(w, r)
}

func (c *counter) count() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.tokens
}

func listen(t *testing.T, h http.Handler) (*standin.Server, *counter) {
	t.Helper()
	c := &counter{Handler: h}
	s, err := standin.Listen(c, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s, c
}

func be(t *testing.T, variables []string, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
	for _, variable := range variables {
		name, value, _ := strings.Cut(variable, "=")
		t.Setenv(name, value)
	}
}

// places are folders of the bucket.
var places = map[string]string{
	"own group": "main/data/orders/prod/", "other group": "main/data/orders/other/", "other share": "main/data/bills/prod/", "journal": "main/meta/1/journal/",
	"canary": "main/_isthmus/", "probes": "main/_preflight/",
}

// fill stores an object in each place.
func fill(t *testing.T, url string) {
	t.Helper()
	s, err := open.Open(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	for _, place := range places {
		if err := s.PutNew(t.Context(), place+"canary", nil, 0); err != nil {
			t.Fatal(err)
		}
	}
}

func spec(role iam.Role) cloudpolicy.Spec {
	return cloudpolicy.Spec{
		Role: role, Layout: policy.Layout{Bucket: "stream", Prefix: "eu", Cluster: "main", Share: "orders", Group: "prod"},
		Project: "acme-prod", Account: account, Subscription: id, ResourceGroup: "streaming",
	}
}

func google(t *testing.T) cloud {
	t.Helper()
	g := standin.NewGoogle()
	s, asked := listen(t, g)
	g.AddBucket("stream")
	p := spec(cloudpolicy.Issuer)
	p.Member = "control@acme-prod.iam.gserviceaccount.com"
	allowed, err := cloudpolicy.NewGoogle(p)
	if err == nil {
		err = g.Allow("control", allowed)
	}
	if err != nil {
		t.Fatal(err)
	}
	url := "gs://stream/eu?" + s.Options()
	g.AllowAll("owner")
	variables, err := g.Environment(s, "owner")
	be(t, variables, err)
	fill(t, url)
	variables, err = g.Environment(s, "control")
	be(t, variables, err)
	return cloud{url, &issue.Issuer{Google: issue.Google{Client: s.Client()}}, asked, nil, s.Close}
}

func azure(t *testing.T) cloud {
	t.Helper()
	a := standin.NewAzure()
	s, asked := listen(t, a)
	a.AddContainer(account, "stream")
	p := spec(cloudpolicy.Issuer)
	p.Member = id
	allowed, err := cloudpolicy.NewAzure(p)
	if err == nil {
		err = a.Allow("control", allowed)
	}
	if err != nil {
		t.Fatal(err)
	}
	url := "azblob://stream/eu?account=" + account + "&" + s.Options()
	a.AllowAll("owner")
	variables, err := a.Environment(s, "owner")
	be(t, variables, err)
	fill(t, url)
	variables, err = a.Environment(s, "control")
	be(t, variables, err)
	return cloud{url, &issue.Issuer{}, asked, func() { a.RevokeDelegations(account) }, s.Close}
}

func (c cloud) request(role iam.Role) issue.Request {
	return issue.Request{Bucket: c.url, Cluster: "main", Share: "orders", Group: "prod", Role: string(role)}
}

func (c cloud) open(t *testing.T, token string) objstore.Store {
	t.Helper()
	spec, err := open.Parse(c.url)
	if err == nil {
		spec, err = spec.By(open.Access{Google: fixed(token), SAS: fixed(token)})
	}
	if err != nil {
		t.Fatal(err)
	}
	s, err := spec.Open(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return s
}

// parts stores an object in parts.
func parts(ctx context.Context, s objstore.Store, key string) error {
	u, err := s.Multipart(ctx, key)
	if err != nil {
		return err
	}
	if err := u.Part(ctx, [][]byte{{1}}); err != nil {
		return err
	}
	return u.Complete(ctx)
}

// TestTokensAreNarrow tries what each token allows. The issuer itself may do all of it, for one share.
func TestTokensAreNarrow(t *testing.T) {
	operations := map[string]func(context.Context, objstore.Store, string) error{
		"put": func(ctx context.Context, s objstore.Store, key string) error {
			return s.PutNew(ctx, key+rand.Text(), nil, 0)
		},
		"parts": func(ctx context.Context, s objstore.Store, key string) error { return parts(ctx, s, key+rand.Text()) },
		"get": func(ctx context.Context, s objstore.Store, key string) error {
			_, err := s.GetRange(ctx, key+"canary", 0, -1)
			return err
		},
		"list": func(ctx context.Context, s objstore.Store, key string) error {
			_, _, err := s.List(ctx, key, "", 10)
			return err
		},
		"delete": func(ctx context.Context, s objstore.Store, key string) error { return s.Delete(ctx, key+rand.Text()) }, // it isn't there
	}
	// What Azure allows in other groups is what it can't limit. The issuer's own role keeps tokens out of other shares.
	want := map[string]map[iam.Role][]string{
		"Google": {
			iam.Produce: {"put own group", "put probes", "parts own group", "parts probes"},
			iam.Fetch:   {"get canary", "get other group", "get own group"},
			iam.Jobs: {
				"delete other group", "delete own group", "delete probes", "get other group", "get own group", "get probes", "list other group", "list own group", "list probes",
				"parts other group", "parts own group", "parts probes", "put other group", "put own group", "put probes",
			},
		},
		"Azure": {
			iam.Produce: {"parts other group", "parts own group", "parts probes", "put other group", "put own group", "put probes"},
			iam.Fetch:   {"get canary", "get other group", "get own group", "get probes"},
			iam.Jobs: {
				"delete other group", "delete own group", "delete probes", "get canary", "get other group", "get own group", "get probes", "list other group", "list own group", "list probes",
				"parts other group", "parts own group", "parts probes", "put other group", "put own group", "put probes",
			},
		},
	}
	for name, start := range map[string]func(*testing.T) cloud{"Google": google, "Azure": azure} {
		t.Run(name, func(t *testing.T) {
			c := start(t)
			for role, want := range want[name] {
				token, err := c.issuer.Token(t.Context(), c.request(role), nil)
				if err != nil {
					t.Fatal(err)
				}
				s := c.open(t, token.Value)
				var got []string
				for what, do := range operations {
					for where, key := range places {
						err := do(t.Context(), s, key)
						if err != nil && !errors.Is(err, objstore.ErrDenied) {
							t.Fatalf("%s, %s %s: %v", role, what, where, err)
						}
						if !errors.Is(err, objstore.ErrDenied) {
							got = append(got, what+" "+where)
						}
					}
				}
				slices.Sort(got)
				slices.Sort(want)
				if !slices.Equal(got, want) {
					t.Errorf("a token to %s allows\n%q, want\n%q", role, got, want)
				}
			}
		})
	}
}

// TestTokensAreAskedForOnce: agents that start together get the same token, with one request to the cloud for each role.
func TestTokensAreAskedForOnce(t *testing.T) {
	for name, start := range map[string]func(*testing.T) cloud{"Google": google, "Azure": azure} {
		t.Run(name, func(t *testing.T) {
			c := start(t)
			tokens := make([]issue.Token, 20)
			var all sync.WaitGroup
			for i := range tokens {
				all.Go(func() {
					var err error
					if tokens[i], err = c.issuer.Token(t.Context(), c.request(iam.Fetch), nil); err != nil {
						t.Error(err)
					}
				})
			}
			all.Wait()
			for _, token := range tokens {
				if left := time.Until(token.Expires); token != tokens[0] || left > time.Hour || left < time.Hour/2 {
					t.Errorf("tokens of one role differ, or end after %v", left)
				}
			}
			other := c.request(iam.Fetch)
			other.Group = "analytics"
			if token, err := c.issuer.Token(t.Context(), other, nil); err != nil || token == tokens[0] {
				t.Errorf("another group gets the same token, or %v", err)
			}
			if n := c.asked.count(); n != 2 {
				t.Errorf("%d requests for two tokens", n)
			}
			c.away()
			if _, err := c.issuer.Token(t.Context(), c.request(iam.Jobs), nil); err == nil || errors.Is(err, issue.ErrImpossible) {
				t.Errorf("a cloud that doesn't answer: %v", err)
			}
		})
	}
}

// TestNoTokens: some buckets can't have narrow tokens.
func TestNoTokens(t *testing.T) {
	t.Setenv("AZURE_STORAGE_ACCOUNT", "acme")
	for _, c := range []struct {
		bucket, says string
		others       []string
	}{
		{"s3://stream", "s3://", nil},
		{"file:///stream", "file://", nil},
		{"gs://s", "gs://", nil},
		{"azblob://stream/a?account=acme", "a container of its own", []string{"gs://stream", "azblob://stream/b?account=acme"}},
		{"azblob://stream/a", "a container of its own", []string{"azblob://stream?account=acme"}},
		{"azblob://stream/a", "a container of its own", []string{"azblob://stream?account=other&endpoint=https://acme.blob.core.windows.net"}},
		{"azblob://stream/a?endpoint=https://blob.core.windows.net.example.org", "does not belong", nil},
	} {
		_, err := new(issue.Issuer).Token(t.Context(), issue.Request{Bucket: c.bucket, Cluster: "main", Share: "orders", Role: "fetch"}, c.others)
		if !errors.Is(err, issue.ErrImpossible) || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: %v", c.bucket, err)
		}
	}
}

// renewing asks the issuer for another signature when the last one was refused, as agents do.
type renewing struct {
	cloud
	role  iam.Role
	asked int
	last  string
}

func (r *renewing) Query(ctx context.Context) (string, error) {
	if r.last != "" {
		return r.last, nil
	}
	r.asked++
	t, err := new(issue.Issuer).Token(ctx, r.request(r.role), nil)
	r.last = t.Value
	return t.Value, err
}

func (r *renewing) Invalidate() { r.last = "" }

// TestRevokedSignatures: after all signatures of an account were revoked, a store continues with another one, and its requests succeed.
func TestRevokedSignatures(t *testing.T) {
	c := azure(t)
	spec, err := open.Parse(c.url)
	if err != nil {
		t.Fatal(err)
	}
	source := &renewing{cloud: c, role: iam.Jobs}
	if spec, err = spec.By(open.Access{SAS: source}); err != nil {
		t.Fatal(err)
	}
	s, err := spec.Open(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	body := [][]byte{[]byte("hello")}
	for _, key := range []string{"main/data/orders/a", "main/data/orders/b"} {
		if err := s.PutNew(t.Context(), key, body, objstore.Sum(body)); err != nil {
			t.Fatal(err)
		}
		if b, err := s.GetRange(t.Context(), key, 1, 3); err != nil || string(b) != "ell" {
			t.Errorf("%s: %q, %v", key, b, err)
		}
		c.revoke()
	}
	if source.asked != 2 {
		t.Errorf("%d signatures for one revocation", source.asked)
	}
	// The next revocation comes too soon: the service may refuse every signature.
	if err := s.PutNew(t.Context(), "main/data/orders/c", nil, 0); !errors.Is(err, objstore.ErrDenied) || source.asked != 2 {
		t.Errorf("after another revocation: %v, %d signatures", err, source.asked)
	}
	c.away()
	_, err = s.Head(t.Context(), "main/data/orders/a")
	if signature := url.QueryEscape(source.last); err == nil || strings.Contains(err.Error(), "sig=") || strings.Contains(err.Error(), signature) {
		t.Errorf("an error shows the signature, or there is none: %v", err)
	}
}

// TestNarrowOthersToken: a token that comes from elsewhere, such as that of an identity that an agent takes on, is made narrower too.
func TestNarrowOthersToken(t *testing.T) {
	g := standin.NewGoogle()
	s, _ := listen(t, g)
	g.AddBucket("stream")
	g.AllowAll("agent")
	g.Admit("t0ken", "agent")
	token, err := issue.Google{Own: fixed("t0ken"), Client: s.Client()}.Narrow(t.Context(), iam.Produce, spec(iam.Produce).Layout)
	if err != nil {
		t.Fatal(err)
	}
	c := cloud{url: "gs://stream/eu?" + s.Options()}
	if err := c.open(t, "t0ken").PutNew(t.Context(), "main/data/bills/x", nil, 0); err != nil {
		t.Errorf("with the whole token: %v", err)
	}
	if err := c.open(t, token.Value).PutNew(t.Context(), "main/data/bills/y", nil, 0); !errors.Is(err, objstore.ErrDenied) {
		t.Errorf("with the narrow token: %v", err)
	}
}
