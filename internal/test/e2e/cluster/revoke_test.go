//go:build e2e

package cluster

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/internal/test/docpage"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// withFilteredPartner starts a playground in which acme reads only the ids of orders.
func withFilteredPartner(t *testing.T) (shop, acme *desk) {
	d := deskWithRealAccount(t)
	startAccounts(d, "playground --accounts shop,acme")
	shop, acme = d.playing("shop"), d.playing("acme")
	shop.types(`{"id":1,"email":"ada@example.com"}`+"\n", "produce orders --create", 0)
	shop.runs("topic create prices")
	acme.runs("join --yes " + invitationText.FindString(shop.runs("invite create acme --account acme --topic orders --keep id --yes")))
	return shop, acme
}

func TestNoCommandBypassesAFilter(t *testing.T) {
	t.Parallel()
	shop, acme := withFilteredPartner(t)
	file := "grants:\n- {name: all, group: acme, access: read, share: default}\n"
	if err := os.WriteFile(filepath.Join(shop.dir, "all.yaml"), []byte(file), 0o600); err != nil {
		t.Fatal(err)
	}
	acme.runs("request create --topic orders")
	shop.runs("grant create lake --group acme --access table --topic prices")
	for _, line := range []string{
		"grant create --group acme --access read --topic orders",
		"grant create --group acme --access read --topic orders --mirror",
		"grant alter lake --topic orders",
		"invite create acme --account acme --topic orders",
		"request approve 1",
		"request approve 1 --mirror",
		"apply -f all.yaml",
	} {
		shop.refuses(line+" --yes", "has a filter")
	}
	shop.types("", "why orders --group acme", 1, "the filtered copy orders-for-acme")

	shop.runs("invite create acme --account acme --topic orders --widen-filters --yes")
	acme.gets("consume orders", "ada@example.com")
	shop.runs("grant create --group acme --access read --topic orders --keep id --yes")
	shop.types("", "why orders --group acme", 1, "the filtered copy orders-for-acme")
}

func TestAnExpiredFilterStillCounts(t *testing.T) {
	t.Parallel()
	shop, acme := withFilteredPartner(t)
	shop.runs("grant alter acme-fetch-for-acme --until 1s")
	acme.gets("grant list", "expired")
	shop.awaitsWords("why orders --group acme", "Its grant for the filtered copy orders-for-acme") // the clock of the control plane may be later
	shop.refuses("grant create --group acme --access read --topic orders --yes", "has a filter")
	shop.runs("invite create acme --account acme --topic orders --until 30d --yes")
	acme.gets("consume orders-for-acme", `{"id":1}`)
}

func TestEveryDescriptionOfAMirrorNamesTheSameReaders(t *testing.T) {
	t.Parallel()
	shop, acme := withFilteredPartner(t)
	for _, line := range []string{"mirror list", "mirror describe orders-for-acme", "topic describe orders-for-acme"} {
		shop.runs(line+" -o json", `"readers":["acme","shop"]`)
		if said := acme.runs(line + " -o json"); strings.Contains(said, "readers") {
			t.Errorf("a reader gets a list of readers, which can't be complete: %s", said)
		}
	}
	shop.runs("mirror create copy --from prices --share copies --yes -o json", `"readers":["shop"]`)
	for _, line := range []string{"mirror alter copy --freshness 2s", "mirror describe copy", "topic describe prices"} {
		shop.runs(line+" -o json", `"readers":["shop"]`)
	}
}

func TestALeftoverRoleReadsNoMirror(t *testing.T) {
	t.Parallel()
	shop, _ := withFilteredPartner(t)
	shop.runs("grant delete acme-fetch-for-acme")
	lists := []string{"access orders", "access review --share default", "status", "mirror list", "mirror describe orders-for-acme", "topic describe orders"}
	shop.runs("topic create news --share for-acme")
	shop.runs("grant create --group acme --access read --topic news")
	for _, line := range lists {
		if said := shop.runs(line + " -o json"); strings.Contains(said, `"readers":["acme"`) {
			t.Errorf("%s counts a group without a grant for the mirror:\n%s", line, said)
		}
	}
	shop.runs("invite create acme --account acme --topic orders --widen-filters --yes")
	for _, line := range []string{"access orders", "access review --share default", "status"} {
		if said := shop.runs(line); strings.Contains(said, "bypass") {
			t.Errorf("%s:\n%s", line, said)
		}
	}
}

