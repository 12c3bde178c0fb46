package sim

import (
	"math/rand/v2"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// mirrorFailover loses a source at any moment, also after a forced failover has begun. The source may go on writing unseen, and may return.
// Agents keep the rows that they have in flight, and a consumer group's offsets are followed all the time.
type mirrorFailover struct {
	m *mirrors

	rate           int64 // offsets that the source uses in a second. Most have no record, which keeps the run small
	lostAt, backAt time.Duration
	writesUnseen   bool                        // only the link is broken
	seen           *mirrorpb.PartitionProgress // the leader's last report; nil under a new leader
	known          int64                       // the source's highest end that the failover must know

	there  int64                   // the consumer group's offset at the source
	report *mirrorpb.SourceOffsets // on its way to the log
	here   int64                   // the offset that it must have here; -1: none
	local  bool                    // it has committed here
}

// otherMirror never fails over, so the source stays followed.
var otherMirror = topic.ID{1, 3}

func runFailover(seed uint64) Outcome {
	w := &World{rng: rand.New(rand.NewPCG(seed, 0xfa110e)), seen: map[string]int{}}
	m := &mirrors{loneState: newLoneState(w), objects: map[string][]byte{}, retention: time.Hour}
	f := &mirrorFailover{m: m, rate: []int64{0, 20_000, 1 << 27}[w.rng.IntN(3)], lostAt: w.between(0, mirrorFaults/2), writesUnseen: w.chance(0.6), here: -1}
	m.kafka, m.move, m.failover = newKafkaSource(m), &mirrorMove{m: m}, f
	m.source, m.kafka.dense, f.there = m.kafka, true, m.kafka.start
	m.agents, m.worker = [2]*mirrorAgent{{m: m}, {m: m}}, newMirrorWorker(m)
	defer m.worker.sched.kill()
	m.create()
	f.follow()
	failsAt := max(f.lostAt+w.between(-time.Second, 8*time.Second), 0)
	f.backAt = max(failsAt, f.lostAt) + w.between(0, 8*time.Second)
	w.after(max(f.lostAt-time.Millisecond, 0), "agents read ahead", m.agents[0].readAhead)
	w.after(failsAt, "failover", f.failOver)
	f.advance(m.kafka.end)
	m.act()
	w.runUntil(mirrorFaults)
	w.quiet = true
	m.settle()
	return m.outcome()
}

// lost reports whether agents can't reach the source. f may be nil.
func (f *mirrorFailover) lost() bool {
	return f != nil && f.m.w.now >= f.lostAt && f.m.w.now < f.backAt && !f.m.w.quiet
}

func (f *mirrorFailover) follow() {
	m := f.m
	seen := m.kafka.describe()
	seen.Topics[0].Name = "other"
	other := changeMirror(&controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Create{Create: &controlpb.CreateMirror{
		Topic: "other", Share: mirrorName, Kafka: "prod", Source: "other", Settings: m.settings(1), Seen: seen,
	}}})
	other.GetMirrors().NewId = otherMirror[:]
	m.must(other)
	m.must(changeMirror(&controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Follow{Follow: &controlpb.FollowOffsets{Group: mirrorGroup, Kafka: "prod"}}}))
}

// advance lets the source's end rise at its rate, from an offset at the start of the run.
func (f *mirrorFailover) advance(from int64) {
	w, k := f.m.w, f.m.kafka
	if w.quiet {
		return
	}
	w.after(time.Second/2, "the source writes", func() { f.advance(from) })
	if !f.lost() || f.writesUnseen {
		k.end = max(k.end, from+int64(float64(f.rate)*w.now.Seconds()))
		k.write()
	}
}

// noteReport keeps an agent's report as the leader does.
func (f *mirrorFailover) noteReport(p *mirrorpb.PartitionProgress) {
	if f != nil && !f.lost() {
		p.SeenAt = f.m.w.unix()
		f.seen = &mirrorpb.PartitionProgress{SourceEnd: p.SourceEnd, SeenAt: p.GetSeenAt()}
	}
}

