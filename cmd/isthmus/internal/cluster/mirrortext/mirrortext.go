// Package mirrortext describes mirrors in the same words for commands, reviews and the console.
package mirrortext

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/text/shell"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

// States of a mirror.
const (
	Following = "following"
	Stopped   = "stopped"
	Promoted  = "promoted"
)

const failedOver = "failed over"

// Mirror is a mirror as commands print it. A person who only reads it sees neither source nor group.
type Mirror struct {
	Topic       string    `json:"topic"`
	Share       string    `json:"share"`
	Source      string    `json:"source,omitempty"` // orders, or prod/orders at Kafka
	SourceShare string    `json:"source_share,omitempty"`
	Group       string    `json:"group,omitempty"`
	State       string    `json:"state"`
	Reason      string    `json:"reason,omitempty"` // why it has stopped
	Fault       string    `json:"fault,omitempty"`  // why it doesn't advance
	Delay       string    `json:"delay,omitempty"`  // why it stands still without a fault
	Paused      bool      `json:"paused,omitempty"` // it was made for a partner, and nobody may read it now
	Created     time.Time `json:"created,omitzero"`
	Ended       time.Time `json:"ended,omitzero"`
	Start       time.Time `json:"start,omitzero"`         // it has no records from before the first one of this time
	CopiesAgain bool      `json:"copies_again,omitempty"` // readers wait for some of its old records
	FreshnessMs int64     `json:"freshness_ms,omitempty"`
	RetentionMs int64     `json:"retention_ms,omitempty"`
	Filter      *Filter   `json:"filter,omitempty"` // nil: everything passes

	LagMs      *int64 `json:"lag_ms"`                       // nil: unknown
	SeenMsAgo  int64  `json:"source_seen_ms_ago,omitempty"` // Behind is that old
	Behind     int64  `json:"offsets_behind"`
	Copied     int64  `json:"offsets_copied"`
	TimeLeftMs int64  `json:"time_left_ms,omitempty"`
	Missed     int64  `json:"missed"`
	Late       int64  `json:"late"`
	Recreated  int64  `json:"recreated,omitempty"` // offsets of a new topic with the name of a promoted mirror's source
	Recover    string `json:"recover,omitempty"`   // the command that appends all late records
	Unreadable int64  `json:"misfits,omitempty"`   // records that the filter has withheld, because it couldn't judge them
	Bytes      int64  `json:"bytes"`

	FailedOver     bool     `json:"failed_over,omitempty"`            // it was promoted without its source
	AnsweredMsAgo  *int64   `json:"source_answered_ms_ago,omitempty"` // of a source at Kafka; nil: unknown
	WidestGap      int64    `json:"widest_gap,omitempty"`             // offsets that a failover has skipped in a partition, or would now
	BeyondGap      int64    `json:"beyond_gap,omitempty"`             // offsets that the lost source has used after the gap
	SourceMoves    bool     `json:"source_moves,omitempty"`           // the former source has got records in the last minutes
	MissingSchemas []string `json:"missing_schemas,omitempty"`        // ids that records need, and that haven't come from the source

	Counts         *Counts  `json:"counts,omitempty"` // nil: unknown
	FilterProblems []string `json:"filter_problems,omitempty"`
	FilterWarnings []string `json:"filter_warnings,omitempty"`
	NewFields      string   `json:"new_fields_warning,omitempty"` // only where a command has compared the schemas
	Leaks          []string `json:"-"`                            // those of FilterWarnings that the command has found, and not the leader
	SchemaProblem  string   `json:"schema_problem,omitempty"`     // why readers can't decode some records
	Others         *Others  `json:"other_fields,omitempty"`       // only where a command has read the source's fields

	Losses        []string    `json:"-"` // the tables and mirrors that a narrower filter would take records from for good
	Readers       []string    `json:"readers,omitempty"`
	BucketReaders []string    `json:"-"` // the readers that have no grant for the mirror itself
	Partitions    []Partition `json:"partitions,omitempty"`
}

