package columns

import context "context"
import schema "github.com/isthmusdata/isthmus/internal/schema"
import schemapb "github.com/isthmusdata/isthmus/internal/schema/schemapb"

type RegistryClient struct {
	_ int // unexported fields
}

type TopicSchemas func(ctx context.Context, tag schema.Tag) (*schemapb.Bundle, error)
