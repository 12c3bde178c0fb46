package cloudpolicy

import (
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/policy"
)

// operation is what a role may do with objects.
type operation int

const (
	read   operation = iota
	create           // a new object, with one request
	parts            // a new object, uploaded in parts
	remove
	list
)

// area is a set of keys: those below prefix, or only key. If folder is set, they are only those below prefix that have a
// folder of this name in their path.
type area struct {
	prefix, folder, key string
	until               time.Time // zero: no end
}

// grant allows operations in areas. Each has a custom role on Google.
type grant struct {
	name string
	may  []operation
	in   []area
}

func (g grant) allows(wanted operation) bool {
	return slices.Contains(g.may, wanted)
}

// Issuer is the role of a control plane that issues tokens for a share: all that its agents may do. The tokens can do no more than their
// issuer. It doesn't include the control plane's role for its own objects.
const Issuer iam.Role = "issuer"

// grants returns what policy.Permission allows a role on AWS. Each operation is in one grant only.
func grants(role iam.Role, l policy.Layout) []grant {
	share := area{prefix: l.Key("data/" + l.Share + "/")}
	probes := area{prefix: l.Key(policy.Probes)}
	tables := area{prefix: l.TablesKey("")}
	switch role {
	case iam.Produce:
		g := grant{"produce", []operation{create}, []area{{prefix: share.prefix + l.Group + "/"}, probes}}
		if l.Multipart {
			g.may = append(g.may, parts)
		}
		return []grant{g}
	case iam.Fetch:
		return []grant{{"fetch", []operation{read}, []area{share, {key: l.Key(policy.Canary)}}}}
	case iam.Jobs:
		return []grant{{"jobs", []operation{read, create, parts, remove, list}, []area{share, tables, probes}}}
	case Issuer:
		return []grant{
			{"issuer", []operation{create, parts, remove, list}, []area{share, tables, probes}},
			{"issuer-read", []operation{read}, []area{share, tables, probes, {key: l.Key(policy.Canary)}}},
		}
	case iam.Control:
		meta := l.Key("meta/")
		return []grant{
			{"control", []operation{read, create, list}, []area{{prefix: meta}}},
			{"control-journal", []operation{remove}, []area{{prefix: meta, folder: "journal"}}},
		}
	}
	return nil
}

// grants returns what the role of s may do.
func (s Spec) grants() []grant {
	if s.Role != iam.Table {
		return grants(s.Role, s.Layout)
	}
	g := grant{name: "table", may: []operation{read, list}}
	for _, t := range policy.MergeTables(s.Tables) {
		g.in = append(g.in, area{prefix: s.Layout.TablesKey(t.Below()), until: t.Until})
	}
	return []grant{g}
}
