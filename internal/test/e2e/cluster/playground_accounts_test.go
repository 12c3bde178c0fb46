//go:build e2e

package cluster

import (
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/isthmusdata/isthmus/internal/test/docpage"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// readmeExample is the section of README.md that needs a playground with accounts.
const readmeExample = "Share a topic"

// TestReadmeSharesATopic types the README's example as written, at the desk of somebody who also has real credentials. It asks the bucket
// before and after the access ends, and then lets the third account in through the console.
func TestReadmeSharesATopic(t *testing.T) {
	t.Parallel()
	d := deskWithRealAccount(t)
	steps := docpage.Commands(docpage.Section(readPage(t, "README.md"), readmeExample))
	end := slices.IndexFunc(steps, func(c docpage.Command) bool { return strings.Contains(c.Text, "isthmus revoke") })
	if end < 0 || !steps[len(steps)-1].Refused() {
		t.Fatalf("the example doesn't end the access: %v", steps)
	}
	starts := strings.TrimPrefix(steps[0].Text, "isthmus ")
	p := startAccounts(d, starts)
	for _, line := range regexp.MustCompile(`(?m)^  (?:export|echo|isthmus|ISTHMUS).*`).FindAllString(p.stdout.String(), -1) {
		if !strings.Contains(readPage(t, "README.md"), strings.TrimSpace(line)) {
			t.Errorf("the playground suggests a command that the README lacks: %s", line)
		}
		if !strings.Contains(line, "ISTHMUS_PLAY=") {
			t.Errorf("pasted alone, this would reach a real cluster: %s", line)
		}
	}
	d.types("", starts, 1, "another playground with accounts")

	d.follows(steps[1:end])
	readAgain := checkPlaygroundsBucket(d)
	d.follows(steps[end:])
	deniedByAWS(t, "a session from before the end reads", readAgain())

	inviteAfterTheEnd(d)
	d.runs("cost --write 10 --fanout 2", "10 MiB/s written, 20 MiB/s read")
	d.runs("cost --cloud gcp --region europe-west1", "100 MiB/s written")
	control := regexp.MustCompile(`127\.0\.0\.1:\d+`).FindString(d.runs("cost --print-config"))
	d.runs("cost --write 10 -o json --control "+control, `"spent"`)
	d.runs("cost --since 1h --write 10 -o json", `"spent"`)
	d.runs("__complete topic describe --context real o", "orders")
	d.types("", "context create other --control 127.0.0.1:1", 2, "unset ISTHMUS_PLAY")
	d.types("", "invite create ads --account ads --topic later --yes", 2, "create it first")
	d.types("", "why orders --group ads --verbose", 1, "The playground starts an agent")
	d.playing("ads").types("", "topic list", 1, "must join first", "ISTHMUS_PLAY=shop isthmus invite create ads")

	console, submit := playedConsole(d)
	line := invitationText.FindString(submit("invite", url.Values{"group": {"ads"}, "account": {"ads"}, "topic": {"orders"}},
		"<h2>Run this command", ">ISTHMUS_PLAY=ads isthmus join isthmusinvite1."))
	d.playing("").types("", "join --yes "+line, 1, "export ISTHMUS_PLAY=ads")
	d.playing("ads").types("", "consume orders", 1, "has not joined")
	d.playing("ads").types("", "join --print sh "+line, 2, "your real account")
	d.playing("ads").types("print\n", "join "+line, 1, "your real account")
	for range 2 { // the second replaces the agent
		d.playing(" Ads").runs("join --verbose --yes "+line, "can read default, and nothing else", "ISTHMUS_PLAY=ads isthmus consume orders")
	}
	d.playing("ads").runs("consume orders", "order 1")
	d.playing("ads").types("x\n", "produce orders", 1, "may not write")
	submit("end", url.Values{"grant": {"ads-fetch-default"}, "confirm": {"ads-fetch-default"}}, "group ads loses: its read role")
	d.runs("share describe default", "isthmus-playground-default-shop-table")
	d.playing("adds").types("", "status", 1, "ads (444444444444)")
	d.types("", "invite create lab --share default --yes --account acme-lab", 2, "the playground has only")
	d.types("", "status --context real", 2, "unset ISTHMUS_PLAY")

	p.stops()
	if code := console.wait(); code != 1 || !strings.Contains(console.stderr.String(), "the playground has stopped") {
		t.Errorf("the console ends with code %d: %s", code, console.stderr.String())
	}
	p = startAccounts(d, starts)
	d.playing("ads").types("", "join --yes "+line, 1, "before a restart")
	p.stops()
	d.types("", "revoke ads", 1, "no playground with accounts")
	for _, file := range []string{"agent.yaml", "isthmus/contexts.yaml", "isthmus/playground"} {
		if _, err := os.Stat(filepath.Join(d.dir, file)); err == nil {
			t.Errorf("%s was left behind", file)
		}
	}
}

func startAccounts(d *desk, starts string) *process {
	p := d.begin(nil, "", strings.Fields(starts)...)
	eventually.True(d.t, "the playground is ready", func() bool { return strings.Contains(p.stdout.String(), "Ctrl-C stops it") || p.Exited() })
	if p.Exited() {
		d.t.Fatal(p.stderr.String())
	}
	return p
}

var invitationText = regexp.MustCompile(`isthmusinvite1\.[\w.-]+`)

// inviteAfterTheEnd invites a revoked group, which opens its role, also if the cluster has lost sight of it.
func inviteAfterTheEnd(d *desk) {
	const invite = "invite create analytics --account analytics --topic orders --yes"
	guest := d.playing("analytics")
	guest.runs("join --yes " + invitationText.FindString(d.runs(invite)))
	guest.runs("consume orders", "order 1")
	d.runs("revoke analytics")
	d.runs("share alter default --remove-role analytics/fetch")
	line := invitationText.FindString(d.runs(invite))
	d.types("", "share role --group analytcs", 1, "did you mean analytics?")
	guest.runs("join --yes " + line)
	guest.runs("consume orders", "order 1")
}

// deskWithRealAccount has a profile, credentials and a cluster. They and every address beyond loopback lead to a server that fails the test.
func deskWithRealAccount(t *testing.T) *desk {
	outside := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		t.Errorf("a request has left the playground: %s %s%s", r.Method, r.Host, r.URL.Path)
		w.WriteHeader(http.StatusForbidden)
	}))
	t.Cleanup(outside.Close)
	d, bin := newDesk(t), t.TempDir()
	config := filepath.Join(d.dir, "aws-config")
	if err := os.WriteFile(config, []byte("[profile real]\nignore_configured_endpoint_urls = true\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(programPath(), filepath.Join(bin, "isthmus")); err != nil {
		t.Fatal(err)
	}
	d.env = append(d.env, "PATH="+bin+":"+os.Getenv("PATH"), "XDG_CACHE_HOME="+d.dir, "ISTHMUS_KAFKA=127.0.0.1:0", "ISTHMUS_CATALOG=127.0.0.1:0",
		"AWS_CONFIG_FILE="+config, "AWS_PROFILE=real", "AWS_ACCESS_KEY_ID=real", "AWS_SECRET_ACCESS_KEY=real", "AWS_SESSION_TOKEN=real",
		"ISTHMUS_CONTEXT=real", "ISTHMUS_CONTROL="+outside.Listener.Addr().String(), "NO_PROXY=", "no_proxy=")
	for _, name := range []string{"AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL_IAM", "AWS_ENDPOINT_URL_S3", "ISTHMUS_IAM_ENDPOINT", "HTTP_PROXY", "HTTPS_PROXY"} {
		d.env = append(d.env, name+"="+outside.URL)
	}
	return d
}

