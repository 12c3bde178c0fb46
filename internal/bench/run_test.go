package bench

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

// A run waits for partitions without a leader and for topics that it created, but not for a missing topic.
func TestListOffsetsRetries(t *testing.T) {
	for name, c := range map[string]struct {
		fault   error
		created bool
		asked   int
	}{
		"no leader yet":            {kerr.LeaderNotAvailable, false, 3},
		"created, not known yet":   {kerr.UnknownTopicOrPartition, true, 3},
		"nobody has created it":    {kerr.UnknownTopicOrPartition, false, 1},
		"it may not be read":       {kerr.TopicAuthorizationFailed, true, 1},
		"nothing is wrong with it": {nil, false, 1},
	} {
		asked := 0
		list := func(context.Context, ...string) (kadm.ListedOffsets, error) {
			if asked++; asked == 3 {
				return nil, nil
			}
			return kadm.ListedOffsets{"t": {0: {Topic: "t", Err: c.fault}}}, nil
		}
		_, err := listOffsets(t.Context(), list, []string{"t"}, c.created)
		if asked != c.asked || c.asked == 1 && !errors.Is(err, c.fault) || c.asked == 3 && err != nil {
			t.Errorf("%s: asked %d times, want %d: %v", name, asked, c.asked, err)
		}
	}
}

func TestLateRecordsCountForLatencyButNotForRates(t *testing.T) {
	r := newRun(Default(), nil)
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
