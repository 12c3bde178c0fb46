package sim

import (
	"fmt"
	"sort"
	"time"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// txnChecks checks the responses that clients and consumers get against the log. It sees every command as the state applies it.
type txnChecks struct {
	t       *transactions
	w       *World
	began   bool                     // there has been a transaction
	old     uint64                   // the active session of a fetching agent without transaction support
	opened  map[uint64]time.Duration // open transactions by number, with the total time with a leader when each opened
	led     time.Duration            // total time with a leader, before since
	since   time.Duration
	offsets *txnOffsets
	logs    [txnPartitions][]*txnBatch
	latest  map[string]topic.Offset // committed records of the compacted topic, by key
	commits map[segment.Nonce]*txnCommit
	waits   txnWaits
}

func newTxnChecks(t *transactions) *txnChecks {
	return &txnChecks{
		t: t, w: t.w, opened: map[uint64]time.Duration{}, latest: map[string]topic.Offset{},
		commits: map[segment.Nonce]*txnCommit{}, waits: txnWaits{},
		offsets: &txnOffsets{t: t, w: t.w, logs: map[string][]*sentOffset{}, ends: map[int64]offsetEnd{}},
	}
}

// time returns the total time during which there has been a leader.
func (c *txnChecks) time() time.Duration { return c.led + c.w.now - c.since }

// applied checks a command and its result.
func (c *txnChecks) applied(s *state.State, command *controlpb.Command, r *state.Result) {
	c.admitted(s, command, r)
	if commit := command.GetCommit(); commit != nil && len(r.Events) > 0 {
		c.placed(c.commits[segment.Nonce(commit.GetNonce())], r.Reply.Answers)
	}
	if commit := command.GetCommit(); commit != nil {
		c.waited(s, c.commits[segment.Nonce(commit.GetNonce())], &r.Reply)
	}
	for i := range r.Events {
		if l := r.Events[i].Locations; len(l) > 0 && l[0].Marker.Kind != segment.NoMarker {
			c.closed(txnIndex(r.Events[i].Partition), &l[0].Marker)
		}
	}
	if end := command.GetEndTransaction(); end.GetExpired() && len(r.Events) > 0 {
		x, _ := s.Transaction(end.GetId())
		if open := c.time() - c.opened[end.GetNumber()]; open.Milliseconds() < x.Timeout {
			c.w.violated("the transaction of %s has timed out after %d ms with a leader, and may take %d ms", end.GetId(), open.Milliseconds(), x.Timeout)
		}
		c.w.saw("transaction timed out")
	}
	s.EachOpenTransaction(func(x state.Transaction) bool {
		if _, known := c.opened[x.Number]; !known {
			c.opened[x.Number] = c.time()
		}
		return true
	})
	c.offsets.applied(s, command, r)
	limits := s.Limits()
	switch n := s.Stats().IndexEntries; {
	case !c.t.tight: // the limit may have been below the size of the index
	case n > int64(limits.MaxIndexEntries):
		c.w.violated("the index has %d entries, and room for %d", n, limits.MaxIndexEntries)
	case n > int64(limits.MaxIndexEntries*9/10):
		c.w.saw("index nearly full with transactions")
	}
}

// admitted checks who gets a transaction. The first one waits until all fetching agents support transactions, and older agents are
// refused after that.
func (c *txnChecks) admitted(s *state.State, command *controlpb.Command, r *state.Result) {
	begin := command.GetInitTransactions()
	login := command.GetLogin().GetRequest()
	switch {
	case begin != nil && r.Code == 0:
		if c.old != 0 {
			c.w.violated("there are transactions, and session %d fetches without supporting them", c.old)
		}
		if most := s.Quota(begin.GetGroup()).GetTransactionMs(); most > 0 && int64(begin.GetTimeoutMs()) > most {
			c.w.violated("%s may have a transaction open for %d ms, and the quota is %d ms", begin.GetId(), begin.GetTimeoutMs(), most)
		}
		c.began = true
	case begin != nil && c.old != 0:
		c.w.saw("transactions wait for an older agent")
	case login.GetAgent() == oldAgent && r.Login != nil:
		if c.old = r.Login.GetSession(); c.began {
			c.w.violated("session %d fetches without supporting transactions, and starts after the first one", c.old)
		}
	case login.GetAgent() == oldAgent:
		c.w.saw("older agent refused")
	case command.GetEndSession() != nil && command.GetEndSession().GetSession() == c.old:
		c.old = 0
	}
}

// placed records the batches of a segment that are new in the log.
func (c *txnChecks) placed(commit *txnCommit, answers []segment.Answer) {
	for i, x := range commit.batches {
		a, b := answers[commit.rows[i].Row], x.batch
		if a.Verdict != segment.Placed {
			continue
		}
		switch {
		case b.offset != topic.NoOffset:
			c.w.violated("I5: batch %d of transaction %d is placed twice, at %d and %d", b.number, b.in.number, b.offset, a.Offset)
		case b.in.told != toldNothing:
			c.w.violated("batch %d of transaction %d is placed, and the client was told that the transaction has ended", b.number, b.in.number)
		}
		b.offset, b.producer = a.Offset, x.bytes.ProducerID()
		p := txnIndex(b.partition)
		c.logs[p] = append(c.logs[p], b)
	}
}

// closed records the end of a transaction in a partition.
func (c *txnChecks) closed(p int, m *segment.Marker) {
	for _, b := range c.logs[p] {
		if b.producer != m.Producer || b.end != segment.NoMarker {
			continue
		}
		b.end = m.Kind
		for i := range b.records {
			if p == txnKeyed && m.Kind == segment.Committed {
				c.latest[b.key(i)] = max(c.latest[b.key(i)], b.offset+topic.Offset(i))
			}
		}
	}
}

// committed returns how many batches of a transaction are committed.
func (x *txn) committed() (n int) {
	for _, b := range x.batches {
		if b.end == segment.Committed {
			n++
		}
	}
	return n
}

// ended is called when a client learns the outcome of a transaction.
func (c *txnChecks) ended(o *txnOwner, x *txn, commit bool, code int16) {
	c.w.logf("%s is told of transaction %d: commit %t, code %d", o.id, x.number, commit, code)
	told := toldAborted
	switch {
	case code == 0 && commit:
		told = toldCommitted
		c.w.saw("transaction committed")
	case code == 0, code == kafka.InvalidTxnState:
		c.w.saw("transaction aborted")
	default:
		c.w.saw(fmt.Sprintf("end of a transaction: code %d", code))
		return // the client does not know
	}
	if x.told != toldNothing && x.told != told {
		c.w.violated("%s is told two ends of transaction %d", o.id, x.number)
	}
	x.told = told
	c.offsets.told(x, told)
	c.atomic(x)
}

// atomic checks that a transaction is committed completely or not at all, and that its client knows which.
func (c *txnChecks) atomic(x *txn) {
	n := x.committed()
	switch {
	case x.told == toldCommitted && n < len(x.batches):
		c.w.violated("%s was told that transaction %d is committed, and %d of its %d batches are", x.by, x.number, n, len(x.batches))
	case x.told == toldAborted && n > 0:
		c.w.violated("%s was told that transaction %d is aborted, and %d of its batches are committed", x.by, x.number, n)
	case n > 0 && !x.asked:
		c.w.violated("nobody has committed transaction %d of %s, and %d of its batches are", x.number, x.by, n)
	case n > 0 && n < len(x.batches):
		c.w.violated("%d of the %d batches of transaction %d of %s are committed", n, len(x.batches), x.number, x.by)
	}
}

// read is called with the records that a consumer gets between two offsets. They must belong to committed transactions. In the
// compacted topic, records superseded by a later one with the same key may be missing.
func (c *txnChecks) read(reader string, p int, from, to topic.Offset, got []txnRecord) {
	log := c.logs[p]
	for i := sort.Search(len(log), func(i int) bool { return log[i].offset+topic.Offset(log[i].records) > from }); i < len(log) && log[i].offset < to; i++ {
		b := log[i]
		for k := range b.records {
			at := b.offset + topic.Offset(k)
			there := len(got) > 0 && got[0].offset == at
			switch {
			case at < from || at >= to:
				continue
			case b.end == segment.NoMarker:
				c.w.violated("%s reads beyond %d of %s, where transaction %d of %s is open", reader, at, b.partition, b.in.number, b.in.by)
			case there && (got[0].value != b.value(k) || b.end != segment.Committed):
				c.w.violated("%s reads %s at %d of %s, where %s of transaction %d is, which was not committed", reader, got[0].value, at, b.partition, b.value(k), b.in.number)
			case !there && b.end == segment.Committed && (p != txnKeyed || c.latest[b.key(k)] <= at) && !c.t.losses.skipped(p, at):
				c.w.violated("%s misses %s at %d of %s, whose transaction is committed", reader, b.value(k), at, b.partition)
			}
			if there {
				got = got[1:]
			}
		}
	}
	if len(got) > 0 {
		c.w.violated("%s reads %s at %d of partition %d, where it is not", reader, got[0].value, got[0].offset, p)
	}
}

// end checks that everything has ended, and that all consumers have read everything.
func (c *txnChecks) end() {
	s := c.t.control.state
	for _, o := range c.t.owners {
		if !o.done {
			c.w.violated("liveness: %s makes no progress", o.id)
		}
	}
	s.EachOpenTransaction(func(x state.Transaction) bool {
		c.w.violated("liveness: a transaction of %s never ends", x.ID)
		return false
	})
	for _, r := range c.t.readers {
		for p := range txnPartitions {
			if _, end, _ := s.Ends(txnPartition(p)); r.next[p] != end {
				c.w.violated("liveness: %s is at %d of %s, which ends at %d", r.name, r.next[p], txnPartition(p), end)
			}
		}
	}
	for _, x := range c.t.all {
		c.atomic(x)
	}
	if problems := s.DamageWarnings(); c.t.losses != nil && len(problems) > 0 {
		c.w.violated("the status has a problem that the operator has dealt with: %s", problems[0])
	}
	c.t.control.restart()
}
