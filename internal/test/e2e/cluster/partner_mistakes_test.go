//go:build e2e

package cluster

import (
	"strings"
	"testing"
)

func TestMistakesInChangingAPartner(t *testing.T) {
	t.Parallel()
	shop, acme := startShop(t)
	acme.joins(shop.runs("invite create acme --account acme --yes --topic orders --where tenant=acme --keep id,total"))
	const change = "invite create acme --topic orders "
	for flags, first := range map[string]string{
		"--keep id":                        "! acme will get ALL rows of orders, no longer only tenant=acme.",
		"--where tenant=acme --where id=1": "! acme will get ALL fields of orders, no longer only id, total.",
		"--where tenant=acme --keep id":    "acme (AWS",
	} {
		if said := shop.lacks("n\n", change+"--widen-filters "+flags); !strings.HasPrefix(said, first) {
			t.Errorf("%s: want %q first in\n%s", flags, first, said)
		}
	}
	shop.types("", change+"--keep id --yes", 1, "--widen-filters")
	shop.types("", change+"--where tenant=acme --where id=1 --yes", 1, "--widen-filters")
	shop.runs("access", "tenant=acme: id, total")
	shop.runs(change+"--keep id --yes --widen-filters", "ALL rows")
	shop.types("", "invite create acme --keep id", 2, "--topic is missing")
	shop.types("n\n", "invite create acme --until 6m", 1, "6m means minutes")
	shop.types("", "invite renew acme", 2, `isthmus: invite has no command "renew": create also changes or renews`)
}

func TestAnOwnerOfTheSourceLearnsHowLongADeletedMirrorStays(t *testing.T) {
	t.Parallel()
	shop, _ := startShop(t)
	shop.runs("invite create acme --account acme --yes --topic orders --keep id")
	shop.runs("binding create ads --arn arn:aws:iam::444444444444:user/admin --own default")
	shop.playing("ads").runs("mirror delete orders-for-acme", "by default for a day")
}
