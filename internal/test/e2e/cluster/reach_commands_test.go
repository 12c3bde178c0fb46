//go:build e2e

package cluster

import (
	"fmt"
	"net/url"
	"strings"

	"github.com/isthmusdata/isthmus/control/client"
)

// This file has the random commands.

// reachMove is a kind of command for one partner.
type reachMove struct {
	name  string
	suits func(w *reachWorld, group string) bool // nil: always
	run   func(w *reachWorld, group string) moveResult
}

type moveResult struct {
	succeeded bool
	told      []telling
}

// reachDeck is in an order in which each command finds something to act on.
var reachDeck = []reachMove{
	{"invite to a mirror", nil, (*reachWorld).inviteToMirror},
	{"invite", (*reachWorld).lacksSources, func(w *reachWorld, group string) moveResult {
		return w.invite(group, "--topic "+drawn(w, reachSources...))
	}},
	{"try to bypass a filter", (*reachWorld).readsMirror, func(w *reachWorld, group string) moveResult {
		result := w.change("grant create --group %s --access %s --topic orders", group, drawn(w, "read", "table"))
		result.succeeded = !result.succeeded
		return result
	}},
	{"a console form", (*reachWorld).readsMirror, (*reachWorld).submitForm},
	{"share role", (*reachWorld).hasGrant, (*reachWorld).createRole},
	{"grant delete", (*reachWorld).readsByKafka, func(w *reachWorld, group string) moveResult {
		w.deleted = w.someGrant(group)
		return w.change("grant delete %s", w.deleted.Name)
	}},
	{"apply without cloud credentials", (*reachWorld).lostReading, (*reachWorld).giveBackWithoutCloud},
	{"share role --group", (*reachWorld).hasClosedRole, func(w *reachWorld, group string) moveResult {
		return w.change("share role --group %s", group)
	}},
	{"apply", (*reachWorld).lacksSources, func(w *reachWorld, group string) moveResult {
		g := client.AccessGrant{Group: group, Access: drawn(w, "table", "read", "read", "read"), Share: "default", Topic: "prices"}
		return w.applyFile(w.shop, group+"-filed", g)
	}},
	{"invite to a table", nil, func(w *reachWorld, group string) moveResult {
		return w.invite(group, "--access table --topic "+drawn(w, reachSources...))
	}},
	{"grant alter", (*reachWorld).hasGrant, func(w *reachWorld, group string) moveResult {
		return w.change("grant alter %s %s", w.someGrant(group).Name, drawn(w, "--topic orders", "--topic prices", "--prefix ord", "--until 7d"))
	}},
	{"revoke", (*reachWorld).readsByKafka, func(w *reachWorld, group string) moveResult {
		result := w.change("revoke %s --verbose", group)
		w.revoked[group] = result.succeeded
		return result
	}},
	{"revoke --undo", func(w *reachWorld, group string) bool { return w.revoked[group] }, func(w *reachWorld, group string) moveResult {
		return w.change("revoke %s --undo --verbose", group)
	}},
	{"grant create for a table", nil, func(w *reachWorld, group string) moveResult {
		return w.change("grant create --group %s --access table %s", group, w.someTopics())
	}},
	{"review --end", (*reachWorld).hasGrant, func(w *reachWorld, group string) moveResult {
		g := w.someGrant(group)
		return w.change("access review --share %s --end %s", g.Share, g.Name)
	}},
	{"revoke --access", (*reachWorld).hasGrant, func(w *reachWorld, group string) moveResult {
		return w.change("revoke %s --access %s --verbose", group, w.someGrant(group).Access)
	}},
	{"grant create to read", nil, func(w *reachWorld, group string) moveResult {
		return w.change("grant create --group %s --access read %s", group, w.someTopics())
	}},
}

// findAttempt returns the first attempt of a group that meets a condition.
func (w *reachWorld) findAttempt(group string, meets func(attempt) bool) (attempt, bool) {
	for _, a := range w.attempts() {
		if a.group == group && meets(a) {
			return a, true
		}
	}
	return attempt{}, false
}

func (w *reachWorld) hasAttempt(group string, meets func(attempt) bool) bool {
	_, found := w.findAttempt(group, meets)
	return found
}

func (w *reachWorld) lacksSources(group string) bool {
	return !w.now.hasGrantIn(group, "default", "fetch")
}

func (w *reachWorld) readsMirror(group string) bool {
	return w.hasAttempt(group, func(a attempt) bool { return a.topic.isMirror() && w.now.got.has(a) })
}

func (w *reachWorld) readsByKafka(group string) bool {
	return w.hasAttempt(group, func(a attempt) bool { return a.by == byAgents && w.now.got.has(a) })
}

func (w *reachWorld) hasGrant(group string) bool { return len(w.now.grantsOf(group)) > 0 }

func (w *reachWorld) lostReading(group string) bool {
	return w.deleted.Group == group && w.deleted.Access == "fetch"
}

