package control

import (
	"math/rand/v2"
	"slices"
	"testing"
	"unsafe"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func TestDeadObjectsAreAsSmallAsSegments(t *testing.T) {
	if dead, live := unsafe.Sizeof(deadEntry{}), unsafe.Sizeof(segmentEntry{}); dead > live {
		t.Errorf("a dead object takes %d bytes, and a segment %d", dead, live)
	}
}

// TestDeadListIsASortedList compares the list with a slice. Its copies must keep what they had.
func TestDeadListIsASortedList(t *testing.T) {
	keysOf := func(l *deadList) (keys []uint64) {
		for e := range l.all() {
			keys = append(keys, e.key)
		}
		return keys
	}
	rng := rand.New(rand.NewPCG(1, 2))
	list, copies := &deadList{}, map[*deadList][]uint64{}
	var want []uint64
	for step := range uint64(6000) {
		if pushes := map[bool]int{true: 7, false: 3}[step < 3500]; len(want) == 0 || rng.IntN(10) < pushes {
			key := garbageKey(uint16(rng.IntN(3)), step+1)
			list.push(deadEntry{key: key})
			at, _ := slices.BinarySearch(want, key)
			want = slices.Insert(want, at, key)
		} else {
			at := []int{0, len(want) - 1, rng.IntN(len(want))}[rng.IntN(3)]
			if e, found := list.remove(want[at]); !found || e.key != want[at] || list.has(want[at]) {
				t.Fatalf("step %d: removed %x (%t), want %x", step, e.key, found, want[at])
			}
			want = slices.Delete(want, at, at+1)
		}
		if step%20 != 0 {
			continue
		}
		copies[list.copy()] = slices.Clone(want)
		from := garbageKey(uint16(rng.IntN(3)), rng.Uint64N(step+1))
		var got []uint64
		for e := range list.from(from) {
			got = append(got, e.key)
		}
		if !slices.Equal(got, slices.DeleteFunc(slices.Clone(want), func(key uint64) bool { return key < from || shareOfGarbage(key) != shareOfGarbage(from) })) {
			t.Fatalf("step %d: from %x the list has %x", step, from, got)
		}
	}
	for l, keys := range copies {
		if !slices.Equal(keysOf(l), keys) || l.count != len(keys) {
			t.Fatalf("a copy with %d entries has changed", len(keys))
		}
	}
}

// abandon commits a segment with a losing hedge, which is garbage at once. The segment is garbage too when it is refused.
func (a *accounts) abandon(group string, times int) {
	for range times {
		a.commit(group, 1, withoutID, 0, slices.Repeat([]byte{1}, len(segment.Nonce{})))
	}
}

// TestDeletionQueueFollowsSegments: old logs must replay as they did, so only the new rules change the queue's size.
func TestDeletionQueueFollowsSegments(t *testing.T) {
	a := newAccounts(t, base.DeletionQueueRules-1, "rival", "prod")
	a.must(a.describe(&controlpb.AgentGroup{Name: "rival", Budgets: &controlpb.Budgets{Segments: new(int64(70))}}))
	has := func(prod, rival int64) {
		t.Helper()
		a.abandon("prod", 100)
		a.abandon("rival", 100)
		for _, s := range []*State{a.s, restored(t, snapshotOf(t, a.s), a.s.Limits())} {
			if p, r := s.budgets.used("prod", garbageBudget), s.budgets.used("rival", garbageBudget); p != prod || r != rival {
				t.Errorf("with rules %d the groups have queued %d and %d objects, want %d and %d", s.Rules(), p, r, prod, rival)
			}
		}
	}
	has(10, 10)
	if got := a.s.Unqueued()["prod"]; got != 140 { // 100 hedges and 50 refused segments
		t.Errorf("%d objects didn't fit", got)
	}
	a.elect(Rules)
	has(50, 70)
}

// sweep gives a new worker the lease of a sweep.
func (a *accounts) sweep() (session, task uint64) {
	a.Helper()
	a.must(a.bind(&controlpb.Binding{Name: "worker", Group: "worker", Roles: []string{controlpb.RoleJobs}}))
	a.must(a.change(&controlpb.WallChange{Change: &controlpb.WallChange_PutGrant{PutGrant: &controlpb.Grant{
		Name: "worker", Group: "worker", Share: topic.DefaultShare, Access: controlpb.RoleJobs,
	}}}))
	session = a.must(a.apply(&controlpb.Command{Op: &controlpb.Command_Login{Login: &controlpb.LoginCommand{
		Binding: "worker", GossipKey: []byte("key"),
		Request: &controlpb.LoginRequest{Agent: "worker", Group: "worker", Roles: []string{controlpb.RoleJobs}, FeatureLevel: FeatureLevel},
	}}})).Login.GetSession()
	return session, a.must(a.apply(&controlpb.Command{Time: a.s.Time() + a.s.Limits().SweepInterval.Milliseconds(), Op: &controlpb.Command_LeaseTask{
		LeaseTask: &controlpb.LeaseTaskCommand{Session: session, Kind: controlpb.TaskKind_TASK_KIND_SWEEP, Share: topic.DefaultShare},
	}})).Task.Number
}

// TestALongSweepLetsDeletionsRun: a bucket may have more objects than a worker can list within a lease.
func TestALongSweepLetsDeletionsRun(t *testing.T) {
	a := newAccounts(t, Rules, "prod")
	session, _ := a.sweep()
	a.abandon("prod", 1)
	a.apply(&controlpb.Command{Time: a.s.Time() + leaseTime, Op: &controlpb.Command_Tick{Tick: &controlpb.TickCommand{}}})
	if due, _ := a.s.NextTask(session, a.s.Time(), nil); a.s.Stats().Tasks != 0 || due.Kind != controlpb.TaskKind_TASK_KIND_DELETION {
		t.Errorf("%d tasks run, and the next is %v", a.s.Stats().Tasks, due)
	}
}

// TestAWorkerWithRolesLeavesAnUnusedDefaultAlone: Terraform grants all shares, and creates roles only for those that it knows.
func TestAWorkerWithRolesLeavesAnUnusedDefaultAlone(t *testing.T) {
	a := newAccounts(t, Rules, "prod")
	session, task := a.sweep()
	a.must(a.apply(&controlpb.Command{Op: &controlpb.Command_FinishTask{
		FinishTask: &controlpb.FinishTaskCommand{Session: session, Task: task, Failed: true},
	}}))
	expect := func(when string, want bool) {
		t.Helper()
		if due, some := a.s.NextTask(session, a.s.Time(), []string{"orders"}); some != want {
			t.Errorf("%s, the next task is %v", when, due)
		}
	}
	expect("with its own credentials", true)
	role := &controlpb.ShareRole{Group: "worker", Role: controlpb.RoleJobs, RoleArn: "arn:aws:iam::111111111111:role/jobs"}
	a.must(a.change(&controlpb.WallChange{Change: &controlpb.WallChange_PutShare{PutShare: &controlpb.Share{
		Name: "orders", Bucket: "s3://orders", Roles: []*controlpb.ShareRole{role},
	}}}))
	a.must(a.change(&controlpb.WallChange{Change: &controlpb.WallChange_PutGrant{PutGrant: &controlpb.Grant{
		Name: "all", Group: "worker", Share: controlpb.AllShares, Access: controlpb.RoleJobs,
	}}}))
	expect("with a role for another share", false)
	a.commit("prod", 1, withoutID, 0)
	expect("once default has an object", true)
}

func TestASweepCannotMakeUpGroups(t *testing.T) {
	for rules, want := range map[uint32]int{base.DeletionQueueRules - 1: 2, Rules: 1} {
		a := newAccounts(t, rules, "prod")
		a.commit("prod", 1, withoutID, 0)
		session, task := a.sweep()
		c := &controlpb.QueueOrphansCommand{Session: session, Task: task}
		for _, group := range []string{"prod", "made-up"} {
			c.Objects = append(c.Objects, &controlpb.StoredObject{
				Group: group, Incarnation: 1, Session: a.sessions["prod"], Sequence: 1, Nonce: slices.Repeat([]byte{1}, len(segment.Nonce{})),
			})
		}
		a.apply(&controlpb.Command{Op: &controlpb.Command_QueueOrphans{QueueOrphans: c}})
		if got := restored(t, snapshotOf(t, a.s), a.s.Limits()).Stats().DeadObjects; got != want {
			t.Errorf("rules %d queue %d orphans, want %d", rules, got, want)
		}
	}
}
