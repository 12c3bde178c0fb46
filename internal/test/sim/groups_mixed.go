package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/coordinator"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// mixedGroup is the group whose members choose a protocol at each start. So it changes its protocol in both directions while members live.
const mixedGroup = "mixed"

// peer is a member of mixedGroup. It uses a member for its connection, id and generation, which is its epoch in the consumer protocol.
type peer struct {
	member
	classic bool
	uses    []topic.Partition // it reads these, sorted
	target  []topic.Partition // it gives up the others soon
	full    bool              // its next heartbeat has all fields
	changed bool              // it has to report its partitions
}

func newPeer(w *World, number int) *peer {
	c := &peer{member: member{w: w, group: mixedGroup, name: fmt.Sprint("peer-", number)}}
	if number == 0 {
		c.instance = instancePrefix + "peer"
	}
	return c
}

const peerTimeoutMs = 8000 // of sessions and rebalances

func (c *peer) start() {
	c.life++
	c.classic, c.id, c.frozen = c.w.rng.IntN(2) == 0, "", 0
	c.connect()
	c.rejoin()
}

// stop ends the process. With leave, it says so first.
func (c *peer) stop(leave bool) {
	c.w.logf("%s stops, and leaves: %t", c, leave)
	c.uses = nil
	if leave && c.id != "" && c.agent.accepts() && c.agent.life == c.agentLife {
		id, h := c.id, c.request()
		if h.Epoch = coordinator.EpochLeft; c.instance != "" {
			h.Epoch = coordinator.EpochPause
		}
		ask := c.askOnce(h)
		if c.classic {
			ask = func(k *groupService, answer func(groupResponse)) *parked {
				k.leave(c.group, id, answer)
				return nil
			}
		}
		c.agent.carry(c.name+" leaves", false, ask, func(groupResponse) {})
	}
	c.life++
	c.enter(away)
	c.disconnect()
	c.w.after(c.w.between(200*time.Millisecond, 15*time.Second), c.name+" returns", c.start)
}

// rejoin gives up all partitions and joins.
func (c *peer) rejoin() {
	c.round++
	c.disconnect()
	c.enter(joining)
	c.uses, c.target, c.generation, c.full = nil, nil, 0, true
	if c.classic {
		c.next(c.w.between(10*time.Millisecond, 300*time.Millisecond), c.join)
		return
	}
	c.id = fmt.Sprintf("%s-%d", c.name, c.life)
	c.next(c.w.between(10*time.Millisecond, 300*time.Millisecond), c.beat)
}

// next continues the peer's only chain of requests.
func (c *peer) next(d time.Duration, do func()) {
	c.later(d, "peer continues", func() {
		if !c.w.groups.over {
			do()
		}
	})
}

func (c *peer) request() coordinator.ConsumerHeartbeat {
	h := coordinator.ConsumerHeartbeat{
		Group: c.group, Member: c.id, Epoch: c.generation, Instance: c.instance, ClientID: c.name, RebalanceTimeoutMs: -1,
		SessionTimeoutMs: peerTimeoutMs, AssignmentIntervalMs: 1000,
	}
	if c.full {
		h.RebalanceTimeoutMs, h.Names = peerTimeoutMs, peerTopics()
	}
	if c.full || c.changed {
		h.Owned = append([]topic.Partition{}, c.uses...)
	}
	return h
}

// askOnce executes a heartbeat at most once. An agent that has lost the answer reports an error.
func (c *peer) askOnce(h coordinator.ConsumerHeartbeat) func(*groupService, func(groupResponse)) *parked {
	asked := false
	return func(k *groupService, answer func(groupResponse)) *parked {
		if asked {
			answer(groupResponse{code: kafka.CoordinatorNotAvailable})
			return nil
		}
		asked = true
		return k.parkWithTopics(answer, func(m *coordinator.Machine, now int64, id coordinator.RequestID, v coordinator.View) {
			h.Request, h.View = id, v
			m.ConsumerHeartbeat(now, h)
		})
	}
}

// beat sends a heartbeat of the consumer protocol. A peer takes new partitions at once, and is slow to give up old ones.
func (c *peer) beat() {
	if c.w.rng.IntN(2) == 0 && !slices.Equal(c.uses, c.target) {
		c.uses, c.changed = c.target, true
	}
	c.call("beats", false, c.askOnce(c.request()), func(s groupResponse) {
		r := s.consumer
		if r == nil {
			r = &coordinator.ConsumerReply{Code: s.code}
		}
		switch r.Code {
		case 0:
			c.generation, c.full, c.changed = r.Epoch, false, false
			c.enter(consuming)
			if r.Assignment != nil {
				c.target = r.Assignment
				c.use(slices.Concat(c.uses, r.Assignment))
			}
			c.commit()
			c.next(c.w.between(300*time.Millisecond, 2*time.Second), c.beat)
		case kafka.CoordinatorNotAvailable, kafka.UnreleasedInstanceID:
			c.full = true
			c.next(c.w.between(100*time.Millisecond, time.Second), c.beat)
		default:
			c.w.saw("member of the consumer protocol fenced")
			c.rejoin()
		}
	})
}

func (c *peer) use(partitions []topic.Partition) {
	slices.SortFunc(partitions, topic.Partition.Compare)
	partitions = slices.Compact(partitions)
	c.uses, c.changed = partitions, c.changed || !slices.Equal(c.uses, partitions)
	c.w.logf("%s reads %v in epoch %d as %s", c, c.uses, c.generation, c.id)
	c.w.groups.owners.uses(c)
}

