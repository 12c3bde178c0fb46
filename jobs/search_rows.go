package jobs

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/offsets"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/search"
	"github.com/isthmusdata/isthmus/internal/search/searchpb"
	"github.com/isthmusdata/isthmus/internal/table/columns"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// Only the current snapshot of a table is searched. An erasure waits until the snapshots with other rows have expired.

// maxPresentRanges bounds the ranges of rows that a part remembers. Further rows count as absent, so the mirrors are searched there too.
const maxPresentRanges = 500_000

// rowSearch searches the rows of a table at some offsets.
type rowSearch struct {
	task    *search.Task
	matcher *search.Matcher
	finder  *columns.Finder
	place   iceberg.Place
	schema  iceberg.Schema

	at   map[int32]int // the position of each partition in the task
	next []int64       // by position: the part covers the offsets before it

	found    []foundRow
	keyBytes int
	full     bool          // next was lowered after rows beyond it had been judged
	lost     []offsets.Set // by position: the offsets that a missing or damaged file may have had
	present  [][][2]int64  // by position: ranges of rows, in any order
	ranges   int           // in present
	headers  []record.Header
	values   []field.Value
}

// rowPlace orders rows as the task names them.
type rowPlace struct {
	position int // of the partition in the task
	offset   int64
}

func (p rowPlace) compare(o rowPlace) int {
	return cmp.Or(cmp.Compare(p.position, o.position), cmp.Compare(p.offset, o.offset))
}

type foundRow struct {
	rowPlace
	match *searchpb.Match // nil: it can't be judged
}

func (w *Worker) searchRows(ctx context.Context, t *search.Task, m *search.Matcher, ofTopic columns.TopicSchemas) (*searchpb.Result, error) {
	store, err := w.deps.Stores(ctx, t.Share)
	if err != nil {
		return nil, err
	}
	s := &rowSearch{task: t, matcher: m, at: map[int32]int{}}
	s.place = iceberg.Place{Store: retrying{reader: &reader{w: w, store: store, pace: pace{w: w}}}, Prefix: t.Table.Prefix, URL: t.Table.Location}
	s.place.Transfers = iceberg.NewTransfers(w.sched, 0, min(w.tableMemory(), 2*maxSearchRead))
	opened, err := iceberg.Open(ctx, &s.place, t.Table.Pointer)
	if err != nil {
		return nil, err
	}
	files, err := opened.Files(ctx)
	if err != nil {
		return nil, err
	}
	s.schema, s.finder = opened.Schema(), columns.NewFinder(opened.Schema(), ofTopic, w.deps.Schemas)
	for i, p := range t.Partitions {
		s.at[p.GetIndex()], s.next = i, append(s.next, offsets.Set(p.GetOffsets()).End())
	}
	files = s.choose(files, search.PartBytes)
	for {
		before := m.Result()
		if err := s.read(ctx, files); err != nil {
			return nil, err
		}
		if !s.full { // otherwise the matcher has counted rows that are left to the next part
			return s.result(before), nil
		}
	}
}

// wanted returns the offsets of the part in one partition of a file.
func (s *rowSearch) wanted(o iceberg.Offsets) (position int, first int64, ok bool) {
	position, ok = s.at[o.Partition]
	if ok {
		first, ok = offsets.Set(s.task.Partitions[position].GetOffsets()).Next(o.First)
	}
	return position, first, ok && first <= o.Last && first < s.next[position]
}

// start returns the first place of the part at which a file may have a row.
func (s *rowSearch) start(f *iceberg.DataFile) (start rowPlace, some bool) {
	for _, o := range f.Offsets {
		if position, first, ok := s.wanted(o); ok && (!some || position < start.position) {
			start, some = rowPlace{position, first}, true
		}
	}
	return start, some
}

// choose returns the files of the part, and ends each partition before the first offset that another file may have. Files overlap, so
// those that may have the very first offset don't count towards the limit: without all of them, the search wouldn't get further.
func (s *rowSearch) choose(files []iceberg.DataFile, limit int64) []iceberg.DataFile {
	starts := map[string]rowPlace{}
	files = slices.DeleteFunc(files, func(f iceberg.DataFile) bool {
		start, some := s.start(&f)
		starts[f.Name] = start
		return !some
	})
	slices.SortStableFunc(files, func(a, b iceberg.DataFile) int { return starts[a.Name].compare(starts[b.Name]) })
	n := 0
	for size := int64(0); n < len(files) && size < limit; n++ {
		if starts[files[n].Name] != starts[files[0].Name] {
			size += max(files[n].Bytes, smallestTier) // a request takes about as long as these bytes
		}
	}
	for i := n; i < len(files); i++ {
		for _, o := range files[i].Offsets {
			if position, first, ok := s.wanted(o); ok {
				s.next[position] = first
			}
		}
	}
	return files[:n]
}

// read judges the wanted rows of some files.
func (s *rowSearch) read(ctx context.Context, files []iceberg.DataFile) error {
	s.found, s.keyBytes, s.full, s.lost = nil, 0, false, make([]offsets.Set, len(s.next))
	s.present, s.ranges = make([][][2]int64, len(s.next)), 0
	defer s.place.ReadAhead(ctx, files)()
	for i := range files {
		if _, some := s.start(&files[i]); !some {
			continue
		}
		err := s.place.EachRow(ctx, &files[i], s.schema, func(r *iceberg.Row) error { return s.add(ctx, r) })
		if errors.Is(err, objstore.ErrNotFound) || errors.Is(err, iceberg.ErrDamaged) {
			s.lose(&files[i])
		} else if err != nil {
			return err
		}
	}
	s.shorten()
	return nil
}

