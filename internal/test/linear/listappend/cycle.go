package listappend

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// order is a graph of the events of a history. An edge leads from an event to one that comes later. There are four events:
//
//	begin    of a transaction. What it consumed was read before
//	end      of a transaction: its outcome was decided
//	append   of a record
//	settled  everything up to a record had ended, so consumers could read it
//
// The records of a partition form two chains, so the graph has few edges.
type order struct {
	events []event
	next   [][]edge
}

type event struct {
	kind eventKind
	t    *Transaction
	at   Record // of append and settled
}

type eventKind int

const (
	begin eventKind = iota
	end
	appended
	settled
)

// edge leads to a later event. Some edges need a sentence in a finding.
type edge struct {
	to    int
	words int
}

func (o *order) add(e event) int {
	o.events, o.next = append(o.events, e), append(o.next, nil)
	return len(o.events) - 1
}

func (o *order) edge(from, to, words int) { o.next[from] = append(o.next[from], edge{to, words}) }

// checkCycles looks for events that came before themselves.
func (c *checker) checkCycles() {
	o := c.order()
	for _, part := range o.components() {
		if cycle := o.shortest(part); cycle != nil {
			c.report(Cycle, nil, "something happened before itself:\n%s", o.describe(cycle))
		}
	}
}

// order builds the graph from all transactions that had an effect.
func (c *checker) order() *order {
	o := &order{}
	type record struct {
		Record
		begin, end int
	}
	records := map[Partition][]record{}
	latest := map[string]int{} // end of the latest transaction, by transactional id
	begins := map[*Transaction]int{}
	for i := range c.h.Transactions {
		t := &c.h.Transactions[i]
		if t.Outcome != Committed && !slices.ContainsFunc(t.Appends, func(a Append) bool { return a.Offset != Unacknowledged }) {
			continue // it may never have reached the cluster, so its time is unknown
		}
		first, last := o.add(event{kind: begin, t: t}), o.add(event{kind: end, t: t})
		o.edge(first, last, 0)
		if before, known := latest[t.ID]; known {
			o.edge(before, first, 1)
		}
		latest[t.ID] = last
		begins[t] = first
		for _, a := range t.Appends {
			if a.Offset != Unacknowledged {
				records[a.Partition] = append(records[a.Partition], record{a.Record, first, last})
			}
		}
	}
	chains := map[Partition][]int{} // events of the kind settled
	for _, p := range slices.SortedFunc(maps.Keys(records), Partition.compare) {
		all := records[p]
		slices.SortFunc(all, func(a, b record) int { return cmp.Compare(a.Offset, b.Offset) })
		for i, r := range all {
			a, s := o.add(event{appended, o.events[r.begin].t, r.Record}), o.add(event{settled, o.events[r.begin].t, r.Record})
			o.edge(r.begin, a, 1)
			o.edge(a, r.end, 0)
			o.edge(r.end, s, 1)
			if i > 0 {
				o.edge(a-2, a, 0)
				o.edge(s-2, s, 0)
			}
			chains[p] = append(chains[p], s)
		}
	}
	for i := range c.h.Transactions {
		first, known := begins[&c.h.Transactions[i]]
		if !known {
			continue
		}
		for _, r := range c.h.Transactions[i].Consumed {
			chain := chains[r.Partition]
			after, _ := slices.BinarySearchFunc(chain, r.Offset+1, func(s int, offset int64) int { return cmp.Compare(o.events[s].at.Offset, offset) })
			if after > 0 {
				o.edge(chain[after-1], first, 0)
			}
		}
	}
	return o
}

// components returns the sets of events that all come before each other, by Tarjan's algorithm. Events without a cycle are left out.
func (o *order) components() (all [][]int) {
	const unseen = 0
	index, low := make([]int, len(o.events)), make([]int, len(o.events))
	onStack := make([]bool, len(o.events))
	var stack []int
	count := unseen
	var visit func(int)
	visit = func(v int) {
		count++
		index[v], low[v] = count, count
		stack, onStack[v] = append(stack, v), true
		for _, e := range o.next[v] {
			if index[e.to] == unseen {
				visit(e.to)
				low[v] = min(low[v], low[e.to])
			} else if onStack[e.to] {
				low[v] = min(low[v], index[e.to])
			}
		}
		if low[v] != index[v] {
			return
		}
		at := len(stack) - 1
		for onStack[v] {
			onStack[stack[at]] = false
			at--
		}
		if part := stack[at+1:]; len(part) > 1 {
			all = append(all, slices.Clone(part))
		}
		stack = stack[:at+1]
	}
	for v := range o.events {
		if index[v] == unseen {
			visit(v)
		}
	}
	return all
}

// shortest returns the cycle in a component that has the shortest explanation. Every cycle includes the beginning of a transaction.
func (o *order) shortest(part []int) (best []int) {
	within := make(map[int]bool, len(part))
	for _, v := range part {
		within[v] = true
	}
	fewest := 0
	for _, start := range part {
		if o.events[start].kind != begin {
			continue
		}
		if cycle, words := o.around(start, within); best == nil || words < fewest {
			best, fewest = cycle, words
		}
	}
	return best
}

// around returns the path with the shortest explanation from an event back to itself. It exists because the event is in a component.
func (o *order) around(start int, within map[int]bool) (path []int, words int) {
	back := len(o.events) // stands for start at the end of the path
	from, distance := map[int]int{}, map[int]int{start: 0}
	now, later := []int{start}, []int(nil) // events that need this many words, and one more
	for ; ; now, later, words = later, nil, words+1 {
		for len(now) > 0 {
			v := now[len(now)-1]
			now = now[:len(now)-1]
			if v == back {
				for v = from[back]; v != start; v = from[v] {
					path = append(path, v)
				}
				path = append(path, start)
				slices.Reverse(path)
				return path, words
			}
			if distance[v] < words {
				continue // there was a shorter path
			}
			for _, e := range o.next[v] {
				to := e.to
				if to == start {
					to = back
				}
				if d, reached := distance[to]; !within[e.to] || (reached && d <= words+e.words) {
					continue
				}
				distance[to], from[to] = words+e.words, v
				if e.words == 0 {
					now = append(now, to)
				} else {
					later = append(later, to)
				}
			}
		}
	}
}

// describe returns a line for each step of a cycle that starts with the beginning of a transaction.
func (o *order) describe(cycle []int) string {
	var lines []string
	for i := 0; i < len(cycle); i++ {
		first, last := o.events[cycle[i]], o.events[cycle[i]]
		for i+1 < len(cycle) && o.events[cycle[i+1]].kind == first.kind { // along the chain of a partition
			i++
			last = o.events[cycle[i]]
		}
		next := o.events[cycle[(i+1)%len(cycle)]]
		switch {
		case first.kind == appended && first.t != last.t:
			lines = append(lines, fmt.Sprintf("%s appended %d before %s appended %d, because they are at the offsets %d and %d of %s",
				first.t.Name, first.at.Value, last.t.Name, last.at.Value, first.at.Offset, last.at.Offset, first.at.Partition))
		case first.kind == settled:
			lines = append(lines, fmt.Sprintf("%s ended before %s began, because %s had consumed %s up to offset %d, and %d of %s is at offset %d",
				first.t.Name, next.t.Name, next.t.Name, first.at.Partition, last.at.Offset, first.at.Value, first.t.Name, first.at.Offset))
		case first.kind == end && next.kind == begin:
			lines = append(lines, fmt.Sprintf("%s ended before %s began, because both have the transactional id %s", first.t.Name, next.t.Name, first.t.ID))
		}
	}
	return "  " + strings.Join(lines, "\n  ")
}
