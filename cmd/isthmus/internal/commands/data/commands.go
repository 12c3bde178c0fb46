// Package data has the commands for records: produce, consume, topic, erase, recover, schema, consumer-group, transaction and bench.
package data

import (
	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
)

// Commands returns the commands of this family.
func Commands() []*cobra.Command {
	return []*cobra.Command{newProduce(), newConsume(), newTopic(), newErase(), newRecover(), newSchema(), newConsumerGroup(), newTransaction(), newBench()}
}

// ForConsole returns the commands that the console's forms may run.
func ForConsole() []*cobra.Command {
	return []*cobra.Command{newTopic(), newConsumerGroup(), cli.Parent("schema", "", "", newSchemaAlter())}
}
