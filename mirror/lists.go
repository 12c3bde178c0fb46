package mirror

import (
	"bytes"
	"maps"
	"slices"

	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// lists has the values of the assigned filters' lists, by name. The control plane sends each list only once.
type lists map[string]string

func (l lists) names() []string { return slices.Sorted(maps.Keys(l)) }

// fill gives new assignments their values, and forgets all others.
func (l lists) fill(report *mirrorpb.Report, work *mirrorpb.Work) {
	if bytes.Equal(report.GetDigest(), work.GetDigest()) {
		return
	}
	known := maps.Clone(l)
	for _, x := range work.GetLists() {
		known[x.GetName()] = x.GetValues()
	}
	clear(l)
	for _, a := range work.GetAssignments() {
		for _, x := range a.GetMirror().GetSettings().GetFilter().GetLists() {
			if x.Values = known[x.GetName()]; x.GetValues() != "" {
				l[x.GetName()] = x.GetValues()
			}
		}
	}
}
