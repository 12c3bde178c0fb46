package tracing

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"
	"golang.org/x/time/rate"

	"github.com/isthmusdata/isthmus/internal/record"
)

// The limits of one agent.
const (
	// RecordsPerSecond is how many records get spans.
	RecordsPerSecond = 200
	// RecordsPerBatch is how many records of one batch do.
	RecordsPerBatch = 16
	// BytesPerSecond is how many bytes of records are searched for headers, after decompression.
	BytesPerSecond = 32 << 20
	// maxInflated is the size of a batch's records above which they are not searched.
	maxInflated = 4 << 20
)

const header = "traceparent"

// Tracer finds the traced records of batches, and records their spans. It is safe for concurrent use.
type Tracer struct {
	spans   trace.Tracer
	bound   uint64 // see sampled
	now     func() time.Time
	records *rate.Limiter
	bytes   *rate.Limiter

	skippedBatches, skippedRecords prometheus.Counter
}

// New returns a tracer that samples a fraction, from 0 to 1, of the traces that producers have sampled. The provider must record
// every span of a sampled parent.
func New(provider trace.TracerProvider, fraction float64, registry prometheus.Registerer) (*Tracer, error) {
	skipped := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "isthmus_tracing_skipped_total", Help: "Batches that were not searched for traced records, and records that got no spans, by the limit that was reached.",
	}, []string{"limit"})
	if err := registry.Register(skipped); err != nil {
		return nil, fmt.Errorf("register the metrics of tracing: %w", err)
	}
	return &Tracer{
		spans: provider.Tracer("isthmus"), bound: uint64(fraction * (1 << randomBits)), now: time.Now,
		records: rate.NewLimiter(RecordsPerSecond, RecordsPerSecond), bytes: rate.NewLimiter(BytesPerSecond, BytesPerSecond),
		skippedBatches: skipped.WithLabelValues("bytes"), skippedRecords: skipped.WithLabelValues("records"),
	}, nil
}

// Now is the clock of spans.
func (t *Tracer) Now() time.Time { return t.now() }

// Record is a traced record.
type Record struct {
	Delta     int32 // of its offset in the batch
	Timestamp int64 // Unix milliseconds
	parent    trace.SpanContext
}

// Find returns the traced records of a batch whose offset deltas are at least from. It keeps nothing of the batch.
func (t *Tracer) Find(b record.Batch, from int32) (found []Record) {
	compressed := b.Codec() != record.CodecNone
	if b.IsControl() || (!compressed && !bytes.Contains(b, []byte(header))) {
		return nil
	}
	now := t.now()
	if t.bytes.TokensAt(now) <= 0 {
		t.skippedBatches.Inc()
		return nil
	}
	// The size of compressed records is known only afterwards, so the limiter goes into debt.
	size := len(b)
	defer func() { t.bytes.ReserveN(now, min(size, BytesPerSecond)) }()
	inflated := 0
	for r, err := range record.Records(b, maxInflated) {
		if err != nil { // too large, or stored with --validate headers
			size = max(size, maxInflated)
			t.skippedBatches.Inc()
			return found
		}
		inflated += r.Size()
		size = max(size, inflated)
		parent, ok := t.sampled(r.Header(header))
		switch {
		case !ok || r.OffsetDelta < from:
		case len(found) == RecordsPerBatch || !t.records.AllowN(now, 1):
			t.skippedRecords.Inc()
		default:
			found = append(found, Record{Delta: r.OffsetDelta, Timestamp: r.Timestamp, parent: parent})
		}
	}
	return found
}

// randomBits is how many of the last bits of a trace id are random, by W3C's standard.
const randomBits = 56

// maxHeader leaves room for later versions of the header, which has 55 bytes.
const maxHeader = 512

// sampled parses a traceparent, and reports whether its record is traced.
func (t *Tracer) sampled(value []byte) (trace.SpanContext, bool) {
	if len(value) == 0 || len(value) > maxHeader {
		return trace.SpanContext{}, false
	}
	parent := trace.SpanContextFromContext(propagation.TraceContext{}.Extract(context.Background(), propagation.MapCarrier{header: string(value)}))
	id := parent.TraceID()
	return parent, parent.IsSampled() && binary.BigEndian.Uint64(id[8:])%(1<<randomBits) < t.bound
}
