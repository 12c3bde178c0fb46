package console

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/invite"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/sharingtext"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

// unusedAfter is how long a grant must have been idle to count as unused.
const unusedAfter = 90 * units.Day

// sortedRequests is how many of the newest requests a sorted table has.
const sortedRequests = 1000

// accessPage is one of the parts of Access.
type accessPage struct {
	Parts, Actions []choice
	Part           string
	Filter         filter
	Table          any
	Finished       []client.Review
	Copied         table[string] // topics with readers that the list of partners lacks
}

func (v *visit) accessPage(part string, p accessPage) *page {
	p.Part = part
	for _, name := range []string{"Partners", "Grants", "Requests", "Invitations", "Reviews", "People"} {
		path := strings.TrimSuffix("/access/"+strings.ToLower(name), "/partners")
		if (name == "Reviews" && !v.reviewsAny()) || (name == "People" && !v.rights.SeesAll()) {
			continue
		}
		c := choice{Label: name, Link: path, Chosen: name == part}
		if n := v.cluster.Reminders.WaitingRequests; name == "Requests" && n > 0 {
			c.Label += " (" + count(n) + ")"
		}
		p.Parts = append(p.Parts, c)
	}
	if v.decidesAny() {
		p.Actions = []choice{{Label: "Invite a new account", Link: "/do/invite", Class: "primary"}, {Label: "Let an existing group in", Link: "/do/grant"}}
	}
	if len(v.rights.Member) > 0 {
		p.Actions = append(p.Actions, choice{Label: "Ask for access", Link: "/do/ask"})
	}
	return &page{Template: "access", Title: part, Tab: "access", Data: p}
}

func (v *visit) decidesAny() bool { return v.rights.Admin || len(v.rights.Own) > 0 }

func (v *visit) reviewsAny() bool { return v.rights.View || v.decidesAny() }

type grantRow struct {
	client.AccessGrant
	Of            *group
	Ended, Ending bool
	Ends, Used    string             // in words
	Filters       []string           // of the mirrors that it opens
	Line          *client.ReviewLine // nil: the person doesn't review the share
	Actions       []choice
}

var grantColumns = columns[grantRow]{
	"Group":       byText(func(r grantRow) string { return r.Group }),
	"May":         byText(func(r grantRow) string { return words.ShortVerb(r.Access) + " " + r.Share }),
	"Until":       byNumber(func(r grantRow) int64 { return endOrder(r.Until) }),
	"Last used":   byNumber(func(r grantRow) int64 { return r.line().LastUsed.Unix() }),
	"Approved by": byText(func(r grantRow) string { return person(r.line().ApprovedBy) }),
}

func (r grantRow) line() *client.ReviewLine { return cmp.Or(r.Line, &client.ReviewLine{}) }

func (r grantRow) unused(now time.Time) bool {
	return r.Line != nil && !r.Ended && (r.Access == fetch || r.Access == produce) &&
		(sharingtext.NeverUsed(*r.Line) || (!r.Line.LastUsed.IsZero() && now.Sub(r.Line.LastUsed) > unusedAfter))
}

func (v *visit) readReviews(q client.ReviewQuery) []client.Review {
	if !v.reviewsAny() {
		return nil
	}
	return read(v, fresh, "reviews", q, func() ([]client.Review, error) { return v.source.Reviews(v.ctx, q) })
}

