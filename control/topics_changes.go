package control

import "github.com/isthmusdata/isthmus/internal/topic"

// recentTopics is how many changes of a share's topics the state remembers for agents. Snapshots leave these changes out, and no command
// reads them. Each share has its own list, so that a busy share doesn't make the agents of other accounts read all their topics again.
const recentTopics = 256

// topicChange says that a topic was created, changed or deleted.
type topicChange struct {
	id      topic.ID
	version uint64 // the value of TopicsVersion after this change
}

func (tt *topicTable) changed(t *topic.Topic) {
	tt.changes++
	if tt.recent == nil {
		tt.recent = map[string][]topicChange{}
	}
	recent := tt.recent[t.Share]
	// Keep recentTopics+1 topic changes. The version of the extra, oldest one shows whether an agent has missed changes that were dropped.
	tt.recent[t.Share] = append(recent[max(0, len(recent)-recentTopics):], topicChange{t.ID, tt.changes})
}

// TopicsChangedSince returns the existing topics of some shares that were created or changed after a TopicsVersion of the current term.
// latest is the version of the last change in these shares. known is false if a share has had more changes than the state remembers.
func (s *State) TopicsChangedSince(version uint64, shares []string) (changed []topic.Topic, latest uint64, known bool) {
	if version > s.topics.changes {
		return nil, 0, false
	}
	latest, known = version, true
	seen := map[topic.ID]bool{}
	for _, share := range shares {
		recent := s.topics.recent[share]
		if len(recent) == 0 {
			continue
		}
		latest = max(latest, recent[len(recent)-1].version)
		if len(recent) > recentTopics && recent[0].version > version {
			known = false
			continue
		}
		for i := len(recent) - 1; i >= 0 && recent[i].version > version; i-- {
			if t, exists := s.TopicByID(recent[i].id); exists && !seen[t.ID] {
				changed, seen[t.ID] = append(changed, t), true
			}
		}
	}
	return changed, latest, known
}
