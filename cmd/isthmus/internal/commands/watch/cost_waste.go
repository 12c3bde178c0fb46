package watch

import (
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/cost"
)

// A group reads much more than it delivers from these ratios on. Within a region the bytes are free, and three zones that each read all
// objects are normal. A group that can't be placed counts as far: far agents often have no zone, and a share's owner sees no zones.
const (
	wasteNear = 4
	wasteFar  = 1.5
	// leastWaste is in GiB. A short look at a topic reads ahead, and costs nothing worth a note.
	leastWaste = 0.1
)

// wasteNotes names the groups that read much more from a bucket than their consumers get.
func wasteNotes(all []cost.Spent, agents []client.Agent) (notes []string) {
	for _, s := range all {
		ratio := float64(wasteNear)
		if s.MayBeFar {
			ratio = wasteFar
		}
		if s.Group == "" || s.Out == 0 || s.Read < ratio*s.Out || s.Read-s.Out < leastWaste || copies(&s, agents) {
			continue
		}
		notes = append(notes, fmt.Sprintf("group %s read %s of share %s to deliver %s. Across regions, each byte read costs money. "+
			"Fewer zones, fewer agents or a mirror can help: see docs/operate/regions.md.", s.Group, gib(s.Read), s.Share, gib(s.Out)))
	}
	return notes
}

// copies reports whether a group also reads for compaction, tables or mirrors. Its counts don't tell those reads from the consumers'.
func copies(s *cost.Spent, agents []client.Agent) bool {
	return s.Deletes > 0 || slices.ContainsFunc(agents, func(a client.Agent) bool {
		return a.Group == s.Group && (slices.Contains(a.Roles, "jobs") || slices.Contains(a.Roles, "mirror"))
	})
}
