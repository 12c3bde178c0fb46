"""Confluent's serializers for Protobuf and JSON Schema.

security_serializers_test.go and connect_schemas_test.go in internal/test/e2e have the commands.
"""

import json
import os
import pathlib
import sys

import confluent_kafka
from confluent_kafka import schema_registry as sr
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, message_factory


def main(verb, url, folder, *values):
    client = sr.SchemaRegistryClient({"url": url, "ssl.ca.location": os.environ.get("SSL_CERT_FILE")})
    files = pathlib.Path(folder)
    order = message_factory.GetMessages(descriptor_pb2.FileDescriptorSet.FromString((files / "descriptors").read_bytes()).file)["shop.Order"]
    protobuf, text = (SerializationContext(topic, MessageField.VALUE) for topic in ("in-protobuf", "in-json"))
    if verb in ("register", "reuse"):
        serializer = ProtobufSerializer(order, client, {"auto.register.schemas": verb == "register"})
        print(serializer(order(by=verb, total={"cents": 7}), protobuf).hex())
        return
    if verb == "write":
        by_record = {"subject.name.strategy": sr.record_subject_name_strategy}
        money = client.register_schema_full_response("money.json", sr.Schema((files / "money.json").read_text(), "JSON"))
        schema = sr.Schema((files / "order.json").read_text(), "JSON", [sr.SchemaReference("money.json", "money.json", money.version)])
        print(ProtobufSerializer(order, client, by_record)(order(by="python", total={"cents": 7}), protobuf).hex())
        print(JSONSerializer(schema, client, conf=by_record)({"by": "python", "total": {"cents": 7}}, text).hex())
        return
    for first, second in zip(values[::2], values[1::2], strict=True):
        message = ProtobufDeserializer(order, schema_registry_client=client)(bytes.fromhex(first), protobuf)
        print(json.dumps({"by": message.by, "total": {"cents": message.total.cents}}))
        print(json.dumps(JSONDeserializer(None, schema_registry_client=client)(bytes.fromhex(second), text)))


if sys.argv[1] == "version":
    print("confluent-kafka", confluent_kafka.__version__)
else:
    main(*sys.argv[1:])
