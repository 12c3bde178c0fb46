//go:build e2e

package console

import (
	"strings"
	"testing"
	"time"
)

// rowOf selects a partner's row in Access.
func rowOf(group string) string { return `tr:has([href="/access/partners/` + group + `"])` }

// TestAnOwnerChangesWhatPartnersGet does every job from a partner's row, in a playground, and asks the partner what it can read.
func TestAnOwnerChangesWhatPartnersGet(t *testing.T) {
	t.Parallel()
	p := startPlayground(t, "shop,analytics,acme,ads")
	sh(t, p.as("shop"), `
		for topic in orders refunds prices; do isthmus topic create $topic; done
		printf '%s\n' '{"id":1,"tenant":"acme","total":30,"email":"ada@example.com"}' '{"id":2,"tenant":"globex","total":5,"email":"bob@example.com"}' > $HOME/records
		isthmus produce orders < $HOME/records
		isthmus produce refunds < $HOME/records
		isthmus invite create acme --account acme --topic orders --where tenant=acme --keep id,total,email --yes > $HOME/acme
		isthmus invite create analytics --account analytics --topic orders --yes > $HOME/analytics
		isthmus invite create ads --account ads --topic prices --mirror --until 10d --yes
		for partner in acme analytics; do ISTHMUS_PLAY=$partner isthmus join --yes < $HOME/$partner; done`)
	reads := func(topic, want string) { p.awaitRecords(t, "acme", topic, want) }
	reads("orders-for-acme", `{"id":1,"total":30,"email":"ada@example.com"}`)
	b, _ := p.openConsole(t)

	b.click("nav.tabs", "Access")
	b.shows(rowOf("acme"), "AWS 444444444444", "read orders", "tenant=acme: id, total, email", "caught up")
	b.shows(rowOf("analytics"), "read orders", "everything")
	b.shows(rowOf("ads"), "has not joined yet", "expires in 10 days")
	if rows := value[int](b, `document.querySelectorAll("main tbody tr").length`); rows != 3 {
		t.Errorf("three partners have %d rows:\n%s", rows, b.text("main"))
	}
	b.inspect("partners")

	b.click(rowOf("acme"), "Change the filter")
	b.shows(".command", "--where tenant=acme --keep id,total,email")
	b.inspect("form for the filter of a partner")
	value[bool](b, `document.querySelector("input[name=keep]:not([type])").value = "id, total", true`)
	b.click("form.change", "Preview the change")
	b.shows("#plan .removed", "id, total, email")
	b.shows("#plan", "The old records are copied again with the new filter", "Readers keep their offsets", "Kept: id, total")
	if value[bool](b, `document.querySelector("#plan button[name=sure]").dispatchEvent(new MouseEvent("click", {detail: 2, bubbles: true, cancelable: true}))`) {
		t.Error("the second click of a double click sends the form")
	}
	b.inspect("the plan for a filter")
	reads("orders-for-acme", `{"id":1,"total":30,"email":"ada@example.com"}`)
	b.click("#plan", "Confirm")
	b.shows("main", "Done", "Changed acme's access")
	b.inspect("a filter is changed")
	sh(t, p.as("shop"), `echo '{"id":3,"tenant":"acme","total":7,"email":"ada@example.com"}' | isthmus produce orders`)
	reads("orders-for-acme", `{"id":1,"total":30}`+"\n"+`{"id":3,"total":7}`)

	b.click("main", "Continue")
	b.click(rowOf("acme"), "Add a topic")
	b.fill("topic", "refunds", "filter", "on", "where", "tenant=globex")
	value[bool](b, `document.querySelector("input[name=keep]:not([type])").value = "id", true`)
	b.click("form.change", "Preview the change")
	b.shows("#plan .added", "refunds", "tenant=globex: id")
	b.click("#plan", "Confirm")
	reads("refunds-for-acme", `{"id":2}`)

	b.click("main", "Continue")
	b.click(rowOf("acme"), "Renew")
	b.fill("until", inDays(200).Format(time.DateOnly))
	b.click("form.change", "Preview the change")
	sh(t, p.as("shop"), "isthmus invite create acme --topic prices --mirror --yes")
	b.click("#plan", "Confirm")
	b.shows("#plan", "this is another plan", "prices")
	b.inspect("a plan has changed")
	b.click("#plan", "Confirm")
	b.shows("#terms", inDays(200).Format("Jan 2006"))

	b.click("main", "Continue")
	b.click(rowOf("analytics"), "Revoke")
	b.fill("confirm", "analytics")
	b.inspect("form revoke")
	b.click("form.change", "Revoke")
	b.shows("main", "Done", "Its role at the bucket is closed")
	b.click("main", "Continue")
	b.shows(rowOf("analytics"), "revoked on")
	b.inspect("partners after changes")

	b.click("main", "acme")
	b.inspect("a partner")
	b.click(`tr:has([href="/topics/refunds-for-acme"])`, "Remove")
	b.fill("confirm", "refunds")
	b.click("form.change", "Preview the change")
	b.shows("#plan", "This deletes the topic refunds-for-acme")
	b.click("#plan", "Confirm")
	b.shows("h1", "Done")
	if topics := sh(t, p.as("shop"), "isthmus topic list"); strings.Contains(topics, "refunds-for-acme") || !strings.Contains(topics, "orders-for-acme") {
		t.Errorf("the topics are:\n%s", topics)
	}
	reads("orders-for-acme", `{"id":1,"total":30}`+"\n"+`{"id":3,"total":7}`)
}

// TestTheConsoleEndsAccessWithoutCloudCredentials: a role to read needn't be closed, and only a revocation of the group asks for that.
func TestTheConsoleEndsAccessWithoutCloudCredentials(t *testing.T) {
	t.Parallel()
	browser, c := startBrowser(t), startCompany(t, 1)
	owner := openTab(t, browser, c.console(t, "olga"))
	owner.open("/access")
	if text := owner.text("main"); strings.Contains(text, "clicks") || strings.Contains(text, "Revoke") {
		t.Errorf("the owner of orders sees another share, or may revoke:\n%s", text)
	}
	owner.click(rowOf("risk"), "Remove")
	owner.fill("confirm", "orders")
	owner.click("form.change", "Preview the change")
	owner.click("#plan", "Confirm")
	owner.shows("h1", "Done")
	owner.shows("#terms", "no topics")
	owner.inspect("a topic is removed")

	b := openTab(t, browser, c.console(t, "operator"))
	b.open("/groups/analytics")
	b.click("#revoke", "Revoke it here")
	b.fill("confirm", "analytics")
	b.click("form.change", "Revoke")
	b.shows("h1", "Not finished")
	b.shows("#unfinished .command", "isthmus revoke analytics")
	b.shows("#terms", "revoked on")
	b.inspect("a revocation is left to finish")

	b.open("/do/partner-topic?group=northwind&topic=clicks.search")
	b.click("form.change", "Preview the change")
	b.shows("#plan .added", "clicks.search")
	b.click("#plan", "Confirm")
	b.shows("#terms", "read clicks.search")

	member := openTab(t, browser, c.console(t, "lena"))
	member.open("/access")
	if rows := value[int](member, `document.querySelectorAll("main tbody tr:not(:has([href='/access/partners/lab']))").length`); rows > 0 {
		t.Errorf("a member of lab sees other partners:\n%s", member.text("main"))
	}
}