func (d *desk) playing(account string) *desk {
	return &desk{d.t, d.dir, append(slices.Clone(d.env), "ISTHMUS_PLAY="+account)}
}

// follows types commands into a shell.
func (d *desk) follows(steps []docpage.Command) {
	d.t.Helper()
	for _, c := range steps {
		if variable, ok := strings.CutPrefix(c.Text, "export "); ok {
			d.env = append(d.env, variable)
		} else if c.Refused() && strings.Contains(c.Text, "consume") { // the agent learns of the end a moment later
			eventually.Succeeds(d.t, c.Text, func() error { return d.check(c) })
		} else if err := d.check(c); err != nil {
			d.t.Fatal(err)
		}
	}
}

// check runs a command. Its comment says whether it is refused, and after a colon what it prints.
func (d *desk) check(c docpage.Command) error {
	cmd, want := exec.Command("sh", "-c", c.Text), 0
	cmd.Dir, cmd.Env = d.dir, append(os.Environ(), d.env...)
	if c.Refused() {
		want = 1
	}
	p := start(d.t, cmd)
	code := p.wait()
	said := p.stdout.String() + p.stderr.String()
	d.t.Logf("$ %s\n%s", c.Text, said)
	if _, words, _ := strings.Cut(c.Comment, ": "); code != want || !strings.Contains(said, words) || (c.Refused() && strings.Contains(said, "order 1")) {
		return fmt.Errorf("exit code %d, but the page says %q", code, c.Comment)
	}
	return nil
}

func deniedByAWS(t *testing.T, what string, err error) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), "AccessDenied") {
		t.Errorf("%s: %v, want AccessDenied", what, err)
	}
}

