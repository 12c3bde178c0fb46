package topics

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// LossByPromotion is what a mirror loses when its source's config begins to apply. ownMs is its own retention, or 0.
func LossByPromotion(name string, ownMs int64, after *topic.Config) *Loss {
	before := *after
	before.RetentionMs, before.RetentionBytes = cmp.Or(ownMs, -1), -1
	return LossByConfig(name, &before, after)
}

// Losses is what retention takes from many topics at once.
type Losses struct {
	Records   int64    `json:"records_deleted_now"`
	Topics    []string `json:"topics,omitempty"`             // that lose them
	Uncounted []string `json:"topics_not_counted,omitempty"` // they may lose more
}

// Sum counts the records that retention takes now. Each topic needs a call, so it counts only the first few.
func Sum(ctx context.Context, c *client.Client, losses ...*Loss) (sum Losses, _ error) {
	for i, l := range slices.DeleteFunc(slices.Clone(losses), func(l *Loss) bool { return l == nil || (l.ms < 0 && l.bytes < 0) }) {
		known := false
		if i < cli.MaxNotes {
			n, complete, err := c.Expiring(ctx, l.name, l.ms, l.bytes)
			if err != nil {
				return sum, err
			}
			if known = complete; n > 0 {
				sum.Records, sum.Topics = sum.Records+n, append(sum.Topics, l.name)
			}
		}
		if !known {
			sum.Uncounted = append(sum.Uncounted, l.name)
		}
	}
	return sum, nil
}

// Notable reports whether records may go at once.
func (l Losses) Notable() bool { return l.Records > 0 || len(l.Uncounted) > 0 }

func (l Losses) String() string {
	text := "the source's retention begins to apply"
	if l.Records > 0 {
		text = fmt.Sprintf("the source's retention deletes %s now, in %s", words.CountOf(l.Records, "record"), words.Some(l.Topics))
	}
	if n := int64(len(l.Uncounted)); n > 0 {
		text += "; what it deletes in " + words.CountOf(n, "topic") + " wasn't counted"
	}
	return text
}
