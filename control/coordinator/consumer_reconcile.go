package coordinator

import (
	"slices"

	"github.com/isthmusdata/isthmus/control/internal/assignor"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// The groups of an owner may keep the machine busy with assignments for about a tenth of the time. Each assignment adds to the
// owner's debt, which time pays off. Further assignments wait while it is above maxAssignmentDebt.
const (
	stepsPerDebtMs    = 200
	maxAssignmentDebt = 1000 // ms
)

// assign computes the targets of all members, if the group has changed and the time has come. One assignment serves all members that
// join within an interval, so its cost doesn't grow with the square of their number.
func (g *consumerGroup) assign(now int64) {
	if g.epoch == g.assignmentEpoch || now < g.assignAfter || g.owner.debtUntil > now+maxAssignmentDebt {
		return
	}
	if g.classic == len(g.members) { // the group is about to become classic
		return
	}
	members := g.sorted()
	in := assignor.Group{Partitions: make(map[topic.ID]int32, len(g.topics)), Members: make([]assignor.Member, len(members))}
	for id, t := range g.topics {
		in.Partitions[id] = t.partitions
	}
	numbers := map[*subscription]int{}
	for i, c := range members {
		n, known := numbers[c.subscription]
		if !known {
			n = len(numbers)
			ids := make([]topic.ID, len(c.subscription.topics))
			for j, t := range c.subscription.topics {
				ids[j] = t.ID
			}
			numbers[c.subscription], in.Subscriptions = n, append(in.Subscriptions, ids)
		}
		in.Members[i] = assignor.Member{Subscription: n, Former: c.target}
	}
	targets, work := assignor.Assign(g.assignorName(), in)
	for i, c := range members {
		c.target = targets[i]
	}
	g.assignmentEpoch, g.assignAfter = g.epoch, now+int64(g.intervalMs)
	g.owner.debtUntil = max(g.owner.debtUntil, now) + int64(work/stepsPerDebtMs)
}

// reconciled reports whether a member has its target.
func (c *consumer) reconciled() bool {
	return c.epoch == c.group.assignmentEpoch && !c.waiting && len(c.revoking) == 0
}

// reconcile moves a member toward its target, and reports whether its assigned partitions have changed. owned are those that the member
// says it has. If it doesn't say, it may have all that it ever got.
//
// A member first gives up what it must. Then it gets the new epoch, and the partitions that nobody owns.
func (g *consumerGroup) reconcile(now int64, c *consumer, owned []topic.Partition) (changed bool) {
	switch {
	case len(c.revoking) > 0 && ownsAny(owned, c.revoking):
		return false
	case len(c.revoking) > 0:
		g.revoked(c)
	case c.reconciled() && c.revision == c.subscription.revision:
		return false
	}
	c.revision = c.subscription.revision
	keep, drop, missing := c.compare()
	if len(drop) > 0 && ownsAny(owned, drop) {
		c.assigned, c.revoking, c.waiting = keep, drop, false
		g.changed(c)
		if !c.isClassic() {
			g.m.timers.arm(&c.deadline, now+int64(c.rebalanceMs))
		}
		return true
	}
	g.free(drop)
	changed, waiting := len(drop) > 0, false
	for _, p := range missing {
		if g.owners[p] != nil {
			waiting = true
			continue
		}
		keep, changed = append(keep, g.give(c, p, g.assignmentEpoch)), true
	}
	if changed {
		slices.SortFunc(keep, func(a, b held) int { return a.Compare(b.Partition) })
		c.assigned = keep
	}
	if changed || c.epoch != g.assignmentEpoch || c.waiting != waiting {
		g.changed(c)
	}
	if c.waiting = waiting; c.epoch != g.assignmentEpoch {
		c.previousEpoch, c.epoch = c.epoch, g.assignmentEpoch
	}
	return changed
}

// compare divides a member's partitions into those in its target and the others, and returns the rest of the target too. A target can
// be older than the member's subscription, so topics outside of that don't count.
func (c *consumer) compare() (keep, drop []held, missing []topic.Partition) {
	assigned := c.assigned
	var last topic.ID
	subscribed := false
	for i, p := range c.target {
		if i == 0 || p.Topic != last {
			last = p.Topic
			_, subscribed = c.subscription.topic(last)
		}
		for len(assigned) > 0 && assigned[0].Compare(p) < 0 {
			drop, assigned = append(drop, assigned[0]), assigned[1:]
		}
		switch {
		case !subscribed:
		case len(assigned) > 0 && assigned[0].Partition == p:
			keep, assigned = append(keep, assigned[0]), assigned[1:]
		default:
			missing = append(missing, p)
		}
	}
	return keep, append(drop, assigned...), missing
}

// revoked frees the partitions that a member had to give up.
func (g *consumerGroup) revoked(c *consumer) {
	g.free(c.revoking)
	c.revoking = nil
	c.deadline.disarm()
	g.changed(c)
}

// give makes a member the owner of a partition that has none.
func (g *consumerGroup) give(c *consumer, p topic.Partition, since int32) held {
	g.owners[p] = c
	g.charge(ownedBytes)
	return held{p, since}
}

func (g *consumerGroup) free(partitions []held) {
	g.charge(-len(partitions) * ownedBytes)
	for _, p := range partitions {
		delete(g.owners, p.Partition)
	}
}

func ownsAny(owned []topic.Partition, partitions []held) bool {
	return owned == nil || slices.ContainsFunc(partitions, func(p held) bool {
		_, found := slices.BinarySearchFunc(owned, p.Partition, topic.Partition.Compare)
		return found
	})
}

func findHeld(all []held, p topic.Partition) (held, bool) {
	i, found := slices.BinarySearchFunc(all, p, func(h held, p topic.Partition) int { return h.Compare(p) })
	if !found {
		return held{}, false
	}
	return all[i], true
}

// partitionsOf never returns nil.
func partitionsOf(all []held) []topic.Partition {
	out := make([]topic.Partition, len(all))
	for i, p := range all {
		out[i] = p.Partition
	}
	return out
}
