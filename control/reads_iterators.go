package control

import (
	"cmp"
	"iter"

	"github.com/tidwall/btree"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// The iterators below allow the state to change between two values. So a long list can be read in parts, while commands are applied.
// What is added or removed meanwhile may be missing.

// eachPart is how many entries each reads at once. Those may be out of date when the last of them is used.
const eachPart = 128

// each yields the entries of an ordered map from a key on.
func each[K cmp.Ordered, V any](m *btree.Map[K, V], next K) iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		var keys []K
		var values []V
		for more := true; more; {
			keys, values, more = keys[:0], values[:0], false
			m.Ascend(next, func(k K, v V) bool {
				if more = len(keys) == eachPart; more {
					next = k
					return false
				}
				keys, values = append(keys, k), append(values, v)
				return true
			})
			for i := range keys {
				if !yield(keys[i], values[i]) {
					return
				}
			}
		}
	}
}

// entryReader reads the index entries of a partition. It calls visited between two parts, so an entry and its segment are there while it
// is used.
type entryReader struct {
	part [eachPart]extent
	p    *partition // that has the entry
}

// from yields the entries from an offset or the log start on.
func (r *entryReader) from(s *State, at topic.Partition, next int64, visited func(int)) iter.Seq[*extent] {
	return func(yield func(*extent) bool) {
		for {
			p, _ := s.partition(at)
			if p == nil || p.entries == 0 {
				return
			}
			if next = max(next, p.logStart, p.first(&s.blocks).base); next >= p.end {
				return
			}
			n := 0
			r.p = p
			for _, e := range p.from(&s.blocks, p.find(&s.blocks, next)) {
				r.part[n] = *e
				if n++; n == len(r.part) {
					break
				}
			}
			next = r.part[n-1].end()
			for i := range r.part[:n] {
				if !yield(&r.part[i]) {
					return
				}
			}
			visited(n)
		}
	}
}

// Topics yields all topics, sorted by name, with the internal one.
func (s *State) Topics() iter.Seq[topic.Topic] {
	return func(yield func(topic.Topic) bool) {
		internal := offsetsTopic()
		for name, t := range each(&s.topics, "") {
			if name > internal.Name && internal.Name != "" {
				if !yield(internal) {
					return
				}
				internal.Name = ""
			}
			if !yield(t.topic) {
				return
			}
		}
		if internal.Name != "" {
			yield(internal)
		}
	}
}

// Groups yields the stored consumer groups, sorted by name.
func (s *State) Groups() iter.Seq[Group] {
	return func(yield func(Group) bool) {
		for _, g := range each(&s.groups, "") {
			if !yield(g.export()) {
				return
			}
		}
	}
}

// Offsets yields the offsets of a consumer group, sorted by topic id and partition.
func (s *State) Offsets(group string) iter.Seq2[topic.Partition, CommittedOffset] {
	return func(yield func(topic.Partition, CommittedOffset) bool) {
		g, ok := s.groups.Get(group)
		if !ok {
			return
		}
		for key, o := range each(&g.offsets, "") {
			if !yield(partitionOfKey(key), o) {
				return
			}
		}
	}
}

// GroupRecords yields the records of __consumer_offsets with at least offset from.
func (s *State) GroupRecords(from topic.Offset) iter.Seq[GroupRecord] {
	return func(yield func(GroupRecord) bool) {
		for at, key := range each(&s.records, int64(from)) {
			if _, there := s.records.Get(at); there && !yield(s.groupRecord(at, key)) {
				return
			}
		}
	}
}

// Transactions yields all transactional ids, sorted, without the partitions of their transactions.
func (s *State) Transactions() iter.Seq[Transaction] {
	return func(yield func(Transaction) bool) {
		for _, t := range each(&s.transactionals, "") {
			if !yield(t.export()) {
				return
			}
		}
	}
}

// DeletedTopics yields the deleted topics that can be restored.
func (s *State) DeletedTopics() iter.Seq[DeletedTopic] {
	return func(yield func(DeletedTopic) bool) {
		for _, d := range each(&s.deleted, "") {
			if !yield(DeletedTopic{Topic: d.entry.topic, Bytes: s.sizeOf(d.entry).Bytes, Deleted: d.at, Until: s.deletedTimer(d).at}) {
				return
			}
		}
	}
}

// Bindings yields all bindings, sorted by name. They are immutable.
func (s *State) Bindings() iter.Seq[*controlpb.Binding] {
	return func(yield func(*controlpb.Binding) bool) {
		for _, b := range each(&s.bindings, "") {
			if !yield(b.pb) {
				return
			}
		}
	}
}

// ActiveSessions yields the sessions that have not ended, oldest first.
func (s *State) ActiveSessions() iter.Seq[Session] {
	return func(yield func(Session) bool) {
		for id := range each(&s.index.active, 0) {
			if x, ok := s.sessions.Get(id); ok && !x.ended && !yield(s.exportSession(x)) {
				return
			}
		}
	}
}
