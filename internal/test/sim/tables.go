package sim

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// tables is the scenario in which real workers write the Iceberg tables of two topics, one of them compacted. It has the control plane,
// the bucket and the workers of the main scenario. An operator deletes records, adds partitions, and deletes and creates a table. Hours
// pass at once, so that retention removes records and snapshots expire.
type tables struct {
	w         *World
	writer    *tablesWriter
	checks    *tablesChecks
	freshness time.Duration
	retention time.Duration // of the tables
	// long lets days pass, so that snapshots expire during the faults. The compacted topic then has no table, because log compaction
	// waits only for a day.
	long bool
}

const (
	// tablesEvery is the interval between seeds that also run this scenario.
	tablesEvery     = 5
	tablesFaults    = 40 * time.Second
	ordersRetention = time.Hour
	// tableWait is how long retention waits for a table.
	tableWait = 24 * time.Hour
	// maxSkipped stays below the day for which log compaction waits for a table.
	maxSkipped = 20 * time.Hour
)

var (
	ordersID   = topic.ID{0xA: 21}
	tableShare = shareTopics[0].share
)

// runTables runs this scenario.
func runTables(seed uint64) Outcome {
	return playTables(&World{rng: rand.New(rand.NewPCG(seed, 0x7ab1e5)), seen: map[string]int{}})
}

func playTables(w *World) Outcome {
	w.bucket = &bucket{w: w, objects: map[string][]byte{}, condition: map[string]bucketCondition{}}
	w.garbage = newGarbage(w)
	t := &tables{w: w, freshness: w.between(time.Second, 4*time.Second), retention: []time.Duration{0, table.Forever}[w.rng.IntN(2)]}
	t.long = w.rng.IntN(3) == 0
	t.writer, t.checks = &tablesWriter{w: w, days: []int{1, 30}[w.rng.IntN(2)]}, newTablesChecks(t)
	w.control = t.newControlPlane()
	w.control.start()
	w.startTableWorkers()
	defer w.endWorkers()
	t.writer.run()
	t.checks.query()
	t.nextFault()
	w.runUntil(tablesFaults)

	w.quiet = true
	w.endControlFaults()
	t.await(t.checks.lacking)
	w.runUntil(w.now + leftOver)
	w.skipped += iceberg.History + time.Hour // for the last deletions
	w.control.depose()
	t.await(func() string { return cmp.Or(t.checks.lacking(), t.checks.leftOver()) })
	if w.violation == "" {
		w.control.end()
	}
	// The names of a table's files contain their checksums.
	files := sha256.Sum256([]byte(strings.Join(slices.Sorted(maps.Keys(w.bucket.objects)), "\n")))
	return Outcome{Seen: w.seen, Violation: w.violation, trace: w.trace, Steps: w.steps, Digest: fmt.Sprintf("%s-%x", w.control.digest(), files[:8])}
}

// startTableWorkers starts two workers that also write tables.
func (w *World) startTableWorkers() {
	for _, name := range []string{"keeper-A", "keeper-B"} {
		k := newJobsAgent(w, name)
		k.source = tablesSource{k}
		k.start()
		w.jobsAgents = append(w.jobsAgents, k)
	}
}

// await runs until unfinished has nothing more to report.
func (t *tables) await(unfinished func() string) {
	w := t.w
	for end := w.now + 10*time.Minute; w.violation == ""; w.runUntil(w.now + 5*time.Second) {
		what := "no control node has the whole log"
		if w.control.current() {
			what = unfinished()
		}
		if what == "" {
			return
		} else if w.now > end {
			w.violated("liveness: %s", what)
		}
	}
}

func (t *tables) newControlPlane() *controlPlane {
	w, limits := t.w, base.DefaultLimits()
	limits.Meta = base.Meta{Cluster: clusterName, ClusterID: "sim-cluster", Incarnation: 1}
	limits.DeletionDelay = []time.Duration{time.Millisecond, 10 * time.Second, 10 * time.Second}[w.rng.IntN(3)]
	limits.SweepInterval = w.between(3*time.Second, 15*time.Second)
	p := &controlPlane{w: w, limits: limits, observe: t.checks.applied}
	first := t.create(compactedName, table.Raw)
	if t.long {
		first = t.create("orders", table.JSON)
	}
	for _, c := range []*controlpb.Command{
		{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Limits: limits.Proto(), Rules: state.Rules}}},
		{Op: &controlpb.Command_CreateShare{CreateShare: &controlpb.CreateShareCommand{Share: &controlpb.Share{Name: tableShare, Bucket: "gs://lake"}}}},
		{Op: &controlpb.Command_CreateTopic{CreateTopic: &controlpb.CreateTopicCommand{
			Name: "orders", Id: ordersID[:], Partitions: 2, Share: tableShare, Config: map[string]string{"retention.ms": fmt.Sprint(ordersRetention.Milliseconds())},
		}}},
		createCompacted(), first,
	} {
		c.Time = epoch
		p.log = append(p.log, entry{encoded: encode(c)})
	}
	p.nodes = []*node{newNode(w, p, "node-1"), newNode(w, p, "node-2")}
	return p
}

// create returns the command that gives a topic a table.
func (t *tables) create(name, format string) *controlpb.Command {
	return t.w.createTable(name, &table.Settings{Format: format, Freshness: t.freshness, Retention: t.retention, Layout: table.Nested})
}

func (w *World) createTable(name string, x *table.Settings) *controlpb.Command {
	uuid := make([]byte, 16)
	for i := range uuid {
		uuid[i] = byte(w.rng.Uint32())
	}
	settings := controlpb.EncodeTableSettings(x)
	return &controlpb.Command{Op: &controlpb.Command_Tables{Tables: &controlpb.TablesCommand{Uuid: uuid, Op: &controlpb.TablesCommand_Change{
		Change: &controlpb.ChangeTableRequest{Topic: name, Change: &controlpb.ChangeTableRequest_Create{Create: settings}},
	}}}}
}

func (t *tables) nextFault() {
	w := t.w
	w.after(w.between(200*time.Millisecond, 3*time.Second), "fault", func() {
		if w.quiet {
			return
		}
		t.nextFault()
		if n := w.control.reached(nil); n != nil && w.chance(0.6) {
			t.operate(n)
		}
		switch k := w.jobsAgents[w.rng.IntN(len(w.jobsAgents))]; w.rng.IntN(14) {
		case 0:
			w.control.nodes[w.rng.IntN(len(w.control.nodes))].crash()
		case 1:
			w.control.depose()
		case 2:
			k.crash()
		case 3:
			k.stall(w.between(time.Second, 40*time.Second))
		case 4:
			w.bucket.condition[tableShare] = bucketCondition(w.rng.IntN(int(numConditions)))
			w.logf("fault: bucket condition %d", w.bucket.condition[tableShare])
		case 5, 6, 7:
			clear(w.bucket.condition)
		case 8:
			t.skipHours()
		case 9:
			t.failUploads(k)
		}
	})
}

// failUploads makes one kind of file fail for a while. The other files of a commit are stored at the same time, and succeed.
func (t *tables) failUploads(k *jobsAgent) {
	w := t.w
	kind, until := []string{"data file", "manifest list", "manifest"}[w.rng.IntN(3)], w.now+w.between(time.Second, 5*time.Second)
	w.logf("fault: %s can't store a %s", k.name, kind)
	k.failsPut = func(key string) bool {
		list := strings.Contains(key, "/snap-")
		is := map[string]bool{"data file": strings.HasSuffix(key, ".parquet"), "manifest list": list, "manifest": strings.HasSuffix(key, ".avro") && !list}
		return is[kind] && w.now < until
	}
}

// skipHours moves all clocks of the day ahead. The next leader takes over that time.
func (t *tables) skipHours() {
	w := t.w
	if t.long {
		w.skipped += w.between(iceberg.History/2, 2*iceberg.History)
	} else if w.skipped += w.between(61*time.Minute, 2*time.Hour); w.skipped > maxSkipped {
		w.skipped = maxSkipped
	}
	w.logf("%.0f minutes have passed in all", w.skipped.Minutes())
	w.control.depose()
}

// operate makes one change.
func (t *tables) operate(n *node) {
	w, c := t.w, t.create("orders", table.JSON) // refused if it exists
	switch w.rng.IntN(12) {
	case 0, 1, 2:
		p := topic.Partition{Topic: ordersID, Index: w.rng.Int32N(2)}
		start, end, _ := n.state.Ends(p)
		c.Op = &controlpb.Command_DeleteRecords{DeleteRecords: &controlpb.DeleteRecordsCommand{
			Partition: &controlpb.Partition{TopicId: p.Topic[:], Index: p.Index}, Offset: int64(start) + w.rng.Int64N(int64(end-start)+1),
		}}
	case 3:
		c.Op = &controlpb.Command_CreatePartitions{CreatePartitions: &controlpb.CreatePartitionsCommand{Id: ordersID[:], Partitions: 3}}
	case 4:
		if w.chance(0.5) {
			c.GetTables().GetChange().Change = &controlpb.ChangeTableRequest_Delete{Delete: true}
		}
	}
	n.propose(c, func(state.Result) {})
}
