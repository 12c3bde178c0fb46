package client

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Heartbeats bring changes of topics, grants and ACLs. A request that depends on them can ask for an earlier one, and wait for it.
const (
	// maxAge is how old the last heartbeat may be for KeepRecent. From earlyAge on it asks for the next, so steady clients never wait.
	maxAge   = time.Second
	earlyAge = 750 * time.Millisecond

	// How long requests wait for a control plane that doesn't answer. The longer time outlasts an election.
	recentTimeout  = 250 * time.Millisecond
	catchUpTimeout = 2 * time.Second

	// askedBeats is how many heartbeats a second all requests together can ask for.
	askedBeats = 20
)

// KeepRecent returns when the agent knows all changes that are older than a second, or else like CatchUp.
func (m *Membership) KeepRecent(ctx context.Context) {
	now := time.Now()
	m.news.ask(now.Add(-earlyAge))
	m.news.await(ctx, now.Add(-maxAge), recentTimeout)
}

// CatchUp returns when the hooks have got all changes before a time. A request calls it before it is refused for good. It also returns
// when ctx ends, or when the control plane is away: then what the agent knows must do.
func (m *Membership) CatchUp(ctx context.Context, since time.Time) {
	m.news.ask(since)
	m.news.await(ctx, since, catchUpTimeout)
}

// news tracks how recent the agent's last heartbeat is.
type news struct {
	asked chan struct{} // wakes keep

	mu       sync.Mutex
	sent     time.Time     // when the last heartbeat began
	known    time.Time     // when the last one began that was answered
	waiting  time.Time     // since when requests wait without any answer; zero: none do
	answered chan struct{} // is closed by the next answer; nil: nobody waits
}

// ask asks for a heartbeat, unless one has begun since a time.
func (n *news) ask(since time.Time) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.sent.After(since) {
		return
	}
	sched.Signal(n.asked)
}

// await waits for the answer to a heartbeat that has begun since a time. The timeout counts from the first request that waited in vain,
// so an outage delays a connection once, and not each of its requests.
func (n *news) await(ctx context.Context, since time.Time, timeout time.Duration) {
	for {
		n.mu.Lock()
		if n.known.After(since) {
			n.mu.Unlock()
			return
		}
		if n.answered == nil {
			n.answered, n.waiting = make(chan struct{}), time.Now()
		}
		answered, left := n.answered, timeout-time.Since(n.waiting)
		n.mu.Unlock()
		if left <= 0 {
			return
		}
		select {
		case <-answered:
		case <-time.After(left):
			return
		case <-ctx.Done():
			return
		}
	}
}

// begin notes that a heartbeat begins. It serves all requests that have asked until now.
func (n *news) begin() {
	n.mu.Lock()
	defer n.mu.Unlock()
	select {
	case <-n.asked:
	default:
	}
	n.sent = time.Now()
}

// arrived notes that the hooks have got the answer to the last heartbeat.
func (n *news) arrived() {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.known = n.sent; n.answered != nil {
		close(n.answered)
		n.answered = nil
	}
}

// topicsFollower passes on the topics that heartbeats report as changed.
type topicsFollower struct {
	session uint64 // in which version came. A restored cluster may give a version again, but not a session
	version *controlpb.TopicsVersion
}

// report returns the part of a heartbeat about topics.
func (f *topicsFollower) report(session uint64, h *Hooks) *controlpb.TopicsVersion {
	switch {
	case h.Topics == nil:
		return nil
	case f.session != session:
		return &controlpb.TopicsVersion{} // no term has the number 0
	}
	return f.version
}

// answered takes the answer to a heartbeat. u is nil if nothing has changed, or if the control plane is older.
func (f *topicsFollower) answered(session uint64, u *controlpb.TopicsUpdate, h *Hooks) error {
	if u == nil || h.Topics == nil {
		return nil
	}
	changed := make([]topic.Topic, len(u.GetChanged()))
	for i, t := range u.GetChanged() {
		found, err := topicFound(t)
		if err != nil {
			f.session = 0 // or every heartbeat would bring this topic again
			return fmt.Errorf("read changed topic %q: %w", t.GetName(), err)
		}
		changed[i] = found.Topic
	}
	h.Topics(changed, u.GetComplete())
	f.session, f.version = session, u.GetVersion()
	return nil
}
