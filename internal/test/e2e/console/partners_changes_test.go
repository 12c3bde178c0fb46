//go:build e2e

package console

import (
	"regexp"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/isthmusdata/isthmus/internal/test/freeport"
)

const (
	twoTenants = `{"id":1,"tenant":"acme"}` + "\n" + `{"id":2,"tenant":"globex"}`
	acmesPart  = `{"id":1}`
)

// startShop starts a playground whose topics each have the records twoTenants, and opens its console.
func startShop(t *testing.T, accounts, topics string) (*playground, *tab) {
	p := startPlayground(t, accounts)
	sh(t, p.as("shop"), "for topic in "+topics+"; do echo '"+twoTenants+"' | isthmus produce $topic --create; done")
	b, _ := p.openConsole(t)
	return p, b
}

// admit invites an account as a group of the same name, and lets it join.
func (p *playground) admit(t *testing.T, account, flags string) {
	t.Helper()
	sh(t, p.as(account), sh(t, p.as("shop"), "isthmus invite create "+account+" --account "+account+" --yes "+flags)+" --yes")
}

// send sends the page's form.
func (b *tab) send() {
	b.t.Helper()
	b.click("form.change", b.text("form.change > .buttons button"))
}

// confirm sends the page's form, and confirms its plan.
func (b *tab) confirm() {
	b.t.Helper()
	b.send()
	b.click("#plan", "Confirm")
	b.shows("h1", "Done")
}

// follow clicks a link in a partner's row.
func (b *tab) follow(group, link string) {
	b.t.Helper()
	b.open("/access")
	b.click(rowOf(group), link)
}

// isRefused sends the page's form, and checks that its error has some texts, and no flag outside the form's own command.
func (b *tab) isRefused(texts ...string) {
	b.t.Helper()
	b.send()
	b.shows(".notice.problem", texts...)
	fault := b.text(".notice.problem")
	if strings.Contains(strings.ReplaceAll(fault, b.text("form.change .command code"), ""), "--") {
		b.t.Errorf("the error advises a flag:\n%s", fault)
	}
}

// agreesWithAccess checks that a partner's row and isthmus access both have a text.
func (b *tab) agreesWithAccess(printed, group, text string) {
	b.t.Helper()
	if !regexp.MustCompile(`(?m)^` + group + ` .*` + text).MatchString(printed) {
		b.t.Errorf("isthmus access doesn't say %q of %s:\n%s", text, group, printed)
	}
	b.open("/access/partners/" + group)
	b.shows("#topics", text)
	b.open("/access")
	b.shows(rowOf(group), text)
}

// TestAPartnerComesBack takes all access away in several ways, and gives it back from the console.
func TestAPartnerComesBack(t *testing.T) {
	t.Parallel()
	p, b := startShop(t, "shop,ads", "orders prices")
	p.admit(t, "ads", "--topic orders")
	removeOnlyTopic := func(group string) {
		b.follow(group, "Remove")
		b.fill("confirm", "orders")
		b.confirm()
		b.click("main", "Continue")
		b.shows(rowOf(group), "no topics", "Add a topic")
	}
	removeOnlyTopic("ads")
	sh(t, p.as("shop"), "isthmus invite create gus --topic orders --yes --out - --guest "+freeport.Of(t))
	removeOnlyTopic("gus")
	b.inspect("partners without topics")

	b.click("main", "Let an existing group in")
	b.fill("group", "ads", "topic", "orders")
	b.send()
	b.shows("h1", "Done")
	p.awaitRecords(t, "ads", "orders", twoTenants)

	removeOnlyTopic("ads")
	sh(t, p.as("ads"), "isthmus request create --topic prices --reason Bids; isthmus request withdraw 1; isthmus request create --topic prices --reason Bids")
	b.open("/do/approve?number=1")
	b.shows("main", "Nothing was changed: the request was withdrawn")
	if b.open("/access/requests"); strings.Contains(b.text("main"), "0001") {
		t.Errorf("a request has a date that nobody has set:\n%s", b.text("main"))
	}
	b.click("main", "Approve")
	b.send()
	b.shows("h1", "Done")
	p.awaitRecords(t, "ads", "prices", twoTenants)

	b.follow("ads", "Revoke")
	b.fill("confirm", "ads")
	b.send()
	b.shows("h1", "Done")
	b.follow("ads", "Invite again")
	b.fill("topic", "orders")
	b.confirm()
	sh(t, p.as("ads"), b.text(".command code")+" --yes")
	p.awaitRecords(t, "ads", "orders", twoTenants)

	sh(t, p.as("shop"), "isthmus invite create ads --topic orders:write --yes")
	b.open("/access/partners/ads")
	b.click(`tr:has([href*="access=produce"])`, "Remove")
	b.fill("confirm", "orders")
	b.confirm()
	if terms := b.text("#terms"); !strings.Contains(terms, "read orders") || strings.Contains(terms, "write") {
		t.Errorf("after writing has ended, ads gets:\n%s", terms)
	}
	p.awaitRecords(t, "ads", "orders", twoTenants)
}

