package control

import (
	"fmt"
	"strings"
)

// shareGroupEntries prints all fields of the share groups, including the derived ones.
func shareGroupEntries(s *State) string {
	st := &s.shareGroups
	var b strings.Builder
	fmt.Fprintln(&b, st.offsets, st.inFlight, st.total, st.byTopic.Keys())
	for _, g := range st.byName.Values() {
		fmt.Fprintln(&b, g.name, g.owner, g.epoch, g.offsets, g.queues.Keys(), g.queues.Values(), g.opened.Keys(), g.opened.Values(), g.readers.Keys(), g.readers.Values())
		for _, m := range g.members.Values() {
			fmt.Fprintf(&b, "%+v\n", *m)
		}
	}
	return b.String()
}
