package access

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/invite"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

func newGroupAccount() *cobra.Command {
	var id, name string
	cmd := &cobra.Command{
		Use: "account [NAME]", Short: "Show or set the account that a group belongs to", Args: cobra.MaximumNArgs(1), ValidArgsFunction: cli.Asked(cli.AgentGroups),
		Long: `account shows the account of one group, or of all. An invitation sets it, and otherwise it follows from the group's bindings. No
invitation adds another account to a group. Once the account is set, no binding does either.`,
		Example: "  isthmus group account\n  isthmus group account analytics --account-name 'Acme Analytics'\n  isthmus group account lab --account acme-lab",
	}
	cmd.Flags().StringVar(&id, "account", "", "set the account: 12 digits of AWS, the id of a Google Cloud project, or the id of an Azure tenant")
	cmd.Flags().StringVar(&name, "account-name", "", "set what people call the account")
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) (err error) {
		if id != "" || cmd.Flags().Changed("account-name") {
			if len(args) == 0 {
				return usage.Error{Err: errors.New("name the group whose account to set")}
			}
			var a client.Account
			if id != "" {
				if a, err = invite.ParseAccount(id); err != nil {
					return usage.Error{Err: fmt.Errorf("--account %w", err)}
				}
			}
			a.Name = strings.TrimSpace(name)
			if err := o.Client.PutGroupAccount(ctx, args[0], a); err != nil {
				return err
			}
		}
		all, err := o.Client.GroupAccounts(ctx)
		if err != nil {
			return err
		}
		if len(args) > 0 {
			if maps.DeleteFunc(all, func(group string, _ client.Account) bool { return group != args[0] }); len(all) == 0 {
				return fmt.Errorf("no account is known for group %q: set it with --account", args[0])
			}
		}
		var rows [][]any
		for _, group := range slices.Sorted(maps.Keys(all)) {
			rows = append(rows, []any{group, all[group], words.OrDash(all[group].Name)})
		}
		return o.Print(all, "GROUP\tACCOUNT\tNAME", rows)
	})
}
