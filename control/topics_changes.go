package control

import "github.com/isthmusdata/isthmus/internal/topic"

// recentTopics is how many changes of topics the state remembers for agents. They are in no snapshot, and no command reads them.
const recentTopics = 256

// changed notes that a topic was created, changed or deleted.
func (tt *topicTable) changed(id topic.ID) {
	tt.recent[tt.changes%recentTopics] = id
	tt.changes++
}

// TopicsChangedSince returns the topics that were created or changed after TopicsVersion had a value in this term, and that still exist.
// It returns false if that was too many changes ago.
func (s *State) TopicsChangedSince(version uint64) (changed []topic.Topic, known bool) {
	if version > s.topics.changes || s.topics.changes-version > recentTopics {
		return nil, false
	}
	seen := map[topic.ID]bool{}
	for ; version < s.topics.changes; version++ {
		id := s.topics.recent[version%recentTopics]
		if t, exists := s.TopicByID(id); exists && !seen[id] {
			changed, seen[id] = append(changed, t), true
		}
	}
	return changed, true
}
