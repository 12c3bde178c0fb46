package tunnel

import (
	"cmp"
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
)

// createACLs answers CreateAcls.
//
// Adds ACLs to the agent's group. An invalid one is answered 42, and one that exists already is no error. The others are created
// together or not at all: they are answered 44 if they exceed the group's budget, or if the client could no longer change ACLs
// afterwards. While the group's authorizer is off, the answer is 54.
func (t *Tunnel) createACLs(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.CreateACLsRequest)
	rules, denied, err := t.clientRules(ctx, c, true)
	if err != nil {
		return nil, err
	}
	invalid, isNew := make([]*fault, len(req.Creations)), make([]bool, len(req.Creations))
	var create []acl.ACL
	for i, x := range req.Creations {
		a := acl.ACL{
			Principal: x.Principal, Resource: acl.Resource{Type: acl.ResourceType(x.ResourceType), Name: x.ResourceName},
			Pattern: acl.Pattern(x.ResourcePatternType), Operation: acl.Operation(x.Operation), Permission: acl.Permission(x.PermissionType), Host: x.Host,
		}
		if req.Version == 0 {
			a.Pattern = acl.Literal
		}
		if err := a.Check(); err != nil {
			invalid[i] = &fault{kafka.InvalidRequest, err.Error()}
		} else if isNew[i] = denied == nil && !rules.Policy.Has(a); isNew[i] {
			create = append(create, a)
		}
	}
	var refused *fault
	if len(create) > 0 {
		refused = checkLockOut(c, new(rules.Policy.With(create...)))
	}
	if refused == nil {
		if refused, err = t.changeRules(ctx, c, &controlpb.ClientRulesChange{Create: controlpb.EncodeACLs(create)}); err != nil {
			return nil, err
		}
	}
	resp := kmsg.NewPtrCreateACLsResponse()
	for i := range req.Creations {
		f := cmp.Or(denied, invalid[i])
		if isNew[i] {
			f = refused
		}
		result := kmsg.NewCreateACLsResponseResult()
		if f != nil {
			result.ErrorCode, result.ErrorMessage = f.code, f.message()
		}
		resp.Results = append(resp.Results, result)
	}
	return resp, nil
}