// grantRows returns the grants that keep accepts. Those that end soon come first, and those that have ended last.
func (v *visit) grantRows(keep func(client.AccessGrant) bool) (rows []grantRow) {
	lines := map[string]*client.ReviewLine{}
	for _, r := range v.readReviews(client.ReviewQuery{}) {
		for i := range r.Lines {
			lines[r.Lines[i].Grant.Name] = &r.Lines[i]
		}
	}
	for _, g := range where(slices.Concat(v.cluster.config.Offers, v.cluster.config.Grants), keep) {
		row := grantRow{AccessGrant: g, Of: v.cluster.group(g.Group), Ended: reach.Ended(g, v.now), Ending: endsSoon(g.Until, v.now), Line: lines[g.Name]}
		row.Filters = v.filtersOf(g)
		switch {
		case g.Waits && !row.Ended:
			row.Ends, row.Line = "waits until "+g.Group+" accepts it", nil
		case row.Ended:
			row.Ends = "expired " + ago(v.now, g.Until)
		case row.Ending:
			row.Ends = "expires " + ago(v.now, g.Until)
		}
		switch {
		case row.Line == nil:
		case g.Access == tableAccess:
			row.Used = v.lastUse(row.Line.LastUsed, "not through the catalog")
		case sharingtext.NeverUsed(*row.Line):
			row.Used = "never"
		default:
			row.Used = v.lastUse(row.Line.LastUsed, "not recorded")
		}
		if row.Actions = v.grantActions(g); (g.Waits || g.Unasked) && !row.Ended && v.rights.ActsFor(g.Group) {
			row.Actions = slices.Insert(row.Actions, 0, choice{Label: "Accept", Link: acceptLink(g)})
		}
		rows = append(rows, row)
	}
	rank := func(r grantRow) int { return slices.Index([]bool{r.Ending, !r.Ended, true}, true) }
	slices.SortStableFunc(rows, func(a, b grantRow) int { return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a.Group, b.Group)) })
	return rows
}

func acceptLink(g client.AccessGrant) string { return link("/do/accept", "grant", g.Name) }

func (v *visit) lastUse(t time.Time, none string) string {
	if t.IsZero() {
		return none
	}
	return ago(v.now, t)
}

func (v *visit) grantActions(g client.AccessGrant) (all []choice) {
	switch {
	case v.rights.Decides(g.Share) && g.Until.IsZero():
		return []choice{
			{Label: "Set an expiry", Link: link("/do/renew", "grant", g.Name)}, {Label: "Remove", Link: link("/do/end", "grant", g.Name), Class: "danger"},
		}
	case v.rights.Decides(g.Share):
		return []choice{{Label: "Renew", Link: link("/do/renew", "grant", g.Name)}, {Label: "Remove", Link: link("/do/end", "grant", g.Name), Class: "danger"}}
	case v.rights.ActsFor(g.Group) && !g.Until.IsZero() && !g.Waits:
		return []choice{{Label: "Ask to renew", Link: link("/do/ask-renewal", "grant", g.Name)}}
	}
	return nil
}

// grantViews are the parts of the list of grants that a person can choose.
var grantViews = []option{{"ending", "expiring"}, {"unused", "unused"}, {"ended", "expired"}}

func (v *visit) grants() *page {
	word := v.param("q")
	rows := v.grantRows(func(g client.AccessGrant) bool {
		a := v.cluster.group(g.Group).Account
		return matches(word, g.Name, g.Group, g.Share, g.Topic, a.Name, a.ID)
	})
	shown := map[string][]grantRow{
		"ending": where(rows, func(r grantRow) bool { return r.Ending }),
		"unused": where(rows, func(r grantRow) bool { return r.unused(v.now) }),
		"ended":  where(rows, func(r grantRow) bool { return r.Ended }),
	}
	pairs := []string{"", "All"}
	for _, view := range grantViews {
		if view.Value != "unused" || v.reviewsAny() {
			pairs = append(pairs, view.Value, count(len(shown[view.Value]))+" "+view.Label)
		}
	}
	chips := v.choices("show", pairs...)
	chips[1].Class = classIf(len(shown["ending"]) > 0, "warning")
	if only, ok := shown[v.param("show")]; ok {
		rows = only
	}
	return v.accessPage("Grants", accessPage{Filter: v.filter("Group, account, share or topic", chips, "show"), Table: grantColumns.paged(v, "", rows)})
}

type requestRow struct {
	client.Request
	Title, Text string
	Actions     []choice
}

var requestColumns = columns[requestRow]{
	"Request": byText(func(r requestRow) string { return r.Title }),
	"Asked":   byNumber(func(r requestRow) uint64 { return r.Number }),
	"Until":   byNumber(func(r requestRow) int64 { return endOrder(r.Ends) }),
	"State":   byText(func(r requestRow) string { return r.Stage }),
}

