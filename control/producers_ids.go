package control

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/text/limittext"
)

// idIssuer issues the numbers from which producer ids are made.
type idIssuer struct {
	next          int64 // the next number to issue
	rangeStart    int64 // the serial numbers from rangeStart up to the field next have been issued
	oldRangeEnd   int64 // the serial numbers from firstProducer up to oldRangeEnd were issued under rules versions 0 and 1
	firstRestored int64 // producer ids with lower serial numbers were issued before the last restore
	marks         []issueMark

	// State owns the list of group and share names. This is a reference to it.
	names *base.Names
}

// A producer id contains the group that owns it, in the bits above a serial number. So the state needs no record of ids that were issued
// and never used, and no id has two owners.
//
//	bits 57-62  0
//	bits 40-56  1 + the group's index in State.names; 0: no owner, as in a cluster without bindings
//	bits  0-39  the serial number, which only rises
//
// If this cluster replaces another cluster at the same address, producers also send ids that the old cluster issued. Those must not equal
// ids of this cluster. So serial numbers start at a point that is derived from the cluster id, above all ids that Apache Kafka issues.
const (
	ownerShift = 40
	maxNumber  = int64(1) << ownerShift
	lowestID   = int64(1) << 32 // the serial numbers in a cluster's producer ids start at or above this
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

// chooseRange makes the serial numbers of producer ids jump to a value that is derived from the cluster id. At least half of all possible
// numbers lie above that value. Ids that were issued before stay valid.
func (is *idIssuer) chooseRange(meta base.Meta) {
	m := meta
	sum := sha256.Sum256(fmt.Appendf(nil, "producer ids of %s/%d", m.ClusterID, m.Incarnation))
	place := int64(binary.BigEndian.Uint64(sum[:8]) % uint64(maxNumber/2-lowestID))
	is.oldRangeEnd = is.next
	is.next = max(is.next, lowestID+place)
	is.rangeStart = is.next
}

// issued reports whether this cluster has issued a producer id. An id consists of a serial number and a group, and issued doesn't check
// which group got the number. An id that combines an issued number with another group simply belongs to that other group.
func (is *idIssuer) issued(id int64) bool {
	group, owned := ownerOf(id)
	number := numberOf(id)
	known := (number >= is.rangeStart && number < is.next) || (number >= firstProducer && number < is.oldRangeEnd)
	return known && ((!owned && id == number) || (owned && int(group) < len(is.names.ByID)))
}

// issuedBeforeRestore reports whether a producer id was issued before the last restore. If so, the producer's state may have been lost.
func (is *idIssuer) issuedBeforeRestore(id int64) bool {
	return is.issued(id) && numberOf(id) < is.firstRestored
}

// ownedByOther reports whether a producer id was issued to a group other than the given one.
func (is *idIssuer) ownedByOther(id int64, group uint16, rules uint32) bool {
	return namesOtherGroup(id, group) && (rules < base.ProducerRangeRules || is.issued(id))
}

// namesOtherGroup reports whether the owner bits of a producer id name a group other than the given one.
func namesOtherGroup(id int64, group uint16) bool {
	owner, owned := ownerOf(id)
	return owned && owner != group
}

// foreignProducer identifies a producer whose id another cluster issued. If two groups send the same id, they count as two producers, so
// neither group can write as the other group's producer.
type foreignProducer struct {
	group uint16
	id    int64
}

func newForeignProducer(group uint16, id int64) foreignProducer { return foreignProducer{group, id} }

// foreignProducerOf builds a foreignProducer from a producer's internal id, which contains its group, and the id that its client uses.
func foreignProducerOf(id, alias int64) foreignProducer {
	group, _ := ownerOf(id)
	return newForeignProducer(group, alias)
}

// internalID returns the id under which the state knows a producer. If the client's id is from another cluster, or names no group as its
// owner, the producer gets an internal id that its group owns. That id counts against the group's quota, and is never sent to a client. For
// a new such producer, the result has the next free serial number, or is noID if none is left.
func (s *State) internalID(id int64, group uint16) int64 {
	if s.issuer.issued(id) && !s.ownerless(id, group) {
		return id
	}
	if own, known := s.producers.foreignIDs[newForeignProducer(group, id)]; known {
		return own
	}
	if s.issuer.next >= maxNumber {
		return noID
	}
	return ownedID(s.issuer.next, group)
}

// ownerless reports whether a producer id names no group as its owner, and must be mapped to an id of the group that sends it. Anyone can
// make such an id by clearing the group's bits in an issued id, and would otherwise get around the group's quota and budget.
func (s *State) ownerless(id int64, group uint16) bool {
	if _, owned := ownerOf(id); owned || s.rules < base.BudgetRules {
		return false
	}
	if _, transactional := s.transactions.byProducer[id]; transactional {
		return false
	}
	_, used := s.producers.idSlots[id]
	_, hasInternal := s.producers.foreignIDs[newForeignProducer(group, id)]
	name := s.names.ByID[group]
	return hasInternal || (!used && (s.Quota(name).GetProducerIds() > 0 || s.budgetOf(name, producersBudget) != unlimited))
}

// firstProducer is the first producer id that is issued under versions 0 and 1 of the log's rules.
const firstProducer = 1

// maxEpoch is the last epoch of a producer id. After it, the producer gets a new id. As in Kafka, one higher epoch is reserved for fencing.
const maxEpoch = math.MaxInt16 - 1

// initProducer issues a producer id, or the next epoch of an existing one.
//
// A client that recovers sends its id and epoch, and gets the next epoch. The answer may get lost, so repeating the request gives the same
// epoch. If a batch with a later epoch has been placed, another client uses the id, and the request gets INVALID_PRODUCER_EPOCH. An id that
// was never issued, or is at its last epoch, is replaced by a new id. The id of another agent group is refused.
func (s *State) initProducer(c *controlpb.InitProducerCommand, r *Result) {
	id, epoch := c.GetProducerId(), c.GetEpoch()
	r.ProducerID, r.ProducerEpoch = segment.NoProducer, -1
	var group uint16
	named := c.GetGroup() != "" // commands that older versions wrote to the log name no group
	if named {
		var room bool
		if group, room = s.names.Intern(c.GetGroup(), s.limits.MaxNames); !room {
			r.setStatus(s.names.TooMany(s.limits.MaxNames))
			return
		}
	}
	if _, owned := ownerOf(id); owned && (!named || namesOtherGroup(id, group)) && s.issuer.issued(id) {
		r.setStatus(base.Refuse(kafka.ClusterAuthorizationFailed, "producer id %d belongs to another group", id))
		return
	}
	if s.issuer.issued(id) && epoch >= 0 && epoch < maxEpoch {
		if i, ok := s.producers.idSlots[id]; ok && s.producers.ids.At(i).placed > 0 && s.producers.ids.At(i).epoch > int16(epoch) {
			r.Code = kafka.InvalidProducerEpoch
			return
		}
		r.ProducerID, r.ProducerEpoch = id, int16(epoch)+1
		return
	}
	owner := &group
	if !named {
		owner = nil
	}
	if id := s.issue(owner, r); id != segment.NoProducer {
		r.ProducerID, r.ProducerEpoch = id, 0
	}
}

// issueProducer gives a group a new producer id, or refuses it.
func (s *State) issueProducer(name string, r *Result) int64 {
	if name == "" {
		return s.issue(nil, r)
	}
	group, room := s.names.Intern(name, s.limits.MaxNames)
	if !room {
		r.setStatus(s.names.TooMany(s.limits.MaxNames))
		return segment.NoProducer
	}
	return s.issue(&group, r)
}

// issue returns a new producer id, which belongs to group unless group is nil. If it returns NoProducer, r has the reason.
func (s *State) issue(group *uint16, r *Result) int64 {
	switch {
	case group != nil && !s.roomForID(*group, false):
		name := s.names.ByID[*group]
		r.setStatus(base.Refuse(kafka.CoordinatorLoadInProgress, "group %q has as many producer ids as its quota allows (%d), and none has been idle for %s", name, s.ProducerIDs(name), s.limits.ProducerIdle))
		return segment.NoProducer
	case group != nil && !s.roomInBudget(*group, false):
		r.setStatus(s.overBudget(kafka.CoordinatorLoadInProgress, s.names.ByID[*group], producersBudget))
		return segment.NoProducer
	case !s.producers.hasRoom(false, s.clock.Now(), &s.limits):
		r.setStatus(base.OverLimit(kafka.CoordinatorLoadInProgress, limittext.Producers, s.limits.MaxProducers, "%d idempotent producers are remembered, one for each partition, and none has been idle for %s", s.producers.list.Len(), s.limits.ProducerIdle))
		return segment.NoProducer
	case s.issuer.next >= maxNumber:
		r.Code = kafka.CoordinatorLoadInProgress
		return segment.NoProducer
	}
	id := s.issuer.next
	if group != nil {
		id = ownedID(s.issuer.next, *group)
	}
	s.issuer.next++
	s.recordIssue()
	return id
}

// issueMark records that all producer id numbers below next were issued by a given time. Each minute in which ids were issued has one mark.
type issueMark struct {
	at   int64
	next int64
}

// recordIssue remembers when producer ids were issued, to the minute. Only versions 0 and 1 of the log's rules need this.
func (s *State) recordIssue() {
	if s.rules >= base.ProducerRangeRules {
		return
	}
	if n := len(s.issuer.marks); n > 0 && s.issuer.marks[n-1].at/base.Minute == s.clock.StateTime/base.Minute {
		s.issuer.marks[n-1] = issueMark{at: s.clock.StateTime, next: s.issuer.next}
		return
	}
	horizon := s.clock.Now() - s.limits.ProducerExpiration.Milliseconds()
	for len(s.issuer.marks) > 1 && s.issuer.marks[1].at <= horizon {
		s.issuer.marks = s.issuer.marks[1:]
	}
	s.issuer.marks = append(s.issuer.marks, issueMark{at: s.clock.StateTime, next: s.issuer.next})
}
