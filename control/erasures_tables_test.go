package control

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/offsets"
	"github.com/isthmusdata/isthmus/internal/table"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// tableBed is a mirrorBed with a worker that only writes tables. orders has 100 records, and its table the first 50.
type tableBed struct {
	*mirrorBed
	worker uint64
	delay  int64
}

func newTableBed(t *testing.T) *tableBed {
	b := &tableBed{mirrorBed: newMirrorBed(t)}
	b.delay = b.limits.DeletionDelay.Milliseconds()
	for _, share := range []string{"default", "acme"} {
		b.ok(&controlpb.ChangeWallsCommand{Change: &controlpb.WallChange{Change: &controlpb.WallChange_PutGrant{
			PutGrant: &controlpb.Grant{Name: share + "-jobs", Group: "workers", Share: share, Access: controlpb.RoleJobs},
		}}})
	}
	b.worker = b.ok(&controlpb.LoginCommand{GossipKey: []byte("key"), Request: &controlpb.LoginRequest{
		Agent: "w", Group: "workers", Roles: []string{controlpb.RoleJobs}, FeatureLevel: FeatureLevel,
	}}).Login.GetSession()
	b.retainFor("retention.ms", "-1")
	b.write("orders", 100)
	b.changeTableOf("orders", true)
	b.report(b.work(), table.Result{Partitions: []table.Partition{{Next: 50}}})
	return b
}

func (b *tableBed) startErasing(now bool, p *controlpb.ErasedPartition) uint64 {
	b.t.Helper()
	return b.ok(&controlpb.ErasureCommand{Start: &controlpb.StartErasureRequest{
		Token: b.newID(), Incarnation: b.Meta().Incarnation, Now: now,
		Topics: []*controlpb.ErasedTopic{{TopicId: b.id("orders"), Partitions: []*controlpb.ErasedPartition{p}}},
	}}).Number
}

func (b *tableBed) eraseRows(at ...int64) uint64 {
	return b.startErasing(true, &controlpb.ErasedPartition{End: 100, Offsets: offsets.Of(at...)})
}

func (b *tableBed) pass(ms int64) {
	b.now += ms
	b.ok(&controlpb.TickCommand{})
}

// work leases a task, which has no tables if none is due.
func (b *tableBed) work() table.Task {
	b.t.Helper()
	share := b.NextTables(b.worker, b.now, table.Version)
	if share == "" {
		return table.Task{}
	}
	leased := b.ok(&controlpb.LeaseTaskCommand{Session: b.worker, Kind: controlpb.TaskKind_TASK_KIND_TABLES, Share: share})
	task, err := b.TablesTask(b.worker, leased.Task.Number, table.Version)
	if err != nil {
		b.t.Fatal(err)
	}
	return task
}

// report gives all tables of a task the same result. They have done the maintenance, sweep, purge and deletions that they were asked for.
func (b *tableBed) report(task table.Task, r table.Result) {
	b.t.Helper()
	if len(task.Tables) == 0 {
		b.t.Fatal("no table is due")
	}
	var all []table.Result
	for _, w := range task.Tables {
		r.Number, r.FromPointer, r.FromNext = w.Number, w.Pointer, nil
		r.Maintained, r.Swept, r.Purged, r.Deleted = w.Maintain, w.Sweep, w.Purge, len(w.Delete)
		for _, p := range w.Partitions {
			r.FromNext = append(r.FromNext, p.Next)
		}
		all = append(all, r)
	}
	b.ok(&controlpb.TablesCommand{Op: &controlpb.TablesCommand_Finish{Finish: controlpb.EncodeTableResults(b.worker, task.Number, all)}})
}

// rowsGone is the result of a table that has caught up, has lost the rows of an erasure, and has expired the older snapshots.
func rowsGone(erasure uint64, rows int64, garbage ...string) table.Result {
	return table.Result{
		Partitions: []table.Partition{{Next: 100}}, Garbage: garbage, SweptAll: true,
		Erasures: []table.Erasure{{Number: erasure, Rows: rows, ErasureProgress: table.ErasureProgress{Removed: true, Expired: true}}},
	}
}

