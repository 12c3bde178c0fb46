package access

import (
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/overview"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/partners"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/schemas"
)

// listPartners prints the terms of all partners, or of one group, which need not be a partner.
func listPartners(ctx context.Context, o *cli.Operator, group string) error {
	rights, err := o.Client.Rights(ctx)
	if err != nil {
		return err
	}
	r, err := overview.GatherFor(ctx, o.Client, rights, 1)
	if err != nil {
		return err
	}
	r.Judge(math.MaxInt64)
	a, all := r.Adviser(rights), r.Partners
	if group != "" {
		o.NoteUnknown(ctx, "group", group)
		all = slices.DeleteFunc([]partners.Terms{partners.Of(a.Facts, group)}, func(t partners.Terms) bool {
			return len(t.Topics)+len(t.OpenRoles) == 0 && t.Revoked.IsZero()
		})
	}
	switch {
	case o.JSON:
		err = o.Print(all, "", nil)
	case len(all) > 0:
		_, err = fmt.Fprint(o.Out, r.PartnerTable(all))
	case group != "":
		_, err = fmt.Fprintf(o.Out, "%s has no grant%s.\n", group, o.Sight(ctx).Limit())
	default:
		_, err = fmt.Fprintf(o.Out, "There are no partners%s.\n", o.Sight(ctx).Limit())
	}
	if copied := partners.CopiedElsewhere(r.Mirrors, rights); len(copied) > 0 && group == "" {
		fmt.Fprintf(o.Err, "Groups also read copies of %s, in shares that you don't own.\n  To list them: isthmus access %s\n", schemas.Few(copied), copied[0])
	}
	var open []overview.Remark
	for _, t := range all {
		for _, w := range t.OpenRoles {
			open = append(open, a.OpenRole(w))
		}
	}
	fmt.Fprint(o.Err, overview.Join(open[:min(len(open), cli.MaxNotes)]))
	return err
}
