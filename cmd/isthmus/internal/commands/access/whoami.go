package access

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
)

func newWhoami() *cobra.Command {
	cmd := &cobra.Command{
		Use: "whoami", Short: "Show who you are to the control plane, and your rights",
		Long: `whoami logs in like every other command, and shows your identity, the bindings that match it, and the rights that they give you together:

  admin    may do everything
  view     sees everything but secrets, and changes nothing
  own      decides about a share: its grants, topics and bucket roles
  member   sees a group, what it was granted, and what is listed`,
		Example: "  isthmus whoami\n  isthmus whoami --context prod --output json",
	}
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, _ []string) error {
		r, err := o.Client.Rights(ctx)
		if err != nil {
			return err
		}
		bindings := words.List(r.Bindings)
		switch {
		case r.Open:
			bindings = "none: the cluster has no bindings yet"
		case len(r.Bindings) == 0:
			bindings = "none: an operator's certificate"
		}
		rights := otherRights(r.View, r.Own, r.Member)
		if r.Admin {
			rights = "admin"
		}
		return o.Print(r, "", [][]any{{"identity", r.Name}, {"bindings", bindings}, {"rights", rights}})
	})
}

// otherRights describes the rights of people beside admin.
func otherRights(view bool, own, member []string) string {
	var all []string
	if view {
		all = append(all, "view")
	}
	if len(own) > 0 {
		all = append(all, "own "+words.List(own))
	}
	if len(member) > 0 {
		all = append(all, "member "+words.List(member))
	}
	return words.OrDash(strings.Join(all, "; "))
}
