package remote

import (
	"context"
	"net"
	"net/http"
	"net/http/httptrace"
	"time"

	"github.com/isthmusdata/isthmus/internal/gather"
)

// dial opens a connection on which the TLS records of an upload can be gathered.
func dial(ctx context.Context, network, address string) (net.Conn, error) {
	dialer := net.Dialer{Timeout: 5 * time.Second, KeepAlive: 15 * time.Second}
	conn, err := dialer.DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return gather.Under(conn), nil
}

// gathered returns a request whose body is sent with few system calls. The transport must not wait for "100 Continue", because the
// headers are held back too.
//
// net/http calls these hooks one after another, also when it repeats the request on another connection.
func gathered(r *http.Request) *http.Request {
	if r.ContentLength < gather.Bytes {
		return r
	}
	var conn net.Conn
	var end func(error) error
	return r.WithContext(httptrace.WithClientTrace(r.Context(), &httptrace.ClientTrace{
		GotConn:      func(got httptrace.GotConnInfo) { conn = got.Conn },
		WroteHeaders: func() { end = gather.Begin(conn, r.ContentLength) },
		WroteRequest: func(wrote httptrace.WroteRequestInfo) {
			if end != nil && end(wrote.Err) != nil {
				_ = conn.Close() // that fails the request, which would otherwise wait for an answer
			}
			end = nil
		},
	}))
}
