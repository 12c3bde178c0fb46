package run

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/authority"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/internal/text/shell"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

func newControlJoin() *cobra.Command {
	var dir, key, out string
	cmd := &cobra.Command{
		Use: "join ID=HOST:PORT", Short: "Let another control node join the cluster", Args: cobra.ExactArgs(1),
		Long: `join prints a token with which one new control node can join the cluster, within an hour. ID is the new node's id, and
HOST:PORT is where the other nodes reach it. Start the node with the command that join prints. It receives the log, and votes once it has caught up. A single-node
cluster keeps one voter until two others have caught up: with two voters, neither may fail.

A node that has lost its data directory joins again in the same way, under its old id.

While the cluster can't answer, for instance because its other nodes have yet to join for the first time, create the token on the machine of a running node, with
--data-dir.`,
		Example: "  isthmus control join 2=10.0.0.2:7400 --control 10.0.0.1:7400\n  isthmus control join 2=10.0.0.2:7400 --data-dir ./control",
	}
	cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		p, err := onePeer(args[0])
		if err != nil {
			return err
		}
		token, expires, err := o.Client.InviteNode(ctx, p.ID, p.Address)
		if err != nil {
			return err
		}
		return printInvite(o, p, token, expires, out)
	})
	remote := cmd.RunE
	cmd.Flags().StringVar(&dir, "data-dir", "", "data directory of a control node on this machine; create the token without asking the cluster")
	cmd.Flags().StringVar(&out, "out", "", "write the token to this file, which --join-token takes")
	cmd.Flags().StringVar(&key, "secrets-key", "", "with --data-dir: the node's --secrets-key")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if dir == "" {
			return remote(cmd, args)
		}
		p, err := onePeer(args[0])
		if err != nil {
			return err
		}
		a, err := cli.LoadAuthority(cmd.Context(), dir, key)
		if err != nil {
			return err
		}
		token, i, err := a.Invite(p.ID, p.Address, raft.NewNonce())
		if err != nil {
			return err
		}
		format := cmd.Flag("output").Value.String()
		return printInvite(&cli.Operator{Out: cmd.OutOrStdout(), JSON: format == "json"}, p, token, time.UnixMilli(i.Expires).UTC(), out)
	}
	return cmd
}

func onePeer(text string) (raft.Peer, error) {
	peers, err := raft.ParsePeers([]string{text})
	if err != nil {
		return raft.Peer{}, usage.Error{Err: err}
	}
	return peers[0], nil
}

func printInvite(o *cli.Operator, p raft.Peer, token string, expires time.Time, file string) error {
	if file != "" {
		if err := os.WriteFile(file, []byte(token+"\n"), 0o600); err != nil {
			return fmt.Errorf("write the token: %w", err)
		}
		token = file
	}
	if o.JSON {
		return o.Print(map[string]any{"token": token, "expires": expires}, "", nil)
	}
	fmt.Fprintf(o.Out, "start the node on its machine before %s, with the same --bucket and --cluster as the others, and with the other nodes in --peers:\n\n"+
		"isthmus control --id %s --data-dir DIR --bucket URL --listen %s --peers %s,ID=HOST:PORT --join-token %s\n",
		expires.Format(time.RFC3339), shell.Quote(p.ID), shell.Quote(p.Address), shell.Quote(p.String()), shell.Quote(token))
	return nil
}

// readJoinToken returns the token in --join-token, which is either the token itself or a file that contains it.
func readJoinToken(named string) (string, error) {
	if named == "" || authority.IsInvite(named) {
		return strings.TrimSpace(named), nil
	}
	raw, err := userfile.Read(named, 64*units.KiB)
	if err != nil {
		return "", fmt.Errorf("--join-token: neither a token nor a file with one: %w (isthmus control join creates one)", err)
	}
	text, err := userfile.Secret(raw)
	if err != nil {
		return "", fmt.Errorf("--join-token: read %s: %w", named, err)
	}
	return string(text), nil
}

func newControlRemove() *cobra.Command {
	cmd := &cobra.Command{
		Use: "remove ID", Short: "Remove a control node from the cluster", Args: cobra.ExactArgs(1),
		Long:    `remove takes a control node out of the cluster. The node stops. Its data directory can no longer be used. If the node is the leader, it transfers leadership first.`,
		Example: "  isthmus control remove 3 --control 10.0.0.1:7400",
	}
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		if args[0] == "" {
			return usage.Error{Err: errors.New("name the node by its id")}
		}
		if err := o.Client.RemoveNode(ctx, args[0]); err != nil {
			return err
		}
		return o.Print(map[string]any{"removed": args[0]}, "", [][]any{{"removed node " + args[0]}})
	})
}

func newControlTransfer() *cobra.Command {
	cmd := &cobra.Command{
		Use: "transfer [ID]", Short: "Make another control node the leader", Args: cobra.MaximumNArgs(1),
		Long:    `transfer moves leadership to the node with this id, or to the one that is least behind. A leader that shuts down gracefully does this automatically.`,
		Example: "  isthmus control transfer 2 --control 10.0.0.1:7400",
	}
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		to := ""
		if len(args) > 0 {
			to = args[0]
		}
		leader, err := o.Client.TransferLeadership(ctx, to)
		if err != nil {
			return err
		}
		return o.Print(map[string]any{"leader": leader}, "", [][]any{{"node " + leader + " leads"}})
	})
}
