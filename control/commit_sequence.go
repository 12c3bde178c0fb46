package control

import (
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// This file decides whether a batch with a producer id is placed, a duplicate or refused (I5). placement.sequence is the entry point.

// verdict is the decision on a batch with a producer id.
type verdict struct {
	verdict segment.Verdict
	code    int16
	offset  int64
}

func refusal(code int16) verdict { return verdict{segment.Refused, code, -1} }

// placeNext is a shortcut for nearly all rows. It accepts a batch that directly follows its producer's last batch, if the producer belongs
// to the committing group and uses no transactions. For other rows it returns false and changes nothing. A test checks that
// placement.sequence would decide the same.
func (pl *placement) placeNext(r *segment.Row, end int64) bool {
	s, b, p := pl.state, r.Producer, pl.run
	pl.run = nil
	if r.Transaction != segment.NoTransaction {
		return false
	}
	if p == nil || p.key.id != b.ID {
		owner, owned := ownerOf(b.ID)
		slot, known := s.producers.find(pl.log, b.ID)
		if !owned || owner != pl.group || !known || !s.issuer.issued(b.ID) {
			return false
		}
		p = s.producers.list.Mut(slot)
		_, transactional := s.transactions.byProducer[b.ID]
		if transactional || !p.isNext(b) || base.Passed(s.clock.Now(), p.at, s.limits.ProducerExpiration) {
			return false
		}
		s.producers.touch(slot, s.clock.StateTime)
	} else if !p.isNext(b) {
		return false
	}
	p.advance(b, end)
	pl.run = p
	return true
}

// find returns where the producer table holds a producer's state for a partition. It first tries the position that it last found for the
// partition, which saves a search in a large map.
func (pt *producerTable) find(log *partition, id int64) (slot uint32, known bool) {
	key := producerKey{id: id, partition: log.number}
	if pt.list.Has(log.lastProducer) {
		if p := pt.list.At(log.lastProducer); p.placed && p.key == key { // a free slot of the producer table never matches: its placed is false
			return log.lastProducer, true
		}
	}
	log.lastProducer, known = pt.slots[key]
	return log.lastProducer, known
}

// isNext reports whether a batch has the next sequence number after the producer's last placed batch, and the same epoch.
func (p *producer) isNext(b segment.Producer) bool {
	return p.placed && p.epoch == b.Epoch && segment.Distance(p.last, b.First) == 1
}

// sequence decides whether a row with a producer id is placed, a duplicate or refused. room is how many more entries fit into the index. If
// the index is full, nothing is placed and no wait for missing batches starts, but a duplicate still gets its original answer.
func (pl *placement) sequence(r *segment.Row, end, room int64) verdict {
	s := pl.state
	t, code := s.transactionOf(r, pl.log.number)
	switch owned := s.issuer.ownedByOther(r.Producer.ID, pl.group, s.rules); {
	case code != 0:
		return refusal(code)
	case t != nil && owned:
		return refusal(kafka.ClusterAuthorizationFailed)
	case t != nil && room <= t.markerEntries(pl.log.number):
		return s.producers.repeatIn(t, pl.log.number, r.Producer)
	case t != nil:
		return s.sequenceIn(t, pl.partitionSlot, pl.group, r.Producer, end)
	case room <= 0 && !owned:
		return s.answerRepeat(pl.log.number, pl.group, r.Producer)
	}
	return s.sequence(pl.log.number, pl.group, r.Producer, end)
}

// transactionOf returns the state of the transactional id that sent a batch, or the code with which to refuse the batch. For a producer
// without transactions, it returns nil and 0.
func (s *State) transactionOf(r *segment.Row, partition uint64) (t *transactional, code int16) {
	id, known := s.transactions.byProducer[r.Producer.ID]
	if !known {
		switch {
		case r.Transaction == segment.NoTransaction:
			return nil, 0
		case r.Transaction == segment.EpochTransaction && s.issuer.issuedBeforeRestore(r.Producer.ID):
			return nil, kafka.TransactionAbortable // the client aborts, and then gets a new epoch
		}
		return nil, kafka.InvalidProducerIDMapping
	}
	t, _ = s.transactions.byID.Get(id)
	switch {
	case r.Producer.Epoch != t.epoch:
		return nil, kafka.InvalidProducerEpoch
	case r.Transaction == segment.NoTransaction:
		return nil, kafka.InvalidTxnState
	case r.Transaction == segment.EpochTransaction:
		return t, 0
	case t.phase != open || t.number != r.Transaction:
		return nil, kafka.InvalidTxnState
	}
	if _, joined := t.search(partition); !joined {
		return nil, kafka.InvalidTxnState
	}
	return t, 0
}

// markerEntries returns how many index entries a transactional batch must reserve for the transaction's marker in a partition.
func (t *transactional) markerEntries(partition uint64) int64 {
	if at, joined := t.search(partition); joined && t.parts[at].first >= 0 {
		return 0
	}
	return markerRoom
}

// repeatIn answers a transactional batch while the index is full. Only a repeat of a batch of the open transaction can succeed.
func (pt *producerTable) repeatIn(t *transactional, partition uint64, b segment.Producer) verdict {
	slot, ok := pt.slots[producerKey{id: b.ID, partition: partition}]
	if !ok {
		return refusal(kafka.NotEnoughReplicas)
	}
	p := pt.list.At(slot)
	if !p.placed || b.Epoch != p.epoch || t.phase != open || p.transaction != t.number || segment.Distance(p.last, b.Last) > 0 {
		return refusal(kafka.NotEnoughReplicas)
	}
	return p.answerRepeat(b)
}

// sequenceIn decides whether a transactional batch is placed, a duplicate or refused. Some clients abandon a batch in one transaction, and
// reuse its sequence numbers in the next transaction. So only batches of the same transaction can be duplicates.
func (s *State) sequenceIn(t *transactional, slot uint32, group uint16, b segment.Producer, end int64) verdict {
	log := s.index.partitions.At(slot)
	key := producerKey{id: b.ID, partition: log.number}
	var v verdict
	if at, ok := s.producers.slots[key]; ok && ofEarlierTransaction(s.producers.list.At(at), t, b) && segment.Distance(s.producers.list.At(at).last, b.First) <= 1 {
		if s.rules >= base.OrderRules && b.Order == segment.Behind && !s.producers.list.At(at).isNext(b) {
			return refusal(kafka.NotEnoughReplicas) // a retriable error: a batch with lower sequence numbers must be placed first
		}
		s.producers.touch(at, s.clock.StateTime)
		p := s.producers.list.Mut(at)
		p.forget()
		p.firstPlaced = b.First
		v = s.producers.accept(p, b, end)
	} else {
		s.producers.allowGap(key, b, s.rules)
		v = s.sequence(log.number, group, b, end)
	}
	if v.verdict != segment.Placed {
		return v
	}
	t = s.transactions.mut(t, s.gen)
	s.transactions.begin(t, s.clock.StateTime, s.limits.TransactionalExpiration)
	s.producers.list.Mut(s.producers.slots[key]).transaction = t.number
	at, joined := t.search(log.number)
	if !joined {
		t.parts = slices.Insert(t.parts, at, part{number: log.number, slot: slot, first: -1})
		s.budgets.of(t.group).joined++
	}
	if t.parts[at].first < 0 {
		t.parts[at].first = end
		s.index.countOpen(b.ID, 1)
		p := s.index.partitions.Mut(slot)
		now := partitionTransactions{}
		if p.transactions != nil {
			now = *p.transactions
		}
		now.open = append(now.open, openTransaction{producer: b.ID, first: end})
		p.transactions = &now
	}
	return v
}

// ofEarlierTransaction reports whether the last batches of a producer belong to an earlier transaction of the same epoch.
func ofEarlierTransaction(p *producer, t *transactional, b segment.Producer) bool {
	ofOpenTransaction := t.phase == open && p.transaction == t.number
	return p.placed && p.epoch == b.Epoch && !ofOpenTransaction
}

// allowGap handles a transactional batch that skips sequence numbers. It marks the producer's missing batches as lost, so that State.resume
// may place the batch. They may never come: librdkafka, aiokafka and kafka-python don't reuse the sequence number of a refused record.
func (pt *producerTable) allowGap(key producerKey, b segment.Producer, rules uint32) {
	slot, ok := pt.slots[key]
	if !ok || rules < base.TransactionGapRules {
		return
	}
	if p := pt.list.At(slot); p.placed && !p.lost && afterGap(p, b) {
		p = pt.list.Mut(slot)
		p.lost, p.gap = true, false
	}
}

// endWait forgets which batches of a producer were refused over a gap, because their transaction has ended. They can never be placed, so
// the next transaction must not wait for them. Its own batches pass a gap as any others do: repeated, and vouched for.
func (pt *producerTable) endWait(key producerKey) {
	if slot, ok := pt.slots[key]; ok && pt.list.At(slot).gap {
		pt.list.Mut(slot).gap = false
	}
}

// answerRepeat answers a batch while the index is full. A duplicate of a placed batch gets its usual answer, and any other batch gets
// NotEnoughReplicas. No wait for missing batches starts. If the producer has no placed batch in the partition, the state still notes that
// this batch has arrived, because isFirst later needs that to choose the batch that the producer starts with.
func (s *State) answerRepeat(partition uint64, group uint16, b segment.Producer) verdict {
	key := producerKey{id: s.internalID(b.ID, group), partition: partition}
	slot, ok := s.producers.slots[key]
	if !ok {
		if s.rules >= base.ProducerWaitRules {
			if p := s.admit(key, group, b.ID); p != nil {
				s.isFirst(p, b)
			}
		}
		return refusal(kafka.NotEnoughReplicas)
	}
	if !s.producers.list.At(slot).placed && s.rules >= base.ProducerStartRules {
		s.isFirst(s.producers.list.Mut(slot), b)
		return refusal(kafka.NotEnoughReplicas)
	}
	p := s.producers.list.At(slot)
	if !p.placed || b.Epoch != p.epoch || segment.Distance(p.last, b.Last) > 0 || base.Passed(s.clock.Now(), p.at, s.limits.ProducerExpiration) {
		return refusal(kafka.NotEnoughReplicas)
	}
	return p.answerRepeat(b)
}

// sequence decides whether a batch of an idempotent producer is placed at offset end, is a duplicate or is refused. It remembers a placed
// batch. The table "A row" of docs/architecture/control.md lists every answer.
func (s *State) sequence(partition uint64, group uint16, b segment.Producer, end int64) verdict {
	switch {
	case s.rules < base.ProducerRangeRules && !s.issuer.issued(b.ID):
		return refusal(kafka.UnknownProducerID)
	case s.issuer.ownedByOther(b.ID, group, s.rules):
		return refusal(kafka.ClusterAuthorizationFailed)
	}
	key := producerKey{id: s.internalID(b.ID, group), partition: partition}
	slot, ok := s.producers.slots[key]
	if !ok {
		return s.firstBatch(key, group, b, end)
	}
	p := s.producers.list.Mut(slot)
	if base.Passed(s.clock.Now(), p.at, s.limits.ProducerExpiration) {
		p.forget()
	}
	s.producers.touch(slot, s.clock.StateTime)
	switch {
	case !p.placed && s.rules >= base.ProducerStartRules:
		return s.beginSequence(p, b, end)
	case p.lost && afterGap(p, b):
		return s.resume(p, b, end)
	case !p.placed || b.Epoch > p.epoch:
		if b.First == 0 {
			return s.producers.accept(p, b, end)
		}
		return s.refuseGap(p, b.Epoch)
	case b.Epoch < p.epoch:
		return refusal(kafka.NotEnoughReplicas) // the client has a newer epoch, and retries the batch in that epoch
	}
	return s.sameEpoch(p, b, end)
}

// firstBatch decides on a batch of a producer that is unknown in this partition.
func (s *State) firstBatch(key producerKey, group uint16, b segment.Producer, end int64) verdict {
	i, seen := s.producers.idSlots[key.id]
	known := seen && s.producers.ids.At(i).placed > 0
	p := s.admit(key, group, b.ID)
	switch {
	case p == nil:
		return refusal(kafka.NotEnoughReplicas)
	case s.rules >= base.ProducerStartRules:
		return s.beginSequence(p, b, end)
	case b.First == 0:
		return s.producers.accept(p, b, end)
	case !known && s.issuer.issuedLongAgo(b.ID, s.clock.Now(), s.limits.ProducerExpiration):
		return refusal(kafka.UnknownProducerID)
	}
	return s.refuseGap(p, b.Epoch)
}

// issuedLongAgo reports whether a producer id is older than ProducerExpiration. Only versions 0 and 1 of the log's rules need this.
func (is *idIssuer) issuedLongAgo(id int64, now int64, producerExpiration time.Duration) bool {
	horizon := now - producerExpiration.Milliseconds()
	for _, m := range is.marks {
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
func (pt *producerTable) touch(slot uint32, stateTime int64) {
	p := pt.list.Mut(slot)
	if p.at == stateTime {
		return // already marked at this time, so the least-recently-used lists need no update
	}
	p.at = stateTime
	pt.list.Touch(slot)
	pt.ids.Mut(p.idSlot).at = stateTime
	pt.ids.Touch(p.idSlot)
	pt.idsByGroup.touch(p.idSlot, p.key.id)
}

// beginSequence places or refuses a batch while the state knows no placed batch of its producer in the partition.
//
// A batch with sequence number 0 is placed at once. A producer may also start at a higher number: because this cluster replaced another,
// because its topic was created again, or because it was idle until the state forgot it. Then the state does not know which batch comes
// first, and with several agents a later batch may arrive earlier. If the later batch were placed, the first batch would be refused
// permanently. So the state answers NotEnoughReplicas until the client has resent the batch, no batch with lower sequence numbers is on its
// way, and the agent confirms that the client has no lower batch left to send.
func (s *State) beginSequence(p *producer, b segment.Producer, end int64) verdict {
	first := s.isFirst(p, b)
	switch {
	case b.First == 0, first && s.vouched(b):
		return s.producers.accept(p, b, end)
	case first:
		return s.refuseUnvouched(p, b)
	}
	return refusal(kafka.NotEnoughReplicas)
}

// vouched reports whether the agent confirms that a resent batch has the lowest sequence numbers that its client still wants to send. Only
// then may the batch skip sequence numbers. Resending alone proves nothing: an agent may have refused an earlier batch each time, and
// librdkafka takes the success of a batch as success of all earlier batches. Only the agent sees where the client's retries begin.
func (s *State) vouched(b segment.Producer) bool {
	return s.rules < base.OrderRules || b.Order == segment.Lowest
}

// refuseUnvouched refuses a batch that skips sequence numbers, when its agent hasn't confirmed that the client has no earlier batch to
// send. Agents of old versions never confirm that. Their clients get OutOfOrderSequenceNumber in the end, and can continue in a new epoch.
func (s *State) refuseUnvouched(p *producer, b segment.Producer) verdict {
	if b.Order == segment.OrderUnknown {
		return s.refuseGap(p, b.Epoch)
	}
	return refusal(kafka.NotEnoughReplicas)
}

// isFirst reports whether a batch may be placed as its producer's first, and remembers that the batch arrived. The client must have sent it
// before. Also, no batch with lower sequence numbers may have arrived since that attempt, or within the last GapPatience. The client may
// still be retrying such a lower batch, because an agent or a connection can lose a single batch. If the client has abandoned the lower
// batch instead, it can continue after GapPatience.
func (s *State) isFirst(p *producer, b segment.Producer) bool {
	if !p.gap || b.Epoch > p.gapEpoch {
		p.gap, p.gapEpoch, p.gapSince = true, b.Epoch, s.clock.StateTime
		p.forget()
	}
	if b.Epoch < p.gapEpoch {
		return false // the client has moved on to a later epoch
	}
	at, first := p.find(b), false
	if at >= 0 {
		lower := func(w batch) bool { return segment.Distance(b.First, w.first) < 0 }
		expected := func(w batch) bool {
			return lower(w) && s.rules >= base.ProducerWaitRules && !base.Passed(s.clock.StateTime, max(w.offset, s.clock.ElectedAt), s.limits.GapPatience)
		}
		first = !slices.ContainsFunc(p.window[at+1:p.n], lower) && !slices.ContainsFunc(p.window[:at], expected)
		copy(p.window[at:], p.window[at+1:p.n])
		p.n--
	}
	arrived := int64(-1)
	if s.rules >= base.ProducerWaitRules {
		arrived = s.clock.StateTime
	}
	p.remember(b, arrived)
	return first
}

// afterGap reports whether sequence numbers are missing between the producer's last placed batch and the given batch.
func afterGap(p *producer, b segment.Producer) bool {
	if b.Epoch > p.epoch {
		return b.First != 0
	}
	return b.Epoch == p.epoch && segment.Distance(p.last, b.First) > 1
}

// resume places or refuses a batch that skips sequence numbers, in cases where the missing batches may never come: a restore lost them
// after they were acknowledged, or their client skipped them. It places the batch once the client has resent it, no batch with lower
// sequence numbers is on its way, and the agent confirms that the client has no lower batch left to send.
func (s *State) resume(p *producer, b segment.Producer, end int64) verdict {
	same := p.gap && b.Epoch == p.gapEpoch
	switch above := segment.Distance(p.gapFirst, b.First); {
	case same && above == 0 && !s.vouched(b):
		return s.refuseUnvouched(p, b)
	case same && above == 0:
		p.forget()
		p.firstPlaced = b.First // a batch with lower sequence numbers that arrives later was abandoned: don't answer it as a duplicate
		return s.producers.accept(p, b, end)
	case p.gap && b.Epoch < p.gapEpoch:
	case same && above > 0 && !base.Passed(s.clock.StateTime, max(p.gapSince, s.clock.ElectedAt), s.limits.GapPatience):
	default:
		p.gap, p.gapEpoch, p.gapFirst, p.gapSince = true, b.Epoch, b.First, s.clock.StateTime
	}
	return refusal(kafka.NotEnoughReplicas)
}

// sameEpoch decides whether a batch is placed, a duplicate or refused, if it has the same epoch as its producer's last placed batch.
func (s *State) sameEpoch(p *producer, b segment.Producer, end int64) verdict {
	from := segment.Distance(p.last, b.First) - 1 // how many sequence numbers the batch skips; negative: it repeats some
	to := segment.Distance(p.last, b.Last) - 1
	switch {
	case from == 0:
		return s.producers.accept(p, b, end)
	case from > 0:
		return s.refuseGap(p, b.Epoch)
	case to >= 0:
		return refusal(kafka.OutOfOrderSequenceNumber)
	}
	return p.answerRepeat(b)
}

// answerRepeat answers a batch that ends at or below the last sequence number that was placed.
func (p *producer) answerRepeat(b segment.Producer) verdict {
	to := segment.Distance(p.last, b.Last) - 1
	if i := p.find(b); i >= 0 {
		return verdict{segment.Duplicate, 0, p.window[i].offset}
	}
	switch {
	case p.n > 0 && to >= segment.Distance(p.last, p.window[0].first)-1:
		return refusal(kafka.OutOfOrderSequenceNumber) // its sequence numbers overlap the producer's recent batches, but match none exactly
	case p.firstPlaced > 0 && segment.Distance(p.firstPlaced, b.First) < 0:
		// This batch is older than the first batch that was placed for its producer, so the client had given it up. It was never placed, and
		// DuplicateSequenceNumber would tell the client that it was.
		return refusal(kafka.NotEnoughReplicas)
	}
	return verdict{segment.Duplicate, kafka.DuplicateSequenceNumber, -1}
}

// accept records in the producer's state that a batch is placed at offset. The producer then no longer waits for missing batches.
func (pt *producerTable) accept(p *producer, b segment.Producer, offset int64) verdict {
	id := pt.ids.Mut(p.idSlot)
	if !p.placed {
		id.placed++
	}
	id.epoch = max(id.epoch, b.Epoch)
	if !p.placed || b.Epoch > p.epoch {
		p.firstPlaced = b.First
		p.forget()
	}
	p.advance(b, offset)
	return verdict{segment.Placed, 0, offset}
}

// advance records a batch as the producer's last placed batch.
func (p *producer) advance(b segment.Producer, offset int64) {
	p.placed, p.epoch, p.last, p.gap, p.lost = true, b.Epoch, b.Last, false, false
	if segment.Distance(p.firstPlaced, p.last) < 0 {
		p.firstPlaced = 0 // forget the producer's first sequence number before numbers wrap; a billion records on, no older batch is in flight
	}
	p.remember(b, offset)
}

// refuseGap refuses a batch whose predecessor is missing. Clients read OutOfOrderSequenceNumber as "the earlier batch is lost", but another
// agent may still be uploading that batch. So the state answers NotEnoughReplicas until the batch has been missing for GapPatience. Time
// before the last election does not count. After OutOfOrderSequenceNumber a client continues in its next epoch, where a missing batch
// starts the same wait again.
func (s *State) refuseGap(p *producer, epoch int16) verdict {
	switch {
	case !p.gap || epoch > p.gapEpoch:
		p.gap, p.gapEpoch, p.gapSince = true, epoch, s.clock.StateTime
		return refusal(kafka.NotEnoughReplicas)
	case epoch < p.gapEpoch:
		return refusal(kafka.NotEnoughReplicas) // the client has moved on to a later epoch
	}
	if base.Passed(s.clock.StateTime, max(p.gapSince, s.clock.ElectedAt), s.limits.GapPatience) {
		return refusal(kafka.OutOfOrderSequenceNumber)
	}
	return refusal(kafka.NotEnoughReplicas)
}

// find returns the index of the remembered batch that has the same sequence numbers as b, or -1.
func (p *producer) find(b segment.Producer) int {
	for i, w := range p.window[:p.n] {
		if w.first == b.First && w.last == b.Last {
			return i
		}
	}
	return -1
}

func (p *producer) forget() { p.n, p.window = 0, [windowLen]batch{} }

// remember adds a batch to the producer's window of recent batches. A full window drops its oldest batch.
func (p *producer) remember(b segment.Producer, offset int64) {
	if p.n == windowLen {
		copy(p.window[:], p.window[1:])
		p.n--
	}
	p.window[p.n] = batch{first: b.First, last: b.Last, offset: offset}
	p.n++
}
