//go:build e2e

package cluster

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

const partnersAccessConfig = `
groups:
- {name: shop, roles: [produce, fetch]}
- {name: supplier, roles: [produce]}
- {name: reader, roles: [fetch]}
grants:
- {name: s1, group: shop, share: default, access: produce, create: true}
- {name: s2, group: shop, share: default, access: fetch}
- {name: supplier, group: supplier, share: default, access: produce, topic: in-, prefix: true}
- {name: reader, group: reader, share: default, access: fetch, topic: events, prefix: true}
bindings:
- {name: operator, match: {uri: "spiffe://lab/operator"}, grant: {admin: true}}
- {name: shop, match: {uri: "spiffe://lab/shop/*"}, grant: {group: shop, roles: [produce, fetch]}}
- {name: supplier, match: {uri: "spiffe://lab/supplier/*"}, grant: {group: supplier, roles: [produce]}}
- {name: reader, match: {uri: "spiffe://lab/reader/*"}, grant: {group: reader, roles: [fetch]}}
`

func TestRegistryBetweenAccounts(t *testing.T) {
	t.Parallel()
	ca := newLabCA(t)
	l := &boundCluster{testCluster: startControl(t, func(c *controlConfig) { c.Admission.ClientCAs = []string{"lab=" + ca.file} }), ca: ca}
	cert, key := ca.identity("operator")
	l.login = []string{"--login-cert", cert, "--login-key", key, "--control-pin", l.pin()}
	file := filepath.Join(l.dir, "access.yaml")
	l.must(os.WriteFile(file, []byte(partnersAccessConfig), 0o600))
	l.run("apply", "-f", file)
	l.run("topic", "create", "events", "events-2", "in-git", "in-orders", "in-proto", "secret")
	l.addAgent("shop-1", "shop", rolesOf("produce", "fetch"), l.withCertificate)
	l.addAgent("supplier-1", "supplier", rolesOf("produce"), l.withCertificate)
	l.addAgent("reader-1", "reader", rolesOf("fetch"), l.withCertificate)
	l.sinkFindsVersions()
	l.versionsCountWithinTheNamedTopic()
	l.writerFindsImports()
	l.filesAreNotNormalized()
	l.ownersSettingsBindPartners()

	// Without the right to create topics, the grant for the whole share makes the owner. Among equals, each group has its own defaults.
	change := "POST /subjects/in-late-value/versions " + registration("Order", "string")
	l.run("grant", "create", "s3", "--group", "shop", "--access", "produce")
	l.run("grant", "delete", "s1", "--yes")
	l.registryAt("supplier-1", "").plays(change + " => 422 42205")
	l.run("grant", "create", "all", "--group", "supplier", "--access", "produce")
	l.registryAt("supplier-1", "").plays(change + " => 200")
}

// producesWith writes a record that names a schema.
func (l *boundCluster) producesWith(agent, topic, id string) {
	n, err := strconv.Atoi(id)
	l.must(err)
	c, err := kgo.NewClient(kgo.SeedBrokers(l.address(agent)), kgo.DisableIdempotentWrite())
	l.must(err)
	defer c.Close()
	l.must(c.ProduceSync(l.ctx, &kgo.Record{Topic: topic, Value: append(binary.BigEndian.AppendUint32([]byte{0}, uint32(n)), 0)}).FirstErr())
}

func (l *boundCluster) sinkFindsVersions() {
	shop := l.registryAt("shop-1", "")
	names := []string{"$first", registration("Paid", "int"), "$other", registration("Sent", "int"), "$second", registration("Paid", "long"), "$secret", registration("Paid", "double")}
	var second string
	for i, subject := range []string{"Paid", "Sent", "Paid"} {
		second, _ = shop.registers(subject, names[2*i+1])
		l.producesWith("shop-1", "events", second)
	}
	secret, _ := shop.registers("Paid", names[7])
	l.producesWith("shop-1", "secret", secret)
	l.registryAt("reader-1", "").plays(`
		POST /subjects/Paid?deleted=true $first => 200 "subject":"Paid","version":1
		POST /subjects/Paid?deleted=true $second => 200 "version":2,"id":`+second+`
		POST /subjects/events-Paid $second => 200 "version":2
		POST /subjects/events-value?deleted=true $other => 200 "version":1
		POST /subjects/events-value $other => 404 40401
		POST /subjects/secret-value?deleted=true $first => 404 40401
		POST /subjects/Paid?deleted=true $secret => 404 40401
		GET /subjects => 200 []`, names...)
	shop.plays(`
		POST /subjects/Paid?deleted=true $secret => 200 "version":3
		POST /subjects/New $first => 404 40401
		POST /subjects/Sent $first => 404 40403`, names...)
}

