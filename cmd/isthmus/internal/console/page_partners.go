package console

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/partners"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/console/mesh"
	"github.com/isthmusdata/isthmus/control/client"
)

// partnerRow sums up a partner's terms.
type partnerRow struct {
	partners.Terms
	Of         *group
	Level      mesh.Level // of the whole row
	State      string     // of the topic that needs the most attention
	StateLevel mesh.Level
	End        time.Time // the first of the valid topics, or else the last of all
	Ends       string    // a warning about that end
	// EndsDiffer means that the valid topics end on different days.
	EndsDiffer bool
	Trouble    string // of its agents

	terms []termRow // the most urgent first

	// These are set only for rows that a page shows.
	Shown   []termRow
	Roles   []reach.Way
	More    string // counts what is left out
	Actions []choice
}

// termRow is one topic of a partner.
type termRow struct {
	partners.Topic
	State      string
	StateLevel mesh.Level
	Ending     bool
	Actions    []choice

	missing bool // the topic doesn't exist
}

var partnerColumns = columns[partnerRow]{
	"Partner": byText(func(r partnerRow) string { return r.Group }),
	"Until":   byNumber(func(r partnerRow) int64 { return endOrder(r.End) }),
	"Now":     byText(func(r partnerRow) string { return r.State }),
}

var termColumns = columns[termRow]{
	"Topic": byText(termRow.Label),
	"May":   byText(termRow.May),
	"Until": byNumber(func(r termRow) int64 { return endOrder(r.Grant.Until) }),
	"Now":   byText(func(r termRow) string { return r.State }),
}

// Passes is Gets without Older, which must stay visible when a long filter is cut.
func (r termRow) Passes() string {
	if r.missing { // it may have been a filtered mirror
		return "-"
	}
	return strings.TrimSuffix(r.Gets(), "; "+r.Older())
}

// Older returns the warning that the mirror has records from before its filter was narrowed, or "".
func (r termRow) Older() string {
	if r.Bypassed || r.Mirror == nil || r.Mirror.Filter == nil || r.Mirror.Filter.Older == "" {
		return ""
	}
	gets := r.Gets()
	return strings.TrimSpace(gets[strings.LastIndex(gets, ";")+1:])
}

func (r termRow) level() mesh.Level {
	if !r.Ended && (r.Bypassed || r.Ending || r.Older() != "") {
		return max(r.StateLevel, mesh.Warning)
	}
	return r.StateLevel
}

// urgency orders a partner's topics. Among those that are fine, a mirror has the most to say.
func (r termRow) urgency() int {
	behind := r.Mirror != nil && (r.Mirror.Behind > 0 || r.Mirror.Waits())
	return slices.Index([]bool{r.level() == mesh.Problem, r.level() == mesh.Warning && !r.Ended, behind && !r.Ended, r.Mirror != nil && !r.Ended, !r.Ended, true}, true)
}

func (v *visit) partnerFacts() partners.Facts {
	return partners.Facts{Map: v.cluster.Reach(), Invitations: v.readInvitations(), Accounts: v.cluster.accountOf}
}

// partnerRows returns all partners. Those that need attention come first, and those that were revoked last.
func (v *visit) partnerRows() []partnerRow {
	facts := v.partnerFacts()
	return read(v, fresh, "partners", v.cluster.at.UnixNano(), func() (rows []partnerRow, _ error) {
		for _, t := range partners.Read(facts) {
			rows = append(rows, v.partnerRow(t))
		}
		slices.SortStableFunc(rows, func(a, b partnerRow) int {
			return cmp.Or(cmp.Compare(b.Level, a.Level), a.Revoked.Compare(b.Revoked))
		})
		return rows, nil
	})
}

// termsOf returns the row of any group. found is false if the person sees nothing of the group.
func (v *visit) termsOf(group string) (row partnerRow, found bool) {
	t := partners.Of(v.partnerFacts(), group)
	return v.partnerRow(t), v.cluster.groups[group] != nil || len(t.Topics)+len(t.OpenRoles) > 0 || !t.Revoked.IsZero() || t.Invited
}