// tableWaits checks what the tables of a topic wait for, after the state has looked at them. No words mean nothing.
func (b *tableBed) tableWaits(erasure uint64, id []byte, words string) *controlpb.ErasedTable {
	b.t.Helper()
	c := b.erasures.copy(erasure, id)
	b.pass(max(c.GetDue()-b.now, 0))
	c = b.erasures.copy(erasure, id)
	what, _ := b.tableWaitsFor(b.erasures.erasure(erasure), c)
	if done := c.GetTable().GetDeleted() != 0; done != (words == "") || !strings.Contains(what, words) {
		b.t.Fatalf("it waits for %q, want %q: %v", what, words, c.GetTable())
	}
	return c.GetTable()
}

func TestATableIsErasedWhenItsOldFilesAreDeleted(t *testing.T) {
	b := newTableBed(t)
	n := b.startErasing(false, &controlpb.ErasedPartition{End: 100, Offsets: offsets.Of(7, 60), Tombstones: offsets.Of(8, 70)})
	b.equal(b.NextTables(b.worker, b.now, table.ErasureVersion-1), "")
	task := b.work()
	b.equal([]any{task.Tables[0].Erasures[0].Named, task.Tables[0].Skip}, "[map[0:[7 9 60 61 70 71]] map[0:[60 61 70 71]]]")
	b.report(task, table.Result{Erasures: []table.Erasure{{Number: n, Rows: 1, ErasureProgress: table.ErasureProgress{Checked: "x"}}}})
	b.tableWaits(n, b.id("orders"), "rewrite its files")

	task = b.work()
	b.equal(task.Tables[0].Erasures[0].Checked, "x")
	removed := rowsGone(n, 1)
	removed.Erasures[0].Expired = false
	b.report(task, removed)
	b.tableWaits(n, b.id("orders"), "snapshots to expire, by about 1970-01-02")
	b.equal(b.work().Number, 0)

	b.pass(table.History.Milliseconds())
	task = b.work()
	b.equal([]any{task.Tables[0].Sweep, task.Tables[0].Erasures[0].Named}, "[true map[]]")
	b.report(task, rowsGone(n, 0, "data/old")) // its sweep came before the expiry
	b.tableWaits(n, b.id("orders"), "list its old files")

	task = b.work()
	b.equal(task.Tables[0].Waiting, []uint64{table.HashOfName("data/old")})
	b.report(task, rowsGone(n, 0, "data/forgotten"))
	b.pass(b.delay - 1)
	b.report(b.work(), rowsGone(n, 0, "data/later"))
	b.equal(b.erasures.copy(n, b.id("orders")).GetTable().GetDeleted(), 0)
	b.pass(1)
	b.report(b.work(), rowsGone(n, 0))
	b.equal(b.tableWaits(n, b.id("orders"), "").GetRows(), 2)
	b.equal(b.NextTables(b.worker, b.now+anHour, table.ErasureVersion-1), "default")
}

func TestAnErasureWaitsForTheFilesThatHadNoRoom(t *testing.T) {
	b := newTableBed(t)
	n := b.eraseRows(7)
	var many []string
	for i := range table.MaxGarbage {
		many = append(many, fmt.Sprint("data/", i))
	}
	b.report(b.work(), rowsGone(n, 1, many[1:]...))
	b.report(b.work(), rowsGone(n, 0, "data/a", "data/b"))
	b.equal(b.work().Number, 0) // a sweep would be in vain
	b.pass(b.delay)
	some := rowsGone(n, 0)
	some.SweptAll = false
	b.report(b.work(), some)
	b.tableWaits(n, b.id("orders"), "list its old files")
	b.report(b.work(), rowsGone(n, 0))
	b.tableWaits(n, b.id("orders"), "")
}

func TestAnErasureWaitsForTheFilesOfALostTask(t *testing.T) {
	b := newTableBed(t)
	b.pass(base.Minute)
	end := b.work().Time + table.MaxTaskAge.Milliseconds() + b.delay
	n := b.eraseRows(7)
	b.report(b.work(), rowsGone(n, 1))
	b.pass(end - 1 - b.now)
	task := b.work()
	b.pass(1)
	b.report(task, rowsGone(n, 0))
	b.tableWaits(n, b.id("orders"), "list its old files")
	b.report(b.work(), rowsGone(n, 0))
	b.tableWaits(n, b.id("orders"), "")
}

