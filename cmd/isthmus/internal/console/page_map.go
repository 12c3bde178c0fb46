package console

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/overview"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/console/mesh"
	"github.com/isthmusdata/isthmus/control/client"
)

var useColumns = columns[use]{
	"Group":  byText(func(r use) string { return r.Group }),
	"Access": byText(func(r use) string { return r.Access() }),
	"Share":  byText(func(r use) string { return r.Share }),
	"Until":  byNumber(func(r use) int64 { return endOrder(r.Until) }),
	"Now":    byNumber(func(r use) int64 { return r.Rate }),
}

// drawing is a map with its texts.
type drawing struct {
	*mesh.Map
	Left, Middle, Right []box
	List                []listed // in place of the map, on a phone
	Edges               []edge
	Labels              map[string]edgeLabel // by share
}

type box struct {
	Account account // zero: no heading
	Link    string
	Nodes   []node
}

// node is a row of the map.
type node struct {
	Name, Figure, Note, Extra string
	Class, Link               string
}

// listed is a share with those who use it.
type listed struct {
	Share            node
	Writers, Readers []node
}

func (c *cluster) shareNames() []string { return slices.Sorted(maps.Keys(c.shares)) }

// draw lays out a map. An event stream keeps the order that its page began with.
func (v *visit) draw(uses []use, shares []string) *drawing {
	plain := make([]mesh.Use, len(uses))
	used := map[string]bool{}
	for i, u := range uses {
		plain[i], used[u.Share] = u.Use, true
	}
	if len(shares) > 1 { // every cluster has the share default, and many don't use it
		shares = where(shares, func(name string) bool { return used[name] || v.cluster.shares[name].Topics > 0 })
	}
	sources := map[string]bool{} // they come first, because the edges of all their mirrors begin there
	for _, x := range v.cluster.Mirrors {
		sources[x.SourceShare] = true
	}
	shares = slices.Concat(where(shares, func(name string) bool { return sources[name] }), where(shares, func(name string) bool { return !sources[name] }))
	m := mesh.Draw(plain, shares, first(strings.Split(v.query.Get("order"), ","), 3*mesh.MaxRows))
	d := &drawing{Map: m, Left: v.boxes(m.Writers, "w"), Right: v.boxes(m.Readers, "r")}
	d.drawMirrors(v.cluster.Mirrors)
	for _, b := range m.Shares {
		row := b.Rows[0]
		n := v.shareNode(row)
		if shares = where(shares, func(name string) bool { return name != row.Share }); row.Rest > 0 { // it comes last
			worst := mesh.Fine
			for _, name := range shares {
				if s := v.cluster.shares[name]; s.Level > worst {
					worst, n.Note = s.Level, name+": "+s.Note
				}
			}
			n.Class += " " + levelName(worst)
		}
		d.Middle = append(d.Middle, box{Nodes: []node{n}})
		d.List = append(d.List, listed{n, v.ends(m.Writers, m.Writes, row.Index), v.ends(m.Readers, m.Reads, row.Index)})
	}
	return d
}

func (v *visit) boxes(all []mesh.Box, side string) (boxes []box) {
	for _, b := range all {
		drawn := box{Account: v.cluster.accounts[b.Account], Link: link("/map", "account", b.Account)}
		for _, row := range b.Rows {
			n := v.node(row)
			n.Class += fmt.Sprintf(" %s%d", side, row.Index)
			drawn.Nodes = append(drawn.Nodes, n)
		}
		boxes = append(boxes, drawn)
	}
	return boxes
}

func (v *visit) node(row *mesh.Row) node {
	n := node{Figure: rate(row.Rate), Class: levelName(row.Worst.Level)}
	switch {
	case row.Rest > 0:
		n.Name, n.Link, n.Class = plural(row.Rest, "more "+row.RestOf), v.tableLink(), n.Class+" rest"
		if row.RestOf != "group" {
			n.Note = plural(row.Groups, "group")
		}
	case row.Group != "":
		n.Name, n.Link, n.Note = row.Group, pathTo("group", row.Group), cmp.Or(v.cluster.group(row.Group).Running(), v.invited(row.Group))
	default:
		a := v.cluster.accounts[row.Account]
		n.Name, n.Link, n.Note = a.Name, link("/map", "account", a.Key), strings.TrimPrefix(a.ID+", "+plural(row.Groups, "group"), ", ")
	}
	if row.Worst.Level != mesh.Fine {
		if n.Note = row.Worst.Note; row.Groups > 1 {
			n.Note = row.Worst.Group + ": " + n.Note
		}
	}
	if row.Worst.Blocked && row.Rate == 0 && row.Groups == 1 {
		n.Figure = "no access"
	}
	return n
}

// invited says so if a group has yet to join.
func (v *visit) invited(group string) string {
	waits := func(i client.Invitation) bool { return i.Grant.Group == group && i.Stage == client.StageInvited }
	if slices.ContainsFunc(v.cluster.Invitations, waits) {
		return "invited"
	}
	return ""
}

func (v *visit) tableLink() string {
	return link("/map", "view", "table", "q", v.param("q"), "show", v.param("show"), "account", v.param("account"), "share", v.param("share"))
}

