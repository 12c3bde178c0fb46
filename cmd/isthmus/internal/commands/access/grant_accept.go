package access

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
)

// accessToChange returns the access config without the offers to groups that the caller acts for. The caller's changes take effect at
// once, so they must not start from what an owner has only offered. It returns those offers too.
func accessToChange(ctx context.Context, o *cli.Operator) (w client.AccessConfig, toAccept []client.AccessGrant, err error) {
	if w, err = o.Client.AccessConfig(ctx); err != nil || len(w.Offers) == 0 {
		return w, nil, err
	}
	rights, err := o.Client.Rights(ctx)
	w.Offers = slices.DeleteFunc(w.Offers, func(g client.AccessGrant) bool {
		if rights.ActsFor(g.Group) {
			toAccept = append(toAccept, g)
		}
		return rights.ActsFor(g.Group)
	})
	return w, toAccept, err
}

// noteAltered says what else has happened when a grant was altered. before has the grants in effect, and offers those that were set aside.
func noteAltered(o *cli.Operator, g client.AccessGrant, before, offers []client.AccessGrant) {
	named := func(x client.AccessGrant) bool { return x.Name == g.Name }
	if slices.ContainsFunc(offers, named) {
		o.Note("its owner had offered a wider grant, and this change has removed that offer")
	}
	if i := slices.IndexFunc(before, named); i >= 0 && g.Waits && !grants.HasEnded(before[i]) {
		old := before[i]
		if g.Topic != "" && (old.Topic == "" || (old.Prefix && !g.Prefix) || !reach.Covers(g, old.Topic)) {
			o.Note("group %s had these topics: %s. It loses at once those that the new terms leave out", g.Group, grants.TopicsOf(old))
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
func noteOffers(ctx context.Context, o *cli.Operator, put ...client.AccessGrant) []client.AccessGrant {
	if len(put) == 0 {
		return nil
	}
	w, err := o.Client.AccessConfig(ctx)
	if err != nil {
		o.Note("cannot tell whether a grant waits for its group: %v", err)
	}
	offered := map[string]bool{}
	for _, g := range w.Offers {
		offered[g.Name] = true
	}
	var notes []func() string
	for i, g := range put {
		if put[i].Waits, put[i].Unasked = offered[g.Name], false; offered[g.Name] {
			notes = append(notes, func() string {
				return grants.DescribeOffer(g)
			})
		}
	}
	o.NoteAll(notes)
	return put
}

func newGrantAccept() *cobra.Command {
	var f grants.Flags
	var name, prefix string
	cmd := &cobra.Command{
		Use: "accept NAME", Short: "Accept a grant that the owner of a share has given your group", Args: cobra.ExactArgs(1),
		Long: `accept puts an owner's grant to write or for jobs into effect. Until then it gives nothing, so no owner can pull your records into
their share. Read it first with isthmus grant describe: the owners of its share decide who reads what you write there.

An owner's grant to read works at once. Once you accept it, isthmus status warns you of its expiry and of faults in its share.

It needs a binding with member for the group, or admin. Asking for a grant or joining its invitation counts as accepting it.`,
		Example: "  isthmus grant accept lab-fetch-ads\n  isthmus grant accept prod-produce-ads --access write --share ads --prefix ads- --create-topics",
	}
	cmd.Flags().StringVar(&f.Group, "group", "", "accept it only if it is for this group")
	cmd.Flags().StringVar(&f.Access, "access", "", "accept it only if it gives this access; needed for write and jobs")
	cmd.Flags().StringVar(&f.Share, "share", "", "accept it only if it is for this share")
	cmd.Flags().StringVar(&name, "topic", "", "accept it only if it is for this topic")
	cmd.Flags().StringVar(&prefix, "prefix", "", "accept it only if its topics begin with this")
	cmd.Flags().BoolVar(&f.Create, "create-topics", false, "accept it also if new topics of the group would be created in its share")
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		if _, err := grants.AccessFlag(f.Access, grants.Accesses); err != nil && strings.TrimSpace(f.Access) != "" {
			return err
		}
		f.Access, f.Topics, f.Prefixes = grants.ParseAccess(f.Access), strings.Fields(name), strings.Fields(prefix)
		g, err := grantObject.get(ctx, o, args[0])
		if err != nil {
			return err
		}
		if !g.Waits && !g.Unasked {
			return o.Print(g, "", [][]any{{"grant " + g.Name + " is accepted already"}})
		}
		if g.Create && !f.Create {
			return fmt.Errorf("grant %s would put new topics of group %s into share %s, whose owners decide who reads them. If you want that, run: %s", g.Name, g.Group, g.Share, grants.AcceptCommand(g))
		}
		if g.Waits && f.Access == "" {
			return fmt.Errorf("grant %s gives group %s the access %s in share %s. If you want that, run: %s", g.Name, g.Group, g.Access, g.Share, grants.AcceptCommand(g))
		}
		most := g
		most.Group, most.Access, most.Share = cmp.Or(f.Group, g.Group), cmp.Or(f.Access, g.Access), cmp.Or(f.Share, g.Share)
		terms, err := f.Apply(cmd.Flags(), most)
		if err != nil {
			return err
		}
		if err := o.Client.AcceptGrant(ctx, terms[0]); err != nil && terms[0] != g {
			return fmt.Errorf("%w. Your flags differ from its terms, which are: %s", err, grants.AcceptCommand(g))
		} else if err != nil {
			return err
		}
		may := "has the access " + g.Access
		if g.Create {
			may = "may produce and create topics"
		}
		o.Note("group %s now %s in share %s, for these topics: %s", g.Group, may, g.Share, grants.TopicsOf(g))
		g.Waits, g.Unasked = false, false
		return grantObject.done(o, "accepted", g)
	})
}
