package redirect

import (
	"math"
	"slices"
	"time"
)

const (
	// stableFor is how long a layout must last before its round begins. By then gossip agrees, and agents that started together have all settled.
	stableFor = 5 * time.Second
	// roundLasts leaves time for clients that send rarely.
	roundLasts = time.Minute
	// gossipTime is how long the other agents may take to learn of a change.
	gossipTime = 500 * time.Millisecond
	// linger is how long a client may need the agent after its last sign of life. sarama's consumers pause for 2 s before they ask for Metadata.
	linger = 3 * time.Second
	// connectTimeout is the longest that the Java client waits for a silent address before it tries the next.
	connectTimeout = 12 * time.Second
	// longestSearch limits the sum of those waits, which would otherwise delay later stops for minutes.
	longestSearch = time.Minute
	// rememberDeparture is how long the agent expects clients to know a member that has left. A round tells them meanwhile.
	rememberDeparture = 30 * time.Second
)

// Group is what an agent knows of its group.
type Group struct {
	Layout    uint64 // differs if leaders may differ
	Members   int    // including those that drain
	Draining  int
	Listeners map[string]Listener
	// Awaiting means that another agent has clients that may not know who drains. They may turn to any agent that they know.
	Awaiting bool
}

// HasSuccessor reports whether the clients of any listener have somewhere to go.
func (g Group) HasSuccessor() bool {
	for _, l := range g.Listeners {
		if l.Successor {
			return true
		}
	}
	return false
}

// Listener is what an agent knows of the other members that have one of its listeners.
type Listener struct {
	Successor  bool
	OneAddress bool // another member has the same address, so clients can't choose their agent
}

// Agent decides which clients to redirect, and when draining is over. Times are durations since a fixed start. Neither it nor its
// connections are safe for concurrent use. The zero value is ready for use.
type Agent struct {
	group      Group
	stable     uint64        // the last layout before the current one that had a round
	unstable   time.Duration // when that layout ended
	changed    time.Duration // when the current layout began
	begins     time.Duration // when its round does
	departures []time.Duration
	announced  time.Duration // when the last member began to drain
	doubted    time.Duration // until then, a member that has vanished may only be slow

	draining          bool
	drained, deadline time.Duration // when draining began, and when it must end
	awaited           time.Duration // until then, a client may come back

	wakes
}

// Observe notes the current state of the group.
func (a *Agent) Observe(now time.Duration, g Group) {
	if g.Layout != a.group.Layout {
		if now >= a.begins {
			a.stable, a.unstable = a.group.Layout, now
		}
		a.changed, a.begins = now, now+stableFor
	}
	if g.Draining > a.group.Draining { // its clients are about to change all their leaders, so the rounds must begin together, see commitTime
		a.announced, a.begins = now, min(a.begins, now+gossipTime)
	}
	lost := (a.group.HasSuccessor() && !g.HasSuccessor()) || (a.group.Awaiting && !g.Awaiting)
	if lost && g.Members < a.group.Members {
		a.doubted = now + linger
	}
	a.departures = slices.DeleteFunc(a.departures, func(at time.Duration) bool { return now-at > rememberDeparture })
	for range a.group.Members - g.Members {
		a.departures = append(a.departures, now)
		if now < a.awaited {
			a.await(min(a.awaited+connectTimeout, now+longestSearch)) // the awaited client may try this member too
		}
	}
	a.group = g
}

// Drain begins to redirect all clients. The agent stops at the deadline at the latest.
func (a *Agent) Drain(now, deadline time.Duration) {
	a.draining, a.drained, a.deadline = true, now, deadline
}

// round is the time in which the clients of some connections are redirected.
type round struct {
	begins, ends time.Duration
	from, to     time.Duration // when these connections were opened
}

func (r round) covers(c *Conn) bool { return r.from <= c.opened && c.opened <= r.to }

func (a *Agent) round() round {
	if a.draining {
		return round{begins: a.drained + gossipTime, ends: math.MaxInt64, to: math.MaxInt64}
	}
	r := round{begins: a.begins, ends: a.begins + roundLasts, to: a.changed + gossipTime}
	if a.stable == a.group.Layout { // older connections are where they belong
		r.from = a.unstable
	}
	return r
}

// Active reports whether any client may be redirected now.
func (a *Agent) Active(now time.Duration) bool {
	r := a.round()
	return r.begins <= now && now < r.ends
}

// Calm reports whether no connection can be due for retiring, and no client is awaited.
func (a *Agent) Calm(now time.Duration) bool {
	return !a.draining && a.group.Draining == 0 && now > a.round().ends+refreshWithin+linger
}

// Awaits reports whether a client of this agent may still need a member that drains, which may be this agent. open are its connections.
func (a *Agent) Awaits(now time.Duration, open []*Conn) bool {
	if !a.draining && a.group.Draining == 0 {
		return false
	}
	return now < a.awaited || slices.ContainsFunc(open, func(c *Conn) bool { return c.awaited(now) })
}

// Drained reports whether an agent that drains may stop.
func (a *Agent) Drained(now time.Duration, open []*Conn) bool {
	if now >= a.deadline {
		return true
	}
	if now < a.doubted {
		return false
	}
	if !a.group.HasSuccessor() {
		return true
	}
	return now >= a.drained+gossipTime && !a.group.Awaiting && !a.Awaits(now, open)
}

func (a *Agent) await(until time.Duration) { a.awaited = max(a.awaited, until) }
