package tunnel

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
)

func (f *fixture) withNewestRules(t *testing.T) {
	f.m.must(t, &controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Rules: control.Rules}}})
}

// joinConsumers joins a group with the consumer protocol, and returns the answer and the names of the assigned topics.
func (f *fixture) joinConsumers(t *testing.T, group, regex string, names ...string) (*kmsg.ConsumerGroupHeartbeatResponse, string) {
	t.Helper()
	resp := get[*kmsg.ConsumerGroupHeartbeatResponse](t, f, &kmsg.ConsumerGroupHeartbeatRequest{
		Version: 1, Group: group, MemberID: "m", RebalanceTimeoutMillis: 1000, SubscribedTopicNames: names, SubscribedTopicRegex: &regex,
		Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{},
	})
	var got []string
	if resp.Assignment != nil {
		f.m.Peek(func(s *control.State) {
			for _, at := range resp.Assignment.Topics {
				tp, _ := s.TopicByID(at.TopicID)
				got = append(got, tp.Name)
			}
		})
	}
	slices.Sort(got)
	return resp, strings.Join(got, " ")
}

func TestI6ConsumersGetOnlyGrantedTopics(t *testing.T) {
	w := newSecured(t)
	w.withNewestRules(t)
	w.as(analytics)
	for _, tc := range []struct {
		group, regex string
		names        []string
		code         int16
		want         string
	}{
		{"analytics-1", "[a-z].*", nil, 0, "events paid-eu"},
		{"analytics-2", "event|paid-e|paid-eu", nil, 0, "paid-eu"},
		{"analytics-3", "", []string{"events", "hidden", "other", "nowhere"}, 0, "events"},
		{"analytics-4", "(?<=a)b", nil, kafka.InvalidRegularExpression, ""},
		{"analytics-5", "(abcdefghijklmnopqrstuvwxyz){1000}", nil, kafka.InvalidRegularExpression, ""},
		{"prod-1", ".*", nil, kafka.GroupAuthorizationFailed, ""},
	} {
		if resp, got := w.joinConsumers(t, tc.group, tc.regex, tc.names...); resp.ErrorCode != tc.code || got != tc.want {
			t.Errorf("%+v: code %d, topics %q", tc, resp.ErrorCode, got)
		}
	}
	// By id, a hidden topic looks like a missing one.
	commit := &kmsg.OffsetCommitRequest{Version: 10, Group: "analytics-1", MemberID: "m", Generation: 2}
	fetch := kmsg.OffsetFetchRequestGroup{Group: "analytics-1", MemberID: kmsg.StringPtr("m"), MemberEpoch: 2}
	for _, id := range [][16]byte{w.ids["events"], w.ids["hidden"], {1}} {
		commit.Topics = append(commit.Topics, kmsg.OffsetCommitRequestTopic{TopicID: id, Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: 7}}})
		fetch.Topics = append(fetch.Topics, kmsg.OffsetFetchRequestGroupTopic{TopicID: id, Partitions: []int32{0}})
	}
	stale := fetch
	stale.MemberEpoch = 1
	if got := codesOf(get[kmsg.Response](t, w.fixture, commit)); got != "0 100 100" {
		t.Errorf("commit by id: %s", got)
	}
	if got := codesOf(get[kmsg.Response](t, w.fixture, &kmsg.OffsetFetchRequest{Version: 10, Groups: []kmsg.OffsetFetchRequestGroup{fetch, stale}})); got != "0 /0=7:0 /0=-1:100 /0=-1:100 113" {
		t.Errorf("fetch by id: %s", got)
	}
}

