package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/pipeline"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// txnProfile describes how a transactional producer behaves.
type txnProfile struct {
	name  string
	newer bool // each transaction has an epoch (Produce 12, EndTxn 5)
	// For older clients: after abandoning a batch, this one stays in its epoch and reuses the batch's sequence. Others ask for the
	// next epoch.
	keeps bool
	saves bool // after a crash, another process commits the prepared transaction with the saved producer id and epoch
	skips bool // for older clients: the sequence of a batch that the agent refuses is not reused
}

var txnHabits = []txnProfile{
	{name: "newer", newer: true},
	{name: "older"},
	{name: "kafkajs", keeps: true},
	{name: "flink", saves: true},
	{name: "newer-flink", newer: true, saves: true},
	{name: "librdkafka", skips: true},
}

// txn is a transaction as its client knows it.
type txn struct {
	number   int
	by       string
	producer int64
	epoch    int16
	batches  []*txnBatch
	asked    bool // the client has asked for its commit
	held     bool // the offset is in the transaction
	told     txnOutcome
}

// txnOutcome is the outcome of a transaction as reported to its client.
type txnOutcome int

const (
	toldNothing txnOutcome = iota
	toldCommitted
	toldAborted
)

// txnBatch is a batch of a transaction.
type txnBatch struct {
	in        *txn
	number    int
	partition topic.Partition
	records   int

	// These fields come from the log. The client does not know them.
	offset   topic.Offset
	producer int64
	end      segment.MarkerKind
}

func (b *txnBatch) value(record int) string {
	return fmt.Sprintf("%d/%d/%d", b.in.number, b.number, record)
}

// key returns the key of a record in the compacted topic.
func (b *txnBatch) key(record int) string {
	return fmt.Sprint("key", (7*b.in.number+3*b.number+record)%txnKeys)
}

// txnOwner is a transactional id, with one process after another.
type txnOwner struct {
	t        *transactions
	w        *World
	behavior txnProfile
	id       string
	timeout  time.Duration
	process  *txnProcess
	all      []*scheduler // of all processes
	ready    *txn         // the transaction that the last process prepared, if it saves that
	done     bool
}

func newTxnOwner(t *transactions, number int, h txnProfile) *txnOwner {
	o := &txnOwner{t: t, w: t.w, behavior: h, id: fmt.Sprintf("%s-%d", h.name, number), timeout: t.w.between(4*time.Second, 20*time.Second)}
	o.w.after(o.w.between(0, time.Second), "process begins", o.begin)
	return o
}

func (o *txnOwner) begin() {
	p := &txnProcess{txnOwner: o, sched: newScheduler(o.w), producer: segment.NoProducer, epoch: -1, conns: map[*txnAgent]*txnConn{}}
	o.process, o.all = p, append(o.all, p.sched)
	p.sched.do(func() {
		p.sched.Go(func() {
			if !p.run() { // it got an error that only a new process can recover from
				o.w.after(0, "process ends", func() { o.replace(p) })
			}
		})
	})
}

// replace starts a new process. The old one may keep running for a while, unless the new one will end its transaction in the same
// epoch: neither Kafka nor isthmus could tell which transaction is meant.
func (o *txnOwner) replace(p *txnProcess) {
	if o.process != p {
		return
	}
	o.process = nil
	if (o.ready == nil || o.behavior.newer) && o.w.chance(0.3) {
		o.w.saw("zombie")
		o.w.after(o.w.between(time.Second, 10*time.Second), "zombie ends", p.sched.kill)
	} else {
		p.sched.kill()
	}
	o.w.after(o.w.between(100*time.Millisecond, 3*time.Second), "another process", o.begin)
}

func (o *txnOwner) crash() {
	if p := o.process; p != nil && !o.done {
		o.w.logf("fault: the process of %s crashes", o.id)
		o.replace(p)
	}
}

func (o *txnOwner) stop() {
	for _, s := range o.all {
		s.kill()
	}
}

// txnProcess is a process with a transactional producer.
type txnProcess struct {
	*txnOwner
	sched    *scheduler
	producer int64
	epoch    int16
	next     [txnPartitions]int32 // sequences
	lost     bool                 // a batch was abandoned in this epoch
	conns    map[*txnAgent]*txnConn
}

