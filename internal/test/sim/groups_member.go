package sim

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/coordinator"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// memberProfile describes how a client library behaves in a group.
type memberProfile struct {
	name           string
	requireMember  bool          // JoinGroup v4 and later: it must get a member id first
	skipAssignment bool          // JoinGroup v9 and later
	heartbeat      time.Duration // the interval
	session        time.Duration
	rebalance      time.Duration
	commitFirst    bool // it commits its positions before it rejoins
	keepsID        bool // after ILLEGAL_GENERATION it rejoins with its old id
}

// memberProfiles has the profiles of a run's members.
var memberProfiles = []memberProfile{
	{name: "java", requireMember: true, skipAssignment: true, heartbeat: 3 * time.Second, session: 10 * time.Second, rebalance: 15 * time.Second, commitFirst: true, keepsID: true},
	{name: "librdkafka", requireMember: true, heartbeat: 3 * time.Second, session: 10 * time.Second, rebalance: 12 * time.Second, commitFirst: true},
	{name: "franz", requireMember: true, skipAssignment: true, heartbeat: 2 * time.Second, session: 8 * time.Second, rebalance: 10 * time.Second, commitFirst: true, keepsID: true},
	{name: "old", heartbeat: 3 * time.Second, session: 6 * time.Second, rebalance: 6 * time.Second},
}

// phase is the state of a member.
type phase int

const (
	away phase = iota // crashed, or has left
	joining
	syncing
	resuming // it fetches its committed offsets
	consuming
)

// member is one member of a group, as a client library runs it.
type member struct {
	memberProfile
	w          *World
	group      string
	name       string
	instance   string // empty: a dynamic member
	parts      int
	double     bool // it claims another process's instance id, until the quiet period
	life       int  // incremented on every start, and whenever its agent is lost
	agent      *agent
	agentLife  int
	phase      phase
	since      time.Duration // when it entered the phase
	round      int           // incremented on every join, which cancels the work of earlier rounds
	id         string
	generation int32
	owned      []int32
	position   map[int32]int64
	frozen     time.Duration // it is paused until then, without knowing it
	latest     func()        // sends the last commit of this generation again
	latestOf   int32         // the generation
	committing bool
	pending    *memberRequest // the JoinGroup or SyncGroup that it is waiting for
	sequence   int
	commits    int
}

func (c *member) String() string { return fmt.Sprintf("%s of group %s", c.name, c.group) }

// start starts the process.
func (c *member) start() {
	c.life++
	c.id, c.generation, c.owned, c.frozen, c.committing = "", -1, nil, 0, false
	c.position = map[int32]int64{}
	c.connect()
	c.keepAlive(c.life)
	c.work(c.life)
	c.join()
}

// connect chooses an agent. Any agent of the group will do.
func (c *member) connect() {
	c.agent = c.w.agents[c.w.rng.IntN(len(c.w.agents))]
	c.agentLife = c.agent.life
}

// die stops the process without notifying anyone.
func (c *member) die(why string) {
	c.w.logf("%s %s", c, why)
	c.life++
	c.enter(away)
	c.owned = nil
	c.disconnect()
	wait := c.w.between(200*time.Millisecond, 15*time.Second)
	if c.double {
		wait = c.w.between(5*time.Second, 60*time.Second)
	}
	life := c.life
	c.w.after(wait, c.name+" returns", func() {
		if c.life == life && !(c.double && c.w.quiet) {
			c.start()
		}
	})
}

func (c *member) disconnect() {
	if c.pending != nil {
		c.pending.disconnect()
		c.pending = nil
	}
}

func (c *member) enter(p phase) { c.phase, c.since = p, c.w.now }

// later runs do once the process is not frozen, unless it restarts first.
func (c *member) later(d time.Duration, what string, do func()) {
	life := c.life
	c.w.after(d, what, func() {
		switch {
		case c.life != life:
		case c.w.now < c.frozen:
			c.later(c.frozen-c.w.now, what, do)
		default:
			do()
		}
	})
}

