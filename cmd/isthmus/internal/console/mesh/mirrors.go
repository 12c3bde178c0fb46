package mesh

import (
	"fmt"
)

// Edge draws a mirror's way from one share to another, in the space of the writers' lines. A source that is not on the map has a loose
// end. y is where the edge arrives. The path is empty if the map doesn't name the target.
func (m *Map) Edge(from, to string) (path string, y int) {
	const offset = shareHeight/2 - gap // clear of the writers' lines, which meet in the middle
	middles := map[string]int{}
	for _, box := range m.Shares {
		if row := box.Rows[0]; row.Rest == 0 {
			middles[row.Share] = row.middle
		}
	}
	if middles[to] == 0 {
		return "", 0
	}
	if y = middles[to] + offset; middles[from] == 0 {
		return fmt.Sprintf("M20 %dH100", y), y
	}
	return fmt.Sprintf("M100 %dC20 %[1]d 20 %d 100 %[2]d", middles[from]-offset, y), y
}
