//go:build e2e

package cluster

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// lacks runs a command with any exit code, and fails if it says one of the words.
func (d *desk) lacks(typed, line string, words ...string) (said string) {
	d.t.Helper()
	p := d.begin(nil, typed, strings.Fields(line)...)
	p.wait()
	said = p.stdout.String() + p.stderr.String()
	for _, word := range words {
		if strings.Contains(strings.Join(strings.Fields(said), " "), word) {
			d.t.Errorf("isthmus %s says %q:\n%s", line, word, said)
		}
	}
	return said
}

func TestAScriptWithoutAYesLeavesNoMirror(t *testing.T) {
	t.Parallel()
	d := deskWithRealAccount(t)
	startAccounts(d, "playground --accounts shop,acme")
	d = d.playing("shop")
	d.types(`{"id":1}`+"\n", "produce orders --create", 0)
	const invite = "invite create acme --account acme --topic orders --keep id"
	d.types("", invite, 1, "This creates", "fields    id", "Invite acme? [y/N]", "nothing was changed", "give --yes")
	d.types("print\n", invite, 1, "prints no plans")
	d.types("no\n", invite, 1, "nothing was changed")
	d.lacks("", "share list", "for-acme")
	d.lacks("", "grant list", "for-acme")
	if said := d.lacks("\ufeffYes\r\n", invite, "source-policy", "The role is ready", "warning"); !invitationText.MatchString(said) {
		t.Errorf("one yes doesn't invite:\n%s", said)
	}

	// A grant needs no yes, but its role does.
	d.playing("acme").runs("join --yes " + invitationText.FindString(d.runs(invite+" --yes")))
	d.types("", "grant create --group acme --access read --topic orders --keep id --mirror-share second", 1, "nothing was changed")
	d.lacks("", "share list", "second")
	d.runs("grant create --group lab --access read --topic orders --keep id", "when lab has joined")
}

func TestAFilterThatPassesNothingIsReported(t *testing.T) {
	t.Parallel()
	d := deskWithRealAccount(t)
	startAccounts(d, "playground --accounts shop,acme")
	d = d.playing("shop")
	d.types(`{"id":1,"tenant":"acme"}`+"\n", "produce orders --create", 0)
	const warning = "no record has passed the filter"
	const invite = "invite create %s --account acme --topic orders --where tenant=Acme --yes"
	d.runs(fmt.Sprintf(invite, "acme"), "None of the newest 1 record of orders passes")
	said, tries := "", 0
	eventually.True(t, "an invitation warns", func() bool { // a busy machine may not get through the source while the command waits
		tries++
		said = d.lacks("", fmt.Sprintf(invite, fmt.Sprint("acme", tries))+" --brokers 127.0.0.1:1") // so that it has no sample
		return strings.Contains(said, warning) || !strings.Contains(said, "hasn't got through its source yet")
	})
	if !strings.Contains(said, warning) {
		t.Errorf("the invitation doesn't warn:\n%s", said)
	}
	d.awaitsWords("mirror describe orders-for-acme", warning+" of mirror orders-for-acme so far: 1 failed a condition")
	d.runs("mirror alter orders-for-acme --dry-run", "1 failed a condition")
	d.runs("mirror create misspelt --from orders --share out --where tennant=acme --wait 1m --yes", warning, "so far: 1 lacked the field of a condition. Check the spelling")
	d.types("no JSON\n", "produce lines --create", 0)
	d.types("", "mirror create unread --from lines --share out --keep id --yes", 2, "no JSON, and name no schema")
	d.types(`{"id":{"n":1}}`+"\n", "produce nested --create", 0)
	const unread = "mirror create unread --from nested --share out --keep id --wait 1m --yes"
	d.types("", unread, 2, "id is an object")
	d.runs(unread+" --brokers 127.0.0.1:1", warning, "so far: 1 couldn't be evaluated")
	d.types(`{"id":2,"tenant":"Acme"}`+"\n", "produce orders", 0)
	d.awaitsWords("mirror describe orders-for-acme", "1 passed")
	d.lacks("", "mirror describe orders-for-acme", warning)
}

