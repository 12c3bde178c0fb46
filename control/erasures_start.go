package control

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/offsets"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// ErasePrefix begins the text of the audit event about an erasure in a topic.
const ErasePrefix = "erase records of topic "

const (
	// maxErasedFields limits the text of the fields that an erasure lists, in bytes.
	maxErasedFields = 4096
	// offsetsKept is how long an erasure that has ended keeps its offsets, in milliseconds.
	offsetsKept = 30 * 24 * 60 * base.Minute
)

func validOffsets(t *controlpb.ErasedTopic) bool {
	return len(t.GetTopicId()) == idBytes && !slices.ContainsFunc(t.GetPartitions(), func(p *controlpb.ErasedPartition) bool {
		sets := []offsets.Set{p.GetOffsets(), p.GetTombstones(), p.GetUnjudged(), p.GetSuperseded()}
		return slices.ContainsFunc(sets, func(s offsets.Set) bool { return !s.Valid() || s.End() > p.GetEnd() })
	})
}

// StartedErasure returns the number of the erasure that a request has started already, or 0.
func (s *State) StartedErasure(q *controlpb.StartErasureRequest) (number uint64) {
	s.erasures.byNumber.Scan(func(_ uint64, e *controlpb.Erasure) bool {
		if bytes.Equal(e.GetRequest().GetToken(), q.GetToken()) {
			number = e.GetNumber()
		}
		return number == 0
	})
	return number
}

// CheckErasure returns why an erasure can't start.
func (s *State) CheckErasure(q *controlpb.StartErasureRequest) base.Status {
	switch {
	case s.rules < base.EraseOffsetsRules:
		return base.Refuse(kafka.UnsupportedVersion, "erasing records %s", base.NeedsUpgrade)
	case len(q.GetToken()) != 16 || len(q.GetTopics()) == 0 || len(strings.Join(q.GetFields(), ", ")) > maxErasedFields:
		return base.Refuse(kafka.InvalidRequest, "an erasure needs a token, a topic, and fields of at most %d bytes", maxErasedFields)
	case q.GetIncarnation() != s.limits.Meta.Incarnation:
		return base.Refuse(kafka.InvalidRequest, "the cluster was restored during the search, so its offsets may mean other records: search again")
	}
	seen := map[string]bool{}
	for _, x := range q.GetTopics() {
		if why := s.checkErasedTopic(x); why.Code != 0 {
			return why
		}
		if seen[string(x.GetTopicId())] {
			return base.Refuse(kafka.InvalidRequest, "an erasure names a topic twice")
		}
		seen[string(x.GetTopicId())] = true
	}
	return s.roomForErasure(s.roomNeeded(q))
}

func (s *State) checkErasedTopic(x *controlpb.ErasedTopic) base.Status {
	t, code := s.topics.lookup(x.GetTopicId())
	if code != 0 {
		return base.Refuse(kafka.UnknownTopicOrPartition, "a topic was deleted during the search: search again")
	}
	name := t.topic.Name
	if source := s.sourceOf(s.mirrors.readOnly(t.topic.ID)); source != nil {
		return base.Refuse(kafka.PolicyViolation, "topic %s is a mirror: erase the records in its source, and it follows", name)
	}
	long := slices.ContainsFunc(x.GetSearched(), func(c *controlpb.SearchedCopy) bool { return len(c.GetTopicId()) != idBytes })
	if long || !validOffsets(x) || len(x.GetPartitions()) > len(t.slots) {
		return base.Refuse(kafka.InvalidRequest, "the partitions or offsets to erase in topic %s are invalid", name)
	}
	for i, p := range x.GetPartitions() {
		if end := s.index.partitions.At(t.slots[i]).shownEnd(); p.GetEnd() > end {
			return base.Refuse(kafka.OffsetOutOfRange, "partition %d of topic %s ends at offset %d", i, name, end)
		}
	}
	return base.Status{}
}

// roomNeeded returns the room that an erasure would take in each share.
func (s *State) roomNeeded(q *controlpb.StartErasureRequest) base.Counts {
	needed := base.Counts{}
	for _, x := range q.GetTopics() {
		t := s.topicWithID(x.GetTopicId())
		needed.Add(t.Share, roomOfRequest(x)+roomOfProgress(x)*len(s.family(string(x.GetTopicId()), nil).Members))
	}
	return needed
}

