package mirror

import (
	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
)

// Completions says what a shell offers for the arguments and flags of this family.
var Completions = cli.Completions{
	Arguments: map[string]cobra.CompletionFunc{
		"create NAME": cli.Freely,
		"NAME":        cli.Asked(mirrors.Names),
	},
	Flags: map[string]cobra.CompletionFunc{
		"from":                   cli.SeveralAsked(cli.ShownTopics),
		"mirror failover --from": cli.Freely,
		"new-topics":             cli.OneOf("report", "mirror", "ignore"),
		"start":                  cli.OneOf("beginning", "end"),
		"jobs-group":             cli.Asked(cli.AgentGroups),
	},
}
