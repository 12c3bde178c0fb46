package server

import (
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
)

// admitAlteration tells the state how a mirror's new filter differs from its present one, and refuses to erase records that couldn't come
// back. The change must be bound to the present settings.
func (s *service) admitAlteration(st *control.State, c *controlpb.MirrorsCommand) (code int16, reason string) {
	q := c.GetChange().GetAlter()
	hides, widens := filter.Compare(q.GetWas().GetFilter(), q.GetSettings().GetFilter())
	q.HidesNothing, q.Widens = !hides, widens != nil && st.Rules() >= base.RecopyRules
	x := st.MirrorStatus(access.Rights{Admin: true}, q.GetTopic(), s.node.Now())
	s.mirrors.Complete(x, s.node.Now())
	erases := !q.GetTrim() && (hides || q.GetHistory()) && x.GetBytes() > 0
	silent := x.AnsweredMsAgo == nil || time.Duration(x.GetAnsweredMsAgo())*time.Millisecond > mirroring.ReportLife
	if code, reason = st.CheckMirrorChange(c); code != 0 || !erases {
		return code, reason
	}
	switch source := x.GetMirror().GetSource(); {
	case st.Rules() < base.RecopyRules:
		return kafka.UnsupportedVersion, fmt.Sprintf("a narrower filter for old records %s: until then, --trim deletes them", base.NeedsUpgrade)
	case source.GetKafka() != "" && silent:
		return kafka.PolicyViolation, fmt.Sprintf("%s doesn't answer, so the records of mirror %s couldn't be copied again: "+
			"try again when it does, or delete them with isthmus mirror alter --trim", mirroring.Name(source), q.GetTopic())
	}
	return 0, ""
}

// checkStartTime refuses a start that no agent could find yet.
func (s *service) checkStartTime(r *controlpb.ChangeMirrorRequest) (code int16, reason string) {
	if start := max(r.GetCreate().GetStart(), r.GetAlter().GetStart()); start > s.node.Now() {
		return kafka.InvalidRequest, fmt.Sprintf("the start %s is in the future, and a mirror can't wait for it", base.FormatTime(start))
	}
	return 0, ""
}
