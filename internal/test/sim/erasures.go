package sim

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// erasures is the scenario for I21. It has the control plane, the bucket and the workers of the main scenario. An operator erases records
// of a topic, which shares its objects with another. Meanwhile its mirrors and tables lag, stop, copy again, and come and go.
type erasures struct {
	w         *World
	root      *erasedCopy
	bystander *erasedCopy
	copies    []*erasedCopy // the topic, and all mirrors that it has ever had
	writer    *erasuresWriter
	copiers   []*erasuresCopier // one for each share with a mirror. The last mirror is a mirror of another
	checks    *erasuresChecks

	compacted bool
	tables    bool
	// calm leaves out the random faults, which often keep an erasure from reaching the faults that are aimed at it.
	calm bool
	// tombstonesStay is the topic's delete.retention.ms.
	tombstonesStay time.Duration

	bucketURL string               // of all shares
	more      []*controlpb.Command // that the log begins with
}

// erasedCopy is a topic or a mirror.
type erasedCopy struct {
	name, share string
	id          topic.ID
	source      *erasedCopy // nil unless it is a mirror
	withholds   byte        // the class of records that its filter withholds; 0: it has none
	seen        [erasedPartitions]seenPartition
}

const (
	// erasuresEvery is the interval between seeds that also run this scenario.
	erasuresEvery    = 10
	erasuresFaults   = 5 * time.Minute
	erasedPartitions = 2
	// erasuresSettle is how long an erasure may take without faults, unless it waits for snapshots to expire.
	erasuresSettle = 30 * time.Minute
)

var erasedShares = [...]string{"shop", "copy", "partner", "chain"}

func (c *erasedCopy) partition(index int32) topic.Partition {
	return topic.Partition{Topic: c.id, Index: index}
}

func (c *erasedCopy) exists(s *state.State) bool {
	_, exists := s.TopicByID(c.id)
	return exists
}

func (c *erasedCopy) follows(s *state.State) bool {
	return c != nil && c.exists(s) && s.MirrorOf(c.id).GetState() == mirrorpb.State_STATE_FOLLOWING
}

// current reports whether a copy gets the topic's new records.
func (c *erasedCopy) current(s *state.State) bool {
	return c.source == nil || (c.follows(s) && c.source.current(s))
}

func (c *erasedCopy) filtered() bool { return c != nil && (c.withholds != 0 || c.source.filtered()) }

func classOf(value string) byte { return value[len(value)-len(`a"}`)] }

// passes reports whether a value passes all filters on its way to a copy.
func (c *erasedCopy) passes(value string) bool {
	return c.source == nil || (value != "" && classOf(value) != c.withholds && c.source.passes(value))
}

func (c *erasedCopy) settings() *mirrorpb.Settings {
	x := &mirrorpb.Settings{Group: mirrorGroup, FreshnessMs: 1000}
	if c.withholds != 0 {
		x.Filter = &mirrorpb.Filter{Format: filter.JSON, Where: []string{fmt.Sprintf("class!=%c", c.withholds)}, Keep: []string{"id", "class", "@key"}}
	}
	return x
}

// runErasures runs this scenario.
func runErasures(seed uint64) Outcome {
	e := newErasures(rand.New(rand.NewPCG(seed, 0xe7a5e)), seed%7 == 5)
	w := e.w
	e.begin()
	defer w.endWorkers()
	w.runUntil(erasuresFaults)

	w.quiet = true
	w.endControlFaults()
	e.settle()
	return Outcome{Seen: w.seen, Violation: w.violation, trace: w.trace, Steps: w.steps, Digest: w.control.digest()}
}

func newErasures(rng *rand.Rand, calm bool) *erasures {
	w := &World{rng: rng, seen: map[string]int{}, closed: true}
	w.bucket = &bucket{w: w, objects: map[string][]byte{}, condition: map[string]bucketCondition{}, late: map[string]bool{}}
	w.garbage = newGarbage(w)
	e := &erasures{
		w: w, root: &erasedCopy{name: "orders", share: erasedShares[0], id: topic.ID{21, 1}},
		bystander: &erasedCopy{name: "prices", share: erasedShares[0], id: topic.ID{21, 2}},
		bucketURL: "gs://lake",
		calm:      calm, compacted: w.chance(0.5), tables: w.chance(0.4), tombstonesStay: w.between(10*time.Second, 40*time.Second),
	}
	e.copies, e.writer, e.checks = []*erasedCopy{e.root}, newErasuresWriter(e), newErasuresChecks(e)
	for _, share := range erasedShares[1:] {
		e.copiers = append(e.copiers, newErasuresCopier(e, share))
	}
	return e
}

