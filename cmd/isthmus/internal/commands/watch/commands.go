// Package watch has the commands that show how a cluster is doing: status, health, top, console, audit and cost.
package watch

import (
	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/console"
)

// Commands returns the commands of this family. forms runs the commands behind the console's forms.
func Commands(forms console.Runner) []*cobra.Command {
	return []*cobra.Command{newStatus(), newHealth(), newTop(), newConsole(forms), newAudit(), newCost()}
}

// ForConsole returns the commands that the console's forms may run.
func ForConsole() []*cobra.Command {
	return []*cobra.Command{newCost()}
}
