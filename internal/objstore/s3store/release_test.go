package s3store

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"testing"

	"github.com/isthmusdata/isthmus/internal/objstore"
)

// After a put returns, the caller reuses its slices. So nothing may read them, even if the server answered before it read the body, or
// the caller cancelled the request. The race detector also reports such a read.
func TestPutReleasesItsBody(t *testing.T) {
	const size, slices = 1 << 20, 12 // more than sockets hold
	for name, overTLS := range map[string]bool{"plain": false, "TLS": true} {
		for _, how := range []string{"answered early", "cancelled"} {
			t.Run(name+" "+how, func(t *testing.T) {
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				overwritten := make(chan struct{})
				seen := make(chan bool, 1)
				s := serve(t, overTLS, func(w http.ResponseWriter, r *http.Request) {
					first := make([]byte, size/2)
					_, _ = io.ReadFull(r.Body, first)
					if how == "cancelled" {
						cancel()
					} else {
						answer := http.NewResponseController(w)
						_ = answer.EnableFullDuplex()         // HTTP/2 always is
						w.Header().Set("Content-Length", "0") // the response is complete while the handler still runs
						w.WriteHeader(http.StatusPreconditionFailed)
						_ = answer.Flush()
					}
					<-overwritten
					rest, _ := io.ReadAll(r.Body) // breaks off
					seen <- bytes.IndexByte(first, 0xdb) >= 0 || bytes.IndexByte(rest, 0xdb) >= 0
				})
				body := make([][]byte, slices)
				for i := range body {
					body[i] = bytes.Repeat([]byte{'a'}, size)
				}
				err := s.PutNew(ctx, "k", body, objstore.Sum(body))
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
			})
		}
	}
}
