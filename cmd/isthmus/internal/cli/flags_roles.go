package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/internal/text/units"
)

// role is a role of agents. Package agent builds its parts.
type role struct{ name, does string }

var roleTable = []role{
	{"produce", "accepts records from producers and stores them in the bucket"},
	{"fetch", "reads them from the bucket for consumers"},
	{"jobs", "deletes objects that are no longer needed from the bucket"},
	{"mirror", "copies topics from Kafka or from other shares"},
}

// RolesHelp lists the roles for the help of --roles.
func RolesHelp() string {
	var all []string
	for _, r := range roleTable {
		all = append(all, r.name+" ("+r.does+")")
	}
	return strings.Join(all, ", ")
}

// Roles is the value of a flag such as --roles.
type Roles []string

// Set implements pflag.Value.
func (r *Roles) Set(s string) error {
	var set Roles
	for name := range strings.SplitSeq(s, ",") {
		name = ParseRole(name)
		if err := knownRole(name); err != nil {
			return err
		}
		if !slices.Contains(set, name) {
			set = append(set, name)
		}
	}
	*r = set
	return nil
}

// ParseRole returns the stored name of a role as people type it: in any letter case, and with read for fetch and write for produce.
func ParseRole(typed string) string {
	switch name := strings.ToLower(strings.TrimSpace(typed)); name {
	case "read":
		return "fetch"
	case "write":
		return "produce"
	default:
		return name
	}
}

func knownRole(name string) error {
	var known []string
	for _, role := range roleTable {
		if role.name == name {
			return nil
		}
		known = append(known, role.name)
	}
	fault := fmt.Errorf("%q is not a role: use one or more of %s", name, strings.Join(known, ", "))
	if near := units.Nearest(name, known); near != "" {
		fault = fmt.Errorf("%w (did you mean %q?)", fault, near)
	}
	return fault
}

// String implements pflag.Value.
func (r *Roles) String() string { return strings.Join(*r, ",") }

// Type implements pflag.Value.
func (r *Roles) Type() string { return "roles" }
