package jobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// compaction writes the records of one task into new segments. It reads in parts that fit into memory, and uploads while it reads.
type compaction struct {
	Compacted
	w        *Worker
	store    Store
	pace     pace
	task     *Task
	object   segment.Object // being written
	out      *segment.Compacted
	open     Range              // of the extent that is being written; without an epoch: none
	upload   objstore.Multipart // nil until the first part is stored
	unstored int64              // bytes since the last part
	missing  []segment.Location // the entries of Damaged whose objects are gone
}

// input is one location, or a piece of a large one, and its bytes.
type input struct {
	*segment.Location
	whole *segment.Location // of a piece, except the last one: nil
	last  bool              // of its extent
	data  []byte
	err   error

	marker record.Batch // instead of bytes in the bucket

	// Log compaction only.
	number int64 // of its first record
	inside bool  // the previous input belongs to the same location
	bad    bool  // damaged, or gone
}

// encodeMarker turns an input that ends a transaction into the control batch that will be stored.
func (in *input) encodeMarker() {
	if in.Marker.Kind == segment.NoMarker {
		return
	}
	in.marker = in.Batch()
	l := *in.Location
	l.Records, l.Empty, l.Length, l.Stamped, l.Marker = 1, 0, uint32(len(in.marker)), true, segment.Marker{}
	in.Location = &l
}

// compact carries out a compaction.
func (w *Worker) compact(ctx context.Context, store Store, t Task) (Compacted, error) {
	c := &compaction{w: w, store: store, pace: pace{w: w}, task: &t}
	err := c.begin()
	if err == nil && t.Kind == LogCompaction {
		err = c.keepLatest(ctx, t.Runs)
	} else if err == nil {
		err = c.merge(ctx, t.Runs)
	}
	if err == nil {
		err = c.finish(ctx)
	}
	w.reportMissing(ctx, t.Share, c.missing)
	if err != nil {
		if c.upload != nil {
			err = errors.Join(err, c.upload.Abort(context.WithoutCancel(ctx)))
		}
		return Compacted{Damaged: c.Damaged}, fmt.Errorf("compact segments of share %s: %w", t.Share, err)
	}
	return c.Compacted, nil
}

// begin starts a new object.
func (c *compaction) begin() error {
	c.object, c.upload, c.unstored = c.task.Output, nil, 0
	if err := c.w.deps.Nonce(c.object.Nonce[:]); err != nil {
		return fmt.Errorf("make a key: %w", err)
	}
	c.out = segment.NewCompacted(c.w.deps.Cluster, c.task.Share, c.object.ID)
	return nil
}

func (c *compaction) key() string { return segment.Key(c.w.deps.Cluster, c.object) }

// merge merges each run into one extent.
func (c *compaction) merge(ctx context.Context, runs []Run) error {
	var all []input
	total := int64(0)
	for _, r := range runs {
		for i := range r.Locations {
			all = append(all, input{Location: &r.Locations[i], whole: &r.Locations[i], last: i == len(r.Locations)-1})
			all[len(all)-1].encodeMarker()
			total += int64(r.Locations[i].Length)
		}
	}
	limit := c.w.cfg.Memory
	if total > limit { // one part is read, one is merged, and the last bytes of the one before may not be stored yet
		limit = max((limit-c.w.cfg.PartBytes)/2, limit/8)
	}
	return c.each(ctx, parts(all, limit), func(in *input) error {
		if c.out.Extents() == segment.MaxExtents { // damage has divided extents: later tasks get the rest
			return nil
		}
		return c.add(ctx, in)
	})
}

// each reads the parts and calls use for each input, in order. While it uses one part, it reads the next one.
func (c *compaction) each(ctx context.Context, parts [][]input, use func(in *input) error) error {
	if len(parts) == 0 {
		return nil
	}
	ready := c.read(ctx, parts[0])
	for i, part := range parts {
		c.w.sched.Wait(context.Background(), sched.Never, ready) // requests end soon after ctx
		if err := ctx.Err(); err != nil {
			return err
		}
		if i+1 < len(parts) {
			ready = c.read(ctx, parts[i+1])
		}
		for k := range part {
			if err := use(&part[k]); err != nil {
				return err
			}
		}
	}
	return nil
}

// parts divides inputs into parts of up to limit bytes.
func parts(all []input, limit int64) (parts [][]input) {
	from, bytes := 0, int64(0)
	for i := range all {
		size := int64(all[i].Length)
		if i > from && bytes+size > limit {
			parts = append(parts, all[from:i])
			from, bytes = i, 0
		}
		bytes += size
	}
	if from < len(all) {
		parts = append(parts, all[from:])
	}
	return parts
}

