package data

import (
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// isShareGroup reports whether a name is that of one of Kafka's share groups.
func isShareGroup(ctx context.Context, o *cli.Operator, name string) (bool, error) {
	request := kmsg.NewPtrListGroupsRequest()
	request.TypesFilter = []string{"share"}
	answer, err := cli.Ask[*kmsg.ListGroupsResponse](ctx, o, 5, request)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(answer.Groups, func(g kmsg.ListGroupsResponseGroup) bool { return g.Group == name }), nil
}

// describeShareGroup prints a share group with the JSON fields of a consumer group. All records before "committed" are done.
func describeShareGroup(ctx context.Context, o *cli.Operator, name string) error {
	answer, err := cli.Ask[*kmsg.ShareGroupDescribeResponse](ctx, o, 1, &kmsg.ShareGroupDescribeRequest{GroupIDs: []string{name}})
	if err != nil {
		return err
	}
	if len(answer.Groups) != 1 {
		return fmt.Errorf("describe share group %s: answered for %d groups", name, len(answer.Groups))
	}
	group := answer.Groups[0]
	if err := cli.Refused("describe share group "+name, group.ErrorCode, group.ErrorMessage); err != nil {
		return err
	}
	partitions, err := sharePartitions(ctx, o, name)
	if err != nil {
		return err
	}
	members := make([]map[string]string, len(group.Members))
	for i, m := range group.Members {
		members[i] = map[string]string{"id": m.MemberID, "client_id": m.ClientID, "host": m.ClientHost}
	}
	rows := make([][]any, len(partitions))
	for i, p := range partitions {
		rows[i] = []any{p.Topic, p.Partition, p.Committed, p.LogEnd, p.Lag, fmt.Sprintf("%.1f", p.LagSeconds)}
	}
	if !o.JSON {
		count := fmt.Sprint(len(members))
		if len(members) == 0 && group.GroupState == "Stable" { // the caller only owns a share that the group reads
			count = "hidden"
		}
		fmt.Fprintf(o.Out, "group    %s\ntype     share\nstate    %s\nmembers  %s\n", name, group.GroupState, count)
	}
	data := map[string]any{"group": name, "type": "share", "state": group.GroupState, "members": members, "partitions": partitions}
	return printLag(ctx, o, data, "TOPIC\tPARTITION\tSTART\tLOG END\tLAG\tLAG SECONDS", rows, readersOf(name, group.GroupState, partitions))
}

// sharePartitions returns the progress of a share group in the partitions from which members have fetched.
func sharePartitions(ctx context.Context, o *cli.Operator, name string) ([]groupPartition, error) {
	request := &kmsg.DescribeShareGroupOffsetsRequest{Groups: []kmsg.DescribeShareGroupOffsetsRequestGroup{{GroupID: name}}}
	answer, err := cli.Ask[*kmsg.DescribeShareGroupOffsetsResponse](ctx, o, 1, request)
	if err != nil {
		return nil, err
	}
	all := []groupPartition{}
	var lags []int64
	for _, g := range answer.Groups {
		if err := cli.Refused("offsets of share group "+name, g.ErrorCode, g.ErrorMessage); err != nil {
			return nil, err
		}
		for _, t := range g.Topics {
			for _, p := range t.Partitions {
				if p.StartOffset >= 0 {
					all = append(all, groupPartition{Topic: t.Topic, Partition: p.Partition, Committed: topic.Offset(p.StartOffset), topic: topic.Topic{ID: t.TopicID}})
					lags = append(lags, p.Lag)
				}
			}
		}
	}
	err = addLag(ctx, o, all)
	for i := range all {
		all[i].Lag = lags[i] // without the later records that are done
	}
	return all, err
}

// resetShareGroup starts the queues of a share group at other offsets.
func resetShareGroup(ctx context.Context, o *cli.Operator, name string, resets []topicReset) error {
	request := &kmsg.AlterShareGroupOffsetsRequest{GroupID: name}
	for _, r := range resets {
		t := kmsg.AlterShareGroupOffsetsRequestTopic{Topic: r.Topic}
		for i, offset := range r.Offsets {
			t.Partitions = append(t.Partitions, kmsg.AlterShareGroupOffsetsRequestTopicPartition{Partition: int32(i), StartOffset: int64(offset)})
		}
		request.Topics = append(request.Topics, t)
	}
	answer, err := cli.Ask[*kmsg.AlterShareGroupOffsetsResponse](ctx, o, 0, request)
	if err != nil {
		return err
	}
	if answer.ErrorCode == kerr.NonEmptyGroup.Code {
		return fmt.Errorf("reset share group %s: it has members; stop its consumers first", name)
	}
	for _, t := range answer.Topics {
		for _, p := range t.Partitions {
			if err := cli.Refused(fmt.Sprintf("reset %s of %s/%d", name, t.Topic, p.Partition), p.ErrorCode, p.ErrorMessage); err != nil {
				return err
			}
		}
	}
	return cli.Refused("reset share group "+name, answer.ErrorCode, answer.ErrorMessage)
}
