package run

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/bindings"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// wouldGet is what a suspended group gets when it is resumed, or what people get.
type wouldGet struct {
	Group    string         `json:"group,omitempty"` // empty: people
	Grants   []string       `json:"grants,omitempty"`
	Bindings []string       `json:"bindings,omitempty"`
	Undone   []undoneChange `json:"undone,omitempty"`
}

// undoneChange is a change that was made after the time of a restored state.
type undoneChange struct {
	Kind   string    `json:"kind"` // "access", "filter" (a mirror's settings) or "removal" (it may have deleted data)
	Time   time.Time `json:"time"`
	Change string    `json:"change"`
}

// undoneOf returns the changes that concern somebody.
func undoneOf(all []*controlpb.UndoneChange, concerns func(*controlpb.UndoneChange) bool) (some []undoneChange) {
	for _, u := range all {
		if concerns(u) {
			some = append(some, undoneChange{u.GetKind(), time.UnixMilli(u.GetTime()).UTC(), u.GetChange()})
		}
	}
	return some
}

func (u undoneChange) row() []any {
	return []any{"undone " + u.Kind, u.Time.Format(time.RFC3339) + " " + u.Change}
}

func timeText(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.RFC3339) }

func groupWouldGet(m *reach.Map, group string) wouldGet {
	x, shares := wouldGet{Group: group}, map[string]bool{"": true}
	for _, g := range slices.Concat(m.Grants, m.Offers) {
		if g.Group == group && !reach.Ended(g, m.Now) {
			x.Grants, shares[g.Share] = append(x.Grants, reach.Allows(g)+reach.Until(g.Until)+filtersOf(m, g)), true
		}
	}
	for _, b := range m.Bindings {
		if b.Group == group || slices.Contains(b.Member, group) {
			x.Bindings = append(x.Bindings, bindingText(b))
		}
	}
	x.Undone = undoneOf(m.Suspension.GetUndone(), func(u *controlpb.UndoneChange) bool {
		return u.GetGroup() == group || (u.GetGroup() == "" && shares[u.GetShare()])
	})
	return x
}

// filtersOf says what the mirrors that a grant lets a group read have of their sources.
func filtersOf(m *reach.Map, g client.AccessGrant) (text string) {
	for _, x := range m.Mirrors {
		if g.Access != controlpb.RoleProduce && x.Share == g.Share && reach.Covers(g, x.Topic) && x.Source != "" {
			text += fmt.Sprintf("; %s is a mirror of %s: %s", x.Topic, x.Source, x.Filter)
		}
	}
	return text
}

func peopleWouldGet(m *reach.Map) (x wouldGet) {
	for _, b := range m.Bindings {
		if b.Group == "" || b.Admin {
			x.Bindings = append(x.Bindings, bindingText(b))
		}
	}
	// A revoked group loses its members too, and a group's binding may have had admin, so every change of access may concern people.
	x.Undone = undoneOf(m.Suspension.GetUndone(), func(u *controlpb.UndoneChange) bool { return u.GetKind() == "access" })
	return x
}

func bindingText(b client.Binding) string {
	var rights []string
	add := func(has bool, right string) {
		if has {
			rights = append(rights, right)
		}
	}
	add(len(b.Roles) > 0, "agents with roles "+strings.Join(b.Roles, ","))
	add(b.Admin, "admin")
	add(b.View, "view")
	add(b.Catalog, "catalog")
	add(len(b.Own) > 0, "own "+strings.Join(b.Own, ","))
	add(len(b.Member) > 0, "member "+strings.Join(b.Member, ","))
	return fmt.Sprintf("%s: %s, as %s", b.Name, bindings.Identity(b.Match), strings.Join(rights, "; "))
}

func (x wouldGet) rows() (rows [][]any) {
	who := cmp.Or(x.Group, "people")
	for _, grant := range x.Grants {
		rows = append(rows, []any{who + " would", grant})
	}
	if x.Group != "" && len(x.Grants) == 0 {
		rows = append(rows, []any{who + " would", "log in, but has no grant"})
	}
	for _, binding := range x.Bindings {
		rows = append(rows, []any{who + " by binding", binding})
	}
	for _, u := range x.Undone {
		rows = append(rows, u.row())
	}
	return rows
}
