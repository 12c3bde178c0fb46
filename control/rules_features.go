package control

import (
	"fmt"
	"slices"
	"strings"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/cow"
)

// Control nodes and agents of different versions may run at the same time. Each announces what it understands:
//
//   - A control node announces its rules (see Rules) when it joins, after an upgrade, and with the first command of its
//     term. The lowest version of all nodes is in effect, but the version in effect never decreases.
//   - An agent announces its feature level when it logs in. The index contains a location of a new kind only when
//     all active agents with the roles fetch and jobs can read it. From then on, older agents can't log in.
//
// The server keeps out processes that are older than the last release. The state still knows all versions, because it replays old logs.

// versions records which versions of the rules and features the cluster can use.
type versions struct {
	nodeRules cow.Map[string, uint32] // the rules that each control node understands
	level     uint32                  // the feature level that agents need
}

// FeatureLevel is the highest feature level that agents of this version announce. Each level adds to what an agent understands:
//
//	0  locations in which each offset has a record, topics with cleanup.policy=delete, and buckets at S3 or in folders
//	1  locations in compacted segments, and locations with fewer records than offsets or without any; all topics and buckets
//	2  ends of transactions, and which records consumers with read_committed must not see
//	3  ACLs and client quotas
//	4  commits name the schemas of their records, and values are checked against contracts
//	5  mirrors: locations with fewer records than offsets, in segments that are not compacted
//	6  encrypted segments. Each share needs that separately, see access.EncryptionLevel. Filters derive schemas.
//	   Shares have a second bucket, and move to it
const FeatureLevel = controlpb.FeatureLevel

// compactedLevel is the feature level that agents need to read compacted segments.
const compactedLevel = 1

// Rules returns the version of the log's rules that is in effect.
func (s *State) Rules() uint32 { return s.rules }

// useLevel raises the cluster's feature level to level, if all active agents can read locations of that level. It reports whether they can.
func (s *State) useLevel(level uint32) bool {
	able := s.readable(level)
	if able {
		s.versions.level = max(s.versions.level, level)
	}
	return able
}

// readable reports whether all active agents that read locations have at least the given feature level.
func (s *State) readable(level uint32) bool {
	if s.versions.level >= level {
		return true
	}
	able := true
	s.sessions.active.Scan(func(id uint64, _ struct{}) bool {
		x, _ := s.sessions.byID.Get(id)
		able = x.level >= level || !reads(x.roles)
		return able
	})
	return able
}

// describeOutdated names the agents that read locations, but are below the given feature level.
func (st *sessionTable) describeOutdated(level uint32) string {
	return st.describe(func(x *session) bool { return x.level < level && reads(x.roles) })
}

// describe names up to five active agents that match a predicate, and counts the rest. It returns "" if no agent matches.
func (st *sessionTable) describe(which func(x *session) bool) string {
	var names []string
	more := 0
	st.active.Scan(func(id uint64, _ struct{}) bool {
		switch x, _ := st.byID.Get(id); {
		case !which(x):
		case len(names) < 5:
			names = append(names, fmt.Sprintf("%s of group %s has version %s", x.agent, st.names.ByID[x.group], x.version))
		default:
			more++
		}
		return true
	})
	if more > 0 {
		names = append(names, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(names, ", ")
}

func reads(roles []string) bool {
	return slices.Contains(roles, controlpb.RoleFetch) || slices.Contains(roles, controlpb.RoleJobs)
}

// announceRules records which version of the rules a control node understands, and returns the highest version that all nodes understand.
func (v *versions) announceRules(node string, rules uint32) uint32 {
	if node == "" {
		return rules
	}
	v.nodeRules.Set(node, rules)
	v.nodeRules.Scan(func(_ string, r uint32) bool {
		rules = min(rules, r)
		return true
	})
	return rules
}

// announceNode records which version of the rules a follower understands, or forgets a control node that is gone.
func (s *State) announceNode(c *controlpb.AnnounceNodeCommand) {
	if c.GetGone() {
		s.versions.nodeRules.Delete(c.GetNode())
		return
	}
	s.raiseRules(s.versions.announceRules(c.GetNode(), c.GetRules()))
}

// NodeRules returns the version of the rules that a control node has announced.
func (s *State) NodeRules(node string) (rules uint32, known bool) {
	return s.versions.nodeRules.Get(node)
}

// NodesBelow returns the control nodes that have announced a version of the rules below the given one.
func (s *State) NodesBelow(rules uint32) (nodes []string) {
	s.versions.nodeRules.Scan(func(node string, announced uint32) bool {
		if announced < rules {
			nodes = append(nodes, node)
		}
		return true
	})
	return nodes
}

// raiseRules puts a version of the rules into effect, unless a higher version already applies.
func (s *State) raiseRules(rules uint32) {
	before := s.rules
	s.rules = max(s.rules, rules)
	if before < base.ProducerRangeRules && s.rules >= base.ProducerRangeRules {
		s.issuer.chooseRange(s.limits.Meta)
		s.issuer.marks = nil
	}
	if before < base.SessionRangeRules && s.rules >= base.SessionRangeRules {
		s.sessions.chooseRange(s.limits.Meta)
	}
	if before < base.BudgetRules && s.rules >= base.BudgetRules {
		s.keepTimeouts()
	}
	s.access.RulesRaised(before)
	if before < base.EncryptionRules && s.rules >= base.EncryptionRules {
		s.beginEncryption()
	}
	if before < base.GuardRules && s.rules >= base.GuardRules {
		s.markPartnersMirrors()
	}
	if before < base.RecopyRules && s.rules >= base.RecopyRules {
		s.assumeWidened()
		s.assumeStarts()
	}
	if before < base.DeleteRules && s.rules >= base.DeleteRules {
		s.guessFirstRecords()
		s.noteEarlierHashes()
	}
	if before < base.TableHoldRules && s.rules >= base.TableHoldRules {
		s.scheduleAllHeld()
	}
	if before < base.SchemaRules {
		s.reviewBudget(schemaBudget)
	}
	if before < base.SourceHistoryRules {
		s.scheduleMirrors()
	}
	if before < base.DeletionQueueRules && s.rules >= base.DeletionQueueRules {
		s.assignPools() // a group with a budget of segments leaves its pool for the deletion queue too
	}
}
