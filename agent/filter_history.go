package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// history implements mirror.Deps.SchemaHistory.
func (f filterSchemas) history(ctx context.Context, from *mirrorpb.Source, tag schema.Tag) iter.Seq2[[]*schemapb.Field, error] {
	return func(yield func([]*schemapb.Field, error) bool) {
		ids, err := f.versions(ctx, from, tag)
		if err != nil {
			yield(nil, err)
			return
		}
		for _, id := range ids {
			s, err := f.find(ctx, from, schema.Tag{ID: id}, time.Time{})
			parsed, found := s.(interface{ Fields() []*schemapb.Field })
			if !found {
				yield(nil, fmt.Errorf("read schema %d: %w", id, cmp.Or(err, errors.New("the source no longer has it"))))
				return
			}
			if !yield(parsed.Fields(), nil) {
				return
			}
		}
	}
}

// versions returns the ids of a source's schemas for values, oldest first.
func (f filterSchemas) versions(ctx context.Context, from *mirrorpb.Source, tag schema.Tag) (ids []int32, _ error) {
	if from.GetKafka() != "" {
		values, err := f.outsideOf(from)
		if err != nil {
			return nil, err
		}
		return values.Versions(ctx, from.GetTopic(), tag)
	}
	found, err := f.control.ListTopicSchemas(ctx, &controlpb.ListTopicSchemasRequest{Topic: from.GetTopic()})
	if err != nil {
		return nil, f.public(ctx, from, err)
	}
	for _, s := range found[0].GetSchemas() {
		if !s.GetKey() {
			ids = append(ids, s.GetId())
		}
	}
	return ids, nil
}