func (s *rowSearch) lose(f *iceberg.DataFile) {
	for _, o := range f.Offsets {
		if position, _, ok := s.wanted(o); ok {
			s.lost[position] = s.lost[position].Union(offsets.Set(s.task.Partitions[position].GetOffsets()).Within(o.First, o.Last+1))
		}
	}
}

func (s *rowSearch) add(ctx context.Context, r *iceberg.Row) error {
	position, offset, ok := s.wanted(iceberg.Offsets{Partition: r.Partition, First: r.Offset, Last: r.Offset})
	if !ok {
		return nil
	}
	verdict, err := s.judge(ctx, r)
	if err != nil {
		return err
	}
	if s.notePresent(position, offset); !verdict.Match && !verdict.Unjudged {
		return nil
	}
	found := foundRow{rowPlace: rowPlace{position, offset}}
	if verdict.Match {
		found.match = &searchpb.Match{Offset: offset, Position: verdict.Position, Tombstone: columns.Tombstone(s.schema, r)}
	}
	if verdict.Match && s.task.WithKeys {
		found.match.Key, s.keyBytes = bytes.Clone(r.Key), s.keyBytes+len(r.Key)
	}
	if s.found = append(s.found, found); len(s.found) > 2*search.MaxMatches || s.keyBytes > 2*search.MaxKeyBytes {
		s.shorten()
	}
	return nil
}

func (s *rowSearch) notePresent(position int, offset int64) {
	if all := s.present[position]; len(all) > 0 && all[len(all)-1][1] == offset {
		all[len(all)-1][1]++
	} else if s.ranges < maxPresentRanges {
		s.present[position], s.ranges = append(all, [2]int64{offset, offset + 1}), s.ranges+1
	}
}

// absent returns the offsets of the part without a row.
func (s *rowSearch) absent(position int) offsets.Set {
	slices.SortFunc(s.present[position], func(a, b [2]int64) int { return cmp.Compare(a[0], b[0]) })
	var present offsets.Set
	for _, r := range s.present[position] {
		present.Add(r[0], r[1])
	}
	return offsets.Set(s.task.Partitions[position].GetOffsets()).Within(0, s.next[position]).Without(present)
}

// shorten sorts what was found, and ends the part before the first row for which the result has no room.
func (s *rowSearch) shorten() {
	slices.SortFunc(s.found, func(a, b foundRow) int { return a.compare(b.rowPlace) })
	s.keyBytes = 0
	for i, row := range s.found {
		if i < search.MaxMatches && s.keyBytes < search.MaxKeyBytes {
			s.keyBytes += len(row.match.GetKey())
			continue
		}
		s.found, s.next[row.position], s.full = s.found[:i], row.offset, true
		clear(s.next[row.position+1:])
		return
	}
}

// judge prefers the record's own value, which a row has whenever its columns can't show it exactly.
func (s *rowSearch) judge(ctx context.Context, r *iceberg.Row) (search.Verdict, error) {
	switch {
	case strings.HasPrefix(r.Error, unreadableBatch):
		return s.matcher.Row(func(int) ([]field.Value, bool) { return nil, false }), nil
	case r.Value != nil || columns.Tombstone(s.schema, r):
		s.headers = s.headers[:0]
		for _, h := range r.Headers {
			s.headers = append(s.headers, record.Header{Key: []byte(h.Key), Value: h.Value})
		}
		return s.matcher.Record(record.Content{Key: r.Key, Value: r.Value, Headers: s.headers})
	}
	parts := s.matcher.Fields()
	if slices.ContainsFunc(parts, func(p filter.Part) bool { return len(p.Path) > 0 }) {
		if err := s.finder.Reset(ctx, r); err != nil {
			return search.Verdict{}, err
		}
	}
	return s.matcher.Row(func(i int) ([]field.Value, bool) { return s.valuesOf(r, parts[i]), true }), nil
}

func (s *rowSearch) valuesOf(r *iceberg.Row, p filter.Part) []field.Value {
	switch s.values = s.values[:0]; {
	case p.Key:
		s.values = append(s.values, filter.TextOf(r.Key))
	case p.Header != "":
		for _, h := range r.Headers {
			if h.Key == p.Header {
				s.values = append(s.values, filter.TextOf(h.Value))
			}
		}
	default:
		return s.finder.Values(p.Path)
	}
	return s.values
}

// result returns what was found since the matcher had some counts.
func (s *rowSearch) result(before *searchpb.Result) *searchpb.Result {
	result := s.matcher.Result()
	result.Records -= before.GetRecords()
	for i, n := range before.GetWithField() {
		result.WithField[i] -= n
	}
	for i, p := range s.task.Partitions {
		result.Partitions = append(result.Partitions, &searchpb.PartitionResult{Index: p.GetIndex(), Next: s.next[i]})
	}
	for _, row := range s.found {
		if p := result.Partitions[row.position]; row.match != nil {
			p.Matches = append(p.Matches, row.match)
		} else {
			(*offsets.Set)(&p.Unjudged).Add(row.offset, row.offset+1)
		}
	}
	for i, p := range result.Partitions {
		p.Unjudged = s.lost[i].Within(0, p.GetNext()).Union(p.GetUnjudged())
		p.Absent = s.absent(i).Union(p.GetUnjudged()) // a mirror may be able to judge those
	}
	return result
}
