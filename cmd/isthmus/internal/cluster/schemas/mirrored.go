package schemas

import (
	"context"
	"fmt"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
	"github.com/isthmusdata/isthmus/internal/schema/formats/shape"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// Finder is a Source that also has the texts of schemas.
type Finder interface {
	Source
	FindSchema(context.Context, *controlpb.FindSchemaRequest) (*controlpb.FindSchemaResponse, error)
}

// Parsed reads one schema of a topic.
func Parsed(ctx context.Context, c Finder, t *controlpb.TopicSchemas, id int32) (parsed *formats.Schema, _ error) {
	found, err := c.FindSchema(ctx, &controlpb.FindSchemaRequest{TopicId: t.GetTopicId(), Id: id})
	if err == nil {
		parsed, err = formats.Parse(found.GetBundle())
	}
	if err != nil {
		return nil, fmt.Errorf("read schema %d: %w", id, err)
	}
	return parsed, nil
}

// Mirrored names the topic of this cluster that has the schemas of a mirror's source.
type Mirrored struct {
	Topic string // empty: there is none yet
	Kafka bool   // the source is at Kafka, so Topic is the mirror itself
}

// Fields is OfTopic with the fields that the mirror's filter gets to see. The control plane lists only those that pass a topic's filter,
// so the fields of a source at Kafka come from the schema's text.
func (m Mirrored) Fields(ctx context.Context, c Finder) (*controlpb.TopicSchemas, error) {
	if m.Topic == "" {
		return nil, nil
	}
	t, err := OfTopic(ctx, c, m.Topic, !m.Kafka)
	if err != nil || !m.Kafka || t.GetLatest() == 0 {
		return t, err
	}
	parsed, err := Parsed(ctx, c, t, t.GetLatest())
	if schema.CodeOf(err) == schema.InvalidSchema { // as the control plane answers. An owner must still be able to narrow the filter
		t.Fields = []*schemapb.Field{{Path: shape.More, Doc: "The fields can't be listed: " + err.Error()}}
		return t, nil
	} else if err != nil {
		return nil, fmt.Errorf("topic %s: %w", m.Topic, err)
	}
	t.Type, t.Record, t.Fields = parsed.Type(), parsed.Record(), parsed.Fields()
	return t, nil
}
