package control

import (
	"math"
	"slices"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/cow"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/limit"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// windowLen is how many batches of a producer the state remembers in a partition. Kafka's clients have at
// most five in flight for this reason.
const windowLen = 5

// firstProducer is the first producer id that is issued under rules 0 and 1.
const firstProducer = 1

// producerKey identifies a producer in a partition, by the partition's number.
type producerKey struct {
	id        int64
	partition uint64
}

// batch is one batch in the window of a producer.
type batch struct {
	first  int32
	last   int32
	offset int64 // of a refused batch: when it arrived last, under rules 3
}

// producer is the state of a producer id in a partition. Until a batch is placed, it only remembers which
// batches were refused.
type producer struct {
	links       cow.Links
	key         producerKey
	prevSame    uint32 // prevSame and nextSame link the producers of one id; cow.None ends the list
	nextSame    uint32
	at          int64 // state time of the last batch, placed or refused
	gap         bool  // a batch was refused for a gap, and none has been placed since
	gapEpoch    int16 // a later epoch starts a new gap
	gapFirst    int32 // with lost: the lowest batch that was refused
	gapSince    int64 // state time of the first refusal
	placed      bool  // a batch was placed: epoch, firstPlaced and last are valid
	epoch       int16
	transaction uint64           // to which the last batches belong; 0: none
	n           uint8            // batches in the window; 0 once they have expired
	lost        bool             // batches after the last one may be missing for ever; see resume
	firstPlaced int32            // the first sequence placed in this epoch; lower ones were never placed here
	last        int32            // the last sequence placed
	window      [windowLen]batch // the last batches placed or, if none was, refused
}

// Chain implements cow.List.
func (p *producer) Chain() *cow.Links { return &p.links }

// idEntry is the state of a producer id in all partitions. While the id is active in one partition, the
// state keeps its epoch and last sequence in all of them.
type idEntry struct {
	links  cow.Links
	id     int64
	alias  int64  // the id that the client uses; differs from id if another cluster issued it (see State.internalID)
	at     int64  // state time of the last batch in any partition
	first  uint32 // slot of one of its producers, the head of the nextSame list
	n      int32  // producers
	placed int32  // producers with a placed batch
	epoch  int16  // the highest epoch of a placed batch
}

// Chain implements cow.List.
func (e *idEntry) Chain() *cow.Links { return &e.links }

// issueMark says that all numbers below next were issued by a given time. There is one mark for each minute
// in which ids were issued.
type issueMark struct {
	at   int64
	next int64
}

const minute = 60_000

// verdict is the decision on a batch with a producer id.
type verdict struct {
	verdict segment.Verdict
	code    int16
	offset  int64
}

func refusal(code int16) verdict { return verdict{segment.Refused, code, -1} }

// sequence decides on a batch of an idempotent producer, which would be placed at offset end. It remembers
// the batch if it is placed. The table "A row" of docs/architecture/control.md lists every answer.
func (s *State) sequence(partition uint64, group uint16, b segment.Producer, end int64) verdict {
	switch {
	case s.rules < 2 && !s.issued(b.ID):
		return refusal(kafka.UnknownProducerID)
	case s.ownedByOther(b.ID, group):
		return refusal(kafka.ClusterAuthorizationFailed)
	}
	key := producerKey{id: s.internalID(b.ID, group), partition: partition}
	slot, ok := s.producerAt[key]
	if !ok {
		return s.firstBatch(key, group, b, end)
	}
	p := s.producers.Mut(slot)
	if passed(s.clock(), p.at, s.limits.ProducerExpiration) {
		p.forget()
	}
	s.touch(slot)
	switch {
	case !p.placed && s.rules >= 2:
		return s.beginSequence(p, b, end)
	case p.lost && afterGap(p, b):
		return s.resume(p, b, end)
	case !p.placed || b.Epoch > p.epoch:
		if b.First == 0 {
			return s.accept(p, b, end)
		}
		return s.refuseGap(p, b.Epoch)
	case b.Epoch < p.epoch:
		return refusal(kafka.NotEnoughReplicas) // the client has a new epoch and retries under it
	}
	return s.sameEpoch(p, b, end)
}

// firstBatch decides on a batch of a producer that is unknown in this partition.
func (s *State) firstBatch(key producerKey, group uint16, b segment.Producer, end int64) verdict {
	i, seen := s.idAt[key.id]
	known := seen && s.producerIDs.At(i).placed > 0
	p := s.admit(key, group, b.ID)
	switch {
	case p == nil:
		return refusal(kafka.NotEnoughReplicas)
	case s.rules >= 2:
		return s.beginSequence(p, b, end)
	case b.First == 0:
		return s.accept(p, b, end)
	case !known && s.issuedLongAgo(b.ID):
		return refusal(kafka.UnknownProducerID)
	}
	return s.refuseGap(p, b.Epoch)
}

// admit adds a producer that is unknown in this partition, or returns nil if there is no room for it.
func (s *State) admit(key producerKey, group uint16, alias int64) *producer {
	_, seen := s.idAt[key.id]
	if !seen && !s.roomForID(group, false) || !s.roomInBudget(group, false) || !s.roomForProducer(true) || key.id == noID {
		return nil
	}
	s.roomInBudget(group, true)
	if !seen {
		s.roomForID(group, true)
	}
	return s.addProducer(key, alias)
}

// beginSequence decides on a batch while no batch of its producer is known to be placed in the partition.
//
// Sequence 0 is placed at once. A producer may also start in the middle of its sequence: because this
// cluster replaced another, because its topic was created again, or because it was idle until the state
// forgot it. Then the state does not know which batch comes first, and with several agents a later one may
// arrive before it. If the later one were placed, the first would be refused for good. So the state refuses
// batches above 0 with code 19 until one is repeated and no lower one is on its way. That is the first
// batch, because clients retry in order from their lowest unanswered batch.
func (s *State) beginSequence(p *producer, b segment.Producer, end int64) verdict {
	first := s.isFirst(p, b)
	if first || b.First == 0 {
		return s.accept(p, b, end)
	}
	return refusal(kafka.NotEnoughReplicas)
}

// isFirst reports whether a batch has arrived before, and no lower one since or within GapPatience. It
// remembers the batch. A lower one may have arrived before it and still be on its way, because an agent or a
// connection can lose the lower one alone. A client that has given up a batch continues after GapPatience.
func (s *State) isFirst(p *producer, b segment.Producer) bool {
	if !p.gap || b.Epoch > p.gapEpoch {
		p.gap, p.gapEpoch, p.gapSince = true, b.Epoch, s.time
		p.forget()
	}
	if b.Epoch < p.gapEpoch {
		return false // the client has left this epoch
	}
	at, first := p.find(b), false
	if at >= 0 {
		lower := func(w batch) bool { return distance(b.First, w.first) < 0 }
		expected := func(w batch) bool {
			return lower(w) && s.rules >= 3 && !passed(s.time, max(w.offset, s.electedAt), s.limits.GapPatience)
		}
		first = !slices.ContainsFunc(p.window[at+1:p.n], lower) && !slices.ContainsFunc(p.window[:at], expected)
		copy(p.window[at:], p.window[at+1:p.n])
		p.n--
	}
	arrived := int64(-1)
	if s.rules >= 3 {
		arrived = s.time
	}
	p.remember(b, arrived)
	return first
}

// afterGap reports whether batches are missing between the last one placed and b.
func afterGap(p *producer, b segment.Producer) bool {
	return b.Epoch > p.epoch && b.First != 0 || b.Epoch == p.epoch && distance(p.last, b.First) > 1
}

// resume decides on a batch after a gap, if the batches between may never come: a restore has lost them, and their client
// has seen them acknowledged, or their client has skipped their sequence. So the state places the batch that is repeated
// while no lower one is on its way, as beginSequence does.
func (s *State) resume(p *producer, b segment.Producer, end int64) verdict {
	same := p.gap && b.Epoch == p.gapEpoch
	switch above := distance(p.gapFirst, b.First); {
	case same && above == 0:
		p.forget()
		p.firstPlaced = b.First // a lower one that arrives later was given up by its client
		return s.accept(p, b, end)
	case p.gap && b.Epoch < p.gapEpoch:
	case same && above > 0 && !passed(s.time, max(p.gapSince, s.electedAt), s.limits.GapPatience):
	default:
		p.gap, p.gapEpoch, p.gapFirst, p.gapSince = true, b.Epoch, b.First, s.time
	}
	return refusal(kafka.NotEnoughReplicas)
}

// allowGap lets resume decide on a batch of a transaction that comes after a gap. librdkafka, aiokafka and kafka-python don't use the
// sequence of a refused record again, so the missing batch may never come. If their client has given up a batch, it aborts the
// transaction. So nothing is lost if a later one is placed.
func (s *State) allowGap(key producerKey, b segment.Producer) {
	slot, ok := s.producerAt[key]
	if !ok || s.rules < 6 {
		return
	}
	if p := s.producers.At(slot); p.placed && !p.lost && afterGap(p, b) {
		p = s.producers.Mut(slot)
		p.lost, p.gap = true, false
	}
}

// sameEpoch compares a batch with the last one placed in its epoch.
func (s *State) sameEpoch(p *producer, b segment.Producer, end int64) verdict {
	from := distance(p.last, b.First) - 1 // 0: no gap
	to := distance(p.last, b.Last) - 1
	switch {
	case from == 0:
		return s.accept(p, b, end)
	case from > 0:
		return s.refuseGap(p, b.Epoch)
	case to >= 0:
		return refusal(kafka.OutOfOrderSequenceNumber)
	}
	return p.answerRepeat(b)
}

// answerRepeat answers a batch that ends at or below the last sequence placed.
func (p *producer) answerRepeat(b segment.Producer) verdict {
	to := distance(p.last, b.Last) - 1
	if i := p.find(b); i >= 0 {
		return verdict{segment.Duplicate, 0, p.window[i].offset}
	}
	switch {
	case p.n > 0 && to >= distance(p.last, p.window[0].first)-1:
		return refusal(kafka.OutOfOrderSequenceNumber) // overlaps the window but equals none of its batches
	case p.firstPlaced > 0 && distance(p.firstPlaced, b.First) < 0:
		// The client gave up this batch before it sent the first batch placed here. Code 46 would say that
		// this batch is placed.
		return refusal(kafka.NotEnoughReplicas)
	}
	return verdict{segment.Duplicate, kafka.DuplicateSequenceNumber, -1}
}

// find returns the index in the window of a batch with the same sequences, or -1.
func (p *producer) find(b segment.Producer) int {
	for i, w := range p.window[:p.n] {
		if w.first == b.First && w.last == b.Last {
			return i
		}
	}
	return -1
}

func (p *producer) forget() { p.n, p.window = 0, [windowLen]batch{} }

// remember adds a batch to the window. A full window drops its oldest batch.
func (p *producer) remember(b segment.Producer, offset int64) {
	if p.n == windowLen {
		copy(p.window[:], p.window[1:])
		p.n--
	}
	p.window[p.n] = batch{first: b.First, last: b.Last, offset: offset}
	p.n++
}

// answerRepeat answers a batch while the index is full: a repeated batch gets the answer that sequence
// gives, any other gets code 19. It records no gap, but which batch of a new producer may be the first.
func (s *State) answerRepeat(partition uint64, group uint16, b segment.Producer) verdict {
	key := producerKey{id: s.internalID(b.ID, group), partition: partition}
	slot, ok := s.producerAt[key]
	if !ok {
		if s.rules >= 3 {
			if p := s.admit(key, group, b.ID); p != nil {
				s.isFirst(p, b)
			}
		}
		return refusal(kafka.NotEnoughReplicas)
	}
	if !s.producers.At(slot).placed && s.rules >= 2 {
		s.isFirst(s.producers.Mut(slot), b)
		return refusal(kafka.NotEnoughReplicas)
	}
	p := s.producers.At(slot)
	if !p.placed || b.Epoch != p.epoch || distance(p.last, b.Last) > 0 || passed(s.clock(), p.at, s.limits.ProducerExpiration) {
		return refusal(kafka.NotEnoughReplicas)
	}
	return p.answerRepeat(b)
}

// repeatIn is answerRepeat for a batch of a transaction.
func (s *State) repeatIn(t *transactional, partition uint64, b segment.Producer) verdict {
	slot, ok := s.producerAt[producerKey{id: b.ID, partition: partition}]
	if !ok {
		return refusal(kafka.NotEnoughReplicas)
	}
	p := s.producers.At(slot)
	if !p.placed || b.Epoch != p.epoch || t.phase != open || p.transaction != t.number || distance(p.last, b.Last) > 0 {
		return refusal(kafka.NotEnoughReplicas)
	}
	return p.answerRepeat(b)
}

// distance returns how far sequence b is above a; it is negative if b is below. Sequences wrap from 2^31-1
// to 0.
func distance(a, b int32) int64 {
	d := (int64(b) - int64(a)) & math.MaxInt32
	if d > math.MaxInt32/2 {
		d -= math.MaxInt32 + 1
	}
	return d
}

// accept records a batch that is placed at offset. It closes any gap.
func (s *State) accept(p *producer, b segment.Producer, offset int64) verdict {
	id := s.producerIDs.Mut(s.idAt[p.key.id])
	if !p.placed {
		id.placed++
	}
	id.epoch = max(id.epoch, b.Epoch)
	if !p.placed || b.Epoch > p.epoch {
		p.firstPlaced = b.First
		p.forget()
	}
	p.placed, p.epoch, p.last, p.gap, p.lost = true, b.Epoch, b.Last, false, false
	if distance(p.firstPlaced, p.last) < 0 {
		p.firstPlaced = 0 // a billion records later no batch from before is in flight, and sequences will wrap soon
	}
	p.remember(b, offset)
	return verdict{segment.Placed, 0, offset}
}

// refuseGap refuses a batch whose predecessor is missing. Clients read code 45 as "the earlier batch is
// lost". The earlier batch may still be uploading at another agent, so the state answers 19 until the gap
// is older than GapPatience. Time before the last election does not count. After 45 a client continues in
// its next epoch, where a missing batch is a new gap with the same patience.
func (s *State) refuseGap(p *producer, epoch int16) verdict {
	switch {
	case !p.gap || epoch > p.gapEpoch:
		p.gap, p.gapEpoch, p.gapSince = true, epoch, s.time
		return refusal(kafka.NotEnoughReplicas)
	case epoch < p.gapEpoch:
		return refusal(kafka.NotEnoughReplicas) // the client has left this epoch
	}
	if passed(s.time, max(p.gapSince, s.electedAt), s.limits.GapPatience) {
		return refusal(kafka.OutOfOrderSequenceNumber)
	}
	return refusal(kafka.NotEnoughReplicas)
}

// issuedLongAgo reports whether an id was issued longer ago than ProducerExpiration. Only rules 0 and 1
// need this.
func (s *State) issuedLongAgo(id int64) bool {
	horizon := s.clock() - s.limits.ProducerExpiration.Milliseconds()
	for _, m := range s.issueMarks {
		if m.at > horizon {
			break
		}
		if numberOf(id) < m.next {
			return true
		}
	}
	return false
}

// touch marks a producer as active now.
func (s *State) touch(slot uint32) {
	p := s.producers.Mut(slot)
	if p.at == s.time {
		return // already at the end of the lists
	}
	p.at = s.time
	s.producers.Touch(slot)
	i := s.idAt[p.key.id]
	s.producerIDs.Mut(i).at = s.time
	s.producerIDs.Touch(i)
	s.idsByGroup.touch(i, p.key.id)
}

// roomForProducer reports whether the state can remember another producer. With evict it makes room by
// evicting the least recently used producer, if that has been idle for ProducerIdle.
func (s *State) roomForProducer(evict bool) bool {
	if s.producers.Len() < s.limits.MaxProducers {
		return true
	}
	first := s.producers.First()
	if first == cow.None || !passed(s.clock(), s.producers.At(first).at, s.limits.ProducerIdle) {
		return false
	}
	if evict {
		s.evictProducer(first)
	}
	return true
}

// addProducer adds a producer in a partition, and its id if that is new. alias is the id that the client
// uses.
func (s *State) addProducer(key producerKey, alias int64) *producer {
	i, ok := s.idAt[key.id]
	if !ok {
		i = s.producerIDs.Push(idEntry{id: key.id, alias: alias, first: cow.None})
		s.idAt[key.id] = i
		s.idsByGroup.push(i, key.id)
		if !s.issued(key.id) {
			s.nextProducer++ // even if the client has guessed this very id
		}
		if alias != key.id {
			s.foreignIDs[foreignProducerOf(key.id, alias)] = key.id
		}
	} else {
		s.producerIDs.Touch(i)
		s.idsByGroup.touch(i, key.id)
	}
	id := s.producerIDs.Mut(i)
	slot := s.producers.Push(producer{key: key, prevSame: cow.None, nextSame: id.first, at: s.time})
	if id.first != cow.None {
		s.producers.Mut(id.first).prevSame = slot
	}
	id.at, id.first = s.time, slot
	id.n++
	s.producerAt[key] = slot
	s.producersOf.add(slot, key.partition)
	s.chargeProducer(key.id, producersBudget, 1)
	return s.producers.Mut(slot)
}

// evictProducer forgets a producer in one partition. It also forgets the id if no other partition has it.
func (s *State) evictProducer(slot uint32) {
	p := *s.producers.At(slot)
	i := s.idAt[p.key.id]
	id := s.producerIDs.Mut(i)
	if p.prevSame == cow.None {
		id.first = p.nextSame
	} else {
		s.producers.Mut(p.prevSame).nextSame = p.nextSame
	}
	if p.nextSame != cow.None {
		s.producers.Mut(p.nextSame).prevSame = p.prevSame
	}
	id.n--
	if p.placed {
		id.placed--
	}
	delete(s.producerAt, p.key)
	s.producersOf.remove(slot, p.key.partition)
	s.producers.Remove(slot)
	s.chargeProducer(p.key.id, producersBudget, -1)
	if id.n == 0 {
		s.removeProducerID(i)
	}
}

// nextProducerExpiry returns when the least recently used id expires, or never.
func (s *State) nextProducerExpiry() int64 {
	first := s.producerIDs.First()
	if first == cow.None {
		return never
	}
	return s.producerIDs.At(first).at + s.limits.ProducerExpiration.Milliseconds()
}

// forgetProducerID forgets an id in all partitions and returns the number of partitions.
func (s *State) forgetProducerID(i uint32) (done int) {
	id := *s.producerIDs.At(i)
	for slot := id.first; slot != cow.None; done++ {
		p := *s.producers.At(slot)
		delete(s.producerAt, p.key)
		s.producersOf.remove(slot, p.key.partition)
		s.producers.Remove(slot)
		slot = p.nextSame
	}
	s.chargeProducer(id.id, producersBudget, -int64(done))
	s.removeProducerID(i)
	return done
}

func (s *State) removeProducerID(slot uint32) {
	id, alias := s.producerIDs.At(slot).id, s.producerIDs.At(slot).alias
	delete(s.idAt, id)
	if alias != id {
		delete(s.foreignIDs, foreignProducerOf(id, alias))
	}
	s.idsByGroup.remove(slot, id)
	s.producerIDs.Remove(slot)
}

// maxEpoch is the last epoch of a producer id; after it the producer gets a new id. As in Kafka, one epoch
// above it is reserved for fencing.
const maxEpoch = math.MaxInt16 - 1

// initProducer issues a producer id, or the next epoch of an existing one.
//
// A client that recovers sends its id and epoch and gets the next epoch. The answer may get lost, so
// repeating the request gives the same epoch. If a batch with a later epoch has been placed, another client
// uses the id, and the request gets code 47. An id that was never issued, or is at its last epoch, is
// replaced by a new one. The id of another agent group is refused.
func (s *State) initProducer(c *controlpb.InitProducerCommand, r *Result) {
	id, epoch := c.GetProducerId(), c.GetEpoch()
	r.ProducerID, r.ProducerEpoch = segment.NoProducer, -1
	var group uint16
	named := c.GetGroup() != "" // commands of old logs name no group
	if named {
		var room bool
		if group, room = s.nameID(c.GetGroup()); !room {
			r.setStatus(s.tooManyNames())
			return
		}
	}
	if _, owned := ownerOf(id); owned && (!named || namesOtherGroup(id, group)) && s.issued(id) {
		r.setStatus(refuse(kafka.ClusterAuthorizationFailed, "producer id %d belongs to another group", id))
		return
	}
	if s.issued(id) && epoch >= 0 && epoch < maxEpoch {
		if i, ok := s.idAt[id]; ok && s.producerIDs.At(i).placed > 0 && s.producerIDs.At(i).epoch > int16(epoch) {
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

// issue returns a new producer id, which belongs to a group if there is one. If it returns NoProducer, r says why.
func (s *State) issue(group *uint16, r *Result) int64 {
	switch {
	case group != nil && !s.roomForID(*group, false):
		name := s.names[*group]
		r.setStatus(refuse(kafka.CoordinatorLoadInProgress, "group %q has as many producer ids as its quota allows (%d), and none has been idle for %s", name, s.ProducerIDs(name), s.limits.ProducerIdle))
		return segment.NoProducer
	case group != nil && !s.roomInBudget(*group, false):
		r.setStatus(s.overBudget(kafka.CoordinatorLoadInProgress, s.names[*group], producersBudget))
		return segment.NoProducer
	case !s.roomForProducer(false):
		r.setStatus(overLimit(kafka.CoordinatorLoadInProgress, limit.Producers, s.limits.MaxProducers, "%d idempotent producers are remembered, one for each partition, and none has been idle for %s", s.producers.Len(), s.limits.ProducerIdle))
		return segment.NoProducer
	case s.nextProducer >= maxNumber:
		r.Code = kafka.CoordinatorLoadInProgress
		return segment.NoProducer
	}
	id := s.nextProducer
	if group != nil {
		id = ownedID(s.nextProducer, *group)
	}
	s.nextProducer++
	s.recordIssue()
	return id
}

// recordIssue remembers by when ids were issued, to the minute. Only rules 0 and 1 need this.
func (s *State) recordIssue() {
	if s.rules >= 2 {
		return
	}
	if n := len(s.issueMarks); n > 0 && s.issueMarks[n-1].at/minute == s.time/minute {
		s.issueMarks[n-1] = issueMark{at: s.time, next: s.nextProducer}
		return
	}
	horizon := s.clock() - s.limits.ProducerExpiration.Milliseconds()
	for len(s.issueMarks) > 1 && s.issueMarks[1].at <= horizon {
		s.issueMarks = s.issueMarks[1:]
	}
	s.issueMarks = append(s.issueMarks, issueMark{at: s.time, next: s.nextProducer})
}
