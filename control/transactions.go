package control

import (
	"cmp"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// transactionTable holds the transactional ids. The transactions of each partition are stored in the index instead.
type transactionTable struct {
	byID cow.Map[string, *transactional]
	last uint64 // the last number given to a transaction

	// These fields are derived from byID.
	byProducer map[int64]string        // transactional ids by their producer ids
	open       cow.Map[uint64, string] // transactional ids with an open transaction, by the transaction's number
	held       cow.Map[string, string] // for each offset that an open transaction will commit: the transactional id, by heldKey
	heldCount  int
	eviction   transactionalIDs

	// State owns the budgets and the timers. These are references to them.
	budgets  *budgets
	schedule cow.Sorted[base.Timer]
}

// transactional is a transactional id with its latest transaction.
//
// The state serves clients of both versions of Kafka's transaction protocol. Older clients use one producer epoch for many transactions.
// Newer clients get a new epoch at the end of each transaction, so a late request can never affect the wrong transaction.
type transactional struct {
	gen      uint64
	id       string
	group    string // the agent group that owns the producer id; empty: none
	producer int64
	epoch    int16
	timeout  int64 // milliseconds

	// formerEpoch and formerProducer are what the current client process had before its last request for an epoch. If the answer got lost, its
	// retry must get the same epoch. formerEpoch is -1 if the process was new, and a retry then gets another epoch.
	formerEpoch    int16
	formerProducer int64

	// lastSeen decides which client processes may continue with this transactional id after the state has lost track of them, by a restore or
	// by expiry (see process). An unknown process may continue only if it started after lastSeen. A restore sets lastSeen to one epoch before
	// the last known process. Each unknown process that continues then becomes lastSeen. noProcess: the state knows all processes.
	lastSeen process

	phase   phase
	number  uint64 // the number of the latest transaction. Numbers rise across the whole cluster
	began   int64  // state time at which the transaction began, moved forward by any time without a leader
	changed int64  // state time of the last change
	due     int64  // when the timer for the id's expiry fires
	parts   []part // the partitions of the open transaction, sorted by partition number
	ended   ending // the last transaction that a client ended
	offsets cow.Map[string, pendingOffset]

	indexed indexed
}

type phase uint8

const (
	noTransaction phase = iota // the current client process has begun no transaction yet
	open
	committed
	aborted
)

// part is a partition of an open transaction.
type part struct {
	number uint64 // the partition's number, which is unique in the cluster
	// slot is the partition's position in recordIndex.partitions (see partitionOf), or cow.None if a loaded snapshot lacked the partition.
	slot  uint32
	first int64 // the offset of the transaction's first record in the partition, or -1
}

// ending records how a transaction of an epoch ended. A repeated request gets the same answer, and a request for the opposite outcome is
// refused. So a client can't commit a transaction that the cluster has aborted, and learns that its records are lost.
type ending struct {
	producer int64
	epoch    int16
	phase    phase // committed or aborted. noTransaction means that no ending is recorded
	renewed  bool  // the commit, abort or timeout began a new epoch, and no other client process has started since
}

// pendingOffset is a consumer group's offset that will be committed when its transaction commits.
type pendingOffset struct {
	group     string
	partition string // topic id and partition index, encoded by partitionKey
	offset    CommittedOffset
}

// maxTransactionalID is the maximum length of a transactional id, in bytes. Kafka only limits the size of a request.
const maxTransactionalID = 1024

// transactionLevel is the feature level that transactions need.
const transactionLevel = 2

// exhausted reports whether a producer id has no epoch left with which to fence a client. The next client then gets a new producer id.
func exhausted(epoch int16) bool { return epoch >= maxEpoch }

// partitionOf returns a partition of an open transaction, or nil if the partition has been removed since it was added.
func (ix *recordIndex) partitionOf(in part) *partition {
	if in.slot == cow.None {
		return nil
	}
	if p := ix.partitions.At(in.slot); p.number == in.number {
		return p
	}
	return nil
}

func (t *transactional) search(partition uint64) (int, bool) {
	return slices.BinarySearchFunc(t.parts, partition, func(p part, n uint64) int { return cmp.Compare(p.number, n) })
}

// add adds partitions that are not in the transaction yet. more may contain duplicates.
func (t *transactional) add(more []part) {
	if len(more) == 0 {
		return
	}
	t.parts = append(t.parts, more...)
	slices.SortFunc(t.parts, func(a, b part) int { return cmp.Compare(a.number, b.number) })
	t.parts = slices.CompactFunc(t.parts, func(a, b part) bool { return a.number == b.number })
}

// mut returns t for writing. If a snapshot may use t, mut replaces it with a copy.
func (tx *transactionTable) mut(t *transactional, gen uint64) *transactional {
	if t.gen == gen {
		return t
	}
	c := *t
	c.gen, c.parts, c.offsets = gen, slices.Clone(t.parts), *t.offsets.Copy()
	tx.byID.Set(c.id, &c)
	return &c
}

// initTransactions gives a client process the producer id and a new epoch of its transactional id. The new epoch fences earlier processes,
// and their open transaction is aborted.
func (s *State) initTransactions(c *controlpb.InitTransactionsCommand, r *Result) {
	r.ProducerID, r.ProducerEpoch = segment.NoProducer, -1
	if why := s.checkInitTransactions(c); why.Code != 0 {
		r.setStatus(why)
		return
	}
	t, known := s.transactions.byID.Get(c.GetId())
	replaced := "" // the idle transactional id to forget, to make room for the new id
	if !known {
		var why base.Status
		if replaced, why = s.roomForTransactional(c.GetGroup()); why.Code != 0 {
			r.setStatus(why)
			return
		}
		t = &transactional{gen: s.gen, id: c.GetId(), producer: segment.NoProducer, epoch: -1, formerEpoch: -1, formerProducer: segment.NoProducer, lastSeen: noProcess, due: base.Never}
	}
	if before := c.GetReplaces(); s.rules >= base.ReplacedProcessRules && before != nil && (before.GetProducerId() != t.producer || before.GetEpoch() != int32(t.epoch)) {
		r.Code = kafka.ConcurrentTransactions // the request is a late duplicate, or another client process took the transactional id first
		return
	}
	epoch, again, fenced := t.next(c)
	switch {
	case fenced:
		r.Code = kafka.ProducerFenced
		return
	case again:
		r.ProducerID, r.ProducerEpoch = t.producer, t.epoch
		return
	}
	had, lastSeen := process{c.GetProducerId(), int16(c.GetEpoch())}, t.lastSeen
	switch {
	case had.producer < 0: // a client process without a producer id has just started, so it is newer than all others
		had, lastSeen = noProcess, noProcess
	case !known && s.rules >= base.ForgottenIDRules, t.mayContinue(had):
		lastSeen = had
	}
	if t = s.replaceProcess(t, c.GetGroup(), epoch, lastSeen, r); t == nil {
		return
	}
	t.timeout = int64(c.GetTimeoutMs())
	s.keepTimeout(t)
	if had != noProcess {
		t.formerProducer, t.formerEpoch = had.producer, had.epoch
	}
	if old, found := s.transactions.byID.Get(replaced); found {
		s.transactions.forget(s.transactions.mut(old, s.gen))
	}
	s.transactions.put(t)
	s.transactions.touch(t, s.clock.StateTime, s.limits.TransactionalExpiration)
	r.ProducerID, r.ProducerEpoch = t.producer, t.epoch
}

// replaceProcess hands a transactional id over to another client process, and aborts the open transaction. The process gets the given
// epoch, or a new producer id if the epochs are used up. If no producer id is available, it returns nil, and r has the reason.
func (s *State) replaceProcess(t *transactional, group string, epoch int16, lastSeen process, r *Result) *transactional {
	producer, known := t.producer, t.epoch >= 0
	if !known || exhausted(t.epoch) || t.group != group {
		if producer = s.issueProducer(group, r); producer == segment.NoProducer {
			return nil
		}
		epoch = 0
	}
	old := t.producer
	if known {
		t = s.transactions.mut(t, s.gen)
		if t.phase == open {
			t.ended = ending{} // a client that ends the aborted transaction must not get the outcome of an earlier one in its epoch
		}
		s.closeTransaction(t, false, r)
		delete(s.transactions.byProducer, old)
		if producer != old {
			// The transactional id gets a new producer id. That shuts out all client processes that the state has lost track of; see
			// mayContinue.
			lastSeen = noProcess
		}
	}
	t.lastSeen, t.formerProducer, t.formerEpoch = lastSeen, old, -1
	t.ended.renewed = false
	t.group, t.producer, t.epoch, t.phase = group, producer, epoch, noTransaction
	return t
}

// next returns the epoch for a client process that starts, or continues after an error. again means that the request is a retry whose first
// answer got lost. fenced means that another process has started since.
func (t *transactional) next(c *controlpb.InitTransactionsCommand) (epoch int16, again, fenced bool) {
	had := process{c.GetProducerId(), int16(c.GetEpoch())}
	current := had == process{t.producer, t.epoch}
	former := had.epoch == t.formerEpoch && (had.producer == t.producer || had.producer == t.formerProducer)
	switch {
	case t.epoch < 0: // the state has forgotten the id, or never knew it
		return 0, false, false
	case had.producer >= 0 && former && !current:
		return t.epoch, true, false
	case had.producer < 0, current, t.mayContinue(had):
		return t.epoch + 1, false, false
	}
	return 0, false, true
}

func (s *State) checkInitTransactions(c *controlpb.InitTransactionsCommand) base.Status {
	most := s.limits.MaxTransactionTime.Milliseconds()
	quota := s.Quota(c.GetGroup()).GetTransactionMs()
	switch ms := int64(c.GetTimeoutMs()); {
	case s.rules < base.TransactionRules:
		return base.Refuse(kafka.CoordinatorLoadInProgress, "transactions are available once all control nodes have this version")
	case c.GetId() == "", len(c.GetId()) > maxTransactionalID:
		return base.Refuse(kafka.InvalidRequest, "a transactional id has 1 to %d bytes, not %d", maxTransactionalID, len(c.GetId()))
	case ms <= 0 || ms > most:
		return base.Refuse(kafka.InvalidTransactionTimeout, "a transaction timeout of %d ms: the maximum is %d, which isthmus control --max-transaction-time sets", ms, most)
	case quota > 0 && ms > quota:
		return base.Refuse(kafka.InvalidTransactionTimeout, "a transaction timeout of %d ms: group %q may have %d by its quota", ms, c.GetGroup(), quota)
	case quota == 0 && !s.mayHoldBack(c.GetGroup(), ms):
		return base.Refuse(kafka.InvalidTransactionTimeout, "a transaction timeout of %d ms: group %q writes to the same share as another group, so the maximum is %d: raise it with isthmus group alter %s --transaction-time", ms, c.GetGroup(), s.budgets.sharedTimeout(c.GetGroup()), c.GetGroup())
	case !s.useLevel(transactionLevel):
		return base.Refuse(kafka.CoordinatorLoadInProgress, "transactions are available once all agents with the roles fetch and jobs have a version that knows them: %s", s.sessions.describeOutdated(transactionLevel))
	}
	return base.Status{}
}

func (tx *transactionTable) put(t *transactional) {
	tx.byID.Set(t.id, t)
	tx.byProducer[t.producer] = t.id
}

// touch records that a transactional id has changed, and sets the id's expiry timer unless it is set. When the timer fires for an id that
// was used since, it is set again.
func (tx *transactionTable) touch(t *transactional, stateTime int64, transactionalExpiration time.Duration) {
	t.changed = stateTime
	tx.index(t)
	if t.due == base.Never {
		t.due = stateTime + transactionalExpiration.Milliseconds()
		tx.schedule.Set(transactionalTimer(t))
	}
}

func transactionalTimer(t *transactional) base.Timer {
	return base.Timer{At: t.due, Kind: base.TimerTransactional, Name: t.id}
}

// expireTransactional forgets a transactional id that is no longer used.
func (s *State) expireTransactional(d base.Timer) int {
	t, _ := s.transactions.byID.Get(d.Name)
	t = s.transactions.mut(t, s.gen)
	s.schedule.Delete(d)
	if at := t.changed + s.limits.TransactionalExpiration.Milliseconds(); at > s.clock.StateTime || t.phase == open {
		t.due = max(at, s.clock.StateTime+base.Minute)
		s.schedule.Set(transactionalTimer(t))
		return 1
	}
	s.transactions.forget(t)
	return 1
}

// joinTransaction adds partitions and offsets to a transaction.
func (s *State) joinTransaction(c *controlpb.JoinTransactionCommand, r *Result) {
	t, code := s.transactions.current(c.GetId(), c.GetProducerId(), c.GetEpoch())
	if code == kafka.InvalidProducerIDMapping && len(c.GetOffsets()) > 0 && s.issuer.issuedBeforeRestore(c.GetProducerId()) {
		code = kafka.TransactionAbortable // clients treat INVALID_PRODUCER_ID_MAPPING as fatal when they add offsets
	}
	if code != 0 {
		r.Code = code
		return
	}
	if c.GetBegun() && t.phase != open {
		r.Code = kafka.InvalidTxnState
		return
	}
	var more []part
	for _, p := range c.GetPartitions() {
		id, _ := topicID(p.GetTopicId())
		if e, ok := s.topics.byID[id]; ok && p.GetIndex() >= 0 && int(p.GetIndex()) < len(e.slots) {
			slot := e.slots[p.GetIndex()]
			if _, joined := t.search(s.index.partitions.At(slot).number); !joined {
				more = append(more, part{number: s.index.partitions.At(slot).number, slot: slot, first: -1})
			}
		}
	}
	if why := s.roomToJoin(t.group, len(more)); why.Code != 0 {
		r.setStatus(why)
		return
	}
	t = s.transactions.mut(t, s.gen)
	s.transactions.begin(t, s.clock.StateTime, s.limits.TransactionalExpiration)
	before := len(t.parts)
	t.add(more)
	s.budgets.of(t.group).joined += int64(len(t.parts) - before)
	r.Codes = make([]int16, len(c.GetOffsets()))
	for i, o := range c.GetOffsets() {
		why := s.holdOffset(t, o)
		r.Codes[i] = why.Code
		if why.Reason != "" {
			r.Reason = why.Reason
		}
	}
}

// roomToJoin checks that a group's open transactions don't get more partitions than the group's budget of producers. That budget applies
// because a client adds a partition in order to write to it, and a producer counts once for each partition that it writes to.
func (s *State) roomToJoin(group string, more int) base.Status {
	joined, most := s.budgets.of(group).joined, min(s.budgetOf(group, producersBudget), int64(s.limits.MaxProducers))
	if s.rules < base.BudgetRules || more == 0 || joined+int64(more) <= most {
		return base.Status{}
	}
	return base.Refuse(kafka.CoordinatorLoadInProgress, "the open transactions of group %q have %d partitions, and it may have %d producers", group, joined, most)
}

// current returns a transactional id if the given producer id and epoch are its current ones, or else an error code.
func (tx *transactionTable) current(id string, producer int64, epoch int32) (t *transactional, code int16) {
	t, known := tx.byID.Get(id)
	switch {
	case !known || t.producer != producer:
		return nil, kafka.InvalidProducerIDMapping
	case epoch != int32(t.epoch):
		return nil, kafka.ProducerFenced
	}
	return t, 0
}

// begin starts a transaction unless one is open.
func (tx *transactionTable) begin(t *transactional, stateTime int64, transactionalExpiration time.Duration) {
	if t.phase == open {
		return
	}
	tx.last++
	t.phase, t.number, t.began = open, tx.last, stateTime
	tx.open.Set(t.number, t.id)
	tx.touch(t, stateTime, transactionalExpiration)
}

// endTransaction commits or aborts a transaction for a client, or aborts a transaction that has timed out.
func (s *State) endTransaction(c *controlpb.EndTransactionCommand, by *controlpb.Author, r *Result) {
	r.ProducerID, r.ProducerEpoch = segment.NoProducer, -1
	producer, epoch := c.GetProducerId(), int16(c.GetEpoch())
	asked := aborted
	if c.GetCommit() {
		asked = committed
	}
	t, known := s.transactions.byID.Get(c.GetId())
	switch {
	case c.GetCommit() && !c.GetRenew() && s.beganAtLostSource(producer):
		r.Code = kafka.UnknownProducerID
		return
	case !known:
		s.endOfForgotten(c, r)
		return
	case producer == t.producer && epoch == t.epoch && t.phase == open:
		if c.GetNumber() != 0 && c.GetNumber() != t.number {
			r.Code = kafka.ConcurrentTransactions
			return
		}
	case c.GetExpired():
		return // the transaction that timed out has ended meanwhile
	case t.ended.phase != noTransaction && producer == t.ended.producer && epoch == t.ended.epoch:
		t.repeatEnding(c, asked, r)
		return
	case producer != t.producer:
		s.endOfLost(t, c, r)
		return
	case epoch != t.epoch:
		r.Code = kafka.ProducerFenced
		return
	case !c.GetRenew() || c.GetCommit():
		r.Code = kafka.InvalidTxnState // no transaction is open, because the client never added a partition or an offset
		return
	}
	next, renew := producer, c.GetRenew() || c.GetExpired()
	if renew && exhausted(t.epoch) {
		if next = s.issueProducer(t.group, r); next == segment.NoProducer {
			return
		}
	}
	t = s.transactions.mut(t, s.gen)
	s.closeTransaction(t, c.GetCommit(), r)
	s.recordAbort(by, c.GetId(), t.group)
	switch {
	case next != producer:
		delete(s.transactions.byProducer, producer)
		t.producer, t.epoch, t.lastSeen = next, 0, noProcess
		s.transactions.put(t)
	case renew:
		t.epoch++
	}
	t.formerProducer, t.formerEpoch = producer, epoch
	t.ended = ending{producer, epoch, asked, renew}
	t.phase = asked
	s.transactions.touch(t, s.clock.StateTime, s.limits.TransactionalExpiration)
	r.ProducerID, r.ProducerEpoch = t.producer, t.epoch
}

// repeatEnding answers a client that ends a transaction which has already ended: the request is a retry, or the cluster has aborted the
// transaction. Newer clients continue with the epoch in the answer, so no client may receive the epoch of a later process.
func (t *transactional) repeatEnding(c *controlpb.EndTransactionCommand, asked phase, r *Result) {
	current := t.ended.renewed || (t.ended.producer == t.producer && t.ended.epoch == t.epoch)
	switch {
	case t.ended.renewed && !c.GetRenew():
		r.Code = kafka.ProducerFenced // the cluster has aborted the transaction, and older clients can't learn the new epoch
	case t.ended.phase != asked && current:
		r.Code = kafka.InvalidTxnState
	case t.ended.phase != asked, c.GetRenew() && !t.ended.renewed:
		r.Code = kafka.ProducerFenced
	default:
		r.ProducerID, r.ProducerEpoch = t.producer, t.epoch
	}
}

// closeTransaction ends the open transaction in all its partitions, and commits or drops its offsets.
func (s *State) closeTransaction(t *transactional, commit bool, r *Result) {
	if t.phase != open {
		return
	}
	r.Events = slices.Grow(r.Events, len(t.parts))
	for _, in := range t.parts {
		if in.first >= 0 && s.index.partitionOf(in) != nil {
			s.mark(in, t, commit, r)
		}
		if s.rules >= base.AbortedGapRules {
			s.producers.endWait(producerKey{id: t.producer, partition: in.number})
		}
	}
	t.offsets.Scan(func(_ string, o pendingOffset) bool {
		s.releaseOffset(t, o, commit)
		return true
	})
	s.budgets.of(t.group).joined -= int64(len(t.parts))
	t.parts, t.offsets = nil, cow.Map[string, pendingOffset]{}
	t.phase = aborted
	if commit {
		t.phase = committed
	}
	s.transactions.open.Delete(t.number)
}
