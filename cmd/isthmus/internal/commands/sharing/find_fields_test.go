package sharing

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// slowParser never answers for the topic huge.
type slowParser struct{}

func (slowParser) ListTopicSchemas(ctx context.Context, r *controlpb.ListTopicSchemasRequest) ([]*controlpb.TopicSchemas, error) {
	if r.GetTopic() == "huge" {
		<-ctx.Done()
	}
	return []*controlpb.TopicSchemas{{Fields: []*schemapb.Field{{Path: "sku"}}}}, ctx.Err()
}

func TestASlowSchemaCostsOnlyItsFields(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		got, err := matchingFields(t.Context(), slowParser{}, client.ListingsPage{Entries: []client.ListingEntry{{Topic: "huge"}, {Topic: "orders"}}}, "sku")
		if fmt.Sprint(got) != "map[orders:[sku]]" || !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, %v", got, err)
		}
	})
}
