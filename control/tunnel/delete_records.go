package tunnel

import (
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// deletionsAtOnce is the maximum number of partitions in a proposal.
const deletionsAtOnce = 1000

// recordsToDelete is one partition of the request.
type recordsToDelete struct {
	offset int64
	topic  topic.ID
	answer *kmsg.DeleteRecordsResponseTopicPartition
}

// deleteRecords answers DeleteRecords.
//
// Deletes the records of partitions before an offset, or all with offset -1, and answers with the
// log start offset. Unknown partitions are answered 3, offsets beyond the high watermark 1, topics
// that are only compacted 44, the internal topic 17. A partition that is listed twice gets one
// answer, and the last offset counts.
//
// Agents apply the timeout.
func (t *Tunnel) deleteRecords(ctx context.Context, c *call) (kmsg.Response, error) {
	resp, topics := distinctPartitions(c.req.(*kmsg.DeleteRecordsRequest))
	var accepted []*recordsToDelete
	var together bool
	err := t.read(ctx, func(s *control.State, visited func(int)) {
		together = s.TrimsTogether()
		for i, partitions := range topics {
			accepted = append(accepted, t.findRecords(s, c, resp.Topics[i].Topic, partitions, visited)...)
		}
	})
	if err != nil {
		return nil, err
	}
	for chunk := range slices.Chunk(accepted, deletionsAtOnce) {
		if err := t.trim(ctx, c, chunk, together); err != nil {
			return nil, fmt.Errorf("delete records: %w", err)
		}
	}
	return resp, nil
}

// trim makes one proposal and fills in its answers. With together, the partitions of a topic share a command.
func (t *Tunnel) trim(ctx context.Context, c *call, partitions []*recordsToDelete, together bool) error {
	var commands []*controlpb.Command
	var last *controlpb.DeleteRecordsCommand
	topics := 0
	for i, d := range partitions {
		if i == 0 || d.topic != partitions[i-1].topic {
			topics++
		} else if together {
			last.More = append(last.More, &controlpb.LogStart{Index: d.answer.Partition, Offset: d.offset})
			continue
		}
		last = &controlpb.DeleteRecordsCommand{Partition: &controlpb.Partition{TopicId: d.topic[:], Index: d.answer.Partition}, Offset: d.offset}
		commands = append(commands, &controlpb.Command{Op: &controlpb.Command_DeleteRecords{DeleteRecords: last}})
	}
	if err := t.awaitTopicChanges(ctx, topics); err != nil {
		return err
	}
	results, err := t.proposeAs(ctx, c, commands...)
	if err != nil {
		return err
	}
	for _, r := range results {
		partitions[0].finish(r.Code, r.LogStart)
		for i, code := range r.Codes {
			partitions[1+i].finish(code, r.LogStarts[i])
		}
		partitions = partitions[1+len(r.Codes):]
	}
	return nil
}

func (d *recordsToDelete) finish(code int16, start topic.Offset) {
	if d.answer.ErrorCode = code; code == 0 {
		d.answer.LowWatermark = int64(start)
	}
}

// distinctPartitions prepares the answer, with each topic and partition once. It returns
// the partitions of each topic of the answer.
func distinctPartitions(req *kmsg.DeleteRecordsRequest) (*kmsg.DeleteRecordsResponse, [][]*recordsToDelete) {
	type place struct {
		topic     string
		partition int32
	}
	resp := kmsg.NewPtrDeleteRecordsResponse()
	var topics [][]*recordsToDelete
	at, seen := map[string]int{}, map[place]*recordsToDelete{}
	for _, rt := range req.Topics {
		for _, rp := range rt.Partitions {
			if again := seen[place{rt.Topic, rp.Partition}]; again != nil {
				again.offset = rp.Offset
				continue
			}
			i, known := at[rt.Topic]
			if !known {
				i = len(topics)
				at[rt.Topic], topics = i, append(topics, nil)
				answer := kmsg.NewDeleteRecordsResponseTopic()
				answer.Topic = rt.Topic
				resp.Topics = append(resp.Topics, answer)
			}
			d := &recordsToDelete{offset: rp.Offset}
			seen[place{rt.Topic, rp.Partition}], topics[i] = d, append(topics[i], d)
			answer := kmsg.NewDeleteRecordsResponseTopicPartition()
			answer.Partition, answer.LowWatermark = rp.Partition, -1
			resp.Topics[i].Partitions = append(resp.Topics[i].Partitions, answer)
		}
	}
	for i, partitions := range topics {
		for j, d := range partitions {
			d.answer = &resp.Topics[i].Partitions[j]
		}
	}
	return resp, topics
}

// findRecords answers the partitions of a topic that need no command, and returns the others.
func (t *Tunnel) findRecords(s *control.State, c *call, name string, partitions []*recordsToDelete, visited func(int)) (accepted []*recordsToDelete) {
	tp, f := t.findTopic(s, c, name)
	for _, d := range partitions {
		switch index := d.answer.Partition; {
		case f != nil:
			d.answer.ErrorCode = f.code
		case index < 0 || index >= tp.Partitions:
			d.answer.ErrorCode = kafka.UnknownTopicOrPartition
		case tp.Internal:
			d.answer.ErrorCode = kafka.InvalidTopicException
		default:
			d.topic = tp.ID
			accepted = append(accepted, d)
		}
		visited(1)
	}
	return accepted
}
