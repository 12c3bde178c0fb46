package data

import (
	"context"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/overview"
)

// readersOf sums up a consumer group's lag for each of its topics.
func readersOf(group, state string, partitions []groupPartition) (all []overview.ConsumerGroup) {
	for _, p := range partitions {
		i := slices.IndexFunc(all, func(g overview.ConsumerGroup) bool { return g.Topic == p.Topic })
		if i < 0 {
			i, all = len(all), append(all, overview.ConsumerGroup{Name: group, Members: state != "Empty" && state != "Dead", Topic: p.Topic})
		}
		all[i].Lag, all[i].LagSeconds = all[i].Lag+p.Lag, max(all[i].LagSeconds, p.LagSeconds)
	}
	return all
}

// printLag prints a consumer group, and says what holds it back. Scripts parse the table, so that goes to standard error.
func printLag(ctx context.Context, o *cli.Operator, data map[string]any, heading string, rows [][]any, readers []overview.ConsumerGroup) error {
	delays, err := overview.HoldBack(ctx, o.Client, readers)
	if err != nil {
		o.Note("cannot tell whether a quota or a transaction holds the group back: %v", err)
	}
	if len(delays) > 0 {
		data["delays"] = delays
	}
	if err := o.Print(data, heading, rows); err != nil || o.JSON {
		return err
	}
	fmt.Fprint(o.Err, overview.Join(delays))
	return nil
}
