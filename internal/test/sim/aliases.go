package sim

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"

	"github.com/isthmusdata/isthmus/internal/kafka/alias"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// aliasesEvery is the interval between seeds that also run runAliases.
const aliasesEvery = 20

// runAliases runs the main scenario with producers that ask for aliases. A partition keeps its agent while both agents are up. But its
// broker id changes often, because the first agent ignores the word until the faults end, as an earlier version does. So a client has
// batches of one partition on two connections to one agent, or closes a connection with batches in flight.
func runAliases(seed uint64) Outcome { return playAliases(seed, 2) }

// runAliasesOfOneAgent lists only the first agent. So only a change of alias puts the batches of a partition on two open connections.
func runAliasesOfOneAgent(seed uint64) Outcome { return playAliases(seed, 1) }

func playAliases(seed uint64, listed int) Outcome {
	o := Defaults()
	o.Partitions, o.Batches = 4, 60
	w := newWorld(rand.New(rand.NewPCG(seed, 0xa11a5)), o)
	ids := []int32{0, 1}
	if w.rng.IntN(8) == 0 {
		ids[1] = 1 << 24 // it would be the first alias of the other agent
	}
	w.brokerIDs = ids[:listed]
	return w.play(o)
}

// route is where a producer sends a partition. Without aliases, an agent's broker id is its index.
type route struct {
	agent  int
	broker int32
}

// anyRoute returns a random agent.
func (w *World) anyRoute() route {
	i := w.rng.IntN(len(w.agents))
	return route{i, int32(i)}
}

// refreshAliases asks a random agent for Metadata, and returns the route to a partition. conns are the client's connections, by broker id.
// Every library but Java's closes those whose broker is no longer listed.
func (w *World) refreshAliases(client int, closes bool, partition int32, conns map[int32]*conn) route {
	clientID := fmt.Sprintf("client-%d,connections=%d", client, 2+client%3)
	if w.rng.IntN(len(w.agents)) == 0 && !w.quiet {
		clientID = ""
	}
	var members []int32
	for i, a := range w.agents[:len(w.brokerIDs)] {
		if a.accepts() && !a.draining {
			members = append(members, w.brokerIDs[i])
		}
	}
	if len(members) == 0 {
		members = w.brokerIDs
	}
	agentOf := func(p topic.Partition) int32 { return members[int(p.Index)%len(members)] }
	view, listed := alias.NewView(alias.Asked(clientID), members), map[int32]int32{}
	for _, agent := range members {
		for _, id := range view.IDs(agent) {
			if other, taken := listed[id]; taken {
				w.violated("aliases: client %d is told that broker %d is agent %d, and also agent %d", client, id, other, agent)
			}
			listed[id] = agent
		}
	}
	p := topic.Partition{Topic: topic.ID{byte(client)}, Index: partition}
	leader := view.Leader(p, agentOf(p))
	if agent, known := listed[leader]; !known || agent != agentOf(p) {
		w.violated("aliases: client %d is sent to broker %d, which its Metadata doesn't list for agent %d", client, leader, agentOf(p))
	}
	to := route{slices.Index(w.brokerIDs, agentOf(p)), leader}
	for _, id := range slices.Sorted(maps.Keys(conns)) {
		c := conns[id]
		if c == nil || c.closed {
			continue
		}
		inFlight := id != leader && c.agent == w.agents[to.agent] && len(c.queue) > 0
		if inFlight {
			w.saw("alias changed in flight")
		}
		if _, known := listed[id]; closes && !known {
			w.logf("client %d closes its connection to broker %d at %s, which is no longer listed", client, id, c.agent.name)
			if c.close(); inFlight {
				w.saw("alias closed in flight")
			}
		}
	}
	return to
}

// refresh asks for Metadata.
func (s *partitionStream) refresh() {
	if w := s.c.w; w.brokerIDs == nil || s.c.steady {
		s.to = w.anyRoute()
	} else {
		s.to = w.refreshAliases(s.c.index, s.c.profile != java && s.c.profile != restless, s.partition, s.conns)
	}
}

// refreshRate is the chance that a producer asks for Metadata before it sends.
func (w *World) refreshRate() float64 {
	if w.brokerIDs != nil {
		return 0.3
	}
	return 0.04
}
