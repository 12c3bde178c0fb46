package filter

import "github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"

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
func (f *Filter) Count(c *mirrorpb.Counts, v Verdict) *mirrorpb.Counts {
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
