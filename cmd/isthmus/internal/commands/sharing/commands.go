// Package sharing has the commands that bring two accounts together: invite, join, find and request.
package sharing

import "github.com/spf13/cobra"

// Commands returns the commands of this family.
func Commands() []*cobra.Command {
	return []*cobra.Command{newInvite(), newJoin(), newFind(), newRequest()}
}

// ForConsole returns the commands that the console's forms may run.
func ForConsole() []*cobra.Command {
	return []*cobra.Command{newInvite(), newRequest()}
}
