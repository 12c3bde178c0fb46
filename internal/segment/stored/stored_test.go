package stored

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// merged returns an encrypted object with one large entry, whose batches have ten offsets each.
func merged(t *testing.T, batches int) ([]byte, segment.Location) {
	object := segment.Object{Share: "out", ID: segment.ID{Incarnation: 1, Session: 8, Sequence: 1<<48 + 5}}
	secret, p := segment.Secret{1}, topic.Partition{Topic: topic.ID{1}}
	c := segment.NewCompacted("cluster", object.Share, object.ID, secret)
	for i := range batches {
		b := recordtest.Batch(recordtest.Options{Records: 10, Size: 10 << 10})
		if err := c.Add(b, &segment.Location{Partition: p, Base: topic.Offset(10 * i), Records: 10, Epoch: 1, Length: uint32(len(b))}); err != nil {
			t.Fatal(err)
		}
	}
	e := c.End()
	c.Finish()
	l := segment.Location{
		Partition: p, Object: object, Position: e.Position, Length: e.Length, Records: uint32(e.Records), Stamped: true, Encryption: secret.Encryption(),
	}
	l.Size, l.Encryption = uint32(c.Size()), l.ForReader()
	return bytes.Join(c.Take(), nil), l
}

func TestALargeEntryIsReadInPieces(t *testing.T) {
	data, l := merged(t, 100)
	var code int16
	r := Reader{
		Plan: func(_ context.Context, q segment.PlanQuery) (segment.PartitionPlan, error) {
			if q.Offset >= l.End() {
				return segment.PartitionPlan{}, nil
			}
			return segment.PartitionPlan{Code: code, Locations: []segment.Location{l}}, nil
		},
		Get: func(_ context.Context, _ segment.Object, position, length int64) ([]byte, error) {
			if length > 2*pieceBytes {
				t.Errorf("a read of %d bytes", length)
			}
			return bytes.Clone(data[position : position+length]), nil
		},
	}
	var bases []int64
	read := func(from, end int64) error {
		return r.Read(t.Context(), l.Partition, from, end, func(_ record.Batch, base int64) error { bases = append(bases, base); return nil })
	}
	if err := read(205, 800); err != nil {
		t.Fatal(err)
	}
	first, last := bases[0], bases[len(bases)-1]
	if !slices.IsSorted(bases) || int64(len(bases)) != (last-first)/10+1 || first == 0 || first > 200 || last < 790 || last == 990 {
		t.Errorf("it has read the batches at %v", bases)
	}

	if err := read(990, 1001); err == nil {
		t.Error("it overlooks an offset that is gone")
	}
	data[l.Position+1000] ^= 1
	if err := read(0, 10); !errors.Is(err, segment.ErrFormat) {
		t.Errorf("damage gives %v", err)
	}
	if code = kafka.KafkaStorageError; !errors.Is(read(0, 10), ErrPlain) {
		t.Error("it doesn't say that the objects are plain")
	}
}
