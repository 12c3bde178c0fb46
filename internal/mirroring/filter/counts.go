package filter

import (
	"fmt"
	"math/bits"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/record"
)

// watched is something about records that is counted. The control plane stores the counts by position, so the order must not change, and a
// new kind goes to the end. Older agents then send a shorter list.
type watched struct {
	kind    watchKind
	text    string
	path    field.Path // empty for the key and for a header
	header  string     // that is kept
	numeric bool       // the condition compares with a number
	bit     uint64     // for its position; 0 beyond the limit
}

// watchKind says which records are counted. The kinds are in the order of their positions.
type watchKind uint8

const (
	inCondition watchKind = iota // those that have the path
	hashedPath                   // likewise
	noOldRow                     // the reason OnlyKey
	unproven                     // the reason Unproven
	unused                       // none. Version 0.6 has stored a count there
	keptPath                     // those that have the path, or whose schema has it
)

// watch adds something to count, and returns its bit.
func (r *Rules) watch(w watched) uint64 {
	if len(r.watched) < mirroring.MaxWatched {
		w.bit = 1 << len(r.watched)
	}
	r.watched, r.bits[w.kind] = append(r.watched, w), r.bits[w.kind]|w.bit
	return w.bit
}

// counted returns what is watched within the limit.
func (r *Rules) counted() []watched { return r.watched[:min(len(r.watched), mirroring.MaxWatched)] }

// watchParts adds all that follows the conditions.
func (r *Rules) watchParts(f *mirrorpb.Filter) {
	for _, text := range f.GetHash() {
		if p, err := ParseSelected(text); err == nil && len(p.Path) > 0 {
			r.watch(watched{kind: hashedPath, text: text, path: p.Path})
		}
	}
	hashesField := len(r.watched) > len(r.conditions)
	if f.GetEnvelope() != "" {
		r.watch(watched{kind: noOldRow})
		r.watch(watched{kind: unproven})
	}
	if hashesField && r.format == Registry && slices.ContainsFunc(f.GetKeep(), func(text string) bool { return strings.Contains(text, "*") }) {
		r.watch(watched{kind: unused})
	}
	for _, text := range f.GetKeep() {
		p, err := ParseSelected(text)
		if path := withoutStar(p.Path); err == nil && (len(path) > 0 || (p.Header != "" && p.Header != "*")) {
			r.watch(watched{kind: keptPath, text: text, path: path, header: p.Header})
		}
	}
}

// watchValue notes what the value of a record that passes has.
func (r *Reader) watchValue(rules *Rules, v *value) {
	if rules.envelope != nil && r.row == nil {
		return
	}
	var row field.Path
	if rules.envelope != nil {
		row = r.row
	}
	for _, w := range rules.counted() {
		var has bool
		switch {
		case w.kind == keptPath:
			has = r.hasKept(w, row, v)
		case w.kind == hashedPath && v.schema == nil:
			has = v.json.Has(r.below(row, w.path))
		default:
			continue
		}
		if has {
			r.verdict.present |= w.bit
		} else {
			r.verdict.absent |= w.bit
		}
	}
}

// below returns a path inside a row. It is valid until the next call.
func (r *Reader) below(row, path field.Path) field.Path {
	r.path = append(append(r.path[:0], row...), path...)
	return r.path
}

// hasKept reports whether a record has a part that is kept. A field that the record's schema declares counts even if it isn't set.
func (r *Reader) hasKept(w watched, row field.Path, v *value) bool {
	switch {
	case w.header != "":
		return slices.ContainsFunc(r.record.Headers, func(h record.Header) bool { return string(h.Key) == w.header })
	case v.schema == nil:
		return v.json.Has(r.below(row, w.path))
	}
	declared := r.declared[v.tag]
	if declared == nil {
		declared = v.schema.Declared()
		r.declared[v.tag] = declared
	}
	if !slices.ContainsFunc(w.path, func(name string) bool { return !declared[name] }) {
		return true
	}
	found, err := v.schema.Find(v.payload, r.below(row, w.path)) // it may be the key of a map
	return err == nil && found.Kind != field.Missing && found.Kind != field.Composite
}

// lapse is how many records in a row must lack a path that was common, before that is reported.
const lapse = 100

