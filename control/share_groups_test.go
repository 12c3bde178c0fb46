package control

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/queue/queuepb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// shareGroupEntries prints all fields of the share groups, including the derived ones.
func shareGroupEntries(s *State) string {
	st := &s.shareGroups
	var b strings.Builder
	fmt.Fprintln(&b, st.offsets, st.inFlight, st.total, st.byTopic.Keys())
	for _, g := range st.byName.Values() {
		fmt.Fprintln(&b, g.name, g.owner, g.epoch, g.offsets, g.queues.Keys(), g.queues.Values(), g.opened.Keys(), g.opened.Values(), g.readers.Keys(), g.readers.Values())
		for _, m := range g.members.Values() {
			fmt.Fprintf(&b, "%+v\n", *m)
		}
	}
	return b.String()
}

// TestShareGroupScripts has the commands of TestScripts, and these for the share group "workers":
//
//	configure KEY=VALUE …
//	enter     MEMBER TOPIC …       joins, and prints all assignments
//	leave     MEMBER
//	call      MEMBER TOPIC/P [take=N] [bytes=] [again] [close] [accept=(0-4,7-7)] [release=] [reject=] [renew=] [empty=] [back=]
//	                               again repeats the number of the last call; back= takes back what that call acquired
//	queues                         prints the start and lag of each queue, and the lag of the group
//	remove                         deletes the group
func TestShareGroupScripts(t *testing.T) {
	datadriven.Walk(t, "testdata/share_groups", func(t *testing.T, path string) {
		w := &shareScript{script: newScript(testLimits())}
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) (out string) {
			w.t = t
			if step, ok := map[string]func(*args) string{
				"configure": w.configure, "enter": w.enter, "leave": w.leave, "call": w.call, "queues": w.queues, "remove": w.remove,
			}[d.Cmd]; ok {
				out = step(newArgs(t, d))
			} else {
				out = w.run(t, d)
			}
			w.check(t)
			checkShareGroups(t, w.s)
			return out
		})
		w.replay(t)
	})
}

// checkShareGroups checks that derived data agrees with what a snapshot rebuilds.
func checkShareGroups(t testing.TB, s *State) {
	t.Helper()
	again := restored(t, snapshotOf(t, s), testLimits())
	if a, b := shareGroupEntries(s), shareGroupEntries(again); a != b {
		t.Fatalf("I4: the share groups are\n%s\nand after a restart\n%s", a, b)
	}
	for _, b := range []budget{consumerGroupsBudget, offsetsBudget} {
		if s.budgets.used("prod", b) != again.budgets.used("prod", b) || s.schedule.Len() != again.schedule.Len() {
			t.Fatal("I4: budgets or timers differ after a restart")
		}
	}
}

type shareScript struct {
	*script
	calls uint64
}

func forWorkers(c *controlpb.ShareGroupCommand) *controlpb.Command {
	c.Group, c.AgentGroup = "workers", "prod"
	return &controlpb.Command{Op: &controlpb.Command_ShareGroup{ShareGroup: c}}
}

func configureWorkers(values map[string]string) *controlpb.Command {
	return &controlpb.Command{Op: &controlpb.Command_ResourceConfig{ResourceConfig: &controlpb.ResourceConfig{Type: GroupResource, Name: "workers", Values: values}}}
}

func (w *shareScript) configure(a *args) string {
	return code(w.apply(configureWorkers(overrides(a))).Code)
}

func (w *shareScript) enter(a *args) (out string) {
	m := &controlpb.ShareGroupMember{Id: a.words[0], Subscription: a.words[1:]}
	for _, name := range a.words[1:] {
		id := w.id(name)
		m.TopicIds = append(m.TopicIds, id[:])
	}
	if r := w.apply(forWorkers(&controlpb.ShareGroupCommand{Op: &controlpb.ShareGroupCommand_Join{Join: m}})); r.Code != 0 {
		return fmt.Sprintf("code %d: %s\n", r.Code, r.Reason)
	}
	for _, m := range w.s.ShareGroupMembers("workers") {
		for _, x := range w.s.ShareGroupAssignment("workers", m) {
			out += fmt.Sprintln(m.ID, x.Topic.Name, x.Partitions)
		}
	}
	return out
}