// begin starts the processes and the faults.
func (e *erasures) begin() {
	w := e.w
	w.control = e.newControlPlane()
	w.control.start()
	w.startTableWorkers()
	w.jobsAgents[0].older = w.chance(0.3)
	e.writer.run(e.writer.work)
	for _, a := range e.copiers {
		a.run(a.work)
	}
	for range 1 + w.rng.IntN(3) {
		w.after(w.between(0, erasuresFaults/3), "prepare", e.prepare)
	}
	e.repair()
	if !e.calm {
		e.nextFault()
	}
}

func (e *erasures) newControlPlane() *controlPlane {
	w, limits := e.w, base.DefaultLimits()
	limits.Meta = base.Meta{Cluster: clusterName, ClusterID: "sim-cluster", Incarnation: 1}
	limits.DeletionDelay = w.between(65*time.Second, 80*time.Second) // a worker trusts its lease for 30 s, and a request may take as long
	if w.chance(0.3) {                                               // otherwise only erasures cause sweeps
		limits.SweepInterval = w.between(10*time.Second, time.Minute)
	}
	commands := []*controlpb.Command{
		{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Limits: limits.Proto(), Rules: state.Rules}}},
		putBinding("keeper", ""), putBinding(groupName, groupName, controlpb.RoleProduce),
		putBinding(mirrorGroup, mirrorGroup, controlpb.RoleMirror), putBinding(jobsGroup, jobsGroup, controlpb.RoleJobs),
	}
	grant := func(group, share, access string) *controlpb.Command {
		return putGrant(&controlpb.Grant{Name: group + "-" + share + "-" + access, Group: group, Share: share, Access: access})
	}
	for _, share := range erasedShares {
		commands = append(commands,
			&controlpb.Command{Op: &controlpb.Command_CreateShare{CreateShare: &controlpb.CreateShareCommand{Share: &controlpb.Share{Name: share, Bucket: e.bucketURL}}}},
			grant(jobsGroup, share, controlpb.RoleJobs), grant(mirrorGroup, share, controlpb.RoleFetch), grant(mirrorGroup, share, controlpb.RoleProduce))
	}
	commands = append(commands, grant(groupName, e.root.share, controlpb.RoleProduce), createErased(e.root, e.config()), createErased(e.bystander, nil))
	if w.chance(0.3) { // a group's budget of segments is that of its garbage too
		for _, group := range []string{groupName, mirrorGroup, jobsGroup} {
			g := &controlpb.AgentGroup{Name: group, Budgets: &controlpb.Budgets{Segments: new(15 + w.rng.Int64N(20))}}
			commands = append(commands, change(&controlpb.WallChange{Change: &controlpb.WallChange_PutGroup{PutGroup: g}}))
		}
	}
	for _, a := range e.copiers {
		if e.calm || w.chance(0.7) {
			commands = append(commands, e.createMirror(a))
		}
	}
	for _, c := range e.copies {
		if e.tables && w.chance(0.5) {
			commands = append(commands, e.createTable(c))
		}
	}
	p := &controlPlane{w: w, limits: limits, observe: e.checks.applied}
	for _, c := range append(commands, e.more...) {
		if c != nil {
			c.Time = epoch
			p.log = append(p.log, entry{encoded: encode(c)})
		}
	}
	p.nodes = []*node{newNode(w, p, "node-1"), newNode(w, p, "node-2")}
	return p
}

func (e *erasures) config() map[string]string {
	switch {
	case e.compacted:
		return map[string]string{
			"cleanup.policy": "compact", "delete.retention.ms": fmt.Sprint(e.tombstonesStay.Milliseconds()),
			"min.compaction.lag.ms": []string{"0", "3600000"}[e.w.rng.IntN(2)], // without log compaction, superseded records stay
		}
	case e.w.chance(0.3):
		return map[string]string{"retention.ms": "30000"}
	}
	return map[string]string{"retention.ms": "-1"}
}

func createErased(c *erasedCopy, config map[string]string) *controlpb.Command {
	if config == nil {
		config = map[string]string{"retention.ms": "-1"}
	}
	return &controlpb.Command{Op: &controlpb.Command_CreateTopic{CreateTopic: &controlpb.CreateTopicCommand{
		Name: c.name, Id: c.id[:], Partitions: erasedPartitions, Share: c.share, Config: config,
	}}}
}

// paused reports whether a copy or one of its sources is never copied again.
func (e *erasures) paused(c *erasedCopy) bool {
	isPaused := func(a *erasuresCopier) bool { return a.share == c.share && (a.away == never || a.mirror != c) }
	return c != nil && (slices.ContainsFunc(e.copiers, isPaused) || e.paused(c.source))
}

