package root

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/demo/local"
	"github.com/isthmusdata/isthmus/control/node"
	"github.com/isthmusdata/isthmus/internal/test/testca"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// shop is a cluster with one agent, whose clients need TLS and a password.
type shop struct {
	*testing.T
	dir, control, brokers string
	cluster               *local.Cluster
	ca                    *testca.Pair
}

func (s shop) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s shop) file(name, text string) string {
	s.must(os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o600))
	return filepath.Join(s.dir, name)
}

// exits runs a command. Its output must have each of the texts, except those that begin with "!".
func (s shop) exits(want int, line string, texts ...string) string {
	s.Helper()
	at := s.control
	if strings.HasPrefix(line, "produce") || strings.HasPrefix(line, "consume ") {
		at = s.brokers
	}
	code, stdout, stderr := command(s.T, strings.Fields(line+at)...)
	if s.Logf("%s\n%s%s", line, printable.Lines(stdout), stderr); code != want {
		s.Errorf("%s: exit code %d, want %d", line, code, want)
	}
	for _, text := range texts {
		if plain, absent := strings.CutPrefix(text, "!"); strings.Contains(stdout+stderr, plain) == absent {
			s.Errorf("%s: want %q", line, text)
		}
	}
	return stdout
}

func (s shop) says(line string, texts ...string) string {
	s.Helper()
	return s.exits(0, line, texts...)
}

// as returns the shop for the person spiffe://lab/NAME.
func (s shop) as(name string) shop {
	cert, key := testca.MustSign(s.T, s.ca, &x509.Certificate{
		URIs: []*url.URL{{Scheme: "spiffe", Host: "lab", Path: "/" + name}}, KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}).MustWrite(s.T, s.dir, name)
	s.control += " --login-cert " + cert + " --login-key " + key + " --control-pin " + s.cluster.Control().Pin()
	return s
}

// outsideRegistry has the schema "string" as id 7, and as version 3 of legacy-value.
func outsideRegistry(w http.ResponseWriter, r *http.Request) {
	answer, known := map[string]string{
		"/subjects": `["legacy-value"]`, "/subjects/legacy-value/versions": "[3]", "/subjects/legacy-value/versions/3": `{"id": 7, "version": 3, "schema": "\"string\""}`,
		"/schemas/ids/7": `{"schema": "\"string\""}`, "/schemas/ids/7/versions": `[{"subject": "legacy-value", "version": 3}]`, "/schemas/types": `["AVRO"]`,
	}[r.URL.Path]
	if !known {
		w.WriteHeader(http.StatusNotFound)
	}
	fmt.Fprint(w, cmp.Or(answer, `{"error_code": 40401}`))
}

func startShop(t *testing.T) shop {
	s := shop{T: t, dir: t.TempDir(), ca: testca.MustSign(t, nil, testca.Authority("lab"))}
	authority, _ := s.ca.MustWrite(t, s.dir, "ca")
	corp := httptest.NewServer(http.HandlerFunc(outsideRegistry))
	t.Cleanup(corp.Close)
	var err error
	s.cluster, err = local.Start(t.Context(), local.Options{
		Dir: s.dir, Bucket: "file://" + t.TempDir(), Log: slog.New(slog.DiscardHandler),
		Control: func(c *node.Config, _ *node.Deps) { c.Admission.ClientCAs = []string{"lab=" + authority} },
	})
	s.must(err)
	t.Cleanup(func() { s.must(s.cluster.Stop(context.Background())) })
	s.control = " --control " + s.cluster.ControlAddress()
	password := s.file("password", "correct-horse-battery-staple")
	s.says("group create prod --schema-bytes 10M")
	s.says("grant create --group prod --access read")
	s.says("grant create --group prod --access write")
	s.says("user create ann --group prod --password-file " + password)
	s.says("topic create orders visits")
	s.says("topic create legacy --registry Corp --registry-group prod")
	config := local.AgentConfig("prod", "produce", "fetch")
	config.TLSCert, config.TLSKey = testca.MustSign(t, s.ca, &x509.Certificate{IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}}).MustWrite(t, s.dir, "agent")
	config.KafkaLogins, config.Sources = []string{"scram"}, []string{"corp=" + s.file("corp.yaml", "registry: {url: '"+corp.URL+"'}")}
	s.must(s.cluster.Add(t.Context(), "a", config))
	s.brokers = " --brokers " + s.cluster.States()[0].Kafka + " --tls-ca " + authority + " --sasl-user ann --sasl-password-file " + password
	return s
}