func TestRegularExpressionsObeyACLs(t *testing.T) {
	g := newGuarded(t)
	g.withNewestRules(t)
	readers := may(acl.Read, onGroup("readers"))
	g.only(readers)
	if resp, got := g.joinConsumers(t, "readers", "ord.*"); resp.ErrorCode != 0 || got != "" {
		t.Errorf("without an ACL for the topic: code %d, topics %q", resp.ErrorCode, got)
	}
	g.only(may(acl.Read, onGroup("others")), may(acl.Read, acl.OnTopic("orders")))
	if _, got := g.joinConsumers(t, "others", "ord.*"); got != "orders" {
		t.Errorf("with one: topics %q", got)
	}
}

func TestOtherRequestsMeetAConsumerGroup(t *testing.T) {
	f := newFixture(t)
	f.topic(t, "orders", 1)
	f.withNewestRules(t)
	f.joinConsumers(t, "g", "", "orders")
	partitions := []kmsg.OffsetCommitRequestTopic{{Topic: "orders", Partitions: make([]kmsg.OffsetCommitRequestTopicPartition, 1)}}
	for _, tc := range []struct {
		req  kmsg.Request
		want string
	}{
		{&kmsg.OffsetCommitRequest{Version: 8, Group: "g", MemberID: "m", Generation: 2, Topics: partitions}, "35"},
		{&kmsg.OffsetCommitRequest{Version: 9, Group: "g", MemberID: "m", Generation: 3, Topics: partitions}, "113"},
		{&kmsg.OffsetCommitRequest{Version: 9, Group: "g", Generation: -1, Topics: partitions}, "25"},
		{&kmsg.OffsetCommitRequest{Version: 9, Group: "g", MemberID: "m", Generation: 2, Topics: partitions}, "0"},
		{&kmsg.TxnOffsetCommitRequest{Version: 3, TransactionalID: "t", Group: "g", MemberID: "m", Generation: 3, Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: "orders", Partitions: make([]kmsg.TxnOffsetCommitRequestTopicPartition, 1)}}}, "22"},
		{&kmsg.OffsetDeleteRequest{Group: "g", Topics: []kmsg.OffsetDeleteRequestTopic{{Topic: "orders", Partitions: make([]kmsg.OffsetDeleteRequestTopicPartition, 1)}}}, "0 86"},
		{&kmsg.DescribeGroupsRequest{Version: 6, Groups: []string{"g"}}, "69"},
		{&kmsg.ListGroupsRequest{Version: 5, TypesFilter: []string{"classic"}}, ""},
		{&kmsg.ListGroupsRequest{Version: 5, TypesFilter: []string{"consumer"}, StatesFilter: []string{"stable"}}, "g"},
		{&kmsg.DeleteGroupsRequest{Groups: []string{"g"}}, "68"},
		{&kmsg.LeaveGroupRequest{Group: "g", MemberID: "m"}, "0"},
		{&kmsg.DeleteGroupsRequest{Groups: []string{"g"}}, "0"},
		{&kmsg.ListGroupsRequest{Version: 5}, ""},
	} {
		if got := codesOf(get[kmsg.Response](t, f, tc.req)); got != tc.want {
			t.Errorf("%+v: %q, want %q", tc.req, got, tc.want)
		}
	}
}

func TestARefusedMemberLearnsItsOwnPrefix(t *testing.T) {
	w := newSecured(t)
	w.withNewestRules(t)
	w.as(analytics)
	consumer, _ := w.joinConsumers(t, "prod-1", "", "events")
	share := get[*kmsg.ShareGroupHeartbeatResponse](t, w.fixture, &kmsg.ShareGroupHeartbeatRequest{Version: 1, GroupID: "dashboard", MemberID: "m"})
	described := get[*kmsg.ConsumerGroupDescribeResponse](t, w.fixture, &kmsg.ConsumerGroupDescribeRequest{Groups: []string{"dashboard"}})
	for i, text := range []*string{consumer.ErrorMessage, share.ErrorMessage, described.Groups[0].ErrorMessage} {
		if text == nil {
			t.Errorf("answer %d has no text", i)
		} else if *text != "names here begin with analytics-" {
			t.Errorf("answer %d says %q", i, *text)
		}
	}
}
