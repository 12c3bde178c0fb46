//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/kafka/acl"
)

// TestACLsDecideAsInKafka gives random ACLs to package acl and to Apache Kafka's StandardAuthorizer, and asks both the same questions.
func TestACLsDecideAsInKafka(t *testing.T) {
	t.Parallel()
	java := openDriver(t, "java")
	var input strings.Builder
	var questions, answers []string
	for seed := range uint64(300) {
		g := aclGenerator{rand.New(rand.NewPCG(seed, 0)), seed%2 == 0}
		policy := acl.Policy{}.WithSuperUsers("User:root")
		fmt.Fprintln(&input, "reset User:root")
		for range g.IntN(60) {
			if a := g.acl(); !policy.Has(a) {
				policy = policy.With(a)
				fmt.Fprintf(&input, "acl %d %s %d %s %s %d %d\n", a.Type, a.Name, a.Pattern, a.Principal, a.Host, a.Operation, a.Permission)
			}
		}
		for range 200 {
			question, answer := g.ask(&policy)
			fmt.Fprintln(&input, question)
			questions, answers = append(questions, fmt.Sprintf("seed %d: %s", seed, question)), append(answers, fmt.Sprint(answer))
		}
	}
	k := &tools{home: filepath.Dir(java.path)}
	ctx, cancel := context.WithTimeout(t.Context(), 3*timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "java", k.java("clients/java/Authorize.java")...)
	var complaints strings.Builder
	cmd.Stdin, cmd.Stderr = strings.NewReader(input.String()), &complaints
	out, err := cmd.Output()
	kafkas := strings.Fields(string(out))
	if err != nil || len(kafkas) != len(answers) {
		t.Fatalf("Kafka's authorizer gave %d answers to %d questions: %v\n%s", len(kafkas), len(answers), err, tail(complaints.String(), 40))
	}
	counts := map[string]int{}
	for i, want := range kafkas {
		if counts[want]++; answers[i] != want {
			t.Fatalf("%s: %s, but Kafka answers %s", questions[i], answers[i], want)
		}
	}
	if least := len(answers) / 10; counts["true"] < least || counts["false"] < least {
		t.Errorf("the questions are one-sided: %v", counts)
	}
	record(t, "Apache Kafka's tools", java.version, "StandardAuthorizer: the same 60,000 answers about random ACLs", works)
}

// aclGenerator draws from few names, so that ACLs overlap. A narrow one also draws from few types and operations.
type aclGenerator struct {
	*rand.Rand
	narrow bool
}

func (g aclGenerator) one(of ...string) string { return of[g.IntN(len(of))] }

func (g aclGenerator) name() (name string) {
	for range 1 + g.IntN(3) {
		name += g.one("a", "a", "a", "b", "b", "*")
	}
	return name
}

func (g aclGenerator) acl() acl.ACL {
	a := acl.ACL{
		Principal: g.one("User:a", "User:a", "User:b", "User:*", "Group:a"), Resource: acl.Resource{Type: acl.Topic + acl.ResourceType(g.IntN(6)), Name: g.name()},
		Pattern: acl.Literal + acl.Pattern(g.IntN(2)), Operation: acl.All + acl.Operation(g.IntN(14)), Permission: acl.Allow,
		Host: g.one("*", "*", "*", "127.0.0.1", "0:0:0:0:0:0:0:1"),
	}
	if g.narrow {
		a.Type, a.Operation = acl.Topic, []acl.Operation{acl.All, acl.Read, acl.Write, acl.Write, acl.Describe}[g.IntN(5)]
	}
	if g.IntN(4) == 0 {
		a.Permission = acl.Deny
	}
	return a
}

