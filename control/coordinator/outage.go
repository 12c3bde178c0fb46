package coordinator

// After an election or a pause, the machine doesn't know how long a member has had no answer. If that was longer than its session,
// librdkafka has given up its partitions and its id, and joins as a new member. The rebalance would wait a whole session for the old one.
//
// Nothing in the request names the old id. So the group waits only briefly for the members that have the new one's host and client id, and
// are silent since the outage. One that is alive stays with its next heartbeat. One that is removed is fenced, as after any session.

const (
	// proofOfLife is how many heartbeats show that a client has kept its id. The first may have waited in an agent until the outage ended.
	proofOfLife = 2
	// A silent member gets a tenth of its session, but more than the 3 s between the heartbeats of most clients.
	graceDivisor, leastGraceMs = 10, 4000
)

// Paused tells the machine that members may have had no answer for ms milliseconds, which its clock has left out: its process has not run,
// or there was no leader. After a short outage no client has given up, so no member is in doubt.
func (m *Machine) Paused(ms int64) {
	for _, g := range m.groups {
		for _, mem := range g.members {
			if !mem.isNew && ms >= int64(mem.sessionMs)/2 { // the client's session began before the pause
				mem.unproven = proofOfLife
			}
		}
	}
}

// shortenFormerSessions shortens the sessions of the members that a new one may have been before an outage. Static members need none of
// this: their instance id names them.
func (m *Machine) shortenFormerSessions(now int64, g *group, joined *member) {
	if joined.instance != "" {
		return
	}
	for _, mem := range g.members {
		if mem.unproven == 0 || mem.instance != "" || mem.clientID != joined.clientID || mem.clientHost != joined.clientHost {
			continue
		}
		if at := now + max(int64(mem.sessionMs)/graceDivisor, leastGraceMs); at < mem.session.at {
			m.timers.arm(&mem.session, at)
		}
	}
}
