package wire

import (
	"context"
	"net"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// API is one request type of Kafka's protocol as this listener serves it. Every agent advertises the versions Min to
// Max, regardless of its role, and serves ServeMin to Max. Lower versions are advertised only because old clients infer
// features from them.
type API struct {
	Key      int16
	Min, Max int16
	ServeMin int16
	Handler  Handler
	// Weight is the memory that the handler may need to answer a request, as a multiple of the decoded request; 0
	// means 1. The charge for it never exceeds the one for decoding.
	Weight int
}

// Versions of the two requests that depend on an agent's role. Agents that refuse them advertise the same versions.
const (
	// ProduceMin is advertised, but not served: without it, librdkafka before 2.11 turns compression off.
	ProduceMin int16 = 0
	// ProduceServeMin is the first version with record batches.
	ProduceServeMin int16 = 3
	// ProduceMax is the version with topic ids.
	ProduceMax int16 = 13
	FetchMin   int16 = 4
	FetchMax   int16 = 17
)

// fetchWeight: a partition takes some 100 bytes in a decoded request, and some 500 while Fetch handles it.
const fetchWeight = 6

// ProduceAPI is the Produce API with handler h.
func ProduceAPI(h Handler) API {
	return API{Key: int16(kmsg.Produce), Min: ProduceMin, Max: ProduceMax, ServeMin: ProduceServeMin, Handler: h}
}

// FetchAPI is the Fetch API with handler h.
func FetchAPI(h Handler) API {
	return API{Key: int16(kmsg.Fetch), Min: FetchMin, Max: FetchMax, ServeMin: FetchMin, Handler: h, Weight: fetchWeight}
}

// Handler answers the requests of one API.
type Handler interface {
	// Serve is called for requests in the order in which they were read. It runs on the connection's reader, which
	// reads nothing meanwhile. Serve calls reply exactly once, at once or later, from any goroutine. reply doesn't block.
	// ctx ends with the connection.
	Serve(ctx context.Context, r *Request, reply func(Reply))
}

// HandlerFunc makes a function a Handler.
type HandlerFunc func(ctx context.Context, r *Request, reply func(Reply))

// Serve calls f.
func (f HandlerFunc) Serve(ctx context.Context, r *Request, reply func(Reply)) { f(ctx, r, reply) }

// Request is one decoded frame. Byte slices in Body (records, group metadata) point into the frame, which counts
// against the memory limit until the answer is written and every Hold is released. Those of a Produce request must not
// be read after that, because the memory is reused. Those of other requests stay valid as long as they are referenced.
type Request struct {
	Key           int16
	Version       int16
	CorrelationID int32
	ClientID      string
	Body          kmsg.Request // of the kmsg type for Key, with its version set
	Conn          *Conn
	Size          int // of the frame, in bytes
	Read          time.Time
	Joined        []uint32 // if a handler has made this request of several: how many topics each has

	charge *charge
}

// Hold keeps the request's bytes valid, and charged to the memory limit, until release is called, even after the
// answer. Call Hold before reply. Calling release again does nothing.
func (r *Request) Hold() (release func()) {
	if r.charge == nil {
		return func() {}
	}
	r.charge.hold()
	charged, q := r.charge, &r.Conn.queue
	q.holds.Add(1)
	return sync.OnceFunc(func() {
		charged.release()
		q.holds.Add(-1)
		q.signalFreed()
	})
}

// Forget ends the request's charge to the memory limit before its answer. Its body must not be used after that, and
// the handler limits what it keeps of it. Any goroutine may call Forget.
func (r *Request) Forget() {
	if r.charge != nil {
		r.charge.shrink(0)
	}
}

// Reply is the answer to one request.
type Reply struct {
	// Body is encoded in the version of the request.
	Body kmsg.Response
	// Gathered replaces Body. It is an encoded answer without its header, and is written without copying. It must not
	// change until Done is called.
	Gathered net.Buffers
	// Throttle means that Gathered begins with throttle_time_ms, which the listener may overwrite.
	Throttle bool
	// Withheld means that an answer to ShareFetch has no records because the request's Allowance was 0.
	Withheld bool
	// None means that the protocol has no answer to this request (acks=0).
	None bool
	// Close closes the connection after this answer and all earlier ones are written.
	Close bool
	// Awaited reports whether other requests wait for memory that the answer holds. If so, a peer that reads nothing is
	// disconnected sooner. Nil means that none ever wait.
	Awaited func() bool
	// Done is called once, after the answer is written or dropped. It may be nil.
	Done func()
}
