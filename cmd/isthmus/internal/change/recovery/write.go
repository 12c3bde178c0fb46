package recovery

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/brokers"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

const (
	maxBatch    = 1 << 20   // bytes before compression, unless one record has more
	maxInflated = 256 << 20 // of a batch of the old cluster
	deliverIn   = 2 * time.Minute
	retryPause  = 250 * time.Millisecond
)

// batch is a batch that is being filled, or waits to be sent.
type batch struct {
	kmsg.RecordBatch
	end int64 // the offset after its last record in the old cluster
}

func (b *batch) add(r record.Record, offset int64) {
	if b.NumRecords == 0 {
		b.FirstTimestamp, b.MaxTimestamp = r.Timestamp, r.Timestamp
	}
	x := kmsg.Record{TimestampDelta64: r.Timestamp - b.FirstTimestamp, OffsetDelta: b.NumRecords, Key: r.Key, Value: r.Value}
	for key, value := range r.EachHeader {
		x.Headers = append(x.Headers, kmsg.Header{Key: string(key), Value: value})
	}
	body := x.AppendTo(nil)[1:] // without the length, which is 0 so far
	b.Records = append(binary.AppendVarint(b.Records, int64(len(body))), body...)
	b.LastOffsetDelta, b.MaxTimestamp, b.end = b.NumRecords, max(b.MaxTimestamp, r.Timestamp), offset+1
	b.NumRecords++
}

// partitionWriter packs the records of a partition into large batches, because it has only one in flight.
type partitionWriter struct {
	*Run
	index    int32
	isLate   func(offset, producer int64) bool
	next     int64 // what the control plane has as the progress
	sequence int32
	batches  []*batch
}

func (w *partitionWriter) add(ctx context.Context, b record.Batch, base, from, end int64) error {
	if b.IsControl() {
		return nil
	}
	producer := segment.NoProducer
	if b.IsTransactional() {
		producer = b.ProducerID()
	}
	for r, err := range record.Records(b, maxInflated) {
		offset := base + int64(r.OffsetDelta)
		if err != nil {
			return fmt.Errorf("the batch at offset %d: %w", base, err)
		}
		if offset < from || offset >= end || (w.isLate != nil && !w.isLate(offset, producer)) {
			continue
		}
		if err := w.makeRoom(ctx, r.Size()); err != nil {
			return err
		}
		w.batches[len(w.batches)-1].add(r, offset)
	}
	return nil
}

// makeRoom makes sure that the last batch can take a record.
func (w *partitionWriter) makeRoom(ctx context.Context, size int) (err error) {
	const slack = record.HeaderSize + 64 // for the record's numbers, and for compression that gains nothing
	most := int(min(maxBatch, w.producer.topic.Config.MaxMessageBytes))
	if n := len(w.batches); n > 0 && len(w.batches[n-1].Records)+size+slack <= most {
		return nil
	}
	if len(w.batches) == batchesAtOnce {
		err = w.flush(ctx)
	}
	w.batches = append(w.batches, &batch{})
	return err
}

// flush announces the batches to the control plane, and then sends them.
func (w *partitionWriter) flush(ctx context.Context) error {
	if len(w.batches) == 0 {
		return nil
	}
	step := &controlpb.RecoveryStep{Index: w.index, Next: w.next}
	for _, b := range w.batches {
		step.Ends = append(step.Ends, b.end)
	}
	if _, err := w.plan(nil, step); err != nil {
		return err
	}
	for _, b := range w.batches {
		if err := w.producer.send(ctx, w.index, w.sequence, b.RecordBatch); err != nil {
			return fmt.Errorf("the records before offset %d: %w", b.end, err)
		}
		w.next, w.sequence = b.end, (w.sequence+b.NumRecords)&math.MaxInt32
		w.count(func(x *Result) { x.Appended += int64(b.NumRecords) })
	}
	w.batches = nil
	return nil
}

// producer is an idempotent producer that sends batches as they are. franz-go's own would choose where they end.
type producer struct {
	client     *brokers.Client
	compressor kgo.Compressor
	topic      topic.Topic
	id         int64
	epoch      int16
}

