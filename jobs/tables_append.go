package jobs

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/table/columns"
	"github.com/isthmusdata/isthmus/internal/table/iceberg"
	"github.com/isthmusdata/isthmus/internal/topic"
)

const (
	// The converter gets these many rows or bytes at once. From them it tells new fields from keys that are data.
	convertRows  = 4096
	convertBytes = 8 << 20
	// maxTableBatch is the size of a batch's records above which they get rows without their content.
	maxTableBatch = 128 << 20
	// unreadableBatch begins the kafka_error of such a row.
	unreadableBatch = "its batch can't be read: "
)

// appender is the part of a tableJob that turns new records into rows.
type appender struct {
	partitions []table.Partition // with the rows that the job has made
	stopped    map[int32]bool    // partitions with a location that can't be read
	unread     []input
	converter  *columns.Converter
	writer     *iceberg.Writer // nil until there is a row
	rows       []iceberg.Row   // that wait for the converter
	rowBytes   int
	added      []iceberg.DataFile
	held       *heldRows // nil if no column has a successor
}

// tableMemory is the size of the segments or files that are read at once, and of the files that are being written. Two such parts, those
// files, and half as much on its way to the bucket take less than half of what a compaction may have.
func (w *Worker) tableMemory() int64 { return max(w.cfg.Memory/8, 1<<20) }

// appendRecords turns the new records into files, table by table, and then commits them. Tables whose records fit into memory together
// share the requests for their segments.
func (w *Worker) appendRecords(ctx context.Context, in *reader, jobs []*tableJob) {
	jobs = slices.DeleteFunc(slices.Clone(jobs), func(j *tableJob) bool { return j.Purge })
	w.eachTable(ctx, jobs, committingTables, func(j *tableJob, ctx context.Context) { j.unread = j.inputs(ctx) })
	var all []input
	jobOf := map[topic.ID]*tableJob{}
	for _, j := range jobs {
		jobOf[j.TopicID], all, j.unread = j, append(all, j.unread...), nil
	}
	var current *tableJob
	err := in.each(ctx, parts(all, w.tableMemory()), func(x *input) error {
		if j := jobOf[x.Partition.Topic]; j != current {
			current.endFiles(ctx)
			current = j
		}
		if current.err == nil {
			current.err = current.add(ctx, x)
		}
		x.data = nil
		return nil
	})
	if err != nil {
		for _, j := range jobs {
			j.err = err
		}
	}
	current.endFiles(ctx)
	w.eachTable(ctx, jobs, committingTables, func(j *tableJob, ctx context.Context) {
		if err := j.append(ctx); err != nil {
			j.err = err
		}
	})
}

// inputs returns the locations to read. It moves the table past records that the topic no longer has.
func (j *tableJob) inputs(ctx context.Context) (all []input) {
	j.stopped = map[int32]bool{}
	if columns.NewPromotion(j.converter.Schema(), false) != nil {
		return nil
	}
	for i, plan := range j.Plans {
		p := &j.partitions[i]
		if plan.LogStart > p.Next {
			p.Missed += int64(max(plan.LogStart-max(p.Next, p.Deleted), 0))
			p.First, p.Next = plan.LogStart, plan.LogStart
		}
		for k := range plan.Locations {
			pieces, sound, err := j.in.pieces(ctx, &plan.Locations[k], uint32(j.w.tableMemory()/8))
			if err != nil || !sound {
				j.unreadable(&plan.Locations[k], err)
				break
			}
			for n := range pieces {
				if pieces[n].End() > p.Next {
					all = append(all, input{Location: &pieces[n]})
				}
			}
		}
	}
	return all
}

// unreadable notes that the table can't get past a location. It never leaves out records on its own.
func (j *tableJob) unreadable(l *segment.Location, err error) {
	if err == nil {
		err = fmt.Errorf("object %s is missing or damaged (docs/operate/recovery.md#missing-objects)", segment.Key(j.w.deps.Cluster, l.Object))
	}
	if len(j.faults) < maxLogged {
		j.faults = append(j.faults, fmt.Errorf("partition %d stops at offset %d: %w", l.Partition.Index, l.Base, err))
	}
}

// add makes rows of the committed records of a location.
func (j *tableJob) add(ctx context.Context, in *input) error {
	index := in.Partition.Index
	if j.stopped[index] {
		return nil
	}
	if in.Length > 0 {
		if sound, err := j.in.check(ctx, in, func() error { return segment.VerifyRange(in.data, in.Location) }); !sound {
			j.stopped[index] = true
			j.unreadable(in.Location, err)
			return nil
		}
	}
	p, plan := &j.partitions[index], &j.Plans[index]
	for base, data := in.Base, in.data; len(data) > 0; {
		b, rest, err := record.Split(data)
		if err != nil {
			return err
		}
		if in.Stamped {
			base = topic.Offset(b.BaseOffset())
		}
		end := base + topic.Offset(b.LastOffsetDelta()) + 1
		if max(base, p.Next) < plan.LastStable && end > p.Next && !b.IsControl() && !aborted(b, base, plan.Aborted) {
			if err := j.addBatch(ctx, b, index, base, p.Next); err != nil {
				return err
			}
		}
		base, data = end, rest
	}
	p.Next = max(p.Next, min(in.End(), plan.LastStable))
	return nil
}

