package main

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
}

// rolesHelp lists the roles for the help of --roles.
func rolesHelp() string {
	var all []string
	for _, r := range roleTable {
		all = append(all, r.name+" ("+r.does+")")
	}
	return strings.Join(all, ", ")
}

// roles is the value of a flag such as --roles.
type roles []string

// Set implements pflag.Value.
func (r *roles) Set(s string) error {
	var set roles
	for name := range strings.SplitSeq(s, ",") {
		name = strings.TrimSpace(name)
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
func (r *roles) String() string { return strings.Join(*r, ",") }

// Type implements pflag.Value.
func (r *roles) Type() string { return "roles" }
