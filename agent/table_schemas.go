package agent

import (
	"context"
	"slices"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/table/columns"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// tableSchemas asks only for the schemas of one topic. A worker sees many shares, and a forged id must not put another's fields into a table.
func (a *Agent) tableSchemas(name string, id topic.ID) columns.TopicSchemas {
	return func(ctx context.Context, tag schema.Tag) (*schemapb.Bundle, error) {
		got, err := a.client.FindSchema(ctx, &controlpb.FindSchemaRequest{Id: tag.ID, Guid: tag.GUIDBytes(), TopicId: id[:]})
		if schema.CodeOf(err) != schema.NoSchema {
			return got.GetBundle(), err
		}
		topics, failed := a.client.ListTopicSchemas(ctx, &controlpb.ListTopicSchemasRequest{Topic: name})
		if failed != nil {
			return nil, failed
		}
		if topics[0].GetLatest() == 0 && !slices.ContainsFunc(topics[0].GetWanted(), func(w *controlpb.WantedSchema) bool { return !w.GetKey() && !w.GetMissing() }) {
			return nil, columns.ErrNoSchemas
		}
		return nil, err
	}
}
