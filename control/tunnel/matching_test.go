package tunnel

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/internal/fair"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

func TestMatchingLeavesTheStateFree(t *testing.T) {
	f := newFixture(t)
	name := func(s string) string {
		f.m.Peek(func(*control.State) {}) // it would wait forever under the lock
		return s
	}
	found, err := findMatches(t.Context(), f.Tunnel, "a|ab", name, func(*control.State, func(int)) []string { return []string{"a", "ab", "abc", "ba"} })
	if err != nil || !slices.Equal(found, []string{"a", "ab"}) {
		t.Errorf("found %q: %v", found, err)
	}
}

func TestCostlyPatternsAreRefused(t *testing.T) {
	f := newFixture(t)
	for regex, want := range map[string]int16{
		strings.Repeat(".{0,1000}", 8):                 0,
		strings.Repeat(".{0,1000}", 9):                 kafka.InvalidRegularExpression,
		strings.Repeat(`\pL`, 100):                     kafka.InvalidRegularExpression,
		"(?i)" + strings.Repeat("[b-\U0001e900]", 100): kafka.InvalidRegularExpression,
		"a)|(b": kafka.InvalidRegularExpression,
	} {
		req := &kmsg.ListTransactionsRequest{Version: 2, DurationFilterMillis: -1, TransactionalIDPattern: &regex}
		if got := get[*kmsg.ListTransactionsResponse](t, f, req).ErrorCode; got != want {
			t.Errorf("%.30s of %d bytes: code %d, want %d", regex, len(regex), got, want)
		}
	}
}

// TestLargeRequestsWaitForTheirGroup: while a group has used its room, only its own large requests wait.
func TestLargeRequestsWaitForTheirGroup(t *testing.T) {
	f := newFixture(t)
	leave, err := f.awaitRoom(fair.With(t.Context(), f.who.Group), f.cfg.MaxRequestBytes)
	if err != nil {
		t.Fatal(err)
	}
	large := &kmsg.DescribeGroupsRequest{Groups: slices.Repeat([]string{"g"}, smallRequest)}
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if _, err := f.ask(ctx, large); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("a large request without room: %v", err)
		}
	})
	get[*kmsg.DescribeGroupsResponse](t, f, &kmsg.DescribeGroupsRequest{Groups: []string{"g"}})
	other := *f
	other.who.Group = "other"
	get[*kmsg.DescribeGroupsResponse](t, &other, large)
	leave()
	get[*kmsg.DescribeGroupsResponse](t, f, large)
}