// commit sometimes sends a commit. It arrives late, when the peer may have lost the partition.
func (c *peer) commit() {
	if len(c.uses) == 0 || !c.w.chance(0.3) {
		return
	}
	who, p := coordinator.Identity{Group: c.group, Member: c.id, Generation: c.generation}, c.uses[c.w.rng.IntN(len(c.uses))]
	offset := &controlpb.GroupOffset{Group: c.group, TopicId: p.Topic[:], Partition: p.Index, Metadata: commitMark{name: c.name, member: c.id, generation: c.generation}.String()}
	c.later(c.w.between(0, 5*time.Second), "peer commits", func() {
		c.call("commits", false, func(k *groupService, answer func(groupResponse)) *parked {
			k.commit(who, []*controlpb.GroupOffset{offset}, answer)
			return nil
		}, func(groupResponse) {})
	})
}

// join begins a rebalance of the classic protocol.
func (c *peer) join() {
	j := coordinator.Join{
		Group: c.group, Member: c.id, ClientID: c.name, Random: fmt.Sprintf("%08x", c.w.rng.Uint32()), RequireMember: true,
		SessionTimeoutMs: peerTimeoutMs, RebalanceTimeoutMs: peerTimeoutMs,
		ProtocolType: "consumer", Protocols: []coordinator.Protocol{{Name: "range", Metadata: subscription()}},
	}
	c.pending = c.call("joins", true, func(k *groupService, answer func(groupResponse)) *parked {
		return k.parkWithTopics(answer, func(m *coordinator.Machine, now int64, id coordinator.RequestID, v coordinator.View) {
			j.Request, j.View = id, v
			m.Join(now, j)
		})
	}, func(s groupResponse) {
		switch {
		case s.join == nil:
			c.refused(s.code)
		case s.join.Code == kafka.MemberIDRequired:
			c.id = s.join.Member
			c.rejoin()
		case s.join.Code != 0:
			c.refused(s.join.Code)
		default:
			c.id, c.generation = s.join.Member, s.join.Generation
			c.sync(s.join.Members)
		}
	})
}

func (c *peer) refused(code int16) {
	if code == kafka.UnknownMemberID {
		c.id = ""
	}
	c.rejoin()
}

// sync gets the peer's partitions. A leader has members, and assigns round-robin.
func (c *peer) sync(members []coordinator.JoinMember) {
	q := coordinator.Sync{Group: c.group, Member: c.id, Generation: c.generation}
	topics := c.w.groups.owners.topics()
	for i, m := range members {
		var a kmsg.ConsumerMemberAssignment
		for n, t := range topics {
			part := kmsg.ConsumerMemberAssignmentTopic{Topic: t.Name}
			for p := range t.Partitions {
				if (n+int(p))%len(members) == i {
					part.Partitions = append(part.Partitions, p)
				}
			}
			a.Topics = append(a.Topics, part)
		}
		q.Assignments = append(q.Assignments, coordinator.Assignment{Member: m.ID, Data: a.AppendTo(nil)})
	}
	c.pending = c.call("syncs", true, func(k *groupService, answer func(groupResponse)) *parked {
		return k.park(answer, func(m *coordinator.Machine, now int64, id coordinator.RequestID) {
			q.Request = id
			m.Sync(now, q)
		})
	}, func(s groupResponse) {
		if c.pending = nil; s.sync != nil {
			s.code = s.sync.Code
		}
		if s.code != 0 {
			c.refused(s.code)
			return
		}
		var a kmsg.ConsumerMemberAssignment
		if err := a.ReadFrom(s.sync.Assignment); err != nil {
			c.w.violated("groups: %s can't read its assignment: %v", c, err)
		}
		c.target = nil
		for _, named := range a.Topics {
			id := topics[slices.IndexFunc(topics, func(t coordinator.Topic) bool { return t.Name == named.Topic })].ID
			for _, p := range named.Partitions {
				c.target = append(c.target, topic.Partition{Topic: id, Index: p})
			}
		}
		c.enter(consuming)
		c.use(c.target)
		c.next(time.Second, c.beatClassic)
	})
}

func (c *peer) beatClassic() {
	who := coordinator.Identity{Group: c.group, Member: c.id, Generation: c.generation}
	c.call("beats", false, func(k *groupService, answer func(groupResponse)) *parked {
		k.heartbeat(who, answer)
		return nil
	}, func(s groupResponse) {
		if s.code != 0 && s.code != kafka.CoordinatorNotAvailable {
			c.refused(s.code)
			return
		}
		c.commit()
		c.next(c.w.between(500*time.Millisecond, 2*time.Second), c.beatClassic)
	})
}

// peerTopics returns the names of the topics that peers read.
func peerTopics() (names []string) {
	for _, l := range shareTopics {
		names = append(names, l.name)
	}
	slices.Sort(names)
	return names
}

// parkWithTopics is park for a request that the coordinator may answer with a query for topics. Every peer sees all.
func (c *groupService) parkWithTopics(answer func(groupResponse), ask func(*coordinator.Machine, int64, coordinator.RequestID, coordinator.View)) *parked {
	v := coordinator.View{Viewer: "all", Version: coordinator.ViewVersion{State: 1 + c.n.state.TopicsVersion()}}
	for {
		var query *coordinator.TopicQuery
		p := c.park(func(s groupResponse) {
			if query = s.query; query == nil {
				answer(s)
			}
		}, func(m *coordinator.Machine, now int64, id coordinator.RequestID) { ask(m, now, id, v) })
		if query == nil {
			return p
		}
		byName := map[string]coordinator.Topic{}
		v.Found = &coordinator.FoundTopics{Query: query, Version: v.Version, Topics: c.n.w.groups.owners.topics(), Others: byName, Owned: byName}
		for _, t := range v.Found.Topics {
			byName[t.Name] = t
		}
	}
}