// checkPlaygroundsBucket uses S3 and STS directly, as each account. It returns a read by a session that analytics has now.
func checkPlaygroundsBucket(d *desk) (read func() error) {
	t, ctx, bucket := d.t, d.t.Context(), aws.String("isthmus-playground")
	address, err := os.ReadFile(filepath.Join(d.dir, "isthmus", "playground"))
	if err != nil {
		t.Fatal(err)
	}
	var admins []aws.Config
	for _, a := range decode[[]struct{ Env map[string]string }](t, postedForm(t, http.DefaultClient, string(address)+"/accounts", nil)) {
		admins = append(admins, aws.Config{
			Region: a.Env["AWS_REGION"], BaseEndpoint: aws.String(a.Env["AWS_ENDPOINT_URL"]),
			Credentials: credentials.NewStaticCredentialsProvider(a.Env["AWS_ACCESS_KEY_ID"], a.Env["AWS_SECRET_ACCESS_KEY"], ""),
		})
	}
	shop, analytics, ads := admins[0], admins[1], admins[2]
	list, err := s3.NewFromConfig(shop).ListObjectsV2(ctx, &s3.ListObjectsV2Input{Bucket: bucket, Prefix: aws.String("playground/data/default/shop/")})
	if err != nil || len(list.Contents) == 0 {
		t.Fatalf("the owner finds no object: %v", err)
	}
	key := list.Contents[0].Key
	get := func(as aws.Config) error {
		object, err := s3.NewFromConfig(as).GetObject(ctx, &s3.GetObjectInput{Bucket: bucket, Key: key})
		if err != nil {
			return err
		}
		return object.Body.Close()
	}
	assume := func(as aws.Config, role string) aws.Config {
		as.Credentials = aws.NewCredentialsCache(stscreds.NewAssumeRoleProvider(sts.NewFromConfig(as), role, func(o *stscreds.AssumeRoleOptions) {
			o.RoleSessionName, o.ExternalID = "analytics-test", aws.String("playground/analytics")
		}))
		return as
	}
	const role = "arn:aws:iam::222222222222:role/isthmus-playground-default-analytics-fetch"
	reader := assume(assume(analytics, "arn:aws:iam::333333333333:role/isthmus-agent-analytics"), role)
	if err := get(reader); err != nil {
		t.Fatalf("the role of analytics can't read: %v", err)
	}
	_, err = s3.NewFromConfig(reader).PutObject(ctx, &s3.PutObjectInput{Bucket: bucket, Key: aws.String(*key + "0"), IfNoneMatch: aws.String("*")})
	deniedByAWS(t, "the role of analytics writes", err)
	deniedByAWS(t, "analytics reads without its role", get(analytics))
	deniedByAWS(t, "ads reads", get(ads))
	deniedByAWS(t, "ads assumes the role of analytics", get(assume(ads, role)))
	return func() error { return get(reader) }
}

// playedConsole starts a console. submit sends one of its forms, and returns the answer, which must have some texts.
func playedConsole(d *desk) (p *process, submit func(form string, values url.Values, texts ...string) string) {
	p = d.begin(nil, "", "console", "--open=false")
	eventually.True(d.t, "the console prints its link", func() bool { return strings.HasSuffix(p.stdout.String(), "\n") })
	jar, _ := cookiejar.New(nil)
	browser := &http.Client{Jar: jar}
	entered, err := browser.Get(strings.TrimSpace(p.stdout.String()))
	if err != nil {
		d.t.Fatal(err)
	}
	entered.Body.Close()
	checkPlayedInviteForm(d.t, browser, "http://"+entered.Request.URL.Host+"/do/invite")
	return p, func(form string, values url.Values, texts ...string) string {
		page := postedForm(d.t, browser, "http://"+entered.Request.URL.Host+"/do/"+form, values)
		if plan := regexp.MustCompile(`value="(plan:[^"]+)"`).FindStringSubmatch(page); plan != nil && form == "invite" {
			values.Set("sure", plan[1])
			page = postedForm(d.t, browser, "http://"+entered.Request.URL.Host+"/do/"+form, values)
		}
		if slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(page, text) }) || strings.Contains(page, "aws iam") {
			d.t.Fatalf("want %q, but the console answers:\n%s", texts, page)
		}
		return page
	}
}

// checkPlayedInviteForm checks that the form doesn't ask for what the playground knows.
func checkPlayedInviteForm(t *testing.T, browser *http.Client, address string) {
	t.Helper()
	response, err := browser.Get(address)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	page, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]bool{
		"The name or the id of an account of this playground: analytics": true, `name="until"`: true, `name="account-name"`: false, `name="address"`: false,
	} {
		if strings.Contains(string(page), text) != want {
			t.Errorf("want %q in the form: %t", text, want)
		}
	}
}

func postedForm(t *testing.T, c *http.Client, address string, form url.Values) string {
	t.Helper()
	response, err := c.PostForm(address, form)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		t.Fatalf("%s: %s, %v\n%s", address, response.Status, err, body)
	}
	return string(body)
}
