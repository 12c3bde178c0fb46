package tunnel

import (
	"context"
	"fmt"
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/grouplog"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/topic"
)

const (
	// fetchedAtOnce is the maximum number of records that one answer checks.
	fetchedAtOnce = 2_000
	// fetchedBytes is the maximum size of the batch without its last record.
	fetchedBytes = 1 << 20
)

// fetchOffsetsTopic answers Fetch, only for partition 0 of __consumer_offsets. Its records are
// generated from the state. Agents read the records of other topics from buckets.
//
// The caller gets the records of consumer groups and topics that it may describe. The
// others leave gaps in the offsets, as after compaction. The answer is one batch whose
// last offset is that of the last record checked, so that a reader can skip a gap. The
// control plane answers at once; the agent waits for new records.
func (t *Tunnel) fetchOffsetsTopic(ctx context.Context, c *call) (kmsg.Response, error) {
	req := c.req.(*kmsg.FetchRequest)
	if len(req.Topics) > 1 || (len(req.Topics) == 1 && len(req.Topics[0].Partitions) > 1) { // each could get a megabyte
		return nil, fmt.Errorf("%w: agents fetch one partition at a time", ErrMalformed)
	}
	resp := kmsg.NewPtrFetchResponse()
	err := t.read(ctx, func(s *control.State, visited func(int)) {
		for _, rt := range req.Topics {
			at := kmsg.NewFetchResponseTopic()
			at.Topic = rt.Topic
			for _, rp := range rt.Partitions {
				at.Partitions = append(at.Partitions, t.fetchGroupRecords(s, c, rt.Topic, rp, visited))
			}
			resp.Topics = append(resp.Topics, at)
		}
	})
	return resp, err
}

func (t *Tunnel) fetchGroupRecords(s *control.State, c *call, name string, asked kmsg.FetchRequestTopicPartition, visited func(int)) kmsg.FetchResponseTopicPartition {
	at := kmsg.NewFetchResponseTopicPartition()
	at.Partition, at.HighWatermark, at.RecordBatches = asked.Partition, -1, []byte{}
	tp, _ := s.TopicByName(control.OffsetsTopic)
	start, end, known := s.Ends(topic.Partition{Topic: tp.ID, Index: asked.Partition})
	from := topic.Offset(asked.FetchOffset)
	switch {
	case name != control.OffsetsTopic || !known:
		at.ErrorCode = kafka.UnknownTopicOrPartition
	case t.authorize(s, c, access.Call{}, kafka.TopicAuthorizationFailed) != nil:
		at.ErrorCode = kafka.TopicAuthorizationFailed
	case from < start || from > end:
		at.ErrorCode = kafka.OffsetOutOfRange
	default:
		at.LogStartOffset, at.HighWatermark, at.LastStableOffset = int64(start), int64(end), int64(end)
		at.RecordBatches = t.groupRecords(s, c, from, end, min(int(asked.PartitionMaxBytes), fetchedBytes), visited)
	}
	return at
}

// groupRecords returns a batch with the records from an offset to end at most.
func (t *Tunnel) groupRecords(s *control.State, c *call, from, end topic.Offset, most int, visited func(int)) []byte {
	if from == end {
		return nil
	}
	b := kmsg.RecordBatch{
		FirstOffset: int64(from), PartitionLeaderEpoch: int32(s.Meta().Incarnation), Magic: record.Magic,
		ProducerID: -1, ProducerEpoch: -1, FirstSequence: -1, FirstTimestamp: -1, MaxTimestamp: -1,
	}
	next := min(end, from+math.MaxInt32) // offset deltas in a batch have 32 bits
	looked := 0
	for r := range s.GroupRecords(from) {
		if r.Offset >= next {
			break
		}
		if looked++; looked > fetchedAtOnce || (len(b.Records) >= most && len(b.Records) > 0) {
			next = r.Offset
			break
		}
		if key, value, shown := t.groupRecord(s, c, r); shown {
			if b.NumRecords == 0 {
				b.FirstTimestamp = r.At
			}
			b.MaxTimestamp = max(b.MaxTimestamp, r.At)
			b.NumRecords++
			b.Records = appendRecord(b.Records, kmsg.Record{
				TimestampDelta64: r.At - b.FirstTimestamp, OffsetDelta: int32(r.Offset - from), Key: key, Value: value,
			})
		}
		visited(1)
	}
	b.LastOffsetDelta = int32(next - 1 - from)
	b.Length = int32(record.HeaderSize - 12 + len(b.Records)) // the length excludes the fields before it
	encoded := b.AppendTo(nil)
	record.SetCRC(encoded)
	return encoded
}

// appendRecord appends a record with its length in front.
func appendRecord(dst []byte, r kmsg.Record) []byte {
	r.Length = int32(len(r.AppendTo(nil)) - 1) // without the length itself, which takes one byte while it is 0
	return r.AppendTo(dst)
}

// groupRecord encodes a record like Kafka, unless the caller may not describe its group
// or topic.
func (t *Tunnel) groupRecord(s *control.State, c *call, r control.GroupRecord) (key, value []byte, shown bool) {
	if !t.decide(s, c, aboutGroup(r.Group.Name)).Allowed {
		return nil, nil, false
	}
	if r.Committed == nil {
		k := kmsg.GroupMetadataKey{Version: 2, Group: r.Group.Name}
		return k.AppendTo(nil), groupValue(r), true
	}
	tp, known := s.TopicByID(r.Partition.Topic)
	if !known || !t.mayDescribe(s, c, tp) {
		return nil, nil, false
	}
	k := kmsg.OffsetCommitKey{Version: 1, Group: r.Group.Name, Topic: tp.Name, Partition: r.Partition.Index}
	v := kmsg.OffsetCommitValue{
		Version: 3, Offset: int64(r.Committed.Offset), LeaderEpoch: r.Committed.LeaderEpoch,
		Metadata: r.Committed.Metadata, CommitTimestamp: r.At,
	}
	return k.AppendTo(nil), v.AppendTo(nil), true
}

func groupValue(r control.GroupRecord) []byte {
	v := kmsg.GroupMetadataValue{
		Version: 3, ProtocolType: r.Group.ProtocolType, Generation: r.Group.Generation,
		Protocol: optional(r.Group.Protocol), Leader: optional(r.Group.Leader), CurrentStateTimestamp: r.At,
	}
	members, err := grouplog.Members(r.Group)
	if err != nil { // the coordinator has logged this when it restored the groups
		return v.AppendTo(nil)
	}
	for _, m := range members {
		vm := kmsg.GroupMetadataValueMember{
			MemberID: m.GetId(), InstanceID: optional(m.GetInstanceId()), ClientID: m.GetClientId(), ClientHost: m.GetClientHost(),
			RebalanceTimeoutMillis: m.GetRebalanceTimeoutMs(), SessionTimeoutMillis: m.GetSessionTimeoutMs(), Assignment: m.GetAssignment(),
		}
		for _, p := range m.GetProtocols() {
			// Subscriptions are left out, because those of a large group exceed the
			// size of a record.
			if p.GetName() == r.Group.Protocol && r.Group.Packed == nil {
				vm.Subscription = p.GetMetadata()
			}
		}
		v.Members = append(v.Members, vm)
	}
	return v.AppendTo(nil)
}
