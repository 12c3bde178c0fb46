//go:build e2e

package cluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

var three = []string{"prod-1", "prod-2", "prod-3"}

// withThree starts three agents of the group prod, and waits until they know each other.
func (l *testCluster) withThree() *testCluster {
	l.t.Helper()
	for _, name := range three {
		l.addAgent(name, "prod", rolesOf("produce", "fetch"))
	}
	for _, name := range three {
		eventually.True(l.t, name+" knows the others", func() bool { return metric(l.t, l.running(name), "isthmus_agentgroup_members") == 3 })
	}
	return l
}

// TestThreeAgentsLookLikeOneCluster has no regular heartbeats, so an agent knows of a change only if it has asked.
func TestThreeAgentsLookLikeOneCluster(t *testing.T) {
	t.Parallel()
	l := startControl(t, func(c *controlConfig) { c.Raft.Limits.Heartbeat, c.Raft.Limits.Lease = 20*time.Second, 30*time.Second }).withThree()
	t.Run("one coordinator", func(t *testing.T) { l.in(t).oneCoordinator() })
	t.Run("a new config", func(t *testing.T) { l.in(t).newConfigEverywhere() })
	t.Run("a new ACL", func(t *testing.T) { l.in(t).newACLEverywhere() })
}

func (l *testCluster) oneCoordinator() {
	l.create("read", 1)
	groups := numbered("readers", 30)
	first := l.dial("prod-1")
	for _, g := range groups {
		if code := commitOffset(first, g, "read", 0, ""); code != 0 {
			l.t.Fatalf("commit for %s: code %d", g, code)
		}
	}
	eventually.Succeeds(l.t, "gossip has spread the slots", func() error {
		listedAt := map[string][]string{}
		for _, name := range three {
			for _, g := range call[*kmsg.ListGroupsResponse](l.dial(name), 5, kmsg.NewPtrListGroupsRequest()).Groups {
				listedAt[g.Group] = append(listedAt[g.Group], l.address(name))
			}
		}
		for _, name := range three {
			for _, c := range call[*kmsg.FindCoordinatorResponse](l.dial(name), 4, &kmsg.FindCoordinatorRequest{CoordinatorKeys: groups}).Coordinators {
				if at := address(c.Host, c.Port); !slices.Equal(listedAt[c.Key], []string{at}) {
					return fmt.Errorf("%s names %s for %s, which is listed at %v", name, at, c.Key, listedAt[c.Key])
				}
			}
		}
		return nil
	})
}

func (l *testCluster) newConfigEverywhere() {
	l.create("sized", 1, "max.message.bytes=1000")
	for i, name := range three {
		c, size := l.dial(name), 2000<<i
		if p := c.produce(9, "sized", recordtest.Batch(recordtest.Options{Size: size}))[0]; p.ErrorCode != kafka.MessageTooLarge {
			l.t.Fatalf("%s takes %d bytes: code %d", name, size, p.ErrorCode)
		}
		l.operate("topic", "alter", "sized", "--config", fmt.Sprint("max.message.bytes=", size+500))
		c.send(9, produceRequest(-1, "sized", recordtest.Batch(recordtest.Options{Size: size})))
		c.send(9, produceRequest(-1, "sized", recordtest.Batch(recordtest.Options{Size: 10})))
		for n := range 2 {
			if p := receive[*kmsg.ProduceResponse](c).Topics[0].Partitions[0]; p.ErrorCode != 0 || p.BaseOffset != int64(2*i+n) {
				l.t.Errorf("%s, batch %d after the change: code %d at offset %d: %s", name, n, p.ErrorCode, p.BaseOffset, said(p.ErrorMessage))
			}
		}
	}
}

func (l *testCluster) newACLEverywhere() {
	l.operate("topic", "create", "guarded")
	l.operate("acl", "mode", "on", "--group", "prod")
	batch := recordtest.Batch(recordtest.Options{})
	fetch := fetchRequest("guarded", 0, 0)
	fetch.MaxWaitMillis = 0 // the topic may still be empty
	for _, name := range three {
		c := l.dial(name)
		for operation, code := range map[string]func() int16{
			"write":    func() int16 { return c.produce(9, "guarded", batch)[0].ErrorCode },
			"read":     func() int16 { return c.fetch(12, fetch)[0].ErrorCode },
			"describe": func() int16 { return listOffset(c, 7, "guarded", atLatest).ErrorCode },
		} {
			eventually.True(l.t, name+" denies "+operation, func() bool {
				c.produce(9, "guarded", nil) // asks for a heartbeat
				return metric(l.t, l.running(name), "isthmus_acl_mode") == float64(acl.On) && code() == kafka.TopicAuthorizationFailed
			})
			rule := strings.Fields("--group prod --user ANONYMOUS --topic guarded --operation " + operation)
			l.operate(append([]string{"acl", "create"}, rule...)...)
			if got := code(); got != 0 {
				l.t.Errorf("%s after an ACL for %s: code %d", name, operation, got)
			}
			l.operate(append([]string{"acl", "delete"}, rule...)...)
		}
	}
}

