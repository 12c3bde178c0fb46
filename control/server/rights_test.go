package server

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/meter"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// partners is a cluster with three people, who have the names of their rights. "own" owns the share orders, and "member" belongs to the
// group lab. The groups lab and other read orders. The group other also reads the share hidden, which the group rival writes.
//
// Each name that the owner must not learn contains "hidden" or "rival". The member must not learn those with "other" either.
type partners struct {
	*testbed
	op     *caller
	agents map[string]*agent
	topics map[string]topic.Topic
}

func arnOf(name string) client.Match {
	return client.Match{Method: identity.MethodSigV4, ARN: "arn:aws:iam::222222222222:role/" + name}
}

func newPartners(t *testing.T) *partners {
	w := &partners{testbed: newBed(t), agents: map[string]*agent{}, topics: map[string]topic.Topic{}}
	w.deps.Authenticators = []identity.Authenticator{&fakeSTS{}}
	w.start()
	w.bind("ops", "", "ops")
	w.op = w.person("ops")
	ctx := t.Context()
	bucketRole := func(group, role string) client.ShareRole {
		return client.ShareRole{Group: group, Role: role, ARN: "arn:aws:iam::111111111111:role/bucket-" + group}
	}
	must(t,
		w.op.PutShare(ctx, client.Share{Name: "orders", Bucket: "mem://orders", Roles: []client.ShareRole{bucketRole("lab", "fetch"), bucketRole("other", "fetch")}}),
		w.op.PutShare(ctx, client.Share{Name: "hidden", Bucket: "mem://hidden", Roles: []client.ShareRole{bucketRole("rival", "produce")}}),
		w.op.PutGroup(ctx, client.AgentGroup{Name: "rival", Note: "rival's network", TopicPrefixes: []string{"hidden"}}),
		w.op.PutGroup(ctx, client.AgentGroup{Name: "other", Note: "a hidden note"}),
		w.op.PutGroup(ctx, client.AgentGroup{Name: "lab"}),
		w.op.PutBinding(ctx, client.Binding{Name: "view", Match: arnOf("view"), View: true}),
		w.op.PutBinding(ctx, client.Binding{Name: "own", Match: arnOf("own"), Own: []string{"orders"}}),
		w.op.PutBinding(ctx, client.Binding{Name: "member", Match: arnOf("member"), Member: []string{"lab"}}),
		w.op.PutBinding(ctx, client.Binding{Name: "consultant", Match: arnOf("consultant"), Own: []string{"hidden", "orders"}, Member: []string{"lab", "rival"}}),
	)
	for _, g := range []client.AccessGrant{
		{Name: "shop-in", Group: "shop", Share: "orders", Access: "produce", Create: true},
		{Name: "lab-out", Group: "lab", Share: "orders", Access: "fetch", Topic: "paid"},
		{Name: "other-out", Group: "other", Share: "orders", Access: "fetch"},
		{Name: "hidden-out", Group: "other", Share: "hidden", Access: "fetch"},
		{Name: "rival-in", Group: "rival", Share: "hidden", Access: "produce", Create: true},
	} {
		must(t, w.op.PutGrant(ctx, g))
		if w.agents[g.Group] == nil {
			must(t, w.op.PutBinding(ctx, client.Binding{Name: g.Group, Match: arnOf(g.Group), Group: g.Group, Roles: []string{g.Access}, IDPrefixes: []string{g.Group + "-"}}))
			w.agents[g.Group] = w.member(g.Group+"1", g.Group, g.Access)
		}
	}
	for name, group := range map[string]string{"paid": "shop", "other-topic": "shop", "hidden-topic": "rival", "hidden-deleted": "rival"} {
		w.topics[name] = w.agents[group].topic(t, name)
	}
	for name, group := range map[string]string{"paid": "shop", "hidden-topic": "rival"} {
		c := w.agents[group].commit(1, topic.Partition{Topic: w.topics[name].ID}, uint32(len(name)))
		c.Share = w.topics[name].Share
		send(t, w.agents[group].commits(t), c)
	}
	w.commitOffset("lab", "lab-app", "paid")
	w.commitOffset("other", "other-app", "paid")
	w.commitOffset("other", "other-app", "hidden-topic")
	w.commitOffset("other", "other-hidden", "hidden-topic")
	if code := deleteTopic(t, w.op.Client, "hidden-deleted"); code != 0 {
		t.Fatal(code)
	}
	for group, share := range map[string]string{"lab": "orders", "other": "orders", "rival": "hidden"} {
		w.node.service.meters.add(w.agents[group].grant.Session, []*controlpb.ShareMeter{{Share: share, Totals: slices.Repeat([]int64{1}, len(meter.Counts{}))}})
	}
	must(t, w.node.service.writeMeters(ctx))
	return w
}

