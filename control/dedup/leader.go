package dedup

import "time"

// Verdict says what to do with a copy.
type Verdict int

const (
	// First means that the call must be executed. Ended or Void must follow.
	First Verdict = iota
	// Again means that another copy is being executed or has been.
	Again
	// Late means that the copy must have no effect.
	Late
)

// Leader remembers the calls of one term. T is what its owner keeps for each, such as the answer.
type Leader[T any] struct {
	term    uint64
	budget  int
	groups  map[string]*group[T]
	rotated time.Duration
}

// Call is a call that a leader remembers.
type Call[T any] struct {
	Value T

	number uint64
	void   bool // it was not executed
	bytes  int
	group  *group[T]
	in     *generation[T] // nil: it is not remembered
}

// group holds the calls from the clients of one agent group. They can't use the budget of others.
type group[T any] struct {
	young, old *generation[T]
}

// generation holds the slots whose latest copy came in one interval of Longest.
type generation[T any] struct {
	calls map[slot]*Call[T]
	bytes int
}

type slot struct {
	caller uint64
	number uint32
}

// callBytes is roughly the memory that a call needs without its answer.
const callBytes = 256

// NewLeader begins a term with a random number other than 0. budget is for each group, in bytes.
func NewLeader[T any](term uint64, budget int) *Leader[T] {
	return &Leader[T]{term: term, budget: budget, groups: map[string]*group[T]{}}
}

// Moment returns the current moment.
func (l *Leader[T]) Moment(now time.Duration) Moment { return Moment{l.term, now} }

// Receive decides what to do with a copy from a client of a group. If the group has used its budget, the call isn't
// remembered. Then each copy that comes before its client gives up is the first one.
func (l *Leader[T]) Receive(now time.Duration, name string, id ID) (*Call[T], Verdict) {
	if id.Term != l.term || id.Until > now+Longest {
		return nil, Late
	}
	if now >= l.rotated+Longest {
		l.rotate(now)
	}
	g := l.groups[name]
	if g == nil {
		g = &group[T]{newGeneration[T](), newGeneration[T]()}
		l.groups[name] = g
	}
	at := slot{id.Caller, id.Slot}
	c := g.find(at)
	switch {
	case c != nil && id.Number < c.number:
		return nil, Late
	case c != nil && id.Number == c.number && !c.void:
		return c, Again
	case id.Overdue(now):
		return nil, Late
	}
	next := &Call[T]{number: id.Number, group: g}
	if c != nil {
		c.resize(-c.bytes)
		c.in = nil
	} else if g.bytes()+callBytes > l.budget {
		return next, First
	}
	g.young.calls[at], next.in = next, g.young
	next.resize(callBytes)
	return next, First
}

// Void records that a call was not executed. Its next copy is the first one again.
func (l *Leader[T]) Void(c *Call[T]) { c.void = true }

// Ended reports whether there is room for a call's answer.
func (l *Leader[T]) Ended(c *Call[T], bytes int) bool {
	if c.in == nil || c.group.bytes()+bytes > l.budget {
		return false
	}
	c.resize(bytes)
	return true
}

// rotate forgets the slots that had no copy for Longest. Copies of their calls can no longer take effect.
func (l *Leader[T]) rotate(now time.Duration) {
	l.rotated = now
	for name, g := range l.groups {
		if g.old, g.young = g.young, newGeneration[T](); len(g.old.calls) == 0 {
			delete(l.groups, name)
		}
	}
}

func newGeneration[T any]() *generation[T] { return &generation[T]{calls: map[slot]*Call[T]{}} }

func (g *group[T]) bytes() int { return g.young.bytes + g.old.bytes }

// find returns the latest call in a slot, and moves it to the young generation.
func (g *group[T]) find(at slot) *Call[T] {
	if c := g.young.calls[at]; c != nil {
		return c
	}
	c := g.old.calls[at]
	if c != nil {
		delete(g.old.calls, at)
		bytes := c.bytes
		c.resize(-bytes)
		g.young.calls[at], c.in = c, g.young
		c.resize(bytes)
	}
	return c
}

func (c *Call[T]) resize(by int) {
	c.bytes += by
	c.in.bytes += by
}
