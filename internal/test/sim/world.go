package sim

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/test/eventqueue"
	"github.com/isthmusdata/isthmus/produce"
)

// epoch is the wall clock time at virtual time 0, in Unix milliseconds.
const epoch int64 = 1_700_000_000_000

// World holds the virtual clock, the source of randomness and all simulated processes of one run.
type World struct {
	rng                *rand.Rand
	now                time.Duration
	queue              eventqueue.Queue
	steps              int
	quiet              bool // the quiet period has started: there are no more faults, and all work must finish
	trace              trace
	violation          string // the first violation
	control            *controlPlane
	bucket             *bucket
	agents             []*agent
	brokerIDs          []int32 // of the agents that Metadata lists; nil unless producers ask for aliases
	clients            []client
	busyClient         int // index in clients; see finished
	readPath           *readPath
	checks             *checks
	garbage            *garbage
	jobsAgents         []*jobsAgent
	compactors         []*compactor
	byzantine          *byzantineAgent
	tenant             *tenant
	closed             bool   // there are bindings
	upgraded           bool   // the cluster started under rulesWithoutEnforcement
	rules              uint32 // the newest that the control nodes know
	groups             *groups
	writer             produce.Config // of producing agents
	fragile            bool           // streams often break between the last answers of a session
	crowded            bool           // offset commits sometimes wait long at the leader
	slowSweeps         bool           // the search for orphans sometimes outlasts the worker's session
	redirecting        bool           // agents move producers to each other
	stamped            bool           // the topic of the second share has the agents' timestamps
	transientProducers int            // number of short-lived producers
	foreignIDs         map[int64]bool // producer ids of other clusters
	foreignIDList      []int64        // the same, in order
	recreated          *recreatedTopic
	compacted          *compactedTopic
	skipped            time.Duration // by all clocks of the day
	faultsEndedAt      time.Duration // when the faults ended
	secrets            secrets
	seen               map[string]int // how often each event of interest occurred
}

// client is a producer of either kind.
type client interface {
	run()
	done() bool
	describe() string
}

// Options configure a run.
type Options struct {
	Nodes      int // of the control plane
	Agents     int
	Partitions int
	Batches    int           // of each producer and partition
	Faults     time.Duration // how long faults are injected
	Settle     time.Duration // how long the work may take to finish afterwards
}

// Defaults is a run of a few virtual minutes.
func Defaults() Options {
	return Options{Nodes: 2, Agents: 2, Partitions: 3, Batches: 100, Faults: 60 * time.Second, Settle: 10 * time.Minute}
}

// Outcome is the result of a run.
type Outcome struct {
	Violation string // empty: none
	trace     trace
	Steps     int
	Placed    int
	Seen      map[string]int
	Digest    string // of the final state; the same seed gives the same digest
}

// Run runs one seed to its end, or to the first violation.
func Run(seed uint64, o Options) Outcome {
	others := []Outcome{runElection(seed), runRestores(seed), runTransactions(seed), runMirrors(seed), runFailover(seed)}
	if seed%lossyEvery == 0 {
		others = append(others, runLosses(seed))
	}
	if seed%tablesEvery == 0 {
		others = append(others, runTables(seed))
	}
	if seed%shareGroupsEvery == 0 {
		others = append(others, runShareGroups(seed))
	}
	if seed%isolationEvery == 0 {
		others = append(others, runIsolation(seed))
	}
	if seed%schemasEvery == 0 {
		others = append(others, runSchemas(seed), runDerivations(seed))
	}
	if seed%trimsEvery == trimsEvery-1 { // not the seeds that have most to run already
		others = append(others, runTrims(seed), runTableTrims(seed))
	}
	if seed%aliasesEvery == aliasesEvery/2-1 {
		others = append(others, runAliases(seed), runAliasesOfOneAgent(seed))
	}
	if seed%lostSessionsEvery == 3 { // not the seeds of the aliases
		others = append(others, runLostSessions(seed))
	}
	if seed%redirectsEvery == 13 { // nor those of the lost sessions
		others = append(others, runRedirects(seed))
	}
	if seed%migrationsEvery == 7 {
		others = append(others, runMigrations(seed))
	}
	if seed%absencesEvery == 17 {
		others = append(others, runAbsences(seed))
	}
	if seed%deploymentsEvery == 0 {
		others = append(others, runDeployments(seed))
	}
	if seed%linksEvery == 1 {
		others = append(others, runLinks(seed))
	}
	if seed%keysEvery == 2 {
		others = append(others, runKeys(seed))
	}
	if seed%backlogEvery == 1 {
		others = append(others, runBacklog(seed))
	}
	if seed%erasuresEvery == 9 {
		others = append(others, runErasures(seed))
	}
	if seed%standbyEvery == 4 {
		others = append(others, runStandby(seed), runStandbyRaces(seed))
	}
	for _, o := range others {
		if o.Violation != "" {
			return o
		}
	}
	w := newWorld(rand.New(rand.NewPCG(seed, 0x15740105)), o)
	w.fragile, w.crowded = seed%4 == 2, seed%13 == 10
	all := w.play(o)
	digest := ""
	for _, o := range others {
		for what, n := range o.Seen {
			all.Seen[what] += n
		}
		all.Steps += o.Steps
		digest += o.Digest + "-"
	}
	all.Digest = digest + all.Digest
	return all
}

