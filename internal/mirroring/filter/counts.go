package filter

import (
	"fmt"

	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// watched is a path whose occurrences are counted. The control plane stores the counts by position, so the order must not change: first
// the conditions as they are listed, then the hashed fields.
type watched struct {
	text    string
	path    field.Path // empty for the key and for a header
	hashed  bool       // or else a condition is about the path
	numeric bool       // the condition compares with a number
}

// watch adds a path, and returns its bit. That is 0 beyond the limit.
func (r *Rules) watch(w watched) uint64 {
	if len(r.watched) == mirroring.MaxWatched {
		return 0
	}
	r.watched = append(r.watched, w)
	return 1 << (len(r.watched) - 1)
}

func (r *Rules) watchHashes(texts []string) {
	for _, text := range texts {
		if p, err := ParseSelected(text); err == nil && len(p.Path) > 0 {
			r.watch(watched{text: text, path: p.Path, hashed: true})
		}
	}
}

// lapse is how many records in a row must lack a path that was common, before that is reported.
const lapse = 100

// Doubts says which paths the records don't have, by the counts of a mirror's partitions. A problem means that a field may pass unhashed.
func (r *Rules) Doubts(partitions []*mirrorpb.Counts) (problems, warnings []string) {
	for i, w := range r.watched {
		var seen, since, longest int64
		for _, c := range partitions {
			if i < len(c.GetSeen()) {
				seen, since, longest = seen+c.GetSeen()[i], since+c.GetSince()[i], max(longest, c.GetSince()[i])
			}
		}
		switch {
		case since <= seen && longest < lapse:
		case !w.hashed:
			warnings = append(warnings, fmt.Sprintf("%s, the field of a condition, is missing in the newest records, which are withheld (%d so far)", w.text, since))
		case seen == 0:
			problems = append(problems, fmt.Sprintf("%s is to be hashed, but no record has had it (%d passed): check its spelling and letter case", w.text, since))
		case r.exposes(w.path):
			warnings = append(warnings, fmt.Sprintf("%s is missing in the newest records (%d so far): under another name, it passes with the * and is not hashed", w.text, since))
		}
	}
	return problems, warnings
}

// exposes reports whether a hashed field would pass as it is under another name.
func (r *Rules) exposes(hashed field.Path) bool { return r.value.At(hashed[:len(hashed)-1]).Rest }

// outcome is what is counted for a record.
type outcome uint8

const (
	uncounted outcome = iota // a misfit, which has its own count
	passed
	failed  // a condition
	lacking // the field or header of a condition
	deleted // a tombstone was withheld
)

// Count adds a verdict to counts, which may be nil, and returns them.
func (f *Filter) Count(c *mirrorpb.Counts, v *Verdict) *mirrorpb.Counts {
	if c == nil {
		n := len(f.rules.watched)
		c = &mirrorpb.Counts{Seen: make([]int64, n), Since: make([]int64, n)}
	}
	switch v.outcome {
	case uncounted:
		return c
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
