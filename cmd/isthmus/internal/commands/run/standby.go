package run

import (
	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
)

func newStandby() *cobra.Command {
	return cli.Parent("standby", "Keep a copy of the whole cluster in a second bucket, and move to it",
		`  isthmus standby create 's3://acme-us?region=us-east-1'
  isthmus status`,
		newStandbyCreate(),
		newStandbyRun(),
		newStandbyDelete(),
		newStandbySwitch(),
		newStandbyFailover(),
	)
}
