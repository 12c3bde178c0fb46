package console

import (
	"fmt"
	"maps"
	"slices"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/units"
)

// maxName is the length of the longest name, that of a topic.
const maxName = 249

// doubt is a name that may be misspelt. A command asks only in a terminal, so the form asks instead.
type doubt struct {
	Text, Label string
	Meant, Link string // a similar name, and the form with it; they may be empty
	Answer      string // the value of the parameter sure that accepts this doubt, and no other
	Sure        bool
}

// raiseDoubts reports whether the person has yet to answer for a name. It compares only with names that the person sees.
func (v *visit) raiseDoubts(f *form) (open bool) {
	for _, x := range f.Fields {
		if x.known == nil || x.Value == "" || len(x.Value) > maxName {
			continue
		}
		known := x.known(x.Value)
		if slices.Contains(known, x.Value) {
			continue
		}
		d := doubt{Label: "Use " + short(x.Value) + " anyway", Meant: units.Nearest(x.Value, known), Answer: x.Name + ":" + x.Value}
		if d.Meant == "" && x.oftenNew {
			continue
		}
		d.Text = fmt.Sprintf("There is no %s %s%s.", x.Name, short(x.Value), classIf(!v.rights.SeesAll(), " that you can see"))
		pairs := append(f.Filter.pairs(), "back", f.Back)
		for _, other := range f.Fields {
			pairs = append(pairs, other.Name, other.Value)
		}
		d.Link, d.Sure = link("/do/"+f.Name, append(pairs, x.Name, d.Meant)...), slices.Contains(f.values["sure"], d.Answer)
		f.Doubts, open = append(f.Doubts, d), open || !d.Sure
	}
	return open
}

func (v *visit) knownGroups(string) []string {
	return append(slices.Sorted(maps.Keys(v.cluster.groups)), v.rights.Member...)
}

// knownEntries looks up a share or a topic. Only if that fails does it read the names of all.
func (v *visit) knownEntries(kind string) func(string) []string {
	return func(typed string) (names []string) {
		if len(v.find(client.FindQuery{Kind: kind, Name: typed}).Entries) > 0 {
			return []string{typed}
		}
		for _, e := range v.allEntries() {
			if e.kind() == kind && e.name() != typed { // the list may be older than the answer above
				names = append(names, e.name())
			}
		}
		return names
	}
}
