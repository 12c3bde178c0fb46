package control

import "fmt"

// invitationEntries describes everything in the table of invitations, including what is derived.
func invitationEntries(t *invitationTable) string {
	text := fmt.Sprint(t.issuers.Keys(), t.issuers.Values(), t.named.Keys(), t.named.Values(), t.byHash)
	for _, i := range t.byName.Values() {
		text += fmt.Sprint(i.pb, i.bound, i.grantID)
	}
	t.groups.Scan(func(group string, owner groupAccount) bool {
		text += fmt.Sprintln(group, owner.account, owner.founder, owner.agents)
		return true
	})
	return text
}
