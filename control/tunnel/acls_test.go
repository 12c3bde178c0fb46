package tunnel

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
)

// guarded is a cluster in which the authorizer of the caller's group is on. Its clients have no login.
type guarded struct {
	*fixture
	t *testing.T
}

func newGuarded(t *testing.T) guarded {
	g := guarded{newFixture(t), t}
	g.m.must(t, &controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Rules: control.Rules}}})
	g.topic(t, "orders", 1)
	g.topic(t, "salaries", 1)
	g.change(&controlpb.ClientRulesChange{Mode: new(int32(acl.On))})
	return g
}

func (g guarded) change(c *controlpb.ClientRulesChange) {
	g.t.Helper()
	c.Group = g.who.Group
	g.m.must(g.t, &controlpb.Command{Op: &controlpb.Command_Acls{Acls: &controlpb.AclsCommand{Change: c}}})
}

// only makes these the only things that clients may do.
func (g guarded) only(allowed ...acl.Attempt) {
	g.t.Helper()
	var acls []acl.ACL
	for _, a := range allowed {
		acls = append(acls, acl.ACL{Principal: acl.Anonymous, Resource: a.Resource, Pattern: acl.Literal, Operation: a.Operation, Permission: acl.Allow, Host: "*"})
	}
	g.change(&controlpb.ClientRulesChange{Delete: controlpb.EncodeACLs(g.rules().Policy.ACLs()), Create: controlpb.EncodeACLs(acls)})
}

func (g guarded) rules() (r *access.ClientRules) {
	g.m.Peek(func(s *control.State) { r = s.ClientRules(g.who.Group) })
	return r
}

func may(op acl.Operation, r acl.Resource) acl.Attempt {
	return acl.Attempt{Operation: op, Resource: r}
}

func TestEveryRequestNamesWhatItNeeds(t *testing.T) {
	for key := range allAPIs() {
		if _, ok := needsOf[key]; !ok {
			t.Errorf("%s has no entry in needsOf", kmsg.NameForKey(key))
		}
	}
}

