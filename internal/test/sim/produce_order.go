package sim

import (
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/pipeline"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/produce"
)

// This file has the faults by which an agent drops or delays one batch and could pass a later one, and the checks that it doesn't.
//
// Agents and the control plane each prevent the loss of a record on their own. So agents are checked by what they commit, and against a
// control plane of an earlier version. The control plane is checked against agents of an earlier version, which let batches pass.

// rulesWithoutWitness are the last rules under which a batch is placed over a gap only because it is repeated. They lose records if an
// agent lets the same batch pass twice. So under these rules, agents of an earlier version let only first tries pass.
const rulesWithoutWitness = 9

// turn gives a copy its turn, as the handler or the relay's server does.
func (a *agent) turn(x *batchCopy) pipeline.Turn {
	switch {
	case a.earlier && (x.try == 1 || a.w.rules > rulesWithoutWitness):
		return pipeline.Turn{}
	case x.conn.link != nil:
		return x.conn.link.Arrive(x.lowest)
	case x.producer < 0:
		return x.conn.turns.ArrivePlain()
	}
	return x.conn.turns.Arrive(pipeline.LaneOf(x.producer, "", topic.ID{}, x.partition), x.epoch, x.sequence)
}

// withoutOrder returns a commit as an agent of an earlier version sends it.
func withoutOrder(c *segment.Commit) *segment.Commit {
	earlier := *c
	earlier.Manifest.Rows = slices.Clone(c.Manifest.Rows)
	for i := range earlier.Manifest.Rows {
		earlier.Manifest.Rows[i].Producer.Order = segment.OrderUnknown
	}
	return &earlier
}

// fillMemory leaves room only for small batches, for a while.
func (a *agent) fillMemory() {
	a.room, a.shortUntil = 90+a.w.rng.IntN(100), a.w.now+a.w.between(time.Second, 20*time.Second)
	a.w.logf("fault: %s has no memory for batches above %d bytes", a.name, a.room)
}

// refusesAtOnce refuses a batch that doesn't fit into memory, before the writer sees it.
func (a *agent) refusesAtOnce(x *batchCopy, size int) bool {
	if a.w.quiet || a.w.now >= a.shortUntil || size <= a.room {
		return false
	}
	a.w.logf("%s has no memory for %s", a.name, x)
	if a.w.saw("no memory"); x.conn.link != nil {
		a.w.saw("full target")
	}
	x.turn.Drop()
	x.turn.Answer(false)
	answer := produce.Answer{Code: kafka.NotEnoughReplicas, Offset: topic.NoOffset}
	a.w.checks.answered(x, answer)
	x.conn.answer(x, answer)
	return true
}

// linkSilence is how long an agent waits for a sign of life from its target.
const linkSilence = 5 * time.Second

// freeze stops the agent's process for a while. It then continues with all that has arrived meanwhile.
func (a *agent) freeze(d time.Duration) {
	if !a.up || a.frozen {
		return
	}
	a.w.logf("fault: %s is frozen for %.1f s", a.name, d.Seconds())
	a.frozen = true
	if d > linkSilence {
		a.later(linkSilence, "links give up", func() {
			for _, c := range slices.Clone(a.conns) {
				if c.link != nil {
					a.w.saw("frozen target")
					c.close()
				}
			}
		})
	}
	a.later(d, "thaw", func() {
		a.frozen, a.slept = false, a.slept+d
		backlog, life := a.backlog, a.life
		a.backlog = nil
		for _, do := range backlog {
			if a.life == life {
				do()
			}
		}
	})
}

// awake is the time without the periods in which the agent was frozen.
func (a *agent) awake() time.Duration { return a.w.now - a.slept }

// original returns the copy as its client has sent it.
func (c *batchCopy) original() *batchCopy {
	if c.source != nil {
		return c.source
	}
	return c
}

// keepsOrder checks a copy that the agent commits in a row.
func (p *writerChecks) keepsOrder(x *batchCopy, row *segment.Row) {
	w, sent := p.a.w, x.original()
	sent.committed = true
	switch ahead := sent.ahead; {
	case p.a.earlier:
	case x.producer < 0 && sent.conn.closed:
		w.violated("I5 order: %s commits %s after its client has lost the connection, and may have sent newer batches", p.a.name, x)
	case ahead == nil || ahead.place != sent.place:
	case !ahead.committed:
		w.violated("I5 order: %s commits %s, which passes %s", p.a.name, x, ahead)
	case row.Producer.Order == segment.Lowest && !w.checks.wasPlaced(ahead.batch):
		w.violated("I5 gap: %s vouches for %s, and its client waits for %s", p.a.name, x, ahead)
	}
}

// concludes follows librdkafka, which takes the success of a batch as success of all before it, and never sends them again.
func (s *partitionStream) concludes(from *outgoing) {
	for _, b := range s.batches[:slices.Index(s.batches, from)] {
		if b.status != queued || b.epoch != from.epoch {
			continue
		}
		b.status = acknowledged
		s.c.w.saw("success concluded")
		s.c.w.checks.believed(batchID{s.c.index, b.number})
	}
}

// believed checks a batch that its client reports as stored, although no answer has said so.
func (k *checks) believed(id batchID) {
	if !k.wasPlaced(id) {
		k.w.violated("I3: client %d believes that batch %d is stored, and it is not placed", id.client, id.number)
	} else if base, there := k.batches[id]; there {
		k.acked[id] = base
	}
}