func (v *visit) partnerRow(t partners.Terms) partnerRow {
	r := partnerRow{Terms: t, Of: v.cluster.group(t.Group), State: "has no topic"}
	if r.Of.Account.Name == "" && t.Account.ID != "" { // only its invitation knows the account
		r.Of = &group{AgentGroup: r.Of.AgentGroup, Account: account{Name: t.Account.String()}}
	}
	for _, x := range t.Distinct() {
		row := termRow{Topic: x, State: t.Now(x), StateLevel: stateLevel(t, x), Ending: endsSoon(x.Grant.Until, v.now)}
		v.noteLack(t, &row)
		r.terms, r.Level = append(r.terms, row), max(r.Level, row.level())
	}
	slices.SortStableFunc(r.terms, func(a, b termRow) int { return cmp.Compare(a.urgency(), b.urgency()) })
	r.sumUpState()
	r.sumUpEnd(v.now)
	if len(t.OpenRoles) > 0 {
		r.Level = max(r.Level, mesh.Warning)
	}
	if r.Of.Level == mesh.Problem && !t.Invited && t.Revoked.IsZero() {
		r.Level, r.Trouble = mesh.Problem, r.Of.Note
	}
	return r
}

// noteLack says what isthmus access does of a grant that works only on paper.
func (v *visit) noteLack(t partners.Terms, row *termRow) {
	g := row.Grant
	_, exists := v.cluster.topic(g.Topic)
	row.missing = !exists && namesTopic(g) && row.Mirror == nil && (v.rights.SeesAll() || v.rights.Decides(g.Share))
	switch {
	case row.Ended || t.Invited || g.Waits || row.StateLevel >= mesh.Warning:
	case row.missing:
		row.State, row.StateLevel = "no such topic", mesh.Warning
	case g.Access != tableAccess && v.cluster.LacksAgents(t.Group):
		row.State, row.StateLevel = "no agent runs", mesh.Warning
	}
}

// stateLevel judges what Terms.Now says.
func stateLevel(t partners.Terms, x partners.Topic) (level mesh.Level) {
	switch {
	case x.Ended, t.Invited:
	case x.Grant.Waits:
		return mesh.Warning
	case x.Obstacle == reach.Closed:
		return mesh.Problem
	case x.Mirror != nil && x.Mirror.NothingPassed() != "":
		return mesh.Warning
	case x.Mirror != nil:
		return mirrorRowOf(*x.Mirror).Level
	}
	return level
}

func (r *partnerRow) sumUpState() {
	if !r.Revoked.IsZero() {
		r.State = "revoked on " + words.ShortDay(r.Revoked)
	}
	if len(r.terms) == 0 {
		return
	}
	worst := r.terms[0]
	for _, x := range r.terms {
		if x.StateLevel > worst.StateLevel || (worst.Mirror == nil && x.Mirror != nil && !x.Ended && x.StateLevel == worst.StateLevel) {
			worst = x
		}
	}
	r.State, r.StateLevel = worst.State, worst.StateLevel
	if slices.ContainsFunc(r.terms, func(x termRow) bool { return !x.Ended && x.State != worst.State }) {
		r.State = short(worst.Label()) + ": " + worst.State
	}
}

func (r *partnerRow) sumUpEnd(now time.Time) {
	if len(r.terms) == 0 {
		return
	}
	byEnd := func(a, b termRow) int { return cmp.Compare(endOrder(a.Grant.Until), endOrder(b.Grant.Until)) }
	valid := where(r.terms, func(x termRow) bool { return !x.Ended })
	if len(valid) == 0 {
		r.End = slices.MaxFunc(r.terms, byEnd).Grant.Until
		return
	}
	r.End = slices.MinFunc(valid, byEnd).Grant.Until
	r.EndsDiffer = partners.Until(r.End) != partners.Until(slices.MaxFunc(valid, byEnd).Grant.Until)
	if endsSoon(r.End, now) {
		r.Ends = "expires " + ago(now, r.End)
	}
}

