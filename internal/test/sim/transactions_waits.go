package sim

import (
	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// txnLane is the batches of one transaction in one partition.
type txnLane struct {
	producer  int64
	epoch     int16
	in        uint64
	partition topic.Partition
}

// txnWait is what has arrived in a lane.
type txnWait struct {
	first   int32 // the sequence number of the first batch
	several bool  // another batch has arrived, or one that the state may refuse for another reason
}

type txnWaits map[txnLane]txnWait

// waited checks that a transaction waits only for its own batches: if no other has arrived, a batch is placed when it is repeated.
func (c *txnChecks) waited(s *state.State, commit *txnCommit, reply *segment.Reply) {
	if commit == nil || commit.judged || reply.Outcome != segment.Answered {
		return
	}
	commit.judged = true // a repeated commit gets the same answers
	room := s.Limits().MaxIndexEntries == base.DefaultLimits().MaxIndexEntries
	for i, x := range commit.batches {
		p, answer := segment.ProducerOf(x.bytes), reply.Answers[commit.rows[i].Row]
		lane := txnLane{p.ID, p.Epoch, x.in, x.batch.partition}
		wait, again := c.waits[lane]
		if !again {
			wait.first = p.First
		}
		wait.several = wait.several || p.First != wait.first || !room
		c.waits[lane] = wait
		if again && !wait.several && x.order == segment.Lowest && answer.Code == kafka.NotEnoughReplicas {
			c.w.violated("batch %d of transaction %d waits for a batch of an earlier transaction", x.batch.number, x.batch.in.number)
		}
	}
}
