package sim

import "time"

// newMigratedProducer returns a producer whose cluster was replaced by this one at the same address. This cluster never issued its id. It is
// in the middle of its sequences, and resends the batches that it had in flight.
func newMigratedProducer(w *World, index, partitions, batches int) *idempotent {
	c := newIdempotent(w, index, someProfile(w), partitions, batches)
	c.migrates, c.delay = true, w.between(0, 40*time.Second)
	c.id = w.foreignID()
	return c
}

// foreignID returns a new random producer id of the kind that other clusters issue.
func (w *World) foreignID() int64 {
	for {
		var id int64
		switch w.rng.IntN(3) {
		case 0: // Apache Kafka's blocks, and isthmus before ids had their own range
			id = int64(w.rng.IntN(2)*1000 + w.rng.IntN(8))
		case 1: // isthmus before that, with a group
			id = 1<<40 + w.rng.Int64N(8)
		default: // another isthmus cluster
			id = (w.rng.Int64N(3)<<40 | 1<<32) + w.rng.Int64N(1<<32)
		}
		if !w.foreignIDs[id] {
			w.foreignIDs[id] = true
			w.foreignIDList = append(w.foreignIDList, id)
			return id
		}
	}
}

// migrate starts the producer in this cluster, as if all connections to the previous one had just broken.
func (c *idempotent) migrate() {
	c.migrates = false
	c.w.saw("came from another cluster")
	epoch := int16(c.w.rng.IntN(3))
	for _, s := range c.streams {
		s.epoch, s.next = epoch, 1+c.w.rng.Int32N(20)
		s.lastAcked, s.nextErr = s.next-1, s.next
		gone := &conn{}
		most := maxInFlight
		if c.profile == sarama {
			most = 1
		}
		for _, b := range s.batches[:c.w.rng.IntN(most+1)] {
			b.sequence, b.epoch, b.status, b.on = s.next, s.epoch, flying, gone
			s.next += int32(b.records)
			c.w.checks.sent(&batchCopy{batch: batchID{c.index, b.number}, partition: s.partition})
		}
		c.w.logf("client %d (%s) comes from another cluster as producer %d, epoch %d, partition %d from sequence %d on",
			c.index, c.profile, c.id, s.epoch, s.partition, s.lastAcked+1)
		s.lost(gone)
	}
}
