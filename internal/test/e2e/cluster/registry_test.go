//go:build e2e

package cluster

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// registryUser sends raw HTTP to an agent's schema registry.
type registryUser struct {
	t      *testing.T
	url    string
	header http.Header
	client *http.Client // nil: the default
}

func (l *boundCluster) registryAt(agent, path string) registryUser {
	return registryUser{t: l.t, url: "http://" + l.address(agent) + path}
}

// send takes "METHOD PATH BODY", and returns "STATUS BODY".
func (u registryUser) send(line string) string {
	method, rest, _ := strings.Cut(line, " ")
	path, body, _ := strings.Cut(rest, " ")
	request, err := http.NewRequest(method, u.url+path, strings.NewReader(body))
	if err != nil {
		return err.Error()
	}
	request.Header.Set("Content-Type", "application/json; charset=utf-8")
	for name := range u.header {
		request.Header.Set(name, u.header.Get(name))
	}
	request.Host = u.header.Get("Host")
	response, err := cmp.Or(u.client, http.DefaultClient).Do(request)
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	if err != nil {
		return err.Error()
	}
	return fmt.Sprintf("%d %s", response.StatusCode, answer)
}

// try takes "REQUEST => STATUS TEXT". The answer must contain the text.
func (u registryUser) try(step string) error {
	line, want, _ := strings.Cut(strings.TrimSpace(step), " => ")
	status, text, _ := strings.Cut(want, " ")
	if got := u.send(line); !strings.HasPrefix(got, status+" ") || !strings.Contains(got[len(status):], text) {
		return fmt.Errorf("%.300s\n got: %s\nwant: %s", line, got, want)
	}
	return nil
}

// plays tries each line of a script. The pairs replace names in it.
func (u registryUser) plays(script string, pairs ...string) {
	u.t.Helper()
	for step := range strings.Lines(strings.NewReplacer(pairs...).Replace(strings.TrimSpace(script))) {
		if err := u.try(step); err != nil {
			u.t.Error(err)
		}
	}
}

func (u registryUser) awaits(step string) {
	u.t.Helper()
	eventually.Succeeds(u.t, step, func() error { return u.try(step) })
}

func (u registryUser) registers(subject, body string) (id, guid string) {
	u.t.Helper()
	answer, ok := strings.CutPrefix(u.send("POST /subjects/"+subject+"/versions "+body), "200 ")
	if !ok {
		u.t.Fatalf("register in %s: %s", subject, answer)
	}
	s := decode[sr.SubjectSchema](u.t, answer)
	return fmt.Sprint(s.ID), s.GUID
}

// oneFieldRecord is an Avro record with the field f.
func oneFieldRecord(name, fieldType string) string {
	return fmt.Sprintf(`{"type":"record","name":%q,"fields":[{"name":"f","type":%q}]}`, name, fieldType)
}

// registration is the body for a oneFieldRecord, whose field's type may be in version 1 of a subject.
func registration(name, fieldType string, subject ...string) string {
	s := sr.Schema{Schema: oneFieldRecord(name, fieldType)}
	for _, in := range subject {
		s.References = append(s.References, sr.SchemaReference{Name: fieldType, Subject: in, Version: 1})
	}
	body, _ := json.Marshal(s)
	return string(body)
}

const registryAccessConfig = `
groups:
- {name: calls, roles: [produce, fetch]}
- {name: shop, roles: [produce, fetch]}
- {name: company, roles: [produce]}
- {name: partner, roles: [fetch]}
grants:
- {name: c1, group: calls, share: default, access: produce, topic: calls, create: true}
- {name: c2, group: calls, share: default, access: fetch, topic: calls}
- {name: s1, group: shop, share: default, access: produce, topic: shop-, prefix: true, create: true}
- {name: s2, group: shop, share: default, access: fetch, topic: shop-, prefix: true}
- {name: company, group: company, share: default, access: produce, topic: out-, prefix: true}
- {name: outside, group: partner, share: default, access: fetch, topic: out-, prefix: true}
- {name: orders, group: partner, share: default, access: fetch, topic: shop-orders}
bindings:
- {name: operator, match: {uri: "spiffe://lab/operator"}, grant: {admin: true}}
- {name: calls, match: {uri: "spiffe://lab/calls/*"}, grant: {group: calls, roles: [produce, fetch]}}
- {name: shop, match: {uri: "spiffe://lab/shop/*"}, grant: {group: shop, roles: [produce, fetch]}}
- {name: company, match: {uri: "spiffe://lab/company/*"}, grant: {group: company, roles: [produce]}}
- {name: partner, match: {uri: "spiffe://lab/partner/*"}, grant: {group: partner, roles: [fetch]}}
`

