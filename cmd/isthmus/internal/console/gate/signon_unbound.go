package gate

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/shell"
)

// groupsShown is how many of a person's groups the page names.
const groupsShown = 20

// unboundNotice tells a person without a binding what an operator must run. It reveals nothing about the cluster.
func unboundNotice(p identity.Person, path string) notice {
	claim := "sub"
	if len(p.Claims["email"]) > 0 {
		claim = "email"
	}
	n := notice{
		Title: "You have no rights here yet",
		Text:  fmt.Sprintf("You signed on as %s, and no binding matches you. Ask an operator to run:", p.Name),
		Commands: []string{fmt.Sprintf("isthmus binding create %s --issuer %s --claim %s --view",
			bindingName(p.Name), shell.Quote(p.Issuer), shell.Quote(printable.Line(claim+"="+p.Claims[claim][0])))},
		After: "With --view you see everything. With --member GROUP instead you see one group, with --own SHARE you decide about a share, and with --admin you may do everything.",
		Link:  path, LinkText: "Try again",
	}
	if groups := p.Claims["groups"]; len(groups) > 0 {
		n.After += " To bind a whole team, use --claim groups=NAME. Your groups: " + strings.Join(groups[:min(len(groups), groupsShown)], ", ")
	}
	if claim != "email" {
		n.After += " No binding by email can match you, because your provider doesn't say that it has verified your address."
	}
	if p.GroupsLeftOut() {
		n.After += " No binding by group can match you, because " + identity.TooManyGroups + "."
	}
	return n
}

// bindingName suggests a valid name for a person's binding.
func bindingName(person string) string {
	user, _, _ := strings.Cut(strings.ToLower(person), "@")
	name := strings.Map(func(c rune) rune {
		if (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') {
			return c
		}
		return '-'
	}, user)
	return cmp.Or(strings.Trim(name[:min(len(name), 40)], "-"), "person")
}
