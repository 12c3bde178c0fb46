package sim

import (
	"fmt"
	"time"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
	"github.com/isthmusdata/isthmus/produce"
)

// tempTopic is a topic with one partition that is created, and possibly deleted, while clients write and read it.
type tempTopic struct {
	w       *World
	number  int
	name    string
	id      topic.ID
	from    time.Duration // when it is created
	until   time.Duration // when it is deleted; 0: never
	batches int
	sent    int
	deleted bool // it was deleted
	copy    *batchCopy
}

// tempTopicBase is the partition number of the first temporary topic.
const tempTopicBase = 1000

func tempTopicID(number int) topic.ID { return topic.ID{0xA: byte(100 + number)} }

// createTempTopics creates the temporary topics of a run: two that are deleted, one that reuses the name of the first, and one that is
// requested before it exists.
func (r *readPath) createTempTopics() {
	w := r.w
	gone := w.between(15*time.Second, 45*time.Second)
	for i, g := range []tempTopic{
		{name: "guest", until: gone},
		{name: "guest", from: gone + w.between(100*time.Millisecond, 8*time.Second)},
		{name: "brief", until: w.between(15*time.Second, 55*time.Second)},
		{name: "late", from: w.between(5*time.Second, 100*time.Second)},
	} {
		g.w, g.number, g.id = w, i, tempTopicID(i)
		g.batches = 10 + w.rng.IntN(20)
		r.tempTopics = append(r.tempTopics, &g)
	}
}

// schedule creates and deletes the topic at the scheduled times.
func (g *tempTopic) schedule() {
	create := func() *controlpb.Command {
		return &controlpb.Command{Op: &controlpb.Command_CreateTopic{CreateTopic: &controlpb.CreateTopicCommand{
			Name: g.name, Id: g.id[:], Partitions: 1, Share: shareTopics[g.number%len(shareTopics)].share,
		}}}
	}
	remove := func() *controlpb.Command {
		return &controlpb.Command{Op: &controlpb.Command_DeleteTopic{DeleteTopic: &controlpb.DeleteTopicCommand{Id: g.id[:]}}}
	}
	g.proposeUntil(g.from, create, func(int16) bool {
		_, there := g.w.readPath.alive[g.id]
		return there || g.deleted // otherwise another topic still has its name
	})
	if g.until > 0 {
		g.proposeUntil(g.until, remove, func(code int16) bool {
			g.deleted = code == 0 || code == kafka.UnknownTopicID
			if g.deleted && g.name == "brief" && g.w.rng.IntN(2) == 0 { // no other topic reuses its name
				g.w.after(g.w.between(0, 20*time.Second), "restore", g.restore)
			}
			return g.deleted
		})
	}
}

// restore undeletes the topic, unless it is too late or another topic has its name.
func (g *tempTopic) restore() {
	if n := g.w.control.reached(nil); n != nil {
		n.propose(&controlpb.Command{Op: &controlpb.Command_RestoreTopic{RestoreTopic: &controlpb.RestoreTopicCommand{Id: g.id[:]}}}, func(state.Result) {})
	}
}

// proposeUntil proposes a command from a given time on, until it gets the expected result.
func (g *tempTopic) proposeUntil(at time.Duration, command func() *controlpb.Command, answered func(code int16) bool) {
	g.w.after(at-g.w.now, "insist", func() { g.w.proposeUntil(fmt.Sprintf("topic %s (%s)", g.name, g.id), command, answered) })
}

// deleteRecords raises the log start of a partition to a random offset.
func (r *readPath) deleteRecords() {
	_, p := placeOf(r.w.rng.Int32N(int32(len(shareTopics))))
	end := r.truth(p).high
	if n := r.w.control.reached(nil); n != nil && end > 0 {
		c := &controlpb.DeleteRecordsCommand{Partition: &controlpb.Partition{TopicId: p.Topic[:], Index: p.Index}, Offset: r.w.rng.Int64N(int64(end))}
		r.w.logf("fault: the records of %s before %d are deleted", p, c.Offset)
		n.propose(&controlpb.Command{Op: &controlpb.Command_DeleteRecords{DeleteRecords: c}}, func(state.Result) { r.w.saw("records deleted") })
	}
}

// trim sets a retention time on a topic at a random moment, so that its oldest records expire while it is read.
func (r *readPath) trim() {
	at := r.w.between(5*time.Second, 50*time.Second)
	name, keep := "retention.bytes", 500+r.w.rng.Int64N(20_000)
	if r.w.rng.IntN(2) == 0 {
		name, keep = "retention.ms", 15_000+r.w.rng.Int64N(20_000)
	}
	applied := false
	l := shareTopics[len(shareTopics)-1]
	var propose func()
	propose = func() {
		if applied {
			return
		}
		c := &controlpb.AlterTopicConfigCommand{Id: l.id[:], Config: map[string]string{name: fmt.Sprint(keep)}}
		if n := r.w.control.reached(nil); n != nil {
			n.propose(&controlpb.Command{Op: &controlpb.Command_AlterTopicConfig{AlterTopicConfig: c}}, func(result state.Result) {
				applied = true
				r.w.saw("retention set")
				r.w.logf("topic %s has %s %d: %d", l.name, name, keep, result.Code)
				if name == "retention.ms" && result.Code == 0 {
					r.w.garbage.lives[topic.Partition{Topic: l.id}] = keep
				}
			})
		}
		r.w.after(time.Second, "trim", propose)
	}
	r.w.after(at, "trim", propose)
}

// run writes to the topic while it exists, one batch at a time and without retries.
func (g *tempTopic) run() {
	g.w.after(g.w.between(50*time.Millisecond, 2*time.Second), g.name, func() {
		if g.done() {
			return
		}
		a := g.w.agents[g.w.rng.IntN(len(g.w.agents))]
		if _, there := g.w.readPath.alive[g.id]; there && g.copy == nil && a.accepts() {
			g.sent++
			x := &batchCopy{batch: batchID{tempTopicBase + g.number, g.sent}, try: 1, partition: tempTopicBase + int32(g.number), producer: -1, records: 1 + g.sent%3}
			g.copy = x
			conn := dial(a, func(got *batchCopy, _ produce.Answer) { g.answered(got) }, func(*conn) { g.answered(x) })
			conn.send(x)
		}
		g.run()
	})
}

func (g *tempTopic) answered(x *batchCopy) {
	if g.copy == x {
		g.copy = nil
		x.conn.close()
	}
}

func (g *tempTopic) done() bool { return g.deleted || (g.sent == g.batches && g.copy == nil) }

func (g *tempTopic) describe() string {
	return fmt.Sprintf("topic %s (%s): batch %d of %d", g.name, g.id, g.sent, g.batches)
}
