package control

import "github.com/isthmusdata/isthmus/internal/topic"

// Reads that only tests need.

// NearlyFull describes the limits of the cluster that are at least 80% used.
func (s *State) NearlyFull() (near []string) {
	for _, u := range s.clusterUses() {
		if !unused(u) && u.Near() {
			near = append(near, u.String())
		}
	}
	return near
}

// EachGroupRecord calls f for the records of __consumer_offsets, starting at the offset from, until f returns false.
func (s *State) EachGroupRecord(from topic.Offset, f func(GroupRecord) bool) {
	s.groups.records.Ascend(int64(from), func(at int64, key recordKey) bool { return f(s.groups.groupRecord(at, key)) })
}

// EachOffset calls f for every offset of a consumer group, sorted by topic id and partition, until f returns false.
func (s *State) EachOffset(group string, f func(topic.Partition, CommittedOffset) bool) {
	if g, ok := s.groups.byName.Get(group); ok {
		g.offsets.Scan(func(k string, o CommittedOffset) bool { return f(partitionOfKey(k), o) })
	}
}

// EachDeletedTopic calls f for every deleted topic that can be restored, until f returns false.
func (s *State) EachDeletedTopic(f func(DeletedTopic) bool) { s.DeletedTopics()(f) }

// EachTransaction calls f for every transactional id, sorted, until f returns false.
func (s *State) EachTransaction(f func(Transaction) bool) {
	s.transactions.byID.Scan(func(_ string, t *transactional) bool { return f(s.exportTransaction(t)) })
}
