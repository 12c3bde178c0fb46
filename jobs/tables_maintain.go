package jobs

import (
	"cmp"
	"context"
	"math/bits"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/columns"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
	"github.com/isthmusdata/isthmus/internal/topic"
)

const (
	// mergeAtOnce is how many files of about the same size are merged. So a row is rewritten once for each eightfold growth of its file.
	mergeAtOnce = 8
	// smallestTier is the size below which all files count as the same.
	smallestTier = 256 << 10
	// maxRewritten is how many bytes of files one task rewrites for a table, so that other tables don't wait long.
	maxRewritten = 256 << 20
)

// maintain removes rows that the topic has lost, and merges small files, in one commit.
func (j *tableJob) maintain(ctx context.Context) error {
	erase := slices.ContainsFunc(j.partitions, func(p table.Partition) bool { return p.Deleted > p.Erased })
	if !erase && !j.Maintain {
		return nil
	}
	files, err := j.table.Files(ctx)
	if err != nil {
		return err
	}
	c := iceberg.Change{Schema: j.table.Schema()}
	files = slices.DeleteFunc(files, func(f iceberg.DataFile) bool {
		gone := j.expired(&f)
		if gone {
			c.Remove = append(c.Remove, f)
			for _, o := range f.Offsets {
				j.rowsGone(o.Partition, topic.Offset(o.Last)+1)
			}
		}
		return gone
	})
	c.Merged = len(c.Remove) == 0
	groups, complete := j.toRewrite(files)
	stop := j.place.ReadAhead(ctx, slices.Concat(groups...))
	for _, group := range groups {
		late := j.late()
		if !late {
			err = j.inTurn(ctx, group, func() error {
				if late = j.late(); late { // the tables before it may have taken all the time
					return nil
				}
				added, all, err := j.copyRows(ctx, group, c.Schema, columns.NewPromotion(c.Schema, false))
				c.Add, c.Remove, c.Merged = append(c.Add, added...), append(c.Remove, group...), c.Merged && all
				return err
			})
		}
		if err != nil {
			stop()
			return err
		}
		if late {
			complete = false
			break
		}
	}
	stop()
	for i := range j.partitions {
		if p := &j.partitions[i]; complete {
			p.First, p.Erased = max(p.First, min(p.Deleted, p.Next)), p.Deleted
		}
	}
	if len(c.Remove) > 0 || j.table.Stale(j.now) {
		if err := j.commit(ctx, c); err != nil {
			return err
		}
	}
	complete = complete && !j.table.Stale(j.now) // one commit expires only some snapshots
	j.result.Partitions, j.result.Maintained, j.result.Backlog = slices.Clone(j.partitions), complete, j.result.Backlog || !complete
	return nil
}

// rowsGone notes that the table no longer has all rows of a partition before an offset.
func (j *tableJob) rowsGone(partition int32, before topic.Offset) {
	p := &j.partitions[partition]
	p.First = max(p.First, before)
}

// keptFrom returns the offset before which the table needn't keep a row with a timestamp. dated is false if that is null.
func (j *tableJob) keptFrom(partition int32, timestamp int64, dated bool) topic.Offset {
	if int(partition) >= len(j.partitions) || partition < 0 {
		return 0
	}
	keep := j.Settings.Retention
	if keep == table.Forever || (keep > 0 && dated && timestamp > j.now-keep.Milliseconds()) {
		return j.partitions[partition].Deleted
	}
	return max(j.partitions[partition].Deleted, j.Plans[partition].LogStart)
}

// expired reports whether the table needn't keep any row of a file.
func (j *tableJob) expired(f *iceberg.DataFile) bool {
	newest, dated := f.Newest()
	return !slices.ContainsFunc(f.Offsets, func(o iceberg.Offsets) bool { return topic.Offset(o.Last) >= j.keptFrom(o.Partition, newest, dated) })
}

