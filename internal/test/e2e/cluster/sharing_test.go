//go:build e2e

package cluster

import (
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// sharingPerson runs commands with one person's login.
type sharingPerson struct {
	t     *testing.T
	login []string
}

// args splits a command line at spaces. An underscore is a space within an argument.
func (p sharingPerson) args(line string) []string {
	args := strings.Fields(line)
	for i := range args {
		args[i] = strings.ReplaceAll(args[i], "_", " ")
	}
	return slices.Concat(args[:1], p.login, args[1:])
}

// says runs a command that must succeed, and checks that its output and notes have some words.
func (p sharingPerson) says(line string, words ...string) (stdout string) {
	p.t.Helper()
	code, stdout, stderr := command(p.t, p.args(line)...)
	if code != 0 {
		p.t.Fatalf("isthmus %s: exit code %d\n%s%s", line, code, stdout, stderr)
	}
	for _, word := range words {
		if !strings.Contains(stdout+stderr, word) {
			p.t.Errorf("isthmus %s lacks %q:\n%s%s", line, word, stdout, stderr)
		}
	}
	return stdout
}

func (p sharingPerson) fails(code int, line string, words ...string) {
	p.t.Helper()
	refusal(p.t, code, p.args(line), words...)
}

// TestPeopleFindAskApproveAndReview: an owner and the members of two groups arrange access without an admin.
func TestPeopleFindAskApproveAndReview(t *testing.T) {
	t.Parallel()
	ca := newLabCA(t)
	l := startControl(t, func(c *controlConfig) { c.Admission.ClientCAs = []string{"lab=" + ca.file} })
	as := func(name string) sharingPerson {
		cert, key := ca.identity(name)
		return sharingPerson{t, []string{"--control=" + l.controlAddr(), "--login-cert=" + cert, "--login-key=" + key, "--control-pin=" + l.pin()}}
	}
	c, ctx := l.dialControl(), t.Context()
	l.operate("share", "create", "clicks", "--bucket", bucketURL(filepath.Join(l.dir, "clicks"), ""), "--owner", "Team Web", "--contact", "web@acme.example")
	l.operate("topic", "create", "views", "--share", "clicks", "--description", "Page views \x1b[2J")
	l.operate("topic", "create", "review", "--share", "clicks", "--listed=false")
	l.must(c.PutBinding(ctx, client.Binding{Name: "admin", Match: client.Match{Method: "mtls", URI: "spiffe://lab/admin"}, Admin: true}))
	admin, owner, lab, ads := as("admin"), as("owner"), as("lab"), as("ads")
	admin.says("binding create owner --uri spiffe://lab/owner --own clicks")
	admin.says("binding create lab --uri spiffe://lab/lab --member lab")
	admin.says("binding create ads --uri spiffe://lab/ads --member ads")
	admin.says("binding create lab-agents --uri spiffe://lab/agents/* --group lab --roles fetch,produce")

	lab.says("find views", "nothing that you may see")
	owner.says("share alter clicks --listed --description Clicks_in_the_shop")
	owner.says("share describe clicks", "Team Web", "Clicks in the shop")
	owner.says("topic describe views", "web@acme.example", `Page views \x1b[2J`)
	lab.says("find PAGE web", "views", "none", `\x1b[2J`, "isthmus request create --group lab --share clicks --topic=views --access read")
	lab.says("find --limit 1", "these are 1 of 2", "--after share/clicks")
	lab.fails(1, "topic alter views --listed=false", "own clicks")
	lab.fails(1, "request create --topic review --share clicks", "no topic")
	lab.fails(2, "request create --share clicks --until never", "needs an expiry")

	lab.says("request create --topic views --reason churn_model", "created request 1", "could read views with all its records")
	ads.says("request create --share clicks", "created request 2")
	if all := decode[[]client.Request](t, ads.says("request list -o json")); len(all) != 1 || all[0].Number != 2 {
		t.Errorf("ads sees %+v", all)
	}
	lab.fails(1, "request approve 1", "own clicks")
	owner.fails(2, "request refuse 2", "--reason")
	owner.says("request refuse 2 --reason personal_data", "refused request 2")
	ads.says("request describe 2", "refused", "personal data")
	owner.says("request approve 1 --until 10d --yes", "churn model", "could read views with all its records", "spiffe://lab/agents/*", "grant lab-fetch-clicks")
	lab.says("request describe 1", "[bucket ready]")
	for _, p := range []sharingPerson{owner, lab} { // status fails, because no agent runs
		if _, stdout, _ := command(t, p.args("status -o json")...); !strings.Contains(stdout, `"kind":"grant_ends"`) || !strings.Contains(stdout, "isthmus request renew lab-fetch-clicks") {
			t.Errorf("status names no end:\n%s", stdout)
		}
	}
	lab.says("request renew lab-fetch-clicks", "created request 3")
	if r := decode[client.Request](t, owner.says("request approve 3 -o json")); time.Until(r.Ends) < 99*24*time.Hour || r.Grant != "lab-fetch-clicks" {
		t.Errorf("the renewal: %+v", r)
	}
	lab.says("request create --share clicks --access produce --topic scores -p 3", "created request 4")
	owner.says("request approve 4 --yes", "creates the topic scores with 3 partitions")
	lab.says("find scores", "write")
	lab.says("request create --share clicks", "created request 5")
	lab.says("request withdraw 5", "withdrew request 5")

	owner.says("access -- review", "topic review")
	lab.fails(1, "access review", "you own no share")
	owner.says("access review", "lab-fetch-clicks", "never", "spiffe://lab/owner", "first review", "access -- review", "2 grants without a decision")
	owner.fails(1, "access review --end lab-produce-clicks --finish", "nothing was changed", "lab-fetch-clicks")
	owner.fails(1, "access review --keep lab-fetch-click", "did you mean lab-fetch-clicks")
	owner.says("access review --shorten lab-fetch-clicks=30d --keep-rest --note quarterly --finish", "finished review 1")
	digest := fmt.Sprintf("%x", sha256.Sum256([]byte(owner.says("access review --number 1 -o json"))))
	owner.says("access review --number 1 -o html", "<!doctype html>", "shorten", "quarterly", digest)
	owner.says("access review --end lab-produce-clicks", "Changes since the review of", "ended")
	lab.says("request describe 4", "ended")
	admin.says("access review --history", "clicks", "spiffe://lab/owner")
	checksTopics(t, admin, owner, ads)
	checksMirrors(t, admin, owner, ads)
}

// TestBothSidesSeeReadingAndTheEnd: a request shows that its group reads, and the group's own agents report the end of its grant.
func TestBothSidesSeeReadingAndTheEnd(t *testing.T) {
	t.Parallel()
	l := startControl(t, distrustsAgents)
	l.operate("grant", "create", "--group", "prod", "--access", "write")
	l.addAgent("prod-1", "prod", rolesOf("produce"))
	l.addAgent("analytics-1", "analytics", rolesOf("fetch"))
	l.operate("topic", "create", "events")
	l.produce(l.client("prod"), texts("events", "a")...)
	l.operate("request", "create", "--group", "analytics", "--topic", "events", "--until", "2d")
	l.prints("request approve 1 --yes", "group analytics gains")
	if got := l.consume("events"); got != "a\n" {
		t.Errorf("read %q", got)
	}
	c := l.dialControl()
	eventually.True(t, "the request is at reading, and the agent knows the end", func() bool {
		r, err := c.Request(t.Context(), 1)
		return err == nil && r.Stage == "reading" && int64(metric(t, l.named("analytics-1"), "isthmus_grant_end_timestamp_seconds")) == r.Ends.Unix()
	})
	if end := metric(t, l.named("prod-1"), "isthmus_grant_end_timestamp_seconds"); end != 0 {
		t.Errorf("another group's agent reports the end %v", end)
	}
	l.checksLockout()
}

func TestDoctorReportsToTheReview(t *testing.T) {
	if !isolated(t) {
		return
	}
	b, l := startGoogle(t), startControl(t, func(c *controlConfig) { c.Cluster = "isthmus" })
	b.put("isthmus/"+policy.Canary, policy.CanaryBody("isthmus"))
	b.put(policy.Outside, "outside")
	l.operate("share", "create", "orders", "--bucket", "gs://acme-stream")
	doctor := func(member string, want int, words ...string) {
		t.Helper()
		b.be(member)
		code, _, stderr := command(t, "doctor", "--bucket", b.url, "--role", "produce", "--cluster", "isthmus", "--share", "orders", "--group", "prod",
			"--outside-canary", "--settle", "0s", "--report", "--control", l.controlAddr())
		if code != want || !strings.Contains(stderr, words[0]) {
			t.Errorf("doctor as %s: exit code %d\n%s", member, code, stderr)
		}
		l.prints("access review --share orders", words[1:]...)
	}
	b.grant("writer", iam.Produce)
	doctor("writer", 3, "has no grant to produce")
	l.operate("grant", "create", "--group", "prod", "--access", "produce", "--share", "orders")
	doctor("writer", 0, "the control plane has the result", "passed")
	doctor("owner", 2, "more than it should", "Doctor failed for prod-produce-orders", "excess")
}
