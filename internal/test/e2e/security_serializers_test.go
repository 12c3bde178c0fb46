//go:build e2e && linux

package e2e

import (
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/bufbuild/protocompile"
	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/isthmusdata/isthmus/internal/test/e2e/security"
)

var orderSchemas = map[string]string{
	"money.proto": `syntax = "proto3"; package shop; message Money { int32 cents = 1; }`,
	"order.proto": `syntax = "proto3"; package shop; import "money.proto"; message Order { string by = 1; Money total = 2; }`,
	"money.json":  `{"type":"object","properties":{"cents":{"type":"integer"}},"required":["cents"]}`,
	"order.json":  `{"title":"Order","type":"object","properties":{"by":{"type":"string"},"total":{"$ref":"money.json"}}}`,
}

// serializersCross lets Python, Go and Node.js each write an order in A, in Protobuf and in JSON Schema, with a reference and with a
// naming strategy of its own. All three read each order in B. The drivers only serialize:
//
//	driver write URL FOLDER         prints both values in hex. FOLDER has orderSchemas, and their descriptors
//	driver read URL FOLDER HEX HEX  prints both as JSON
func (w *twoAccounts) serializersCross() {
	w.t.Helper()
	dir, topics := orderFolder(w.t), []string{"in-protobuf", "in-json"}
	for _, name := range topics {
		w.operator("topic", "create", name, "--partitions", "1", "--share", ownShare)
	}
	run := func(language string, in security.VPC, a *agent, verb string, values ...string) []string {
		if language == "go" {
			client, err := sr.NewClient(sr.URLs("https://"+a.kafka), sr.HTTPClient(in.Client(w.roots)))
			w.check(err)
			if verb == "write" {
				return w.goWrites(client)
			}
			return []string{w.goReads(client, values[0]), w.goReads(client, values[1])}
		}
		p := w.startIn(in, []string{"SSL_CERT_FILE=" + w.ca.File(), "NODE_EXTRA_CA_CERTS=" + w.ca.File()}, openDriver(w.t, language+"-serializers").path,
			append([]string{verb, "https://" + a.kafka, dir}, values...)...)
		p.ends()
		return regexp.MustCompile(`(?m)^(00[0-9a-f]+|\{.*)$`).FindAllString(p.output(), -1)
	}
	languages := []string{"python", "go", "node"} // only the last uses the topics' subjects, so the others' schemas come with their records
	producer, consumer := w.kafka(w.net.A, w.prod), w.kafka(w.net.B, w.analytics, kgo.ConsumeTopics(topics...), kgo.FetchMaxWait(100*time.Millisecond))
	defer producer.Close()
	defer consumer.Close()
	for _, writer := range languages {
		var arrived []string
		for i, value := range run(writer, w.net.A, w.prod[0], "write") {
			w.check(producer.ProduceSync(w.brief(), &kgo.Record{Topic: topics[i], Value: w.fromHex(value)}).FirstErr())
			fetched := consumer.PollRecords(w.brief(), 1)
			w.check(fetched.Err())
			arrived = append(arrived, hex.EncodeToString(fetched.Records()[0].Value))
		}
		for _, reader := range languages {
			got := strings.ReplaceAll(strings.Join(run(reader, w.net.B, w.analytics[0], "read", arrived...), ""), " ", "")
			if want := fmt.Sprintf(`{"by":%q,"total":{"cents":7}}`, writer); got != want+want {
				w.t.Errorf("%s reads %s, want %s twice", reader, got, want)
			}
		}
	}
}

func (w *twoAccounts) fromHex(text string) []byte {
	b, err := hex.DecodeString(text)
	w.check(err)
	return b
}

// orderFolder returns a folder with orderSchemas and their descriptors.
func orderFolder(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range orderSchemas {
		succeeds(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	order := compiled(t, orderSchemas, "order.proto")
	descriptors, err := proto.Marshal(&descriptorpb.FileDescriptorSet{File: []*descriptorpb.FileDescriptorProto{
		protodesc.ToFileDescriptorProto(order.Imports().Get(0)), protodesc.ToFileDescriptorProto(order),
	}})
	succeeds(t, err)
	succeeds(t, os.WriteFile(filepath.Join(dir, "descriptors"), descriptors, 0o600))
	return dir
}

func compiled(t *testing.T, files map[string]string, name string) protoreflect.FileDescriptor {
	t.Helper()
	compiler := protocompile.Compiler{Resolver: &protocompile.SourceResolver{Accessor: protocompile.SourceAccessorFromMap(files)}}
	all, err := compiler.Compile(t.Context(), name)
	succeeds(t, err)
	return all[0]
}

func (w *twoAccounts) goWrites(client *sr.Client) []string {
	value := func(subject, extension string, kind sr.SchemaType, body string) string {
		money, err := client.CreateSchema(w.brief(), "money"+extension, sr.Schema{Type: kind, Schema: orderSchemas["money"+extension]})
		w.check(err)
		order, err := client.CreateSchema(w.brief(), subject, sr.Schema{
			Type: kind, Schema: orderSchemas["order"+extension], References: []sr.SchemaReference{{Name: money.Subject, Subject: money.Subject, Version: money.Version}},
		})
		w.check(err)
		if money.Version != 1 {
			w.t.Errorf("%s is version %d as text, and version 1 as Python sends it", money.Subject, money.Version)
		}
		return fmt.Sprintf("00%08x%x", order.ID, body)
	}
	return []string{
		value("in-protobuf-shop.Order", ".proto", sr.TypeProtobuf, "\x00\x0a\x02go\x12\x02\x08\x07"),
		value("in-json-Order", ".json", sr.TypeJSON, `{"by":"go","total":{"cents":7}}`),
	}
}

// goReads decodes a value with nothing but what the registry answers.
func (w *twoAccounts) goReads(client *sr.Client, value string) string {
	id, body, err := new(sr.ConfluentHeader).DecodeID(w.fromHex(value))
	w.check(err)
	found, err := client.SchemaByID(w.brief(), id)
	w.check(err)
	files := map[string]string{"root": found.Schema}
	for _, ref := range found.References {
		imported, err := client.SchemaByVersion(w.brief(), ref.Subject, ref.Version)
		w.check(err)
		files[ref.Name] = imported.Schema.Schema
	}
	if found.Type == sr.TypeProtobuf {
		m := dynamicpb.NewMessage(compiled(w.t, files, "root").Messages().Get(0))
		w.check(proto.Unmarshal(body[1:], m))
		return protojson.MarshalOptions{}.Format(m)
	}
	parsed := func(text string) any {
		v, err := jsonschema.UnmarshalJSON(strings.NewReader(text))
		w.check(err)
		return v
	}
	compiler := jsonschema.NewCompiler()
	for name, text := range files {
		w.check(compiler.AddResource(name, parsed(text)))
	}
	validator, err := compiler.Compile("root")
	w.check(err)
	w.check(validator.Validate(parsed(string(body))))
	return string(body)
}
