package iceberg

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"slices"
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

// specsOf returns the specs that some snapshots use. Databricks refuses a table that lists two specs, even if one is unused.
func (t *Table) specsOf(ctx context.Context, all []snapshot) ([]partitionSpec, error) {
	unsure := all[len(all)-1:]
	if len(t.meta.Specs) > 1 {
		unsure = slices.Concat(unsure, all)
	}
	for i := range unsure {
		list, err := t.list(ctx, &unsure[i])
		if err != nil || slices.ContainsFunc(list, func(m manifest) bool { return m.Spec == anyDay }) {
			return specs, err
		}
	}
	return specs[:anyDay], nil
}
