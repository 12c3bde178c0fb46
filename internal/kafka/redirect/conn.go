package redirect

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka/slowproducer"
)

const (
	// idleAfter is how long a connection must have had no request before it is retired. Errors move a busy client sooner.
	idleAfter = 2 * time.Second
	// slowestStep is how long a new connection may be idle. A consumer without a background thread gets one step further with each poll.
	slowestStep = 15 * time.Second
	// refreshWithin is the longest that a library waits between an error and its request for Metadata. kafka-go waits 6 s, franz-go 5 s.
	refreshWithin = 7 * time.Second
	// longestSleep is how long after its last batch a producer that has closed its idle connection is expected back.
	longestSleep = time.Minute
)

// Conn is the state of one client's connection.
type Conn struct {
	agent    *Agent
	listener string
	library  slowproducer.Library
	opened   time.Duration
	last     time.Duration // of the last request, or opened

	// What the client has used it for.
	asked, produces, fetches, shares, heartbeats bool
	coordinates                                  bool // and the client was not yet told to find another coordinator
	plain, noAcks                                bool // it has sent such batches

	refreshed  time.Duration // when the client last asked for Metadata
	redirected bool          // since the agent began to drain
	retired    bool
	retiredAt  time.Duration
	partitions
	batches
	polls
	job
}

// Open returns the state of a connection that was opened at some time.
func (a *Agent) Open(opened time.Duration, listener string) *Conn {
	return &Conn{agent: a, listener: listener, opened: opened, last: opened}
}

// Request notes a request that follows the handshakes.
func (c *Conn) Request(now time.Duration, key kmsg.Key, library slowproducer.Library) {
	c.asked, c.last, c.library = true, now, library
	c.noteJob(now, key)
	switch {
	case key == kmsg.Metadata:
		c.refreshed = now
	case key == kmsg.Produce:
		c.produces = true
		c.noteBatch(now)
	case key == kmsg.Fetch:
		c.fetches = true
		c.noteFetch(now)
	case key == kmsg.ShareFetch:
		c.fetches, c.shares, c.redirected = true, true, c.leaving(now)
	case isHeartbeat(key):
		c.coordinates, c.heartbeats = true, true
	case needsCoordinator(key):
		c.coordinates = true
	}
	if c.agent.draining && c.at().Successor {
		c.agent.await(now + linger)
	}
}

func isHeartbeat(key kmsg.Key) bool {
	return key == kmsg.Heartbeat || key == kmsg.ConsumerGroupHeartbeat || key == kmsg.ShareGroupHeartbeat
}

// needsCoordinator reports whether clients send a request to a coordinator that they remember.
func needsCoordinator(key kmsg.Key) bool {
	transactional := key == kmsg.AddPartitionsToTxn || key == kmsg.AddOffsetsToTxn || key == kmsg.TxnOffsetCommit || key == kmsg.EndTxn
	return transactional || isHeartbeat(key) || key == kmsg.OffsetCommit
}

func (c *Conn) at() Listener { return c.agent.group.Listeners[c.listener] }

// informed reports whether the client of an agent that drains has current Metadata. An earlier answer may name only agents that drain too.
func (c *Conn) informed() bool { return c.refreshed >= max(c.agent.drained, c.agent.changed) }

// inRound reports whether the client may be redirected now.
func (c *Conn) inRound(now time.Duration) bool {
	return c.agent.Active(now) && c.agent.round().covers(c) && (c.at().Successor || !c.agent.draining)
}

// leaving reports whether the agent drains, and an error can send the client to another.
func (c *Conn) leaving(now time.Duration) bool {
	return c.agent.draining && c.inRound(now) && !c.at().OneAddress
}

// NotCoordinator reports whether a request must get NOT_COORDINATOR. An application sees that error of an asynchronous commit, so a client
// that sends heartbeats gets it only for them.
func (c *Conn) NotCoordinator(now time.Duration, key kmsg.Key) bool {
	if !needsCoordinator(key) || !c.leaving(now) || (key == kmsg.OffsetCommit && c.heartbeats) {
		return false
	}
	c.coordinates, c.redirected = false, true
	return true
}

// noticesClose reports whether the client asks for Metadata when an idle connection closes. Others just connect again when they need to.
func (c *Conn) noticesClose() bool {
	return c.library == slowproducer.Java || c.library == slowproducer.Librdkafka
}

// refreshesByClose reports whether an agent that stays closes the connection in a round, if it is idle. Older Java clients never return to
// their bootstrap address, so what they know must not get old.
func (c *Conn) refreshesByClose() bool {
	return c.library == slowproducer.Java && !c.at().OneAddress && !c.coordinates && !c.shares && !c.plain && !c.noAcks
}

// Retire reports whether the connection must be retired now. It does so once. busy means that a request has no answer yet.
func (c *Conn) Retire(now time.Duration, busy bool) bool {
	if busy {
		c.last = now
	}
	if c.retired || !c.asked || (!c.stuck(now) && !c.movesByClose(now)) {
		return false
	}
	c.retired, c.retiredAt = true, now
	return true
}

// movesByClose reports whether closing the connection is the way to move its client.
func (c *Conn) movesByClose(now time.Duration) bool {
	a := c.agent
	idle := now - max(c.last+c.work, a.round().begins)
	switch {
	case c.library == slowproducer.Sarama && c.outdated(now): // a refusal would use up its retries, because it comes back
		return now-max(c.last, a.announced) >= idleAfter
	case !c.inRound(now):
		return false
	case !a.draining:
		return c.refreshesByClose() && idle >= idleAfter
	case c.at().OneAddress && !c.noAcks:
		return now-c.opened >= linger // the load balancer may send the client back, and it must get something done
	case c.informed():
		return false
	case c.noAcks:
		return c.opened < a.drained // once, because what the client sends meanwhile is lost
	case !c.noticesClose() || idle < idleAfter:
		return false
	case c.coordinates, c.shares && !c.redirected, c.library == slowproducer.Librdkafka && c.produces && !c.redirected:
		// The client would connect to the same coordinator again, lose its acknowledgements, or report that all brokers are down. So wait
		// for a request if possible.
		return now >= a.deadline-refreshWithin
	}
	return c.opened < a.drained || c.refreshed > 0 || idle >= slowestStep
}

// awaited reports whether the client may still need an agent that drains.
func (c *Conn) awaited(now time.Duration) bool {
	switch {
	case !c.agent.draining:
		return c.outdated(now) || (c.refreshesByClose() && c.last < c.agent.round().begins && c.agent.round().covers(c))
	case !c.at().Successor:
		return false
	case c.at().OneAddress:
		return c.asked && !c.retired
	case !c.asked:
		return now-c.opened < slowestStep
	case c.coordinates:
		return true
	case c.informed():
		return false
	case c.noticesClose(): // until it closes its own end
		return true
	case c.redirected:
		return now-c.last < refreshWithin
	}
	return c.produces || c.fetches
}

// Closed notes that the connection has ended.
func (c *Conn) Closed(now time.Duration) {
	a := c.agent
	switch {
	case c.at().OneAddress:
	case c.retired:
		// The client will ask any agent that it knows. If it was slow to notice, its next step is as slow. It may first try those that have left.
		slow := idleAfter + c.work + now - c.retiredAt
		a.await(now + linger + slow + min(time.Duration(len(a.departures))*connectTimeout, longestSearch))
	case c.produces && c.library == slowproducer.FranzGo && !c.redirected && now-c.last >= slowestStep:
		a.await(c.last + longestSleep) // franz-go closes a connection that is idle for 20 or 30 s
	}
}
