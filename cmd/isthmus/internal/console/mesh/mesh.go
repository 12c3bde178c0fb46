// Package mesh lays out the map of a cluster: writers on the left, shares in the middle, readers on the right, and lines between them.
//
// The layout is a pure function of its input. No column has more than MaxRows rows and one for the rest, however large the cluster is.
// Lengths are in sixteenths of a rem, and must agree with the console's style sheet.
package mesh

import (
	"cmp"
	"maps"
	"slices"
)

// MaxRows is the maximum number of groups, accounts or shares that a column names.
const MaxRows = 8

// Level says how urgently somebody should look at a use.
type Level int

// The levels, the most urgent last.
const (
	Fine Level = iota
	Warning
	Problem
)

// Use is the access of one group to one share, in one direction.
type Use struct {
	Account string // empty: not known
	Group   string
	Share   string // empty: the group has agents, and no access
	Reads   bool
	Rate    int64 // bytes per second
	Level   Level
	Blocked bool   // no data can move
	Note    string // explains the level
}

// Row is a group, an account, a share, or the rest of a column.
type Row struct {
	Account, Group, Share string
	// Rest counts what the last row of a full column stands for. RestOf is "account", "group" or "share".
	Rest   int
	RestOf string
	Groups int
	Rate   int64
	Worst  Use // the most urgent use
	Index  int // in its column

	key    string
	named  int // 1 if the map names a share that it uses
	uses   []Use
	middle int // distance from the top of the map
}

// Box is a frame around rows. If it has an account, it names it above the rows.
type Box struct {
	Account string
	Rows    []*Row
}

// Map is a finished layout.
type Map struct {
	Writers, Shares, Readers []Box
	Writes, Reads            []Line
	Height                   int
	// Order lists the rows that were ranked by urgency and rate. Pass it to Draw to keep them in their places.
	Order []string
}

// Draw lays out uses and shares. Rows in order keep their places. If equally busy shares don't all fit, the earlier ones are named.
func Draw(uses []Use, shares []string, order []string) *Map {
	m := &Map{}
	place := m.drawShares(uses, shares, order)
	var writes, reads []Use
	for _, u := range uses {
		if u.Reads {
			reads = append(reads, u)
		} else {
			writes = append(writes, u)
		}
	}
	m.Writers, m.Readers = m.drawSide("w", writes, place, order), m.drawSide("r", reads, place, order)
	m.arrange()
	m.Writes, m.Reads = m.connect(m.Writers, place, false), m.connect(m.Readers, place, true)
	return m
}

// drawShares fills the middle column, and returns the row of each share.
func (m *Map) drawShares(uses []Use, shares, order []string) map[string]*Row {
	place := map[string]*Row{}
	var rows []*Row
	for _, name := range shares {
		place[name] = &Row{Share: name, key: "s" + name}
		rows = append(rows, place[name])
	}
	for _, u := range uses {
		if row := place[u.Share]; row != nil {
			row.add(u)
		}
	}
	if len(rows) <= MaxRows {
		slices.SortFunc(rows, func(a, b *Row) int { return cmp.Compare(a.key, b.key) })
	} else {
		shown := m.rank(rows, order, "share")
		for _, hidden := range rows[MaxRows:] {
			place[hidden.Share] = shown[MaxRows]
		}
		rows = shown
	}
	for i, row := range rows {
		row.Index = i
		m.Shares = append(m.Shares, Box{Rows: []*Row{row}})
	}
	return place
}

func (m *Map) drawSide(side string, uses []Use, place map[string]*Row, order []string) (boxes []Box) {
	groups := gather(uses, func(u Use) Row { return Row{Account: u.Account, Group: u.Group, key: side + "g" + u.Group} })
	accounts := gather(uses, func(u Use) Row {
		if u.Account == "" {
			return Row{Group: u.Group, key: side + "g" + u.Group}
		}
		return Row{Account: u.Account, key: side + "a" + u.Account}
	})
	for _, row := range slices.Concat(groups, accounts) {
		if slices.ContainsFunc(row.uses, func(u Use) bool { return place[u.Share] != nil && place[u.Share].Rest == 0 }) {
			row.named = 1
		}
	}
	switch {
	case len(groups) <= MaxRows:
		// Rows go next to their shares, so that few lines cross.
		near := func(a, b *Row) int { return cmp.Compare(a.centre(place), b.centre(place)) }
		slices.SortStableFunc(accounts, near)
		slices.SortStableFunc(groups, near)
		for _, a := range accounts {
			others := func(g *Row) bool { return g.Account != a.Account || (a.Account == "" && g.Group != a.Group) }
			boxes = append(boxes, Box{Account: a.Account, Rows: slices.DeleteFunc(slices.Clone(groups), others)})
		}
	case len(accounts) == 1:
		boxes = []Box{{Account: accounts[0].Account, Rows: m.rank(groups, order, "group")}}
	default:
		what := "account"
		if slices.ContainsFunc(accounts, func(a *Row) bool { return a.Account == "" }) {
			what = "group"
		}
		for _, row := range m.rank(accounts, order, what) {
			if row.RestOf == "group" {
				row.Rest = row.Groups
			}
			boxes = append(boxes, Box{Rows: []*Row{row}})
		}
	}
	return boxes
}

// gather returns a row for each key, sorted by key.
func gather(uses []Use, rowOf func(Use) Row) []*Row {
	rows := map[string]*Row{}
	for _, u := range uses {
		row := rowOf(u)
		if rows[row.key] == nil {
			rows[row.key] = &row
		}
		rows[row.key].add(u)
	}
	for _, row := range rows {
		row.countGroups()
	}
	return slices.SortedFunc(maps.Values(rows), func(a, b *Row) int { return cmp.Compare(a.key, b.key) })
}

func (r *Row) add(u Use) {
	if len(r.uses) == 0 || u.Level > r.Worst.Level {
		r.Worst = u
	}
	r.uses, r.Rate = append(r.uses, u), r.Rate+u.Rate
}

func (r *Row) countGroups() {
	groups := map[string]bool{}
	for _, u := range r.uses {
		groups[u.Group] = true
	}
	r.Groups = len(groups)
}

// centre is the mean position of the row's shares. A row without any comes last.
func (r *Row) centre(place map[string]*Row) float64 {
	sum := 0
	for _, u := range r.uses {
		if share := place[u.Share]; share != nil {
			sum += share.Index
		} else {
			sum += MaxRows + 1
		}
	}
	return float64(sum) / float64(len(r.uses))
}

// rank sorts rows by urgency, then by rate. The users of named shares come before others, or the lines of hundreds of partners with a share
// each would only join the names to the rests. It returns the first MaxRows, and one row for the rest.
func (m *Map) rank(rows []*Row, order []string, what string) []*Row {
	kept := func(r *Row) int {
		if i := slices.Index(order, r.key); i >= 0 {
			return i
		}
		return len(order)
	}
	slices.SortStableFunc(rows, func(a, b *Row) int {
		return cmp.Or(cmp.Compare(kept(a), kept(b)), cmp.Compare(b.Worst.Level, a.Worst.Level), cmp.Compare(b.named, a.named), cmp.Compare(b.Rate, a.Rate))
	})
	shown := slices.Clone(rows[:min(len(rows), MaxRows)])
	for _, row := range shown {
		m.Order = append(m.Order, row.key)
	}
	if len(rows) <= MaxRows {
		return shown
	}
	rest := &Row{Rest: len(rows) - MaxRows, RestOf: what}
	for _, row := range rows[MaxRows:] {
		for _, u := range row.uses {
			rest.add(u)
		}
	}
	rest.countGroups()
	return append(shown, rest)
}
