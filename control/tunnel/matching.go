package tunnel

import (
	"context"
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/internal/kafka/pattern"
)

// maxMatching limits the time of one search, for which other clients of the agent group may wait. Usual ones take milliseconds.
const maxMatching = 5 * time.Second

// invalidRegex is a regular expression that can't be used.
type invalidRegex struct{ regex, why string }

func (e *invalidRegex) Error() string {
	return fmt.Sprintf("SubscribedTopicRegex `%s` is not a valid regular expression: %s.", safe(e.regex), e.why)
}

// findMatches returns the items whose name matches a client's regular expression. list reads those that the client may see. Matching can
// take long, so it happens while the state is free, for one request of each agent group at a time.
func findMatches[T any](ctx context.Context, t *Tunnel, regex string, name func(T) string, list func(s *control.State, visited func(int)) []T) ([]T, error) {
	leave, err := t.matching.Enter(ctx, 1)
	if err != nil {
		return nil, err
	}
	defer leave()
	matches, err := pattern.Compile(regex)
	if err != nil {
		return nil, &invalidRegex{regex, safe(err.Error())}
	}
	var all, found []T
	if err := t.read(ctx, func(s *control.State, visited func(int)) { all = list(s, visited) }); err != nil {
		return nil, err
	}
	began := time.Now()
	for _, x := range all {
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		if time.Since(began) > maxMatching {
			return nil, &invalidRegex{regex, "matching it takes too long: use a simpler one"}
		}
		if matches(name(x)) {
			found = append(found, x)
		}
	}
	return found, nil
}
