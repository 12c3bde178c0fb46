package planner

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/brokers"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/progress"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/records"
	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

// sampled is how many of a source's newest records show what a filter does.
const sampled = 100

// sampleTimeout is short, because a plan goes on without its sample.
const sampleTimeout = 5 * time.Second

// Sample is what a filter does with the newest records of its source. It is zero if they couldn't be read.
type Sample struct {
	Records, Passed int64
	Hidden          []string // the parts that don't pass
	Example         string   // a value that has passed
	Doubts          []string // signs of a typo
	Misspelt        bool     // no record passes, or none has one of its fields although some have a similar one
}

// Samples tries the plan's new filters at some brokers. It returns nothing for those that it can't try.
func (p *Plan) Samples(at brokers.Config) map[string]Sample {
	all := map[string]Sample{}
	ctx, cancel := context.WithTimeout(p.O.Life, sampleTimeout)
	defer cancel()
	defer progress.Begin(ctx, "trying the filters on the newest records").End()
	var mu sync.Mutex
	var trials errgroup.Group
	trials.SetLimit(mirrors.TrialsAtOnce)
	for _, m := range p.Mirrors {
		if m.Filter == nil || ctx.Err() != nil {
			continue
		}
		t, _ := p.was.Topic(m.Source)
		trial := records.Trial{
			Brokers: at, Source: &mirrorpb.Source{Topic: t.Name, TopicId: t.ID[:]}, Filter: m.Filter, Compacted: t.Config.Cleanup.Keyed(), Last: sampled, Notes: io.Discard,
		}
		trials.Go(func() error {
			tried, err := trial.Run(ctx)
			mu.Lock()
			defer mu.Unlock()
			if err == nil {
				all[m.Name], err = sampleOf(m, tried)
			}
			if err != nil {
				return fmt.Errorf("cannot try the filter on %s: %w", m.Source, err)
			}
			return nil
		})
	}
	if err := trials.Wait(); err != nil && p.O.Verbose {
		p.O.Note("%v", err)
	}
	return all
}

// Guess finds the fields of a changed filter that look like misspellings of the earlier filter's, where no records can show that.
func (m Mirror) Guess() (s Sample) {
	known := fieldsOf(m.was)
	for _, name := range fieldsOf(m.Filter) {
		near := units.Nearest(name, known)
		if near != "" && !slices.Contains(known, name) && !slices.Contains(fieldsOf(m.Filter), near) {
			s.Misspelt, s.Doubts = true, append(s.Doubts, printable.Line(fmt.Sprintf("The filter had the field %s, and now has %s. Did you mean %[1]s?", near, name)))
		}
	}
	return s
}

func fieldsOf(f *mirrorpb.Filter) []string {
	all := slices.Concat(f.GetKeep(), f.GetHash())
	for _, text := range f.GetWhere() {
		if c, err := filter.ParseCondition(text); err == nil {
			all = append(all, c.Path.String())
		}
	}
	return all
}

func sampleOf(m Mirror, tried records.Tried) (Sample, error) {
	s := Sample{Records: int64(len(tried.Records)), Passed: tried.Passed, Example: "no record passes", Misspelt: tried.Passed == 0}
	if s.Records == 0 {
		return Sample{Example: m.Source + " has no records yet"}, nil
	}
	rules, err := filter.Parse(m.Filter)
	if err != nil {
		return Sample{}, err
	}
	var values, passed [][]byte
	for _, r := range tried.Records {
		if values = append(values, r.Before.Value()); r.After != nil && r.After.Value() != nil {
			passed = append(passed, r.Before.Value())
			s.Example = shorten(string(r.After.Value()), width-len("  example   "))
		}
	}
	leaves, err := filter.LeavesOfJSON(values)
	var fields []string
	for _, l := range leaves {
		path := l.Path.String()
		if fields = append(fields, path); m.Filter.GetEnvelope() == "" && !rules.Shows(filter.Part{Path: l.Path}) && !slices.Contains(m.Filter.GetHash(), path) {
			s.Hidden = append(s.Hidden, path)
		}
	}
	const mostHidden = 8
	if more := len(s.Hidden) - mostHidden; more > 0 {
		s.Hidden = append(s.Hidden[:mostHidden], fmt.Sprintf("%d more", more))
	}
	kept := slices.Concat(m.Filter.GetKeep(), m.Filter.GetHash())
	for _, part := range [][2]string{{"@key", "keys"}, {"@header", "headers"}} {
		if len(kept) > 0 && !slices.ContainsFunc(kept, func(path string) bool { return strings.HasPrefix(path, part[0]) }) {
			s.Hidden = append(s.Hidden, part[1])
		}
	}
	newest := fmt.Sprintf("the newest %s of %s", words.CountOf(s.Records, "record"), m.Source)
	for _, u := range tried.Unmatched {
		text := fmt.Sprintf("None of %s has the field %s.", newest, u.Path)
		if near := units.Nearest(u.Path, fields); near != "" {
			text, s.Misspelt = text+" Did you mean "+near+"?", true
		}
		s.Doubts = append(s.Doubts, printable.Line(text))
	}
	for _, condition := range m.Filter.GetWhere() {
		if differsInCase(condition, passed) {
			s.Doubts = append(s.Doubts, printable.Line(condition+" lets records pass that have this value in another letter case."))
		}
	}
	if s.Passed == 0 && len(s.Doubts) == 0 {
		s.Doubts = append(s.Doubts, fmt.Sprintf("None of %s passes the filter. Check the spelling and the letter case.", newest))
	}
	return s, err
}

// differsInCase reports whether a condition passes a JSON value only because of its letter case. A condition with != then passes the very
// records that it is meant to hide.
func differsInCase(condition string, values [][]byte) bool {
	exact, err := field.ParseCondition(condition)
	lower, lowerErr := field.ParseCondition(strings.ToLower(condition))
	return err == nil && lowerErr == nil && slices.ContainsFunc(values, func(value []byte) bool {
		text, found := stringAt(value, exact.Path)
		return found && exact.Holds(field.Value{Kind: field.String, Text: []byte(text)}) &&
			!lower.Holds(field.Value{Kind: field.String, Text: []byte(strings.ToLower(text))})
	})
}

// stringAt returns the string at a path of nested JSON objects.
func stringAt(value []byte, path field.Path) (text string, found bool) {
	for _, name := range path {
		var object map[string]json.RawMessage
		if json.Unmarshal(value, &object) != nil {
			return "", false
		}
		value = object[name]
	}
	found = json.Unmarshal(value, &text) == nil
	return text, found
}

// shorten returns one safe line of at most n characters.
func shorten(text string, n int) string {
	if letters := []rune(printable.Line(text)); len(letters) > n {
		return string(letters[:n-1]) + "…"
	}
	return printable.Line(text)
}