func (w *shareScript) leave(a *args) string {
	return code(w.apply(forWorkers(&controlpb.ShareGroupCommand{Op: &controlpb.ShareGroupCommand_Leave{Leave: a.words[0]}})).Code)
}

func (w *shareScript) remove(*args) string {
	return code(w.apply(forWorkers(&controlpb.ShareGroupCommand{Op: &controlpb.ShareGroupCommand_Delete{Delete: true}})).Code)
}

func (w *shareScript) call(a *args) string {
	at := w.place(a, a.words[1])
	if !a.d.HasArg("again") {
		w.calls++
	}
	p := &queuepb.Partition{TopicId: at.Topic[:], Index: at.Index, Acquire: a.d.HasArg("take")}
	for _, x := range a.d.CmdArgs {
		for _, v := range x.Vals {
			from, to, isRange := strings.Cut(v, "-")
			if !isRange {
				continue
			}
			switch first, last := a.number(from), a.number(to); x.Key {
			case "empty":
				p.Empty = append(p.Empty, &queuepb.Range{First: first, Last: last})
			case "back":
				p.Undelivered = append(p.Undelivered, &queuepb.Undelivered{First: first, Last: last, Since: w.calls - 1})
			default:
				kind := map[string]int32{"accept": 1, "release": 2, "reject": 3, "renew": 4}[x.Key]
				p.Acknowledgements = append(p.Acknowledgements, &queuepb.Acknowledgement{First: first, Last: last, Type: kind})
			}
		}
	}
	plan := w.s.PlanQueues(&queuepb.Call{
		Group: "workers", Member: a.words[0], Session: topic.Hash(a.words[0]), Number: w.calls, MaxRecords: int32(a.num("take", 0)),
		MaxBytes: a.num("bytes", 1<<20), Exact: true, Close: a.d.HasArg("close"), Partitions: []*queuepb.Partition{p},
	})
	answer, out := plan.Answer, "not logged"
	if len(plan.Logged) > 0 {
		answer, out = plan.Complete(w.apply(plan.Command())), "logged"
	}
	got := answer.GetPartitions()[0]
	for _, r := range got.GetAcquired() {
		out += fmt.Sprintf(", %d-%d delivery %d", r.GetFirst(), r.GetLast(), r.GetDeliveries())
	}
	if c := max(got.GetCode(), got.GetAcknowledgeCode()); c != 0 {
		out += fmt.Sprintf(", code %d", c)
	}
	if got.GetFull() {
		out += ", full"
	}
	return out + "\n"
}

func (w *shareScript) queues(*args) (out string) {
	for at, q := range w.s.Queues("workers") {
		out += fmt.Sprintf("%s start %d lag %d\n", w.name(at), q.Start, q.Lag)
	}
	for lags := new(GroupLags); !lags.Next(w.s, func(l GroupLag) { out += fmt.Sprintf("%s lag %d\n", l.Name, l.Records) }); {
	}
	return out
}

