package data

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/overview"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/topics"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func newTopicDelete() *cobra.Command {
	var (
		now bool
		id  string
	)
	cmd := &cobra.Command{
		Use: "delete NAME", Short: "Delete a topic and its records",
		Long: `delete removes a topic. For a day, isthmus topic undelete can restore it with its records, configs and committed
offsets; isthmus control --undelete-window changes this period. With --now the topic can't be restored, and an agent with
the role jobs soon deletes its records from the bucket. This also works for a topic that is already deleted.`,
		Example: "  isthmus topic delete events\n  isthmus topic delete events --now",
	}
	cmd.Flags().BoolVar(&now, "now", false, "free the records at once, so that the topic can't be restored")
	cmd.Flags().StringVar(&id, "id", "", "with --now: id of a deleted topic, if several have the name")
	return cli.AsOperatorForEach(cmd, func(ctx context.Context, o *cli.Operator, name string) error {
		if id != "" && !now {
			return usage.Error{Err: errors.New("--id names a topic that is already deleted: add --now to free its records")}
		}
		if now {
			if err := o.NeedYes("--now destroys the records of topic " + name); err != nil {
				return err
			}
		}
		if id != "" {
			return purgeDeleted(ctx, o, name, id)
		}
		gone, err := topics.Delete(ctx, o, name)
		if now && errors.Is(err, kerr.UnknownTopicOrPartition) {
			return purgeDeleted(ctx, o, name, "")
		}
		if err != nil {
			return o.TopicFault(ctx, name, err)
		}
		if now {
			return purge(ctx, o, name, gone)
		}
		return printDeleted(ctx, o, name, gone)
	})
}

// printDeleted prints how to restore a topic, and until when.
func printDeleted(ctx context.Context, o *cli.Operator, name string, id topic.ID) error {
	data, rows := map[string]any{"name": name, "id": id.String()}, [][]any{{"deleted topic " + name}}
	deleted, err := o.Client.DeletedTopics(ctx)
	if err != nil {
		o.Note("the topic is deleted, but the deadline for restoring it is unknown: %v", err)
	}
	for _, d := range deleted {
		if d.ID == id {
			data["until"] = d.Until
			rows = append(rows, []any{fmt.Sprintf("to restore it until %s: isthmus topic undelete %s", words.Minute(d.Until), name)})
		}
	}
	return o.Print(data, "", rows)
}

// purgeDeleted frees the records of a topic that is already deleted.
func purgeDeleted(ctx context.Context, o *cli.Operator, name, id string) error {
	named, err := deletedTopics(ctx, o, name, id)
	if err != nil {
		return fmt.Errorf("delete topic %s: %w", name, err)
	}
	if len(named) > 1 {
		return fmt.Errorf("delete topic %s: %d deleted topics have this name: choose one with --id (isthmus topic list --deleted shows the ids)", name, len(named))
	}
	return purge(ctx, o, name, named[0].ID)
}

func purge(ctx context.Context, o *cli.Operator, name string, id topic.ID) error {
	code, reason, err := o.Client.PurgeTopic(ctx, id)
	if err == nil && code != kerr.UnknownTopicID.Code { // that code means the records were already freed
		err = cli.Refused("free the records of topic "+name, code, &reason)
	}
	if err != nil {
		return fmt.Errorf("topic %s is deleted, but its records are not free yet (repeat the command): %w", name, err)
	}
	return o.Print(map[string]any{"name": name, "id": id.String()}, "", [][]any{{"deleted topic " + name + " and its records"}})
}

// deletedTopics returns the deleted topics with a name, latest first, or the one with an id. There is at least one.
func deletedTopics(ctx context.Context, o *cli.Operator, name, id string) ([]client.DeletedTopic, error) {
	all, err := o.Client.DeletedTopics(ctx)
	if err != nil {
		return nil, err
	}
	var names []string
	var named []client.DeletedTopic
	for _, d := range all {
		names = append(names, d.Name)
		if d.Name == name && (id == "" || d.ID.String() == id) {
			named = append(named, d)
		}
	}
	switch {
	case len(named) > 0:
		return named, nil
	case slices.Contains(names, name):
		return nil, fmt.Errorf("no deleted topic %s has the id %s (isthmus topic list --deleted shows the ids)", name, id)
	}
	return nil, fmt.Errorf("%s (isthmus topic list --deleted shows all)", o.Sight(ctx).Missing("deleted topic", name, names))
}

func newTopicUndelete() *cobra.Command {
	var as, id string
	cmd := &cobra.Command{
		Use: "undelete NAME", Short: "Restore a deleted topic", Args: cobra.ExactArgs(1),
		Long: `undelete restores a deleted topic with its records, configs and committed offsets. If several deleted topics have
the name, it restores the one that was deleted last. isthmus control --undelete-window sets how long this is possible.`,
		Example: "  isthmus topic undelete events\n  isthmus topic undelete events --as old-events",
	}
	cmd.Flags().StringVar(&as, "as", "", "new name of the topic, if another topic has its name")
	cmd.Flags().StringVar(&id, "id", "", "id of the topic, if several deleted topics have the name")
	cli.AcceptYes(cmd)
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		what, name := "undelete topic "+args[0], args[0]
		named, err := deletedTopics(ctx, o, name, id)
		if err != nil {
			return fmt.Errorf("%s: %w", what, err)
		}
		name = cmp.Or(as, name)
		code, reason, err := o.Client.RestoreTopic(ctx, named[0].ID, as)
		if err != nil {
			return err
		}
		if code == kerr.TopicAlreadyExists.Code {
			return fmt.Errorf("%s: there is another topic %s: choose a new name with --as (%w)", what, name, cli.CodeName{Err: kerr.TopicAlreadyExists})
		}
		if err := cli.Refused(what, code, &reason); err != nil {
			return err
		}
		if more := len(named) - 1; more > 0 {
			o.Note("restored the topic that was deleted last, at %s; isthmus topic list --deleted shows %d more with this name", words.Minute(named[0].Deleted), more)
		}
		return o.Print(map[string]any{"name": name, "id": named[0].ID.String(), "partitions": named[0].Partitions}, "", [][]any{{"restored topic " + name}})
	})
}

// listDeleted prints the deleted topics that can be restored.
func listDeleted(ctx context.Context, o *cli.Operator) error {
	deleted, err := o.Client.DeletedTopics(ctx)
	if err != nil {
		return err
	}
	type row struct {
		Name       string    `json:"name"`
		ID         string    `json:"id"`
		Partitions int32     `json:"partitions"`
		Share      string    `json:"share"`
		Bytes      int64     `json:"bytes"`
		Deleted    time.Time `json:"deleted"`
		Until      time.Time `json:"until"`
	}
	data, rows := []row{}, [][]any{}
	for _, d := range deleted {
		data = append(data, row{d.Name, d.ID.String(), d.Partitions, d.Share, d.Bytes, d.Deleted, d.Until})
		rows = append(rows, []any{d.Name, d.ID, d.Partitions, d.Share, overview.Size(d.Bytes), d.Deleted.Format(time.RFC3339), d.Until.Format(time.RFC3339)})
	}
	return o.Print(data, "TOPIC\tID\tPARTITIONS\tSHARE\tSIZE\tDELETED\tRESTORABLE UNTIL", rows)
}
