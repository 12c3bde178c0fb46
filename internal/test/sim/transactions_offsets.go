package sim

import (
	"slices"
	"time"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// source is the topic whose offsets are committed in transactions. It has no records, so it can come and go.
var source = shareTopic{shareTopics[0].share, "source", topic.ID{0xA: 21}}

// txnOffsets compares the offsets of consumer groups with the log that Apache Kafka would keep of them. There, the effective offset is
// the last one whose transaction is neither open nor aborted, and a deletion removes everything before it.
type txnOffsets struct {
	t    *transactions
	w    *World
	logs map[string][]*sentOffset // by group, in the order in which they were sent
	ends map[int64]offsetEnd      // of transactions, by offset
}

// offsetEnd is the outcome of an offset in a transaction.
type offsetEnd int

const (
	offsetOpen offsetEnd = iota // or aborted
	offsetCommitted
	offsetDeleted
)

type sentOffset struct {
	offset int64
	by     string // transactional id; empty: a plain commit
	number uint64 // of the transaction
	state  state.TransactionState
}

// applied checks a command that may send, commit or delete offsets.
func (k *txnOffsets) applied(s *state.State, c *controlpb.Command, r *state.Result) {
	for i, o := range c.GetCommitOffsets().GetOffsets() {
		if r.Codes[i] == 0 {
			k.send(o, &sentOffset{state: state.TransactionCommitted})
		}
	}
	if join := c.GetJoinTransaction(); r.Code == 0 {
		x, _ := s.Transaction(join.GetId())
		for i, o := range join.GetOffsets() {
			if r.Codes[i] == 0 {
				k.send(o, &sentOffset{by: x.ID, number: x.Number, state: state.TransactionOngoing})
			}
		}
	}
	if r.Code == 0 {
		k.forget(c.GetDeleteOffsets().GetGroup())
		k.forget(c.GetDeleteGroup().GetGroup())
	}
	for _, o := range k.t.owners {
		k.end(s, o.id)
		k.check(s, o.id)
	}
}

func (k *txnOffsets) send(o *controlpb.GroupOffset, x *sentOffset) {
	x.offset = o.GetOffset()
	if x.by == "" && k.open(o.GetGroup()) {
		k.w.saw("offset moved while a transaction is open")
	}
	k.logs[o.GetGroup()] = append(k.logs[o.GetGroup()], x)
}

// open reports whether an open transaction has an offset of a group.
func (k *txnOffsets) open(group string) bool {
	return slices.ContainsFunc(k.logs[group], func(x *sentOffset) bool { return x.state == state.TransactionOngoing })
}

// forget records a deletion.
func (k *txnOffsets) forget(group string) {
	if k.open(group) {
		k.w.saw("offset of an open transaction deleted")
	}
	for _, x := range k.logs[group] {
		if x.state == state.TransactionOngoing {
			k.ends[x.offset] = offsetDeleted
		}
	}
	delete(k.logs, group)
}

// end records how the transactions of a group have ended. Each group has its own transactional id.
func (k *txnOffsets) end(s *state.State, id string) {
	now, _ := s.Transaction(id)
	for _, x := range k.logs[id] {
		if x.state != state.TransactionOngoing || (now.Number == x.number && now.State == state.TransactionOngoing) {
			continue
		}
		if x.state = state.TransactionAborted; now.Number == x.number && now.State == state.TransactionCommitted {
			x.state, k.ends[x.offset] = state.TransactionCommitted, offsetCommitted
			if _, there := s.TopicByID(source.id); !there {
				k.w.saw("offset committed in a deleted topic")
			}
			if !k.t.all[x.offset].asked {
				k.w.violated("transaction %d of %s has committed an offset, and nobody has committed it", x.offset, id)
			}
		}
	}
}

// check compares a group's offset with its log.
func (k *txnOffsets) check(s *state.State, group string) {
	at := topic.Partition{Topic: source.id}
	if _, there := s.TopicByID(source.id); !there {
		return
	}
	if open, told := k.open(group), s.Unstable(group, at); told != open {
		k.w.violated("an open transaction has an offset of group %s: %t. Its consumers are told %t", group, open, told)
	}
	want := int64(topic.NoOffset)
	for _, x := range k.logs[group] {
		if x.state == state.TransactionCommitted {
			want = x.offset
		}
	}
	got, known := s.Offset(group, at)
	if !known {
		got.Offset = topic.NoOffset
	}
	if int64(got.Offset) != want {
		k.w.violated("group %s is at offset %d, and the last one that counts is %d", group, got.Offset, want)
	}
}

// told compares the outcome of a transaction that its client saw with the outcome of its offset.
func (k *txnOffsets) told(x *txn, end txnOutcome) {
	switch at := k.ends[int64(x.number)]; {
	case end == toldCommitted && x.held && at == offsetOpen:
		k.w.violated("transaction %d of %s is committed, and its offset isn't", x.number, x.by)
	case end == toldAborted && at == offsetCommitted:
		k.w.violated("transaction %d of %s is aborted, and has committed an offset", x.number, x.by)
	}
}

// toolOffset is the first offset that the operator's tool commits. Lower ones are numbers of transactions.
const toolOffset = 1 << 40

// runOperator simulates an operator who resets and deletes consumer groups, and the topic that they read, while transactions are open.
func (t *transactions) runOperator(n int64) {
	w := t.w
	w.after(w.between(50*time.Millisecond, time.Second), "operator", func() {
		group := t.owners[w.rng.IntN(len(t.owners))].id
		_, there := t.control.state.TopicByID(source.id)
		c := &controlpb.Command{}
		switch k := w.rng.IntN(10); {
		case !there && !w.quiet && k < 3:
			c.Op = &controlpb.Command_DeleteGroup{DeleteGroup: &controlpb.DeleteGroupCommand{Group: group}}
		case !there && !w.quiet && k < 6: // it stays deleted for a while
		case !there:
			c.Op = &controlpb.Command_RestoreTopic{RestoreTopic: &controlpb.RestoreTopicCommand{Id: source.id[:]}}
		case w.quiet:
			return
		case k < 5:
			o := &controlpb.GroupOffset{Group: group, TopicId: source.id[:], Offset: toolOffset + n}
			c.Op = &controlpb.Command_CommitOffsets{CommitOffsets: &controlpb.CommitOffsetsCommand{Offsets: []*controlpb.GroupOffset{o}}}
		case k < 6:
			c.Op = &controlpb.Command_DeleteOffsets{DeleteOffsets: &controlpb.DeleteOffsetsCommand{Group: group, Partitions: []*controlpb.Partition{{TopicId: source.id[:]}}}}
		case k < 7:
			c.Op = &controlpb.Command_DeleteGroup{DeleteGroup: &controlpb.DeleteGroupCommand{Group: group}}
		default:
			c.Op = &controlpb.Command_DeleteTopic{DeleteTopic: &controlpb.DeleteTopicCommand{Id: source.id[:]}}
		}
		if c.Op != nil {
			t.control.propose(c, func(state.Result) {})
		}
		t.runOperator(n + 1)
	})
}
