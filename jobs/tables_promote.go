package jobs

import (
	"cmp"
	"context"
	"slices"

	"github.com/isthmusdata/isthmus/internal/table/iceberg"
)

// maxPromotedFiles limits the requests of a promotion, as maxRewritten limits its bytes.
const maxPromotedFiles = 2000

// promote rewrites a table in which a field has got a column with a wider type for its numbers, and gives that column the field's name.
// Readers see the new rows and the rewrite at once, because a task changes the pointer once. A larger table keeps both columns.
func (j *tableJob) promote(ctx context.Context) error {
	if (!j.grown && !j.Maintain) || j.late() {
		return nil
	}
	if totals := j.table.Totals(); totals.Bytes > maxRewritten || totals.Files > maxPromotedFiles || j.converter.Promotion(nil) == nil {
		return nil
	}
	files, err := j.table.Files(ctx)
	if err != nil {
		return err
	}
	p := j.converter.Promotion(files)
	if p == nil {
		return nil
	}
	c := iceberg.Change{Schema: p.Schema, Remove: files, Merged: true}
	slices.SortStableFunc(files, func(a, b iceberg.DataFile) int { return cmp.Compare(a.Day, b.Day) })
	for len(files) > 0 {
		n := 1
		for n < len(files) && files[n].Day == files[0].Day {
			n++
		}
		added, all, err := j.rewrite(ctx, files[:n], p.Schema, p.Apply)
		if err != nil {
			return err
		}
		files, c.Add, c.Merged = files[n:], append(c.Add, added...), c.Merged && all
	}
	return j.commit(ctx, c)
}
