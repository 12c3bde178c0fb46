// Package run has the commands that run and repair a cluster: control, agent, catalog, standby, session and segment.
package run

import (
	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/console"
)

// Commands returns the commands of this family. forms runs the commands behind the console's forms.
func Commands(forms console.Runner) []*cobra.Command {
	return []*cobra.Command{newControl(forms), newAgent(), newCatalog(), newStandby(), newSession(), newSegment()}
}