// txnConn is a process's connection to an agent.
type txnConn struct {
	*pipeline.Conn
	life    int               // of the agent
	pending map[*txnSent]bool // the batches that the agent has not answered
}

func (p *txnProcess) connTo(a *txnAgent) *txnConn {
	if c := p.conns[a]; c == nil || c.life != a.life {
		p.conns[a] = &txnConn{Conn: pipeline.NewConn(new(pipeline.Budget)), life: a.life, pending: map[*txnSent]bool{}}
	}
	return p.conns[a]
}

// arrive passes a batch to the agent. A number that the agent reuses must be that of an unanswered batch, or the client would get needless errors.
func (c *txnConn) arrive(a *txnAgent, x *txnSent) {
	x.conn = c.Conn
	a.produce(x)
	explained := !x.reused
	for earlier := range c.pending {
		explained = explained || (earlier.in == x.in && earlier.bytes.ProducerEpoch() == x.bytes.ProducerEpoch())
	}
	if !explained {
		a.w.violated("%s gives batch %d of transaction %d a number that no unanswered batch of its epoch has", a.name, x.batch.number, x.batch.in.number)
	}
	c.pending[x] = true
}

// await starts an operation and waits until it calls done. It returns false on a timeout.
func (p *txnProcess) await(timeout time.Duration, begin func(done func())) bool {
	came, s := make(chan struct{}, 1), p.sched
	begin(func() {
		s.do(func() {
			select {
			case came <- struct{}{}:
			default:
			}
		})
	})
	return s.Wait(s.ctx, p.w.now+timeout, came) == 0
}

func (p *txnProcess) pause(d time.Duration) { p.sched.Wait(p.sched.ctx, p.w.now+d) }

// over reports whether the process has been killed. Coroutines then return from all waits.
func (p *txnProcess) over() bool { return p.sched.over }

// ask sends a request to one agent after another until it gets a response that is not retriable.
func (p *txnProcess) ask(r kmsg.Request, code func(kmsg.Response) int16) (answer kmsg.Response, result int16) {
	for !p.over() {
		a := p.t.agents[p.w.rng.IntN(len(p.t.agents))]
		if a.up && a.session != 0 {
			p.await(callTimeout+time.Second, func(done func()) {
				a.call(r, func(got kmsg.Response) { answer = got; done() })
			})
		}
		if answer != nil {
			switch result = code(answer); result {
			case kafka.CoordinatorLoadInProgress, kafka.CoordinatorNotAvailable, kafka.ConcurrentTransactions:
				answer = nil
			default:
				return answer, result
			}
		}
		p.pause(p.w.between(20*time.Millisecond, 200*time.Millisecond))
	}
	return nil, kafka.CoordinatorNotAvailable
}

// run runs one transaction after another. It returns false if it must stop before it has finished.
func (p *txnProcess) run() bool {
	if x := p.ready; x != nil && !p.finish(x) {
		return false
	}
	if !p.init() {
		return false
	}
	for !p.w.quiet && !p.over() {
		if !p.transaction() {
			return false
		}
		if p.w.rng.IntN(4) == 0 {
			p.pause(p.w.between(0, 2*time.Second))
		}
	}
	if !p.over() {
		p.done = true
	}
	return !p.over()
}

// finish commits the transaction that the previous process prepared. It may already be committed.
func (p *txnProcess) finish(x *txn) bool {
	p.w.saw("finished by another process")
	p.end(x, x.producer, x.epoch, true) // if that fails, it has timed out
	p.ready = nil
	return !p.over()
}

