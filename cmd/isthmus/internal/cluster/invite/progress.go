package invite

import (
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloud/cloudsetup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// Settled returns invitations in which those are ready whose groups have the access without running the code. The control plane only
// knows whether somebody has run it.
func Settled(all []client.Invitation, known *reach.Map) []client.Invitation {
	all = slices.Clone(all)
	for n, i := range all {
		g := i.Grant
		unused := i.Stage == client.StageInvited || i.Stage == client.StageExpired
		if !unused || g.Access == controlpb.AccessTable || known.Obstacle(g.Group, g.Share, g.Access) != "" {
			continue
		}
		bound := slices.ContainsFunc(known.Bindings, func(b client.Binding) bool {
			return b.Group == g.Group && slices.Contains(b.Roles, g.Access) && (len(b.Shares) == 0 || slices.Contains(b.Shares, g.Share))
		})
		if bound && !slices.ContainsFunc(known.Offers, func(offer client.AccessGrant) bool { return offer.Name == i.Name }) {
			all[n].Stage = client.StageReady
		}
	}
	return all
}

// Progress says how far an invited account has come. command is what the owner can do about it, or "".
func Progress(i client.Invitation) (text, command string) {
	g := i.Grant
	role := cloudsetup.RoleCommand(g.Share, g.Group, g.Access)
	if i.Guest != "" && (i.Stage == client.StageUnchecked || i.Stage == client.StageReady) {
		if i.Agents == 0 {
			return "no agent runs, so it can't connect to " + i.Guest, ""
		}
		return fmt.Sprintf("ready at %s; agents running: %d", i.Guest, i.Agents), ""
	}
	switch i.Stage {
	case client.StageInvited:
		return "waiting for " + i.Account.String() + " to join, until " + words.ShortDay(i.Expires), ""
	case client.StageExpired:
		return "the invitation code expired on " + words.ShortDay(i.Expires) + ", and nobody has joined", again(i)
	case client.StageNeedsRole:
		return "the bucket has no role for " + g.Group, role
	case client.StageUnchecked:
		if g.Access == "table" {
			return "joined, but its role is not checked yet: the account runs isthmus join again when a table has rows", ""
		}
		if g.Access == "fetch" {
			return "joined, but the bucket is not checked yet: the account runs isthmus join again, or starts an agent. With a KMS key, an agent with the role jobs must run first", ""
		}
		return "joined, but the bucket is not checked yet: the account runs isthmus join again, or starts an agent", ""
	case client.StageRefused:
		if strings.Contains(i.Detail, "policy must admit the role") { // that of the key or the bucket, which that command doesn't change
			role = ""
		} else if cloudsetup.LooksRevoked(i.Detail) {
			role = reach.RolesCommand(g.Group)
		}
		if i.Guest != "" {
			return "its agents' check of the bucket failed: " + i.Detail, role
		}
		return "joined, but the check of the bucket failed: " + i.Detail, role
	case client.StageEnded:
		if i.Detail != "" && i.Guest == "" {
			return "its invitation code no longer works: " + i.Detail, ""
		}
		return "its grant has expired, or was deleted or revoked", "isthmus invite delete " + i.Name
	case client.StageReady:
		if g.Access == "table" {
			return "ready", ""
		}
		if i.Agents == 0 {
			return "ready, and no agent runs", ""
		}
		return fmt.Sprintf("ready; agents running: %d", i.Agents), ""
	}
	return string(i.Stage), ""
}

// again returns the command that prints a new code, and changes no terms. Its names are valid ones, so they need no quotes.
func again(i client.Invitation) string {
	return fmt.Sprintf("isthmus invite create %s --account %s", i.Grant.Group, i.Account.ID)
}
