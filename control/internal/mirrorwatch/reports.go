// Package mirrorwatch holds what only the leader knows about mirrors: the reports of their agents, and people's questions to those agents.
// Times are the leader's, in Unix milliseconds.
package mirrorwatch

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// reportLife is mirroring.ReportLife in milliseconds.
const reportLife = int64(mirroring.ReportLife / time.Millisecond)

// Watch is safe for concurrent use after Reset.
type Watch struct {
	mu            sync.Mutex
	began, pruned int64
	agents        map[string]map[uint64]agent // by group and session
	mirrors       map[topic.ID]*mirror
	questions     map[string][]*question // by group
	sources       map[sourceKey]*source
}

type agent struct {
	at          int64
	sources     []string
	fingerprint string
	files       map[string]string // by source
}

type mirror struct {
	fault      fault
	keyLack    mirrorpb.KeyLack
	keyLackAt  int64 // when an agent has last reported it
	partitions []partition
	samples    []sample // oldest first

	copied, moved int64 // how many offsets it has copied, and since when
}

type fault struct {
	text    string
	session uint64
	at      int64
}

// partition is the last report of a partition. seen is when the agent had read its source's end.
type partition struct {
	at, seen, end, lag int64
	stable             *int64
}

type sample struct{ at, behind int64 }

// Reset begins a term.
func (w *Watch) Reset(now int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.began, w.agents, w.mirrors, w.questions = now, map[string]map[uint64]agent{}, map[topic.ID]*mirror{}, map[string][]*question{}
	w.sources = map[sourceKey]*source{}
}

// Prune forgets silent agents, and the mirrors that are gone. It does so only now and then.
func (w *Watch) Prune(now int64, exists func(topic.ID) bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if now-w.pruned < reportLife {
		return
	}
	w.pruned = now
	maps.DeleteFunc(w.mirrors, func(id topic.ID, _ *mirror) bool { return !exists(id) })
	maps.DeleteFunc(w.sources, func(_ sourceKey, s *source) bool { return now-s.reported > sourceLife })
	maps.DeleteFunc(w.agents, func(_ string, of map[uint64]agent) bool {
		maps.DeleteFunc(of, func(_ uint64, a agent) bool { return now-a.at > reportLife })
		return len(of) == 0
	})
}

// Agent returns the sources of an agent and the fingerprint of its secret, if it has reported.
func (w *Watch) Agent(group string, session uint64) (sources []string, fingerprint string, known bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	a, known := w.agents[group][session]
	return a.sources, a.fingerprint, known
}

// The time left is estimated from this many samples, which are this many milliseconds apart.
const samples, sampleEvery = 16, 2000

// Note takes the progress of a mirror with some partitions, and reports whether it is time for Complete to take a sample.
func (w *Watch) Note(session uint64, p *mirrorpb.Progress, partitions int32, why string, now int64) (due bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	id := topic.ID(p.GetTopicId())
	m := cmp.Or(w.mirrors[id], &mirror{})
	w.mirrors[id] = m
	if why != "" || m.fault.session == session { // a healthy agent must not hide another's fault
		m.fault = fault{printable.Line(fmt.Sprintf("%.*s", mirroring.MaxText, why)), session, now}
	}
	if p.GetKeyLack() != 0 {
		m.keyLack, m.keyLackAt = p.GetKeyLack(), now
	}
	m.partitions = append(m.partitions, make([]partition, max(int(partitions)-len(m.partitions), 0))...)
	for _, x := range p.GetPartitions() {
		if i := x.GetIndex(); x.SourceEnd != nil && i >= 0 && i < partitions {
			m.partitions[i] = partition{
				at: now, seen: min(cmp.Or(max(x.GetSeenAt(), 0), now), now), end: max(x.GetSourceEnd(), 0), lag: min(max(x.GetLagMs(), 0), now), stable: x.SourceStable,
			}
		}
	}
	return len(m.samples) == 0 || now-m.samples[len(m.samples)-1].at >= sampleEvery
}

// Complete adds the reports to what the state knows about a mirror, and sums up its partitions.
func (w *Watch) Complete(x *mirrorpb.Status, now int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	m := cmp.Or(w.mirrors[topic.ID(x.GetMirror().GetTopicId())], &mirror{})
	standsStill := x.GetPaused() || x.GetMirror().GetState() == mirrorpb.State_STATE_STOPPED
	if now-m.fault.at <= reportLife && !standsStill && x.GetDelay() == "" { // the state knows why the agent can't read
		x.Fault = cmp.Or(x.GetFault(), m.fault.text)
	}
	if now-m.keyLackAt <= reportLife && !standsStill {
		x.KeyLack = m.keyLack
	}
	lag, unseen, known, unreported := int64(0), int64(0), true, false
	for i, p := range x.GetPartitions() {
		recent, age := m.complete(i, p, now)
		if x.GetMirror().GetSource().GetKafka() != "" {
			noted, lagKnown := w.addContact(x, m, i, now)
			age, known = max(age, noted), known && lagKnown
		}
		unseen, unreported = max(unseen, age), unreported || !recent
		at := p.GetPosition()
		next := at.GetNext()
		if x.GetMirror().GetSettings().GetFilter() != nil && x.GetMirror().GetState() == mirrorpb.State_STATE_FOLLOWING {
			next = m.withheld(i, p, x.GetMirror().GetCopiedAgain(), now)
		}
		if age > mirroring.SeenLife.Milliseconds() || x.GetFault() != "" { // a record may have arrived right after the last look
			p.LagMs = max(p.GetLagMs(), age)
		}
		lag, known = max(lag, p.GetLagMs()), known && p.SourceEnd != nil
		x.OffsetsBehind += max(p.GetSourceEnd()-next, 0)
		x.OffsetsCopied += max(next-at.GetSourceStart(), 0)
		x.Missed, x.Misfits, x.Late = x.GetMissed()+at.GetMissed(), x.GetMisfits()+at.GetMisfits().GetCount(), x.GetLate()+at.GetLate()
	}
	left := m.timeLeft(x.GetOffsetsBehind(), now)
	if standsStill {
		return
	}
	if x.GetFault() == "" && now-w.began > reportLife {
		x.Fault = w.absence(x.GetMirror(), unreported && now-x.GetMirror().GetCreated() > 2*reportLife, now)
	}
	if known && x.GetMirror().GetState() == mirrorpb.State_STATE_FOLLOWING {
		x.LagMs, x.SeenMsAgo, x.TimeLeftMs = &lag, &unseen, left
		m.explainDelay(x, now)
	}
}

