package why

import (
	"context"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/invite"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/overview"
	"github.com/isthmusdata/isthmus/control/client"
)

// guest returns the mark of the group, if it is a guest.
func (in *inquiry) guest() (client.Guest, bool) { return in.known.Guest(in.Group) }

func (in *inquiry) isGuest() bool {
	_, is := in.guest()
	return is
}

// guestsClients is clients for a guest. The owners of its share see its users, but not the ACLs that an admin may have given it.
func (in *inquiry) guestsClients(ctx context.Context, from Source, g client.Guest) ([]Check, error) {
	if !in.seesGroup() && !in.Rights.Decides(g.Share) {
		return []Check{{Name: "login", Result: Unknown, Title: "The guest needs a password", Text: "The owner who has invited it sees its users."}}, nil
	}
	users, err := from.Users(ctx, in.Group)
	if err != nil {
		return nil, err
	}
	login, known := in.guestsLogin(g, users)
	var rest []Check
	if in.seesGroup() {
		rest, err = in.groupsClients(ctx, from)
	} else if in.User != "" {
		rest = []Check{{Name: "acls", Result: Unknown, Title: "No ACL may keep the user out", Text: "A guest has none, unless an admin has set some."}}
	}
	if !known && slices.ContainsFunc(rest, func(c Check) bool { return c.Name == "login" }) {
		return rest, err
	}
	return append([]Check{login.named("login")}, slices.DeleteFunc(rest, func(c Check) bool { return c.Name == "login" })...), err
}

// guestsLogin checks the guest's passwords. known is false if a certificate or a token may do instead.
func (in *inquiry) guestsLogin(g client.Guest, all client.Users) (_ Check, known bool) {
	const cannot = "The guest can't log in"
	users := slices.DeleteFunc(slices.Clone(all.Users), func(u client.User) bool { return in.User != "" && u.Name != in.User })
	switch a := in.adviser(); {
	case slices.ContainsFunc(users, func(u client.User) bool { return !overview.HasLostPassword(u) }):
		return Check{Result: Yes, Title: "The guest can log in", Text: "It has a password, for " + g.Address + "."}, true
	case len(users) > 0:
		c := Check{Result: No, Title: cannot, Text: "A restore has lost its password.", cause: "a restore has lost its password."}
		step := overview.Step{Purpose: "For a new one", Command: command("user password %s --group %s", users[0].Name, in.Group)}
		return c.with(a.ByOwner(g.Share, step)), true
	case len(all.Rules)+len(all.Issuers) > 0:
		return Check{Result: Unknown, Title: "The guest needs a certificate or token", Text: "It has no password."}, false
	case len(all.Users) > 0:
		c := Check{Result: No, Title: cannot, Text: "It has no user of this name.", cause: "it has no user of this name."}
		return c.with(overview.Step{Purpose: "See", Command: command("user list --group %s", in.Group)}), true
	default:
		c := Check{Result: No, Title: cannot, Text: "It has no password.", cause: "it has no password."}
		return c.with(a.ByOwner(g.Share, overview.Step{Purpose: "To give it one", Command: invite.GuestCommand(g.Group, g.Address)})), true
	}
}

// guestsAgents is the check of a guest for which no agent runs.
func (in *inquiry) guestsAgents(g client.Guest) Check {
	c := Check{
		Result: No, Title: "No agent is running for the guest", Text: "Its clients connect to " + g.Address + ".",
		advice: "Its owner runs its agents: " + overview.GuestsAgentsPage, cause: "no agent runs for this guest.",
	}
	return c.with(in.adviser().ByOwner(g.Share, overview.Step{Purpose: "To write the options of its agents", Command: invite.GuestCommand(g.Group, g.Address)}))
}

// guestsPrefix checks the name of a consumer group for an owner, who sees no bindings.
func (in *inquiry) guestsPrefix() Check {
	if own := in.Group + "-"; !strings.HasPrefix(in.ConsumerGroup, own) {
		text := "The name must begin with " + own + ", unless an admin has allowed another beginning with --id-prefixes."
		return Check{Result: Unknown, Title: "The consumer group needs its prefix", Text: text}
	}
	return Check{Result: Yes, Title: "It may use the consumer group's name"}
}
