package tunnel

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
)

// describeACLs answers DescribeAcls.
//
// Lists the ACLs of the agent's group that a filter selects, by resource. The pattern type MATCH (v1+) finds all that apply to a
// name. Version 0 knows only literal ACLs. While the group's authorizer is off, the answer is 54.
func (t *Tunnel) describeACLs(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.DescribeACLsRequest)
	resp := kmsg.NewPtrDescribeACLsResponse()
	rules, f, err := t.clientRules(ctx, c, true)
	if err != nil {
		return nil, err
	}
	var filter acl.Filter
	if f == nil {
		filter, f = aclFilter(req.Version, &kmsg.DeleteACLsRequestFilter{
			ResourceType: req.ResourceType, ResourceName: req.ResourceName, ResourcePatternType: req.ResourcePatternType,
			Principal: req.Principal, Host: req.Host, Operation: req.Operation, PermissionType: req.PermissionType,
		})
	}
	if f != nil {
		resp.ErrorCode, resp.ErrorMessage = f.code, f.message()
		return resp, nil
	}
	type pattern struct {
		acl.Resource
		acl.Pattern
	}
	at := map[pattern]int{}
	for _, a := range rules.Policy.Find(filter) {
		i, listed := at[pattern{a.Resource, a.Pattern}]
		if !listed {
			r := kmsg.NewDescribeACLsResponseResource()
			r.ResourceType, r.ResourceName, r.ResourcePatternType = kmsg.ACLResourceType(a.Type), a.Name, kmsg.ACLResourcePatternType(a.Pattern)
			i = len(resp.Resources)
			at[pattern{a.Resource, a.Pattern}], resp.Resources = i, append(resp.Resources, r)
		}
		x := kmsg.NewDescribeACLsResponseResourceACL()
		x.Principal, x.Host, x.Operation, x.PermissionType = a.Principal, a.Host, kmsg.ACLOperation(a.Operation), kmsg.ACLPermissionType(a.Permission)
		resp.Resources[i].ACLs = append(resp.Resources[i].ACLs, x)
	}
	return resp, nil
}

// aclFilter reads a filter. Kafka's value for "any" is 1, and 0 is a value that the client doesn't know.
func aclFilter(version int16, x *kmsg.DeleteACLsRequestFilter) (acl.Filter, *fault) {
	pattern := int8(x.ResourcePatternType)
	if version == 0 {
		pattern = int8(acl.Literal)
	}
	var f *fault
	read := func(what string, v, most int8) int8 {
		if v < 1 || v > most {
			f = &fault{kafka.InvalidRequest, fmt.Sprintf("a filter for ACLs can't have the %s %d", what, v)}
		}
		if v == 1 {
			return 0
		}
		return v
	}
	filter := acl.Filter{
		Principal: x.Principal, Name: x.ResourceName, Host: x.Host,
		Type:       acl.ResourceType(read("resource type", int8(x.ResourceType), int8(acl.User))),
		Pattern:    acl.Pattern(read("pattern type", pattern, int8(acl.Prefixed))),
		Operation:  acl.Operation(read("operation", int8(x.Operation), int8(acl.TwoPhaseCommit))),
		Permission: acl.Permission(read("permission type", int8(x.PermissionType), int8(acl.Allow))),
	}
	return filter, f
}
