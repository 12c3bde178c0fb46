package jobs

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sort"

	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

const (
	// maxInflated is the largest batch, decompressed, whose keys are read. A larger one is kept as it is.
	maxInflated = 64 << 20
	// extentBytes is the size of the inputs that become one extent.
	extentBytes = 256 << 20
	// fullSegment is the size at which the next extent goes into a new segment. One more extent always fits.
	fullSegment = 3 << 30
)

// minRecords is how many records a partition may have, however little memory there is.
const minRecords = 4 << 20

var errTooMany = errors.New("too many records")

// keepLatest removes the records of each partition that are superseded by a later one with the same key, and old tombstones.
func (c *compaction) keepLatest(ctx context.Context, runs []Run) error {
	for len(runs) > 0 {
		n := c.readTogether(runs)
		if err := c.keepLatestIn(ctx, runs[:n]); err != nil {
			return err
		}
		runs = runs[n:]
	}
	return nil
}

// readTogether returns how many of the next partitions are read at once, at least one. Small ones mostly are in the same segments.
func (c *compaction) readTogether(runs []Run) int {
	var bytes, records int64
	for n := range runs {
		for i := range runs[n].Locations {
			bytes, records = bytes+int64(runs[n].Locations[i].Length), records+int64(runs[n].Locations[i].Records)
		}
		if bytes > c.w.cfg.Memory/8 || records > minRecords {
			return max(n, 1)
		}
	}
	return len(runs)
}

// keepLatestIn compacts one partition, or several that fit into memory together.
func (c *compaction) keepLatestIn(ctx context.Context, runs []Run) error {
	var all []*keyed
	for i := range runs {
		k, err := c.keys(ctx, &runs[i])
		switch {
		case errors.Is(err, errTooMany): // the others must not wait for it
			c.w.deps.Log.Error("a partition is not compacted: give the agents with the role jobs more --memory", "partition", runs[i].Partition.String(), "error", err)
			c.Partitions = append(c.Partitions, Partition{Partition: runs[i].Partition, TooLarge: true})
		case err != nil:
			return fmt.Errorf("partition %s: %w", runs[i].Partition, err)
		default:
			all = append(all, k)
		}
	}
	if len(all) > 1 {
		var inputs []*input
		for _, k := range all {
			k.shared, inputs = true, append(inputs, toGet(k.inputs)...)
		}
		inputs = slices.DeleteFunc(inputs, func(in *input) bool { return in.bad })
		c.w.sched.Wait(context.Background(), sched.Never, c.getAll(ctx, inputs, nil)) // a partition reads again what has failed
	}
	for _, k := range all {
		if err := k.compact(ctx); err != nil {
			return fmt.Errorf("partition %s: %w", k.run.Partition, err)
		}
	}
	return nil
}

func (k *keyed) compact(ctx context.Context) error {
	if err := k.find(ctx); err != nil {
		return err
	}
	if err := k.write(ctx); err != nil {
		return err
	}
	done := Partition{Partition: k.run.Partition, Unreadable: k.unreadable}
	if !k.missed {
		done.End, done.Removed, done.Tombstones = k.inputs[len(k.inputs)-1].End(), k.run.Tombstones, k.tombstonesLeft()
	}
	k.Partitions = append(k.Partitions, done)
	return nil
}

// keyed is the log compaction of one partition. It first finds all records to remove, in as many passes as its memory needs, and
// then writes the others. Records are numbered in the order of the log.
type keyed struct {
	*compaction
	run    *Run
	inputs []input
	room   int64 // for the bytes of a part
	held   bool  // all inputs fit into memory, and are read once
	shared bool  // their bytes share memory with those of other partitions, which the output must not keep

	records    int64  // in all inputs
	clean      int64  // before this record, no key has two
	gone       bitset // records to remove
	tombstones bitset
	old        int64 // tombstones before this record may be removed
	unread     int64 // but not from here on, where there are records whose keys can't be read
	missed     bool  // an input was damaged or gone, so some of its records may be superseded
	unreadable bool  // the keys of a sound batch can't be read
	aborted    abortedTransactions
}

// abortedTransactions holds a partition's aborted transactions by producer. Those of one producer are in order.
type abortedTransactions map[int64][]segment.AbortedTransaction

// has reports whether an offset belongs to an aborted transaction of a producer, including its marker.
func (t abortedTransactions) has(producer int64, at topic.Offset) bool {
	all := t[producer]
	i := sort.Search(len(all), func(i int) bool { return all[i].Last >= at })
	return i < len(all) && all[i].First <= at
}

// keys prepares the compaction of a partition. A quarter of the memory is for records.
func (c *compaction) keys(ctx context.Context, run *Run) (*keyed, error) {
	k := &keyed{compaction: c, run: run, room: c.w.cfg.Memory / 8, unread: math.MaxInt64, aborted: abortedTransactions{}}
	for _, a := range run.Aborted {
		k.aborted[a.Producer] = append(k.aborted[a.Producer], a)
	}
	records, bytes := int64(0), int64(0)
	for i := range run.Locations {
		whole := &run.Locations[i]
		pieces, sound, err := k.pieces(ctx, whole, uint32(k.w.cfg.PartBytes/16))
		if err != nil {
			return nil, err
		}
		if !sound {
			k.missed, k.unread = true, min(k.unread, records)
		}
		for at := range pieces {
			in := input{Location: &pieces[at], number: records, inside: at > 0, bad: !sound}
			in.encodeMarker()
			k.inputs = append(k.inputs, in)
			if records += int64(in.Records); in.End() <= run.Dirty {
				k.clean = records
			}
		}
		k.inputs[len(k.inputs)-1].whole = whole
		bytes += int64(whole.Length)
	}
	if most := max(c.w.cfg.Memory, minRecords); records > most { // each takes three bits
		return nil, fmt.Errorf("%w: %d, and there is memory for %d", errTooMany, records, most)
	}
	if k.held = bytes <= c.w.cfg.Memory/4; k.held {
		k.room = bytes
	}
	k.records, k.gone, k.tombstones = records, newBitset(records), newBitset(records)
	return k, nil
}

