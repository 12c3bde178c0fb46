//go:build e2e

package cluster

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/test/docpage"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// startShop starts a playground whose topics orders and refunds have a record of each of two tenants.
func startShop(t *testing.T) (shop, acme *desk) {
	d := deskWithRealAccount(t)
	startAccounts(d, "playground --accounts shop,acme,ads")
	shop = d.playing("shop")
	for _, name := range []string{"orders", "refunds"} {
		shop.types(`{"id":1,"tenant":"acme","total":30,"email":"ada@example.com"}`+"\n"+`{"id":2,"tenant":"globex","total":99}`+"\n", "produce --create "+name, 0)
	}
	return shop, d.playing("acme")
}

func (d *desk) joins(invitation string) {
	d.runs("join --yes " + invitationText.FindString(invitation))
}

// gets waits until a command prints a text.
func (d *desk) gets(line, text string) {
	d.t.Helper()
	eventually.Succeeds(d.t, line, func() error { return d.check(docpage.Command{Text: "isthmus " + line, Comment: "prints: " + text}) })
}

// refuses checks that a command fails with some words, and changes nothing.
func (d *desk) refuses(line string, words ...string) {
	d.t.Helper()
	before := d.runs("export --partners=false")
	if d.types("", line, 1, words...); d.runs("export --partners=false") != before {
		d.t.Errorf("isthmus %s has changed the cluster", line)
	}
}

func TestAFilteredInvitationIsShortAndAsksOnce(t *testing.T) {
	t.Parallel()
	shop, _ := startShop(t)
	const invite = "invite create acme --account acme --topic orders --where tenant=acme --keep id,"
	before := shop.runs("export --partners=false")
	shop.onTerminal("n\n", "isthmus "+invite+"totl", 1, "Did you mean total?", "Invite acme anyway? [y/N]", "nothing was changed")
	if shop.runs("export --partners=false") != before {
		t.Error("a no has changed the cluster")
	}
	p := shop.begin(nil, "y\n", strings.Fields(invite+"total")...)
	code := p.wait()
	said := waitingNotice.ReplaceAllString(p.stderr.String(), "")
	for _, want := range []string{"tenant=acme (1 of the newest 2)", "hidden    email, tenant, keys, headers", `{"id":1,"total":30}`, "3 IAM roles in 222222222222"} {
		if code != 0 || !strings.Contains(said, want) {
			t.Errorf("exit code %d, want %q in\n%s", code, want, said)
		}
	}
	if n := len(strings.Fields(said)); n > 65 || strings.Count(said, "[y/N]") != 1 || strings.Contains(said, "arn:") {
		t.Errorf("it has %d words:\n%s", n, said)
	}
	for line := range strings.SplitSeq(said, "\n") {
		if len([]rune(line)) > 80 {
			t.Errorf("too wide: %s", line)
		}
	}
}

func TestMistakesOfANewcomer(t *testing.T) {
	t.Parallel()
	shop, acme := startShop(t)
	const change = "invite create acme --yes --topic orders "
	shop.runs(change+"--keep id,total", "until it has joined", "invite create acme --account 333333333333")
	acme.joins(shop.runs("invite create acme --account 333333333333 --yes"))
	acme.gets("consume orders-for-acme", `"total":99`)

	shop.refuses(change+"--keep id,totl", "Did you mean total?", "--delete-records")
	shop.refuses(change+"--keep id --where tenant=acmee", "passes the filter", "--delete-records")
	shop.refuses(change+"--keep id --where tennant=acme --account 333333333333", "has the field tennant", "--delete-records")
	acme.gets("consume orders-for-acme", `"total":99`)
	shop.runs(change+"--keep id,totl --delete-records", "copied again", "Did you mean total?")

	shop.runs(change+"--keep id --where tenant!=Globex", "lets records pass")
	if said := shop.saysAll(change+"--keep id --where tenant!=globex --where tenant!=GLOBEX", 0); strings.Contains(said, "letter case") {
		t.Errorf("a condition that excludes a record is doubted:\n%s", said)
	}
}

