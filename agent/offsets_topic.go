package agent

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/fetch"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// offsetsTopic reads the topic __consumer_offsets with Fetch requests to the control plane, which keeps it.
type offsetsTopic struct{ client *client.Client }

// ReadOffsetsTopic implements fetch.OffsetsTopic.
func (o offsetsTopic) ReadOffsetsTopic(ctx context.Context, partition int32, offset topic.Offset, maxBytes int32) (fetch.OffsetsRead, error) {
	req := kmsg.NewPtrFetchRequest()
	req.Version, req.MaxBytes = 12, maxBytes
	asked := kmsg.NewFetchRequestTopicPartition()
	asked.Partition, asked.FetchOffset, asked.PartitionMaxBytes = partition, int64(offset), maxBytes
	req.Topics = []kmsg.FetchRequestTopic{{Topic: control.OffsetsTopic, Partitions: []kmsg.FetchRequestTopicPartition{asked}}}
	answer, err := o.client.Call(ctx, client.TunnelCall{Key: req.Key(), Version: req.Version, Body: req.AppendTo(nil)})
	if err != nil {
		return fetch.OffsetsRead{}, err
	}
	resp := kmsg.NewPtrFetchResponse()
	resp.Version = req.Version
	if err := resp.ReadFrom(answer); err != nil {
		return fetch.OffsetsRead{}, fmt.Errorf("decode records of %s: %w", control.OffsetsTopic, err)
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return fetch.OffsetsRead{}, fmt.Errorf("read %s: the control plane did not answer for the partition", control.OffsetsTopic)
	}
	p := &resp.Topics[0].Partitions[0]
	return fetch.OffsetsRead{
		Code: p.ErrorCode, LogStart: topic.Offset(p.LogStartOffset), HighWatermark: topic.Offset(p.HighWatermark), Batches: p.RecordBatches,
	}, nil
}

var _ fetch.OffsetsTopic = offsetsTopic{}
