package sim

import (
	"time"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// recreatedTopic is a topic with one partition that is deleted and recreated while producers write to it. To them it is a single partition.
type recreatedTopic struct {
	w       *World
	lives   int             // how many times it is created
	current int             // its current or latest incarnation, starting at 1
	learned []time.Duration // when each agent learns of the current incarnation
}

// recreatedPartition is the clients' number for its partition, whatever the topic's id.
const recreatedPartition = 500

const recurringName = "recurring"

func recurringID(life int) topic.ID { return topic.ID{0xA: byte(200 + life)} }

func isRecreated(id topic.ID) bool { return id[0xA] >= 200 }

func newRecreatedTopic(w *World) *recreatedTopic {
	return &recreatedTopic{w: w, lives: 2 + w.rng.IntN(2), learned: make([]time.Duration, 2)}
}

// newRecreatedProducer returns a producer for that topic.
func newRecreatedProducer(w *World, index, batches int) *idempotent {
	c := &idempotent{w: w, index: index, profile: someProfile(w), id: -1}
	c.streams = []*partitionStream{newStream5(c, recreatedPartition, batches)}
	return c
}

// schedule creates the topic, and later deletes it and creates it again.
func (r *recreatedTopic) schedule(life int) {
	id := recurringID(life)
	create := func() *controlpb.Command {
		return &controlpb.Command{Op: &controlpb.Command_CreateTopic{CreateTopic: &controlpb.CreateTopicCommand{
			Name: recurringName, Id: id[:], Partitions: 1, Share: shareTopics[0].share,
		}}}
	}
	r.w.proposeUntil(recurringName+" is created", create, func(int16) bool {
		if _, there := r.w.readPath.alive[id]; !there {
			return false
		}
		r.current = life
		for i := range r.learned {
			r.learned[i] = r.w.now + r.w.between(0, 2*time.Second)
		}
		if life < r.lives {
			r.w.after(r.w.between(3*time.Second, 25*time.Second), "delete", func() { r.die(life) })
		}
		return true
	})
}

func (r *recreatedTopic) die(life int) {
	id := recurringID(life)
	remove := func() *controlpb.Command {
		return &controlpb.Command{Op: &controlpb.Command_DeleteTopic{DeleteTopic: &controlpb.DeleteTopicCommand{Id: id[:]}}}
	}
	r.w.proposeUntil(recurringName+" is deleted", remove, func(int16) bool {
		if !r.w.readPath.deleted[id] {
			return false
		}
		r.w.saw("topic created again")
		r.w.after(r.w.between(0, 500*time.Millisecond), "create again", func() { r.schedule(life + 1) })
		return true
	})
}

// place returns the partition as an agent knows it. An agent uses the previous incarnation until it learns of the new one.
func (r *recreatedTopic) place(a *agent) (share string, p topic.Partition) {
	life := r.current
	for i, other := range r.w.agents {
		if other == a && r.w.now < r.learned[i] {
			life--
		}
	}
	return shareTopics[0].share, topic.Partition{Topic: recurringID(max(life, 1))}
}

// proposeUntil proposes a command until it gets the expected result.
func (w *World) proposeUntil(what string, command func() *controlpb.Command, answered func(code int16) bool) {
	done := false
	var propose func()
	propose = func() {
		if done {
			return
		}
		if n := w.control.reached(nil); n != nil {
			n.propose(command(), func(r state.Result) {
				if !done {
					done = answered(r.Code)
					w.logf("%s: answered with %d", what, r.Code)
				}
			})
		}
		w.after(time.Second, "insist", propose)
	}
	propose()
}
