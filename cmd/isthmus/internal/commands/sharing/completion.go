package sharing

import (
	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
)

// Completions says what a shell offers for the arguments and flags of this family.
var Completions = cli.Completions{
	Arguments: map[string]cobra.CompletionFunc{
		"invite NAME": cli.Asked(invitationNames),
	},
	Flags: map[string]cobra.CompletionFunc{
		"find --after":     cli.Freely,
		"find --kind":      cli.OneOf("share", "topic"),
		"invite --access":  cli.OneOf(grants.AccessWords(grants.AskedAccesses)...),
		"reason":           cli.Freely,
		"request --access": cli.OneOf(grants.AccessWords(grants.AskedAccesses)...),
		"request --until":  cli.Freely,
	},
	Free: []string{"address", "agents", "guest", "id-prefixes", "module", "server"},
}
