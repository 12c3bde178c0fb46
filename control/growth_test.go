package control

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/compact"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Package internal/years looks for growth in whole clusters. These tests have the edges of what it has found.

func TestOffsetsExpireAlthoughGrantsKeepEnding(t *testing.T) {
	for rules, want := range map[uint32]int{base.DeletionQueueRules - 1: 100, base.DeletionQueueRules: 37} {
		w := newScript(testLimits())
		w.apply(&controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: 1, Rules: rules}}})
		w.change(&controlpb.WallChange{Change: &controlpb.WallChange_PutShare{PutShare: &controlpb.Share{Name: "clicks", Bucket: "mem://clicks"}}})
		id := mixedTopic(0)
		w.apply(&controlpb.Command{Op: &controlpb.Command_CreateTopic{CreateTopic: &controlpb.CreateTopicCommand{Name: "views", Id: id[:], Partitions: 1, Share: "clicks"}}})
		w.apply(&controlpb.Command{Op: &controlpb.Command_CommitOffsets{CommitOffsets: &controlpb.CommitOffsetsCommand{
			Offsets: []*controlpb.GroupOffset{{Group: "once", TopicId: id[:], Offset: 1, AgentGroup: "lab"}},
		}}})
		days := 0
		for ; days < 100 && w.s.Stats().Offsets > 0; days++ {
			w.change(&controlpb.WallChange{Change: &controlpb.WallChange_PutGrant{PutGrant: &controlpb.Grant{Name: "daily", Group: "lab", Share: "clicks", Access: controlpb.RoleFetch}}})
			w.change(&controlpb.WallChange{Change: &controlpb.WallChange_RemoveGrant{RemoveGrant: "daily"}})
			w.now += 24 * time.Hour.Milliseconds()
			w.apply(&controlpb.Command{Op: &controlpb.Command_Tick{Tick: &controlpb.TickCommand{}}})
		}
		if days != want {
			t.Errorf("rules %d: the offset lasts for %d days, not %d", rules, days, want)
		}
	}
}

func fileNames(from, to int) (names []string) {
	for i := from; i < to; i++ {
		names = append(names, fmt.Sprint("data/", i))
	}
	return names
}

func TestTheQueueOfATableFollowsTheDeletionDelay(t *testing.T) {
	for _, c := range []struct {
		rules        uint32
		delay        time.Duration
		tables, want int
	}{
		{base.DeletionQueueRules - 1, 72 * time.Hour, 1, table.MaxGarbage},
		{base.DeletionQueueRules, 10 * time.Minute, 1, table.MaxGarbage},
		{base.DeletionQueueRules, 72 * time.Hour, 1, 12 * table.MaxGarbage},
		{base.DeletionQueueRules, 72 * time.Hour, MaxTablesOfShare, table.MaxGarbage},
	} {
		s, x := NewState(testLimits()), &controlpb.Table{Share: "lake"}
		s.rules, s.limits.DeletionDelay, s.tables.byShare["lake"] = c.rules, c.delay, c.tables
		s.queueFiles(x, &controlpb.TableResult{Garbage: fileNames(0, 13*table.MaxGarbage)})
		if got := waitingFiles(x); got != c.want {
			t.Errorf("%+v: %d files wait", c, got)
		}
		if due := s.dueFiles(x, c.delay.Milliseconds()); !slices.Equal(due, fileNames(0, table.MaxGarbage)) {
			t.Errorf("%+v: a task deletes %d files", c, len(due))
		}
	}
}

func TestSweepsOfATableGoOnWhileTheyFindForgottenFiles(t *testing.T) {
	s, x := NewState(testLimits()), &controlpb.Table{}
	s.rules, s.limits.DeletionDelay, s.clock.StateTime = base.DeletionQueueRules, 72*time.Hour, 1
	s.queueFiles(x, &controlpb.TableResult{Garbage: fileNames(0, table.MaxSweptFiles)})
	s.queueFiles(x, &controlpb.TableResult{Garbage: fileNames(1, table.MaxSweptFiles+1), Swept: true})
	if waitingFiles(x) != table.MaxSweptFiles+1 || x.GetSwept() == 0 {
		t.Fatalf("after a sweep with one new file, %d wait, and it ended at %d", waitingFiles(x), x.GetSwept())
	}
	for x.Swept = 0; x.GetSwept() == 0; {
		s.queueFiles(x, &controlpb.TableResult{Garbage: fileNames(waitingFiles(x), waitingFiles(x)+table.MaxSweptFiles), Swept: true})
	}
	if n := waitingFiles(x); n < s.maxFiles(x)/2 || n > s.maxFiles(x)/4*3 {
		t.Errorf("sweeps pause at %d of %d files", n, s.maxFiles(x))
	}
}

