package overview

import (
	"fmt"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/finding"
	"github.com/isthmusdata/isthmus/internal/objstore/place"
)

// PairRemarks says what a failover to the cluster's standby would do, if it has one. It has a tick only if that is known to work.
func (r *Report) PairRemarks() []Remark {
	if r.Pair == nil {
		return nil
	}
	x, to := Remark{Mark: MarkCaution}, place.Name(r.Pair.Bucket)
	switch lag := r.Pair.LagMs; {
	case lag == nil:
		x.Text = fmt.Sprintf("A failover to %s is not known to work: no whole, usable copy is reported.", to)
	case *lag == 0:
		x.Text = fmt.Sprintf("A failover to %s would lose nothing.", to)
	default:
		x.Text = fmt.Sprintf("A failover to %s would lose the last %s.", to, secondsOrSpan(time.Duration(*lag)*time.Millisecond))
	}
	var groups []string
	for _, f := range r.reported {
		if f.Kind == finding.StandbyReach {
			groups = append(groups, f.Names(finding.Group)...)
		}
		if f.Problem && (f.Kind == finding.StandbyReach || f.Kind == finding.StandbyCopy) {
			x.Mark = MarkNo
		}
	}
	if slices.Sort(groups); len(groups) > 0 {
		x.Text += fmt.Sprintf(" The agents of %s may not follow.", words.Some(slices.Compact(groups)))
	}
	if r.Pair.Ready {
		x.Mark = MarkYes
	}
	if untried := r.untriedRoles(); len(untried) > 0 {
		x.Text += fmt.Sprintf(" No running agent has tried the roles of %s at that bucket.", words.Some(untried))
		if r.Pair.Ready {
			x.Mark = MarkUnsure
		}
	}
	return []Remark{x}
}

// untriedRoles returns the groups with an open bucket role that none of their agents could try: that of query engines, or of agents that
// aren't running.
func (r *Report) untriedRoles() (groups []string) {
	if r.reach == nil {
		return nil
	}
	runs := map[[2]string]bool{}
	for _, a := range r.Agents {
		for _, role := range a.Roles {
			if runs[[2]string{a.Group, role}] = true; role == controlpb.RoleMirror {
				runs[[2]string{a.Group, controlpb.RoleProduce}], runs[[2]string{a.Group, controlpb.RoleFetch}] = true, true
			}
		}
	}
	for _, s := range r.reach.Shares {
		for _, x := range s.Roles {
			if x.ARN != "" && !runs[[2]string{x.Group, x.Role}] && r.reach.Obstacle(x.Group, s.Name, x.Role) != reach.Closed {
				groups = append(groups, x.Group)
			}
		}
	}
	slices.Sort(groups)
	return slices.Compact(groups)
}

// secondsOrSpan rounds seconds up, so that a loss never looks like none.
func secondsOrSpan(d time.Duration) string {
	if d >= 2*time.Minute {
		return words.Span(d)
	}
	return fmt.Sprintf("%d s", (d+time.Second-1)/time.Second)
}
