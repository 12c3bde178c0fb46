package bench

import (
	"testing"
	"time"
)

func TestLateRecordsCountForLatencyButNotForRates(t *testing.T) {
	r := newRun(Default())
	r.measured = time.Unix(100, 0)
	r.end = r.measured.Add(2 * time.Second)
	for _, record := range []struct{ due, read time.Duration }{
		{-60 * time.Second, -time.Second}, // in the warm-up
		{0, time.Second},
		{time.Second, 9 * time.Second},
	} {
		r.note(consuming, r.measured.Add(record.read), 1000, r.endToEnd, r.measured.Add(record.due))
	}
	got := r.result(true, true, Usage{})
	if got.ConsumedRecords != 1 || got.ConsumedPerSecond != 0.5 || int(got.EndToEnd.Max/1000) != 8 {
		t.Errorf("%d records, %v a second, slowest %v ms; want 1, 0.5 and 8000", got.ConsumedRecords, got.ConsumedPerSecond, got.EndToEnd.Max)
	}
}
