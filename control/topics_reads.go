package control

import (
	"iter"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func (s *State) TopicByName(name string) (topic.Topic, bool) {
	if name == OffsetsTopic {
		return offsetsTopic(), true
	}
	t, ok := s.topics.byName.Get(name)
	if !ok {
		return topic.Topic{}, false
	}
	return t.topic, true
}

func (s *State) TopicByID(id topic.ID) (topic.Topic, bool) {
	if id == offsetsTopicID() {
		return offsetsTopic(), true
	}
	t, ok := s.topics.byID[id]
	if !ok {
		return topic.Topic{}, false
	}
	return t.topic, true
}

// EachTopic calls f for every topic, sorted by name, until f returns false. It includes the internal topic __consumer_offsets.
func (s *State) EachTopic(f func(topic.Topic) bool) { s.Topics()(f) }

// Topics yields all topics, sorted by name. It includes the internal topic __consumer_offsets.
func (s *State) Topics() iter.Seq[topic.Topic] {
	return func(yield func(topic.Topic) bool) {
		internal := offsetsTopic()
		for name, t := range base.Each(&s.topics.byName, "") {
			if name > internal.Name && internal.Name != "" {
				if !yield(internal) {
					return
				}
				internal.Name = ""
			}
			if !yield(t.topic) {
				return
			}
		}
		if internal.Name != "" {
			yield(internal)
		}
	}
}

// partition finds a partition. It returns nil and true for the internal topic __consumer_offsets, which has no segments.
func (s *State) partition(p topic.Partition) (*partition, bool) {
	if t, ok := s.topics.byID[p.Topic]; ok {
		if p.Index < 0 || int(p.Index) >= len(t.slots) {
			return nil, false
		}
		return s.index.partitions.At(t.slots[p.Index]), true
	}
	return nil, p.Topic == offsetsTopicID() && p.Index == 0
}

// missing returns the error code for a missing partition: UNKNOWN_TOPIC_OR_PARTITION if its topic exists, or else UNKNOWN_TOPIC_ID.
func (s *State) missing(p topic.Partition) int16 {
	if _, ok := s.TopicByID(p.Topic); ok {
		return kafka.UnknownTopicOrPartition
	}
	return kafka.UnknownTopicID
}

// TopicSize is a topic and the size of its records as they are stored.
type TopicSize struct {
	topic.Topic
	Bytes int64
}

// TopicSize returns a topic and its stored size. ok is false for an unknown topic, and for the internal topic __consumer_offsets.
func (s *State) TopicSize(id topic.ID) (t TopicSize, ok bool) {
	x, ok := s.topics.byID[id]
	if !ok {
		return t, false
	}
	return s.index.sizeOf(x), true
}

func (ix *recordIndex) sizeOf(x *topicEntry) TopicSize {
	t := TopicSize{Topic: x.topic}
	for _, slot := range x.slots {
		t.Bytes += ix.partitions.At(slot).bytes
	}
	return t
}

// TopicSizes reads the sizes of all topics except __consumer_offsets, in several calls. The state may change between the calls.
type TopicSizes struct{ next string }

// Next calls f for the next topics, sorted by name. done means that no topics are left.
func (l *TopicSizes) Next(s *State, f func(TopicSize)) (done bool) {
	work := 0
	done = true
	s.topics.byName.Ascend(l.next, func(name string, t *topicEntry) bool {
		if work >= searchPart {
			l.next, done = name, false
			return false
		}
		f(s.index.sizeOf(t))
		work += 1 + len(t.slots)
		return true
	})
	return done
}