// showing returns the row with its most urgent roles and topics. There is room for at least one topic.
func (r partnerRow) showing(most int) partnerRow {
	r.Roles = first(r.OpenRoles, (most+1)/2)
	r.Shown = slices.Clone(first(r.terms, max(1, most-len(r.Roles))))
	var more []string
	if n := len(r.terms) - len(r.Shown); n > 0 {
		more = append(more, plural(n, "more topic"))
	}
	if n := len(r.OpenRoles) - len(r.Roles); n > 0 {
		more = append(more, plural(n, "more open role"))
	}
	r.More = strings.Join(more, " and ")
	return r
}

// Link returns the address of the page with all the partner's topics.
func (r partnerRow) Link() string { return "/access" + pathTo("partner", r.Group) }

func (r partnerRow) matches(word string) bool {
	texts := []string{r.Group, r.Of.Account.Name, r.Of.Account.ID}
	for _, x := range r.terms {
		texts = append(texts, x.Name, x.Share, x.Grant.Topic, x.Grant.Share)
	}
	for _, w := range r.OpenRoles {
		texts = append(texts, w.Share)
	}
	return matches(word, texts...)
}

// accessHome is the first part of Access. That used to be the list of grants, whose addresses still lead there.
func (v *visit) accessHome() *page {
	column, _ := grantColumns.sorting(v, "").chosen()
	if !slices.ContainsFunc(grantViews, func(view option) bool { return view.Value == v.param("show") }) && (column == "" || partnerColumns[column] != nil) {
		return v.partners()
	}
	v.r = v.r.Clone(v.r.Context())
	v.r.URL.Path, v.r.URL.RawPath = "/access/grants", ""
	return v.grants()
}

func (v *visit) partners() *page {
	rows := v.partnerRows()
	if word := v.param("q"); word != "" {
		rows = where(rows, func(r partnerRow) bool { return r.matches(word) })
	}
	urgent := where(rows, func(r partnerRow) bool { return r.Level >= mesh.Warning })
	revoked := where(rows, func(r partnerRow) bool { return !r.Revoked.IsZero() })
	chips := v.choices("show", "", "All", "urgent", count(len(urgent))+" to look at", "revoked", count(len(revoked))+" revoked")
	if chips[1].Class = classIf(len(urgent) > 0, "warning"); chips[1].Chosen {
		rows = urgent
	} else if chips[2].Chosen {
		rows = revoked
	}
	t := partnerColumns.paged(v, "", rows)
	t.Rows = slices.Clone(t.Rows)
	for i, r := range t.Rows { // the rows share the room for a page of topics
		r = r.showing(min(glanceRows, pageRows/len(t.Rows)))
		v.addTermActions(r, r.Shown)
		r.Actions = v.partnerActions(r)
		t.Rows[i] = r
	}
	copied := top(partners.CopiedElsewhere(v.cluster.Mirrors, v.rights), partRows, "")
	return v.accessPage("Partners", accessPage{Filter: v.filter("Partner, account or topic", chips, "show"), Table: t, Copied: copied})
}

// partner is the page with all topics of one partner.
func (v *visit) partner() *page {
	r, found := v.termsOf(v.r.PathValue("name"))
	if !found {
		return v.missing("partner", r.Group)
	}
	word := v.param("q")
	t := termColumns.paged(v, "", where(r.terms, func(x termRow) bool { return matches(word, x.Label(), x.Grant.Topic, x.Gets()) }))
	v.addTermActions(r, t.Rows)
	r.Actions = v.partnerActions(r)
	data := struct {
		partnerRow
		Filter filter
		Table  table[termRow]
		Open   table[reach.Way]
		Undo   []string // the command; nil: there is nothing that the person may undo
	}{r, v.filter("Topic, condition or field", nil), t, top(r.OpenRoles, partRows, ""), nil}
	if v.rights.Admin && !r.Revoked.IsZero() {
		data.Undo = commandLine([]string{"revoke"}, []string{r.Group}, []string{"--undo"})
	}
	return &page{Template: "partner", Title: r.Group, Tab: "access", Data: data}
}

