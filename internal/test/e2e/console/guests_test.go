//go:build e2e

package console

import (
	"context"
	"errors"
	"math"
	"regexp"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/isthmusdata/isthmus/internal/test/eventually"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

var shownPassword = regexp.MustCompile(`(?m)^password:? +(\S+)$`)

// TestAnOwnerInvitesAGuest logs in with each password that the console shows.
func TestAnOwnerInvitesAGuest(t *testing.T) {
	t.Parallel()
	p, address := startPlayground(t, "shop,ads"), freeport.Of(t)
	shop := p.as("shop")
	sh(t, shop, `printf '%s\n' '{"id":1,"tenant":"globex"}' '{"id":2,"tenant":"acme"}' | isthmus produce orders --create`)
	b, console := p.openConsole(t)

	b.open("/do/invite?topic=orders")
	b.click("main", "A guest, who runs nothing")
	b.fill("group", "acme", "guest", address, "filter", "on", "where", "tenant=acme")
	value[bool](b, `document.querySelector("input[name=keep]:not([type])").value = "id", true`)
	b.inspect("form invite a guest")
	b.click("form.change", "Preview the invitation")
	b.shows("#plan", "will read a filtered copy of orders", "Kept: id")
	if n := strings.Count(b.text("main"), "Nothing was changed yet"); n != 1 {
		t.Errorf("the page asks %d times:\n%s", n, b.text("main"))
	}
	b.click("#plan", "Confirm")
	b.shows("#password", address, "orders-for-acme", "begin with acme-")
	b.inspect("a guest is invited")
	first := b.passwordOnce()
	guest := guestAt(t, address, first)
	eventually.Succeeds(t, "the guest logs in", func() error { return guest.Ping(t.Context()) })
	if got := firstRecord(t, guest, "orders-for-acme"); got != `{"id":2}` {
		t.Errorf("the guest reads %s", got)
	}

	b.open("/access")
	b.shows(rowOf("acme"), "guest", address, "tenant=acme")
	b.inspect("partners with a guest")
	b.click(rowOf("acme"), "New password")
	b.inspect("form for the password of a guest")
	b.click("form.change", "Set a new password")
	second := b.passwordOnce()
	eventually.Succeeds(t, "the new password works", func() error { return guestAt(t, address, second).Ping(t.Context()) })
	eventually.True(t, "the old password is refused", func() bool {
		return errors.Is(guestAt(t, address, first).Ping(t.Context()), kerr.SaslAuthenticationFailed)
	})

	b.open("/access/partners/acme")
	b.shows("main", "Guest at", address)
	b.inspect("a guest")
	b.click("main", "Revoke")
	b.fill("confirm", "acme")
	b.click("form.change", "Revoke")
	b.shows("main", "Done", "cost money until you remove them")

	b.open("/audit?show=all")
	b.shows("main", "as a guest")
	logs := console.Tail(math.MaxInt) + p.Tail(math.MaxInt)
	for place, text := range map[string]string{"the audit": b.text("main"), "a log": logs} {
		if strings.Contains(text, first) || strings.Contains(text, second) {
			t.Errorf("%s has a password", place)
		}
	}

	clash := "isthmus invite create lab --topic orders --yes --out - --guest " + strings.TrimPrefix(b.base, "http://")
	if said := sh(t, shop, clash+" 2>&1 || true"); !strings.Contains(said, "another port with --guest") {
		t.Errorf("a guest at the console's port:\n%s", said)
	}
}

// passwordOnce returns the password that the page shows. Reloading the page must show none.
func (b *tab) passwordOnce() string {
	b.t.Helper()
	found := shownPassword.FindStringSubmatch(b.text("#password"))
	if found == nil || strings.Count(value[string](b, `document.documentElement.outerHTML`), found[1]) != 1 {
		b.t.Fatalf("want one password in:\n%s", b.text("main"))
	}
	b.leaves(func() { b.do(chromedp.Reload()) })
	if text := b.text("main"); strings.Contains(text, found[1]) || value[bool](b, `document.querySelector("#password") !== null`) {
		b.t.Fatalf("after reloading, the page shows a password:\n%s", text)
	}
	return found[1]
}

func guestAt(t *testing.T, address, password string) *kgo.Client {
	c, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.SASL(scram.Auth{User: "acme", Pass: password}.AsSha512Mechanism()))
	must(t, err)
	t.Cleanup(c.Close)
	return c
}

func firstRecord(t *testing.T, c *kgo.Client, topic string) string {
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	c.AddConsumeTopics(topic)
	for ctx.Err() == nil {
		if records := c.PollRecords(ctx, 1).Records(); len(records) > 0 {
			return string(records[0].Value)
		}
	}
	t.Fatalf("no record of %s has arrived", topic)
	return ""
}
