package broker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"
	"github.com/twmb/franz-go/pkg/kerr"
	"golang.org/x/sync/singleflight"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// TopicsConfig limits a TopicCache.
type TopicsConfig struct {
	// TTL is the age at which a lookup reads an entry again.
	TTL time.Duration
	// MaxTopics limits the entries. The least recently used one is removed first.
	MaxTopics int
	// Timeout limits the time of one read.
	Timeout time.Duration
}

// DefaultTopics returns the configuration for production.
func DefaultTopics() TopicsConfig {
	return TopicsConfig{TTL: 5 * time.Second, MaxTopics: 200_000, Timeout: 10 * time.Second}
}

// Validate reports all problems at once.
func (c TopicsConfig) Validate() error {
	var errs []error
	if c.TTL <= 0 {
		errs = append(errs, fmt.Errorf("topic ttl must be above 0, not %s", c.TTL))
	}
	if c.MaxTopics <= 0 {
		errs = append(errs, fmt.Errorf("max topics must be above 0, not %d", c.MaxTopics))
	}
	if c.Timeout <= 0 {
		errs = append(errs, fmt.Errorf("topic read timeout must be above 0, not %s", c.Timeout))
	}
	return errors.Join(errs...)
}

// waitAge is the age, in TTLs, from which a lookup waits for the new entry. Before that it returns the old one while
// the new one is read.
const waitAge = 6

// maxHidden is how many topics the cache remembers after the control plane stops showing them.
const maxHidden = 10_000

// listAge is the age at which the list of all topics is read again. The agent needs a recent one while the control
// plane is unavailable.
const listAge = 5 * time.Minute

// TopicCache remembers topics for producers and consumers. Heartbeats bring changes, see Changed. They don't
// report deletions, so a lookup after the TTL reads the topic again. The old entry stays valid until
// the read succeeds, including while the control plane is unavailable. The cache never remembers that a topic doesn't
// exist: that needs a confirmed read.
//
// When a grant is removed, the topic no longer exists for the agent by name. By id the control plane denies it,
// because only agents that were allowed to see the topic know its id. So the cache asks by id too, and clients of the
// topic get TOPIC_AUTHORIZATION_FAILED (29), which names the cause, instead of UNKNOWN_TOPIC_OR_PARTITION (3).
type TopicCache struct {
	cfg    TopicsConfig
	source TopicSource
	cutOff *cutOff
	flight singleflight.Group

	mu            sync.Mutex
	byName        *simplelru.LRU[string, entry]
	names         map[topic.ID]string
	hidden        *simplelru.LRU[string, topic.ID] // topics that the control plane no longer shows: deleted, or no longer granted
	listed        time.Time                        // when all topics were last read
	accessChanged time.Time                        // when access control last changed: older entries are read again
}

type entry struct {
	topic topic.Topic
	read  time.Time
}

// NewTopicCache returns an empty cache for source.
func NewTopicCache(cfg TopicsConfig, source TopicSource) (*TopicCache, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("configure topic cache: %w", err)
	}
	c := &TopicCache{cfg: cfg, source: source, cutOff: newCutOff(source), names: make(map[topic.ID]string)}
	lru, err := simplelru.NewLRU(cfg.MaxTopics, c.dropped)
	if err != nil {
		return nil, fmt.Errorf("configure topic cache: %w", err)
	}
	c.byName = lru
	if c.hidden, err = simplelru.NewLRU[string, topic.ID](maxHidden, nil); err != nil {
		return nil, fmt.Errorf("configure topic cache: %w", err)
	}
	return c, nil
}

// dropped removes a dropped entry from the index by id. The caller holds mu.
func (c *TopicCache) dropped(name string, e entry) {
	if c.names[e.topic.ID] == name {
		delete(c.names, e.topic.ID)
	}
}

// CodeError is the Kafka error code of a topic from a confirmed read. With code 3 or 100 it matches topic.ErrUnknown.
type CodeError struct {
	Topic string
	Code  int16
}

func (e *CodeError) Error() string {
	return fmt.Sprintf("look up topic %s: %v", e.Topic, kerr.ErrorForCode(e.Code))
}