func (f *mirrorFailover) failOver() {
	m, w := f.m, f.m.w
	q := &controlpb.FailOverMirrors{Topics: []string{mirrorName}}
	f.known, m.move.copied = m.position().GetNext(), m.position().GetNext()
	if f.seen != nil && w.chance(0.5) {
		q.Seen = []*mirrorpb.Progress{{TopicId: mirrorPartition.Topic[:], Partitions: []*mirrorpb.PartitionProgress{f.seen}}}
		f.known = max(f.known, f.seen.GetSourceEnd())
	}
	switch {
	case w.chance(0.2):
		q.Skip = new(w.rng.Int64N(3))
		f.known += q.GetSkip()
	case f.lostAt > 8*time.Second && w.now > f.lostAt+2*time.Second: // the rate is known, and has been steady
		f.known = m.kafka.end
		w.saw("gap estimated")
	}
	for range 2 { // a repetition changes nothing
		m.must(changeMirror(&controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_FailOver{FailOver: q}}))
		if m.check(); m.facts.last.end != m.position().GetResumed() || m.facts.last.end < f.known {
			w.violated("failover: new records get offsets from %d on, and a checkpoint at the source can have %d", m.facts.last.end, f.known)
		}
	}
	if f.here == m.position().GetNext() { // it has read all records
		f.here = m.position().GetResumed()
	}
	if len(m.agents[0].rows) > 0 {
		w.saw("rows in flight at a failover")
	}
}

func (f *mirrorFailover) step() {
	switch m, n := f.m, f.m.w.rng.IntN(20); {
	case n < 4:
		m.move.produce()
	case n < 8:
		f.there = m.kafka.stable
	case n == 8: // a reset
		f.there = max(f.there-m.w.rng.Int64N(10), 0)
	case n == 9 && f.here >= 0 && m.w.chance(0.5):
		f.commitHere()
	case f.report != nil:
		f.deliver()
	case !f.lost():
		f.readOffsets()
	}
	if got, ok := f.m.state.Offset(movingGroup, mirrorPartition); ok != (f.here >= 0) || (ok && int64(got.Offset) != f.here) {
		f.m.w.violated("follow: the consumer group is at %d (%v), and must be at %d. It has committed here: %v", got.Offset, ok, f.here, f.local)
	}
}

func (f *mirrorFailover) commitHere() {
	f.here, f.local = f.m.facts.last.end, true
	to := &controlpb.GroupOffset{Group: movingGroup, TopicId: mirrorPartition.Topic[:], Offset: f.here, LeaderEpoch: mirroring.NoEpoch}
	if at := f.m.position(); f.here == at.GetResumed() { // a client commits the offset after its last record
		to.Offset = at.GetNext()
	}
	f.m.must(&controlpb.Command{Op: &controlpb.Command_CommitOffsets{CommitOffsets: &controlpb.CommitOffsetsCommand{Offsets: []*controlpb.GroupOffset{to}}}})
}

func (f *mirrorFailover) readOffsets() {
	f.report = &mirrorpb.SourceOffsets{ClusterId: "kafka", Groups: []*mirrorpb.GroupOffsets{{
		Name: movingGroup, Topics: []*mirrorpb.TopicOffsets{{TopicId: mirrorPartition.Topic[:], Partitions: []*mirrorpb.PartitionOffset{{Offset: f.there}}}},
	}}}
}

// deliver gives the state a report that may be old, without the leader's check before the log. The consumer group must then continue as
// at the source, but never beyond the records that the mirror has, and never outside the partition.
func (f *mirrorFailover) deliver() {
	m, report := f.m, f.report
	f.report = nil
	m.must(&controlpb.Command{Op: &controlpb.Command_Mirrors{Mirrors: &controlpb.MirrorsCommand{
		Session: m.agents[0].session.id, Followed: &mirrorpb.SourceReport{Kafka: "prod", Offsets: report},
	}}})
	if f.local || m.is(mirrorpb.State_STATE_PROMOTED) {
		m.w.saw("copy refused")
		return
	}
	f.here = max(min(report.GetGroups()[0].GetTopics()[0].GetPartitions()[0].GetOffset(), m.position().GetNext()), m.facts.last.start)
	if news := m.state.OffsetNews(m.agents[0].session.id, "prod", report, func(int) {}); news.Changes != nil {
		m.w.violated("follow: the same offsets would enter the log again: %v", news.Changes)
	}
}
