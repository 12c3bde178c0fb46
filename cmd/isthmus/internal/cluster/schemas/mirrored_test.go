package schemas

import (
	"context"
	"testing"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// filtered is a topic whose filter drops the field total.
type filtered struct{}

func (filtered) ListTopicSchemas(_ context.Context, r *controlpb.ListTopicSchemasRequest) ([]*controlpb.TopicSchemas, error) {
	t := &controlpb.TopicSchemas{Topic: r.GetTopic(), Latest: 7}
	if r.GetFields() {
		t.Type, t.Fields = schema.Protobuf, []*schemapb.Field{{Path: "id"}}
	}
	return []*controlpb.TopicSchemas{t}, nil
}

func (filtered) FindSchema(context.Context, *controlpb.FindSchemaRequest) (*controlpb.FindSchemaResponse, error) {
	text := `syntax = "proto3"; message O { int32 id = 1; int32 total = 2; }`
	return &controlpb.FindSchemaResponse{Bundle: &schemapb.Bundle{Schema: &schemapb.Schema{Type: schema.Protobuf, Text: text}}}, nil
}

func TestASourceAtKafkaHasTheFieldsThatItsMirrorDrops(t *testing.T) {
	for m, want := range map[Mirrored]int{{"mirror", true}: 2, {"source", false}: 1} {
		if got, err := m.Fields(t.Context(), filtered{}); err != nil || len(got.GetFields()) != want || got.GetType() != schema.Protobuf {
			t.Errorf("%+v: %v, %v", m, got, err)
		}
	}
}
