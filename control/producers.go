package control

import (
	"time"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/internal/cow"
)

// producerTable holds what the state remembers of idempotent producers. commit_sequence.go accepts or refuses their batches.
type producerTable struct {
	list cow.List[producer, *producer] // one entry per producer id and partition, least recently used first
	ids  cow.List[idEntry, *idEntry]   // one entry per producer id, least recently used first

	// These fields are derived from list and ids. Most of them hold positions of entries in those two lists.
	slots       map[producerKey]uint32    // each producer's position in list
	byPartition producerLists             // the positions in list of each partition's producers
	idSlots     map[int64]uint32          // each producer id's position in ids
	idsByGroup  idLists                   // the positions in ids of each group's producer ids
	foreignIDs  map[foreignProducer]int64 // internal ids of producers whose ids another cluster issued

	// State owns the budgets. This is a reference to them.
	budgets *budgets
}

func newProducerTable(budgets *budgets) producerTable {
	return producerTable{
		list: cow.NewList[producer](), ids: cow.NewList[idEntry](),
		slots: map[producerKey]uint32{}, byPartition: newProducerLists(),
		idSlots: map[int64]uint32{}, idsByGroup: newIDLists(), foreignIDs: map[foreignProducer]int64{},
		budgets: budgets,
	}
}

// windowLen is how many batches of a producer the state remembers in a partition. Kafka's clients have at
// most five in flight for this reason.
const windowLen = 5

// producerKey identifies a producer in a partition, by the partition's number.
type producerKey struct {
	id        int64
	partition uint64
}

// batch is one of the last batches of a producer, which the state remembers to detect duplicates.
type batch struct {
	first  int32
	last   int32
	offset int64 // the batch's first offset. If it was refused: the state time of its last arrival (from rules version 3 on)
}

// producer is the state of a producer id in one partition. Until a batch is placed, it only remembers which batches were refused.
type producer struct {
	links       cow.Links
	key         producerKey
	idSlot      uint32 // the position of the producer's id in producerTable.ids
	prevSame    uint32 // prevSame and nextSame link the entries of one producer id in all partitions; cow.None ends the list
	nextSame    uint32
	at          int64 // state time of the last batch, placed or refused
	gap         bool  // a batch was refused because earlier sequence numbers are missing, and no batch has been placed since
	gapEpoch    int16 // the producer epoch in which sequence numbers are missing. A later epoch restarts the wait for them
	gapFirst    int32 // if the field lost is set: the first sequence number of the lowest batch that was refused as out of order
	gapSince    int64 // state time at which the wait for the missing sequence numbers began
	placed      bool  // a batch was placed, so the fields epoch, firstPlaced and last are valid
	epoch       int16
	transaction uint64           // the number of the transaction that the last batches belong to; 0: none
	n           uint8            // how many batches window holds; 0 once they have expired
	lost        bool             // the producer's next sequence numbers may never arrive, so it may skip them; see State.resume
	firstPlaced int32            // the first sequence number placed in this epoch. Lower ones were never placed here
	last        int32            // the last sequence number placed
	window      [windowLen]batch // the last placed batches. Until a batch is placed: the last refused batches
}

// Chain implements cow.List.
func (p *producer) Chain() *cow.Links { return &p.links }

// idEntry is the state of a producer id across all partitions. While the id is active in any partition, the state keeps its epoch and last
// sequence number in every partition.
type idEntry struct {
	links  cow.Links
	id     int64
	alias  int64  // the producer id that the client sends. It differs from the field id if it was mapped (see internalID)
	at     int64  // state time of the last batch in any partition
	first  uint32 // the position in producerTable.list of this id's first entry. producer.nextSame links the rest
	n      int32  // in how many partitions the state remembers this id
	placed int32  // how many of those partitions have placed a batch of this id
	epoch  int16  // the highest epoch of a placed batch
}

// Chain implements cow.List.
func (e *idEntry) Chain() *cow.Links { return &e.links }

// admit starts to track a producer in a partition. It returns nil if a limit, quota or budget leaves no room for the producer.
func (s *State) admit(key producerKey, group uint16, alias int64) *producer {
	_, seen := s.producers.idSlots[key.id]
	if (!seen && !s.roomForID(group, false)) || !s.roomInBudget(group, false) || !s.producers.hasRoom(true, s.clock.Now(), &s.limits) || key.id == noID {
		return nil
	}
	s.roomInBudget(group, true)
	if !seen {
		s.roomForID(group, true)
	}
	return s.addProducer(key, alias)
}

// hasRoom reports whether the state can remember another producer. At the limit, that needs the least recently used producer to have been
// idle for ProducerIdle. If evict is set, hasRoom then forgets that producer.
func (pt *producerTable) hasRoom(evict bool, now int64, limits *base.Limits) bool {
	if pt.list.Len() < limits.MaxProducers {
		return true
	}
	first := pt.list.First()
	if first == cow.None || !base.Passed(now, pt.list.At(first).at, limits.ProducerIdle) {
		return false
	}
	if evict {
		pt.evict(first)
	}
	return true
}

// roomForID reports whether a group's quota allows another producer id. At the quota, that needs the group's least recently used id to have
// been idle for ProducerIdle. If evict is set, roomForID then forgets that id.
func (s *State) roomForID(group uint16, evict bool) bool {
	bound := s.Quota(s.names.ByID[group]).GetProducerIds()
	list := s.producers.idsByGroup.byGroup[group]
	return bound == 0 || list == nil || list.n < bound || s.producers.forgetIdleID(list, evict, s.clock.Now(), s.limits.ProducerIdle)
}

