package overview

import (
	"context"
	"fmt"

	"github.com/dustin/go-humanize"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/control/client"
)

// Table is the Iceberg table of a topic. The control plane reports those that fail or are late as problems.
type Table struct {
	Topic      string  `json:"topic"`
	Share      string  `json:"share"`
	State      string  `json:"state"`
	Rows       int64   `json:"rows"`
	Errors     int64   `json:"errors"`
	Bytes      int64   `json:"bytes"`
	LagSeconds float64 `json:"lag_seconds"` // how long the oldest record without a row has waited
}

func gatherTables(ctx context.Context, from Source) (all []Table, err error) {
	tables, err := from.Tables(ctx)
	for i := range tables {
		t := &tables[i]
		all = append(all, Table{t.Topic, t.Share, t.State(), t.Rows, t.Errors, t.Bytes, t.Behind.Seconds()})
	}
	return all, err
}

// tableSummary describes all tables in one line.
func (r *Report) tableSummary() string {
	var rows, misfits, bytes, stale int64
	for _, t := range r.TableList {
		rows, misfits, bytes = rows+t.Rows, misfits+t.Errors, bytes+t.Bytes
		if t.State != client.TableFresh {
			stale++
		}
	}
	freshness := "all fresh"
	if stale > 0 {
		freshness = humanize.Comma(stale) + " not fresh"
	}
	return fmt.Sprintf("%s, %s: %s, %s with an error, %s", words.CountOf(int64(len(r.TableList)), "table"), freshness, words.CountOf(rows, "row"), humanize.Comma(misfits), Size(bytes))
}
