package follow

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/mirror/internal/remote"
)

// suspicion notes that Kafka's log doesn't match what a cursor has read, so it may have been truncated. Records that retention has deleted
// look the same, so the cursor waits until the agent has read the partition's start and end offsets again.
type suspicion struct {
	since       time.Time
	leaderEpoch int32
	diverged    bool // Kafka's leader epochs or last batch differ from what was read. If false, the fetch offset was out of range
}

func (w *watcher) suspect(one reader, diverged bool) {
	one.pass.suspicion, one.pass.lane = &suspicion{time.Now(), one.leaderEpoch, diverged}, history
	w.survey.ring()
}

// restartTime is shorter than the time that a Kafka broker needs to restart from an older copy of its disk. An agent that has sent no
// request for that long could have missed such a restart, so it checks again that the broker has the records that it has read.
const restartTime = 10 * time.Second

// fetchOffset returns the offset to fetch from Kafka. After any interruption, the fetch begins with the batch that was read last, to check
// that Kafka still has that batch.
func (c *cursor) fetchOffset(leaderEpoch int32, now time.Time) int64 {
	p := c.pass
	if now.Sub(p.heard) > restartTime {
		p.checked, p.heard = unchecked, now
	}
	if p.compare = p.compare || p.checked != leaderEpoch; p.compare && p.epoch >= 0 && p.next > c.start && !c.mirror.lookalike {
		return p.next - 1
	}
	return p.next
}

// continues reports whether fetched data may be used. If the fetch has read the cursor's last batch again, that batch must be unchanged.
func (r *route) continues(one reader, data []byte) bool {
	m, reached, differs := one.cursor.mirror, true, false
	if one.from < one.next && len(data) > 0 {
		reached, differs = one.pass.builder.Compare(data)
	}
	switch {
	case differs && m.configAt.IsZero(): // some sources may rewrite batches. Only the configs, not read yet, show whether this one may
		one.cursor.reading.fail(m.awaitsConfig(), maxPause)
	case differs && !m.lookalike:
		r.watcher.suspect(one, true)
	case reached:
		one.pass.compare = one.pass.compare && len(data) == 0
		return true
	}
	r.move(one.pass, history)
	return false
}

// checkEpochs asks a partition leader whether it has the records that cursors have read last. Later fetches name the leader's epoch, so the
// answer stays valid for as long as these fetches succeed.
func (f *Follower) checkEpochs(ctx context.Context, r *route, all map[topic.Partition][]reader) {
	req := kmsg.NewPtrOffsetForLeaderEpochRequest()
	req.ReplicaID = -1
	ids, parts := map[string]topic.ID{}, map[string][]kmsg.OffsetForLeaderEpochRequestTopicPartition{}
	for at, readers := range all {
		name := readers[0].cursor.mirror.source.GetTopic()
		if ids[name] = cmp.Or(ids[name], at.Topic); ids[name] != at.Topic {
			delete(all, at) // a deleted topic and a new topic with the same name need separate requests
			continue
		}
		parts[name] = append(parts[name], kmsg.OffsetForLeaderEpochRequestTopicPartition{
			Partition: at.Index, CurrentLeaderEpoch: readers[0].leaderEpoch, LeaderEpoch: readers[0].epoch,
		})
	}
	for name, list := range parts {
		req.Topics = append(req.Topics, kmsg.OffsetForLeaderEpochRequestTopic{Topic: name, Partitions: list})
	}
	resp, err := r.watcher.EndsOfEpochs(ctx, r.broker, req)
	if ctx.Err() != nil {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for i := 0; err == nil && i < len(resp.Topics); i++ {
		name := resp.Topics[i].Topic
		for _, got := range resp.Topics[i].Partitions {
			at := topic.Partition{Topic: ids[name], Index: got.Partition}
			if got.ErrorCode != kafka.None {
				r.fail(all[at], r.refusal(got.ErrorCode, name))
			} else {
				r.compare(all[at], got)
			}
			delete(all, at)
		}
	}
	for _, readers := range all {
		r.fail(readers, cmp.Or(err, errLeftOut))
	}
}

func (r *route) compare(readers []reader, got kmsg.OffsetForLeaderEpochResponseTopicPartition) {
	for _, one := range readers {
		switch m := one.cursor.mirror; {
		case !one.valid():
		case got.EndOffset < 0 || one.outdated():
			r.fail([]reader{one}, fmt.Errorf("the leader of partition %d of %s doesn't know leader epoch %d, which the mirror has: it is out of date, or was restored",
				one.cursor.index, mirroring.Name(m.source), one.epoch))
		// A Kafka leader that never had the epoch of the cursor's last batch answers with an earlier epoch. That proves a diverged log only in a
		// topic without compaction. With compaction, a new replica gives the same answer if no batch of that epoch is left.
		case got.EndOffset < one.next || (got.LeaderEpoch < one.epoch && !m.stored.Cleanup.Keyed()):
			r.watcher.suspect(one, true)
		default:
			one.pass.checked = one.leaderEpoch
		}
	}
}

// outdated reports whether the broker that was asked has an older leader epoch than the records that the cursor has read.
func (r reader) outdated() bool { return r.leaderEpoch >= 0 && r.leaderEpoch < r.epoch }

// judge decides whether a source's partition was really truncated. now has its offsets, which were read after the cursor saw a mismatch.
func (f *Follower) judge(c *cursor, now remote.Partition) {
	p, s := c.pass, c.pass.suspicion
	switch p.suspicion = nil; {
	case now.Epoch != s.leaderEpoch: // the leader has changed, so the cursor checks the new leader's log
	case now.Start > p.next: // retention has deleted the cursor's next record. The control plane will move its position to the log start
		f.drop(c)
		f.deps.Hurry()
	case now.Start == p.next: // retention has deleted all that the cursor has read, so nothing is left to compare
		p.checked = now.Epoch
	case s.diverged || now.End < p.next:
		// The records that Kafka has lost may have been read but never placed. So make doubt restart the cursor, and not stop the mirror.
		if p.next > p.from {
			c.doubted = -1
		}
		f.doubt(c, fmt.Sprintf("partition %d of %s was truncated or restored before offset %d, so the mirror has records that its source has lost",
			c.index, mirroring.Name(c.mirror.source), p.next))
	}
}
