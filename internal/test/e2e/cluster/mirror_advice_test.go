//go:build e2e

package cluster

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// saysAll runs a command, checks its exit code, and returns all that it has printed.
func (d *desk) saysAll(line string, code int) string {
	d.t.Helper()
	p := d.begin(nil, "", strings.Fields(line)...)
	got := p.wait()
	said := p.stderr.String() + p.stdout.String()
	if d.t.Logf("$ isthmus %.150s\n%s", line, said); got != code {
		d.t.Fatalf("exit code %d, want %d", got, code)
	}
	return said
}

// pastes runs the advised commands that match a pattern, of which there must be count.
func (d *desk) pastes(said, pattern string, count int) {
	d.t.Helper()
	found := regexp.MustCompile(`(?m)ISTHMUS_PLAY=shop isthmus ((?:`+pattern+`) .*)$`).FindAllStringSubmatch(said, -1)
	if len(found) != count {
		d.t.Fatalf("want %d commands like %s:\n%s", count, pattern, said)
	}
	for _, match := range found {
		d.runs(match[1] + " --yes")
	}
}

// afterJoining starts a playground in which acme has joined for a part of orders. It returns what join has printed.
func afterJoining(t *testing.T, filter string) (shop, acme *desk, joined string) {
	d := deskWithRealAccount(t)
	startAccounts(d, "playground --accounts shop,acme")
	shop, acme = d.playing("shop"), d.playing("acme")
	shop.types(`{"id":1,"tenant":"acme","total":30}`+"\n", "produce orders --create", 0)
	line := invitationText.FindString(shop.runs("invite create acme --account acme --topic orders --until 2099-04-02T12:00:00Z --yes " + filter))
	return shop, acme, acme.saysAll("join --yes "+line, 0)
}

func TestJoinIsShort(t *testing.T) {
	t.Parallel()
	_, _, said := afterJoining(t, "--where tenant=acme --keep id,total")
	want := regexp.MustCompile(`^(shop \()?AWS 222222222222\)? invites you to read orders-for-acme until 2 Apr 2099.
This creates the IAM role isthmus-agent-acme in 333333333333.

✓ Joined as acme. The bucket lets you in, and your agent runs.

  bootstrap.servers   127.0.0.1:\d+
  topic               orders-for-acme \(id, total\)
  group.id            must begin with acme-

Try: ISTHMUS_PLAY=acme isthmus consume orders-for-acme
$`)
	if !want.MatchString(said) {
		t.Errorf("want %s", want)
	}
}

func TestAnAgentsVariableOpensNoShare(t *testing.T) {
	t.Parallel()
	shop, _, _ := afterJoining(t, "--keep id")
	beside := &desk{t, shop.dir, append(slices.Clone(shop.env), "ISTHMUS_GROUP=acme")}
	beside.runs("mirror alter orders-for-acme --freshness 5s --yes", "ISTHMUS_GROUP is ignored")
	beside.types("", "mirror alter orders-for-acme --yes", 1, "would get to read all of it", "give --group acme")
	beside.types("", "mirror create --from orders --share second --yes", 1, "would get to read all of it", "give --group acme")
	beside.runs("access orders", "limited to --group acme, because ISTHMUS_GROUP is set")
	if said := shop.runs("grant list --group acme"); strings.Contains(said, "default") {
		t.Errorf("the partner has a grant for the source's share:\n%s", said)
	}
}

func TestTheAdviceOfMirrorCommandsWorks(t *testing.T) {
	t.Parallel()
	shop, acme, _ := afterJoining(t, "--where tenant=Acme --keep id,total")
	shop.awaitsWords("mirror describe orders-for-acme", "isthmus invite create acme --topic orders --where tenant=Acme --keep id,total")
	shop.runs("mirror alter orders-for-acme --where tenant=acme --yes", "No record has passed so far")
	acme.awaitsWords("consume orders-for-acme", `{"id":1,"total":30}`)

	said := shop.saysAll("mirror delete orders-for-acme", 0)
	if !strings.Contains(said, "can be restored until") || !strings.Contains(said, "group acme keeps its grant") {
		t.Error("delete doesn't say what stays")
	}
	shop.pastes(said, "revoke", 1)
	if said := shop.runs("grant list --group acme"); strings.Contains(said, "for-acme") {
		t.Errorf("the grant stays:\n%s", said)
	}

	shop.runs("topic create users --config cleanup.policy=compact")
	shop.types(`{"id":1,"tenant":"acme"}`+"\n", "produce users --key-field id", 0)
	shop.runs("mirror create --from users --share out --keep id --hash @key --wait 1m --yes")
	shop.runs("mirror alter users-out --where tenant=acme --yes")
	shop.awaitsWords("consume users-out", `{"id":1}`)
	shop.pastes(shop.saysAll("mirror delete users-out", 0), "topic delete", 1)
	if said := shop.runs("topic list --deleted"); strings.Contains(said, "users-out") {
		t.Errorf("the advice hasn't purged the mirror:\n%s", said)
	}
}

func TestMirrorCreateFailsIfItsAgentsMayNotAssumeTheRole(t *testing.T) {
	t.Parallel()
	shop, _, _ := afterJoining(t, "--keep id")
	var share struct{ Bucket string }
	if err := json.Unmarshal([]byte(shop.runs("share describe default -o json")), &share); err != nil {
		t.Fatal(err)
	}
	const role = "arn:aws:iam::222222222222:role/absent"
	shop.runs("share create out --bucket " + share.Bucket + " --role shop/produce=" + role)
	said := shop.saysAll("mirror create --from orders --share out --yes", 1)
	if !strings.Contains(said, "may not assume the role absent") || !strings.Contains(said, "iam source-policy --assume-role "+role) {
		t.Error("it doesn't name the role")
	}
	shop.pastes(said, "share role", 1)
}