// Doubts says what the counts of a mirror's partitions reveal about its filter.
func (r *Rules) Doubts(partitions []*mirrorpb.Counts) (problems, warnings []string) {
	var unmatched []string
	for i, w := range r.counted() {
		var seen, since, longest int64
		for _, c := range partitions {
			if i < len(c.GetSeen()) {
				seen, since, longest = seen+c.GetSeen()[i], since+c.GetSince()[i], max(longest, c.GetSince()[i])
			}
		}
		switch lapsed := since > seen || longest >= lapse; {
		case w.kind == inCondition && lapsed:
			warnings = append(warnings, fmt.Sprintf("%s, the field of a condition, is missing in the newest records, which are withheld (%d so far)", w.text, since))
		case w.kind == hashedPath && lapsed && seen == 0:
			problems = append(problems, fmt.Sprintf("%s is to be hashed, but no record has had it (%d passed): check its spelling and letter case", w.text, since))
		case w.kind == keptPath && seen == 0 && since > 0 && !r.coversHash: // version 0.6 has other counts there
			unmatched = append(unmatched, w.text)
		}
	}
	if len(unmatched) > 0 {
		warnings = append(warnings, fmt.Sprintf("no record has had %s, which the filter keeps: check the spelling and letter case", strings.Join(unmatched, ", ")))
	}
	return problems, append(warnings, r.Unwatched()...)
}

// Unwatched warns if the counts for an envelope are beyond the limit.
func (r *Rules) Unwatched() []string {
	if r == nil || r.envelope == nil || r.bits[unproven] != 0 {
		return nil
	}
	return []string{fmt.Sprintf("the filter's conditions and hashes need more than its %d counts, so isthmus status forgets a withheld update or "+
		"delete at the next unreadable record. Hash fewer fields: with --keep-rest, --drop removes the others", mirroring.MaxWatched)}
}

// LostRows returns the problems that readers may keep a row. last has the reasons of recent unreadable records, and partitions the
// counts of their partitions. A partition has only its last reason, so its counts tell of the earlier ones.
func (r *Rules) LostRows(last map[field.Unreadable]bool, partitions []*mirrorpb.Counts) (problems []string) {
	report := func(reason field.Unreadable, earlier string) {
		if last[reason] {
			problems = append(problems, string(reason))
		} else if slices.ContainsFunc(partitions, func(c *mirrorpb.Counts) bool { return r.Withheld(c, reason) }) {
			problems = append(problems, earlier)
		}
	}
	report(OnlyKey, "an update or a delete was withheld earlier, and readers may keep its row. Its old row was missing or looked made up, as without REPLICA IDENTITY FULL")
	if r.NeedsProof() {
		report(Unproven, "a delete was withheld earlier"+whyUnproven)
	}
	return problems
}

// Withheld reports whether a partition's counts have an unreadable record of the reason OnlyKey or Unproven.
func (r *Rules) Withheld(c *mirrorpb.Counts, reason field.Unreadable) bool {
	bit := r.bitOf(reason)
	at := bits.TrailingZeros64(bit)
	return bit != 0 && at < len(c.GetSeen()) && c.GetSeen()[at] > 0
}

// bitOf returns the bit of a reason that has a count of its own, or 0. The control plane keeps only the last reason.
func (r *Rules) bitOf(reason field.Unreadable) uint64 {
	switch reason {
	case OnlyKey:
		return r.bits[noOldRow]
	case Unproven:
		return r.bits[unproven]
	}
	return 0
}

// outcome is what is counted for a record.
type outcome uint8

const (
	uncounted outcome = iota // an unreadable record, which has its own count
	passed
	failed  // a condition
	lacking // the field or header of a condition
	deleted // a delete was withheld, although readers may have its key
)

// Count adds a verdict to counts, which may be nil, and returns them.
func (f *Filter) Count(c *mirrorpb.Counts, v *Verdict) *mirrorpb.Counts {
	if c == nil {
		n := len(f.rules.counted())
		c = &mirrorpb.Counts{Seen: make([]int64, n), Since: make([]int64, n)}
	}
	switch v.outcome {
	case uncounted:
	case passed:
		c.Passed++
	case failed:
		c.Failed++
	case lacking:
		c.Lacking++
	case deleted:
		c.Deletes++
	}
	for i := range c.Seen {
		if v.present&(1<<i) != 0 {
			c.Seen[i], c.Since[i] = c.Seen[i]+1, 0
		} else if v.absent&(1<<i) != 0 {
			c.Since[i]++
		}
	}
	return c
}
