// Package users has the commands for a group's Kafka clients: user, acl and quota.
package users

import "github.com/spf13/cobra"

// Commands returns the commands of this family.
func Commands() []*cobra.Command {
	return []*cobra.Command{newUser(), newACL(), newQuota()}
}
