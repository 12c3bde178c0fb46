package control

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// listedNews returns an agent's list of fields if the mirror's filter still needs one. The leader has checked that it widens nothing.
func (s *State) listedNews(m *mirrorpb.Mirror, listed *mirrorpb.Listed) *mirrorpb.Listed {
	if listed == nil || s.rules < base.ListRules || listed.GetVersion() != m.GetVersion() || m.GetListed() != 0 || m.GetSettings().GetFilter() == nil {
		return nil
	}
	return listed
}

// list replaces the * of a filter from version 0.6 by a list of fields. The filter keeps its version, because no person has changed it:
// nothing is copied again, and it doesn't count as ever widened.
func (s *State) list(m *mirrorpb.Mirror, t *topicEntry, keep []string) {
	m = proto.CloneOf(m)
	had := m.GetSettings().GetFilter().GetKeep()
	m.ListedNothing = !slices.ContainsFunc(keep, func(text string) bool { return !slices.Contains(had, text) })
	m.Settings.Filter.Keep, m.Listed = keep, s.clock.StateTime
	s.putMirror(m)
	for i := range t.slots { // the counts of paths are by their positions in the filter
		s.mirrors.move(t.topic.ID, int32(i), func(at *mirrorpb.Position) {
			if at.GetCounts() != nil {
				at.Counts.Seen, at.Counts.Since = nil, nil
			}
		})
	}
	s.filterChanged(m, t, false)
	s.recordMirror(authorOf(m), m, "replace the * that covers a hash in mirror %s: %s", t.topic.Name, describeSettings(m.GetSettings()))
}