// KafkaCode returns the error code for the client.
func (e *CodeError) KafkaCode() int16 { return e.Code }

// Is makes errors.Is report unknown topics as topic.ErrUnknown.
func (e *CodeError) Is(target error) bool {
	return target == topic.ErrUnknown &&
		(e.Code == kafka.UnknownTopicOrPartition || e.Code == kafka.UnknownTopicID)
}

// Lookup finds a topic by name. A CodeError is a confirmed answer. With any other error there was no answer.
func (c *TopicCache) Lookup(ctx context.Context, name string) (topic.Topic, error) {
	e, ok := c.get(name)
	return c.lookup(ctx, "name "+name, topic.Query{Names: []string{name}}, e, ok)
}

// LookupID is like Lookup, but finds a topic by id.
func (c *TopicCache) LookupID(ctx context.Context, id topic.ID) (topic.Topic, error) {
	e, ok := c.getID(id)
	return c.lookup(ctx, "id "+id.String(), topic.Query{IDs: []topic.ID{id}}, e, ok)
}

// lookup returns the topic of e if it is recent enough, and otherwise reads it. Concurrent lookups with the same flight
// key share one read.
func (c *TopicCache) lookup(ctx context.Context, flight string, q topic.Query, e entry, known bool) (topic.Topic, error) {
	age := time.Since(e.read)
	if known && age < c.cfg.TTL {
		return e.topic, nil
	}
	done := c.flight.DoChan(flight, func() (any, error) { return c.read(q) })
	if known && age < waitAge*c.cfg.TTL {
		return e.topic, nil
	}
	t, shared, err := await(ctx, done)
	if shared && refused(err) {
		// The shared read may have begun before the topic was created. Only a read that begins after this lookup confirms
		// that the topic doesn't exist.
		t, _, err = await(ctx, c.flight.DoChan(flight, func() (any, error) { return c.read(q) }))
	}
	if err != nil && known && !refused(err) {
		return e.topic, nil
	}
	return t, err
}

func await(ctx context.Context, done <-chan singleflight.Result) (t topic.Topic, shared bool, err error) {
	select {
	case r := <-done:
		if r.Err == nil {
			t = r.Val.(topic.Topic)
		}
		return t, r.Shared, r.Err
	case <-ctx.Done():
		return t, false, fmt.Errorf("look up topic: %w", ctx.Err())
	}
}

// refused reports whether err is an answer of the control plane.
func refused(err error) bool {
	return errors.As(err, new(*CodeError)) || errors.Is(err, topic.ErrDenied)
}

// lookupAll finds several topics by name with at most one read. For each name that is not found it returns the error
// that Lookup would return.
func (c *TopicCache) lookupAll(ctx context.Context, names []string) (map[string]topic.Topic, map[string]error) {
	topics, errs := make(map[string]topic.Topic, len(names)), make(map[string]error)
	stale := make(map[string]topic.Topic)
	var ask []string
	for _, name := range names {
		_, done := topics[name]
		_, asked := errs[name]
		if done || asked {
			continue
		}
		e, ok := c.get(name)
		if ok && time.Since(e.read) < c.cfg.TTL {
			topics[name] = e.topic
			continue
		}
		if ok {
			stale[name] = e.topic
		}
		errs[name] = topic.ErrUnknown // until the answer
		ask = append(ask, name)
	}
	if len(ask) == 0 {
		return topics, errs
	}
	found, err := c.askAbout(ctx, topic.Query{Names: ask})
	for i, name := range ask {
		old, known := stale[name]
		switch {
		case err == nil && found[i].Code == 0:
			topics[name] = found[i].Topic
		case err == nil:
			errs[name] = &CodeError{Topic: name, Code: found[i].Code}
		case known && !refused(err):
			topics[name] = old
		default:
			errs[name] = err
		}
		if _, ok := topics[name]; ok {
			delete(errs, name)
		}
	}
	return topics, errs
}

