// Package cloud has the commands for a cloud's permissions: iam prints and simulates policies, and doctor tests a role.
package cloud

import "github.com/spf13/cobra"

// Commands returns the commands of this family.
func Commands() []*cobra.Command {
	return []*cobra.Command{newIAM(), newDoctor()}
}