func aborted(b record.Batch, base topic.Offset, all []segment.AbortedTransaction) bool {
	return b.IsTransactional() && slices.ContainsFunc(all, func(a segment.AbortedTransaction) bool {
		return a.Producer == b.ProducerID() && a.First <= base && base <= a.Last
	})
}

// addBatch adds the records of a batch from an offset on. If they can't be decoded, each still gets a row.
func (j *tableJob) addBatch(ctx context.Context, b record.Batch, partition int32, base, from topic.Offset) error {
	next, last, left := base, base+topic.Offset(b.LastOffsetDelta()), b.NumRecords()
	var fault error
	for r, err := range record.Records(b, maxTableBatch) {
		offset := base + topic.Offset(r.OffsetDelta)
		if fault = err; err == nil && (offset < next || offset > last) {
			fault = fmt.Errorf("a record has the offset delta %d", r.OffsetDelta)
		}
		if fault != nil {
			break
		}
		if next, left = offset+1, left-1; offset < from {
			continue
		}
		row := iceberg.Row{Partition: partition, Offset: int64(offset), Timestamp: r.Timestamp, Key: r.Key, Value: r.Value}
		for key, value := range r.EachHeader {
			row.Headers = append(row.Headers, iceberg.Header{Key: strings.ToValidUTF8(string(key), "\ufffd"), Value: value})
		}
		if err := j.addRow(ctx, &row, r.Size()); err != nil {
			return err
		}
	}
	for ; fault != nil && left > 0 && next <= last; next, left = next+1, left-1 {
		if next < from {
			continue
		}
		row := iceberg.Row{Partition: partition, Offset: int64(next), Timestamp: b.MaxTimestamp(), Error: unreadableBatch + fault.Error()}
		if err := j.addRow(ctx, &row, 0); err != nil {
			return err
		}
	}
	return nil
}

func (j *tableJob) addRow(ctx context.Context, r *iceberg.Row, size int) error {
	if j.Skip[r.Partition].Has(r.Offset) {
		return nil
	}
	if (r.Value != nil || r.Error != "") && j.SkipValues[r.Partition].Has(r.Offset) {
		return nil
	}
	j.rows, j.rowBytes = append(j.rows, *r), j.rowBytes+size
	if len(j.rows) < convertRows && j.rowBytes < convertBytes {
		return nil
	}
	return j.writeRows(ctx)
}

func (j *tableJob) writeRows(ctx context.Context) error {
	if len(j.rows) == 0 {
		return nil
	}
	hurry := j.late()
	err := j.converter.Convert(ctx, j.rows, func(r *iceberg.Row, grown bool) (err error) {
		switch {
		case j.writer == nil:
			j.writer, err = j.table.NewWriter(j.converter.Schema(), j.w.tableMemory())
		case grown:
			err = j.writer.Evolve(ctx, j.converter.Schema())
		}
		if err != nil {
			return err
		}
		if hurry {
			j.writer.Hurry()
		}
		return j.writer.Write(ctx, r)
	})
	j.w.m.tableBytes.Add(float64(j.rowBytes))
	j.rows, j.rowBytes = j.rows[:0], 0
	return err
}

// endFiles ends the files with the new rows, so that the next table can have the memory. j may be nil.
func (j *tableJob) endFiles(ctx context.Context) {
	if j == nil {
		return
	}
	err := j.err
	if err == nil {
		err = j.writeRows(ctx)
	}
	if err == nil && j.writer != nil {
		j.added, err = j.writer.Flush(ctx)
	}
	j.err, j.writer, j.rows = cmp.Or(err, j.err), nil, nil
}

// append commits the new files, unless they must wait for a promotion.
func (j *tableJob) append(ctx context.Context) error {
	c := iceberg.Change{Schema: j.converter.Schema(), Add: j.added}
	if columns.NewPromotion(c.Schema, false) == nil {
		return j.commitAppended(ctx, c)
	}
	j.held, j.partitions = &heldRows{c, j.partitions}, slices.Clone(j.Partitions)
	return nil
}

// commitAppended commits new rows or columns, if there are any, and reports how far the table has got.
func (j *tableJob) commitAppended(ctx context.Context, c iceberg.Change) error {
	if len(c.Add) > 0 || j.Pointer == "" || !c.Schema.Equal(j.table.Schema()) {
		if err := j.commit(ctx, c); err != nil {
			return err
		}
	}
	if err := j.converter.Unreachable(); err != nil {
		j.faults = append(j.faults, fmt.Errorf("rows get an error in kafka_error: %w", err))
	}
	j.result.Partitions = slices.Clone(j.partitions) // also if there were only markers or aborted records
	for i, p := range j.partitions {
		j.result.Backlog = j.result.Backlog || (p.Next < j.Plans[i].LastStable && p.Next > j.Partitions[i].Next)
	}
	return nil
}
