package recovery

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func show(t *testing.T, b record.Batch) (all []string) {
	t.Helper()
	if err := record.CheckCRC(b); err != nil {
		t.Fatal(err)
	}
	for r, err := range record.Records(b, maxInflated) {
		if err != nil {
			t.Fatal(err)
		}
		text := fmt.Sprintf("%d %#v %#v", r.Timestamp, r.Key, r.Value)
		for key, value := range r.EachHeader {
			text += fmt.Sprintf(" %s=%#v", key, value)
		}
		all = append(all, text)
	}
	return all
}

func TestLateRecordsArePackedUnchanged(t *testing.T) {
	var old record.Writer
	plain := record.Batch(make([]byte, record.HeaderSize))
	for i, c := range []record.Content{
		{Value: []byte("recovered earlier")},
		{Key: []byte("deleted")},
		{Key: []byte{}, Value: []byte{}, Headers: []record.Header{{Key: []byte("null")}, {Key: []byte("empty"), Value: []byte{}}}},
		{Value: []byte("erased")},
		{Value: bytes.Repeat([]byte("large"), 200)},
		{Value: []byte("last")},
		{Value: []byte("beyond the end")},
	} {
		old.Add(plain, record.Record{OffsetDelta: int32(2 * i), Timestamp: int64(1000 - i)}, &c)
	}
	source, _, err := old.Take()
	if err != nil {
		t.Fatal(err)
	}
	p := &producer{id: 7, topic: topic.Topic{Config: topic.Config{MaxMessageBytes: 500}}}
	if p.compressor, err = kgo.DefaultCompressor(kgo.ZstdCompression()); err != nil {
		t.Fatal(err)
	}
	w := &partitionWriter{Run: &Run{producer: p}, isLate: func(offset, _ int64) bool { return offset != 106 }}
	if err := w.add(t.Context(), source, 100, 101, 112); err != nil {
		t.Fatal(err)
	}
	var got []string
	var ends []int64
	for _, b := range w.batches {
		raw := record.Batch(p.encode(0, b.RecordBatch))
		if len(raw) > 500 || raw.Length() != len(raw) || raw.ProducerID() != 7 {
			t.Errorf("a batch has %d bytes, the length %d and the producer %d", len(raw), raw.Length(), raw.ProducerID())
		}
		got, ends = append(got, show(t, raw)...), append(ends, b.end)
	}
	all := show(t, source)
	if want := slices.Concat(all[1:3], all[4:6]); !slices.Equal(got, want) || !slices.Equal(ends, []int64{105, 109, 111}) {
		t.Errorf("got %.100q with the ends %v, want %.100q", got, ends, want)
	}
}
