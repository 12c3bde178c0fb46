package access

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
)

// Completions says what a shell offers for the arguments and flags of this family.
var Completions = cli.Completions{
	Arguments: map[string]cobra.CompletionFunc{
		"FILE":         cli.AnyFile,
		"binding NAME": cli.Asked(bindingNames),
		"create NAME":  cli.Freely,
		"grant NAME":   cli.Asked(grants.Names),
		"group NAME":   cli.Asked(cli.AgentGroups),
		"revoke GROUP": cli.Asked(cli.AgentGroups),
		"share NAME":   cli.Asked(cli.ShareNames),
	},
	Flags: map[string]cobra.CompletionFunc{
		"access":              cli.OneOf(grants.AccessWords(grants.Accesses)...),
		"binding --member":    cli.SeveralAsked(cli.AgentGroups),
		"binding --own":       cli.SeveralAsked(cli.ShareNames),
		"review --end":        cli.SeveralAsked(grants.Names),
		"review --keep":       cli.SeveralAsked(grants.Names),
		"review --number":     cli.Freely,
		"review --output":     cli.OneOf("table", "json", "html"),
		"review --shorten":    cli.Freely,
		"revoke --access":     cli.OneOf(grants.AccessWords(revocable)...),
		"share --remove-role": cli.Asked(shareRoles),
		"share --role":        cli.Freely,
		"share role --access": cli.OneOf(grants.AccessWords(grants.NamedRoles)...),
	},
	Free: []string{
		"arn", "audience", "claim", "google-account", "id-prefixes", "issuer", "jwks", "subject", "topic-prefix", "unique-id",
		"uri",
	},
}

// shareRoles are the roles of all shares, in the syntax of --remove-role.
var shareRoles = cli.NamesOf{Control: func(ctx context.Context, o *cli.Operator) (names []string, err error) {
	w, err := o.Client.AccessConfig(ctx)
	for _, s := range w.Shares {
		for _, r := range s.Roles {
			names = append(names, r.Group+"/"+r.Role)
		}
	}
	return names, err
}}

var bindingNames = cli.InAccessConfig(bindingObject.all, bindingObject.name)
