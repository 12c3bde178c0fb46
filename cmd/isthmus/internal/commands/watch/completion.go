package watch

import (
	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
)

// Completions says what a shell offers for the arguments and flags of this family.
var Completions = cli.Completions{
	Flags: map[string]cobra.CompletionFunc{
		"audit --until": cli.Freely,
		"cost --cloud":  cli.OneOf("aws", "gcp", "azure", "r2"),
		"prices":        cli.AnyFile,
	},
	Free: []string{"since"},
}
