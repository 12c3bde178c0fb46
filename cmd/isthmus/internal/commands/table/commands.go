// Package table has isthmus table, which manages the Iceberg tables of topics and the logins of query engines.
package table

import "github.com/spf13/cobra"

// Commands returns the commands of this family.
func Commands() []*cobra.Command {
	return []*cobra.Command{newTable()}
}
