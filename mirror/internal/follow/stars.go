package follow

import (
	"errors"

	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

var errStar = errors.New("it waits until the * that covers a hash in its filter is a list of fields")

// Unlisted returns the mirrors that this agent would copy if no * of their filters covered a hash.
func (f *Follower) Unlisted() map[topic.ID]*mirrorpb.Assignment {
	f.mu.Lock()
	defer f.mu.Unlock()
	all := map[topic.ID]*mirrorpb.Assignment{}
	for id, m := range f.mirrors {
		if errors.Is(m.forbidden, errStar) && len(m.cursors) > 0 {
			all[id] = m.Assignment
		}
	}
	return all
}
