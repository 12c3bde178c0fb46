package sim

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"time"

	"google.golang.org/protobuf/proto"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/journal"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/control/standby"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/test/eventqueue"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// standbyPair is the scenario for I23. The cluster is that of the erasures, with its merges, mirrors and tables. One or two real
// processes copy it, and are killed and frozen at any request. In the end the cluster fails over, and they copy backwards.
type standbyPair struct {
	w         *World
	e         *erasures
	buckets   [2]*pairBucket
	active    int
	limits    standby.Limits
	processes []*standbyProcess
	log       *pairLog     // of the newest incarnation
	forked    *state.State // at which the copy has ended at the failover
	checks    *standbyChecks
}

const (
	// standbyEvery is the interval between seeds that also run this scenario.
	standbyEvery  = 10
	standbyFaults = 4 * time.Minute
	// standbySettle is how long the copy may take to catch up without faults.
	standbySettle = 3 * time.Minute
)

func runStandby(seed uint64) Outcome {
	e := newErasures(rand.New(rand.NewPCG(seed, 0x57a9db)), false)
	w := e.w
	p := &standbyPair{w: w, e: e, buckets: [2]*pairBucket{newPairBucket("s3://lake", w.bucket.objects), newPairBucket("s3://lake-us", map[string][]byte{})}}
	p.checks, p.limits = newStandbyChecks(p), p.chooseLimits()
	e.bucketURL, e.tables = p.buckets[0].url, w.chance(0.6)
	e.more = p.pairing()
	e.begin()
	defer p.end()
	w.jobsAgents[0].older = false
	w.control.observe = p.observe
	p.beginLog(0, 1, nil, 0)
	p.writeJournal()
	for i := range 1 + w.rng.IntN(2) {
		k := &standbyProcess{p: p, name: fmt.Sprint("standby-", i+1)}
		p.processes = append(p.processes, k)
		w.after(w.between(0, []time.Duration{time.Second, standbyFaults / 2}[w.rng.IntN(2)]), "start", k.start)
	}
	p.nextFault()
	w.runUntil(standbyFaults)
	for _, phase := range []func(){p.loseRegion, p.failOver, p.settleLate} {
		if w.violation == "" {
			phase()
		}
	}
	return Outcome{Seen: w.seen, Violation: w.violation, trace: w.trace, Steps: w.steps, Digest: fmt.Sprintf("%d-%d", w.steps, p.checks.restores)}
}

// pairing returns the commands that give the cluster its two buckets.
func (p *standbyPair) pairing() []*controlpb.Command {
	return []*controlpb.Command{
		{Op: &controlpb.Command_CreateShare{CreateShare: &controlpb.CreateShareCommand{Share: &controlpb.Share{Name: topic.DefaultShare, Bucket: p.buckets[0].url}}}},
		{Op: &controlpb.Command_Pair{Pair: &controlpb.PairCommand{Change: &controlpb.PairCommand_Put{
			Put: &controlpb.Pair{Standby: &controlpb.BucketPlace{Bucket: p.buckets[1].url}},
		}}}},
	}
}

func (p *standbyPair) end() {
	p.w.endWorkers()
	for _, k := range p.processes {
		k.kill()
	}
}

// chooseLimits lowers, in most runs, limits that a few minutes would never reach.
func (p *standbyPair) chooseLimits() standby.Limits {
	w, l := p.w, standby.DefaultLimits()
	l.Parts, l.Check = 5+w.rng.IntN(40), time.Minute
	if w.chance(0.5) {
		l.Entries = 2000 + w.rng.IntN(30_000)
	}
	if w.chance(0.3) {
		l.Deletions = 1 + w.rng.IntN(10)
	}
	if w.chance(0.5) {
		l.Sweep = w.between(5*time.Second, 20*time.Second)
	}
	return l
}

func (p *standbyPair) nextFault() {
	w := p.w
	w.after(w.between(2*time.Second, 25*time.Second), "fault", func() {
		if w.quiet {
			return
		}
		p.nextFault()
		switch k, b := p.processes[w.rng.IntN(len(p.processes))], p.buckets[w.rng.IntN(2)]; w.rng.IntN(6) {
		case 0:
			k.crash()
		case 1:
			k.freeze(w.between(time.Second, []time.Duration{15 * time.Second, 2 * time.Minute}[w.rng.IntN(2)]))
		case 2:
			k.freezesAt = []string{"put " + journalOf(p.log.incarnation), "get " + clusterName + "/data/", "list " + clusterName + "/data/", "delete "}[w.rng.IntN(4)]
		case 3:
			b.condition = bucketCondition(w.rng.IntN(int(numConditions)))
			w.logf("fault: condition %d at %s", b.condition, b.url)
			w.after(w.between(time.Second, time.Minute), "the bucket recovers", func() { b.condition = healthy })
		case 4:
			p.log.writeSnapshot()
		}
	})
}

