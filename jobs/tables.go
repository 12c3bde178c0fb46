package jobs

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/columns"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// TableSource is a Control that has workers write tables.
type TableSource interface {
	// LeaseTables returns the due tables of one share.
	LeaseTables(ctx context.Context) (table.Task, error)
	// FinishTables ends that task. refused has the numbers of the tables whose results were not applied.
	FinishTables(ctx context.Context, task uint64, results []table.Result) (over bool, refused []uint64, err error)
}

// nextTables runs a task for tables, and reports whether there may be another one. The control plane keeps the faults of tables, and
// decides when each is retried.
func (w *Worker) nextTables(ctx context.Context) bool {
	deadline := w.deps.WallClock().Add(table.MaxTaskAge) // before the call, because the worker may freeze before it reads the answer
	t, err := w.tables.LeaseTables(ctx)
	if err != nil && ctx.Err() == nil {
		w.deps.Log.Warn("cannot lease a task, retrying", "error", err)
	}
	if err != nil || t.Number == 0 {
		return false
	}
	began := w.sched.Now()
	results := w.writeTables(ctx, &t, deadline)
	if ctx.Err() != nil {
		return false // the lease ends with the session, and another worker gets the task
	}
	over, refused, err := w.tables.FinishTables(ctx, t.Number, results)
	w.m.ended(Tables, slices.ContainsFunc(results, func(r table.Result) bool { return r.Fault != "" }), w.sched.Now()-began)
	switch {
	case err != nil:
		w.deps.Log.Warn("cannot report the result of a task; it may run again", "share", t.Share, "task", string(Tables), "error", err)
	case over:
		w.deps.Log.Warn("task took too long and will be retried", "share", t.Share, "task", string(Tables), "took", w.sched.Now()-began)
	case len(refused) > 0:
		w.deps.Log.Info("tables were deleted while they were written", "share", t.Share, "tables", len(refused))
	}
	return err == nil && len(results) > 0
}

// tablePhase is after how long a task appends with few files, and after how long it begins no further rewrite. Limits for each table
// aren't enough: a task that outlasts its lease is repeated without end, and a share may have hundreds of tables.
const tablePhase = 10 * time.Minute

var errOverdue = errors.New("the task is too old to store files: the agent was frozen, or its clock was set forward")

// writeTables does the work for each table. One that fails doesn't affect the others.
//
// Tables wait for the bucket at the same time, but only one at a time converts or rewrites rows, because that takes a core and most of the
// memory.
func (w *Worker) writeTables(ctx context.Context, t *table.Task, deadline time.Time) []table.Result {
	store, noStore := w.deps.Stores(ctx, t.Share)
	task := &tablesTask{
		w: w, in: &reader{w: w, store: store, pace: pace{w: w}}, deleter: w.newDeleter(store), share: t.Share, now: t.Time, turn: sched.Tokens(1),
	}
	files, transfers := retrying{task.in, deadline}, iceberg.NewTransfers(w.sched, w.tableMemory()/2, w.tableMemory())
	jobs := make([]*tableJob, len(t.Tables))
	for i := range jobs {
		j := &tableJob{Work: &t.Tables[i], tablesTask: task, err: noStore}
		j.place, jobs[i] = iceberg.Place{Store: files, Prefix: j.Prefix, URL: j.Location, NewID: j.newID, Transfers: transfers}, j
	}
	w.eachTable(ctx, jobs, committingTables, (*tableJob).begin)
	w.eachTable(ctx, toSweep(jobs), readingTables, (*tableJob).tryToSweep)
	task.phase = w.sched.Now()
	w.eachTable(ctx, jobs, readingTables, (*tableJob).erase)
	task.phase = w.sched.Now()
	w.appendRecords(ctx, task.in, jobs)
	task.phase = w.sched.Now()
	w.eachTable(ctx, jobs, readingTables, (*tableJob).tryToMaintain) // before any promotion, so that no trim waits for one
	w.eachTable(ctx, jobs, 1, (*tableJob).tryToPromote)              // it chooses its files by the time that is left
	results := make([]table.Result, len(jobs))
	for i, j := range jobs {
		if results[i] = j.end(); results[i].Fault != "" && ctx.Err() == nil {
			w.deps.Log.Error("table failed and will be retried", "share", t.Share, "topic", j.Topic, "error", results[i].Fault)
		}
	}
	return results
}

