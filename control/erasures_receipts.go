package control

import (
	"cmp"
	"fmt"
	"slices"
	"sync"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/finding"
	"github.com/isthmusdata/isthmus/internal/objstore/place"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// erasureStep is how long a step of an erasure may take beyond its fixed waits before it is overdue, in milliseconds.
const erasureStep = 3 * 60 * base.Minute

// Receipts gives the receipts of the erasures that a person sees.
type Receipts struct {
	// LateKept says that the standby's bucket keeps late records, or may. Only the report of the copying process tells that.
	LateKept bool

	s         *State
	rights    access.Rights
	now       int64
	hasWorker func() map[string]bool
}

// Receipts returns a reader of receipts. Use it only while the state is locked.
func (s *State) Receipts(rights access.Rights, now int64) *Receipts {
	return &Receipts{s: s, rights: rights, now: now, hasWorker: sync.OnceValue(s.sharesWithWorkers)}
}

func (x *Receipts) sees(e *controlpb.Erasure) bool {
	return e != nil && !slices.ContainsFunc(e.GetRequest().GetTopics(), func(t *controlpb.ErasedTopic) bool { return !x.rights.SeesShare(t.GetShare()) })
}

// List returns up to limit receipts without offsets and copies, newest first. Unless before is 0, they have lower numbers.
func (x *Receipts) List(before uint64, limit int) (all []*controlpb.Receipt, more bool) {
	for _, e := range slices.Backward(x.s.erasures.byNumber.Values()) {
		if (before != 0 && e.GetNumber() >= before) || !x.sees(e) {
			continue
		}
		if len(all) == limit {
			return all, true
		}
		r := x.receipt(e)
		r.Copies = nil
		for i, t := range e.GetRequest().GetTopics() {
			r.Erasure.Request.Topics[i] = &controlpb.ErasedTopic{TopicId: t.GetTopicId(), Name: t.GetName(), Share: t.GetShare()}
		}
		all = append(all, r)
	}
	return all, false
}

// Of returns the whole receipt of an erasure, or nil. It shares the offsets with the state.
func (x *Receipts) Of(number uint64) *controlpb.Receipt {
	e := x.s.erasures.erasure(number)
	if !x.sees(e) {
		return nil
	}
	r := x.receipt(e)
	r.Beyond = x.beyond(e)
	return r
}

// Overdue describes the erasures that are overdue.
func (x *Receipts) Overdue() []finding.Finding {
	var few finding.Few
	for _, e := range x.s.erasures.byNumber.Values() {
		if (e.GetEnded() != 0 && !x.s.awaitsStandby(e)) || !x.sees(e) {
			continue
		}
		if why, number := x.receipt(e).GetOverdue(), fmt.Sprint(e.GetNumber()); why != "" {
			few.Add(finding.ErasureOverdue.Problem("erasure %s is overdue: %s", number, why).Of(finding.Erasure, number).Run("", "erase describe %s", number))
		}
	}
	return few.All("erasures are overdue", "isthmus erase list")
}

func (x *Receipts) receipt(e *controlpb.Erasure) *controlpb.Receipt {
	q := e.GetRequest()
	r := &controlpb.Receipt{State: controlpb.ErasureState_ERASURE_STATE_DONE, Records: e.GetRecords(), Erasure: &controlpb.Erasure{
		Number: e.GetNumber(), Identity: e.GetIdentity(), Created: e.GetCreated(), Ended: e.GetEnded(), OffsetsForgotten: e.GetOffsetsForgotten(), Records: e.GetRecords(),
		Request: &controlpb.StartErasureRequest{
			Incarnation: q.GetIncarnation(), Fields: q.GetFields(), Values: q.GetValues(), Now: q.GetNow(), Topics: slices.Clone(q.GetTopics()),
		},
	}}
	incomplete := e.GetLateRecords() || slices.ContainsFunc(q.GetTopics(), func(t *controlpb.ErasedTopic) bool {
		return slices.ContainsFunc(t.GetPartitions(), func(p *controlpb.ErasedPartition) bool { return len(p.GetUnjudged()) > 0 })
	})
	copies := slices.SortedStableFunc(x.s.erasures.copiesOf(e.GetNumber()), func(a, b *controlpb.ErasedCopy) int {
		return cmp.Or(cmp.Compare(a.GetRoot(), b.GetRoot()), cmp.Compare(len(a.GetSourceId()), len(b.GetSourceId())), cmp.Compare(a.GetTopic(), b.GetTopic()))
	})
	for _, c := range copies {
		incomplete = incomplete || len(c.GetLeft()) > 0 || c.GetAbandoned()
		shown, overdue := x.copyReceipt(e, c)
		r.Copies, r.Overdue = append(r.Copies, shown), cmp.Or(r.GetOverdue(), overdue)
	}
	if e.GetEnded() == 0 {
		r.State = controlpb.ErasureState_ERASURE_STATE_RUNNING
	} else if x.s.awaitsStandby(e) {
		x.waitForStandby(r)
	} else if incomplete {
		r.State = controlpb.ErasureState_ERASURE_STATE_INCOMPLETE
	}
	return r
}

// waitForStandby changes the receipt of an erasure that has ended only in the active bucket.
func (x *Receipts) waitForStandby(r *controlpb.Receipt) {
	what := "isthmus standby run to delete the old objects in " + place.Name(x.s.Pair().GetStandby().GetBucket())
	r.State = controlpb.ErasureState_ERASURE_STATE_RUNNING
	if p := x.s.Pair(); p.GetFailover() != nil && p.GetErasedUntil() <= p.GetSince() { // a later time shows that all was settled
		if what += ", which it does only when no late records are left there (isthmus recover)"; x.LateKept {
			r.State = controlpb.ErasureState_ERASURE_STATE_INCOMPLETE // waiting doesn't help: a person must decide
		}
	}
	if x.now > r.GetErasure().GetEnded()+erasureStep {
		r.Overdue = "it waits for " + what
	}
	r.Erasure.Ended = 0
	for _, c := range r.GetCopies() {
		if c.WaitsFor, c.Copy.Deleted = what, 0; c.GetCopy().GetTable() != nil {
			c.TableWaitsFor, c.Copy.Table.Deleted = what, 0
		}
	}
}

// copyReceipt describes a copy, and says why it is overdue, if it is.
func (x *Receipts) copyReceipt(e *controlpb.Erasure, c *controlpb.ErasedCopy) (r *controlpb.CopyReceipt, overdue string) {
	r = &controlpb.CopyReceipt{Copy: proto.CloneOf(c)}
	r.Copy.Next, r.Copy.NextTombstone, r.Copy.Due = nil, nil, 0
	name, share := "topic "+c.GetTopic(), "share "+c.GetShare()
	if c.GetDue() == 0 {
		return r, ""
	}
	var by, tableBy int64
	r.WaitsFor, by = x.s.copyWaitsFor(e, c)
	r.TableWaitsFor, tableBy = x.s.tableWaitsFor(e, c)
	switch {
	case !x.hasWorker()[c.GetShare()]:
		r.WaitsFor = fmt.Sprintf("a worker in %s: start an agent with --roles jobs in the bucket's account", share)
		by = e.GetCreated() + garbageNoWorker
	case r.GetTableWaitsFor() != "" && x.now > tableBy:
		overdue = fmt.Sprintf("the table of %s waits for %s", name, r.GetTableWaitsFor())
	}
	if r.GetWaitsFor() != "" && x.now > by {
		overdue = fmt.Sprintf("%s waits for %s", name, r.GetWaitsFor())
	}
	return r, overdue
}

// copyWaitsFor says what must happen next in a topic, and by when that is expected.
func (s *State) copyWaitsFor(e *controlpb.Erasure, c *controlpb.ErasedCopy) (what string, by int64) {
	id, delay := topic.ID(c.GetTopicId()), s.limits.DeletionDelay.Milliseconds()
	deleted, isDeleted := s.deleted.byID.Get(deletedKey(id))
	switch {
	case c.GetDeleted() != 0:
		return "", 0
	case s.clock.Frozen:
		return "an operator to confirm the clock (isthmus status)", 0
	case c.GetSwept() != 0:
		return "a worker to delete the old objects, after the deletion delay", c.GetSwept() + delay + erasureStep
	case c.GetRewritten() != 0:
		return "a worker to sweep the share for objects that nothing refers to", c.GetAsked() + delay + 2*erasureStep
	case c.GetAsked() != 0:
		return "a worker to move other records out of the old objects, which it can't do for damaged records and deleted topics", c.GetAsked() + erasureStep
	case isDeleted:
		return "the deleted topic to be restored or purged", deleted.timer(s.limits.UndeleteWindow).At + erasureStep
	case c.GetCleared() != 0:
		return "the deletion delay, and the end of the merges that were under way", c.GetCleared() + delay + erasureStep
	case c.GetPurged():
		return "the purge of the topic", base.Never
	}
	return s.indexWaitsFor(e, c, s.topics.byID[id])
}

// indexWaitsFor is copyWaitsFor while the index of a topic may have named records.
func (s *State) indexWaitsFor(e *controlpb.Erasure, c *controlpb.ErasedCopy, t *topicEntry) (what string, by int64) {
	if t == nil { // it has been purged since the state last looked
		return "the purge of the topic", base.Never
	}
	since := max(e.GetCreated(), s.mirrors.of(t.topic.ID).GetCreated(), s.mirrors.of(t.topic.ID).GetCopiedAgain())
	if c.GetRemoved() != 0 {
		since = c.GetRemoved() + t.topic.Config.DeleteRetentionMs
	}
	if c.GetRemoved() != 0 && len(c.GetNextTombstone()) == 0 {
		return fmt.Sprintf("readers to see the tombstones, until %s (delete.retention.ms)", base.FormatTime(since)), since + erasureStep
	}
	uncopied := false
	for i := range c.GetNext() {
		if s.lacksDeletes(e, c, int32(i)) {
			return "the mirror to copy the deletes. It stops if that takes longer than delete.retention.ms", base.Never
		}
		x := s.erasures.cursorOf(e, c, int32(i), c.GetRemoved() != 0)
		offset, some := x.Next(*x.next)
		if some && offset < s.endOf(t, x.index) {
			return "a worker to rewrite the records" + s.olderWorkers(since), since + erasureStep
		}
		uncopied = uncopied || some
	}
	switch {
	case !uncopied:
		return "the control plane to note its progress", base.Never
	case c.GetSourceId() == nil:
		return "the mirror to copy its source again", since + erasureStep
	}
	return "the mirror to copy past the records, or its source's old objects to be deleted", base.Never // if that takes long, the source is overdue
}

// olderWorkers names a likely cause once records have waited long for a worker.
func (s *State) olderWorkers(since int64) string {
	if s.clock.StateTime < since+urgentErasure {
		return ""
	}
	return ", which needs version 0.7 or later"
}

// beyond names what the cluster can't erase.
func (x *Receipts) beyond(e *controlpb.Erasure) []string {
	s := x.s
	all := []string{
		"what readers have copied, also into a cluster that mirrors this one: isthmus access TOPIC lists today's readers",
		"the bucket's old versions, soft-deleted objects, unfinished uploads and replicas",
	}
	if former := s.FormerStandby(); former != "" {
		all = append(all, "what a removed standby has left in "+former)
	}
	if e.GetLateRecords() {
		all = append(all, "the late records that isthmus recover has appended since, also to TOPIC-late: erase again")
	}
	if s.limits.Meta.Incarnation > 1 {
		all = append(all, "objects from before the cluster's restore that its index doesn't know, because sweeps spare them")
	}
	for _, t := range e.GetRequest().GetTopics() {
		if name, some := s.lateTopicBeyond(e, t); some {
			all = append(all, fmt.Sprintf("topic %s, which has the late records of %s: erase there too", name, t.GetName()))
		}
		if m := s.mirrors.of(topic.ID(t.GetTopicId())); fromKafka(m) {
			all = append(all, fmt.Sprintf("the source of mirror %s at Kafka, and other mirrors of that source", t.GetName()))
		}
		for _, gone := range s.erasures.purgedMirrors(t.GetTopicId()) {
			if !s.HasShare(gone.GetShare()) {
				all = append(all, fmt.Sprintf("what the purged mirror %s has left in the removed share %s", gone.GetTopic(), gone.GetShare()))
			}
		}
	}
	return all
}
