package server

import (
	"cmp"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// fillLists gives the filter of a change the values that its mirror has already.
func fillLists(st *control.State, r *controlpb.ChangeMirrorRequest) {
	filter.FillLists(r.GetCreate().GetSettings().GetFilter(), nil)
	if q := r.GetAlter(); q != nil {
		t, _ := st.TopicByName(q.GetTopic())
		filter.FillLists(q.GetSettings().GetFilter(), st.MirrorOf(t.ID).GetSettings().GetFilter().GetLists())
	}
}

// settingsOf returns the settings that a change gives a mirror, or nil.
func settingsOf(r *controlpb.ChangeMirrorRequest) *mirrorpb.Settings {
	return cmp.Or(r.GetCreate().GetSettings(), r.GetAlter().GetSettings())
}

// bytesOfChange is how many bytes count as one change against an owner's rate, since they all enter the log.
const bytesOfChange = 64 << 10

func weightOf(r *controlpb.ChangeMirrorRequest) int { return 1 + proto.Size(r)/bytesOfChange }

// takeLists removes the values of lists from assignments, and returns those that an agent doesn't have.
func takeLists(assignments []*mirrorpb.Assignment, has []string) (lacking []*mirrorpb.List) {
	known := map[string]bool{}
	for _, name := range has {
		known[name] = true
	}
	for _, a := range assignments {
		for _, l := range a.GetMirror().GetSettings().GetFilter().GetLists() {
			if !known[l.GetName()] {
				known[l.GetName()], lacking = true, append(lacking, l)
			}
		}
		a.Mirror = mirroring.Brief(a.GetMirror())
	}
	return lacking
}

// maxReportedLists has room for a list in each condition of a group's filters.
const maxReportedLists = mirroring.MaxOfGroup * 32
