// Package desk forwards to package grouplog.
//
// Deprecated: Use package grouplog.
package desk

import (
	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/coordinator"
	"github.com/isthmusdata/isthmus/control/grouplog"
)

// The types of package grouplog.
type (
	Answer = grouplog.Answer
	Batch  = grouplog.Batch
	Desk   = grouplog.Log
)

// New calls grouplog.New.
func New(cfg coordinator.Config, lost func(group string, code int16, err error)) *Desk {
	return grouplog.New(cfg, lost)
}

// Members calls grouplog.Members.
func Members(g control.Group) ([]*controlpb.GroupMember, error) { return grouplog.Members(g) }