func TestAPartnerLearnsWhatItMayDo(t *testing.T) {
	t.Parallel()
	d := deskWithRealAccount(t)
	startAccounts(d, "playground --accounts shop,acme,lab")
	shop, acme := d.playing("shop"), d.playing("acme")
	shop.types(`{"id":1}`+"\n", "produce orders --create", 0)
	acme.runs("join --yes " + invitationText.FindString(shop.runs("invite create partner --account acme --topic orders --keep id --yes")))
	if said := acme.lacks("", "why orders"); !regexp.MustCompile(`It\s+may\s+read\s+orders-for-partner:\s+the\s+owner\s+may\s+have\s+shared\s+a\s+copy`).MatchString(said) {
		t.Errorf("the partner isn't told of its mirror:\n%s", said)
	}
	acme.awaitsWords("consume orders-for-partner", `{"id":1}`)

	shop.runs("revoke partner --yes")
	if said := shop.runs("invite list", "or was deleted or revoked", "isthmus invite delete"); strings.Contains(said, "still opens") {
		t.Errorf("the role is closed:\n%s", said)
	}
	acme.lacks("", "topic list", "binding create")
	eventually.True(t, "the partner is refused", func() bool {
		return strings.Contains(acme.lacks("", "consume orders-for-partner", "GROUP"), "why orders-for-partner --group partner")
	})
	acme.types("", "topic list", 1, "can no longer log in", "ISTHMUS_PLAY=shop isthmus why TOPIC --group partner")
	if said := shop.lacks("", "why orders-for-partner --group partner --verbose", "This command", "this command"); !strings.Contains(said, "revoke partner --undo") {
		t.Errorf("the answer doesn't name the way back:\n%s", said)
	}

	d.playing("lab").runs("join --yes " + invitationText.FindString(shop.runs("invite create lab --account lab --topic orders --yes")))
	shop.runs("invite delete lab", "keeps its access", "isthmus revoke lab")
}

func TestCommandsFindTheDemo(t *testing.T) {
	t.Parallel()
	d := deskWithRealAccount(t)
	inDemo := d.playing("demo")
	inDemo.types("", "status", 1, "no demo answers")
	startAccounts(d, "playground --accounts shop,acme")
	demo := d.begin(nil, "", "demo", "--open=false", "--user", "ada")
	eventually.True(t, "the demo names the command", func() bool {
		return strings.Contains(demo.stdout.String(), "ISTHMUS_PLAY=demo isthmus status") || demo.Exited()
	})
	if said := demo.stdout.String(); !strings.Contains(said, "thief      tries") {
		t.Errorf("the thief isn't introduced:\n%s", said)
	}
	inDemo.awaitsWords("status", "analytics")
	inDemo.awaitsWords("consume game-events -n 1", "{")
	inDemo.runs("why game-events --group analytics")
	console := inDemo.begin(nil, "", "console", "--open=false")
	eventually.True(t, "the console has a link", func() bool { return strings.Contains(console.stdout.String(), "http://127.0.0.1:") })
	d.playing("shop").lacks("", "topic list", "game-events")
	inDemo.types("", "invite create acme --account 333333333333 --topic game-events --yes", 2, "the demo takes no further accounts")
	d.runs("demo --open=false --for 1s", "they find another demo")

	// What a user does to the demo is no fault of the demo.
	prod := regexp.MustCompile(`bootstrap.servers=([\d.:]+)`).FindStringSubmatch(demo.stdout.String())[1]
	inDemo.types("{}\nmine\n", "produce game-events --brokers "+prod, 0)
	inDemo.awaitsWords("consume game-events --grep ^mine", "mine")
	inDemo.runs("revoke analytics --yes")
	eventually.True(t, "analytics falls behind", func() bool { return regexp.MustCompile(`lag \d{4}`).MatchString(demo.stdout.String()) })

	// Without the variable, a command must not answer for the demo as if that were the cluster.
	d.types("", "status --context= --control 127.0.0.1:1", 1, "no control plane", "export ISTHMUS_PLAY=demo", "export ISTHMUS_PLAY=shop")
	demo.stops()
	if said := demo.stdout.String(); !strings.Contains(said, " 0 lost, 0 duplicated") {
		t.Error(said)
	}
	inDemo.types("", "status", 1, "no demo answers")
}
