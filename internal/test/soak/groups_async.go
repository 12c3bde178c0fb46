package soak

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/test/pipelined"
)

const (
	commitInterval = 20 * time.Millisecond
	commitsToCheck = 50 // after so many, a member reads its offsets back
)

// commitOften commits the member's positions until ctx ends, without waiting for answers. It uses a connection of its own, because
// franz-go would wait.
func (m *member) commitOften(ctx context.Context) {
	for try := 0; pause(ctx, commitInterval); try++ {
		brokers := m.group.brokers()
		socket, err := m.dials.Dial(ctx, "tcp", brokers[try%len(brokers)])
		if err != nil {
			continue // if no attempt succeeds, the group's offsets stay behind, which is a finding
		}
		conn := pipelined.New(socket)
		stop := context.AfterFunc(ctx, func() { _ = socket.Close() }) // ends a write that waits
		m.commitOn(ctx, conn)
		stop()
		conn.Close()
	}
}

// commitOn commits until ctx ends or the connection breaks. An OffsetFetch among the commits must show all that were acknowledged before
// it: it must not overtake them, and no earlier commit may have replaced them.
func (m *member) commitOn(ctx context.Context, conn *pipelined.Conn) {
	g := m.group
	acked := map[int32]int64{} // only the connection's goroutine uses it
	for n := 1; pause(ctx, commitInterval); n++ {
		req := m.positions()
		if req == nil {
			continue
		}
		err := conn.Send(req, func(resp kmsg.Response, err error) {
			if answer, _ := resp.(*kmsg.OffsetCommitResponse); g.answered(req, answer, err) {
				for _, p := range req.Topics[0].Partitions {
					acked[p.Partition] = p.Offset
				}
			}
		})
		if err == nil && n%commitsToCheck == 0 {
			err = conn.Send(&kmsg.OffsetFetchRequest{Version: 5, Group: g.name}, func(resp kmsg.Response, err error) {
				if err == nil {
					g.compare(acked, resp.(*kmsg.OffsetFetchResponse))
				}
			})
		}
		if err != nil {
			return
		}
	}
}

// positions returns a commit of what the member has read, or nil if there is nothing.
func (m *member) positions() *kmsg.OffsetCommitRequest {
	req := &kmsg.OffsetCommitRequest{Version: 7, Group: m.group.name, Topics: []kmsg.OffsetCommitRequestTopic{{Topic: m.group.topic}}}
	// The generation is read first, so that it is never one in which the member has given up a partition of the commit.
	req.MemberID, req.Generation = m.client.GroupMetadata()
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.next) == 0 || req.Generation < 0 {
		return nil
	}
	for _, p := range slices.Sorted(maps.Keys(m.next)) {
		req.Topics[0].Partitions = append(req.Topics[0].Partitions, kmsg.OffsetCommitRequestTopicPartition{Partition: p, Offset: m.next[p], LeaderEpoch: -1})
	}
	return req
}

// compare checks the group's stored offsets against acknowledged ones.
func (c *consumers) compare(acked map[int32]int64, stored *kmsg.OffsetFetchResponse) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, t := range stored.Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode == 0 && p.Offset < acked[p.Partition] {
				c.counts.Rewound++
				c.fault("group %s, partition %d: offset %d is stored, though a commit of %d was acknowledged", c.name, p.Partition, p.Offset, acked[p.Partition])
			}
		}
	}
}
