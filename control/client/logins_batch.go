package client

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/controlpb"
)

const (
	loginCalls     = 4               // open at a time; further steps wait and share the next one
	loginTimeout   = 5 * time.Second // Java clients give up on logins that take much longer
	loginStepBytes = 32 << 10        // the largest step
	loginCallBytes = 256 << 10
)

// loginBatcher sends the steps of logins. A step goes out at once unless loginCalls calls are open.
type loginBatcher struct {
	mu      sync.Mutex
	waiting []*waitingStep
	senders int
}

type waitingStep struct {
	step   *controlpb.LoginStep
	bytes  int
	answer *controlpb.LoginAnswer
	err    error
	done   chan struct{}
}

func (b *loginBatcher) check(ctx context.Context, c *Client, step *controlpb.LoginStep) (*controlpb.LoginAnswer, error) {
	w := &waitingStep{step: step, bytes: proto.Size(step), done: make(chan struct{})}
	if w.bytes > loginStepBytes {
		reason := fmt.Sprintf("the credentials have %d bytes, at most %d are allowed", w.bytes, loginStepBytes)
		return nil, &WrongLogin{Reason: reason, Text: reason}
	}
	b.mu.Lock()
	b.waiting = append(b.waiting, w)
	if b.senders < loginCalls {
		b.senders++
		go b.send(c)
	}
	b.mu.Unlock()
	select {
	case <-w.done:
		if w.err != nil {
			return nil, w.err
		}
		return accepted(w.answer)
	case <-ctx.Done():
		b.mu.Lock()
		b.waiting = slices.DeleteFunc(b.waiting, func(x *waitingStep) bool { return x == w })
		b.mu.Unlock()
		return nil, fmt.Errorf("check login: %w: %w", ErrUnavailable, context.Cause(ctx))
	}
}

// send makes calls until no step waits.
func (b *loginBatcher) send(c *Client) {
	for all := b.take(); len(all) > 0; all = b.take() {
		steps := make([]*controlpb.LoginStep, len(all))
		for i, w := range all {
			steps[i] = w.step
		}
		ctx, cancel := context.WithTimeoutCause(context.Background(), loginTimeout, ErrUnavailable)
		answers, err := c.checkLogins(ctx, steps)
		cancel()
		for i, w := range all {
			if w.err = err; err == nil {
				w.answer = answers[i]
			}
			close(w.done)
		}
	}
}

// take returns the steps of the next call. If there are none, the sender must end.
func (b *loginBatcher) take() []*waitingStep {
	b.mu.Lock()
	defer b.mu.Unlock()
	n := 0
	for bytes := 0; n < min(len(b.waiting), controlpb.MostLoginSteps) && bytes < loginCallBytes; n++ {
		bytes += b.waiting[n].bytes
	}
	if n == 0 {
		b.senders--
		return nil
	}
	all := slices.Clone(b.waiting[:n])
	b.waiting = slices.Delete(b.waiting, 0, n)
	return all
}

// checkLogins returns an answer for each step.
func (c *Client) checkLogins(ctx context.Context, steps []*controlpb.LoginStep) ([]*controlpb.LoginAnswer, error) {
	var got *controlpb.CheckLoginsResponse
	err := c.do(ctx, "CheckLogins", alwaysInAnySession, func(ctx context.Context, n node, trailer *metadata.MD) (err error) {
		got, err = controlpb.NewUsersServiceClient(n.conn).CheckLogins(ctx, &controlpb.CheckLoginsRequest{Session: c.Session(), Steps: steps}, grpc.Trailer(trailer))
		return err
	})
	if err == nil && len(got.GetAnswers()) != len(steps) {
		err = fmt.Errorf("the control plane gave %d answers to %d steps of logins", len(got.GetAnswers()), len(steps))
	}
	return got.GetAnswers(), err
}