func TestRevokeAndItsUndo(t *testing.T) {
	t.Parallel()
	shop, acme := withFilteredPartner(t)
	acme.runs("join --yes " + invitationText.FindString(shop.runs("invite create acme --account acme --topic prices --yes")))
	shop.runs("grant delete acme-fetch-default")
	before := shop.runs("grant list") + shop.runs("binding list")

	acme.types("", "revoke shop", 1, "needs a binding with admin")
	shop.types("", "revoke acmee", 1, "did you mean acme?")
	shop.types("", "revoke acme --undo", 1, "knows nothing")
	shop.onTerminal("no\n", "isthmus revoke acme", 1, "will lose orders-for-acme", "nothing was changed")
	shop.onTerminal("yes\n", "isthmus revoke acme", 0, "roles at the bucket are closed", "isthmus revoke acme --undo", "isthmus mirror delete orders-for-acme", "!arn:")
	shop.runs("revoke acme", "already revoked") // must not forget what the first run has taken
	shop.types("", "why orders-for-acme --group acme", 1, "was revoked", "revoke acme --undo")
	acme.types("", "whoami", 1)

	shop.runs("revoke acme --undo --verbose", "restored group acme")
	if after := shop.runs("grant list") + shop.runs("binding list"); after != before {
		t.Errorf("the undo leads from\n%s\nto\n%s", before, after)
	}
	if said := shop.runs("access prices"); strings.Contains(said, "acme") {
		t.Errorf("the undo has opened a role that no grant needs:\n%s", said)
	}
	acme.runs("whoami", "member acme")
	shop.runs("invite list", "joined")
	shop.types("", "revoke acme --undo", 1, "knows nothing")
	eventually.Succeeds(t, "acme reads again", func() error {
		return acme.check(docpage.Command{Text: "isthmus consume orders-for-acme", Comment: `prints: {"id":1}`})
	})
	shop.runs("why orders-for-acme --group acme --consumer-group acme-etl", "acme can read")
	shop.types("", "why orders-for-acme --group acme --consumer-group etl", 1, "must begin with acme-")
	shop.types("", "why orders-for-acme --group shop --access write", 1, "is a mirror")
	shop.types("", "why orders --group acmee", 1, "Did you mean acme?")
}

func TestARoleThatWasClosedAndRemovedOpensAgain(t *testing.T) {
	t.Parallel()
	shop, acme := withFilteredPartner(t)
	shop.runs("grant delete acme-fetch-for-acme")
	shop.runs("share alter for-acme --remove-role acme/fetch --yes")
	shop.runs("grant create --group acme --access read --topic orders-for-acme")
	acme.gets("consume orders-for-acme", `{"id":1}`)
}

func TestJoinChecksEveryRole(t *testing.T) {
	t.Parallel()
	d := deskWithRealAccount(t)
	startAccounts(d, "playground --accounts shop,acme")
	shop, acme := d.playing("shop"), d.playing("acme")
	shop.types(`{"id":1}`+"\n", "produce orders --create", 0)
	join := "join --yes --settle 0s " + invitationText.FindString(shop.runs("invite create acme --account acme --topic orders --topic scores:write --yes"))
	acme.runs(join+" --verbose", "can read default", "can write to default")
	shop.runs("share alter default --role acme/produce=arn:aws:iam::111111111111:role/none")
	acme.types("", join, 1, "role none doesn't exist")
	shop.runs("share alter default --remove-role acme/produce")
	acme.runs(join, "has yet to create a role for acme to write to default", "share role --group acme")
	acme.lacks("", join, "lets you in")
}

func TestRevokePromisesNothingThatItCannotDo(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	at := " --control " + startControl(t).controlAddr()
	d.types("", "revoke analytics"+at, 1, "nothing was revoked: no group analytics")
	d.runs("grant create g --group analytics --access read --share default --yes" + at)
	d.runs("group create idle" + at)
	d.runs("revoke idle"+at, "isthmus revoke idle --undo")
	d.types("", "grant create --group idle --access read --share default"+at, 1, "was revoked")
}
