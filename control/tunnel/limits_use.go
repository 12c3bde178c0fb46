package tunnel

import (
	"maps"
	"slices"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/coordinator"
	"github.com/isthmusdata/isthmus/internal/fair"
	"github.com/isthmusdata/isthmus/internal/text/limittext"
)

// LimitUses returns the use of the memory for members, which only the leader's coordinator knows. On other nodes it returns ErrAway.
// budgeted reports whether an agent group has a budget of consumer groups.
func (t *Tunnel) LimitUses(budgeted func(group string) bool) ([]base.LimitUse, error) {
	tm, err := t.serving()
	if err != nil {
		return nil, err
	}
	var bytes map[string]int
	if err := tm.withMachine(func(m *coordinator.Machine, _ int64) { bytes = m.Memory() }); err != nil {
		return nil, err
	}
	return memoryUses(bytes, t.cfg.Coordinator.MaxTotalBytes, budgeted), nil
}

// memoryUses compares the bytes of each agent group with the limit for all of them.
func memoryUses(bytes map[string]int, limit int, budgeted func(group string) bool) []base.LimitUse {
	use := func(used, most int) base.LimitUse {
		return base.OptionUse("group-memory", "bytes of members of consumer groups", used, most, limittext.GroupMemory)
	}
	total := 0
	for _, n := range bytes {
		total += n
	}
	all := []base.LimitUse{use(total, limit)}
	for _, group := range slices.Sorted(maps.Keys(bytes)) {
		if own := bytes[group]; own > 0 && budgeted(group) {
			all = append(all, use(own, fair.Part(own, total, limit)).OfGroup(group))
		}
	}
	return all
}
