package client

import (
	"context"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

const (
	batchInterval = 5 * time.Millisecond // minimum time between two calls of busy clients
	batchTimeout  = 5 * time.Second      // how long to wait for an answer before sending each request on its own
	batchBytes    = 256 << 10            // larger requests are sent on their own
)

// batcher collects small, frequent requests and sends them in one call, because a call costs more than most of these requests. A Kafka
// client that sends one request at a time doesn't wait unless other clients are busy.
type batcher struct {
	mu      sync.Mutex
	waiting []*batchedCall
	armed   bool      // a timer will send those that wait
	last    time.Time // when the latest call began
	size    int       // how many requests it had
	open    int       // calls without an answer
}

type batchedCall struct {
	request *controlpb.CallRequest
	answer  []byte
	done    chan struct{}
}

// call returns the answer to a request, or nil if it must be sent on its own. It also sends a request whose context has ended, because
// a Kafka client may commit and close its connection at once.
func (t *batcher) call(ctx context.Context, c *Client, r *controlpb.CallRequest) []byte {
	if len(r.GetBody()) > batchBytes/controlpb.MostCalls {
		return nil
	}
	one := &batchedCall{request: r, done: make(chan struct{})}
	t.mu.Lock()
	t.waiting = append(t.waiting, one)
	wait := batchInterval - time.Since(t.last)
	if t.size <= 1 && t.open == 0 {
		wait = 0
	}
	switch {
	case wait <= 0 && !t.armed, len(t.waiting) == controlpb.MostCalls:
		all := t.take()
		t.mu.Unlock()
		go c.callAll(all)
	case t.armed:
		t.mu.Unlock()
	default:
		t.armed = true
		t.mu.Unlock()
		time.AfterFunc(wait, func() {
			t.mu.Lock()
			t.armed = false
			all := t.take()
			t.mu.Unlock()
			c.callAll(all)
		})
	}
	select {
	case <-one.done:
		return one.answer
	case <-ctx.Done():
		return nil
	}
}

func (t *batcher) take() []*batchedCall {
	all := t.waiting
	if len(all) > 0 {
		t.waiting, t.last, t.size = nil, time.Now(), len(all)
		t.open++
	}
	return all
}

func (t *batcher) answered() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.open--
}

// callAll sends requests in one call. If the call fails, they get no answer.
func (c *Client) callAll(all []*batchedCall) {
	if len(all) == 0 { // a full call was sent before the timer
		return
	}
	request := &controlpb.CallAllRequest{Calls: make([]*controlpb.CallRequest, len(all))}
	for i, one := range all {
		request.Calls[i] = one.request
	}
	ctx, cancel := context.WithTimeout(context.Background(), batchTimeout)
	defer cancel()
	err := c.doAs(ctx, nil, "CallAll", onlyIfRefused, func(ctx context.Context, n node, trailer *metadata.MD) error {
		got, err := controlpb.NewTunnelServiceClient(n.conn).CallAll(ctx, request, grpc.Trailer(trailer))
		for i, answer := range got.GetAnswers() {
			if i < len(all) {
				all[i].answer = answer.GetBody()
			}
		}
		return err
	})
	if err != nil {
		c.log.Debug("sending requests one by one", "requests", len(all), "error", err)
	}
	c.batcher.answered()
	for _, one := range all {
		close(one.done)
	}
}
