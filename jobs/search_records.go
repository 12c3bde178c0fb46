package jobs

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/offsets"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/search"
	"github.com/isthmusdata/isthmus/internal/search/searchpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// maxSearchRead is the most bytes that a search reads at once. It reads the next ones meanwhile.
const maxSearchRead = 8 << 20

// searchRequests is among how many requests it divides them, because one connection is slower than the search.
const searchRequests = 4

// searchTurn is after how long a part ends, so that other searches get their turn. Its stored bytes say little if they are compressed well.
const searchTurn = 10 * time.Second

// errPartOver ends a part before its last offset.
var errPartOver = errors.New("the part is over")

// recordSearch searches some offsets of one partition, in rising order.
type recordSearch struct {
	reader
	task    *search.Task
	matcher *search.Matcher
	wanted  offsets.Set // without those before the log start

	next     int64       // the offsets before it are done
	present  offsets.Set // have a record or a marker
	unjudged offsets.Set
	matches  []*searchpb.Match
	keyBytes int
	until    time.Duration   // the end of its turn
	untimed  int             // bytes of records since the clock was read
	headers  []record.Header // memory for those of one record
}

func (w *searcher) searchRecords(ctx context.Context, t *search.Task) (*searchpb.Result, error) {
	if len(t.Partitions) != 1 {
		return nil, fmt.Errorf("a search for records has %d partitions", len(t.Partitions))
	}
	store, err := w.deps.Stores(ctx, t.Share)
	if err != nil {
		return nil, err
	}
	asked, size := offsets.Set(t.Partitions[0].GetOffsets()), min(w.tableMemory(), maxSearchRead)
	s := &recordSearch{reader: reader{w: w.Worker, store: store, pace: pace{w: w.Worker}, joined: size / searchRequests}, task: t, matcher: w.matcher}
	s.wanted = asked.Within(int64(t.Plan.LogStart), asked.End())
	s.until = w.sched.Now() + searchTurn
	inputs, end, err := s.inputs(ctx, uint32(size))
	if err == nil {
		if !w.nearby.fill(ctx, &s.reader, inputs, 2*size) {
			s.buffers = [2][]byte{make([]byte, size), make([]byte, size)}
		}
		err = s.each(ctx, parts(inputs, size), func(in *input) error { return s.add(ctx, in) })
	}
	if errors.Is(err, errPartOver) {
		end = s.next
	} else if err != nil {
		return nil, err
	}
	end = min(end, asked.End())
	result := w.matcher.Result()
	result.Partitions = []*searchpb.PartitionResult{{
		Index: t.Partitions[0].GetIndex(), Next: end, Matches: s.matches, Unjudged: s.unjudged, Absent: asked.Within(0, end).Without(s.present),
	}}
	return result, nil
}

// inputs returns what is to be read for the wanted offsets before end.
func (s *recordSearch) inputs(ctx context.Context, size uint32) (all []input, end int64, _ error) {
	total := 0
	for i := range s.task.Plan.Locations {
		whole, piece := &s.task.Plan.Locations[i], size
		if whole.Length > size { // dividing a smaller one isn't worth the request for its marks
			piece = uint32(s.joined)
		}
		pieces, sound, err := s.pieces(ctx, whole, piece)
		if err != nil {
			return nil, 0, err
		}
		for k := range pieces {
			l := &pieces[k]
			switch {
			case !s.wanted.Any(int64(l.Base), int64(l.End())):
			case total >= search.PartBytes:
				return all, int64(l.Base), nil
			case !sound: // it may be too large to read at once
				l.Length = 0
				all = append(all, input{Location: l, bad: true})
			default:
				all, total = append(all, input{Location: l}), total+int(l.Length)
			}
		}
	}
	return all, math.MaxInt64, nil
}

