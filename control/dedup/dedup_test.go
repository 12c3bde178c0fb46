package dedup

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

// simulation is some clients, a network that loses and delays messages, and leaders one after the other.
type simulation struct {
	t      *testing.T
	rng    *rand.Rand
	now    time.Duration
	events []event // by time
	leader *Leader[*work]
	seen   map[string]int
}

type event struct {
	at time.Duration
	do func()
}

type client struct {
	*Caller
	ahead time.Duration // of its clock
}

// attempts is a call of a client.
type attempts struct {
	by       *client
	id       ID
	until    time.Duration // when the client gives up
	over     bool
	answered bool
	executed map[uint64]bool // terms
}

// work is the execution of a call.
type work struct {
	ended   bool
	waiting []func()
}

func (w *simulation) after(d time.Duration, do func()) {
	at, _ := slices.BinarySearchFunc(w.events, w.now+d, func(e event, at time.Duration) int { return cmp.Compare(e.at, at) })
	w.events = slices.Insert(w.events, at, event{w.now + d, do})
}

// between returns mostly a time near low.
func (w *simulation) between(low, high time.Duration) time.Duration {
	if w.rng.IntN(10) > 0 {
		high = 2 * low
	}
	return low + time.Duration(w.rng.Int64N(int64(high-low)))
}

func (w *simulation) run(until time.Duration) {
	for w.events[0].at < until && !w.t.Failed() {
		e := w.events[0]
		w.events = w.events[1:]
		w.now = e.at
		e.do()
	}
}

func (w *simulation) elect() {
	w.leader = NewLeader[*work](w.rng.Uint64()|1, 1<<30)
	w.after(w.between(time.Minute, 20*time.Minute), w.elect)
}

// begin begins a call, which the client sends until it gets an answer or gives up.
func (w *simulation) begin(c *client) {
	a := &attempts{by: c, until: w.now + w.between(time.Second, 10*time.Minute), executed: map[uint64]bool{}}
	a.id = c.Begin(w.now+c.ahead, a.until+c.ahead)
	w.send(a)
	w.after(w.between(300*time.Millisecond, time.Minute), func() { w.begin(c) })
	w.after(a.until-w.now, func() { w.end(a, false) })
}

func (w *simulation) end(a *attempts, answered bool) {
	if !a.over {
		a.over, a.answered = true, answered
		a.by.End(a.id.Slot)
	}
}

func (w *simulation) send(a *attempts) {
	if a.over {
		return
	}
	if a.id.Term != a.by.Term() {
		a.id = a.by.Renew(a.id.Slot, w.now+a.by.ahead, a.until+a.by.ahead)
	}
	id, sent := a.id, w.now
	w.after(w.between(time.Millisecond, 10*time.Minute), func() { w.arrive(a, id, sent) })
	w.after(w.between(500*time.Millisecond, 10*time.Second), func() { w.send(a) })
}

func (w *simulation) arrive(a *attempts, id ID, sent time.Duration) {
	call, verdict := w.leader.Receive(w.now, "g", id)
	term := w.leader.term
	answer := func() {
		if w.leader.term == term && w.rng.IntN(4) > 0 {
			w.after(w.between(time.Millisecond, time.Minute), func() { w.end(a, true) })
		}
	}
	switch verdict {
	case Late:
		w.seen["late"]++
		m := w.leader.Moment(w.now)
		w.after(w.between(time.Millisecond, time.Minute), func() {
			a.by.Hear(sent+a.by.ahead, w.now+a.by.ahead, m)
			if !a.over && a.id == id {
				a.id = a.by.Renew(id.Slot, w.now+a.by.ahead, a.until+a.by.ahead)
			}
		})
	case Again:
		w.seen["again"]++
		if x := call.Value; !x.ended {
			x.waiting = append(x.waiting, func() { w.arrive(a, id, sent) })
		} else {
			answer()
		}
	case First:
		w.seen["first"]++
		switch {
		case a.answered:
			w.t.Errorf("executed after its answer: %+v", id)
		case w.now > a.until:
			w.t.Errorf("executed %s after its client has given up: %+v", w.now-a.until, id)
		case a.executed[term]:
			w.t.Errorf("executed twice in a term: %+v", id)
		}
		x, of := &work{}, w.leader
		call.Value = x
		refused := w.rng.IntN(5) == 0
		a.executed[term] = !refused
		w.after(w.between(time.Millisecond, 10*time.Second), func() {
			if x.ended = true; refused {
				of.Void(call)
			} else {
				of.Ended(call, 100)
				answer()
			}
			for _, next := range x.waiting {
				next()
			}
		})
	}
}