func (v *visit) requestRow(r client.Request) requestRow {
	what := r.Share
	if r.Topic != "" {
		what = covers(r.Topic, r.Prefix) + " in " + r.Share
	}
	row := requestRow{Request: r, Title: fmt.Sprintf("%s wants to %s %s", r.Group, words.ShortVerb(r.Access), what)}
	if r.Renews != "" {
		row.Title = fmt.Sprintf("%s wants to %s %s for longer", r.Group, words.ShortVerb(r.Access), what)
	}
	// What the cluster has verified comes first. The asker chooses the rest.
	row.Text = "Asked by " + person(r.AskedBy)
	if a := v.cluster.group(r.Group).Account; a.Name != "" {
		row.Text += ", for the account " + cmp.Or(a.ID, a.Name)
	}
	if r.Reason != "" {
		row.Text += ": “" + brief(r.Reason) + "”"
	}
	if r.Contact != "" {
		row.Text += ". Contact, not verified: “" + short(r.Contact) + "”"
	}
	number := strconv.FormatUint(r.Number, 10)
	switch {
	case r.State != "asked":
	case r.MayDecide:
		row.Actions = []choice{{Label: "Approve", Link: link("/do/approve", "number", number)}, {Label: "Refuse", Link: link("/do/refuse", "number", number), Class: "danger"}}
	case v.rights.ActsFor(r.Group):
		row.Actions = []choice{{Label: "Withdraw", Link: link("/do/withdraw", "number", number)}}
	}
	return row
}

func (v *visit) readRequests(q client.RequestQuery) (t table[requestRow]) {
	type answer struct {
		all  []client.Request
		more bool
	}
	got := read(v, fresh, "requests", q, func() (a answer, err error) { a.all, a.more, err = v.source.Requests(v.ctx, q); return a, err })
	for _, r := range got.all {
		t.Rows = append(t.Rows, v.requestRow(r))
	}
	if got.more && len(got.all) > 0 {
		t.Pager.Next = v.here("after", strconv.FormatUint(got.all[len(got.all)-1].Number, 10))
	}
	if q.Before > 0 {
		t.Pager.First = v.here()
	}
	return t
}

// number returns a parameter that is a number, or else 0.
func (v *visit) number(name string) uint64 {
	n, err := strconv.ParseUint(v.param(name), 10, 64)
	if err != nil {
		return 0
	}
	return n
}

func (v *visit) requests() *page {
	q, s := client.RequestQuery{Waiting: v.param("show") == "waiting", Before: v.number("after"), Limit: pageRows / 2}, requestColumns.sorting(v, "")
	column, _ := s.chosen()
	if column != "" {
		q.Before, q.Limit = 0, sortedRequests
	}
	t := v.readRequests(q)
	if t.sorting = s; column != "" {
		more := t.Pager.Next != ""
		if t = requestColumns.paged(v, "", t.Rows); more {
			t.Pager.Text += ". Older requests are left out"
		}
	}
	return v.accessPage("Requests", accessPage{Filter: filter{Choices: v.choices("show", "", "All", "waiting", "Waiting")}, Table: t})
}

func (v *visit) readInvitations() []client.Invitation {
	return read(v, fresh, "invitations", nil, func() ([]client.Invitation, error) { return v.source.Invitations(v.ctx, "") })
}

type invitationRow struct {
	client.Invitation
	Text, Command string
	Filters       []string
	Actions       []choice
}

var invitationColumns = columns[client.Invitation]{
	"Group": byText(func(r client.Invitation) string { return r.Grant.Group }),
	"May":   byText(func(r client.Invitation) string { return words.ShortVerb(r.Grant.Access) + " " + r.Grant.Share }),
	"Until": byNumber(func(r client.Invitation) int64 { return endOrder(r.Grant.Until) }),
	"State": byText(func(r client.Invitation) string { return string(r.Stage) }),
}

