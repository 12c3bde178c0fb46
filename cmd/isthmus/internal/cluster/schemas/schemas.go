// Package schemas asks the control plane about schemas and describes them, for commands, files and the console.
package schemas

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
)

// Source is a client of the control plane.
type Source interface {
	ListTopicSchemas(context.Context, *controlpb.ListTopicSchemasRequest) ([]*controlpb.TopicSchemas, error)
}

// OfTopic returns nil if the caller may not see those of the topic.
func OfTopic(ctx context.Context, c Source, topic string, fields bool) (*controlpb.TopicSchemas, error) {
	found, err := c.ListTopicSchemas(ctx, &controlpb.ListTopicSchemasRequest{Topic: topic, Fields: fields})
	switch {
	case schema.CodeOf(err) == schema.NoSubject:
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("read the schemas of topic %s: %w", topic, err)
	}
	return found[0], nil
}

// OfAll returns the topics that have schemas or settings for them, by name.
func OfAll(ctx context.Context, c Source) ([]*controlpb.TopicSchemas, error) {
	return c.ListTopicSchemas(ctx, &controlpb.ListTopicSchemasRequest{})
}

// Matching returns the paths of the fields that have one of the words of a search in their path or doc.
func Matching(fields []*schemapb.Field, search string) (paths []string) {
	wanted := strings.Fields(strings.ToLower(search))
	for _, f := range fields {
		path, doc := strings.ToLower(f.GetPath()), strings.ToLower(f.GetDoc())
		if slices.ContainsFunc(wanted, func(word string) bool { return strings.Contains(path, word) || strings.Contains(doc, word) }) {
			paths = append(paths, f.GetPath())
		}
	}
	return paths
}

// URL returns what clients set as schema.registry.url for an agent's address. registry is a topic's outside registry, or empty.
func URL(address string, tls bool, registry string) string {
	if registry != "" {
		address += "/registries/" + registry
	}
	if tls {
		return "https://" + address
	}
	return "http://" + address
}

// Registry describes a topic's outside registry. It is empty if there is none.
func Registry(t *controlpb.TopicSchemas) string {
	text := t.GetRegistry()
	if t.GetRegistryGroup() != "" {
		text += ", copied by group " + t.GetRegistryGroup()
	}
	if t.GetImporting() {
		text += ", importing"
	}
	if t.GetPromoted() {
		text += ", promoted"
	}
	return text
}

// StaysBehind is the warning for a mirror of Kafka that another group takes over. It is empty if no registry stays with an earlier group.
func StaysBehind(t *controlpb.TopicSchemas, group string) string {
	if t.GetRegistry() == "" || t.GetRegistryGroup() == group {
		return ""
	}
	return fmt.Sprintf("the registry %s stays with group %s, so readers may get no new schemas. This moves it with all its topics: "+
		"isthmus topic alter %s --registry %[1]s --registry-group %[4]s", t.GetRegistry(), t.GetRegistryGroup(), t.GetTopic(), group)
}

// NoSchemaYet is the warning for a topic with a contract and without a schema for its values.
func NoSchemaYet(topic, registry string) string {
	remedy := "isthmus schema add " + topic + " FILE"
	if registry != "" {
		remedy = "isthmus schema import " + registry
	}
	return fmt.Sprintf("topic %s has no schema yet, so its contract refuses every record with a value until it gets one: %s", topic, remedy)
}

// SuggestContract notes the topics of some grants that have schemas and no contract. An error only costs the note.
func SuggestContract(ctx context.Context, o *cli.Operator, granted ...client.AccessGrant) {
	all, err := OfAll(ctx, o.Client)
	if err != nil {
		o.Note("cannot check whether the topics have contracts: %v", err)
	}
	var names []string
	for _, t := range all {
		covers := func(g client.AccessGrant) bool {
			return g.Share == t.GetShare() && (g.Topic == "" || g.Topic == t.GetTopic() || (g.Prefix && strings.HasPrefix(t.GetTopic(), g.Topic)))
		}
		if t.GetLatest() != 0 && !t.GetContract() && slices.ContainsFunc(granted, covers) {
			names = append(names, t.GetTopic())
		}
	}
	if len(names) > 0 {
		o.Note("a producer can change the schema of %s so that readers fail. A contract refuses that: isthmus topic alter %s --contract", Few(names), names[0])
	}
}

// Few lists the first names, and counts the others.
func Few(names []string) string {
	const most = 5
	if len(names) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
	}
	return strings.Join(names, ", ")
}
