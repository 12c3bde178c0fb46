//go:build e2e

package cluster

import (
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/control/client"
)

func TestCommandsFollowTheFilterOfAMirror(t *testing.T) {
	t.Parallel()
	l := startControl(t)
	l.operate("share", "create", "out", "--bucket", l.bucket)
	l.must(l.dialControl().PutGrant(l.ctx, client.AccessGrant{Name: "write", Group: "prod", Share: "default", Access: "produce", Create: true}))
	l.addAgent("prod-1", "prod", rolesOf("produce"))
	l.addAgent("mirror-1", "prod", rolesOf("mirror"), func(c *agent.Config) { c.Kafka = l.address("prod-1") })
	for format, schema := range map[string]string{
		"registry": `{"schema":"{\"type\":\"record\",\"name\":\"Cart\",\"fields\":[{\"name\":\"total\",\"type\":\"int\"},{\"name\":\"mail\",\"type\":\"string\"}]}"}`,
		"json":     `{"schemaType":"JSON","schema":"{\"type\":\"object\"}"}`,
	} {
		source := "from-" + format
		l.create(source, 1)
		(&boundCluster{testCluster: l}).registryAt("prod-1", "").registers(source+"-value", schema)
		l.operate("mirror", "create", format, "--from", source, "--share", "out", "--group", "prod", "--yes", "--format", "registry", "--keep", "total")
		l.operate("table", "create", format)
		if got := l.operate("table", "describe", format, "--output", "json"); !strings.Contains(strings.Join(strings.Fields(got), ""), `"format":"`+format+`"`) {
			t.Errorf("the table should have the format %s: %s", format, got)
		}
	}
	if got := l.operate("schema", "show", "registry"); !strings.Contains(got, "none yet") {
		t.Error(got)
	}
	if code, _, said := l.produceLines("prod", `{"total":1,"mail":"a"}`+"\n", "from-registry", "--schema", "latest"); code != 0 {
		t.Fatal(said)
	}
	l.operate("mirror", "describe", "registry", "--wait", "1m")
	if got := l.operate("schema", "show", "registry"); !strings.Contains(got, "total") || strings.Contains(got, "mail") {
		t.Error(got)
	}
}
