package data

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
)

// describeConsumers describes a group of the consumer protocol in the form of a classic one.
func describeConsumers(ctx context.Context, o *cli.Operator, name string) (kmsg.DescribeGroupsResponseGroup, error) {
	var out kmsg.DescribeGroupsResponseGroup
	answer, err := cli.Ask[*kmsg.ConsumerGroupDescribeResponse](ctx, o, 1, &kmsg.ConsumerGroupDescribeRequest{Groups: []string{name}})
	if err != nil {
		return out, err
	}
	if len(answer.Groups) != 1 {
		return out, fmt.Errorf("describe consumer group %s: answered for %d groups", name, len(answer.Groups))
	}
	g := answer.Groups[0]
	out.Group, out.State = name, g.State
	for _, m := range g.Members {
		out.Members = append(out.Members, kmsg.DescribeGroupsResponseGroupMember{MemberID: m.MemberID, ClientID: m.ClientID, ClientHost: m.ClientHost})
	}
	return out, cli.Refused("describe consumer group "+name, g.ErrorCode, g.ErrorMessage)
}