func (v *visit) invitations() *page {
	word := v.param("q")
	all := where(v.readInvitations(), func(i client.Invitation) bool {
		return matches(word, i.Name, i.Grant.Group, i.Grant.Share, i.Account.ID, i.Account.Name, i.Guest)
	})
	slices.SortStableFunc(all, func(a, b client.Invitation) int { return b.Created.Compare(a.Created) })
	shown := invitationColumns.paged(v, "", all)
	t := table[invitationRow]{Total: shown.Total, Pager: shown.Pager, sorting: shown.sorting}
	for _, i := range shown.Rows {
		row := invitationRow{Invitation: i, Filters: v.filtersOf(i.Grant)}
		if row.Text, row.Command = invite.Progress(i); i.Guest != "" && i.Stage == client.StageUnchecked { // nobody joins, and runs that check
			row.Stage = client.StageReady
		}
		if v.rights.Decides(i.Grant.Share) {
			row.Actions = []choice{{Label: "Delete", Link: link("/do/delete-invitation", "name", i.Name), Class: "danger"}}
		}
		t.Rows = append(t.Rows, row)
	}
	return v.accessPage("Invitations", accessPage{Filter: v.filter("Group, account or share", nil), Table: t})
}

type reviewRow struct {
	client.Review
	Grants, Open int
	Copies       []string // who reads the share's records in mirrors
}

var reviewColumns = columns[reviewRow]{
	"Share":       byText(func(r reviewRow) string { return r.Share }),
	"Last review": byNumber(func(r reviewRow) int64 { return r.Previous.Unix() }),
	"Due":         byNumber(func(r reviewRow) int64 { return endOrder(r.Due) }),
	"Grants":      byNumber(func(r reviewRow) int { return r.Grants }),
	"Not decided": byNumber(func(r reviewRow) int { return r.Open }),
}

func (v *visit) reviews() *page {
	if !v.reviewsAny() {
		return v.forbidden("Reviews need the right admin, view or own.")
	}
	if n := v.number("number"); n > 0 {
		return v.reviewToSign(n)
	}
	var rows []reviewRow
	for _, r := range v.readReviews(client.ReviewQuery{}) {
		row := reviewRow{Review: r, Copies: first(sharingtext.Mirrors(r), 2)}
		for _, l := range where(r.Lines, func(l client.ReviewLine) bool { return !l.Ended }) {
			if row.Grants++; l.Decision == nil {
				row.Open++
			}
		}
		if row.Grants+len(r.OpenRoles) > 0 {
			rows = append(rows, row)
		}
	}
	return v.accessPage("Reviews", accessPage{Table: reviewColumns.paged(v, "", rows), Finished: first(v.readReviews(client.ReviewQuery{Finished: true}), pageRows/2)})
}

// reviewToSign returns a finished review as a file, as isthmus access review prints it.
func (v *visit) reviewToSign(number uint64) *page {
	var b bytes.Buffer
	if reviews := v.readReviews(client.ReviewQuery{Number: number}); v.err == nil {
		v.err = sharingtext.WritePage(&b, v.cluster.Cluster, reviews, v.now)
	}
	return &page{file: &file{"text/html; charset=utf-8", fmt.Sprintf("review-%d.html", number), b.Bytes()}}
}

type personRow struct {
	client.Binding
	Rights string
}

var personColumns = columns[personRow]{
	"Binding":  byText(func(r personRow) string { return r.Name }),
	"Identity": byText(func(r personRow) string { return identity(r.Match) }),
	"Rights":   byText(func(r personRow) string { return r.Rights }),
}

func (v *visit) people() *page {
	if !v.rights.SeesAll() {
		return v.forbidden("The list of people needs the right admin or view.")
	}
	var rows []personRow
	for _, b := range v.cluster.config.Bindings {
		if rights := rightsText(b.Admin, b.View, b.Own, b.Member); rights != "" && matches(v.param("q"), b.Name, identity(b.Match), rights) {
			rows = append(rows, personRow{b, rights})
		}
	}
	return v.accessPage("People", accessPage{Filter: v.filter("Name, identity or right", nil), Table: personColumns.paged(v, "", rows)})
}
