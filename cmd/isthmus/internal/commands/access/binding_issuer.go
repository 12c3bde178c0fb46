package access

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam/identity"
)

func newBindingIssuer() *cobra.Command {
	return cli.Parent("issuer", "Choose whose tokens prove who agents and operators are, without a restart",
		"  isthmus binding issuer create https://accounts.google.com\n  isthmus binding issuer list",
		newBindingIssuerCreate(), newBindingIssuerList(), newBindingIssuerDelete())
}

func newBindingIssuerCreate() *cobra.Command {
	var i client.AgentIssuer
	cmd := &cobra.Command{
		Use: "create URL", Short: "Accept the tokens of an AWS account, of Google, or of an Azure tenant", Args: cobra.ExactArgs(1), ValidArgsFunction: cli.Freely,
		Long: `create makes all control nodes accept the tokens of an issuer, or replaces its settings. A token only proves an identity: what that may do
depends on its binding. Invitations add the issuers that they need by themselves.`,
		Example: `  isthmus binding issuer create https://accounts.google.com
  isthmus binding issuer create https://sts.windows.net/TENANT/ --audience api://APP-ID`,
	}
	cmd.Flags().StringSliceVar(&i.Audiences, "audience", nil, "Azure: audience of this tenant's tokens, as the agents' --login-audience; can be repeated")
	cmd.Flags().StringVar(&i.JWKS, "jwks", "", "URL of the issuer's keys (default: as in its discovery document)")
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		i.URL = strings.TrimSpace(args[0])
		if err := o.Client.PutAgentIssuer(ctx, i); err != nil {
			return err
		}
		return o.Print(i, "", [][]any{{"accepting " + i.URL + " for logins by " + identity.MethodOfIssuer(i.URL)}})
	})
}

// listedIssuer is an accepted issuer, and what has added it.
type listedIssuer struct {
	client.AgentIssuer
	Method string `json:"method"`
	From   string `json:"from"` // operator, invitation or --oidc-issuer
}

func newBindingIssuerList() *cobra.Command {
	cmd := &cobra.Command{Use: "list", Short: "List the accepted issuers", Example: "  isthmus binding issuer list"}
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, _ []string) error {
		stored, err := o.Client.AgentIssuers(ctx)
		if err != nil {
			return err
		}
		w, err := o.Client.AccessConfig(ctx)
		if err != nil {
			return err
		}
		all, rows := []listedIssuer{}, [][]any{}
		add := func(i client.AgentIssuer, from string) {
			method := identity.MethodOfIssuer(i.URL)
			all, rows = append(all, listedIssuer{i, method, from}), append(rows, []any{i.URL, method, words.List(i.Audiences), from})
		}
		for _, i := range stored {
			add(i, map[bool]string{false: "operator", true: "invitation"}[i.Invited])
		}
		for _, l := range w.Logins {
			for _, url := range l.Of {
				if l.Method != identity.MethodMTLS && !slices.ContainsFunc(stored, func(i client.AgentIssuer) bool { return i.URL == url }) {
					add(client.AgentIssuer{URL: url}, "--oidc-issuer")
				}
			}
		}
		return o.Print(all, "ISSUER\tMETHOD\tAUDIENCES\tFROM", rows)
	})
}

func newBindingIssuerDelete() *cobra.Command {
	cmd := &cobra.Command{
		Use: "delete URL", Short: "Refuse new logins with an issuer's tokens", Args: cobra.ExactArgs(1), ValidArgsFunction: cli.Freely,
		Long: `delete refuses new logins with an issuer's tokens. Agents that have logged in can go on for up to 75 minutes: to end their sessions at
once, delete their bindings.`,
		Example: "  isthmus binding issuer delete https://sts.windows.net/TENANT/",
	}
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		url := strings.TrimSpace(args[0])
		if err := o.Client.RemoveAgentIssuer(ctx, url); err != nil {
			return err
		}
		return o.Print(map[string]string{"url": url}, "", [][]any{{"deleted issuer " + url}})
	})
}
