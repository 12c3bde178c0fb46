package sim

import (
	"fmt"
	"time"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/fetch"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// readPath is the reading half of the simulation: the fetching agents of one group and zone, and the consumers that move between them.
type readPath struct {
	w             *World
	alive         map[topic.ID]string // the existing topics and their names
	deleted       map[topic.ID]bool
	deletedAt     map[topic.ID]time.Duration
	starts        map[topic.Partition]topic.Offset
	fetchers      []*fetcher
	consumers     []*consumer
	tempTopics    []*tempTopic
	config        fetch.Config
	queue         int           // how much a watch may buffer at the leader
	planned       int64         // maximum bytes per plan
	deletionDelay time.Duration // delay between an object becoming garbage and its deletion
	faultsEndedAt time.Duration
}

func newReadPath(w *World, partitions int) *readPath {
	r := &readPath{w: w, alive: map[topic.ID]string{}, deleted: map[topic.ID]bool{}, deletedAt: map[topic.ID]time.Duration{}, starts: map[topic.Partition]topic.Offset{}}
	r.tighten()
	for _, n := range w.control.nodes {
		n.services = append(n.services, newWatches(r, n))
	}
	for i := range 2 {
		r.fetchers = append(r.fetchers, newFetcher(r, i))
	}
	r.createTempTopics()
	for i, behavior := range consumerProfiles {
		r.consumers = append(r.consumers, newConsumer(r, i, behavior, partitions))
	}
	return r
}

// tighten lowers, in some runs, limits that a few minutes would rarely reach.
func (r *readPath) tighten() {
	w := r.w
	some := func() bool { return w.rng.IntN(2) == 0 }
	c := fetch.Default()
	c.MaxWait = 24 * time.Hour
	c.MaxConnSessions = c.MaxSessions // requests have no connection here, so the sessions of all consumers count as those of one
	c.LocationLife = w.between(4*time.Second, 10*time.Second)
	c.ReadTimeout, c.WatchIdle = 4*time.Second, 40*time.Second
	r.queue, r.planned = 1000, 1<<20
	if some() {
		c.MaxChunk, c.ChunkAlign, c.CoalesceGap = 1024, 256, 64
	}
	if some() {
		c.CacheBytes, c.FlightBytes = 4<<10, max(c.MaxChunk, 8<<10)
		c.ColdCacheBytes, c.ColdFlightBytes = 4<<10, max(c.MaxChunk, 8<<10)
		c.PrefetchBytes = 1 << 10
	}
	if some() {
		r.queue = 4 + w.rng.IntN(20)
	}
	if some() {
		r.planned = 200 + w.rng.Int64N(2000)
	}
	if some() {
		c.MaxLocations = 40
	}
	if some() {
		// As in production, nothing is deleted while anybody may still be reading it.
		r.deletionDelay = 1
	}
	r.config = c
	if r.deletionDelay > 0 {
		r.deletionDelay = r.reach() + c.PlanTimeout + slowest + 5*time.Second
	}
}

// begin starts the agents and then the consumers.
func (r *readPath) begin() {
	for _, f := range r.fetchers {
		f.start()
	}
	for _, c := range r.consumers {
		c.run()
	}
	r.nextFault()
	r.trim()
	for _, g := range r.tempTopics {
		g.schedule()
	}
}

// end kills what still runs, at the end of the run.
func (r *readPath) end() {
	for _, f := range r.fetchers {
		if f.up {
			f.scheduler.kill()
		}
	}
}

// learned records the true state as each command is first applied: which topics exist, and where partitions start.
func (r *readPath) learned(c *controlpb.Command, result state.Result) {
	switch create, remove := c.GetCreateTopic(), c.GetDeleteTopic(); {
	case result.Code != 0:
	case create != nil:
		r.alive[topic.ID(create.GetId())] = create.GetName()
	case remove != nil:
		delete(r.alive, topic.ID(remove.GetId()))
		r.deleted[topic.ID(remove.GetId())] = true
		r.deletedAt[topic.ID(remove.GetId())] = r.w.now
		r.w.saw("topic deleted")
	case c.GetRestoreTopic() != nil:
		id := topic.ID(c.GetRestoreTopic().GetId())
		r.alive[id] = r.nameOf(id)
		delete(r.deleted, id)
		r.w.saw("topic restored")
	}
	for _, e := range result.Events {
		if e.Removed {
			continue
		}
		if e.LogStart < r.starts[e.Partition] {
			r.w.violated("I8: the log start of %s goes back from %d to %d", e.Partition, r.starts[e.Partition], e.LogStart)
		}
		r.starts[e.Partition] = e.LogStart
	}
}

// done reports whether every consumer has read every partition to its end.
func (r *readPath) done() bool { return r.unread() == "" }

// unread describes what each consumer has not read yet.
func (r *readPath) unread() string {
	for _, c := range r.consumers {
		if s := c.unread(); s != "" {
			return s
		}
	}
	return ""
}

// endFaults ends all faults.
func (r *readPath) endFaults() {
	r.faultsEndedAt = r.w.now
	r.breakWatches(r.w.now + r.w.between(0, time.Minute))
	for _, f := range r.fetchers {
		f.cutUntil, f.slowUntil = 0, 0
	}
}

// settled checks, long after the last fault, that every fetch waiting at an agent is covered by the agent's watch.
func (r *readPath) settled() {
	for _, c := range r.consumers {
		if c.at == nil || !c.busy {
			continue
		}
		for _, p := range c.positions {
			if !r.deleted[p.partition.Topic] && (c.at.stream == nil || !c.at.stream.watch.Watches(p.partition)) {
				r.w.violated("I9: %s waits at %s for records of %s, which is not watched", c.name, c.at.name, p.partition)
			}
		}
	}
}

// breakWatches keeps breaking watches for a while after the faults end, because watches must tolerate that.
func (r *readPath) breakWatches(until time.Duration) {
	r.w.after(r.w.between(time.Second, 15*time.Second), "flutter", func() {
		if r.w.now < until {
			r.fetchers[r.w.rng.IntN(len(r.fetchers))].breakStream()
			r.breakWatches(until)
		}
	})
}

// nextFault keeps scheduling faults until the quiet period starts.
func (r *readPath) nextFault() {
	r.w.after(r.w.between(300*time.Millisecond, 6*time.Second), "reading fault", func() {
		if r.w.quiet {
			return
		}
		r.fault()
		r.nextFault()
	})
}

func (r *readPath) fault() {
	f := r.fetchers[r.w.rng.IntN(len(r.fetchers))]
	c := r.consumers[r.w.rng.IntN(len(r.consumers))]
	switch r.w.rng.IntN(8) {
	case 0:
		f.crash()
	case 1:
		d := r.w.between(2*time.Second, 30*time.Second)
		r.w.logf("fault: %s is cut off from the control plane for %.0f s", f.name, d.Seconds())
		f.cutUntil = r.w.now + d
		f.breakStream()
	case 2, 3:
		r.w.logf("fault: the watch of %s breaks", f.name)
		f.breakStream()
	case 4:
		r.w.logf("fault: the watch of %s is slow", f.name)
		f.slowUntil = r.w.now + r.w.between(time.Second, slowest)
	case 5:
		r.w.logf("fault: %s switches to another agent", c.name)
		c.disconnect()
	default:
		c.seek()
	}
}

// slowest is the longest time that a watch stays slow.
const slowest = 10 * time.Second

// nameOf is the name of a topic.
func (r *readPath) nameOf(id topic.ID) string {
	for _, l := range shareTopics {
		if l.id == id {
			return l.name
		}
	}
	for _, g := range r.tempTopics {
		if g.id == id {
			return g.name
		}
	}
	return fmt.Sprint(id)
}