// call sends a request through the agent. If the connection is lost, done gets code 15, and the next call goes to any available agent.
// That is when client libraries look for their coordinator again.
func (c *member) call(what string, parks bool, ask func(k *groupService, answer func(groupResponse)) *parked, done func(groupResponse)) *memberRequest {
	life, round := c.life, c.round
	told := false
	tell := func(s groupResponse) {
		if told || c.life != life || c.round != round {
			return
		}
		told = true
		c.later(0, what+" heard", func() {
			if c.round == round {
				done(s)
			}
		})
	}
	if !c.agent.accepts() || c.agent.life != c.agentLife {
		c.connect()
	}
	if !c.agent.accepts() {
		c.w.after(c.w.between(50*time.Millisecond, 300*time.Millisecond), what+": no connection", func() { tell(groupResponse{code: kafka.CoordinatorNotAvailable}) })
		return nil
	}
	a, agentLife := c.agent, c.agentLife
	e := a.carry(c.name+" "+what, parks, ask, func(s groupResponse) {
		if c.w.chance(0.01) { // the connection breaks before the response arrives
			c.w.after(c.w.between(0, 100*time.Millisecond), what+": disconnected", func() { tell(groupResponse{code: kafka.CoordinatorNotAvailable}) })
			return
		}
		tell(s)
	})
	var watch func()
	watch = func() {
		switch {
		case told || c.life != life || c.round != round:
		case a.life != agentLife:
			tell(groupResponse{code: kafka.CoordinatorNotAvailable})
		default:
			c.w.after(c.w.between(100*time.Millisecond, 600*time.Millisecond), what+" connected", watch)
		}
	}
	watch()
	return e
}

// joinAgain rejoins after a delay.
func (c *member) joinAgain(why string, forget bool) {
	c.w.logf("%s joins again: %s", c, why)
	if forget {
		c.id = ""
	}
	c.owned = nil
	c.enter(joining)
	c.round++
	round := c.round
	c.disconnect()
	c.later(c.w.between(10*time.Millisecond, 300*time.Millisecond), "join again", func() {
		if c.round == round {
			c.join()
		}
	})
}

func (c *member) join() {
	c.enter(joining)
	c.round++
	c.owned, c.committing = nil, false
	id := c.id
	ask := func(k *groupService, answer func(groupResponse)) *parked {
		j := coordinator.Join{
			Group: c.group, Member: id, Instance: c.instance, ClientID: c.name, ClientHost: "/sim", Random: fmt.Sprintf("%08x", c.w.rng.Uint32()),
			RequireMember: c.requireMember, SkipAssignment: c.skipAssignment,
			SessionTimeoutMs: int32(c.session.Milliseconds()), RebalanceTimeoutMs: int32(c.rebalance.Milliseconds()),
			ProtocolType: "consumer", Protocols: []coordinator.Protocol{{Name: "range", Metadata: subscription()}},
		}
		d := k.log
		return k.park(func(s groupResponse) {
			if s.join != nil && s.join.Code == 0 {
				c.w.groups.checks.joined(c, k, d, s.join)
			}
			answer(s)
		}, func(m *coordinator.Machine, now int64, id coordinator.RequestID) {
			j.Request = id
			m.Join(now, j)
		})
	}
	c.pending = c.call("joins", true, ask, func(s groupResponse) {
		c.pending = nil
		code := s.code
		if s.join != nil {
			code = s.join.Code
		}
		switch code {
		case 0:
			c.id, c.generation = s.join.Member, s.join.Generation
			c.sync(s.join)
		case kafka.MemberIDRequired:
			c.id = s.join.Member
			c.join()
		default:
			c.refused(code, "JoinGroup", false)
		}
	})
}

// refused handles an error in the response to a request that the member waited for.
func (c *member) refused(code int16, request string, forget bool) {
	switch code {
	case kafka.UnknownMemberID:
		c.joinAgain("it is not known", true)
	case kafka.FencedInstanceID:
		c.fenced()
	default:
		c.joinAgain(fmt.Sprintf("code %d for its %s", code, request), forget)
	}
}

// fenced handles being fenced by another process with the same instance id. Libraries then stop the process.
func (c *member) fenced() {
	c.w.saw("fenced")
	c.die("is fenced")
}

