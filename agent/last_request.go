package agent

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/isthmusdata/isthmus/internal/wire"
)

// lastRequest is when a client sent the last request of a kind.
type lastRequest struct{ at atomic.Int64 } // Unix nanoseconds

// watch returns an API that records the time of its requests.
func (l *lastRequest) watch(api wire.API) wire.API {
	inner := api.Handler
	api.Handler = wire.HandlerFunc(func(ctx context.Context, r *wire.Request, reply func(wire.Reply)) {
		l.at.Store(time.Now().UnixNano())
		inner.Serve(ctx, r, reply)
	})
	return api
}

// within reports whether the last request arrived within the last d.
func (l *lastRequest) within(d time.Duration) bool { return time.Since(time.Unix(0, l.at.Load())) < d }