// roomInBudget reports whether a group's budget allows another producer in a partition. If evict is set, it may forget an idle producer id
// to make room.
func (s *State) roomInBudget(group uint16, evict bool) bool {
	return s.hasRoom(s.names.ByID[group], producersBudget, 1) || s.producers.forgetIdleID(s.producers.idsByGroup.byGroup[group], evict, s.clock.Now(), s.limits.ProducerIdle)
}

// forgetIdleID reports whether a list's least recently used producer id has been idle for ProducerIdle. With evict set, it forgets that id.
func (pt *producerTable) forgetIdleID(list *idList, evict bool, now int64, producerIdle time.Duration) bool {
	if list == nil || !base.Passed(now, pt.ids.At(list.first).at, producerIdle) {
		return false
	}
	if evict {
		pt.forgetID(list.first)
	}
	return true
}

// addProducer adds a producer to a partition, and adds its id if the id is new. alias is the id that the client uses.
func (s *State) addProducer(key producerKey, alias int64) *producer {
	i, ok := s.producers.idSlots[key.id]
	if !ok {
		i = s.producers.ids.Push(idEntry{id: key.id, alias: alias, first: cow.None})
		s.producers.idSlots[key.id] = i
		s.producers.idsByGroup.push(i, key.id)
		if !s.issuer.issued(key.id) {
			s.issuer.next++ // the producer's internal id took the next serial number, even if it happens to equal the client's id
		}
		if alias != key.id {
			s.producers.foreignIDs[foreignProducerOf(key.id, alias)] = key.id
		}
	} else {
		s.producers.ids.Touch(i)
		s.producers.idsByGroup.touch(i, key.id)
	}
	id := s.producers.ids.Mut(i)
	slot := s.producers.list.Push(producer{key: key, idSlot: i, prevSame: cow.None, nextSame: id.first, at: s.clock.StateTime})
	if id.first != cow.None {
		s.producers.list.Mut(id.first).prevSame = slot
	}
	id.at, id.first = s.clock.StateTime, slot
	id.n++
	s.producers.slots[key] = slot
	s.producers.byPartition.add(slot, key.partition)
	s.budgets.chargeProducer(key.id, producersBudget, 1)
	return s.producers.list.Mut(slot)
}

// evict forgets a producer in one partition. It also forgets the id if no other partition has it.
func (pt *producerTable) evict(slot uint32) {
	p := *pt.list.At(slot)
	i := p.idSlot
	id := pt.ids.Mut(i)
	if p.prevSame == cow.None {
		id.first = p.nextSame
	} else {
		pt.list.Mut(p.prevSame).nextSame = p.nextSame
	}
	if p.nextSame != cow.None {
		pt.list.Mut(p.nextSame).prevSame = p.prevSame
	}
	id.n--
	if p.placed {
		id.placed--
	}
	delete(pt.slots, p.key)
	pt.byPartition.remove(slot, p.key.partition)
	pt.list.Remove(slot)
	pt.budgets.chargeProducer(p.key.id, producersBudget, -1)
	if id.n == 0 {
		pt.removeID(i)
	}
}

// nextExpiry returns when the least recently used producer id expires, or base.Never if there is no id.
func (pt *producerTable) nextExpiry(producerExpiration time.Duration) int64 {
	first := pt.ids.First()
	if first == cow.None {
		return base.Never
	}
	return pt.ids.At(first).at + producerExpiration.Milliseconds()
}

// forgetID forgets a producer id in all partitions, and returns the number of those partitions.
func (pt *producerTable) forgetID(i uint32) (done int) {
	id := *pt.ids.At(i)
	for slot := id.first; slot != cow.None; done++ {
		p := *pt.list.At(slot)
		delete(pt.slots, p.key)
		pt.byPartition.remove(slot, p.key.partition)
		pt.list.Remove(slot)
		slot = p.nextSame
	}
	pt.budgets.chargeProducer(id.id, producersBudget, -int64(done))
	pt.removeID(i)
	return done
}

func (pt *producerTable) removeID(slot uint32) {
	id, alias := pt.ids.At(slot).id, pt.ids.At(slot).alias
	delete(pt.idSlots, id)
	if alias != id {
		delete(pt.foreignIDs, foreignProducerOf(id, alias))
	}
	pt.idsByGroup.remove(slot, id)
	pt.ids.Remove(slot)
}

// ProducerIDs returns how many producer ids of a group the state remembers.
func (s *State) ProducerIDs(group string) int64 {
	id, ok := s.names.IDs[group]
	if list := s.producers.idsByGroup.byGroup[id]; ok && list != nil {
		return list.n
	}
	return 0
}

// idleProducers returns how much of a group's budget of producers can be evicted. Flink takes a new id for each checkpoint, and so keeps any
// budget full of idle ids. That harms nobody.
func (s *State) idleProducers(group string) int64 {
	lists := &s.producers.idsByGroup
	id, known := s.names.IDs[group]
	if !known || lists.byGroup[id] == nil {
		return 0
	}
	idle := s.budgets.used(group, producersBudget)
	for i := lists.byGroup[id].last; i != cow.None; i = lists.prev[i] {
		e := s.producers.ids.At(i)
		if base.Passed(s.clock.Now(), e.at, s.limits.ProducerIdle) {
			break
		}
		idle -= int64(e.n)
	}
	return idle
}
