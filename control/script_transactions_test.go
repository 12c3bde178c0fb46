package control

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// Commands for transactions:
//
//	process  ID [group=] [timeout=60000] [pid=@ID epoch=0] [replaces=EPOCH]   InitProducerId with a transactional id
//	enter    ID [epoch=] [begun] TOPIC/P … [offsets=(GROUP:TOPIC/P=N …)]
//	close    ID commit|abort [epoch=] [renew] [number=] [expired]
//	unstable GROUP TOPIC/P                                   whether an open transaction has an offset for it
//	open                                                     prints the open transactions
//	late                                                     aborts those whose timeout has passed; the leader's clock is that of time
//	idle     45s                                             advances the clock, and ticks when that is due
//	backup                                                   keeps a copy of the state
//	restore                                                  continues with the copy, as the next incarnation
//
// Producers are named by their transactional ids, as in pid=@ID/EPOCH/FIRST, and those of before the restore by lost.ID. enter and close
// take pid=@lost.ID too. epoch= defaults to the current one. A row of a
// commit has txn=epoch, txn=open for the number of the open transaction, or txn=NUMBER.
func (w *script) transactionSteps() map[string]func(*args) string {
	return map[string]func(*args) string{"process": w.process, "enter": w.enter, "close": w.close, "open": w.openTransactions, "late": w.late, "unstable": w.unstable, "idle": w.idle, "backup": w.backup, "restore": w.restore}
}

func (w *script) idle(a *args) string {
	d, err := time.ParseDuration(a.words[0])
	if err != nil {
		a.d.Fatalf(a.t, "%v", err)
	}
	out := ""
	for end := w.now + d.Milliseconds(); w.now < end; {
		w.now += 1000
		out += w.tick(&args{})
	}
	return out
}

func (w *script) backup(*args) string {
	w.saved = snapshotOf(w.t, w.s)
	return ""
}

func (w *script) restore(*args) string {
	w.lostProducers = map[string]int64{}
	w.s.EachTransaction(func(x Transaction) bool { w.lostProducers["lost."+x.ID] = x.Producer; return true })
	w.s = restored(w.t, w.saved, w.limits)
	w.s.BeginIncarnation(w.s.Meta().Incarnation+1, Origin{}, func() []byte { return []byte("restored") })
	resumeAll(w.s)
	w.limits = w.s.Limits()
	w.begun, w.log = snapshotOf(w.t, w.s), nil
	return ""
}

// caller returns the producer id of a request for a transactional id.
func (w *script) caller(a *args) int64 {
	return w.producerOf(strings.TrimPrefix(a.text("pid", "@"+a.words[0]), "@"))
}

// producerOf returns the producer id of a transactional id.
func (w *script) producerOf(id string) int64 {
	if lost, ok := w.lostProducers[id]; ok {
		return lost
	}
	if t, ok := w.s.transactions.byID.Get(id); ok {
		return t.producer
	}
	return -7
}

func (w *script) epochOf(id string) int64 {
	if t, ok := w.s.transactions.byID.Get(id); ok {
		return int64(t.epoch)
	}
	return 0
}

func (w *script) process(a *args) string {
	c := &controlpb.InitTransactionsCommand{Id: a.words[0], Group: a.text("group", ""), TimeoutMs: int32(a.num("timeout", 60_000)), ProducerId: -1, Epoch: -1}
	if id, ok := strings.CutPrefix(a.text("pid", ""), "@"); ok {
		c.ProducerId, c.Epoch = w.producerOf(id), int32(a.num("epoch", 0))
	}
	if a.text("replaces", "") != "" {
		c.Replaces = &controlpb.ProducerEpoch{ProducerId: w.producerOf(a.words[0]), Epoch: int32(a.num("replaces", 0))}
	}
	return w.ended(w.apply(&controlpb.Command{Op: &controlpb.Command_InitTransactions{InitTransactions: c}}))
}

