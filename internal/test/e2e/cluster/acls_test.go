//go:build e2e

package cluster

import (
	"bytes"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// withUsers starts an agent of a group whose clients log in, and creates users in the group.
func (l *testCluster) withUsers(name, group string, users ...string) {
	l.t.Helper()
	operator := l.dialControl()
	for _, user := range users {
		l.must(operator.CreateUser(l.ctx, user, []string{group}, "the password of "+user))
	}
	l.addAgent(name, group, rolesOf("produce", "fetch"), func(c *agent.Config) { c.KafkaLogins = []string{"scram"} })
}

// clientOf returns a client that logs in as a user of withUsers.
func (l *testCluster) clientOf(group, user string, options ...kgo.Opt) *kgo.Client {
	l.t.Helper()
	return l.client(group, append(options, kgo.SASL(scram.Auth{User: user, Pass: "the password of " + user}.AsSha256Mechanism()))...)
}

// TestUsersDoWhatTheirACLsAllow: users of one agent get their own answers, and change their group's ACLs but no other's.
func TestUsersDoWhatTheirACLsAllow(t *testing.T) {
	t.Parallel()
	var log lockedBuffer
	l := startControl(t, func(c *controlConfig) { c.AuditInterval = 100 * time.Millisecond })
	l.changeDeps = func(_ string, d *agent.Deps) { d.Log = slog.New(slog.NewTextHandler(&log, nil)) }
	for _, args := range []string{
		"topic create orders", "topic create salaries",
		"acl create --group shop --user writer --operation write --topic ord* --transactional-id writer-1",
		"acl create --group shop --user writer --operation write --transactional-id writer-2",
		"acl create --group shop --user reader --operation READ --topic orders --consumer-group readers",
		"acl create --group shop --user User:admin --operation alter --cluster",
		"acl create --group other --user reader --operation all --topic *",
		"acl mode on --group shop",
	} {
		l.operate(strings.Fields(args)...)
	}
	l.withUsers("shop-1", "shop", "writer", "reader", "admin")

	writer, reader := l.clientOf("shop", "writer"), l.clientOf("shop", "reader", kgo.ConsumerGroup("readers"), kgo.ConsumeTopics("orders"))
	l.produce(writer, texts("orders", "a")...)
	transactional := l.clientOf("shop", "writer", kgo.TransactionalID("writer-1"))
	l.must(transactional.BeginTransaction())
	l.produce(transactional, texts("orders", "b")...)
	l.cannotJoin(transactional, l.clientOf("shop", "writer", withoutTopicIDs))
	l.must(transactional.EndTransaction(l.ctx, kgo.TryCommit))
	l.must(reader.CommitRecords(l.ctx, l.poll(reader, 2)...))
	if err := writer.ProduceSync(l.ctx, texts("salaries", "c")...).FirstErr(); !errors.Is(err, kerr.TopicAuthorizationFailed) {
		t.Errorf("the writer writes salaries: %v", err)
	}
	if err := l.clientOf("shop", "reader", kgo.DisableIdempotentWrite()).ProduceSync(l.ctx, texts("orders", "d")...).FirstErr(); !errors.Is(err, kerr.TopicAuthorizationFailed) {
		t.Errorf("the reader writes orders: %v", err)
	}
	if err := l.clientOf("shop", "writer", kgo.ConsumeTopics("orders")).PollFetches(l.ctx).Err0(); !errors.Is(err, kerr.TopicAuthorizationFailed) {
		t.Errorf("the writer reads orders: %v", err)
	}

	// Clients that ask for all topics at once share an answer only if they have the same rights.
	var asking sync.WaitGroup
	for user, want := range map[string][]int32{"writer": {1<<acl.Write | 1<<acl.Describe}, "reader": {1<<acl.Read | 1<<acl.Describe}, "admin": nil} {
		client := l.clientOf("shop", user)
		asking.Go(func() {
			for range 20 {
				all := kmsg.NewPtrMetadataRequest()
				all.IncludeTopicAuthorizedOperations = true
				answer, err := all.RequestWith(l.ctx, client.SeedBrokers()[0])
				if err != nil {
					t.Errorf("%s lists topics: %v", user, err)
					return
				}
				var got []int32
				for _, topic := range answer.Topics {
					got = append(got, topic.AuthorizedOperations)
				}
				if !slices.Equal(got, want) {
					t.Errorf("%s sees topics with the operations %b, want %b", user, got, want)
				}
			}
		})
	}
	asking.Wait()

	admin := kadm.NewClient(l.clientOf("shop", "admin"))
	all := kadm.NewACLs().AnyResource().Allow().AllowHosts().Operations().ResourcePatternType(kadm.ACLPatternAny)
	if listed, err := admin.DescribeACLs(l.ctx, all); err != nil || len(listed) != 1 || len(listed[0].Described) != 6 {
		t.Errorf("the admin should see the 6 ACLs of its group: %+v, %v", listed, err)
	}
	if listed, err := kadm.NewClient(writer).DescribeACLs(l.ctx, all); err != nil || !errors.Is(listed[0].Err, kerr.ClusterAuthorizationFailed) {
		t.Errorf("the writer lists ACLs: %+v, %v", listed, err)
	}
	lockOut := kadm.NewACLs().Clusters().Deny("User:*").Operations(kadm.OpAll).ResourcePatternType(kadm.ACLPatternLiteral)
	if made, err := admin.CreateACLs(l.ctx, lockOut); err != nil || !errors.Is(made[0].Err, kerr.PolicyViolation) || !strings.Contains(made[0].ErrMessage, "lock out User:admin") {
		t.Errorf("an ACL that locks its author out: %+v, %v", made, err)
	}
	if n := strings.Count(log.String(), "lock out User:admin"); n != 1 {
		t.Errorf("the agent has logged the lock-out %d times:\n%s", n, log.String())
	}
	if gone, err := admin.DeleteACLs(l.ctx, all); err != nil || !errors.Is(gone[0].Err, kerr.PolicyViolation) {
		t.Errorf("the admin deletes its own ACL: %+v, %v", gone, err)
	}
	readers := kadm.NewACLs().Topics("orders").Allow("User:reader").AllowHosts().Operations().ResourcePatternType(kadm.ACLPatternMatch)
	if gone, err := admin.DeleteACLs(l.ctx, readers); err != nil || len(gone[0].Deleted) != 1 {
		t.Errorf("the admin deletes the reader's ACL: %+v, %v", gone, err)
	}
	if err := reader.PollFetches(l.ctx).Err0(); !errors.Is(err, kerr.TopicAuthorizationFailed) {
		t.Errorf("the reader's fetch session goes on: %v", err)
	}
	reader.Close()

	for args, want := range map[string]string{
		"acl list --group other": "reader   allow        all         topic      *",
		"access orders":          `shop    writer   produce   all     allow User:writer write on topics that begin with "ord"`,
		"acl check --group shop --user writer --operation describe --topic orders": "acls     yes      this ACL allows it: allow User:writer write",
	} {
		if got := l.operate(strings.Fields(args)...); !strings.Contains(got, want) {
			t.Errorf("isthmus %s prints\n%s\nwant %s", args, got, want)
		}
	}
	code, stdout, _ := command(t, "acl", "check", "--group", "shop", "--user", "reader", "--operation", "read", "--topic", "orders", "--control", l.controlAddr())
	if code != 1 || !strings.Contains(stdout, "no ACL allows it") {
		t.Errorf("a check of what is denied has the exit code %d:\n%s", code, stdout)
	}
	local := sharingPerson{t, []string{"--control=" + l.controlAddr()}}
	local.says("why orders --group shop --user User:writer --access Write", "user writer of shop can write to orders")
	local.says("why orders --group shop --access write --verbose", "They allow User:writer.")
	local.whyNot("orders --group shop --user nobody", "login")
	local.says(local.whyNot("orders --group shop --user reader", "acls"))
	local.says("why orders --group shop --user reader")
	local.fails(2, "why orders", "--group is missing")
	local.fails(1, "why ordres --group shop", "did you mean orders?")
	eventually.True(t, "the audit has the change and the denial", func() bool {
		audit := l.operate("audit", "--group", "shop", "--limit", "1000")
		return strings.Contains(audit, "User:admin at agent") && strings.Contains(audit, `"User:reader" may not write topic "orders"`)
	})
}

// TestACLsAtTheAgent covers what agents decide without the control plane.
func TestACLsAtTheAgent(t *testing.T) {
	t.Parallel()
	l := startControl(t)
	l.addAgent("prod-1", "prod", rolesOf("produce", "fetch"))
	l.create("open", 1)
	l.create("closed", 1)
	c, batch := l.dial("prod-1"), recordtest.Batch(recordtest.Options{})
	if off := call[*kmsg.DescribeACLsResponse](c, 3, kmsg.NewPtrDescribeACLsRequest()); off.ErrorCode != kafka.SecurityDisabled {
		t.Errorf("DescribeAcls while the authorizer is off: %d", off.ErrorCode)
	}
	c.stored("open", batch)
	c.stored("closed", batch)
	ids := map[string][16]byte{}
	for _, topic := range call[*kmsg.MetadataResponse](c, 12, kmsg.NewPtrMetadataRequest()).Topics {
		ids[said(topic.Topic)] = topic.TopicID
	}
	for _, args := range []string{
		"create --user * --operation read,write --topic open --host 127.0.0.1", "create --user * --operation all --topic closed --host 127.0.0.2",
		"create --user * --operation describe --topic new-*", "create --user * --operation create --topic new-mine", "mode on",
	} {
		l.operate(append([]string{"acl"}, append(strings.Fields(args), "--group", "prod")...)...)
	}
	l.awaitACLs("prod-1", acl.On, 5)

	metadata := kmsg.NewPtrMetadataRequest()
	metadata.AllowAutoTopicCreation = true
	metadata.Topics = []kmsg.MetadataRequestTopic{{Topic: new("new-mine")}, {Topic: new("new-other")}, {Topic: new("open")}, {TopicID: ids["closed"]}}
	var codes []int16
	for _, topic := range call[*kmsg.MetadataResponse](c, 12, metadata).Topics {
		if codes = append(codes, topic.ErrorCode); said(topic.Topic) == "closed" {
			t.Error("Metadata by id tells the name of a denied topic")
		}
	}
	if want := []int16{0, 29, 0, 29}; !slices.Equal(codes, want) || strings.Contains(l.operate("topic", "list"), "new-other") {
		t.Errorf("Metadata that may create topics: %v, want %v", codes, want)
	}
	inTransaction := produceRequest(-1, "open", recordtest.Batch(recordtest.Options{Idempotent: true, ProducerID: c.producerID(), Transactional: true}))
	inTransaction.TransactionID = new("theirs")
	if got := errorCodes(call[*kmsg.ProduceResponse](c, 9, inTransaction)); !slices.Equal(got, []int16{kafka.TransactionalIDAuthorizationFailed}) {
		t.Errorf("a batch in another's transaction: %v", got)
	}
	fetches := func(when string) {
		t.Helper()
		for name, want := range map[string]int16{"open": 0, "closed": 29, "__consumer_offsets": 29} {
			for _, version := range []int16{12, 17} {
				r := fetchRequest(name, 0, 0)
				r.Topics[0].TopicID = ids[name]
				if p := c.fetch(version, r)[0]; p.ErrorCode != want || (want == 0) != (len(p.RecordBatches) > 0) {
					t.Errorf("%s, Fetch %d of %s: code %d and %d bytes", when, version, name, p.ErrorCode, len(p.RecordBatches))
				}
			}
		}
	}
	fetches("with the control plane")
	l.restartControl(func() {
		if p := c.fetch(12, fetchRequest("closed", 0, 0))[0]; p.ErrorCode != kafka.TopicAuthorizationFailed {
			t.Errorf("without the control plane, Fetch has the code %d", p.ErrorCode)
		}
		if p := c.produce(9, "closed", batch)[0]; p.ErrorCode != kafka.TopicAuthorizationFailed {
			t.Errorf("without the control plane, Produce has the code %d", p.ErrorCode)
		}
	})
	l.must(l.node.Server().WaitReady(l.ctx))
	l.operate("acl", "mode", "off", "--group", "prod")
	l.awaitACLs("prod-1", acl.Off, 5)
	if p := c.fetch(12, fetchRequest("closed", 0, 0))[0]; p.ErrorCode == kafka.TopicAuthorizationFailed {
		t.Error("the authorizer is off, and still denies")
	}
}

// TestUsersAreHeldToTheirQuotas: a user that exceeds its quota must wait and loses nothing, and another user doesn't wait.
func TestUsersAreHeldToTheirQuotas(t *testing.T) {
	t.Parallel()
	l := startControl(t)
	l.operate("topic", "create", "events")
	l.operate("quota", "set", "--group", "shop", "--user", "*", "--bytes-in", "200kB", "--bytes-out", "200kB")
	l.operate("quota", "set", "--group", "shop", "--user", "fast", "--bytes-in", "1GiB", "--bytes-out", "1GiB")
	l.withUsers("shop-1", "shop", "slow", "fast")
	for user, waits := range map[string]bool{"slow": true, "fast": false} {
		var in, out throttles
		value := bytes.Repeat([]byte(user), 110_000) // more than the burst, however slow the machine is
		l.produce(l.clientOf("shop", user, kgo.WithHooks(&in), kgo.ProducerBatchCompression(kgo.NoCompression())), &kgo.Record{Topic: "events", Value: value})
		l.poll(l.clientOf("shop", user, kgo.WithHooks(&out), kgo.ConsumeTopics("events")), 1)
		if in.told.Load() > 0 != waits || out.told.Load() > 0 != waits {
			t.Errorf("%s was told to wait %d times as a producer, and %d times as a consumer", user, in.told.Load(), out.told.Load())
		}
	}

	var mutations throttles
	admin := kadm.NewClient(l.clientOf("shop", "fast", kgo.ClientID("tool"), kgo.WithHooks(&mutations)))
	altered, err := admin.AlterClientQuotas(l.ctx, []kadm.AlterClientQuotaEntry{{
		Entity: kadm.ClientQuotaEntity{{Type: "client-id", Name: new("tool")}}, Ops: []kadm.AlterClientQuotaOp{{Key: "controller_mutation_rate", Value: 10}},
	}})
	if err != nil || altered[0].Err != nil {
		t.Fatalf("set a quota: %+v, %v", altered, err)
	}
	if got, want := l.operate("quota", "list", "--client-id", "tool", "-o", "json"), `[{"group":"shop","client_id":"tool","mutations":10}]`+"\n"; got != want {
		t.Errorf("quota list prints %s", got)
	}
	eventually.True(t, "a client that creates many partitions is told to wait", func() bool {
		_, _ = admin.CreateTopic(l.ctx, 20, -1, nil, "events") // it counts although the topic exists
		return mutations.told.Load() > 0
	})
	l.operate("quota", "delete", "--group", "shop", "--user", "*")
	if described, err := admin.DescribeClientQuotas(l.ctx, false, nil); err != nil || len(described) != 2 {
		t.Errorf("2 quotas should be left: %+v, %v", described, err)
	}
}

func TestACLCommandsNameWhatIsWrong(t *testing.T) {
	t.Parallel()
	l := startControl(t)
	for args, want := range map[string]string{
		"acl create --user a --operation read --topic t":                       "give --group",
		"acl create --group g --user a --operation raed --topic t":             `did you mean "read"`,
		"acl create --group g --user a --operation write --consumer-group c":   "write means nothing for --consumer-group",
		"acl create --group g --user a --operation read --topic a,b":           "repeat the flag",
		"acl create --group g --user a --operation read --topic t --host ::/0": "one IP address",
		"acl create --group g --user * --super":                                "a super user is one user",
		"acl delete --group g":                                                 "say what to delete",
		"acl mode enabled --group g":                                           "use off, shadow or on",
		"acl check --group g --user a --operation read --topic t*":             "without wildcards",
		"quota set --group g --bytes-in 1M":                                    "give --user, --client-id or both",
		"quota set --group g --user a":                                         "nothing to set",
		"quota set --group g --user a --mutations -1":                          "must be above 0",
	} {
		refusal(t, 2, append(strings.Fields(args), "--control", l.controlAddr()), want)
	}
	deny := []string{"acl", "create", "--group", "g", "--user", "a", "--operation", "read", "--topic", "t", "--deny"}
	refusal(t, 1, append(deny, "--control", l.controlAddr()), "would deny nothing", "acl mode shadow --group g")
	l.operate("acl", "mode", "shadow", "--group", "g")
	l.operate(deny...)
	refusal(t, 1, []string{"acl", "delete", "--group", "g", "--user", "a", "--control", l.controlAddr()}, "need --deny")
	// Variables are for other commands, and add nothing to an ACL.
	p := start(t, isthmus([]string{"ISTHMUS_CLUSTER=main", "ISTHMUS_USER=b"}, "acl", "delete", "--group", "g", "--all", "--control", l.controlAddr()))
	if code := p.wait(); code != 0 || p.stdout.String() != "deleted in group g: deny User:a read on topic \"t\"\n" {
		t.Errorf("exit code %d: %s%s", code, p.stdout.String(), p.stderr.String())
	}
}

// cannotJoin: a client that names one transactional id can't write with the producer id of another.
func (l *testCluster) cannotJoin(open, other *kgo.Client) {
	l.t.Helper()
	id, epoch, err := open.ProducerID(l.ctx)
	l.must(err)
	batch := recordtest.Batch(recordtest.Options{Idempotent: true, Transactional: true, ProducerID: id, Epoch: epoch, Sequence: 1})
	answer, err := (&kmsg.ProduceRequest{
		TransactionID: kmsg.StringPtr("writer-2"), Acks: -1, TimeoutMillis: 30_000,
		Topics: []kmsg.ProduceRequestTopic{{Topic: "orders", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch}}}},
	}).RequestWith(l.ctx, other.SeedBrokers()[0])
	l.must(err)
	if code := answer.Topics[0].Partitions[0].ErrorCode; code != kerr.InvalidProducerIDMapping.Code {
		l.t.Errorf("a batch for another's transaction gets code %d", code)
	}
}
