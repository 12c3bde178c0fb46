package control

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/tidwall/btree"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/internal/base"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Control nodes and agents of different versions may run at the same time. Each announces what it understands:
//
//   - A control node announces its rules (see Rules) when it joins, after an upgrade, and with the first command of its
//     term. The lowest number is in effect, and never goes back.
//   - An agent announces its feature level when it logs in. The index contains a location of a new kind only when
//     all active agents with the roles fetch and jobs can read it. From then on, older ones can't log in. Until then,
//     they serve the topics that they understand: see TopicFor.

// versions records which versions of the rules and features the cluster can use.
type versions struct {
	nodeRules btree.Map[string, uint32] // the rules that each control node understands
	level     uint32                    // the feature level that agents need
}

// FeatureLevel is the highest level that agents of this version announce.
//
//	0  locations in which each offset has a record, topics with cleanup.policy=delete, and buckets at S3 or in folders
//	1  locations in compacted segments, and locations with fewer records than offsets or without any; all topics and buckets
//	2  ends of transactions, and which records consumers with read_committed must not see
//	3  ACLs and client quotas
//	4  commits name the schemas of their records, and values are checked against contracts
//	5  mirrors: locations with fewer records than offsets, in segments that are not compacted
const FeatureLevel = controlpb.FeatureLevel

// compactedLevel is the level that compaction needs.
const compactedLevel = 1

// Rules returns the number of the rules in effect.
func (s *State) Rules() uint32 { return s.rules }

// useLevel allows locations of a level if all active agents can read them.
func (s *State) useLevel(level uint32) bool {
	able := s.readable(level)
	if able {
		s.versions.level = max(s.versions.level, level)
	}
	return able
}

// readable reports whether all active agents can read locations of a level.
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

// describeOutdated names agents that can't read locations of a level.
func (st *sessionTable) describeOutdated(level uint32) string {
	return st.describe(func(x *session) bool { return x.level < level && reads(x.roles) })
}

// describe names some of the active agents for which the function returns true. The result is empty if there are none.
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

// topicLevel is the first level at which agents know all topic configs and all kinds of buckets.
const topicLevel = 1

// cleanupPolicy is the only topic config with values that agents below topicLevel don't know.
const cleanupPolicy = "cleanup.policy"

// TopicFor returns a topic as an agent understands it. ok is false if the agent can't serve the topic, which then doesn't exist
// for it. An answer with something that an agent doesn't know would fail as a whole, and the agent would have no topics at all.
func (s *State) TopicFor(level uint32, roles []string, t topic.Topic) (_ topic.Topic, ok bool) {
	if level >= topicLevel {
		return t, true
	}
	if sh, _ := s.access.Share(t.Share); newBucket(sh.PB.GetBucket()) {
		return t, false
	}
	if t.Config.Cleanup.Keyed() && slices.Contains(roles, RoleProduce) {
		return t, false // the agent would accept records without a key, which log compaction removes
	}
	return Plain(t), true
}

// Plain returns a topic without the config that agents and tools below topicLevel don't know.
func Plain(t topic.Topic) topic.Topic {
	if t.Config.Cleanup.Keyed() {
		t.Overrides = maps.Clone(t.Overrides)
		delete(t.Overrides, cleanupPolicy)
	}
	return t
}

// newBucket reports whether agents below topicLevel can't open a bucket.
func newBucket(url string) bool {
	return strings.HasPrefix(url, "gs://") || strings.HasPrefix(url, "azblob://")
}

// AgentWarnings names agents that are too old to serve all topics.
func (s *State) AgentWarnings() []string {
	old := s.sessions.describe(func(x *session) bool { return x.level < topicLevel })
	if old == "" {
		return nil
	}
	some := false
	s.topics.byName.Scan(func(_ string, t *topicEntry) bool {
		_, ok := s.TopicFor(0, []string{RoleProduce}, t.topic)
		some = !ok
		return !some
	})
	if !some {
		return nil
	}
	return []string{"some agents are too old for compacted topics, and for buckets at Google and Azure. Their clients can't see such topics: " + old}
}

func reads(roles []string) bool {
	return slices.Contains(roles, RoleFetch) || slices.Contains(roles, RoleJobs)
}

// announceRules records the rules that a control node understands, and returns the rules that all nodes understand.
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

// announceNode records the rules that a follower understands.
func (s *State) announceNode(c *controlpb.AnnounceNodeCommand) {
	if c.GetGone() {
		s.versions.nodeRules.Delete(c.GetNode())
		return
	}
	s.raiseRules(s.versions.announceRules(c.GetNode(), c.GetRules()))
}

// NodeRules returns the rules that a control node has announced.
func (s *State) NodeRules(node string) (rules uint32, known bool) {
	return s.versions.nodeRules.Get(node)
}

// raiseRules puts rules into effect unless higher ones already apply.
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
	if before < base.SchemaRules {
		s.reviewBudget(schemaBudget)
	}
	if before < base.SourceHistoryRules {
		s.scheduleMirrors()
	}
}