// person returns a client that logs in with a role.
func (b *testbed) person(name string) *caller { return b.as("", "", nil, role(name)) }

// askKafka sends a Kafka request through the tunnel.
func askKafka[R kmsg.Response](t testing.TB, c *client.Client, version int16, request kmsg.Request) R {
	t.Helper()
	request.SetVersion(version)
	body, err := c.Call(t.Context(), client.TunnelCall{Key: request.Key(), Version: version, Body: request.AppendTo(nil)})
	must(t, err)
	answer := request.ResponseKind()
	must(t, answer.ReadFrom(body))
	return answer.(R)
}

func commitRequest(consumerGroup, name string) *kmsg.OffsetCommitRequest {
	return &kmsg.OffsetCommitRequest{Group: consumerGroup, Generation: -1, Topics: []kmsg.OffsetCommitRequestTopic{
		{Topic: name, Partitions: []kmsg.OffsetCommitRequestTopicPartition{{LeaderEpoch: -1}}},
	}}
}

func (w *partners) commitOffset(group, consumerGroup, name string) {
	w.t.Helper()
	if answer := askKafka[*kmsg.OffsetCommitResponse](w.t, w.agents[group].Client, 8, commitRequest(consumerGroup, name)); answer.Topics[0].Partitions[0].ErrorCode != 0 {
		w.t.Fatalf("%+v", answer)
	}
}

func deleteTopic(t testing.TB, c *client.Client, name string) int16 {
	t.Helper()
	return askKafka[*kmsg.DeleteTopicsResponse](t, c, 5, &kmsg.DeleteTopicsRequest{TopicNames: []string{name}}).Topics[0].ErrorCode
}

func createTopicIn(t testing.TB, c *client.Client, share, name string, partitions int32) int16 {
	t.Helper()
	return askKafka[*kmsg.CreateTopicsResponse](t, c, 5, &kmsg.CreateTopicsRequest{Topics: []kmsg.CreateTopicsRequestTopic{{
		Topic: name, NumPartitions: partitions, ReplicationFactor: -1, Configs: []kmsg.CreateTopicsRequestTopicConfig{{Name: topic.ShareConfig, Value: &share}},
	}}}).Topics[0].ErrorCode
}

func namesOf[T any](all []T, name func(T) string) string {
	var names []string
	for _, x := range all {
		names = append(names, name(x))
	}
	slices.Sort(names)
	return strings.Join(names, " ")
}

// TestPeopleSeeTheirPart: each answer has exactly what the person's right covers.
func TestPeopleSeeTheirPart(t *testing.T) {
	t.Parallel()
	w := newPartners(t)
	for person, want := range map[string]map[string]string{
		"own": {
			"shares": "orders:2", "groups": "", "grants": "lab-out other-out shop-in", "bindings": "consultant lab other own shop",
			"agents": "lab1@ other1@ shop1@", "topics": "other-topic paid", "lags": "lab-app:4 other-app:4", "listed": "lab-app other-app",
			"offsets": "paid", "meter": "lab/orders other/orders", "access": "lab other shop", "budgets": "", "count": "2",
		},
		"member": {
			"shares": "orders:1", "groups": "lab", "grants": "lab-out", "bindings": "consultant lab member",
			"agents": "lab1@lab1:9092", "topics": "paid", "lags": "lab-app:4", "listed": "lab-app",
			"offsets": "", "meter": "lab/orders", "access": "lab", "budgets": "lab", "count": "1",
		},
		"view": {
			"shares": "default:0 hidden:1 orders:2", "groups": "lab other rival", "grants": "hidden-out lab-out other-out rival-in shop-in",
			"bindings": "consultant lab member ops other own rival shop view",
			"agents":   "lab1@lab1:9092 other1@other1:9092 rival1@rival1:9092 shop1@shop1:9092", "topics": "hidden-topic other-topic paid",
			"lags": "lab-app:4 other-app:16 other-hidden:12", "listed": "lab-app other-app other-hidden", "offsets": "hidden-topic paid",
			"meter": "lab/orders other/orders rival/hidden", "access": "lab other shop", "budgets": "lab other rival shop", "count": "3",
		},
	} {
		for what, got := range seenBy(t, w.person(person).Client) {
			if got != want[what] {
				t.Errorf("%s sees the %s %q, want %q", person, what, got, want[what])
			}
		}
	}
}

