package server

import (
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/internal/field"
	"github.com/isthmusdata/isthmus/internal/finding"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// mirrorStatuses yields the named mirrors as a person sees them.
func (s *service) mirrorStatuses(st *control.State, r access.Rights, names []string, visited func(int)) iter.Seq[*mirrorpb.Status] {
	return func(yield func(*mirrorpb.Status) bool) {
		for _, name := range names {
			x := st.MirrorStatus(r, name, s.node.Now())
			if visited(10 + len(x.GetPartitions())); x == nil {
				continue
			}
			if s.mirrors.Complete(x, s.node.Now()); x.GetLimited() {
				forReader(x)
			} else {
				judgeFilter(st, x, s.node.Now(), visited)
				s.addLate(st, r, x)
			}
			if t, ok := st.TopicByName(name); ok && st.IsMirror(t.ID) {
				x.SchemaProblem = s.schemaProblem(st, &t)
			}
			if !yield(x) {
				return
			}
		}
	}
}

// hide replaces a reason, which may be empty, for a person who may not know it.
func hide(why string) string {
	if why == "" {
		return ""
	}
	return "the owner of the share can see why"
}

// forReader removes what concerns only the accounts that a mirror comes from.
func forReader(x *mirrorpb.Status) {
	m := x.GetMirror()
	x.Mirror = &mirrorpb.Mirror{
		TopicId: m.GetTopicId(), State: m.GetState(), Reason: hide(m.GetReason()), Created: m.GetCreated(), Ended: m.GetEnded(),
		Settings: &mirrorpb.Settings{FreshnessMs: m.GetSettings().GetFreshnessMs(), RetentionMs: m.GetSettings().GetRetentionMs()},
	}
	if f := m.GetSettings().GetFilter(); f != nil {
		x.Mirror.Settings.Filter = &mirrorpb.Filter{Format: f.GetFormat(), Keep: f.GetKeep(), Hash: f.GetHash(), Envelope: f.GetEnvelope()}
	}
	x.Fault, x.Delay, x.Misfits, x.AnsweredMsAgo, x.WidestGap = hide(x.GetFault()), hide(x.GetDelay()), 0, nil, 0
	x.KeyLack = 0
	for _, p := range x.GetPartitions() {
		at := p.GetPosition()
		p.SourceStable, p.ResumeAt = nil, 0
		p.Position = &mirrorpb.Position{Index: at.GetIndex(), Next: at.GetNext(), Missed: at.GetMissed(), MissedAt: at.GetMissedAt()}
	}
}

// missedFor is how long status warns of missed offsets, and of unreadable records.
const missedFor = 24 * time.Hour

// mirrorWarnings says which mirrors don't do what they should. Only the leader knows all of that.
func (s *service) mirrorWarnings(st *control.State, r access.Rights, visited func(int)) []finding.Finding {
	if s.term.Load() == nil {
		return nil
	}
	var broken, notable, delayed finding.Few
	recently, lost := s.node.Now()-missedFor.Milliseconds(), map[string]bool{}
	for x := range s.mirrorStatuses(st, r, st.MirrorNames(r, visited), visited) {
		if x.GetLimited() && !st.AgreedTo(r, x.GetShare()) { // or any owner could raise warnings in any account
			continue
		}
		if x.GetPaused() {
			continue
		}
		m, name := x.GetMirror(), x.GetTopic()
		about := func(f finding.Finding) finding.Finding {
			return f.Of(finding.Mirror, name).Of(finding.Source, m.GetSource().GetKafka()).Run("", "mirror describe %s", name)
		}
		recovers := func(f finding.Finding) finding.Finding { return about(f).Run("", "recover") }
		switch source := mirroring.Name(m.GetSource()); {
		case m.GetState() == mirrorpb.State_STATE_STOPPED:
			broken.Add(about(finding.MirrorStopped.Problem("mirror %s has stopped, and keeps its records", name).Because(printable.Line(m.GetReason()))))
		case x.GetLate() > 0 && m.GetFailedOver():
			broken.Add(recovers(finding.LateRecords.Problem("%s", describeReturn(x))))
		case x.GetLate() > 0:
			broken.Add(recovers(finding.LateRecords.Problem("%s has got records since mirror %s was promoted, which that topic lacks", source, name)))
		case x.GetRecreated() > 0:
			broken.Add(recovers(finding.LateRecords.Problem("%s was created again since mirror %s was promoted, and has got records that the topic here lacks: "+
				"stop their producer", source, name)))
		case x.GetDelay() != "":
			delayed.Add(about(finding.MirrorWaits.Warning("mirror %s waits", name).Because(x.GetDelay())))
		case x.GetFault() == "":
		case m.GetFailedOver(): // that is to be expected, and only the watch will tell which records are lost
			if kafka := m.GetSource().GetKafka(); !lost[kafka] {
				lost[kafka] = true
				notable.Add(about(finding.Unwatched.Warning("since the failover, nobody can see which records only %s has", kafka).Because(x.GetFault())))
			}
		case m.GetState() == mirrorpb.State_STATE_PROMOTED:
			f := about(finding.Unwatched.Warning("nobody can see whether the source of topic %s still gets records", name).Because(x.GetFault()))
			notable.Add(f.Run("To end the watch, and keep the topic", "mirror delete %s", name))
		default:
			broken.Add(about(finding.MirrorStalled.Problem("mirror %s doesn't advance", name).Because(x.GetFault())))
		}
		for _, f := range recordFindings(x, recently) {
			if f.Problem {
				broken.Add(about(f))
			} else {
				notable.Add(about(f))
			}
		}
	}
	const list = "isthmus mirror list"
	return slices.Concat(broken.All("mirrors have problems", list), notable.All("warnings about mirrors", list), delayed.All("mirrors wait", list))
}

// recordFindings says what is wrong with the records that a mirror has copied, or left out after a time.
func recordFindings(x *mirrorpb.Status, recently int64) (all []finding.Finding) {
	name := x.GetTopic()
	if slices.ContainsFunc(x.GetPartitions(), func(p *mirrorpb.PartitionStatus) bool { return p.GetPosition().GetMissedAt() > recently }) {
		all = append(all, finding.MirrorMissed.Warning("mirror %s has missed %d offsets of its source", name, x.GetMissed()))
	}
	if x.GetSchemaProblem() != "" {
		all = append(all, finding.MirrorSchemas.Problem("readers can't decode all of mirror %s: %s", name, x.GetSchemaProblem()))
	}
	for _, text := range x.GetFilterProblems() {
		if text == string(filter.OnlyKey) { // the setting comes first, because isthmus status may cut the line
			all = append(all, finding.FilterBroken.Problem("REPLICA IDENTITY FULL seems to be missing at the source of mirror %s: %s", name, text))
		} else {
			all = append(all, finding.FilterBroken.Problem("the filter of mirror %s has a problem: %s", name, printable.Line(text)))
		}
	}
	for _, text := range x.GetFilterWarnings() {
		all = append(all, finding.FilterDoubt.Warning("the filter of mirror %s may be out of date or wrong: %s", name, printable.Line(text)))
	}
	if at := lastUnreadable(x); at.GetMisfits().GetLastAt() > recently && !slices.Contains(x.GetFilterProblems(), at.GetMisfits().GetLastReason()) {
		f := finding.Withheld.Warning("the filter of mirror %s has withheld records that it can't evaluate: %d so far, the last in partition %d at offset %d",
			name, x.GetMisfits(), at.GetIndex(), at.GetMisfits().GetLastOffset())
		all = append(all, f.Because(printable.Line(at.GetMisfits().GetLastReason())))
	}
	return all
}

// describeReturn says what a lost source has, now that it is back. The most urgent comes first.
func describeReturn(x *mirrorpb.Status) string {
	text := fmt.Sprintf("%s is back, with %d offsets that topic %s lacks since its failover", mirroring.Name(x.GetMirror().GetSource()), x.GetLate(), x.GetTopic())
	if x.GetBeyondGap() > 0 {
		text = "the gap was too small, so readers that keep their own offsets may have missed new records: " + text
	}
	if x.GetSourceMoves() {
		text = "stop the producers of the old cluster, which still write: " + text
	}
	return text
}

// judgeFilter adds up the counts of a mirror's present filter, and says what they reveal about that filter.
func judgeFilter(st *control.State, x *mirrorpb.Status, now int64, visited func(int)) {
	m := x.GetMirror()
	if m.GetSettings().GetFilter() == nil {
		return
	}
	var partitions, withUnreadable []*mirrorpb.Counts
	reasons := map[field.Unreadable]bool{}
	for _, p := range x.GetPartitions() {
		c := p.GetPosition().GetCounts()
		if c.GetVersion() != m.GetVersion() {
			c = nil
		}
		if c != nil {
			partitions, x.Counts = append(partitions, c), mirroring.AddCounts(x.GetCounts(), c)
			x.Counts.Seen, x.Counts.Since = nil, nil
		}
		if last := p.GetPosition().GetMisfits(); last.GetLastAt() > now-missedFor.Milliseconds() {
			reasons[field.Unreadable(last.GetLastReason())], withUnreadable = true, append(withUnreadable, c)
		}
	}
	visited(proto.Size(m.GetSettings().GetFilter()) / 8)
	rules, err := filter.Parse(m.GetSettings().GetFilter())
	if err != nil { // agents report that as the mirror's fault
		return
	}
	if m.GetState() != mirrorpb.State_STATE_FOLLOWING {
		return
	}
	x.FilterProblems, x.FilterWarnings = rules.Doubts(partitions)
	x.FilterProblems = slices.Concat(starProblems(m, now), x.FilterProblems, rules.LostRows(reasons, withUnreadable))
	if text := deleteProblem(st, x, rules); text != "" {
		x.FilterProblems = append(x.FilterProblems, text)
	}
	if t, _ := st.TopicByName(x.GetTopic()); rules.DropsFieldsOfSchemas() && st.MayHaveZeros(t.ID) {
		x.FilterWarnings = append(x.FilterWarnings, "its earlier records may have zeros for the dropped fields, which look like data. "+
			"Once all agents that copy it are upgraded, copy them again: isthmus mirror alter "+x.GetTopic()+" --history")
	}
	x.FilterWarnings = slices.Concat(starWarnings(m, now), rules.SureLeaks(), x.FilterWarnings)
}

// lastUnreadable returns the position with the latest unreadable record, or nil.
func lastUnreadable(x *mirrorpb.Status) (last *mirrorpb.Position) {
	for _, p := range x.GetPartitions() {
		if p.GetPosition().GetMisfits().GetLastAt() > last.GetMisfits().GetLastAt() {
			last = p.GetPosition()
		}
	}
	return last
}

func mirrorDesc(name, help string) *prometheus.Desc {
	return prometheus.NewDesc("isthmus_control_mirror_"+name, help, []string{"share", "topic"}, nil)
}

var (
	mirrorLag        = mirrorDesc("lag_seconds", "How long the oldest record has waited that each mirror has yet to copy.")
	mirrorBehind     = mirrorDesc("lag_records", "Offsets of its source that it has yet to copy.")
	mirrorMissed     = mirrorDesc("missed_records", "Offsets that were gone before it had copied them.")
	mirrorUnreadable = mirrorDesc("misfit_records", "Records that its filter has withheld because it couldn't evaluate them.")
)

// collectMirrors sends the metrics of all mirrors.
func (m leaderMetrics) collectMirrors(to chan<- prometheus.Metric) {
	var all []*mirrorpb.Status
	m.read(func(st *control.State, visited func(int)) {
		admin := access.Rights{Admin: true}
		for x := range m.mirrorStatuses(st, admin, st.MirrorNames(admin, visited), visited) {
			x.Partitions, all = nil, append(all, x)
		}
	})
	for _, x := range all {
		gauge := func(d *prometheus.Desc, v float64) {
			to <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, x.GetShare(), x.GetTopic())
		}
		gauge(mirrorUnreadable, float64(x.GetMisfits()))
		if gauge(mirrorMissed, float64(x.GetMissed())); x.LagMs != nil {
			gauge(mirrorLag, float64(x.GetLagMs())/1000)
			gauge(mirrorBehind, float64(x.GetOffsetsBehind()))
		}
	}
}