func TestASecondInvitationOfAScript(t *testing.T) {
	t.Parallel()
	shop, acme := startShop(t)
	const invite = "invite create acme --account acme --yes --topic "
	shop.runs(invite + "refunds --keep email")
	acme.joins(shop.runs(invite+"orders --keep id,total", "The earlier invitation code stops working"))
	acme.gets("consume refunds-for-acme", "ada@")
	acme.gets("consume orders-for-acme", `"total":30`)

	shop.runs(invite + "refunds --keep id")
	shop.runs("grant list --group acme", "orders-for-acme", "refunds-for-acme")
	shop.refuses(invite+"orders --keep id,totl", "--delete-records")
	shop.refuses(invite+"orders --mirror", "--widen-filters")
	shop.runs(invite+"orders --keep id", "copied again")
	acme.gets("consume orders-for-acme", `{"id":2}`)
	if got := acme.runs("consume orders-for-acme"); strings.Contains(got, "total") {
		t.Errorf("it still gets %s", got)
	}
	if names := shop.runs("grant list --group acme"); strings.Count(names, "orders-for-acme") != 1 || strings.Count(names, "refunds-for-acme") != 1 {
		t.Errorf("each topic needs one grant:\n%s", names)
	}

	shop.runs("invite create acme --until 10d --yes")
	ends := shop.runs("grant list --group acme")
	if shop.runs("invite create acme --account acme --yes", "isthmus join"); shop.runs("grant list --group acme") != ends {
		t.Error("a new line has changed the terms")
	}
	shop.runs("revoke acme --topic orders --topic refunds --yes")
	shop.onTerminal("y\n", "isthmus invite create acme --account acme --topic orders --keep id", 0, "Invited acme") // which opens its role again
	acme.gets("consume orders-for-acme", `{"id":2}`)
}

func TestAPlanThatWouldBeDefeatedIsRefused(t *testing.T) {
	t.Parallel()
	shop, acme := startShop(t)
	acme.joins(shop.runs("invite create acme --account acme --share default --yes"))
	const change = "invite create acme --yes --topic "
	shop.refuses(change+"orders --keep id", "isthmus revoke acme --share default")
	shop.refuses("revoke acme --topic orders", "isthmus revoke acme --share default")
	shop.runs("revoke acme --share default --yes")
	shop.runs(change + "orders,refunds")
	shop.runs(change+"orders --keep id", "must switch to the topic orders-for-acme")
	shop.refuses(change+"orders --mirror", "--widen-filters")

	shop.runs("grant create --group ads --access read --topic orders-for-acme")
	shop.refuses(change+"orders --keep id,total", "group ads reads it too")
	shop.runs("revoke acme --topic orders --yes")
	shop.runs("mirror describe orders-for-acme")

	shop.types("", "invite create acmee --topic orders --yes", 1, "did you mean acme?")
	shop.types("", "invite create stranger --topic orders --yes", 2, "--account is missing")
	shop.refuses("revoke acme --topic refnds", "did you mean refunds?")
	shop.runs("revoke acme")
	shop.refuses(change+"refunds --mirror", "revoke acme --undo")
}

func TestWhatBecomesOfAMirrorsRecords(t *testing.T) {
	t.Parallel()
	shop, acme := startShop(t)
	const change = "invite create acme --yes --topic "
	acme.joins(shop.runs("invite create acme --account acme --yes --topic orders --where tenant=Acme --keep id,email", "letter case"))
	shop.runs(change + "orders --where tenant=acme --keep id,email")
	acme.gets("consume orders-for-acme", "ada@") // a typo costs no history

	shop.runs(change+"orders --keep id,email --widen-filters", "applies from now on") // fewer conditions hide nothing
	acme.runs("consume orders-for-acme", "ada@")
	shop.runs(change+"orders --keep id,email", "nothing to change")

	shop.runs(change+"orders --keep id --account acme", "copied again", "may then show more")
	shop.runs("mirror describe orders-for-acme --wait 1m")
	if got := acme.runs("consume orders-for-acme"); got != `{"id":1}`+"\n"+`{"id":2}`+"\n" {
		t.Errorf("it gets %s", got)
	}

	// A mirror that starts late never copies the history.
	shop.runs(change + "refunds --keep email --mirror-start end")
	shop.runs(change + "refunds --keep id")
	shop.types(`{"id":3}`+"\n", "produce refunds", 0)
	acme.gets("consume refunds-for-acme", `{"id":3}`)
	if got := acme.runs("consume refunds-for-acme"); got != `{"id":3}`+"\n" {
		t.Errorf("it gets %s", got)
	}

	shop.runs("topic create users --config cleanup.policy=compact")
	shop.types(`{"id":1,"email":"a"}`+"\n", "produce users --key k", 0)
	shop.runs(change + "users --keep @key,id,email")
	acme.gets("consume users-for-acme", "email")
	shop.runs(change + "users --keep @key,id")
	acme.gets("consume users-for-acme", `{"id":1}`)
	shop.runs("revoke acme --topic users --yes")
	if deleted := shop.runs("topic list --deleted") + shop.runs("grant list"); strings.Contains(deleted, "users-for-acme") {
		t.Errorf("the mirror has left something behind:\n%s", deleted)
	}
	shop.runs(change + "users --keep @key,id")
	acme.gets("consume users-for-acme", `{"id":1}`)
}

