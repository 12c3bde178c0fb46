package mirroring

import (
	"slices"

	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// The control plane's state uses this file, so its results must not change (I4).

// MaxWatched bounds the paths of a filter whose occurrences are counted.
const MaxWatched = 64

// ValidCounts reports whether counts can be those of so many offsets.
func ValidCounts(c *mirrorpb.Counts, offsets int64) bool {
	impossible := func(n int64) bool { return n < 0 || n > offsets }
	return len(c.GetSeen()) <= MaxWatched && len(c.GetSeen()) == len(c.GetSince()) &&
		!slices.ContainsFunc([]int64{c.GetPassed(), c.GetFailed(), c.GetLacking(), c.GetDeletes()}, impossible) &&
		!slices.ContainsFunc(c.GetSeen(), impossible) && !slices.ContainsFunc(c.GetSince(), impossible)
}

// AddCounts returns the counts of two runs of records, of which later follows earlier. Either may be nil. It changes neither.
func AddCounts(earlier, later *mirrorpb.Counts) *mirrorpb.Counts {
	if later == nil {
		return earlier
	}
	sum := &mirrorpb.Counts{
		Passed: earlier.GetPassed() + later.GetPassed(), Failed: earlier.GetFailed() + later.GetFailed(),
		Lacking: earlier.GetLacking() + later.GetLacking(), Deletes: earlier.GetDeletes() + later.GetDeletes(),
		Seen: slices.Clone(later.GetSeen()), Since: slices.Clone(later.GetSince()),
	}
	for i := range min(len(earlier.GetSeen()), len(later.GetSeen())) {
		if sum.Seen[i] += earlier.GetSeen()[i]; later.GetSeen()[i] == 0 {
			sum.Since[i] += earlier.GetSince()[i]
		}
	}
	return sum
}
