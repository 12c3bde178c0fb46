package remote

import (
	"bytes"
	"context"
	"crypto/sha256"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"reflect"
	"testing"

	"github.com/isthmusdata/isthmus/internal/gather"
	"github.com/isthmusdata/isthmus/internal/test/faultnet"
)

// uploads returns a function that sends a body over TLS, and a count of the writes to its connections.
func uploads(t *testing.T, serve http.HandlerFunc) (put func(body []byte) (*http.Response, error), writes *faultnet.Writes) {
	server := httptest.NewTLSServer(serve)
	t.Cleanup(server.Close)
	transport := server.Client().Transport.(*http.Transport)
	pool := connections(DefaultLimits(), transport.TLSClientConfig.RootCAs)
	t.Cleanup(pool.CloseIdleConnections)
	conn, err := pool.DialContext(t.Context(), "tcp", server.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	if conn.Close(); reflect.TypeOf(conn) != reflect.TypeOf(gather.Under(nil)) {
		t.Fatalf("the transport dials a %T, which gathers nothing", conn)
	}
	sender := &Transport{}
	sender.current.Store(pool)
	writes = new(faultnet.Writes)
	pool.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		return gather.Under(writes.Conn(conn)), err
	}
	return func(body []byte) (*http.Response, error) {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodPut, server.URL, bytes.NewReader(body))
		if err != nil {
			return nil, err
		}
		r.Header.Set("Expect", "100-continue") // as the AWS SDK does for large bodies
		return sender.RoundTrip(r)
	}, writes
}

func TestUploadsArriveWholeWithFewWrites(t *testing.T) {
	put, writes := uploads(t, func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		sum := sha256.Sum256(body)
		if _, unsent := w.Write(sum[:]); err != nil || unsent != nil {
			t.Error(err, unsent)
		}
	})
	const large = 4 << 20
	data := make([]byte, large)
	_, _ = rand.NewChaCha8([32]byte{}).Read(data) // never fails
	for _, size := range []int{1, gather.Bytes - 1, gather.Bytes, gather.Bytes + 1, 1<<20 + 7, large} {
		writes.Store(0)
		answer, err := put(data[:size])
		if err != nil {
			t.Fatal(err)
		}
		got, err := io.ReadAll(answer.Body)
		answer.Body.Close()
		if want := sha256.Sum256(data[:size]); err != nil || !bytes.Equal(got, want[:]) {
			t.Errorf("%d bytes arrive changed: %v", size, err)
		}
	}
	if records := int64(large >> 14); writes.Load() > records/4 {
		t.Errorf("%d writes for %d records", writes.Load(), records)
	}
}

// Buffers for gathering are few, so an upload that ends early must give its buffer back.
func TestRefusedUploadsKeepNoBuffer(t *testing.T) {
	put, writes := uploads(t, func(w http.ResponseWriter, r *http.Request) {
		if r.ContentLength%2 == 1 {
			w.WriteHeader(http.StatusForbidden)
		} else if _, err := io.Copy(io.Discard, r.Body); err != nil {
			t.Error(err)
		}
	})
	data := make([]byte, 1<<20)
	for range 80 {
		if answer, err := put(data[1:]); err == nil { // the server may also reset the connection
			answer.Body.Close()
		}
	}
	writes.Store(0)
	answer, err := put(data)
	if err != nil {
		t.Fatal(err)
	}
	answer.Body.Close()
	if records := int64(len(data) >> 14); writes.Load() >= records {
		t.Errorf("%d writes for %d records", writes.Load(), records)
	}
}