// heldRoom returns the room of each share's erasures that run, and the sum of that.
func (s *State) heldRoom() (held base.Counts, all int) {
	held = base.Counts{}
	for _, e := range base.Each(&s.erasures.byNumber, 0) {
		if e.GetEnded() != 0 {
			continue
		}
		topics := e.GetRequest().GetTopics()
		for _, t := range topics {
			held.Add(t.GetShare(), roomOfRequest(t))
		}
		for c := range s.erasures.copiesOf(e.GetNumber()) {
			held.Add(topics[c.GetRoot()].GetShare(), roomOfProgress(topics[c.GetRoot()]))
		}
	}
	for _, room := range held {
		all += room
	}
	return held, all
}

const fewerErasures = "wait until some are done (isthmus erase list), or erase fewer records at once"

func (s *State) roomForErasure(needed base.Counts) base.Status {
	held, all := s.heldRoom()
	for _, share := range needed.Names() {
		if all += needed[share]; held[share]+needed[share] > MaxErasedOfShare {
			return base.Refuse(kafka.PolicyViolation, "the erasures of share %s would hold %d offsets, and the limit is %d: %s",
				share, held[share]+needed[share], MaxErasedOfShare, fewerErasures)
		}
	}
	if all > MaxErased {
		return base.Refuse(kafka.PolicyViolation, "the cluster's erasures would hold more than %d offsets: %s", MaxErased, fewerErasures)
	}
	return base.Status{}
}

// stillNeeded reports whether an erasure runs, or may have to run again: a mirror that copies again gets back what Kafka still has.
func (s *State) stillNeeded(e *controlpb.Erasure) bool {
	return e.GetEnded() == 0 || slices.ContainsFunc(e.GetRequest().GetTopics(), func(t *controlpb.ErasedTopic) bool {
		id := topic.ID(t.GetTopicId())
		if s.mirrors.of(id).GetState() != following {
			return false
		}
		for i, p := range t.GetPartitions() {
			if endOfNamed(p) > s.mirrors.position(id, int32(i)).GetSourceStart() {
				return true
			}
		}
		return false
	})
}

// makeRoomForErasure forgets the offsets of the oldest erasures that have ended, and then their receipts, until a new one fits. Those of
// other shares lose something only if the cluster's room is used up.
func (s *State) makeRoomForErasure(needed base.Counts) {
	eb, all := &s.erasures, 0
	for _, room := range needed {
		all += room
	}
	inTheWay := func(t *controlpb.ErasedTopic) bool {
		return needed[t.GetShare()] > 0 && eb.used[t.GetShare()]+needed[t.GetShare()] > MaxErasedOfShare
	}
	unlessNeeded := func(drop func(*controlpb.Erasure)) func(*controlpb.Erasure) {
		return func(e *controlpb.Erasure) {
			if !s.stillNeeded(e) {
				drop(e)
			}
		}
	}
	removeIfDone := func(e *controlpb.Erasure) {
		if !s.awaitsStandby(e) { // that needs no offsets, but only the receipt says so
			eb.remove(e)
		}
	}
	for _, anyShare := range []bool{false, true} {
		for _, drop := range []func(*controlpb.Erasure){unlessNeeded(eb.forgetOffsets), unlessNeeded(removeIfDone), s.dropNeeded} {
			for _, e := range eb.byNumber.Values() {
				crowded := slices.ContainsFunc(e.GetRequest().GetTopics(), inTheWay) || (anyShare && eb.usedByAll+all > MaxErased)
				if crowded && e.GetEnded() != 0 {
					drop(e)
				}
			}
		}
	}
}

// dropNeeded drops an erasure whose records Kafka may still have. A compacted topic's log start never moves, so such erasures would
// otherwise use up the room for good. Their mirrors can then no longer copy those offsets again.
func (s *State) dropNeeded(e *controlpb.Erasure) {
	for _, t := range e.GetRequest().GetTopics() {
		id := topic.ID(t.GetTopicId())
		for i, p := range t.GetPartitions() {
			if end := endOfNamed(p); s.mirrors.of(id).GetState() == following && end > 0 {
				s.mirrors.move(id, int32(i), func(at *mirrorpb.Position) { at.ErasedBefore = max(at.GetErasedBefore(), end) })
			}
		}
	}
	s.erasures.remove(e)
}

