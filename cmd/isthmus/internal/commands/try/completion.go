package try

import (
	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
)

// Completions says what a shell offers for the arguments and flags of this family.
var Completions = cli.Completions{
	Flags: map[string]cobra.CompletionFunc{
		"demo --user":       cli.Freely,
		"dir":               cli.OnlyFolders,
		"playground --user": cli.Freely,
	},
	Free: []string{"groups", "source"},
}
