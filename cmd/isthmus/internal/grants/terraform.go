package grants

import (
	"context"
	"errors"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// TerraformsObjects returns the entries of the cluster's access file, or nil if it has none.
func TerraformsObjects(ctx context.Context, o *cli.Operator) (*controlpb.AccessFile, error) {
	facts, err := o.Client.FileFacts(ctx)
	if errors.Is(err, client.ErrDenied) { // such a caller may change nothing either
		return nil, nil
	}
	return facts.GetAccessFile(), err
}
