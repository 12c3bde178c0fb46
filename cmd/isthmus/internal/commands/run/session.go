package run

import (
	"context"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

func newSession() *cobra.Command {
	cmd := &cobra.Command{
		Use: "session", Short: "List and end sessions of agents",
		Example: "  isthmus session list\n  isthmus session end 17",
	}
	cmd.AddCommand(newSessionList(), newSessionEnd())
	return cmd
}

func newSessionList() *cobra.Command {
	var group string
	cmd := &cobra.Command{Use: "list", Short: "List the active sessions", Example: "  isthmus session list --group prod"}
	cmd.Flags().StringVar(&group, "group", "", "only sessions of this group")
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, _ []string) error {
		s, err := o.Client.Status(ctx)
		if err != nil {
			return err
		}
		data, rows := []client.Agent{}, [][]any{}
		for _, a := range s.Agents {
			if group == "" || a.Group == group {
				data = append(data, a)
				rows = append(rows, []any{a.Session, a.Group, a.Agent, words.List(a.Roles), words.OrDash(a.Zone), a.KafkaAddress})
			}
		}
		if len(rows) == 0 && group != "" {
			w, err := o.Client.AccessConfig(ctx)
			if err != nil {
				return err
			}
			known := cli.GroupsOf(w)
			for _, a := range s.Agents {
				known = append(known, a.Group)
			}
			o.NoteMissing(ctx, "group", group, known)
		}
		return o.Print(data, "SESSION\tGROUP\tAGENT\tROLES\tZONE\tKAFKA", rows)
	})
}

func newSessionEnd() *cobra.Command {
	cmd := &cobra.Command{
		Use: "end SESSION", Short: "End the session of an agent", Args: cobra.ExactArgs(1),
		Long: `end ends a session. Records that the agent has not committed are discarded, and clients send them again. The agent then logs in
again if a binding allows it. To keep it out, delete the binding (isthmus binding delete).`,
		Example: "  isthmus session end 17",
	}
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		id, err := strconv.ParseUint(args[0], 10, 64)
		if err != nil || id == 0 {
			return usage.Error{Err: fmt.Errorf("%q is not the number of a session (isthmus session list shows them)", args[0])}
		}
		if err := o.Client.EndSession(ctx, id); err != nil {
			return err
		}
		return o.Print(map[string]any{"session": id}, "", [][]any{{"ended session " + args[0]}})
	})
}
