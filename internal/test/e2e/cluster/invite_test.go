//go:build e2e

package cluster

import (
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/iam/standin"
	"github.com/isthmusdata/isthmus/internal/test/docpage"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
	"github.com/isthmusdata/isthmus/internal/test/proc"
)

// desk is one person's computer, with their credentials, contexts and working directory.
type desk struct {
	t   *testing.T
	dir string
	env []string
}

func newDesk(t *testing.T, env ...string) *desk {
	dir := t.TempDir()
	return &desk{t, dir, append([]string{
		"HOME=" + dir, "XDG_CONFIG_HOME=" + dir, "AWS_CONFIG_FILE=/dev/null", "AWS_SHARED_CREDENTIALS_FILE=/dev/null",
		"AWS_ACCESS_KEY_ID=", "AWS_SECRET_ACCESS_KEY=", "AWS_PROFILE=", "AWS_REGION=", "GOOGLE_APPLICATION_CREDENTIALS=",
	}, env...)}
}

func (d *desk) begin(env []string, typed string, args ...string) *process {
	d.t.Helper()
	cmd := isthmus(slices.Concat(d.env, env), args...)
	cmd.Dir, cmd.Stdin = d.dir, strings.NewReader(typed)
	return start(d.t, cmd)
}

// types runs a command with typed input, checks its exit code and that it says all the words, and returns its standard output.
func (d *desk) types(typed, line string, code int, words ...string) string {
	d.t.Helper()
	p := d.begin(nil, typed, strings.Fields(line)...)
	got := p.wait()
	said := p.stdout.String() + p.stderr.String()
	d.t.Logf("$ isthmus %.150s\n%s", line, said)
	unwrapped := strings.Join(strings.Fields(said), " ")
	lacks := func(word string) bool { return !strings.Contains(said, word) && !strings.Contains(unwrapped, word) }
	if got != code || slices.ContainsFunc(words, lacks) {
		d.t.Fatalf("exit code %d, want %d and the words %q", got, code, words)
	}
	if found := dialogue.FindString(p.stdout.String()); found != "" {
		d.t.Errorf("%q belongs on standard error", found)
	}
	d.checkHints(line, p.stdout.String(), p.stderr.String())
	return p.stdout.String()
}

func (d *desk) runs(line string, words ...string) string {
	d.t.Helper()
	return d.types("", line, 0, words...)
}

// startAgent starts an agent on free ports, and returns a desk whose commands use it.
func (d *desk) startAgent(line string) (*process, *desk) {
	d.t.Helper()
	kafka := freeport.Of(d.t)
	p := d.begin([]string{"ISTHMUS_KAFKA=" + kafka, "ISTHMUS_GOSSIP=" + freeport.Of(d.t), "ISTHMUS_HTTP=" + freeport.Of(d.t)}, "", strings.Fields(line)...)
	d.t.Cleanup(func() {
		if d.t.Failed() {
			d.t.Logf("isthmus %s\n%s", line, p.stderr.String())
		}
	})
	eventually.True(d.t, "the agent serves", func() bool { return p.logs("agent serves") || p.Exited() })
	if p.Exited() {
		d.t.Fatalf("the agent has ended:\n%s", p.stderr.String())
	}
	return p, &desk{d.t, d.dir, append(slices.Clone(d.env), "ISTHMUS_BROKERS="+kafka)}
}

const startsAgent = "agent --config agent.yaml"

var invitationLine = regexp.MustCompile(`isthmusinvite1\.\S+`)

// sharingAccount is a production account with a cluster, a share orders at S3 with records, and a person who owns only that share.
type sharingAccount struct {
	t            *testing.T
	aws          *standin.World
	url          string
	route        string // the options that lead to the control plane
	admin, owner *desk
	control      *process
}

func (w *sharingAccount) administrator(account, name string) *desk {
	key, secret := w.aws.User(account, name)
	w.aws.SetPermission(w.aws.UserARN(account, name), policyOf(w.t, `{"Effect":"Allow","Action":"*","Resource":"*"}`))
	return newDesk(w.t, "AWS_ACCESS_KEY_ID="+key, "AWS_SECRET_ACCESS_KEY="+secret, "AWS_ENDPOINT_URL="+w.url)
}

