// Package iam defines the IAM roles with which isthmus accesses buckets. Package policy has their permissions.
package iam

import (
	"fmt"
	"slices"
)

// Role is the purpose of an IAM role.
type Role string

// The roles.
const (
	Produce Role = "produce" // stores new objects of its own group in one share
	Fetch   Role = "fetch"   // reads objects of one share
	Jobs    Role = "jobs"    // reads, stores, lists and deletes objects of one share
	Control Role = "control" // the control plane's own objects
	Table   Role = "table"   // reads the files of the tables that its group was granted in one share
	Standby Role = "standby" // copies all objects of a cluster between the two buckets of a pair, and switches between them
)

// Roles returns the roles of agents and control nodes. Their permissions depend on no grant, unlike those of Table.
func Roles() []Role { return []Role{Produce, Fetch, Jobs, Control} }

// ParseRole parses the name of a role.
func ParseRole(s string) (Role, error) {
	if r := Role(s); slices.Contains(Roles(), r) {
		return r, nil
	}
	return "", fmt.Errorf("role %q: write produce, fetch, jobs or control", s)
}