func (w *reachWorld) hasClosedRole(group string) bool {
	return w.hasAttempt(group, func(a attempt) bool { return w.now.obstacle(a) == roleClosed })
}

func (w *reachWorld) needsRole(a attempt) bool {
	return w.now.obstacle(a) == noRole && (a.by == byTable || w.now.hasAgent[a.group])
}

// someGrant returns one of the group's grants, or a grant that doesn't exist.
func (w *reachWorld) someGrant(group string) client.AccessGrant {
	if !w.hasGrant(group) {
		return client.AccessGrant{Name: "missing", Share: "default", Access: "fetch"}
	}
	return drawn(w, w.now.grantsOf(group)...)
}

func (w *reachWorld) someTopics() string {
	return drawn(w, "--topic "+drawn(w, reachSources...), "--topic "+drawn(w, w.topics...).name, "--share default --prefix ord", "--share default")
}

// attemptLine runs a command that may be refused.
func attemptLine(d *desk, typed, line string) (code int, output string) {
	p := d.begin(nil, typed, strings.Fields(line)...)
	code = p.wait()
	output = p.stdout.String() + p.stderr.String()
	d.t.Logf("$ isthmus %s\n%s[exit code %d]", line, output, code)
	return code, output
}

// change runs a command as shop.
func (w *reachWorld) change(format string, args ...any) moveResult {
	line := fmt.Sprintf(format, args...)
	code, output := attemptLine(w.shop, "", line)
	return moveResult{code == 0, []telling{{by: line, text: output}}}
}

// invite invites a partner, who joins at once.
func (w *reachWorld) invite(group, terms string) moveResult {
	result := w.change("invite create %s --account %[1]s --yes --verbose %s", group, terms)
	if result.succeeded {
		code, _ := attemptLine(w.shop.playing(group), invitationText.FindString(result.told[0].text), "join --yes")
		result.succeeded = code == 0
	}
	return result
}

func (w *reachWorld) inviteToMirror(group string) moveResult {
	result, mirror := w.invite(group, "--topic orders --where tenant=acme --keep id"), reachTopic{"orders-for-" + group, "for-" + group, "orders"}
	if strings.Contains(result.told[0].text, "create the mirror "+mirror.name) {
		w.shop.runs("mirror alter --freshness 100ms " + mirror.name) // each step waits for a new record there
		w.addTopic(mirror)
	}
	return result
}

// createRole creates a role that a grant lacks, or else repairs a role.
func (w *reachWorld) createRole(group string) moveResult {
	g := w.someGrant(group)
	if a, found := w.findAttempt(group, w.needsRole); found {
		g.Share, g.Access = a.topic.share, a.access()
	} else if !w.now.hasAgent[group] { // a role for fetch trusts the identity that joining creates, so nobody could try it
		g.Access = "table"
	}
	return w.change("share role %s --group %s --access %s --yes", g.Share, group, g.Access)
}

// applyFile applies a file with one grant. Its diff must have said all that then happens.
func (w *reachWorld) applyFile(as *desk, name string, g client.AccessGrant) moveResult {
	scope := ""
	if g.Topic != "" {
		scope = ", " + map[bool]string{false: "topic", true: "prefix"}[g.Prefix] + ": " + g.Topic
	}
	file := fmt.Sprintf("grants:\n- {name: %s, group: %s, access: %s, share: %s%s}\n", name, g.Group, g.Access, g.Share, scope)
	as.saves("grants.yaml", file)
	w.t.Log(file)
	_, diff := attemptLine(as, "", "diff -f grants.yaml")
	code, output := attemptLine(as, "", "apply -f grants.yaml --yes")
	return moveResult{code == 0, []telling{{by: "diff", text: diff}, {by: "apply", text: output}}}
}

// giveBackWithoutCloud gives a deleted grant back as somebody who can't open its role.
func (w *reachWorld) giveBackWithoutCloud(group string) moveResult {
	if !w.lostReading(group) {
		return moveResult{}
	}
	result := w.applyFile(w.shop.playing(otherAdmin), group+"-again", w.deleted)
	result.succeeded = result.succeeded || rolesCommand.MatchString(result.told[1].text)
	return result
}

// submitForm creates or ends a grant in the console.
func (w *reachWorld) submitForm(group string) moveResult {
	form, values := "grant", url.Values{"group": {group}, "topic": {"prices"}, "access": {drawn(w, "fetch", "table")}, "until": {"30d"}}
	if w.random.IntN(4) == 0 {
		name := w.someGrant(group).Name
		form, values = "end", url.Values{"grant": {name}, "confirm": {name}}
	}
	c := openReachConsole(w.shop)
	defer c.stops()
	page, done := c.post(form, values)
	w.t.Logf("the form %s with %v\n%s", form, values, textOfPage(page))
	return moveResult{done, []telling{{by: "the form's result", text: textOfPage(page)}}}
}