// init asks for a producer id and an epoch.
func (p *txnProcess) init() bool {
	r := kmsg.NewPtrInitProducerIDRequest()
	r.Version, r.TransactionalID, r.TransactionTimeoutMillis = 4, &p.id, int32(p.timeout.Milliseconds())
	if p.lost {
		r.ProducerID, r.ProducerEpoch = p.producer, p.epoch
		p.w.saw("epoch renewed")
	}
	answer, code := p.ask(r, func(a kmsg.Response) int16 { return a.(*kmsg.InitProducerIDResponse).ErrorCode })
	if code == kafka.InvalidTransactionTimeout {
		p.w.saw("transaction timeout refused")
		p.timeout = txnQuota
		return p.init()
	}
	if answer == nil || code != 0 {
		return false
	}
	got := answer.(*kmsg.InitProducerIDResponse)
	p.renewed(got.ProducerID, got.ProducerEpoch)
	if p.w.rng.IntN(20) == 0 {
		return p.commitNothing()
	}
	return true
}

// commitNothing commits a transaction that was never started. That must fail, because the client may believe that it was.
func (p *txnProcess) commitNothing() bool {
	p.w.saw("nothing committed")
	r := p.endRequest(p.producer, p.epoch, true)
	if answer, code := p.ask(r, func(a kmsg.Response) int16 { return a.(*kmsg.EndTxnResponse).ErrorCode }); answer != nil && code == 0 {
		p.w.violated("%s has committed a transaction that was never open", p.id)
	}
	return p.init()
}

func (p *txnProcess) endRequest(producer int64, epoch int16, commit bool) *kmsg.EndTxnRequest {
	r := kmsg.NewPtrEndTxnRequest()
	r.Version, r.TransactionalID, r.ProducerID, r.ProducerEpoch, r.Commit = 3, p.id, producer, epoch, commit
	if p.behavior.newer {
		r.Version = 5
	}
	return r
}

// renewed starts the next epoch, or continues in the same one.
func (p *txnProcess) renewed(producer int64, epoch int16) {
	if producer != p.producer || epoch != p.epoch {
		p.producer, p.epoch, p.next = producer, epoch, [txnPartitions]int32{}
	}
	p.lost = false
}

// transaction sends some batches and ends the transaction. It returns false if the process must stop.
func (p *txnProcess) transaction() bool {
	w := p.w
	x := &txn{number: len(p.t.all), by: p.id, producer: p.producer, epoch: p.epoch}
	p.t.all = append(p.t.all, x)
	lanes := [txnPartitions][]*txnBatch{}
	for range 1 + w.rng.IntN(5) {
		i := w.rng.IntN(txnPartitions)
		b := &txnBatch{in: x, number: len(x.batches), partition: txnPartition(i), records: 1 + w.rng.IntN(3+p.t.moreRecords), offset: topic.NoOffset}
		x.batches = append(x.batches, b)
		lanes[i] = append(lanes[i], b)
	}
	w.logf("%s begins transaction %d as producer %d, epoch %d", p.id, x.number, p.producer, p.epoch)
	if !p.behavior.newer && !p.join(lanes) {
		return false
	}
	failed, fenced := p.sendAll(lanes)
	if p.over() || fenced {
		return false
	}
	if !failed && w.rng.IntN(3) == 0 {
		switch code := p.commitOffset(x); code {
		case 0:
			x.held = true
		case kafka.UnknownTopicOrPartition: // the topic was deleted
			failed = true
		default:
			return false
		}
	}
	if w.chance(0.1) {
		p.pause(w.between(0, 5*time.Second))
	}
	commit := !failed && w.rng.IntN(4) > 0
	if commit && p.behavior.saves && p.process == p {
		p.ready = x
	}
	goesOn := p.end(x, p.producer, p.epoch, commit)
	if p.over() {
		return false
	}
	if p.process == p {
		p.ready = nil
	}
	if goesOn && p.lost && !p.behavior.newer && !p.behavior.keeps {
		return p.init()
	}
	return goesOn
}

// join adds the partitions of an older client.
func (p *txnProcess) join(lanes [txnPartitions][]*txnBatch) bool {
	r := kmsg.NewPtrAddPartitionsToTxnRequest()
	r.Version, r.TransactionalID, r.ProducerID, r.ProducerEpoch = 3, p.id, p.producer, p.epoch
	for i := range lanes {
		if len(lanes[i]) > 0 {
			rt := kmsg.NewAddPartitionsToTxnRequestTopic()
			rt.Topic, rt.Partitions = txnTopic(i), []int32{txnPartition(i).Index}
			r.Topics = append(r.Topics, rt)
		}
	}
	answer, code := p.ask(r, func(a kmsg.Response) int16 {
		return a.(*kmsg.AddPartitionsToTxnResponse).Topics[0].Partitions[0].ErrorCode
	})
	return answer != nil && code == 0
}

