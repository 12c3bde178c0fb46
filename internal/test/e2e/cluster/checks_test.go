//go:build e2e

package cluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/proc"
)

// answers runs a command on a terminal, and answers the question that follows a warning.
func (p sharingPerson) answers(answer string, code int, line, warning string) {
	p.t.Helper()
	u := openTerminal(p.t)
	cmd := isthmus(nil, p.args(line)...)
	cmd.Stdin, cmd.Stderr = u.tty, u.tty
	u.Process = proc.Start(p.t, cmd)
	u.sees(warning, "[y/N]")
	u.press(answer + "\n")
	if got := u.wait(); got != code {
		p.t.Fatalf("isthmus %s, answered %q: exit code %d, want %d\n%s", line, answer, got, code, u.drawn.String())
	}
}

// checksTopics: grants and requests get the share of their topic, and hidden topics stay hidden. The owner has the share clicks with the
// topic views, and the member is of the group ads.
func checksTopics(t *testing.T, admin, owner, member sharingPerson) {
	admin.says("topic create taps carts taps --share clicks", "created topic taps", "created topic carts")
	admin.says("topic create hidden")
	admin.fails(1, "topic create taps later", "not tried: later")
	admin.fails(2, "topic delete taps --now false", "value of a flag")
	admin.fails(1, "grant create --group ads --access read --share clicks --topic taps --topic hidden", "topic hidden is in share default, not in clicks")
	admin.fails(2, "grant create --group ads --access read --topic _", "--topic is empty")
	admin.says("grant create --group etl --access READ --topic taps --topic carts,hidden", "topic taps is in share clicks")
	admin.says("grant create w --group etl --access write --topic taps --topic carts")
	admin.fails(1, "grant alter w --topic hidden", "keeps its share")
	admin.says("grant alter w --topic taps --topic views", "altered grant w", "created grant w-3")
	for filter, want := range map[string]string{
		"--group ads":                             "",
		"--group etl --access read":               "fetch clicks taps;fetch clicks carts;fetch default hidden;",
		"--group etl --access write":              "produce clicks taps;produce clicks carts;produce clicks views;",
		"--topic hidden":                          "fetch default hidden;",
		"--group ads --group etl --share default": "fetch default hidden;",
	} {
		got := ""
		for _, g := range decode[[]client.AccessGrant](t, admin.says("grant list -o json "+filter)) {
			got += g.Access + " " + g.Share + " " + g.Topic + ";"
		}
		if got != want {
			t.Errorf("grant list %s: %q, want %q", filter, got, want)
		}
	}
	admin.says("grant delete w-2 w-3", "deleted grant w-2", "deleted grant w-3")
	admin.says("grant create --group etl --access read --prefix ta", "share clicks has such topics")
	admin.says("grant create dots --group etl --access read --prefix .")
	admin.fails(1, "grant create --group etl --access read --topic ta*", "give --prefix without the *")
	admin.fails(2, "grant create --group etl --access reed", `did you mean "read"`)
	admin.says("audit --contains allowed_etl", "searches the stored fields")
	admin.fails(2, "grant create asked --group etl --access read --topic=", "--topic is empty")
	admin.answers("", 1, "grant create asked --group adz --access read --topic taps", "did you mean ads?")
	admin.answers("y", 0, "grant create asked --group etl --access read --topic cartz", "did you mean carts?")
	admin.says("grant delete dots asked")
	admin.says("grant create --group lab --access jobs", "no binding of group lab has the role jobs")
	admin.says("acl create --group lab --user * --operation read --topic cartz --consumer-group dash", "did you mean carts?", "begin with lab-")

	for line, p := range map[string]sharingPerson{
		"grant create --group ads --access read --topic NAME":                     owner,
		"grant create NAME --group etl --access read --share clicks --topic NAME": owner,
		"request create --topic NAME":                                             member,
		"request create --share clicks --topic NAME":                              member,
	} {
		answer := func(name string) string {
			code, stdout, stderr := command(t, p.args(strings.ReplaceAll(line, "NAME", name))...)
			stderr = waitingNotice.ReplaceAllString(stderr, "")
			return strings.ReplaceAll(fmt.Sprint(code, stdout, stderr), name, "NAME")
		}
		if hidden, absent := answer("hidden"), answer("absent"); hidden != absent {
			t.Errorf("%s reveals a topic:\n%s\n%s", line, hidden, absent)
		}
	}
	member.fails(1, "request create --topic taps --share default", "is in share clicks")
	member.says("request create --access Read --topic taps --topic carts", "taps", "carts")
	r := decode[client.Request](t, member.says("request create --access write --share clicks --topic hidden -o json"))
	admin.fails(1, fmt.Sprint("request approve --yes ", r.Number), "is in share default", "request refuse")

	admin.says("group create idle spare")
	admin.says("group describe etl")
	type named struct{ Name string }
	listed := decode[[]named](t, admin.says("group list -o json"))
	slices.SortFunc(listed, func(a, b named) int { return strings.Compare(a.Name, b.Name) })
	_, status, _ := command(t, admin.args("status -o json")...)
	if shown := decode[struct{ Groups []named }](t, status).Groups; len(listed) != 5 || !slices.Equal(listed, shown) {
		t.Errorf("group list has %v, and status %v", listed, shown)
	}
}

// checksLockout: commands say that ACLs lock out the group analytics, whose listener has no logins.
func (l *testCluster) checksLockout() {
	admin := sharingPerson{l.t, []string{"--control=" + l.controlAddr()}}
	eventually.True(l.t, "the listener is known", func() bool { return strings.Contains(admin.says("user listeners"), "analytics") })
	const reads = " --group analytics --operation read --topic events --user "
	says := func(line, text string) bool {
		code, stdout, _ := command(l.t, admin.args(line)...)
		return code != 0 && strings.Contains(stdout, text)
	}
	admin.fails(1, "group delete prod", "there is nothing to delete")
	admin.says("user create ada --group analytics", "has logins yet")
	admin.says("acl create" + reads + "ada")
	admin.answers("n", 1, "acl mode on --group analytics", "locks out every client")
	admin.says("acl mode --group analytics", "off")
	admin.says("acl mode on --group analytics", "locks out every client", "has the mode on")
	if !says("acl check"+reads+"ada", "every client is ANONYMOUS") || !says("status -o json", "analytics locks out") {
		l.t.Error("acl check or status hides the lockout")
	}
	admin.says("acl create" + reads + "ANONYMOUS")
	admin.says("acl check" + reads + "ANONYMOUS")
	if says("status -o json", "locks out") {
		l.t.Error("status reports a lockout although clients may read")
	}
}

// checksInvitedTopics: an invitation takes the share of its topics, and its role at the bucket has all of them.
func (w *sharingAccount) checksInvitedTopics() {
	const line = "invite create both --access table --topic checkouts --topic salaries --print sh --account " + thiefAccount
	w.admin.types("", line+" --share default", 1, "topic checkouts is in share orders")
	for _, d := range []*desk{w.owner, w.admin} {
		d.runs(line, "salaries    its table", "tables/orders/checkouts/", "tables/orders/salaries/")
	}
	w.owner.runs(strings.Replace(line, " --topic salaries", "", 1), "\n    salaries ")
	w.owner.runs("invite delete both", "loses: query the tables of the topic checkouts", "loses: query the tables of the topic salaries")
}
