package registryapi

import (
	"bytes"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// cache has the control plane's answers to the group, before any ACL is applied. Nobody changes them.
type cache struct {
	limit int
	doubt chan struct{} // has an element if a topic may need confirming

	mu      sync.Mutex
	entries *simplelru.LRU[string, *entry]
	bytes   int
	topics  map[string]*grant // of the entries' sights, by name
	doubted time.Time         // when access last changed
	written time.Time         // when this agent last changed the registry
}

type entry struct {
	answer  proto.Message
	subject string // that the question named
	asked   time.Time
	sights  []*controlpb.SchemaSight // those with a topic
	bytes   int
}

// grant is what the agent knows of its group's access to a topic.
type grant struct {
	sight *controlpb.SchemaSight // nil: access may have changed
	known time.Time              // when the control plane was asked
	uses  int
}

// partBytes is the memory of an entry, or of a message in it, without its texts.
const partBytes = 256

func newCache(limit int) *cache {
	c := &cache{limit: limit, doubt: make(chan struct{}, 1), topics: map[string]*grant{}}
	c.entries, _ = simplelru.NewLRU(math.MaxInt, func(_ string, e *entry) { // fails only for a size below 1
		c.bytes -= e.bytes
		for _, s := range e.sights {
			c.release(s.GetTopic())
		}
	})
	return c
}

// release ends one use of a grant. The caller holds mu.
func (c *cache) release(topic string) {
	g := c.topics[topic]
	if g.uses--; g.uses == 0 {
		delete(c.topics, topic)
	}
}

func newEntry(answer proto.Message, subject string, asked time.Time) *entry {
	var sights []*controlpb.SchemaSight
	var subjects []*controlpb.Subject
	var bundle *schemapb.Bundle
	switch a := answer.(type) {
	case *controlpb.FindSchemaResponse:
		sights, subjects, bundle = slices.Clone(a.GetSights()), slices.Concat(a.GetSubjects(), a.GetReferrers()), a.GetBundle()
	case *controlpb.ListSubjectsResponse:
		sights, subjects, bundle = slices.Clone(a.GetSights()), a.GetSubjects(), a.GetBundle()
	case *controlpb.SubmitSchemaResponse:
		subjects, bundle = []*controlpb.Subject{a.GetSubject()}, a.GetBundle()
	}
	parts := 3 + len(sights) + len(bundle.GetSchema().GetReferences())
	for _, s := range subjects {
		sights, parts = append(sights, s.GetSight()), parts+2+len(s.GetVersions())/2
	}
	for _, s := range bundle.GetImports() {
		parts += 1 + len(s.GetReferences())
	}
	sights = slices.DeleteFunc(sights, func(s *controlpb.SchemaSight) bool { return s.GetTopic() == "" })
	return &entry{answer, subject, asked, sights, proto.Size(answer) + parts*partBytes}
}

// get returns an answer whose grants still hold, or nil. It is recent if it was asked for after since, and after this agent's last change.
func (c *cache) get(key string, since time.Time) (answer proto.Message, recent bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e, ok := c.entries.Get(key)
	if !ok {
		return nil, false
	}
	now := time.Now().UnixMilli()
	ended := func(s *controlpb.SchemaSight) bool {
		known := c.topics[s.GetTopic()].sight
		return known == nil || !bytes.Equal(known.GetTopicId(), s.GetTopicId()) || (known.GetUntil() != 0 && now >= known.GetUntil())
	}
	if slices.ContainsFunc(e.sights, ended) {
		return e.without(ended), false
	}
	return e.answer, e.asked.After(since) && e.asked.After(c.written) && e.asked.After(c.doubted)
}

// without returns what is left of an answer if the group loses some topics, or nil. A schema stays while it has any sight. Otherwise
// another account could take it out of the cache, with a short grant for a topic that has the same text.
func (e *entry) without(lost func(*controlpb.SchemaSight) bool) proto.Message {
	found, _ := e.answer.(*controlpb.FindSchemaResponse)
	left := slices.DeleteFunc(slices.Clone(found.GetSights()), func(s *controlpb.SchemaSight) bool { return s.GetTopic() != "" && lost(s) })
	if len(left) == 0 || len(found.GetSubjects())+len(found.GetReferrers()) > 0 {
		return nil
	}
	return &controlpb.FindSchemaResponse{Bundle: found.GetBundle(), Sights: left}
}

// forget takes a topic out of all answers.
func (c *cache) forget(topic string) {
	lost := func(s *controlpb.SchemaSight) bool { return s.GetTopic() == topic }
	c.removeIf(func(e *entry) bool {
		at := slices.IndexFunc(e.sights, lost)
		if at >= 0 {
			e.answer, e.sights = e.without(lost), slices.Delete(e.sights, at, at+1)
			c.release(topic)
		}
		return e.answer == nil
	})
}

func (c *cache) put(key string, e *entry) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.entries.Remove(key); e.bytes > c.limit/2 {
		return
	}
	for _, s := range e.sights {
		if c.topics[s.GetTopic()] == nil {
			c.topics[s.GetTopic()] = &grant{}
		}
		c.topics[s.GetTopic()].uses++
		c.learn(s, e.asked)
	}
	c.entries.Add(key, e)
	for c.bytes += e.bytes; c.bytes > c.limit; {
		c.entries.RemoveOldest()
	}
}

// learn takes a sight from an answer, unless a change of access has overtaken that. The caller holds mu.
func (c *cache) learn(s *controlpb.SchemaSight, asked time.Time) {
	if asked.Before(c.doubted) {
		c.wake()
	} else if g := c.topics[s.GetTopic()]; g != nil && !asked.Before(g.known) {
		g.sight, g.known = s, asked
	}
}

func (c *cache) wake() {
	select {
	case c.doubt <- struct{}{}:
	default:
	}
}

func (c *cache) remove(key string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.entries.Remove(key)
}

func (c *cache) removeIf(gone func(*entry) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, key := range c.entries.Keys() {
		if e, _ := c.entries.Peek(key); gone(e) {
			c.entries.Remove(key)
		}
	}
}

// wrote makes sure that a client reads what it has written.
func (c *cache) wrote() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.written = time.Now()
}

func (c *cache) size() float64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return float64(c.bytes)
}