// withCertificate lets an agent log in as one of its group.
func (l *boundCluster) withCertificate(c *agent.Config) {
	c.Login.Method, c.Login.Pin = "mtls", l.pin()
	c.Login.Cert, c.Login.Key = l.ca.identity(c.Group + "/agent")
}

func (l *boundCluster) dialAsOperator() *client.Client {
	as := agent.Default().Login
	as.Addresses, as.Method, as.Pin = []string{l.controlAddr()}, "mtls", l.pin()
	as.Cert, as.Key = l.ca.identity("operator")
	config, err := as.Client("", "", nil)
	l.must(err)
	config.Patience = timeout
	c, err := client.Dial(config, l.log, prometheus.NewRegistry())
	l.must(err)
	l.t.Cleanup(func() { _ = c.Close() })
	return c
}

// TestRegistry: its parts share a cluster, in which each has groups and topics of its own.
func TestRegistry(t *testing.T) {
	t.Parallel()
	ca := newLabCA(t)
	l := &boundCluster{testCluster: startControl(t, func(c *controlConfig) { c.Admission.ClientCAs = []string{"lab=" + ca.file} }), ca: ca}
	in := func(t *testing.T) *boundCluster { return &boundCluster{l.in(t), l.login, ca} }
	cert, key := ca.identity("operator")
	l.login = []string{"--login-cert", cert, "--login-key", key, "--control-pin", l.pin()}
	file := filepath.Join(l.dir, "access.yaml")
	l.must(os.WriteFile(file, []byte(registryAccessConfig), 0o600))
	l.run("apply", "-f", file)
	for _, topic := range []string{"calls", "shop-orders", "shop-salaries", "out-a", "out-b"} {
		l.run("topic", "create", topic)
	}
	l.addAgent("calls-1", "calls", rolesOf("produce", "fetch"), l.withCertificate)
	l.addAgent("partner-1", "partner", rolesOf("fetch"), l.withCertificate)
	shop := l.startRegistryShop()
	t.Run("calls", func(t *testing.T) { in(t).registryCalls() })
	t.Run("settings", func(t *testing.T) { in(t).registrySettings() })
	t.Run("franz-go", func(t *testing.T) { in(t).registryWithFranz() })
	t.Run("outside", func(t *testing.T) { in(t).outsideRegistries() })
	t.Run("access", func(t *testing.T) { in(t).registryAccess(shop) })
	t.Run("logins and outage", func(t *testing.T) { in(t).registryLogins(shop) })
}

