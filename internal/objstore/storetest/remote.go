package storetest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
)

// Opener opens a store at a server. Zero means no limit of the time for a request.
type Opener func(t *testing.T, endpoint string, timeout time.Duration) objstore.Store

// RunRemote tests how an HTTP-based store handles faults of the server or the network. The tests need no real server, because the
// faults look the same for all services.
func RunRemote(t *testing.T, open Opener) {
	for name, run := range map[string]func(*testing.T, Opener){
		"throttled": throttled, "broken reads": brokenReads, "lost answer": lostAnswer, "cancelled": cancelledWhileSent,
		"slow": slow, "no server": noServer, "early answer": earlyAnswer, "wrong clock": wrongClock, "proxy": proxy,
	} {
		t.Run(name, func(t *testing.T) { run(t, open) })
	}
}

// serve starts a server. Its errors are what a test looks for at the client.
func serve(t *testing.T, handler http.HandlerFunc) string {
	t.Helper()
	server := httptest.NewUnstartedServer(handler)
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.Start()
	t.Cleanup(server.Close)
	return server.URL
}

func mustBe(t *testing.T, what string, err, class error) {
	t.Helper()
	if !errors.Is(err, class) || objstore.Class(err) != objstore.Class(class) {
		t.Errorf("%s: got error %v, want only %v", what, err, class)
	}
}

func putHello(ctx context.Context, s objstore.Store) error {
	body := [][]byte{[]byte("he"), []byte("llo")}
	return s.PutNew(ctx, "k", body, objstore.Sum(body))
}

// wrongClock: a denial names the clock if the answer's date is far from ours, and only then.
func wrongClock(t *testing.T, open Opener) {
	for ahead, want := range map[time.Duration]string{2 * time.Hour: "2h00m behind", -90 * time.Minute: "1h30m ahead of", 0: ""} {
		s := open(t, serve(t, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Date", time.Now().Add(ahead).UTC().Format(http.TimeFormat))
			w.WriteHeader(http.StatusForbidden)
		}), time.Minute)
		_, head := s.Head(t.Context(), "k")
		for _, err := range []error{head, putHello(t.Context(), s)} {
			mustBe(t, "denied", err, objstore.ErrDenied)
			if text := fmt.Sprint(err); !strings.Contains(text, want) || strings.Contains(text, "clock") != (want != "") {
				t.Errorf("the server's clock is %s ahead: %v", ahead, err)
			}
		}
	}
}

// proxy: a proxy that has lost its server, or refuses a request, says nothing about the object.
func proxy(t *testing.T, open Opener) {
	for _, page := range []string{"", "404 page not found", "Not Found", "<html><body>Sorry</body></html>", `{"message":"no route"}`} {
		var status atomic.Int64
		s := open(t, serve(t, func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(int(status.Load()))
			_, _ = io.WriteString(w, page)
		}), time.Minute)
		status.Store(http.StatusNotFound)
		_, get := s.GetRange(t.Context(), "k", 0, 5)
		_, head := s.Head(t.Context(), "k")
		for call, err := range map[string]error{"get": get, "head": head, "delete": s.Delete(t.Context(), "k")} {
			if err == nil || errors.Is(err, objstore.ErrNotFound) {
				t.Errorf("%s with status 404 and %q: got error %v", call, page, err)
			}
		}
		status.Store(http.StatusForbidden)
		if _, err := s.GetRange(t.Context(), "k", 0, 5); !objstore.Explained(err) {
			t.Errorf("status 403 with %q may count as a missing object: %v", page, err)
		}
	}
}

