// Package tracing adds an agent's work to the traces of records that have a W3C traceparent header.
//
// A record is traced if its producer has sampled it, and if its trace id is among the sampled fraction. That depends on the id alone,
// so agents in different accounts choose the same records without talking to each other. Records are never changed: the spans of
// agents are children of the producer's span, like those of consumers.
//
// Producers choose the headers, so the work for them has limits. Past them, records are served without spans.
//
// A nil *Tracer means that tracing is off. Callers check that before they do anything else for it.
//
// Metrics:
//
//	isthmus_tracing_skipped_total{limit}   batches that were not searched (limit="bytes"), and records that got no spans ("records")
package tracing
