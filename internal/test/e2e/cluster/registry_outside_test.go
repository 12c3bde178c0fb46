//go:build e2e

package cluster

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/standin/registry"
)

// startOutside starts a registry that needs a password and a client certificate. It also returns the value of --source.
func (l *boundCluster) startOutside(name string, versions []registry.Version) (*registry.Server, string) {
	cert, key, trust := certificate(l.t, "127.0.0.1")
	pair, err := tls.LoadX509KeyPair(cert, key)
	l.must(err)
	outside := &registry.Server{}
	outside.Set(versions...)
	server := httptest.NewUnstartedServer(outside)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{pair}, ClientCAs: trust, ClientAuth: tls.RequireAndVerifyClientCert}
	server.StartTLS()
	l.t.Cleanup(server.Close)
	file := filepath.Join(l.dir, name+".yaml")
	l.must(os.WriteFile(file, fmt.Appendf(nil, "registry: {url: %q, user: %s, password: %s, tls-ca: %q, tls-cert: %[4]q, tls-key: %q}",
		server.URL, registry.User, registry.Password, cert, key), 0o600))
	return outside, name + "=" + file
}

// outsideRegistries: the registries a and b have the same ids, and b fails.
func (l *boundCluster) outsideRegistries() {
	guid := schema.Tag{GUID: schema.GUID{0xab, 15: 1}}
	versionsOf := func(name string) []registry.Version {
		subject := "out-" + name + "-value"
		return []registry.Version{
			{Subject: subject, Version: 4, ID: 1, Schema: oneFieldRecord("first_"+name, "Part"), References: []registry.Reference{{Name: "Part", Subject: "a/part", Version: 1}}},
			{Subject: subject, Version: 5, ID: 2, Schema: oneFieldRecord("second_"+name, "int")},
			{Subject: subject, Version: 3, ID: 5, GUID: guid.String(), Schema: oneFieldRecord("by_guid_"+name, "int")},
			{Subject: "private", Version: 1, ID: 3, Schema: oneFieldRecord("Private", "int")},
			{Subject: "a/part", Version: 1, ID: 4, Schema: oneFieldRecord("Part", "int")},
		}
	}
	_, first := l.startOutside("a", versionsOf("a"))
	failing, second := l.startOutside("b", versionsOf("b"))
	operator := l.dialAsOperator()
	for _, name := range []string{"a", "b"} {
		l.must(operator.AlterTopicSchemas(l.ctx, &controlpb.AlterTopicSchemasRequest{Topic: "out-" + name, Registry: &name, RegistryGroup: "company"}))
	}
	l.addAgent("company-1", "company", rolesOf("produce"), l.withCertificate, func(c *agent.Config) { c.Sources = []string{first, second} })
	defer l.kill("company-1")
	record := func(topic string, id int32) *kgo.Record {
		return &kgo.Record{Topic: topic, Value: append(schema.AppendID(nil, id), 0)}
	}
	producer, partner := l.client("company"), l.registryAt("partner-1", "")
	l.produce(producer, record("out-a", 1), record("out-b", 1), record("out-a", 3), record("out-a", 9))
	header := kgo.RecordHeader{Key: schema.ValueHeader, Value: append([]byte{1}, guid.GUID[:]...)}
	l.produce(producer, &kgo.Record{Topic: "out-a", Value: []byte{0}, Headers: []kgo.RecordHeader{header}})
	partner.awaits(`GET /registries/a/schemas/ids/9 => 404 "Schema not found"`) // once the registry has had its time to catch up
	partner.plays(`
		GET /registries/a/schemas/ids/1 => 200 first_a
		GET /registries/b/schemas/ids/1 => 200 first_b
		GET /registries/a/subjects/out-a-value/versions/latest => 200 "version":4,"id":1,
		GET /registries/a/schemas/ids/1/versions => 200 [{"subject":"out-a-value","version":4}]
		GET /registries/a/schemas/ids/1 => 200 "subject":"id:
		GET /registries/a/schemas/ids/3 => 404 "Schema not found"
		GET /registries/a/schemas/ids/9 => 404 "Schema not found"
		GET /registries/a/schemas/guids/$guid => 200 by_guid_a
		GET /registries/a/schemas/guids/$guid => 200 "guid":"$guid"
		GET /registries/b/schemas/guids/$guid => 404 /registries/a
		GET /schemas/ids/1 => 404 /registries/a or /registries/b`, "$guid", guid.String())
	l.registryAt("calls-1", "/registries/a").plays(`GET /schemas/ids/1 => 404 "Schema not found"`)

	reports := func(fault string) {
		l.t.Helper()
		eventually.True(l.t, "the fault is: "+fault, func() bool {
			topics, err := operator.ListTopicSchemas(l.ctx, &controlpb.ListTopicSchemasRequest{Topic: "out-b"})
			return err == nil && strings.Contains(topics[0].GetRegistryFault(), fault)
		})
	}
	failing.Fail(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
	l.produce(producer, record("out-b", 2))
	l.must(operator.AlterTopicSchemas(l.ctx, &controlpb.AlterTopicSchemasRequest{Topic: "out-a", Import: true}))
	reports("does not answer")
	failing.Set()
	partner.awaits("GET /registries/a/schemas/ids/2 => 200 second_a")
	partner.plays(`
		POST /registries/a/subjects/out-a-value $second => 200 "version":5,"id":2,
		POST /registries/a/subjects/second_a?deleted=true $second => 200 "version":1,"id":2,
		GET /registries/b/schemas/ids/1 => 200 first_b`, "$second", registration("second_a", "int"))
	reports("wiped")
	if _, stdout, _ := command(l.t, append([]string{"status", "--output", "json", "--control", l.controlAddr()}, l.login...)...); !strings.Contains(stdout, "wiped") {
		l.t.Errorf("status prints:\n%s", stdout)
	}
	failing.Set(versionsOf("b")...)
	partner.awaits("GET /registries/b/schemas/ids/2 => 200 second_b")

	l.run("acl", "create", "--group", "company", "--user", "ANONYMOUS", "--operation", "write", "--topic", "out-a")
	l.run("acl", "mode", "on", "--group", "company")
	limited := l.registryAt("company-1", "")
	limited.awaits(`GET /schemas/ids/1 => 404 with /registries/a"`)
	limited.plays("GET /registries/b/schemas/ids/1 => " + limited.send("GET /registries/none/schemas/ids/1"))
	l.run("grant", "delete", "outside")
	partner.awaits("GET /subjects => 200 []")
}
