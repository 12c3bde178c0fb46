package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/pipeline"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/produce"
)

// link is the connection over which an agent relays batches. For its target, it is like that of a client.
type link struct {
	from     *agent
	conn     *conn
	waiting  []relayed
	down     bool // the writer was told not to use it any more
	finished bool
}

// relayed is a batch without an answer, with the copy that stands for it at the target.
type relayed struct {
	batch *produce.Batch
	copy  *batchCopy
}

// openLink connects to an agent before this one, as agents with lower node ids are the targets of others.
func (a *agent) openLink() {
	a.later(a.w.between(time.Millisecond, 50*time.Millisecond), "open link", func() {
		before := a.w.agents[:slices.Index(a.w.agents, a)]
		var target *agent
		if len(before) > 0 {
			target = before[a.w.rng.IntN(len(before))]
		}
		if target == nil || !target.accepts() || target.frozen || target.earlier || a.earlier {
			a.input(func() { a.writer.LinkDown(a.clock()) })
			return
		}
		a.w.logf("%s has a link to %s", a.name, target.name)
		l, life := &link{from: a}, a.life
		l.conn = dial(target, l.answered, func(*conn) {
			if a.life == life {
				l.lost()
			}
		})
		a.link, l.conn.link = l, new(pipeline.Link)
		a.later(a.w.between(time.Second, 20*time.Second), "another target", l.end)
		if a.w.chance(0.5) {
			a.later(a.w.between(100*time.Millisecond, 5*time.Second), "link breaks", l.conn.close)
		}
		a.input(func() { a.writer.LinkUp(a.clock()) })
	})
}

// end tells the writer to stop using the link.
func (l *link) end() {
	if a := l.from; !l.down {
		l.down = true
		a.input(func() { a.writer.LinkDown(a.clock()) })
	}
}

func (a *agent) relay(b *produce.Batch) {
	x, l := b.Ref.(*batchCopy), a.link
	a.w.logf("%s relays %s", a.name, x)
	a.w.saw("relayed")
	delete(a.waiting, x)
	if l.conn.closed && len(l.waiting) == 0 {
		a.later(0, "link had closed", func() {
			a.input(func() {
				a.writer.Relayed(a.clock(), b, &produce.Answer{Code: kafka.NotEnoughReplicas, Offset: topic.NoOffset})
			})
		})
	} else {
		there := *x
		there.waited, there.relayed, there.source, there.lowest = b.Waited, false, x, b.Turn.Lowest
		l.waiting = append(l.waiting, relayed{b, &there})
		l.conn.send(&there)
	}
	x.sent, x.relayed = true, true
}

func (l *link) answered(x *batchCopy, answer produce.Answer) {
	a := l.from
	i := slices.IndexFunc(l.waiting, func(r relayed) bool { return r.copy == x })
	b := l.waiting[i].batch
	if l.waiting = slices.Delete(l.waiting, i, i+1); l.finished && len(l.waiting) == 0 {
		l.conn.close()
	}
	life := a.life
	if l.conn.link.Dropped() {
		l.end()
	}
	if a.life == life {
		a.input(func() { a.writer.Relayed(a.clock(), b, &answer) })
	}
}

func (l *link) lost() {
	a, life := l.from, l.from.life
	l.end()
	for len(l.waiting) > 0 && a.life == life { // an agent that is stopping may end with any answer
		b := l.waiting[0].batch
		l.waiting = l.waiting[1:]
		a.w.saw("link lost")
		a.input(func() { a.writer.Relayed(a.clock(), b, nil) })
	}
}

// closeLink closes the link when it has all answers, or after 5 s.
func (a *agent) closeLink() {
	l := a.link
	if l == nil || l.finished {
		return
	}
	if l.finished = true; len(l.waiting) == 0 {
		l.conn.close()
	}
	a.later(5*time.Second, "link closes", l.conn.close)
}

// newSteadyProducer returns an idempotent producer whose agent relays most of its batches.
func newSteadyProducer(w *World, index int) *idempotent {
	c := newIdempotent(w, index, librdkafka, 1, 200)
	c.steady, c.delay = true, w.between(0, 30*time.Second)
	return c
}

// steady is a producer without a producer id that sends small batches at a steady pace, many at a time, and never again. Its agent
// would relay them if they had one. Those that one connection acknowledges must be placed in the order in which they were sent.
type steady struct {
	w           *World
	index       int
	next, count int
	conn        *conn
	last        topic.Offset // acknowledged on conn
}

func (p *steady) run()       { p.w.after(p.w.between(0, 30*time.Second), "steady", p.send) }
func (p *steady) done() bool { return p.next == p.count }

func (p *steady) describe() string {
	return fmt.Sprintf("client %d (steady): batch %d of %d", p.index, p.next, p.count)
}

func (p *steady) send() {
	a := p.w.agents[len(p.w.agents)-1]
	if a.accepts() {
		if p.conn == nil || p.conn.closed {
			p.conn, p.last = dial(a, p.received, func(*conn) {}), topic.NoOffset
		}
		p.conn.send(&batchCopy{batch: batchID{p.index, p.next}, try: 1, producer: -1, records: 1})
	}
	if p.next++; !p.done() {
		p.w.after(p.w.between(20*time.Millisecond, 250*time.Millisecond), "steady", p.send)
	}
}

func (p *steady) received(x *batchCopy, a produce.Answer) {
	if a.Code != 0 {
		return
	}
	if a.Offset <= p.last {
		p.w.violated("I5 order: %s is placed at %d, and an earlier batch of its connection at %d", x, a.Offset, p.last)
	}
	p.last = a.Offset
}