// LookupAll finds many topics with at most one read, as Lookup and LookupID do for one. It returns a topic or an error
// for each name, and then for each id.
func (c *TopicCache) LookupAll(ctx context.Context, names []string, ids []topic.ID) ([]topic.Topic, []error) {
	topics, errs := make([]topic.Topic, len(names)+len(ids)), make([]error, len(names)+len(ids))
	var q topic.Query
	var byName, byID []int // indexes of the answers
	known := make([]bool, len(topics))
	for i := range topics {
		var e entry
		var ok bool
		if i < len(names) {
			e, ok = c.get(names[i])
		} else {
			e, ok = c.getID(ids[i-len(names)])
		}
		topics[i], known[i] = e.topic, ok
		switch {
		case ok && time.Since(e.read) < c.cfg.TTL:
		case i < len(names):
			q.Names, byName = append(q.Names, names[i]), append(byName, i)
		default:
			q.IDs, byID = append(q.IDs, ids[i-len(names)]), append(byID, i)
		}
	}
	asked := append(byName, byID...)
	if len(asked) == 0 {
		return topics, errs
	}
	found, err := c.askAbout(ctx, q)
	for j, i := range asked {
		switch {
		case err == nil && found[j].Code == 0:
			topics[i] = found[j].Topic
		case err == nil && i < len(names):
			errs[i] = &CodeError{Topic: names[i], Code: found[j].Code}
		case err == nil:
			errs[i] = &CodeError{Topic: ids[i-len(names)].String(), Code: found[j].Code}
		case !known[i] || refused(err):
			errs[i] = err
		}
	}
	return topics, errs
}

// read reads one topic and adds it to the cache. It continues if the request that started it ends.
func (c *TopicCache) read(q topic.Query) (topic.Topic, error) {
	ctx, cancel := context.WithTimeout(context.Background(), c.cfg.Timeout)
	defer cancel()
	found, err := c.askAbout(ctx, q)
	if err != nil {
		return topic.Topic{}, err
	}
	if f := found[0]; f.Code != 0 {
		return topic.Topic{}, &CodeError{Topic: subject(q), Code: f.Code}
	}
	return found[0].Topic, nil
}

// askAbout is like ask, but also finds out whether a topic that is no longer shown still exists.
func (c *TopicCache) askAbout(ctx context.Context, q topic.Query) ([]topic.Found, error) {
	found, err := c.ask(ctx, q)
	if err != nil {
		return nil, err
	}
	var at []int
	var again topic.Query
	c.mu.Lock()
	for i, name := range q.Names {
		if id, known := c.hidden.Get(name); known && found[i].Code == kafka.UnknownTopicOrPartition {
			at, again.IDs = append(at, i), append(again.IDs, id)
		}
	}
	c.mu.Unlock()
	if len(at) == 0 {
		return found, nil
	}
	there, err := c.ask(ctx, again)
	if err != nil {
		return nil, err
	}
	for j, i := range at {
		if there[j].Code == kafka.TopicAuthorizationFailed {
			found[i].Code = there[j].Code
			continue
		}
		c.mu.Lock()
		c.hidden.Remove(q.Names[i])
		c.mu.Unlock()
	}
	return found, nil
}

// ask reads topics from the control plane and updates the cache.
func (c *TopicCache) ask(ctx context.Context, q topic.Query) ([]topic.Found, error) {
	began := time.Now() // the answer may miss later changes
	var found []topic.Found
	err := c.cutOff.unless(ctx, func(ctx context.Context) (err error) {
		found, err = c.source.Topics(ctx, q)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("read topics: %w", err)
	}
	if !q.All && len(found) != len(q.Names)+len(q.IDs) {
		return nil, fmt.Errorf("read topics: %d answers to %d queries", len(found), len(q.Names)+len(q.IDs))
	}
	c.learn(q, found, began)
	return found, nil
}

func (c *TopicCache) learn(q topic.Query, found []topic.Found, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, f := range found {
		switch {
		case f.Code == 0:
			c.remember(f.Topic, now)
		case q.All:
		case i < len(q.Names):
			c.hide(q.Names[i])
		default:
			c.hide(c.names[q.IDs[i-len(q.Names)]])
		}
	}
	if q.All {
		c.keepOnly(found)
		c.listed = now
	}
}

// hide removes a topic that the control plane no longer shows.
func (c *TopicCache) hide(name string) {
	if e, ok := c.byName.Peek(name); ok {
		c.hidden.Add(name, e.topic.ID)
		c.byName.Remove(name)
	}
}

// AccessChanged marks all entries as old after a change of access control, because some grants may be gone, or after
// changes of topics that were not reported.
func (c *TopicCache) AccessChanged() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.accessChanged = time.Now()
}

