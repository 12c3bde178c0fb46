package tracing

import (
	"context"
	"strconv"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"
)

// Work is what an agent has done for a record. Spans are made afterwards from its times, so the data path carries no contexts.
type Work struct {
	Operation  string // the name of the span, before the topic
	Topic      string
	Partition  int32
	Offset     int64 // of the record; negative: it has none
	ClientID   string
	Segment    string // empty: the record never reached one
	Error      string // the name of the Kafka error; empty: none
	Start, End time.Time
	Steps      []Step
}

// Step is a part of the work.
type Step struct {
	Name       string
	Start, End time.Time
}

// Add adds work to the trace of a record: one span, with a child for each step. It never waits.
func (t *Tracer) Add(r Record, w *Work) {
	attributes := []attribute.KeyValue{
		attribute.String("messaging.system", "kafka"),
		attribute.String("messaging.destination.name", w.Topic),
		attribute.String("messaging.destination.partition.id", strconv.Itoa(int(w.Partition))),
		attribute.String("messaging.client.id", w.ClientID),
	}
	if w.Offset >= 0 {
		attributes = append(attributes, attribute.Int64("messaging.kafka.offset", w.Offset))
	}
	if w.Segment != "" {
		attributes = append(attributes, attribute.String("isthmus.segment", w.Segment))
	}
	ctx, span := t.spans.Start(trace.ContextWithRemoteSpanContext(context.Background(), r.parent), w.Operation+" "+w.Topic,
		trace.WithSpanKind(trace.SpanKindServer), trace.WithTimestamp(w.Start), trace.WithAttributes(attributes...))
	if w.Error != "" {
		span.SetAttributes(attribute.String("error.type", w.Error))
		span.SetStatus(codes.Error, w.Error)
	}
	for _, step := range w.Steps {
		_, child := t.spans.Start(ctx, step.Name, trace.WithTimestamp(step.Start))
		child.End(trace.WithTimestamp(step.End))
	}
	span.End(trace.WithTimestamp(w.End))
}
