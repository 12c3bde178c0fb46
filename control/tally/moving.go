package tally

import "github.com/isthmusdata/isthmus/internal/topic"

// Movers returns who has produced to or fetched from a topic since the last Take, by kind.
func (t *Tally) Movers(id topic.ID) map[string][]Who {
	t.mu.Lock()
	defer t.mu.Unlock()
	movers := map[string][]Who{}
	for k := range t.moved {
		if k.topic == id {
			movers[k.kind] = append(movers[k.kind], k.who)
		}
	}
	return movers
}
