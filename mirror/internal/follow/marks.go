package follow

import (
	"slices"
	"time"
)

// marks remembers when a partition of a source had which end. They rise.
type marks []mark

// mark says that the end was beyond the previous mark's at first, and at most end at last.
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
		// Joining the closest two overstates the lag a little, and never says that a mirror was complete when it wasn't.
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

// beyond returns since when the source has had more than next.
func (m marks) beyond(next int64) (since time.Time, has bool) {
	for _, x := range m {
		if x.end > next {
			return x.first, true
		}
	}
	return since, false
}

// reach returns when the source last had no more than next, or the zero time. It forgets the marks before that.
func (m *marks) reach(next int64) time.Time {
	for i, x := range slices.Backward(*m) {
		if x.end <= next {
			*m = slices.Delete(*m, 0, i)
			return x.last
		}
	}
	return time.Time{}
}
