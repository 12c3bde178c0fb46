package sim

import "time"

// nextFault keeps scheduling faults until the quiet period starts.
func (w *World) nextFault() {
	w.after(w.between(300*time.Millisecond, 6*time.Second), "fault", func() {
		if w.quiet {
			return
		}
		for again := true; again; again = w.chance(0.25) {
			w.fault() // some faults overlap
		}
		w.nextFault()
	})
}

func (w *World) fault() {
	a := w.agents[w.rng.IntN(len(w.agents))]
	n := w.control.nodes[w.rng.IntN(len(w.control.nodes))]
	switch w.rng.IntN(27) {
	case 0:
		a.crash()
	case 1:
		n.crash()
	case 2, 3:
		w.logf("fault: %s's commit stream breaks", a.name)
		a.breakStream()
	case 4:
		a.partition(w.between(2*time.Second, 45*time.Second))
	case 5, 6:
		share := shareTopics[w.rng.IntN(len(shareTopics))].share
		w.bucket.condition[share] = bucketCondition(w.rng.IntN(int(numConditions)))
		w.logf("fault: bucket condition of share %s: %d", share, w.bucket.condition[share])
	case 7:
		w.logf("fault: clients of %s are disconnected", a.name)
		a.disconnectAll()
	case 8:
		a.drain()
	case 9:
		for _, c := range w.clients {
			if c, ok := c.(*idempotent); ok {
				c.expire()
			}
		}
	case 10, 11:
		w.control.depose()
	case 12:
		n.lag(w.between(time.Second, 30*time.Second))
	case 13:
		w.jumpClock(n)
	case 14:
		w.logf("fault: the disks of the control plane are slow")
		w.control.slow = w.now + w.between(time.Second, 15*time.Second)
	case 15:
		w.control.freeIndex()
		if w.chance(0.5) {
			w.control.fillIndex()
		}
	case 16:
		w.jobsAgents[w.rng.IntN(len(w.jobsAgents))].crash()
	case 17:
		w.jobsAgents[w.rng.IntN(len(w.jobsAgents))].stall(w.between(time.Second, time.Minute))
	case 18:
		w.readPath.deleteRecords()
	case 19, 20, 21:
		a.fillMemory()
	case 22:
		a.freeze(w.between(time.Second, 10*time.Second))
	default:
		for _, c := range w.clients {
			if m, ok := c.(interface{ move() }); ok && w.chance(0.5) {
				m.move()
			}
		}
	}
}

// jumpClock makes a node's wall clock jump. The jump is detected at the node's next election.
func (w *World) jumpClock(n *node) {
	n.skew = w.between(-3*time.Minute, 3*time.Minute)
	switch w.rng.IntN(4) {
	case 0:
		n.skew = time.Hour
	case 1:
		n.skew = -time.Hour
	}
	w.logf("fault: the wall clock of %s is %.0f s off", n.name, n.skew.Seconds())
}

// endFaults ends all faults.
func (w *World) endFaults() {
	w.logf("faults end")
	w.endControlFaults()
	w.readPath.endFaults()
	for _, a := range w.agents {
		if a.cutUntil = 0; a.earlier {
			a.drain() // for its upgrade
		}
	}
}

// endControlFaults ends those of the control plane, the bucket and the workers.
func (w *World) endControlFaults() {
	clear(w.bucket.condition)
	w.control.slow = 0
	w.control.freeIndex()
	for _, n := range w.control.nodes {
		n.behind, n.skew = 0, 0
	}
	for _, k := range w.jobsAgents {
		k.stalled = 0
	}
}
