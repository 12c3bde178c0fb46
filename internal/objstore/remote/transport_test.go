package remote

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"log"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/internal/gather"
	"github.com/isthmusdata/isthmus/internal/test/faultnet"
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

// TestBodiesOfEverySizeArriveOnOneConnection: records that stayed behind would hold up their request, or spoil the next one.
// Records are gathered only as long as net/http passes a body to ReadFrom with its length.
func TestBodiesOfEverySizeArriveOnOneConnection(t *testing.T) {
	var writes faultnet.Writes
	uncounted := dial
	defer func() { dial = uncounted }()
	dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		c, err := uncounted(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return writes.Conn(c), nil
	}
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		sum := crc32.NewIEEE()
		if _, err := io.Copy(sum, r.Body); err != nil {
			t.Error(err)
		}
		fmt.Fprint(w, r.RemoteAddr, " ", sum.Sum32())
	}))
	defer server.Close()
	roots := x509.NewCertPool()
	roots.AddCert(server.Certificate())
	client := http.Client{Transport: connections(Limits{Timeout: time.Minute, MaxConns: 1}, roots)}
	defer client.CloseIdleConnections()
	all := make([]byte, 1<<20+1)
	if _, err := rand.NewChaCha8([32]byte{}).Read(all); err != nil {
		t.Fatal(err)
	}
	var first string
	for _, size := range []int{1, 32 << 10, 32<<10 + 1, 64 << 10, gather.Bytes, 1 << 20, 1<<20 + 1, 1} {
		body := NewBody([][]byte{all[:size/3], all[size/3 : size]})
		request, err := http.NewRequestWithContext(t.Context(), http.MethodPut, server.URL, body)
		if err != nil {
			t.Fatal(err)
		}
		request.ContentLength = body.Size()
		writes.Store(0)
		answer, err := client.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(answer.Body)
		answer.Body.Close()
		from, _, _ := strings.Cut(string(text), " ")
		first = cmp.Or(first, from)
		if want := fmt.Sprint(first, " ", crc32.ChecksumIEEE(all[:size])); err != nil || string(text) != want {
			t.Errorf("%d bytes: the server saw %q, not %q: %v", size, text, want, err)
		}
		if n := writes.Load(); n == 0 || n > 20 {
			t.Errorf("%d bytes took %d writes", size, n)
		}
	}
}

func TestASilentServerEndsTheHandshake(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ours, theirs := net.Pipe()
		defer theirs.Close()
		err := handshake(t.Context(), tls.Client(ours, &tls.Config{ServerName: "bucket", MinVersion: tls.VersionTLS12}))
		if err == nil || !strings.Contains(err.Error(), "no answer to the TLS handshake within 5s") || errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v", err)
		}
	})
}
