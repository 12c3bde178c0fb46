//go:build e2e

package cluster

import (
	"encoding/json"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/test/standin/registry"
)

// TestFiltersDeriveSchemas: the agent that filters has only the role mirror. The partner decodes with the schemas that its own agent serves.
func TestFiltersDeriveSchemas(t *testing.T) {
	t.Parallel()
	l := startControl(t)
	operator, bound := l.dialControl(), &boundCluster{testCluster: l}
	l.operate("share", "create", "out", "--bucket", l.bucket)
	for _, g := range []client.AccessGrant{
		{Name: "write", Group: "prod", Share: "default", Access: "produce", Create: true},
		{Name: "read", Group: "analytics", Share: "out", Access: "fetch"},
	} {
		l.must(operator.PutGrant(l.ctx, g))
	}
	versions := []registry.Version{
		{Subject: "carts-value", Version: 1, ID: 7, Type: schema.Avro, Schema: `{"type":"record","name":"Cart","fields":[
			{"name":"tenant","type":"string"},{"name":"id","type":"int"},{"name":"mail","type":"string"}]}`},
		{Subject: "carts-value", Version: 2, ID: 8, Type: schema.Protobuf, Schema: `syntax = "proto3";
			message Cart { string tenant = 1; int32 id = 2; string mail = 3; }`},
	}
	kafka, err := kfake.NewCluster(kfake.SeedTopics(1, "carts"))
	l.must(err)
	t.Cleanup(kafka.Close)
	_, source := bound.startOutside("old", versions)
	file := strings.TrimPrefix(source, "old=")
	text, err := os.ReadFile(file)
	l.must(err)
	l.must(os.WriteFile(file, fmt.Appendf(text, "\nkafka: {brokers: [%q], topics: [carts]}", kafka.ListenAddrs()[0]), 0o600))
	l.addAgent("prod-1", "prod", rolesOf("produce"))
	l.addAgent("analytics-1", "analytics", rolesOf("fetch"))
	l.addAgent("mirror-1", "prod", rolesOf("mirror"), func(c *agent.Config) { c.Sources, c.Kafka = []string{source}, l.address("prod-1") })
	partner := bound.registryAt("analytics-1", "")

	parse := func(v registry.Version) *formats.Schema {
		s, err := formats.Parse(&schemapb.Bundle{Schema: &schemapb.Schema{Type: v.Type, Text: v.Schema}})
		l.must(err)
		return s
	}
	// passes writes a record that fails the condition, one with an unknown id, and one that passes.
	passes := func(v registry.Version, producer, consumer *kgo.Client, topic, registryPath string) {
		for i, tenant := range []string{"other", "acme", "acme"} {
			payload, err := parse(v).FromJSON(fmt.Appendf(nil, `{"tenant":%q,"id":%d,"mail":"secret"}`, tenant, i))
			l.must(err)
			l.produce(producer, &kgo.Record{Topic: topic, Value: append(schema.AppendID(nil, int32(v.ID+i%2*1000)), payload...)})
		}
		value := l.poll(consumer, 1)[0].Value
		tag, payload, _ := schema.CutTag(value)
		ask := fmt.Sprintf("GET %s/schemas/ids/%d", registryPath, tag.ID)
		partner.awaits(ask + " => 200 Cart")
		line, err := parse(decode[registry.Version](t, strings.TrimPrefix(partner.send(ask), "200 "))).ToJSON(payload)
		want := map[string]string{schema.Avro: `{"tenant":null,"id":2,"mail":null}`, schema.Protobuf: `{"id":2}`}[v.Type]
		if err != nil || string(line) != want || strings.Contains(string(value), "secret") {
			t.Errorf("%s of %s: %q is %s, %v", v.Type, topic, value, line, err)
		}
		if topic == "carts" { // the mirror has the versions of the outside registry
			partner.awaits(fmt.Sprintf(`GET %s/subjects/baskets-value/versions/%d => 200 "id":%d`, registryPath, v.Version, tag.ID))
		}
	}
	mirror := func(name, from string) *kgo.Client {
		l.operate("mirror", "create", name, "--from", from, "--share", "out", "--group", "prod", "--freshness", "100ms", "--yes",
			"--format", "registry", "--where", "tenant=acme", "--keep", "id")
		return l.client("analytics", kgo.ConsumeTopics(name), kgo.MetadataMaxAge(100*time.Millisecond), kgo.FetchMaxWait(100*time.Millisecond))
	}
	baskets := mirror("baskets", "old/carts")
	for _, v := range versions {
		passes(v, l.client("prod", kgo.SeedBrokers(kafka.ListenAddrs()[0])), baskets, "carts", "/registries/old")

		topic := strings.ToLower(v.Type)
		l.create(topic, 1)
		body, err := json.Marshal(registry.Version{Type: v.Type, Schema: v.Schema})
		l.must(err)
		id, _ := bound.registryAt("prod-1", "").registers(topic+"-value", string(body))
		v.ID, err = strconv.Atoi(id)
		l.must(err)
		passes(v, l.client("prod"), mirror(topic+"-acme", topic), topic, "")
	}
}
