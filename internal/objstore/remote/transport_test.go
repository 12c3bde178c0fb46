package remote

import (
	"encoding/pem"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/test/testca"
)

func TestAuthoritiesAreReadAgain(t *testing.T) {
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	right, wrong := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), testca.MustSign(t, nil, testca.Authority("other")).PEM()
	file := filepath.Join(t.TempDir(), "ca.pem")
	write := func(text []byte) {
		if err := os.WriteFile(file, text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(wrong)
	transport, err := NewTransport(DefaultLimits(), file)
	if err != nil {
		t.Fatal(err)
	}
	defer transport.CloseIdleConnections()
	getWith := func(text []byte) error {
		write(text)
		transport.looked = time.Time{} // time has passed
		answer, err := NewClient(transport).Head(server.URL)
		if err == nil {
			answer.Body.Close()
		}
		return err
	}
	if err := getWith(nil); !IsTrust(err) || !strings.Contains(err.Error(), "holds no certificate") {
		t.Errorf("with the wrong authority and an empty file: %v", err)
	}
	if err := getWith(right); err != nil {
		t.Errorf("with the new authority: %v", err)
	}
	if err := getWith(nil); err != nil {
		t.Errorf("while the file is empty: %v", err)
	}
	if err := getWith(wrong); !IsTrust(err) {
		t.Errorf("after the authority was removed: %v", err)
	}
}

func TestARefusingProxyIsNamed(t *testing.T) {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) }))
	defer proxy.Close()
	transport, host := connections(DefaultLimits(), nil), proxy.Listener.Addr().String()
	transport.Proxy = http.ProxyURL(&url.URL{Scheme: "http", Host: host})
	_, err := (&http.Client{Transport: transport}).Head("https://bucket.example")
	if want := "the proxy " + host + " of HTTPS_PROXY answers 403 Forbidden for bucket.example:443"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %s", err, want)
	}
}
