package sim

import (
	"cmp"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/produce"
)

// writerChecks checks what an agent's writer must do between two starts, however the control plane responds.
type writerChecks struct {
	a         *agent
	sealed    map[sequence]time.Duration // when a segment was first uploaded
	committed map[sequence]bool
	tried     map[segment.Nonce]bool
	held      map[sequence][]held // the copies in segments that are not committed yet
	waiting   []*batchCopy        // unanswered, in order of arrival
	refused   []*batchCopy        // failed by the agent itself since the last input, and not just held back
	kept      map[*batchCopy]bool // copies whose bytes are not released
	uploading []*produce.Put      // uploads that read the bytes of their batches
	forgotten uint64              // the last session that a reply has shown to be forgotten
}

func newWriterChecks(a *agent) *writerChecks {
	return &writerChecks{a: a, sealed: map[sequence]time.Duration{}, held: map[sequence][]held{}, committed: map[sequence]bool{}, tried: map[segment.Nonce]bool{}, kept: map[*batchCopy]bool{}}
}

// lateness is how late an agent may be, because it acts only when it is woken.
const lateness = time.Second

// uploads checks that no upload starts after the segment's deadline.
func (p *writerChecks) uploads(put *produce.Put) {
	p.uploading = append(p.uploading, put)
	o := put.Object
	at := sequence{o.ID.Session, o.Share, o.ID.Sequence}
	began, known := p.sealed[at]
	if !known {
		p.sealed[at] = p.a.awake()
		p.held[at] = heldIn(put.Sealed)
		return
	}
	if took := p.a.awake() - began; took > produce.Default().UploadDeadline {
		p.a.w.violated("I10: %s uploads %s again %.1f s after it was sealed", p.a.name, o.ID, took.Seconds())
	}
}

// uploaded records that an upload has ended and no longer reads any bytes.
func (p *writerChecks) uploaded(put *produce.Put) {
	p.uploading = slices.DeleteFunc(p.uploading, func(o *produce.Put) bool { return o == put })
}

// hears records a reply that the writer is about to handle.
func (p *writerChecks) hears(r *segment.Reply) {
	if r.SessionForgotten() {
		p.a.w.saw("session forgotten")
		p.forgotten = r.Session
	}
}

// sends records which batches only the control plane can answer from now on.
func (p *writerChecks) sends(c *segment.Commit) {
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
	if c.Session == p.forgotten {
		p.a.w.violated("liveness: %s commits new batches in session %d, which it knows to be forgotten", p.a.name, c.Session)
	}
	for i := range c.Manifest.Rows {
		for _, one := range p.held[at] {
			if r := &c.Manifest.Rows[i]; one.position >= r.Position && one.position < r.Position+r.Length {
				p.asks(one.name, r, at)
			}
		}
	}
	delete(p.held, at)
	if took := p.a.awake() - p.sealed[at]; took > produce.Default().AnswerTimeout+lateness {
		p.a.w.violated("I5: %s commits %d of share %s %.1f s after it was sealed: its gap may be called final by then", p.a.name, c.Sequence, c.Share, took.Seconds())
	}
}

// asks checks and records that a commit asks to place a copy.
func (p *writerChecks) asks(name string, row *segment.Row, commit sequence) {
	if code, said := p.a.w.checks.errored[name]; said {
		p.a.w.violated("I11: %s answers %s with %d and commits it in 1-%d-%d", p.a.name, name, code, commit.session, commit.number)
	}
	for _, x := range p.waiting {
		if x.sent || x.String() != name {
			continue
		}
		x.sent, x.commit = true, commit
		if x.place != row.Partition {
			p.a.w.violated("%s commits %s for %s, and it was sent to %s", p.a.name, x, row.Partition, x.place)
		}
		p.keepsOrder(x, row)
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

func (p *writerChecks) took(x *batchCopy) {
	p.waiting = append(p.waiting, x)
	p.kept[x] = true
}

// answers checks that each copy is answered, or its client disconnected, exactly once.
func (p *writerChecks) answers(x *batchCopy, code int16) {
	i := slices.Index(p.waiting, x)
	if i < 0 {
		p.a.w.violated("%s answers %s twice", p.a.name, x)
		return
	}
	p.waiting = append(p.waiting[:i:i], p.waiting[i+1:]...)
	if code != 0 && code != kafka.DuplicateSequenceNumber && !x.sent && !x.turn.HeldBack() {
		p.refused = append(p.refused, x)
	}
}

// placed checks that a batch has the agent's timestamp if its topic requires that, and the client's otherwise.
func (p *writerChecks) placed(b *produce.Batch) {
	if b.Bytes.LogAppendTime() != b.AppendTime {
		p.a.w.violated("%s places %s with the wrong kind of timestamp", p.a.name, b.Ref.(*batchCopy))
	}
}

// releases checks that a copy's bytes are released once, after its response, and when no upload is reading them.
func (p *writerChecks) releases(x *batchCopy, b record.Batch) {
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

// end checks that every copy is answered and released once clients stop sending.
func (p *writerChecks) end() {
	if len(p.waiting) > 0 {
		p.a.w.violated("%s never answers %s", p.a.name, p.waiting[0])
	}
	if len(p.kept) > 0 {
		p.a.w.violated("%s never releases the bytes of %d batches", p.a.name, len(p.kept))
	}
}

// settled checks that when the agent refuses a batch, it also refuses all later batches of the lane whose commit was not sent. A batch
// that stayed would be refused as a gap, or be placed before the ones that its client resends.
func (p *writerChecks) settled() {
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