// play runs the main scenario.
func (w *World) play(o Options) Outcome {
	defer w.end()
	w.after(0, "begin", w.begin)
	w.runUntil(o.Faults)
	w.quiet, w.faultsEndedAt = true, w.now
	if w.violation == "" {
		w.endFaults()
	}
	for end := w.now + o.Settle; w.violation == "" && w.now < end && !w.finished(); {
		if !w.step() {
			break
		}
	}
	if w.violation == "" && !w.finished() {
		w.violated("liveness: unfinished work: %s", w.unfinished())
	}
	if w.violation == "" {
		w.runUntil(w.now + leftOver)
		w.readPath.settled()
		settled := w.now
		w.runUntil(settled + w.garbage.settling())
		w.garbage.end(settled)
		w.compacted.end()
		w.groups.checks.end()
		w.checks.end()
		for _, a := range w.agents {
			if a.up {
				a.checks.end()
			}
		}
	}
	return Outcome{Seen: w.seen, Violation: w.violation, trace: w.trace, Steps: w.steps, Placed: w.checks.placed, Digest: w.control.digest()}
}

// end stops the goroutines of all agents. Each of them would keep the whole world in memory.
func (w *World) end() {
	w.readPath.end()
	w.endWorkers()
}

func (w *World) endWorkers() {
	for _, k := range w.jobsAgents {
		if k.up {
			k.scheduler.kill()
		}
	}
}

func newWorld(rng *rand.Rand, o Options) *World {
	w := &World{rng: rng, seen: map[string]int{}, foreignIDs: map[int64]bool{}, writer: produce.Default(), stamped: rng.IntN(2) == 0}
	w.upgraded = w.stamped // they are unrelated, so one random value serves both
	if w.rules = state.Rules; rng.IntN(3) == 0 {
		w.rules = rulesWithoutWitness
	}
	w.vary()
	w.checks = newChecks(w)
	w.bucket = &bucket{w: w, objects: map[string][]byte{}, condition: map[string]bucketCondition{}, planted: map[segment.Nonce]bool{}}
	w.garbage = newGarbage(w)
	w.control = newControlPlane(w, o.Nodes, o.Partitions)
	w.readPath = newReadPath(w, o.Partitions)
	w.garbage.limit(&w.control.limits)
	for i := range o.Agents {
		w.agents = append(w.agents, newAgent(w, fmt.Sprintf("agent-%c", 'A'+i)))
	}
	for _, p := range []profile{java, librdkafka, franz} {
		w.clients = append(w.clients, newIdempotent(w, len(w.clients), p, o.Partitions, o.Batches))
	}
	w.clients = append(w.clients, newPlain(w, len(w.clients), o.Partitions, o.Batches))
	w.clients = append(w.clients, newIdempotent(w, len(w.clients), restless, 2, o.Batches/2))
	w.clients = append(w.clients, newIdleProducer(w, len(w.clients), o.Partitions))
	for range w.transientProducers {
		w.clients = append(w.clients, newTransientProducer(w, len(w.clients), o.Partitions))
	}
	w.recreated = newRecreatedTopic(w)
	for range 2 {
		w.clients = append(w.clients, newMigratedProducer(w, len(w.clients), o.Partitions, o.Batches/5))
		w.clients = append(w.clients, newRecreatedProducer(w, len(w.clients), o.Batches/2))
	}
	w.compacted = newCompactedTopic(w)
	w.clients = append(w.clients, w.compacted)
	w.byzantine, w.tenant = newByzantineAgent(w, 99), newTenant(w, 98)
	w.jobsAgents = []*jobsAgent{newJobsAgent(w, "keeper-A"), newJobsAgent(w, "keeper-B")}
	w.compactors = []*compactor{newCompactor(w, "compactor-A", o.Partitions), newCompactor(w, "compactor-B", o.Partitions)}
	for _, g := range w.readPath.tempTopics {
		w.clients = append(w.clients, g)
	}
	w.groups = newGroups(w, o.Partitions)
	w.clients = append(w.clients, w.groups)
	if rng.IntN(3) == 0 {
		w.clients = append(w.clients, &steady{w: w, index: len(w.clients), count: 200})
	} else if rng.IntN(4) > 0 {
		w.clients = append(w.clients, newSteadyProducer(w, len(w.clients)))
	}
	return w
}

