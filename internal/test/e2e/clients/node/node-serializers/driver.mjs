// Confluent's serializers for Protobuf and JSON Schema. internal/test/e2e/security_serializers_test.go has the commands.
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";

const require = createRequire(import.meta.url);
const [verb, url, folder, ...values] = process.argv.slice(2);
if (verb === "version") {
  console.log("schemaregistry", require("./package.json").dependencies["@confluentinc/schemaregistry"]);
  process.exit(0);
}
const sr = require("@confluentinc/schemaregistry");
const { create, createFileRegistry, fromBinary } = require("@bufbuild/protobuf");
const { FileDescriptorSetSchema } = require("@bufbuild/protobuf/wkt");

const client = new sr.SchemaRegistryClient({ baseURLs: [url] });
const file = (name) => readFileSync(`${folder}/${name}`);
const { VALUE } = sr.SerdeType;

if (verb === "write") {
  const order = { by: "node", total: { cents: 7 } };
  const type = createFileRegistry(fromBinary(FileDescriptorSetSchema, file("descriptors"))).getMessage("shop.Order");
  const protobuf = new sr.ProtobufSerializer(client, VALUE, { autoRegisterSchemas: true });
  protobuf.registry.add(type);
  console.log((await protobuf.serialize("in-protobuf", create(type, order))).toString("hex"));

  const { version } = await client.registerFullResponse("money.json", { schemaType: "JSON", schema: `${file("money.json")}` });
  const references = [{ name: "money.json", subject: "money.json", version }];
  await client.register("in-json-value", { schemaType: "JSON", schema: `${file("order.json")}`, references });
  const json = new sr.JsonSerializer(client, VALUE, { useLatestVersion: true, validate: true });
  console.log((await json.serialize("in-json", order)).toString("hex"));
}
const readers = [
  ["in-protobuf", new sr.ProtobufDeserializer(client, VALUE, {})],
  ["in-json", new sr.JsonDeserializer(client, VALUE, { validate: true })],
];
for (const [i, value] of values.entries()) {
  const [topic, reader] = readers[i % 2];
  console.log(JSON.stringify(await reader.deserialize(topic, Buffer.from(value, "hex")), ["by", "total", "cents"]));
}
