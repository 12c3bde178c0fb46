package client

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/dedup"
)

// changes gives the calls that change something their IDs. See package dedup.
type changes struct {
	timeout time.Duration // for a call without a deadline
	began   time.Time     // when the clock of ids was 0

	mu  sync.Mutex
	ids *dedup.Caller
}

func newChanges(timeout time.Duration) *changes {
	return &changes{timeout: timeout, began: time.Now(), ids: dedup.NewCaller(rand.Uint64())}
}

// change is a call that changes something. A nil change is a call that changes nothing.
type change struct {
	of    *changes
	until time.Duration
	id    dedup.ID
}

// begin starts a call that ends with ctx. The caller must call end.
func (c *changes) begin(ctx context.Context) *change {
	now := time.Since(c.began)
	x := &change{of: c, until: now + c.timeout}
	if deadline, ok := ctx.Deadline(); ok {
		x.until = deadline.Sub(c.began)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	x.id = c.ids.Begin(now, x.until)
	return x
}

func (x *change) end() {
	if x == nil {
		return
	}
	x.of.mu.Lock()
	defer x.of.mu.Unlock()
	x.of.ids.End(x.id.Slot)
}

// renew gives the call another ID.
func (x *change) renew() {
	x.of.mu.Lock()
	defer x.of.mu.Unlock()
	x.id = x.of.ids.Renew(x.id.Slot, time.Since(x.of.began), x.until)
}

// outdated reports whether the client has heard from the leader of another term, which would refuse the ID.
func (x *change) outdated() bool {
	x.of.mu.Lock()
	defer x.of.mu.Unlock()
	return x.id.Term != x.of.ids.Term()
}

// message returns the ID for a request.
func (x *change) message() *controlpb.CallId {
	return &controlpb.CallId{Caller: x.id.Caller, Slot: x.id.Slot, Number: x.id.Number, Term: x.id.Term, UntilMs: x.id.Until.Milliseconds()}
}

// mark adds the ID to the calls of ctx.
func (x *change) mark(ctx context.Context) context.Context {
	if x == nil {
		return ctx
	}
	if x.outdated() {
		x.renew()
	}
	id, err := proto.Marshal(x.message())
	if err != nil {
		return ctx // cannot happen: the message has only numbers
	}
	return metadata.AppendToOutgoingContext(ctx, controlpb.CallHeader, string(id))
}

// hear records the leader's clock reading from the trailer of an answer.
func (c *changes) hear(sent time.Time, trailer metadata.MD) {
	values := trailer.Get(controlpb.MomentTrailer)
	if len(values) == 0 {
		return
	}
	m := &controlpb.Moment{}
	if proto.Unmarshal([]byte(values[0]), m) != nil || m.GetTerm() == 0 {
		return // the leader will refuse the next call and send another reading
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ids.Hear(sent.Sub(c.began), time.Since(c.began), dedup.Moment{Term: m.GetTerm(), At: time.Duration(m.GetAtMs()) * time.Millisecond})
}
