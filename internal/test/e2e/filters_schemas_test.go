//go:build e2e && linux

package e2e

import (
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// showsValue prints a value as Confluent's deserializers for Python see it. For Protobuf, the class is made from the registry's schema.
const showsValue = `
import base64, json, sys
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory
from google.type import money_pb2

url, topic, value = sys.argv[1], sys.argv[2], bytes.fromhex(sys.argv[3])
client, context = SchemaRegistryClient({"url": url}), SerializationContext(topic, MessageField.VALUE)
pool = descriptor_pool.DescriptorPool()
pool.AddSerializedFile(money_pb2.DESCRIPTOR.serialized_pb)

def load(name, schema):
    for ref in schema.references or []:
        load(ref.name, client.get_version(ref.subject, ref.version, True, "serialized").schema)
    file = descriptor_pb2.FileDescriptorProto.FromString(base64.b64decode(schema.schema_str))
    file.name = name
    return pool.AddSerializedFile(file.SerializeToString())

if topic.startswith("avro"):
    shown = AvroDeserializer(client)(value, context)
else:
    order = load("order.proto", client.get_schema(int.from_bytes(value[1:5]), fmt="serialized")).message_types_by_name["Order"]
    message = ProtobufDeserializer(message_factory.GetMessageClass(order), schema_registry_client=client)(value, context)
    shown = json_format.MessageToDict(message, always_print_fields_with_no_presence=True, preserving_proto_field_name=True)
print(json.dumps(shown, sort_keys=True, separators=(",", ":")))
`

// TestDeserializersShowNoDroppedField lets a partner decode filtered records whose schemas have imports, defaults, and one type at two
// paths. Kafka Connect has Confluent's deserializer for Java, and shows a field's default in place of null.
func TestDeserializersShowNoDroppedField(t *testing.T) {
	t.Parallel()
	python, connect := openDriver(t, "python-serializers"), openDriver(t, "connect")
	x, _, partner := shareInPlayground(t, "read", "other")
	for name, text := range map[string]string{
		"show.py":      showsValue,
		"Address.avsc": `{"type":"record","name":"Address","fields":[{"name":"city","type":"string"},{"name":"zip","type":"int"}]}`,
		"avro.avsc": `{"type":"record","name":"Order","fields":[{"name":"id","type":"int"},{"name":"opted_out","type":"boolean","default":false},
			{"name":"state","type":[{"type":"string","connect.default":"PAID"},"null"],"default":"PAID"},{"name":"home","type":"Address"},{"name":"work","type":"Address"},
			{"name":"total","type":{"type":"record","name":"Money","fields":[{"name":"currency_code","type":"string"},{"name":"units","type":"long"}]}}]}`,
		"address.proto": `syntax = "proto3"; message Address { string city = 1; int32 zip = 2; }`,
		"protobuf.proto": `syntax = "proto3"; import "address.proto"; import "google/type/money.proto"; enum State { PAID = 0; REFUNDED = 1; }
			message Order { int32 id = 1; bool opted_out = 2; State state = 3; Address home = 4; Address work = 5; google.type.Money total = 6; }`,
		"order.jsonl": `{"id":1,"opted_out":true,"state":"REFUNDED","home":{"city":"Ulm","zip":89073},"work":{"city":"Oslo","zip":0},` +
			`"total":{"currency_code":"EUR","units":99}}` + "\n",
	} {
		succeeds(t, os.WriteFile(filepath.Join(x.dir, name), []byte(text), 0o600))
	}
	shop := x.with("ISTHMUS_PLAY=shop")
	for file, want := range map[string]string{
		"avro.avsc":      `{"home":{"city":"Ulm","zip":null},"id":1,"opted_out":null,"state":null,"total":{"currency_code":"EUR","units":null},"work":{"city":"Oslo","zip":0}}`,
		"protobuf.proto": `{"home":{"city":"Ulm"},"id":1,"total":{"currency_code":"EUR"},"work":{"city":"Oslo","zip":0}}`,
	} {
		source, _, _ := strings.Cut(file, ".")
		mirror := source + "-for-partner"
		shop.run("isthmus topic create --partitions 1 " + source)
		shop.run("isthmus schema add " + source + " " + file)
		shop.run("isthmus produce " + source + " --schema latest < order.jsonl")
		shop.run("isthmus invite create partner --account partner --yes --topic " + source + " --keep 'id,home.city,work.*,total.currency_code'")
		shop.run("isthmus mirror describe " + mirror + " --wait 1m")
		var value []byte
		eventually.True(t, "the partner reads "+mirror, func() bool {
			got := readAll(t, []*agent{partner}, mirror)
			if len(got) > 0 {
				value = got[0].Value
			}
			return value != nil
		})
		got := x.run(fmt.Sprintf("%s/venv/bin/python show.py http://%s %s %s", filepath.Dir(python.path), partner.kafka, mirror, hex.EncodeToString(value)))
		if !strings.Contains(got, want) {
			t.Errorf("Python shows %s, want %s", got, want)
		}
	}

	sink, file := startStandalone(t, connect, partner.kafka), filepath.Join(x.dir, "sink.txt")
	sink.configure("orders", fileStream+"SinkConnector", map[string]string{
		"topics": "avro-for-partner", "file": file, "consumer.override.group.id": "partner-orders",
		"value.converter": confluent + "connect.avro.AvroConverter", "value.converter.schema.registry.url": "http://" + partner.kafka,
	})
	const want = "Struct{id=1,home=Struct{city=Ulm},work=Struct{city=Oslo,zip=0},total=Struct{currency_code=EUR}}\n"
	if got := sink.writes("orders", file, 1); got != want {
		t.Errorf("Java shows %s, want %s", got, want)
	}
}
