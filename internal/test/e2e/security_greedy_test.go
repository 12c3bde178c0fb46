//go:build e2e && linux

package e2e

import (
	"context"
	"encoding/binary"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// Requests of an agent that has access, and takes as much as it gets.

// forger commits rows for objects that nobody has stored.
type forger struct {
	stream  grpc.BidiStreamingClient[controlpb.CommitRequest, controlpb.CommitResponse]
	session uint64
	share   string
	topic   *controlpb.Topic

	sent, answered uint64
}

// forge opens a stream, which ends with ctx. The session must not have committed in the share before.
func (c *caller) forge(ctx context.Context, share string, topic *controlpb.Topic) (*forger, error) {
	stream, err := controlpb.NewSequencerServiceClient(c.conn).Commit(metadata.AppendToOutgoingContext(ctx, "authorization", "Bearer "+c.token))
	return &forger{stream: stream, session: c.session, share: share, topic: topic}, err
}

var withoutProducer = segment.Producer{ID: segment.NoProducer, Epoch: -1}

// send commits a row for each of the topic's first partitions.
func (f *forger) send(partitions int, producer segment.Producer) error {
	const length = 100
	m := &segment.Manifest{Size: uint32(partitions * length), Rows: make([]segment.Row, partitions)}
	for i := range m.Rows {
		m.Rows[i] = segment.Row{Position: uint32(i * length), Length: length, Records: 1, Producer: producer}
		m.Rows[i].Partition.Index = int32(i)
		copy(m.Rows[i].Partition.Topic[:], f.topic.GetId())
	}
	f.sent++
	nonce := make([]byte, len(segment.Nonce{}))
	binary.BigEndian.PutUint64(nonce, f.sent)
	return f.stream.Send(&controlpb.CommitRequest{
		Session: f.session, Share: f.share, After: f.sent - 1, Sequence: f.sent, Acked: f.answered, Nonce: nonce, Manifest: segment.AppendManifest(nil, m),
	})
}

// receive returns the code of the first row that the next answer refuses, or 0.
func (f *forger) receive() (int16, error) {
	got, err := f.stream.Recv()
	if err != nil {
		return 0, err
	}
	if outcome := segment.Outcome(got.GetOutcome()); outcome != segment.Answered {
		return 0, refusedCommit(outcome)
	}
	f.answered++
	answers, err := segment.ParseAnswers(got.GetAnswers())
	for _, a := range answers {
		if a.Code != 0 {
			return a.Code, nil
		}
	}
	return 0, err
}

// commit sends some commits at once, and returns the last refusal.
func (f *forger) commit(commits, partitions int, producer segment.Producer) (code int16, err error) {
	for range commits {
		if err := f.send(partitions, producer); err != nil {
			return 0, err
		}
	}
	for f.answered < f.sent {
		refused, err := f.receive()
		if err != nil {
			return 0, err
		}
		code = max(code, refused)
	}
	return code, nil
}

// untilRefused repeats a request until it has a Kafka code or an error. After most times without, it returns neither.
func untilRefused(most int, do func(n int) (int16, error)) (int16, error) {
	for n := range most {
		if code, err := do(n); code != 0 || err != nil {
			return code, err
		}
	}
	return 0, nil
}

// offsetsOf returns a commit of offsets for the first partitions of a topic.
func offsetsOf(group, topic string, partitions int) *kmsg.OffsetCommitRequest {
	r := kmsg.NewPtrOffsetCommitRequest()
	r.Group, r.Generation, r.Topics = group, -1, []kmsg.OffsetCommitRequestTopic{{Topic: topic}}
	for i := range partitions {
		r.Topics[0].Partitions = append(r.Topics[0].Partitions, kmsg.OffsetCommitRequestTopicPartition{Partition: int32(i), Offset: 1, LeaderEpoch: -1})
	}
	return r
}

// commitOffsets returns the code of the last partition.
func (c *caller) commitOffsets(group, topic string, partitions int) (int16, error) {
	answer := kmsg.NewPtrOffsetCommitResponse()
	if err := c.kafkaCall(7, offsetsOf(group, topic, partitions), answer); err != nil {
		return 0, err
	}
	if len(answer.Topics) != 1 || len(answer.Topics[0].Partitions) != partitions {
		return 0, fmt.Errorf("the answer is of %d topics", len(answer.Topics))
	}
	return answer.Topics[0].Partitions[partitions-1].ErrorCode, nil
}

// beginProcess asks for the producer id of a transactional id.
func (c *caller) beginProcess(id string, timeoutMs int32) (*kmsg.InitProducerIDResponse, error) {
	r, answer := kmsg.NewPtrInitProducerIDRequest(), kmsg.NewPtrInitProducerIDResponse()
	r.TransactionalID, r.TransactionTimeoutMillis = &id, timeoutMs
	return answer, c.kafkaCall(4, r, answer)
}

// openTransaction begins a transaction with a new transactional id, and never ends it.
func (c *caller) openTransaction(id, topic string) (int16, error) {
	process, err := c.beginProcess(id, 600_000)
	if err != nil || process.ErrorCode != 0 {
		return process.ErrorCode, err
	}
	r, answer := kmsg.NewPtrAddPartitionsToTxnRequest(), kmsg.NewPtrAddPartitionsToTxnResponse()
	r.TransactionalID, r.ProducerID, r.ProducerEpoch = id, process.ProducerID, process.ProducerEpoch
	r.Topics = []kmsg.AddPartitionsToTxnRequestTopic{{Topic: topic, Partitions: []int32{0}}}
	if err := c.kafkaCall(3, r, answer); err != nil {
		return 0, err
	}
	if len(answer.Topics) != 1 || len(answer.Topics[0].Partitions) != 1 {
		return 0, fmt.Errorf("the answer is of %d topics", len(answer.Topics))
	}
	return answer.Topics[0].Partitions[0].ErrorCode, nil
}

// holdOffset commits an offset in a transaction.
func (c *caller) holdOffset(id string, process *kmsg.InitProducerIDResponse, group, topic string) (int16, error) {
	r, answer := kmsg.NewPtrTxnOffsetCommitRequest(), kmsg.NewPtrTxnOffsetCommitResponse()
	r.TransactionalID, r.ProducerID, r.ProducerEpoch, r.Group, r.Generation = id, process.ProducerID, process.ProducerEpoch, group, -1
	r.Topics = []kmsg.TxnOffsetCommitRequestTopic{{Topic: topic, Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{LeaderEpoch: -1}}}}
	if err := c.kafkaCall(5, r, answer); err != nil {
		return 0, err
	}
	if len(answer.Topics) != 1 || len(answer.Topics[0].Partitions) != 1 {
		return 0, fmt.Errorf("the answer is of %d topics", len(answer.Topics))
	}
	return answer.Topics[0].Partitions[0].ErrorCode, nil
}

func (c *caller) describeProducers(topic string) (int16, error) {
	r, answer := kmsg.NewPtrDescribeProducersRequest(), kmsg.NewPtrDescribeProducersResponse()
	r.Topics = []kmsg.DescribeProducersRequestTopic{{Topic: topic, Partitions: []int32{0}}}
	if err := c.kafkaCall(0, r, answer); err != nil {
		return 0, err
	}
	if len(answer.Topics) != 1 || len(answer.Topics[0].Partitions) != 1 {
		return 0, fmt.Errorf("the answer is of %d topics", len(answer.Topics))
	}
	return answer.Topics[0].Partitions[0].ErrorCode, nil
}
