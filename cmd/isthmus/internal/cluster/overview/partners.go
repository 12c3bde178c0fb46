package overview

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/dustin/go-humanize"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/partners"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// maxPartnerRows is how many rows of partners the short status has.
const maxPartnerRows = 10

// partnerRow is one topic of a partner, a role without a grant, or a revocation.
type partnerRow struct {
	group, may, topic, gets, until, now string

	urgent bool // it needs attention
}

// PartnerTable returns the terms of partners. The report must come from GatherFor, and be judged.
func (r *Report) PartnerTable(all []partners.Terms) string { return partnerTable(r.partnerRows(all)) }

// shortPartnerTable has the rows that need attention first, and counts those for which there is no room.
func (r *Report) shortPartnerTable() string {
	rows := r.partnerRows(r.Partners)
	if len(rows) <= maxPartnerRows {
		return partnerTable(rows)
	}
	calm := func(x partnerRow) bool { return !x.urgent }
	urgent := slices.DeleteFunc(slices.Clone(rows), calm)
	rows = slices.Concat(urgent, slices.DeleteFunc(rows, func(x partnerRow) bool { return x.urgent }))
	groups := map[string]bool{}
	for _, x := range rows[maxPartnerRows:] {
		groups[x.group] = true
	}
	text := fmt.Sprintf("and %s of %s", words.CountOf(int64(len(rows)-maxPartnerRows), "more row"), words.CountOf(int64(len(groups)), "partner"))
	if more := len(urgent) - maxPartnerRows; more > 0 {
		text += ", " + humanize.Comma(int64(more)) + " to look at"
	}
	return partnerTable(rows[:maxPartnerRows]) + Remark{Mark: "…", Text: text + ": isthmus access"}.String()
}

func partnerTable(rows []partnerRow) string {
	if len(rows) == 0 {
		return ""
	}
	cells := [][]string{{"PARTNER", "MAY", "TOPIC", "GETS", "UNTIL", "NOW"}}
	for _, x := range rows {
		cells = append(cells, []string{x.group, x.may, x.topic, x.gets, x.until, x.now})
	}
	return wrappedTable(cells, ScreenWidth, 3, 5)
}

func (r *Report) partnerRows(all []partners.Terms) (rows []partnerRow) {
	for _, t := range all {
		name := t.Group
		if t.Guest != "" {
			name += " (guest)"
		}
		if !t.Revoked.IsZero() {
			rows = append(rows, partnerRow{name, "-", "-", "nothing", words.ShortDay(t.Revoked), "revoked", false})
		} else if len(t.Topics)+len(t.OpenRoles) == 0 {
			rows = append(rows, partnerRow{name, "-", "-", "nothing", "-", "has no topic", false})
		}
		for _, x := range t.Distinct() {
			row := partnerRow{group: name, may: x.May(), topic: x.Label(), gets: x.Gets(), until: "no expiry"}
			// Without a grant in effect, a member doesn't see whether the topic is a filtered copy.
			unseen := x.Mirror == nil && (x.Ended || x.Grant.Waits) && !r.seesShare(x.Share)
			if unseen || r.lacksTopic(x) {
				row.gets = "-"
			}
			if !x.Grant.Until.IsZero() {
				row.until = words.LastDay(x.Grant.Until)
			}
			row.now, row.urgent = r.stateOf(t, x)
			endsSoon := slices.ContainsFunc(r.Reminders.Ends, func(e client.GrantEnd) bool { return e.Grant.Name == x.Grant.Name })
			row.urgent = row.urgent || x.Bypassed || endsSoon
			rows = append(rows, row)
		}
		for _, w := range t.OpenRoles {
			rows = append(rows, r.openRoleRow(name, w))
		}
	}
	return rows
}

// LacksAgents reports whether a group has grants for agents, and none of them runs.
func (r *Report) LacksAgents(group string) bool { return slices.Contains(r.empty, group) }

func (r *Report) lacksTopic(x partners.Topic) bool {
	return !x.Grant.Prefix && r.missing[x.Grant.Topic]
}

// stateOf is Terms.Now with what only a report knows, and without the long causes that findings have.
func (r *Report) stateOf(t partners.Terms, x partners.Topic) (now string, urgent bool) {
	expired := func(i client.Invitation) bool { return i.Grant.Group == t.Group && i.Stage == client.StageExpired }
	switch m := x.Mirror; {
	case !x.Ended && t.Invited && slices.ContainsFunc(r.Invitations, expired):
		return "invitation expired", true
	case x.Ended, t.Invited, x.Grant.Waits, x.Obstacle == reach.Closed:
		return t.Now(x), true
	case slices.Contains(r.Reach().Suspension.GetGroups(), t.Group):
		return "suspended", true
	case r.lacksTopic(x):
		return "no such topic", true
	case m != nil && m.NothingPassed() != "":
		return "nothing has passed", true
	case x.Grant.Access != controlpb.AccessTable && r.LacksAgents(t.Group):
		return "no agent runs", true
	case m != nil && m.State == mirrortext.Stopped:
		return "copy has stopped", true
	case m != nil && cmp.Or(m.Fault, m.Delay) != "" && m.LagMs != nil && *m.LagMs > 0:
		return m.Lag() + " behind", true
	case m != nil && cmp.Or(m.Fault, m.Delay) != "":
		return "copy waits", true
	case x.Grant.Access == controlpb.RoleFetch && slices.ContainsFunc(r.Delays, func(d Delay) bool { return d.Group == t.Group }):
		return "at its quota", true
	}
	return t.Now(x), false
}

func (r *Report) openRoleRow(name string, w reach.Way) partnerRow {
	if r.isGuest(w.Group) { // only the owner's agents have that role
		return partnerRow{name, "-", "-", "nothing", "-", "open role, no grant", true}
	}
	row := partnerRow{name, "-", "all of " + w.Share, "everything", "no expiry", "open role, no grant", true}
	for _, s := range r.Reach().Shares {
		if i := slices.IndexFunc(s.Roles, func(x client.ShareRole) bool { return x.Group == w.Group && x.ARN == w.Role }); i >= 0 && s.Name == w.Share {
			row.may = topic.AccessWord(s.Roles[i].Role)
		}
	}
	if row.may == topic.AccessWord(controlpb.RoleProduce) {
		row.gets = "-"
	} else if row.may == controlpb.AccessTable {
		row.topic = "tables of " + w.Share
	}
	return row
}
