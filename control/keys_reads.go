package control

import "github.com/isthmusdata/isthmus/internal/topic"

// PlainObjects implements access.Lookups.
func (h accessHost) PlainObjects(share string) int64 { return h.s.PlainObjects(share) }

// WaitsForEncryption reports whether a topic has records that a group gets only after a worker has rewritten them.
func (s *State) WaitsForEncryption(group string, t topic.Topic, visited func(int)) bool {
	if !s.MayFetch(group, &t) || s.MayNamePlain(group, t.Share) || s.PlainObjects(t.Share) == 0 {
		return false
	}
	var entries entryReader
	for i := range t.Partitions {
		for e := range entries.from(s, topic.Partition{Topic: t.ID, Index: i}, 0, visited) {
			if s.index.isPlain(e) {
				return true
			}
		}
		visited(1)
	}
	return false
}