// startAccount starts a cluster that has only an admin. New buckets are in a region.
func startAccount(t *testing.T, region string, controlEnv []string, controlFlags ...string) *sharingAccount {
	w := &sharingAccount{t: t, aws: standin.New(standin.Options{Region: region})}
	server := httptest.NewServer(w.aws)
	t.Cleanup(server.Close)
	w.url = server.URL
	w.admin, w.owner = w.administrator(prodAccount, "root-admin"), w.administrator(prodAccount, "orders")
	address, web, keys := freeport.Of(t), freeport.Of(t), "="+w.url+"/.well-known/jwks.json"
	data := filepath.Join(w.admin.dir, "control")
	w.control = startProcessWith(t, controlEnv, append([]string{
		"control", "--data-dir", data, "--cluster", "main", "--bucket", "file://" + filepath.Join(w.admin.dir, "bucket"), "--listen", address, "--http", web,
		"--secrets-key", filepath.Join(w.admin.dir, "secrets.key"),
		"--sts-regions", "us-east-1", "--sts-endpoint", w.url, "--oidc-jwks", identity.GoogleIssuer + keys, "--oidc-jwks", azureIssuer + keys,
	}, controlFlags...)...)
	proc.AwaitReady(t, "the control node", web)
	w.admin.runs("control admin-cert --data-dir control --out admin")
	w.route = "--control " + address + " --control-ca " + filepath.Join(data, "ca", "ca.crt")
	w.admin.runs("context create main " + w.route + " --login-cert admin/admin.crt --login-key admin/admin.key")
	w.admin.runs("binding create ada --uri spiffe://acme/ada --admin")
	return w
}

func startSharingAccount(t *testing.T, controlEnv []string, controlFlags ...string) *sharingAccount {
	w := startAccount(t, "us-east-1", controlEnv, controlFlags...)
	w.aws.Bucket(prodAccount, "acme-orders")
	w.admin.runs("share create orders --bucket s3://acme-orders?region=us-east-1&path-style=true&endpoint=" + w.url + " --account " + prodAccount + " --contact orders@acme.example --listed")
	w.admin.runs("topic create checkouts --share orders")
	w.connectOwner()
	return w
}

func (w *sharingAccount) connectOwner() {
	w.admin.runs("binding create orders-owner --own orders --arn " + w.aws.UserARN(prodAccount, "orders"))
	w.owner.runs("context create main " + w.route + " --login aws-sigv4 --login-region us-east-1")
}

// writes lets the production account write records, by an invitation of its own. It returns the writer's desk.
func (w *sharingAccount) writes() *desk {
	w.t.Helper()
	line := invitationLine.FindString(w.owner.runs("invite create prod --share orders --access produce --yes --account " + prodAccount))
	writer := w.administrator(prodAccount, "writer")
	writer.runs("join --verbose --yes "+line, "can write to orders, and nothing else")
	_, at := writer.startAgent(startsAgent)
	at.types("first\nsecond\n", "produce checkouts", 0)
	return at
}

func (w *sharingAccount) stageIs(name string, want client.Stage) {
	w.t.Helper()
	if got := decode[client.Invitation](w.t, w.owner.runs("invite describe -o json "+name)); got.Stage != want {
		w.t.Fatalf("the owner sees %+v, want the stage %s", got, want)
	}
}

// renewsAndEnds takes a group that reads through renewal, review and end.
func (w *sharingAccount) renewsAndEnds(member, reader *desk, group string) {
	w.t.Helper()
	grant := group + "-fetch-orders"
	until := func() client.AccessGrant {
		return decode[client.AccessGrant](w.t, w.owner.runs("grant describe -o json "+grant))
	}
	before := until()
	member.runs("find checkouts", "orders@acme.example")
	number := decode[struct{ Number int }](w.t, member.runs("request renew -o json --until 180d "+grant)).Number
	member.types("", "request approve --yes "+strconv.Itoa(number), 1)
	w.owner.runs("request approve --yes " + strconv.Itoa(number))
	if after := until(); !after.Until.After(before.Until) {
		w.t.Errorf("the renewed grant ends at %v, and before at %v", after.Until, before.Until)
	}
	w.owner.runs("access review --share orders", grant, "isthmus-main-orders-"+group+"-fetch")
	w.owner.runs("access review --share orders --end " + grant)
	w.stageIs(grant, client.StageEnded)
	eventually.True(w.t, "the group reads no more", func() bool {
		p := reader.begin(nil, "", "consume", "checkouts", "--from", "beginning", "--until", "end")
		return p.wait() != 0 && p.stdout.String() == ""
	})
}

