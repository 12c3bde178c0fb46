package sim

import (
	"time"

	"github.com/isthmusdata/isthmus/control/dedup"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// memberRequest is a group member's request passing through an agent. Like control/client, the agent retries at the current leader until it
// gets a response. The request ends silently if the agent dies or the member disconnects.
type memberRequest struct {
	w      *World
	agent  *agent
	life   int // of the agent
	what   string
	ask    func(c *groupService, answer func(groupResponse)) *parked
	done   func(groupResponse)
	until  time.Duration // when the agent gives up on an unresponsive control plane
	parks  bool          // it may wait a long time for its group; the timeout applies only after that
	number int           // of the attempt
	asked  int           // attempts that a node accepted
	over   bool
	waits  *parked
	once   bool          // the request changes something, so its copies have an ID
	calls  *dedup.Caller // since the agent's last start
	id     dedup.ID      // of the latest copy
}

// coordinatorTimeout is how long an agent retries before it reports that there is no coordinator.
const coordinatorTimeout = 10 * time.Second

// carry sends a request through an agent. done is called at most once.
func (a *agent) carry(what string, parks bool, ask func(c *groupService, answer func(groupResponse)) *parked, done func(groupResponse)) *memberRequest {
	e := &memberRequest{w: a.w, agent: a, life: a.life, calls: a.calls, what: what, ask: ask, done: done, parks: parks, until: a.w.now + coordinatorTimeout}
	a.w.after(a.w.between(time.Millisecond, 10*time.Millisecond), what+" at the agent", e.attempt)
	return e
}

// gone reports whether the agent died or the member disconnected. The node notices a little later.
func (e *memberRequest) gone() bool {
	if e.agent.life != e.life && !e.over {
		e.disconnect()
	}
	return e.over
}

func (e *memberRequest) disconnect() {
	if e.over {
		return
	}
	e.finish()
	if p := e.waits; p != nil {
		e.w.after(e.w.between(0, 20*time.Second), e.what+" forgotten", p.forget)
	}
}

func (e *memberRequest) attempt() {
	if e.gone() {
		return
	}
	if e.w.now >= e.until {
		e.end(groupResponse{code: kafka.CoordinatorNotAvailable})
		return
	}
	n := e.agent.reach()
	if n == nil {
		e.again(e.w.between(50*time.Millisecond, 500*time.Millisecond))
		return
	}
	e.number++
	mine, term := e.number, n.leads
	e.identify(n)
	id := e.id
	lost := e.w.chance(0.02)
	e.w.after(e.w.between(time.Millisecond, 10*time.Millisecond), e.what+" at "+n.name, func() {
		switch {
		case lost, e.number != mine: // the connection broke
		case n.leads != term || e.w.groups.at(n).log == nil:
			e.heard(mine, groupResponse{again: true})
		default:
			e.asked++
			e.waits = e.execute(n, id, func(s groupResponse) { e.heard(mine, s) })
		}
	})
	if lost {
		e.deliverLate(n, id)
		e.again(e.w.between(50*time.Millisecond, 500*time.Millisecond))
		return
	}
	e.watch(mine, n, term)
}

// identify gives the next copy its ID, based on what the agent has received from the leader.
func (e *memberRequest) identify(n *node) {
	k, calls := e.w.groups.at(n), e.calls
	if !e.once || k.calls == nil {
		return
	}
	calls.Hear(e.w.now, e.w.now, k.calls.Moment(e.w.now))
	switch {
	case e.id == dedup.ID{}:
		e.id = calls.Begin(e.w.now, e.until)
	case e.id.Term != calls.Term():
		e.id = calls.Renew(e.id.Slot, e.w.now, e.until)
	}
}

// execute runs the request on a node, unless it is a copy of one that already ran.
func (e *memberRequest) execute(n *node, id dedup.ID, answer func(groupResponse)) (p *parked) {
	k := e.w.groups.at(n)
	if !e.once {
		return e.ask(k, answer)
	}
	late := once(k.calls, e.w.now, id, answer, func(end func(groupResponse, bool)) {
		p = e.ask(k, func(s groupResponse) { end(s, !s.again) })
	})
	if late {
		answer(groupResponse{again: true})
	}
	return p
}

// deliverLate delivers a copy that was sent on a failed connection. The node doesn't know about the failure yet.
func (e *memberRequest) deliverLate(n *node, id dedup.ID) {
	if !e.once {
		return
	}
	term := n.leads
	e.w.after(time.Duration(e.w.groups.late.Int64N(int64(10*time.Second))), e.what+" late at "+n.name, func() {
		if e.agent.life == e.life && n.leads == term && e.w.groups.at(n).log != nil {
			e.w.saw("late copy of an offset commit")
			e.execute(n, id, func(groupResponse) {})
		}
	})
}

// watch detects that the node is gone or no longer leads, or that no node responds.
func (e *memberRequest) watch(mine int, n *node, term uint64) {
	e.w.after(e.w.between(100*time.Millisecond, time.Second), e.what+" watched", func() {
		switch {
		case e.number != mine || e.gone():
		case n.leads != term || e.agent.reach() != n:
			if e.parks {
				e.until = e.w.now + coordinatorTimeout
			}
			e.attempt()
		case !e.parks && e.w.now >= e.until:
			e.end(groupResponse{code: kafka.CoordinatorNotAvailable})
		default:
			e.watch(mine, n, term)
		}
	})
}

// heard handles the node's response. The response may be lost with the connection, in which case the agent retries.
func (e *memberRequest) heard(mine int, s groupResponse) {
	lost := e.w.chance(0.04)
	wait := e.w.between(time.Millisecond, 10*time.Millisecond)
	if lost {
		e.w.saw("group answer lost")
		wait = e.w.between(50*time.Millisecond, 500*time.Millisecond)
	}
	e.w.after(wait, e.what+" answered", func() {
		switch {
		case e.number != mine || e.gone():
		case lost, s.again:
			e.again(e.w.between(time.Millisecond, 200*time.Millisecond))
		default:
			e.end(s)
		}
	})
}

func (e *memberRequest) again(wait time.Duration) {
	e.number++ // ignore the response to the last attempt
	e.w.after(wait, e.what+" again", e.attempt)
}

func (e *memberRequest) end(s groupResponse) {
	e.finish()
	s.twice = e.asked > 1
	e.done(s)
}

func (e *memberRequest) finish() {
	e.over = true
	if e.id != (dedup.ID{}) {
		e.calls.End(e.id.Slot)
	}
}
