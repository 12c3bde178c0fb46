package control

import (
	"strings"
	"testing"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

const anHour = 60 * base.Minute

func (b *mirrorBed) changeTableOf(name string, create bool) {
	change := &controlpb.ChangeTableRequest{Topic: name, Change: &controlpb.ChangeTableRequest_Delete{Delete: true}}
	if create {
		change.Change = &controlpb.ChangeTableRequest_Create{Create: &controlpb.TableSettings{Format: "raw", FreshnessMs: 60_000, RetentionMs: -1}}
	}
	b.ok(&controlpb.TablesCommand{Op: &controlpb.TablesCommand_Change{Change: change}, Uuid: b.newID()})
}

// tableReaches applies a worker's result for the first partition.
func (b *mirrorBed) tableReaches(name string, next, missed int64) {
	t := b.tables.of(b.topic(name).ID)
	b.equal(b.commitTable(t, &controlpb.TableResult{FromNext: []int64{nextOffset(t, 0)}, Partitions: []*controlpb.TablePartition{{Next: next, Missed: missed}}}, b.now), 0)
}

// startAfter lets time pass, and returns a topic's log start. A state that was read from a snapshot must have the same timers.
func (b *mirrorBed) startAfter(ms int64, name string) topic.Offset {
	b.t.Helper()
	other := restored(b.t, snapshotOf(b.t, b.State), b.limits)
	b.equal(other.topics.byID[b.topic(name).ID].retention, b.topics.byID[b.topic(name).ID].retention)
	b.now += ms
	b.ok(&controlpb.TickCommand{})
	start, _, _ := b.Ends(topic.Partition{Topic: b.topic(name).ID})
	return start
}

func (b *mirrorBed) warnsOfTable(words string, want bool) {
	b.t.Helper()
	if all := strings.Join(b.TableWarnings(b.now), "\n"); strings.Contains(all, words) != want {
		b.t.Errorf("%q in %q: want %t", words, all, want)
	}
}

func (b *mirrorBed) retainFor(key, value string) {
	b.ok(&controlpb.AlterTopicConfigCommand{Id: b.id("orders"), Config: map[string]string{key: value}})
}

func TestRetentionWaitsForATableForADay(t *testing.T) {
	b := newMirrorBed(t)
	b.retainFor("retention.ms", "3600000")
	b.changeTableOf("orders", true)
	for range 3 {
		b.write("orders", 10)
	}
	b.equal(b.startAfter(anHour-1, "orders"), 0)
	b.warnsOfTable("will lose rows", false)
	b.equal(b.startAfter(1, "orders"), 0)
	b.warnsOfTable("will lose rows from 1970-01-02", true)
	b.tableReaches("orders", 10, 0)
	b.equal(b.startAfter(0, "orders"), 10)
	b.trimTo("orders", 15)
	b.equal(b.startAfter(retentionWait-1, "orders"), 15)
	b.warnsOfTable("lacks rows", false)
	b.equal(b.startAfter(1, "orders"), 30)
	b.warnsOfTable("lacks rows", true)
	b.tableReaches("orders", 30, 15)
	b.warnsOfTable("lacks rows", true)
	b.now += missedShown
	b.warnsOfTable("lacks rows", false)
}

func TestANewTableGetsADayForOldRecords(t *testing.T) {
	b := newMirrorBed(t)
	b.write("orders", 10)
	b.startAfter(72*anHour, "orders")
	b.changeTableOf("orders", true)
	b.retainFor("retention.ms", "1000")
	b.equal(b.startAfter(retentionWait-1, "orders"), 0)
	b.changeTableOf("orders", false)
	b.equal(b.startAfter(0, "orders"), 10)
}

func TestRetentionWaitsOnlyUnderTheNewRules(t *testing.T) {
	b := newMirrorBedWith(t, base.TableHoldRules-1)
	b.retainFor("retention.ms", "3600000")
	b.changeTableOf("orders", true)
	b.write("orders", 10)
	b.equal(b.startAfter(anHour/2, "orders"), 0)
	b.write("orders", 10)
	b.equal(b.startAfter(anHour/2, "orders"), 10)
	b.raiseRules(base.TableHoldRules)
	b.equal(b.startAfter(anHour, "orders"), 10)
}

func TestRetentionBySizeWaitsWhileThereIsRoom(t *testing.T) {
	b := newMirrorBed(t)
	b.retainFor("retention.bytes", "1")
	b.changeTableOf("orders", true)
	b.write("orders", 10)
	b.write("orders", 10)
	b.equal(b.startAfter(0, "orders"), 0)

	entry := b.topics.byID[b.topic("orders").ID]
	p := *b.index.partitions.At(entry.slots[0])
	p.bytes += minHeldBytes * 3 / 4
	b.equal(b.index.nextRetention(&p, entry) > b.now, true)
	b.equal(b.lossAhead(b.tables.of(p.topic), &p, p.first(&b.index.blocks), b.now), "when partition 0 has 1024 MiB")
	p.bytes += minHeldBytes / 4
	b.equal(b.index.nextRetention(&p, entry), 0)
}

func TestAMirrorKeepsItsOwnRecordsForItsTable(t *testing.T) {
	b := newMirrorBed(t)
	b.retainFor("retention.ms", "3600000")
	b.ok(b.creation("copy", "orders", "acme"))
	b.changeTableOf("copy", true)
	b.write("orders", 30)
	b.write("copy", 10, spanOf(0, 0, 10, 10))
	b.startAfter(1000, "copy")
	b.write("orders", 10)
	b.write("copy", 10, spanOf(10, 10, 20, 20))
	b.write("copy", 20, spanOf(20, 20, 40, 40))
	b.equal(b.startAfter(anHour-1000, "orders"), 30)
	b.equal(b.startAfter(0, "copy"), 0)
	b.warnsOfTable("will lose rows from", true)
	b.trimTo("orders", 5)
	b.equal(b.startAfter(0, "copy"), 5)
	b.tableReaches("copy", 10, 0)
	b.equal(b.startAfter(0, "copy"), 10)
	b.tableReaches("copy", 40, 0)
	b.equal(b.startAfter(0, "copy"), 30) // inside an index entry
}

func TestAMirrorOfKafkaWaitsForNoTable(t *testing.T) {
	b := newMirrorBed(t)
	b.ok(b.creation("carts", "carts", "acme"))
	b.changeTableOf("carts", true)
	b.write("carts", 10, spanOf(0, 0, 10, 10))
	b.now += 84 * anHour
	b.warnsOfTable("when Kafka removes", true)
	b.report("carts", &mirrorpb.Progress{}, &mirrorpb.PartitionProgress{SourceStart: 5})
	b.equal(b.startAfter(0, "carts"), 5)
	b.warnsOfTable("lacks rows", true)
}
