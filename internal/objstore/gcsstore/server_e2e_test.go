//go:build e2e

package gcsstore_test

import (
	"crypto/rand"
	"errors"
	"net/url"
	"os"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/objstore/storetest"
)

// setting is a variable of scripts/clouds.sh env.
func setting(t *testing.T, name string) string {
	t.Helper()
	value := os.Getenv(name)
	if value == "" {
		t.Fatalf("%s is not set; try: scripts/clouds.sh up, then eval \"$(scripts/clouds.sh env)\"", name)
	}
	return value
}

// server opens a folder of a bucket that nobody else uses.
func server(t *testing.T, bucket string) objstore.Store {
	t.Helper()
	return serverAt(t, bucket, setting(t, "ISTHMUS_E2E_GCS"))
}

func serverAt(t *testing.T, bucket, endpoint string) objstore.Store {
	t.Helper()
	s, err := open.Open(t.Context(), "gs://"+bucket+"/"+rand.Text()+"?endpoint="+url.QueryEscape(endpoint))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestServer(t *testing.T) {
	bucket := setting(t, "ISTHMUS_E2E_CLOUD_BUCKET")
	storetest.Run(t, func(t *testing.T) objstore.Store { return server(t, bucket) })
}

// TestAmbiguous: a write whose answer was lost is not mistaken for another writer's.
func TestAmbiguous(t *testing.T) {
	bucket := setting(t, "ISTHMUS_E2E_CLOUD_BUCKET")
	storetest.RunAmbiguous(t, setting(t, "ISTHMUS_E2E_GCS"), func(t *testing.T, endpoint string, _ time.Duration) objstore.Store {
		return serverAt(t, bucket, endpoint)
	})
}

// TestServerRefuses: errors of a real server get the right class.
func TestServerRefuses(t *testing.T) {
	bucket := setting(t, "ISTHMUS_E2E_CLOUD_BUCKET")
	good, missing := server(t, bucket), server(t, bucket+"-missing")
	body := [][]byte{[]byte("hello")}
	_, _, listErr := missing.List(t.Context(), "", "", 10)
	for name, c := range map[string]struct{ err, want error }{
		"wrong checksum":       {good.PutNew(t.Context(), "k", body, objstore.Sum(body)+1), objstore.ErrInvalid},
		"missing bucket, put":  {missing.PutNew(t.Context(), "k", nil, 0), objstore.ErrNoBucket},
		"missing bucket, list": {listErr, objstore.ErrNoBucket},
	} {
		if !errors.Is(c.err, c.want) {
			t.Errorf("%s: got %v, want %v", name, c.err, c.want)
		}
	}
	if _, err := good.Head(t.Context(), "k"); !errors.Is(err, objstore.ErrNotFound) {
		t.Errorf("an object with a wrong checksum: %v", err)
	}
}