func TestAnEndChangesNothingElse(t *testing.T) {
	t.Parallel()
	shop, acme := startShop(t)
	code := shop.runs("invite create acme --account acme --yes --topic refunds --access write")
	acme.joins(code)
	shop.runs("invite create acme --topic refunds --until 10d --yes")
	if said := shop.runs("grant list --group acme"); strings.Contains(said, "fetch") {
		t.Errorf("a writer may read:\n%s", said)
	}
	shop.runs("invite create acme --yes --topic orders") // the playground restarts the agent with the new role
	acme.gets("consume orders", "ada@")
	shop.runs("invite create acme --account acme --yes --topic orders --keep id")
	shop.runs("invite create acme --topic orders --until 2030-01-01 --yes")
	if said := shop.runs("grant list --group acme"); strings.Count(said, "2030-01-01") != 1 || strings.Count(said, "orders") != 1 {
		t.Errorf("the mirror must be the only way to orders, and end then:\n%s", said)
	}
	shop.types("", "invite create acme --account acme --share= --until 300d --yes", 2, "--share is empty")

	shop.gets("invite create acme --topic orders --keep id --until 3s --yes", "") // refused if the command takes longer
	shop.gets("grant list --group acme", "expired")
	shop.types("", "invite create acme --topic orders --keep id,total --yes", 2, "give a new expiry")
}

func TestARemovalTakesOnlyWhatIsThePartners(t *testing.T) {
	t.Parallel()
	shop, acme := startShop(t)
	shop.runs("mirror create archive --from refunds --share eu --yes")
	shop.runs("grant delete shop-fetch@eu")
	shop.runs("topic create news --share eu")
	acme.joins(shop.runs("invite create acme --account acme --yes --topic news"))
	shop.runs("revoke acme --topic refunds --yes", "nothing to change")
	shop.runs("mirror describe archive")

	shop.runs("invite create acme --topic orders --keep id --yes")
	shop.runs("grant create --group acme --access jobs --share eu --yes")
	shop.runs("revoke acme --share eu --share default --yes")
	if said := shop.runs("grant list"); strings.Contains(said, "acme-fetch") || strings.Contains(said, "acme-jobs") {
		t.Errorf("grants have stayed:\n%s", said)
	}

	// As after an interruption, the grant and the mirror are gone.
	shop.runs("grant delete shop-produce@for-acme") // so the mirror needs a grant of its own
	shop.runs("invite create acme --topic orders --keep id --yes")
	shop.runs("grant delete acme-fetch-for-acme")
	shop.runs("mirror delete orders-for-acme")
	shop.runs("revoke acme --topic orders -o json --yes", "shop-produce-orders-for-acme")
}

// A plan puts the grant before it creates the mirror, so an interruption leaves the same state as deleting the mirror.
func TestAGrantForAMissingMirrorGoesWithItsSource(t *testing.T) {
	t.Parallel()
	shop, acme := startShop(t)
	acme.joins(shop.runs("invite create acme --account acme --yes --topic refunds --mirror"))
	shop.runs("share create wide")
	shop.runs("grant describe shop-produce@wide") // so its mirrors need no grant of their own
	for _, c := range []struct{ options, mirror, change string }{
		{" --mirror-share wide", "orders-wide", "revoke acme --topic orders --yes"},
		{"", "orders-for-acme", "revoke acme --topic orders --yes"},
		{" --mirror-share copies", "orders-copies", "revoke acme --topic orders --yes"},
		{"", "orders-for-acme", "revoke acme --topic orders-for-acme --yes"},
		{" --mirror-share copies", "orders-copies", "revoke acme --share copies --yes"},
		{"", "orders-for-acme", "invite create acme --yes --topic orders --widen-filters"},
		{"", "orders-for-acme", "revoke acme --share default --yes"},
	} {
		shop.runs("invite create acme --yes --topic orders --keep id" + c.options)
		shop.runs("mirror delete " + c.mirror)
		shop.runs(c.change)
		if said := shop.runs("grant list"); strings.Contains(said, c.mirror) {
			t.Errorf("isthmus %s has left a grant for %s:\n%s", c.change, c.mirror, said)
		}
	}
}

func TestAMissingMirrorDoesNotOpenItsSource(t *testing.T) {
	t.Parallel()
	shop, acme := startShop(t)
	with := func(topics string) string {
		return fileOf(t, "partners: [{name: acme, account: acme, until: 30d, topics: [{name: refunds, mirror: true}"+topics+"]}]")
	}
	acme.joins(shop.runs("apply" + with(", {name: orders, keep: [id]}")))
	shop.runs("share create eu")
	shop.runs("grant delete shop-produce@eu")                                               // so no group could copy there
	shop.runs("grant create early --group acme --share eu --topic orders-eu --access read") // for a plain topic that comes later
	shop.runs("mirror delete orders-for-acme")

	shop.refuses("invite create acme --topic orders --yes", "--widen-filters")
	shop.runs("invite create acme --topic orders --until 10d --yes")
	if said := shop.runs("grant list --group acme -o json"); strings.Contains(said, `"topic":"orders"`) {
		t.Errorf("a new expiry has opened the source:\n%s", said)
	}
	shop.runs("apply --prune --delete-records"+with(""), "delete partner topic acme/orders")
	if said := shop.runs("grant list", "early"); strings.Contains(said, "orders-for-acme") {
		t.Errorf("pruning has left a grant:\n%s", said)
	}
}