// TestRequestsNeedKafkasOperations allows each operation in turn. Only those that Apache Kafka accepts may let a request pass.
func TestRequestsNeedKafkasOperations(t *testing.T) {
	orders, readers, writer := acl.OnTopic("orders"), onGroup("readers"), onTransactional("writer")
	described := []acl.Operation{acl.Read, acl.Write, acl.Delete, acl.Alter, acl.Describe}
	commit := &kmsg.OffsetCommitRequest{Version: 8, Group: "readers", Generation: -1, Topics: []kmsg.OffsetCommitRequestTopic{{Topic: "orders", Partitions: make([]kmsg.OffsetCommitRequestTopicPartition, 1)}}}
	txnCommit := &kmsg.TxnOffsetCommitRequest{Version: 3, TransactionalID: "writer", Group: "readers", Generation: -1, Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: "orders", Partitions: make([]kmsg.TxnOffsetCommitRequestTopicPartition, 1)}}}
	fetch := &kmsg.OffsetFetchRequest{Version: 7, Group: "readers", Topics: []kmsg.OffsetFetchRequestTopic{{Topic: "orders", Partitions: []int32{0}}}}
	forget := &kmsg.OffsetDeleteRequest{Group: "readers", Topics: []kmsg.OffsetDeleteRequestTopic{{Topic: "orders", Partitions: []kmsg.OffsetDeleteRequestTopicPartition{{Partition: 7}}}}}
	add := &kmsg.AddPartitionsToTxnRequest{Version: 3, TransactionalID: "writer", Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: "orders", Partitions: []int32{0}}}}
	g := newGuarded(t)
	for _, tc := range []struct {
		req  kmsg.Request
		on   acl.Resource
		want []acl.Operation
	}{
		{commit, readers, []acl.Operation{acl.Read}}, {commit, orders, []acl.Operation{acl.Read}},
		{txnCommit, writer, []acl.Operation{acl.Write}}, {txnCommit, readers, []acl.Operation{acl.Read}}, {txnCommit, orders, []acl.Operation{acl.Read}},
		{fetch, readers, described}, {fetch, orders, described},
		{forget, readers, []acl.Operation{acl.Delete}}, {forget, orders, []acl.Operation{acl.Read}},
		{add, writer, []acl.Operation{acl.Write}}, {add, orders, []acl.Operation{acl.Write}},
		{&kmsg.AddOffsetsToTxnRequest{TransactionalID: "writer", Group: "readers"}, readers, []acl.Operation{acl.Read}},
		{&kmsg.HeartbeatRequest{Group: "readers"}, readers, []acl.Operation{acl.Read}},
		{&kmsg.ConsumerGroupHeartbeatRequest{Group: "readers"}, readers, []acl.Operation{acl.Read}},
		{&kmsg.ConsumerGroupHeartbeatRequest{Group: "readers", MemberID: "m", MemberEpoch: 1, SubscribedTopicNames: []string{"orders"}}, orders, described},
		{&kmsg.ConsumerGroupDescribeRequest{Groups: []string{"readers"}}, readers, described},
		{&kmsg.DescribeGroupsRequest{Groups: []string{"readers"}}, readers, described},
		{&kmsg.DescribeTransactionsRequest{TransactionalIDs: []string{"writer"}}, writer, described},
		{&kmsg.DescribeProducersRequest{Topics: []kmsg.DescribeProducersRequestTopic{{Topic: "orders", Partitions: []int32{0}}}}, orders, []acl.Operation{acl.Read}},
		{&kmsg.CreatePartitionsRequest{Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: "orders"}}}, orders, []acl.Operation{acl.Alter}},
		{&kmsg.CreateTopicsRequest{Topics: []kmsg.CreateTopicsRequestTopic{{Topic: "orders"}}}, orders, []acl.Operation{acl.Create}},
		{&kmsg.DeleteRecordsRequest{Topics: []kmsg.DeleteRecordsRequestTopic{{Topic: "orders", Partitions: make([]kmsg.DeleteRecordsRequestTopicPartition, 1)}}}, orders, []acl.Operation{acl.Delete}},
		{&kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{{ResourceType: 2, ResourceName: "orders"}}}, orders, []acl.Operation{acl.DescribeConfigs, acl.AlterConfigs}},
		{&kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{{ResourceType: 4}}}, acl.TheCluster, []acl.Operation{acl.DescribeConfigs, acl.AlterConfigs}},
		{&kmsg.AlterConfigsRequest{Resources: []kmsg.AlterConfigsRequestResource{{ResourceType: 2, ResourceName: "orders"}}}, orders, []acl.Operation{acl.AlterConfigs}},
		{&kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{ResourceType: 4}}}, acl.TheCluster, []acl.Operation{acl.AlterConfigs}},
		{&kmsg.InitProducerIDRequest{ProducerID: -1, ProducerEpoch: -1}, acl.TheCluster, []acl.Operation{acl.IdempotentWrite}},
		{&kmsg.DescribeACLsRequest{}, acl.TheCluster, described},
		{&kmsg.CreateACLsRequest{Creations: make([]kmsg.CreateACLsRequestCreation, 1)}, acl.TheCluster, []acl.Operation{acl.Alter}},
		{&kmsg.AlterClientQuotasRequest{Entries: make([]kmsg.AlterClientQuotasRequestEntry, 1)}, acl.TheCluster, []acl.Operation{acl.AlterConfigs}},
		{&kmsg.DeleteGroupsRequest{Groups: []string{"readers"}}, readers, []acl.Operation{acl.Delete}},
	} {
		denied := regexp.MustCompile(fmt.Sprintf(`ErrorCode:%d\b`, acl.Attempt{Resource: tc.on}.Code()))
		var passing []acl.Operation
		for op := acl.Read; op <= acl.TwoPhaseCommit; op++ {
			allowed := []acl.Attempt{may(op, tc.on)}
			for _, other := range []acl.Resource{orders, readers, writer} {
				if other != tc.on && tc.on != acl.TheCluster {
					allowed = append(allowed, may(acl.All, other))
				}
			}
			g.only(allowed...)
			if !denied.MatchString(fmt.Sprintf("%+v", get[kmsg.Response](t, g.fixture, tc.req))) {
				passing = append(passing, op)
			}
		}
		if !slices.Equal(passing, tc.want) {
			t.Errorf("%s passes with %v on %s, want %v", kmsg.NameForKey(tc.req.Key()), passing, tc.on, tc.want)
		}
	}
}

