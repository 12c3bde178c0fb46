package control

import (
	"maps"
	"slices"

	"github.com/isthmusdata/isthmus/internal/topic"
)

// GroupLag is how far a consumer group is behind, in all partitions with committed offsets.
type GroupLag struct {
	Name    string
	Members bool   // it has some
	Records int64  // to consume. If the next record was deleted, a consumer continues at the start of the log
	Since   int64  // state time at which the oldest of them was placed; 0: there are none
	Topic   string // that has the most of them
}

// GroupLags reads the lag of all consumer groups, part by part, while the state changes.
type GroupLags struct {
	group string // the next one
	from  string // its next offset; empty: the first one
	sum   lagSum // of its offsets before that
}

// lagPart is how many offsets are compared with their partitions while the state is locked once.
const lagPart = searchPart / 8

// lagSum adds up the lag of a group's offsets, which are sorted by topic.
type lagSum struct {
	GroupLag
	topic   topic.ID
	records int64 // of that topic
	most    int64
}

// Next calls f for the groups of the next part, sorted by name. done means that there are no more.
func (l *GroupLags) Next(s *State, f func(GroupLag)) (done bool) {
	for work := 0; work < lagPart; work++ {
		var g *group
		s.groups.Ascend(l.group, func(_ string, next *group) bool { g = next; return false })
		if g == nil {
			return true
		}
		if g.name != l.group {
			*l = GroupLags{group: g.name}
		}
		ended := true
		g.offsets.Ascend(l.from, func(key string, o CommittedOffset) bool {
			if work++; work >= lagPart && key != l.from {
				l.from, ended = key, false
				return false
			}
			s.addLag(&l.sum, partitionOfKey(key), o)
			return true
		})
		if !ended {
			return false
		}
		l.sum.Name, l.sum.Members = g.name, g.hasMembers()
		f(l.sum.GroupLag)
		*l = GroupLags{group: g.name + "\x00"}
	}
	return false
}

func (s *State) addLag(lag *lagSum, at topic.Partition, o CommittedOffset) {
	p, _ := s.partition(at)
	if p == nil { // the topic is deleted, or internal
		return
	}
	next := max(int64(o.Offset), p.logStart)
	if next >= p.end {
		return
	}
	if at.Topic != lag.topic {
		lag.topic, lag.records = at.Topic, 0
	}
	lag.Records += p.end - next
	if lag.records += p.end - next; lag.records > lag.most {
		lag.most, lag.Topic = lag.records, s.topicByID[at.Topic].topic.Name
	}
	if placed := p.entry(&s.blocks, p.find(&s.blocks, next)).committed; lag.Since == 0 || placed < lag.Since {
		lag.Since = placed
	}
}

// TopicSize is a topic and the size of its records as they are stored.
type TopicSize struct {
	topic.Topic
	Bytes int64
}

// TopicSize finds a topic. The internal topic has none.
func (s *State) TopicSize(id topic.ID) (t TopicSize, ok bool) {
	x, ok := s.topicByID[id]
	if !ok {
		return t, false
	}
	return s.sizeOf(x), true
}

func (s *State) sizeOf(x *topicEntry) TopicSize {
	t := TopicSize{Topic: x.topic}
	for _, slot := range x.slots {
		t.Bytes += s.partitions.At(slot).bytes
	}
	return t
}

// TopicSizes reads all topics but the internal one, part by part, while the state changes.
type TopicSizes struct{ next string }

// Next calls f for the topics of the next part, sorted by name. done means that there are no more.
func (l *TopicSizes) Next(s *State, f func(TopicSize)) (done bool) {
	work := 0
	done = true
	s.topics.Ascend(l.next, func(name string, t *topicEntry) bool {
		if work >= searchPart {
			l.next, done = name, false
			return false
		}
		f(s.sizeOf(t))
		work += 1 + len(t.slots)
		return true
	})
	return done
}

// EmptyGroups returns the groups of agents that have grants, and no agent that is logged in.
func (s *State) EmptyGroups() (names []string) {
	for _, name := range slices.Sorted(maps.Keys(s.grantsOf)) {
		if s.Agents(name) == 0 {
			names = append(names, name)
		}
	}
	return names
}
