package sim

import (
	"math/rand/v2"
	"slices"
	"time"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// trimsEvery is the interval between seeds that also run runTrims and runTableTrims.
const trimsEvery = 20

// runTrims runs the main scenario with an operator who trims several partitions in one command.
func runTrims(seed uint64) Outcome {
	w := newWorld(rand.New(rand.NewPCG(seed, 0x7819)), Defaults())
	w.trimTogether(shareTopics[0].id)
	return w.play(Defaults())
}

// runTableTrims runs the scenario of tables with that operator.
func runTableTrims(seed uint64) Outcome {
	w := &World{rng: rand.New(rand.NewPCG(seed, 0x7ab7819)), seen: map[string]int{}}
	w.trimTogether(ordersID)
	return playTables(w)
}

// trimTogether trims two or three partitions of a topic now and then, in any order. The third may not exist, and an offset may be
// before the start or after the end. So a command may be refused in part, also for its first partition.
func (w *World) trimTogether(id topic.ID) {
	w.after(w.between(2*time.Second, 25*time.Second), "trim together", func() {
		if w.quiet {
			return
		}
		w.trimTogether(id)
		n := w.control.reached(nil)
		if n == nil || !n.state.TrimsTogether() {
			return
		}
		var asked []*controlpb.LogStart
		for _, i := range w.rng.Perm(3)[:2+w.rng.IntN(2)] {
			_, end, _ := n.state.Ends(topic.Partition{Topic: id, Index: int32(i)})
			asked = append(asked, &controlpb.LogStart{Index: int32(i), Offset: w.rng.Int64N(int64(end+end/8) + 1)})
			w.logf("fault: the records of partition %d of %s before %d are deleted", i, id, asked[len(asked)-1].GetOffset())
		}
		c := &controlpb.DeleteRecordsCommand{Partition: &controlpb.Partition{TopicId: id[:], Index: asked[0].GetIndex()}, Offset: asked[0].GetOffset(), More: asked[1:]}
		n.propose(&controlpb.Command{Op: &controlpb.Command_DeleteRecords{DeleteRecords: c}}, func(state.Result) {})
	})
}

// trimmed is a partition of a DeleteRecordsCommand that was not refused.
type trimmed struct {
	partition    topic.Partition
	asked, start topic.Offset
}

// checkTrims checks that each partition of a command is trimmed to its own offset or refused for its own fault, and is answered so.
func (w *World) checkTrims(s *state.State, c *controlpb.DeleteRecordsCommand, r state.Result) (done []trimmed) {
	asked := slices.Concat([]*controlpb.LogStart{{Index: c.GetPartition().GetIndex(), Offset: c.GetOffset()}}, c.GetMore())
	codes, starts := append([]int16{r.Code}, r.Codes...), append([]topic.Offset{r.LogStart}, r.LogStarts...)
	if len(codes) != len(asked) || len(starts) != len(asked) {
		w.violated("trim: %d partitions get %d codes and %d starts", len(asked), len(codes), len(starts))
		return nil
	}
	for i, x := range asked {
		p, offset := topic.Partition{Topic: topic.ID(c.GetPartition().GetTopicId()), Index: x.GetIndex()}, topic.Offset(x.GetOffset())
		start, end, there := s.Ends(p)
		moved := false
		for _, e := range r.Events {
			moved = moved || e.Partition == p
		}
		switch valid := there && offset <= end; {
		case valid != (codes[i] == 0), !valid && moved:
			w.violated("trim: %s is at %d to %d after a trim to %d, which gets code %d", p, start, end, offset, codes[i])
		case !valid:
		case start < offset, moved && start != offset, starts[i] != start:
			w.violated("trim: %s starts at %d after a trim to %d, which is answered with %d", p, start, offset, starts[i])
		default:
			done = append(done, trimmed{p, offset, start})
		}
	}
	if len(done) > 1 {
		w.saw("partitions trimmed together")
	}
	if len(done) > 0 && r.Code != 0 {
		w.saw("trimmed after a refused partition")
	}
	return done
}
