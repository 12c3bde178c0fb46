package standby

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func TestWhatWasCopiedAheadLeavesTheActiveBucket(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newPair(t)
		dead, live := c.produce(), c.produce()
		pointer, _ := c.addTable()
		_, stop := c.start()
		c.wantWhole(c.us)
		stop()
		late := c.produce()
		c.failOver()
		c.trim(1)
		uploading := segment.Key("c", segment.Object{Share: topic.DefaultShare, Group: "prod", ID: segment.ID{Incarnation: 2, Session: 1, Sequence: 1}})
		writing, newTable := pointer+"-next", table.Prefix("c", topic.DefaultShare, "orders", [16]byte{8})+"data/1.parquet"
		for _, key := range []string{late, uploading, writing, newTable} {
			c.us.set(t, key, "records")
		}

		c.us.refuse("delete", "c/data/", objstore.ErrDenied)
		c.start()
		if r := c.report(); c.eu.get(late) == nil || c.us.get(newTable) != nil {
			t.Fatalf("the report is %+v, the old bucket has %v, and the active one %v", r, c.eu.keys("c/data/"), c.us.keys("c/tables/"))
		}
		c.discardLate()
		r := c.report()
		if wantFault(t, r, "delete from the active bucket"); r.LateKept || r.DeletedUntil != 0 {
			t.Fatalf("an erasure could be done: %+v", r)
		}
		c.us.intercept(nil)
		c.report()
		if r := c.wantWhole(c.eu); c.us.get(late) != nil || r.DeletedUntil != c.state.Time() {
			t.Errorf("the report is %+v, and the active bucket has %v", r, c.us.keys("c/data/"))
		}
		for _, key := range []string{dead, live, pointer, uploading, writing} {
			if c.us.get(key) == nil {
				t.Errorf("the active bucket has lost %s", key)
			}
		}
	})
}

func TestARestoreInItsOwnBucketLeavesNoLeftovers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newPair(t)
		forgotten := segment.Key("c", segment.Object{Share: topic.DefaultShare, Group: "prod", ID: segment.ID{Incarnation: 1, Session: 1, Sequence: 1}})
		c.eu.set(t, forgotten, "records")
		c.continueAt(c.eu, c.state)
		c.start()
		if c.wantWhole(c.us); c.eu.get(forgotten) == nil {
			t.Error("an object that a better restore may need is deleted")
		}
	})
}

// work leases a task of the default share to a new worker.
func (c *cluster) work(kind controlpb.TaskKind) *controlpb.FinishTaskCommand {
	worker := c.logIn("workers", topic.DefaultShare, controlpb.RoleJobs)
	lease := &controlpb.LeaseTaskCommand{Session: worker, Kind: kind, Share: topic.DefaultShare}
	return &controlpb.FinishTaskCommand{Session: worker, Task: c.apply(&controlpb.Command{Op: &controlpb.Command_LeaseTask{LeaseTask: lease}}).Task.Number}
}

// merge replaces the first segment by a worker's, and returns its key without storing it.
func (c *cluster) merge() (key string) {
	l, finish := c.state.Plan(orders, 0, 1).Locations[0], c.work(controlpb.TaskKind_TASK_KIND_COMPACTION)
	var sum segment.Inputs
	sum.Add(&l)
	finish.Output = &controlpb.CompactedObject{Nonce: make([]byte, len(segment.Nonce{})), Size: 10_000}
	finish.Ranges = []*controlpb.CompactedRange{{
		Partition: &controlpb.Partition{TopicId: orders.Topic[:]}, Offsets: l.Records, Records: l.Records, Length: l.Length, Inputs: uint64(sum),
	}}
	c.apply(&controlpb.Command{Op: &controlpb.Command_FinishTask{FinishTask: finish}})
	merged := c.state.Plan(orders, 0, 1).Locations[0].Object
	if merged == l.Object {
		c.t.Fatal("the merge is refused")
	}
	return segment.Key("c", merged)
}

// deleteGarbage empties the deletion queue, after the delay.
func (c *cluster) deleteGarbage() {
	time.Sleep(c.state.Limits().DeletionDelay + time.Minute)
	c.apply(&controlpb.Command{Op: &controlpb.Command_FinishTask{FinishTask: c.work(controlpb.TaskKind_TASK_KIND_DELETION)}})
	c.state.EachDeadObject(func(o control.DeadObject) bool { c.t.Fatalf("%v still waits", o); return false })
}

func TestLeftoversStayWhileTheirMergeIsMissing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newPair(t)
		replaced := c.produce()
		_, stop := c.start()
		c.wantWhole(c.us)
		merged := c.merge()
		c.report()
		c.deleteGarbage()
		c.report()
		stop()
		c.failOver()
		c.eu.set(t, merged, "only the old bucket has it")
		c.start()
		if wantFault(t, c.report(), "so it keeps the objects"); c.us.get(replaced) == nil {
			t.Error("the only records are deleted")
		}
	})
}

func TestLateRecordsThatWereGivenUpAreNoLongerOffered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, late := newFailover(t)
		_, stop := c.start()
		c.wantWhole(c.eu)
		stop()
		c.failOverTo(c.eu)
		c.start()
		c.report()
		have, err := c.direct(c.eu).Journal(1).Contents(t.Context())
		if must(t, err); c.eu.get(late) != nil || have.Usable() {
			t.Errorf("the active bucket has %v", c.eu.keys(""))
		}
	})
}

func TestAnotherClustersObjectsAreNoLeftovers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, late := newFailover(t)
		marker := segment.MarkerKey("c", topic.DefaultShare)
		must(t, c.us.Store.Delete(t.Context(), marker))
		c.us.set(t, marker, `{"cluster_id":"other"}`)
		c.us.set(t, late, "its records")
		c.start()
		if wantFault(t, c.report(), "belong to another cluster"); c.us.get(late) == nil {
			t.Error("its object is deleted")
		}
	})
}
