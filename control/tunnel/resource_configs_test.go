package tunnel

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// TestAnAccountManagesOnlyItsOwn: make kafkadiff compares what these requests answer to an operator.
func TestAnAccountManagesOnlyItsOwn(t *testing.T) {
	w := newSecured(t)
	w.m.must(t, &controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: 1, Rules: control.Rules}}})
	w.bind("admins", "shop", []string{controlpb.RoleFetch}, true)
	w.SetQuorum(func() ([]QuorumNode, error) {
		return []QuorumNode{{Voter: true, End: 8}, {Voter: true, Leader: true, End: 9}, {End: -1}}, nil
	})
	admin := access.Caller{Identity: "x", Binding: "admins", Group: "shop", Agent: "x1", Roles: []string{controlpb.RoleFetch}, Admin: true}
	const group, metrics, broker = kmsg.ConfigResourceTypeGroupConfig, kmsg.ConfigResourceTypeClientMetrics, kmsg.ConfigResourceTypeBroker
	for _, c := range []struct {
		who                 access.Caller
		kind                kmsg.ConfigResourceType
		name, config, value string
		want                int16
	}{
		{analytics, group, "analytics-app", "share.delivery.count.limit", "3", 0},
		{analytics, group, "analytics-app", "share.delivery.count.limit", "1", kafka.InvalidConfig},
		{analytics, group, "other-app", "share.delivery.count.limit", "3", kafka.GroupAuthorizationFailed},
		{production, group, "prod-app", "share.delivery.count.limit", "3", kafka.GroupAuthorizationFailed},
		{operator, group, "other-app", "share.delivery.count.limit", "4", 0},
		{analytics, metrics, "all", "metrics", "*", kafka.ClusterAuthorizationFailed},
		{operator, metrics, "all", "metrics", "*", kafka.InvalidRequest},
		{admin, metrics, "all", "metrics", "*", 0},
		{admin, metrics, "all", "metrics", "\xff", kafka.InvalidRequest},
		{analytics, broker, "", "num.io.threads", "4", kafka.ClusterAuthorizationFailed},
		{admin, broker, "", "num.io.threads", "4", 0},
		{admin, broker, "", "ssl.keystore.password", "secret", kafka.InvalidRequest},
	} {
		w.who = c.who
		got := get[*kmsg.IncrementalAlterConfigsResponse](t, w.fixture, &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{
			{ResourceType: c.kind, ResourceName: c.name, Configs: []configChange{{Name: c.config, Value: &c.value}}},
		}}).Resources[0]
		if got.ErrorCode != c.want {
			t.Errorf("%s sets %s of %s %q: code %d, want %d: %s", c.who.Binding, c.config, c.kind, c.name, got.ErrorCode, c.want, text(got.ErrorMessage))
		}
	}

	w.who = analytics
	var listed []string
	for _, r := range get[*kmsg.ListConfigResourcesResponse](t, w.fixture, &kmsg.ListConfigResourcesRequest{Version: 1}).ConfigResources {
		listed = append(listed, r.Name)
	}
	if got := fmt.Sprint(listed); got != "[analytics-app __consumer_offsets events paid-eu]" {
		t.Errorf("analytics sees the resources %s", got)
	}
	if got := describeOf(t, w.fixture, group, "other-app"); got.ErrorCode != kafka.GroupAuthorizationFailed {
		t.Errorf("another account's group: %+v", got)
	}
	if got := describeOf(t, w.fixture, metrics, "all", "metrics"); text(got.Configs[0].Value) != "" || len(describeOf(t, w.fixture, broker, "").Configs) > 0 {
		t.Error("analytics sees the subscription or the broker configs of another account")
	}
	for _, code := range []int16{
		get[*kmsg.ElectLeadersResponse](t, w.fixture, &kmsg.ElectLeadersRequest{Version: 1}).ErrorCode,
		get[*kmsg.AlterPartitionAssignmentsResponse](t, w.fixture, &kmsg.AlterPartitionAssignmentsRequest{}).ErrorCode,
		get[*kmsg.UpdateFeaturesResponse](t, w.fixture, &kmsg.UpdateFeaturesRequest{}).ErrorCode,
	} {
		if code != kafka.ClusterAuthorizationFailed {
			t.Errorf("a request for admins got code %d", code)
		}
	}
	for _, c := range []struct {
		who access.Caller
		end int64
	}{{analytics, -1}, {operator, 9}} {
		w.who = c.who
		p := get[*kmsg.DescribeQuorumResponse](t, w.fixture, &kmsg.DescribeQuorumRequest{Topics: []kmsg.DescribeQuorumRequestTopic{
			{Topic: metadataTopic, Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}},
		}}).Topics[0].Partitions[0]
		if p.LeaderID != 2 || p.HighWatermark != c.end || len(p.CurrentVoters) != 2 || p.CurrentVoters[1].LogEndOffset != c.end || len(p.Observers) != 1 {
			t.Errorf("%s sees the quorum %+v", c.who.Binding, p)
		}
	}
}
