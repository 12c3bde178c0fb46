package data

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
)

func newConsumerGroupDelete() *cobra.Command {
	cmd := &cobra.Command{
		Use: "delete GROUP", Short: "Delete a consumer group that has no members, with its committed offsets",
		Example: "  isthmus consumer-group delete dashboard",
	}
	return cli.AsOperatorForEach(cmd, func(ctx context.Context, o *cli.Operator, name string) error {
		if err := deleteGroup(ctx, o, name); err != nil {
			return err
		}
		return o.Print(map[string]any{"group": name}, "", [][]any{{"deleted consumer group " + name}})
	})
}

func deleteGroup(ctx context.Context, o *cli.Operator, name string) error {
	request := kmsg.NewPtrDeleteGroupsRequest()
	request.Groups = []string{name}
	answer, err := cli.Ask[*kmsg.DeleteGroupsResponse](ctx, o, 2, request)
	if err != nil {
		return err
	}
	for _, g := range answer.Groups {
		switch g.ErrorCode {
		case kerr.NonEmptyGroup.Code:
			return fmt.Errorf("delete consumer group %s: it has members; stop its consumers first", name)
		case kerr.GroupIDNotFound.Code:
			return missingGroup(ctx, o, name)
		}
		if err := cli.Refused("delete consumer group "+name, g.ErrorCode, nil); err != nil {
			return err
		}
	}
	return nil
}

// missingGroup returns the error for a consumer group that does not exist.
func missingGroup(ctx context.Context, o *cli.Operator, name string) error {
	names, err := o.ConsumerGroups(ctx)
	if err != nil {
		return err
	}
	return fmt.Errorf("%s (isthmus consumer-group list shows all groups)", o.Sight(ctx).Missing("consumer group", name, names))
}