// committingTables is how many tables are opened or committed at a time, and readingTables how many read their files ahead.
const committingTables, readingTables = 64, 16

// eachTable runs a step for several tables at a time, except those that have failed. Clients of the agent don't lower that number,
// because tables must keep their freshness, and most of their requests are small.
func (w *Worker) eachTable(ctx context.Context, jobs []*tableJob, most int, step func(*tableJob, context.Context)) {
	for _, j := range jobs {
		most = min(most, int(max(2*w.tableMemory()/iceberg.CommitMemory(j.Pointer), 1)))
	}
	w.eachWith(most, len(jobs), func(i int) {
		if jobs[i].err == nil {
			step(jobs[i], ctx)
		}
	})
}

// tablesTask is what the tables of a task share.
type tablesTask struct {
	w       *Worker
	in      *reader
	deleter *deleter
	share   string
	now     int64
	phase   time.Duration // when erasing began, then appending, and then rewriting
	turn    chan struct{} // has a token while no table reads the rows of its files
}

// late reports whether the task has spent tablePhase on erasing, on appending, or on rewriting.
func (t *tablesTask) late() bool { return t.w.sched.Now()-t.phase >= tablePhase }

// tableJob does the work for one table.
type tableJob struct {
	*table.Work
	*tablesTask
	place iceberg.Place

	table  *iceberg.Table // after the commits so far
	result table.Result   // of the steps that have succeeded
	err    error          // no further step runs
	faults []error        // that let other steps run

	appender
	eraser
}

// begin deletes garbage, and opens the table.
func (j *tableJob) begin(ctx context.Context) {
	if j.Purge {
		j.err = j.purge(ctx)
		return
	}
	if err := j.deleteGarbage(ctx); err != nil {
		j.faults = append(j.faults, err)
	}
	j.table = iceberg.New(&j.place, j.UUID)
	if j.Pointer != "" {
		if j.table, j.err = iceberg.Open(ctx, &j.place, j.Pointer); errors.Is(j.err, objstore.ErrNotFound) {
			j.err = fmt.Errorf("%w (if the cluster was restored from an old backup, delete the table and create it again)", j.err)
		}
		if j.err != nil {
			return
		}
	}
	j.converter = columns.NewConverter(&j.Settings, j.table.Schema(), j.w.deps.Schemas)
	j.converter.WithoutRegistry = j.WithoutRegistry
	j.converter.Files = sync.OnceValues(func() ([]iceberg.DataFile, error) { return j.table.Files(ctx) })
	if j.w.deps.TopicSchemas != nil {
		j.converter.Topic = j.w.deps.TopicSchemas(j.Topic, j.TopicID)
	}
	j.partitions, j.eraser = slices.Clone(j.Partitions), newEraser(j.Erasures)
}

// inTurn calls f, which reads the rows of some files, while no other table does so. The others needn't wait while these files arrive.
func (j *tableJob) inTurn(ctx context.Context, files []iceberg.DataFile, f func() error) error {
	j.place.Await(files)
	return j.w.withToken(ctx, j.turn, f)
}

// newID returns the unique part of a file's name. Without random bytes, the job fails before it reports any name.
func (j *tableJob) newID() string {
	var id [16]byte
	if err := j.w.deps.Nonce(id[:]); err != nil {
		j.err = fmt.Errorf("name a file: %w", err)
	}
	return hex.EncodeToString(id[:])
}

