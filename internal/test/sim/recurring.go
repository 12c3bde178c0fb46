package sim

import (
	"time"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// recurring is a topic of one partition that is deleted and created again while producers write to it. To them it is one partition.
type recurring struct {
	w       *World
	lives   int             // how often it is created
	current int             // the life that it is in, or was in last; from 1
	learned []time.Duration // when each agent learns of the current life
}

// recurringPartition is the number that clients have for its partition, whatever its id is.
const recurringPartition = 500

const recurringName = "recurring"

func recurringID(life int) topic.ID { return topic.ID{0xA: byte(200 + life)} }

func isRecurring(id topic.ID) bool { return id[0xA] >= 200 }

func newRecurring(w *World) *recurring {
	return &recurring{w: w, lives: 2 + w.rng.IntN(2), learned: make([]time.Duration, 2)}
}

// newWriter is a producer to that topic.
func newWriter(w *World, index, batches int) *idempotent {
	c := &idempotent{w: w, index: index, profile: someProfile(w), id: -1}
	c.streams = []*stream5{newStream5(c, recurringPartition, batches)}
	return c
}

// live creates the topic, and later deletes it and creates it again.
func (r *recurring) live(life int) {
	id := recurringID(life)
	create := func() *controlpb.Command {
		return &controlpb.Command{Op: &controlpb.Command_CreateTopic{CreateTopic: &controlpb.CreateTopicCommand{
			Name: recurringName, Id: id[:], Partitions: 1, Share: lands[0].share,
		}}}
	}
	r.w.insist(recurringName+" is created", create, func(int16) bool {
		if _, there := r.w.reading.alive[id]; !there {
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

func (r *recurring) die(life int) {
	id := recurringID(life)
	remove := func() *controlpb.Command {
		return &controlpb.Command{Op: &controlpb.Command_DeleteTopic{DeleteTopic: &controlpb.DeleteTopicCommand{Id: id[:]}}}
	}
	r.w.insist(recurringName+" is deleted", remove, func(int16) bool {
		if !r.w.reading.deleted[id] {
			return false
		}
		r.w.saw("topic created again")
		r.w.after(r.w.between(0, 500*time.Millisecond), "create again", func() { r.live(life + 1) })
		return true
	})
}

// place is the partition as an agent knows it: of the life before, until it learns of the next one.
func (r *recurring) place(a *agent) (share string, p topic.Partition) {
	life := r.current
	for i, other := range r.w.agents {
		if other == a && r.w.now < r.learned[i] {
			life--
		}
	}
	return lands[0].share, topic.Partition{Topic: recurringID(max(life, 1))}
}

// insist proposes a command until it is answered as it should be.
func (w *World) insist(what string, command func() *controlpb.Command, answered func(code int16) bool) {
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
					w.tell("%s: answered with %d", what, r.Code)
				}
			})
		}
		w.after(time.Second, "insist", propose)
	}
	propose()
}
