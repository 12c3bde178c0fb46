// Package alias lets an agent appear as several brokers, to a client that has connections=N in its id. Each further broker id is an alias,
// with the agent's own address. An idempotent producer of librdkafka then has five partitions in flight for each alias, not for each agent.
//
// An alias exists only between a client and an agent. To the client, a change of alias is a change of leader. An agent can't tell for which
// alias a connection is, and serves every partition on every connection.
package alias

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Limits of broker ids, the real ones included.
const (
	MaxOfAgent = 32
	// MaxOfGroup protects the client: librdkafka starts a thread for each broker id.
	MaxOfGroup = 1024
)

// step is the distance between the broker ids of an agent.
const step = 1 << 24

// word finds connections=N, unless that is the end of a longer word.
var word = lazyregexp.New(`(?i)(?:^|[^\w.-])(connections\s*=\s*(\d+))`)

// Asked returns how many connections to each agent a client id asks for, from 1 to MaxOfAgent.
func Asked(clientID string) int {
	found := word.FindStringSubmatch(clientID)
	if found == nil {
		return 1
	}
	n, err := strconv.Atoi(found[2])
	if err != nil { // too many digits
		return MaxOfAgent
	}
	return min(max(n, 1), MaxOfAgent)
}

// Asking returns the client id, changed so that it asks for n connections.
func Asking(clientID string, n int) string {
	option := fmt.Sprintf("connections=%d", n)
	if found := word.FindStringSubmatch(clientID); found != nil {
		return strings.Replace(clientID, found[0], strings.TrimSuffix(found[0], found[1])+option, 1)
	}
	return strings.TrimPrefix(clientID+","+option, ",")
}

// View has the broker ids for one answer to a client. A nil View has no aliases.
type View struct {
	each int32 // broker ids of an agent
}

// NewView returns the view of a client that asks for so many connections. agents are the broker ids of the group. A group with a very large
// id has no aliases, because that id could be the alias of another agent.
func NewView(connections int, agents []int32) *View {
	each := min(connections, MaxOfGroup/len(agents))
	if each <= 1 || slices.Max(agents) >= step {
		return nil
	}
	return &View{int32(each)}
}

// IDs returns all broker ids of an agent, the real one first.
func (v *View) IDs(agent int32) []int32 {
	ids := []int32{agent}
	for i := int32(1); v != nil && i < v.each; i++ {
		ids = append(ids, agent+i*step)
	}
	return ids
}

// Agent returns the real id for one of an agent's broker ids. It returns any other id unchanged.
func (v *View) Agent(id int32) int32 {
	if v == nil || id < 0 || id/step >= v.each {
		return id
	}
	return id % step
}

// Leader returns the broker id under which an agent leads p, which must exist. The partitions of a topic take the ids in turn. Each topic
// begins at another id, so that topics with one partition spread too.
//
// The ids would get more equal parts if only the agent's own partitions took turns. But a new agent would then change the alias of
// partitions that stay where they are, and librdkafka without idempotence can reorder records at each such change.
func (v *View) Leader(p topic.Partition, agent int32) int32 {
	if v == nil || agent >= step {
		return agent
	}
	turn := (int32(p.Topic[0]) + p.Index) % v.each // the ids of topics are random
	return agent + turn*step
}