// sendAll sends the batches, in order within each partition.
func (p *txnProcess) sendAll(lanes [txnPartitions][]*txnBatch) (failed, fenced bool) {
	left, lost := 0, false
	p.await(never-p.w.now, func(done func()) {
		for i := range lanes {
			if len(lanes[i]) == 0 {
				continue
			}
			left++
			p.sched.Go(func() {
				for n, b := range lanes[i] {
					if p.behavior.skips && n+1 < len(lanes[i]) && p.w.chance(0.3) {
						p.overtake(b, lanes[i][n+1], p.next[i]+int32(b.records))
					}
					purges := p.behavior.skips && p.t.purges
					if (p.behavior.skips && p.w.chance(0.1)) || (purges && p.w.chance(0.3)) { // its agent refuses the batch: a record has no key
						p.w.saw("sequence skipped")
						p.next[i] += int32(b.records)
						failed = true
						continue
					}
					if purges && p.w.chance(0.6) && p.purge(b, &p.next[i]) {
						failed = true
						break
					}
					code := p.send(b, p.next[i])
					if code != 0 {
						failed, lost, fenced = true, true, fenced || code == kafka.InvalidProducerEpoch || code == kafka.InvalidProducerIDMapping
						break
					}
					p.next[i] += int32(b.records)
				}
				if left--; left == 0 {
					done()
				}
			})
		}
	})
	p.lost = p.lost || lost
	return failed, fenced
}

// overtake sends two batches a few times, through an agent that has no memory for the first and lets the second pass. If that one
// succeeds, librdkafka believes that both are stored.
func (p *txnProcess) overtake(large, small *txnBatch, sequence int32) {
	p.w.saw("transactional batch overtaken")
	order := []segment.Order{segment.OrderUnknown, segment.Behind}[p.w.rng.IntN(2)]
	for range 3 {
		code := kafka.NotEnoughReplicas
		if a := p.t.agents[p.w.rng.IntN(len(p.t.agents))]; a.up && !p.over() {
			p.try(a, &txnSent{batch: small, bytes: p.body(small, sequence), order: order}, time.Second, &code)
		}
		if code == 0 && large.offset == topic.NoOffset {
			p.w.violated("I3: %s believes that batch %d of transaction %d is stored, and it is not placed", p.id, large.number, large.in.number)
		}
	}
}

// purge sends a batch once. If it is refused, the application aborts before the retry, and librdkafka drops the batch with its sequence
// numbers. purge reports that.
func (p *txnProcess) purge(b *txnBatch, next *int32) bool {
	a, code := p.t.agents[p.w.rng.IntN(len(p.t.agents))], kafka.RequestTimedOut
	if a.up {
		p.try(a, &txnSent{batch: b, bytes: p.body(b, *next), order: segment.Lowest}, time.Second, &code)
	}
	if code != kafka.NotEnoughReplicas {
		return false
	}
	p.w.saw("refused batch aborted")
	*next += int32(b.records)
	return true
}

// body returns the bytes of a batch.
func (p *txnProcess) body(b *txnBatch, sequence int32) record.Batch {
	records := make([]recordtest.Pair, b.records)
	for i := range records {
		records[i] = recordtest.Pair{Key: b.key(i), Value: b.value(i)}
	}
	return recordtest.Batch(recordtest.Options{
		Pairs: records, Time: p.w.unix(), Idempotent: true, ProducerID: p.producer, Epoch: p.epoch, Sequence: sequence, Transactional: true,
	})
}

