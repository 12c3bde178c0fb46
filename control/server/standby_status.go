package server

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/standby/report"
	"github.com/isthmusdata/isthmus/internal/finding"
	"github.com/isthmusdata/isthmus/internal/objstore/failing"
	"github.com/isthmusdata/isthmus/internal/objstore/place"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// standbySilence is how long the copying process may be silent before status says so.
const standbySilence = 4 * report.Interval

// nodeSilence is the same for the control nodes at the standby's bucket. They are asked every half minute.
const nodeSilence = 2 * time.Minute

// standbyFacts is what decides whether a failover would work.
type standbyFacts struct {
	standbyReading
	pair      *controlpb.Pair
	discarded bool // a person has given up what the last failover has left behind
	applied   uint64
	now       time.Duration // as service.now
	stateTime int64         // the leader's
	// elected is the state time at which the term began, and servedUntil that of the last command before it.
	elected, servedUntil int64
}

func (s *service) pairFindings(st *control.State, visited func(int)) []finding.Finding {
	_, all := s.judgeStandby(st, visited)
	return all
}

// judgeStandby says what a failover would do, and what is wrong. Without a pair it returns nothing.
func (s *service) judgeStandby(st *control.State, visited func(int)) (*controlpb.StandbyStatus, []finding.Finding) {
	p, t := st.Pair(), s.term.Load()
	if p == nil {
		return nil, nil
	}
	status := &controlpb.StandbyStatus{Bucket: p.GetStandby().GetBucket(), MaxLagMs: p.GetMaxLagMs()}
	if t == nil { // only the leader knows
		return status, nil
	}
	x := standbyFacts{
		standbyReading: t.standby.of(p), pair: p, applied: s.node.Applied(), now: s.now(), stateTime: s.node.Now(),
		elected: st.ElectedAt(), servedUntil: st.ElectedAt() - st.Outage(), discarded: st.LateDiscarded(p.GetFailover().GetIncarnation()),
	}
	all := append(x.copyFindings(), reachFindings(st, s.leases.reported(), visited)...)
	if status.Copied = x.copied(p) > 0 && !x.report.KeyFails && !x.report.Refused; status.GetCopied() {
		status.LagMs = x.lag().Milliseconds()
	}
	status.Ready = status.GetCopied() && len(all) == 0
	return status, append(all, x.lateFindings()...)
}

// lag returns the most that a failover would lose. A copy must be known.
func (x *standbyFacts) lag() time.Duration {
	if x.report.Index >= x.applied {
		return 0
	}
	from := x.report.Time
	if from >= x.servedUntil { // the cluster may have been idle for long before its election
		from = max(from, x.elected)
	}
	lag := time.Duration(x.stateTime-from) * time.Millisecond
	if x.caughtUp != 0 { // or before its last command
		lag = min(lag, x.now-x.caughtUp)
	}
	return max(lag, time.Millisecond)
}

// copyFindings says why the copy is not known to be up to date.
func (x *standbyFacts) copyFindings() (all []finding.Finding) {
	bucket, most := place.Name(x.pair.GetStandby().GetBucket()), time.Duration(x.pair.GetMaxLagMs())*time.Millisecond
	add := func(problem bool, f finding.Finding) {
		f.Problem = problem
		all = append(all, f)
	}
	silence := x.now - x.heard
	switch {
	case !x.done:
		return []finding.Finding{finding.StandbyCopy.Warning("the leader has yet to read the report about the standby in %s", bucket)}
	case x.err != nil:
		add(silence > most, finding.StandbyCopy.Warning("the report about the standby in %s can't be read", bucket).Because(failing.Reason(x.err)))
	case x.report == nil:
		add(silence > most, finding.StandbyCopy.Warning("nothing copies the cluster to %s: start isthmus standby run", bucket))
	case silence > standbySilence:
		add(silence > most, finding.StandbyCopy.Warning("isthmus standby run has been silent for %s: start it, or look at its log", silence.Round(time.Second)))
	case x.copied(x.pair) == 0 && len(x.report.Faults) == 0:
		add(x.pair.GetCopied(), finding.StandbyCopy.Warning("%s has no whole copy yet, so there can be no failover: isthmus standby run is making it", bucket))
	}
	if x.report == nil {
		return all
	}
	late := x.copied(x.pair) > 0 && x.lag() > most
	if late {
		add(true, finding.StandbyCopy.Warning("the copy in %s is %s behind, and --max-lag is %s", bucket, x.lag().Round(time.Second), most))
	}
	if faults := strings.Join(x.report.Faults, "; "); faults != "" {
		reason := strings.ToValidUTF8(faults[:min(len(faults), maxFaultBytes)], "")
		f := finding.StandbyCopy.Warning("isthmus standby run can't copy everything to %s", bucket)
		if x.report.KeyFails {
			f = finding.StandbyCopy.Warning("the secrets key doesn't open the copy in %s", bucket)
		}
		add(late || x.copied(x.pair) == 0 || x.report.KeyFails || x.report.Refused, f.Because(reason))
	}
	if x.copied(x.pair) > 0 && x.report.Written.Sub(x.report.NodeWaited) > nodeSilence {
		add(false, finding.StandbyCopy.Warning("no control node waits at %s, so nothing would serve after a failover: start isthmus control --standby there", bucket))
	}
	if x.report.Rules < control.Rules {
		add(false, finding.StandbyCopy.Warning("isthmus standby run is older than the control nodes, and keeps the log at rules %d: upgrade it", x.report.Rules))
	}
	return all
}