// action returns a link to a form that leads back to this page.
func (v *visit) action(label, form string, pairs ...string) choice {
	return choice{Label: label, Link: link("/do/"+form, append(pairs, "back", v.r.URL.EscapedPath())...)}
}

func (c choice) dangerous() choice {
	c.Class = "danger"
	return c
}

func (v *visit) partnerActions(r partnerRow) (all []choice) {
	revoked := !r.Revoked.IsZero()
	if v.decidesAny() && revoked {
		all = append(all, v.action("Invite again", "invite", "group", r.Group))
	} else if v.decidesAny() {
		all = append(all, v.action("Add a topic", "partner-topic", "group", r.Group))
	}
	if v.decidesSome(r) {
		all = append(all, v.action(cmp.Or(classIf(r.End.IsZero(), "Set an expiry"), "Renew"), "partner-renew", "group", r.Group))
	}
	if g, is := v.cluster.config.Guest(r.Group); is && !revoked && v.rights.Decides(g.Share) {
		all = append(all, v.action("New password", "guest-password", "group", r.Group))
	}
	if v.rights.Admin && !revoked {
		all = append(all, v.action("Revoke", "revoke", "group", r.Group).dangerous())
	}
	return all
}

func (v *visit) decidesSome(r partnerRow) bool {
	return slices.ContainsFunc(r.terms, func(x termRow) bool { return v.rights.Decides(x.Grant.Share) })
}

// addTermActions changes the rows, so they must not belong to a shared reading.
func (v *visit) addTermActions(r partnerRow, rows []termRow) {
	for i, x := range rows {
		g := x.Grant
		if (g.Waits || g.Unasked) && !x.Ended && v.rights.ActsFor(g.Group) {
			rows[i].Actions = []choice{v.action("Accept", "accept", "grant", g.Name)}
		}
		if v.rights.Decides(g.Share) {
			rows[i].Actions = append(rows[i].Actions, v.ownersActions(r, x.Topic)...)
		} else if v.rights.ActsFor(g.Group) && !g.Until.IsZero() && !g.Waits {
			rows[i].Actions = append(rows[i].Actions, v.action("Ask to renew", "ask-renewal", "grant", g.Name))
		}
	}
}

func (v *visit) ownersActions(r partnerRow, x partners.Topic) (all []choice) {
	group, g := r.Group, x.Grant
	renew, remove := v.action("Renew", "renew", "grant", g.Name), v.action("Remove", "partner-remove", "group", group, "share", g.Share)
	if namesTopic(g) {
		renew = v.action("Renew", "partner-renew", "group", group, "topic", cmp.Or(classIf(g.Access == fetch, x.Name), g.Topic), "access", g.Access)
		remove = v.action("Remove", "partner-remove", "group", group, "topic", x.Name)
	} else if g.Topic != "" { // isthmus revoke takes no prefix
		remove = v.action("Remove", "end", "grant", g.Name)
	}
	hasOtherAccess := slices.ContainsFunc(r.terms, func(y termRow) bool { return y.Label() == x.Label() && y.Grant.Access != g.Access })
	if hasOtherAccess && !g.Prefix {
		remove.Link += "&access=" + g.Access
	}
	switch {
	case x.Ended:
		all = append(all, renew)
	case !namesTopic(g) || g.Access != fetch || !v.rights.Decides(x.Share):
	case x.IsCopy() && x.Mirror.Filter != nil:
		all = append(all, v.action("Change the filter", "partner-topic", "group", group, "topic", g.Topic))
	case x.IsCopy() || x.Mirror == nil:
		all = append(all, v.action("Add a filter", "partner-topic", "group", group, "topic", g.Topic, "filter", "on"))
	}
	return append(all, remove.dangerous())
}

func namesTopic(g client.AccessGrant) bool { return g.Topic != "" && !g.Prefix }
