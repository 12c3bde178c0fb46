package schemas

import (
	"context"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/table"
)

// TableFormat returns the format for a topic's table if nobody has chosen one. plain is that for a topic without schemas.
func TableFormat(ctx context.Context, o *cli.Operator, name, plain string) (string, error) {
	all, err := o.Client.ListTopicSchemas(ctx, &controlpb.ListTopicSchemasRequest{Topic: name})
	switch {
	case schema.CodeOf(err) == schema.NoSubject: // creating the table says what is missing
	case err != nil:
		return "", err
	case len(all) == 1 && all[0].GetType() == schema.JSON: // a filter has left values without a schema
		return table.JSON, nil
	case len(all) == 1 && (all[0].GetLatest() != 0 || all[0].GetAwaitsSchema() || all[0].GetRegistry() != ""):
		return table.Registry, nil
	}
	return plain, nil
}
