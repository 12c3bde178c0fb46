package sharing

import (
	"fmt"
	"io"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/dialogue"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/planner"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/partners"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/schemas"
	"github.com/isthmusdata/isthmus/control/client"
)

// invited is what isthmus invite create prints as JSON, if it has made an invitation.
type invited struct {
	client.Invitation
	Line       string               `json:"line"`
	MoreGrants []client.AccessGrant `json:"more_grants,omitempty"` // for the other topics that were named
	Created    mirrors.Made         `json:"created,omitzero"`      // hides the fields of that name in the two others

	dialogue.Report //nolint:govet // Created hides its field
}

func moreGrants(r planner.Result) []client.AccessGrant {
	return slices.DeleteFunc(slices.Clone(r.Grants), func(g client.AccessGrant) bool { return g.Name == r.Invitation.Name })
}

// printInvited says what a plan has done. lineTo gets the line for the partner.
func printInvited(o *cli.Operator, lineTo io.Writer, p *planner.Plan) error {
	r, group := p.Result, p.After.Group
	if len(p.Steps()) > 0 && !p.Invites() && !p.After.Invited { // otherwise joining accepts them
		grants.NoteWaiting(o.Life, o, func(g client.AccessGrant) bool { return slices.Contains(p.Changes(), g.Name) })
	}
	switch {
	case o.JSON && r.Invitation.Name != "":
		return o.Print(invited{r.Invitation, r.Code.String(), moreGrants(r), r.Made, dialogue.ReportOf(p)}, "", nil)
	case o.JSON:
		return o.Print(dialogue.ReportOf(p), "", nil)
	case r.Invitation.Name != "":
		return planner.PrintCode(o, lineTo, r)
	case p.LacksInvitation():
		fmt.Fprintf(o.Err, "%s has its grants, but can't use them until it has joined. This invites it:\n  %s\n", group,
			play.Advice("isthmus invite create "+group+" --account "+p.After.Account.ID))
	case len(p.Steps()) == 0:
		fmt.Fprintf(o.Err, "✓ There is nothing to change for %s.\n", group)
	case len(r.Mirrors) > 0 && !p.After.Invited && !r.Printed():
		fmt.Fprintf(o.Err, "✓ %s can %s %s now.\n", group, verbFor(p, r.Mirrors), schemas.Few(r.Mirrors))
	default:
		fmt.Fprintf(o.Err, "✓ Changed %s's access.\n", group)
	}
	return nil
}

// verbFor says what a partner can do with its new mirrors.
func verbFor(p *planner.Plan, names []string) string {
	gives := func(access string) bool {
		return slices.ContainsFunc(p.After.Topics, func(t partners.Topic) bool { return t.Grant.Access == access && slices.Contains(names, t.Grant.Topic) })
	}
	if gives(grants.Table) && !gives(grants.Fetch) {
		return "query the table of"
	}
	return "read"
}
