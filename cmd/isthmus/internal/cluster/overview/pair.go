package overview

import (
	"fmt"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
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
		x.Text = fmt.Sprintf("A failover to %s is not known to work: no copy is reported.", to)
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
	return []Remark{x}
}

// secondsOrSpan rounds seconds up, so that a loss never looks like none.
func secondsOrSpan(d time.Duration) string {
	if d >= 2*time.Minute {
		return words.Span(d)
	}
	return fmt.Sprintf("%d s", (d+time.Second-1)/time.Second)
}
