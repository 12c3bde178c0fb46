package follow

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/mirror/internal/remote"
)

// Report returns what to tell the control plane now. Partitions take turns if there are too many for one report.
func (f *Follower) Report() *mirrorpb.Report {
	f.mu.Lock()
	defer f.mu.Unlock()
	report, of := &mirrorpb.Report{Digest: f.digest}, map[*mirror]*mirrorpb.Progress{}
	var cursors []*cursor
	for _, m := range f.mirrors {
		if len(m.cursors) == 0 {
			continue
		}
		of[m] = f.progress(m)
		report.Mirrors = append(report.Mirrors, of[m])
		for _, c := range m.cursors {
			cursors = append(cursors, c)
		}
	}
	slices.SortFunc(cursors, func(a, b *cursor) int {
		return cmp.Or(cmp.Compare(a.reported, b.reported), cmp.Compare(a.index, b.index))
	})
	f.turn++
	f.asked = nil
	now := time.Now()
	for _, c := range cursors[:min(len(cursors), mirroring.MaxPartitions)] {
		p := c.progress(now, f.leaderAhead)
		if c.reported = f.turn; p.GetWantsPosition() {
			f.asked = append(f.asked, c)
		}
		of[c.mirror].Partitions = append(of[c.mirror].Partitions, p)
	}
	return report
}

func (f *Follower) progress(m *mirror) *mirrorpb.Progress {
	p := &mirrorpb.Progress{TopicId: m.id[:], Stop: m.stop, KeyLack: m.keyLack()}
	// Only the agent that copies partition 0 reports the source's configs and number of partitions. Two agents that look at different times
	// would change them back and forth.
	if m.cursors[0] != nil && m.follows() {
		p.SourcePartitions, p.SourceConfig = int32(len(m.leaders)), m.config
	}
	if err := m.fault(); err != nil {
		p.Fault = strings.ToValidUTF8(err.Error()[:min(len(err.Error()), mirroring.MaxText)], "")
	}
	switch {
	case p.GetFault() == m.logged || !m.follows():
	case p.GetFault() == "":
		f.deps.Log.Info("a mirror's fault is over", "mirror", m.GetTopic())
	default:
		f.deps.Log.Warn("a mirror has a fault, retrying", "mirror", m.GetTopic(), "fault", p.GetFault())
	}
	m.logged = p.GetFault()
	return p
}

// schemaTimeout is how long awaitSchemas may pause a mirror before the agent reports that as the mirror's error. A short pause is normal:
// each agent that starts must first check that the outside registry's ids still stand for the schemas that were copied.
const schemaTimeout = 5 * time.Second

// fault returns the mirror's current error, or nil. Of several errors, it picks the one that is closest to the root cause.
func (m *mirror) fault() error {
	if m.forbidden != nil {
		return m.forbidden
	}
	if m.schemaDoubt != nil && time.Since(m.waiting) > schemaTimeout {
		return fmt.Errorf("readers might decode new records wrongly, because %w", m.schemaDoubt)
	}
	err := cmp.Or(m.looking.lasting(), m.seeking.lasting())
	for i := int32(0); err == nil && i < m.GetPartitions(); i++ {
		if c := m.cursors[i]; c != nil {
			err = cmp.Or(c.writeFault(), c.keyFault(), c.reading.lasting(), c.throttling(), c.starvation(), c.slowness())
		}
	}
	return cmp.Or(err, m.surveying.lasting())
}

// writeFault returns why the cursor's records aren't stored. One write without an answer proves little: the agent may have been frozen, or
// cut off from the control plane, and could only report it when that is over.
func (c *cursor) writeFault() error {
	if errors.Is(c.writing.err, errNotStored) {
		return c.writing.lasting()
	}
	return c.writing.err
}

// throttling returns an error if a quota at Kafka has let no records through for a while. A quota that only slows the copying is no fault.
func (c *cursor) throttling() error {
	if c.throttled.IsZero() || time.Since(c.throttled) < fetchTimeout {
		return nil
	}
	return fmt.Errorf("source %s %s", c.mirror.source.GetKafka(), remote.Throttles)
}

// starvation returns an error if Kafka's answers have been empty for longer than its tiered storage may take.
func (c *cursor) starvation() error {
	if c.starved.IsZero() || time.Since(c.starved) < 2*tieredWait {
		return nil
	}
	return fmt.Errorf("partition %d of %s has more records, but Kafka's answers are empty: check that a consumer can read from offset %d, "+
		"and Kafka's tiered storage", c.index, mirroring.Name(c.mirror.source), c.placed)
}

// slowness returns an error if the cursor waits for a slow job, or did so a moment ago and hasn't caught up.
func (c *cursor) slowness() error {
	if time.Since(c.delayed) > 2*slowTime {
		return nil
	}
	return fmt.Errorf("the filters of share %s need more processor time, so records wait: look for very large records, "+
		"for long lists in hashed fields, and at the load of the group's agents", c.mirror.owner)
}

// gapPause returns the time between a cursor's reports of gaps. Unreadable records shorten it: the mirror's owner may be waiting to see them.
// So does copying again, because readers wait until the position has got through the history.
func (c *cursor) gapPause() time.Duration {
	again := c.mirror.GetMirror().GetCopiedAgain() != 0 && c.placed < c.backlog
	if c.mirror.filter == nil || c.pass.builder.HasUnreadable() || again {
		return c.mirror.freshness
	}
	return max(c.mirror.freshness, quietGap)
}

func (c *cursor) progress(now time.Time, leaderAhead time.Duration) *mirrorpb.PartitionProgress {
	m, out := c.mirror, &mirrorpb.PartitionProgress{Index: c.index, SourceStart: c.start, FoundStart: c.found}
	switch p := c.pass; {
	case !m.follows() || m.forbidden != nil || c.flying > 0:
	case p == nil:
		out.WantsPosition = !now.Before(c.writing.retry)
	default:
		if p.gap == nil && !p.adding && now.Sub(c.lastGap) >= c.gapPause() {
			if p.gap = p.builder.TakeGap(); p.gap != nil {
				c.lastGap = now
			}
		}
		out.Gap, out.WantsPosition = p.gap, p.gap != nil
	}
	c.ends.reach(c.placed)
	if n := len(c.ends); n > 0 && (c.placed >= 0 || !m.follows()) {
		// A source that has stopped answering may have more records by now. So an old end offset must not make the mirror look caught up.
		if last := c.ends[n-1]; (m.follows() && last.end > c.placed) || now.Sub(last.last) < mirroring.ReportLife {
			out.SourceEnd, out.SourceStable = &last.end, new(c.stables[len(c.stables)-1].end)
			out.SeenAt = c.seen.Add(leaderAhead).UnixMilli()
		}
		if m.follows() {
			out.LagMs = c.lag(now).Milliseconds()
		}
	}
	// CompleteMsAgo tells the control plane when the mirror last had all of its source's records, and so had missed no tombstone. If the
	// source has no compaction, any offset that is missing after this report stops the mirror. Only Apache Kafka promises to leave no such
	// gaps. So without compaction, the field is only set if the source is known to be Apache Kafka.
	reports := m.watcher != nil && (m.stored.Cleanup.Keyed() || (!m.lookalike && !m.configAt.IsZero()))
	if at := c.stables.reach(c.placed); reports && !at.IsZero() {
		c.complete, out.CompleteMsAgo = later(c.complete, at), new(now.Sub(at).Milliseconds())
	}
	return out
}
