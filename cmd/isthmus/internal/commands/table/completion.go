package table

import (
	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
)

// Completions says what a shell offers for the arguments and flags of this family.
var Completions = cli.Completions{
	Arguments: map[string]cobra.CompletionFunc{
		"FIELD=TYPE":         cli.Freely,
		"table TOPIC":        cli.Asked(tableNames),
		"table create TOPIC": cli.Asked(cli.ShownTopics),
	},
	Flags: map[string]cobra.CompletionFunc{
		"format": cli.OneOf("json", "hcl"),
	},
}
