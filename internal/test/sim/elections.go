package sim

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/quorum"
)

// election is a separate scenario: three control nodes with disks, clocks and a network that fails. They elect leaders, replicate the
// log, join, and lose their disks. Package quorum decides, and State applies the log.
type election struct {
	w       *World
	nodes   []*voter
	turns   map[string]int  // in the bucket: the last turn of each member
	away    map[[2]int]bool // broken links, by the numbers of the sender and the receiver
	members int             // how many have joined
	found   bool            // the three bootstrap the cluster together
	names   int             // of topics that were created
	acked   map[string]time.Duration
	last    time.Duration // when the last one was acknowledged
	shown   int           // the last entry that any node has applied, and may have announced in a watch
	stalled time.Duration // until then, a leader waits for the journal
	losing  bool          // a disk is being replaced; other faults wait
	mixed   mixedVersions // while the last disk was replaced
}

// mixedVersions says how an earlier version, which knows no quorum.Length.Written, is involved with an older copy.
type mixedVersions int

const (
	oneVersion mixedVersions = iota
	answersOfEarlierVersion
	copyIsUpgraded
)

const (
	electionFaults = 70 * time.Second
	electionCalm   = 16 * time.Second
	heartbeat      = 70 * time.Millisecond
	electionTime   = 750 * time.Millisecond
)

// runElection runs this scenario.
func runElection(seed uint64) Outcome {
	w := &World{rng: rand.New(rand.NewPCG(seed, 0xe1ec7)), seen: map[string]int{}}
	e := &election{w: w, turns: map[string]int{}, away: map[[2]int]bool{}, acked: map[string]time.Duration{}, found: w.rng.IntN(2) == 0}
	for i := range 3 {
		e.nodes = append(e.nodes, &voter{e: e, number: i, skew: w.between(0, 40*time.Second) - 20*time.Second, disk: &voterDisk{file: i + 1}, at: fmt.Sprint("address ", i)})
	}
	for _, n := range e.nodes {
		n.peers = e.addresses()
	}
	first := e.nodes[0]
	first.disk.id = "n0"
	first.disk.log = []voterEntry{{term: 1, members: []quorum.Member{{ID: "n0", Voter: true, Address: first.at}}}}
	if e.found {
		first.disk.needed = quorum.Majority(3)
	}
	first.start()
	e.members = 1
	e.grow()
	e.work()
	e.nextFault()
	w.runUntil(electionFaults)
	w.quiet = true
	clear(e.away)
	e.stalled = 0
	for _, n := range e.nodes {
		if !n.up {
			n.start()
		}
	}
	w.runUntil(electionFaults + electionCalm)
	if w.violation == "" {
		e.checkEnd()
	}
	if w.violation == "" {
		one := e.nodes[w.rng.IntN(len(e.nodes))]
		w.logf("%s fails in the end: the others must go on", one.disk.id)
		one.stop()
		w.runUntil(electionFaults + 2*electionCalm)
		e.checkEnd()
	}
	return Outcome{Violation: w.violation, trace: w.trace, Steps: w.steps, Seen: w.seen, Digest: fmt.Sprintf("%d-%d", w.steps, len(e.acked))}
}

// grow starts the other nodes. If the three don't bootstrap the cluster together, the second joins alone at first, and then fails for
// a while: a single-node cluster must not depend on it.
func (e *election) grow() {
	w := e.w
	if e.found {
		for _, n := range e.nodes[1:] {
			w.after(w.between(0, 3*time.Second), "node starts", n.start)
		}
		w.after(4*time.Second, "all have started", func() { e.members = 3 })
		return
	}
	second := e.nodes[1]
	w.after(w.between(time.Second, 3*time.Second), "the second node joins", second.start)
	w.after(8*time.Second, "the second node fails", func() {
		second.stop()
		w.after(8*time.Second, "look at the first node", func() {
			if w.now-e.last > 5*time.Second {
				w.violated("liveness: a cluster of one makes no progress because the second node, which has just joined, has failed")
			}
			second.start()
		})
	})
	w.after(18*time.Second, "the third node joins", e.nodes[2].start)
	w.after(22*time.Second, "all have joined", func() { e.members = 3 })
}

// work makes clients create topics and read continuously.
func (e *election) work() {
	w := e.w
	w.after(w.between(5*time.Millisecond, 100*time.Millisecond), "client", func() {
		n := e.nodes[w.rng.IntN(len(e.nodes))]
		switch {
		case !n.up:
		case n.leads && w.rng.IntN(3) > 0:
			e.create(n)
		case n.leads:
			e.read(n)
		default:
			e.follow(n)
		}
		e.work()
	})
}

