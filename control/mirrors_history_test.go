package control

import (
	"testing"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

// newKafkaBed has a mirror of carts with ten records, and Kafka's configs.
func newKafkaBed(t *testing.T, config map[string]string) *mirrorBed {
	b := newMirrorBed(t)
	b.ok(b.creation("carts", "carts", "acme"))
	b.report("carts", &mirrorpb.Progress{SourceConfig: config})
	b.write("carts", 10, spanOf(0, 0, 10, 10))
	return b
}

func (b *mirrorBed) pass(ms int64) {
	b.now += ms
	b.ok(&controlpb.TickCommand{})
}

func (b *mirrorBed) promotion(config map[string]string) *controlpb.MirrorsCommand {
	seen := seenAtKafka(&mirrorpb.SourcePartition{Stable: 10, End: 10})
	seen.Topics[0].Config = config
	return b.change(&controlpb.PromoteMirrors{Topics: []string{"carts"}, Seen: seen})
}

func (b *mirrorBed) keepFor(ms int64) {
	b.ok(b.change(&controlpb.AlterMirror{Topic: "carts", Settings: &mirrorpb.Settings{Group: "export", FreshnessMs: 100, RetentionMs: ms}}))
}

func TestI16TheRetentionThatAMirrorHasCopiedDeletesNothingWhileItFollows(t *testing.T) {
	const all, none = "0 to 10, next 10, missed 0", "10 to 10, next 10, missed 0"
	stop := func(b *mirrorBed) { b.report("carts", &mirrorpb.Progress{Stop: "gone"}) }
	for name, c := range map[string]struct {
		then func(*mirrorBed)
		want string
	}{
		"following":        {func(*mirrorBed) {}, all},
		"after a snapshot": {func(b *mirrorBed) { b.State = restored(b.t, snapshotOf(b.t, b.State), testLimits()) }, all},
		"stopped":          {stop, none},
		"deleted and restored": {func(b *mirrorBed) {
			id := b.id("carts")
			b.ok(mirrorDeletion("carts"))
			b.ok(&controlpb.RestoreTopicCommand{Id: id})
		}, none},
		"kept once stopped": {func(b *mirrorBed) {
			stop(b)
			b.ok(&controlpb.AlterTopicConfigCommand{Id: b.id("carts"), Config: map[string]string{"retention.ms": "-1"}})
		}, all},
		"raised at Kafka":  {func(b *mirrorBed) { b.ok(b.promotion(map[string]string{"retention.ms": "-1"})) }, all},
		"promoted":         {func(b *mirrorBed) { b.ok(b.promotion(b.topic("carts").Overrides)) }, none},
		"its own":          {func(b *mirrorBed) { b.keepFor(5000) }, none},
		"its own, stopped": {func(b *mirrorBed) { b.keepFor(5000); stop(b) }, none},
		"altered once stopped": {func(b *mirrorBed) {
			stop(b)
			b.ok(&controlpb.AlterTopicConfigCommand{Id: b.id("carts"), Config: map[string]string{"retention.ms": "1000"}})
		}, none},
	} {
		t.Run(name, func(t *testing.T) {
			b := newKafkaBed(t, map[string]string{"retention.ms": "1000", "retention.bytes": "0"})
			b.pass(2000)
			b.has("carts", all)
			c.then(b)
			b.pass(9000)
			b.has("carts", c.want)
		})
	}
}

func TestI4AMirrorAppliesItsCopiedRetentionUnderEarlierRules(t *testing.T) {
	for _, raised := range []bool{false, true} {
		b := newMirrorBedWith(t, 11)
		b.ok(b.creation("carts", "carts", "acme"))
		b.report("carts", &mirrorpb.Progress{SourceConfig: map[string]string{"retention.ms": "1000"}})
		span := spanOf(0, 0, 10, 10)
		span.Checksum = 7
		if b.write("carts", 10, span); raised {
			b.raiseRules(Rules)
		}
		b.pass(2000)
		b.equal([]any{b.first("carts").GetStart() == 0, b.first("carts").GetPosition().GetChecksum()}, []any{raised, 0})
	}
}

func TestAPromotionNeedsTheRecordsThatKafkaStillHas(t *testing.T) {
	b := newKafkaBed(t, nil)
	b.keepFor(1000)
	b.pass(2000)
	b.keepFor(0)
	b.refused(b.promotion(nil), "starts at offset 10, and its source at 0: delete the mirror and create it again, or give those records up with isthmus topic trim carts --partition 0 --to 10")
	b.trimTo("carts", 10)
	b.ok(b.promotion(nil))
}

func TestI16ARowContinuesTheLastBatchOfKafka(t *testing.T) {
	b := newKafkaBed(t, nil)
	write := func(at int64, from, to uint32) int16 {
		span := spanOf(at, at, at+1, at+1)
		span.FromChecksum, span.Checksum = from, to
		return b.write("carts", 1, span)
	}
	b.equal([]int16{write(10, 1, 2), write(11, 3, 4), write(11, 2, 4), write(12, 0, 0), write(13, 9, 5)}, []int16{0, mirroring.Stale, 0, 0, 0})
}

func TestI16AMirrorSkipsNoOffsetThatMayHaveBeenATombstone(t *testing.T) {
	deleting := map[string]string{"cleanup.policy": "delete"}
	compacting := func(tombstones string) map[string]string {
		return map[string]string{"cleanup.policy": "compact", "delete.retention.ms": tombstones}
	}
	type step struct {
		after    int64
		config   map[string]string
		complete *int64
	}
	for name, c := range map[string]struct {
		first map[string]string
		steps []step
		skips bool
	}{
		"a backfill of a topic that was compacted once": {deleting, nil, true},
		"caught up without compaction":                  {deleting, []step{{complete: new(int64(0))}}, false},
		"complete since compaction is on":               {deleting, []step{{complete: new(int64(0))}, {10, compacting("9000"), nil}, {10, nil, new(int64(10))}}, true},
		"complete before compaction was on":             {deleting, []step{{complete: new(int64(0))}, {10, compacting("9000"), nil}, {10, nil, new(int64(11))}}, false},
		"turned off in time":                            {compacting("9000"), []step{{9000, deleting, nil}}, true},
		"turned off too late":                           {compacting("9000"), []step{{9001, deleting, nil}}, false},
		"raised too late":                               {compacting("9000"), []step{{9001, compacting("900000"), nil}}, false},
	} {
		t.Run(name, func(t *testing.T) {
			b := newKafkaBed(t, c.first)
			for _, s := range c.steps {
				b.pass(s.after)
				b.report("carts", &mirrorpb.Progress{SourceConfig: s.config}, &mirrorpb.PartitionProgress{CompleteMsAgo: s.complete})
			}
			span := spanOf(10, 11, 12, 12)
			span.Compacted = true
			b.equal(b.write("carts", 1, span) == 0, c.skips)
		})
	}
}

func TestAnIdleMirrorOfKafkaWritesNothingToTheLog(t *testing.T) {
	b := newKafkaBed(t, nil)
	p := &mirrorpb.Progress{}
	b.report("carts", p, &mirrorpb.PartitionProgress{CompleteMsAgo: new(int64(0))})
	if news, _ := b.MirrorNews(b.session, p, b.now+30*24*3_600_000); news != nil {
		t.Error(news)
	}
}
