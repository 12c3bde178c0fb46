package registryapi

import (
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/schema"
)

// A heartbeat says that access has changed, but not how. To empty the cache each time would leave little in it for an outage. So its
// answers are suspended, until the control plane has confirmed their topics.

// confirmPause spreads the calls that one change causes.
const confirmPause = 20 * time.Millisecond

// AccessChanged suspends the cached answers about all topics.
func (a *API) AccessChanged() {
	c := a.cache
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, g := range c.topics {
		g.sight = nil
	}
	c.doubted = time.Now()
	c.wake()
}

// TopicChanged suspends those about one topic, which may be deleted.
func (a *API) TopicChanged(name string) {
	c := a.cache
	c.mu.Lock()
	defer c.mu.Unlock()
	if g := c.topics[name]; g != nil {
		g.sight, g.known = nil, time.Now()
		c.wake()
	}
}

// Withdraw empties the cache of an agent that the control plane refuses.
func (a *API) Withdraw() {
	a.AccessChanged()
	a.cache.removeIf(func(*entry) bool { return true })
}

// ConfirmGrants asks about suspended topics until the agent ends.
func (a *API) ConfirmGrants() {
	for {
		select {
		case <-a.Life.Done():
			return
		case <-a.cache.doubt:
		}
		for _, topic := range a.cache.suspended() {
			pause := confirmPause
			if err := a.confirm(topic); err != nil {
				a.Log.Debug("cannot confirm the grant for cached schemas, retrying", "topic", topic, "error", err)
				a.cache.wake()
				pause = time.Second
			}
			if !sched.Pause(a.Life, pause) {
				return
			}
		}
	}
}

func (c *cache) suspended() (topics []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for name, g := range c.topics {
		if g.sight == nil {
			topics = append(topics, name)
		}
	}
	return topics
}

func (a *API) confirm(topic string) error {
	asked := time.Now()
	got, err := a.Control.ListSubjects(a.Life, &controlpb.ListSubjectsRequest{Name: schema.SubjectOf(topic, true)})
	if err != nil {
		return err
	}
	sight := got.GetSubjects()[0].GetSight()
	if sight.GetTopic() != topic {
		a.cache.forget(topic)
		return nil
	}
	a.cache.mu.Lock()
	defer a.cache.mu.Unlock()
	a.cache.learn(sight, asked)
	return nil
}