func (e *election) create(n *voter) {
	e.names++
	name := fmt.Sprintf("t%d", e.names)
	id := [16]byte{1, byte(e.names >> 16), byte(e.names >> 8), byte(e.names)}
	n.propose(&controlpb.Command{Op: &controlpb.Command_CreateTopic{CreateTopic: &controlpb.CreateTopicCommand{Name: name, Id: id[:], Partitions: 1, Share: shareTopics[0].share}}}, func(at int, term int) {
		e.checkStored(n, at, term)
		e.acked[name], e.last = e.w.now, e.w.now
	})
}

// checkStored checks that a majority has an entry when its client gets the answer (I3).
func (e *election) checkStored(leader *voter, at, term int) {
	copies, voters := 0, 0
	for _, m := range leader.disk.members() {
		if m.Voter {
			voters++
		}
	}
	if e.found {
		voters = 3
	}
	for _, n := range e.nodes {
		if len(n.disk.log) > at && n.disk.log[at].term == term {
			copies++
		}
	}
	if 2*copies <= voters {
		e.w.violated("I3: entry %d is acknowledged, and %d of %d nodes have it", at, copies, voters)
	}
}

// read reads at a leader that has confirmed its leadership (I9).
func (e *election) read(n *voter) {
	before := slices.Collect(maps.Keys(e.acked))
	e.confirm(n, func() { e.compare(n, before, "a confirmed leader") })
}

// confirm calls done at a confirmed leader. That leader must have every entry that a watch at any node could announce before (I9).
func (e *election) confirm(leader *voter, done func()) {
	shown := e.shown
	leader.confirm(func() {
		if leader.applied < shown {
			e.w.violated("I9: a confirmed read at %s ends with entry %d, and another node had applied entry %d before", leader.disk.id, leader.applied, shown)
		}
		if leader.applied < leader.commit {
			e.w.saw("read while the journal stalls")
		}
		done()
	})
}

// follow opens a watch at a follower, which must include everything acknowledged before.
func (e *election) follow(n *voter) {
	w := e.w
	if heard := w.now - n.heard; n.heard > 0 && quorum.Informed(heard) && heard > quorum.Silence+time.Second {
		w.violated("I9: %s serves watches, and has heard of no leader for %s", n.disk.id, heard)
	}
	leader := e.byID(n.leader)
	if leader == nil {
		return
	}
	before, life := slices.Collect(maps.Keys(e.acked)), n.life
	e.send(n, leader, func() {
		e.confirm(leader, func() {
			confirmed := leader.applied
			e.send(leader, n, func() { n.whenReached(confirmed, life, func() { e.compare(n, before, "a follower") }) })
		})
	})
}

func (e *election) compare(n *voter, before []string, what string) {
	for _, name := range before {
		if _, there := n.state.TopicByName(name); !there {
			e.w.violated("I9: %s, %s, does not know topic %s, which was acknowledged before the read began", what, n.disk.id, name)
			return
		}
	}
	e.w.saw("read at " + what)
}

// at returns the node that runs at an address, or nil.
func (e *election) at(address string) *voter {
	for _, n := range e.nodes {
		if n.up && n.at == address {
			return n
		}
	}
	return nil
}

// addresses returns the nodes' current addresses, as operators write them in --peers.
func (e *election) addresses() map[string]string {
	all := map[string]string{}
	for _, n := range e.nodes {
		all[n.name()] = n.at
	}
	return all
}

func (e *election) byID(id string) *voter {
	for _, n := range e.nodes {
		if id != "" && n.disk.id == id {
			return n
		}
	}
	return nil
}

// send delivers a message, unless the link or the receiver is gone.
func (e *election) send(from, to *voter, arrive func()) {
	life := to.life
	e.w.after(e.w.between(500*time.Microsecond, 3*time.Millisecond), "message", func() {
		if to.up && to.life == life && !e.away[[2]int{from.number, to.number}] {
			arrive()
		}
	})
}

// checkEnd checks that the cluster works again, and that nothing acknowledged is lost.
func (e *election) checkEnd() {
	if e.w.now-e.last > electionCalm/2 {
		e.w.violated("liveness: nothing has been acknowledged since %s", e.last)
		return
	}
	for _, n := range e.nodes {
		if n.leads {
			for _, m := range n.disk.members() {
				if m.Voter && e.byID(m.ID) == nil {
					e.w.violated("%s counts as a voter, and its disk is lost", m.ID)
				}
			}
			e.compare(n, slices.Collect(maps.Keys(e.acked)), "the leader at the end")
			return
		}
	}
}

func (e *election) limits() base.Limits {
	l := base.DefaultLimits()
	l.Meta = base.Meta{Cluster: clusterName, ClusterID: "sim-cluster", Incarnation: 1}
	return l
}