func TestAnswersLeaveOutWhatACLsHide(t *testing.T) {
	g := newGuarded(t)
	g.only(may(acl.All, acl.OnTopic("*")), may(acl.All, onGroup("*")))
	for _, group := range []string{"a", "b"} {
		commit := &kmsg.OffsetCommitRequest{Version: 8, Group: group, Generation: -1}
		for _, name := range []string{"orders", "salaries"} {
			commit.Topics = append(commit.Topics, kmsg.OffsetCommitRequestTopic{Topic: name, Partitions: make([]kmsg.OffsetCommitRequestTopicPartition, 1)})
		}
		get[kmsg.Response](t, g.fixture, commit)
	}
	wages := g.topic(t, "wages.eu", 1)
	var reported []acl.Denial
	g.OnACLDenial(func(_ access.Caller, _ acl.Mode, d acl.Denial) { reported = append(reported, d) })

	g.only(may(acl.Read, acl.OnTopic("orders")), may(acl.Read, onGroup("a")), may(acl.Create, acl.TheCluster))
	offsets := &kmsg.OffsetFetchRequest{Version: 8, Groups: []kmsg.OffsetFetchRequestGroup{{Group: "a"}}}
	if groups, offsets := codesOf(get[kmsg.Response](t, g.fixture, &kmsg.ListGroupsRequest{})), codesOf(get[kmsg.Response](t, g.fixture, offsets)); groups != "a" || offsets != "0 orders/0=0:0" {
		t.Errorf("consumer groups %q, offsets %q", groups, offsets)
	}
	if len(reported) > 0 {
		t.Errorf("lists report denials: %v", reported)
	}
	made := get[*kmsg.CreateTopicsResponse](t, g.fixture, &kmsg.CreateTopicsRequest{Version: 7, Topics: []kmsg.CreateTopicsRequestTopic{
		{Topic: "new", NumPartitions: 2, ReplicationFactor: 1}, {Topic: "wages_eu", NumPartitions: 1, ReplicationFactor: 1},
	}}).Topics
	if x := made[0]; x.ErrorCode != 0 || x.ConfigErrorCode != kafka.TopicAuthorizationFailed || len(x.Configs) > 0 || strings.Contains(text(made[1].ErrorMessage), "wages.eu") {
		t.Errorf("without the right to describe: %+v, %s", x, text(made[1].ErrorMessage))
	}
	byID := get[*kmsg.DeleteTopicsResponse](t, g.fixture, &kmsg.DeleteTopicsRequest{Version: 6, Topics: []kmsg.DeleteTopicsRequestTopic{{TopicID: wages}}}).Topics[0]
	if byID.ErrorCode != kafka.TopicAuthorizationFailed || byID.Topic != nil || strings.Contains(text(byID.ErrorMessage), "wages") {
		t.Errorf("a deletion by id: %+v, %s", byID, text(byID.ErrorMessage))
	}

	g.only(may(acl.Describe, acl.TheCluster))
	cluster := get[*kmsg.DescribeClusterResponse](t, g.fixture, &kmsg.DescribeClusterRequest{IncludeClusterAuthorizedOperations: true})
	if groups := codesOf(get[kmsg.Response](t, g.fixture, &kmsg.ListGroupsRequest{})); groups != "a b" || cluster.ClusterAuthorizedOperations != 1<<acl.Describe {
		t.Errorf("with the right to describe the cluster: consumer groups %q, operations %b", groups, cluster.ClusterAuthorizedOperations)
	}
}