// tombstonesLeft reports whether there are tombstones that a later compaction has to remove.
func (k *keyed) tombstonesLeft() bool {
	for i, some := range k.tombstones {
		if some&^k.gone[i] != 0 {
			return true
		}
	}
	return false
}

// eachBatch calls each for the batches of an input, which are sound, with the offsets of their first records.
func eachBatch(in *input, each func(b record.Batch, base topic.Offset)) {
	for b, base := range in.Batches(in.data) {
		each(b, base)
	}
}

// write writes an extent for each group of neighbours that has records to remove, or new segments. The others stay as they are.
func (k *keyed) write(ctx context.Context) error {
	var changed []input
	for i := 0; i < len(k.inputs); {
		from, bytes, change, bad := i, int64(0), false, false
		for ; i < len(k.inputs) && (i == from || k.inputs[i].inside || (!bad && k.joins(from, i, bytes))); i++ {
			in := &k.inputs[i]
			bytes += int64(in.Length)
			bad = bad || in.bad
			change = change || (!in.Stamped && in.Length > 0) || k.gone.any(in.number, in.number+int64(in.Records))
		}
		if change && !bad {
			k.inputs[i-1].last = true
			changed = append(changed, k.inputs[from:i]...)
		}
	}
	for i := range changed {
		if in := &changed[i]; k.emptied(in) {
			in.data = []byte{} // so it isn't read again
		}
	}
	return k.each(ctx, parts(changed, k.room), func(in *input) error { return k.put(ctx, in) })
}

// emptied reports whether an input loses all its records.
func (k *keyed) emptied(in *input) bool {
	return in.Records > 0 && k.gone.all(in.number, in.number+int64(in.Records))
}

// joins reports whether the location that starts at input i can join the extent that starts at input from and holds the
// given bytes so far. A damaged location can't.
func (k *keyed) joins(from, i int, bytes int64) bool {
	first, in := &k.inputs[from], &k.inputs[i]
	for at := i; at == i || (at < len(k.inputs) && k.inputs[at].inside); at++ {
		if k.inputs[at].bad {
			return false
		}
		bytes += int64(k.inputs[at].Length)
	}
	return in.Base == k.inputs[i-1].End() && in.LeaderEpoch() == first.LeaderEpoch() && bytes <= extentBytes && in.End()-first.Base <= math.MaxInt32
}

// put appends what is left of an input to the open extent.
func (k *keyed) put(ctx context.Context, in *input) error {
	if k.open.Epoch == 0 && (k.out.Size() >= fullSegment || k.out.Extents() == segment.MaxExtents) {
		if err := k.finish(ctx); err != nil {
			return err
		}
		if err := k.begin(); err != nil {
			return err
		}
	}
	left := *in.Location
	if k.emptied(in) {
		left.Length = 0
	} else if in.Length > 0 {
		sound, err := k.check(ctx, in, func() error { return segment.VerifyRange(in.data, in.Location) })
		if !sound {
			in.data, k.missed = nil, true
			k.end() // of a long extent, only a part may be there: then the control plane refuses it
			return err
		}
		data, records := k.retain(in)
		left.Records, left.Empty, left.Length = records, left.Records+left.Empty-records, uint32(len(data))
		left.Stamped, left.Summed = true, false
		if err := k.out.Add(data, &left); err != nil {
			return err
		}
		in.data = nil // the object has it now
	}
	return k.added(ctx, in, int64(left.Length))
}

// retain returns the batches of an input without the records to remove, and how many are left. It writes offsets and leader epochs
// into the batches, because they no longer follow from the location.
func (k *keyed) retain(in *input) (data []byte, records uint32) {
	n := in.number
	whole := !k.gone.any(n, n+int64(in.Records))
	eachBatch(in, func(b record.Batch, base topic.Offset) {
		record.Stamp((*[record.HeaderSize]byte)(b), b, base, in.LeaderEpoch())
		count := int64(b.NumRecords())
		if first := n; !whole && k.gone.all(n, n+count) {
			b = nil
		} else if !whole && k.gone.any(n, n+count) {
			left, err := record.Retain(b, maxInflated, func(i int, _ record.Record) bool { return !k.gone.has(first + int64(i)) })
			if err == nil { // otherwise find could not read all keys either, and the batch stays as it is
				b = left
			}
		}
		n += count
		if len(b) > 0 {
			records += uint32(b.NumRecords())
		}
		if !whole {
			data = append(data, b...)
		}
	})
	if whole {
		data = in.data
	}
	if whole && k.shared {
		data = slices.Clone(data)
	}
	return data, records
}