// TestOneAgentCanUseAWholeQuota, of the group and of a user.
func TestOneAgentCanUseAWholeQuota(t *testing.T) {
	t.Parallel()
	const whole = 300_000
	l := startControl(t)
	l.operate("group", "create", "prod", "--bytes-in", fmt.Sprint(whole))
	l.operate("quota", "set", "--group", "prod", "--user", "*", "--bytes-in", fmt.Sprint(whole))
	l.withThree().create("events", 1)
	c := l.dial("prod-2")
	batch := recordtest.Batch(recordtest.Options{Values: []string{strings.Repeat("x", whole*6/10)}})
	// The connection has just waited until it owed nothing. So a third of either quota has a batch wait for 1.8 s, or with its burst 0.8 s.
	eventually.True(t, "a batch waits for the whole quota", func() bool {
		wait := call[*kmsg.ProduceResponse](c, 9, produceRequest(-1, "events", batch)).ThrottleMillis
		return wait < 700 && metric(t, l.running("prod-2"), "isthmus_wire_quota", "quota", "bytes_in") == whole
	})
	if idle := metric(t, l.running("prod-1"), "isthmus_wire_quota", "quota", "bytes_in"); idle != whole/3 {
		t.Errorf("an idle agent has %v, want an equal part", idle)
	}
}

// TestMarkersAtTheEndAreNoLoss: when its agent is gone, a consumer asks the next one where the log ends. Its position is behind markers and
// aborted records.
func TestMarkersAtTheEndAreNoLoss(t *testing.T) {
	t.Parallel()
	l := startControl(t).withThree()
	l.create("ledger", 1)
	writer := l.transactional("prod-ledger")
	reader := l.client("prod", kgo.ConsumeTopics("ledger"), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords())
	l.transaction(writer, true, texts("ledger", "kept")...)
	l.transaction(writer, false, texts("ledger", "aborted")...)
	l.poll(reader, 3) // the record and both markers
	l.must(writer.BeginTransaction())
	l.produce(writer, texts("ledger", "open")...)

	for _, name := range three { // only one has read the partition
		c := l.dial(name)
		ask := &kmsg.OffsetForLeaderEpochRequest{ReplicaID: -1}
		for _, topic := range []string{"ledger", "__consumer_offsets"} {
			ask.Topics = append(ask.Topics, kmsg.OffsetForLeaderEpochRequestTopic{
				Topic: topic, Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{{CurrentLeaderEpoch: 1, LeaderEpoch: 1}},
			})
		}
		for _, topic := range call[*kmsg.OffsetForLeaderEpochResponse](c, 4, ask).Topics {
			p, end := topic.Partitions[0], listOffset(c, 7, topic.Topic, atLatest).Offset
			if p.ErrorCode != 0 || p.EndOffset != end || (topic.Topic == "ledger" && end != 5) {
				t.Errorf("%s: the epoch of %s ends at %d, with the code %d, and its log at %d", name, topic.Topic, p.EndOffset, p.ErrorCode, end)
			}
		}
		for _, offset := range []int64{4, 5} { // the last stable offset, and the end
			r := fetchRequest("ledger", 0, offset)
			r.IsolationLevel, r.MaxWaitMillis = 1, 0
			if p := c.fetch(12, r)[0]; p.ErrorCode != 0 {
				t.Errorf("%s: a fetch at %d has the code %d", name, offset, p.ErrorCode)
			}
		}
	}
	for _, name := range three {
		l.kill(name)
		l.restart(name)
	}
	l.must(writer.EndTransaction(l.ctx, kgo.TryCommit))
	if got := l.poll(reader, 1)[0]; string(got.Value) != "open" {
		t.Errorf("read %q at %d", got.Value, got.Offset)
	}
}
