package broker

import (
	"context"
	"sync"
	"time"
)

// sharedResponses builds one response for all clients that send the same request while the previous response is being
// built. It starts building a response only after the requests for it have arrived, so the response is as fresh as an
// individual one. However many clients send a request, building its responses takes at most a third of a processor.
type sharedResponses struct {
	mu   sync.Mutex
	runs map[any]*sharedRun
}

type sharedRun struct {
	next *sharedAnswer // for requests that came since the current one was started; nil: there are none
}

type sharedAnswer struct {
	done chan struct{}
	body []byte
}

// buildFunc builds a response. maxWork is the most processor time that it can have taken. Any time beyond that was a wait for a
// control plane that is far away or silent, and a pause for it would only delay the next response.
type buildFunc func() (body []byte, maxWork time.Duration)

// maxListWork is more than a slow processor needs to list all topics.
func (b *broker) maxListWork() time.Duration {
	const perTopic, perPartition = 50 * time.Microsecond, 20 * time.Microsecond
	return time.Millisecond + time.Duration(b.Topics.Len())*perTopic + time.Duration(b.Topics.partitions())*perPartition
}

// pauseFactor is how long run pauses after building a response, as a multiple of the time that it took.
const pauseFactor = 2

// ask returns the response for key, which build makes. Callers share its bytes and must not change them.
func (s *sharedResponses) ask(ctx context.Context, key any, build buildFunc) ([]byte, error) {
	s.mu.Lock()
	if s.runs == nil {
		s.runs = map[any]*sharedRun{}
	}
	run := s.runs[key]
	if run == nil {
		run = &sharedRun{}
		s.runs[key] = run
		go s.run(key, run, build)
	}
	if run.next == nil {
		run.next = &sharedAnswer{done: make(chan struct{})}
	}
	answer := run.next
	s.mu.Unlock()
	select {
	case <-answer.done:
		return answer.body, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// run builds responses for key until there are no more requests.
func (s *sharedResponses) run(key any, run *sharedRun, build buildFunc) {
	for {
		s.mu.Lock()
		answer := run.next
		if run.next = nil; answer == nil {
			delete(s.runs, key)
			s.mu.Unlock()
			return
		}
		s.mu.Unlock()
		start := time.Now()
		body, maxWork := build()
		answer.body = body
		close(answer.done)
		time.Sleep(pauseFactor * min(time.Since(start), maxWork))
	}
}
