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
	_, rights, err := s.authorizePerson(ctx)
	if err != nil {
		return nil, err
	}
	if err := segment.CheckName("group", r.GetGroup()); err != nil && r.GetGroup() != "" {
		return nil, fmt.Errorf("%w: %w", errInvalid, err)
	}
	if r.GetGroup() != "" && !rights.SeesGroup(r.GetGroup()) && len(rights.Own) == 0 {
		return nil, errNoRight(rights, "admin, view or own, or member "+r.GetGroup())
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
	err = s.readFor(ctx, func(st *control.State, visited func(int)) {
		answer = st.AccessFor(rights, r, visited)
		if known && answer.GetShare() != "" && rights.SeesUse(r.GetGroup(), t.Share) {
			answer.WaitsForEncryption = st.WaitsForEncryption(r.GetGroup(), t, visited)
			answer.TooOld = st.Encrypted(t.Share) && slices.Contains(st.OlderGroups(t.Share), r.GetGroup())
		}
	})
	if err != nil {
		return nil, err
	}
	for _, a := range answer.GetAccess() {
		for _, id := range a.GetIdentities() {
			if slices.ContainsFunc(waiting[a.GetRole()], func(who tally.Who) bool { return who.Group == a.GetGroup() && who.Binding == id.GetBinding() }) {
				id.LastUsed = s.node.Now()
			}
		}
	}
	return answer, nil
}