const (
	// Jobs such as Flink's keep a transaction open from one checkpoint to the next. By default, Kafka aborts it after longestTransaction.
	longTransaction    = 30 * time.Second
	longestTransaction = 15 * time.Minute
	// longStill is longer than any freshness.
	longStill = 2 * mirroring.MaxFreshness
)

// explainDelay says why a mirror stands still, although no agent has a fault.
func (m *mirror) explainDelay(x *mirrorpb.Status, now int64) {
	if m.moved == 0 || m.copied != x.GetOffsetsCopied() || x.GetOffsetsBehind() == 0 {
		m.copied, m.moved = x.GetOffsetsCopied(), now
	}
	if x.GetFault() != "" {
		return
	}
	for i, p := range x.GetPartitions() {
		stable, lag := p.GetSourceStable(), time.Duration(p.GetLagMs())*time.Millisecond
		if p.SourceStable == nil || stable >= p.GetSourceEnd() || p.GetPosition().GetNext() < stable || lag < longTransaction {
			continue
		}
		x.Delay = fmt.Sprintf("partition %d of its source has an open transaction at offset %d: its producer must commit or abort it", i, stable)
		if lag > longestTransaction {
			x.Fault, x.Delay = x.GetDelay(), ""
			return
		}
	}
	if x.GetDelay() == "" && now-m.moved > longStill.Milliseconds() {
		x.Delay = "it has copied nothing for minutes, although its source has more: look for a quota at the source, and at the agents' logs"
	}
}

// complete adds the report of a partition. recent is false if it needs an agent and none reports on it. age is the time since the
// source's end was read.
func (m *mirror) complete(index int, p *mirrorpb.PartitionStatus, now int64) (recent bool, age int64) {
	inside := p.SourceEnd != nil
	fresh := inside && p.GetLagMs() <= 2*reportLife
	if index >= len(m.partitions) || m.partitions[index].at == 0 {
		return fresh, 0
	}
	last := m.partitions[index]
	switch recent = now-last.at <= reportLife; {
	case inside && recent && last.lag == 0 && last.end > p.GetPosition().GetNext(): // nothing has passed the filter since next moved
		p.LagMs = min(p.GetLagMs(), now-last.at)
	case inside:
	default:
		p.SourceEnd, p.SourceStable, p.LagMs, age = &last.end, last.stable, last.lag, now-last.seen
		if !recent {
			p.LagMs += now - last.at
		}
	}
	return fresh || recent, age
}

// withheld returns how far the filter of a partition has come. While nothing passes, its agent moves the position only now and then, and
// reports that no record waits. A report from before the mirror began to copy again says nothing, nor does any while readers wait.
func (m *mirror) withheld(index int, p *mirrorpb.PartitionStatus, copiedAgain, now int64) (next int64) {
	next = p.GetPosition().GetNext()
	if index >= len(m.partitions) || m.partitions[index].seen < copiedAgain || next < p.GetEnd() {
		return next
	}
	if m.partitions[index].lag > 0 || now-m.partitions[index].at > reportLife {
		return next
	}
	if next = max(next, min(m.partitions[index].end, p.GetSourceEnd())); next >= p.GetSourceEnd() {
		p.LagMs = 0
	}
	return next
}

// timeLeft takes a sample if one is due, and estimates when nothing will be behind.
func (m *mirror) timeLeft(behind, now int64) int64 {
	if n := len(m.samples); n == 0 || now-m.samples[n-1].at >= sampleEvery {
		m.samples = append(m.samples[max(n-samples+1, 0):], sample{now, behind})
	}
	from := slices.MaxFunc(m.samples, func(a, b sample) int { return cmp.Compare(a.behind, b.behind) })
	if from.behind <= behind {
		return 0
	}
	const year = 365 * 24 * time.Hour / time.Millisecond
	return int64(min(float64(behind)/float64(from.behind-behind)*float64(now-from.at), float64(year)))
}

// absence says why nobody copies a mirror, or returns "".
func (w *Watch) absence(m *mirrorpb.Mirror, unreported bool, now int64) string {
	group, kafka := m.GetSettings().GetGroup(), m.GetSource().GetKafka()
	for _, a := range w.agents[group] {
		switch {
		case now-a.at > reportLife || !a.reaches(kafka):
		case unreported && m.GetState() == mirrorpb.State_STATE_FOLLOWING:
			return fmt.Sprintf("no agent of group %s reports on some of its partitions: see their logs, and check that the bindings of all allow its topics", group)
		default:
			return ""
		}
	}
	return NoAgent(group, kafka)
}

func (a agent) reaches(kafka string) bool { return kafka == "" || slices.Contains(a.sources, kafka) }

// NoAgent says that a group has no agent for a source.
func NoAgent(group, kafka string) string {
	if kafka == "" {
		return fmt.Sprintf("no agent of group %s runs with --roles mirror", group)
	}
	return fmt.Sprintf("no agent of group %s runs with --roles mirror --source %s=FILE", group, kafka)
}
