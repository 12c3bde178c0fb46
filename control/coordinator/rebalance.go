package coordinator

import "github.com/isthmusdata/isthmus/internal/kafka"

// rebalance starts a rebalance, or continues the current one.
func (m *Machine) rebalance(now int64, g *group) {
	if g.state == PreparingRebalance {
		m.maybeCompleteJoin(now, g)
		return
	}
	m.prepareRebalance(now, g)
}

// prepareRebalance makes all members join again. Members that wait for an assignment of
// the old generation get an error.
func (m *Machine) prepareRebalance(now int64, g *group) {
	if g.state == CompletingRebalance {
		g.assign(nil)
		m.propagate(now, g, refusal{code: kafka.RebalanceInProgress})
	}
	g.storing, g.assigning = 0, nil
	g.syncTimer.disarm()
	g.fromEmpty = g.state == Empty
	g.state = PreparingRebalance
	if g.fromEmpty {
		delay := m.cfg.InitialRebalanceDelay.Milliseconds()
		g.newMemberAdded = false
		g.delayMs, g.remainingMs = delay, max(g.rebalanceMs()-delay, 0)
		if delay == 0 {
			m.completeJoin(now, g)
			return
		}
		m.timers.arm(&g.joinTimer, now+delay)
		return
	}
	if g.allJoined() {
		m.completeJoin(now, g)
		return
	}
	m.timers.arm(&g.joinTimer, now+g.rebalanceMs())
}

// maybeCompleteJoin ends the rebalance if all members have joined. It does not shorten
// the initial delay, which is for members that are still unknown.
func (m *Machine) maybeCompleteJoin(now int64, g *group) {
	if g.state == PreparingRebalance && !g.fromEmpty && g.allJoined() {
		m.completeJoin(now, g)
	}
}

// joinTimeout is called when the time to join is over.
func (m *Machine) joinTimeout(now int64, g *group) {
	if g.state != PreparingRebalance {
		return
	}
	if g.fromEmpty && g.newMemberAdded && g.remainingMs > 0 {
		// A member has joined during the delay, so more may follow.
		g.newMemberAdded = false
		delay := min(m.cfg.InitialRebalanceDelay.Milliseconds(), g.remainingMs)
		g.remainingMs = max(g.remainingMs-g.delayMs, 0)
		g.delayMs = delay
		m.timers.arm(&g.joinTimer, now+delay)
		return
	}
	m.completeJoin(now, g)
}

// completeJoin starts the next generation with the members that have joined. Static
// members stay until their session expires.
func (m *Machine) completeJoin(now int64, g *group) {
	g.joinTimer.disarm()
	m.removeIf(g, func(mem *member) bool { return !mem.joining && mem.instance == "" })
	if len(g.members) > 0 && !g.electLeader() {
		// Only static members are left, and none has joined. Their sessions decide.
		g.fromEmpty = false
		m.timers.arm(&g.joinTimer, now+max(g.rebalanceMs(), 1))
		return
	}
	g.generation += 1 + g.skip
	g.skip, g.fromEmpty = 0, false
	if len(g.members) == 0 {
		m.storeEmpty(now, g)
		return
	}
	g.state, g.protocol = CompletingRebalance, g.vote()
	for _, mem := range g.members {
		g.setPendingSync(mem, true)
		m.answerJoin(mem, m.currentGeneration(g, mem))
		m.resetSession(now, mem)
		mem.isNew = false
	}
	m.timers.arm(&g.syncTimer, now+max(g.rebalanceMs(), 1))
}

// electLeader keeps the leader if it has joined. Otherwise the first joined member
// becomes the leader.
func (g *group) electLeader() bool {
	if leader := g.byID[g.leader]; leader != nil && leader.joining {
		return true
	}
	for _, mem := range g.members {
		if mem.joining {
			g.leader = mem.id
			return true
		}
	}
	return false
}

// storeEmpty stores a group without members. It keeps its generation.
func (m *Machine) storeEmpty(now int64, g *group) {
	g.state, g.protocol, g.leader = Empty, "", ""
	g.idleSince = now
	m.store(g, nil)
}

// syncTimeout is called when the time to request an assignment is over. It removes
// members that have not requested theirs.
func (m *Machine) syncTimeout(now int64, g *group) {
	if g.state != CompletingRebalance && g.state != Stable {
		return
	}
	if g.notSynced > 0 {
		m.removeIf(g, func(mem *member) bool { return mem.pendingSync })
		m.prepareRebalance(now, g)
	}
}

// sessionExpired is called when a member has sent nothing for its session timeout. A
// member that waits for an answer stays, unless it is new: then its client may not know
// that it is a member.
func (m *Machine) sessionExpired(now int64, mem *member) {
	g := mem.session.group
	if g.byID[mem.id] != mem {
		return
	}
	if !mem.isNew && (mem.joining || mem.syncing) {
		return // the answer restarts the timer
	}
	m.removeAndRebalance(now, mem)
}

// removeAndRebalance removes a member and starts a rebalance.
func (m *Machine) removeAndRebalance(now int64, mem *member) {
	g := mem.session.group
	m.remove(g, mem)
	if g.state != Empty {
		m.rebalance(now, g)
	}
}

// remove removes a member and answers its parked requests.
func (m *Machine) remove(g *group, mem *member) {
	m.answerAndDetach(g, mem)
	g.compact()
}

// removeIf removes all members for which match returns true.
func (m *Machine) removeIf(g *group, match func(*member) bool) {
	for _, mem := range g.members {
		if match(mem) {
			m.answerAndDetach(g, mem)
		}
	}
	g.compact()
}

// answerAndDetach answers a member's parked requests and detaches it.
func (m *Machine) answerAndDetach(g *group, mem *member) {
	m.answerJoin(mem, joinError("", kafka.UnknownMemberID))
	m.answerReplaced(mem, joinError("", kafka.UnknownMemberID))
	m.answerSync(mem, &SyncReply{Code: kafka.UnknownMemberID})
	g.detach(mem)
}

// expirePending removes a pending id that was not used.
func (m *Machine) expirePending(now int64, g *group, id string) {
	if g.pending[id] == nil {
		return
	}
	m.removePending(g, id)
	m.maybeCompleteJoin(now, g)
	if g.state == Empty && len(g.pending) == 0 {
		g.idleSince = now
	}
}

func (m *Machine) removePending(g *group, id string) {
	g.pending[id].disarm()
	delete(g.pending, id)
	g.charge(-pendingBytes(id))
}
