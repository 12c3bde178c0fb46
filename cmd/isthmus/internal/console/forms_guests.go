package console

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/control/client"
)

// guestKind is the value of the parameter kind with which the form for invitations invites a guest.
const guestKind = "guest"

// guestsCost is what an owner must know before inviting a guest, and after revoking one.
const guestsCost = "You pay for a guest's agents and their load balancer until you remove them, and for every byte that it reads."

// offerKinds adds the choice between an account and a guest, and reports whether the form is for a guest.
func (v *visit) offerKinds(f *form) bool {
	_, isGuest := v.cluster.config.Guest(strings.TrimSpace(f.values.Get("group")))
	isGuest = isGuest || f.values.Get("kind") == guestKind
	var pairs []string
	for _, name := range []string{"share", "topic"} {
		if value := f.values.Get(name); len(value) <= maxName {
			pairs = append(pairs, name, value)
		}
	}
	f.Kinds = []choice{
		{Label: "An account", Link: link("/do/invite", pairs...), Chosen: !isGuest},
		{Label: "A guest, who runs nothing", Link: link("/do/invite", append(pairs, "kind", guestKind)...), Chosen: isGuest},
	}
	return isGuest
}

func (v *visit) inviteGuestForm(f *form) {
	f.Title, f.Button, f.Planned, f.guest, f.drawsPassword = "Invite a guest", "Preview the invitation", true, true, true
	f.Notes = []string{"A guest only reads. You run its agents, and it gets their address and a password, which the console shows only once.", guestsCost}
	f.Fields = append(f.Fields, &field{Kind: fixedField, Name: "kind", Value: guestKind, args: func(string) []string { return nil }})
	group := f.add(field{Name: "group", Label: "Name", Needed: "GROUP", Hint: "Of its new group and user, such as acme.", known: v.knownGroups, oftenNew: true})
	have, _ := v.cluster.config.Guest(group.Value)
	address := field{Name: "guest", Label: "Its address", flag: "guest", Needed: "HOST:PORT", Default: have.Address}
	if address.Hint = "Where its clients will connect, such as acme.streams.example:9093."; play.Current() != nil {
		address.Hint = "A free port of this machine, such as localhost:9100. The playground runs the agent."
	}
	f.add(address)
	if !v.needsOwner(f, v.shareAndTopic(f, v.ownedShare())) {
		return
	}
	v.offerMirror(f, strings.TrimSpace(f.values.Get("topic")), true)
	f.until("90d", "WHEN", untilHint)
	if play.Current() == nil {
		const hint = "Leave it empty for the bucket's AWS account. Otherwise an account, a role or another identity."
		f.add(field{Name: "agents", Label: "Who runs its agents", flag: "agents", Hint: hint})
	}
	if v.rights.Admin {
		f.add(field{Name: "id-prefixes", Label: "Further prefixes", flag: "id-prefixes", Hint: "Only if a hosted service names its consumer groups itself."})
	}
	f.printRole()
}

// guestPasswordForm replaces the password of a guest's user, or creates the first user.
func (v *visit) guestPasswordForm(f *form) {
	name := f.add(field{Kind: fixedField, Name: "group", flag: "group", Needed: "GROUP"}).Value
	g, isGuest := v.cluster.config.Guest(name)
	if !v.needs(f, v.rights.Decides(g.Share), "admin, or own for the guest's share") {
		return
	}
	if !isGuest {
		f.refusal = v.missing("guest", name)
		return
	}
	f.Title, f.Button, f.Back, f.drawsPassword = "A new password for "+short(name), "Set a new password", "/access"+pathTo("partner", name), true
	f.words, f.Notes = []string{"user", "create"}, []string{"The console shows the password only once."}
	user, users := field{Name: "user", Label: "User", Needed: "USER", Default: name}, v.groupUsers(name).Users
	// The page notes when the passwords were set. Otherwise reloading the result would replace the password that it has shown.
	var set []int64
	for _, u := range users {
		user.Suggest = append(user.Suggest, u.Name)
		for _, p := range u.Passwords {
			set = append(set, p.Changed.UnixMilli())
		}
	}
	if len(users) > 0 {
		f.words, f.Danger = []string{"user", "password"}, true
		f.Warnings = []string{"The old password stops working, and the user's connections end."}
		if !slices.ContainsFunc(users, func(u client.User) bool { return u.Name == name }) {
			user.Default = users[0].Name
		}
	}
	f.add(user)
	v.startsFrom(f, sumOf(fmt.Sprint(set)), func(string) []string { return nil })
	f.whyOutdated = "nothing was changed: the guest has just got a new password, which can't be shown again. To replace that one too, send this form"
}

// drawnPassword matches what isthmus invite create and isthmus user print for a guest.
var drawnPassword = regexp.MustCompile(`(?m)^(?:address {2,}.*\n(?:.+\n){4}consumer groups .*|password: \S+)$`)

// takePassword moves a password out of the rest of the output, of which people paste parts into tickets and shells.
func takePassword(out *Output) (values string) {
	values = cmp.Or(drawnPassword.FindString(out.Text), drawnPassword.FindString(out.Notes))
	out.Text, out.Notes = drawnPassword.ReplaceAllString(out.Text, ""), drawnPassword.ReplaceAllString(out.Notes, "")
	return values
}