func TestAnErasureWithoutOffsetsWaitsForADeletedTable(t *testing.T) {
	b := newTableBed(t)
	b.pass(base.Minute)
	end := b.work().Time + table.MaxTaskAge.Milliseconds() + b.delay
	b.changeTableOf("orders", false)
	n := b.eraseRows()
	b.pass(b.delay)
	b.report(b.work(), table.Result{})
	b.tableWaits(n, b.id("orders"), "deleted table") // the lost task may still store files
	b.equal(b.work().Number, 0)
	b.pass(end - b.now)
	b.report(b.work(), table.Result{})
	b.tableWaits(n, b.id("orders"), "")
}

func TestARebuiltTableBeginsTheErasureAgain(t *testing.T) {
	b := newTableBed(t)
	n := b.eraseRows(7)
	b.report(b.work(), rowsGone(n, 1))
	b.changeTableOf("orders", false)
	b.changeTableOf("orders", true)
	task := b.work()
	b.equal([]any{task.Tables[0].Skip, task.Tables[0].Erasures[0].Removed}, "[map[0:[7 8]] false]")
	b.report(task, rowsGone(n, 0))
	b.report(b.work(), rowsGone(n, 0))
	b.tableWaits(n, b.id("orders"), "deleted table")
	b.pass(b.delay)
	b.report(b.work(), table.Result{})
	b.equal(b.tableWaits(n, b.id("orders"), "").GetRows(), 1)

	// The topic still has the record, because no worker has rewritten it.
	b.changeTableOf("orders", false)
	b.changeTableOf("orders", true)
	b.equal(b.NextTables(b.worker, b.now, table.ErasureVersion-1), "")
	task = b.work()
	b.equal([]any{task.Tables[0].Skip, task.Tables[0].Erasures}, "[map[0:[7 8]] []]")
}

func TestAPurgedMirrorWaitsForTheTablesOfItsShare(t *testing.T) {
	b := newTableBed(t)
	b.ok(b.creation("copy", "orders", "acme"))
	b.changeTableOf("copy", true)
	b.dropTable(b.topic("copy").ID)
	other := topic.ID{9}
	b.equal(len(b.droppedTables(&controlpb.ErasedCopy{TopicId: other[:], Share: "acme", Purged: true})), 0)
	id := b.id("copy")
	b.ok(mirrorDeletion("copy"))
	n := b.eraseRows(7)
	b.tableWaits(n, id, "deleted table")
	b.equal(len(b.droppedTables(&controlpb.ErasedCopy{TopicId: other[:], Share: "acme", Purged: true})), 1)
	b.pass(b.delay)
	b.report(b.work(), table.Result{})
	b.tableWaits(n, id, "")
}

func TestATaskHasTheOffsetsOfOnlySomeTables(t *testing.T) {
	b := newTableBed(t)
	b.write("orders", 2*tableTaskRanges)
	for _, name := range []string{"copy", "other"} {
		b.ok(b.creation(name, "orders", "acme"))
		b.changeTableOf(name, true)
	}
	b.changeTableOf("orders", false)
	var every offsets.Set
	for i := range int64(tableTaskRanges) {
		every.Add(2*i, 2*i+1)
	}
	b.startErasing(false, &controlpb.ErasedPartition{End: every.End(), Offsets: every})
	for _, want := range []string{"copy", "other", "copy"} {
		b.now++
		task := b.work()
		b.equal([]any{len(task.Tables), task.Tables[0].Topic}, []any{1, want})
		b.report(task, table.Result{})
	}
}

func TestOnlyAFilteredTableKeepsDeletesAtSupersededOffsets(t *testing.T) {
	p := &controlpb.ErasedPartition{Offsets: offsets.Of(1, 2, 3, 9), Superseded: offsets.Of(2, 9), Tombstones: offsets.Of(4)}
	for filtered, want := range map[bool]string{false: "[1 5] []", true: "[1 2 3 5] [2 3]"} {
		if got := fmt.Sprint(namedWithin(&controlpb.ErasedCopy{FilteredKeys: filtered}, p, 0, 9)); got != want {
			t.Errorf("filtered %t: %s", filtered, got)
		}
	}
}

func newPairedTableBed(t *testing.T) *tableBed {
	b := newTableBed(t)
	for share := range b.EachShare {
		b.MoveShare(share, "mem://eu")
	}
	b.ok(pairing(bucketAt("mem://us", "")))
	b.pass(1000)
	return b
}

