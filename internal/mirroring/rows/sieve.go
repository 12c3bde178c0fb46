package rows

import (
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/schema/tagset"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// siftedBatch is the size at which a batch of filtered records is closed, before compression. Records of small batches are joined, which
// compresses better and faster.
const siftedBatch = 256 << 10

const unreadable field.Unreadable = "its batch is damaged, or has a record of more than 32 MiB"

// Sieve is the filter of one mirror at work on one answer. Sift fills it, and the Builder that has made it takes the result.
type Sieve struct {
	filter   *filter.Filter
	keys     *Keys
	user     uint64 // of keys
	kafka    bool
	from, at position
	room     int64 // bytes that may still pass
	Judging  int64 // the offset of the last record that the filter has got

	writer    record.Writer
	registry  string
	tags      tagset.Collector // of the writer's records
	visitor   record.Visitor
	misfits   *mirrorpb.Misfits // since the last step
	counts    *mirrorpb.Counts  // likewise
	steps     []step
	compacted bool
	full      bool
	halted    bool // by Stop
	err       error
}

// Sieve returns a Sieve that continues at Next. It stops once room bytes have passed.
func (b *Builder) Sieve(room int64) *Sieve {
	s := &Sieve{filter: b.cfg.Filter, keys: b.cfg.Keys, kafka: b.cfg.Kafka, registry: b.cfg.Registry, from: b.at, at: b.at, room: room}
	if s.keys != nil {
		s.user = s.keys.rewind(b.at.next) // an earlier sieve may have got further, and not have been added
	}
	return s
}

// Full reports whether the sieve has stopped for lack of room.
func (s *Sieve) Full() bool { return s.full }

// Advanced reports whether the sieve has got past at least one offset.
func (s *Sieve) Advanced() bool { return s.at.next > s.from.next }

// Stop makes the sieve examine no further record. What it has examined stays valid, and a later sieve continues from there.
func (s *Sieve) Stop() { s.halted = true }

// AddSifted is Add for a mirror with a filter.
func (b *Builder) AddSifted(s *Sieve) (compacted bool, err error) {
	if s.filter != b.cfg.Filter || s.from != b.at {
		return false, errors.New("the filtered records don't continue the mirror")
	}
	if s.keys != nil && !s.keys.usedBy(s.user) {
		return false, errOvertaken
	}
	for _, x := range s.steps {
		if err = b.advance(x); err != nil {
			break
		}
	}
	if err = errors.Join(err, s.err); err != nil {
		err = fmt.Errorf("partition %d, offset %d: %w", b.cfg.Partition.Index, b.at.next, err)
	}
	return s.compacted, err
}

// sifter passes the records of one answer to sieves.
type sifter struct {
	sieves  []*Sieve
	checker *record.Checker
	reader  *filter.Reader
	pause   func()
	room    int64 // of all sieves together
	headers []record.Header
}

// Sift examines the answer to a fetch as Add does, for any number of mirrors of one partition. It decompresses and parses each record
// once. All sieves together keep no more than the largest room among them, and one record.
//
// Sift calls pause before a filter gets a record, and after a damaged batch. pause may wait, and may stop sieves.
func Sift(p *kmsg.FetchResponseTopicPartition, sieves []*Sieve, checker *record.Checker, schemas filter.Schemas, pause func()) {
	f := sifter{sieves: sieves, checker: checker, reader: filter.NewReader(schemas), pause: pause}
	for _, s := range sieves {
		f.room = max(f.room, s.room)
	}
	err := f.answer(p)
	for _, s := range sieves {
		if !s.stopped() {
			s.err = err
		}
		s.closeStep()
		s.writer = record.Writer{}
	}
}

func (f *sifter) answer(p *kmsg.FetchResponseTopicPartition) error {
	aborted := newAborts(p.AbortedTransactions)
	for data := p.RecordBatches; len(data) > 0; {
		batch, rest, err := split(data)
		if errors.Is(err, record.ErrTruncated) {
			break
		}
		if err != nil {
			return err
		}
		hidden, err := aborted.hides(batch)
		if err != nil {
			return err
		}
		f.batch(batch, hidden)
		data = rest
	}
	return nil
}

func (f *sifter) batch(b record.Batch, hidden bool) {
	end, wanted := b.BaseOffset()+offsets(b), false
	for _, s := range f.sieves {
		wanted = wanted || s.wants(end-1)
	}
	var err error
	left := int64(b.NumRecords())
	if wanted && !hidden {
		err = f.checker.Stream(b, field.MaxBytes, func(r record.Record) bool {
			left--
			return f.record(b, r)
		})
	}
	for _, s := range f.sieves {
		switch {
		case !s.wants(end - 1):
			continue
		case err != nil:
			f.pause()
			s.withhold(min(left, end-s.at.next), end-1, unreadable)
		case hidden:
			s.compacted = s.compacted || b.BaseOffset() > s.at.next || left < offsets(b)
		default:
			s.compacted = true // the batch covers offsets after its last record
		}
		s.reach(end, b)
	}
}

// record reports whether a sieve may want more.
func (f *sifter) record(b record.Batch, r record.Record) (more bool) {
	f.headers = f.headers[:0]
	for key, value := range r.EachHeader {
		if f.headers = append(f.headers, record.Header{Key: key, Value: value}); len(f.headers) > filter.MaxHeaders {
			break
		}
	}
	f.reader.Reset(record.Content{Key: r.Key, Value: r.Value, Headers: f.headers})
	offset := b.BaseOffset() + int64(r.OffsetDelta)
	for _, s := range f.sieves {
		if s.wants(offset) {
			f.apply(s, b, r, offset)
		}
		more = more || !s.stopped()
	}
	return more
}

func (f *sifter) apply(s *Sieve, b record.Batch, r record.Record, offset int64) {
	if f.pause(); s.halted {
		return
	}
	s.Judging = offset
	verdict, err := f.reader.Apply(s.filter)
	if err == nil && verdict.Tombstone != nil {
		err = s.decide(&verdict)
	}
	if s.err = err; err != nil {
		return
	}
	if verdict.Passed != nil {
		if s.full = min(s.room, f.room) <= 0; s.full {
			return
		}
		before := s.room
		if s.writer.Len() >= siftedBatch || !s.writer.Fits(b, r) {
			if s.closeStep(); s.err != nil {
				return
			}
		}
		if s.writer.Len() == 0 {
			s.visitor = s.tags.Begin(&topic.Topic{Registry: s.registry, Mirror: s.kafka, Contract: s.kafka && s.filter.ExpectsTags()})
		}
		s.visitor.TellTags(verdict.Passed)
		s.room += int64(s.writer.Len())
		s.writer.Add(b, r, verdict.Passed)
		s.room -= int64(s.writer.Len())
		f.room += s.room - before
		if s.keys != nil && verdict.Passed.Key != nil {
			s.keys.note(s.user, offset, verdict.Passed)
		}
	}
	s.counts = s.filter.Count(s.counts, &verdict)
	if verdict.Unreadable != "" {
		s.withhold(1, offset, verdict.Unreadable)
	}
	s.compacted = s.compacted || offset > s.at.next
	s.reach(offset+1, b)
}

// decide judges a delete by the mirror's keys.
func (s *Sieve) decide(v *filter.Verdict) error {
	if s.keys == nil {
		return ErrNeedsKeys
	}
	holding, err := s.keys.holds(s.user, v.Tombstone.Key)
	if holding == filter.MaybeHeld && s.keys.Lack() != 0 && s.filter.NeedsAllKeys() {
		return errLacksKeys
	}
	s.filter.Decide(v, holding)
	return err
}

func (s *Sieve) stopped() bool { return s.full || s.halted || s.err != nil }

func (s *Sieve) wants(offset int64) bool { return offset >= s.at.next && !s.stopped() }

func (s *Sieve) reach(next int64, in record.Batch) { s.at = positionIn(in, next, s.kafka) }

func (s *Sieve) withhold(count, last int64, why field.Unreadable) {
	if s.misfits == nil {
		s.misfits = &mirrorpb.Misfits{}
	}
	s.misfits.Count, s.misfits.LastOffset, s.misfits.LastReason = s.misfits.GetCount()+count, last, string(why)
}

// closeStep ends the batch that is being written. From then on, it takes only its compressed size of the room.
func (s *Sieve) closeStep() {
	s.room += int64(s.writer.Len())
	batch, base, err := s.writer.Take()
	if err != nil {
		s.err, s.at = err, s.from // no later step may stand for the lost records
		s.steps = nil
	} else if s.at != s.from {
		tags, _ := s.tags.End() // as in check: a tag without room is most likely none
		s.steps = append(s.steps, step{batch, base, tags, s.at, s.misfits, s.counts, s.compacted})
	}
	s.room, s.misfits, s.counts = s.room-int64(len(batch)), nil, nil
}
