//go:build e2e

package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// prints runs an operator's command that must succeed, and checks that its output and notes have some words.
func (l *testCluster) prints(line string, words ...string) (said string) {
	l.t.Helper()
	code, stdout, stderr := command(l.t, append(strings.Fields(line), "--control", l.controlAddr())...)
	said = stdout + stderr
	if code != 0 {
		l.t.Fatalf("isthmus %s: exit code %d\n%s", line, code, said)
	}
	if strings.Contains(stdout, "note:") {
		l.t.Errorf("isthmus %s: notes belong on standard error:\n%s", line, stdout)
	}
	for _, word := range words {
		if !strings.Contains(said, word) {
			l.t.Errorf("isthmus %s lacks %q:\n%s", line, word, said)
		}
	}
	return said
}

func distrustsAgents(c *controlConfig) { c.TrustAgents = false }

// isRefused waits until a command of a Kafka client is refused. A topic for which its group has no grant at all looks as if it didn't exist.
func isRefused(t *testing.T, line string) {
	t.Helper()
	eventually.Succeeds(t, line+" is refused", func() error {
		code, stdout, stderr := command(t, strings.Fields(line)...)
		if code != 1 || stdout != "" || !containsAny(stderr, "TOPIC_AUTHORIZATION_FAILED", "this client has no access to it") {
			return fmt.Errorf("exit code %d\n%s%s", code, stdout, stderr)
		}
		return nil
	})
}

// TestANewClusterGivesAnAgentNothing shares a topic in a cluster without bindings, and ends the access.
func TestANewClusterGivesAnAgentNothing(t *testing.T) {
	t.Parallel()
	l := startControl(t, distrustsAgents)
	l.addAgent("prod-1", "prod", rolesOf("produce"))
	l.addAgent("analytics-1", "analytics", rolesOf("fetch"))
	l.operate("topic", "create", "events")
	write, read := "produce events --value a --brokers "+l.address("prod-1"), "consume events --brokers "+l.address("analytics-1")
	isRefused(t, write)
	isRefused(t, read)
	l.prints("access events", "no group has a grant")
	l.prints("access events --group prod", "no write access: it has no grant")

	l.prints("grant create --group prod --access write --topic events", "group prod gains")
	succeeds(t, strings.Fields(write)...)
	isRefused(t, read)
	file := filepath.Join(l.dir, "access.yaml")
	l.must(os.WriteFile(file, []byte("grants: [{name: reads, group: analytics, access: read, topic: events}]"), 0o600))
	l.prints("apply -f "+file, "group analytics gains")
	if got := l.consume("events"); got != "a\n" {
		t.Errorf("read %q", got)
	}

	l.operate("grant", "delete", "reads")
	l.operate("grant", "delete", "prod-produce-default")
	isRefused(t, read)
	l.prints("access events", "no group has a grant")
	if said := l.prints("audit --group analytics", "allowed analytics to read events", "removed the grant reads"); strings.Contains(said, "prod-produce") {
		t.Errorf("the audit of a group has changes of another:\n%s", said)
	}
}

// TestAnUnboundAgentIsNoAdmin: its clients get only what their group's grants allow, although nobody has to log in.
func TestAnUnboundAgentIsNoAdmin(t *testing.T) {
	t.Parallel()
	l := startControl(t, distrustsAgents)
	l.operate("topic", "create", "events", "secret")
	l.operate("grant", "create", "--group", "prod", "--access", "write", "--topic", "events")
	l.addAgent("prod-1", "prod", rolesOf("produce", "fetch"))
	before, admin := l.operate("export"), l.admin("prod")

	if listed, err := admin.ListTopics(l.ctx); err != nil || !slices.Equal(listed.Names(), []string{"events"}) {
		t.Errorf("it lists %v: %v", listed.Names(), err)
	}
	denied := func(what string, want error, errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); !errors.Is(err, want) {
			t.Errorf("%s: %v", what, err)
		}
	}
	created, err := admin.CreateTopic(l.ctx, 1, -1, nil, "more")
	denied("create a topic", kerr.TopicAuthorizationFailed, err, created.Err)
	for name, want := range map[string]error{"events": kerr.TopicAuthorizationFailed, "secret": kerr.UnknownTopicOrPartition} {
		altered, err := admin.AlterTopicConfigs(l.ctx, []kadm.AlterConfig{{Name: "retention.ms", Value: new("1")}}, name)
		l.must(err)
		denied("alter "+name, want, altered[0].Err)
		deleted, err := admin.DeleteTopic(l.ctx, name)
		denied("delete "+name, want, err, deleted.Err)
	}
	if after := l.operate("export"); after != before {
		t.Errorf("the cluster was\n%s\nand is\n%s", before, after)
	}
}