// end ends an erasure, for which no worker rewrites segments here.
func (b *tableBed) end(n uint64) {
	for _, c := range slices.Collect(b.erasures.copiesOf(n)) {
		b.erasures.changeCopy(n, topic.ID(c.GetTopicId()), func(c *controlpb.ErasedCopy) { c.Due = 0 })
	}
	b.erasures.setEnd(b.erasures.erasure(n), b.now, b.now+offsetsKept)
}

func TestAnErasureThatEndsTwiceLeavesNoTimer(t *testing.T) {
	b := newPairedTableBed(t)
	n := b.eraseRows(7)
	b.end(n)
	b.erasures.forgetOffsets(b.erasures.erasure(n))
	b.end(n)
	b.erasures.forgetOffsets(b.erasures.erasure(n))
	b.equal([]any{b.erasures.erasure(n).GetOffsetsForgotten(), b.erasures.erasure(n).GetForget()}, "[true 0]")
}

func TestAfterASwitchAnErasureWaitsForATableThatWasPurgedBeforeIt(t *testing.T) {
	b := newPairedTableBed(t)
	b.changeTableOf("orders", false)
	b.pass(b.delay)
	b.report(b.work(), table.Result{})
	n := b.eraseRows(7)
	b.pass(soonestLook)
	b.equal(b.erasures.copy(n, b.id("orders")).GetTable() == nil, true)
	b.end(n)
	b.SwapBuckets(nil)
	b.tableWaits(n, b.id("orders"), "files of a deleted table")
}

func TestASwitchPurgesNoDeletedMirror(t *testing.T) {
	b := newPairedTableBed(t)
	b.ok(b.creation("copy", "orders", "acme"))
	b.changeTableOf("copy", true)
	n, id := b.eraseRows(7), b.topic("copy").ID
	b.erasures.changeCopy(n, id, func(c *controlpb.ErasedCopy) { c.Rewritten, c.Table = b.now, &controlpb.ErasedTable{Deleted: b.now} })
	b.end(n)
	b.ok(&controlpb.DeleteTopicCommand{Id: id[:]})
	_, restorable := b.deleted.byID.Get(deletedKey(id))
	b.SwapBuckets(nil)
	b.pass(soonestLook)
	_, still := b.deleted.byID.Get(deletedKey(id))
	b.equal([]bool{restorable, still}, "[true true]")
}

func TestAnErasureSweepsItsTableAgainAfterASwitch(t *testing.T) {
	b := newPairedTableBed(t)
	n := b.eraseRows(7)
	b.report(b.work(), rowsGone(n, 1))
	b.report(b.work(), rowsGone(n, 0))
	b.tableWaits(n, b.id("orders"), "")
	b.end(n)

	b.SwapBuckets(nil)
	b.State = restored(t, snapshotOf(t, b.State), b.Limits())
	b.equal(b.erasures.erasure(n).GetEnded(), 0)
	b.tableWaits(n, b.id("orders"), "list its old files")
	b.report(b.work(), rowsGone(n, 0, "data/left"))
	b.tableWaits(n, b.id("orders"), "delete")
	b.pass(b.delay)
	b.report(b.work(), rowsGone(n, 0))
	b.equal(b.tableWaits(n, b.id("orders"), "").GetRows(), 1)
}

func TestAfterASwitchAnErasureWaitsForTheDroppedTableOfADeletedMirror(t *testing.T) {
	b := newPairedTableBed(t)
	b.ok(b.creation("copy", "orders", "acme"))
	b.changeTableOf("copy", true)
	n, id := b.eraseRows(7), b.topic("copy").ID
	b.changeTableOf("copy", false)
	b.erasures.changeCopy(n, id, func(c *controlpb.ErasedCopy) { c.Rewritten, c.Table = b.now, &controlpb.ErasedTable{Deleted: b.now} })
	b.end(n)
	b.ok(&controlpb.DeleteTopicCommand{Id: id[:]})
	b.SwapBuckets(nil)
	b.tableWaits(n, id[:], "files of a deleted table")
	_, restorable := b.deleted.byID.Get(deletedKey(id))
	b.equal(restorable, true)
}
