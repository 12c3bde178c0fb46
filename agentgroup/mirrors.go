package agentgroup

import (
	"time"

	"github.com/isthmusdata/isthmus/internal/topic"
)

const (
	roleMirror = "mirror"
	// mirrorRun is how many neighbouring partitions one member copies. Each member that has a part of a topic pays for objects of its own.
	mirrorRun = 32
)

// SourceHash stands for the name of a Kafka cluster in gossip, which has no room for names. It is never 0.
func SourceHash(name string) uint32 { return uint32(mix(hashOf(name))) | 1 }

// Mirrors reports whether this agent copies a partition of a source. kafka names its cluster, and is empty for this one.
func (g *Group) Mirrors(kafka string, p topic.Partition) bool {
	m, ok := g.ring.Load().mirrorer(time.Since(g.start), kafka, p)
	return ok && m.Agent == g.Self().Agent
}

func (r *Ring) mirrorer(now time.Duration, kafka string, p topic.Partition) (Member, bool) {
	c := selection{role: roleMirror}
	if kafka != "" {
		c.source = SourceHash(kafka)
	}
	return r.choose(now, mix(hashOf(string(p.Topic[:]))+uint64(p.Index/mirrorRun)), c)
}
