package console

import (
	"cmp"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
)

// groupClients says who can log in at a group's agents, and what they may do there.
type groupClients struct {
	Users     table[loginRow]
	ACLs      table[aclRow]
	Mode      string
	Denials   int
	Anonymous bool // a listener serves clients without a login
	Logins    bool // a listener asks for one
}

// loginRow is a user, or an issuer or a rule that gives names to many.
type loginRow struct{ Name, By, Detail string }

type aclRow struct {
	User, May, On, Host string
	Deny                bool
}

var loginColumns = columns[loginRow]{
	"User":         byText(func(r loginRow) string { return r.Name }),
	"Logs in with": byText(func(r loginRow) string { return r.By }),
}

var aclColumns = columns[aclRow]{
	"User":      byText(func(r aclRow) string { return r.User }),
	"Operation": byText(func(r aclRow) string { return r.May }),
	"On":        byText(func(r aclRow) string { return r.On }),
	"From":      byText(func(r aclRow) string { return r.Host }),
}

func (v *visit) groupUsers(group string) client.Users {
	return read(v, fresh, "group users", group, func() (client.Users, error) { return v.source.Users(v.ctx, group) })
}

func (v *visit) groupClients(group string) (c groupClients) {
	users := v.groupUsers(group)
	for _, l := range users.Listeners {
		c.Anonymous, c.Logins = c.Anonymous || len(l.Mechanisms) == 0, c.Logins || len(l.Mechanisms) > 0
	}
	var rows []aclRow
	for _, r := range read(v, fresh, "group rules", group, func() ([]client.ClientRules, error) { return v.source.ACLs(v.ctx, group) }) {
		c.Mode, c.Denials, rows = r.Policy.Mode.String(), len(r.Denials), aclRows(r.Policy)
	}
	// A page has one page number, so only the table that the address names is long.
	logins := loginRows(users)
	c.Users, c.ACLs = loginColumns.top(v, "users", logins, v.here("show", "users")+"#users"), aclColumns.top(v, "acls", rows, v.here("show", "acls")+"#acls")
	switch v.param("show") {
	case "users":
		c.Users = loginColumns.paged(v, "users", logins)
	case "acls":
		c.ACLs = aclColumns.paged(v, "acls", rows)
	}
	return c
}

func loginRows(all client.Users) (rows []loginRow) {
	for _, i := range all.Issuers {
		rows = append(rows, loginRow{classIf(!i.SharedNames, i.Name+":") + "*", "a token", "from " + i.URL})
	}
	for _, r := range all.Rules {
		rows = append(rows, loginRow{cmp.Or(r.User, r.Pattern, "*"), "a certificate", "by the rule " + r.Name})
	}
	for _, u := range all.Users {
		lost := slices.ContainsFunc(u.Passwords, func(p client.Password) bool { return p.Lost })
		rows = append(rows, loginRow{u.Name, "a password", classIf(lost, "lost in a restore: isthmus user password sets a new one")})
	}
	return rows
}

func aclRows(p acl.Policy) (rows []aclRow) {
	for _, principal := range p.SuperUsers() {
		rows = append(rows, aclRow{User: strings.TrimPrefix(principal, "User:"), May: "all", On: "everything, as a super user"})
	}
	for _, a := range p.ACLs() {
		on := strings.ReplaceAll(a.Type.String(), "-", " ")
		if a.Type != acl.Cluster {
			on += " " + short(a.Name) + classIf(a.Pattern == acl.Prefixed, "*")
		}
		rows = append(rows, aclRow{strings.TrimPrefix(a.Principal, "User:"), a.Operation.String(), on, classIf(a.Host != acl.Wildcard, a.Host), a.Permission == acl.Deny})
	}
	return rows
}
