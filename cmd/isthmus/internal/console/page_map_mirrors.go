package console

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/console/mesh"
	"github.com/isthmusdata/isthmus/control/client"
)

// mirrorRow is a mirror in a table.
type mirrorRow struct {
	mirrortext.Mirror
	Level mesh.Level
}

func mirrorRowOf(m mirrortext.Mirror) mirrorRow {
	switch {
	case m.State == mirrortext.Stopped || m.Late > 0 || m.Recreated > 0 || (m.State == mirrortext.Following && m.Fault != ""):
		return mirrorRow{m, mesh.Problem}
	case m.Missed > 0 || m.Delay != "":
		return mirrorRow{m, mesh.Warning}
	}
	return mirrorRow{Mirror: m}
}

// mirrorRows puts the most urgent first.
func mirrorRows(all []mirrortext.Mirror) (rows []mirrorRow) {
	for _, m := range all {
		rows = append(rows, mirrorRowOf(m))
	}
	slices.SortStableFunc(rows, func(a, b mirrorRow) int { return cmp.Compare(b.Level, a.Level) })
	return rows
}

// standbyRow says what a failover from a followed source would lose.
type standbyRow struct {
	mirrortext.Standby
	Level mesh.Level
}

func standbyRows(all []mirrortext.Standby) (rows []standbyRow) {
	for _, s := range all {
		row := standbyRow{Standby: s}
		if s.Problem != "" {
			row.Level = mesh.Problem
		} else if s.Follows && !s.Whole() {
			row.Level = mesh.Warning
		}
		rows = append(rows, row)
	}
	return rows
}

// filtersOf says what passes the filtered mirrors that a grant opens.
func (v *visit) filtersOf(g client.AccessGrant) []string {
	const most = 2
	var lines []string
	found := 0
	for _, m := range v.cluster.Mirrors {
		if m.Filter == nil || m.Share != g.Share || (g.Access != fetch && g.Access != tableAccess) || !reach.Covers(g, m.Topic) {
			continue
		}
		if found++; found <= most {
			lines = append(lines, short(m.Topic)+": "+brief(m.Filter.String()))
		}
	}
	if found > most {
		lines = append(lines, plural(found-most, "more filtered mirror"))
	}
	return lines
}

// addMirror describes the mirror that a topic is.
func (v *visit) addMirror(p *topicPage) {
	m := v.readMirror(p.Topic)
	if m == nil {
		return
	}
	p.Mirror = new(mirrorRowOf(*m))
	withheld := where(m.Partitions, func(x mirrortext.Partition) bool { return x.Unreadable != nil })
	slices.SortStableFunc(withheld, func(a, b mirrortext.Partition) int { return b.Unreadable.LastAt.Compare(a.Unreadable.LastAt) })
	p.Withheld = top(withheld, partRows, "")
	p.Refilters = m.State == mirrortext.Following && v.rights.Decides(m.Share) && v.rights.Decides(cmp.Or(m.SourceShare, m.Share))
}

// edge stands for all mirrors from one share, or from elsewhere, to another.
type edge struct {
	Path    string
	Blocked bool
}

// edgeLabel has the longest lag of the edges that arrive at a share.
type edgeLabel struct {
	Text, Y string
	lag     int64
}

// drawMirrors adds the edges of mirrors to a map.
func (d *drawing) drawMirrors(all []mirrortext.Mirror) {
	d.Labels = map[string]edgeLabel{}
	for _, m := range mirrorRows(all) {
		curve, y := d.Edge(m.SourceShare, m.Share)
		if curve == "" || m.State == mirrortext.Promoted {
			continue
		}
		if !slices.ContainsFunc(d.Edges, func(e edge) bool { return e.Path == curve }) {
			d.Edges = append(d.Edges, edge{curve, m.Level == mesh.Problem})
		}
		label := edgeLabel{Text: "waits", Y: fmt.Sprintf("%.2f%%", 100*float64(y)/float64(d.Height)), lag: math.MaxInt64 - 1}
		if m.State == mirrortext.Stopped {
			label.Text, label.lag = m.State, math.MaxInt64
		} else if m.LagMs != nil {
			label.Text, label.lag = m.Lag(), *m.LagMs
		}
		if label.lag >= d.Labels[m.Share].lag {
			d.Labels[m.Share] = label
		}
	}
}
