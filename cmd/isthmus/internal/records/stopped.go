package records

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/internal/text/shell"
)

// atStop reports whether a broker's answer is from the end of a mirror that has stopped. A missing grant gives the same error, but no ends.
func atStop(p *kgo.FetchPartition) bool {
	return errors.Is(p.Err, kerr.TopicAuthorizationFailed) && p.HighWatermark >= 0 && p.LogStartOffset >= 0
}

// errStopped is the error of a partition for which atStop holds.
var errStopped = errors.New("it is a mirror that has stopped, or whose source has, and gets no more records")

func describeStop(topic string) error {
	return fmt.Errorf("end of topic %s: %w (%s says why)", topic, errStopped, play.Pasted("isthmus mirror describe "+shell.Quote(topic)))
}

// reachedStop is atStop for an error of the consuming client. That also makes errors up, with ends of 0, so then the broker must confirm it.
func (r *reading) reachedStop(ctx context.Context, p *kgo.FetchTopicPartition) bool {
	if !atStop(&p.FetchPartition) {
		return false
	}
	known := r.log.partitions[partitionID{p.Topic, p.Partition}]
	return p.HighWatermark > 0 || (known != nil && r.asksForStop(ctx, known))
}

// asksForStop fetches at the end that a partition had when the command started, and reports whether the answer is a stop.
func (r *reading) asksForStop(ctx context.Context, p *partition) bool {
	ctx, cancel := context.WithTimeout(ctx, idleAfter)
	defer cancel()
	last := partition{partitionID: p.partitionID, topicID: p.topicID, leader: p.leader, next: p.end, until: p.end + 1}
	_, err := last.afterGap(ctx, r.admin, !r.Uncommitted)
	return errors.Is(err, errStopped)
}

// stop notes that a partition gets no more records after an offset.
func (l *log) stop(topic string, index int32, end int64) {
	l.each(map[string][]int32{topic: {index}}, func(p *partition) { p.next, p.stopped = end, true })
}

// stopped returns an error once all of this process's partitions of some topic are read to their stop.
func (l *log) stopped() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	unfinished := map[string]bool{}
	for _, p := range l.partitions {
		unfinished[p.topic] = unfinished[p.topic] || (p.mine && !p.stopped)
	}
	for _, p := range l.partitions {
		if p.stopped && !unfinished[p.topic] {
			return describeStop(p.topic)
		}
	}
	return nil
}

// noteStops says which topics are stopped mirrors, and reports whether there are any. A command that ends at the end of the log wouldn't
// ask there by itself. The records are printed by now, so a topic that doesn't answer only lacks its note.
func (r *reading) noteStops(ctx context.Context) (some bool) {
	asked := map[string]bool{}
	for _, p := range r.log.sorted() {
		if asked[p.topic] {
			continue
		}
		asked[p.topic] = true
		if r.asksForStop(ctx, p) {
			fmt.Fprintf(r.Notes, "note: %v\n", describeStop(p.topic))
			some = true
		}
	}
	return some
}
