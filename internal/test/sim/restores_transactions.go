package sim

import (
	"fmt"
	"slices"
	"time"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// restoreOwner is a transactional id in the restores scenario. One process replaces another, and the old one may keep running.
type restoreOwner struct {
	r          *restores
	id         string
	newer      bool // each transaction has an epoch
	latest     *restoreProcess
	all        []*restoreProcess
	lastCommit time.Duration
}

// restoreTxn is a transaction as its client knows it.
type restoreTxn struct {
	by      string
	batches []int // their numbers
	asked   bool  // the client has asked for its commit
	told    *leader
	toldAt  time.Duration
	kept    bool // a restore has kept its commit
}

// restoreProcess is a process with a transactional producer. It recovers from errors as clients do.
type restoreProcess struct {
	restoreAgent
	owner    *restoreOwner
	over     bool
	began    time.Duration // when it last asked for its first epoch; 0 if never
	producer int64         // segment.NoProducer: none yet
	epoch    int16
	restores int      // how many incomplete ones there were when it got its epoch
	next     [2]int32 // sequences
	renews   bool     // asks for another epoch before the next transaction

	txn    *restoreTxn
	batch  int  // unanswered; 0 if none
	left   int  // batches to send
	joined bool // the partitions are added
	aborts bool
}

func newRestoreOwner(r *restores, i int) *restoreOwner {
	o := &restoreOwner{r: r, id: fmt.Sprintf("owner-%c", 'A'+i), newer: i%2 == 0}
	o.begin()
	return o
}

// begin starts a process. Its predecessor may keep running for a while.
func (o *restoreOwner) begin() {
	w := o.r.w
	if old := o.latest; old != nil && w.chance(0.7) {
		w.saw("zombie after a restore")
		w.after(w.between(time.Second, 60*time.Second), "zombie ends", func() { old.over = true })
	} else if old != nil {
		old.over = true
	}
	p := &restoreProcess{owner: o, producer: segment.NoProducer, epoch: -1}
	p.r, p.name = o.r, fmt.Sprintf("%s at %s", o.id, w.now)
	o.latest, o.all = p, append(o.all, p)
	p.run()
	w.after(w.between(5*time.Second, 90*time.Second), "another process", func() {
		if !w.quiet && o.latest == p {
			o.begin()
		}
	})
}

func (p *restoreProcess) run() {
	w := p.r.w
	w.after(w.between(20*time.Millisecond, 300*time.Millisecond), "transactional client", func() {
		if p.over {
			return
		}
		if p.ready() {
			p.act()
		}
		p.run()
	})
}

func (p *restoreProcess) act() {
	switch {
	case p.producer == segment.NoProducer || p.renews:
		p.init()
	case p.txn == nil:
		p.txn = &restoreTxn{by: p.name}
		p.r.all = append(p.r.all, p.txn)
		p.left, p.batch, p.joined, p.aborts = 1+p.r.w.rng.IntN(4), 0, p.owner.newer, false
	case !p.joined:
		p.join()
	case p.left > 0 && !p.aborts:
		p.send()
	default:
		p.end()
	}
}

// init asks for an epoch. A process that has one sends it along.
func (p *restoreProcess) init() {
	if p.producer == segment.NoProducer {
		p.began = p.r.w.now
	}
	c := &controlpb.InitTransactionsCommand{Id: p.owner.id, Group: groupName, TimeoutMs: 60_000, ProducerId: p.producer, Epoch: int32(p.epoch)}
	p.ask(&controlpb.Command{Op: &controlpb.Command_InitTransactions{InitTransactions: c}}, func(r state.Result) {
		if !p.failed(r.Code) && r.Code == 0 {
			if p.renews {
				p.r.w.saw("transactional producer recovers after a restore")
			}
			p.renewed(r)
			p.renews = false
		}
	})
}

func (p *restoreProcess) renewed(r state.Result) {
	p.r.w.logf("%s, producer %d with epoch %d, has epoch %d of producer %d", p.name, p.producer, p.epoch, r.ProducerEpoch, r.ProducerID)
	p.restores = p.r.incomplete
	if r.ProducerID != p.producer || r.ProducerEpoch != p.epoch {
		p.producer, p.epoch, p.next = r.ProducerID, r.ProducerEpoch, [2]int32{}
	}
}

// join adds the partitions of an older client.
func (p *restoreProcess) join() {
	c := &controlpb.JoinTransactionCommand{Id: p.owner.id, ProducerId: p.producer, Epoch: int32(p.epoch)}
	for i := range p.next {
		c.Partitions = append(c.Partitions, &controlpb.Partition{TopicId: shareTopics[1].id[:], Index: int32(i)})
	}
	p.ask(&controlpb.Command{Op: &controlpb.Command_JoinTransaction{JoinTransaction: c}}, func(r state.Result) {
		p.joined = !p.failed(r.Code) && r.Code == 0
	})
}

// send sends a batch, or the last one again.
func (p *restoreProcess) send() {
	if p.commit == nil {
		i := p.r.w.rng.IntN(len(p.next))
		if p.batch == 0 {
			p.r.ledger = append(p.r.ledger, restoreEntry{p.txn, i})
			p.batch = -len(p.r.ledger) // other batches have positive numbers
			p.txn.batches = append(p.txn.batches, p.batch)
		}
		i = p.r.ledger[-p.batch-1].partition
		row := segment.Row{
			Partition: topic.Partition{Topic: shareTopics[1].id, Index: int32(i)}, Transaction: segment.EpochTransaction,
			Producer: segment.Producer{ID: p.producer, Epoch: p.epoch, First: p.next[i]},
		}
		if !p.owner.newer {
			in, code := p.at.state.OpenTransaction(p.producer, p.epoch)
			if code != 0 {
				p.failed(code)
				return
			}
			row.Transaction = in
		}
		p.put(p.batch, &row)
	}
	p.place(func(a segment.Answer) {
		if p.failed(a.Code) || a.Verdict == segment.Refused {
			return
		}
		p.next[p.r.ledger[-p.batch-1].partition] += 2
		p.batch = 0
		p.left--
	})
}

// end commits or aborts the transaction.
func (p *restoreProcess) end() {
	x, at := p.txn, p.at
	commit := !p.aborts
	c := &controlpb.EndTransactionCommand{Id: p.owner.id, ProducerId: p.producer, Epoch: int32(p.epoch), Commit: commit, Renew: p.owner.newer}
	if !p.owner.newer {
		open, _ := at.state.OpenTransaction(p.producer, p.epoch)
		c.Number = max(open, 1)
	}
	x.asked = x.asked || commit
	p.ask(&controlpb.Command{Op: &controlpb.Command_EndTransaction{EndTransaction: c}}, func(r state.Result) {
		if p.failed(r.Code) || r.Code != 0 {
			return
		}
		p.txn = nil
		if p.owner.newer {
			p.renewed(r)
		}
		if commit {
			x.told, x.toldAt, p.owner.lastCommit = at, p.r.w.now, p.r.w.now
		}
	})
}

// failed handles a code as clients do: they abort the transaction, ask for another epoch, or stop.
func (p *restoreProcess) failed(code int16) bool {
	switch code {
	case 0, kafka.NotEnoughReplicas, kafka.ConcurrentTransactions, kafka.CoordinatorLoadInProgress:
		return false
	case kafka.TransactionAbortable, kafka.UnknownProducerID:
		p.aborts = true
	case kafka.InvalidProducerIDMapping:
		p.txn, p.renews = nil, true
	case kafka.ProducerFenced, kafka.InvalidProducerEpoch:
		p.over = true
		// An earlier process that has continued between two incomplete restores then looks like the later one.
		if p.r.incomplete-p.restores < 2 && !slices.ContainsFunc(p.owner.all, func(q *restoreProcess) bool { return q != p && q.began >= p.began }) {
			p.r.w.violated("%s is fenced, and no other process has begun since", p.name)
		}
		if p.owner.latest == p {
			p.owner.begin()
		}
	default:
		p.r.w.violated("%s gets code %d", p.name, code)
	}
	if !p.over && p.r.incomplete == 0 {
		p.r.w.violated("I22: %s loses its transaction with code %d, although every restore was complete", p.name, code)
	}
	p.commit, p.batch = nil, 0
	return true
}

// restoreEntry is a transactional batch.
type restoreEntry struct {
	txn       *restoreTxn
	partition int
}

// checkTransactions checks that each transaction is committed completely or not at all. It returns the committed ones.
func (r *restores) checkTransactions(st *state.State) map[*restoreTxn]bool {
	count := map[*restoreTxn]int{}
	for i := range int32(2) {
		p := topic.Partition{Topic: shareTopics[1].id, Index: i}
		open := map[int64][]*restoreTxn{} // by producer
		at, end, _ := st.Ends(p)
		for at < end {
			for _, l := range st.Plan(p, at, 1<<40).Locations {
				at = l.End()
				switch l.Marker.Kind {
				case segment.NoMarker:
					number := r.data[l.Object]
					producer := r.manifests[number].Rows[0].Producer.ID
					open[producer] = append(open[producer], r.ledger[-number-1].txn)
				case segment.Committed:
					for _, x := range open[l.Marker.Producer] {
						count[x]++
					}
					fallthrough
				default:
					delete(open, l.Marker.Producer)
				}
			}
		}
	}
	committed := map[*restoreTxn]bool{}
	for _, x := range r.all {
		switch n := count[x]; {
		case n == 0:
			continue
		case !x.asked:
			r.w.violated("%s has not committed a transaction, and %d of its batches are", x.by, n)
		case n < len(x.batches):
			r.w.violated("%d of the %d batches of a transaction of %s are committed", n, len(x.batches), x.by)
		}
		committed[x] = true
	}
	return committed
}

// lostCommits returns the commits that a restored state lacks, although they were acknowledged.
func (r *restores) lostCommits(st *state.State) (lost []acked) {
	committed := r.checkTransactions(st)
	for _, x := range r.all {
		switch {
		case x.told == nil || x.kept:
		case committed[x]:
			x.kept = true
		default:
			lost = append(lost, acked{at: x.toldAt, by: x.told.processes})
			x.told = nil
		}
	}
	return lost
}

// checkCommits checks what clients know at the end.
func (r *restores) checkCommits() {
	committed := r.checkTransactions(r.leader.state)
	for _, x := range r.all {
		if (x.kept || x.told == r.leader) && !committed[x] {
			r.w.violated("%s was told that a transaction is committed, and it is not", x.by)
		}
	}
	for _, o := range r.owners {
		if r.w.now-o.lastCommit > restoreQuiet/2 {
			r.w.violated("liveness: %s has committed nothing since %s", o.id, o.lastCommit)
		}
	}
}