// joinGap is the largest distance between two inputs that one request reads, and maxJoined the largest size of such a
// request.
const (
	joinGap   = 1 << 20
	maxJoined = 64 << 20
)

// read starts reading the inputs of a part.
func (c *compaction) read(ctx context.Context, part []input) (ready chan struct{}) {
	var all []*input
	for i := range part {
		switch in := &part[i]; {
		case in.marker != nil:
			in.data = in.marker
		case in.Length > 0 && in.data == nil:
			all = append(all, in)
		}
	}
	slices.SortStableFunc(all, func(a, b *input) int {
		return cmp.Or(cmp.Compare(a.Object.ID.Session, b.Object.ID.Session), cmp.Compare(a.Object.ID.Sequence, b.Object.ID.Sequence), cmp.Compare(a.Position, b.Position))
	})
	var requests [][]*input
	for _, in := range all {
		if n := len(requests); n > 0 {
			first, last := requests[n-1][0], requests[n-1][len(requests[n-1])-1]
			end := int64(last.Position) + int64(last.Length)
			if last.Object == in.Object && int64(in.Position) <= end+joinGap && int64(in.Position)+int64(in.Length)-int64(first.Position) <= maxJoined {
				requests[n-1] = append(requests[n-1], in)
				continue
			}
		}
		requests = append(requests, []*input{in})
	}
	ready = make(chan struct{}, 1)
	c.w.sched.Go(func() {
		c.w.each(len(requests), func(i int) { c.get(ctx, requests[i]) })
		ready <- struct{}{}
	})
	return ready
}

// get reads adjacent inputs of an object with one request.
func (c *compaction) get(ctx context.Context, inputs []*input) {
	first, last := inputs[0], inputs[len(inputs)-1]
	from, to := int64(first.Position), int64(last.Position)+int64(last.Length)
	var b []byte
	err := c.w.attemptLong(ctx, to-from, func(ctx context.Context) error {
		return c.pace.request(ctx, func() (err error) {
			b, err = c.store.GetRange(ctx, segment.Key(c.w.deps.Cluster, first.Object), from, to-from)
			return err
		})
	})
	if errors.Is(err, objstore.ErrDenied) { // S3 denies a missing object if the role may list only some prefixes
		if _, gone := c.w.find(ctx, c.store, segment.Key(c.w.deps.Cluster, first.Object)); errors.Is(gone, objstore.ErrNotFound) {
			err = gone
		}
	}
	for _, in := range inputs {
		if in.err = err; err == nil {
			at := int64(in.Position) - from
			in.data = b[at : at+int64(in.Length) : at+int64(in.Length)]
		}
	}
}

// add appends a location to the open extent. It leaves out a damaged one, which ends the extent.
func (c *compaction) add(ctx context.Context, in *input) error {
	sound, err := c.check(ctx, in, func() error { return c.out.Add(in.data, in.Location) })
	in.data = nil // the object has it now
	if err != nil {
		return err
	}
	if !sound {
		c.end()
		return nil
	}
	return c.added(ctx, in, int64(in.Length))
}

// check uses the bytes of an input, which may turn out to be damaged. It then reads them again, because they may have
// been corrupted in transit, or the object may end before a neighbour that was read with them. sound is false if they
// are damaged in the bucket, or gone.
func (c *compaction) check(ctx context.Context, in *input, use func() error) (sound bool, err error) {
	if err = in.err; err == nil {
		err = use()
	}
	if errors.Is(err, segment.ErrFormat) || errors.Is(err, objstore.ErrInvalid) {
		c.get(ctx, []*input{in})
		if err = in.err; err == nil {
			err = use()
		}
	}
	if errors.Is(err, objstore.ErrInvalid) {
		err = c.cutOff(ctx, in, err)
	}
	if errors.Is(err, segment.ErrFormat) || errors.Is(err, objstore.ErrNotFound) {
		c.damaged(in, err)
		return false, nil
	}
	return err == nil, err
}

