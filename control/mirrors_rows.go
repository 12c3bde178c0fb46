package control

import (
	"cmp"
	"fmt"
	"math"
	"strings"

	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// No agent has a mirror to itself: any agent of the mirror's group may copy any partition. To prevent duplicates, a row is placed only if
// it starts at the next offset to be copied (I16).

// spansByRow validates the spans of a commit, and returns them indexed by row. The result is nil if the commit has no spans.
func spansByRow(spans []*mirrorpb.Span, rows []segment.Row) (of []*mirrorpb.Span, ok bool) {
	if len(spans) == 0 {
		return nil, true
	}
	of = make([]*mirrorpb.Span, len(rows))
	for _, sp := range spans {
		if int64(sp.GetRow()) >= int64(len(rows)) || of[sp.GetRow()] != nil || !validSpan(sp) {
			return nil, false
		}
		r, offsets := &rows[sp.GetRow()], int64(sp.GetOffsets())
		if r.Producer.ID != segment.NoProducer || offsets < int64(r.Records) || offsets > math.MaxInt32 || sp.GetBase() < sp.GetFrom() || sp.GetBase() > sp.GetNext()-offsets {
			return nil, false
		}
		of[sp.GetRow()] = sp
	}
	return of, true
}

// maxMirrorOffset keeps sums of offsets from overflowing.
const maxMirrorOffset = 1 << 62

func validSpan(sp *mirrorpb.Span) bool {
	misfits := sp.GetMisfits().GetCount()
	return sp.GetFrom() >= 0 && sp.GetFrom() < sp.GetNext() && sp.GetNext() <= maxMirrorOffset && misfits >= 0 && misfits <= sp.GetNext()-sp.GetFrom() &&
		mirroring.ValidCounts(sp.GetCounts(), sp.GetNext()-sp.GetFrom())
}

// checkSpan returns 0 if a span starts where a mirror's partition has left off, or else the error code that refuses the span.
func (s *State) checkSpan(m *mirrorpb.Mirror, index int32, sp *mirrorpb.Span) int16 {
	if m.GetState() != following {
		return kafka.TopicAuthorizationFailed
	}
	switch at, source := s.mirrors.position(idOfMirror(m), index), s.sourceOf(m); {
	case sp.GetFrom() != at.GetNext():
	case at.GetSeeksStart():
	// Kafka's leader epochs differ where the mirror left off: one agent read the source before a truncation, and another after it.
	case sp.GetFromEpoch() != at.GetEpoch():
	// Kafka now has a different batch where the mirror left off, so Kafka was restored between two reads.
	case at.GetChecksum() != 0 && sp.GetFromChecksum() != 0 && sp.GetFromChecksum() != at.GetChecksum():
	case sp.GetCompacted() && at.GetWhole(): // compaction at Kafka may have removed a tombstone. The agent will stop the mirror
	case sp.GetVersion() != m.GetVersion():
	// The agent read the source before this cluster was restored. The restore may have undone the source's records, the commit of their
	// transaction, or a change of the mirror's filter.
	case sp.GetIncarnation() != s.limits.Meta.Incarnation:
	case source != nil && sp.GetNext() > s.index.partitions.At(source.slots[index]).stable():
	default:
		return 0
	}
	return mirroring.Stale
}

// copies reports whether an agent may copy a mirror.
func (s *State) copies(x *session, m *mirrorpb.Mirror, t *topicEntry) bool {
	who, source := s.callerOf(x), s.sourceOf(m)
	who.Roles = base.Those(who.Roles, func(role string) bool { return role == controlpb.RoleMirror })
	return m != nil && x.level >= m.GetAgentLevel() && s.lackingGrant(who.Group, &t.topic, source) == "" && !s.paused(m, t) &&
		s.Allow(who, access.Call{Kind: access.CallCommit, Share: t.topic.Share, Topic: t.topic.Name}).Allowed &&
		(source == nil || s.Allow(who, access.Call{Kind: access.CallPlan, Share: source.topic.Share, Topic: source.topic.Name}).Allowed)
}

// lackingGrant says why a group can't copy a mirror, or returns "". source is nil if the mirror's source is at Kafka.
func (s *State) lackingGrant(group string, t *topic.Topic, source *topicEntry) string {
	switch {
	case group == "":
		return fmt.Sprintf("its group was deleted: isthmus mirror alter %s --group GROUP", t.Name)
	case !s.MayProduce(group, t):
		return topic.MissingGrant(group, controlpb.RoleProduce, t.Share, t.Name)
	case source == nil || s.access.NeedsNoGrant(source.topic.Share):
		return ""
	case !s.access.MayFetch(group, &source.topic):
		return topic.MissingGrant(group, controlpb.RoleFetch, source.topic.Share, source.topic.Name)
	case s.IsUnasked(group, source.topic.Share): // the group must accept the grant, or any owner could make its agents copy a mirror
		return fmt.Sprintf("group %q has not accepted its grant to fetch in share %q (isthmus grant accept)", group, source.topic.Share)
	}
	return ""
}

// promotable reports whether a mirror may be promoted: it still copies a topic at Kafka, and has never had a filter.
func promotable(m *mirrorpb.Mirror) bool {
	return m.GetState() == following && fromKafka(m) && !everFiltered(m)
}

func everFiltered(m *mirrorpb.Mirror) bool {
	return m.GetVersion() > 1 || m.GetSettings().GetFilter() != nil
}

// mirrorRows holds the data about mirrors that is needed while the rows of one commit are placed.
type mirrorRows struct {
	spans   []*mirrorpb.Span // indexed by row; nil if the commit has no spans
	only    bool             // the agent lacks the role produce, so only rows with a span are placed
	mirror  *mirrorpb.Mirror // the mirror of the topic whose rows are being placed, or nil
	refusal int16            // the error code for all rows with a span in the topic that is being placed; 0: none
}

// startMirror makes the checks of a mirror that are the same for all rows of its topic.
func (pl *placement) startMirror(t *topicEntry) {
	s, rows := pl.state, &pl.mirrored
	switch rows.mirror, rows.refusal = s.mirrors.of(t.topic.ID), 0; {
	case rows.spans == nil || !pl.lastGranted:
	case !s.copies(pl.session, rows.mirror, t):
		rows.refusal = kafka.TopicAuthorizationFailed
	case !s.inheritSchemas(rows.mirror, t):
		rows.refusal = kafka.PolicyViolation
	}
}

// answerMirrored places or refuses a row that a mirror has copied, which is a row with a span. It also refuses a client's row if the topic
// is a mirror, or if the agent may only copy mirrors. For all other rows it does nothing, and returns decided as false.
func (pl *placement) answerMirrored(i int, r *segment.Row) (a segment.Answer, decided bool) {
	rows, code := &pl.mirrored, kafka.TopicAuthorizationFailed
	switch {
	case pl.log == nil:
		return a, false
	case rows.spans != nil && rows.spans[i] != nil:
		if code = pl.placeSpan(i, r, rows.spans[i]); code == 0 {
			return segment.Answer{Verdict: segment.Placed, Offset: topic.Offset(rows.spans[i].GetBase()), LogStart: topic.Offset(pl.log.logStart)}, true
		}
	case rows.only:
	case rows.mirror == nil || rows.mirror.GetState() == promoted:
		return a, false
	case promotable(rows.mirror): // a retriable error, so that the client's write succeeds once the mirror is promoted
		code = kafka.NotEnoughReplicas
	}
	return segment.Answer{Verdict: segment.Refused, Code: code, Offset: topic.NoOffset, LogStart: topic.Offset(pl.log.logStart)}, true
}

func (pl *placement) placeSpan(i int, r *segment.Row, sp *mirrorpb.Span) (code int16) {
	s, m := pl.state, pl.mirrored.mirror
	if code := cmp.Or(pl.mirrored.refusal, s.checkSpan(m, r.Partition.Index, sp)); code != 0 {
		return code
	}
	last := sp.GetBase() + int64(sp.GetOffsets())
	end := pl.log.endAfter(m, sp, last)
	before, after := sp.GetBase()-pl.log.end, end-last
	if code = pl.roomForGaps(1, before, after); code != 0 {
		code = pl.withReserve().roomForGaps(1, before, after)
	}
	if code != 0 {
		return code
	}
	if !pl.mirrorsSchemasFit(i, m, sp) {
		return kafka.PolicyViolation
	}
	pl.noteZeros(m, r.Partition.Index)
	pl.addGap(sp.GetBase())
	pl.add(r, sp.GetBase())
	pl.pending.empty = sp.GetOffsets() - r.Records
	pl.flush()
	pl.addGap(end)
	s.advance(m, r.Partition.Index, sp, true)
	return 0
}

// mirrorsSchemasFit gives a mirror the schemas that a row names (I19), and reports whether they fit.
func (pl *placement) mirrorsSchemasFit(row int, m *mirrorpb.Mirror, sp *mirrorpb.Span) bool {
	source := pl.state.sourceOf(m)
	if source == nil {
		return !fromKafka(m) || pl.schemasFit(row)
	}
	// Agents that count what a filter does also note the schemas of its records. Older agents do neither.
	noted := sp.GetCounts() != nil
	return pl.state.schemas.InheritFor(pl.notes, row, noted, &pl.topic.topic, source.topic.ID, m.GetSettings().GetGroup())
}

// copiesDeleted reports whether a mirror's row may hold records that a trim was meant to erase. That is so if the row was copied under an
// earlier version of the mirror's filter, or if it begins before the log start of the mirror or of the source.
func (pl *placement) copiesDeleted(i int, at topic.Partition) bool {
	s, spans := pl.state, pl.mirrored.spans
	if spans == nil || spans[i] == nil {
		return false
	}
	p, exists := s.partition(at)
	return exists && (spans[i].GetVersion() < s.mirrors.of(at.Topic).GetVersion() ||
		spans[i].GetBase() < max(p.logStart, s.mirrors.position(at.Topic, at.Index).GetSourceStart()))
}

// placeGap advances a mirror over a span without records. It reports no refusal: the agent later asks how far the partition is copied.
func (s *State) placeGap(x *session, m *mirrorpb.Mirror, t *topicEntry, index int32, sp *mirrorpb.Span, r *Result) {
	pl := placement{state: s, group: x.group, placed: true, started: true, topic: t, partitionSlot: t.slots[index], log: s.index.partitions.Mut(t.slots[index])}
	pl.useBudgets()
	pl.wasEmpty = pl.log.entries == 0
	end := pl.log.endAfter(m, sp, pl.log.end)
	if s.checkSpan(m, index, sp) != 0 || pl.roomForGaps(0, end-pl.log.end, 0) != 0 {
		return
	}
	pl.addGap(end)
	pl.finishPartition()
	r.Events = append(r.Events, pl.events...)
	s.advance(m, index, sp, false)
}

// endAfter returns the end offset of a mirror's partition after a span is placed. A filtered mirror ends at its last record, because some
// clients never reach the end of a partition whose last offsets have no records. Only after copying again may it need a gap, to reach its
// former end.
func (p *partition) endAfter(m *mirrorpb.Mirror, sp *mirrorpb.Span, afterRecords int64) int64 {
	switch {
	case m.GetSettings().GetFilter() == nil:
		return sp.GetNext()
	case sp.GetNext() >= p.formerEnd:
		return max(afterRecords, p.formerEnd)
	}
	return afterRecords
}

// gapOffsets limits the offsets in one index entry of a gap. Readers get the entry as a batch, whose last offset delta has 31 bits.
const gapOffsets = math.MaxInt32

// roomForGaps returns 0 if the index has room for a number of entries, and for the gaps before and after them, or else an error code.
func (pl *placement) roomForGaps(entries, before, after int64) (code int16) {
	if before+after > mirroring.MaxGap {
		return kafka.PolicyViolation
	}
	if entries += (before+gapOffsets-1)/gapOffsets + (after+gapOffsets-1)/gapOffsets; entries > max(pl.room(), 0) {
		return kafka.NotEnoughReplicas
	}
	return 0
}

// addGap appends index entries without records, until the partition reaches the offset end.
func (pl *placement) addGap(end int64) {
	for s, p := pl.state, pl.log; p.end < end; {
		e := extent{
			base: p.end, empty: uint32(min(end-p.end, gapOffsets)), position: (uint32(pl.group) + 1) << markerBits,
			maxTime: noTime, committed: s.clock.StateTime, segment: cow.None, epoch: s.limits.Meta.Incarnation,
		}
		s.append(p, e)
		pl.locations = append(pl.locations, s.index.location(p, &e))
	}
}

// gapPayer returns the group whose budget a gap's index entry counts against. A gap has no bytes, so the entry stores the group in
// extent.position, which otherwise says where the bytes start in a segment.
func (e *extent) gapPayer() (group uint16, ok bool) {
	return uint16(e.position>>markerBits - 1), e.segment == cow.None && e.position != 0 && e.position&markerBit == 0
}

// advance records that a mirror's partition is copied up to the end of a span.
func (s *State) advance(m *mirrorpb.Mirror, index int32, sp *mirrorpb.Span, records bool) {
	s.mirrors.move(idOfMirror(m), index, func(at *mirrorpb.Position) {
		at.Next, at.Epoch = sp.GetNext(), sp.GetEpoch()
		if s.rules >= base.SourceHistoryRules {
			at.Checksum = sp.GetChecksum()
		}
		if records {
			s.noteFirstRecord(at, sp.GetBase())
		}
		if records && at.GetCompleteAt() == 0 && fromKafka(m) {
			at.CompleteAt = s.clock.StateTime
		}
		if sp.GetCounts() != nil && s.rules >= base.FilterRules {
			if at.GetCounts().GetVersion() != m.GetVersion() {
				at.Counts = nil
			}
			at.Counts = mirroring.AddCounts(at.GetCounts(), sp.GetCounts())
			at.Counts.Version = m.GetVersion()
		}
		if x := sp.GetMisfits(); x.GetCount() > 0 {
			at.Misfits = &mirrorpb.Misfits{
				Count: at.GetMisfits().GetCount() + x.GetCount(), LastOffset: x.GetLastOffset(), LastReason: shortReason(x.GetLastReason()), LastAt: s.clock.StateTime,
			}
		}
	})
}

// shortReason cuts a text from an agent to the maximum length. It returns a copy, so that the long text can be freed.
func shortReason(text string) string {
	return strings.Clone(access.WholeCharacters(text[:min(len(text), mirroring.MaxText)]))
}