func seenBy(t *testing.T, c *client.Client) map[string]string {
	t.Helper()
	ctx := t.Context()
	config, err1 := c.AccessConfig(ctx)
	status, err2 := c.Status(ctx)
	activity, err3 := c.Activity(ctx, 0, 0)
	used, err4 := c.Meter(ctx, time.Hour)
	access, err5 := c.Access(ctx, client.AccessQuery{Topic: "paid"})
	budgets, err6 := c.Budgets(ctx, "")
	must(t, err1, err2, err3, err4, err5, err6)
	listed := askKafka[*kmsg.ListGroupsResponse](t, c, 5, &kmsg.ListGroupsRequest{})
	offsets := askKafka[*kmsg.OffsetFetchResponse](t, c, 8, &kmsg.OffsetFetchRequest{Groups: []kmsg.OffsetFetchRequestGroup{{Group: "other-app"}}})
	once := func(names string) string { return strings.Join(slices.Compact(strings.Fields(names)), " ") }
	return map[string]string{
		"shares":   namesOf(config.Shares, func(x client.Share) string { return fmt.Sprint(x.Name, ":", len(x.Roles)) }),
		"groups":   namesOf(config.Groups, func(x client.AgentGroup) string { return x.Name }),
		"grants":   namesOf(config.Grants, func(x client.AccessGrant) string { return x.Name }),
		"bindings": namesOf(config.Bindings, func(x client.Binding) string { return x.Name }),
		"agents":   namesOf(status.Agents, func(x client.Agent) string { return x.Agent + "@" + x.KafkaAddress }),
		"count":    fmt.Sprint(status.Topics),
		"topics":   namesOf(activity.Topics, func(x client.Topic) string { return x.Name }),
		"lags":     namesOf(activity.ConsumerGroups, func(x client.ConsumerGroup) string { return fmt.Sprint(x.Name, ":", x.Records) }),
		"listed":   namesOf(listed.Groups, func(x kmsg.ListGroupsResponseGroup) string { return x.Group }),
		"offsets":  namesOf(offsets.Groups[0].Topics, func(x kmsg.OffsetFetchResponseGroupTopic) string { return x.Topic }),
		"meter":    namesOf(used.Rows, func(x client.Metered) string { return x.Group + "/" + x.Share }),
		"access":   once(namesOf(access.Groups, func(x client.GroupAccess) string { return x.Group })),
		"budgets":  once(namesOf(budgets, func(x client.BudgetUse) string { return x.Group })),
	}
}

// TestOwnerCannotProbeForGroups: why a group has no access is the same for one that exists and one that doesn't.
func TestOwnerCannotProbeForGroups(t *testing.T) {
	t.Parallel()
	owner := newPartners(t).person("own")
	why := func(group string) string {
		a, err := owner.Access(t.Context(), client.AccessQuery{Topic: "paid", Group: group})
		must(t, err)
		return strings.ReplaceAll(fmt.Sprintf("%+v", a), group, "GROUP")
	}
	if hidden, none := why("rival"), why("nobody"); hidden != none || !strings.Contains(hidden, "grant") {
		t.Errorf("%s\n%s", hidden, none)
	}
}

// TestOwnerSeesNoMembers: members of a consumer group name their hosts and all their topics.
func TestOwnerSeesNoMembers(t *testing.T) {
	t.Parallel()
	w := newPartners(t)
	w.node.Peek(func(st *control.State) {
		for _, x := range []struct {
			person, consumerGroup string
			hides                 bool
		}{{"own", "other-app", true}, {"member", "lab-app", false}, {"view", "other-app", false}, {"other", "other-app", false}} {
			if got := st.HidesMembers(access.Caller{Binding: x.person}, x.consumerGroup); got != x.hides {
				t.Errorf("%+v: %v", x, got)
			}
		}
	})
}

