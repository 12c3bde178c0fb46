package jobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/columns"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// An erasure goes through a table's files from the newest to the oldest. No task writes a named row, so all files that merges and appends
// add meanwhile count as checked, and one position says how far the erasure has come.

// eraser is the part of a tableJob that follows erasures.
type eraser struct {
	erasures []table.Erasure // as the commits so far have left them
	dropped  []int64         // for each erasure: its rows that rewrites have left out since the last commit
}

func newEraser(all []table.Erasure) eraser {
	return eraser{erasures: slices.Clone(all), dropped: make([]int64, len(all))}
}

// namesRow reports whether an erasure names a row that was read with a schema.
func namesRow(e *table.Erasure, schema iceberg.Schema, r *iceberg.Row) bool {
	if e.Values[r.Partition].Has(r.Offset) {
		return !columns.Tombstone(schema, r)
	}
	return e.Named[r.Partition].Has(r.Offset)
}

// drops reports whether an erasure names a row, and counts it for each that does.
func (x *eraser) drops(schema iceberg.Schema, r *iceberg.Row) (named bool) {
	for i := range x.erasures {
		if namesRow(&x.erasures[i], schema, r) {
			x.dropped[i]++
			named = true
		}
	}
	return named
}

// countDropped notes that a commit has removed the rows that rewrites have left out.
func (x *eraser) countDropped() {
	for i, n := range x.dropped {
		x.erasures[i].Rows += n
	}
	clear(x.dropped)
}

// mayHaveNamed reports whether a file must be read to know that no erasure names one of its rows.
func (x *eraser) mayHaveNamed(f *iceberg.DataFile) bool {
	return slices.ContainsFunc(x.erasures, func(e table.Erasure) bool {
		unchecked := e.Checked == "" || f.Position() < e.Checked
		return unchecked && slices.ContainsFunc(f.Offsets, func(o iceberg.Offsets) bool {
			return e.Named[o.Partition].Any(o.First, o.Last+1) || e.Values[o.Partition].Any(o.First, o.Last+1)
		})
	})
}

// erase runs before the appends, so that a table that can't append still loses the rows.
func (j *tableJob) erase(ctx context.Context) {
	if j.Purge {
		return
	}
	if err := j.removeNamed(ctx); err != nil {
		j.faults = append(j.faults, fmt.Errorf("erase rows: %w", err))
	}
	j.partitions = slices.Clone(j.Partitions) // a later commit must not report what a failed one would have removed
	clear(j.dropped)
	if err := j.expireNow(ctx); err != nil {
		j.faults = append(j.faults, fmt.Errorf("expire snapshots: %w", err))
	}
}

// removeNamed rewrites some of the files that have named rows, in one commit. A file that fails doesn't undo those before it.
func (j *tableJob) removeNamed(ctx context.Context) error {
	if !slices.ContainsFunc(j.erasures, func(e table.Erasure) bool { return !e.Removed }) {
		return nil
	}
	files, err := j.table.Files(ctx)
	if err != nil {
		return err
	}
	files = slices.DeleteFunc(files, func(f iceberg.DataFile) bool { return !j.mayHaveNamed(&f) })
	slices.SortFunc(files, func(a, b iceberg.DataFile) int { return cmp.Compare(b.Position(), a.Position()) })
	c := iceberg.Change{Schema: j.table.Schema()}
	checked, fault := j.eraseInAll(ctx, files[:j.rewritable(files)], &c)
	if len(c.Remove) > 0 {
		if err := j.commit(ctx, c); err != nil {
			return errors.Join(fault, err)
		}
		j.Partitions = slices.Clone(j.partitions) // a rewrite also drops rows that have expired
	}
	j.noteChecked(files, checked)
	j.result.Backlog = j.result.Backlog || (checked < len(files) && fault == nil)
	return fault
}