func (l *boundCluster) registryCalls() {
	u := l.registryAt("calls-1", "")
	part, _ := u.registers("a%2Fpart", registration("Part", "int"))
	whole, _ := u.registers("whole", registration("Whole", "Part", "a/part"))
	id, guid := u.registers("calls-value", registration("Call", "int"))
	u.plays(`
		GET / => 200 {}
		HEAD /subjects => 200
		GET /contexts => 200 ["."]
		GET /schemas/types => 200 "PROTOBUF"
		GET /associations/resources/-/calls?resourceType=topic => 200 []
		GET /schemas/ids/$id?fetchMaxId=false&subject= => 200 \"Call\"
		GET /registries/any/schemas/ids/$id/schema => 200 "Call"
		GET /schemas/ids/$id/subjects => 200 ["calls-value"]
		GET /schemas/ids/$id/versions => 200 [{"subject":"calls-value","version":1}]
		GET /schemas/guids/$guid => 200 \"Call\"
		GET /schemas/guids/$guid/schema => 200 "Call"
		GET /schemas/guids/$guid/subjects => 200 ["calls-value"]
		GET /schemas/guids/$guid/versions => 200 "version":1
		GET /schemas/guids/$guid/ids => 200 [{"context":".","id":$id}]
		GET /schemas/ids/$whole => 200 "references":[{"name":"Part","subject":"a/part","version":1}]
		GET /subjects/a%2Fpart/versions/1/referencedby => 200 [$whole]
		GET /subjects/id:$part/versions/1?deleted=true => 200 \"Part\"
		GET //subjects/ => 200 ["a/part","calls-value","whole"]
		GET /subjects?offset=1&limit=1&subjectPrefix=:*: => 200 ["calls-value"]
		GET /subjects?subjectPrefix=w => 200 ["whole"]
		GET /subjects?offset=9 => 200 []
		GET /subjects/calls-value/versions/latest => 200 "version":1,"id":$id
		POST /subjects/calls-value/versions?normalize=False $int => 200 "id":$id
		POST /subjects/calls-value $int => 200 "subject":"calls-value","version":1,"id":$id
		POST /subjects/calls-value $long => 404 40403
		POST /compatibility/subjects/calls-value/versions/latest $long => 200 {"is_compatible":true}
		POST /compatibility/subjects/calls-value/versions?verbose=True $string => 200 {"is_compatible":false,"messages":["
		POST /subjects/calls-value/versions $string => 409 "error_code":409
		POST /subjects/calls-value/versions $flink => 409 avro-confluent.schema
		POST /subjects/calls-value/versions $long => 200 "version":2
		GET /subjects/calls-value/versions/latest/schema => 200 "long"
		GET /contexts/./subjects/:.:calls-value/versions => 200 [1,2]
		GET /schemas?subjectPrefix=calls&latestOnly=true => 200 [{"subject":"calls-value","version":2
		GET /schemas?offset=1&limit=1 => 200 [{"subject":"calls-value","version":1
		GET /config => 200 {"compatibilityLevel":"BACKWARD"}
		GET /config/calls-value => 404 40408
		PUT /config {"compatibility":"full"} => 200 {"compatibility":"FULL"}
		GET /config/calls-value?defaultToGlobal=true => 200 "FULL"
		PUT /config/calls-value {"compatibility":"NONE","alias":null,"normalize":false} => 200 "NONE"
		GET /config/calls-value => 200 "NONE"
		DELETE /config/calls-value => 200 "NONE"
		DELETE /config => 200 "FULL"
		PUT /config {} => 200 {}
		PUT /config {"compatibilityLevel":"FULL"} => 422 42203
		GET /config => 200 {"compatibilityLevel":"BACKWARD"}
		GET /subjects?limit=0 => 200 ["a/part","calls-value","whole"]
		GET /v1/metadata/id => 200 "schema-registry-cluster"
		GET /v1/metadata/version => 200 "version":"
		POST /compatibility/subjects/new/versions/latest?verbose=true $int => 200 {"is_compatible":true,"messages":[]}
		POST /compatibility/subjects/new/versions/latest {"schema":"{"} => 422 42201
		POST /compatibility/subjects/new/versions/1 $int => 404 40402
		POST /subjects/new {"schema":"{"} => 404 40401
		POST /subjects/new $int => 404 40401
		PUT /mode/calls-value {"mode":"READONLY"} => 200 {"mode":"READONLY"}
		DELETE /subjects/calls-value => 422 42205
		GET /mode => 200 READWRITE
		DELETE /mode/calls-value => 200 READONLY
		DELETE /subjects/a%2Fpart => 422 42206
		DELETE /subjects/calls-value/versions/2?permanent=true => 404 40407
		DELETE /subjects/calls-value/versions/latest => 200 2
		GET /subjects/calls-value/versions => 200 [1]
		GET /subjects/calls-value/versions?deletedOnly=true => 200 [2]
		GET /subjects/calls-value/versions/2 => 404 40402
		GET /subjects/calls-value/versions/2?deleted=true => 200 "deleted":true
		GET /subjects?deletedOnly=true => 200 []
		DELETE /subjects/calls-value => 200 [1]
		GET /subjects/calls-value/versions => 404 40401
		GET /subjects?deletedOnly=true => 200 ["calls-value"]
		POST /subjects/calls-value?deleted=true $int => 200 "id":$id
		DELETE /subjects/calls-value?permanent=true => 200 [1,2]
		GET /subjects?deleted=true => 200 ["a/part","whole"]
		GET /schemas/ids/x => 404 40403
		GET /subjects/whole/versions/0 => 422 42202
		GET /subjects/%ff/versions => 400 UTF-8
		GET /subjects?limit=x => 400 limit
		GET /metrics => 404 HTTP address
		PUT /subjects => 405 use GET
		PUT /config {"compatibility":"most"} => 422 42203
		PUT /config {"compatibility":"FULL","alias":"x"} => 422 only the setting
		PUT /mode {"mode":"IMPORT"} => 422 42204
		POST /subjects/id:$part/versions $int => 422 42208
		POST /subjects/s/versions { => 400 not JSON
		POST /subjects/s/versions {"schema":{}} => 400 must be a string
		POST /subjects/s/versions {} => 422 42201
		POST /subjects/s/versions {"schema":"{"} => 422 42201
		POST /subjects/s/versions {"schema":"\"int\"","id":4} => 422 42205
		POST /subjects/s/versions {"schema":"$huge"} => 422 42209
		POST /subjects/s/versions {"schema":"\"int\"","references":[$many{}]} => 422 250 references`,
		"$id", id, "$guid", guid, "$part", part, "$whole", whole, "$int", registration("Call", "int"), "$long", registration("Call", "long"),
		"$string", registration("Call", "string"), "$flink", registration("org.apache.flink.avro.generated.record", "string"),
		"$huge", strings.Repeat("x", 2<<20), "$many", strings.Repeat("{},", 1000))
	for name, want := range map[string]string{"Origin": "403", "Host": "403", "Content-Type": "415"} {
		u.header = http.Header{name: {"page.example.com"}}
		u.plays(`PUT /config {"compatibility":"NONE"} => ` + want)
	}
}