// TestOwnerDecidesAboutOneShare: an owner changes what belongs to the share, and nothing that reaches further.
func TestOwnerDecidesAboutOneShare(t *testing.T) {
	t.Parallel()
	w := newPartners(t)
	ctx, owner := t.Context(), w.person("own")
	withRole := func(arn string) client.Share {
		return client.Share{Name: "orders", Bucket: "mem://orders", Roles: []client.ShareRole{{Group: "new", Role: "fetch", ARN: "arn:aws:iam::111111111111:role/" + arn}}}
	}
	before, err := w.op.AccessConfig(ctx)
	must(t, err)
	for what, err := range map[string]error{
		"a grant in another share":       owner.PutGrant(ctx, client.AccessGrant{Name: "x", Group: "lab", Share: "hidden", Access: "fetch"}),
		"another's consumer group":       owner.PutGrant(ctx, client.AccessGrant{Name: "x", Group: "lab", Share: "orders", Access: "offsets", ConsumerGroup: "rival-app"}),
		"a grant in no share":            owner.PutGrant(ctx, client.AccessGrant{Name: "x", Group: "lab", Share: "none", Access: "fetch"}),
		"moving its grant away":          owner.PutGrant(ctx, client.AccessGrant{Name: "lab-out", Group: "lab", Share: "hidden", Access: "fetch"}),
		"replacing another's grant":      owner.PutGrant(ctx, client.AccessGrant{Name: "rival-in", Group: "lab", Share: "orders", Access: "fetch"}),
		"removing another's grant":       owner.RemoveGrant(ctx, "rival-in"),
		"drawing another's topics in":    owner.PutGrant(ctx, client.AccessGrant{Name: "x", Group: "rival", Share: "orders", Access: "produce", Topic: "h", Prefix: true, Create: true}),
		"another share's bucket role":    owner.PutShare(ctx, withRole("bucket-rival")),
		"that role in another spelling":  owner.PutShare(ctx, withRole("path/Bucket-Rival")),
		"the key of the share":           owner.PutShare(ctx, client.Share{Name: "orders", Bucket: "mem://orders", KMSKey: "arn:aws:kms:x"}),
		"a new share":                    owner.PutShare(ctx, client.Share{Name: "new", Bucket: "mem://new"}),
		"removing the share":             owner.RemoveShare(ctx, "orders"),
		"its own binding":                owner.PutBinding(ctx, client.Binding{Name: "own", Match: arnOf("own"), Admin: true}),
		"a binding for agents":           owner.PutBinding(ctx, client.Binding{Name: "x", Match: arnOf("own"), Group: "other", Roles: []string{"fetch"}}),
		"a join token":                   owner.PutJoinToken(ctx, client.JoinToken{Hash: make([]byte, 32), Until: time.Now().Add(time.Hour), Group: "other", Roles: []string{"fetch"}}),
		"a group":                        owner.PutGroup(ctx, client.AgentGroup{Name: "lab"}),
		"revoking a group":               owner.RevokeGroup(ctx, "other"),
		"a viewer's grant":               w.person("view").PutGrant(ctx, client.AccessGrant{Name: "x", Group: "lab", Share: "orders", Access: "fetch"}),
		"a member's grant for its group": w.person("member").PutGrant(ctx, client.AccessGrant{Name: "x", Group: "lab", Share: "orders", Access: "fetch"}),
	} {
		if !errors.Is(err, client.ErrDenied) || strings.Contains(err.Error(), "default") {
			t.Errorf("%s: %v", what, err)
		}
	}
	if after, err := w.op.AccessConfig(ctx); err != nil || !reflect.DeepEqual(after, before) {
		t.Errorf("%v\n%v\n%v", err, before, after)
	}
	must(t,
		owner.PutGrant(ctx, client.AccessGrant{Name: "new", Group: "new", Share: "orders", Access: "produce", Create: true}),
		owner.PutShare(ctx, withRole("bucket-new")), owner.RemoveGrant(ctx, "other-out"),
	)
	events, _, err := owner.AuditPage(ctx, client.AuditSearch{Contains: "other-out", NewestFirst: true})
	if err != nil || len(events) != 2 || events[0].Identity != arnOf("own").ARN {
		t.Errorf("the owner's audit: %+v, %v", events, err)
	}
}

