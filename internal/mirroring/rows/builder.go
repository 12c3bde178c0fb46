// Package rows turns what a mirror fetches from its source into rows for the produce path. It has no clock and does no I/O, so the role
// and the simulation run the same code.
package rows

import (
	"errors"
	"fmt"
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/filter"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/schema/tagset"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

const (
	// MaxBatch is the size of the largest batch that a mirror copies. No client can produce a larger one by default.
	MaxBatch = 100 << 20
	// maxInflated bounds the decompressed bytes of a batch that must be written anew.
	maxInflated = 256 << 20
)

// Row is consecutive batches of a partition, which the control plane places or refuses as a whole.
type Row struct {
	Partition topic.Partition
	// Batches have records and no producer id. By their last offset deltas, they cover Span.Offsets offsets from Span.Base on.
	Batches []record.Batch
	Span    *mirrorpb.Span // without the number of the row
	Tags    tagset.Tags
}

// Config says where a Builder begins, and what it checks.
type Config struct {
	Partition topic.Partition // of the mirror
	// From, Epoch and Checksum are the partition's position. Version and Incarnation came with it.
	From                 int64
	Epoch                int32
	Checksum             uint32
	Version, Incarnation uint32
	// Kafka means that the source is outside, so spans have its leader epochs.
	Kafka bool
	// Checker checks every record, and notes the tags of schemas. nil: only headers and checksums are checked. A Sieve always does both.
	Checker *record.Checker
	// Registry is the mirror's outside registry.
	Registry string
	// Filter is nil if everything passes. With one, the Builder takes only what Sift has examined.
	Filter *filter.Filter
	// Keys have had a Replay up to From. They are nil until a Builder has failed with ErrNeedsKeys.
	Keys *Keys
}

// Builder collects the rows of one partition of one mirror, over any number of fetches. Each span continues the one before. After a
// refusal, the caller makes a new Builder. It is not safe for concurrent use.
type Builder struct {
	cfg       Config
	taken, at position // the end of the last span that was handed out, and of what was examined
	rows      []Row
	bytes     int               // of all rows
	lastBytes int               // of the last row
	misfits   *mirrorpb.Misfits // that are in no row's span yet
	counts    *mirrorpb.Counts  // likewise
	compacted bool              // offsets that are in no row's span yet lack records
	collector tagset.Collector
}

type position struct {
	next     int64
	epoch    int32
	checksum uint32
}

// positionIn returns the position at an offset in or right after a batch.
func positionIn(b record.Batch, next int64, kafka bool) position {
	if !kafka {
		return position{next: next, epoch: mirroring.NoEpoch}
	}
	return position{next, max(b.Epoch(), mirroring.NoEpoch), checksumOf(b)}
}

// NewBuilder returns a Builder without rows.
func NewBuilder(cfg Config) *Builder {
	at := position{next: cfg.From, epoch: mirroring.NoEpoch}
	if cfg.Kafka {
		at.epoch, at.checksum = cfg.Epoch, cfg.Checksum
	}
	return &Builder{cfg: cfg, taken: at, at: at}
}

// Next returns the first offset that has not been examined.
func (b *Builder) Next() int64 { return b.at.next }

// Epoch returns Kafka's leader epoch of the last batch before Next.
func (b *Builder) Epoch() int32 { return b.at.epoch }

// Bytes returns the size of the batches that Take would return.
func (b *Builder) Bytes() int { return b.bytes }

// HasUnreadable reports whether TakeGap would tell of unreadable records.
func (b *Builder) HasUnreadable() bool { return b.misfits != nil }

// Add examines the answer to a fetch with read_committed, which began at Next or before. It neither changes nor keeps p, so several
// mirrors can share it. compacted reports that it met offsets whose records the source has removed.
//
// After an error, the rows before the faulty batch can still be taken, and Next stays before it.
func (b *Builder) Add(p *kmsg.FetchResponseTopicPartition) (compacted bool, err error) {
	if b.cfg.Filter != nil {
		return false, errors.New("the mirror has a filter, and takes no whole batches")
	}
	aborted := newAborts(p.AbortedTransactions)
	for data := p.RecordBatches; len(data) > 0; {
		batch, rest, err := split(data)
		if errors.Is(err, record.ErrTruncated) {
			break // Kafka cuts an answer at its limit, and the next fetch begins with this batch
		}
		if err != nil {
			return compacted, fmt.Errorf("partition %d, offset %d: %w", b.cfg.Partition.Index, b.at.next, err)
		}
		removed, err := b.examine(batch, &aborted)
		if err != nil {
			return compacted, fmt.Errorf("partition %d, offset %d: %w", b.cfg.Partition.Index, batch.BaseOffset(), err)
		}
		data, compacted = rest, compacted || removed
	}
	return compacted, nil
}

// examine moves past a batch, and keeps what consumers see of it.
func (b *Builder) examine(batch record.Batch, aborted *aborts) (compacted bool, err error) {
	hidden, err := aborted.hides(batch)
	base, end := batch.BaseOffset(), positionIn(batch, batch.BaseOffset()+offsets(batch), b.cfg.Kafka)
	if err != nil || end.next <= b.at.next {
		return false, err
	}
	if !hidden && base < b.at.next {
		if batch, err = record.Skip(batch, int32(b.at.next-base), maxInflated); err != nil {
			return false, err
		}
	}
	compacted = batch == nil || base > b.at.next || int64(batch.NumRecords()) < offsets(batch)
	x := step{end: end, compacted: compacted}
	if !hidden && batch != nil {
		x.batch, x.base = record.Detach(batch), batch.BaseOffset()
		if x.tags, err = b.check(x.batch); err != nil {
			return false, err
		}
	}
	if err := b.advance(x); err != nil {
		return false, err
	}
	return compacted, nil
}

// step is what a mirror gets for some offsets of its source.
type step struct {
	batch     record.Batch // detached, or nil
	base      int64
	tags      tagset.Tags // of the batch
	end       position
	misfits   *mirrorpb.Misfits
	counts    *mirrorpb.Counts
	compacted bool
}

func (b *Builder) advance(x step) error {
	if x.end.next-b.taken.next > mirroring.MaxGap {
		return fmt.Errorf("the source jumps here from offset %d, and a mirror can skip at most %d offsets", b.taken.next, int64(mirroring.MaxGap))
	}
	if x.batch != nil {
		b.keep(x.batch, x.base, x.tags)
	}
	b.at, b.misfits, b.compacted = x.end, sum(b.misfits, x.misfits), b.compacted || x.compacted
	b.counts = mirroring.AddCounts(b.counts, x.counts)
	if len(b.rows) > 0 {
		b.extend(b.rows[len(b.rows)-1].Span)
	}
	return nil
}

// extend lets a span stand for all that has been examined.
func (b *Builder) extend(span *mirrorpb.Span) {
	span.Next, span.Epoch, span.Checksum = b.at.next, b.at.epoch, b.at.checksum
	span.Misfits, span.Compacted = sum(span.GetMisfits(), b.misfits), span.GetCompacted() || b.compacted
	span.Counts = mirroring.AddCounts(span.GetCounts(), b.counts)
	b.misfits, b.counts, b.compacted = nil, nil, false
}

func sum(earlier, later *mirrorpb.Misfits) *mirrorpb.Misfits {
	if later == nil {
		return earlier
	}
	later.Count += earlier.GetCount()
	return later
}

// check checks the records of a copied batch, if that is asked for. It corrects the maximum timestamp, which searches by time use.
func (b *Builder) check(batch record.Batch) (tagset.Tags, error) {
	if b.cfg.Checker == nil {
		return tagset.Tags{}, nil
	}
	times, err := b.cfg.Checker.VisitSparse(batch, b.collector.Begin(&topic.Topic{Registry: b.cfg.Registry, Mirror: b.cfg.Kafka}))
	if err != nil {
		return tagset.Tags{}, err
	}
	if !batch.LogAppendTime() {
		record.SetMaxTimestamp(batch, max(times.Last, -1))
	}
	tags, _ := b.collector.End()
	return tags, nil
}

// keep adds a batch to the last row, or begins one. A gap inside a row is covered by the batch before it. One at the end isn't:
// consumers get a marker for it, as they did at the source.
func (b *Builder) keep(batch record.Batch, base int64, tags tagset.Tags) {
	b.bytes += len(batch)
	from := b.taken
	if len(b.rows) > 0 {
		r := &b.rows[len(b.rows)-1]
		covered := base + offsets(batch) - r.Span.Base
		if all, fits := r.Tags.Union(tags); fits && covered <= math.MaxInt32 && b.lastBytes+len(batch) <= segment.MaxExtent {
			before := r.Batches[len(r.Batches)-1]
			gap := base - r.Span.Base - int64(r.Span.Offsets)
			record.SetLastOffsetDelta(before, before.LastOffsetDelta()+int32(gap))
			r.Batches, r.Tags, r.Span.Offsets = append(r.Batches, batch), all, uint32(covered)
			b.lastBytes += len(batch)
			return
		}
		from = b.at
	}
	span := b.span(from)
	span.Base, span.Offsets = base, uint32(offsets(batch))
	b.rows, b.lastBytes = append(b.rows, Row{Partition: b.cfg.Partition, Batches: []record.Batch{batch}, Span: span, Tags: tags}), len(batch)
}

func (b *Builder) span(from position) *mirrorpb.Span {
	return &mirrorpb.Span{
		From: from.next, FromEpoch: from.epoch, FromChecksum: from.checksum, Version: b.cfg.Version, Incarnation: b.cfg.Incarnation,
	}
}

// Take returns the rows since the last call. The last one reaches Next.
func (b *Builder) Take() []Row {
	rows := b.rows
	if len(rows) > 0 {
		b.rows, b.bytes, b.taken = nil, 0, b.at
	}
	return rows
}

// TakeGap returns the span up to Next if it has offsets but no record, and otherwise nil. A gap that isn't taken goes with the next row.
func (b *Builder) TakeGap() *mirrorpb.Span {
	if len(b.rows) > 0 || b.taken == b.at {
		return nil
	}
	span := b.span(b.taken)
	b.extend(span)
	b.taken = b.at
	return span
}