func (l *boundCluster) registrySettings() {
	spelt := func(keys string) string {
		return fmt.Sprintf(`{"schemaType":"JSON","schema":%q}`, "{"+keys+"}")
	}
	l.registryAt("calls-1", "").plays(`
		PUT /mode {"mode":"READONLY"} => 200
		POST /subjects/open/versions $int => 422 42205
		PUT /mode/open {"mode":"READWRITE"} => 200
		GET /mode/open => 200 READWRITE
		POST /subjects/open/versions $int => 200
		PUT /config/open {"compatibility":"NONE"} => 200
		DELETE /subjects/open => 200
		GET /config/open => 200 "NONE"
		DELETE /mode/open => 200 READWRITE
		GET /mode/open => 200 READONLY
		PUT /mode/open {"mode":"READWRITE"} => 200
		DELETE /subjects/open?permanent=true => 200
		GET /config/open => 404 40408
		GET /mode/open => 200 READONLY
		PUT /mode {"mode":"READWRITE"} => 200
		PUT /config {"compatibility":"NONE"} => 200
		PUT /config {"normalize":true} => 200 {"normalize":true}
		GET /config => 200 {"compatibilityLevel":"NONE","normalize":true}
		POST /subjects/git/versions $one => 200 "version":1
		POST /subjects/git/versions $other => 200 "version":1
		PUT /config/git {"normalize":false} => 200
		GET /config/git => 200 {"compatibilityLevel":"NONE","normalize":false}
		POST /subjects/git/versions $other => 200 "version":2
		DELETE /config/git => 200
		GET /config/git => 404 40408
		DELETE /config => 200 "normalize":true
		GET /config => 200 {"compatibilityLevel":"BACKWARD"}
		DELETE /subjects/git => 200
		DELETE /subjects/git?permanent=true => 200`,
		"$int", registration("Call", "int"), "$one", spelt(`"title":"a","type":"string"`), "$other", spelt(`"type":"string","title":"a"`))
}

func (l *boundCluster) registryWithFranz() {
	c, err := sr.NewClient(sr.URLs("http://" + l.address("calls-1")))
	l.must(err)
	for _, s := range []sr.Schema{
		{Type: sr.TypeAvro, Schema: `"string"`}, {Type: sr.TypeJSON, Schema: `{"type":"string"}`},
		{Type: sr.TypeProtobuf, Schema: `syntax = "proto3"; message M { string s = 1; }`},
	} {
		subject := "franz/" + s.Type.String()
		s.SchemaMetadata = &sr.SchemaMetadata{Properties: map[string]string{"owner": "me"}}
		created, err := c.CreateSchema(l.ctx, subject, s)
		l.must(err)
		read, err := c.SchemaByID(sr.WithParams(l.ctx, sr.Format("serialized")), created.ID)
		l.must(err)
		found, err := c.LookupSchema(l.ctx, subject, read)
		l.must(err)
		if found.ID != created.ID || read.Type != s.Type || read.SchemaMetadata == nil || strings.Contains(read.Schema, "message M") {
			l.t.Errorf("created %+v, read %+v, found %+v", created, read, found)
		}
		if verdict, err := c.CheckCompatibility(l.ctx, subject, -1, s); !verdict.Is {
			l.t.Errorf("%s: %+v, %v", subject, verdict, err)
		}
		_, err = c.AllSchemas(l.ctx)
		l.must(errors.Join(err, c.SetCompatibility(l.ctx, sr.SetCompatibility{Level: sr.CompatFull}, subject)[0].Err, c.ResetCompatibility(l.ctx, subject)[0].Err,
			c.Mode(l.ctx, subject)[0].Err, c.DeleteSchema(l.ctx, subject, 1, sr.SoftDelete)))
	}
}