func TestACLRequests(t *testing.T) {
	g := newGuarded(t)
	g.change(&controlpb.ClientRulesChange{AddSuperUsers: []string{acl.Anonymous}})
	valid := kmsg.CreateACLsRequestCreation{ResourceType: 2, ResourceName: "ord", ResourcePatternType: 4, Principal: "User:a", Host: "*", Operation: 3, PermissionType: 3}
	create := func(version int16, changes ...func(*kmsg.CreateACLsRequestCreation)) (codes []int16) {
		req := &kmsg.CreateACLsRequest{Version: version}
		for i, change := range changes {
			req.Creations = append(req.Creations, valid)
			change(&req.Creations[i])
		}
		for _, r := range get[*kmsg.CreateACLsResponse](t, g.fixture, req).Results {
			codes = append(codes, r.ErrorCode)
		}
		return codes
	}
	type creation = kmsg.CreateACLsRequestCreation
	same := func(*creation) {}
	got := create(3, same, same, func(c *creation) { c.Principal = "a" }, func(c *creation) { c.ResourceName = "" }, func(c *creation) { c.ResourceName = "\xff" },
		func(c *creation) { c.ResourceType = 4 }, func(c *creation) { c.ResourcePatternType = 2 }, func(c *creation) { c.Operation = 1 }, func(c *creation) { c.Operation = 15 })
	if want := []int16{0, 0, 42, 42, 42, 42, 42, 42, 0}; !slices.Equal(got, want) {
		t.Errorf("codes %v, want %v", got, want)
	}
	before := g.rules()
	if create(3, same); g.rules() != before {
		t.Error("an ACL that exists was written again")
	}
	create(0, same) // literal
	for _, tc := range []struct {
		version int16
		pattern kmsg.ACLResourcePatternType
		name    *string
		want    int
	}{{3, 1, nil, 3}, {0, 1, nil, 1}, {3, 2, new("orders"), 2}, {3, 2, new("ord"), 3}, {3, 3, new("orders"), 0}, {3, 0, nil, -42}} {
		resp := get[*kmsg.DescribeACLsResponse](t, g.fixture, &kmsg.DescribeACLsRequest{
			Version: tc.version, ResourceType: 1, ResourceName: tc.name, ResourcePatternType: tc.pattern, Operation: 1, PermissionType: 1,
		})
		n := -int(resp.ErrorCode)
		for _, r := range resp.Resources {
			n += len(r.ACLs)
		}
		if n != tc.want {
			t.Errorf("version %d, pattern %d, name %q: %d, want %d", tc.version, tc.pattern, text(tc.name), n, tc.want)
		}
	}

	all := kmsg.DeleteACLsRequestFilter{ResourceType: 1, ResourcePatternType: 1, Operation: 1, PermissionType: 1}
	remove := func(filters ...kmsg.DeleteACLsRequestFilter) (got string) {
		for _, r := range get[*kmsg.DeleteACLsResponse](t, g.fixture, &kmsg.DeleteACLsRequest{Version: 3, Filters: filters}).Results[:2] {
			got += fmt.Sprintf("%d:%d ", r.ErrorCode, len(r.MatchingACLs))
		}
		return got
	}
	if got := remove(slices.Repeat([]kmsg.DeleteACLsRequestFilter{all}, filtersAtOnce+1)...); got != "44:0 44:0 " {
		t.Errorf("too many filters: %s", got)
	}
	own := g.who
	g.who.Group = "other"
	if got := remove(all, all); got != "54:0 54:0 " {
		t.Errorf("at a group whose authorizer is off: %s", got)
	}
	g.change(&controlpb.ClientRulesChange{Mode: new(int32(acl.Shadow))})
	if got := remove(all, all); got != "0:0 0:0 " {
		t.Errorf("at another group: %s", got)
	}
	if g.who = own; remove(all, kmsg.DeleteACLsRequestFilter{}) != "0:3 42:0 " || len(g.rules().Policy.ACLs()) != 0 {
		t.Errorf("ACLs are left: %v", g.rules().Policy.ACLs())
	}

	g.ruleChanges.groups[own.Group].SetBurst(0)
	if got := create(3, same); got[0] != kafka.ThrottlingQuotaExceeded {
		t.Errorf("beyond the group's rate: %v", got)
	}
}

