package coordinator

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"github.com/isthmusdata/isthmus/internal/topic"
)

// subscription is shared by the members of a group that ask for the same topics and can see the same ones. So one search for new
// topics serves them all, and they get new partitions in the same assignment.
type subscription struct {
	number uint64
	key    subscriptionKey
	names  []string
	regex  string
	viewer string
	uses   int

	topics    []Topic // sorted by id
	revision  uint64  // is unique in the group, and changes with topics
	version   ViewVersion
	refreshAt int64 // a newer version causes no search before this time
}

type subscriptionKey [sha256.Size]byte

func keyOf(viewer, regex string, names []string) subscriptionKey {
	var b []byte
	for _, texts := range [][]string{{viewer, regex}, names} {
		for _, s := range texts {
			b = append(binary.AppendUvarint(b, uint64(len(s))), s...)
		}
	}
	return sha256.Sum256(b)
}

// subscriptionTable has the subscriptions of a group, and indexes of their topics.
type subscriptionTable struct {
	subscriptions map[subscriptionKey]*subscription
	last          uint64 // the highest number or revision
	topics        map[topic.ID]*groupTopic
	topicIDs      map[string]topic.ID
	hashes        map[uint64]int // how often the subscriptions have each name, by topic.Hash
}

// groupTopic is the newest that any subscription knows about a topic.
type groupTopic struct {
	name       string
	partitions int32
	uses       int
}

func newSubscriptionTable() subscriptionTable {
	return subscriptionTable{
		subscriptions: map[subscriptionKey]*subscription{}, topics: map[topic.ID]*groupTopic{}, topicIDs: map[string]topic.ID{}, hashes: map[uint64]int{},
	}
}

// wish is the subscription that a member should have after its request.
type wish struct {
	*subscription              // of the group if uses is above 0; otherwise new, and without topics
	found         *FoundTopics // nil: its topics are current
}

// maxRefreshPause is the longest time for which a subscription ignores changes of topics, in milliseconds. It does so for a
// millisecond for each topic that its last search has visited, so that searches take a small part of the leader's time.
const maxRefreshPause = 10_000

// wish finds the subscription for a request. c is nil for a new member. If the caller must look for topics first, wish returns the query.
func (g *consumerGroup) wish(now int64, c *consumer, names []string, regex *string, v View) (wish, *TopicQuery) {
	s := &subscription{}
	if c != nil {
		s = c.subscription
	}
	if names != nil || regex != nil || s.viewer != v.Viewer {
		next := &subscription{names: s.names, regex: s.regex, viewer: v.Viewer}
		if names != nil {
			next.names = names
		}
		if regex != nil {
			next.regex = *regex
		}
		next.key = keyOf(next.viewer, next.regex, next.names)
		if s = g.subscriptions[next.key]; s == nil {
			s = next
		}
	}
	switch f := v.Found; {
	case f != nil && f.Query.Regex == s.regex && slices.Equal(f.Query.Names, s.names):
		if f.Version.State < s.version.State { // another member's search began later and ended sooner
			f = nil
		}
		return wish{s, f}, nil
	case s.uses == 0, s.version != v.Version && now >= s.refreshAt:
		return wish{}, &TopicQuery{Names: s.names, Regex: s.regex}
	}
	return wish{subscription: s}, nil
}

// cost returns how much a wish adds to the size of the group, and to its memory.
func (g *consumerGroup) cost(w wish) (stored, bytes int) {
	if w.uses == 0 {
		stored = w.ownBytes()
	}
	if w.found == nil {
		return stored, stored
	}
	stored += topicBytes(w.found.Topics) - topicBytes(w.topics)
	bytes = stored
	for _, t := range w.found.Topics {
		if have := g.topics[t.ID]; have != nil {
			t.Partitions = max(t.Partitions-have.partitions, 0)
		}
		bytes += int(t.Partitions) * (targetBytes + ownedBytes)
	}
	return stored, bytes
}

func (s *subscription) ownBytes() int {
	n := 512 + len(s.viewer) + len(s.regex)
	for _, name := range s.names {
		n += 48 + len(name)
	}
	return n
}

func topicBytes(topics []Topic) (n int) {
	for _, t := range topics {
		n += 160 + len(t.Name)
	}
	return n
}