// hasDeleted reports whether a file has rows that DeleteRecords has removed from the topic.
func (j *tableJob) hasDeleted(f *iceberg.DataFile) bool {
	return slices.ContainsFunc(f.Offsets, func(o iceberg.Offsets) bool {
		return o.Partition >= 0 && int(o.Partition) < len(j.partitions) && topic.Offset(o.First) < j.partitions[o.Partition].Deleted
	})
}

// toRewrite returns groups of files, each of which becomes as few as possible. complete is false if it has left some for the next task.
func (j *tableJob) toRewrite(files []iceberg.DataFile) (groups [][]iceberg.DataFile, complete bool) {
	type class struct{ day, tier int64 }
	const pastDay, toSplit = -1, -2
	today := j.now / (24 * time.Hour).Milliseconds()
	var classes []class
	small := map[class][]iceberg.DataFile{}
	for _, f := range files {
		c := class{int64(f.Day), int64(bits.Len64(uint64(f.Bytes/smallestTier))+2) / 3}
		switch {
		case j.hasDeleted(&f):
			groups = append(groups, []iceberg.DataFile{f})
			continue
		case !j.Maintain:
			continue
		case f.Day == iceberg.AnyDay && !j.table.Crowded(): // some engines refuse a table with such a file
			c.tier = toSplit
		case f.Bytes >= min(j.w.tableMemory(), iceberg.MaxFileBytes)/4:
			continue
		case f.Day > iceberg.AnyDay && c.day < today-1: // few files will follow, so all that it has are merged
			c.tier = pastDay
		}
		if small[c] = append(small[c], f); len(small[c]) == 1 {
			classes = append(classes, c)
		}
	}
	for _, c := range classes {
		if n := len(small[c]); n >= mergeAtOnce || (c.tier == pastDay && n > 1) || c.tier == toSplit {
			slices.SortStableFunc(small[c], func(a, b iceberg.DataFile) int { return cmp.Compare(a.Offsets[0].First, b.Offsets[0].First) })
			groups = append(groups, small[c])
		}
	}
	var bytes int64
	for g, group := range groups {
		for i := range group {
			if bytes += group[i].Bytes; bytes > maxRewritten && (g > 0 || i > 1) {
				return append(groups[:g], group[:i]), false
			}
		}
	}
	return groups, true
}

// rewrite copies the rows that the table keeps to new files, with the values for the successors in the schema. p is nil if there are
// none. all reports that it has left out no row, and given none an error.
func (j *tableJob) rewrite(ctx context.Context, files []iceberg.DataFile, schema iceberg.Schema, p *columns.Promotion) (added []iceberg.DataFile, all bool, err error) {
	err = j.inTurn(ctx, files, func() (err error) { added, all, err = j.copyRows(ctx, files, schema, p); return err })
	return added, all, err
}

func (j *tableJob) copyRows(ctx context.Context, files []iceberg.DataFile, schema iceberg.Schema, p *columns.Promotion) (added []iceberg.DataFile, all bool, err error) {
	w, err := j.table.NewWriter(schema, j.w.tableMemory())
	if err != nil {
		return nil, false, err
	}
	all = true
	for i := range files {
		err := j.place.EachRow(ctx, &files[i], schema, func(r *iceberg.Row) error {
			if j.drops(schema, r) { // it leaves a gap, and the rows before it stay
				all = false
				return nil
			}
			if topic.Offset(r.Offset) >= j.keptFrom(r.Partition, r.Timestamp, r.Timestamp != iceberg.NoTimestamp) {
				if before := r.Error; p != nil {
					p.Apply(r)
					all = all && r.Error == before
				}
				return w.Write(ctx, r)
			}
			j.rowsGone(r.Partition, topic.Offset(r.Offset)+1)
			all = false
			return nil
		})
		if err != nil {
			return nil, false, err
		}
	}
	added, err = w.Flush(ctx)
	return added, all, err
}
