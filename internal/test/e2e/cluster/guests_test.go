//go:build e2e

package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

// guestGrace is how long after the end of its access a guest may still get a record.
const guestGrace = 2 * time.Second

// hostedGuest is the guest acme of the share orders. Its host is that share's owner, who is no admin.
type hostedGuest struct {
	*sharingAccount
	writer, runner *desk // runner has the identity of the guest's agents
	agent          *process
	address        string
	passwords      []string // the newest is last
	client         *kgo.Client
}

func TestAnOwnerHostsAGuest(t *testing.T) {
	t.Parallel()
	g := &hostedGuest{sharingAccount: startSharingAccount(t, []string{"ISTHMUS_LOG_LEVEL=debug"}), address: freeport.Of(t)}
	g.writer = g.writes()
	g.writer.types("before\n", "produce checkouts --partition 0", 0)
	g.runner = &desk{t, g.owner.dir, g.administrator(prodAccount, "runner").env}
	g.invite()
	g.refusesOpenListeners()
	g.agent, _ = g.runner.startAgent("agent --config acme-agent.yaml --log-level debug --kafka " + g.address)
	g.gets("before")

	g.owner.runs("group alter acme --bytes-out 50MiB --connections 200")
	g.admin.runs("group describe acme", "50", "200")
	g.refusesAnotherOwner()

	before := g.client
	g.logIn(decode[struct{ Password string }](t, g.owner.runs("user password acme -o json")).Password)
	awaitWrongPassword(t, before) // its connection was open
	g.gets("before")

	g.expires()
	g.owner.runs("invite create acme --until 90d --yes")
	g.gets("after the end")
	g.owner.runs("revoke acme --topic checkouts --yes")
	g.getsNothing("the topic's revocation", time.Now(), func(err error) bool {
		return errors.Is(err, kerr.TopicAuthorizationFailed) || errors.Is(err, kerr.UnknownTopicOrPartition)
	})
	g.owner.runs("invite create acme --topic checkouts --yes")
	g.gets("after the topic's revocation")
	g.admin.runs("revoke acme --yes")
	g.getsNothing("the revocation", time.Now(), func(err error) bool { return errors.Is(err, kerr.TopicAuthorizationFailed) || isShutOut(err) })
	g.keptPasswords()
}

func (g *hostedGuest) invite() {
	g.owner.runs("invite create acme --topic checkouts --yes --guest "+g.address+" --agents "+g.aws.UserARN(prodAccount, "runner"), "acme.properties")
	for _, name := range []string{"acme.properties", "acme.librdkafka.conf"} {
		if info, err := os.Stat(filepath.Join(g.owner.dir, name)); err != nil || info.Mode().Perm() != 0o600 {
			g.t.Fatalf("%s: %v, %v", name, info, err)
		}
	}
	g.logIn(regexp.MustCompile(`(?m)^sasl\.password=(.+)`).FindStringSubmatch(g.file("acme.librdkafka.conf"))[1])
}

func (g *hostedGuest) file(name string) string {
	text, err := os.ReadFile(filepath.Join(g.owner.dir, name))
	if err != nil {
		g.t.Fatal(err)
	}
	return string(text)
}

func (g *hostedGuest) logIn(password string) {
	g.passwords, g.client = append(g.passwords, password), guestClient(g.t, g.address, "acme", password)
}

func (g *hostedGuest) refusesOpenListeners() {
	own := " --gossip " + freeport.Of(g.t) + " --http " + freeport.Of(g.t)
	g.owner.saves("open.yaml", regexp.MustCompile(`(?m)^kafka-logins:.*\n(\s+- .*\n)*`).ReplaceAllString(g.file("acme-agent.yaml"), ""))
	g.runner.types("", "agent --config open.yaml"+own, 1, "guest", "--kafka-logins scram")
	g.runner.types("", "agent --config acme-agent.yaml --listener name=open,address="+freeport.Of(g.t)+own, 1, "guest", "logins=scram")
	if p := g.runner.begin(nil, "", strings.Fields("agent --config acme-agent.yaml --kafka :"+port(g.t, g.address)+own)...); p.wait() == 0 || !p.logs("--tls-cert") {
		g.t.Errorf("an agent without TLS beyond loopback says:\n%s", p.stderr.String())
	}
}

func (g *hostedGuest) refusesAnotherOwner() {
	other := g.administrator(prodAccount, "ads")
	g.admin.runs("share create ads --bucket file://" + filepath.Join(g.admin.dir, "ads"))
	g.admin.runs("topic create clicks --share ads")
	g.admin.runs("binding create ads-owner --own ads --arn " + g.aws.UserARN(prodAccount, "ads"))
	other.runs("context create main " + g.route + " --login aws-sigv4 --login-region us-east-1")
	before := g.admin.runs("export --partners=false")
	for _, line := range []string{
		"user password acme", "user create acme2 --group acme", "user delete acme --yes", "group alter acme --connections 1", "revoke acme --yes",
		"invite create acme --topic clicks --yes", "invite create acme --topic clicks --yes --guest " + g.address,
		"grant create --group acme --access fetch --share ads --yes",
	} {
		p := other.begin(nil, "", strings.Fields(line)...)
		code := p.wait()
		if g.t.Logf("$ isthmus %s\n%s", line, p.stderr.String()); code == 0 || p.logs("unknown flag") {
			g.t.Errorf("exit code %d, want a refusal", code)
		}
	}
	if after := g.admin.runs("export --partners=false"); after != before {
		g.t.Errorf("another owner has changed the cluster from\n%s\nto\n%s", before, after)
	}
	g.gets("before")
}

