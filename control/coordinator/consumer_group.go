package coordinator

import (
	"cmp"
	"maps"
	"slices"

	"github.com/isthmusdata/isthmus/control/internal/assignor"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/text/limittext"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// States that only groups of the consumer protocol have.
const (
	Assigning   State = "Assigning"   // the target assignment is older than the group's members or topics
	Reconciling State = "Reconciling" // some members have not reached it
)

// consumerGroup is a group of the consumer protocol. Its epoch rises with every change of its members or their topics. A target
// assignment follows, and then each member moves to its target on its own.
type consumerGroup struct {
	name       string
	m          *Machine
	owner      *owner
	agentGroup string // as in group
	idleSince  int64
	skip       int32 // as in group, for the time when it is classic again

	epoch           int32
	assignmentEpoch int32 // the epoch for which the targets were computed
	assignAfter     int64 // no assignment before this time
	intervalMs      int32 // between two assignments

	members     map[string]*consumer
	static      map[string]*consumer          // by instance id
	owners      map[topic.Partition]*consumer // of assigned and revoking partitions
	votes       map[string]int                // members by the assignor that they ask for
	classic     int                           // members that use the classic protocol
	supportedBy map[string]int                // those, by protocol
	storedBytes int                           // an upper bound for its members and subscriptions in the log, without partitions

	subscriptionTable
	journal
}

// consumer is a member of a consumerGroup.
type consumer struct {
	group *consumerGroup
	id    string
	profile
	protocols      []string // of a member that uses the classic protocol
	classicVersion int16    // of its subscription
	subscription   *subscription
	revision       uint64 // of the subscription, when the member last moved toward its target

	epoch, previousEpoch int32
	target               []topic.Partition // sorted, as are the next two
	assigned             []held
	revoking             []held // it must give them up before its epoch rises
	waiting              bool   // other members still own a part of its target

	session  timer
	deadline timer // for giving up partitions; for a classic member, for its next JoinGroup or SyncGroup
	bytes    int   // without partitions

	rewriteAfter int64 // its profile and subscription can't change before this time
}

// profile is what a member says about itself.
type profile struct {
	instance, rack         string
	clientID, clientHost   string
	assignor               string
	sessionMs, rebalanceMs int32
}

// held is a partition that a member owns.
type held struct {
	topic.Partition
	since int32 // the member's epoch when it got the partition
}

// Estimates of memory, in the machine and in the state together.
const (
	consumerBytes = 1024
	targetBytes   = 32  // for each partition of the group's topics
	ownedBytes    = 112 // for each one that a member owns
)

// maxStoredBytes keeps a whole group below the size of a log entry.
const maxStoredBytes = 20 << 20

func newConsumerGroup(name string, m *Machine, o *owner, epoch int32) *consumerGroup {
	epoch = max(epoch, 1) // a member with epoch 0 would join again
	return &consumerGroup{
		name: name, m: m, owner: o, epoch: epoch, assignmentEpoch: epoch,
		members: map[string]*consumer{}, static: map[string]*consumer{}, owners: map[topic.Partition]*consumer{},
		votes: map[string]int{}, supportedBy: map[string]int{},
		subscriptionTable: newSubscriptionTable(), journal: newJournal(),
	}
}

func (m *Machine) addConsumerGroup(g *consumerGroup) {
	m.consumers[g.name], m.owners[g.owner.name] = g, g.owner
	g.owner.groups++
}

// deleteConsumerGroup removes a group without members. Its last changes go to the log before whatever follows.
func (m *Machine) deleteConsumerGroup(g *consumerGroup) {
	m.save(g)
	delete(m.consumers, g.name)
	m.release(g.owner)
}

func (g *consumerGroup) charge(bytes int) {
	g.m.bytes += bytes
	g.owner.bytes += bytes
}

// newMember adds a member without a subscription.
func (g *consumerGroup) newMember(id string) *consumer {
	c := &consumer{group: g, id: id}
	c.session = timer{kind: timerConsumer, consumer: c}
	c.deadline = timer{kind: timerConsumer, consumer: c}
	g.members[id] = c
	g.changed(c)
	return c
}

// describe replaces what a member says about itself.
func (g *consumerGroup) describe(c *consumer, p profile, protocols []string) {
	if c.bytes > 0 && c.profile == p && slices.Equal(c.protocols, protocols) {
		return
	}
	g.count(c, -1)
	c.profile, c.protocols = p, protocols
	g.count(c, 1)
	g.changed(c)
}

// count adds a member to the group's indexes and sizes (sign 1), or removes it from them (-1).
func (g *consumerGroup) count(c *consumer, sign int) {
	if sign < 0 {
		delete(g.static, c.instance)
	} else if c.bytes = c.size(c.id, c.protocols); c.instance != "" {
		g.static[c.instance] = c
	}
	g.charge(sign * c.bytes)
	g.storedBytes += sign * c.bytes
	if c.assignor != "" {
		g.votes[c.assignor] += sign
	}
	if c.isClassic() {
		g.classic += sign
	}
	for _, name := range c.protocols {
		if g.supportedBy[name] += sign; g.supportedBy[name] == 0 {
			delete(g.supportedBy, name)
		}
	}
}

// size returns the memory of a member.
func (p *profile) size(id string, protocols []string) int {
	n := consumerBytes + len(id) + len(p.instance) + len(p.rack) + len(p.clientID) + len(p.clientHost)
	for _, name := range protocols {
		n += protocolBytes(name)
	}
	return n
}

func (c *consumer) isClassic() bool { return len(c.protocols) > 0 }

// rename gives a static member its new id after a restart. The new process owns nothing yet, and the old one is fenced.
func (g *consumerGroup) rename(c *consumer, id string) {
	g.count(c, -1)
	delete(g.members, c.id)
	g.changed(c)
	c.id, c.epoch, c.previousEpoch = id, 0, 0
	g.members[id] = c
	g.count(c, 1)
	g.changed(c)
}

// remove removes a member, and frees its partitions.
func (g *consumerGroup) remove(now int64, c *consumer) {
	c.session.disarm()
	c.deadline.disarm()
	g.free(c.assigned)
	g.revoked(c)
	g.count(c, -1)
	g.unsubscribe(c.subscription)
	delete(g.members, c.id)
	g.changed(c)
	g.epoch++
	g.idleSince = now
}

// find returns the member of a request that doesn't join.
func (g *consumerGroup) find(id, instance string) (*consumer, refusal) {
	switch c, code := g.check(id, instance); {
	case c != nil:
		return c, refusal{}
	case code == kafka.FencedInstanceID:
		return nil, refusef(code, "Static member %s with instance id %s was fenced by another member.", id, instance)
	case instance != "" && g.static[instance] == nil:
		return nil, refusef(code, "Instance id %s is unknown.", instance)
	default:
		return nil, refusef(code, "Member %s is not a member of group %s.", id, g.name)
	}
}

// check is find without the reason, for requests that may name a million members.
func (g *consumerGroup) check(id, instance string) (*consumer, int16) {
	c := g.members[id]
	switch other := g.static[instance]; {
	case instance != "" && other != nil && other != c:
		return nil, kafka.FencedInstanceID
	case instance != "" && other == nil, c == nil:
		return nil, kafka.UnknownMemberID
	}
	return c, kafka.None
}

// joiner returns the member that a joining one continues, or nil if it is new.
func (g *consumerGroup) joiner(id, instance string) (*consumer, refusal) {
	c, static := g.members[id], g.static[instance]
	if c != nil && static != nil && c != static {
		return nil, refusef(kafka.FencedInstanceID, "Static member %s with instance id %s was fenced by another member.", id, instance)
	}
	return cmp.Or(static, c), refusal{}
}

// room checks the limits before a group takes a member and more memory. stored is the part of it that counts for the size of the group.
func (g *consumerGroup) room(newMember bool, stored, bytes int, budgeted bool) refusal {
	m := g.m
	switch {
	case newMember && len(g.members) >= m.cfg.MaxMembers:
		return overLimit(kafka.GroupMaxSizeReached, limittext.GroupMembers, m.cfg.MaxMembers, "the group has %d members", len(g.members))
	case bytes <= 0:
		return refusal{}
	case g.storedBytes+stored > m.cfg.MaxGroupBytes:
		return overLimit(kafka.GroupMaxSizeReached, limittext.GroupBytes, m.cfg.MaxGroupBytes, "the members of the group and their subscriptions would take %d bytes", g.storedBytes+stored)
	case g.storedBytes+stored > maxStoredBytes:
		return refusal{kafka.GroupMaxSizeReached, limittext.Fixed(maxStoredBytes, "divide the members among several consumer groups", "the members of the group and their subscriptions would take %d bytes", g.storedBytes+stored)}
	case m.bytes+bytes > m.cfg.MaxTotalBytes:
		return overLimit(kafka.CoordinatorNotAvailable, limittext.GroupMemory, m.cfg.MaxTotalBytes, "the members of all consumer groups take %d bytes, and this member needs %d more", m.bytes, bytes)
	}
	return m.roomForBytes(g.owner, budgeted, bytes, kafka.CoordinatorNotAvailable)
}

// sorted returns the members in the order in which the assignor range serves them: static ones first, by instance id, so that a
// restart changes nothing.
func (g *consumerGroup) sorted() []*consumer {
	return slices.SortedFunc(maps.Values(g.members), func(a, b *consumer) int {
		switch {
		case a.instance == b.instance:
			return cmp.Compare(a.id, b.id)
		case a.instance == "" || b.instance == "":
			return cmp.Compare(b.instance, a.instance)
		}
		return cmp.Compare(a.instance, b.instance)
	})
}

// assignorName returns the assignor that most members ask for.
func (g *consumerGroup) assignorName() string {
	if g.votes[assignor.Range] > g.votes[assignor.Uniform] {
		return assignor.Range
	}
	return assignor.Uniform
}

func (g *consumerGroup) state() State {
	switch {
	case len(g.members) == 0:
		return Empty
	case g.epoch > g.assignmentEpoch:
		return Assigning
	}
	for _, c := range g.members {
		if !c.reconciled() {
			return Reconciling
		}
	}
	return Stable
}
