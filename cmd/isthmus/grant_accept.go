package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// withOffers returns offers and grants by name. Of two with the same name, the offer comes first.
func withOffers(w client.AccessConfig) []client.AccessGrant {
	all := slices.Concat(w.Offers, w.Grants)
	slices.SortStableFunc(all, func(a, b client.AccessGrant) int { return cmp.Compare(a.Name, b.Name) })
	return all
}

// accessToChange returns the access config without the offers to groups that the caller acts for. The caller's changes take effect at
// once, so they must not start from what an owner has only offered. It returns those offers too.
func (o *operator) accessToChange(ctx context.Context) (w client.AccessConfig, toAccept []client.AccessGrant, err error) {
	if w, err = o.client.AccessConfig(ctx); err != nil || len(w.Offers) == 0 {
		return w, nil, err
	}
	rights, err := o.client.Rights(ctx)
	w.Offers = slices.DeleteFunc(w.Offers, func(g client.AccessGrant) bool {
		if rights.ActsFor(g.Group) {
			toAccept = append(toAccept, g)
		}
		return rights.ActsFor(g.Group)
	})
	return w, toAccept, err
}

// noteAltered says what else has happened when a grant was altered. before has the grants in effect, and offers those that were set aside.
func (o *operator) noteAltered(g client.AccessGrant, before, offers []client.AccessGrant) {
	named := func(x client.AccessGrant) bool { return x.Name == g.Name }
	if slices.ContainsFunc(offers, named) {
		o.note("its owner had offered a wider grant, and this change has removed that offer")
	}
	if i := slices.IndexFunc(before, named); i >= 0 && g.Waits && !hasEnded(before[i]) {
		old := before[i]
		if g.Topic != "" && (old.Topic == "" || old.Prefix && !g.Prefix || !coversTopic(g, old.Topic)) {
			o.note("group %s had these topics: %s. It loses at once those that the new terms leave out", g.Group, topicsOf(old))
		}
	}
}

// consentOf says whether the group of a grant has agreed to it.
func consentOf(g client.AccessGrant) string {
	switch {
	case g.Waits:
		return "no: it waits"
	case g.Unasked:
		return "no: it works"
	}
	return "yes"
}

// noteOffers says which of the grants that were just put wait for their groups, and returns them with Waits set. The command has done its work
// by then, so an error is only a note.
func (o *operator) noteOffers(ctx context.Context, put ...client.AccessGrant) []client.AccessGrant {
	if len(put) == 0 {
		return nil
	}
	w, err := o.client.AccessConfig(ctx)
	if err != nil {
		o.note("cannot tell whether a grant waits for its group: %v", err)
	}
	offered := map[string]bool{}
	for _, g := range w.Offers {
		offered[g.Name] = true
	}
	var notes []func() string
	for i, g := range put {
		if put[i].Waits, put[i].Unasked = offered[g.Name], false; offered[g.Name] {
			notes = append(notes, func() string {
				return describeOffer(g)
			})
		}
	}
	o.noteAll(notes)
	return put
}

func describeOffer(g client.AccessGrant) string {
	return fmt.Sprintf("grant %s waits, and gives group %s nothing new until one of its members or an admin runs: %s", g.Name, g.Group, acceptCommand(g))
}

// noteWaiting names the offers that concern a command which shows only the access in effect. An error is only a note too.
func (o *operator) noteWaiting(ctx context.Context, concerns func(client.AccessGrant) bool) {
	w, err := o.client.AccessConfig(ctx)
	if err != nil {
		o.note("cannot tell whether a grant waits for its group: %v", err)
	}
	var notes []func() string
	for _, g := range w.Offers {
		if concerns(g) && !hasEnded(g) {
			notes = append(notes, func() string { return describeOffer(g) })
		}
	}
	o.noteAll(notes)
}

