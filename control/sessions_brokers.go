package control

import "strings"

// Broker describes an agent to Kafka's clients.
type Broker struct {
	Zone string // empty: none, or the agent has no session
}

// Brokers returns the agents of a group by node id, or all agents if group is empty. It includes agents
// that have left, while their node id is reserved.
func (s *State) Brokers(group string) map[int32]Broker {
	found := map[int32]Broker{}
	prefix := ""
	if group != "" {
		prefix = nodeKey(group, "")
	}
	s.nodes.Ascend(prefix, func(key string, n node) bool {
		if !strings.HasPrefix(key, prefix) {
			return false
		}
		b := Broker{}
		if x, ok := s.sessions.Get(n.session); ok {
			b.Zone = x.zone
		}
		found[n.id] = b
		return true
	})
	return found
}
