package follow

import (
	"time"

	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/rows"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// cursor is a partition of a mirror that this agent copies.
type cursor struct {
	mirror *mirror
	index  int32
	pass   *pass // nil: it needs its position
	flying int   // rows without an answer, also of dropped passes
	placed int64 // the position, as far as the agent knows; -1: it doesn't

	reading, writing trouble
	doubted          int64 // the position at which the last pass found a reason to stop; -1: none
	served, reported uint64
	lastGap          time.Time // gaps are reported at intervals, because each is a command in the log

	start    int64     // the log start at Kafka
	ends     marks     // the source's high watermarks
	stables  marks     // and its last stable offsets
	backlog  int64     // the first of ends. The agent hasn't seen the records before it arrive
	stamp    time.Time // of the first batch that was read last
	complete time.Time // see mirrorpb.Position.CompleteAt
	seen     time.Time // the last of ends was read at this time or later
	starved  time.Time // since when Kafka sends no records although it has more; zero: it does
}

// pass is what a cursor has read from one position on.
type pass struct {
	builder *rows.Builder
	adding  bool  // a lane uses the builder, without the lock
	from    int64 // the position
	next    int64 // the builder's, as is epoch
	epoch   int32
	lane    lane
	failed  bool           // a row was refused, and not just as stale
	bytes   [lanes]int64   // in the builder, by the lane that has read them
	gap     *mirrorpb.Span // is being reported. Later rows wait for it
	current time.Time      // when the source last had nothing beyond next

	checked   int32     // the epoch of a leader whose log continues this pass, or unchecked
	compare   bool      // the next fetch begins with the last batch, to see whether Kafka still has it
	heard     time.Time // when the leader last answered for it
	whole     bool      // see mirrorpb.Position
	suspicion *suspicion
	awaited   awaitedSchema
}

const unchecked = mirroring.NoEpoch - 1

func (c *cursor) source() topic.Partition {
	return topic.Partition{Topic: c.mirror.sourceID, Index: c.index}
}

// begin starts a pass. now is the leader's time.
func (f *Follower) begin(c *cursor, at *mirrorpb.Position, now int64) {
	f.drop(c)
	m := c.mirror
	config := rows.Config{
		Partition: topic.Partition{Topic: m.id, Index: c.index}, From: at.GetNext(), Epoch: at.GetEpoch(), Checksum: at.GetChecksum(),
		Version: m.GetMirror().GetVersion(), Incarnation: f.incarnation, Filter: m.filter,
	}
	if m.watcher != nil {
		config.Kafka, config.Checker, config.Registry = true, f.checker, m.GetRegistry()
	}
	c.placed = at.GetNext()
	c.pass = &pass{builder: rows.NewBuilder(config), from: c.placed, next: c.placed, epoch: at.GetEpoch(), lane: history, checked: unchecked, whole: at.GetWhole()}
	if at.GetCompleteAt() != 0 {
		c.complete = later(c.complete, time.Now().Add(-time.Duration(now-at.GetCompleteAt())*time.Millisecond))
		c.pass.current = c.complete
	}
}

// drop ends a cursor's pass, and forgets the rows that are not on their way yet.
func (f *Follower) drop(c *cursor) {
	if c.pass != nil {
		f.release(c.mirror.outbox, c.mirror.outbox.remove(c))
		c.pass = nil
	}
}

// doubt stops a mirror if a second pass from the same position finds a reason to. The first may have been out of date: another agent
// has got further, or the records in question were never placed.
func (f *Follower) doubt(c *cursor, reason string) {
	if c.doubted == c.pass.from {
		f.stop(c.mirror, reason)
		return
	}
	c.doubted = c.placed
	f.drop(c)
	f.deps.Hurry()
}

// saw notes where the source ended when a request was answered.
func (c *cursor) saw(stable, end int64, asked, answered time.Time) {
	if n := len(c.ends); n > 0 && end < c.ends[n-1].end && asked.After(c.ends[n-1].last) {
		c.ends, c.stables = nil, nil // the source has lost records, so the mirror is not behind by those
	}
	if len(c.ends) == 0 {
		c.backlog = end
	}
	c.seen = later(c.seen, asked)
	c.ends.add(end, answered)
	c.stables.add(stable, asked)
	if c.placed >= stable {
		c.writing = trouble{} // nothing is left to write
	}
}

// lag returns how long the oldest record that isn't placed has waited. Producers choose timestamps, so they count only for the backlog.
func (c *cursor) lag(now time.Time) time.Duration {
	done := c.placed
	if p := c.pass; p != nil && c.mirror.filter != nil && c.flying == 0 && !c.mirror.outbox.waiting[c] {
		done = p.next // nothing has passed since
	}
	since, behind := c.ends.beyond(done)
	if !behind {
		return 0
	}
	if written := later(c.stamp, c.mirror.created); done < c.backlog && !c.stamp.IsZero() && written.Before(since) {
		since = written
	}
	return max(now.Sub(since), time.Millisecond)
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// trouble is failures in a row.
type trouble struct {
	err   error
	count int
	retry time.Time
}

const (
	lastingFailures = 3
	firstPause      = 100 * time.Millisecond
	// maxPause is for what costs little to try again, and maxCostlyPause for what takes an upload or a large read.
	maxPause       = 2 * time.Second
	maxCostlyPause = 10 * time.Second
)

func (t *trouble) fail(err error, most time.Duration) {
	t.err, t.retry = err, time.Now().Add(min(firstPause<<min(t.count, 10), most))
	t.count++
}

// lasting returns the error unless it may be a passing one, as each change of a leader causes.
func (t *trouble) lasting() error {
	if t.count < lastingFailures {
		return nil
	}
	return t.err
}
