package console

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

var largeSchema = sync.OnceValue(func() *controlpb.TopicSchemas {
	t, w := &controlpb.TopicSchemas{}, largeWorld()
	for n := range 200 {
		t.Fields = append(t.Fields, &schemapb.Field{Path: fmt.Sprint("field", n, hostile), Type: hostile, Doc: w.text})
		t.Breaks = append(t.Breaks, &controlpb.SchemaBreak{Time: today.UnixMilli(), Changes: []string{fmt.Sprint("change", n), w.text}, Reason: hostile})
	}
	return t
})

// ListTopicSchemas gives every topic but the third a large schema.
func (w *world) ListTopicSchemas(_ context.Context, r *controlpb.ListTopicSchemasRequest) (all []*controlpb.TopicSchemas, _ error) {
	t := &controlpb.TopicSchemas{Topic: r.GetTopic(), TopicId: []byte{1}, Contract: true, Latest: 1, Type: "AVRO", Record: hostile, Registry: "corp", RegistryFault: hostile}
	switch r.GetTopic() {
	case topicName(3):
		return nil, schema.Errorf(schema.NoSubject, "no such topic")
	case "":
		for n := range 100 {
			all = append(all, &controlpb.TopicSchemas{Topic: topicName(n), Contract: true, Breaks: largeSchema().GetBreaks()})
		}
		return all, nil
	}
	t.Fields, t.Breaks = largeSchema().GetFields(), largeSchema().GetBreaks()
	return append(all, t), nil
}

func (w *world) ListSubjects(context.Context, *controlpb.ListSubjectsRequest) (*controlpb.ListSubjectsResponse, error) {
	return &controlpb.ListSubjectsResponse{Subjects: []*controlpb.Subject{{Level: "FULL"}}}, nil
}

func TestPagesShowSchemas(t *testing.T) {
	s := newSite(t)
	s.has("admin", "/topics/"+topicName(1), "field49", "50 of 200", "change199", "Contract<dd>yes", "Level<dd>FULL", "can't be copied", "/do/contract", "!/do/compatibility")
	s.has("member", "/topics/"+topicName(1), "field0", "!/do/contract")
	s.has("admin", "/topics/"+topicName(3), "!Contract")
	s.has("admin", "/topics", "Fields: field0", ">contract<", "break on")
	s.has("admin", "/topics?q=FIELD77", "Fields: field77")
	page := link("/groups/"+groupName(1), "topic", topicName(1))
	s.has("member", page, "\nschema.registry.url=https://a:2/registries/corp\n", "schema.registry.ssl.truststore.location=ca.pem", "basic.auth.user.info")
	s.has("member", page+"&client=librdkafka", "take schema.registry.url=https", "!\nschema.registry")
	s.has("member", page+"&client=flink", "'avro-confluent.url' = 'https://a:2/registries/corp',", "'format' = 'avro-confluent'")
}

// slowParser never sends the fields of one topic.
type slowParser struct{ source }

func (s slowParser) ListTopicSchemas(ctx context.Context, r *controlpb.ListTopicSchemasRequest) ([]*controlpb.TopicSchemas, error) {
	if r.GetFields() && r.GetTopic() == topicName(2) {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return s.source.ListTopicSchemas(ctx, r)
}

func TestASlowSchemaCostsOnlyItsFields(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t)
		s.console.sourceOf = func(p Person) source { return slowParser{s.people[p.Name]} }
		s.has("admin", "/topics", "Fields: field0", "Fields: (not read yet)")
	})
}