// TestI4ShareGroupsAmongOtherCommands mixes random commands of share groups into those of the generator, which delete records and
// topics. A snapshot must not change while the state goes on, and a restarted state must do the same.
func TestI4ShareGroupsAmongOtherCommands(t *testing.T) {
	acquired := 0
	for seed := uint64(0); seed < 24 || (acquired == 0 && seed < 400); seed++ { // few seeds get as far as a record
		c, s := newGenerator(seed), NewState(testLimits())
		s.Apply(&controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Rules: Rules}}})
		for range 100 {
			s.Apply(c.command(s))
		}
		s.Apply(configureWorkers(map[string]string{"share.auto.offset.reset": "earliest"}))
		for range 15 {
			before, sn := snapshotOf(t, s), s.Snapshot()
			twin := restored(t, before, testLimits())
			for range 60 {
				command := c.command(s)
				if c.n(3) == 0 {
					command.Op = forWorkers(c.shareGroup(s)).GetOp()
				}
				twin.Apply(command)
				for _, a := range s.Apply(command).Queues.GetPartitions() {
					acquired += len(a.GetAcquired())
				}
			}
			var later bytes.Buffer
			if _, err := sn.WriteTo(&later); err != nil || !bytes.Equal(later.Bytes(), before) {
				t.Fatalf("seed %d: later commands have changed a snapshot: %v", seed, err)
			}
			sn.Release()
			if !bytes.Equal(snapshotOf(t, s), snapshotOf(t, twin)) {
				t.Fatalf("seed %d: a restarted state goes another way", seed)
			}
			checkShareGroups(t, s)
		}
	}
	if acquired == 0 {
		t.Error("no call has acquired a record")
	}
}

func (c *generator) shareGroup(s *State) *controlpb.ShareGroupCommand {
	member, id := c.one("a", "b"), c.topicID(s)
	s.EachTopic(func(t topic.Topic) bool { // mostly a topic with records
		if start, end, _ := s.Ends(topic.Partition{Topic: t.ID}); start < end && !t.Internal && c.n(4) > 0 {
			id = t.ID[:]
		}
		return true
	})
	switch c.n(20) {
	case 0, 1, 2:
		return &controlpb.ShareGroupCommand{Op: &controlpb.ShareGroupCommand_Join{Join: &controlpb.ShareGroupMember{Id: member, TopicIds: [][]byte{id, c.topicID(s)}}}}
	case 3, 4, 5:
		return &controlpb.ShareGroupCommand{Op: &controlpb.ShareGroupCommand_Leave{Leave: member}}
	case 6:
		starts := []*controlpb.ShareGroupStart{{TopicId: id, Partition: int32(c.n(3)), Offset: int64(c.n(12) - 2)}}
		return &controlpb.ShareGroupCommand{Op: &controlpb.ShareGroupCommand_ResetStarts{ResetStarts: &controlpb.ShareGroupStarts{Starts: starts}}}
	case 7:
		if c.n(2) == 0 {
			return &controlpb.ShareGroupCommand{Op: &controlpb.ShareGroupCommand_Delete{Delete: true}}
		}
		return &controlpb.ShareGroupCommand{Op: &controlpb.ShareGroupCommand_DeleteStarts{DeleteStarts: &controlpb.ShareGroupTopics{TopicIds: [][]byte{id}}}}
	}
	some := func(r *rand.Rand) (first, last int64) {
		first = r.Int64N(12) - 1
		return first, first + r.Int64N(5) - 1
	}
	call := &queuepb.Call{Member: member, Session: uint64(c.n(2)), Number: uint64(1 + c.n(50)), MaxRecords: int32(c.n(8) - 1), MaxBytes: int64(c.n(500) - 9), Close: c.n(9) == 0}
	for index := range int32(2) {
		p := &queuepb.Partition{
			TopicId: id, Index: index, Acquire: c.n(4) > 0, RestOfBatch: &queuepb.Range{},
			Acknowledgements: []*queuepb.Acknowledgement{{Type: int32(c.n(6))}}, Empty: []*queuepb.Range{{}}, Undelivered: []*queuepb.Undelivered{{}},
		}
		p.Acknowledgements[0].First, p.Acknowledgements[0].Last = some(c.rng)
		p.Undelivered[0].First, p.Undelivered[0].Last = some(c.rng)
		p.Empty[0].First, p.Empty[0].Last = some(c.rng)
		p.RestOfBatch.First, p.RestOfBatch.Last = some(c.rng)
		call.Partitions = append(call.Partitions, p)
	}
	return &controlpb.ShareGroupCommand{Op: &controlpb.ShareGroupCommand_Call{Call: call}}
}