func TestQuotaRequests(t *testing.T) {
	g := newGuarded(t)
	g.change(&controlpb.ClientRulesChange{Mode: new(int32(acl.Off))})
	type entity = []kmsg.AlterClientQuotasRequestEntryEntity
	entry := func(e entity, key string, value float64) kmsg.AlterClientQuotasRequestEntry {
		return kmsg.AlterClientQuotasRequestEntry{Entity: e, Ops: []kmsg.AlterClientQuotasRequestEntryOp{{Key: key, Value: value}}}
	}
	const rate = "producer_byte_rate"
	a, b, c := new("a"), new("b"), new("c")
	req := &kmsg.AlterClientQuotasRequest{Version: 1, ValidateOnly: true, Entries: []kmsg.AlterClientQuotasRequestEntry{
		entry(entity{{Type: "user", Name: a}}, rate, 1), entry(entity{{Type: "user"}}, rate, 2), entry(entity{{Type: "client-id"}, {Type: "user", Name: a}}, rate, 3),
		entry(entity{{Type: "client-id", Name: a}}, rate, 4),
		entry(entity{{Type: "user", Name: a}}, rate, 5), entry(entity{{Type: "ip"}}, "connection_creation_rate", 1), entry(nil, rate, 1),
		entry(entity{{Type: "user", Name: new("")}}, rate, 1), entry(entity{{Type: "user", Name: b}}, "rate", 1), entry(entity{{Type: "user", Name: c}}, rate, 0),
	}}
	for _, stored := range []int{0, 4} {
		var codes []int16
		for _, e := range get[*kmsg.AlterClientQuotasResponse](t, g.fixture, req).Entries {
			codes = append(codes, e.ErrorCode)
		}
		if want := []int16{0, 0, 0, 0, 42, 42, 42, 42, 42, 42}; !slices.Equal(codes, want) || len(g.rules().Quotas) != stored {
			t.Errorf("validate only %t: codes %v, quotas %v", req.ValidateOnly, codes, g.rules().Quotas)
		}
		req.ValidateOnly = false
	}
	type filter = []kmsg.DescribeClientQuotasRequestComponent
	for _, tc := range []struct {
		filter filter
		strict bool
		want   string
	}{
		{nil, false, "0 3 1 2 4"}, {nil, true, "0"}, {filter{{EntityType: "user", Match: a}}, false, "0 3 1"}, {filter{{EntityType: "user", Match: a}}, true, "0 1"},
		{filter{{EntityType: "user", MatchType: 1}}, true, "0 2"}, {filter{{EntityType: "client-id", MatchType: 2}}, false, "0 3 4"},
		{filter{{EntityType: "ip", MatchType: 2}}, false, "0"}, {filter{{EntityType: "user"}}, false, "42"}, {filter{{EntityType: "team", Match: a}}, false, "35"},
	} {
		resp := get[*kmsg.DescribeClientQuotasResponse](t, g.fixture, &kmsg.DescribeClientQuotasRequest{Version: 1, Components: tc.filter, Strict: tc.strict})
		got := fmt.Sprint(resp.ErrorCode)
		for _, e := range resp.Entries {
			got += fmt.Sprint(" ", e.Values[0].Value)
		}
		if got != tc.want {
			t.Errorf("%+v, strict %t: %s, want %s", tc.filter, tc.strict, got, tc.want)
		}
	}
}
