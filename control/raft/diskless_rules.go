package raft

import (
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// A diskless cluster has no list of members, so its leader speaks for all processes. A term begins with the rules that are in effect.
// The leader raises them to its own when it has led for RulesWait without hearing an older standby. Until then an older version can
// follow the journal and take over. Standbys of every version report their rules whenever they ask the leader.

// RulesWait is the time for an older standby to show up after a restart, and for an operator to roll back.
const RulesWait = 10 * time.Minute

// disklessNode is the name under which every diskless leader logs rules. With their own names, processes that are long gone would
// keep the cluster at their rules.
const disklessNode = "diskless"

// firstRules returns the rules with which a term begins. The first leader of an incarnation has no predecessor to wait for.
func (d *Diskless) firstRules() (rules uint32) {
	rules = control.Rules
	d.node.machine.read(func(s *control.State) {
		if _, led := s.NodeRules(disklessNode); led {
			rules = max(s.Rules(), controlpb.OldestRules) // a leader serves nobody below these
		}
	})
	return rules
}

// heardRules notes the rules of a standby. One that is too old for the journal can't take over anyway, and must not hold the cluster
// back while something restarts it again and again.
func (t *disklessTerm) heardRules(rules uint32, now time.Duration) {
	if t.rules <= rules && rules < control.Rules {
		t.heardOlder.Store(int64(now))
	}
}

// raiseRules puts this version's rules into effect when it is time, unless the term ends first.
func (d *Diskless) raiseRules(t *disklessTerm) {
	n := d.node
	if t.rules >= control.Rules {
		return
	}
	n.log.Info("the log keeps the rules of the older version, until no standby of that version has asked for a while",
		"rules", t.rules, "next", control.Rules, "wait", RulesWait)
	for ; t.ctx.Err() == nil; n.pause(t.ctx, time.Second) {
		if n.mono()-max(t.began, time.Duration(t.heardOlder.Load())) < RulesWait {
			continue
		}
		err := n.announce(t.ctx, disklessNode, control.Rules)
		if err == nil {
			n.log.Info("new rules are in effect: older versions can no longer read the journal", "rules", control.Rules)
			return
		}
		if t.ctx.Err() == nil {
			n.log.Warn("cannot put new rules into effect, trying again", "error", err)
		}
	}
}
