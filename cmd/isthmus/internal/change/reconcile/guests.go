package reconcile

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/clusterfile"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/invite"
)

// Only a new group can become a guest, and any object that names a group makes it exist. So the settings of a new guest wait for its
// invitation, and the entries that would give it access before that are refused.

func (x *Cluster) isGuest(group string) bool {
	_, is := x.Guest(group)
	return is
}

// isGuest reports whether a group is a guest, or the files make it one.
func (p *Plan) isGuest(group string) bool {
	return p.cluster.isGuest(group) || p.partners.guests[group] != nil
}

// guestOf returns the guest that an object belongs to, or "".
func (p *Plan) guestOf(x object) string {
	needs := append(x.ties(p.after).needs, x.id())
	if r, is := x.(*role); is {
		needs = append(needs, id{groupKind, r.Group})
	}
	for _, i := range needs {
		if i.kind == groupKind && p.isGuest(i.name) {
			return i.name
		}
	}
	return ""
}

// orderForGuests postpones the changes that need a new guest.
func (p *Plan) orderForGuests() error {
	var faults clusterfile.Faults
	invited := map[string]bool{}
	for _, c := range p.Changes {
		if x, is := c.wanted.(*partnerTopic); is {
			invited[x.group] = true
		}
	}
	for _, c := range p.Changes {
		switch guest, i := p.guestOf(c.object()), c.object().id(); {
		case guest == "" || c.wanted == nil:
		case i.kind == userKind && c.Action == Create:
			faults.Add(c.wanted.At().Faultf("", "%s is a guest, and apply gives guests no users, because nobody would know the password: "+
				"remove this entry", guest))
		case p.cluster.isGuest(guest):
		case p.cluster.objects[id{groupKind, guest}] != nil:
			faults.Add(c.wanted.At().Faultf("", "group %s exists, and only a new group can become a guest: choose another name", guest))
		case i.kind == partnerKind:
		case slices.Contains([]kind{grantKind, roleKind, bindingKind}, i.kind):
			faults.Add(c.wanted.At().Faultf("", "only a new group can become a guest, and this would create %s first: "+
				"apply the files once without this entry", guest))
		case invited[guest]:
			c.waitsFor = guest
		default:
			p.withhold(c.Kind, c.Name, guest+" is no guest yet, and the files give it no topic")
			c.Action = ""
		}
	}
	p.Changes = those(p.Changes, func(c *Change) bool { return c.Action != "" })
	return faults.Err()
}

// applyToGuests makes the postponed changes for the guests that exist now.
func (p *Plan) applyToGuests(ctx context.Context, o *cli.Operator, t *tally) (err error) {
	waiting := those(p.Changes, func(c *Change) bool { return c.waitsFor != "" })
	if len(waiting) == 0 {
		return nil
	}
	now := *p.labels
	if now.cluster, err = Read(ctx, o.Client); err != nil {
		return err
	}
	waiting = those(waiting, func(c *Change) bool { return now.cluster.isGuest(c.waitsFor) })
	for _, c := range waiting {
		if g, is := c.wanted.(*group); is {
			g.keepGuests(now.cluster.objects[g.id()])
		}
	}
	if err := newScript(now.cluster.objects, now.cluster.objects, waiting).run(ctx, o, t); err != nil {
		return err
	}
	if now.cluster, err = Read(ctx, o.Client); err != nil {
		return err
	}
	changes := labelChanges{}
	for _, c := range waiting {
		if x := now.cluster.objects[c.wanted.id()]; x != nil {
			now.see(changes, x, c.wanted.At().Source)
			now.claim(changes, x, c.wanted.At().Source)
		}
	}
	return changes.send(ctx, o.Client)
}

// keepGuests leaves a guest its role, and the quotas that limit what its owner pays, unless the entry has its own.
func (x *group) keepGuests(old object) {
	was, exists := old.(*group)
	if !exists {
		return
	}
	if x.Omits("roles") {
		x.Roles = was.Roles
	}
	if x.Omits("quota") {
		x.Quota = was.Quota
	}
	if x.Within("quota").Omits("bytes_out") {
		x.Quota.BytesOut = was.Quota.BytesOut
	}
	if x.Within("quota").Omits("connections") {
		x.Quota.Connections = was.Quota.Connections
	}
}

// whyGuestKeeps returns why an object stays without which a guest could no longer read, or "".
func (p *Plan) whyGuestKeeps(x object) string {
	guest := p.guestOf(x)
	if guest == "" {
		return ""
	}
	switch x := x.(type) {
	case *group:
		return fmt.Sprintf("it is a guest; isthmus revoke %s and then isthmus group delete %[1]s remove it", guest)
	case *user:
		return fmt.Sprintf("the guest %s logs in with it; isthmus user delete deletes it", guest)
	case *binding:
		stays := func(b *binding) bool { return b.Grant.Group == guest && (b.Source != nil || !p.labels.isOurs(b)) }
		if x.Grant.Group == guest && !slices.ContainsFunc(allOf[*binding](p.after), stays) {
			return fmt.Sprintf("the agents of the guest %s log in with it; isthmus revoke %[1]s deletes it", guest)
		}
	}
	return ""
}

// guestsWithoutUsers returns the guests of the files that had no user before the plan, and that it doesn't invite.
func (p *Plan) guestsWithoutUsers() []string {
	return those(slices.Sorted(maps.Keys(p.partners.guests)), func(guest string) bool {
		return p.cluster.Rights.SeesAll() && p.cluster.isGuest(guest) && p.revoked[guest] == "" &&
			!slices.ContainsFunc(p.Partners, func(x *Partner) bool { return x.wish.Group == guest && x.Command != "" }) &&
			!slices.ContainsFunc(p.cluster.file.Users, func(u clusterfile.User) bool { return slices.Contains(u.Groups, guest) })
	})
}

// showGuest says how an invited guest gets its password. apply draws none, because pipelines keep their output.
func (x *Partner) showGuest(o *cli.Operator, address string, isNew bool) {
	x.Command = invite.GuestCommand(x.wish.Group, address)
	switch {
	case o.JSON:
	case isNew:
		fmt.Fprintf(o.Out, "\n%s is invited, and has no password yet. This generates one, and writes its settings and its agents' options:\n    %s\n",
			x.wish.Group, play.Pasted(x.Command))
	default:
		fmt.Fprintf(o.Out, "\nThis writes the options of the agents of %s again. Its password stays:\n    %s\n", x.wish.Group, play.Pasted(x.Command))
	}
}