func (s *recordSearch) add(ctx context.Context, in *input) (err error) {
	defer func() { in.data = nil }()
	sound := !in.bad
	if in.Length > 0 {
		if sound, err = s.check(ctx, in, func() error { return segment.VerifyRange(in.data, in.Location) }); err != nil {
			return err
		}
	}
	switch {
	case !sound: // the copies may still have these records, so they don't count as present
		return s.note(&s.unjudged, int64(in.Base), int64(in.End()))
	case in.Marker.Kind != 0:
		return s.note(&s.present, int64(in.Base), int64(in.End()))
	}
	for base, data := in.Base, in.data; len(data) > 0; {
		b, rest, err := record.Split(data)
		if err != nil {
			return err
		}
		if in.Stamped {
			base = topic.Offset(b.BaseOffset())
		}
		end := base + topic.Offset(b.LastOffsetDelta()) + 1
		if b.IsControl() {
			err = s.note(&s.present, int64(base), int64(base)+1)
		} else if s.wanted.Any(int64(base), int64(end)) && !s.tooOld(b.MaxTimestamp()) {
			err = s.addBatch(b, int64(base), int64(end))
		}
		if err != nil {
			return err
		}
		base, data = end, rest
	}
	return nil
}

// tooOld reports whether the search is for a later time.
func (s *recordSearch) tooOld(timestamp int64) bool {
	return s.task.Query.FirstAt != nil && timestamp < s.task.Query.GetFirstAt()
}

// note adds the wanted offsets of a range to a set.
func (s *recordSearch) note(set *offsets.Set, from, to int64) error {
	for from, to := range s.wanted.Within(from, to).Ranges() {
		set.Add(from, to)
	}
	return s.advance(to)
}

func (s *recordSearch) advance(next int64) error {
	s.next = next
	if s.task.Query.FirstAt != nil && len(s.matches) > 0 {
		return errPartOver
	}
	if len(s.matches)+s.present.NumRanges()+s.unjudged.NumRanges() >= search.MaxMatches || s.keyBytes >= search.MaxKeyBytes {
		return errPartOver
	}
	if s.untimed >= 1<<20 { // reading the clock for each record would be slow
		if s.untimed = 0; s.w.sched.Now() >= s.until && s.wanted.Any(0, next) {
			return errPartOver
		}
	}
	return nil
}

func (s *recordSearch) addBatch(b record.Batch, base, end int64) error {
	next, all, inAborted := base, s.wanted.All(base, end), aborted(b, topic.Offset(base), s.task.Plan.Aborted)
	for r, err := range record.Records(b, maxTableBatch) {
		offset := base + int64(r.OffsetDelta)
		s.untimed += r.Size()
		if err != nil || offset < next || offset >= end { // the parser's message could quote the record
			s.untimed += maxTableBatch
			return s.note(&s.unjudged, next, end)
		}
		if next = offset + 1; (!all && !s.wanted.Has(offset)) || s.tooOld(r.Timestamp) {
			continue
		}
		if err := s.addRecord(&r, offset, inAborted); err != nil {
			return err
		}
	}
	return s.advance(end)
}

func (s *recordSearch) addRecord(r *record.Record, offset int64, inAborted bool) error {
	s.headers = s.headers[:0]
	for key, value := range r.EachHeader {
		if s.headers = append(s.headers, record.Header{Key: key, Value: value}); len(s.headers) > filter.MaxHeaders {
			break
		}
	}
	verdict, err := s.matcher.Record(record.Content{Key: r.Key, Value: r.Value, Headers: s.headers})
	if err != nil {
		return fmt.Errorf("find the schema for offset %d: %w", offset, err)
	}
	if s.present.Add(offset, offset+1); verdict.Unjudged {
		s.unjudged.Add(offset, offset+1)
	}
	if verdict.Match {
		m := &searchpb.Match{Offset: offset, Position: verdict.Position, Tombstone: r.Value == nil, Aborted: inAborted}
		if s.task.WithKeys {
			m.Key, s.keyBytes = bytes.Clone(r.Key), s.keyBytes+len(r.Key)
		}
		s.matches = append(s.matches, m)
	}
	return s.advance(offset + 1)
}