// coversTopic reports whether a grant is for a topic of its share.
func coversTopic(g client.AccessGrant, name string) bool {
	return g.Topic == "" || g.Topic == name || g.Prefix && strings.HasPrefix(name, g.Topic)
}

// acceptCommand names the terms of a grant, so that its owner can't widen them unseen.
func acceptCommand(g client.AccessGrant) string {
	line := fmt.Sprintf("isthmus grant accept %s --group %s --access %s --share %s", g.Name, g.Group, g.Access, g.Share)
	if g.Prefix {
		line += " --prefix=" + g.Topic
	} else if g.Topic != "" {
		line += " --topic=" + g.Topic
	}
	if g.Create {
		line += " --create-topics"
	}
	return line
}

func newGrantAccept() *cobra.Command {
	var f grantFlags
	cmd := &cobra.Command{
		Use: "accept NAME", Short: "Accept a grant that the owner of a share has given your group", Args: cobra.ExactArgs(1),
		Long: `accept puts an owner's grant to produce or for jobs into effect. Until then it gives nothing, so no owner can draw your records into
their share. Read it first with isthmus grant describe: the owners of its share decide who reads what you write there.

An owner's grant to read works at once. Once you accept it, isthmus status warns you of its end and of faults in its share.

It needs a binding with member for the group, or admin. Asking for a grant or joining its invitation counts as accepting it.`,
		Example: "  isthmus grant accept lab-fetch-ads\n  isthmus grant accept prod-produce-ads --access produce --share ads --prefix ads- --create-topics",
	}
	cmd.Flags().StringVar(&f.group, "group", "", "accept it only if it is for this group")
	cmd.Flags().StringVar(&f.access, "access", "", "accept it only if it gives this access; needed for produce and jobs")
	cmd.Flags().StringVar(&f.share, "share", "", "accept it only if it is for this share")
	cmd.Flags().StringVar(&f.topic, "topic", "", "accept it only if it is for this topic")
	cmd.Flags().StringVar(&f.prefix, "prefix", "", "accept it only if its topics begin with this")
	cmd.Flags().BoolVar(&f.create, "create-topics", false, "accept it also if new topics of the group would be created in its share")
	return asOperator(cmd, func(ctx context.Context, o *operator, args []string) error {
		f.access = strings.ToLower(strings.TrimSpace(f.access))
		if err := checkOneOf(accesses, f.access); err != nil && f.access != "" {
			return usage.Error{Err: fmt.Errorf("--access %w", err)}
		}
		g, err := grantObject.get(ctx, o, args[0])
		if err != nil {
			return err
		}
		if !g.Waits && !g.Unasked {
			return o.print(g, "", [][]any{{"grant " + g.Name + " is accepted already"}})
		}
		if g.Create && !f.create {
			return fmt.Errorf("grant %s would put new topics of group %s into share %s, whose owners decide who reads them. If you want that, run: %s", g.Name, g.Group, g.Share, acceptCommand(g))
		}
		if g.Waits && f.access == "" {
			return fmt.Errorf("grant %s gives group %s the access %s in share %s. If you want that, run: %s", g.Name, g.Group, g.Access, g.Share, acceptCommand(g))
		}
		most := g
		most.Group, most.Access, most.Share = cmp.Or(f.group, g.Group), cmp.Or(f.access, g.Access), cmp.Or(f.share, g.Share)
		if err := f.set(cmd.Flags(), &most); err != nil {
			return err
		}
		if err := o.client.AcceptGrant(ctx, most); err != nil && most != g {
			return fmt.Errorf("%w. Your flags differ from its terms, which are: %s", err, acceptCommand(g))
		} else if err != nil {
			return err
		}
		may := "has the access " + g.Access
		if g.Create {
			may = "may produce and create topics"
		}
		o.note("group %s now %s in share %s, for these topics: %s", g.Group, may, g.Share, topicsOf(g))
		g.Waits, g.Unasked = false, false
		return grantObject.done(o, "accepted", g)
	})
}
