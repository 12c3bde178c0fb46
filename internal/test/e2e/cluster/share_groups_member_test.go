//go:build e2e

package cluster

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// shareMember sends the requests of one member of a share group to one agent. It fetches partition 0 of a topic.
type shareMember struct {
	l         *testCluster
	client    *kgo.Client
	group, id string
	topic     [16]byte
	epoch     int32 // of its share session
	request   kmsg.ShareFetchRequest
}

// configureGroup sets configs of a group. Settings are KEY=VALUE.
func (l *testCluster) configureGroup(group string, settings ...string) {
	l.t.Helper()
	resource := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: group}
	for _, s := range settings {
		key, value, _ := strings.Cut(s, "=")
		resource.Configs = append(resource.Configs, kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: key, Value: &value})
	}
	req := kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{resource}}
	resp, err := req.RequestWith(l.ctx, l.client("analytics"))
	l.must(err)
	l.must(kerr.ErrorForCode(resp.Resources[0].ErrorCode))
}

// joinShareGroup joins a share group at an agent.
func (l *testCluster) joinShareGroup(agent, group, id, topic string) *shareMember {
	l.t.Helper()
	m := &shareMember{l: l, client: l.client("analytics", kgo.SeedBrokers(l.address(agent))), group: group, id: id}
	m.request = kmsg.ShareFetchRequest{MaxBytes: 1 << 20, MaxRecords: 500, MinBytes: 1}
	resp := m.send(&kmsg.ShareGroupHeartbeatRequest{GroupID: group, MemberID: id, SubscribedTopicNames: []string{topic}}).(*kmsg.ShareGroupHeartbeatResponse)
	l.must(kerr.ErrorForCode(resp.ErrorCode))
	m.topic = resp.Assignment.TopicPartitions[0].TopicID
	return m
}

func (m *shareMember) send(req kmsg.Request) kmsg.Response {
	m.l.t.Helper()
	resp, err := m.client.SeedBrokers()[0].Request(m.l.ctx, req)
	m.l.must(err)
	return resp
}

func (m *shareMember) leave() {
	m.l.t.Helper()
	resp := m.send(&kmsg.ShareGroupHeartbeatRequest{GroupID: m.group, MemberID: m.id, MemberEpoch: -1}).(*kmsg.ShareGroupHeartbeatResponse)
	m.l.must(kerr.ErrorForCode(resp.ErrorCode))
}

// fetch returns the acquired ranges as in "0-4 7-7x2", where x2 is a second delivery, or else the name of an error.
func (m *shareMember) fetch() string {
	m.l.t.Helper()
	req := m.request
	req.GroupID, req.MemberID, req.ShareSessionEpoch = &m.group, &m.id, m.epoch
	req.Topics = []kmsg.ShareFetchRequestTopic{{TopicID: m.topic, Partitions: []kmsg.ShareFetchRequestTopicPartition{{}}}}
	resp := m.send(&req).(*kmsg.ShareFetchResponse)
	if resp.ErrorCode != 0 {
		return kerr.TypedErrorForCode(resp.ErrorCode).Message
	}
	m.epoch++
	p := resp.Topics[0].Partitions[0]
	if p.ErrorCode != 0 {
		return kerr.TypedErrorForCode(p.ErrorCode).Message
	}
	inBatch := map[int64]bool{}
	for rest := p.Records; len(rest) > 0; {
		b, more, err := record.Split(rest)
		m.l.must(err)
		m.l.must(record.CheckCRC(b))
		for i := range int64(b.LastOffsetDelta()) + 1 {
			inBatch[b.BaseOffset()+i] = !b.IsControl()
		}
		rest = more
	}
	var ranges []string
	for _, r := range p.AcquiredRecords {
		for offset := r.FirstOffset; offset <= r.LastOffset; offset++ {
			if !inBatch[offset] {
				m.l.t.Errorf("offset %d is acquired, but the answer has no batch for it", offset)
			}
		}
		ranges = append(ranges, strings.TrimSuffix(fmt.Sprintf("%d-%dx%d", r.FirstOffset, r.LastOffset, r.DeliveryCount), "x1"))
	}
	return strings.Join(ranges, " ")
}

// gets waits for the member's next records, and compares them.
func (m *shareMember) gets(want string) {
	m.l.t.Helper()
	m.request.MaxWaitMillis = int32(time.Minute.Milliseconds())
	if got := m.fetch(); got != want {
		m.l.t.Fatalf("member %s got %q, want %q", m.id, got, want)
	}
}

func (m *shareMember) getsNothing() {
	m.l.t.Helper()
	m.request.MaxWaitMillis = 0
	if got := m.fetch(); got != "" {
		m.l.t.Fatalf("member %s got %q, want nothing", m.id, got)
	}
}

// says acknowledges ranges such as "accept 0-4", and compares the name of the error.
func (m *shareMember) says(want string, ranges ...string) {
	m.l.t.Helper()
	req := &kmsg.ShareAcknowledgeRequest{GroupID: &m.group, MemberID: &m.id, ShareSessionEpoch: m.epoch}
	var p kmsg.ShareAcknowledgeRequestTopicPartition
	for _, r := range ranges {
		verb, offsets, _ := strings.Cut(r, " ")
		from, to, _ := strings.Cut(offsets, "-")
		first, _ := strconv.ParseInt(from, 10, 64)
		last, _ := strconv.ParseInt(to, 10, 64)
		kind := map[string]int8{"gap": 0, "accept": 1, "release": 2, "reject": 3, "renew": 4}[verb]
		req.IsRenewAck = req.IsRenewAck || verb == "renew"
		p.AcknowledgementBatches = append(p.AcknowledgementBatches,
			kmsg.ShareAcknowledgeRequestTopicPartitionAcknowledgementBatch{FirstOffset: first, LastOffset: last, AcknowledgeTypes: []int8{kind}})
	}
	req.Topics = []kmsg.ShareAcknowledgeRequestTopic{{TopicID: m.topic, Partitions: []kmsg.ShareAcknowledgeRequestTopicPartition{p}}}
	resp := m.send(req).(*kmsg.ShareAcknowledgeResponse)
	code := resp.ErrorCode
	if code == 0 {
		m.epoch++
		code = resp.Topics[0].Partitions[0].ErrorCode
	}
	got := ""
	if code != 0 {
		got = kerr.TypedErrorForCode(code).Message
	}
	if got != want {
		m.l.t.Fatalf("member %s says %v: %q, want %q", m.id, ranges, got, want)
	}
}

// queueIs waits until partition 0 of a topic has a start and a lag in a share group.
func (l *testCluster) queueIs(admin *kadm.Client, group, topic string, start, lag int64) {
	l.t.Helper()
	eventually.Succeeds(l.t, "the queue has its start and lag", func() error {
		all, err := admin.DescribeShareGroupOffsets(l.ctx, group)
		if got := all[group].Offsets[topic][0]; err == nil && (got.StartOffset != start || got.Lag != lag) {
			err = fmt.Errorf("start %d and lag %d, want %d and %d", got.StartOffset, got.Lag, start, lag)
		}
		return err
	})
}

// oneBatch produces n records as one batch.
func (l *testCluster) oneBatch(topic string, n int) {
	l.t.Helper()
	producer := l.client("prod", kgo.ManualFlushing(), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	for _, r := range texts(topic, numbered("job", n)...) {
		producer.Produce(l.ctx, r, func(_ *kgo.Record, err error) {
			if err != nil {
				l.t.Errorf("produce: %v", err)
			}
		})
	}
	l.must(producer.Flush(l.ctx))
}
