package jobs

import (
	"cmp"
	"context"
	"slices"

	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/columns"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// If a column has a successor, new rows have their values only there, where queries don't look yet. So the table gets no new rows until
// all its files have the successor, and it has the field's name. A large table needs several tasks for that.

// maxPromotedFiles limits the requests of a task's promotion or erasure, as maxRewritten limits its bytes.
const maxPromotedFiles = 2000

// heldRows are new rows that wait for a promotion.
type heldRows struct {
	iceberg.Change
	partitions []table.Partition // with these rows
}

// promote copies the values of older rows to the successors of their columns. If it gets through all files, it commits the new rows too.
// Readers then see both at once, because a task changes the pointer once. Otherwise a later task converts those records again.
func (j *tableJob) promote(ctx context.Context) error {
	if j.held == nil {
		return nil
	}
	files, err := j.table.Files(ctx)
	if err != nil {
		return err
	}
	p := columns.NewPromotion(j.held.Schema, false)
	files = slices.DeleteFunc(files, func(f iceberg.DataFile) bool { return !p.Needs(&f) })
	n := j.rewritable(files)
	last := n == len(files)
	p = columns.NewPromotion(j.held.Schema, last)
	if n > 0 {
		c := iceberg.Change{Schema: p.Schema, Remove: files[:n]}
		if c.Add, c.Merged, err = j.rewriteDays(ctx, files[:n], p); err != nil {
			return err
		}
		if err := j.commit(ctx, c); err != nil {
			return err
		}
	}
	for _, f := range j.held.Add {
		j.result.Garbage = append(j.result.Garbage, f.Name)
	}
	if j.result.Backlog = true; !last { // the next task goes on, or appends what has waited
		return nil
	}
	c := iceberg.Change{Schema: p.Schema}
	if c.Add, _, err = j.rewriteDays(ctx, j.held.Add, p); err != nil {
		return err
	}
	for i, with := range j.held.partitions {
		p := &j.partitions[i]
		p.First, p.Next, p.Missed = max(p.First, with.First), with.Next, with.Missed
	}
	return j.commitAppended(ctx, c)
}

// rewritable returns how many of the files this task rewrites: at least one, so that every task gets further.
func (j *tableJob) rewritable(files []iceberg.DataFile) int {
	var bytes int64
	for n := range files {
		if bytes += files[n].Bytes; n > 0 && (bytes > maxRewritten || n == cmp.Or(j.w.cfg.PromotedFiles, maxPromotedFiles) || j.late()) {
			return n
		}
	}
	return len(files)
}

// rewriteDays rewrites the files of one day after the other, so that the writer has few files open.
func (j *tableJob) rewriteDays(ctx context.Context, files []iceberg.DataFile, p *columns.Promotion) (added []iceberg.DataFile, all bool, err error) {
	files = slices.SortedStableFunc(slices.Values(files), func(a, b iceberg.DataFile) int { return cmp.Compare(a.Day, b.Day) })
	defer j.place.ReadAhead(ctx, files)()
	for all = true; len(files) > 0; {
		n := 1
		for n < len(files) && files[n].Day == files[0].Day {
			n++
		}
		more, whole, err := j.rewrite(ctx, files[:n], p.Schema, p)
		if err != nil {
			return nil, false, err
		}
		files, added, all = files[n:], append(added, more...), all && whole
	}
	return added, all, nil
}
