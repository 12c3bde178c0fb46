//go:build e2e

package cluster

import (
	"encoding/json"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
)

const jobsAccessConfig = `
shares:
- name: orders
  bucket: "mem://maintenance"
groups:
- {name: maintenance, roles: [jobs]}
grants:
- {name: maintenance-jobs-orders, group: maintenance, share: orders, access: jobs}
bindings:
- name: me
  match: {uri: "spiffe://lab/operator"}
  grant: {admin: true}
- name: maintenance-agents
  match: {uri: "spiffe://lab/maintenance/*"}
  grant: {group: maintenance, roles: [jobs], shares: [orders]}
`

// TestGrantOfJobs: a group gets the role jobs and a grant for a whole share, from a file or by command, and loses both again.
func TestGrantOfJobs(t *testing.T) {
	t.Parallel()
	ca := newLabCA(t)
	l := startControl(t, func(c *controlConfig) { c.Admission.ClientCAs = []string{"lab=" + ca.file} })
	cert, key := ca.identity("operator")
	w := &boundCluster{testCluster: l, login: []string{"--login-cert", cert, "--login-key", key, "--control-pin", l.pin()}}
	file := filepath.Join(l.dir, "access.yaml")
	l.must(os.WriteFile(file, []byte(jobsAccessConfig), 0o600))
	for _, want := range []string{"made 5 changes", "nothing to change in 5 objects"} {
		if said := w.run("apply", "-f", file); !strings.Contains(said, want) {
			t.Errorf("want %q in:\n%s", want, said)
		}
	}

	for _, fault := range []struct {
		code       int
		file, word string
	}{
		{2, "grants: [{name: x, group: maintenance, share: orders, access: jobs, topic: y}]", "whole share"},
		{1, "grants: [{name: x, group: maintenance, share: missing, access: jobs}]", "missing"},
		{1, "grants: [{name: x, group: maintenance, share: orders, access: jobs, create: true}]", "create topics"},
	} {
		l.must(os.WriteFile(file, []byte(fault.file), 0o600))
		refusal(t, fault.code, append([]string{"diff", "-f", file, "--control", l.controlAddr()}, w.login...), fault.word)
	}

	w.run("grant", "create", "--group", "maintenance", "--access", "jobs")
	var grant client.AccessGrant
	w.must(json.Unmarshal([]byte(w.run("grant", "describe", "maintenance-jobs-default", "-o", "json")), &grant))
	if want := (client.AccessGrant{Name: "maintenance-jobs-default", Group: "maintenance", Share: "default", Access: "jobs"}); grant != want {
		t.Errorf("%+v, wanted %+v", grant, want)
	}
	refusal(t, 2, append([]string{"grant", "alter", "maintenance-jobs-default", "--topic", "x", "--control", l.controlAddr()}, w.login...), "whole share", "leave out topic")

	var r revocation
	w.must(json.Unmarshal([]byte(w.run("revoke", "maintenance", "--access", "jobs", "-o", "json")), &r))
	if !r.Applied || !reflect.DeepEqual(r.Bindings, []string{"maintenance-agents"}) || !reflect.DeepEqual(r.Grants, []string{"maintenance-jobs-default", "maintenance-jobs-orders"}) {
		t.Errorf("%+v", r)
	}
	if left := w.run("grant", "list"); strings.Contains(left, "maintenance") {
		t.Errorf("the group has lost its access, but there is\n%s", left)
	}
}

// TestGrantOfOffsets: a group may commit offsets of another group's consumer group. The grant is made by command or from a file, and
// revoking the group's access prints a file that restores it.
func TestGrantOfOffsets(t *testing.T) {
	t.Parallel()
	l := startControl(t)
	describe := func(name string) (g client.AccessGrant) {
		t.Helper()
		l.must(json.Unmarshal([]byte(l.operate("grant", "describe", name, "-o", "json")), &g))
		return g
	}
	l.operate("grant", "create", "--group", "prod", "--access", "offsets", "--consumer-group", "analytics-etl", "--prefix", "paid-")
	want := client.AccessGrant{
		Name: "prod-offsets-default", Group: "prod", Share: "default", Access: "offsets", Topic: "paid-", Prefix: true, ConsumerGroup: "analytics-etl",
	}
	if got := describe(want.Name); got != want {
		t.Errorf("created: %+v, wanted %+v", got, want)
	}
	l.operate("grant", "alter", want.Name, "--consumer-group", "analytics-*")
	if want.ConsumerGroup = "analytics-*"; describe(want.Name) != want {
		t.Errorf("altered: %+v, wanted %+v", describe(want.Name), want)
	}
	for _, line := range []string{"grant list", "grant describe " + want.Name} {
		if table := l.operate(strings.Fields(line)...); !strings.Contains(table, "analytics-*") {
			t.Errorf("isthmus %s lacks the consumer group:\n%s", line, table)
		}
	}
	at := []string{"--control", l.controlAddr()}
	refusal(t, 2, append([]string{"grant", "alter", want.Name, "--consumer-group="}, at...), "--consumer-group is empty")
	l.operate("grant", "create", "--group", "prod", "--access", "produce")
	refusal(t, 2, append([]string{"grant", "alter", "prod-produce-default", "--consumer-group", "analytics-etl"}, at...), "access produce", "leave out")

	var r revocation
	l.must(json.Unmarshal([]byte(l.operate("revoke", "prod", "-o", "json")), &r))
	if left := l.operate("grant", "list"); strings.Contains(left, "prod") {
		t.Errorf("the access of the group was revoked, but there is\n%s", left)
	}
	l.operate("revoke", "prod", "--undo")
	if got := describe(want.Name); got != want {
		t.Errorf("restored: %+v, wanted %+v", got, want)
	}
	file := filepath.Join(l.dir, "wrong.yaml")
	for text, word := range map[string]string{
		"grants: [{name: x, group: prod, share: default, access: offsets}]":                          "name it with",
		"grants: [{name: x, group: prod, share: default, access: fetch, consumer_group: analytics}]": "leave out consumer group analytics",
	} {
		l.must(os.WriteFile(file, []byte(text), 0o600))
		refusal(t, 2, append([]string{"apply", "-f", file}, at...), "grants[x]", word)
	}
}
