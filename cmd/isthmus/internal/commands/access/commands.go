// Package access has the commands that say which group may use which share: share, group, grant, binding, access, why, revoke and whoami.
package access

import "github.com/spf13/cobra"

// Commands returns the commands of this family.
func Commands() []*cobra.Command {
	return []*cobra.Command{newShare(), newGroup(), newGrant(), newBinding(), newAccess(), newWhy(), newRevoke(), newWhoami()}
}

// ForConsole returns the commands that the console's forms may run.
func ForConsole() []*cobra.Command {
	return []*cobra.Command{newGrant(), newAccess(), newRevoke()}
}
