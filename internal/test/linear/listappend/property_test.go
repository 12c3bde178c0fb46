package listappend

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// cluster is a simulated cluster that keeps Kafka's promises, and its clients, whose history it records.
type cluster struct {
	t       *rapid.T
	logs    [3][]entry
	offsets [3]int64 // of the group
	clients []*client
	begun   map[string]int // transactions by transactional id, for their names
	value   int64
	reads   int
	h       History
}

// entry is a record, or the marker at the end of a transaction.
type entry struct {
	value int64
	of    *running
}

// running is a transaction as the cluster sees it.
type running struct {
	index     int // in the history
	ended     bool
	committed bool
	offsets   map[int]int64
}

// client has one open transaction at most. The first two only write, and the others process records: each partition has one processor.
type client struct {
	id   string
	owns []int
	tx   *running
}

func newCluster(t *rapid.T) *cluster {
	return &cluster{t: t, begun: map[string]int{}, clients: []*client{{id: "v"}, {id: "w"}, {id: "p", owns: []int{0, 1}}, {id: "q", owns: []int{2}}}}
}

func (c *cluster) draw(n int, what string) int { return rapid.IntRange(0, n-1).Draw(c.t, what) }

func partition(p int) Partition { return Partition{"events", int32(p)} }

func (c *cluster) begin(id string) *running {
	c.begun[id]++
	c.h.Transactions = append(c.h.Transactions, Transaction{Name: fmt.Sprintf("%s.%d", id, c.begun[id]), ID: id, Outcome: Aborted})
	return &running{index: len(c.h.Transactions) - 1, offsets: map[int]int64{}}
}

func (c *cluster) told(tx *running) *Transaction { return &c.h.Transactions[tx.index] }

func (c *cluster) append(tx *running, p int, of int64) {
	c.value++
	t := c.told(tx)
	t.Appends = append(t.Appends, Append{Record{partition(p), int64(len(c.logs[p])), c.value}, of})
	c.logs[p] = append(c.logs[p], entry{c.value, tx})
}

// end ends a transaction. Its client learns the outcome or not.
func (c *cluster) end(tx *running, commit, learns bool) {
	tx.ended, tx.committed = true, commit
	for p := range c.logs {
		if slices.ContainsFunc(c.logs[p], func(e entry) bool { return e.of == tx }) {
			c.logs[p] = append(c.logs[p], entry{0, tx})
		}
		if offset, ok := tx.offsets[p]; ok && commit {
			c.offsets[p] = offset
		}
	}
	switch t := c.told(tx); {
	case !learns:
		t.Outcome = Unknown
	case commit:
		t.Outcome = Committed
	}
}

// stable returns the records before an offset that a read_committed consumer may see, and where it stops.
func (c *cluster) stable(p int, from int64, most int) (all []Entry, next int64) {
	for next = from; next < int64(len(c.logs[p])) && c.logs[p][next].of.ended && len(all) < most; next++ {
		if e := c.logs[p][next]; e.of.committed && e.value != 0 {
			all = append(all, Entry{next, e.value})
		}
	}
	return all, next
}

// process begins a transaction that consumes some records.
func (c *cluster) process(cl *client, most int) {
	cl.tx = c.begin(cl.id)
	for _, p := range cl.owns {
		entries, next := c.stable(p, c.offsets[p], most)
		if next == c.offsets[p] {
			continue
		}
		cl.tx.offsets[p] = next
		t := c.told(cl.tx)
		t.Group, t.Offsets = "g", append(t.Offsets, GroupOffset{"g", partition(p), next})
		for _, e := range entries {
			t.Consumed = append(t.Consumed, Record{partition(p), e.Offset, e.Value})
		}
	}
	for _, r := range slices.Clone(c.told(cl.tx).Consumed) {
		if !c.isResult(r.Value) {
			c.append(cl.tx, c.draw(len(c.logs), "to"), r.Value)
		}
	}
}

func (c *cluster) isResult(value int64) bool {
	return slices.ContainsFunc(c.h.Transactions, func(t Transaction) bool {
		return slices.ContainsFunc(t.Appends, func(a Append) bool { return a.Value == value && a.Of != 0 })
	})
}

// step lets a client do something.
func (c *cluster) step() {
	cl := c.clients[c.draw(len(c.clients), "client")]
	switch action := c.draw(10, "action"); {
	case cl.tx == nil && cl.owns != nil:
		c.process(cl, 1+action)
	case cl.tx == nil:
		cl.tx = c.begin(cl.id)
	case action < 2:
		c.read(c.draw(len(c.logs), "from"), c.draw(20, "most"))
	case action < 6 && cl.owns == nil:
		c.append(cl.tx, c.draw(len(c.logs), "to"), 0)
	default:
		c.end(cl.tx, action < 9, c.draw(4, "learns") > 0)
		cl.tx = nil
	}
}

func (c *cluster) read(p, most int) {
	c.reads++
	entries, _ := c.stable(p, 0, most)
	c.h.Reads = append(c.h.Reads, Read{Reader: fmt.Sprint("r", c.reads), Partition: partition(p), Entries: entries})
}

// finish ends all transactions, processes what is left, and reads everything.
func (c *cluster) finish() History {
	for _, cl := range c.clients {
		if cl.tx != nil {
			c.end(cl.tx, false, true)
		}
	}
	for slices.ContainsFunc([]int{0, 1, 2}, func(p int) bool { return c.offsets[p] < int64(len(c.logs[p])) }) {
		for _, cl := range c.clients[2:] {
			c.process(cl, 1000)
			c.end(cl.tx, true, true)
		}
	}
	for p := range c.logs {
		c.read(p, 1<<30)
		c.h.Reads[len(c.h.Reads)-1].Complete = true
		c.h.Groups = append(c.h.Groups, GroupOffset{"g", partition(p), c.offsets[p]})
	}
	return c.h
}

