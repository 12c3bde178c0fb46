package proxydial

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

const server = "control.example:7400"

// withProxy returns a dialer whose proxy wants a password, and counts requests. Its tunnels echo.
func withProxy(t *testing.T, password string, direct dial) (*Dialer, *atomic.Int32) {
	asked := new(atomic.Int32)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked.Add(1)
		if r.Method != http.MethodConnect || r.Host != server || r.Header.Get("Proxy-Authorization") != "Basic bWU6cmlnaHQ=" {
			w.WriteHeader(http.StatusProxyAuthRequired)
			return
		}
		conn, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			t.Error(err)
			return
		}
		defer conn.Close()
		io.WriteString(conn, "HTTP/1.1 200 Connection established\r\n\r\n")
		io.Copy(conn, conn)
	}))
	t.Cleanup(proxy.Close)
	d := New(&url.URL{Scheme: "http", User: url.UserPassword("me", password), Host: proxy.Listener.Addr().String()})
	d.direct, d.headStart = direct, time.Hour
	return d, asked
}

// dead accepts a connection, and closes it.
func dead(context.Context, string, string) (net.Conn, error) {
	near, far := net.Pipe()
	return near, far.Close()
}

func refused(context.Context, string, string) (net.Conn, error) { return nil, errors.New("refused") }

func dropped(ctx context.Context, _, _ string) (net.Conn, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

// proxied reports whether a new connection leads through the proxy.
func proxied(t *testing.T, d *Dialer) bool {
	t.Helper()
	conn, err := d.Dial(t.Context(), server)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	echo := make([]byte, 5)
	io.WriteString(conn, "hello")
	io.ReadFull(conn, echo)
	return string(echo) == "hello"
}

func TestTheProxyIsNotAskedIfTheServerAnswers(t *testing.T) {
	d, asked := withProxy(t, "right", dead)
	if proxied(t, d) || asked.Load() != 0 {
		t.Errorf("the proxy was asked %d times", asked.Load())
	}
}

func TestTheProxyComesSecond(t *testing.T) {
	d, _ := withProxy(t, "right", refused)
	if !proxied(t, d) {
		t.Error("no tunnel after a refusal")
	}
	d.direct, d.headStart = dropped, time.Millisecond
	if !proxied(t, d) {
		t.Error("no tunnel while a firewall drops packets")
	}
}

func TestTheOtherWayFollowsAFailedHandshake(t *testing.T) {
	d, _ := withProxy(t, "right", dead)
	for i, want := range []bool{false, true, false} {
		if got := proxied(t, d); got != want {
			t.Errorf("connection %d: through the proxy is %v", i, got)
		}
		d.Failed()
	}
}

func TestTheErrorNamesBothWaysAndNoPassword(t *testing.T) {
	d, _ := withProxy(t, "secret", refused)
	_, err := d.Dial(t.Context(), server)
	want := "directly: refused; through the proxy " + d.proxy.Host + " of HTTPS_PROXY: it answers 407 Proxy Authentication Required"
	if err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
	if refusal := d.Refusal(); refusal == nil || !strings.HasSuffix(want, refusal.Error()) {
		t.Errorf("the refusal is %v", refusal)
	}
	if d.direct = dead; proxied(t, d) || d.Refusal() != nil {
		t.Errorf("after a direct connection the refusal is %v", d.Refusal())
	}
}

func TestASilentProxyEndsWithTheContext(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		if conn, err := silent.Accept(); err == nil {
			defer conn.Close()
			conn.Read(make([]byte, 1))
			cancel()
			<-t.Context().Done()
		}
	}()
	d := New(&url.URL{Scheme: "http", Host: silent.Addr().String()})
	d.direct = refused
	if _, err := d.Dial(ctx, server); !errors.Is(err, context.Canceled) || !strings.Contains(err.Error(), "does not answer") {
		t.Errorf("got %v", err)
	}
}
