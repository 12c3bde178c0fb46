package jobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/offsets"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// reader reads locations for one task.
type reader struct {
	w       *Worker
	store   Store
	pace    pace
	damaged func(in *input, err error) // is told of inputs that are damaged or gone; may be nil
	// buffers take turns for the parts of each, if nobody keeps the bytes of an input. New memory costs as much as a read.
	buffers [2][]byte
	joined  int64 // replaces maxJoinedBytes, unless it is 0
}

// input is one location, or a piece of a large one, and its bytes.
type input struct {
	*segment.Location
	whole *segment.Location // of a piece, except the last one: nil
	last  bool              // of its extent
	start topic.Offset      // see Run.Start
	erase []offsets.Named   // see Run.Erase
	data  []byte
	err   error

	marker record.Batch // instead of bytes in the bucket

	// Log compaction only.
	number int64 // of its first record
	inside bool  // the previous input belongs to the same location
	bad    bool  // damaged, or gone
}

// each reads the parts and calls use for each input, in order. While it uses one part, it reads the next one.
func (r *reader) each(ctx context.Context, parts [][]input, use func(in *input) error) error {
	if len(parts) == 0 {
		return nil
	}
	ready := r.read(ctx, parts[0], r.buffers[0])
	for i, part := range parts {
		r.w.sched.Wait(context.Background(), sched.Never, ready) // requests end soon after ctx
		if err := ctx.Err(); err != nil {
			return err
		}
		if i+1 < len(parts) {
			ready = r.read(ctx, parts[i+1], r.buffers[(i+1)%2])
		}
		for k := range part {
			if err := use(&part[k]); err != nil {
				if i+1 < len(parts) { // the caller may use the inputs and the buffers again
					r.w.sched.Wait(context.Background(), sched.Never, ready)
				}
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

// joinGap is the largest distance between two inputs that one request reads, and maxJoinedBytes the largest size of such a
// request.
const (
	joinGap        = 1 << 20
	maxJoinedBytes = 64 << 20
)

// read starts reading the inputs of a part, into buffer as far as they fit.
func (r *reader) read(ctx context.Context, part []input, buffer []byte) (ready chan struct{}) {
	return r.getAll(ctx, toGet(part), buffer)
}

// toGet returns the inputs whose bytes must come from the bucket, and gives markers theirs.
func toGet(part []input) (all []*input) {
	for i := range part {
		switch in := &part[i]; {
		case in.marker != nil:
			in.data = in.marker
		case in.Length > 0 && in.data == nil:
			all = append(all, in)
		}
	}
	return all
}

// getAll starts the requests for some inputs.
func (r *reader) getAll(ctx context.Context, all []*input, buffer []byte) (ready chan struct{}) {
	slices.SortStableFunc(all, func(a, b *input) int {
		return cmp.Or(cmp.Compare(a.Object.ID.Session, b.Object.ID.Session), cmp.Compare(a.Object.ID.Sequence, b.Object.ID.Sequence), cmp.Compare(a.Position, b.Position))
	})
	var requests [][]*input
	for _, in := range all {
		if n := len(requests); n > 0 {
			first, last := requests[n-1][0], requests[n-1][len(requests[n-1])-1]
			end := int64(last.Position) + int64(last.Length)
			follows := last.Object == in.Object && int64(in.Position) >= end // shared bytes would be decrypted twice
			if follows && int64(in.Position) <= end+joinGap && int64(in.Position)+int64(in.Length)-int64(first.Position) <= cmp.Or(r.joined, maxJoinedBytes) {
				requests[n-1] = append(requests[n-1], in)
				continue
			}
		}
		requests = append(requests, []*input{in})
	}
	lent := make([][]byte, len(requests))
	for i, inputs := range requests {
		if from, to := span(inputs); to-from <= int64(len(buffer)) {
			lent[i], buffer = buffer[:to-from], buffer[to-from:]
		}
	}
	ready = make(chan struct{}, 1)
	r.w.sched.Go(func() {
		r.w.each(len(requests), func(i int) { r.get(objstore.Lend(ctx, lent[i]), requests[i]) })
		ready <- struct{}{}
	})
	return ready
}

// span returns the range of an object that has some adjacent inputs.
func span(inputs []*input) (from, to int64) {
	last := inputs[len(inputs)-1]
	return int64(inputs[0].Position), int64(last.Position) + int64(last.Length)
}

// get reads adjacent inputs of an object with one request, and decrypts them.
func (r *reader) get(ctx context.Context, inputs []*input) {
	first := inputs[0]
	from, to := span(inputs)
	b, err := r.getRange(ctx, first.Object, from, to-from)
	err = r.deniedOrGone(ctx, segment.Key(r.w.deps.Cluster, first.Object), err)
	wanted := int64(0)
	for _, in := range inputs {
		wanted += int64(in.Length)
	}
	for _, in := range inputs {
		if in.err = err; err == nil {
			at := int64(in.Position) - from
			if in.data = b[at : at+int64(in.Length) : at+int64(in.Length)]; 2*wanted < to-from { // no budget counts the gaps
				in.data = slices.Clip(slices.Clone(in.data))
			}
			in.err = in.Encryption.Apply(in.data, int64(in.Position))
		}
	}
}

func (r *reader) getRange(ctx context.Context, o segment.Object, from, length int64) (b []byte, err error) {
	err = r.w.attemptLong(ctx, length, func(ctx context.Context) error {
		return r.pace.request(ctx, func() (err error) {
			b, err = r.store.GetRange(ctx, segment.Key(r.w.deps.Cluster, o), from, length)
			return err
		})
	})
	return b, err
}

// deniedOrGone explains the error of a read. S3 denies a missing object if the role may list only some prefixes.
func (r *reader) deniedOrGone(ctx context.Context, key string, err error) error {
	if errors.Is(err, objstore.ErrDenied) {
		if _, gone := r.w.find(ctx, r.store, key); errors.Is(gone, objstore.ErrNotFound) {
			return gone
		}
	}
	return err
}

// check uses the bytes of an input, which may turn out to be damaged. It then reads them again, because they may have
// been corrupted in transit, or the object may end before a neighbour that was read with them. sound is false if they
// are damaged in the bucket, or gone.
func (r *reader) check(ctx context.Context, in *input, use func() error) (sound bool, err error) {
	if err = in.err; err == nil {
		err = use()
	}
	if errors.Is(err, segment.ErrFormat) || errors.Is(err, objstore.ErrInvalid) {
		r.get(ctx, []*input{in})
		if err = in.err; err == nil {
			err = use()
		}
	}
	if errors.Is(err, objstore.ErrInvalid) {
		err = r.cutOff(ctx, in, err)
	}
	if errors.Is(err, segment.ErrFormat) || errors.Is(err, objstore.ErrNotFound) {
		if r.damaged != nil {
			r.damaged(in, err)
		}
		return false, nil
	}
	return err == nil, err
}

// cutOff explains why the bytes of an input can't be read: the object may end before them. Stores refuse such a request like any
// other that can't succeed, so the error reveals nothing about the object.
func (r *reader) cutOff(ctx context.Context, in *input, err error) error {
	object, lost := r.w.find(ctx, r.store, segment.Key(r.w.deps.Cluster, in.Object))
	switch {
	case lost != nil:
		return lost
	case object.Size < int64(in.Position)+int64(in.Length):
		return fmt.Errorf("%w: the object ends after %d bytes", segment.ErrFormat, object.Size)
	}
	return err
}

// pieces divides an extent of more than size bytes, whose marks show where its batches are. sound is false if they are damaged, or gone.
func (r *reader) pieces(ctx context.Context, l *segment.Location, size uint32) (pieces []segment.Location, sound bool, err error) {
	if l.Length <= size || !l.Stamped {
		return []segment.Location{*l}, true, nil
	}
	var marks []segment.Mark
	position, length := segment.MarksAt(l)
	in := input{Location: &segment.Location{
		Partition: l.Partition, Base: l.Base, Object: l.Object, Position: uint32(position), Length: uint32(length), Encryption: l.Encryption,
	}}
	r.get(ctx, []*input{&in})
	sound, err = r.check(ctx, &in, func() (err error) { marks, err = segment.ParseMarks(in.data, l); return err })
	if !sound {
		return []segment.Location{*l}, false, err
	}
	return l.Pieces(marks, size, l.Base, math.MaxInt64), true, nil
}
