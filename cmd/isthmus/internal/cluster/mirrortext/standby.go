package mirrortext

import (
	"fmt"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// Standby says what a failover from a followed source would lose now.
type Standby struct {
	Source  string   `json:"source"`
	Group   string   `json:"group"`
	Isthmus bool     `json:"source_is_isthmus,omitempty"` // it may hide consumer groups. Known once offsets are followed
	Mirrors int64    `json:"mirrors"`                     // that follow, and have never had a filter
	Stopped []string `json:"stopped_mirrors,omitempty"`
	LagMs   *int64   `json:"lag_ms"` // nil: unknown
	Behind  int64    `json:"offsets_behind"`

	Follows        bool     `json:"follows_offsets"`
	ConsumerGroups []string `json:"consumer_groups"`                 // whose offsets are copied
	LocalGroups    []string `json:"local_consumer_groups,omitempty"` // they have members or their own offsets here
	OffsetsMsAgo   *int64   `json:"offsets_copied_ms_ago"`           // nil: unknown
	OffsetsFault   string   `json:"offsets_fault,omitempty"`

	Patterns      []Pattern `json:"patterns,omitempty"`
	Unmirrored    []string  `json:"topics_without_mirror,omitempty"`
	TopicsUnknown bool      `json:"topics_unknown,omitempty"` // Unmirrored may lack some

	MaxLagMs int64  `json:"max_lag_ms,omitempty"`
	Problem  string `json:"problem,omitempty"` // how MaxLagMs is exceeded
}

// Pattern names topics at a source that are meant to have mirrors.
type Pattern struct {
	Topics    string   `json:"topics"`
	Share     string   `json:"share"`
	NewTopics string   `json:"new_topics"`
	Readers   []string `json:"readers,omitempty"`
}

// What happens to new topics that match a pattern.
const (
	ReportNew = "report"
	MirrorNew = "mirror"
	IgnoreNew = "ignore"
)

// CanFailOver reports whether a mirror could take the place of its source, or has done so.
func CanFailOver(m *mirrorpb.Mirror) bool {
	return m.GetSource().GetKafka() != "" && m.GetVersion() <= 1 && m.GetSettings().GetFilter() == nil
}

// Standbys describes the followed sources in a list of all mirrors.
func Standbys(listed *controlpb.ListMirrorsResponse) (all []Standby) {
	for _, x := range listed.GetFollowed() {
		f := x.GetSource()
		s := Standby{
			Source: f.GetKafka(), Group: f.GetGroup(), Isthmus: x.GetIsthmus(), Mirrors: int64(x.GetMirrors()), LagMs: x.LagMs, Behind: x.GetOffsetsBehind(),
			Follows: f.GetOffsets(), ConsumerGroups: append([]string{}, f.GetConsumerGroups()...), LocalGroups: x.GetLocalGroups(),
			OffsetsMsAgo: x.OffsetsMsAgo, OffsetsFault: x.GetOffsetsFault(), MaxLagMs: f.GetMaxLagMs(), Problem: x.GetProblem(),
			TopicsUnknown: len(f.GetPatterns()) > 0 && (!x.GetTopicsKnown() || x.GetTopicsFault() != ""),
		}
		for _, p := range f.GetPatterns() {
			choice := ReportNew
			if p.GetCreates() {
				choice = MirrorNew
			}
			s.Patterns = append(s.Patterns, Pattern{p.GetTopics(), p.GetShare(), choice, p.GetReaders()})
		}
		for _, t := range x.GetUnmirrored() {
			s.Unmirrored = append(s.Unmirrored, t.GetName())
		}
		for _, status := range listed.GetMirrors() {
			m := status.GetMirror()
			if m.GetState() == mirrorpb.State_STATE_STOPPED && CanFailOver(m) && m.GetSource().GetKafka() == s.Source && m.GetSettings().GetGroup() == s.Group {
				s.Stopped = append(s.Stopped, status.GetTopic())
			}
		}
		all = append(all, s)
	}
	return all
}

// Whole reports whether a failover is known to lose no records and offsets but those of the lag.
func (s Standby) Whole() bool {
	return s.Problem == "" && s.LagMs != nil && s.OffsetsMsAgo != nil && s.OffsetsFault == "" && !s.TopicsUnknown && !s.Isthmus &&
		len(s.Stopped)+len(s.Unmirrored)+len(s.LocalGroups) == 0
}

// Command returns the command that tells more.
func (s Standby) Command() string {
	return "isthmus mirror failover '*' --from " + s.Source + " --dry-run"
}

// String answers in one line what a failover would lose.
func (s Standby) String() string {
	lost := "an unknown number of records"
	switch {
	case s.LagMs == nil:
	case *s.LagMs == 0: // agents learn of a record a moment after the source has acknowledged it
		lost = "the records in flight"
	default:
		lost = "the last " + Span(*s.LagMs) + " of records"
	}
	parts := []string{fmt.Sprintf("A failover from %s would lose %s (%s)", s.Source, lost, words.CountOf(s.Mirrors, "mirror"))}
	if len(s.Unmirrored) > 0 {
		parts[0] += ", and all of " + words.Some(s.Unmirrored)
	} else if s.TopicsUnknown {
		parts[0] += ", and any new topics"
	}
	if len(s.Stopped) > 0 {
		parts = append(parts, "stopped, and further behind: "+words.Some(s.Stopped))
	}
	switch groups := words.CountOf(int64(len(s.ConsumerGroups)), "consumer group"); {
	case !s.Follows:
		parts = append(parts, "no offsets are followed")
	case len(s.ConsumerGroups) == 0:
		parts = append(parts, "no consumer group is copied")
	case s.OffsetsMsAgo == nil:
		parts = append(parts, "the offsets of "+groups+" are of unknown age")
	default:
		parts = append(parts, "the offsets of "+groups+" are "+Span(*s.OffsetsMsAgo)+" old")
	}
	if len(s.LocalGroups) > 0 {
		parts = append(parts, "not copied, because they have run here: "+words.Some(s.LocalGroups))
	}
	if s.Isthmus {
		return strings.Join(parts, "; ") + fmt.Sprintf(
			". Users, ACLs, revocations and other groups' offsets aren't copied: isthmus standby create at %s copies everything", s.Source)
	}
	return strings.Join(parts, "; ") + ". Users and ACLs aren't copied"
}

// Span formats a time that may be a moment or days.
func Span(ms int64) string {
	switch minutes := ms / time.Minute.Milliseconds(); {
	case minutes < 2:
		return Seconds(ms)
	case minutes < 120:
		return fmt.Sprintf("%d min", minutes)
	default:
		return fmt.Sprintf("%d h %d min", minutes/60, minutes%60)
	}
}
