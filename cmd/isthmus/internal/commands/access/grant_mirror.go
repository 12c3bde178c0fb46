package access

import (
	"context"
	"fmt"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/dialogue"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/planner"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/control/client"
)

// grantMirrors gives a group grants for mirrors instead of their sources, and its role at the bucket of their share.
func grantMirrors(ctx context.Context, d dialogue.Dialogue, w client.AccessConfig, all []client.AccessGrant) error {
	o := d.O
	if err := grants.TakeShares(ctx, o, all, grants.LeaveOutShare); err != nil {
		return err
	}
	o.NoteUnknown(ctx, "group", all[0].Group) // before the plan asks
	topics, err := d.Copy.Topics(o, all)
	if err != nil {
		return err
	}
	if names := d.O.Flags().Args(); len(names) > 0 {
		for i, g := range all {
			all[i] = d.Copy.ForMirror(g)
		}
		if err := nameGrants(w, all, names); err != nil {
			return err
		}
	}
	for i, g := range all {
		topics[i].Grant.Name, topics[i].KeepsEnd = g.Name, !d.O.Flags().Changed("until")
	}
	p, err := d.Run(planner.Wish{Group: all[0].Group, Put: topics, Uninvited: true})
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(o.Life, cli.Timeout) // a question may have come in between
	defer cancel()
	all = noteOffers(ctx, o, p.Result.Grants...) // they then say whether the group has yet to accept them
	for _, g := range all {
		done := "created "
		if _, existed := grants.ByName(w)[g.Name]; existed {
			done = ""
		}
		fmt.Fprintf(d.Cloud.Talk(o), "%sgrant %s: group %s reads the mirror %s\n", done, g.Name, g.Group, g.Topic)
	}
	if noteUnbound(ctx, o, all); !w.Open {
		p.Result.Roles = append(p.Result.Roles, p.Result.Role)
	}
	return o.Print(struct {
		client.AccessGrant
		MoreGrants []client.AccessGrant `json:"more_grants,omitempty"`
		Created    mirrors.Made         `json:"created"`
	}{all[0], all[1:], p.Result.Made}, "", nil)
}