// TestNothingIsFoundInACorrectLog: whatever clients do, and whatever they learn of it, a cluster that keeps its promises is never blamed.
func TestNothingIsFoundInACorrectLog(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := newCluster(t)
		for range c.draw(120, "steps") {
			c.step()
		}
		if found := Check(c.finish()); found != nil {
			t.Fatal(Summary(found))
		}
	})
}

// faults are ways to break the promises, each with the findings that it may cause.
var faults = map[string]struct {
	cause func(*cluster)
	kinds []Kind
}{
	"a record is lost": {func(c *cluster) {
		tx := c.begin("x")
		c.append(tx, 0, 0)
		c.append(tx, 1, 0)
		c.logs[1][len(c.logs[1])-1].value = 0
		c.end(tx, true, true)
	}, []Kind{Lost}},
	"a commit reaches one partition of two": {func(c *cluster) {
		tx := c.begin("x")
		c.append(tx, 0, 0)
		c.append(tx, 1, 0)
		c.logs[1][len(c.logs[1])-1].of = &running{ended: true}
		c.end(tx, true, false)
	}, []Kind{Torn}},
	"an aborted record can be read": {func(c *cluster) {
		tx := c.begin("x")
		c.append(tx, 0, 0)
		c.logs[0][len(c.logs[0])-1].of = &running{ended: true, committed: true}
		c.end(tx, false, true)
	}, []Kind{AbortedRead}},
	"a record is appended twice": {func(c *cluster) {
		tx := c.begin("x")
		c.append(tx, 0, 0)
		c.logs[0] = append(c.logs[0], entry{c.value, tx})
		c.end(tx, true, true)
	}, []Kind{Duplicate}},
	"two records are appended in the wrong order": {func(c *cluster) {
		tx := c.begin("x")
		c.append(tx, 0, 0)
		c.append(tx, 0, 0)
		slices.Reverse(c.told(tx).Appends)
		c.end(tx, true, true)
	}, []Kind{Reordered}},
	"a reader goes past an open transaction": {func(c *cluster) {
		slow, fast := c.begin("x"), c.begin("y")
		c.append(slow, 0, 0)
		c.append(fast, 0, 0)
		c.end(fast, true, true)
		open := map[*running]bool{}
		for _, e := range c.logs[0] {
			open[e.of] = open[e.of] || !e.of.ended
			e.of.ended = true
		}
		c.read(0, 1000)
		for tx, is := range open {
			tx.ended = !is
		}
		c.end(slow, true, true)
	}, []Kind{Disagreement}},
	"a fenced process can commit": {func(c *cluster) {
		old, next := c.begin("x"), c.begin("x")
		c.append(old, 0, 0)
		c.append(next, 0, 0)
		c.end(next, true, true)
		c.end(old, true, true)
		c.told(old).Fenced = true
	}, []Kind{Zombie}},
	"a fenced process commits, and its client learns of an error": {func(c *cluster) {
		old, next := c.begin("x"), c.begin("x")
		c.append(old, 0, 0)
		c.append(next, 0, 0)
		c.end(next, true, true)
		c.end(old, true, false)
		c.told(old).Fenced = true
	}, []Kind{AbortedRead}},
	"a fenced process appends after the next one": {func(c *cluster) {
		old, next := c.begin("x"), c.begin("x")
		c.append(next, 0, 0)
		c.end(next, true, true)
		c.append(old, 0, 0)
		c.end(old, true, false)
	}, []Kind{Reordered}},
	"the offsets of a commit are lost": {func(c *cluster) {
		c.consume(true, func(tx *running) { clear(tx.offsets) })
	}, []Kind{Repeated}},
	"the offsets of an aborted transaction are committed": {func(c *cluster) {
		c.consume(false, func(tx *running) { c.offsets[0] = tx.offsets[0] })
	}, []Kind{Skipped, AbortedRead}},
	"two transactions read from each other": {func(c *cluster) {
		a, b := c.begin("x"), c.begin("y")
		for i, tx := range []*running{a, b} {
			c.append(tx, i, 0)
		}
		for i, tx := range []*running{a, b} {
			from := c.told([]*running{b, a}[i]).Appends[0].Record
			c.told(tx).Consumed = []Record{from}
		}
		c.end(a, true, true)
		c.end(b, true, true)
	}, []Kind{Cycle}},
}

// consume lets a processor consume a record, and disturbs the end of its transaction.
func (c *cluster) consume(commit bool, disturb func(*running)) {
	for _, cl := range c.clients {
		if cl.tx != nil {
			c.end(cl.tx, true, true)
			cl.tx = nil
		}
	}
	tx := c.begin("x")
	c.append(tx, 0, 0)
	c.end(tx, true, true)
	p := c.clients[2]
	c.process(p, 1000)
	disturb(p.tx)
	c.end(p.tx, commit, true)
	p.tx = nil
}

// TestFaultsAreFound: each fault is identified correctly, among many transactions without a fault.
func TestFaultsAreFound(t *testing.T) {
	for name, fault := range faults {
		t.Run(name, func(t *testing.T) {
			rapid.Check(t, func(t *rapid.T) {
				c := newCluster(t)
				for range c.draw(60, "steps before") {
					c.step()
				}
				fault.cause(c)
				for range c.draw(60, "steps after") {
					c.step()
				}
				found := Check(c.finish())
				if found == nil {
					t.Fatal("nothing is found")
				}
				for _, f := range found {
					if !slices.Contains(fault.kinds, f.Kind) {
						t.Fatalf("want only %v:\n%s", fault.kinds, Summary(found))
					}
				}
			})
		})
	}
}