// send sends a batch until it is placed, or the client abandons it. The client has no lower batch in flight.
func (p *txnProcess) send(b *txnBatch, sequence int32) (code int16) {
	w, body := p.w, p.body(b, sequence)
	until := w.now + w.between(5*time.Second, 30*time.Second)
	if w.chance(0.05) || (p.behavior.keeps && w.chance(0.2)) {
		until = w.now + w.between(0, time.Second)
	}
	for !p.over() {
		a := p.t.agents[w.rng.IntN(len(p.t.agents))]
		code = kafka.NotEnoughReplicas
		if a.up {
			p.try(a, &txnSent{batch: b, bytes: slices.Clone(body), order: segment.Lowest}, min(until-w.now, w.between(time.Second, 4*time.Second)), &code)
		}
		switch code {
		case kafka.NotEnoughReplicas:
		case kafka.OutOfOrderSequenceNumber:
			w.violated("%s is told that a batch is missing before batch %d of transaction %d", p.id, b.number, b.in.number)
		case 0:
			if b.offset == topic.NoOffset {
				w.violated("%s was told that batch %d of transaction %d is placed, and it is not", p.id, b.number, b.in.number)
			}
			return 0
		default:
			w.saw(fmt.Sprintf("transactional batch: code %d", code))
			return code
		}
		if w.now >= until {
			w.saw("transactional batch given up")
			w.logf("%s gives up batch %d of transaction %d, sequence %d", p.id, b.number, b.in.number, sequence)
			return code
		}
		p.pause(w.between(20*time.Millisecond, 200*time.Millisecond))
	}
	return kafka.NotEnoughReplicas
}

// try sends a batch to one agent.
func (p *txnProcess) try(a *txnAgent, sent *txnSent, timeout time.Duration, code *int16) {
	if p.behavior.newer {
		sent.in = segment.EpochTransaction
	}
	waits, conn := true, p.connTo(a)
	p.await(timeout, func(done func()) {
		sent.answer = func(got int16, _ topic.Offset) {
			sent.transaction.Answer(got == 0)
			delete(conn.pending, sent)
			a.later(a.w.between(200*time.Microsecond, 3*time.Millisecond), "batch answered", func() {
				if waits {
					*code = got
					done()
				}
			})
		}
		a.later(a.w.between(200*time.Microsecond, 3*time.Millisecond), "batch arrives", func() {
			if waits {
				conn.arrive(a, sent)
			}
		})
	})
	waits = false
	// After a timeout, most clients close the connection. Others abort on it, with the batch still in flight.
	if conn.pending[sent] && !p.behavior.keeps && p.w.rng.IntN(2) == 0 {
		delete(p.conns, a)
	}
}

// commitOffset commits the transaction's number as the offset of the client's group.
func (p *txnProcess) commitOffset(x *txn) (code int16) {
	r := kmsg.NewPtrTxnOffsetCommitRequest()
	r.Version, r.TransactionalID, r.Group, r.ProducerID, r.ProducerEpoch = 3, p.id, p.id, p.producer, p.epoch
	if p.behavior.newer {
		r.Version = 5
	}
	t, at := kmsg.NewTxnOffsetCommitRequestTopic(), kmsg.NewTxnOffsetCommitRequestTopicPartition()
	at.Offset = int64(x.number)
	t.Topic, t.Partitions = source.name, append(t.Partitions, at)
	r.Topics = append(r.Topics, t)
	_, code = p.ask(r, func(a kmsg.Response) int16 {
		return a.(*kmsg.TxnOffsetCommitResponse).Topics[0].Partitions[0].ErrorCode
	})
	return code
}

// end commits or aborts a transaction. It returns false if the process must stop.
func (p *txnProcess) end(x *txn, producer int64, epoch int16, commit bool) bool {
	r := p.endRequest(producer, epoch, commit)
	x.asked = x.asked || commit
	answer, code := p.ask(r, func(a kmsg.Response) int16 { return a.(*kmsg.EndTxnResponse).ErrorCode })
	if answer == nil {
		return false
	}
	p.t.checks.ended(p.txnOwner, x, commit, code)
	if code != 0 {
		return false
	}
	if got := answer.(*kmsg.EndTxnResponse); p.behavior.newer && producer == p.producer {
		p.renewed(got.ProducerID, got.ProducerEpoch)
	}
	return true
}
