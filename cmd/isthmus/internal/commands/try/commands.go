// Package try has demo and playground, which run a whole cluster in one process.
package try

import (
	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/console"
)

// Commands returns the commands of this family. forms runs the commands behind the console's forms.
func Commands(forms console.Runner) []*cobra.Command {
	return []*cobra.Command{newDemo(forms), newPlayground()}
}
