package sim

import (
	"bytes"
	"time"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// compactor is an agent that merges index entries, and removes all records from some. It is arbitrarily slow, reports its results late
// and more than once, and never deletes what it stored.
type compactor struct {
	w          *World
	name       string
	partitions int
	control    *node
	session    uint64
	life       int
}

func newCompactor(w *World, name string, partitions int) *compactor {
	return &compactor{w: w, name: name, partitions: partitions}
}

func (c *compactor) run() {
	c.w.after(c.w.between(200*time.Millisecond, 3*time.Second), c.name, func() {
		if c.w.quiet {
			return
		}
		c.run()
		if c.control = c.w.control.reached(c.control); c.control == nil {
			return
		}
		if c.session == 0 || c.w.chance(0.05) {
			c.login()
			return
		}
		session := c.session
		c.control.heartbeat(session, func() {
			if c.session == session {
				c.session = 0
			}
		})
		c.work(c.control, session)
	})
}

func (c *compactor) login() {
	c.life++
	life := c.life
	c.control.tryLogin(c.name, jobsGroup, []string{controlpb.RoleJobs}, func(session uint64) {
		if c.life == life {
			c.session = session
		}
	})
}

// work leases a task and chooses its inputs.
func (c *compactor) work(n *node, session uint64) {
	share, p := placeOf(c.w.rng.Int32N(int32(c.partitions)))
	if c.w.rng.IntN(4) == 0 {
		share, p = shareTopics[0].share, topic.Partition{Topic: compactedID}
	}
	lease := &controlpb.LeaseTaskCommand{Session: session, Kind: controlpb.TaskKind_TASK_KIND_COMPACTION, Share: share}
	n.propose(&controlpb.Command{Op: &controlpb.Command_LeaseTask{LeaseTask: lease}}, func(r state.Result) {
		start, end, ok := n.state.Ends(p)
		if r.Task.Number == 0 || !ok || start == end {
			return
		}
		inputs := n.state.Plan(p, start+topic.Offset(c.w.rng.Int64N(int64(end-start))), 1<<20).Locations
		inputs = withKeys(reachOfWorker(n.state, session, share), inputs[:min(len(inputs), 1+c.w.rng.IntN(8))])
		secret := c.w.secretFor(n.state, share)
		first, last := &inputs[0], &inputs[len(inputs)-1]
		offsets := uint32(last.End() - first.Base)
		var sum segment.Inputs
		for i := range inputs {
			sum.Add(&inputs[i])
		}
		x := &controlpb.CompactedRange{
			Partition: &controlpb.Partition{TopicId: p.Topic[:], Index: p.Index}, Base: int64(first.Base), Offsets: offsets, Inputs: uint64(sum),
		}
		c.w.after(c.w.between(10*time.Millisecond, 2*time.Second), "compaction read", func() { c.merge(r.Task, session, x, inputs, secret) })
	})
}

// merge stores the output. An input may be gone by now, or have no records.
func (c *compactor) merge(t state.Task, session uint64, x *controlpb.CompactedRange, inputs []segment.Location, secret segment.Secret) {
	out := segment.NewCompacted(clusterName, t.Share, segment.ID{Incarnation: incarnation, Session: session, Sequence: t.Number}, secret)
	erase := c.w.rng.IntN(4) == 0 && inputs[0].Partition.Topic != compactedID
	for i := range inputs {
		l := &inputs[i]
		object, there := c.w.bucket.objects[segment.Key(clusterName, l.Object)]
		if (l.Length == 0 && !erase) || (l.Length > 0 && !there) {
			return // the task ends with the session, or when the next one is leased
		}
		if l.Length == 0 || erase {
			continue
		}
		if err := out.Add(c.w.bytesAt(object, l), l); err != nil {
			c.w.violated("I8: %s can't be compacted: %v", l.Object.ID, err)
			return
		}
	}
	if !erase {
		e := out.End()
		out.Finish()
		x.Position, x.Length, x.Records, x.MaxTimestamp = e.Position, e.Length, uint32(e.Records), e.MaxTimestamp
	}
	body := bytes.Join(out.Take(), nil)
	o := segment.Object{Share: t.Share, Group: jobsGroup, ID: segment.ID{Incarnation: incarnation, Session: session, Sequence: t.Number}}
	for i := range o.Nonce {
		o.Nonce[i] = byte(c.w.rng.Uint32())
	}
	c.w.noteContents(o.Nonce, secret, body)
	output := &controlpb.CompactedObject{Nonce: o.Nonce[:], Size: uint32(len(body)), Secret: secret.Bytes()}
	finish := &controlpb.FinishTaskCommand{Session: session, Task: t.Number, Output: output, Ranges: []*controlpb.CompactedRange{x}}
	c.w.after(c.w.between(10*time.Millisecond, 500*time.Millisecond), "compaction stored", func() {
		if x.Length > 0 {
			c.w.bucket.store(segment.Key(clusterName, o), body)
		}
		for again := true; again; again = c.w.rng.IntN(4) == 0 {
			wait := c.w.between(time.Millisecond, 100*time.Millisecond)
			if c.w.rng.IntN(4) == 0 {
				wait = c.w.between(time.Second, 70*time.Second) // it was frozen
			}
			c.w.after(wait, "compaction told", func() {
				if n := c.w.control.reached(nil); n != nil {
					n.propose(&controlpb.Command{Op: &controlpb.Command_FinishTask{FinishTask: finish}}, func(state.Result) {})
				}
			})
		}
	})
}
