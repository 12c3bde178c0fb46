package tunnel

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

func commitIn(group string, topics ...string) *kmsg.OffsetCommitRequest {
	req := kmsg.NewPtrOffsetCommitRequest()
	req.Group, req.Generation = group, -1
	for _, name := range topics {
		req.Topics = append(req.Topics, kmsg.OffsetCommitRequestTopic{Topic: name, Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: 1}}})
	}
	return req
}

// TestI6OffsetsOfOthersRevealNoTopic: a caller that may use another group's consumer group gets the same answer for a hidden topic, in
// which that has offsets, as for one that doesn't exist.
func TestI6OffsetsOfOthersRevealNoTopic(t *testing.T) {
	w := newSecuredTransactions(t)
	if got := codesOf(w.as(analytics).get(commitIn("analytics-g", "paid-eu"))); got != "0" {
		t.Fatalf("commit: %s", got)
	}
	roles := []string{controlpb.RoleProduce, controlpb.RoleFetch}
	w.change(&controlpb.WallChange{Change: &controlpb.WallChange_PutBinding{PutBinding: &controlpb.Binding{
		Name: "rival", Group: "rival", Roles: roles, IdPrefixes: []string{access.AnyID}, Match: &controlpb.Match{Method: "mtls", Uri: "spiffe://rival/agents"},
	}}})
	w.as(access.Caller{Identity: "r", Binding: "rival", Group: "rival", Agent: "r1", Roles: roles})
	p := w.begin("rival-t")
	for what, ask := range map[string]func(topic string) kmsg.Request{
		"TxnOffsetCommit": func(topic string) kmsg.Request { return w.holding(p, "rival-t", "analytics-g", topic) },
		"OffsetCommit":    func(topic string) kmsg.Request { return commitIn("analytics-g", topic) },
		"OffsetFetch": func(topic string) kmsg.Request {
			req := kmsg.NewPtrOffsetFetchRequest()
			req.Group, req.Topics = "analytics-g", []kmsg.OffsetFetchRequestTopic{{Topic: topic, Partitions: []int32{0}}}
			req.Groups = []kmsg.OffsetFetchRequestGroup{asOneGroup(req)}
			return req
		},
		"OffsetDelete": func(topic string) kmsg.Request {
			req := kmsg.NewPtrOffsetDeleteRequest()
			req.Group, req.Topics = "analytics-g", []kmsg.OffsetDeleteRequestTopic{{Topic: topic, Partitions: []kmsg.OffsetDeleteRequestTopicPartition{{}}}}
			return req
		},
	} {
		if hidden, unknown := codesOf(w.get(ask("paid-eu"))), codesOf(w.get(ask("nowhere"))); strings.ReplaceAll(hidden, "paid-eu", "nowhere") != unknown {
			t.Errorf("%s: %s for a hidden topic, %s for an unknown one", what, hidden, unknown)
		}
	}
}

func TestConsumerGroupsCountForTheCallersGroup(t *testing.T) {
	w := newSecuredTransactions(t)
	w.change(&controlpb.WallChange{Change: &controlpb.WallChange_PutGroup{PutGroup: &controlpb.AgentGroup{
		Name: "analytics", Budgets: &controlpb.Budgets{ConsumerGroups: new(int64(1))},
	}}})
	w.as(analytics)
	if first, second := codesOf(w.get(commitIn("analytics-1", "events"))), codesOf(w.get(commitIn("analytics-2", "events"))); first != "0" || second != "15" {
		t.Errorf("with a budget of one, two consumer groups commit with %s and %s", first, second)
	}
	join := func(group string) string {
		req := kmsg.NewPtrJoinGroupRequest()
		req.Group, req.SessionTimeoutMillis, req.ProtocolType, req.Protocols = group, 60_000, "consumer", []kmsg.JoinGroupRequestProtocol{{Name: "range"}}
		return codesOf(w.get(req))
	}
	if first, second := join("analytics-1"), join("analytics-2"); first != "79" || second != "15" {
		t.Errorf("members join them with %s and %s", first, second)
	}
	if got := codesOf(w.as(operator).get(commitIn("analytics-3", "events"))); got != "0" {
		t.Errorf("an operator commits with %s", got)
	}
}