func (c *member) sync(j *coordinator.JoinReply) {
	c.enter(syncing)
	q := coordinator.Sync{Group: c.group, Member: c.id, Instance: c.instance, Generation: c.generation, ProtocolType: "consumer", Protocol: "range"}
	if j.Leader == c.id && !j.SkipAssignment {
		q.Assignments = c.assign(j.Members)
	}
	ask := func(k *groupService, answer func(groupResponse)) *parked {
		return k.park(func(s groupResponse) {
			if s.sync != nil && s.sync.Code == 0 {
				c.w.groups.checks.assigned(c, q.Member, q.Generation, s.sync.Assignment)
			}
			answer(s)
		}, func(m *coordinator.Machine, now int64, id coordinator.RequestID) {
			q := q
			q.Request = id
			m.Sync(now, q)
		})
	}
	c.pending = c.call("syncs", true, ask, func(s groupResponse) {
		c.pending = nil
		code := s.code
		if s.sync != nil {
			code = s.sync.Code
		}
		switch code {
		case 0:
			for _, p := range s.sync.Assignment {
				c.owned = append(c.owned, int32(p))
			}
			c.w.logf("%s owns %v in generation %d as %s", c, c.owned, c.generation, c.id)
			c.repeatLate()
			c.resume()
		default:
			c.refused(code, "SyncGroup", code == kafka.IllegalGeneration && !c.keepsID)
		}
	})
}

// assign assigns the partitions to the members round-robin.
func (c *member) assign(members []coordinator.JoinMember) []coordinator.Assignment {
	members = slices.SortedFunc(slices.Values(members), func(a, b coordinator.JoinMember) int { return cmp.Compare(a.ID, b.ID) })
	out := make([]coordinator.Assignment, len(members))
	for i, m := range members {
		out[i].Member = m.ID
	}
	if len(out) == 0 {
		return nil
	}
	for p := range c.parts {
		a := &out[p%len(out)]
		a.Data = append(a.Data, byte(p))
	}
	return out
}

// resume fetches the committed offsets, retrying until it gets them.
func (c *member) resume() {
	c.enter(resuming)
	if len(c.owned) == 0 {
		c.enter(consuming)
		return
	}
	owned := slices.Clone(c.owned)
	since := c.w.groups.checks.mark(c.group)
	ask := func(k *groupService, answer func(groupResponse)) *parked {
		k.fetch(c.group, placesOf(owned), answer)
		return nil
	}
	c.call("fetches offsets", false, ask, func(s groupResponse) {
		switch {
		case c.phase != resuming:
		case s.code != 0:
			c.later(c.w.between(50*time.Millisecond, 300*time.Millisecond), "fetch offsets again", func() {
				if c.phase == resuming {
					c.resume()
				}
			})
		default:
			for i, p := range owned {
				c.w.groups.checks.fetched(c, p, since[p], s.offset[i])
				c.position[p] = max(int64(s.offset[i].Offset), 0)
			}
			c.enter(consuming)
		}
	})
}

func placesOf(partitions []int32) []topic.Partition {
	out := make([]topic.Partition, len(partitions))
	for i, p := range partitions {
		_, out[i] = placeOf(p)
	}
	return out
}

// keepAlive sends heartbeats.
func (c *member) keepAlive(life int) {
	c.w.after(c.heartbeat, "member's heartbeat", func() {
		if c.life != life {
			return
		}
		if c.w.now >= c.frozen && (c.phase == consuming || c.phase == resuming) {
			c.heartbeatNow()
		}
		c.keepAlive(life)
	})
}

func (c *member) heartbeatNow() {
	who := coordinator.Identity{Group: c.group, Member: c.id, Instance: c.instance, Generation: c.generation}
	ask := func(k *groupService, answer func(groupResponse)) *parked {
		k.heartbeat(who, answer)
		return nil
	}
	c.call("beats", false, ask, func(s groupResponse) { c.told(s.code) })
}

// told handles the error code of a heartbeat or commit.
func (c *member) told(code int16) {
	if c.phase != consuming && c.phase != resuming {
		return
	}
	switch code {
	case kafka.RebalanceInProgress:
		if c.commitFirst && c.phase == consuming && !c.committing && len(c.owned) > 0 {
			c.commit(commitTries, func() { c.joinAgain("the group rebalances", false) })
			return
		}
		c.joinAgain("the group rebalances", false)
	case kafka.IllegalGeneration:
		c.joinAgain("its generation is over", !c.keepsID)
	case kafka.UnknownMemberID:
		c.joinAgain("it is not known", true)
	case kafka.FencedInstanceID:
		c.fenced()
	}
}