// TestOwnersChangeIsCheckedWhenApplied: an operator may move a grant between the server's check and the command.
func TestOwnersChangeIsCheckedWhenApplied(t *testing.T) {
	t.Parallel()
	w := newPartners(t)
	results, err := w.node.service.propose(t.Context(), access.Caller{}, []string{"orders"}, []*controlpb.WallChange{
		{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: "rival-in"}}, {Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: "lab-out"}},
	}, make([]*controlpb.GrantsSeen, 2))
	if err != nil || results[0].Code != kafka.ClusterAuthorizationFailed || results[1].Code != 0 {
		t.Errorf("%+v, %v", results, err)
	}
}

func TestOwnerDecidesAboutTopics(t *testing.T) {
	t.Parallel()
	w := newPartners(t)
	ctx, owner := t.Context(), w.person("own").Client
	restore := func(id topic.ID, name string) int16 {
		code, _, err := owner.RestoreTopic(ctx, id, name)
		must(t, err)
		return code
	}
	for i, step := range []struct{ got, want int16 }{
		{createTopicIn(t, owner, "orders", "new", 1), 0},
		{createTopicIn(t, owner, "hidden", "new2", 1), kafka.TopicAuthorizationFailed},
		{createTopicIn(t, owner, "orders", "hidden-bait", 1), kafka.TopicAuthorizationFailed},
		{createTopicIn(t, w.person("consultant").Client, "orders", "hidden-ours", 1), 0},
		{createTopicIn(t, w.person("view").Client, "orders", "new3", 1), kafka.TopicAuthorizationFailed},
		{deleteTopic(t, owner, "hidden-topic"), kafka.UnknownTopicOrPartition},
		{deleteTopic(t, w.person("member").Client, "paid"), kafka.TopicAuthorizationFailed},
		{askKafka[*kmsg.OffsetCommitResponse](t, owner, 8, commitRequest("other-app", "paid")).Topics[0].Partitions[0].ErrorCode, kafka.GroupAuthorizationFailed},
		{deleteTopic(t, owner, "paid"), 0},
		{restore(w.topics["hidden-deleted"].ID, "mine"), kafka.UnknownTopicID},
		{restore(w.topics["paid"].ID, "hidden-bait"), kafka.TopicAuthorizationFailed},
		{restore(w.topics["paid"].ID, ""), 0},
	} {
		if step.got != step.want {
			t.Errorf("step %d: code %d, want %d", i+1, step.got, step.want)
		}
	}
}

// TestOwnerLeavesRoomForOthers: an owner can use a tenth of the cluster's grants, topics and partitions.
func TestOwnerLeavesRoomForOthers(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.deps.Authenticators = []identity.Authenticator{&fakeSTS{}}
	b.config.Raft.Limits.MaxGrants, b.config.Raft.Limits.MaxTopics, b.config.Raft.Limits.MaxPartitions = 10, 20, 50
	b.start()
	b.bind("ops", "", "ops")
	ctx, op := t.Context(), b.person("ops")
	must(t, op.PutBinding(ctx, client.Binding{Name: "own", Match: arnOf("own"), Own: []string{"default"}}))
	owner := b.person("own")
	grant := func(c *caller, name string) error {
		return c.PutGrant(ctx, client.AccessGrant{Name: name, Group: "lab", Share: "default", Access: "fetch"})
	}
	must(t, grant(owner, "one"), grant(owner, "one"))
	if err := grant(owner, "two"); err == nil || !strings.Contains(err.Error(), "up to 1") {
		t.Error(err)
	}
	must(t, grant(op, "two"))
	codes := []int16{
		createTopicIn(t, owner.Client, "default", "a", 6), createTopicIn(t, owner.Client, "default", "a", 1), createTopicIn(t, owner.Client, "default", "b", 1),
		createTopicIn(t, owner.Client, "default", "c", 1), createTopicIn(t, op.Client, "default", "c", 1),
	}
	if !slices.Equal(codes, []int16{kafka.PolicyViolation, 0, 0, kafka.PolicyViolation, 0}) {
		t.Error(codes)
	}
}