func (v *visit) shareNode(row *mesh.Row) node {
	class := fmt.Sprintf("share s%d", row.Index)
	if row.Rest > 0 {
		return node{Name: plural(row.Rest, "more share"), Link: link("/topics", "kind", "share"), Class: class + " rest"}
	}
	s := v.cluster.shares[row.Share]
	n := node{Name: s.Name, Figure: plural(s.Topics, "topic"), Note: bucketName(s.Bucket), Link: link("/map", "share", s.Name), Class: class}
	if s.Level != mesh.Fine {
		n.Note, n.Class = s.Note, class+" "+levelName(s.Level)
	} else if s.StoredBytes > 0 {
		n.Extra = overview.Size(s.StoredBytes)
	}
	if v.param("share") == s.Name {
		n.Link, n.Class = pathTo("share", s.Name), n.Class+" chosen"
	}
	return n
}

// bucketName leaves out the options of a bucket's URL.
func bucketName(url string) string {
	name, _, _ := strings.Cut(url, "?")
	return short(name)
}

// ends returns the rows of one side that have a line to a share, each with the rate of that line.
func (v *visit) ends(side []mesh.Box, lines []mesh.Line, share int) (nodes []node) {
	var rows []*mesh.Row
	for _, b := range side {
		rows = append(rows, b.Rows...)
	}
	for _, l := range lines {
		if l.Share != share {
			continue
		}
		row := *rows[l.Side]
		row.Rate, row.Worst = l.Rate, l.Worst
		n := v.node(&row)
		if a := v.cluster.accounts[row.Account]; row.Group != "" && l.Worst.Level == mesh.Fine {
			n.Note = cmp.Or(a.ID, a.Name, n.Note)
		}
		nodes = append(nodes, n)
	}
	return nodes
}

type mapPage struct {
	Filter      filter
	Views       []choice
	Map         *drawing // nil: the page shows the table
	Table       table[use]
	Mirrors     table[mirrorRow]
	Standbys    []standbyRow
	OnlyMirrors bool
	Share       *sharePage // the chosen one
	Account     account    // the chosen one
	Narrow      bool       // the address has a filter
}

func (v *visit) meshPage() *page {
	c := v.cluster
	p := mapPage{Views: v.choices("view", "", "Map", "table", "Table"), Account: c.accounts[v.param("account")]}
	if len(c.Mirrors) > 0 {
		p.Views = v.choices("view", "", "Map", "table", "Table", "mirrors", "Mirrors")
	}
	word, chosenShare, chosenAccount := v.param("q"), v.param("share"), v.param("account")
	holding := map[string]bool{} // shares that have a topic with the word
	for _, t := range c.TopicList {
		if word != "" && !holding[t.Share] && matches(word, t.Name) {
			holding[t.Share] = true
		}
	}
	uses := where(c.uses, func(u use) bool {
		return (chosenShare == "" || u.Share == chosenShare) && (chosenAccount == "" || u.Account == chosenAccount) &&
			(holding[u.Share] || matches(word, u.Group, u.Share, u.Of.Account.Name, u.Of.Account.ID))
	})
	shows := map[string]func(use) bool{
		"problems": func(u use) bool { return u.Level == mesh.Problem || u.Blocked },
		"ending":   func(u use) bool { return u.Ending },
		"idle":     func(u use) bool { return u.Rate == 0 && !u.Blocked },
	}
	number := func(show string) int { return len(where(uses, shows[show])) }
	chips := v.choices("show", "", "All", "problems", plural(number("problems"), "problem"), "ending", count(number("ending"))+" expiring", "idle", count(number("idle"))+" idle")
	chips[1].Class, chips[2].Class = classIf(number("problems") > 0, "problem"), classIf(number("ending") > 0, "warning")
	p.Filter = v.filter("Account, group, share or topic", chips, "show", "view", "account", "share")
	if keep := shows[v.param("show")]; keep != nil {
		uses = where(uses, keep)
	}
	shares := c.shareNames()
	if p.Narrow = word+chosenShare+chosenAccount+v.param("show") != ""; p.Narrow {
		touched := map[string]bool{chosenShare: true}
		for _, u := range uses {
			touched[u.Share] = true
		}
		shares = where(shares, func(name string) bool { return touched[name] })
	}
	if c.shares[chosenShare] != nil {
		p.Share = v.describeShare(chosenShare)
	}
	answer := &page{Template: "map", Title: headcount(uses), Tab: "map", Data: &p}
	mirrored := mirrorRows(where(c.Mirrors, func(m mirrortext.Mirror) bool {
		return !p.Narrow || slices.Contains(shares, m.Share) || slices.Contains(shares, m.SourceShare)
	}))
	p.Standbys = standbyRows(c.Standbys)
	switch v.param("view") {
	case "table":
		p.Table = useColumns.paged(v, "", urgentFirst(uses))
	case "mirrors":
		p.Mirrors, p.OnlyMirrors = paged(v, mirrored), true
	default:
		p.Mirrors = top(mirrored, glanceRows, v.here("view", "mirrors"))
		p.Map = v.draw(uses, shares)
		answer.order = p.Map.Order
	}
	return answer
}

func classIf(condition bool, class string) string {
	if condition {
		return class
	}
	return ""
}

// urgentFirst keeps the order of the others, so that rows don't move with their rates.
func urgentFirst(uses []use) []use {
	return slices.SortedStableFunc(slices.Values(uses), func(a, b use) int { return cmp.Compare(b.Level, a.Level) })
}

// headcount counts the groups and the accounts of some uses.
func headcount(uses []use) string {
	groups, accounts := map[string]bool{}, map[string]bool{}
	for _, u := range uses {
		if groups[u.Group] = true; u.Account != "" {
			accounts[u.Account] = true
		}
	}
	if len(accounts) == 0 {
		return plural(len(groups), "group")
	}
	return plural(len(groups), "group") + " in " + plural(len(accounts), "account")
}
