package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/control/quorum"
)

// nextFault injects faults until the quiet period starts.
func (e *election) nextFault() {
	w := e.w
	w.after(w.between(time.Second, 8*time.Second), "fault", func() {
		if w.quiet {
			return
		}
		if e.mayFail() {
			e.fault()
		}
		e.nextFault()
	})
}

func (e *election) fault() {
	w := e.w
	if w.chance(0.2) { // in addition, so that leaders also fail while they wait
		w.logf("fault: the journal stalls")
		e.stalled = w.now + w.between(100*time.Millisecond, 4*time.Second)
	}
	n := e.nodes[w.rng.IntN(len(e.nodes))]
	if w.chance(0.6) { // faults on the leader are more interesting
		for _, one := range e.nodes {
			if one.leads {
				n = one
			}
		}
	}
	switch {
	case !n.up:
	case w.chance(0.35):
		e.kill(n)
	case w.chance(0.3):
		e.move(n)
	case w.chance(0.5):
		e.isolate(n, w.between(500*time.Millisecond, 8*time.Second))
	case e.inSync() && w.chance(0.7):
		e.loseDisk()
	}
}

func (e *election) kill(n *voter) {
	e.w.logf("fault: %s is killed", n.disk.id)
	n.stop()
	e.w.after(e.w.between(200*time.Millisecond, 6*time.Second), "restart", n.restart)
}

// afterTruncation may kill a node while its log is shorter than it was. That time is too short for the other faults to hit it often.
func (e *election) afterTruncation(n *voter, length int) {
	e.w.after(0, "fault", func() {
		if e.mayFail() && n.up && len(n.disk.log) < length && e.w.chance(0.5) {
			e.kill(n)
		}
	})
}

func (e *election) mayFail() bool { return !e.w.quiet && e.members == 3 && !e.losing }

// numAddresses is the number of addresses. It is small, so that nodes get addresses that others had.
const numAddresses = 5

// move restarts one node, or all nodes, at new addresses. Operators then pass the new addresses in --peers, and may forget up to two
// nodes. Nodes that don't restart keep the old addresses.
func (e *election) move(one *voter) {
	w := e.w
	moving, forgotten := []*voter{one}, 0
	if w.chance(0.5) {
		moving, forgotten = slices.Clone(e.nodes), w.rng.IntN(len(e.nodes))
		w.rng.Shuffle(len(moving), func(i, j int) { moving[i], moving[j] = moving[j], moving[i] })
	}
	if forgotten > 0 && !slices.ContainsFunc(moving[forgotten:], (*voter).passesOnAddresses) {
		w.saw("all get --peers because of a joining node")
		forgotten = 0
	}
	w.saw(fmt.Sprintf("%d nodes move", len(moving)))
	free := w.rng.Perm(numAddresses)
	for _, n := range moving {
		n.stop()
	}
	for _, n := range moving {
		for {
			n.at = fmt.Sprint("address ", free[0])
			free = free[1:]
			if !slices.ContainsFunc(e.nodes, func(other *voter) bool { return other != n && !slices.Contains(moving, other) && other.at == n.at }) {
				break
			}
		}
	}
	for i, n := range moving {
		w.logf("fault: %s moves to %s", n.disk.id, n.at)
		if i >= forgotten {
			n.peers = e.addresses()
		}
		w.after(w.between(200*time.Millisecond, 3*time.Second), "restart", n.restart)
	}
}

// passesOnAddresses reports whether the node will tell the members of each other after a restart. A node that has to join talks only to a
// leader, and one that has just joined doesn't know the members yet.
func (n *voter) passesOnAddresses() bool {
	return n.disk.members() != nil && !n.joining
}

// isolate drops a node's outgoing messages, its incoming messages, or both.
func (e *election) isolate(n *voter, lasts time.Duration) {
	w := e.w
	mode := w.rng.IntN(3)
	w.logf("fault: %s is cut off, mode %d", n.disk.id, mode)
	cut := func(away bool) {
		for _, other := range e.nodes {
			if mode != 1 {
				e.away[[2]int{n.number, other.number}] = away
			}
			if mode != 0 {
				e.away[[2]int{other.number, n.number}] = away
			}
		}
	}
	cut(true)
	w.after(lasts, "the network is whole", func() { cut(false) })
}

