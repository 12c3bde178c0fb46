package sim

import (
	"bytes"
	"maps"
	"slices"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// erasingRules are the first rules that promise to erase.
const erasingRules = 10

// erasure checks that the records which DeleteRecords has removed leave the bucket, and that the state says so only then.
type erasure struct {
	w       *World
	before  map[topic.Partition]topic.Offset // the log start after the last DeleteRecords
	pending map[topic.Partition]bool         // the state hasn't said yet that its records are erased
	damaged bool                             // a worker has reported damage, and nobody rewrites such an entry
}

func newErasure(w *World) *erasure {
	return &erasure{w: w, before: map[topic.Partition]topic.Offset{}, pending: map[topic.Partition]bool{}}
}

func (e *erasure) applied(s *state.State, c *controlpb.Command, r state.Result) {
	if d := c.GetDeleteRecords(); d != nil {
		for _, x := range e.w.checkTrims(s, d, r) {
			if e.before[x.partition] = x.start; s.Rules() >= erasingRules {
				e.pending[x.partition] = true
			}
		}
	} else if c.GetFinishTask() == nil {
		return
	}
	e.damaged = e.damaged || len(c.GetFinishTask().GetDamaged()) > 0
	e.check(s)
}

// check searches the objects that the state knows for the records that it calls erased.
func (e *erasure) check(s *state.State) {
	for _, p := range slices.SortedFunc(maps.Keys(e.pending), topic.Partition.Compare) {
		if objects, _ := s.Erasing(p.Topic, func(int) {}); objects > 0 {
			continue
		}
		delete(e.pending, p)
		if _, _, there := s.Ends(p); there {
			e.w.saw("records erased")
			s.EachSegment(func(o segment.Object, _ uint32) bool { return e.lacks(o, p) })
			s.EachDeadObject(func(o state.DeadObject) bool { return e.lacks(o.Object, p) })
		}
	}
}

// lacks checks that an object has no batch of a partition that begins with a deleted record.
func (e *erasure) lacks(o segment.Object, p topic.Partition) bool {
	key := segment.Key(clusterName, o)
	object := e.w.decrypted(o, e.w.bucket.objects[key])
	for _, l := range e.w.checks.log[p] {
		if l.base >= e.before[p] {
			break
		}
		if bytes.Contains(object, l.bytes[record.HeaderSize:]) {
			e.w.violated("erasure: the records of %s before %d are said to be erased, but %s has %s, placed at %d", p, e.before[p], key, l.copy, l.base)
			return false
		}
	}
	return true
}

// end checks that workers have finished.
func (e *erasure) end() {
	e.check(e.w.control.latestState())
	if len(e.pending) > 0 && !e.damaged {
		e.w.violated("erasure: the deleted records of %d partitions stay in the bucket", len(e.pending))
	}
}

// rest returns what is left of a placed batch that has only some records. It is nil unless the others are deleted.
func (e *erasure) rest(p topic.Partition, l *placed, records int) record.Batch {
	gone := l.records - records
	if gone <= 0 || l.base+topic.Offset(gone) > e.before[p] {
		return nil
	}
	b, err := record.Retain(l.bytes, 1<<20, func(i int, _ record.Record) bool { return i >= gone })
	if err != nil {
		e.w.violated("erasure: %s can't be divided: %v", l.copy, err)
	}
	return b
}