// lateFindings names what the old bucket has, and the cluster lacks since its failover.
func (x *standbyFacts) lateFindings() []finding.Finding {
	bucket, r := place.Name(x.pair.GetStandby().GetBucket()), x.report
	switch {
	case x.pair.GetFailover() == nil || x.discarded || (r != nil && (!r.LateKept || r.LateSettled)):
		return nil
	case r == nil || len(r.LateTopics)+len(r.LateChanges) == 0:
		return []finding.Finding{finding.StandbyLate.Warning("%s may have records that the failover has lost: isthmus standby run compares it once it answers", bucket)}
	}
	var changes, topics finding.Few
	for _, c := range r.LateChanges {
		f := finding.StandbyLate.Problem("the failover has undone a change that may have taken access or records away, so repeat it")
		changes.Add(f.Because(base.FormatTime(c.Time)+" "+c.Change).Run("To see how to settle it", "recover"))
	}
	for _, t := range r.LateTopics {
		f := finding.StandbyLate.Problem("topic %s has late records that only %s has: %d", t.Name, bucket, t.Records).Of(finding.Topic, t.Name)
		topics.Add(f.Run("To append them", "recover %s", t.Name))
	}
	return append(changes.All("changes were undone", "isthmus recover"), topics.All("topics have late records", "isthmus recover")...)
}

// reachFindings names the groups with running agents that can't use a second bucket, or haven't tried.
func reachFindings(st *control.State, reports map[uint64]agentReport, visited func(int)) []finding.Finding {
	faults := map[string]*controlpb.ShareFault{} // nil: an agent has not tried
	stays := map[string]bool{}
	for x := range st.ActiveSessions() {
		r := reports[x.ID]
		// The owner's agents may have twins in the second region, which can't be seen while they wait. Nobody knows that of a partner's.
		if r.oneRegion && st.IsInvited(x.Group) && st.Guest(x.Group) == nil {
			stays[x.Group] = true
		}
		if len(r.standbyFaults) > 0 {
			faults[x.Group] = r.standbyFaults[0]
		} else if !r.triedStandby && faults[x.Group] == nil {
			faults[x.Group] = nil
		}
		visited(1)
	}
	var few finding.Few
	for _, group := range slices.Sorted(maps.Keys(faults)) {
		f := finding.StandbyReach.Warning("group %s has agents that haven't tried the standby's bucket yet", group)
		if x := faults[group]; x != nil {
			bucket := place.Name(st.StandbyOf(x.GetShare()).GetBucket())
			f = finding.StandbyReach.Problem("group %s can't %s share %s in %s", group, verbOfRole(x.GetRole()), x.GetShare(), bucket).Because(x.GetReason())
			f = f.Run("If its role lacks that bucket", "share role --group %s", group)
		}
		few.Add(f.Of(finding.Group, group).By(group))
	}
	for _, group := range slices.Sorted(maps.Keys(stays)) {
		f := finding.StandbyReach.Warning("group %s has agents that know only this region's control plane: they need the second region's in --control too", group)
		few.Add(f.Of(finding.Group, group).By(group))
	}
	return few.All("groups may not follow a failover", "")
}

func verbOfRole(role string) string {
	if role == controlpb.RoleProduce || role == controlpb.RoleFetch {
		return topic.AccessWord(role)
	}
	return "work on"
}