func newProducer(ctx context.Context, at brokers.Config, t topic.Topic) (p *producer, err error) {
	p = &producer{topic: t}
	if p.compressor, err = kgo.DefaultCompressor(kgo.ZstdCompression()); err != nil {
		return nil, err
	}
	if p.client, err = brokers.Connect(ctx, at, kgo.ClientID("isthmus-recover")); err != nil {
		return nil, err
	}
	bounded, cancel := context.WithTimeout(ctx, deliverIn)
	defer cancel()
	if p.id, p.epoch, err = p.client.ProducerID(bounded); err == nil && p.id <= 0 {
		err = errors.New("the brokers have given none")
	}
	if err != nil {
		p.client.Close()
		return nil, fmt.Errorf("get a producer id: %w", err)
	}
	return p, nil
}

// send repeats a batch until it is acknowledged or refused.
func (p *producer) send(ctx context.Context, index, sequence int32, b kmsg.RecordBatch) error {
	raw := p.encode(sequence, b)
	ctx, cancel := context.WithTimeout(ctx, deliverIn)
	defer cancel()
	for {
		err := p.try(ctx, index, raw)
		var code *kerr.Error
		if err == nil || (errors.As(err, &code) && !code.Retriable) || !sched.Pause(ctx, retryPause) {
			return err
		}
	}
}

func (p *producer) encode(sequence int32, b kmsg.RecordBatch) []byte {
	b.Magic, b.PartitionLeaderEpoch, b.ProducerID, b.ProducerEpoch, b.FirstSequence = record.Magic, -1, p.id, p.epoch, sequence
	if packed, codec := p.compressor.Compress(new(bytes.Buffer), b.Records); packed != nil && len(packed) < len(b.Records) {
		b.Records, b.Attributes = packed, int16(codec)
	}
	const beforeLength = 12
	b.Length = int32(record.HeaderSize - beforeLength + len(b.Records))
	raw := b.AppendTo(nil)
	record.SetCRC(raw)
	return raw
}

func (p *producer) try(ctx context.Context, index int32, raw []byte) error {
	metadata, err := p.client.RequestCachedMetadata(ctx, &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: &p.topic.Name}}}, retryPause)
	if err != nil {
		return err
	}
	leader, code := int32(-1), kerr.LeaderNotAvailable.Code
	for _, t := range metadata.Topics {
		if code = cmp.Or(t.ErrorCode, code); t.ErrorCode == 0 && t.TopicID != p.topic.ID {
			code = kerr.UnknownTopicID.Code // the agent may have yet to learn of a new topic
			break
		}
		if at := slices.IndexFunc(t.Partitions, func(x kmsg.MetadataResponseTopicPartition) bool { return x.Partition == index }); at >= 0 {
			leader = t.Partitions[at].Leader
		}
	}
	if leader < 0 {
		return p.explain(code, nil)
	}
	request := kmsg.NewPtrProduceRequest()
	request.Acks, request.Topics = -1, []kmsg.ProduceRequestTopic{{
		Topic: p.topic.Name, TopicID: p.topic.ID, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: index, Records: raw}},
	}}
	answer, err := request.RequestWith(ctx, p.client.Broker(int(leader)))
	if err != nil {
		return err
	}
	if len(answer.Topics) != 1 || len(answer.Topics[0].Partitions) != 1 {
		return errors.New("the broker's answer lacks the partition")
	}
	return p.explain(answer.Topics[0].Partitions[0].ErrorCode, answer.Topics[0].Partitions[0].ErrorMessage)
}

func (p *producer) explain(code int16, message *string) error {
	err := kerr.ErrorForCode(code)
	switch {
	case err == nil:
		return nil
	case errors.Is(err, kerr.TopicAuthorizationFailed), errors.Is(err, kerr.ClusterAuthorizationFailed):
		return fmt.Errorf("%w To find out why, run: isthmus why %s --access write", err, p.topic.Name)
	case errors.Is(err, kerr.PolicyViolation):
		return fmt.Errorf("%w Another isthmus recover or a trim has come in between, or the topic's schemas exceed a limit", err)
	case message != nil:
		return fmt.Errorf("%w %s", err, *message)
	}
	return err
}
