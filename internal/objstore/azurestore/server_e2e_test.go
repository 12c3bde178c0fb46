//go:build e2e

package azurestore_test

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

// server opens a folder of a container that nobody else uses.
func server(t *testing.T, name string) objstore.Store {
	t.Helper()
	return serverAt(t, name, setting(t, "ISTHMUS_E2E_AZURE"))
}

func serverAt(t *testing.T, name, endpoint string) objstore.Store {
	t.Helper()
	s, err := open.Open(t.Context(), "azblob://"+name+"/"+rand.Text()+"?endpoint="+url.QueryEscape(endpoint))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestServer(t *testing.T) {
	name := setting(t, "ISTHMUS_E2E_CLOUD_BUCKET")
	storetest.Run(t, func(t *testing.T) objstore.Store { return server(t, name) })
}

// TestAmbiguous: a write whose answer was lost is not mistaken for another writer's.
func TestAmbiguous(t *testing.T) {
	name := setting(t, "ISTHMUS_E2E_CLOUD_BUCKET")
	storetest.RunAmbiguous(t, setting(t, "ISTHMUS_E2E_AZURE"), func(t *testing.T, endpoint string, _ time.Duration) objstore.Store {
		return serverAt(t, name, endpoint)
	})
}

// TestServerRefuses: errors of a real server get the right class.
func TestServerRefuses(t *testing.T) {
	name := setting(t, "ISTHMUS_E2E_CLOUD_BUCKET")
	good, missing := server(t, name), server(t, "missing")
	body := [][]byte{[]byte("hello")}
	_, _, listErr := missing.List(t.Context(), "", "", 10)
	_, getErr := missing.GetRange(t.Context(), "k", 0, 1)
	_, headErr := missing.Head(t.Context(), "k")
	wrong := good.PutNew(t.Context(), "k", body, objstore.Sum(body)+1)
	t.Setenv("AZURE_STORAGE_KEY", "d3Jvbmc=")
	for about, c := range map[string]struct{ err, want error }{
		"wrong checksum":          {wrong, objstore.ErrInvalid},
		"wrong key":               {server(t, name).PutNew(t.Context(), "k", nil, 0), objstore.ErrDenied},
		"missing container, put":  {missing.PutNew(t.Context(), "k", nil, 0), objstore.ErrNoBucket},
		"missing container, list": {listErr, objstore.ErrNoBucket},
		"missing container, get":  {getErr, objstore.ErrNoBucket},
		"missing container, head": {headErr, objstore.ErrNoBucket},
	} {
		if !errors.Is(c.err, c.want) {
			t.Errorf("%s: got %v, want %v", about, c.err, c.want)
		}
	}
}
