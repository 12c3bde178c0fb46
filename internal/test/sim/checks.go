package sim

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/produce"
)

// checks is an omniscient observer. It records what was placed where, and what clients were told about it.
type checks struct {
	w       *World
	placed  int
	log     map[topic.Partition][]placed
	copies  map[string]topic.Offset // copies placed, by name
	batches map[batchID]topic.Offset
	errored map[string]int16 // copies answered with an error
	acked   map[batchID]topic.Offset
	highest map[lane]int             // position, in send order, of the last batch placed
	former  map[batchID]topic.Offset // offsets of batches in a topic that was deleted and recreated
	expired map[batchID]bool         // abandoned by their client: they may be placed, but never out of order
	order   map[lane][]int
	replies map[sequence]segment.Reply // the first reply that decided each sequence
	oracle  *oracle
	access  *accessChecks
	kept    int                 // sessions that the state remembers
	ended   map[uint64]bool     // sessions that were ended
	shares  map[topic.ID]string // of topics
	last    map[sequence]uint64 // by session and share: the last sequence committed
	heard   map[sequence]uint64 // by session and share: the sequence up to which responses are acknowledged
}

// sequence identifies a commit.
type sequence struct {
	session uint64
	share   string
	number  uint64
}

// lane is the unit of ordering: a client's batches in one partition.
type lane struct {
	client    int
	partition int32
}

type placed struct {
	copy    string
	batch   batchID
	base    topic.Offset
	records int
	bytes   record.Batch
	erased  bool // removed by compaction
}

func newChecks(w *World) *checks {
	return &checks{
		w: w, log: map[topic.Partition][]placed{}, copies: map[string]topic.Offset{}, batches: map[batchID]topic.Offset{},
		errored: map[string]int16{}, acked: map[batchID]topic.Offset{}, highest: map[lane]int{}, expired: map[batchID]bool{}, former: map[batchID]topic.Offset{}, order: map[lane][]int{}, replies: map[sequence]segment.Reply{}, heard: map[sequence]uint64{}, last: map[sequence]uint64{}, ended: map[uint64]bool{}, shares: map[topic.ID]string{}, oracle: newOracle(w), access: newAccessChecks(w),
	}
}

// applied checks one command that the control plane applied, and its events.
func (k *checks) applied(s *state.State, c *controlpb.Command, r state.Result) {
	if t := c.GetCreateTopic(); len(t.GetId()) == len(topic.ID{}) {
		k.shares[topic.ID(t.GetId())] = t.GetShare()
		if isRecreated(topic.ID(t.GetId())) && r.Code == 0 {
			k.topicRecreated()
		}
	}
	if e := c.GetEndSession(); e != nil {
		k.ended[e.GetSession()] = true
	}
	k.frozen(s, c, r)
	k.w.garbage.applied(s, c, r)
	k.access.applied(s, c, r)
	first := true
	if q := c.GetCommit(); q != nil {
		first = k.replied(s, q, r.Reply)
	}
	if x, _ := s.Session(c.GetCommit().GetSession()); first {
		k.oracle.applied(x.Group, c, r.Reply)
	}
	k.w.readPath.learned(c, r)
	for _, e := range r.Events {
		for _, l := range e.Locations {
			k.location(l)
		}
		if end := k.logEnd(e.Partition); len(e.Locations) > 0 && e.HighWatermark != end {
			k.w.violated("I1: %s ends at %d, the event says %d", e.Partition, end, e.HighWatermark)
		}
	}
}

// frozen checks that nothing expires while the clock is not trusted.
func (k *checks) frozen(s *state.State, c *controlpb.Command, r state.Result) {
	if s.Frozen() {
		k.w.saw("frozen")
	}
	if r.Login != nil {
		k.kept++
	}
	if c.GetTick() == nil {
		return // only ticks remove sessions
	}
	kept := 0
	s.EachSession(func(state.Session) bool { kept++; return true })
	if s.Frozen() && kept < k.kept {
		k.w.violated("I4: the clock is not trusted, and of %d sessions %d are left", k.kept, kept)
	}
	k.kept = kept
}