// Partition says how far a partition has been copied.
type Partition struct {
	Index     int32  `json:"partition"`
	Start     int64  `json:"start"`
	End       int64  `json:"end"`
	Next      int64  `json:"next"`
	SourceEnd *int64 `json:"source_end"` // nil: unknown, as is the lag
	LagMs     int64  `json:"lag_ms"`
	Missed    int64  `json:"missed"`
	Late      int64  `json:"late"`
	Resumed   int64  `json:"resumed,omitempty"`   // after a failover: the first offset for new records. Those from Next on have none
	CopyLate  string `json:"copy_late,omitempty"` // Mirror.Recover, if the partition has late records

	Unreadable *Unreadable `json:"misfits,omitempty"`
}

// Of describes a mirror.
func Of(s *mirrorpb.Status) Mirror {
	pb := s.GetMirror()
	m := Mirror{
		Topic: s.GetTopic(), Share: s.GetShare(), Source: mirroring.Name(pb.GetSource()), SourceShare: pb.GetSource().GetShare(),
		Group: pb.GetSettings().GetGroup(), FreshnessMs: pb.GetSettings().GetFreshnessMs(), RetentionMs: pb.GetSettings().GetRetentionMs(),
		State: strings.ToLower(strings.TrimPrefix(pb.GetState().String(), "STATE_")), Reason: pb.GetReason(), Fault: s.GetFault(),
		Created: timeOf(pb.GetCreated()), Ended: timeOf(pb.GetEnded()), Start: timeOf(pb.GetStart()), CopiesAgain: s.GetCopiesAgain(),
		LagMs: s.LagMs, Behind: s.GetOffsetsBehind(), Copied: s.GetOffsetsCopied(), TimeLeftMs: s.GetTimeLeftMs(),
		Paused: s.GetPaused(), Delay: s.GetDelay(), SeenMsAgo: s.GetSeenMsAgo(), Recreated: s.GetRecreated(),
		Missed: s.GetMissed(), Late: s.GetLate(), Bytes: s.GetBytes(), Readers: s.GetReaders(), BucketReaders: s.GetBucketReaders(),
		Filter: FilterOf(pb.GetSettings().GetFilter()).WithOlder(s.GetOlder()), Unreadable: s.GetMisfits(), SchemaProblem: s.GetSchemaProblem(),
		Counts: countsOf(s.GetCounts()), FilterProblems: s.GetFilterProblems(), FilterWarnings: s.GetFilterWarnings(),
		FailedOver: pb.GetFailedOver(), AnsweredMsAgo: s.AnsweredMsAgo, WidestGap: s.GetWidestGap(), BeyondGap: s.GetBeyondGap(),
		Losses: s.GetRecopy().GetLosses(), SourceMoves: s.GetSourceMoves(), MissingSchemas: s.GetMissingSchemas(),
	}
	if m.Late+m.Recreated > 0 && m.Source != "" {
		m.Recover = "isthmus recover " + shell.Quote(m.Topic) + " --source " + shell.Quote(pb.GetSource().GetKafka()+"="+cmp.Or(s.GetSourceFile(), "FILE"))
	}
	for _, x := range s.GetPartitions() {
		at := x.GetPosition()
		p := Partition{
			Index: at.GetIndex(), Start: x.GetStart(), End: x.GetEnd(), Next: at.GetNext(), SourceEnd: x.SourceEnd,
			LagMs: x.GetLagMs(), Missed: at.GetMissed(), Late: at.GetLate(), Resumed: at.GetResumed(), Unreadable: unreadableOf(at.GetMisfits()),
		}
		if p.Late > 0 {
			p.CopyLate = m.Recover
		}
		m.Partitions = append(m.Partitions, p)
	}
	return m
}

// OfAll describes mirrors. The result is never nil.
func OfAll(all []*mirrorpb.Status) []Mirror {
	described := make([]Mirror, len(all))
	for i, s := range all {
		described[i] = Of(s)
	}
	return described
}

func timeOf(ms int64) time.Time {
	if ms == 0 {
		return time.Time{}
	}
	return time.UnixMilli(ms).UTC()
}