// subscribe gives a member the subscription of a wish. It reports whether the group needs a new assignment.
func (g *consumerGroup) subscribe(now int64, c *consumer, w wish) (changed bool) {
	s, former := w.subscription, c.subscription
	if s.uses == 0 {
		g.last++
		s.number = g.last
		g.addSubscription(s)
	}
	if f := w.found; f != nil {
		s.version, s.refreshAt = f.Version, now+int64(min(f.Visited, maxRefreshPause))
		changed = g.setTopics(s, f.Topics) && s.uses > 0
	}
	if s == former {
		return changed
	}
	changed = changed || former == nil || former.regex != s.regex || !slices.Equal(former.names, s.names) || !slices.Equal(former.topics, s.topics)
	s.uses++
	c.subscription = s
	g.changed(c)
	if former != nil {
		g.unsubscribe(former)
	}
	return changed
}

func (g *consumerGroup) addSubscription(s *subscription) {
	g.last++
	s.revision = g.last
	g.subscriptions[s.key] = s
	g.countSubscription(s, 1)
}

// unsubscribe ends one use of a subscription.
func (g *consumerGroup) unsubscribe(s *subscription) {
	if s.uses--; s.uses > 0 {
		return
	}
	g.setTopics(s, nil)
	delete(g.subscriptions, s.key)
	g.countSubscription(s, -1)
}

func (g *consumerGroup) countSubscription(s *subscription, sign int) {
	for _, name := range s.names {
		g.countName(name, sign)
	}
	size := sign * s.ownBytes()
	g.charge(size)
	g.storedBytes += size
	g.changedSubscriptions[s.number] = s
}

func (g *consumerGroup) countName(name string, sign int) {
	hash := topic.Hash(name)
	before := len(g.hashes)
	if g.hashes[hash] += sign; g.hashes[hash] == 0 {
		delete(g.hashes, hash)
	}
	g.changedNames = g.changedNames || len(g.hashes) != before
}

// setTopics replaces the topics of a subscription, and reports whether they differ.
func (g *consumerGroup) setTopics(s *subscription, topics []Topic) bool {
	if slices.Equal(s.topics, topics) {
		return false
	}
	for _, t := range topics {
		have := g.topics[t.ID]
		if have == nil {
			have = &groupTopic{}
			g.topics[t.ID] = have
		}
		if have.name != t.Name { // a deleted topic can be restored under another name
			g.forgetName(have.name, t.ID)
		}
		more := max(t.Partitions-have.partitions, 0)
		have.name, have.partitions, have.uses = t.Name, have.partitions+more, have.uses+1
		g.topicIDs[t.Name] = t.ID
		g.charge(int(more) * targetBytes)
		g.countName(t.Name, 1)
	}
	for _, t := range s.topics {
		have := g.topics[t.ID]
		if have.uses--; have.uses == 0 {
			delete(g.topics, t.ID)
			g.forgetName(have.name, t.ID)
			g.charge(-int(have.partitions) * targetBytes)
		}
		g.countName(t.Name, -1)
	}
	size := topicBytes(topics) - topicBytes(s.topics)
	g.charge(size)
	g.storedBytes += size
	g.last++
	s.topics, s.revision = topics, g.last
	g.changedSubscriptions[s.number] = s
	return true
}

func (g *consumerGroup) forgetName(name string, id topic.ID) {
	if g.topicIDs[name] == id {
		delete(g.topicIDs, name)
	}
}

// topicByName returns one of the group's topics, or one without partitions.
func (g *consumerGroup) topicByName(name string) Topic {
	id, known := g.topicIDs[name]
	if !known {
		return Topic{}
	}
	return Topic{ID: id, Name: name, Partitions: g.topics[id].partitions}
}

// topic finds one of the subscription's topics.
func (s *subscription) topic(id topic.ID) (Topic, bool) {
	i, found := slices.BinarySearchFunc(s.topics, Topic{ID: id}, CompareTopics)
	if !found {
		return Topic{}, false
	}
	return s.topics[i], true
}

// CompareTopics orders topics by id.
func CompareTopics(a, b Topic) int { return slices.Compare(a.ID[:], b.ID[:]) }