// throttled: the caller slows down, so the store must not send a request again.
func throttled(t *testing.T, open Opener) {
	for _, status := range []int{http.StatusTooManyRequests, http.StatusServiceUnavailable} {
		var requests atomic.Int64
		s := open(t, serve(t, func(w http.ResponseWriter, r *http.Request) {
			_, _ = io.Copy(io.Discard, r.Body)
			requests.Add(1)
			w.WriteHeader(status)
		}), 0)
		calls := map[string]func() error{
			"get":  func() error { _, err := s.GetRange(t.Context(), "k", 0, 5); return err },
			"head": func() error { _, err := s.Head(t.Context(), "k"); return err },
			"list": func() error { _, _, err := s.List(t.Context(), "", "", 5); return err },
		}
		if status == http.StatusTooManyRequests {
			calls["put"] = func() error { return putHello(t.Context(), s) }
			calls["delete"] = func() error { return s.Delete(t.Context(), "k") }
		}
		for name, call := range calls {
			requests.Store(0)
			mustBe(t, name+" with status "+strconv.Itoa(status), call(), objstore.ErrThrottled)
			if requests.Load() != 1 {
				t.Errorf("%s: %d requests", name, requests.Load())
			}
		}
	}
}

// brokenReads: a truncated response is read again, and never returned in part.
func brokenReads(t *testing.T, open Opener) {
	var broken atomic.Int64 // the number of responses to truncate
	s := open(t, serve(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Length", "5")
		w.Header().Set("Content-Range", "bytes 0-4/5")
		w.WriteHeader(http.StatusPartialContent)
		if broken.Add(-1) >= 0 {
			_, _ = io.WriteString(w, "he")
			return
		}
		_, _ = io.WriteString(w, "hello")
	}), 0)
	broken.Store(2)
	ctx := objstore.CountRepeats(t.Context())
	if b, err := s.GetRange(ctx, "k", 0, 5); err != nil || string(b) != "hello" || objstore.Repeats(ctx) != 2 {
		t.Errorf("got %q, %v, after %d repeats", b, err, objstore.Repeats(ctx))
	}
	broken.Store(1000)
	b, err := s.GetRange(t.Context(), "k", 0, 5)
	mustBe(t, "a response that always breaks off", err, objstore.ErrUnavailable)
	if b != nil {
		t.Errorf("%d bytes together with the error", len(b))
	}
}

// lostAnswer: a put without an answer may have been carried out. Only the caller may repeat it.
func lostAnswer(t *testing.T, open Opener) {
	var requests atomic.Int64
	s := open(t, serve(t, func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		requests.Add(1)
		panic(http.ErrAbortHandler) // closes the connection
	}), 0)
	mustBe(t, "put", putHello(t.Context(), s), objstore.ErrUnknownOutcome)
	if requests.Load() != 1 {
		t.Errorf("a put made %d requests", requests.Load())
	}
	_, err := s.GetRange(t.Context(), "k", 0, 5)
	mustBe(t, "get", err, objstore.ErrUnavailable)
}

// cancelledWhileSent: a request ends with its context, though the server doesn't answer.
func cancelledWhileSent(t *testing.T, open Opener) {
	arrived, end := make(chan struct{}, 1), make(chan struct{})
	s := open(t, serve(t, func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		arrived <- struct{}{}
		<-end
	}), 0)
	defer close(end)
	for name, call := range map[string]func(context.Context) error{
		"put": func(ctx context.Context) error { return putHello(ctx, s) },
		"get": func(ctx context.Context) error { _, err := s.GetRange(ctx, "k", 0, 5); return err },
	} {
		ctx, cancel := context.WithCancel(t.Context())
		go func() { <-arrived; cancel() }()
		if err := call(ctx); !errors.Is(err, context.Canceled) || errors.Is(err, objstore.ErrUnknownOutcome) != (name == "put") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// slow: the time for a request includes the body of its response.
func slow(t *testing.T, open Opener) {
	end := make(chan struct{})
	s := open(t, serve(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Length", "5")
		w.Header().Set("Content-Range", "bytes 0-4/5")
		w.WriteHeader(http.StatusPartialContent)
		_, _ = io.WriteString(w, "he")
		_ = http.NewResponseController(w).Flush()
		<-end
	}), 200*time.Millisecond)
	defer close(end)
	_, err := s.GetRange(t.Context(), "k", 0, 5)
	mustBe(t, "get", err, objstore.ErrUnavailable)
	if err == nil || !strings.Contains(err.Error(), "no answer in time") || errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v, which must not look like the caller's deadline", err)
	}
}

