package control

import (
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// expiresSoon is the retention up to which plain records that nobody waits for are left to expire.
const expiresSoon = 7 * 24 * time.Hour

// plainEntries finds the index entries of an encrypted share that a worker should move out of plain objects. That is worth it only if a
// group may read less than the whole share.
func (v *survey) plainEntries(s *State, visited func(int)) {
	if !s.Encrypted(v.share) || s.PlainObjects(v.share) == 0 {
		return
	}
	readers := s.PartReaders(v.share)
	if len(readers) == 0 {
		return
	}
	waiting := base.Those(readers, func(group string) bool { return !s.MayNamePlain(group, v.share) })
	for _, t := range base.Each(&s.topics.byName, "") {
		if visited(1); t.topic.Share != v.share {
			continue
		}
		awaited := slices.ContainsFunc(waiting, func(group string) bool { return s.MayFetch(group, &t.topic) })
		retention, _ := s.retentionOf(&t.topic)
		for i := range t.slots {
			at := topic.Partition{Topic: t.topic.ID, Index: int32(i)}
			if visited(1); v.busy[at] {
				continue
			}
			for e := range v.entries.from(s, at, 0, visited) {
				switch {
				case !s.index.isPlain(e) || v.erased[e.segment] || s.index.isQuarantined(v.entries.p, e) || s.index.isMissing(e):
				case awaited:
					v.awaited = append(v.awaited, moved(at, e))
				case retention < 0 || e.committed+retention > v.now+expiresSoon.Milliseconds():
					v.bystanders = append(v.bystanders, moved(at, e))
				}
			}
		}
	}
}

// isPlain reports whether an index entry has bytes that are not encrypted.
func (ix *recordIndex) isPlain(e *extent) bool {
	return e.segment != cow.None && ix.segments.at(e.segment).secret.IsZero()
}
