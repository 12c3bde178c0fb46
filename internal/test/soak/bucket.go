package soak

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/internal/test/faultnet"
)

// bucketFaults describes the current faults on the path to the bucket. Fractions are of all requests, from 0 to 1.
type bucketFaults struct {
	cut    []string // processes that cannot reach it
	next   string   // a group: the first of its agents that sends a request joins cut
	silent bool     // their requests vanish; otherwise their connections are reset
	busy   float64  // answered 503 SlowDown, without being carried out
	lost   float64  // carried out, but the response is lost: the connection breaks, at once or after a while
	broken float64  // cut off in the middle of the request or the response
	slow   string   // a process whose uploads take slowUpload longer
	rate   int64    // bytes per second for all bodies together; 0 means no limit
}

// lateBreak is how long half of the lost responses keep the client waiting. It exceeds an agent's upload timeout.
const lateBreak = 6 * time.Second

// bucketProxy sits in front of the S3 server. It tells processes apart by the variable AWS_EXECUTION_ENV, which the SDK includes in
// its User-Agent, and changes nothing that is signed.
type bucketProxy struct {
	upstream  *url.URL
	transport *http.Transport
	server    *http.Server
	listener  net.Listener

	mu      sync.Mutex
	rng     *rand.Rand
	now     bucketFaults
	changed chan struct{} // closed at the next change
	free    time.Time     // when the bytes admitted so far will have passed, if there is a rate
	counts  map[string]int64
}

func startBucketProxy(address, endpoint string, rng *rand.Rand) (*bucketProxy, error) {
	upstream, err := url.Parse(endpoint)
	if err != nil {
		return nil, fmt.Errorf("address of the S3 server: %w", err)
	}
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, fmt.Errorf("listen for the bucket's proxy: %w", err)
	}
	b := &bucketProxy{
		upstream: upstream, listener: listener, rng: rng, changed: make(chan struct{}), counts: map[string]int64{},
		transport: &http.Transport{DisableCompression: true, MaxIdleConnsPerHost: 64, IdleConnTimeout: 20 * time.Second},
	}
	b.server = &http.Server{Handler: b}
	go b.server.Serve(listener) //nolint:errcheck // it ends when close ends it
	return b, nil
}

func (b *bucketProxy) close() {
	b.set(bucketFaults{})
	_ = b.server.Close() // the listeners and connections are no longer needed
	b.transport.CloseIdleConnections()
}

// set changes the faults.
func (b *bucketProxy) set(w bucketFaults) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.now, b.free = w, time.Time{}
	close(b.changed)
	b.changed = make(chan struct{})
}

// cutOff returns the processes that cannot reach the bucket now.
func (b *bucketProxy) cutOff() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.now.cut)
}

// seen returns how often each fault was applied to a request.
func (b *bucketProxy) seen() map[string]int64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return maps.Clone(b.counts)
}

// Possible outcomes of a request.
const (
	carried     = "carried out"
	cut         = "cut off"
	throttled   = "answered 503"
	answerLost  = "answer lost"
	requestTorn = "request torn"
	answerTorn  = "answer torn"
)

// fate picks the outcome of a process's request at random.
func (b *bucketProxy) fate(who string) (what string, late bool, now bucketFaults, changed <-chan struct{}) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.now.next != "" && strings.HasPrefix(who, b.now.next+"-") {
		b.now.cut, b.now.next = append(b.now.cut, who), ""
	}
	what = carried
	if slices.Contains(b.now.cut, who) {
		what = cut
	}
	draw := b.rng.Float64()
	for _, f := range []struct {
		what  string
		share float64
	}{{throttled, b.now.busy}, {answerLost, b.now.lost}, {requestTorn, b.now.broken / 2}, {answerTorn, b.now.broken / 2}} {
		if what == carried && draw < f.share {
			what = f.what
		}
		draw -= f.share
	}
	b.counts[what]++
	return what, b.rng.IntN(2) == 0, b.now, b.changed
}

var executionEnv = regexp.MustCompile(`exec-env/(\S+)`)

