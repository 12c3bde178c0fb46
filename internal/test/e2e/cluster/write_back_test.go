//go:build e2e

package cluster

import (
	"strings"
	"testing"
)

func TestAPartnerReadsQueriesAndWritesBackAfterOneJoin(t *testing.T) {
	t.Parallel()
	shop, acme := startShop(t)
	code := shop.runs("invite create acme --account acme --topic orders --topic orders:table --topic scores:write --yes",
		"the topic scores", "the table of orders")
	acme.runs("join --yes "+invitationText.FindString(code), "read orders", "write to scores", "role for tables",
		"ISTHMUS_PLAY=shop isthmus table login acme --engine duckdb --out lake.sql")
	shop.runs("table login acme --engine duckdb --out lake.sql")
	acme.gets("consume orders", "globex")
	acme.gets("table list", "orders")
	acme.types(`{"order":1,"score":0.9}`+"\n", "produce scores", 0)
	shop.gets("consume scores", `"score":0.9`)
	shop.runs("share list -o json", `"role":"table"`)

	shop.lacks("", "invite create acme --topic churn:write --yes", "isthmusinvite", "restarts")
	acme.types("1\n", "produce churn", 0)
	shop.runs("revoke acme --topic churn --access write --yes")
	acme.gets("consume orders", "globex")
}

func TestThePlaygroundGivesAnAgentItsNewRole(t *testing.T) {
	t.Parallel()
	shop, acme := startShop(t)
	acme.joins(shop.runs("invite create acme --account acme --topic orders --yes"))
	shop.lacks("", "invite create acme --topic notes:write --yes", "agent.yaml")
	acme.types("note 1\n", "produce notes", 0)
	shop.gets("consume notes", "note 1")
	acme.gets("consume orders", "globex")
}

func TestTheTableOfAFilteredTopicIsTheMirrors(t *testing.T) {
	t.Parallel()
	shop, _ := startShop(t)
	shop.runs("invite create acme --account acme --topic orders --keep id --yes")
	shop.runs("invite create acme --topic orders:table --yes", "the table of orders-for-acme")
	if said := shop.runs("grant list --group acme"); strings.Contains(said, "default") {
		t.Errorf("the partner has a grant beside its filter:\n%s", said)
	}
}

func TestAnInvitationIsForAllOfItsGroupsTopics(t *testing.T) {
	t.Parallel()
	shop, acme := startShop(t)
	code := shop.runs("invite create acme --account acme --topic orders --yes")
	shop.lacks("", "invite create acme --topic refunds --keep id --yes", "isthmusinvite")
	shop.runs("revoke acme --topic orders --yes")
	acme.joins(code)
	acme.gets("consume refunds-for-acme", `{"id":1}`)
	shop.runs("revoke acme --yes")
	shop.runs("revoke acme --undo --yes")
	acme.types("", "join --yes "+invitationText.FindString(code), 1, "expired")
}

func TestDeletingAnUnusedInvitationLeavesNothing(t *testing.T) {
	t.Parallel()
	shop, acme := startShop(t)
	shop.runs("invite create lab --account ads --topic orders --topic refunds --keep id --topic scores:write --yes")
	shop.runs("invite delete lab")
	shop.lacks("", "mirror list", "for-lab")
	shop.runs("access", "There are no partners")
	acme.joins(shop.runs("invite create lab --account acme --topic orders --keep id --yes"))
	acme.gets("consume orders-for-lab", `{"id":1}`)
}

func TestOnlyUntilChangesAnExpiry(t *testing.T) {
	t.Parallel()
	shop, _ := startShop(t)
	shop.runs("invite create acme --account acme --topic orders --until 2099-04-30T00:00:00Z --yes")
	shop.runs("invite create acme --account acme --topic orders --topic refunds --yes")
	if said := shop.runs("grant list --group acme -o json"); strings.Count(said, "2099-04-30T00:00:00Z") != 2 {
		t.Errorf("both topics must have the first expiry:\n%s", said)
	}
	shop.gets("invite create acme --topic refunds --until 3s --yes", "") // refused if the command takes longer
	shop.gets("access", "expired")
	shop.refuses("invite create acme --until 30d --yes", "refunds expired before the rest")
}

func TestRenewingATopicRenewsReadingBesideAValidTable(t *testing.T) {
	t.Parallel()
	shop, acme := startShop(t)
	acme.joins(shop.runs("invite create acme --account acme --topic orders --topic orders:table --yes"))
	shop.endsGrant("acme-fetch-default")
	shop.runs("invite create acme --topic orders --until 2099-01-01 --yes")
	acme.gets("consume orders", "globex")
}
