package why

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/invite"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
)

// clients checks what stands between a client and the group's agents. Without a user, that is nothing unless ACLs are enforced.
func (in *inquiry) clients(ctx context.Context, from Source) ([]Check, error) {
	if g, is := in.guest(); is {
		return in.guestsClients(ctx, from, g)
	}
	return in.groupsClients(ctx, from)
}

func (in *inquiry) groupsClients(ctx context.Context, from Source) ([]Check, error) {
	if !in.seesGroup() {
		return []Check{{Name: "acls", Result: Unknown, Title: "The group decides which of its clients get in", Text: "Its members see its users and ACLs."}}, nil
	}
	rules, err := from.ACLs(ctx, in.Group)
	if err != nil {
		return nil, err
	}
	policy := &acl.Policy{}
	if len(rules) > 0 {
		policy = &rules[0].Policy
	}
	if in.User == "" && policy.Mode != acl.On {
		return nil, nil
	}
	users, err := from.Users(ctx, in.Group)
	if err != nil {
		return nil, err
	}
	if in.User == "" {
		c, err := in.anyClient(ctx, from, policy, users)
		return []Check{c.named("acls")}, err
	}
	login, err := in.login(ctx, from, users)
	return []Check{login.named("login"), in.acls(policy, acl.UserPrefix+in.User).named("acls")}, err
}

// LacksLogins reports whether agents of a group run, and none has a listener with logins.
func LacksLogins(users client.Users) bool { return allListeners(users, false) }

// allListeners reports whether agents have reported listeners, and all of them have logins, or all have none.
func allListeners(users client.Users, logins bool) bool {
	return len(users.Listeners) > 0 && !slices.ContainsFunc(users.Listeners, func(l client.GroupListener) bool { return len(l.Mechanisms) > 0 != logins })
}

const noLogins = "No listener of the group has logins, so every client is " + acl.Anonymous + ". The agents' option --kafka-logins changes that."

func (in *inquiry) login(ctx context.Context, from Source, users client.Users) (Check, error) {
	const can, cannot = "The user can log in", "The user can't log in"
	principal, listeners := acl.UserPrefix+in.User, command("user listeners --group %s", in.Group)
	switch {
	case principal == acl.Anonymous && allListeners(users, true):
		return Check{Result: No, Title: "Every listener asks for a login", Command: listeners}, nil
	case principal == acl.Anonymous:
		return Check{Result: Yes, Title: "The user needs no login", Text: "This is every client at a listener without logins."}, nil
	case LacksLogins(users):
		return Check{Result: No, Title: cannot, Text: noLogins, Command: listeners}, nil
	case slices.ContainsFunc(users.Users, func(u client.User) bool { return u.Name == in.User }):
		return Check{Result: Yes, Title: can, Text: "It has a password in this group."}, nil
	case len(users.Rules)+len(users.Issuers) == 0:
	case !in.Rights.SeesAll():
		return Check{Result: Unknown, Title: "The user needs a certificate or token", Text: "It has no password. An admin sees whether a certificate rule or issuer can give this name."}, nil
	default:
		checks, err := from.CheckClient(ctx, in.Group, in.Host, acl.Attempt{Principal: principal, Operation: in.operation(), Resource: acl.OnTopic(in.Topic)})
		if err != nil {
			return Check{}, err
		}
		if slices.ContainsFunc(checks, func(c client.ClientCheck) bool { return c.Name == "login" && c.Passed }) {
			return Check{Result: Yes, Title: can, Text: "A certificate rule or token issuer of the group can give this name."}, nil
		}
	}
	return Check{Result: No, Title: cannot, Text: "The group has no user of this name.", Command: command("user create %s --group %s", in.User, in.Group)}, nil
}

