package records

import (
	"bytes"
	"fmt"
	"io"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter/strictjson"
)

// How often a search reports progress: on a terminal, where the line is overwritten, and in a log.
const (
	progressOnTerminal = 250 * time.Millisecond
	progressInLog      = 5 * time.Second
)

// search applies a filter and reports its progress to the user.
type search struct {
	filter   *Filter
	notes    io.Writer
	terminal bool
	total    int64 // offsets to search. Some may have no record

	value       strictjson.Document
	read, found int64
	unsound     int64  // values that begin as JSON, but that parsers read in different ways
	hasField    []bool // for each condition, whether any record had its field
	told        time.Time
	shown       bool // the terminal's last line shows the progress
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

// progress reports the progress of the search, if a report is due. It is silent after the end of the log, where --follow waits.
func (s *search) progress(now time.Time, ended bool) {
	pause := progressInLog
	if s.terminal {
		pause = progressOnTerminal
	}
	if ended {
		s.clear()
	}
	if s.filter.empty() || ended || now.Sub(s.told) < pause {
		return
	}
	s.clear()
	s.told, s.shown = now, s.terminal
	fmt.Fprintf(s.notes, "searched %d of about %s (%d%%), found %d", s.read, words.Plural(s.total, "record"), min(100*s.read/max(s.total, 1), 100), s.found)
	if !s.terminal {
		fmt.Fprintln(s.notes)
	}
}

// clear removes the progress from the terminal, before something else is written there.
func (s *search) clear() {
	if s.shown {
		fmt.Fprint(s.notes, "\r\x1b[K")
		s.shown = false
	}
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
