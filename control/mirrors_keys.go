package control

import (
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// A filter judges deletes by the keys that its mirror has, so the agents that copy a mirror may read it. That is no grant: their clients
// get nothing by it, and it makes no group a reader.

// ReachOfCopier decides about the locations of a mirror's partition, for the role mirror.
func (s *State) ReachOfCopier(who access.Caller, p topic.Partition) Reach {
	_, m, t := s.assigned(who.Session, p.Topic[:])
	if m.GetSettings().GetFilter() == nil || !s.access.Copier(&who) || m.GetSettings().GetGroup() != who.Group {
		return Reach{Decision: access.Decision{Code: kafka.TopicAuthorizationFailed, Reason: "the agent copies no such filtered mirror"}}
	}
	share := t.topic.Share
	mayKnowNames := s.access.MayFetch(who.Group, &t.topic) && s.access.MayNamePlain(who.Group, share)
	plain := s.PlainObjects(share) > 0 && (mayKnowNames || s.fillsAlone(who.Group, share))
	return Reach{Decision: access.Decision{Allowed: true}, keys: true, plain: plain}
}

// fillsAlone reports whether a group copies all topics of a share. Its plain objects then have only what the group has written.
func (s *State) fillsAlone(group, share string) bool {
	for id, t := range s.topics.byID {
		if t.topic.Share == share && s.mirrors.readOnly(id).GetSettings().GetGroup() != group {
			return false
		}
	}
	return true
}

// boundsOf returns where a partition of a mirror has its records.
func (s *State) boundsOf(t *topicEntry, index int32) *mirrorpb.Bounds {
	p := s.index.partitions.At(t.slots[index])
	at := s.mirrors.position(t.topic.ID, index)
	hadRecords := at.FirstRecord != nil || s.rules < base.DeleteRules
	return &mirrorpb.Bounds{Start: p.logStart, End: p.end, Lost: hadRecords && at.GetFirstRecord() < p.logStart}
}

// HasLostKeys reports whether readers may have keys of a mirror that the mirror no longer has.
func (s *State) HasLostKeys(id topic.ID, index int32) bool {
	t := s.topics.byID[id]
	return t != nil && int(index) < len(t.slots) && s.boundsOf(t, index).GetLost()
}

// noteFirstRecord keeps the lowest offset at which a partition has had a record.
func (s *State) noteFirstRecord(at *mirrorpb.Position, offset int64) {
	if s.rules >= base.DeleteRules && (at.FirstRecord == nil || offset < at.GetFirstRecord()) {
		at.FirstRecord = &offset
	}
}

// guessFirstRecords is noteFirstRecord for the mirrors of earlier rules. Unless a partition has as many records as its filter has ever let
// pass, it may have had one at any offset.
func (s *State) guessFirstRecords() {
	for m, t := range s.eachMirror(s.mirrorIDs()) {
		for i, slot := range t.slots {
			p, counts := s.index.partitions.At(slot), s.mirrors.position(t.topic.ID, int32(i)).GetCounts()
			var records int64
			for _, e := range p.all(&s.index.blocks) {
				if e.base >= p.logStart {
					records += int64(e.records)
				}
			}
			hasAll := m.GetVersion() == 1 && counts != nil && counts.GetPassed() == records
			if p.end == 0 || (hasAll && records == 0) {
				continue
			}
			s.mirrors.move(t.topic.ID, int32(i), func(at *mirrorpb.Position) {
				if at.FirstRecord = new(int64); hasAll {
					*at.FirstRecord = p.logStart
				}
			})
		}
	}
}

func (s *State) mirrorIDs() (ids []topic.ID) {
	for _, m := range s.mirrors.byID.Values() {
		ids = append(ids, idOfMirror(m))
	}
	return ids
}

// Version 0.6 hashed a number as it was written. Readers join the hashes of a share, and keep them longer than any mirror. So a share that
// has hashed that way does so for good.

// shareKey tells a share from others with its name.
func (s *State) shareKey(name string) string {
	share, _ := s.access.Share(name)
	return fmt.Sprint(name, " ", share.ID())
}

// noteEarlierHashes notes the shares that may have hashed under earlier rules. Nothing says what a replaced filter did.
func (s *State) noteEarlierHashes() {
	var shares []string
	for _, m := range s.mirrors.byID.Values() {
		if len(m.GetSettings().GetFilter().GetHash()) > 0 || m.GetVersion() > 1 {
			shares = append(shares, s.shareKey(s.topicWithID(m.GetTopicId()).Share))
		}
	}
	s.mirrors.asWritten = base.Sorted(shares)
}

// hashesByValue reports whether equal numbers get equal hashes in a share.
func (s *State) hashesByValue(share string) bool {
	_, asWritten := slices.BinarySearch(s.mirrors.asWritten, s.shareKey(share))
	return s.rules >= base.DeleteRules && !asWritten
}

// hashesPart implements base.Part.
type hashesPart struct{ s *State }

func (hashesPart) Since() uint64 { return 20 }

func (p hashesPart) Snapshot() func(*base.Encoder) {
	shares := p.s.mirrors.asWritten
	return func(e *base.Encoder) {
		e.Uint(uint64(len(shares)))
		for _, share := range shares {
			e.String(share)
		}
	}
}

func (p hashesPart) Read(d *base.Decoder) {
	mt := &p.s.mirrors
	for range d.Count("shares with earlier hashes") {
		mt.asWritten = append(mt.asWritten, d.String("share"))
	}
	if !slices.IsSorted(mt.asWritten) {
		d.Fail("the shares with earlier hashes are not sorted")
	}
}

func (hashesPart) ForgetGroup(string) {}
