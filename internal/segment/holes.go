package segment

import (
	"cmp"
	"slices"

	"github.com/isthmusdata/isthmus/internal/record"
)

// Without returns the manifest and the placement of s without some batches, whose bytes become holes. leftOut gets the number of a
// batch in the order of Add. A hole divides a row of several batches, so the manifest may not fit into a commit any more.
func (s *Sealed) Without(leftOut func(batch int) bool) (m Manifest, placement []RowRef, fits bool) {
	order := make([]int, len(s.Placement)) // as in the object
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(i, j int) int {
		a, b := s.Placement[i], s.Placement[j]
		return cmp.Or(cmp.Compare(a.Row, b.Row), cmp.Compare(a.Records, b.Records))
	})
	m.Size, placement = s.Manifest.Size, make([]RowRef, len(order))
	position, open := uint32(len(s.Body[0])), -1 // the row of s that the last row of m continues
	for k, i := range order {
		batch, from := record.Batch(s.Body[k+1]), s.Placement[i].Row
		if leftOut(i) {
			placement[i], open = RowRef{Row: -1}, -1
		} else {
			if from != open {
				r := s.Manifest.Rows[from]
				r.Position, r.Length, r.Records, r.MaxTimestamp = position, 0, 0, batch.MaxTimestamp()
				m.Rows, open = append(m.Rows, r), from
			}
			placement[i] = m.extend(batch)
		}
		position += uint32(len(batch))
	}
	return m, placement, len(m.Rows) <= MaxRows && len(AppendManifest(nil, &m)) <= MaxManifest
}

// extend adds a batch to the last row.
func (m *Manifest) extend(batch record.Batch) RowRef {
	r := &m.Rows[len(m.Rows)-1]
	ref := RowRef{Row: len(m.Rows) - 1, Records: r.Records}
	r.Length += uint32(len(batch))
	r.Records += uint32(batch.NumRecords())
	r.MaxTimestamp = max(r.MaxTimestamp, batch.MaxTimestamp())
	return ref
}
