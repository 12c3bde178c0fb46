package follow

import (
	"slices"
	"time"
)

// marks records how the end offset of a source's partition has grown over time. The marks are sorted by rising offset.
type marks []mark

// mark is an end offset that a source's partition was seen to have. first is when the partition was first seen to have grown beyond the
// previous mark's offset. last is when it was last seen to end at or below this mark's offset.
type mark struct {
	end         int64
	first, last time.Time
}

const maxMarks = 16

func (m *marks) add(end int64, at time.Time) {
	all := *m
	if n := len(all); n > 0 && end <= all[n-1].end {
		all[n-1].last = later(all[n-1].last, at)
		return
	}
	if len(all) == maxMarks {
		// The list of observed end offsets is full, so merge the two that are closest in time. That overstates the mirror's lag a little, but
		// never makes the mirror seem to have records that it lacks.
		closest := 0
		for i := range maxMarks - 1 {
			if all[i+1].last.Sub(all[i].first) < all[closest+1].last.Sub(all[closest].first) {
				closest = i
			}
		}
		all[closest+1].first = all[closest].first
		all = slices.Delete(all, closest, closest+1)
	}
	*m = append(all, mark{end, at, at})
}

// beyond returns since when the source's end offset has been above the given offset. has is false if it isn't above that offset.
func (m marks) beyond(next int64) (since time.Time, has bool) {
	for _, x := range m {
		if x.end > next {
			return x.first, true
		}
	}
	return since, false
}

// reach returns the last time at which the source ended at or below the given offset, or the zero time. It forgets all older end offsets.
func (m *marks) reach(next int64) time.Time {
	for i, x := range slices.Backward(*m) {
		if x.end <= next {
			*m = slices.Delete(*m, 0, i)
			return x.last
		}
	}
	return time.Time{}
}
