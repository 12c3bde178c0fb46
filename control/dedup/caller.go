package dedup

import "time"

// Longest is how far in the future the deadline in a call's ID may be, and how long a leader remembers a slot that isn't used.
const Longest = 5 * time.Minute

// ID is what all copies of a call have in common.
type ID struct {
	Caller uint64        // a random number of the client
	Slot   uint32        // the client uses the lowest numbers that are free
	Number uint64        // rises with each call in the slot
	Term   uint64        // 0: the client has no moment yet, so the leader refuses the copy and sends one
	Until  time.Duration // when the client gives up, by the clock of the term's leader
}

// Moment is a reading of a leader's clock.
type Moment struct {
	Term uint64
	At   time.Duration
}

// Caller gives the calls of one client their IDs. All times are by the client's clock.
type Caller struct {
	random  uint64
	moment  Moment
	asked   time.Duration // when the client sent the call whose answer carried the moment
	heard   time.Duration // when the answer came
	numbers []uint64      // of the latest call in each slot
	free    []uint32      // slots without a call. The one used last comes last and is used next, which tells the leader that its call has ended
}

// NewCaller returns a client without a moment.
func NewCaller(random uint64) *Caller { return &Caller{random: random} }

// Hear notes the moment in the answer to a call that was sent at asked. Old answers may come from an earlier leader, so it ignores them.
func (c *Caller) Hear(asked, now time.Duration, m Moment) {
	if asked >= c.asked {
		c.moment, c.asked, c.heard = m, asked, now
	}
}

// Term returns the term of the latest moment.
func (c *Caller) Term() uint64 { return c.moment.Term }

// Begin returns the ID of a new call, which the client abandons at until. End must follow.
func (c *Caller) Begin(now, until time.Duration) ID {
	if len(c.free) == 0 {
		c.free = append(c.free, uint32(len(c.numbers)))
		c.numbers = append(c.numbers, 0)
	}
	last := len(c.free) - 1
	slot := c.free[last]
	c.free = c.free[:last]
	return c.Renew(slot, now, until)
}

// Renew returns another ID for the call in a slot. Copies with the previous ID no longer count. If one was executed,
// the next one is executed again.
func (c *Caller) Renew(slot uint32, now, until time.Duration) ID {
	c.numbers[slot]++
	return ID{
		Caller: c.random, Slot: slot, Number: c.numbers[slot],
		Term: c.moment.Term, Until: c.moment.At + min(until, now+Longest) - c.heard,
	}
}

// End ends the call in a slot.
func (c *Caller) End(slot uint32) { c.free = append(c.free, slot) }
