package coordinator

import (
	"bytes"
	"encoding/binary"
	"maps"
	"slices"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// consumerProtocol is the protocol type of groups whose members subscribe to topics. Other
// types, such as that of Kafka Connect, have metadata of their own.
const consumerProtocol = "consumer"

// A group that exceeds these limits has an unknown subscription. They bound the time that a
// rebalance takes, and the size of the stored group.
const (
	maxSubscribed = 1 << 14 // topics
	maxNamesRead  = 1 << 18 // in the metadata of all members. Those with equal lists count once
)

// subscription returns the topics to which the members subscribe, or nil if that is unknown,
// such as before the first generation.
func (g *group) subscription() *controlpb.Subscription {
	if g.protocolType != consumerProtocol || len(g.members) == 0 {
		return nil
	}
	found := map[uint64]struct{}{}
	var list []byte // of the last member; most members have the same
	read := 0
	for _, m := range g.members {
		data := m.metadata(g.protocol)
		if len(data) < 2 { // the version
			return nil
		}
		if list != nil && bytes.HasPrefix(data[2:], list) {
			continue
		}
		n, size := topicNames(data[2:], maxNamesRead-read, func(name []byte) { found[topic.Hash(name)] = struct{}{} })
		if size == 0 || len(found) > maxSubscribed {
			return nil
		}
		read, list = read+n, data[2:][:size]
	}
	return &controlpb.Subscription{Topics: slices.Sorted(maps.Keys(found))}
}

// topicNames calls f for each topic in a list of Kafka's consumer protocol. It returns their
// number and the size of the list, or 0 if the list is damaged or has more than most names.
func topicNames(list []byte, most int, f func(name []byte)) (n, size int) {
	if len(list) < 4 {
		return 0, 0
	}
	n, size = int(int32(binary.BigEndian.Uint32(list))), 4
	if n < 0 || n > most {
		return 0, 0
	}
	for range n {
		if len(list) < size+2 {
			return 0, 0
		}
		length := int(int16(binary.BigEndian.Uint16(list[size:])))
		size += 2
		if length < 0 || len(list) < size+length {
			return 0, 0
		}
		f(list[size : size+length])
		size += length
	}
	return n, size
}

// CheckDelete checks whether offsets of a group may be deleted. While it has members, only
// consumer groups allow that, and only for topics without a subscription.
func (m *Machine) CheckDelete(name string) (subscribed func(topic string) bool, code int16) {
	if g := m.consumers[name]; g != nil {
		hashes := maps.Clone(g.hashes)
		return func(name string) bool { return hashes[topic.Hash(name)] > 0 }, kafka.None
	}
	g := m.groups[name]
	switch {
	case g == nil || len(g.members) == 0:
		return func(string) bool { return false }, kafka.None
	case g.protocolType != consumerProtocol:
		return nil, kafka.NonEmptyGroup
	}
	known := g.subscription()
	return func(name string) bool {
		_, found := slices.BinarySearch(known.GetTopics(), topic.Hash(name))
		return known == nil || found
	}, kafka.None
}
