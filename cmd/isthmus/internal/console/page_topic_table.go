package console

import (
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/overview"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/console/mesh"
	"github.com/isthmusdata/isthmus/control/client"
)

// topicTable is the Iceberg table of a topic.
type topicTable struct {
	client.Table
	Level                       mesh.Level
	Freshness, Written, Waiting string // in words
}

// topicTable returns nil for a topic without a table, or whose table the person may not see.
func (v *visit) topicTable(e client.ListingEntry) *topicTable {
	if !e.HasTable {
		return nil
	}
	t := read(v, fresh, "table", e.Topic, func() (client.Table, error) {
		t, _, err := v.source.Table(v.ctx, e.Topic)
		return t, err
	})
	if t.Topic == "" {
		return nil
	}
	shown := &topicTable{Table: t, Freshness: overview.Duration(t.Settings.Freshness), Written: v.lastUse(t.Committed, "not yet")}
	if t.Waiting > 0 {
		shown.Waiting = plural(int(t.Waiting), "record") + " for up to " + overview.Duration(t.Behind)
	}
	switch t.State() {
	case "failing", "no worker":
		shown.Level = mesh.Problem
	case "behind":
		shown.Level = mesh.Warning
	}
	return shown
}

// tableReaderRow is a group that may query a topic's table. It has no agents that could be missing.
func (v *visit) tableReaderRow(p *topicPage, a client.GroupAccess) userRow {
	row := userRow{Of: v.cluster.group(a.Group), Link: pathTo("group", a.Group), Until: v.lastEnd(p, a), Used: "not through the catalog"}
	for _, id := range a.Identities {
		row.Used = v.lastUse(id.LastUsed, row.Used)
	}
	if v.cluster.Reach().Obstacle(a.Group, p.Share, a.Role) == reach.Closed {
		row.Level, row.Note = mesh.Problem, "its role at the bucket is closed"
	} else if endsSoon(row.Until, v.now) {
		row.Level, row.Note = mesh.Warning, "expires "+ago(v.now, row.Until)
	}
	return row
}
