package reach

import (
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// Widens says how a filter tells readers more than another one did, or may. It is nil if it doesn't.
func Widens(was, next *mirrorpb.Filter) error {
	_, why := filter.Compare(was, next)
	return why
}