// commit makes a snapshot, which the result then reports together with the offsets.
func (j *tableJob) commit(ctx context.Context, c iceberg.Change) error {
	c.Time = j.now
	c.Properties = map[string]string{"isthmus.topic": j.Topic, "isthmus.format": j.Settings.Format}
	next, garbage, err := j.table.Commit(ctx, c)
	if err = errors.Join(err, j.err); err != nil {
		return err
	}
	j.countDropped()
	totals := next.Totals()
	j.table, j.result.Garbage = next, append(j.result.Garbage, garbage...)
	j.result.Commit = &table.Commit{Pointer: next.Pointer(), Rows: totals.Rows, Errors: totals.Errors, Files: totals.Files, Bytes: totals.Bytes}
	j.result.Commit.Columns, j.result.Partitions = describeColumns(c.Schema), slices.Clone(j.partitions)
	return nil
}

// describeColumns returns the columns as the control plane shows them. It shortens nested types for which the control plane has no room.
// Engines take the types from the metadata file.
func describeColumns(schema iceberg.Schema) (all []table.Column) {
	const shortened = "struct<too_long_to_show: string>" // longer than any primitive type
	room := table.MaxTypesText - len(schema)*len(shortened)
	for _, column := range schema {
		text := column.TypeText()
		if len(text) > room+len(shortened) {
			text = shortened
		}
		room -= len(text) - len(shortened)
		all = append(all, table.Column{Name: column.Name, Type: text, Source: column.Source})
	}
	return all
}

// tryToMaintain lets the job go on if maintenance fails, because new rows may wait for a promotion that doesn't need the same files.
func (j *tableJob) tryToMaintain(ctx context.Context) {
	if j.Purge {
		return
	}
	before := slices.Clone(j.partitions)
	if err := j.maintain(ctx); err != nil {
		j.faults, j.partitions = append(j.faults, err), before // a later commit must not report rows as erased
		clear(j.dropped)
	}
}

func (j *tableJob) tryToPromote(ctx context.Context) {
	if err := j.promote(ctx); err != nil {
		j.err = fmt.Errorf("new rows wait for a change of type: %w", err)
	}
}

// end returns the result. No file is stored after it.
func (j *tableJob) end() table.Result {
	j.place.Close()
	r := j.result
	r.Number, r.FromPointer, r.Garbage = j.Number, j.Pointer, r.Garbage[:min(len(r.Garbage), table.MaxGarbage)]
	r.Erasures = j.erasuresAfter()
	for _, p := range j.Partitions {
		r.FromNext = append(r.FromNext, p.Next)
	}
	if err := errors.Join(append([]error{j.err}, j.faults...)...); err != nil {
		r.Fault = strings.ToValidUTF8(strings.ReplaceAll(err.Error(), "\n", "; "), "")
	}
	r.Backlog = r.Backlog && j.err == nil
	return r
}

// retrying is the bucket with the worker's timeouts, retries and pace.
type retrying struct {
	*reader
	deadline time.Time
}

func (s retrying) PutNew(ctx context.Context, key string, body [][]byte, crc32c uint32) error {
	return s.w.attemptLong(ctx, objstore.Size(body), func(ctx context.Context) error {
		return s.pace.request(ctx, func() error {
			if s.w.deps.WallClock().After(s.deadline) {
				return errOverdue
			}
			return s.store.PutNew(ctx, key, body, crc32c)
		})
	})
}

func (s retrying) GetRange(ctx context.Context, key string, position, length int64) (b []byte, err error) {
	size := length
	if length < 0 && strings.HasSuffix(key, ".parquet") {
		size = objstore.MaxWhole
	}
	err = s.w.attemptLong(ctx, max(size, 0), func(ctx context.Context) error {
		return s.pace.request(ctx, func() (err error) { b, err = s.store.GetRange(ctx, key, position, length); return err })
	})
	return b, s.deniedOrGone(ctx, key, err)
}