// replied checks that once a sequence is decided, every response either repeats the first one or reports that it is gone. It returns
// whether this response is the first.
func (k *checks) replied(s *state.State, q *controlpb.CommitRequest, r segment.Reply) (first bool) {
	in := sequence{session: r.Session, share: r.Share}
	k.heard[in] = max(k.heard[in], q.GetAcked())
	if q.GetSequence() == q.GetAfter() && len(q.GetManifest()) == 0 {
		return false // only an acknowledgement
	}
	k.w.saw(fmt.Sprintf("outcome %d", r.Outcome))
	at := sequence{r.Session, r.Share, r.Sequence}
	before, decided := k.replies[at]
	switch {
	case !decided:
		k.decided(s, q, r)
	case r.Outcome == segment.Gone:
		if _, kept := s.Session(r.Session); kept && r.Sequence > k.heard[in] {
			k.w.violated("I2: commit %d of session %d and share %s is gone, but was not acknowledged", r.Sequence, r.Session, r.Share)
		}
	case r.Outcome != before.Outcome || !slices.Equal(r.Answers, before.Answers):
		k.w.violated("I2: commit %d of session %d and share %s is answered %v, and was answered %v", r.Sequence, r.Session, r.Share, r, before)
	}
	return !decided
}

// decided checks the response to a sequence that was not decided before.
func (k *checks) decided(s *state.State, q *controlpb.CommitRequest, r segment.Reply) {
	at := sequence{r.Session, r.Share, r.Sequence}
	in := sequence{session: r.Session, share: r.Share}
	x, kept := s.Session(r.Session)
	switch r.Outcome {
	case segment.Answered:
		k.follows(q, k.last[in])
		if !slices.Contains(x.Roles, controlpb.RoleProduce) {
			k.w.violated("I6: session %d has the roles %v, but its commit %d is accepted", r.Session, x.Roles, r.Sequence)
		}
		if k.ended[r.Session] {
			k.w.violated("I8: session %d has ended, but its commit %d is accepted", r.Session, r.Sequence)
		}
		k.last[in] = r.Sequence
		k.replies[at] = r
		k.access.commit(s, q, r)
	case segment.SessionEnded:
		k.replies[at] = r
	case segment.Gone:
		if kept && !dishonest(x.Group) {
			k.w.violated("I8: commit %d of session %d and share %s is gone, but it was skipped", r.Sequence, r.Session, r.Share)
		}
	}
}

// follows checks that a commit names the sequence that it follows, and every sequence that it skips.
func (k *checks) follows(q *controlpb.CommitRequest, last uint64) {
	want := []uint64{}
	for n := last + 1; n < q.GetSequence(); n++ {
		want = append(want, n)
	}
	if q.GetAfter() != last || q.GetSequence() <= last || !slices.Equal(q.GetAbandoned(), want) {
		k.w.violated("I8: commit %d of session %d and share %s is accepted after %d, but names after %d, abandoned %v",
			q.GetSequence(), q.GetSession(), q.GetShare(), last, q.GetAfter(), q.GetAbandoned())
	}
}

// logEnd returns the offset at which the next placement in a partition must start.
func (k *checks) logEnd(p topic.Partition) topic.Offset {
	if p.Topic == compactedID {
		return topic.Offset(len(k.w.compacted.log))
	}
	if log := k.log[p]; len(log) > 0 {
		last := log[len(log)-1]
		return last.base + topic.Offset(last.records)
	}
	return 0
}

// location checks one placement against the object that it names.
func (k *checks) location(l segment.Location) {
	if want := k.logEnd(l.Partition); l.Base != want {
		k.w.violated("I1: a placement of %s begins at %d, the last one ended at %d", l.Partition, l.Base, want)
		return
	}
	object, there := k.w.bucket.objects[segment.Key(clusterName, l.Object)]
	if !there {
		k.w.violated("I3: %s is placed, but its object is not stored", l.Object.ID)
		return
	}
	if int(l.Position)+int(l.Length) > len(object) {
		k.w.violated("I3: %s is placed up to byte %d, and its object has %d", l.Object.ID, l.Position+l.Length, len(object))
		return
	}
	if l.Encryption != k.w.secrets.of[l.Object.Nonce].Encryption() {
		k.w.violated("I20: %s is placed with another secret than it was stored with", l.Object.ID)
		return
	}
	if l.Partition.Topic == compactedID {
		k.w.compacted.placed(k.w.bytesAt(object, &l))
		return
	}
	base := l.Base
	for rest := k.w.bytesAt(object, &l); len(rest) > 0; {
		b, more, err := record.Split(rest)
		if err == nil {
			err = record.Verify(b)
		}
		if err != nil {
			k.w.violated("I3: bytes of %s at offset %d: %v", l.Object.ID, base, err)
			return
		}
		k.batch(l, b, base)
		base += topic.Offset(b.NumRecords())
		rest = more
	}
	if base != l.End() {
		k.w.violated("I1: %s holds records up to %d, placed up to %d", l.Object.ID, base, l.End())
	}
}

