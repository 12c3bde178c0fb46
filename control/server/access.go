package server

import (
	"context"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/tally"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Access reports who can read and write a topic.
func (s *service) Access(ctx context.Context, r *controlpb.AccessRequest) (answer *controlpb.AccessResponse, err error) {
	if _, err := s.authorizeRead(ctx, control.CallAccessConfig, 0, 0, 0); err != nil {
		return nil, err
	}
	if err := segment.CheckName("group", r.GetGroup()); err != nil && r.GetGroup() != "" {
		return nil, fmt.Errorf("%w: %w", errInvalid, err)
	}
	var t topic.Topic
	var known bool
	s.node.Peek(func(st *control.State) { t, known = st.TopicByName(r.GetTopic()) })
	// Uses are written to the audit once per interval. Read the pending ones first, so that a use that is being written shows up in one of the
	// two places.
	var waiting map[string][]tally.Who
	if known {
		waiting = s.tally.Movers(t.ID)
	}
	s.read(func(st *control.State, visited func(int)) { answer = st.Access(r, visited) })
	for _, a := range answer.GetAccess() {
		for _, id := range a.GetIdentities() {
			if slices.ContainsFunc(waiting[a.GetRole()], func(who tally.Who) bool { return who.Group == a.GetGroup() && who.Binding == id.GetBinding() }) {
				id.LastUsed = s.node.Now()
			}
		}
	}
	return answer, nil
}
