package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func newConsumerGroupDelete() *cobra.Command {
	cmd := &cobra.Command{
		Use: "delete GROUP", Short: "Delete a consumer group that has no members, with its committed offsets", Args: cobra.ExactArgs(1),
		Example: "  isthmus consumer-group delete dashboard",
	}
	return asOperator(cmd, func(ctx context.Context, o *operator, args []string) error {
		if err := o.deleteGroup(ctx, args[0]); err != nil {
			return err
		}
		return o.print(map[string]any{"group": args[0]}, "", [][]any{{"deleted consumer group " + args[0]}})
	})
}

func (o *operator) deleteGroup(ctx context.Context, name string) error {
	request := kmsg.NewPtrDeleteGroupsRequest()
	request.Groups = []string{name}
	answer, err := ask[*kmsg.DeleteGroupsResponse](ctx, o, 2, request)
	if err != nil {
		return err
	}
	for _, g := range answer.Groups {
		switch g.ErrorCode {
		case kerr.NonEmptyGroup.Code:
			return fmt.Errorf("delete consumer group %s: it has members; stop its consumers first", name)
		case kerr.GroupIDNotFound.Code:
			return o.missingGroup(ctx, name)
		}
		if err := refused("delete consumer group "+name, g.ErrorCode, nil); err != nil {
			return err
		}
	}
	return nil
}

// missingGroup returns the error for a consumer group that does not exist.
func (o *operator) missingGroup(ctx context.Context, name string) error {
	names, err := o.consumerGroups(ctx)
	if err != nil {
		return err
	}
	return fmt.Errorf("%s (isthmus consumer-group list shows all groups)", o.sight(ctx).missing("consumer group", name, names))
}