func TestSchemas(t *testing.T) {
	t.Parallel()
	s := startShop(t)
	s.changesVersions()
	s.convertsRecords()
	s.importsARegistry()
	s.must(s.cluster.Remove(t.Context(), "a")) // it has no binding
	s.tellsPartners()
}

func (s shop) changesVersions() {
	const order = `{"type": "record", "name": "Order", "fields": [{"name": "id", "type": "long", "doc": "Number on the invoice\u001b[2J"}%s]}`
	first, second := s.file("1.avsc", fmt.Sprintf(order, `, {"name": "sku", "type": "string"}`)), s.file("2.avsc", fmt.Sprintf(order, ""))
	s.says("topic alter orders --contract", "warning: topic orders has no schema yet")
	s.exits(1, "schema add ordrs "+first, "did you mean orders?")
	s.says("schema add orders --dry-run "+first, "would add")
	s.says("schema add orders "+first, "added version 1")
	s.exits(1, "schema add orders --dry-run "+second, "would be refused", "sku")
	s.exits(1, "schema add orders "+second, "sku", "--breaking")
	s.exits(2, "schema add orders --breaking --dry-run "+second, "needs a reason")
	s.says("schema add orders --breaking in-March "+second, "added version 2", "may break readers")
	s.says("schema add orders-value "+s.file("copy.avsc", s.says("schema show orders --version 1 --text")), "already version 1")
	s.says("schema alter orders --compatibility full-transitive")
	s.says("schema show orders", "version 2", "invoice", "!\x1b", "in-March", "FULL_TRANSITIVE", "https://")
	s.says("schema show orders -o json", `"contract":true`, `"path":"id"`, `"reason":"in-March"`)
	s.exits(1, "schema show orders --version 9", "no such schema")
	s.says("topic describe orders", "contract yes", "schemas 2")
	s.says("schema list", "orders", "corp", "!visits")

	s.exits(1, "schema add common --group prd "+first, "did you mean prod?")
	s.exits(1, "schema delete orders-value --group prod --permanent", "belongs to topic orders")
	s.says("schema alter --group prod --compatibility none")
	s.says("schema add common --group prod " + second)
	s.says("schema add common --group prod " + first)
	s.says("apply -f " + s.file("odd.yaml", `subjects: [{group: prod, name: " common", versions: [{file: 1.avsc}]}]`))
	if code, _, stderr := command(s.T, append(strings.Fields("schema delete --group prod --permanent"+s.control), " common")...); code != 0 {
		s.Error(stderr)
	}
	s.says("schema list --group prod", "common", "NONE", "!orders")
	s.says("schema delete common --group prod --version latest", "deleted version 2")
	s.says("schema show common --group prod", "version 1", "2 (deleted)", "NONE")
	s.says("schema delete common --group prod --permanent", "2 versions")
	s.says("schema list --group prod", "!common")
	s.says("group describe prod", "10MiB")
}