// work advances the member's positions and commits them.
func (c *member) work(life int) {
	wait := c.w.between(200*time.Millisecond, 3*time.Second)
	if c.w.quiet {
		wait *= 4 // less happens now
	}
	c.w.after(wait, "member works", func() {
		if c.life != life || c.w.groups.over {
			return
		}
		if c.w.now >= c.frozen && c.phase == consuming && len(c.owned) > 0 && !c.committing && !c.w.groups.idle(c.group) {
			for _, p := range c.owned {
				c.position[p] += 1 + c.w.rng.Int64N(5)
			}
			c.commit(commitTries, func() {})
		}
		c.work(life)
	})
}

// commitTries is how many times a commit with an unknown outcome is sent.
const commitTries = 3

// commit sends the positions, with retries. It calls then afterwards, if the round has not changed.
func (c *member) commit(tries int, then func()) {
	c.committing = true
	who := coordinator.Identity{Group: c.group, Member: c.id, Instance: c.instance, Generation: c.generation}
	var offsets []*controlpb.GroupOffset
	var marks []commitMark
	named := c.owned
	if c.commits++; c.commits%3 == 0 { // the agent has joined two commits, and the later one must count
		named = slices.Repeat(named, 2)
		c.w.saw("offset commits joined")
	}
	for _, p := range named {
		c.sequence++
		m := commitMark{member: c.id, generation: c.generation, name: fmt.Sprintf("%s/%d/%d", c.name, c.life, c.sequence), partition: p}
		_, place := placeOf(p)
		marks = append(marks, m)
		offsets = append(offsets, &controlpb.GroupOffset{
			Group: c.group, TopicId: place.Topic[:], Partition: place.Index, Offset: c.position[p], LeaderEpoch: -1, Metadata: m.String(),
		})
	}
	if c.w.chance(0.1) { // the process has read another topic before
		offsets = append(offsets, &controlpb.GroupOffset{Group: c.group, TopicId: unreadTopic.Topic[:], Offset: 1})
	}

	c.latestOf = c.generation
	c.latest = func() {
		c.call("commits late", false, func(k *groupService, answer func(groupResponse)) *parked {
			k.commit(who, offsets, answer)
			return nil
		}, func(groupResponse) {})
	}
	c.send(who, offsets, marks, tries, func(code int16) {
		c.committing = false
		if code != 0 && code != kafka.RebalanceInProgress {
			c.told(code)
			return
		}
		then()
	})
}

func (c *member) send(who coordinator.Identity, offsets []*controlpb.GroupOffset, marks []commitMark, tries int, done func(code int16)) {
	var e *memberRequest
	ask := func(k *groupService, answer func(groupResponse)) *parked {
		k.commitOf(e, who, offsets, answer)
		return nil
	}
	e = c.call("commits", false, ask, func(s groupResponse) {
		switch {
		case s.code == kafka.CoordinatorNotAvailable && tries > 1:
			c.later(c.w.between(50*time.Millisecond, 300*time.Millisecond), "commit again", func() { c.send(who, offsets, marks, tries-1, done) })
			return
		case s.code == kafka.CoordinatorNotAvailable: // it continues without knowing the outcome
			done(0)
			return
		}
		for i, m := range marks {
			if s.code != 0 && (s.twice || tries < commitTries) {
				break // an earlier attempt by the member or its agent may still reach the log, so nothing is final
			}
			code := s.code
			if code == 0 {
				code = s.codes[i]
			}
			c.w.groups.checks.answered(c, m, code)
		}
		done(s.code)
	})
	if e != nil {
		e.once = true
	}
}

// repeatLate redelivers the last commit of the previous generation, as a connection that was slow to break would. Within the same
// generation it would be indistinguishable from a new commit.
func (c *member) repeatLate() {
	if c.latest != nil && c.w.chance(0.3) && c.latestOf != c.generation {
		c.latest()
	}
	c.latest = nil
}

// quit leaves the group, as a client library does when it is closed.
func (c *member) quit() {
	if c.instance == "" && c.id != "" {
		id := c.id
		ask := func(k *groupService, answer func(groupResponse)) *parked {
			k.leave(c.group, id, answer)
			return nil
		}
		if c.agent.accepts() && c.agent.life == c.agentLife {
			c.agent.carry(c.name+" leaves", false, ask, func(groupResponse) {})
		}
	}
	c.die("leaves")
}

// freeze pauses the process for a while, without its knowledge.
func (c *member) freeze(d time.Duration) {
	c.w.logf("%s is frozen for %.1f s", c, d.Seconds())
	c.frozen = c.w.now + d
}
