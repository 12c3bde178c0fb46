package users

import (
	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
)

// Completions says what a shell offers for the arguments and flags of this family.
var Completions = cli.Completions{
	Arguments: map[string]cobra.CompletionFunc{
		"FILE":                    cli.AnyFile,
		"user NAME":               passwordUsers,
		"user create NAME":        cli.Freely,
		"user issuer NAME":        tokenIssuers.names(),
		"user issuer create NAME": cli.Freely,
		"user rule NAME":          certificateRules.names(),
		"user rule create NAME":   cli.Freely,
	},
	Flags: map[string]cobra.CompletionFunc{
		"user --add-group":    cli.SeveralAsked(cli.AgentGroups),
		"user --allow":        cli.Freely,
		"user --audience":     cli.Freely,
		"user --aws":          cli.Freely,
		"user --azure":        cli.Freely,
		"user --ca":           cli.AnyFile,
		"user --case":         cli.OneOf("lower", "upper"),
		"user --claim":        cli.Freely,
		"user --keys-url":     cli.Freely,
		"user --name-claim":   cli.Freely,
		"user --remove-group": cli.SeveralAsked(cli.AgentGroups),
		"user --url":          cli.Freely,
		"user rule --user":    cli.Freely,
	},
}