func (p *standbyPair) endFaults() {
	p.w.quiet = true
	p.w.endControlFaults()
	for _, b := range p.buckets {
		b.condition = healthy
	}
}

// calmDown ends the faults, and checks that the copy catches up while the cluster works.
func (p *standbyPair) calmDown() {
	p.endFaults()
	p.noteRestore()
	log, index := p.log, p.log.last
	p.await(func() string {
		if r := p.checks.report; r == nil || r.Incarnation != log.incarnation || r.Index < index || r.DeletedUntil < log.times[index] || len(r.Faults) > 0 {
			return fmt.Sprintf("the copy doesn't reach entry %d of incarnation %d: %+v", index, log.incarnation, r)
		}
		return ""
	})
}

// await runs until unfinished has nothing more to report.
func (p *standbyPair) await(unfinished func() string) {
	w := p.w
	for end := w.now + standbySettle + longestFreeze; w.violation == ""; {
		w.after(2*time.Second, "look again", func() {})
		w.runUntil(w.now + 2*time.Second)
		if what := unfinished(); what == "" {
			return
		} else if w.now > end {
			w.violated("liveness: %s", what)
		}
	}
}

// haltCluster stops everything but the copying processes.
func (p *standbyPair) haltCluster() {
	p.endFaults()
	p.log.flush()
	p.w.endWorkers()
	p.w.queue = eventqueue.Queue{}
	for _, k := range p.processes {
		k.survive()
	}
}

// loseRegion halts the cluster. In half of the runs it is cut off in the middle of its work, and goes on for some time. In the others
// the copy has everything.
func (p *standbyPair) loseRegion() {
	w := p.w
	if w.rng.IntN(2) == 0 {
		p.buckets[0].cutOff = true
		w.runUntil(w.now + w.between(0, 20*time.Second))
		if p.noteRestore(); p.checks.copies[p.log.incarnation].index > 0 {
			p.haltCluster()
			return
		}
		p.buckets[0].cutOff = false
	}
	p.calmDown()
	p.haltCluster()
	p.await(p.checks.differs)
}

// failOver does what isthmus standby failover does.
func (p *standbyPair) failOver() {
	w, old, to := p.w, p.log, p.buckets[1]
	for _, k := range p.processes {
		if w.rng.IntN(2) == 0 {
			k.freeze(w.between(time.Second, time.Minute))
		}
	}
	to.claim(old.incarnation+1, old.incarnation, true)
	f := p.follower(to, old.incarnation)
	err := f.Read(context.Background())
	if err == nil {
		_, err = f.Bucket.Journal(old.incarnation).Close(context.Background(), f.Index()+1, "a failover")
	}
	if err != nil {
		w.violated("I23: a failover can't read the copy: %v", err)
		return
	}
	w.logf("the cluster fails over at entry %d of %d", f.Index(), old.last)
	s := f.State()
	p.forked = w.readState(snapshot(s), s.Limits())
	s.SwapBuckets(&controlpb.Failover{Incarnation: old.incarnation, Index: f.Index(), Time: s.Time()})
	s.BeginIncarnation(old.incarnation+1, state.Origin{Copied: true}, func() []byte { return make([]byte, 32) })
	p.beginLog(1, old.incarnation+1, s, f.Index())
	p.checks.failedOver(old)
	w.after(w.between(0, 20*time.Second), "the old bucket is back", func() { p.buckets[0].cutOff = false })
}

// settleLate checks that the copy turns around, and keeps the late records exactly until they are discarded.
func (p *standbyPair) settleLate() {
	w, k := p.w, p.checks
	k.keepLate()
	if w.rng.IntN(2) == 0 { // so that the backward copy sees it as a change
		p.await(k.turned)
	}
	for index := range int32(erasedPartitions) { // makes garbage of objects that the old incarnation has too
		for _, c := range []*erasedCopy{p.e.root, p.e.bystander} {
			_, end, _ := p.forked.Ends(c.partition(index))
			p.log.propose(p.trim(c.partition(index), end-1)) // a trim beyond the gap would drop the late records
		}
	}
	p.await(k.turned)
	w.runUntil(w.now + 10*time.Second)
	if k.late != nil {
		w.saw("late records kept")
		k.late = nil
		p.log.propose(&controlpb.Command{Op: &controlpb.Command_Late{Late: &controlpb.ChangeLateRequest{DiscardFork: p.log.incarnation - 1}}})
	}
	p.await(k.differs)
}