// batch checks one placed batch against all earlier ones.
func (k *checks) batch(l segment.Location, b record.Batch, base topic.Offset) {
	name, id, err := nameOf(b)
	if err != nil {
		k.w.violated("offset %d: %v", base, err)
		return
	}
	k.placed++
	if share, known := k.shares[l.Partition.Topic]; known && share != l.Object.Share {
		k.w.violated("I6: %s is placed in a topic of share %s but stored in share %s", name, share, l.Object.Share)
	}
	k.w.logf("placed %s at %s/%d (%s)", name, l.Object.ID, l.Partition.Index, fmt.Sprint(base))
	if code, said := k.errored[name]; said {
		k.w.violated("I11: %s is placed after it was answered with %d", name, code)
	}
	if at, twice := k.copies[name]; twice {
		k.w.violated("I2: %s is placed at %d, and was placed at %d", name, base, at)
	}
	k.copies[name] = base
	k.log[l.Partition] = append(k.log[l.Partition], placed{copy: name, batch: id, base: base, records: int(b.NumRecords()), bytes: b})
	if b.ProducerID() >= 0 && id.client != k.w.byzantine.index && id.client != k.w.tenant.index {
		k.inOrder(lane{id.client, partitionOf(l.Partition)}, id, base)
	}
	k.batches[id] = base
}

// inOrder checks that an idempotent producer's batches are placed once and in order.
func (k *checks) inOrder(at lane, id batchID, base topic.Offset) {
	if old, twice := k.batches[id]; twice {
		k.w.violated("I5 duplicate: batch %d of client %d is placed at %d, and was placed at %d", id.number, id.client, base, old)
		return
	}
	sent := k.order[at]
	i := slices.Index(sent, id.number)
	if i < k.highest[at] {
		k.w.violated("I5 order: batch %d of client %d is placed after batch %d", id.number, id.client, sent[k.highest[at]])
	}
	k.highest[at] = i
	for i--; i >= 0; i-- {
		before := batchID{id.client, sent[i]}
		if k.wasPlaced(before) {
			break
		}
		if !k.expired[before] {
			k.w.violated("I5 gap: batch %d of client %d is placed, batch %d before it is not", id.number, id.client, sent[i])
		}
	}
}

// topicRecreated records that the topic was recreated and is empty again.
func (k *checks) topicRecreated() {
	for id, base := range k.batches {
		if id.number/1000 == recreatedPartition {
			k.former[id] = base
			delete(k.batches, id)
		}
	}
	for at := range k.highest {
		if at.partition == recreatedPartition {
			delete(k.highest, at)
		}
	}
}

// wasPlaced reports whether a batch is placed, or was placed in a topic that has been deleted.
func (k *checks) wasPlaced(id batchID) bool {
	_, now := k.batches[id]
	_, before := k.former[id]
	return now || before
}

// sent records the order in which a client first sent the batches of a partition.
func (k *checks) sent(c *batchCopy) {
	at := lane{c.batch.client, c.partition}
	if !slices.Contains(k.order[at], c.batch.number) {
		k.order[at] = append(k.order[at], c.batch.number)
	}
}

// answered checks an agent's response for a copy.
func (k *checks) answered(c *batchCopy, a produce.Answer) {
	k.w.saw(fmt.Sprintf("code %d", a.Code))
	if a.Code == 0 || a.Code == kafka.DuplicateSequenceNumber {
		k.acknowledged(c, a)
		return
	}
	if at, there := k.copies[c.String()]; there {
		k.w.violated("I11: %s is answered with %d, but is placed at %d", c, a.Code, at)
	}
	k.errored[c.String()] = a.Code
}