// noteChecked advances the erasures past the first n of the files that they had to read.
func (j *tableJob) noteChecked(files []iceberg.DataFile, n int) {
	for i := range j.erasures {
		switch e := &j.erasures[i]; {
		case e.Removed:
		case n == len(files):
			// Not only this erasure's commits count. Retention or a trim may have removed a named row, or one that no search could see.
			e.ErasureProgress = table.ErasureProgress{Removed: true, KeepFrom: j.table.LastRemoval()}
		case n > 0 && (e.Checked == "" || files[n-1].Position() < e.Checked):
			e.Checked = files[n-1].Position()
		}
	}
}

// erasedAtOnce is after how many files an erasure waits until their replacements are stored. A failed upload undoes only these.
const erasedAtOnce = 256

// eraseInAll adds the replacements of some files to a change, and returns through how many of the files it has got.
func (j *tableJob) eraseInAll(ctx context.Context, files []iceberg.DataFile, c *iceberg.Change) (checked int, fault error) {
	defer j.place.ReadAhead(ctx, files)()
	inTime := func() bool { return checked == 0 || !j.late() }
	for checked < len(files) && fault == nil && inTime() {
		from, before, undo := checked, *c, j.undoRewrites()
		for ; checked < min(len(files), from+erasedAtOnce) && inTime(); checked++ {
			if fault = j.eraseIn(ctx, files[checked], c); fault != nil {
				break
			}
		}
		if err := j.place.Stored(c.Add[len(before.Add):]); err != nil {
			undo()
			checked, *c, fault = from, before, err
		}
	}
	return checked, fault
}

// undoRewrites returns a function that forgets which rows further rewrites have left out.
func (j *tableJob) undoRewrites() func() {
	partitions, dropped := slices.Clone(j.partitions), slices.Clone(j.dropped)
	return func() { j.partitions, j.dropped = partitions, dropped }
}

var errNamedRow = errors.New("an erasure names a row")

// eraseIn adds the replacement of a file to a change, if the file has a named row.
func (j *tableJob) eraseIn(ctx context.Context, f iceberg.DataFile, c *iceberg.Change) error {
	one := []iceberg.DataFile{f}
	err := j.inTurn(ctx, one, func() error {
		return j.place.EachRow(ctx, &f, c.Schema, func(r *iceberg.Row) error {
			if slices.ContainsFunc(j.erasures, func(e table.Erasure) bool { return namesRow(&e, c.Schema, r) }) {
				return errNamedRow
			}
			return nil
		})
	})
	if !errors.Is(err, errNamedRow) {
		return err
	}
	undo := j.undoRewrites()
	added, _, err := j.rewrite(ctx, one, c.Schema, columns.NewPromotion(c.Schema, false))
	if err != nil {
		undo()
		return err
	}
	c.Add, c.Remove = append(c.Add, added...), append(c.Remove, f)
	return nil
}

// expireNow expires the snapshots that an erasure doesn't want to wait for.
func (j *tableJob) expireNow(ctx context.Context) error {
	c := iceberg.Change{Schema: j.table.Schema(), Merged: true}
	for i := range j.erasures {
		if e := &j.erasures[i]; e.Now {
			c.KeepFrom = max(c.KeepFrom, e.KeepFrom)
		}
	}
	if !j.table.HasBefore(c.KeepFrom) {
		return nil
	}
	if err := j.commit(ctx, c); err != nil {
		return err
	}
	j.result.Backlog = j.result.Backlog || j.table.HasBefore(c.KeepFrom) // one commit expires only some snapshots
	return nil
}

// erasuresAfter returns the progress of the erasures after the job's last commit.
func (j *tableJob) erasuresAfter() (all []table.Erasure) {
	for i := range j.erasures {
		e := &j.erasures[i]
		e.Expired = e.Removed && !j.table.HasBefore(e.KeepFrom)
		all = append(all, table.Erasure{Number: e.Number, ErasureProgress: e.ErasureProgress, Rows: e.Rows})
	}
	return all
}