func endOfNamed(p *controlpb.ErasedPartition) int64 {
	return max(offsets.Set(p.GetOffsets()).End(), offsets.Set(p.GetTombstones()).End())
}

// bringsErasedBack reports whether copying a mirror again could bring back records that no erasure would remove a second time.
func (s *State) bringsErasedBack(t *topicEntry) bool {
	return slices.ContainsFunc(t.slots, func(slot uint32) bool {
		p := s.index.partitions.At(slot)
		return s.restartAt(p) < s.mirrors.position(p.topic, p.index).GetErasedBefore()
	})
}

func (eb *erasureBook) forgetOffsets(e *controlpb.Erasure) {
	if e.GetOffsetsForgotten() && e.GetForget() == 0 { // one that has ended a second time has a timer again
		return
	}
	e = proto.CloneOf(e)
	e.OffsetsForgotten, e.Forget = true, 0
	for _, t := range e.GetRequest().GetTopics() {
		for _, p := range t.GetPartitions() {
			p.Offsets, p.Tombstones, p.Superseded = nil, nil, nil
		}
	}
	eb.put(e)
}

// expireErasure forgets the offsets of an erasure that has ended long ago, or looks again later.
func (s *State) expireErasure(d base.Timer) (work int) {
	e := s.erasures.erasure(d.Number)
	if s.stillNeeded(e) {
		s.erasures.setEnd(e, e.GetEnded(), s.clock.StateTime+offsetsKept)
	} else {
		s.erasures.forgetOffsets(e)
	}
	return 1
}

// setEnd stores an erasure with another end, and another time at which to forget its offsets. It shares the offsets, which may be many.
func (eb *erasureBook) setEnd(e *controlpb.Erasure, ended, forget int64) {
	eb.put(&controlpb.Erasure{
		Number: e.GetNumber(), Request: e.GetRequest(), Identity: e.GetIdentity(), Created: e.GetCreated(), Records: e.GetRecords(), Ended: ended, Forget: forget,
		LateRecords: e.GetLateRecords(), OffsetsForgotten: e.GetOffsetsForgotten(),
	})
}

// startErasure applies an ErasureCommand.
func (s *State) startErasure(q *controlpb.StartErasureRequest, by *controlpb.Author, r *Result) {
	if r.Number = s.StartedErasure(q); r.Number != 0 {
		return
	}
	if r.setStatus(s.CheckErasure(q)); r.Code != 0 {
		return
	}
	s.makeRoomForErasure(s.roomNeeded(q))
	s.erasures.last++
	e := &controlpb.Erasure{Number: s.erasures.last, Request: proto.CloneOf(q), Identity: by.GetIdentity(), Created: s.clock.StateTime}
	for _, x := range e.GetRequest().GetTopics() {
		t := s.topicWithID(x.GetTopicId())
		x.Name, x.Share = t.Name, t.Share
		event := access.TopicEvent(by, t, describeErasure(e, x))
		event.Records = namedRecords(x)
		e.Records += event.GetRecords()
		s.access.Record(event)
	}
	s.erasures.put(e)
	for i, x := range e.GetRequest().GetTopics() {
		c := &controlpb.ErasedCopy{TopicId: x.GetTopicId(), Topic: x.GetName(), Share: x.GetShare(), Root: int32(i)}
		s.addCopy(e, c)
	}
	r.Number = e.GetNumber()
}

func namedRecords(t *controlpb.ErasedTopic) (n int64) {
	for _, p := range t.GetPartitions() {
		n += offsets.Set(p.GetOffsets()).Count() + offsets.Set(p.GetTombstones()).Count()
	}
	return n
}

// describeErasure describes an erasure for the audit. Its text is part of the replicated state and must not change.
func describeErasure(e *controlpb.Erasure, t *controlpb.ErasedTopic) string {
	text := fmt.Sprintf(ErasePrefix+"%s: erasure %d, %d offsets", t.GetName(), e.GetNumber(), namedRecords(t))
	if q := e.GetRequest(); len(q.GetFields()) > 0 {
		text += fmt.Sprintf(", found by %d values of %s", q.GetValues(), strings.Join(q.GetFields(), ", "))
	}
	return text
}

// ShareOfTopic returns the share of the topic with an id, or "" if there is none.
func (s *State) ShareOfTopic(id []byte) string {
	if t, _ := s.topics.lookup(id); t != nil {
		return t.topic.Share
	}
	return ""
}
