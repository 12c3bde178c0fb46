package broker

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/wire"
)

// DescribeUserScramCredentials is tunnelled. It describes the users of this agent's group.
func (b *broker) describeUsers() wire.API {
	return b.tunnelled(kmsg.DescribeUserSCRAMCredentials, describeUsersFailed)
}

func describeUsersFailed(_ kmsg.Request, f fault) kmsg.Response {
	resp := kmsg.NewPtrDescribeUserSCRAMCredentialsResponse()
	resp.ErrorCode, resp.ErrorMessage = f.code, f.text
	return resp
}

// AlterUserScramCredentials is tunnelled. It changes the passwords of users of this agent's group.
func (b *broker) alterUsers() wire.API {
	return b.tunnelled(kmsg.AlterUserSCRAMCredentials, alterUsersFailed)
}

func alterUsersFailed(r kmsg.Request, f fault) kmsg.Response {
	req, resp := r.(*kmsg.AlterUserSCRAMCredentialsRequest), kmsg.NewPtrAlterUserSCRAMCredentialsResponse()
	seen := map[string]bool{}
	add := func(user string) {
		if !seen[user] {
			seen[user] = true
			resp.Results = append(resp.Results, kmsg.AlterUserSCRAMCredentialsResponseResult{User: user, ErrorCode: f.code, ErrorMessage: f.text})
		}
	}
	for _, d := range req.Deletions {
		add(d.Name)
	}
	for _, u := range req.Upsertions {
		add(u.Name)
	}
	return resp
}
