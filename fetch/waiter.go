package fetch

import "github.com/isthmusdata/isthmus/internal/topic"

// waiter is one request that waits for its partitions: for need more bytes, or for any other change of
// its answer. It wakes at most once.
//
// Each partition keeps a list of its waiters, and a change of the partition wakes them. So a partition needs no
// goroutine, and nothing polls.
type waiter struct {
	need  int64
	wake  func() // called once, under the planner's lock: it must not block
	nodes []node
	woken bool
}

// node is a waiter's element in the list of one partition.
type node struct {
	w          *waiter
	next, prev *node
}

// waiting is the ring of nodes of one partition; the zero value is empty.
type waiting struct{ root node }

func (l *waiting) push(n *node) {
	if l.root.next == nil {
		l.root.next, l.root.prev = &l.root, &l.root
	}
	n.prev, n.next = l.root.prev, &l.root
	n.prev.next, n.next.prev = n, n
}

func (l *waiting) empty() bool { return l.root.next == nil || l.root.next == &l.root }

func (n *node) unlink() {
	if n.next != nil {
		n.prev.next, n.next.prev = n.next, n.prev
		n.next, n.prev = nil, nil
	}
}

// credit counts bytes that have become readable, and wakes the waiters that now have enough.
func (l *waiting) credit(bytes int64) {
	l.each(func(w *waiter) {
		if w.need -= bytes; w.need <= 0 {
			w.finish()
		}
	})
}

// wakeAll wakes all waiters: the partition has changed in another way than by new records.
func (l *waiting) wakeAll() { l.each((*waiter).finish) }

// each calls f, which may finish the waiter, for all of them.
func (l *waiting) each(f func(*waiter)) {
	if l.root.next == nil {
		return
	}
	for n := l.root.next; n != &l.root; {
		w := n.w
		n = n.next // not a node of w, which finish unlinks: a waiter is in a list at most once
		f(w)
	}
}

// finish wakes the waiter and removes it from all lists.
func (w *waiter) finish() {
	if w.woken {
		return
	}
	w.woken = true
	w.leave()
	w.wake()
}

// leave removes the waiter from all lists.
func (w *waiter) leave() {
	for i := range w.nodes {
		w.nodes[i].unlink()
	}
	w.nodes = nil
}

// wait adds w to the list of every partition that the planner tracks.
func (p *planner) wait(w *waiter, partitions []topic.Partition) {
	w.nodes = make([]node, len(partitions))
	for i, part := range partitions {
		w.nodes[i].w = w
		t := p.tracks[part]
		if t == nil || (t.waiting.root.prev != nil && t.waiting.root.prev.w == w) {
			continue // not tracked, or named twice
		}
		t.waiting.push(&w.nodes[i])
	}
}