// inSync reports whether all nodes run and vote, and have the same log. Only then may another disk be lost, because otherwise an entry
// may be on that disk alone.
func (e *election) inSync() bool {
	var all []string
	for _, n := range e.nodes {
		if !n.up || n.joining || n.applied != len(n.disk.log)-1 || len(n.disk.log) != len(e.nodes[0].disk.log) || (len(e.away) > 0 && slices.Contains(valuesOf(e.away), true)) {
			return false
		}
		all = append(all, n.disk.id)
	}
	voters := 0
	for _, m := range e.nodes[0].disk.members() {
		if m.Voter && slices.Contains(all, m.ID) {
			voters++
		}
	}
	return voters == 3
}

func valuesOf(m map[[2]int]bool) (all []bool) {
	for _, v := range m {
		all = append(all, v)
	}
	return all
}

// loseDisk replaces a node's disk with an older copy or an empty one, while a third node lacks entries that the leader and this node
// have. Then the leader fails. The third node and the copy must not continue on their own.
func (e *election) loseDisk() {
	w := e.w
	var leader *voter
	var others []*voter
	for _, n := range e.nodes {
		if n.leads {
			leader = n
		} else {
			others = append(others, n)
		}
	}
	if leader == nil {
		return
	}
	lost, third := others[0], others[1]
	copied, kind := lost.disk.copy(), w.rng.IntN(4)
	w.logf("fault: the disk of %s, kind %d", lost.disk.id, kind)
	e.losing, e.mixed = true, oneVersion
	if kind == 1 && w.chance(0.4) {
		e.mixed = []mixedVersions{answersOfEarlierVersion, copyIsUpgraded}[w.rng.IntN(2)]
	}
	w.saw([]string{"older files", "older volume", "older volume, started since", "empty disk"}[kind])
	unheard := false
	step := func(after time.Duration, what string, f func()) {
		w.after(after, what, func() {
			if !unheard {
				f()
			}
		})
	}
	if kind == 2 { // only its turn reveals it
		lost.stop()
		lost.start()
	}
	// Meanwhile the others learn the node's progress.
	step(1500*time.Millisecond, "the third node is away", func() {
		known, had := third.known[lost.disk.id], copied.length()
		news := known.Written > had.Written
		if e.mixed != oneVersion {
			news = known.Last > had.Last
		}
		if kind == 1 && !news { // reports come once a second, and this copy is newer than the last one
			unheard, e.losing = true, false
			return
		}
		if kind == 1 { // it must remember
			e.away[[2]int{leader.number, third.number}], e.away[[2]int{lost.number, third.number}] = true, true
			e.away[[2]int{third.number, leader.number}], e.away[[2]int{third.number, lost.number}] = true, true
		} else {
			third.stop()
		}
	})
	step(3500*time.Millisecond, "the disk is replaced", func() {
		lost.stop()
		leader.stop()
		switch kind {
		case 0:
			copied.file = 100 + w.rng.IntN(1<<30)
		case 3:
			copied = &voterDisk{file: 100 + w.rng.IntN(1<<30)}
		}
		lost.disk = copied
		if e.mixed == copyIsUpgraded {
			third.known[copied.id] = quorum.Length{Last: third.known[copied.id].Last}
		}
		if kind == 1 && w.chance(0.5) { // the copy starts while it can't ask the node that remembers
			lost.start()
		}
		clear(e.away)
		third.restart()
		lost.restart()
	})
	step(4500*time.Millisecond, "the node that remembers restarts", func() {
		if kind == 1 && lost.disk.noticed && e.mixed == oneVersion && w.chance(0.5) {
			w.saw("older copy restarts when nobody remembers")
			for _, n := range []*voter{third, lost} {
				n.stop()
				n.start()
			}
		}
	})
	step(7*time.Second, "the leader returns", leader.restart)
	step(10*time.Second, "other faults", func() { e.awaitJoin(lost) })
}

// awaitJoin lets other faults continue. An earlier version's answer marks no directory, so such a copy must have joined again or caught up first. The
// manual states that limit.
func (e *election) awaitJoin(n *voter) {
	if waits := n.joining || (n.witnesses != nil && n.witnesses.Behind()); e.mixed != oneVersion && waits {
		e.w.after(time.Second, "other faults", func() { e.awaitJoin(n) })
		return
	}
	e.losing = false
}
