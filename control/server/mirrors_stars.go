package server

import (
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// admitListed says why the list of fields in the news about a mirror may not replace its filter's *, or returns "".
func admitListed(st *control.State, news *mirrorpb.Progress, visited func(int)) (fault string) {
	if news.GetListed() == nil {
		return ""
	}
	err := filter.CheckListed(st.MirrorOf(topic.ID(news.GetTopicId())).GetSettings().GetFilter(), news.GetListed().GetKeep())
	if visited(min(proto.Size(news.GetListed()), mirroring.MaxFilterBytes)); err == nil {
		return ""
	}
	return "the agent's list of fields can't replace the * of the filter: " + err.Error()
}

// listedFor is how long status names a mirror whose * has become a list.
const listedFor = 7 * 24 * time.Hour

func listedLately(m *mirrorpb.Mirror, now int64) bool {
	return m.GetListed() > now-listedFor.Milliseconds()
}

// starProblems tells an owner that a * of version 0.6 is gone with nothing in its place, so that readers get less than was meant.
func starProblems(m *mirrorpb.Mirror, now int64) []string {
	if !listedLately(m, now) || !m.GetListedNothing() {
		return nil
	}
	return []string{"its * covered a hash and was removed, and no fields were found to take its place: " +
		"name those that should pass with isthmus mirror alter --keep, and add --history for the records so far"}
}

// starWarnings tells an owner what becomes of a * that version 0.6 has stored.
func starWarnings(m *mirrorpb.Mirror, now int64) []string {
	switch {
	case filter.CoversHash(m.GetSettings().GetFilter()):
		return []string{"its * covers a hash, and becomes a list of fields once the control nodes and its agents are upgraded"}
	case listedLately(m, now) && !m.GetListedNothing():
		return []string{"its * covered a hash, and is now a list of the source's oldest fields. " +
			"Later fields no longer pass, and earlier records keep them until they are copied again with --history"}
	}
	return nil
}