// createMirror returns the command that gives a copier a new mirror, or nil if there is no source.
func (e *erasures) createMirror(a *erasuresCopier) *controlpb.Command {
	number := len(e.copies)
	c := &erasedCopy{name: fmt.Sprint(a.share, number), share: a.share, id: topic.ID{22, byte(number)}, source: e.root}
	switch a {
	case e.copiers[1]:
		c.withholds = 'c'
	case e.copiers[2]:
		c.source, c.withholds = e.copiers[e.w.rng.IntN(2)].mirror, []byte{0, 'b', 'c'}[e.w.rng.IntN(3)]
	}
	if c.source == nil {
		return nil
	}
	e.copies, a.mirror = append(e.copies, c), c
	q := &controlpb.CreateMirror{Topic: c.name, Share: c.share, Source: c.source.name, Settings: c.settings()}
	command := changeMirror(&controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Create{Create: q}})
	command.GetMirrors().NewId = c.id[:]
	return command
}

func (e *erasures) createTable(c *erasedCopy) *controlpb.Command {
	format := []string{table.JSON, table.Raw}[e.w.rng.IntN(2)]
	return e.w.createTable(c.name, &table.Settings{Format: format, Freshness: e.w.between(5*time.Second, 20*time.Second), Retention: table.Forever, Layout: table.Nested})
}

func (e *erasures) nextFault() {
	w := e.w
	w.after(w.between(500*time.Millisecond, 8*time.Second), "fault", func() {
		if w.quiet {
			return
		}
		e.nextFault()
		if n := w.control.reached(nil); n != nil && w.chance(0.4) {
			e.propose(e.operate(n.state))
		}
		switch k := w.jobsAgents[w.rng.IntN(len(w.jobsAgents))]; w.rng.IntN(16) {
		case 0:
			w.control.nodes[w.rng.IntN(len(w.control.nodes))].crash()
		case 1, 2: // the next leader may give the records of a running task to another worker
			w.control.depose()
		case 3:
			k.crash()
		case 4, 5:
			k.stall(w.between(time.Second, []time.Duration{10 * time.Second, 6 * time.Minute}[w.rng.IntN(2)]))
		case 6:
			share, condition := erasedShares[w.rng.IntN(len(erasedShares))], bucketCondition(w.rng.IntN(int(numConditions)))
			w.bucket.condition[share] = condition
			w.logf("fault: bucket condition %d in share %s", condition, share)
		case 7, 8:
			clear(w.bucket.condition)
		case 9, 10:
			if a := e.copiers[w.rng.IntN(len(e.copiers))]; w.chance(0.05) { // as if its mirrors were paused
				a.away = never
			} else {
				a.away = max(a.away, w.now+w.between(time.Second, 2*time.Minute))
			}
		case 11:
			if w.chance(0.2) {
				e.delayTask(k, 3*time.Minute)
			}
		case 12:
			if w.control.nodes[0].up && w.control.nodes[1].up && w.chance(0.15) {
				w.control.restore()
				e.checks.restored()
			}
		}
	})
}

// delayTask lets a worker's next task rest for a while, between two attempts to store its records. Its agent may freeze too, and lose the
// lease. Meanwhile a new leader may give the same records to the other worker.
func (e *erasures) delayTask(k *jobsAgent, longest time.Duration) {
	w, ofTable := e.w, e.tables && e.w.chance(0.5)
	k.failsPut = func(key string) bool {
		if _, err := segment.ParseKey(clusterName, key); w.quiet || (ofTable && !strings.HasSuffix(key, ".parquet")) || (!ofTable && err != nil) {
			return false
		}
		k.failsPut = nil
		d := w.between(longest/3, longest)
		if w.logf("fault: a task of %s rests for %.0f s", k.name, d.Seconds()); w.chance(0.5) {
			k.stall(d)
		}
		w.after(w.between(0, 3*time.Second), "election", func() { w.control.depose() })
		k.scheduler.Wait(k.scheduler.ctx, w.now+d)
		return true
	}
}

func (c *erasedCopy) copyAgain() *controlpb.Command {
	q := &controlpb.AlterMirror{Topic: c.name, Settings: c.settings(), HidesNothing: true, History: true}
	return changeMirror(&controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Alter{Alter: q}})
}

func (c *erasedCopy) delete(purge bool) *controlpb.Command {
	return changeMirror(&controlpb.ChangeMirrorRequest{Change: &controlpb.ChangeMirrorRequest_Delete{Delete: c.name}, Purge: purge})
}

