package bench

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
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
		if asked != c.asked || (c.asked == 1 && !errors.Is(err, c.fault)) || (c.asked == 3 && err != nil) {
			t.Errorf("%s: asked %d times, want %d: %v", name, asked, c.asked, err)
		}
	}
}

// A partition has ten records of a committed transaction, whose marker comes late or never.
func TestRecordsAreCountedAfterTheLastMarker(t *testing.T) {
	count := func(t *testing.T, delay time.Duration) (int64, error) {
		written := time.Now().Add(delay)
		lister := func(before int64) offsetLister {
			return func(context.Context, ...string) (kadm.ListedOffsets, error) {
				offset := int64(11)
				if time.Now().Before(written) {
					offset = before
				}
				return kadm.ListedOffsets{"t": {0: {Topic: "t", Offset: offset}}}, nil
			}
		}
		return sumAfterMarkers(t.Context(), lister(0), lister(10), []string{"t"})
	}
	synctest.Test(t, func(t *testing.T) {
		if sum, err := count(t, 5*time.Second); sum != 11 || err != nil {
			t.Errorf("with a late marker: %d offsets, want 11: %v", sum, err)
		}
		if _, err := count(t, time.Hour); err == nil || !strings.Contains(err.Error(), "a transaction is still open") {
			t.Errorf("without a marker: %v", err)
		}
	})
}
