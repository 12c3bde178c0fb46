package access

import "github.com/isthmusdata/isthmus/control/base"

// noAgents is the rest of a state without agents and budgets. A test that needs more of the rest panics, and belongs in package control.
type noAgents struct {
	Lookups
	Effects
}

func (noAgents) CountAgents(string) int32 { return 0 }

func (noAgents) DescribeAgents(func(Agent) bool) string { return "" }

func (noAgents) ReviewBudgets() {}

// newTestState returns an empty state under rules 10.
func newTestState() *State { return newTestStateWith(10) }

func newTestStateWith(rules uint32) *State {
	s := New(Host{
		Limits: new(base.DefaultLimits()), Rules: &rules, Clock: &base.Clock{StateTime: 2}, Names: &base.Names{IDs: map[string]uint16{}},
		Schedule: base.NewSchedule(), Lookups: noAgents{}, Effects: noAgents{},
	})
	s.audit.separate(s.rules())
	return s
}