func (e *erasures) deleteTable(c *erasedCopy) *controlpb.Command {
	command := e.createTable(c)
	command.GetTables().GetChange().Change = &controlpb.ChangeTableRequest_Delete{Delete: true}
	return command
}

// propose sends a command once. It may be lost or refused.
func (e *erasures) propose(c *controlpb.Command) {
	if n := e.w.control.reached(nil); n != nil && c != nil {
		n.propose(c, func(state.Result) {})
	}
}

// operate returns a change, or nil. The state refuses some.
func (e *erasures) operate(s *state.State) *controlpb.Command {
	w, a := e.w, e.copiers[e.w.rng.IntN(len(e.copiers))]
	switch n, c := w.rng.IntN(12), a.mirror; {
	case n < 2 && e.tables:
		if c = e.copies[w.rng.IntN(len(e.copies))]; w.chance(0.3) {
			return e.deleteTable(c)
		}
		return e.createTable(c)
	case n == 2 && !e.compacted:
		p := e.root.partition(w.rng.Int32N(erasedPartitions))
		start, end, _ := s.Ends(p)
		return &controlpb.Command{Op: &controlpb.Command_DeleteRecords{DeleteRecords: &controlpb.DeleteRecordsCommand{
			Partition: &controlpb.Partition{TopicId: p.Topic[:], Index: p.Index}, Offset: int64(start) + w.rng.Int64N(int64(end-start)/4+1),
		}}}
	case n < 7:
		return nil
	case c == nil, !c.exists(s) && n < 10:
		return e.createMirror(a)
	case !c.exists(s):
		return &controlpb.Command{Op: &controlpb.Command_RestoreTopic{RestoreTopic: &controlpb.RestoreTopicCommand{Id: c.id[:]}}}
	case n < 8:
		return c.delete(w.chance(0.4))
	case n == 8:
		stop := &mirrorpb.Progress{TopicId: c.id[:], Stop: "its agent has given up"}
		return &controlpb.Command{Op: &controlpb.Command_Mirrors{Mirrors: &controlpb.MirrorsCommand{Session: a.session, Progress: []*mirrorpb.Progress{stop}}}}
	default:
		return c.copyAgain()
	}
}

// settle checks that all erasures end. Then it lets days pass, so that sweeps find what frozen processes have stored.
func (e *erasures) settle() {
	w, k := e.w, e.checks
	unfinished := func() string { return cmp.Or(k.lagging(), k.unfinished(false)) }
	if e.await(10*time.Minute, unfinished) != "" {
		for _, worker := range w.jobsAgents { // a worker may have a lease that it has never heard of, which would last for an hour or a day
			worker.crash()
		}
	}
	if what := e.await(erasuresSettle, unfinished); what != "" {
		w.violated("liveness: %s", what)
	}
	k.checkReaders()
	if e.tables && w.rng.IntN(4) == 0 { // now the erasures wait only for files
		for _, c := range e.copies {
			e.propose(e.deleteTable(c))
		}
		e.await(5*time.Minute, func() string { return k.unfinished(true) })
	}
	leftOver := func() string { return cmp.Or(k.unfinished(true), k.leftOver()) }
	const days = iceberg.History + time.Hour
	for i, skipped := range []time.Duration{0, table.MaxTaskAge + time.Minute, days, days, days} {
		if w.violation == "" && leftOver() != "" {
			w.skipped += skipped
			if w.control.depose(); i == 2 {
				e.holdDeletions()
			}
			e.await(5*time.Minute, leftOver)
		}
	}
	if what := leftOver(); what != "" {
		w.violated("liveness: %s", what)
	}
	if w.violation == "" {
		w.control.end()
	}
}

// holdDeletions lets the workers expire and list the files of tables, and freezes them before they delete any. The state looks at an old
// erasure only every 5 minutes.
func (e *erasures) holdDeletions() {
	const frozen = 6 * time.Minute
	w := e.w
	w.runUntil(w.now + w.control.limits.DeletionDelay/2)
	for _, k := range w.jobsAgents {
		k.stall(frozen)
	}
	w.runUntil(w.now + frozen)
}

// await runs until unfinished has nothing more to report, or else returns its last report.
func (e *erasures) await(limit time.Duration, unfinished func() string) (what string) {
	w := e.w
	for end := w.now + limit; w.violation == "" && w.now < end; {
		w.runUntil(w.now + 5*time.Second)
		if what = "no control node has the whole log"; w.control.current() {
			what = unfinished()
		}
		if what == "" {
			break
		}
	}
	return what
}