// TestPersonHasAllMatchingBindings: the rights add up, and each ends with its binding, without a new login.
func TestPersonHasAllMatchingBindings(t *testing.T) {
	t.Parallel()
	w := newPartners(t)
	ctx := t.Context()
	must(t,
		w.op.PutBinding(ctx, client.Binding{Name: "a", Match: arnOf("ann"), Member: []string{"lab", "other"}}),
		w.op.PutBinding(ctx, client.Binding{Name: "b", Match: arnOf("an*"), Own: []string{"orders"}, Member: []string{"lab"}}),
		w.op.PutBinding(ctx, client.Binding{Name: "c", Match: arnOf("ann"), View: true}),
	)
	ann := w.person("ann")
	has := func(want string) {
		t.Helper()
		r, err := ann.Rights(ctx)
		if got := fmt.Sprint(r.Bindings, r.Admin, r.View, r.Own, r.Member); err != nil || got != want {
			t.Errorf("%s, %v; want %s", got, err, want)
		}
	}
	has("[a b c] false true [orders] [lab other]")
	must(t, w.op.PutBinding(ctx, client.Binding{Name: "c", Match: arnOf("bob"), View: true}))
	has("[a b] false false [orders] [lab other]")
	must(t, w.op.RevokeGroup(ctx, "lab"))
	has("[a b] false false [orders] [other]")
	must(t, w.op.RevokeGroup(ctx, "other"))
	has("[b] false false [orders] []")
	must(t, w.op.RemoveBinding(ctx, "b"))
	if _, err := ann.Status(ctx); !errors.Is(err, client.ErrDenied) {
		t.Errorf("without bindings: %v", err)
	}
}

func TestPersonsBindingAdmitsNoAgent(t *testing.T) {
	t.Parallel()
	w := newPartners(t)
	if err := w.as("lab", "a1", []string{"fetch"}, role("member")).asks(t); !errors.Is(err, client.ErrDenied) || !strings.Contains(err.Error(), "as a person") {
		t.Errorf("an agent with a member's identity: %v", err)
	}
	sso := client.Match{Method: access.MethodSSO, Issuer: "https://login.example.com", Claim: "email", Subject: "ann@example.com"}
	pattern := sso
	pattern.Subject = "ann*"
	for says, b := range map[string]client.Binding{
		"can't have a group":  {Match: arnOf("x"), Group: "lab", Roles: []string{"fetch"}, View: true},
		"give the agents a":   {Match: sso, Group: "lab", Roles: []string{"fetch"}},
		"there is no share":   {Match: arnOf("x"), Own: []string{"none"}},
		"the only pattern is": {Match: pattern, View: true},
	} {
		b.Name = "x"
		if err := w.op.PutBinding(t.Context(), b); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%s: %v", says, err)
		}
	}
}

// TestOwnedShareStays: a new share of the same name would belong to the old owner.
func TestOwnedShareStays(t *testing.T) {
	t.Parallel()
	b, _ := boundBed(t)
	ctx, op := t.Context(), b.person("ops")
	must(t, op.PutShare(ctx, client.Share{Name: "old", Bucket: "mem://old"}), op.PutBinding(ctx, client.Binding{Name: "own", Match: arnOf("own"), Own: []string{"old"}}))
	if err := op.RemoveShare(ctx, "old"); err == nil || !strings.Contains(err.Error(), `binding "own"`) {
		t.Error(err)
	}
}

func TestCallsOfAPersonAreLimited(t *testing.T) {
	t.Parallel()
	s := &service{}
	ann := access.Caller{Identity: "ann", Binding: "people"}
	n := 0
	for ; s.limitCalls(ann, callsOfPerson, burstOfPerson) == nil; n++ {
	}
	if n < burstOfPerson {
		t.Errorf("refused after %d calls", n)
	}
	must(t, s.limitCalls(access.Caller{Identity: "bob", Binding: "people"}, callsOfPerson, burstOfPerson), s.countCall(access.Caller{Identity: "ann", Binding: "ops", Admin: true}))
}
