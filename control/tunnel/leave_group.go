package tunnel

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control/coordinator"
)

// leaveGroup answers LeaveGroup.
//
// From version 3 several members can leave at once, and operators' tools can remove
// static ones by instance id. Each member has its own code. Before version 3 the
// member's code is that of the whole answer. Reasons (v5) are logged.
func (t *Tunnel) leaveGroup(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.LeaveGroupRequest)
	tm, err := t.serving()
	if err != nil {
		return nil, err
	}
	resp := kmsg.NewPtrLeaveGroupResponse()
	if resp.ErrorCode = checkGroupName(req.Group, false); resp.ErrorCode == 0 {
		resp.ErrorCode = t.authorizeGroup(c, req.Group)
	}
	if resp.ErrorCode != 0 {
		return resp, nil
	}
	leavers := []coordinator.Leaver{{Member: req.MemberID}}
	if req.Version >= 3 {
		leavers = leavers[:0]
		for _, m := range req.Members {
			leavers = append(leavers, coordinator.Leaver{Member: m.MemberID, Instance: text(m.InstanceID)})
		}
	}
	var codes []int16
	err = tm.withMachine(func(m *coordinator.Machine, now int64) { resp.ErrorCode, codes = m.Leave(now, req.Group, leavers) })
	if err != nil || resp.ErrorCode != 0 {
		return resp, err
	}
	if req.Version < 3 {
		resp.ErrorCode = codes[0]
		return resp, nil
	}
	for i, m := range req.Members {
		am := kmsg.NewLeaveGroupResponseMember()
		am.MemberID, am.InstanceID, am.ErrorCode = m.MemberID, m.InstanceID, codes[i]
		resp.Members = append(resp.Members, am)
		t.log.Debug("member left", "group", req.Group, "member", m.MemberID, "instance", text(m.InstanceID), "code", codes[i], "reason", text(m.Reason))
	}
	return resp, nil
}
