package redirect

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka/slowproducer"
)

// From 2.10 on, librdkafka drops a broker that Metadata omits, but may keep it as a consumer group's coordinator. After its next
// AddOffsetsToTxn, it then waits for that broker, beyond any timeout. It looks for another coordinator only when one of its connections opens
// or closes. So an agent closes a connection on which no EndTxn follows AddOffsetsToTxn. A client that was only slow connects again.

const (
	// wakeAfter is longer than most jobs need from sending offsets to committing.
	wakeAfter = 2 * time.Second
	// calmWakeAfter applies if the layout hasn't changed for staleFor. Only clients with unusual settings can be waiting then.
	calmWakeAfter = 16 * time.Second
	// staleFor is how long librdkafka uses old Metadata by default, and then keeps a coordinator that it doesn't use.
	staleFor = (5 + 15) * time.Minute
	// lastWakeAfter ends the repetitions, which together last as long as librdkafka's default timeout of a transaction.
	lastWakeAfter = 32 * time.Second
	// reconnectWithin is how soon librdkafka replaces its connection to the transaction's coordinator.
	reconnectWithin = 3 * time.Second
)

// job is what a connection knows of a client that may be waiting for a coordinator.
type job struct {
	patience time.Duration // how long the connection may be silent; 0: its client isn't waiting
	silent   time.Duration // since when
	used     bool          // it has had a request that a waiting client doesn't send, or it was closed
}

// Sender is what the handshakes of a connection show of its client. A host alone can be many clients, or a NAT or a load balancer.
type Sender struct{ Host, Principal, ClientID, Software, Version string }

// wake is the time in which a sender replaces connections that the agent has closed.
type wake struct {
	from, to time.Duration
	patience time.Duration // of the last of those
}

// wakes is what an agent knows of the connections that it has closed, or will close.
type wakes struct {
	woken  map[Sender]wake
	wakeAt time.Duration // when Wake must be called for all connections; 0: never
}

func (c *Conn) noteJob(now time.Duration, key kmsg.Key) {
	if key == kmsg.Metadata || key == kmsg.AddPartitionsToTxn { // librdkafka sends these in the background
		return
	}
	c.job = job{used: true}
	if key != kmsg.AddOffsetsToTxn || c.library != slowproducer.Librdkafka {
		return
	}
	c.patience, c.silent = wakeAfter, now
	if now-c.agent.changed > staleFor {
		c.patience = calmWakeAfter
	}
	c.agent.wakeBy(now + c.patience)
}

func (w *wakes) wakeBy(at time.Duration) {
	if w.wakeAt == 0 || at < w.wakeAt {
		w.wakeAt = at
	}
}

// BeginWaking reports whether Wake must now be called for all connections.
func (a *Agent) BeginWaking(now time.Duration) bool {
	if a.wakeAt == 0 || now < a.wakeAt {
		return false
	}
	a.wakeAt = 0
	for sender, w := range a.woken {
		if now > w.to+reconnectWithin {
			delete(a.woken, sender)
		} else {
			a.wakeBy(now + reconnectWithin/2)
		}
	}
	return true
}

// Wake reports whether the connection must be retired now, because its client may be waiting for a coordinator. It does so once.
// busy means that a request has no answer yet.
//
// One closing may not be enough: another agent can leave while the client looks for the coordinator. The new connection of a client that
// still waits has no request that identifies it. So the unused ones that its sender opens meanwhile are closed too, each time twice as late.
func (c *Conn) Wake(now time.Duration, sender Sender, busy bool) bool {
	a := c.agent
	last, woken := a.woken[sender]
	replaces := woken && last.from <= c.opened && c.opened <= last.to
	if replaces && !c.used && c.patience == 0 {
		c.patience, c.silent = 2*last.patience, c.opened
	}
	if c.patience == 0 {
		return false
	}
	if busy {
		c.silent = now
	}
	if due := c.silent + c.patience; now < due {
		a.wakeBy(due)
		return false
	}
	if c.patience < lastWakeAfter {
		a.expectReplacement(now, sender, c.patience)
	}
	c.job = job{used: true}
	return true
}

func (w *wakes) expectReplacement(now time.Duration, sender Sender, patience time.Duration) {
	if w.woken == nil {
		w.woken = map[Sender]wake{}
	}
	from := now
	if last, ok := w.woken[sender]; ok { // many jobs can look alike
		from = last.from
	}
	w.woken[sender] = wake{from, now + reconnectWithin, patience}
	w.wakeBy(now + reconnectWithin/2)
}
