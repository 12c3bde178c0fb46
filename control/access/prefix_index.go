package access

import (
	"strings"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/internal/cow"
)

// prefixIndex finds the groups that have reserved a prefix of names. It counts each group's reservations. The prefix "*" reserves nothing.
type prefixIndex struct {
	held cow.Map[string, base.Counts]
}

// add adds (sign 1) or removes (sign -1) prefixes of a group.
func (x *prefixIndex) add(group string, prefixes []string, sign int) {
	for _, prefix := range prefixes {
		if prefix == AnyID {
			continue
		}
		holders, ok := x.held.Get(prefix)
		if !ok {
			holders = base.Counts{}
			x.held.Set(prefix, holders)
		}
		if holders.Add(group, sign); len(holders) == 0 {
			x.held.Delete(prefix)
		}
	}
}

// covers reports whether a name starts with any prefix in the index.
func (x *prefixIndex) covers(name string) bool {
	for n := len(name); n > 0 && x.held.Len() > 0; n-- {
		if _, ok := x.held.Get(name[:n]); ok {
			return true
		}
	}
	return false
}

// overlap finds another group's prefix that begins with the given prefix, or with which the given prefix begins.
func (x *prefixIndex) overlap(group, prefix string) (theirs, holder string, found bool) {
	other := func(key string, holders base.Counts) {
		for g := range holders {
			if g != group && (!found || g < holder) { // of several such groups, take the first by name, so all control nodes agree
				theirs, holder, found = key, g, true
			}
		}
	}
	for n := 1; n < len(prefix) && !found; n++ {
		if holders, ok := x.held.Get(prefix[:n]); ok {
			other(prefix[:n], holders)
		}
	}
	x.held.Ascend(prefix, func(key string, holders base.Counts) bool {
		if found || !strings.HasPrefix(key, prefix) {
			return false
		}
		other(key, holders)
		return !found
	})
	return theirs, holder, found
}