func (k *checks) acknowledged(c *batchCopy, a produce.Answer) {
	base, there := k.batches[c.batch]
	if former, before := k.former[c.batch]; before && (!there || a.Offset == former) {
		base, there = former, true
	}
	if c.producer < 0 {
		base, there = k.copies[c.String()] // a batch without a producer id may be placed several times
	}
	switch {
	case !there:
		k.w.violated("I3: %s is acknowledged, but not placed", c)
	case a.Code == 0 && a.Offset != base:
		k.w.violated("I3: %s is acknowledged at %d, but placed at %d", c, a.Offset, base)
	}
	k.acked[c.batch] = base
}

// end reads everything back and checks that all acknowledged batches are there.
func (k *checks) end() {
	found := map[batchID]int{}
	for _, p := range slices.SortedFunc(maps.Keys(k.log), topic.Partition.Compare) {
		k.readBack(p, found)
	}
	for id := range k.acked {
		if found[id] == 0 {
			k.w.violated("I3: batch %d of client %d was acknowledged, but cannot be read", id.number, id.client)
		}
	}
	k.w.control.end()
}

// readBack reads a whole partition by following the index's plans.
func (k *checks) readBack(p topic.Partition, found map[batchID]int) {
	logged := k.log[p]
	start, _, there := k.w.control.latestState().Ends(p)
	for len(logged) > 0 && (!there || logged[0].base+topic.Offset(logged[0].records) <= start) {
		found[logged[0].batch]++ // it was deleted, by retention or with its topic
		logged = logged[1:]
	}
	for at, end := start, k.logEnd(p); there && at < end; {
		plan := k.w.control.latestState().Plan(p, at, 1<<20)
		if plan.Code != 0 || plan.HighWatermark != end || len(plan.Locations) == 0 {
			k.w.violated("I9: plan of %s at %d of %d: code %d, high watermark %d, %d locations", p, at, end, plan.Code, plan.HighWatermark, len(plan.Locations))
			return
		}
		for _, l := range plan.Locations {
			if l.Base > at {
				k.w.violated("I9: plan of %s skips from %d to %d", p, at, l.Base)
				return
			}
			at = l.End()
			for ; l.Length == 0 && len(logged) > 0 && logged[0].base < at; logged = logged[1:] {
				if found[logged[0].batch]++; !logged[0].erased {
					k.w.violated("I8: %s has no records at %d, where compaction has removed none", p, logged[0].base)
					return
				}
			}
			object, base := k.w.bucket.objects[segment.Key(clusterName, l.Object)], l.Base
			for rest := k.w.bytesAt(object, &l); len(rest) > 0; {
				b, more, err := record.Split(rest)
				if err != nil {
					k.w.violated("I9: bytes of %s: %v", l.Object.ID, err)
					return
				}
				rest = more
				if l.Stamped {
					base = topic.Offset(b.BaseOffset())
				}
				for ; len(logged) > 0 && logged[0].erased && logged[0].base < base; logged = logged[1:] {
					found[logged[0].batch]++
				}
				if base += topic.Offset(b.LastOffsetDelta()) + 1; base <= start {
					continue // its records are deleted
				}
				name, id, err := nameOf(b)
				if err != nil || len(logged) == 0 || logged[0].copy != name || logged[0].erased {
					k.w.violated("I9: %s reads %q where the log has something else (%v)", p, name, err)
					return
				}
				logged = logged[1:]
				found[id]++
			}
			for ; len(logged) > 0 && logged[0].erased && logged[0].base < at; logged = logged[1:] {
				found[logged[0].batch]++
			}
		}
	}
}

// nameOf reads the name that a copy's records carry.
func nameOf(b record.Batch) (string, batchID, error) {
	body := string(b[record.HeaderSize:])
	i := strings.IndexByte(body, 'c')
	if i < 0 {
		return "", batchID{}, fmt.Errorf("a batch without a name")
	}
	var id batchID
	var try int
	end := i
	for _, part := range []struct {
		begin  string
		number *int
	}{{"c", &id.client}, {"/b", &id.number}, {"/t", &try}} {
		if !strings.HasPrefix(body[end:], part.begin) {
			return "", batchID{}, fmt.Errorf("a batch without a name: %q", body[i:end])
		}
		end += len(part.begin)
		for ; end < len(body) && body[end] >= '0' && body[end] <= '9'; end++ {
			*part.number = 10**part.number + int(body[end]-'0')
		}
	}
	return body[i:end], id, nil
}
