//go:build e2e

package cluster

import (
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/formats"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/standin/registry"
)

// TestAHashFollowsItsFieldAtKafka has a second playground in the place of Kafka. The subjects are named after records. Only a deleted version,
// which no record uses, tells that the renamed fields are hashed.
func TestAHashFollowsItsFieldAtKafka(t *testing.T) {
	t.Parallel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	const (
		proto3  = `syntax = "proto3"; package shop; `
		user    = proto3 + `import "c.proto"; message User { string address = 1; string email = 3; Contact c = 2; string city = 4; }`
		contact = proto3 + `message Contact { string tel = 1; string phone = 2; }`
		guest   = `{"type":"record","name":"shop.Guest","fields":[{"name":"address","type":"string"%s},{"name":"email","type":"string"},
			{"name":"c","type":"null"},{"name":"city","type":"string"}]}`
	)
	imports := func(version int) []registry.Reference {
		return []registry.Reference{{Name: "c.proto", Subject: "c.proto", Version: version}}
	}
	versions := []registry.Version{
		{Subject: "c.proto", Version: 1, ID: 1, Type: schema.Protobuf, Deleted: true, Schema: proto3 + `message Contact { string phone = 1; }`},
		{Subject: "c.proto", Version: 2, ID: 2, Type: schema.Protobuf, Schema: contact},
		{
			Subject: "shop.User", Version: 1, ID: 3, Type: schema.Protobuf, Deleted: true, References: imports(1),
			Schema: proto3 + `import "c.proto"; message User { string email = 1; Contact c = 2; }`,
		},
		{Subject: "shop.Guest", Version: 1, ID: 4, Deleted: true, Schema: fmt.Sprintf(guest, `,"aliases":["email"]`)},
		{Subject: "shop.Guest", Version: 5, ID: 5, Schema: fmt.Sprintf(guest, "")},
	}
	const newest = 30
	for id := 10; id <= newest; id++ {
		versions = append(versions, registry.Version{Subject: "shop.User", Version: id, ID: id, Type: schema.Protobuf, References: imports(2), Schema: fmt.Sprint(user, " // ", id)})
	}
	outside := &registry.Server{}
	outside.Set(versions...)
	server := httptest.NewServer(outside)
	t.Cleanup(server.Close)

	prod, dir, file := play(t), t.TempDir(), filepath.Join(t.TempDir(), "prod.yaml")
	must(os.WriteFile(file, fmt.Appendf(nil, "kafka: {brokers: [%q], topics: [users]}\nregistry: {url: %q, user: %s, password: %s, subjects: [shop.*]}",
		prod.kafka, server.URL, registry.User, registry.Password), 0o600))
	newDesk(t, "ISTHMUS_CONTROL="+prod.control).runs("topic create users --partitions 1")
	producer, err := kgo.NewClient(kgo.SeedBrokers(prod.kafka))
	must(err)
	t.Cleanup(producer.Close)
	produce := func(id int32, kind, text, value string) {
		s, err := formats.Parse(&schemapb.Bundle{Schema: &schemapb.Schema{Type: kind, Text: text}})
		must(err)
		payload, err := s.FromJSON([]byte(value))
		must(err)
		must(producer.ProduceSync(t.Context(), &kgo.Record{Topic: "users", Value: append(schema.AppendID(nil, id), payload...)}).FirstErr())
	}
	digest, want := regexp.MustCompile(`[0-9a-f]{32}`), ""
	for round := range 2 { // after a restart, the agent must learn the names again
		p := play(t, "--dir", dir, "--source", "prod="+file)
		d := newDesk(t, "ISTHMUS_CONTROL="+p.control, "ISTHMUS_BROKERS="+p.kafka)
		if round == 0 {
			d.runs("mirror create m --from prod/users --share out --format registry --keep * --hash email,c.phone --wait 0")
		}
		produce(newest, schema.Protobuf, proto3+`message User { string address = 1; string email = 3; Contact c = 2; string city = 4; }
			message Contact { string tel = 1; string phone = 2; }`, `{"address":"a","email":"b","c":{"tel":"c","phone":"d"},"city":"Ulm"}`)
		produce(5, schema.Avro, fmt.Sprintf(guest, ""), `{"address":"a","email":"b","c":null,"city":"Ulm"}`)
		want += `{"address":"#","email":"#","c":{"tel":"#","phone":"#"},"city":"Ulm"}` + "\n" + `{"address":"#","email":"#","c":null,"city":"Ulm"}` + "\n"
		eventually.Succeeds(t, "the mirror has the hashes", func() error {
			if got := digest.ReplaceAllString(d.runs("consume m"), "#"); got != want {
				return fmt.Errorf("it has %s", got)
			}
			return nil
		})
		p.stops()
	}
}
