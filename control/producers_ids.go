package control

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"

	"github.com/isthmusdata/isthmus/internal/cow"
)

// A producer id contains its owner: the name id of the group is in the bits above the number. So the
// state remembers nothing of ids that were issued and never used, and no id has two owners.
//
//	bits 57-62  0
//	bits 40-56  1 + the name id of the group; 0: no owner, as in a cluster without bindings
//	bits  0-39  the number, which only rises
//
// If this cluster replaces another at the same address, producers also send ids that the other one issued.
// Those must not equal ids of this cluster. So numbers begin at a random place, which is derived from the
// cluster id, above all ids that Apache Kafka issues.
const (
	ownerShift = 40
	maxNumber  = int64(1) << ownerShift
	lowestID   = int64(1) << 32 // the lowest number with which a cluster begins
)

// noID means that no producer id is available.
const noID = int64(0)

func ownedID(number int64, group uint16) int64 { return (int64(group)+1)<<ownerShift | number }

func numberOf(id int64) int64 { return id & (maxNumber - 1) }

// ownerOf returns the agent group that an id was issued to.
func ownerOf(id int64) (group uint16, owned bool) {
	if owner := id >> ownerShift; owner > 0 && owner <= 1<<16 {
		return uint16(owner - 1), true
	}
	return 0, false
}

// chooseProducerIDRange moves the next number to the range of this cluster, which leaves at least half of
// all numbers. Ids that were issued before stay valid.
func (s *State) chooseProducerIDRange() {
	m := s.limits.Meta
	sum := sha256.Sum256(fmt.Appendf(nil, "producer ids of %s/%d", m.ClusterID, m.Incarnation))
	place := int64(binary.BigEndian.Uint64(sum[:8]) % uint64(maxNumber/2-lowestID))
	s.oldRangeEnd = s.nextProducer
	s.nextProducer = max(s.nextProducer, lowestID+place)
	s.rangeStart = s.nextProducer
}

// issued reports whether this cluster has issued an id. Only the number is checked: an id with an issued
// number and another group belongs to that group.
func (s *State) issued(id int64) bool {
	group, owned := ownerOf(id)
	number := numberOf(id)
	known := number >= s.rangeStart && number < s.nextProducer || number >= firstProducer && number < s.oldRangeEnd
	return known && (!owned && id == number || owned && int(group) < len(s.names))
}

// foreignProducer identifies a producer whose id another cluster issued. Two groups may send the same id.
// They are two producers, and neither group can write as the other's.
type foreignProducer struct {
	group uint16
	id    int64
}

func newForeignProducer(group uint16, id int64) foreignProducer { return foreignProducer{group, id} }

// foreignProducerOf returns the producer that has an internal id.
func foreignProducerOf(id, alias int64) foreignProducer {
	group, _ := ownerOf(id)
	return newForeignProducer(group, alias)
}

// internalID returns the id under which the state knows a producer. A producer with an id of another
// cluster, or one without an owner, gets an internal id of its group, which counts against the group's quota and is never sent to a
// client. For its first batch that is the next number, or noID if no number is left.
func (s *State) internalID(id int64, group uint16) int64 {
	if s.issued(id) && !s.ownerless(id, group) {
		return id
	}
	if own, known := s.foreignIDs[newForeignProducer(group, id)]; known {
		return own
	}
	if s.nextProducer >= maxNumber {
		return noID
	}
	return ownedID(s.nextProducer, group)
}

// ownerless reports whether an id without an owner needs an internal id of the group that sends it. Everybody can make up such an id
// from a number that was issued, so it must not be a way around the group's quota and budget.
func (s *State) ownerless(id int64, group uint16) bool {
	if _, owned := ownerOf(id); owned || s.rules < 7 {
		return false
	}
	if _, transactional := s.transactionalOf[id]; transactional {
		return false
	}
	_, used := s.idAt[id]
	_, hasInternal := s.foreignIDs[newForeignProducer(group, id)]
	name := s.names[group]
	return hasInternal || !used && (s.Quota(name).GetProducerIds() > 0 || s.budgetOf(name, producersBudget) != unlimited)
}

// ownedByOther reports whether an id was issued to another group.
func (s *State) ownedByOther(id int64, group uint16) bool {
	return namesOtherGroup(id, group) && (s.rules < 2 || s.issued(id))
}

// namesOtherGroup reports whether an id contains another group.
func namesOtherGroup(id int64, group uint16) bool {
	owner, owned := ownerOf(id)
	return owned && owner != group
}

// idList is the list of one group's producer ids, least recently used first. It has the order of
// State.producerIDs, so it is not in snapshots.
type idList struct {
	first, last uint32
	n           int64
}

// idLists holds the lists of all groups. next and prev are indexed by slots in State.producerIDs.
type idLists struct {
	byGroup map[uint16]*idList
	next    []uint32
	prev    []uint32
}

func newIDLists() idLists { return idLists{byGroup: map[uint16]*idList{}} }

// push appends an id to the list of its group.
func (r *idLists) push(slot uint32, id int64) {
	group, owned := ownerOf(id)
	if !owned {
		return
	}
	for int(slot) >= len(r.next) {
		r.next, r.prev = append(r.next, cow.None), append(r.prev, cow.None)
	}
	list := r.byGroup[group]
	if list == nil {
		list = &idList{first: cow.None, last: cow.None}
		r.byGroup[group] = list
	}
	r.prev[slot], r.next[slot] = list.last, cow.None
	if list.last == cow.None {
		list.first = slot
	} else {
		r.next[list.last] = slot
	}
	list.last = slot
	list.n++
}

func (r *idLists) remove(slot uint32, id int64) {
	group, owned := ownerOf(id)
	if !owned {
		return
	}
	list := r.byGroup[group]
	before, after := r.prev[slot], r.next[slot]
	if before == cow.None {
		list.first = after
	} else {
		r.next[before] = after
	}
	if after == cow.None {
		list.last = before
	} else {
		r.prev[after] = before
	}
	if list.n--; list.n == 0 {
		delete(r.byGroup, group)
	}
}

// touch moves an id to the end of its group's list.
func (r *idLists) touch(slot uint32, id int64) {
	group, owned := ownerOf(id)
	if !owned || r.byGroup[group].last == slot {
		return
	}
	r.remove(slot, id)
	r.push(slot, id)
}

// roomForID reports whether a group may have another producer id. With evict it makes room by forgetting
// the group's least recently used id, if that has been idle for ProducerIdle.
func (s *State) roomForID(group uint16, evict bool) bool {
	bound := s.Quota(s.names[group]).GetProducerIds()
	list := s.idsByGroup.byGroup[group]
	return bound == 0 || list == nil || list.n < bound || s.forgetIdleID(list, evict)
}

// roomInBudget is roomForID for another producer in a partition.
func (s *State) roomInBudget(group uint16, evict bool) bool {
	return s.hasRoom(s.names[group], producersBudget, 1) || s.forgetIdleID(s.idsByGroup.byGroup[group], evict)
}

// forgetIdleID reports whether the first id of a list has been idle for ProducerIdle. With evict it forgets that id.
func (s *State) forgetIdleID(list *idList, evict bool) bool {
	if list == nil || !passed(s.clock(), s.producerIDs.At(list.first).at, s.limits.ProducerIdle) {
		return false
	}
	if evict {
		s.forgetProducerID(list.first)
	}
	return true
}

// ProducerIDs returns how many producer ids of a group the state remembers.
func (s *State) ProducerIDs(group string) int64 {
	id, ok := s.nameIDs[group]
	if list := s.idsByGroup.byGroup[id]; ok && list != nil {
		return list.n
	}
	return 0
}
