package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

const offsetCommit = 8

// counter answers each request with its body, and counts the calls.
type counter struct {
	controlpb.UnimplementedTunnelServiceServer
	single, batched atomic.Int32
	refuse          func(body []byte) bool // in CallAll
	fails           bool                   // CallAll
	silent          chan struct{}          // CallAll answers once this is closed; nil: at once
}

func (c *counter) Call(_ context.Context, r *controlpb.CallRequest) (*controlpb.CallResponse, error) {
	c.single.Add(1)
	return &controlpb.CallResponse{Body: r.GetBody()}, nil
}

func (c *counter) CallAll(_ context.Context, r *controlpb.CallAllRequest) (*controlpb.CallAllResponse, error) {
	c.batched.Add(1)
	if c.silent != nil {
		<-c.silent
	}
	if c.fails {
		return nil, errors.New("this node is in a bad way")
	}
	all := &controlpb.CallAllResponse{}
	for _, one := range r.GetCalls() {
		answer := &controlpb.CallResponse{Body: one.GetBody()}
		if c.refuse != nil && c.refuse(one.GetBody()) {
			answer.Body = nil
		}
		all.Answers = append(all.Answers, answer)
	}
	return all, nil
}

// send sends requests at the same time, and checks that each gets its own answer.
func send(t *testing.T, cl *Client, key int16, count int) {
	t.Helper()
	var all sync.WaitGroup
	for i := range count {
		all.Go(func() {
			body := fmt.Appendf(nil, "request %d", i)
			if got, err := cl.Call(t.Context(), TunnelCall{Key: key, Body: body}); err != nil || !bytes.Equal(got, body) {
				t.Errorf("%s is answered %q, %v", body, got, err)
			}
		})
	}
	all.Wait()
}

// TestFrequentRequestsShareCalls: each request gets its own answer. Those that get none in a shared call are sent by themselves.
func TestFrequentRequestsShareCalls(t *testing.T) {
	for name, c := range map[string]struct {
		server *counter
		key    int16
		single int32
		shared bool
	}{
		"offset commits":       {&counter{}, offsetCommit, 0, true},
		"some without answers": {&counter{refuse: func(b []byte) bool { return bytes.HasSuffix(b, []byte("7")) }}, offsetCommit, 20, true},
		"no shared call works": {&counter{fails: true}, offsetCommit, 200, true},
		"may run only once":    {&counter{}, endTxn, 200, false},
		"others":               {&counter{}, offsetFetch, 200, false},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				send(t, serve(t, &script{tunnel: c.server}), c.key, 200)
				single, batched := c.server.single.Load(), c.server.batched.Load()
				if single != c.single || batched > 0 != c.shared || batched > 100 {
					t.Errorf("%d single calls, want %d; %d shared ones", single, c.single, batched)
				}
			})
		})
	}
}

// TestARequestWaitsForItsCallerOnly: a caller that gives up doesn't wait for a shared call.
func TestARequestWaitsForItsCallerOnly(t *testing.T) {
	silent := make(chan struct{})
	defer close(silent)
	cl := serve(t, &script{tunnel: &counter{silent: silent}})
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := cl.Call(ctx, TunnelCall{Key: offsetCommit, Body: []byte("x")}); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

// TestASingleClientDoesNotWait: requests that follow each other, as those of a consumer that commits after each record, aren't held up.
func TestASingleClientDoesNotWait(t *testing.T) {
	cl := serve(t, &script{tunnel: &counter{}})
	for range 20 {
		send(t, cl, offsetCommit, 1)
		cl.batcher.mu.Lock()
		armed := cl.batcher.armed
		cl.batcher.mu.Unlock()
		if armed {
			t.Fatal("a request had to wait for others")
		}
	}
}

// TestALastCommitIsSentOnce: its Kafka client has closed the connection without waiting for the answer.
func TestALastCommitIsSentOnce(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		server := &counter{}
		cl := serve(t, &script{tunnel: server})
		send(t, cl, offsetCommit, 1)
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		_, err := cl.Call(ctx, TunnelCall{Key: offsetCommit, Body: []byte("last")})
		time.Sleep(batchTimeout) // virtual
		if calls := server.single.Load() + server.batched.Load(); !errors.Is(err, context.Canceled) || calls != 2 {
			t.Errorf("%d calls, %v", calls, err)
		}
	})
}
