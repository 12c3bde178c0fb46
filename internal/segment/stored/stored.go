// Package stored reads a partition's records straight from the bucket. The agents of mirrors need that: with the fetch path, the locations
// would stay in its cache, from which their clients would get records that no grant lets them read.
package stored

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"golang.org/x/sync/errgroup"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

const (
	planBytes  = 4 << 20
	pieceBytes = 1 << 20 // of a large index entry
	// readsAtOnce and planBytes bound the pieces in memory. Entries that no worker has merged yet are small and many.
	readsAtOnce = 16
)

// ErrPlain says that the control plane doesn't name objects that aren't encrypted, because they may have other topics too.
var ErrPlain = errors.New("its objects are not encrypted, and its share has other topics")

// Reader reads partitions.
type Reader struct {
	Plan func(context.Context, segment.PlanQuery) (segment.PartitionPlan, error)
	Get  func(ctx context.Context, o segment.Object, position, length int64) ([]byte, error)
}

// Read shows the batches with the offsets from from until end to each, in order and with their first offsets. They may have further
// records. It fails if the partition loses any of those offsets meanwhile.
func (r Reader) Read(ctx context.Context, p topic.Partition, from, end int64, each func(b record.Batch, base int64) error) error {
	for from < end {
		plan, err := r.Plan(ctx, segment.PlanQuery{Partition: p, Offset: topic.Offset(from), MaxBytes: planBytes})
		switch {
		case err != nil:
			return err
		case plan.Code == kafka.KafkaStorageError && !plan.Uncopied():
			return ErrPlain
		case plan.Code != kafka.None:
			return fmt.Errorf("the control plane answers with %s", kerr.TypedErrorForCode(plan.Code).Message)
		case len(plan.Locations) == 0 || int64(plan.Locations[len(plan.Locations)-1].End()) <= from:
			return fmt.Errorf("offset %d is gone", from)
		}
		pieces, err := r.pieces(ctx, plan.Locations, from, end)
		for err == nil && len(pieces) > 0 {
			pieces, err = r.readSome(ctx, pieces, each)
		}
		if err != nil {
			return err
		}
		from = int64(plan.Locations[len(plan.Locations)-1].End())
	}
	return nil
}

// pieces returns the locations with records between two offsets, of which large ones are divided.
func (r Reader) pieces(ctx context.Context, all []segment.Location, from, end int64) (pieces []segment.Location, _ error) {
	for _, l := range all {
		if l.Length <= pieceBytes || !l.Stamped {
			pieces = append(pieces, l)
			continue
		}
		position, length := segment.MarksAt(&l)
		data, err := r.get(ctx, &l, position, length)
		if err != nil {
			return nil, err
		}
		marks, err := segment.ParseMarks(data, &l)
		if err != nil {
			return nil, err
		}
		pieces = append(pieces, l.Pieces(marks, pieceBytes, max(l.Base, topic.Offset(from)), math.MaxInt64)...)
	}
	return slices.DeleteFunc(pieces, func(l segment.Location) bool { return l.Length == 0 || int64(l.Base) >= end }), nil
}

// readSome reads the first pieces at the same time, and returns the others.
func (r Reader) readSome(ctx context.Context, pieces []segment.Location, each func(record.Batch, int64) error) (rest []segment.Location, _ error) {
	n := 0
	for bytes := int64(0); n < min(len(pieces), readsAtOnce) && bytes < planBytes; n++ {
		bytes += int64(pieces[n].Length)
	}
	data := make([][]byte, n)
	group, ctx := errgroup.WithContext(ctx)
	for i := range n {
		group.Go(func() (err error) {
			l := &pieces[i]
			if data[i], err = r.get(ctx, l, int64(l.Position), int64(l.Length)); err != nil {
				return err
			}
			return segment.VerifyRange(data[i], l)
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	for i := range n {
		for b, base := range pieces[i].Batches(data[i]) {
			if err := each(b, int64(base)); err != nil {
				return nil, err
			}
		}
	}
	return pieces[n:], nil
}

func (r Reader) get(ctx context.Context, l *segment.Location, position, length int64) ([]byte, error) {
	data, err := r.Get(ctx, l.Object, position, length)
	if err != nil {
		return nil, err
	}
	return data, l.Encryption.Apply(data, position)
}