// acls decides with the code that agents use, because the control plane does it only for those who see all groups.
func (in *inquiry) acls(policy *acl.Policy, principal string) Check {
	who, resource := policy.Client(principal, in.Host), acl.OnTopic(in.Topic)
	d := who.Permits(in.operation(), resource)
	if policy.Mode != acl.On {
		return Check{Result: Yes, Title: "The group doesn't enforce ACLs", Text: fmt.Sprintf("Its authorizer's mode is %s. If it were on: %s.", policy.Mode, d)}
	}
	c := Check{Result: No, Title: "Its ACLs keep the user out", Text: fmt.Sprintf("For %s, %s.", principal, d)}
	if hosts := who.Exceptions(in.operation(), resource); len(hosts) > 0 {
		c.Text += " The answer differs at the hosts " + strings.Join(hosts, ", ") + "."
	}
	switch joins := who.Permits(acl.Read, acl.Resource{Type: acl.ConsumerGroup, Name: in.ConsumerGroup}); {
	case d.Allowed && in.ConsumerGroup != "" && !joins.Allowed:
		c.Text = fmt.Sprintf("For %s and the consumer group, %s.", principal, joins)
		c.Command = command("acl create --group %s --user %s --operation read --consumer-group %s", in.Group, strings.TrimPrefix(principal, acl.UserPrefix), in.ConsumerGroup)
	case d.Allowed:
		c.Result, c.Title = Yes, "Its ACLs let the user in"
		if !d.SuperUser && in.operation() == acl.Read && in.ConsumerGroup == "" {
			c.Text += " A consumer group needs an ACL of its own."
		}
	case d.By != nil:
		c.Text += " No other ACL can overrule that one, so it must be deleted."
		c.Command = command("acl list --group %s", in.Group)
	default:
		c.Command = in.allow(strings.TrimPrefix(principal, acl.UserPrefix))
	}
	return c
}

func (in *inquiry) allow(user string) string {
	return command("acl create --group %s --user %s --operation %s --topic %s", in.Group, user, in.operation(), in.Topic)
}

func (in *inquiry) anyClient(ctx context.Context, from Source, policy *acl.Policy, users client.Users) (Check, error) {
	const some, none, enforced = "Its ACLs let clients in", "Its ACLs let no client in", "The group enforces ACLs, so its clients need one for this topic."
	if LacksLogins(users) {
		c := in.acls(policy, acl.Anonymous)
		if c.Title, c.Text = some, noLogins+" "+c.Text; c.Result == No {
			c.Title = none
		}
		return c, nil
	}
	if !in.access.Allowed { // the control plane then names no user, whatever the ACLs say
		return Check{Result: Unknown, Title: "Its ACLs must let clients in", Text: enforced}, nil
	}
	all, err := from.TopicUsers(ctx, in.Topic, in.Group)
	if err != nil {
		return Check{}, err
	}
	var allowed []string
	for _, u := range all {
		if u.Access == in.Access && (u.Principal != acl.Anonymous || !allListeners(users, true)) {
			allowed = append(allowed, u.Principal)
		}
	}
	const most = 3
	switch {
	case len(allowed) == 0:
		return Check{Result: No, Title: none, Text: enforced, Command: in.allow("USER")}, nil
	case len(allowed) > most:
		allowed = append(allowed[:most], fmt.Sprintf("and %d more", len(allowed)-most))
	}
	if in.ConsumerGroup != "" {
		return Check{Result: Unknown, Title: "Its ACLs must allow the consumer group too", Text: "Name a user to check that."}, nil
	}
	return Check{Result: Yes, Title: some, Text: "They allow " + strings.Join(allowed, ", ") + "."}, nil
}

// consumerGroup checks the name of a consumer group against the prefixes in the bindings of the group's agents.
func (in *inquiry) consumerGroup() []Check {
	const name = "consumer_group"
	var prefixes []string
	for _, b := range in.known.Bindings {
		if b.Group == in.Group && slices.Contains(b.Roles, in.Access) {
			prefixes = append(prefixes, b.IDPrefixes...)
		}
	}
	switch fits := func(prefix string) bool { return prefix == "*" || strings.HasPrefix(in.ConsumerGroup, prefix) }; {
	case in.ConsumerGroup == "":
		return nil
	case in.known.Open || slices.ContainsFunc(prefixes, fits):
		return []Check{{Name: name, Result: Yes, Title: "It may use the consumer group's name"}}
	case len(prefixes) == 0 && in.isGuest():
		return []Check{in.guestsPrefix().named(name)}
	case len(prefixes) == 0:
		return []Check{{Name: name, Result: Unknown, Title: "The consumer group needs its prefix", Text: "You see no binding that names one. The usual prefix is " + in.Group + "-."}}
	}
	text := fmt.Sprintf("The name must begin with %s. Set group.id to %s%s, for example.", strings.Join(slices.Compact(prefixes), " or "), prefixes[0], in.ConsumerGroup)
	if g, is := in.guest(); is {
		text += " If its service chooses the name, an admin runs: " + invite.GuestCommand(g.Group, g.Address) + " --id-prefixes PREFIX"
	}
	return []Check{{Name: name, Result: No, Title: "It may not use the consumer group's name", Text: text}}
}