func (s shop) convertsRecords() {
	lines := func(text string) string { return " --file " + s.file("lines", text) }
	s.says("schema add orders --key " + s.file("key.avsc", `"string"`))
	s.exits(1, "produce orders --schema 1 --key-schema latest --key-field sku"+lines("\ufeff{\"id\": 1, \"sku\": \"a\"}\r\n\r\n{\"id\": true, \"sku\": \"b\"}"), "wrote 1 record", "line 3", "id")
	s.says("produce orders --schema LATEST --format json" + lines("{\n  \"id\": 2\n}\n"+`{"key": "gone", "value": null}`))
	s.says("consume orders -K =", `"a"={"id":1,"sku":"a"}`+"\n"+`={"id":2}`+"\ngone=\n", "!note")
	s.says("consume orders --where id>1 --last 1", `{"id":2}`, "!sku")
	s.says("consume orders --key a -o table", `"sku"`, "found 1")
	s.says("consume orders --raw", "\x02\x02a\n", "!sku")
	dump := s.says("consume orders -o json -n 1", `"key_json":"a","value_json":{"id":1,"sku":"a"}}`)
	s.says("produce orders --format json" + lines(dump))
	s.says("consume orders --contains sku", "found 2")

	s.exits(1, "produce visits --schema latest"+lines(dump), "isthmus schema add")
	s.file("page.proto", `syntax = "proto3"; message Page { string url = 1; }`)
	s.says("schema add visits " + s.file("visit.proto", `syntax = "proto3"; import "page.proto"; message Visit { int32 id = 1; string sku = 2; Page page = 3; }`))
	s.says("produce visits --schema latest --format json" + lines(dump+`{"page": {"url": "/"}}`))
	s.says("produce visits -D ;" + lines("\x00\x00\x00\x00\x07\x02x"))
	s.says("consume visits", `"sku":"a"`, `"page":{"url":"/"}`, "\x07\x02x\n", "no outside registry")
}

func (s shop) importsARegistry() {
	s.exits(1, "schema import crop", "no registry crop")
	s.says("schema import corp -o json", `"schemas":1`, "!promoted")
	s.says("produce legacy --schema latest --file " + s.file("lines", `"x"`))
	s.says("consume legacy -o json", `"value":"\u0000\u0000\u0000\u0000\u0007\u0002x","value_json":"x"`)
	s.says("schema show legacy --id 7", "version 3", "read-only", "/registries/corp")
	s.exits(1, "schema add legacy --dry-run "+s.file("int.avsc", `"int"`), "corp")
	s.says("schema import corp --promote")
	s.says("schema show legacy", "promoted", "!read-only")
	s.says("topic create stuck --registry other --registry-group prod")
	s.exits(1, "schema import other --promote --timeout 1ms", "--source other=FILE", "nothing was promoted")
}

func (s shop) tellsPartners() {
	s.says("topic alter visits --listed")
	s.says("apply -f " + s.file("people.yaml", `groups: [{name: lab}]
grants: [{name: lab, group: lab, topic: orders, access: read}]
bindings:
- {name: admin, match: {uri: 'spiffe://lab/admin'}, grant: {admin: true}}
- {name: reader, match: {uri: 'spiffe://lab/reader'}, grant: {member: lab}}`))
	admin, reader := s.as("admin"), s.as("reader")
	reader.says("status", "topic orders got a schema", "in-March", "!registry", "See: isthmus schema show orders", "!(isthmus")
	reader.says("schema show orders", "in-March", "!prod")
	reader.says("find INVOICE -o json", `"fields":{"orders":["id"]}`)
	reader.exits(1, "schema delete orders", "not allowed")
	reader.exits(1, "consumer-group follow eu", "needs a binding with admin", "!own")
	reader.exits(1, "schema add orders --dry-run --breaking why "+s.file("int.avsc", `"int"`), "not allowed")
	reader.exits(1, "schema show visits", "no topic visits")
	admin.says("topic alter visits --list-fields")
	reader.says("find url", "page.url")
	reader.says("schema show visits", "page.url", "without a grant")
	reader.says("request create --group lab --share default --topic visits --access read --reason x")
	admin.says("request approve 1 --print sh", "isthmus topic alter visits --contract")
	reader.says("request create --group lab --share default --access read --reason x")
	admin.says("request approve 2 --print sh", "schema of legacy, visits so")
}

func TestDeletingASchemaAsksForWhatItDeletes(t *testing.T) {
	for flags, want := range map[string]string{
		"":                              "delete all versions of the schema of x",
		"--key --version 2 --permanent": "delete version 2 of the schema of the keys of x permanently",
		"--group g":                     "delete all versions of subject x of group g",
	} {
		cmd, rest, err := New().Find(strings.Fields("schema delete " + flags))
		if err := errors.Join(err, cmd.ParseFlags(rest)); err != nil || question(cmd, []string{"x"}) != want {
			t.Errorf("%s: %v, %s", flags, err, question(cmd, []string{"x"}))
		}
	}
}