// TestInvitedAccountOfAWS follows the first section of docs/reference/by-hand.md as typed, and goes on to renewal, review and end. Each
// account has its own credentials. A third one that finds the line gets nothing.
func TestInvitedAccountOfAWS(t *testing.T) {
	t.Parallel()
	w := startSharingAccount(t, nil)
	w.writes()
	page, err := os.ReadFile(repository + "/docs/reference/by-hand.md")
	if err != nil {
		t.Fatal(err)
	}
	section, _, _ := strings.Cut(string(page), "\n## Set up the production account")
	steps := docpage.Commands(section)
	if len(steps) != 4 {
		t.Fatalf("the page's first section has %d commands, want one for the owner and three for the other account", len(steps))
	}
	typed := func(n int) string { return strings.TrimPrefix(steps[n].Text, "isthmus ") }
	analytics, thief := w.administrator(analyticsAccount, "admin"), w.administrator(thiefAccount, "admin")

	w.owner.types("no\n", typed(0), 1, "nothing was changed")
	if list := w.owner.runs("invite list"); strings.Contains(list, "analytics") || w.aws.UniqueID(w.aws.RoleARN(prodAccount, "isthmus-main-orders-analytics-fetch")) != "" {
		t.Fatalf("a no has created something:\n%s", list)
	}
	line := invitationLine.FindString(w.owner.types("yes\n", typed(0), 0, "analytics (AWS 333333333333) will read all topics of orders until", "1 IAM role in "+prodAccount))
	w.admin.runs("status", "has not joined yet")
	w.admin.runs("status --verbose", "waiting for AWS 333333333333 to join")

	thief.types("yes\n", "join "+line, 1, "the invitation is for the AWS account "+analyticsAccount)
	w.owner.types("", "invite create analytics --share orders --yes --account "+thiefAccount, 1, "belongs to another account")
	analytics.types("", "join "+line[:len(line)-20], 2, "cut off")
	analytics.types("print\n", "join "+line, 0, "aws iam create-role --role-name isthmus-agent-analytics", "You have not joined yet")
	analytics.types("", "join --module ./agent-group "+line, 2, "--print terraform")
	analytics.runs("join --print terraform --module ./agent-group "+line, `module "isthmus_agents_analytics"`, `["`+prodAccount+`"]`, "Join before you apply")
	w.stageIs("analytics", client.StageInvited)
	if said := analytics.runs("join --no-create --settle 0s --yes "+line, "doesn't exist yet", "Next: terraform apply"); strings.Contains(said, "AccessDenied") {
		t.Errorf("a role that Terraform has yet to create is no fault:\n%s", said)
	}

	analytics.types("yes\n", invitationLine.ReplaceAllLiteralString(typed(1), line), 0, "orders@acme.example (AWS "+prodAccount+")", "The bucket lets you in", "Next: isthmus agent")
	w.stageIs("analytics", client.StageReady)
	_, reader := analytics.startAgent(typed(2))
	reader.runs(typed(3), "first\nsecond\n")

	// The third account has the line, the file and a role of the same name.
	file, err := os.ReadFile(filepath.Join(analytics.dir, "agent.yaml"))
	if err == nil {
		err = os.WriteFile(filepath.Join(thief.dir, "agent.yaml"), file, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	w.aws.Role(thiefAccount, "isthmus-agent-analytics", policyOf(t, `{"Effect":"Allow","Action":"sts:AssumeRole","Principal":{"AWS":"arn:aws:iam::`+thiefAccount+`:root"}}`),
		policyOf(t, `{"Effect":"Allow","Action":"*","Resource":"*"}`))
	ports := " --kafka " + freeport.Of(t) + " --gossip " + freeport.Of(t) + " --http " + freeport.Of(t)
	thief.types("", startsAgent+ports, 1, "nor may assume it")
	thief.types("", startsAgent+ports+" --login-as "+w.aws.RoleARN(thiefAccount, "isthmus-agent-analytics"), 1, "is in no binding")

	// The owner sees a role that refuses, and repairs it. The line works again, even from a mail that has wrapped and quoted it.
	w.aws.SetTrust(w.aws.RoleARN(prodAccount, "isthmus-main-orders-analytics-fetch"), policyOf(t, `{"Effect":"Allow","Action":"sts:AssumeRole","Principal":{"AWS":"arn:aws:iam::`+prodAccount+`:root"}}`))
	analytics.types("", "join --yes --settle 0s "+line, 1, "doesn't trust isthmus-agent-analytics")
	const repair = "share role orders --group analytics --access read"
	w.owner.runs("invite list", "the check of the bucket failed", "isthmus "+repair)
	w.owner.types("yes\n", repair, 0, "iam source-policy", "role/isthmus-main-*-analytics-fetch")
	colleague := w.administrator(analyticsAccount, "colleague")
	colleague.types("\uFEFF> Hi!\r\n> isthmus join "+line[:70]+"\r\n> "+line[70:]+"\r\n> Bye.\r\n", "join - --verbose --yes", 0, "can read orders")
	analytics.runs("join --verbose --no-create --yes "+line, "can read orders")
	w.stageIs("analytics", client.StageReady)

	w.renewsAndEnds(analytics, reader, "analytics")
	analytics.types("", "join --yes "+line, 1, "the grant of the invitation has expired")
}

// TestInvitedAgentsWhoseRoleHasAPath: the account has made the role beforehand, and its binding can't know the path.
func TestInvitedAgentsWhoseRoleHasAPath(t *testing.T) {
	t.Parallel()
	w := startSharingAccount(t, nil)
	all := policyOf(t, `{"Effect":"Allow","Action":"*","Resource":"*"}`)
	const invite = "invite create analytics --share orders --access produce --yes --account " + analyticsAccount + " --permissions-boundary "
	w.owner.types("", invite+"boundary", 2, "--permissions-boundary", "the ARN of a policy")
	boundary := w.aws.ManagedPolicy(prodAccount, "boundary", all)
	w.owner.runs(invite+boundary, "This creates 1 IAM role")
	line := invitationLine.FindString(w.owner.runs(invite+boundary, "This updates 1 IAM role"))
	arn := w.aws.Role(analyticsAccount, "team/isthmus-agent-analytics", policyOf(t, `{"Effect":"Allow","Action":"sts:AssumeRole","Principal":{"Service":"ec2.amazonaws.com"}}`), all)
	analytics := w.administrator(analyticsAccount, "admin")
	analytics.runs("join --verbose --yes "+line, "can write to orders, and nothing else")
	if file, err := os.ReadFile(filepath.Join(analytics.dir, "agent.yaml")); err != nil || !strings.Contains(string(file), arn) {
		t.Errorf("agent.yaml lacks %s: %v\n%s", arn, err, file)
	}
	w.admin.runs("binding create by-path --admin --arn " + arn)
	analytics.runs("binding list --login aws-sigv4 --login-as "+arn, "by-path")
}

// TestARefusedRoleIsPrintedAgainWithABoundary: the share names the role as soon as it is printed, also if AWS then refuses the commands.
func TestARefusedRoleIsPrintedAgainWithABoundary(t *testing.T) {
	t.Parallel()
	w := startSharingAccount(t, nil)
	const invite, boundary = "invite create analytics --topic checkouts --print sh --yes --account " + analyticsAccount, "arn:aws:iam::" + prodAccount + ":policy/boundary"
	w.owner.runs(invite, "aws iam create-role")
	if again := w.owner.runs(invite); strings.Contains(again, "aws iam create-role") {
		t.Errorf("the role is printed again without a reason:\n%s", again)
	}
	w.owner.runs(invite+" --permissions-boundary "+boundary, "aws iam create-role", boundary)
	w.owner.runs(invite + " --bucket-role none")
	if again := w.owner.runs(invite + " --permissions-boundary " + boundary); strings.Contains(again, "aws iam create-role") {
		t.Errorf("a partner who shall have no role gets one:\n%s", again)
	}
}
