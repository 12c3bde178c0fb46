package coordinator

import (
	"slices"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/topic"
)

// newestClassicVersion is the newest version of the subscriptions and assignments of classic consumers.
const newestClassicVersion = 3

// maxPartitionBytesRead bounds the time for reading the partitions of all members of a classic group.
const maxPartitionBytesRead = 16 << 20

// classicMetadata is what a classic member says in its subscription.
type classicMetadata struct {
	version int16
	names   []string // sorted and distinct; never nil
	rack    string
	owned   []kmsg.ConsumerMemberAssignmentTopic
}

// metadataReader reads the subscriptions and assignments of the members of one group. It refuses to read more than fixed limits.
type metadataReader struct {
	lists map[string][]string // by their encoding; most members have the same
	last  []byte              // the latest of them
	names int                 // read so far
	bytes int                 // of partitions
}

func newMetadataReader() *metadataReader { return &metadataReader{lists: map[string][]string{}} }

func (r *metadataReader) read(data []byte) (m classicMetadata, ok bool) {
	if len(data) < 2 {
		return m, false
	}
	list, ok := r.list(data[2:])
	rest := data[2+len(list):]
	if r.bytes += len(rest); !ok || r.bytes > maxPartitionBytesRead {
		return m, false
	}
	var x kmsg.ConsumerMemberMetadata
	noTopics := make([]byte, 4)
	if x.ReadFrom(slices.Concat(data[:2], noTopics, rest)) != nil || x.Version < 0 {
		return m, false
	}
	m = classicMetadata{version: x.Version, names: r.lists[string(list)]}
	if x.Rack != nil && utf8.ValidString(*x.Rack) {
		m.rack = *x.Rack
	}
	for _, t := range x.OwnedPartitions {
		m.owned = append(m.owned, kmsg.ConsumerMemberAssignmentTopic(t))
	}
	return m, true
}

// list reads the list of topics at the start of data, and returns its encoding.
func (r *metadataReader) list(data []byte) (list []byte, ok bool) {
	if len(r.last) > 0 && len(data) >= len(r.last) && slices.Equal(data[:len(r.last)], r.last) {
		return r.last, true
	}
	names := []string{}
	n, size := topicNames(data, maxNamesRead-r.names, func(name []byte) {
		if utf8.Valid(name) { // no topic has another name
			names = append(names, string(name))
		}
	})
	if size == 0 {
		return nil, false
	}
	slices.Sort(names)
	r.names, r.last = r.names+n, data[:size]
	r.lists[string(r.last)] = slices.Compact(names)
	return r.last, true
}

// assignment reads what the leader of a classic group has assigned to a member.
func (r *metadataReader) assignment(data []byte) (a kmsg.ConsumerMemberAssignment, ok bool) {
	r.bytes += len(data)
	ok = len(data) == 0 || (r.bytes <= maxPartitionBytesRead && a.ReadFrom(data) == nil)
	return a, ok
}

// partitionsByName returns those of the named partitions that exist, sorted. It never returns nil.
func partitionsByName(topics []kmsg.ConsumerMemberAssignmentTopic, find func(name string) Topic) []topic.Partition {
	all := []topic.Partition{}
	for _, named := range topics {
		t := find(named.Topic)
		for _, index := range named.Partitions {
			if index >= 0 && index < t.Partitions {
				all = append(all, topic.Partition{Topic: t.ID, Index: index})
			}
		}
	}
	slices.SortFunc(all, topic.Partition.Compare)
	return slices.Compact(all)
}
