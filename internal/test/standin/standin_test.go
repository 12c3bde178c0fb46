package standin_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/azurestore"
	"github.com/isthmusdata/isthmus/internal/objstore/gcsstore"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/objstore/storetest"
	"github.com/isthmusdata/isthmus/internal/test/standin"
)

const account = "acmestream"

// cloud is a stand-in, and the URL of a bucket there without its options.
type cloud struct {
	http.Handler
	add         func(bucket string)
	allowAll    func(member string)
	deny        func(member string)
	environment func(s *standin.Server, member string) ([]string, error)
	url         string
}

func clouds() map[string]cloud {
	google, azure := standin.NewGoogle(), standin.NewAzure()
	google.LimitWrites(0)
	return map[string]cloud{
		"Google": {google, google.AddBucket, google.AllowAll, google.Deny, google.Environment, "gs://%s?"},
		"Azure": {azure, func(name string) { azure.AddContainer(account, name) }, azure.AllowAll, azure.Deny, azure.Environment,
			"azblob://%s?account=" + account + "&"},
	}
}

func listen(t *testing.T, h http.Handler) *standin.Server {
	t.Helper()
	server, err := standin.Listen(h, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Close)
	return server
}

// be lets this process be a member.
func (c cloud) be(t *testing.T, s *standin.Server, member string) {
	t.Helper()
	variables, err := c.environment(s, member)
	if err != nil {
		t.Fatal(err)
	}
	for _, variable := range variables {
		name, value, _ := strings.Cut(variable, "=")
		t.Setenv(name, value)
	}
}

func (c cloud) open(t *testing.T, s *standin.Server, bucket string) objstore.Store {
	t.Helper()
	store, err := open.Open(t.Context(), fmt.Sprintf(c.url, bucket)+s.Options())
	if err != nil {
		t.Fatal(err)
	}
	return store
}

// TestStores: the stand-ins keep the promises that isthmus needs of a store.
func TestStores(t *testing.T) {
	for name, c := range clouds() {
		t.Run(name, func(t *testing.T) {
			server := listen(t, c)
			c.be(t, server, "owner")
			c.allowAll("owner")
			buckets := 0
			storetest.Run(t, func(t *testing.T) objstore.Store {
				buckets++
				bucket := fmt.Sprintf("bucket-%d", buckets)
				c.add(bucket)
				return c.open(t, server, bucket)
			})
		})
	}
}

// TestRevoke: a revoked token belongs to no member.
func TestRevoke(t *testing.T) {
	google := standin.NewGoogle()
	google.AddBucket("bucket")
	google.AllowAll("owner")
	for _, c := range []struct {
		change func()
		want   int
	}{{func() { google.Admit("t", "owner") }, http.StatusOK}, {func() { google.Revoke("t") }, http.StatusUnauthorized}} {
		c.change()
		r := httptest.NewRequest(http.MethodGet, "/storage/v1/b/bucket/o", http.NoBody)
		r.Header.Set("Authorization", "Bearer t")
		w := httptest.NewRecorder()
		if google.ServeHTTP(w, r); w.Code != c.want {
			t.Errorf("status %d, want %d", w.Code, c.want)
		}
	}
}

// TestReplace: an owner can replace an object. Checks of permissions rely on that.
func TestReplace(t *testing.T) {
	google, azure := standin.NewGoogle(), standin.NewAzure()
	google.LimitWrites(0)
	google.AddBucket("bucket")
	azure.AddContainer(account, "bucket")
	google.Admit("t", "owner")
	azure.Admit("t", "owner")
	google.AllowAll("owner")
	azure.AllowAll("owner")
	gs, az := gcsstore.Default(), azurestore.Default()
	server := listen(t, google)
	gs.Bucket, gs.Endpoint, gs.CAFile, gs.Credentials = "bucket", server.URL, server.CAFile, standin.GoogleToken("t")
	server = listen(t, azure)
	az.Container, az.Account, az.Endpoint, az.PathStyle, az.CAFile, az.Credential = "bucket", account, server.URL, true, server.CAFile, standin.AzureToken("t")
	first, err := gcsstore.New(gs)
	if err != nil {
		t.Fatal(err)
	}
	second, err := azurestore.New(az)
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range []interface {
		objstore.Store
		Replace(ctx context.Context, key string, body []byte) error
	}{first, second} {
		defer s.Close()
		for _, text := range []string{"one", "two"} {
			if err := s.Replace(t.Context(), "k", []byte(text)); err != nil {
				t.Fatal(err)
			}
			if b, err := s.GetRange(t.Context(), "k", 0, -1); err != nil || string(b) != text {
				t.Errorf("%q, %v", b, err)
			}
		}
	}
}

// TestLimitedWrites: Google carries out one write a second of each object, and refuses others whatever their conditions are.
func TestLimitedWrites(t *testing.T) {
	google := standin.NewGoogle()
	google.LimitWrites(time.Hour)
	google.AddBucket("bucket")
	google.Admit("", "anybody")
	google.AllowAll("anybody")
	s, err := open.Open(t.Context(), "gs://bucket?endpoint="+listen(t, google).Plain)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	put := func(key string) error { return s.PutNew(t.Context(), key, nil, 0) }
	if err := errors.Join(put("k"), put("other")); err != nil {
		t.Fatal(err)
	}
	for name, err := range map[string]error{"a second put": put("k"), "a deletion": s.Delete(t.Context(), "k")} {
		if !errors.Is(err, objstore.ErrThrottled) || !strings.Contains(err.Error(), "rateLimitExceeded") {
			t.Errorf("%s: %v", name, err)
		}
	}
	google.LimitWrites(0)
	if err := put("k"); !errors.Is(err, objstore.ErrExists) {
		t.Errorf("later: %v", err)
	}
	if objstore.WriteInterval(s) != time.Second {
		t.Errorf("the store says %v", objstore.WriteInterval(s))
	}
}

// TestAmbiguous: a write whose answer was lost finds its own object.
func TestAmbiguous(t *testing.T) {
	google := standin.NewGoogle()
	google.LimitWrites(0)
	google.AddBucket("bucket")
	google.Admit("", "anybody")
	google.AllowAll("anybody")
	storetest.RunAmbiguous(t, listen(t, google).Plain, func(t *testing.T, endpoint string, _ time.Duration) objstore.Store {
		t.Helper()
		s, err := open.Open(t.Context(), "gs://bucket?endpoint="+endpoint)
		if err != nil {
			t.Fatal(err)
		}
		return s
	})
}

// TestRefused: strangers, and members without permissions, get different errors.
func TestRefused(t *testing.T) {
	for name, c := range clouds() {
		t.Run(name, func(t *testing.T) {
			server := listen(t, c)
			c.add("bucket")
			c.be(t, server, "agent")
			s := c.open(t, server, "bucket")
			defer s.Close()
			if err := s.PutNew(t.Context(), "k", nil, 0); !errors.Is(err, objstore.ErrDenied) {
				t.Errorf("without permissions: %v", err)
			}
			c.allowAll("agent")
			if err := s.PutNew(t.Context(), "k", nil, 0); err != nil {
				t.Errorf("with all permissions: %v", err)
			}
			missing := c.open(t, server, "missing")
			defer missing.Close()
			if err := missing.PutNew(t.Context(), "k", nil, 0); !errors.Is(err, objstore.ErrNoBucket) {
				t.Errorf("a missing bucket: %v", err)
			}
			c.deny("agent")
			if _, err := s.Head(t.Context(), "k"); !errors.Is(err, objstore.ErrDenied) {
				t.Errorf("after its permissions were taken away: %v", err)
			}
		})
	}
}