// TestACallIsExecutedOnceInATerm: whatever the network does, and never after the client has an answer or has given up.
func TestACallIsExecutedOnceInATerm(t *testing.T) {
	all := map[string]int{}
	for seed := range uint64(20) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			w := &simulation{t: t, rng: rand.New(rand.NewPCG(seed, 0)), seen: all, now: time.Hour}
			w.elect()
			for range 3 {
				w.begin(&client{NewCaller(w.rng.Uint64()), time.Duration(w.rng.Int64N(int64(48*time.Hour))) - 24*time.Hour})
			}
			w.run(w.now + 30*time.Minute)
		})
	}
	for _, what := range []string{"first", "again", "late"} {
		if all[what] < 1000 {
			t.Errorf("only %d copies are %s", all[what], what)
		}
	}
}

// TestClocksThatDisagree: an ID whose end is too far ahead is refused, because the leader would forget it too early.
func TestClocksThatDisagree(t *testing.T) {
	l := NewLeader[int](7, 1<<20)
	for until, want := range map[time.Duration]Verdict{time.Hour + Longest: First, time.Hour + Longest + 1: Late, time.Hour: First, time.Hour - 1: Late} {
		if _, got := l.Receive(time.Hour, "g", ID{Caller: uint64(until), Number: 1, Term: 7, Until: until}); got != want {
			t.Errorf("until %s: %d, want %d", until, got, want)
		}
	}
}

// TestGroupsHaveTheirOwnMemory: a group that has used its budget is served without memory, and others as before.
func TestGroupsHaveTheirOwnMemory(t *testing.T) {
	l := NewLeader[int](7, 10*callBytes)
	id := func(caller uint64, number uint64) ID {
		return ID{Caller: caller, Number: number, Term: 7, Until: time.Second}
	}
	receive := func(now time.Duration, group string, id ID, want Verdict) *Call[int] {
		t.Helper()
		call, got := l.Receive(now, group, id)
		if got != want {
			t.Errorf("at %s, %s: %+v is %d, want %d", now, group, id, got, want)
		}
		return call
	}
	first := receive(0, "honest", id(1, 1), First)
	for caller := range uint64(100) {
		receive(0, "hostile", id(caller, 1), First)
	}
	receive(0, "hostile", id(3, 1), Again)
	receive(0, "hostile", id(99, 1), First)
	receive(0, "honest", id(1, 1), Again)
	if l.Ended(first, 10*callBytes) {
		t.Error("a large answer is within the budget")
	}
	if !l.Ended(first, callBytes) {
		t.Error("there is no room for a small answer")
	}
	receive(0, "honest", id(1, 2), First)
	if got := l.groups["honest"].bytes(); got != callBytes {
		t.Errorf("the next call in a slot leaves %d bytes in use", got)
	}

	// Unused slots are freed.
	next := id(1, 3)
	next.Until = 2 * Longest
	receive(Longest, "honest", next, First)
	next.Until = 3 * Longest
	receive(2*Longest, "honest", next, Again)
	if l.groups["hostile"] != nil || l.groups["honest"].bytes() != callBytes {
		t.Errorf("%d groups are remembered", len(l.groups))
	}
}