// Reached tells the cache whether the control plane answers the agent's heartbeats. While it doesn't, lookups don't wait: they return
// the old entry, or an error that isn't a CodeError.
func (c *TopicCache) Reached(ok bool) { c.cutOff.setOverdue(!ok) }

// keepListed reads the list of all topics in the background if it is missing or old.
func (c *TopicCache) keepListed() {
	c.mu.Lock()
	old := time.Since(c.listed) >= listAge
	c.mu.Unlock()
	if !old {
		return
	}
	// Nobody waits for the result. If the control plane fails, the next request reports it.
	c.flight.DoChan("list", func() (any, error) {
		ctx, cancel := context.WithTimeout(context.Background(), c.cfg.Timeout)
		defer cancel()
		_, err := c.ask(ctx, topic.Query{All: true})
		return topic.Topic{}, err
	})
}

// Changed adds topics that the control plane has just reported as changed.
func (c *TopicCache) Changed(topics []topic.Topic) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, t := range topics {
		c.remember(t, time.Now())
	}
}

// remember adds t under its name and its id. It removes an older topic of the same name. now is when the read of t began.
func (c *TopicCache) remember(t topic.Topic, now time.Time) {
	switch old, ok := c.byName.Peek(t.Name); {
	case ok && old.read.After(now):
		return // a slow read must not undo a change that has overtaken it
	case ok && old.topic.ID != t.ID:
		c.byName.Remove(t.Name)
	}
	c.byName.Add(t.Name, entry{t, now})
	c.hidden.Remove(t.Name)
	c.names[t.ID] = t.Name
}

// keepOnly removes topics that are missing from a list of all topics.
func (c *TopicCache) keepOnly(found []topic.Found) {
	if c.byName.Len() <= len(found) {
		return
	}
	shown := make(map[string]bool, len(found))
	for _, f := range found {
		shown[f.Topic.Name] = true
	}
	for _, name := range c.byName.Keys() {
		if !shown[name] {
			c.hide(name)
		}
	}
}

// Forget removes a topic, so that the next lookup reads it.
func (c *TopicCache) Forget(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.byName.Remove(name)
}

// Len returns the number of topics in the cache.
func (c *TopicCache) Len() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.byName.Len()
}

// partitions returns the number of partitions of all topics in the cache.
func (c *TopicCache) partitions() (n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, name := range c.names {
		e, _ := c.byName.Peek(name)
		n += int(e.topic.Partitions)
	}
	return n
}

func (c *TopicCache) get(name string) (entry, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.entry(name)
}

// entry returns the entry of a name. If it is older than the last change of access control, its age is infinite.
func (c *TopicCache) entry(name string) (entry, bool) {
	e, ok := c.byName.Get(name)
	if e.read.Before(c.accessChanged) {
		e.read = time.Time{}
	}
	return e, ok
}

func (c *TopicCache) getID(id topic.ID) (entry, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	name, ok := c.names[id]
	if !ok {
		return entry{}, false
	}
	return c.entry(name)
}

// known returns the topics in the cache, sorted by name. complete means that a list of all topics was read at least
// once.
func (c *TopicCache) known() (topics []topic.Topic, complete bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	topics = make([]topic.Topic, 0, c.byName.Len())
	for _, e := range c.byName.Values() {
		topics = append(topics, e.topic)
	}
	slices.SortFunc(topics, func(a, b topic.Topic) int { return strings.Compare(a.Name, b.Name) })
	return topics, !c.listed.IsZero()
}

func subject(q topic.Query) string {
	if len(q.Names) > 0 {
		return q.Names[0]
	}
	return q.IDs[0].String()
}