// TestFormsKeepAFilter makes the mistakes that would bypass a filter, or delete its records.
func TestFormsKeepAFilter(t *testing.T) {
	t.Parallel()
	p, b := startShop(t, "shop,acme", "orders refunds prices")
	p.admit(t, "acme", "--topic orders --topic refunds --where tenant=acme --keep id")
	cannotRead := func(topic string) {
		t.Helper()
		if said := sh(t, p.as("acme"), "! isthmus consume "+topic+" 2>&1"); strings.Contains(said, "globex") {
			t.Errorf("acme reads what its filter hides:\n%s", said)
		}
	}

	b.follow("acme", "Add a topic")
	b.fill("topic", "order")
	b.isRefused("no topic order", "check its name")
	b.fill("topic", "prices", "drop", "tenant")
	b.isRefused("has no schema")
	b.follow("acme", "Add a topic")
	b.fill("topic", "orders")
	b.isRefused("acme gets orders already", "change its filter below")
	b.fill("where", "tenat=acme")
	b.isRefused("Did you mean tenant?", "looks misspelt")
	b.inspect("a misspelt filter")
	p.awaitRecords(t, "acme", "orders-for-acme", acmesPart)

	b.open("/do/grant")
	b.fill("group", "acme", "topic", "orders")
	b.isRefused("acme has a filter on orders")
	b.inspect("a grant would bypass a filter")
	cannotRead("orders")

	// Each topic has its own keys, so one of them in full opens no other.
	b.click("main", "Change the filter")
	b.fill("where", "", "whole", "on")
	value[bool](b, `document.querySelector("input[name=keep]:not([type])").value = "", true`)
	b.confirm()
	b.shows("#terms", "everything, in a copy", "tenant=acme: id")
	sh(t, p.as("shop"), "isthmus invite create acme --topic orders --widen-filters --yes")
	p.awaitRecords(t, "acme", "orders", twoTenants)
	p.awaitRecords(t, "acme", "refunds-for-acme", acmesPart)
	cannotRead("refunds")

	for _, topic := range []string{"refunds-for-acme", "orders"} {
		b.open("/do/delete-topic?topic=" + topic)
		b.fill("confirm", topic)
		b.send()
		b.shows("h1", "Done")
		b.agreesWithAccess(sh(t, p.as("shop"), "isthmus access"), "acme", "no such topic")
	}
	if row := b.text(rowOf("acme")); strings.Contains(row, "everything") || strings.Contains(row, "granted") {
		t.Errorf("deleted topics look usable:\n%s", row)
	}
	b.inspect("a partner of deleted topics")
}

// TestAnInvitationIsChangedBeforeJoining also leaves its result in the ways that a browser offers.
func TestAnInvitationIsChangedBeforeJoining(t *testing.T) {
	t.Parallel()
	p, b := startShop(t, "shop,acme,lab", "orders refunds prices")
	invite := func(account, topic string) (code string) {
		b.open("/do/invite")
		b.fill("group", account, "account", account, "topic", topic, "mirror", "on")
		b.confirm()
		return b.text(".command code")
	}
	invite("acme", "orders")
	code := invite("acme", "refunds")
	b.leaves(func() { b.do(chromedp.Reload()) })
	b.shows("h1", "Access")
	b.follow("acme", "Add a topic")
	b.fill("topic", "prices")
	b.confirm()
	b.click("main", "Continue")
	value[bool](b, `history.back(), true`) // the browser may have kept that page, and otherwise must not ask to send a form
	b.shows("h1", "Add a topic for acme")
	sh(t, p.as("acme"), code+" --yes")
	for _, topic := range []string{"orders-for-acme", "refunds-for-acme", "prices"} {
		p.awaitRecords(t, "acme", topic, twoTenants)
	}

	invite("lab", "orders")
	b.click("main", "Continue")
	b.click(`tr:has([href*="name=lab-"])`, "Delete")
	b.fill("confirm", "lab-fetch-for-lab")
	b.send()
	b.shows("h1", "Done")
	if topics := sh(t, p.as("shop"), "isthmus topic list"); strings.Contains(topics, "orders-for-lab") || !strings.Contains(topics, "orders-for-acme") {
		t.Errorf("the topics are:\n%s", topics)
	}
}

func TestAGuestWithoutAgentsDoesNotLookServed(t *testing.T) {
	t.Parallel()
	browser, c := startBrowser(t), startCompany(t, 1)
	b := openTab(t, browser, c.console(t, "operator"))
	b.open("/do/invite?kind=guest&topic=orders.paid")
	b.fill("group", "gus", "guest", freeport.Of(t))
	b.confirm()
	b.agreesWithAccess(c.sh("isthmus access"), "gus", "no agent runs")
}