// TestAccessOfATopic asks who can use a topic in a cluster with bindings, and why others can't.
func TestAccessOfATopic(t *testing.T) {
	t.Parallel()
	w := startBoundCluster(t, strings.ReplaceAll(accessConfig, "mem://TEST", "mem://"+t.Name()))
	login := " " + strings.Join(w.login, " ")
	report := func(args ...string) (r accessReport) {
		t.Helper()
		w.must(json.Unmarshal([]byte(w.run(append([]string{"access", "-o", "json"}, args...)...)), &r))
		return r
	}
	w.run("topic", "create", "events")
	w.run("topic", "create", "secret")
	w.run("grant", "alter", "a1", "--until", "2100-12-31")
	w.run("grant", "create", "a0", "--group", "analytics", "--access", "fetch", "--prefix", "ev", "--until", "8h")
	r := report("events")
	if len(r.Access) != 2 || r.Share != "default" || len(r.ShareReaders) != 0 {
		t.Fatalf("%+v", r)
	}
	end := time.Date(2101, 1, 1, 0, 0, 0, 0, time.UTC)
	want := []accessRow{
		{
			Group: "analytics", Access: "fetch", Allowed: true, Binding: "analytics", Identity: "spiffe://lab/analytics/*", Until: end, Agents: 2,
			Grants: []client.CoveringGrant{{Name: "a0", Until: r.Access[0].Grants[0].Until}, {Name: "a1", Until: end}},
		},
		{Group: "prod", Access: "produce", Allowed: true, Binding: "prod", Identity: "spiffe://lab/prod/*", Grants: []client.CoveringGrant{{Name: "p1"}}, Agents: 2},
	}
	if !reflect.DeepEqual(r.Access, want) {
		t.Errorf("%+v\nwant %+v", r.Access, want)
	}
	w.produce(w.client("prod"), texts("events", "a")...)
	w.consume("events")
	eventually.True(t, "both uses are known", func() bool {
		return !slices.ContainsFunc(report("events").Access, func(row accessRow) bool { return row.LastUsed.IsZero() })
	})
	if r := report("secret"); len(r.Access) != 1 || !r.Access[0].LastUsed.IsZero() || !slices.Equal(r.ShareReaders, []string{"analytics"}) {
		t.Errorf("another topic of the share: %+v", r)
	}

	refusal(t, 1, []string{"consume", "events", "-g", "dashboard", "--brokers", w.address("analytics-1")}, "names here begin with analytics-")

	// Clients get the same answer about a topic without a grant as about one that doesn't exist.
	for _, name := range []string{"secret", "absent"} {
		refusal(t, 1, []string{"consume", name, "--brokers", w.address("analytics-1")}, "no topic "+name+", or ", "isthmus why "+name+" --group analytics")
	}
	w.prints("access secret --group analytics"+login, "isthmus why secret --group analytics --access read",
		`binding "analytics" does not have the role produce`)
	w.prints("access events --group analytcs"+login, "no binding lets agents", "did you mean analytics?")
	refusal(t, 1, strings.Fields("access evens --control "+w.controlAddr()+login), "no topic evens; did you mean events?")

	w.run("share", "create", "paid", "--bucket", "s3://paid", "--role", "audit/fetch=arn:aws:iam::111111111111:role/reader")
	w.run("topic", "create", "bills", "--share", "paid")
	w.run("binding", "create", "audit", "--uri", "spiffe://lab/audit", "--group", "audit", "--roles", "fetch", "--shares", "default")
	w.run("grant", "create", "--group", "audit", "--access", "fetch", "--share", "paid")
	w.prints("access bills --group audit"+login, `binding "audit" of group "audit" is not for share "paid"`)
	w.run("binding", "alter", "audit", "--shares", "paid")
	w.prints("access bills --group audit"+login, "role/reader", "audit-fetch-paid", "no agent of group audit runs with the role fetch")
	w.run("binding", "delete", "audit")
	w.prints("audit --group audit"+login, "removed the binding audit")
}

// TestGrantAgain creates a grant whose name is taken: by one that has ended, and by one for another topic.
func TestGrantAgain(t *testing.T) {
	t.Parallel()
	l := startControl(t)
	l.operate("topic", "create", "events")
	const create = "grant create --group etl --access fetch --topic "
	eventually.True(t, "a short grant is created", func() bool { // on a busy machine, it may end before it arrives
		code, _, _ := command(t, append(strings.Fields(create+"events --until 500ms"), "--control", l.controlAddr())...)
		return code == 0
	})
	eventually.True(t, "the grant has ended", func() bool {
		return strings.Contains(l.operate("access", "events", "--group", "etl"), "grant etl-fetch-default expired on")
	})
	l.prints(create+"events", "created grant etl-fetch-default\n", "replaces the grant etl-fetch-default that expired")
	l.prints("access events", "etl-fetch-default", "never")
	l.prints(create+"orders", "created grant etl-fetch-default-2\n")
	for _, topic := range []string{"events", "orders"} {
		refusal(t, 1, append(strings.Fields(create+topic), "--control", l.controlAddr()), "already exists")
	}
}
