package sim

import (
	"fmt"
	"maps"
	"time"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// compactedID is the id of the topic with cleanup.policy=compact.
var compactedID = topic.ID{0xA: 11}

const compactedName = "table"

// compactedTopic has a writer, which also deletes keys, and a consumer that rebuilds the writer's keys and values from it. At any
// position, the consumer must know the latest value of every key that has no later record. If it was away long enough for tombstones
// to be removed, it starts over.
type compactedTopic struct {
	w   *World
	log []recordtest.Pair // every record that was placed, by offset

	control *node
	session uint64
	last    uint64
	life    int
	written int

	next topic.Offset // the consumer's position
	rows map[string]string
	read time.Duration // when it last read
	sure bool          // it has compared everything since the faults ended
}

// The clock may jump ahead by clockJump, which removes tombstones earlier.
const (
	tombstonesStay = clockJump + 50*time.Second
	longestPause   = 40 * time.Second
)

func newCompactedTopic(w *World) *compactedTopic {
	return &compactedTopic{w: w, rows: map[string]string{}}
}

func createCompacted() *controlpb.Command {
	return &controlpb.Command{Op: &controlpb.Command_CreateTopic{CreateTopic: &controlpb.CreateTopicCommand{
		Name: compactedName, Id: compactedID[:], Partitions: 1, Share: shareTopics[0].share,
		Config: map[string]string{"cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0.1", "delete.retention.ms": fmt.Sprint(tombstonesStay.Milliseconds())},
	}}}
}

func (t *compactedTopic) run() {
	t.write()
	t.consume()
}

func (t *compactedTopic) done() bool { return t.sure }

func (t *compactedTopic) describe() string {
	return fmt.Sprintf("the consumer of the compacted topic is at %d of %d", t.next, len(t.log))
}

// write stores a batch for some keys, and commits it without checking the response.
func (t *compactedTopic) write() {
	t.w.after(t.w.between(50*time.Millisecond, 800*time.Millisecond), "write to the compacted topic", func() {
		t.control = t.w.control.reached(t.control)
		switch {
		case t.w.quiet:
			if t.control != nil && t.session != 0 {
				t.control.endSession(t.session, func() {})
			}
			return
		case t.control == nil:
		case t.session == 0:
			t.life++
			t.control.tryLogin("table", byzantineGroup, []string{controlpb.RoleProduce}, func(session uint64) { t.session, t.last = session, 0 })
		default:
			t.commit()
		}
		t.write()
	})
}

func (t *compactedTopic) commit() {
	share := shareTopics[0].share
	b := segment.NewBuilder(clusterName, share)
	for range 1 + t.w.rng.IntN(3) {
		o := recordtest.Options{Time: t.w.unix(), Codec: int8(t.w.rng.IntN(2)) * record.CodecSnappy}
		for range 1 + t.w.rng.IntN(4) {
			t.written++
			p := recordtest.Pair{Key: fmt.Sprint("key", t.w.rng.IntN(60)), Value: fmt.Sprint(t.written)}
			if t.w.rng.IntN(4) == 0 {
				p.Value = ""
			}
			o.Pairs = append(o.Pairs, p)
		}
		b.Add(topic.Partition{Topic: compactedID}, recordtest.Batch(o))
	}
	c := &segment.Commit{Session: t.session, Share: share, After: t.last, Sequence: t.last + 1, Acked: t.last}
	for i := range c.Nonce {
		c.Nonce[i] = byte(t.w.rng.Uint32())
	}
	id := segment.ID{Incarnation: incarnation, Session: c.Session, Sequence: c.Sequence}
	sealed, err := b.Finish(id)
	if err != nil {
		t.w.violated("seal a segment of the compacted topic: %v", err)
		return
	}
	c.Manifest, c.Secret = sealed.Manifest, t.w.secretFor(t.control.state, share)
	object := segment.Object{Share: share, Group: byzantineGroup, ID: id, Nonce: c.Nonce}
	t.w.bucket.store(segment.Key(clusterName, object), t.w.objectOf(&sealed, c.Nonce, c.Secret))
	life := t.life
	t.control.order(c, func(r segment.Reply) {
		switch {
		case t.life != life:
		case r.Outcome == segment.SessionEnded, r.Outcome == segment.Unauthorized, r.SessionForgotten():
			t.session = 0
		default:
			t.last = max(t.last, r.Last)
		}
	})
}

// placed is called for every batch that is placed in the topic.
func (t *compactedTopic) placed(b []byte) {
	t.each(b, false, func(_ topic.Offset, p recordtest.Pair) { t.log = append(t.log, p) })
}

// each calls do for the records of some batches, with their offsets if they are stamped, and otherwise from 0 on.
func (t *compactedTopic) each(b []byte, stamped bool, do func(at topic.Offset, p recordtest.Pair)) {
	for base := topic.Offset(0); len(b) > 0; {
		batch, rest, err := record.Split(b)
		if err != nil {
			t.w.violated("I3: a batch of the compacted topic: %v", err)
			return
		}
		if stamped {
			base = topic.Offset(batch.BaseOffset())
		}
		for r, err := range record.Records(batch, 1<<20) {
			if err != nil {
				t.w.violated("I3: a record of the compacted topic: %v", err)
				return
			}
			do(base+topic.Offset(r.OffsetDelta), recordtest.Pair{Key: string(r.Key), Value: string(r.Value)})
		}
		base += topic.Offset(batch.LastOffsetDelta()) + 1
		b = rest
	}
}

// consume continues reading after a pause.
func (t *compactedTopic) consume() {
	pause := t.w.between(50*time.Millisecond, time.Second)
	if t.w.chance(0.2) {
		pause = t.w.between(longestPause/2, longestPause*9/10)
	}
	t.w.after(pause, "read the compacted topic", func() {
		if t.w.now-t.read > longestPause && t.next > 0 {
			t.w.saw("compacted topic read again")
			t.next, t.rows = 0, map[string]string{}
		}
		if n := t.w.control.reached(nil); n != nil {
			t.readSome(n.state, 1+t.w.rng.IntN(6))
		}
		if !t.sure {
			t.consume()
		}
	})
}

// end reads everything once more from the beginning.
func (t *compactedTopic) end() {
	t.next, t.rows, t.sure = 0, map[string]string{}, false
	for t.w.violation == "" && !t.sure {
		before := t.next
		if t.readSome(t.w.control.latestState(), 1<<20); t.next == before && !t.sure {
			t.w.violated("I9: the compacted topic can't be read from %d on", t.next)
		}
	}
}

// readSome reads a few locations from the bucket. If the control node's state is stale, an object may be gone.
func (t *compactedTopic) readSome(s *state.State, most int) {
	plan := planFor(s, t.w.reader(), segment.PlanQuery{Partition: topic.Partition{Topic: compactedID}, Offset: t.next, MaxBytes: 1 << 20})
	for i := range min(len(plan.Locations), most) {
		l := &plan.Locations[i]
		if l.Length > 0 {
			object, there := t.w.bucket.objects[segment.Key(clusterName, l.Object)]
			if !there {
				return
			}
			from := l.Base
			if l.Stamped {
				from = 0
			}
			t.each(t.w.bytesAt(object, l), l.Stamped, func(at topic.Offset, p recordtest.Pair) { t.take(from+at, p) })
		}
		t.next, t.read = max(t.next, l.End()), t.w.now
	}
	if plan.Code != 0 || t.w.violation != "" {
		return
	}
	if len(plan.Locations) == 0 {
		t.read = t.w.now
	}
	t.compare()
	t.sure = t.w.quiet && int(t.next) == len(t.log) && plan.HighWatermark == t.next
}

func (t *compactedTopic) take(at topic.Offset, p recordtest.Pair) {
	switch {
	case at < t.next:
	case int(at) >= len(t.log) || t.log[at] != p:
		t.w.violated("I3: the compacted topic has %v at %d, where something else was written", p, at)
	case p.Value == "":
		t.w.saw("key deleted")
		delete(t.rows, p.Key)
	default:
		t.rows[p.Key] = p.Value
	}
}

// compare checks what the consumer knows against what was written. It ignores keys that have a later record.
func (t *compactedTopic) compare() {
	want, later := map[string]string{}, map[string]bool{}
	for i, p := range t.log {
		switch {
		case i >= int(t.next):
			later[p.Key] = true
		case p.Value == "":
			delete(want, p.Key)
		default:
			want[p.Key] = p.Value
		}
	}
	got := maps.Clone(t.rows)
	for key := range later {
		delete(want, key)
		delete(got, key)
	}
	if !maps.Equal(got, want) {
		t.w.violated("I9: at %d of %d, the consumer of the compacted topic knows %v, not %v", t.next, len(t.log), got, want)
	}
}
