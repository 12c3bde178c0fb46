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
func (s *service) mirrorWarnings(st *control.State, r access.Rights, visited func(int)) (problems, others, delays []string) {
	if s.term.Load() == nil {
		return nil, nil, nil
	}
	var broken, notable, delayed fewWarnings
	recently, lost := s.node.Now()-missedFor.Milliseconds(), map[string]bool{}
	for x := range s.mirrorStatuses(st, r, st.MirrorNames(r, visited), visited) {
		if x.GetLimited() && !st.AgreedTo(r, x.GetShare()) { // or any owner could raise warnings in any account
			continue
		}
		if x.GetPaused() {
			continue
		}
		switch m, name := x.GetMirror(), x.GetTopic(); {
		case m.GetState() == mirrorpb.State_STATE_STOPPED:
			broken.add("mirror %s has stopped, and keeps its records: %s (isthmus mirror describe %[1]s)", name, printable.Line(m.GetReason()))
		case x.GetLate() > 0 && m.GetFailedOver():
			broken.add("%s", describeReturn(x))
		case x.GetLate() > 0:
			broken.add("%s has got records since mirror %s was promoted, which that topic lacks (isthmus mirror describe %[2]s)", mirroring.Name(m.GetSource()), name)
		case x.GetRecreated() > 0:
			broken.add("%s was created again since mirror %s was promoted, and has got records that the topic here lacks: stop their producer",
				mirroring.Name(m.GetSource()), name)
		case x.GetDelay() != "":
			delayed.add("mirror %s waits: %s", name, x.GetDelay())
		case x.GetFault() == "":
		case m.GetFailedOver(): // that is to be expected, and only the watch will tell which records are lost
			if source := m.GetSource().GetKafka(); !lost[source] {
				lost[source] = true
				notable.add("since the failover, nobody can see which records only %s has: %s", source, x.GetFault())
			}
		case m.GetState() == mirrorpb.State_STATE_PROMOTED:
			notable.add("nobody can see whether the source of topic %s still gets records: %s (isthmus mirror delete %[1]s ends the watch, and keeps the topic)", name, x.GetFault())
		default:
			broken.add("mirror %s doesn't advance: %s", name, x.GetFault())
		}
		if slices.ContainsFunc(x.GetPartitions(), func(p *mirrorpb.PartitionStatus) bool { return p.GetPosition().GetMissedAt() > recently }) {
			notable.add("mirror %s has missed %d offsets of its source (isthmus mirror describe %[1]s)", x.GetTopic(), x.GetMissed())
		}
		if x.GetSchemaProblem() != "" {
			broken.add("readers can't decode all of mirror %s: %s (isthmus mirror describe %[1]s)", x.GetTopic(), x.GetSchemaProblem())
		}
		for _, text := range x.GetFilterProblems() {
			if text == string(filter.OnlyKey) { // the setting comes first, because isthmus status may cut the line
				broken.add("REPLICA IDENTITY FULL seems to be missing at the source of mirror %s: %s (isthmus mirror describe %[1]s)", x.GetTopic(), text)
			} else {
				broken.add("the filter of mirror %s has a problem: %s (isthmus mirror describe %[1]s)", x.GetTopic(), printable.Line(text))
			}
		}
		for _, text := range x.GetFilterWarnings() {
			notable.add("the filter of mirror %s may be out of date or wrong: %s (isthmus mirror describe %[1]s)", x.GetTopic(), printable.Line(text))
		}
		if at := lastUnreadable(x); at.GetMisfits().GetLastAt() > recently && !slices.Contains(x.GetFilterProblems(), at.GetMisfits().GetLastReason()) {
			notable.add("the filter of mirror %s has withheld records that it can't evaluate: %d so far, the last in partition %d at offset %d: %s",
				x.GetTopic(), x.GetMisfits(), at.GetIndex(), at.GetMisfits().GetLastOffset(), printable.Line(at.GetMisfits().GetLastReason()))
		}
	}
	return broken.all("mirrors have problems: isthmus mirror list"), notable.all("warnings about mirrors: isthmus mirror list"),
		delayed.all("mirrors wait: isthmus mirror list")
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
	return text + " (isthmus mirror describe " + x.GetTopic() + ")"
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