func (p *standbyPair) trim(at topic.Partition, offset topic.Offset) *controlpb.Command {
	return &controlpb.Command{Op: &controlpb.Command_DeleteRecords{DeleteRecords: &controlpb.DeleteRecordsCommand{
		Partition: &controlpb.Partition{TopicId: at.Topic[:], Index: at.Index}, Offset: int64(offset),
	}}}
}

// follower reads a journal without delays and faults.
func (p *standbyPair) follower(b *pairBucket, incarnation uint32) *raft.Follower {
	return &raft.Follower{Bucket: b.direct(), ClusterID: "sim-cluster", Incarnation: incarnation}
}

// observe passes the cluster's commands to its journal.
func (p *standbyPair) observe(_ *state.State, c *controlpb.Command, _ state.Result) {
	p.noteRestore()
	p.log.add(c)
}

// noteRestore begins the journal of the next incarnation, if the cluster was restored in its own bucket.
func (p *standbyPair) noteRestore() {
	w, old := p.w, p.log
	for old.incarnation < w.control.limits.Meta.Incarnation {
		w.saw("restored beside a standby")
		old.flush()
		if _, err := old.copy.Place.Close(context.Background(), old.last+1, "a restore"); err != nil {
			w.violated("close the journal: %v", err)
		}
		p.beginLog(0, old.incarnation+1, w.readState(w.control.origin, w.control.limits), old.last)
		old = p.log
	}
}

func (p *standbyPair) writeJournal() {
	p.w.after(p.w.between(100*time.Millisecond, 700*time.Millisecond), "journal", func() {
		p.noteRestore()
		p.log.flush()
		p.writeJournal()
	})
}

// pairLog is the journal of an incarnation in the active bucket. It has a state of its own, for its snapshots.
type pairLog struct {
	p           *standbyPair
	incarnation uint32
	copy        journal.Copy
	state       *state.State
	origin      []byte // the state at first; nil: empty
	first, last uint64
	stored      uint64
	entries     []journal.Entry
	times       map[uint64]int64 // the state time after each entry
}

func journalOf(incarnation uint32) string {
	return segment.MetaKey(clusterName, fmt.Sprintf("%d/journal/", incarnation))
}

func (p *standbyPair) beginLog(bucket int, incarnation uint32, s *state.State, index uint64) {
	b := p.buckets[bucket]
	l := &pairLog{p: p, incarnation: incarnation, state: s, first: index, last: index, stored: index, times: map[uint64]int64{}}
	l.copy.Place, p.log, p.active = b.direct().Journal(incarnation), l, bucket
	if b.claim(incarnation, incarnation-1, false); s == nil {
		l.state = p.w.control.firstState()
	} else {
		l.origin, l.times[index] = snapshot(s), s.Time()
		l.writeSnapshot()
	}
	p.checks.begin(l)
}

func (l *pairLog) add(c *controlpb.Command) state.Result {
	data, err := proto.MarshalOptions{Deterministic: true}.Marshal(&controlpb.Entry{Commands: []*controlpb.Command{c}, Term: 1})
	if err != nil {
		l.p.w.violated("encode an entry: %v", err)
	}
	l.last += 1 + uint64(len(l.entries)%7/6) // Raft's own entries have an index too
	l.entries = append(l.entries, journal.Entry{Index: l.last, Term: 1, Data: state.WithoutSecrets(data)})
	result := l.state.Apply(decode(encode(c)))
	l.times[l.last] = l.state.Time()
	return result
}

// propose logs a command of a script, or of the new cluster after a failover.
func (l *pairLog) propose(c *controlpb.Command) state.Result {
	c.Time = l.p.w.unix()
	result := l.add(c)
	l.flush()
	return result
}

func (l *pairLog) flush() {
	if l.stored == l.last {
		return
	}
	if err := l.copy.Append(context.Background(), l.stored, l.entries); err != nil {
		l.p.w.violated("write the journal: %v", err)
	}
	l.stored = l.last
}

// writeSnapshot deletes all earlier parts at once, as a leader with a disk does.
func (l *pairLog) writeSnapshot() {
	l.flush()
	s, ctx := l.state.Snapshot().WithoutSecrets(), context.Background()
	defer s.Release()
	err := l.copy.Place.WriteState(ctx, journal.About{Incarnation: l.incarnation, Index: l.last, Term: 1}, func(to io.Writer) error {
		_, err := s.WriteTo(to)
		return err
	})
	if err == nil {
		_, _, err = l.copy.Open(ctx)
	}
	if err == nil {
		err = l.copy.Place.Trim(ctx, l.last)
	}
	if err != nil {
		l.p.w.violated("write a snapshot: %v", err)
	}
}