// slowDown is S3's throttling response.
const slowDown = `<?xml version="1.0" encoding="UTF-8"?>
<Error><Code>SlowDown</Code><Message>Please reduce your request rate.</Message></Error>`

// ServeHTTP implements http.Handler.
func (b *bucketProxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var who string
	if found := executionEnv.FindStringSubmatch(r.UserAgent()); found != nil {
		who = found[1]
	}
	what, late, now, changed := b.fate(who)
	if what == cut {
		if now.silent {
			select {
			case <-changed:
			case <-r.Context().Done():
			}
		}
		resetConn(w)
		return
	}
	body, err := io.ReadAll(b.slowed(r.Context(), r.Body))
	if err != nil {
		resetConn(w) // the client has gone
		return
	}
	if strings.HasPrefix(who, faraway+"-") {
		pause(r.Context(), farRoundTrip)
	}
	if who != "" && who == now.slow && r.Method == http.MethodPut {
		pause(r.Context(), slowUpload)
	}
	if what == throttled {
		w.Header().Set("Content-Type", "application/xml")
		w.WriteHeader(http.StatusServiceUnavailable)
		io.WriteString(w, slowDown) //nolint:errcheck // a client that has gone reads no answer
		return
	}
	b.forward(w, r, body, what, late)
}

// forward sends the request to the S3 server and returns its response, subject to the request's fault.
func (b *bucketProxy) forward(w http.ResponseWriter, r *http.Request, body []byte, what string, late bool) {
	out := r.Clone(r.Context())
	if what == answerLost { // it is carried out even if the client goes away
		out = r.Clone(context.WithoutCancel(r.Context()))
	}
	out.URL.Scheme, out.URL.Host, out.RequestURI = b.upstream.Scheme, b.upstream.Host, ""
	out.Body, out.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	if what == requestTorn {
		out.Body = io.NopCloser(io.MultiReader(bytes.NewReader(body[:len(body)/2]), torn{}))
		if len(body) == 0 { // nothing to cut, so the request never arrives
			resetConn(w)
			return
		}
	}
	response, err := b.transport.RoundTrip(out)
	if err != nil {
		resetConn(w)
		return
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	if err != nil || what == requestTorn {
		resetConn(w)
		return
	}
	if what == answerLost {
		if late {
			pause(r.Context(), lateBreak)
		}
		resetConn(w)
		return
	}
	for name, values := range response.Header {
		if name != "Connection" && name != "Keep-Alive" {
			w.Header()[name] = values
		}
	}
	if r.Method != http.MethodHead {
		w.Header().Set("Content-Length", strconv.Itoa(len(answer)))
	}
	w.WriteHeader(response.StatusCode)
	if what == answerTorn {
		w.Write(answer[:len(answer)/2]) //nolint:errcheck // it is hung up upon anyway
		resetConn(w)
		return
	}
	io.Copy(w, b.slowed(r.Context(), bytes.NewReader(answer))) //nolint:errcheck // a client that has gone reads no answer
}

// torn is the end of a request that was cut off.
type torn struct{}

func (torn) Read([]byte) (int, error) { return 0, errors.New("torn") }

// resetConn resets the client's connection.
func resetConn(w http.ResponseWriter) {
	conn, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		panic(http.ErrAbortHandler) // the server closes it
	}
	faultnet.Reset(conn)
}

// slowed reads no faster than the current rate limit, which all requests share.
func (b *bucketProxy) slowed(ctx context.Context, r io.Reader) io.Reader {
	return readerFunc(func(p []byte) (int, error) {
		b.mu.Lock()
		rate := b.now.rate
		b.mu.Unlock()
		if rate == 0 {
			return r.Read(p)
		}
		n, err := r.Read(p[:min(len(p), 8<<10)])
		b.mu.Lock()
		if now := time.Now(); b.free.Before(now) {
			b.free = now
		}
		b.free = b.free.Add(time.Duration(n) * time.Second / time.Duration(rate))
		wait := time.Until(b.free)
		b.mu.Unlock()
		pause(ctx, min(wait, time.Minute))
		return n, err
	})
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }
