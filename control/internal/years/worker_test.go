package years

import (
	"maps"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/table"
)

// work carries out all tasks that the control plane has planned.
func (w *world) work() {
	peek := func(f func(*control.State)) { f(w.state) }
	session := w.worker.session
	for w.checkObjects(peek) {
	}
	for {
		name, task, runs := w.planner.Next(peek, control.Worker{Session: session, Memory: 512 << 20, Logs: true, Erases: true}, w.time())
		if name == "" {
			break
		}
		number := w.lease(control.CompactionKind(&task)).Number
		w.planner.Started(number, task)
		w.compact(number, task.Log, runs)
	}
	for due, ok := w.state.NextTask(session, w.time(), nil); ok; due, ok = w.state.NextTask(session, w.time(), nil) {
		task := w.lease(due.Kind)
		for _, o := range task.Objects {
			delete(w.records, o.Object)
		}
		if due.Kind == controlpb.TaskKind_TASK_KIND_SWEEP {
			w.sweep(task.Number)
		}
		w.finish(&controlpb.FinishTaskCommand{Task: task.Number, Claimed: true})
	}
	if w.every(tableStep) && w.state.NextTables(session, w.time(), table.Version) != "" {
		w.writeTable()
	}
}

func (w *world) lease(kind controlpb.TaskKind) control.Task {
	return w.apply(&controlpb.Command{Op: &controlpb.Command_LeaseTask{LeaseTask: &controlpb.LeaseTaskCommand{Session: w.worker.session, Kind: kind, Share: share}}}).Task
}

func (w *world) finish(c *controlpb.FinishTaskCommand) {
	c.Session = w.worker.session
	w.apply(&controlpb.Command{Op: &controlpb.Command_FinishTask{FinishTask: c}})
}

// checkObjects looks for the objects that the control plane names, and reports whether there were any.
func (w *world) checkObjects(peek func(func(*control.State))) bool {
	r := &controlpb.CheckedRequest{Session: w.worker.session, Share: share}
	for _, c := range w.planner.Checks().Next(peek, w.worker.session, nil, w.time()) {
		w.read(c.Object)
		r.Objects = append(r.Objects, &controlpb.CheckedObject{Slot: c.Slot, Nonce: c.Nonce[:]})
	}
	w.planner.Checks().Done(peek, r)
	return len(r.GetObjects()) > 0
}

// read fails if an object that the index refers to was deleted.
func (w *world) read(o segment.Object) {
	if _, stored := w.records[o]; !stored {
		w.t.Fatalf("day %d: %s is missing", w.now/day, segment.Key(cluster, o))
	}
}

// compact makes one extent of each run, and one object of these. A log compaction keeps one batch, which has all keys.
func (w *world) compact(task uint64, log bool, runs []control.CompactionRun) {
	c := &controlpb.FinishTaskCommand{Task: task}
	size := uint32(0)
	for i := range runs {
		x := w.merge(&runs[i])
		if log {
			x.Records, x.Length = min(x.GetRecords(), batchRecords), min(x.GetLength(), batchBytes)
			c.Partitions = append(c.Partitions, &controlpb.CompactedPartition{Partition: x.GetPartition(), End: x.GetBase() + int64(x.GetOffsets())})
		}
		x.Position = size
		size += x.GetLength()
		c.Ranges = append(c.Ranges, x)
	}
	if size > 0 {
		o := w.object(w.worker, task)
		w.records[o], c.Output = size, &controlpb.CompactedObject{Nonce: o.Nonce[:], Size: size, Secret: w.secret(o)}
	}
	w.finish(c)
}

func (w *world) merge(run *control.CompactionRun) *controlpb.CompactedRange {
	x := &controlpb.CompactedRange{Partition: partitionOf(run.Partition), Base: int64(run.Locations[0].Base), Cut: int64(run.Start)}
	var inputs segment.Inputs
	for i := range run.Locations {
		l := &run.Locations[i]
		inputs.Add(l)
		x.Offsets += uint32(l.Offsets())
		x.MaxTimestamp = max(x.GetMaxTimestamp(), l.MaxTimestamp)
		switch {
		case l.Marker.Kind != segment.NoMarker:
			x.Records, x.Length = x.GetRecords()+1, x.GetLength()+uint32(len(l.Batch()))
		case l.Length > 0:
			w.read(l.Object)
			x.Records, x.Length = x.GetRecords()+l.Records, x.GetLength()+l.Length
		}
	}
	x.Inputs = uint64(inputs)
	return x
}

func (w *world) sweep(task uint64) {
	search := control.NewSearch(share, maps.Clone(w.records))
	for !search.Look(w.state) {
	}
	c := &controlpb.QueueOrphansCommand{Session: w.worker.session, Task: task}
	for o, size := range search.Orphans() {
		c.Objects = append(c.Objects, &controlpb.StoredObject{
			Group: o.Group, Incarnation: o.ID.Incarnation, Session: o.ID.Session, Sequence: o.ID.Sequence, Nonce: o.Nonce[:], Size: size,
		})
	}
	slices.SortFunc(c.GetObjects(), func(a, b *controlpb.StoredObject) int { return slices.Compare(a.GetNonce(), b.GetNonce()) })
	w.apply(&controlpb.Command{Op: &controlpb.Command_QueueOrphans{QueueOrphans: c}})
}

// filesPerCommit is how many files each commit of a table makes obsolete sooner or later: a data file, manifests, their list and metadata.
const filesPerCommit = 5

const tableStep = 3 * time.Hour

// freshness is the shortest one at the scale of make years. Coarser runs save time with a longer one.
func freshness() time.Duration {
	return time.Duration(max(*objectScale/12_000, 1)) * table.MinFreshness
}

// writeTable stands for all commits of the table during tableStep. Only their obsolete files exist, and at the full rate, because the queue
// for them has no limit that could be scaled down.
func (w *world) writeTable() {
	task, err := w.state.TablesTask(w.worker.session, w.lease(controlpb.TaskKind_TASK_KIND_TABLES).Number, table.Version)
	w.check(err)
	work := &task.Tables[0]
	r := &controlpb.TableResult{
		Number: work.Number, FromPointer: work.Pointer, Commit: &controlpb.TableCommit{Pointer: w.name("metadata/")},
		Deleted: int32(len(work.Delete)), Maintained: work.Maintain, Swept: work.Sweep,
	}
	deleted := map[string]bool{}
	for _, name := range work.Delete {
		deleted[name] = true
	}
	w.tableFiles = slices.DeleteFunc(w.tableFiles, func(name string) bool { return deleted[name] })
	if work.Sweep {
		for _, i := range w.random.Perm(len(w.tableFiles))[:min(len(w.tableFiles), table.MaxSweptFiles)] {
			r.Garbage = append(r.Garbage, w.tableFiles[i])
		}
	}
	for range filesPerCommit * tableStep / freshness() {
		name := w.name("data/")
		w.tableFiles, r.Garbage = append(w.tableFiles, name), append(r.Garbage, name)
	}
	for i, p := range work.Partitions {
		start, end, _ := w.state.Ends(w.orders[i])
		r.FromNext = append(r.FromNext, int64(p.Next))
		r.Partitions = append(r.Partitions, &controlpb.TablePartition{First: int64(start), Next: int64(end)})
	}
	w.apply(&controlpb.Command{Op: &controlpb.Command_Tables{Tables: &controlpb.TablesCommand{Op: &controlpb.TablesCommand_Finish{
		Finish: &controlpb.FinishTablesRequest{Session: w.worker.session, Task: task.Number, Results: []*controlpb.TableResult{r}},
	}}}})
}
