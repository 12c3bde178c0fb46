package tracing

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/snappy"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.opentelemetry.io/otel/trace/noop"

	"github.com/isthmusdata/isthmus/internal/record"
)

const parent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"

// batch returns a batch with a record for each traceparent. An empty one gives a record without headers.
func batch(compressed bool, valueBytes int, parents ...string) record.Batch {
	b := kmsg.RecordBatch{Magic: 2, NumRecords: int32(len(parents)), LastOffsetDelta: int32(len(parents) - 1)}
	for i, p := range parents {
		r := kmsg.Record{OffsetDelta: int32(i), Value: make([]byte, valueBytes)}
		if p != "" {
			r.Headers = []kmsg.Header{{Key: "other", Value: []byte(parent)}, {Key: header, Value: []byte(p)}}
		}
		r.Length = int32(len(r.AppendTo(nil)) - 1)
		b.Records = r.AppendTo(b.Records)
	}
	if compressed {
		b.Attributes, b.Records = int16(record.CodecSnappy), snappy.Encode(nil, b.Records)
	}
	return b.AppendTo(nil)
}

// newTracer returns a tracer whose clock stands still.
func newTracer(t testing.TB, fraction float64) (*Tracer, *time.Time) {
	tracer, err := New(noop.NewTracerProvider(), fraction, prometheus.NewRegistry())
	if err != nil {
		t.Fatal(err)
	}
	now := time.Unix(1_800_000_000, 0)
	tracer.now = func() time.Time { return now }
	return tracer, &now
}

func deltas(found []Record) (all []int32) {
	for _, r := range found {
		all = append(all, r.Delta)
	}
	return all
}

func TestOnlySampledRecordsAreFound(t *testing.T) {
	tracer, _ := newTracer(t, 1)
	for _, compressed := range []bool{false, true} {
		b := batch(compressed, 10, parent, "", strings.TrimSuffix(parent, "01")+"00", "nonsense", "00-"+strings.Repeat("0", 32)+parent[35:], parent)
		if got := deltas(tracer.Find(b, 0)); !slices.Equal(got, []int32{0, 5}) {
			t.Errorf("compressed %t: records %v", compressed, got)
		}
		if got := deltas(tracer.Find(b, 1)); !slices.Equal(got, []int32{5}) {
			t.Errorf("compressed %t, from 1: records %v", compressed, got)
		}
	}
}

// TestAgentsChooseTheSameTraces: an agent with a smaller fraction traces some of the records of one with a larger fraction.
func TestAgentsChooseTheSameTraces(t *testing.T) {
	tenth, _ := newTracer(t, 0.1)
	half, _ := newTracer(t, 0.5)
	random, chosen := rand.New(rand.NewPCG(1, 1)), 0
	for range 10_000 {
		value := fmt.Appendf(nil, "00-%016x%016x-b7ad6b7169203331-01", random.Uint64(), random.Uint64())
		if _, ok := tenth.sampled(value); ok {
			chosen++
			if _, ok := half.sampled(value); !ok {
				t.Fatalf("only the smaller fraction has %s", value)
			}
		}
	}
	if chosen < 900 || chosen > 1100 {
		t.Errorf("%d of 10,000 traces are chosen, want a tenth", chosen)
	}
}

func TestRecordsHaveALimit(t *testing.T) {
	tracer, now := newTracer(t, 1)
	b, found := batch(false, 1, slices.Repeat([]string{parent}, 100)...), 0
	for range 100 {
		found += len(tracer.Find(b, 0))
	}
	*now = now.Add(time.Second)
	if later := len(tracer.Find(b, 0)); found != RecordsPerSecond || later != RecordsPerBatch {
		t.Errorf("%d records in a second, and then %d of a batch", found, later)
	}
}

// TestDecompressedBytesHaveALimit: small batches that are large inside use it up.
func TestDecompressedBytesHaveALimit(t *testing.T) {
	tracer, now := newTracer(t, 1)
	b, found := batch(true, 1<<20, parent), 0
	for range 100 {
		found += len(tracer.Find(b, 0))
	}
	*now = now.Add(time.Second)
	if later := len(tracer.Find(b, 0)); found != BytesPerSecond>>20 || later != 1 {
		t.Errorf("%d batches in a second, and then %d", found, later)
	}
}

func FuzzFind(f *testing.F) {
	f.Add([]byte(batch(false, 3, parent, "")))
	f.Add([]byte(batch(true, 3, "", parent)))
	f.Fuzz(func(t *testing.T, b []byte) {
		if len(b) < record.HeaderSize {
			return
		}
		tracer, _ := newTracer(t, 1)
		for i, r := range tracer.Find(b, 0) {
			if i == RecordsPerBatch || r.Delta < 0 || !r.parent.IsValid() {
				t.Fatalf("record %d: %+v", i, r)
			}
		}
	})
}
