//go:build e2e

package cluster

import (
	"strings"
	"testing"
)

func TestCopiesThatTheCallerCantSeeAreUnknown(t *testing.T) {
	t.Parallel()
	d := deskWithRealAccount(t)
	startAccounts(d, "playground --accounts shop,acme")
	d = d.playing("shop")
	d.runs("topic create orders")
	invitation := d.runs("invite create acme --account acme --topic orders --keep id --yes")
	d.runs("table create orders-for-acme")
	partner := d.playing("acme")
	partner.types(invitation, "join --yes", 0)
	d.runs("topic describe orders --copies", "table orders-for-acme in share for-acme")
	said := partner.runs("topic describe orders-for-acme --copies", "a topic that you may not see", "unknown: you don't own the share", "mirrors that you may not see")
	if strings.Contains(said, "none known") || strings.Contains(said, "share default") {
		t.Errorf("the partner is told what wasn't checked, or what it may not see:\n%s", said)
	}
}