// The topics have two schemas in opposite orders, so the order of the topics' ids can't make this pass.
func (l *boundCluster) versionsCountWithinTheNamedTopic() {
	shop, one, other := l.registryAt("shop-1", ""), registration("Both", "int"), registration("Both", "long")
	oneID, _ := shop.registers("one", one)
	otherID, _ := shop.registers("other", other)
	for topic, ids := range map[string][]string{"events": {oneID, otherID}, "events-2": {otherID, oneID}} {
		for _, id := range ids {
			l.producesWith("shop-1", topic, id)
		}
	}
	l.registryAt("reader-1", "").plays(`
		POST /subjects/events-Both?deleted=true $one => 200 "version":1,
		POST /subjects/events-2-Both?deleted=true $one => 200 "version":2,`, "$one", one)
}

func (l *boundCluster) filesAreNotNormalized() {
	shop, file := l.registryAt("shop-1", ""), filepath.Join(l.dir, "git.yaml")
	shop.plays(`PUT /config/in-git-value {"normalize":true} => 200`)
	l.must(os.WriteFile(file, []byte(`topics: [{name: in-git, value_schema: {versions: [{type: json, text: '{"type":"string","title":"a"}'}]}}]`), 0o600))
	l.run("apply", "--yes", "-f", file)
	l.run("diff", "-f", file) // fails if apply would change anything
	shop.plays(`POST /subjects/in-git-value {"schemaType":"JSON","schema":"{\"title\":\"a\",\"type\":\"string\"}"} => 200 "version":1,`)
}

func (l *boundCluster) writerFindsImports() {
	money := fmt.Sprintf(`{"schemaType":"PROTOBUF","schema":%q}`, `syntax = "proto3"; message Money { int64 cents = 1; }`)
	order := func(version string) string {
		return fmt.Sprintf(`{"schemaType":"PROTOBUF","schema":%q,"references":[{"name":"money.proto","subject":"money.proto","version":%s}]}`,
			`syntax = "proto3"; import "money.proto"; message Order { Money total = 1; }`, version)
	}
	shop := l.registryAt("shop-1", "")
	moneyID, _ := shop.registers("money.proto", money)
	orderID, _ := shop.registers("in-proto-value", order("1"))
	names := []string{"$money", money, "$id", moneyID, "$order", order(moneyID)}
	l.registryAt("supplier-1", "").plays(`
		POST /subjects/money.proto $money => 200 "version":$id,"id":$id
		GET /subjects/money.proto/versions/$id => 200 Money
		POST /subjects/importer/versions $order => 200
		POST /subjects/money.proto $money => 200 "version":$id
		POST /subjects/in-proto-value $order => 200 "id":`+orderID, names...)
	l.registryAt("reader-1", "").plays(`
		POST /subjects/money.proto $money => 404 40401
		GET /subjects/money.proto/versions/$id => 404 40401
		POST /compatibility/subjects/mine/versions $order => 422 42201`, names...)
}

func (l *boundCluster) ownersSettingsBindPartners() {
	shop, supplier := l.registryAt("shop-1", ""), l.registryAt("supplier-1", "")
	names := []string{"$int", registration("Order", "int"), "$long", registration("Order", "long"), "$string", registration("Order", "string")}
	shop.plays("POST /subjects/in-orders-value/versions $int => 200", names...)
	if shown := l.run("schema", "show", "in-orders"); !strings.Contains(shown, "unless the topic's owner") {
		l.t.Errorf("schema show doesn't say whose default counts:\n%s", shown)
	}
	supplier.plays(`
		PUT /config {"compatibility":"NONE"} => 200
		POST /subjects/in-orders-value/versions $string => 409
		POST /subjects/in-late-value/versions $int => 200
		PUT /config/in-late-value {"compatibility":"NONE"} => 200`, names...)
	supplier.plays(`PUT /config/in-orders-value {"compatibility":"BACKWARD"} => 200`) // that doesn't outlive the owner's next default
	shop.plays(`PUT /config {"compatibility":"FULL"} => 200`)
	supplier.plays(`
		POST /subjects/in-orders-value/versions $long => 409 FULL
		GET /config/in-orders-value?defaultToGlobal=true => 200 "FULL"
		PUT /config/in-orders-value {"compatibility":"BACKWARD"} => 422 only make its level stricter
		PUT /config/in-orders-value {"compatibility":"FULL_TRANSITIVE"} => 200
		DELETE /config/in-orders-value => 422 42205
		POST /subjects/own/versions $int => 200
		POST /subjects/own/versions $string => 200`, names...)

	// The subject that the partner has registered before its topic existed brings no level along.
	l.run("topic", "create", "in-late")
	id, _ := supplier.registers("in-late-value", names[1])
	l.producesWith("supplier-1", "in-late", id)
	supplier.plays("POST /subjects/in-late-value/versions $long => 409 FULL", names...)

	shop.plays("PUT /config/in-orders-value {\"compatibility\":\"NONE\"} => 200\nPUT /mode {\"mode\":\"READONLY\"} => 200")
	supplier.plays("POST /subjects/in-orders-value/versions $long => 422 42205\nGET /mode => 200 READWRITE", names...)
	supplier.awaits("GET /mode/in-orders-value => 200 READONLY")
	shop.plays(`PUT /mode/in-orders-value {"mode":"READWRITE"} => 200`)
	supplier.plays("POST /subjects/in-orders-value/versions $long => 200", names...)
}