// expires finds the nearest end that this machine is fast enough for, and lets it pass.
func (g *hostedGuest) expires() {
	for after := 2 * time.Second; g.owner.begin(nil, "", "invite", "create", "acme", "--yes", "--until", after.String()).wait() != 0; after *= 2 {
		if after > time.Minute {
			g.t.Fatal("every end is refused")
		}
	}
	end := decode[[]client.AccessGrant](g.t, g.owner.runs("grant list -o json --group acme"))[0].Until
	time.Sleep(time.Until(end))
	g.getsNothing("the end", end, func(err error) bool { return errors.Is(err, kerr.TopicAuthorizationFailed) })
}

// fetch sends its own request, because a consumer would hide refusals.
func (g *hostedGuest) fetch() ([]string, error) {
	request, partition := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopicPartition()
	partition.PartitionMaxBytes = 1 << 20
	request.Topics = []kmsg.FetchRequestTopic{{Topic: "checkouts", Partitions: []kmsg.FetchRequestTopicPartition{partition}}}
	response, err := request.RequestWith(g.t.Context(), g.client.SeedBrokers()[0])
	if err != nil {
		return nil, err
	}
	answer, _ := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{}, &response.Topics[0].Partitions[0], kgo.DefaultDecompressor(), nil)
	return values(answer.Records), answer.Err
}

func (g *hostedGuest) gets(value string) {
	g.t.Helper()
	eventually.Succeeds(g.t, "the guest gets "+value, func() error {
		if got, err := g.fetch(); !slices.Contains(got, value) {
			return errors.Join(fmt.Errorf("it gets %q", got), err)
		}
		return nil
	})
}

// getsNothing prints when the first refusal came. A record that is written after guestGrace must not arrive, however slow the machine is.
func (g *hostedGuest) getsNothing(what string, since time.Time, isRefusal func(error) bool) {
	g.t.Helper()
	var refused time.Duration
	for refused == 0 && time.Since(since) < guestGrace {
		if _, err := g.fetch(); isRefusal(err) {
			refused = time.Since(since)
		}
		time.Sleep(10 * time.Millisecond)
	}
	time.Sleep(time.Until(since.Add(guestGrace)))
	late := "after " + what
	g.writer.types(late+"\n", "produce checkouts --partition 0", 0)
	eventually.Succeeds(g.t, "the guest is refused "+late, func() error {
		got, err := g.fetch()
		if slices.Contains(got, late) {
			g.t.Fatalf("the guest gets a record from %v %s", guestGrace, late)
		}
		if !isRefusal(err) {
			return errors.Join(fmt.Errorf("it gets %q", got), err)
		}
		return nil
	})
	g.t.Logf("the guest was refused %v %s", cmp.Or(refused, time.Since(since)).Round(time.Millisecond), late)
}

func (g *hostedGuest) keptPasswords() {
	places := map[string]string{"the agent's log": g.agent.stderr.String(), "the control plane's log": g.control.stderr.String(), "acme-agent.yaml": g.file("acme-agent.yaml")}
	for _, line := range []string{"audit", "audit -o json", "export", "invite list -o json", "user list -o json", "access -o json"} {
		places["isthmus "+line] = g.admin.runs(line)
	}
	for place, text := range places {
		if slices.ContainsFunc(g.passwords, func(password string) bool { return strings.Contains(text, password) }) {
			g.t.Errorf("%s has a password", place)
		}
	}
	if !strings.Contains(places["isthmus audit"], "invited acme as a guest") {
		g.t.Errorf("the audit lacks the invitation:\n%s", places["isthmus audit"])
	}
}

// guestClient uses versions of Fetch that name topics.
func guestClient(t *testing.T, address, user, password string) *kgo.Client {
	c, err := kgo.NewClient(kgo.SeedBrokers(address), asUser(user, password), kgo.MaxVersions(kversion.V2_8_0()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// awaitWrongPassword waits until a client has lost the connection that it may have, and can't log in again.
func awaitWrongPassword(t *testing.T, c *kgo.Client) {
	t.Helper()
	eventually.Succeeds(t, "the old password is refused", func() error {
		_, err := kmsg.NewPtrFetchRequest().RequestWith(t.Context(), c.SeedBrokers()[0])
		if !errors.Is(err, kerr.SaslAuthenticationFailed) {
			return errors.Join(errors.New("its login hasn't failed"), err)
		}
		return nil
	})
}

// isShutOut reports whether an agent has refused a login. One whose group is revoked ends its connections, and can't check logins.
func isShutOut(err error) bool {
	refusals := []error{kerr.SaslAuthenticationFailed, kerr.CoordinatorNotAvailable, io.EOF, syscall.ECONNRESET, syscall.EPIPE}
	return slices.ContainsFunc(refusals, func(e error) bool { return errors.Is(err, e) })
}
