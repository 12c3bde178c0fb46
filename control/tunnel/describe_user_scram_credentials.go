package tunnel

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/paced"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// describeUsers answers DescribeUserScramCredentials.
//
// Describes the users of the agent's group: those that are named, or all. Users of other groups don't exist for it, and are answered
// 91. A user that is named twice is answered 92.
func (t *Tunnel) describeUsers(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.DescribeUserSCRAMCredentialsRequest)
	resp := kmsg.NewPtrDescribeUserSCRAMCredentialsResponse()
	var names []string
	times := map[string]int{}
	for _, u := range req.Users {
		if times[u.Name]++; times[u.Name] == 1 {
			names = append(names, u.Name)
		}
	}
	var denied *fault
	err := t.backend.View(ctx, func(s *control.State) {
		if denied = t.authorizeCluster(s, c); denied == nil && len(names) == 0 {
			names = s.UserNames(c.who.Group)
		}
	})
	if err != nil {
		return nil, err
	}
	if denied != nil {
		resp.ErrorCode, resp.ErrorMessage = denied.code, denied.message()
		return resp, nil
	}
	err = paced.ReadFor(ctx, &t.readers, t.backend.Peek, func(s *control.State, visited func(int)) {
		for _, name := range names {
			visited(1)
			r := kmsg.DescribeUserSCRAMCredentialsResponseResult{User: name}
			switch u := s.UserIn(c.who.Group, name); {
			case times[name] > 1:
				r.ErrorCode, r.ErrorMessage = kafka.DuplicateResource, optional("the request names user "+safe(name)+" twice")
			case u == nil:
				r.ErrorCode, r.ErrorMessage = kafka.ResourceNotFound, optional("there is no user "+safe(name))
			default:
				for _, x := range u.GetCredentials() {
					r.CredentialInfos = append(r.CredentialInfos, kmsg.DescribeUserSCRAMCredentialsResponseResultCredentialInfo{
						Mechanism: int8(x.GetMechanism()), Iterations: x.GetIterations(),
					})
				}
			}
			resp.Results = append(resp.Results, r)
		}
	})
	return resp, err
}
