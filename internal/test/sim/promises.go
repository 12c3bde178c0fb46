package sim

import (
	"cmp"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/produce"
)

// promises checks what an agent's writer must do between two starts, whatever the control plane answers.
type promises struct {
	a         *agent
	sealed    map[sequence]time.Duration // when a segment was first uploaded
	committed map[sequence]bool
	tried     map[segment.Nonce]bool
	held      map[sequence][]held // what segments hold that are not committed yet
	waiting   []*copyOf           // unanswered, in the order in which they came
	refused   []*copyOf           // answered with an error, by the agent alone, since the last input
	kept      map[*copyOf]bool    // copies whose bytes are not released
	uploading []*produce.Put      // uploads that read the bytes of their batches
}

func newPromises(a *agent) *promises {
	return &promises{a: a, sealed: map[sequence]time.Duration{}, held: map[sequence][]held{}, committed: map[sequence]bool{}, tried: map[segment.Nonce]bool{}, kept: map[*copyOf]bool{}}
}

// lateness is what an agent may be late by: it looks when it is woken.
const lateness = time.Second

// uploads: no upload starts after the segment's deadline.
func (p *promises) uploads(put *produce.Put) {
	p.uploading = append(p.uploading, put)
	o := put.Object
	at := sequence{o.ID.Session, o.Share, o.ID.Sequence}
	began, known := p.sealed[at]
	if !known {
		p.sealed[at] = p.a.w.now
		p.held[at] = heldIn(put.Sealed)
		return
	}
	if took := p.a.w.now - began; took > produce.Default().UploadDeadline {
		p.a.w.violated("I10: %s uploads %s again %.1f s after it was sealed", p.a.name, o.ID, took.Seconds())
	}
}

// uploaded notes that an upload has ended and reads no more bytes.
func (p *promises) uploaded(put *produce.Put) {
	p.uploading = slices.DeleteFunc(p.uploading, func(o *produce.Put) bool { return o == put })
}

// sends notes which batches only the control plane answers from now on.
func (p *promises) sends(c *segment.Commit) {
	for _, x := range p.waiting {
		if x.sent && x.commit.session == c.Session && x.commit.share == c.Share && x.commit.number <= c.Acked {
			p.a.w.violated("I8: %s acknowledges %d of share %s, and has not answered %s of commit %d", p.a.name, c.Acked, c.Share, x, x.commit.number)
		}
	}
	at := sequence{c.Session, c.Share, c.Sequence}
	if c.Empty() || p.committed[at] {
		return
	}
	p.committed[at] = true
	for i := range c.Manifest.Rows {
		for _, one := range p.held[at] {
			if r := &c.Manifest.Rows[i]; one.position >= r.Position && one.position < r.Position+r.Length {
				p.asks(one.name, r.Partition, at)
			}
		}
	}
	delete(p.held, at)
	if took := p.a.w.now - p.sealed[at]; took > produce.Default().AnswerTimeout+lateness {
		p.a.w.violated("I5: %s commits %d of share %s %.1f s after it was sealed: its gap may be called final by then", p.a.name, c.Sequence, c.Share, took.Seconds())
	}
}

// asks: the commit asks for a place for a copy.
func (p *promises) asks(name string, place topic.Partition, commit sequence) {
	if code, said := p.a.w.checks.errored[name]; said {
		p.a.w.violated("I11: %s answers %s with %d and commits it in 1-%d-%d", p.a.name, name, code, commit.session, commit.number)
	}
	for _, x := range p.waiting {
		if x.sent || x.String() != name {
			continue
		}
		x.sent, x.commit = true, commit
		if x.place != place {
			p.a.w.violated("%s commits %s for %s, and it was sent to %s", p.a.name, x, place, x.place)
		}
	}
}

// held is a copy in a segment.
type held struct {
	position uint32
	name     string
}

// heldIn reads which copies a segment holds, and where.
func heldIn(s *segment.Sealed) []held {
	var all []held
	position := uint32(0)
	for i, part := range s.Body {
		if i > 0 && i < len(s.Body)-1 { // between header and footer
			if name, _, err := nameOf(part); err == nil {
				all = append(all, held{position, name})
			}
		}
		position += uint32(len(part))
	}
	return all
}

func (p *promises) took(x *copyOf) {
	p.waiting = append(p.waiting, x)
	p.kept[x] = true
}

// answers: a copy is answered, or its client disconnected, once.
func (p *promises) answers(x *copyOf, code int16) {
	i := slices.Index(p.waiting, x)
	if i < 0 {
		p.a.w.violated("%s answers %s twice", p.a.name, x)
		return
	}
	p.waiting = append(p.waiting[:i:i], p.waiting[i+1:]...)
	if code != 0 && code != kafka.DuplicateSequenceNumber && !x.sent {
		p.refused = append(p.refused, x)
	}
}

// placed: a batch has the agent's timestamp if its topic asks for that, and its client's otherwise.
func (p *promises) placed(b *produce.Batch) {
	if b.Bytes.LogAppendTime() != b.AppendTime {
		p.a.w.violated("%s places %s with the wrong kind of timestamp", p.a.name, b.Ref.(*copyOf))
	}
}

// releases: the bytes of a copy are released once, after its answer, when no upload reads them.
func (p *promises) releases(x *copyOf, b record.Batch) {
	if !p.kept[x] || slices.Contains(p.waiting, x) {
		p.a.w.violated("%s releases %s twice, or before its answer", p.a.name, x)
	}
	delete(p.kept, x)
	for _, put := range p.uploading {
		for _, part := range put.Sealed.Body {
			if &part[0] == &b[0] {
				p.a.w.violated("%s releases %s while the upload of %s reads it", p.a.name, x, put.Object.ID)
			}
		}
	}
}

// end: when nothing is sent any more, every copy is answered and released.
func (p *promises) end() {
	if len(p.waiting) > 0 {
		p.a.w.violated("%s never answers %s", p.a.name, p.waiting[0])
	}
	if len(p.kept) > 0 {
		p.a.w.violated("%s never releases the bytes of %d batches", p.a.name, len(p.kept))
	}
}

// settled: what the agent refuses of a lane, all that came after it in the lane is refused with, as long
// as its commit was not sent. One that stayed would be refused as a gap, or be taken before the
// ones that its client sends again.
func (p *promises) settled() {
	for _, x := range p.refused {
		for _, y := range p.waiting {
			if x.producer >= 0 && !y.sent && y.producer == x.producer && y.epoch == x.epoch && y.place == x.place &&
				cmp.Less(x.arrival, y.arrival) {
				p.a.w.violated("I5: %s refuses %s and keeps %s, which came after it", p.a.name, x, y)
			}
		}
	}
	p.refused = p.refused[:0]
}
