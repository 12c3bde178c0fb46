package control

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Tables returns the tables whose topics exist, sorted by topic name. Callers must not change them.
func (s *State) Tables() []*controlpb.Table {
	all := slices.DeleteFunc(s.tables.byNumber.Values(), func(t *controlpb.Table) bool {
		return t.GetDropped() != 0 || s.topics.byID[topic.ID(t.GetTopicId())] == nil
	})
	slices.SortFunc(all, func(a, b *controlpb.Table) int { return cmp.Compare(a.GetTopic(), b.GetTopic()) })
	return all
}

// TableOf returns the table of a topic, or nil. Callers must not change it.
func (s *State) TableOf(id topic.ID) *controlpb.Table { return s.tables.of(id) }

// TableStatuses describes tables at the wall-clock time now. The tables must come from a call of Tables that was just made. The
// descriptions include columns and partitions only if whole is set. After an error, they are complete except for a location.
func (s *State) TableStatuses(tables []*controlpb.Table, whole bool, now int64) (all []*controlpb.TableStatus, err error) {
	hasWorker := s.sharesWithWorkers()
	for _, t := range tables {
		x := &controlpb.TableStatus{Table: describeTable(t, whole), HasWorker: hasWorker[t.GetShare()]}
		_, location, fault := s.tableFiles(t)
		x.Location, err = location, cmp.Or(err, fault)
		var since int64
		x.Waiting, since = s.tableWaits(t, s.topics.byID[topic.ID(t.GetTopicId())], true)
		if since != base.Never {
			x.WaitingMs = max(now-max(since, t.GetCreated()), 0)
		}
		for _, p := range t.GetPartitions() {
			x.Missed += p.GetMissed()
		}
		all = append(all, x)
	}
	return all, err
}

// describeTable returns a table without the fields that only workers need. It shares memory with the original, which never changes.
func describeTable(t *controlpb.Table, whole bool) *controlpb.Table {
	out := &controlpb.Table{
		Number: t.GetNumber(), Uuid: t.GetUuid(), TopicId: t.GetTopicId(), Topic: t.GetTopic(), Share: t.GetShare(), Namespace: t.GetNamespace(), Name: t.GetName(),
		Settings: t.GetSettings(), Created: t.GetCreated(), Commit: t.GetCommit(), Partitions: t.GetPartitions(), Committed: t.GetCommitted(), Complete: t.GetComplete(),
		Fault: t.GetFault(), FailingSince: t.GetFailingSince(),
	}
	if whole {
		return out
	}
	s := t.GetSettings()
	out.Partitions, out.Settings = nil, &controlpb.TableSettings{Format: s.GetFormat(), FreshnessMs: s.GetFreshnessMs(), RetentionMs: s.GetRetentionMs(), Layout: s.GetLayout()}
	if c := t.GetCommit(); c != nil {
		out.Commit = &controlpb.TableCommit{Pointer: c.GetPointer(), Rows: c.GetRows(), Errors: c.GetErrors(), Files: c.GetFiles(), Bytes: c.GetBytes()}
	}
	return out
}

// An operator is warned once a table has been failing for tableLate milliseconds, or lags by that much more than its update interval.
const tableLate = 10 * base.Minute

// TableWarnings describes the tables that fail, are behind, lose rows or have many misfits, at the wall-clock time now.
func (s *State) TableWarnings(now int64) (warnings []string) {
	const most = 5
	var hasWorker map[string]bool // the shares that have a worker; computed on first use
	more := 0
	for _, t := range s.Tables() {
		var text string
		late := t.GetSettings().GetFreshnessMs() + tableLate
		idle := now-max(t.GetTried(), t.GetCreated()) >= late
		if t.GetFault() != "" && now-t.GetFailingSince() >= tableLate {
			text = fmt.Sprintf("table %s has been failing since %s: %s", t.GetTopic(), base.FormatTime(t.GetFailingSince()), t.GetFault())
		} else if (idle || changesType(t)) && s.tableOverdue(t, now-late) {
			if hasWorker == nil {
				hasWorker = s.sharesWithWorkers()
			}
			text = fmt.Sprintf("table %s is more than %s behind its topic: ", t.GetTopic(), time.Duration(late)*time.Millisecond)
			switch {
			case !idle:
				text += "new rows wait while a worker gives the older ones another type (docs/use/tables.md#when-a-fields-type-changes)"
			case hasWorker[t.GetShare()]:
				text += "upgrade the agents with the role jobs, or start more of them"
			default:
				text += "start an agent with --roles jobs in the bucket's account"
			}
		} else if c := t.GetCommit(); table.ManyErrors(c.GetErrors(), c.GetRows()) {
			text = fmt.Sprintf("%d of the %d rows of table %s have an error: its column kafka_error says why (docs/use/tables.md#records-that-dont-fit)", c.GetErrors(), c.GetRows(), t.GetTopic())
		}
		switch texts := slices.DeleteFunc([]string{s.lossWarning(t, now), text}, func(text string) bool { return text == "" }); {
		case len(warnings) < most:
			warnings = append(warnings, texts...)
		case len(texts) > 0:
			more++
		}
	}
	if more > 0 {
		warnings = append(warnings, fmt.Sprintf("%d more tables are failing, are behind or have many errors: see isthmus table list", more))
	}
	return warnings
}

// changesType reports whether a column of a table, or a member of one, has a successor. The table then gets no new rows.
func changesType(t *controlpb.Table) bool {
	return slices.ContainsFunc(t.GetCommit().GetColumns(), func(c *controlpb.TableColumn) bool {
		return strings.Contains(c.GetType(), table.SuccessorSuffix) ||
			strings.Count(c.GetName(), table.SuccessorSuffix) > strings.Count(c.GetSource(), table.SuccessorSuffix)
	})
}

// tableOverdue reports whether a table has no Iceberg commit yet, or lacks a record that its topic got before the given time.
func (s *State) tableOverdue(t *controlpb.Table, before int64) bool {
	_, since := s.tableWaits(t, s.topics.byID[topic.ID(t.GetTopicId())], true)
	return t.GetCommit() == nil || since < before
}