// cutOff explains why the bytes of an input can't be read: the object may end before them. Stores refuse such a request like any
// other that can't succeed, so the error reveals nothing about the object.
func (c *compaction) cutOff(ctx context.Context, in *input, err error) error {
	object, lost := c.w.find(ctx, c.store, segment.Key(c.w.deps.Cluster, in.Object))
	switch {
	case lost != nil:
		return lost
	case object.Size < int64(in.Position)+int64(in.Length):
		return fmt.Errorf("%w: the object ends after %d bytes", segment.ErrFormat, object.Size)
	}
	return err
}

// added notes that the open extent now holds the records of an input, which take the given bytes.
func (c *compaction) added(ctx context.Context, in *input, bytes int64) error {
	if c.open.Epoch == 0 {
		c.open.Partition, c.open.Base, c.open.Epoch = in.Partition, in.Base, uint32(in.LeaderEpoch())
	}
	if in.whole != nil {
		c.open.Inputs.Add(in.whole)
	}
	c.open.Empty = uint32(in.End() - c.open.Base) // minus the records; see end
	if in.last {
		c.end()
	}
	if c.unstored += bytes; c.unstored >= c.w.cfg.PartBytes {
		return c.storePart(ctx)
	}
	return nil
}

// end closes the open extent.
func (c *compaction) end() {
	if r := c.open; r.Epoch != 0 {
		e := c.out.End()
		r.Position, r.Length, r.Records, r.MaxTimestamp = e.Position, e.Length, uint32(e.Records), e.MaxTimestamp
		r.Empty -= r.Records
		r.Output = len(c.Outputs)
		c.Ranges = append(c.Ranges, r)
	}
	c.open = Range{}
}

// damaged reports a location that can't be read, and that later compactions leave out. If its object was deleted because the records
// have expired meanwhile, the control plane ignores the report.
func (c *compaction) damaged(in *input, err error) {
	c.Damaged = append(c.Damaged, *in.Location)
	c.w.m.damaged.Inc()
	if errors.Is(err, objstore.ErrNotFound) {
		c.missing = append(c.missing, *in.Location)
	}
	if len(c.Damaged) > maxLogged {
		return
	}
	c.w.deps.Log.Error("part of a segment is damaged and will be skipped by compaction", "key", segment.Key(c.w.deps.Cluster, in.Object), "position", in.Position, "length", in.Length,
		"partition", in.Partition.String(), "offset", int64(in.Base), "error", err)
}

// reportMissing tells the control plane which objects a compaction did not find, ahead of the task's result. The
// control plane then has them checked until they reappear. Without the report, it treats them as damaged.
func (w *Worker) reportMissing(ctx context.Context, share string, missing []segment.Location) {
	if w.checker == nil || len(missing) == 0 {
		return
	}
	if err := w.checker.ReportMissing(ctx, share, missing); err != nil && ctx.Err() == nil && !errors.Is(err, errors.ErrUnsupported) {
		w.deps.Log.Warn("cannot report missing objects, so they count as damaged", "share", share, "error", err)
	}
}

// storePart stores everything since the last part.
func (c *compaction) storePart(ctx context.Context) error {
	if c.upload == nil {
		err := c.w.attempt(ctx, func(ctx context.Context) error {
			return c.pace.request(ctx, func() (err error) { c.upload, err = c.store.Multipart(ctx, c.key()); return err })
		})
		if err != nil {
			return err
		}
	}
	body := c.out.Take()
	c.unstored = 0
	return c.w.attemptLong(ctx, objstore.Size(body), func(ctx context.Context) error {
		return c.pace.request(ctx, func() error { return c.upload.Part(ctx, body) })
	})
}

// finish stores the rest of the object, and makes it visible. If it has no records, nothing is stored. Nobody else knows its key,
// so an object that exists is the result of an earlier attempt.
func (c *compaction) finish(ctx context.Context) error {
	if c.out.Extents() == 0 {
		return nil
	}
	c.out.Finish()
	complete := func(ctx context.Context) error { return c.upload.Complete(ctx) }
	size := c.out.Size()
	if c.upload == nil {
		body := c.out.Take()
		sum := objstore.Sum(body)
		complete = func(ctx context.Context) error { return c.store.PutNew(ctx, c.key(), body, sum) }
	} else if err := c.storePart(ctx); err != nil {
		return err
	}
	err := c.w.attemptLong(ctx, size, func(ctx context.Context) error {
		return c.pace.request(ctx, func() error { return complete(ctx) })
	})
	if err != nil && !errors.Is(err, objstore.ErrExists) {
		return err
	}
	c.w.m.compacted.Add(float64(size))
	c.Outputs = append(c.Outputs, Output{c.object, uint32(size)})
	return nil
}