// ended prints the answer to a command with a producer, and the events for readers.
func (w *script) ended(r Result) string {
	out := answerText(r)
	if r.Code == 0 {
		out = fmt.Sprintf("epoch %d\n", r.ProducerEpoch)
	}
	for _, e := range r.Events {
		out += fmt.Sprintf("%s end %d stable %d %s%s", w.name(e.Partition), e.HighWatermark, e.LastStable(), markerText(e.Locations[0]), w.abortedText(e.Aborted))
	}
	return out
}

func markerText(l segment.Location) string {
	return fmt.Sprintf("%s of epoch %d at %d\n", []string{"nothing", "abort", "commit"}[l.Marker.Kind], l.Marker.Epoch, l.Base)
}

func (w *script) abortedText(all []segment.AbortedTransaction) string {
	var b strings.Builder
	for _, x := range all {
		fmt.Fprintf(&b, "  aborted: %s [%d,%d]\n", w.producerName(x.Producer), x.First, x.Last)
	}
	return b.String()
}

func (w *script) producerName(producer int64) string {
	for name, lost := range w.lostProducers {
		if lost == producer {
			return name
		}
	}
	return w.s.transactions.byProducer[producer]
}

func (w *script) enter(a *args) string {
	id := a.words[0]
	c := &controlpb.JoinTransactionCommand{Id: id, ProducerId: w.caller(a), Epoch: int32(a.num("epoch", w.epochOf(id))), Begun: slices.Contains(a.words, "begun")}
	for _, word := range a.words[1:] {
		if strings.Contains(word, "/") {
			p := w.place(a, word)
			c.Partitions = append(c.Partitions, &controlpb.Partition{TopicId: p.Topic[:], Index: p.Index})
		}
	}
	for _, o := range a.list("offsets") {
		group, rest, _ := strings.Cut(o, ":")
		at, offset, _ := strings.Cut(rest, "@")
		p := w.place(a, at)
		c.Offsets = append(c.Offsets, &controlpb.GroupOffset{Group: group, TopicId: p.Topic[:], Partition: p.Index, Offset: a.number(offset)})
	}
	r := w.apply(&controlpb.Command{Op: &controlpb.Command_JoinTransaction{JoinTransaction: c}})
	if r.Code != 0 || len(r.Codes) == 0 {
		return answerText(r)
	}
	return fmt.Sprintln("codes", r.Codes)
}

func (w *script) close(a *args) string {
	id := a.words[0]
	c := &controlpb.EndTransactionCommand{
		Id: id, ProducerId: w.caller(a), Epoch: int32(a.num("epoch", w.epochOf(id))), Number: uint64(a.num("number", 0)),
		Commit: a.words[1] == "commit", Renew: slices.Contains(a.words, "renew"), Expired: slices.Contains(a.words, "expired"),
	}
	return w.ended(w.apply(&controlpb.Command{Op: &controlpb.Command_EndTransaction{EndTransaction: c}}))
}

func (w *script) late(*args) string {
	if w.timeouts == nil {
		w.timeouts = NewTransactionTimeouts()
	}
	out := ""
	for _, end := range w.timeouts.Late(w.s, w.now, func(int) {}) {
		out += end.GetId() + " aborted\n" + w.ended(w.apply(&controlpb.Command{Op: &controlpb.Command_EndTransaction{EndTransaction: end}}))
	}
	return out
}

func (w *script) unstable(a *args) string {
	return fmt.Sprintln(w.s.Unstable(a.words[0], w.place(a, a.words[1])))
}

func (w *script) openTransactions(*args) string {
	var b strings.Builder
	w.s.EachTransaction(func(t Transaction) bool {
		if t.State == TransactionOngoing {
			fmt.Fprintf(&b, "%s epoch %d open for %d ms, %d partitions\n", t.ID, t.Epoch, w.now-t.Began, len(t.Partitions))
		}
		return true
	})
	return b.String()
}