// ask returns a question for Authorize.java, and the answer of a policy.
func (g aclGenerator) ask(p *acl.Policy) (question string, answer any) {
	user, host, x := g.one("a", "a", "a", "a", "b", "b", "c", "root"), g.one("127.0.0.1", "127.0.0.2", "::1"), g.acl()
	client := p.Client(acl.UserPrefix+user, host)
	switch g.IntN(8) {
	case 0:
		return fmt.Sprintf("any %s %s %d %d", user, host, acl.Write, acl.Topic), client.DecideAny(acl.Write, acl.Topic).Allowed
	case 1:
		number := func(n int8) int8 { return []int8{0, 0, n}[g.IntN(3)] } // Kafka has 1 for any
		text := func(s string) *string { return []*string{nil, nil, &s}[g.IntN(3)] }
		word := func(s *string) string {
			if s == nil {
				return "-"
			}
			return *s
		}
		f := acl.Filter{
			Principal: text(x.Principal), Name: text(x.Name), Host: text(x.Host), Type: acl.ResourceType(number(int8(x.Type))),
			Pattern: []acl.Pattern{0, acl.Match, x.Pattern}[g.IntN(3)], Operation: acl.Operation(number(int8(x.Operation))), Permission: acl.Permission(number(int8(x.Permission))),
		}
		return fmt.Sprintf("filter %d %s %d %s %s %d %d", max(f.Type, 1), word(f.Name), max(f.Pattern, 1), word(f.Principal), word(f.Host),
			max(f.Operation, 1), max(f.Permission, 1)), len(p.Find(f))
	}
	if strings.HasPrefix(x.Name, acl.Wildcard) {
		x.Name = acl.Wildcard // Kafka ignores the ACLs for * if a longer name begins with *, even those that deny
	}
	op := max(x.Operation, acl.Read)
	return fmt.Sprintf("decide %s %s %d %d %s", user, host, op, x.Type, x.Name), client.Decide(op, x.Resource).Allowed
}

// managesACLs adds, lists and removes ACLs. While the authorizer is off, the tool must say how to start it.
func managesACLs(t *testing.T, k *tools) string {
	const tool = "org.apache.kafka.tools.AclCommand"
	_, err := k.attempt("", k.analytics, tool, "--list")
	wantRefused(t, err, "isthmus acl mode shadow --group analytics")
	k.isthmus("acl", "create", "--group", "analytics", "--user", "ANONYMOUS", "--super")
	k.isthmus("acl", "mode", "on", "--group", "analytics")
	defer k.isthmus("acl", "mode", "off", "--group", "analytics")
	k.run(t, k.analytics, tool, "--add", "--allow-principal", "User:app", "--consumer", "--topic", "ord", "--group", "app-", "--resource-pattern-type", "prefixed")
	wantMatch(t, "isthmus acl list", k.isthmus("acl", "list"), `^analytics\s+app\s+allow\s+read\s+consumer-group\s+app-\*\s+\*$`)
	listed := k.run(t, k.analytics, tool, "--list", "--topic", "orders", "--resource-pattern-type", "match")
	wantMatch(t, "list", listed, `name=ord, patternType=PREFIXED[^$]*principal=User:app, host=\*, operation=READ, permissionType=ALLOW`)
	wantNoMatch(t, "list", listed, `GROUP`)
	k.run(t, k.analytics, tool, "--remove", "--force", "--topic", "ord", "--resource-pattern-type", "prefixed")
	wantNoMatch(t, "isthmus acl list", k.isthmus("acl", "list"), `\stopic\s`)
	return works
}

// managesQuotas sets, describes and deletes quotas of users and client ids.
func managesQuotas(t *testing.T, k *tools) string {
	const tool = "kafka.admin.ConfigCommand"
	k.run(t, k.prod, tool, "--alter", "--entity-type", "users", "--entity-name", "app", "--entity-type", "clients", "--entity-default",
		"--add-config", "producer_byte_rate=1024,consumer_byte_rate=2048,request_percentage=200")
	wantMatch(t, "isthmus quota list", k.isthmus("quota", "list"), `^prod\s+app\s+\*\s+1KiB\s+2KiB\s+200\s+-$`)
	k.isthmus("quota", "set", "--group", "prod", "--user", "*", "--mutations", "500")
	defer k.isthmus("quota", "delete", "--group", "prod", "--user", "*")
	described := k.run(t, k.prod, tool, "--describe", "--entity-type", "users")
	wantMatch(t, "describe", described, `^Quota configs for the default user-principal are controller_mutation_rate=500\.0$`)
	wantNoMatch(t, "describe", described, `app`)
	k.run(t, k.prod, tool, "--alter", "--entity-type", "users", "--entity-name", "app", "--entity-type", "clients", "--entity-default",
		"--delete-config", "producer_byte_rate,consumer_byte_rate,request_percentage")
	wantNoMatch(t, "isthmus quota list", k.isthmus("quota", "list"), `app`)
	return works
}
