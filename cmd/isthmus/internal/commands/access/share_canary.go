package access

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reading"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/shares"
)

func newShareCanary() *cobra.Command {
	cmd := &cobra.Command{
		Use: "canary NAME", Short: "Write the canary to a share's bucket, if there is none", Args: cobra.ExactArgs(1),
		Long: `canary stores the object CLUSTER/_isthmus/canary in a share's bucket. Until an agent with the role jobs has marked the share, agents
read it to find out whether an object that they can't read is missing, or whether they have lost access. The command uses your
credentials, because neither agents nor the control plane may write there. The Terraform module bucket also writes this object.`,
		Example: "  isthmus share canary orders",
	}
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		c, err := reading.Of(ctx, o.Client, reading.AccessConfig, reading.Status)
		if err != nil {
			return err
		}
		s, err := shareObject.find(ctx, o, c.AccessConfig, args[0])
		if err != nil {
			return err
		}
		result, err := shares.WriteCanary(ctx, c.Status.Cluster, s)
		if err != nil {
			return err
		}
		key := agent.CanaryKey(c.Status.Cluster)
		return o.Print(map[string]any{"share": s.Name, "key": key, "result": result}, "", [][]any{{key, result}})
	})
}