// Seconds formats a lag.
func Seconds(ms int64) string {
	if ms > 0 && ms < 10_000 {
		return fmt.Sprintf("%.1f s", float64(ms)/1000)
	}
	return humanize.Comma(ms/1000) + " s"
}

// Lag returns how far the mirror is behind, or a dash.
func (m Mirror) Lag() string {
	if m.LagMs == nil || m.State != Following {
		return "-"
	}
	return Seconds(*m.LagMs)
}

func (m Mirror) unseen() bool { return m.SeenMsAgo > mirroring.SeenLife.Milliseconds() }

// Waits reports whether a mirror that follows isn't known to advance.
func (m Mirror) Waits() bool {
	return m.State == Following && !m.Paused && (m.Fault != "" || m.Delay != "" || m.LagMs == nil || m.unseen())
}

// Progress says what the mirror is doing.
func (m Mirror) Progress() string {
	switch {
	case m.State == Stopped:
		return "keeps its records, and gets no more: " + m.Reason
	case m.Paused:
		return "paused until somebody may read it again"
	case m.FailedOver && m.Late > 0:
		return m.afterReturn()
	case m.State == Promoted && m.Late > 0:
		return "its source has got " + words.CountOf(m.Late, "offset") + " since the promotion"
	case m.Recreated > 0:
		return "its source was created again, and has got " + words.CountOf(m.Recreated, "offset") + ": stop their producer"
	case m.FailedOver && m.Fault != "": // that is to be expected
		return "an ordinary topic since " + words.Minute(m.Ended) + ", whose source can't be reached"
	case m.FailedOver:
		return "an ordinary topic since " + words.Minute(m.Ended)
	case m.State == Promoted && m.Fault != "":
		return "an ordinary topic, whose source can't be watched: " + m.Fault
	case m.State == Promoted:
		return "an ordinary topic since " + words.ShortDay(m.Ended)
	case m.Fault != "" || m.Delay != "":
		return "waits: " + cmp.Or(m.Fault, m.Delay)
	case m.LagMs == nil:
		return "waits for an agent's report"
	case m.unseen():
		return "no agent has seen its source for " + Seconds(m.SeenMsAgo)
	case m.Behind <= 0 && !m.CopiesAgain:
		return "caught up"
	}
	percent := min(99, int(100*float64(m.Copied)/max(float64(m.Copied)+float64(m.Behind), 1)))
	copied := "copied"
	if m.CopiesAgain {
		copied = "copied again"
	}
	text := fmt.Sprintf("%d%% %s, %s to go", percent, copied, words.CountOf(m.Behind, "offset"))
	if m.TimeLeftMs > 0 {
		text += fmt.Sprintf(", about %v left", time.Duration((m.TimeLeftMs+999)/1000)*time.Second)
	}
	return text
}

func (m Mirror) afterReturn() string {
	text := "its source is back, with " + words.CountOf(m.Late, "offset") + " that the topic lacks"
	if m.SourceMoves {
		text += ", and still gets records"
	}
	if m.BeyondGap > 0 {
		text += "; the gap was too small"
	}
	return text
}

// Since says from when a mirror has records, to follow a description of them. It is empty if the mirror has all.
func (m Mirror) Since() string {
	switch {
	case m.Start.IsZero():
		return ""
	case m.Start.Equal(m.Start.Truncate(units.Day)):
		return "; from " + words.ShortDay(m.Start) + " on"
	}
	return "; from " + words.Minute(m.Start) + " on"
}

// Stage is the state for people, who must tell a failover from a promotion.
func (m Mirror) Stage() string {
	if m.FailedOver {
		return failedOver
	}
	return m.State
}

// Origin names the source in a sentence.
func (m Mirror) Origin() string {
	switch {
	case m.Source == "":
		return "a topic that you may not see"
	case strings.Contains(m.Source, "/"):
		return m.Source + " at Kafka"
	}
	return m.Source + " in share " + m.SourceShare
}
