// Package files has the commands that keep a cluster's objects in files: export, diff and apply.
package files

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
)

// Commands returns the commands of this family.
func Commands() []*cobra.Command { return []*cobra.Command{newExport(), newDiff(), newApply()} }

// reach waits for the control plane. It returns a context without a deadline, because large files take many requests, and each request
// has a limit of its own.
func reach(ctx context.Context, o *cli.Operator) (context.Context, error) {
	_, err := o.Client.Rights(ctx)
	return o.Life, err
}

// Completions says what a shell offers for the arguments of this family.
var Completions = cli.Completions{Arguments: map[string]cobra.CompletionFunc{"FILE": cli.AnyFile}}
