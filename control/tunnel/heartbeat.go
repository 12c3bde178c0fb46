package tunnel

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/coordinator"
)

// heartbeat answers Heartbeat. Sessions are only in the leader's memory: after
// an election every member gets its whole session timeout again. In a group of the
// consumer protocol, a heartbeat also notices changes of the member's topics.
func (t *Tunnel) heartbeat(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.HeartbeatRequest)
	tm, err := t.serving()
	if err != nil {
		return nil, err
	}
	resp := kmsg.NewPtrHeartbeatResponse()
	var view coordinator.View
	most := 0
	if resp.ErrorCode = checkGroupName(req.Group, false); resp.ErrorCode == 0 {
		t.backend.Peek(func(s *control.State) {
			resp.ErrorCode, view, most = t.authorizeGroupIn(s, c, req.Group), c.view(s), int(s.MaxConsumerGroups(c.who.Group))
		})
	}
	if resp.ErrorCode != 0 {
		return resp, nil
	}
	who := coordinator.Identity{Group: req.Group, Member: req.MemberID, Instance: text(req.InstanceID), Generation: req.Generation}
	var query *coordinator.TopicQuery
	beat := func(m *coordinator.Machine, now int64) {
		query = m.Refresh(now, who, view, most)
		resp.ErrorCode = m.Heartbeat(now, who)
	}
	if err := tm.withMachine(beat); err != nil || query == nil {
		return resp, err
	}
	if view.Found, err = t.findTopics(ctx, c, view, query); err != nil {
		return nil, err
	}
	return resp, tm.withMachine(beat)
}
