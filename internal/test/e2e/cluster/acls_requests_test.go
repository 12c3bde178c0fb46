//go:build e2e

package cluster

import (
	"bytes"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// The tests in this file send every request that an agent advertises, so they also cover those that are added later.

// everyRequest returns one request of each kind that the agent serves. They name a topic, the consumer group shop-readers, the
// share group shop-queue and the transactional id shop-writer.
func (c *caller) everyRequest(topic string) (all []kmsg.Request) {
	c.t.Helper()
	for _, served := range call[*kmsg.ApiVersionsResponse](c, 0, kmsg.NewPtrApiVersionsRequest()).ApiKeys {
		switch kmsg.Key(served.ApiKey) {
		case kmsg.ApiVersions, kmsg.SASLHandshake, kmsg.SASLAuthenticate: // they come before a login
			continue
		case kmsg.GetTelemetrySubscriptions, kmsg.PushTelemetry: // as in Kafka, every client may send its metrics
			continue
		case kmsg.ShareAcknowledge: // it needs a session, which only ShareFetch opens, and has the same rule
			continue
		case kmsg.Fetch, kmsg.Produce:
			served.MaxVersion = 12 // the last with names
		case kmsg.OffsetCommit, kmsg.OffsetFetch:
			served.MaxVersion = 9
		}
		r := kmsg.RequestForKey(served.ApiKey)
		fillRequest(reflect.ValueOf(r).Elem(), map[string]any{
			"Topic": topic, "TopicNames": topic, "ResourceName": topic, "Group": "shop-readers", "Groups": "shop-readers", "CoordinatorKeys": "shop-readers",
			"TransactionalID": "shop-writer", "TransactionalIDs": "shop-writer", "Partitions": 0, "Acks": -1, "NumPartitions": 1, "ReplicationFactor": 1,
			"Count": 2, "TransactionTimeoutMillis": 60_000, "SessionEpoch": -1, "Records": []byte(recordtest.Batch(recordtest.Options{})),
			"ResourceType": 2, "ResourcePatternType": 3, "Operation": 3, "PermissionType": 3, "Principal": "User:nobody", "Host": "*",
			"ReplicaAssignment": nil, "Assignment": nil, "ForgottenTopics": nil, "Configs": nil, "Components": nil,
			"GroupID": "shop-queue", "GroupIDs": "shop-queue", "AcknowledgementBatches": nil, "ForgottenTopicsData": nil, "MaxRecords": 1,
		})
		switch r := r.(type) {
		case *kmsg.ShareGroupHeartbeatRequest:
			r.MemberID, r.SubscribedTopicNames = "member", []string{topic}
		case *kmsg.ShareFetchRequest:
			r.MemberID = new("member")
		}
		r.SetVersion(served.MaxVersion)
		all = append(all, r)
	}
	return all
}

// fillRequest sets the fields that values name. A list gets one element, unless its value is nil.
func fillRequest(part reflect.Value, values map[string]any) {
	part.Addr().Interface().(interface{ Default() }).Default()
	for i := range part.NumField() {
		field := part.Field(i)
		value, named := values[part.Type().Field(i).Name]
		if !field.CanSet() || (named && value == nil) {
			continue
		}
		if kind := field.Kind(); kind == reflect.Slice && field.Type().Elem().Kind() != reflect.Uint8 && (named || field.Type().Elem().Kind() == reflect.Struct) {
			field.Set(reflect.MakeSlice(field.Type(), 1, 1))
			if field = field.Index(0); field.Kind() == reflect.Struct {
				fillRequest(field, values)
				continue
			}
		} else if kind == reflect.Pointer && named {
			field.Set(reflect.New(field.Type().Elem()))
			field = field.Elem()
		}
		if named {
			field.Set(reflect.ValueOf(value).Convert(field.Type()))
		}
	}
}

// errorCodes returns the distinct error codes of an answer, other than 0.
func errorCodes(answer any) []int16 {
	found := map[int16]bool{}
	var visit func(v reflect.Value)
	visit = func(v reflect.Value) {
		switch {
		case v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Struct:
			for i := range v.Len() {
				visit(v.Index(i))
			}
		case v.Kind() == reflect.Struct:
			for i := range v.NumField() {
				if v.Type().Field(i).Name == "ErrorCode" && v.Field(i).Int() != 0 {
					found[int16(v.Field(i).Int())] = true
				}
				visit(v.Field(i))
			}
		}
	}
	visit(reflect.ValueOf(answer).Elem())
	return slices.Sorted(maps.Keys(found))
}

func (c *caller) ask(r kmsg.Request) kmsg.Response {
	c.t.Helper()
	return call[kmsg.Response](c, r.GetVersion(), r)
}

func isDenial(code int16) bool {
	return code == kafka.TopicAuthorizationFailed || code == kafka.GroupAuthorizationFailed || code == kafka.ClusterAuthorizationFailed ||
		code == kafka.TransactionalIDAuthorizationFailed
}

// awaitACLs waits until an agent has a mode and a number of ACLs.
func (l *testCluster) awaitACLs(name string, mode acl.Mode, acls int) {
	l.t.Helper()
	eventually.True(l.t, name+" has the new ACLs", func() bool {
		a := l.running(name)
		return metric(l.t, a, "isthmus_acl_mode") == float64(mode) && metric(l.t, a, "isthmus_acl_acls") == float64(acls)
	})
}

// deniedWith is what Apache Kafka 4.3 answers a client without ACLs. Lists are empty instead, and everybody may know the brokers.
var deniedWith = map[int16][]kmsg.Key{
	0: {kmsg.ListGroups, kmsg.ListTransactions, kmsg.DescribeCluster},
	kafka.TopicAuthorizationFailed: {
		kmsg.Produce, kmsg.Fetch, kmsg.ListOffsets, kmsg.Metadata, kmsg.CreateTopics, kmsg.DeleteTopics, kmsg.DeleteRecords, kmsg.OffsetForLeaderEpoch,
		kmsg.DescribeConfigs, kmsg.AlterConfigs, kmsg.IncrementalAlterConfigs, kmsg.CreatePartitions, kmsg.DescribeProducers, kmsg.DescribeTopicPartitions,
	},
	kafka.GroupAuthorizationFailed: {
		kmsg.FindCoordinator, kmsg.JoinGroup, kmsg.SyncGroup, kmsg.Heartbeat, kmsg.LeaveGroup, kmsg.DescribeGroups, kmsg.DeleteGroups,
		kmsg.OffsetCommit, kmsg.OffsetFetch, kmsg.OffsetDelete, kmsg.ConsumerGroupHeartbeat, kmsg.ConsumerGroupDescribe,
		kmsg.ShareGroupHeartbeat, kmsg.ShareGroupDescribe, kmsg.ShareFetch, kmsg.DescribeShareGroupOffsets, kmsg.AlterShareGroupOffsets, kmsg.DeleteShareGroupOffsets,
	},
	kafka.TransactionalIDAuthorizationFailed: {
		kmsg.InitProducerID, kmsg.AddPartitionsToTxn, kmsg.AddOffsetsToTxn, kmsg.EndTxn, kmsg.TxnOffsetCommit, kmsg.DescribeTransactions,
	},
	kafka.ClusterAuthorizationFailed: {
		kmsg.WriteTxnMarkers, kmsg.DescribeLogDirs, kmsg.DescribeACLs, kmsg.CreateACLs, kmsg.DeleteACLs, kmsg.DescribeClientQuotas, kmsg.AlterClientQuotas,
		kmsg.DescribeUserSCRAMCredentials, kmsg.AlterUserSCRAMCredentials, kmsg.ElectLeaders, kmsg.AlterPartitionAssignments,
		kmsg.ListPartitionReassignments, kmsg.DescribeQuorum, kmsg.UpdateFeatures, kmsg.ListConfigResources,
	},
}

// TestEveryRequestHasARule: without ACLs everything is denied, with Kafka's code. Shadow denies nothing, and the commands that it
// suggests allow all of it.
func TestEveryRequestHasARule(t *testing.T) {
	t.Parallel()
	l := startControl(t)
	l.operate("topic", "create", "shop-one")
	l.operate("acl", "mode", "on", "--group", "shop")
	l.addAgent("shop-1", "shop", rolesOf("produce", "fetch")) // it has the mode from its first request on
	c := l.dial("shop-1")
	for _, r := range c.everyRequest("shop-one") {
		got := errorCodes(c.ask(r))
		if len(got) > 1 || !slices.Contains(deniedWith[append(got, 0)[0]], kmsg.Key(r.Key())) {
			t.Errorf("%s without ACLs has the codes %v", kmsg.NameForKey(r.Key()), got)
		}
	}

	l.operate("acl", "mode", "shadow", "--group", "shop")
	l.awaitACLs("shop-1", acl.Shadow, 0)
	// Requests get further than before, so they may name more.
	denials := func() (denied []string) {
		for _, r := range c.everyRequest("shop-one") {
			if slices.ContainsFunc(errorCodes(c.ask(r)), isDenial) {
				denied = append(denied, kmsg.NameForKey(r.Key()))
			}
			if r.Key() == kafka.KeyDeleteTopics {
				l.operate("topic", "create", "shop-one")
			}
		}
		return denied
	}
	if denied := denials(); len(denied) > 0 {
		t.Errorf("shadow denies %v", denied)
	}
	refusal(t, 1, []string{"acl", "mode", "on", "--group", "shop", "--control", l.controlAddr()}, "isthmus acl denied --group shop", "--force")
	// A heartbeat has all of the agent's denials up to this one.
	c.produce(9, "last", recordtest.Batch(recordtest.Options{}))
	var commands string
	eventually.True(t, "the agent has reported its denials", func() bool {
		commands = l.operate("acl", "denied")
		return strings.Contains(commands, "--operation write --topic last\n")
	})
	for line := range strings.Lines(commands) {
		l.operate(strings.Fields(line)[1:]...)
	}
	l.operate("acl", "mode", "on", "--group", "shop")
	l.awaitACLs("shop-1", acl.On, strings.Count(commands, "\n"))
	if denied := denials(); len(denied) > 0 {
		t.Errorf("%v are denied after these commands:\n%s", denied, commands)
	}
}

const shopAccess = `
grants:
- {name: write, group: shop, share: default, access: produce, topic: shop-, prefix: true, create: true}
- {name: read, group: shop, share: default, access: fetch, topic: shop-, prefix: true}
bindings:
- name: shop
  match: {uri: "spiffe://lab/shop/*"}
  grant: {group: shop, roles: [produce, fetch], admin: true}
- name: operator
  match: {uri: "spiffe://lab/operator"}
  grant: {admin: true}
`

// TestHiddenTopicsLookMissingUnderACLs: whatever the ACLs allow, and even at an admin agent, a topic of another account gets the
// same bytes as one that doesn't exist. Without ACLs, so does one of the group's own.
func TestHiddenTopicsLookMissingUnderACLs(t *testing.T) {
	t.Parallel()
	ca := newLabCA(t)
	l := startControl(t, func(c *controlConfig) { c.Admission.ClientCAs = []string{"lab=" + ca.file} })
	cert, key := ca.identity("operator")
	w := &boundCluster{testCluster: l, ca: ca, login: []string{"--login-cert", cert, "--login-key", key, "--control-pin", l.pin()}}
	file := filepath.Join(l.dir, "access.yaml")
	l.must(os.WriteFile(file, []byte(shopAccess), 0o600))
	w.run("apply", "-f", file)
	w.run("topic", "create", "shop-one")
	w.run("topic", "create", "secret-1")
	w.run("acl", "mode", "on", "--group", "shop")
	cert, key = ca.identity("shop/1")
	l.addAgent("shop-1", "shop", rolesOf("produce", "fetch"), func(c *agent.Config) {
		c.Login.Method, c.Login.Cert, c.Login.Key, c.Login.Pin = "mtls", cert, key, l.pin()
	})
	c := l.dial("shop-1")
	joins := 0
	alike := func(when, existing string) {
		t.Helper()
		const missing = "secret-2"
		others, compared := c.everyRequest(missing), 0
		for i, r := range c.everyRequest(existing) {
			if m, ok := r.(*kmsg.MetadataRequest); ok {
				m.AllowAutoTopicCreation, m.IncludeTopicAuthorizedOperations = true, true
				o := others[i].(*kmsg.MetadataRequest)
				o.AllowAutoTopicCreation, o.IncludeTopicAuthorizedOperations = true, true
			}
			if h, ok := r.(*kmsg.ShareGroupHeartbeatRequest); ok { // in one group, the second would get a later epoch
				joins += 2
				h.GroupID, others[i].(*kmsg.ShareGroupHeartbeatRequest).GroupID = "shop-"+strconv.Itoa(joins), "shop-"+strconv.Itoa(joins+1)
			}
			if !bytes.Contains(r.AppendTo(nil), []byte(existing)) || r.Key() == kafka.KeyCreateACLs {
				continue
			}
			a, b := c.ask(r), c.ask(others[i])
			if compared++; !bytes.Equal(bytes.ReplaceAll(a.AppendTo(nil), []byte(existing), []byte(missing)), b.AppendTo(nil)) {
				t.Errorf("%s, %s tells %s from a missing topic:\n%+v\n%+v", when, kmsg.NameForKey(r.Key()), existing, a, b)
			}
		}
		if compared < 20 {
			t.Errorf("only %d requests name a topic", compared)
		}
	}
	allow := func(acls int, args ...string) {
		w.run(append([]string{"acl", "create", "--group", "shop", "--user", "ANONYMOUS"}, args...)...)
		l.awaitACLs("shop-1", acl.On, acls)
	}
	allow(2, "--operation", "all", "--consumer-group", "*", "--transactional-id", "*")
	alike("without ACLs for topics", "shop-one")
	alike("without ACLs for topics", "secret-1")
	allow(3, "--operation", "read", "--topic", "shop-one")
	for _, r := range c.everyRequest("shop-one") {
		if r.Key() == kafka.KeyOffsetCommit && len(errorCodes(c.ask(r))) > 0 { // so that the consumer group exists
			t.Error("an offset is refused")
		}
	}
	allow(4, "--operation", "describe", "--topic", "*")
	alike("with the right to describe", "secret-1")
	allow(6, "--operation", "all", "--topic", "*", "--cluster")
	alike("with all rights", "secret-1")
	for _, listed := range call[*kmsg.MetadataResponse](c, 12, kmsg.NewPtrMetadataRequest()).Topics {
		if said(listed.Topic) == "secret-1" {
			t.Error("the list of topics has one of another account")
		}
	}
	refusal(t, 1, []string{"acl", "mode", "off", "--group", "shop", "--control", l.controlAddr(), "--control-pin", l.pin(), "--login-cert", cert, "--login-key", key}, "makes no operator")
}
