package access

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/shares"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/jobs"
)

func newShareClaim() *cobra.Command {
	cmd := &cobra.Command{
		Use: "claim NAME", Short: "Mark a share's objects as belonging to this cluster, if the mark is missing", Args: cobra.ExactArgs(1),
		Long: `claim stores the object CLUSTER/data/SHARE/.owner, which marks the objects of a share as belonging to this cluster. Agents with the
role jobs delete nothing without it. They store it themselves when they first work for a share, so you need this command only if somebody
has deleted the object. It uses your credentials. If the objects belong to another cluster, it changes nothing and fails.`,
		Example: "  isthmus share claim orders",
	}
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) (err error) {
		b, err := shares.Open(ctx, o, args[0])
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, b.Close()) }()
		marker, err := jobs.Marker(b.Status.ClusterID)
		if err != nil {
			return err
		}
		key, body := segment.MarkerKey(b.Status.Cluster, b.Share.Name), [][]byte{marker}
		result := "written"
		if err := b.PutNew(ctx, key, body, objstore.Sum(body)); errors.Is(err, objstore.ErrExists) {
			there, err := b.GetRange(ctx, key, 0, -1)
			if err != nil {
				return fmt.Errorf("read the marker of share %s: %w", b.Share.Name, err)
			}
			if string(there) != string(marker) {
				return fmt.Errorf("share %s: %s is there and says %.200q. If no other cluster uses these objects, delete it and run this command again", b.Share.Name, key, there)
			}
			result = "was there"
		} else if err != nil {
			return fmt.Errorf("write the marker of share %s: %w", b.Share.Name, err)
		}
		return o.Print(map[string]any{"share": b.Share.Name, "key": key, "result": result}, "", [][]any{{key, result}})
	})
}