// noServer: what was never sent was not carried out.
func noServer(t *testing.T, open Opener) {
	server := httptest.NewServer(http.NotFoundHandler())
	server.Close()
	err := putHello(t.Context(), open(t, server.URL, 0))
	mustBe(t, "put", err, objstore.ErrUnavailable)
	if err == nil || !strings.Contains(err.Error(), "try:") {
		t.Errorf("%v has no advice", err)
	}
}

// earlyAnswer: once a put has returned, its slices are the caller's, even if the server has answered before it has read them. Under the
// race detector, a read after the return also fails the test.
func earlyAnswer(t *testing.T, open Opener) {
	const size, slices = 1 << 20, 12 // more than sockets hold
	overwritten, seen := make(chan struct{}), make(chan bool, 1)
	s := open(t, serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodHead || r.Method == http.MethodGet { // whether there really is an object
			return
		}
		first := make([]byte, size/2)
		_, _ = io.ReadFull(r.Body, first)
		answer := http.NewResponseController(w)
		_ = answer.EnableFullDuplex()
		w.Header().Set("Content-Length", "0") // the response is complete while the handler still runs
		w.WriteHeader(http.StatusPreconditionFailed)
		_ = answer.Flush()
		<-overwritten
		rest, _ := io.ReadAll(r.Body) // breaks off
		seen <- bytes.IndexByte(first, 0xdb) >= 0 || bytes.IndexByte(rest, 0xdb) >= 0
	}), 0)
	body := make([][]byte, slices)
	for i := range body {
		body[i] = bytes.Repeat([]byte{'a'}, size)
	}
	err := s.PutNew(t.Context(), "k", body, objstore.Sum(body))
	other := bytes.Repeat([]byte{0xdb}, size)
	for _, b := range body {
		copy(b, other)
	}
	close(overwritten)
	if err == nil {
		t.Error("a put that was not carried out reported success")
	}
	if <-seen {
		t.Error("the server got bytes that were written into the body after the put had returned")
	}
}

// RunAmbiguous tests a real server behind a network that loses answers. A put that was carried out finds its own object when it is
// repeated.
func RunAmbiguous(t *testing.T, server string, open Opener) {
	to, err := url.Parse(server)
	if err != nil {
		t.Fatal(err)
	}
	var lose atomic.Bool
	proxy := httputil.NewSingleHostReverseProxy(to)
	proxy.ModifyResponse = func(r *http.Response) error {
		if r.Request.Method != http.MethodGet && r.Request.Method != http.MethodHead && lose.CompareAndSwap(true, false) {
			panic(http.ErrAbortHandler)
		}
		return nil
	}
	s := open(t, serve(t, proxy.ServeHTTP), 0)
	lose.Store(true)
	mustBe(t, "put with a lost answer", putHello(t.Context(), s), objstore.ErrUnknownOutcome)
	mustBe(t, "the same again", putHello(t.Context(), s), objstore.ErrExists)
	if b, err := s.GetRange(t.Context(), "k", 0, -1); err != nil || string(b) != "hello" {
		t.Errorf("got %q, %v", b, err)
	}

	u, err := s.Multipart(t.Context(), "parts")
	if err == nil {
		err = u.Part(t.Context(), [][]byte{[]byte("hello")})
	}
	if err != nil {
		t.Fatal(err)
	}
	lose.Store(true)
	for err = u.Complete(t.Context()); errors.Is(err, objstore.ErrUnknownOutcome); {
		err = u.Complete(t.Context())
	}
	if err != nil && !errors.Is(err, objstore.ErrExists) {
		t.Errorf("complete with a lost answer: %v", err)
	}
	if b, err := s.GetRange(t.Context(), "parts", 0, -1); err != nil || string(b) != "hello" {
		t.Errorf("got %q, %v", b, err)
	}
}
