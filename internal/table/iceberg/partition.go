package iceberg

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
)

// partitionSpec says how rows are divided among files.
type partitionSpec struct {
	ID     int             `json:"spec-id"`
	Fields json.RawMessage `json:"fields"`
}

// A file has the rows of one day. Only a Writer that gets too many days makes files without a partition.
const (
	byDay = iota
	anyDay

	dayID   = 1000
	dayName = "kafka_timestamp_day"
)

var specs = []partitionSpec{
	byDay:  {byDay, fmt.Appendf(nil, `[{"source-id":%d,"field-id":%d,"name":%q,"transform":"day"}]`, timestampID, dayID, dayName)},
	anyDay: {anyDay, []byte("[]")},
}

// Two values of DataFile.Day are no day.
const (
	NoDay  = math.MinInt32 + iota // the rows have no timestamp
	AnyDay                        // the file has no partition
)

func (f *DataFile) spec() int32 {
	if f.Day == AnyDay {
		return anyDay
	}
	return byDay
}

// anyDayKey is the property with the sequence number of the newest snapshot that uses the spec anyDay, while that snapshot is kept.
// Without it, each commit would have to search the manifest lists of the whole history.
const anyDayKey = "isthmus.unpartitioned-until"

// listSpecs gives the next metadata the specs that its snapshots use. Databricks refuses a table that lists two specs, even if one is unused.
func (t *Table) listSpecs(ctx context.Context, m *metadata) error {
	until := t.meta.Properties[anyDayKey]
	for i := len(m.Snapshots) - 1; i >= 0; i-- {
		s := &m.Snapshots[i]
		sequence := strconv.FormatInt(s.Sequence, 10)
		uses := sequence == until
		if i == len(m.Snapshots)-1 || (until == "" && len(t.meta.Specs) > 1) { // older versions listed both specs, and no property
			list, err := t.list(ctx, s)
			if err != nil {
				return err
			}
			uses = slices.ContainsFunc(list, func(m manifest) bool { return m.Spec == anyDay })
		}
		if uses {
			m.Specs, m.Properties[anyDayKey] = specs, sequence
			return nil
		}
	}
	m.Specs = specs[:anyDay]
	return nil
}
