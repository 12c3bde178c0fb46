package tunnel

import (
	"cmp"
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/text/limittext"
)

// filtersAtOnce limits the filters of a request, because each may have to look at all ACLs of the group.
const filtersAtOnce = 1000

// deleteACLs answers DeleteAcls.
//
// Deletes the ACLs of the agent's group that the filters select, and lists them for each filter. They are deleted together or not
// at all: the answer is 44 if the client could no longer change ACLs afterwards. While the group's authorizer is off, the answer is 54.
func (t *Tunnel) deleteACLs(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.DeleteACLsRequest)
	rules, refused, err := t.clientRules(ctx, c, true)
	if err != nil {
		return nil, err
	}
	if refused == nil && len(req.Filters) > filtersAtOnce {
		refused = &fault{kafka.PolicyViolation, limittext.Fixed(filtersAtOnce, "send several requests", "the request has %d filters", len(req.Filters))}
	}
	invalid, selected := make([]*fault, len(req.Filters)), make([][]acl.ACL, len(req.Filters))
	var gone []acl.ACL
	for i := 0; i < len(req.Filters) && refused == nil && len(gone) <= rulesAtOnce; i++ { // changeRules refuses more
		var filter acl.Filter
		if filter, invalid[i] = aclFilter(req.Version, &req.Filters[i]); invalid[i] == nil {
			selected[i] = rules.Policy.Find(filter)
			gone = append(gone, selected[i]...)
		}
	}
	if len(gone) > 0 {
		refused = checkLockOut(c, new(rules.Policy.Without(gone...)))
	}
	if refused == nil {
		if refused, err = t.changeRules(ctx, c, &controlpb.ClientRulesChange{Delete: controlpb.EncodeACLs(gone)}); err != nil {
			return nil, err
		}
	}
	resp := kmsg.NewPtrDeleteACLsResponse()
	for i := range req.Filters {
		result := kmsg.NewDeleteACLsResponseResult()
		if f := cmp.Or(invalid[i], refused); f != nil {
			result.ErrorCode, result.ErrorMessage, selected[i] = f.code, f.message(), nil
		}
		for _, a := range selected[i] {
			x := kmsg.NewDeleteACLsResponseResultMatchingACL()
			x.ResourceType, x.ResourceName, x.ResourcePatternType = kmsg.ACLResourceType(a.Type), a.Name, kmsg.ACLResourcePatternType(a.Pattern)
			x.Principal, x.Host, x.Operation, x.PermissionType = a.Principal, a.Host, kmsg.ACLOperation(a.Operation), kmsg.ACLPermissionType(a.Permission)
			result.MatchingACLs = append(result.MatchingACLs, x)
		}
		resp.Results = append(resp.Results, result)
	}
	return resp, nil
}
