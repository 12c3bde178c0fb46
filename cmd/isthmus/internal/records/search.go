package records

import (
	"bytes"
	"fmt"
	"io"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter/strictjson"
)

// search applies a filter and counts what it finds.
type search struct {
	filter *Filter
	notes  io.Writer
	total  int64 // offsets to search. Some may have no record

	value       strictjson.Document
	read, found int64
	unsound     int64  // values that begin as JSON, but that parsers read in different ways
	hasField    []bool // for each condition, whether any record had its field
}

func (s *search) matches(r *kgo.Record) bool {
	s.read++
	if !s.meetsConditions(r.Value) || !s.filter.matchesText(r) {
		return false
	}
	s.found++
	return true
}

func (s *search) meetsConditions(value []byte) bool {
	if len(s.filter.Where) == 0 {
		return true
	}
	if s.value.Parse(value) != nil {
		if bytes.HasPrefix(value, []byte("{")) {
			s.unsound++
		}
		return false
	}
	all := true
	for i, c := range s.filter.Where {
		found, err := s.value.Find(c.parsed.Path)
		s.hasField[i], all = s.hasField[i] || found.Kind != field.Missing, all && err == nil && c.parsed.Holds(found)
	}
	return all
}

// progress says how far the reading has come.
func (s *search) progress() string {
	part := fmt.Sprintf("%d of about %s (%d%%)", s.read, words.Plural(s.total, "record"), min(100*s.read/max(s.total, 1), 100))
	if s.filter.empty() {
		return "read " + part
	}
	return fmt.Sprintf("searched %s, found %d", part, s.found)
}

// conclude prints the result, and which field may be misspelled.
func (s *search) conclude(printed int64) {
	fmt.Fprintf(s.notes, "searched %s, found %d", words.Plural(s.read, "record"), s.found)
	if printed < s.found {
		fmt.Fprintf(s.notes, ", printed the newest %d", printed)
	}
	fmt.Fprintln(s.notes)
	for i, c := range s.filter.Where {
		if !s.hasField[i] {
			fmt.Fprintf(s.notes, "note: none of their values is JSON with the field %s\n", c.parsed.Path)
		}
	}
	if s.unsound > 0 {
		fmt.Fprintf(s.notes, "note: --where has skipped %s with broken JSON, or with a name twice (--contains searches those too)\n", words.Plural(s.unsound, "value"))
	}
}