// A large extent isn't merged again. If it never expires, it would keep the expired records of other topics in the bucket forever.
func TestALargeExtentLeavesAnObjectOfGarbage(t *testing.T) {
	for retention, want := range map[string]string{"-1": "0@0 |", "604800000": ""} {
		m, id := newMixed(t, 1), mixedTopic(0)
		m.apply(&controlpb.Command{Op: &controlpb.Command_AlterTopicConfig{AlterTopicConfig: &controlpb.AlterTopicConfigCommand{
			Id: id[:], Config: map[string]string{"retention.ms": retention},
		}}})
		config := compact.Default()
		config.Small, config.Garbage = 100, 10_000
		m.planned = NewCompactions(config)
		var sum segment.Inputs
		sum.Add(&m.s.Plan(topic.Partition{Topic: id}, 0, 1).Locations[0])
		m.apply(&controlpb.Command{Op: &controlpb.Command_FinishTask{FinishTask: &controlpb.FinishTaskCommand{
			Session: m.worker, Task: m.lease(controlpb.TaskKind_TASK_KIND_COMPACTION),
			Output: &controlpb.CompactedObject{Nonce: make([]byte, len(segment.Nonce{})), Size: 20_000},
			Ranges: []*controlpb.CompactedRange{{Partition: &controlpb.Partition{TopicId: id[:]}, Offsets: 10, Inputs: uint64(sum), Records: 10, Length: 100}},
		}}})
		if done := m.work(true); done != "" {
			t.Errorf("retention %s: %q are moved at once", retention, done)
		}
		m.pass(config.Again)
		if done := m.work(true); done != want {
			t.Errorf("retention %s: %q are moved, not %q", retention, done, want)
		}
		m.pass(config.Again)
		if done := m.work(true); done != "" {
			t.Errorf("retention %s: %q are moved again", retention, done)
		}
	}
}

func TestAFullQueueOfATableWarns(t *testing.T) {
	s, x := NewState(testLimits()), &controlpb.Table{Number: 1, Share: "lake", Topic: "orders", TopicId: make([]byte, 16)}
	s.rules, s.limits.DeletionDelay = Rules, 12*time.Hour
	s.queueFiles(x, &controlpb.TableResult{Garbage: fileNames(0, 7000)})
	s.tables.put(x)
	s.topics.byID[topic.ID{}] = &topicEntry{}
	near := slices.DeleteFunc(s.LimitUses(func(int) {}), func(u base.LimitUse) bool { return !u.Near() })
	if len(near) != 1 || !strings.Contains(near[0].Warning(), `share "lake" has 7000 files of table orders that wait for deletion`) {
		t.Errorf("warnings: %q", near)
	}
}

func TestIdleProducersDoNotWarn(t *testing.T) {
	w := newScript(testLimits())
	w.apply(&controlpb.Command{Op: &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: 1, Rules: Rules, Limits: &controlpb.StateLimits{MaxProducers: 10}}}})
	w.change(&controlpb.WallChange{Change: &controlpb.WallChange_PutGroup{PutGroup: &controlpb.AgentGroup{Name: "prod", Budgets: &controlpb.Budgets{Producers: new(int64(10))}}}})
	warnings := func() int {
		reached, near := w.s.BudgetWarnings()
		return len(reached) + len(near) + len(w.s.NearlyFull())
	}
	checkpoint := func(partitions uint64) {
		id := w.apply(&controlpb.Command{Op: &controlpb.Command_InitProducer{InitProducer: &controlpb.InitProducerCommand{ProducerId: -1, Epoch: -1, Group: "prod"}}}).ProducerID
		for p := range partitions {
			if w.s.admit(producerKey{id, p}, w.s.names.IDs["prod"], id) == nil {
				t.Fatal("a producer is refused")
			}
		}
	}
	for range 10 {
		w.now += w.limits.ProducerIdle.Milliseconds()
		if checkpoint(2); warnings() != 0 {
			t.Fatalf("%d producers warn, of which 2 are active", w.s.Stats().Producers)
		}
	}
	if checkpoint(6); warnings() != 2 {
		t.Errorf("8 active producers cause %d warnings", warnings())
	}
}
