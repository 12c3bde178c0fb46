package control

import (
	"slices"
	"sort"
	"time"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// partitionTransactions holds the open and aborted transactions of a partition, which readers must know of. It is nil for most partitions.
// Snapshots share its slices: never change an element, but append or replace the whole value.
type partitionTransactions struct {
	open    []openTransaction    // sorted by first offset
	aborted []abortedTransaction // sorted by the offset of the marker
}

type openTransaction struct{ producer, first int64 }

type abortedTransaction struct {
	producer, first, last int64
	stable                int64 // the last stable offset at the abort. Transactions that end later start at or after it
	// removed is the state time at which log compaction removed the aborted transaction's records; 0: not yet. Agents may still have the
	// records, so the state tells them of the abort for another DeletionDelay. They cache that answer, so the transaction's marker stays
	// for twice DeletionDelay.
	removed int64
}

// stable returns the last stable offset: the first offset that may belong to an open transaction, or else the end of the partition.
func (p *partition) stable() int64 {
	if p.transactions == nil || len(p.transactions.open) == 0 {
		return p.end
	}
	return max(p.transactions.open[0].first, p.logStart)
}

// opensIn reports whether an index entry has the first record of an open transaction.
func (p *partition) opensIn(e *extent) bool {
	if p.transactions == nil {
		return false
	}
	open := p.transactions.open
	i := sort.Search(len(open), func(i int) bool { return open[i].first >= e.base })
	return i < len(open) && open[i].first < e.end()
}

// event returns an event for watches, with the partition's log start, high watermark and last stable offset.
func (p *partition) event() segment.Event {
	return segment.Event{
		Partition: topic.Partition{Topic: p.topic, Index: p.index}, LogStart: topic.Offset(p.logStart),
		HighWatermark: topic.Offset(p.shownEnd()), Undecided: p.end - p.stable(),
	}
}

// reserved is how many index entries are kept free, so that transactions can end even if the index is full. Ending a transaction in a
// partition needs one entry for the marker. An abort needs the memory of a second entry, to remember the aborted transaction.
func (ix *recordIndex) reserved() int64 { return markerRoom*ix.undecided + ix.abortedKept }

const markerRoom = 2

// countOpen and countAborted reserve (sign 1) or release (sign -1) the index entries for one open or aborted transaction in a partition.
func (ix *recordIndex) countOpen(producer, sign int64) {
	ix.undecided += sign
	ix.budgets.chargeProducer(producer, entriesBudget, sign*markerRoom)
}

func (ix *recordIndex) countAborted(producer, sign int64) {
	ix.abortedKept += sign
	ix.budgets.chargeProducer(producer, entriesBudget, sign)
}

// countTransactions reserves (sign 1) or releases (sign -1) the index entries for all transactions of a partition.
func (ix *recordIndex) countTransactions(t *partitionTransactions, sign int64) {
	for _, o := range t.open {
		ix.countOpen(o.producer, sign)
	}
	for i := range t.aborted {
		ix.countAborted(t.aborted[i].producer, sign)
	}
}

// mark ends a transaction in a partition by appending its marker.
func (s *State) mark(in part, t *transactional, commit bool, r *Result) {
	p := s.index.partitions.Mut(in.slot)
	kind := segment.Aborted
	if commit {
		kind = segment.Committed
	}
	e := markerOf(segment.Marker{Kind: kind, Producer: t.producer, Epoch: t.epoch})
	e.base, e.committed, e.epoch = p.end, s.clock.StateTime, s.limits.Meta.Incarnation
	s.append(p, e)
	now := *p.transactions
	now.open = slices.DeleteFunc(slices.Clone(now.open), func(o openTransaction) bool { return o.producer == t.producer })
	p.transactions = &now
	s.index.countOpen(t.producer, -1)
	gone := abortedTransaction{producer: t.producer, first: in.first, last: e.base, stable: p.stable()}
	if !commit {
		now.aborted = append(now.aborted, gone)
		s.index.countAborted(t.producer, 1)
	}
	entry, exists := s.topics.byID[p.topic]
	if !exists {
		return // the topic is deleted, so no watch is told. It gets the marker only because it may be restored
	}
	event := p.event()
	event.Locations = []segment.Location{s.index.location(p, &e)}
	if !commit {
		event.Aborted = []segment.AbortedTransaction{gone.export()}
	}
	r.Events = append(r.Events, event)
	s.index.scheduleRetention(in.slot, entry)
}

func (a *abortedTransaction) export() segment.AbortedTransaction {
	return segment.AbortedTransaction{Producer: a.producer, First: topic.Offset(a.first), Last: topic.Offset(a.last)}
}

// abortedIn returns the aborted transactions that may have records between the offsets from and to.
func (p *partition) abortedIn(from, to int64, stateTime int64, deletionDelay time.Duration) (all []segment.AbortedTransaction) {
	if p.transactions == nil {
		return nil
	}
	list := p.transactions.aborted
	for i := sort.Search(len(list), func(i int) bool { return list[i].last >= from }); i < len(list); i++ {
		a := &list[i]
		if a.first < to && (a.removed == 0 || stateTime < a.removed+deletionDelay.Milliseconds()) {
			all = append(all, a.export())
		}
		if a.stable >= to {
			break
		}
	}
	return all
}

// forgetAborted forgets the aborted transactions before the log start.
func (ix *recordIndex) forgetAborted(p *partition) {
	if p.transactions == nil || len(p.transactions.aborted) == 0 || p.transactions.aborted[0].last >= p.logStart {
		return
	}
	now := *p.transactions
	n := sort.Search(len(now.aborted), func(i int) bool { return now.aborted[i].last >= p.logStart })
	ix.countTransactions(&partitionTransactions{aborted: now.aborted[:n]}, -1)
	now.aborted = now.aborted[n:]
	p.transactions = &now
}

// dropTransactions forgets the transactions of a partition that is removed.
func (ix *recordIndex) dropTransactions(p *partition) {
	if p.transactions != nil {
		ix.countTransactions(p.transactions, -1)
		p.transactions = nil
	}
}

// A marker has no bytes. So its index entry uses the fields position and maxTime for the transaction's outcome, epoch and producer id.
const (
	markerBit = 1 << iota
	committedBit
	markerBits = iota
)

func markerOf(m segment.Marker) extent {
	e := extent{maxTime: m.Producer, position: uint32(uint16(m.Epoch))<<markerBits | markerBit, segment: cow.None, empty: 1}
	if m.Kind == segment.Committed {
		e.position |= committedBit
	}
	return e
}

func (e *extent) marker() (m segment.Marker) {
	if e.segment != cow.None || e.position&markerBit == 0 {
		return m
	}
	m = segment.Marker{Kind: segment.Aborted, Producer: e.maxTime, Epoch: int16(uint16(e.position >> markerBits))}
	if e.position&committedBit != 0 {
		m.Kind = segment.Committed
	}
	return m
}

// latest returns the greatest timestamp of an index entry's records, or noTime if the entry has no bytes.
func (e *extent) latest() int64 {
	if e.segment == cow.None {
		return noTime
	}
	return e.maxTime
}

// markersKept returns the aborted transactions whose markers a log compaction must keep. A marker must stay while the transaction's records
// exist, and while a reader may still have the transaction cached.
func (p *partition) markersKept(stateTime int64, deletionDelay time.Duration) (all []segment.AbortedTransaction) {
	if p.transactions != nil {
		for i := range p.transactions.aborted {
			if a := &p.transactions.aborted[i]; !a.forgotten(stateTime, deletionDelay) {
				all = append(all, a.export())
			}
		}
	}
	return all
}

// forgotten reports whether an aborted transaction's records were removed so long ago that no reader still has the transaction cached.
func (a *abortedTransaction) forgotten(at int64, deletionDelay time.Duration) bool {
	return a.removed != 0 && at >= a.removed+2*deletionDelay.Milliseconds()
}

// abortedRemoved records that a log compaction has removed the records of the aborted transactions before the offset end. That excludes
// transactions in damaged index entries, which compaction skips. It forgets the transactions whose markers were removed too.
func (s *State) abortedRemoved(l *lease, p *partition, end int64) {
	if p.transactions == nil {
		return
	}
	var leftOut []offsetRange
	if s.rules >= base.QuarantineRules {
		leftOut = s.index.quarantinedIn(l.share, p)
	}
	now := *p.transactions
	now.aborted = nil
	for _, a := range p.transactions.aborted {
		switch {
		case a.last >= end, a.removed == 0 && overlaps(leftOut, a.first, a.last):
		case a.removed == 0:
			a.removed = s.clock.StateTime
		case a.forgotten(l.since, s.limits.DeletionDelay):
			s.index.countAborted(a.producer, -1)
			continue
		}
		now.aborted = append(now.aborted, a)
	}
	p.transactions = &now
}
