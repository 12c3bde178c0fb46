package sim

import (
	"fmt"
	"slices"
	"time"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/coordinator"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// owners runs mixedGroup and checks I14:
//
//   - the log never has two owners of a partition
//   - no two members read a partition at the same time, unless the log has removed one of them
//   - the log says that a member of the consumer protocol owns a partition before that member reads it
//   - a member that commits with an older epoch still owns the partition
type owners struct {
	w     *World
	peers []*peer

	// What the log has.
	epochs   map[string]int32 // or generations, by member id
	owned    map[topic.Partition]string
	consumer bool // the group uses the consumer protocol

	before []int32 // the peers' epochs at the failover in the quiet period
}

func newOwners(w *World) *owners {
	k := &owners{w: w}
	for i := range 3 {
		k.peers = append(k.peers, newPeer(w, i))
	}
	return k
}

func (k *owners) run() {
	for _, c := range k.peers {
		k.w.after(k.w.between(0, 3*time.Second), c.name+" starts", c.start)
	}
	k.nextFault()
}

func (k *owners) nextFault() {
	k.w.after(k.w.between(time.Second, 8*time.Second), "trouble of a peer", func() {
		if k.w.quiet {
			return
		}
		switch c := k.peers[k.w.rng.IntN(len(k.peers))]; {
		case c.phase == away:
		case k.w.chance(0.7):
			c.stop(k.w.chance(0.7))
		case k.w.chance(0.5):
			c.freeze(k.w.between(time.Second, 15*time.Second))
		default:
			c.connect()
		}
		k.nextFault()
	})
}

// topics returns those that peers read, sorted by id.
func (k *owners) topics() (all []coordinator.Topic) {
	for _, name := range peerTopics() {
		if t, ok := k.w.control.latestState().TopicByName(name); ok {
			all = append(all, coordinator.Topic{ID: t.ID, Name: t.Name, Partitions: t.Partitions})
		}
	}
	slices.SortFunc(all, coordinator.CompareTopics)
	return all
}

// applied is called for every command, in log order. It reports whether the command was about mixedGroup.
func (k *owners) applied(s *state.State, c *controlpb.Command) bool {
	offsets := c.GetCommitOffsets().GetOffsets()
	switch {
	case c.GetSyncGroup().GetGroup() == mixedGroup:
		if k.consumer && len(k.epochs) > 0 {
			k.w.saw("group became classic")
		}
		k.consumer, k.epochs = false, map[string]int32{}
		for _, m := range c.GetSyncGroup().GetMembers() {
			k.epochs[m.GetId()] = c.GetSyncGroup().GetGeneration()
		}
	case c.GetConsumerGroup() != nil:
		if !k.consumer && len(k.epochs) > 0 {
			k.w.saw("group took the consumer protocol")
		}
		k.stored(s.ConsumerGroup(mixedGroup))
	case len(offsets) > 0 && offsets[0].GetGroup() == mixedGroup:
		k.committed(offsets[0])
	default:
		return false
	}
	return true
}

func (k *owners) stored(g *controlpb.ConsumerGroupCommand) {
	k.consumer, k.epochs, k.owned = true, map[string]int32{}, map[topic.Partition]string{}
	for _, m := range g.GetMembers() {
		k.epochs[m.GetId()] = m.GetEpoch()
		for _, t := range slices.Concat(m.GetAssigned(), m.GetRevoking()) {
			for _, index := range t.GetPartitions() {
				p := topic.Partition{Topic: topic.ID(t.GetTopicId()), Index: index}
				if other, taken := k.owned[p]; taken {
					k.w.violated("I14: the log says that %s and %s own %s", other, m.GetId(), p)
				}
				k.owned[p] = m.GetId()
			}
		}
	}
}

func (k *owners) committed(o *controlpb.GroupOffset) {
	m, err := parseMark(o.GetMetadata())
	p := topic.Partition{Topic: topic.ID(o.GetTopicId()), Index: o.GetPartition()}
	if epoch, member := k.epochs[m.member]; err != nil || (k.consumer && (!member || epoch > m.generation) && k.owned[p] != m.member) {
		k.w.violated("I14: commit %s of %s appears while %q owns it", o.GetMetadata(), p, k.owned[p])
	}
}

// counts reports whether the log takes a peer for a member. The generation fences a classic one.
func (k *owners) counts(c *peer) bool {
	epoch, member := k.epochs[c.id]
	return member && (!c.classic || epoch == c.generation)
}

// uses checks a peer that has begun to read other partitions.
func (k *owners) uses(c *peer) {
	if !k.counts(c) {
		return
	}
	for _, p := range c.uses {
		if k.consumer && k.owned[p] != c.id {
			k.w.violated("I14: %s reads %s, and the log says that %q owns it", c, p, k.owned[p])
		}
		for _, other := range k.peers {
			if other != c && k.counts(other) && slices.Contains(other.uses, p) {
				k.w.violated("I14: %s and %s both read %s", c, other, p)
			}
		}
	}
}

// stable reports whether all peers have the same epoch, and each partition has one reader.
func (k *owners) stable() bool {
	read, all := 0, 0
	for _, c := range k.peers {
		if c.phase != consuming || c.generation != k.peers[0].generation || !k.counts(c) || !slices.Equal(c.uses, c.target) {
			return false
		}
		read += len(c.uses)
	}
	for _, t := range k.topics() {
		all += int(t.Partitions)
	}
	return read == all
}

func (k *owners) generations() (all []int32) {
	for _, c := range k.peers {
		all = append(all, c.generation)
	}
	return all
}

func (k *owners) describe() (text string) {
	for _, c := range k.peers {
		text += fmt.Sprintf(" %s (classic: %t) is in phase %d of epoch %d and reads %v;", c, c.classic, c.phase, c.generation, c.uses)
	}
	return text
}
