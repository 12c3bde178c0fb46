package reach

import (
	"cmp"
	"fmt"

	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// Widens says how a filter tells readers more than another one did, or may. It is nil if it doesn't.
func Widens(was, next *mirrorpb.Filter) error {
	if was == nil {
		return nil
	}
	limit, wasErr := filter.Parse(was)
	rules, err := filter.Parse(next)
	if err = cmp.Or(err, wasErr); err != nil {
		return fmt.Errorf("it can't be compared: %w", err)
	}
	return rules.Within(limit)
}