// An owner without admin changes terms in its own share, and cloud steps that it only prints are left to do.
func TestAnOwnerChangesTerms(t *testing.T) {
	t.Parallel()
	w := startSharingAccount(t, nil)
	w.admin.runs("topic create carts --share orders")
	invite := fmt.Sprintf("invite create analytics --yes --account %s --access write --topic ", analyticsAccount)
	analytics := w.administrator(analyticsAccount, "admin")
	analytics.runs("join --yes " + invitationLine.FindString(w.owner.runs(invite+"checkouts")))
	w.owner.runs(invite + "carts")
	if g := w.owner.runs("grant describe -o json analytics-produce-orders"); !strings.Contains(g, "checkouts") || strings.Contains(g, "waits") {
		t.Errorf("the first topic must stay in effect: %s", g)
	}
	w.owner.types("", "invite create analytics --until 7d --print sh", 1, "add --yes")
	ends := w.owner.runs("grant list")
	w.owner.onTerminal("", "ISTHMUS_SHARE=orders "+programPath()+" invite create analytics --until 7d --yes", 2, "only a variable names")
	w.owner.onTerminal("n\n", programPath()+" invite create analytics --until 8d --print sh", 1, "Only the roles are printed")
	if w.owner.runs("grant list") != ends {
		t.Error("a refusal has changed the grants")
	}
	w.owner.onTerminal("y\n", programPath()+" invite create analytics --until 8d --print sh", 0, "Changed analytics's access")
	w.owner.runs("invite create analytics --until 7d --yes")
	w.owner.types("", "revoke analytics", 1, "--topic")
	w.owner.runs("revoke analytics --topic carts --yes")

	nobody := *w.owner
	nobody.env = append(nobody.env[:len(nobody.env):len(nobody.env)], "ISTHMUS_IAM_ENDPOINT=http://127.0.0.1:1", "AWS_MAX_ATTEMPTS=1")
	nobody.types("", "revoke analytics --topic checkouts --yes", 0, "is still open", "isthmus share role --group analytics")
	w.owner.runs("access -o json", "open_roles")
	w.owner.runs("revoke analytics --topic checkouts -o json --yes", "close the role analytics/produce")
	w.owner.types("", "invite create analytics --topic carts --access write --print sh", 1, "is still closed", "isthmus share role --group analytics")
}

// TestManyTopicsChangeTogether has more topics than a plan changes at once.
func TestManyTopicsChangeTogether(t *testing.T) {
	t.Parallel()
	shop, acme := startShop(t)
	names := []string{"orders"}
	for i := range 68 {
		names = append(names, fmt.Sprint("t", i))
	}
	shop.runs("topic create --partitions 1 " + strings.Join(names[1:], " "))
	all := " acme --yes --topic " + strings.Join(append(names, "refunds"), ",")
	expect := func(want int) {
		t.Helper()
		for _, line := range []string{"grant list --group acme", "mirror list"} {
			if got := len(regexp.MustCompile(`(?m)^.*\w-for-acme\b.*$`).FindAllString(shop.runs(line), -1)); got != want {
				t.Errorf("isthmus %s shows %d mirrors, want %d", line, got, want)
			}
		}
	}
	acme.joins(shop.runs("invite create" + all + " --account acme --where tenant=acme --keep id,email --format json"))
	expect(70)
	acme.gets("consume refunds-for-acme", "ada@")

	shop.runs("invite create"+all+" --where tenant=acme --keep id", "copied again")
	shop.runs("invite create"+all+" --where tenant=acme --keep id", "nothing to change")
	for _, name := range []string{"orders-for-acme", "refunds-for-acme"} {
		acme.gets("consume "+name, `{"id":1}`)
		if got := acme.runs("consume " + name); got != `{"id":1}`+"\n" {
			t.Errorf("%s has %s", name, got)
		}
	}

	shop.runs("revoke acme --yes --topic "+strings.Join(names, ","), "orders-for-acme with its 1 copied record")
	expect(1)
	shop.runs("revoke acme --yes")
	shop.runs("revoke acme --undo --yes")
	acme.gets("consume refunds-for-acme", `{"id":1}`)
}