// vary randomizes settings that should not matter: the size of segments, how many are in flight, and hedging.
func (w *World) vary() {
	if w.rng.IntN(3) == 0 {
		w.writer.FlushBytes = 200 + w.rng.IntN(800)
	}
	if w.rng.IntN(3) == 0 {
		w.writer.MaxUploads = 1 + w.rng.IntN(4)
		w.writer.MaxSegments = w.writer.MaxUploads + w.rng.IntN(4)
	}
	if w.rng.IntN(4) == 0 {
		w.writer.HedgeBudget = float64(w.rng.IntN(2))
	}
}

// begin starts the processes, the control plane first, and the faults.
func (w *World) begin() {
	w.control.start()
	for _, a := range w.agents {
		a.start()
	}
	for _, c := range w.clients {
		c.run()
	}
	w.recreated.schedule(1)
	for _, k := range w.jobsAgents {
		k.start()
	}
	for _, c := range w.compactors {
		c.run()
	}
	w.byzantine.run()
	w.tenant.run()
	w.readPath.begin()
	w.nextFault()
}

// leftOver is how long background work may remain in flight: uploads, commits and leases.
const leftOver = 90 * time.Second

// runUntil runs events up to a time.
func (w *World) runUntil(until time.Duration) {
	for w.violation == "" && w.now < until && w.step() {
	}
}

// step runs the next event.
func (w *World) step() bool {
	at, do, ok := w.queue.Next()
	if !ok {
		return false
	}
	w.now = at
	w.steps++
	do()
	return true
}

// finished reports whether all work is done. It runs after every step, so it starts with the client that was busy last time.
func (w *World) finished() bool {
	for range w.clients {
		if !w.clients[w.busyClient].done() {
			return false
		}
		w.busyClient = (w.busyClient + 1) % len(w.clients)
	}
	return w.readPath.done()
}

func (w *World) unfinished() string {
	var all []string
	for _, c := range w.clients {
		if !c.done() {
			all = append(all, c.describe())
		}
	}
	if s := w.readPath.unread(); s != "" {
		all = append(all, s)
	}
	return strings.Join(all, "; ")
}

// after schedules an event. Events at the same time run in the order in which they were scheduled. The string only documents the event
// in the code.
func (w *World) after(d time.Duration, _ string, do func()) { w.queue.Add(w.now+max(d, 0), do) }

// saw counts an event of interest.
func (w *World) saw(what string) { w.seen[what]++ }

// logf adds a line to the trace.
func (w *World) logf(format string, args ...any) {
	w.trace.add(w.now, format, args)
}

// violated records the first violation. The run ends after this step.
func (w *World) violated(format string, args ...any) {
	if w.violation == "" {
		w.violation = fmt.Sprintf(format, args...)
		w.logf("VIOLATION %s", w.violation)
	}
}

// unix is the wall clock in milliseconds.
func (w *World) unix() int64 { return epoch + (w.now + w.skipped).Milliseconds() }

// chance returns true with probability p, but never in the quiet period.
func (w *World) chance(p float64) bool { return !w.quiet && w.rng.Float64() < p }

// recovered reports whether the effects of the faults are over, and there is room for every producer.
func (w *World) recovered() bool {
	return w.quiet && w.now > w.faultsEndedAt+leftOver && w.transientProducers == 0
}

// between returns a random duration in a range.
func (w *World) between(low, high time.Duration) time.Duration {
	return low + time.Duration(w.rng.Int64N(int64(high-low)+1))
}
