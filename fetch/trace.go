package fetch

import (
	"time"

	"github.com/isthmusdata/isthmus/internal/obs/tracing"
	"github.com/isthmusdata/isthmus/internal/record"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// fetchTrace collects the traced records of a response, and when the request finished each step. It exists only if tracing is on.
type fetchTrace struct {
	tracer                 *tracing.Tracer
	clientID               string
	arrived, planned, read time.Time
	records                []tracedRecord
}

type tracedRecord struct {
	tracing.Record
	part    *part
	offset  topic.Offset
	segment segment.ID
}

// finder returns the function that a cutter calls with the batches of a partition.
func (t *fetchTrace) finder(p *part) func(b record.Batch, base topic.Offset, l *segment.Location) {
	return func(b record.Batch, base topic.Offset, l *segment.Location) {
		for _, r := range t.tracer.Find(b, int32(max(p.offset-base, 0))) { // clients skip the records before their offset
			t.records = append(t.records, tracedRecord{Record: r, part: p, offset: base + topic.Offset(r.Delta), segment: l.Object.ID})
		}
	}
}

// sent adds the request to the traces of its records.
func (t *fetchTrace) sent() {
	now := t.tracer.Now()
	for _, r := range t.records {
		// A long poll may be older than the record. Its time before that is no part of the record's trace.
		start := t.arrived
		if created := time.UnixMilli(r.Timestamp); created.After(start) && created.Before(t.planned) {
			start = created
		}
		t.tracer.Add(r.Record, &tracing.Work{
			Operation: "fetch", Topic: r.part.topicName, Partition: r.part.index, Offset: int64(r.offset), ClientID: t.clientID,
			Segment: r.segment.String(), Start: start, End: now,
			Steps: []tracing.Step{{Name: "plan", Start: start, End: t.planned}, {Name: "read", Start: t.planned, End: t.read}, {Name: "send", Start: t.read, End: now}},
		})
	}
}
