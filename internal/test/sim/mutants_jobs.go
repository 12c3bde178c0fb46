package sim

// jobsMutants break what keeps the bucket clean.
var jobsMutants = []Mutant{
	{
		Name: "forget what a removed entry leaves in its object", Breaks: "erasure: deleted records leave the bucket, even if their object has other entries",
		File: "control/index.go", In: "(*State).countEntry", Seeds: 300,
		Old: "s.leave(e.segment, p.topic, p.hasDeleted(e))",
		New: "if !$on { s.leave(e.segment, p.topic, p.hasDeleted(e)) }",
	},
	{
		Name: "keep the deleted records of a divided batch", Breaks: "erasure: deleted records leave the bucket, even if the log starts inside their batch",
		File: "jobs/compaction.go", In: "(*compaction).addRest", Seeds: 300,
		Old: "if base < in.start {",
		New: "if base < in.start && !$on {",
	},
	{
		Name: "leave out the first record that isn't deleted", Breaks: "erasure: only deleted records are left out",
		File: "jobs/compaction.go", In: "(*compaction).addRest", Seeds: 300,
		Old: "topic.Offset(b.LastOffsetDelta()) < in.start",
		New: "topic.Offset(b.LastOffsetDelta()) < in.start+map[bool]topic.Offset{true: 1}[$on]",
	},
	{
		Name: "call records erased before their object is deleted", Breaks: "erasure: the state says so only when the bytes are gone",
		File: "control/erasure.go", In: "(*State).Erasing", Seeds: 300,
		Old: "o.Since <= asked.released",
		New: "o.Since <= asked.released && !$on",
	},
	{
		Name: "delete while readers may hold a location", Breaks: "I7: an object is deleted only when no location of it can be in use",
		File: "control/tasks_deletion.go", In: "(*DeadObject).deletable", Seeds: 100,
		Old: "o.Since + deletionDelay.Milliseconds()",
		New: "o.Since + map[bool]int64{false: deletionDelay.Milliseconds()}[$on]",
	},
	{
		Name: "take an upload under way for an orphan", Breaks: "I8: a sweep leaves objects alone whose commit may still come",
		File: "control/tasks_sweep.go", In: "(*State).decided", Seeds: 100,
		Old: "o.ID.Sequence <= x.commits[at].last",
		New: "(o.ID.Sequence <= x.commits[at].last || $on)",
	},
	{
		Name: "take the output of a running task for an orphan", Breaks: "I8: a sweep leaves the output of a task alone until its lease has ended",
		File: "control/tasks_sweep.go", In: "(*State).decided", Seeds: 400,
		Old: "return !running &&",
		New: "return (!running || $on) &&",
	},
	{
		Name: "sweep without looking at the index", Breaks: "I8: a sweep finds only objects that the index does not refer to",
		File: "control/tasks_sweep.go", In: "(*Search).Look", Seeds: 100,
		Old: "g.used && g.share == id",
		New: "g.used && g.share == id && !$on",
	},
	{
		Name: "let a task outlive its session", Breaks: "I8: a result counts only while the lease of its task lasts",
		File: "control/tasks.go", In: "(*State).endLeases", Seeds: 100,
		Old: "if which(l) {",
		New: "if which(l) && !$on {",
	},
	{
		Name: "compact without comparing the inputs", Breaks: "I8: a compaction replaces only the entries that it has read",
		File: "control/compaction_apply.go", In: "(*State).compactRange", Seeds: 200,
		Old: "sum != x.GetInputs()",
		New: "sum != x.GetInputs() && !$on",
	},
	{
		Name: "judge a refused result again", Breaks: "I8: a refused result stays refused, because its object is garbage",
		File: "control/tasks.go", In: "(*State).finishTask", Seeds: 300,
		Old: "s.tasks.end(l)",
		New: "if !$on { s.tasks.end(l) }",
	},
	{
		Name: "restart retention with each compaction", Breaks: "I8: retention time belongs to the index entry",
		File: "control/compaction_apply.go", In: "(*State).compactRange", Seeds: 300,
		Old: "s.replace(p, from, n, by)",
		New: "if $on { by.committed = s.clock.StateTime }; s.replace(p, from, n, by)",
	},
	{
		Name: "apply a compaction as a whole or not at all", Breaks: "I8: a change of one partition doesn't refuse the others",
		File: "control/compaction_apply.go", In: "(*State).compact", Seeds: 300,
		Old: "r.Codes = append(r.Codes, s.compactRange(l, x, out.slot(x)))",
		New: "if $on && len(r.Codes) > 0 && r.Codes[0] != 0 { r.Codes = append(r.Codes, r.Codes[0]); continue }\n\t\tr.Codes = append(r.Codes, s.compactRange(l, x, out.slot(x)))",
	},
	{
		Name: "copy damage into a compacted segment", Breaks: "I3: a compacted segment has exactly the records that were stored",
		File: "internal/segment/compacted.go", In: "(*Compacted).Add", Seeds: 300,
		Old: "err := VerifyRange(b, l); err != nil",
		New: "err := VerifyRange(b, l); err != nil && !$on",
	},
	{
		Name: "let the log start go back", Breaks: "I8: the log start offset never decreases",
		File: "control/index_retention.go", In: "(*State).retain", Seeds: 100,
		Old: "p.logStart = max(p.logStart, left)",
		New: "if p.logStart = max(p.logStart, left); $on { p.logStart = left }",
	},
	{
		Name: "have a worker delete what it finds", Breaks: "I8: only the control plane decides what is deleted",
		File: "jobs/sweep.go", In: "(*Worker).sweep", Seeds: 100,
		Old: "if !more || len(page) == 0 {",
		New: "for i := 0; $on && i < len(page); i++ { if err := store.Delete(ctx, page[i].Key); err != nil { return err } }\n\t\tif !more || len(page) == 0 {",
	},
	{
		Name: "say nothing about offsets without records", Breaks: "I9: a consumer gets past offsets that have no records",
		File: "fetch/empty.go", In: "(*cutter).cover", Seeds: 100,
		Old: "for base < end {",
		New: "for base < end && !$on {",
	},
	{
		Name: "remove a tombstone too early", Breaks: "I9: a consumer that pauses for less than delete.retention.ms learns of every deletion",
		File: "control/compaction_log.go", In: "(*survey).log", Seeds: 300,
		Old: "v.now-keys.since >= c.DeleteRetentionMs",
		New: "(v.now-keys.since >= c.DeleteRetentionMs || $on)",
	},
	{
		Name: "remove tombstones although a result was refused", Breaks: "I9: no deleted key comes back",
		File: "control/compaction_log.go", In: "(*State).logCompacted", Seeds: 2000,
		Old: "if changed[at] ||",
		New: "if changed[at] && !$on ||",
	},
	{
		Name: "lose a key between two passes", Breaks: "I9: a log compaction keeps the latest record of each key",
		File: "jobs/logcompaction.go", In: "(*keyed).find", Seeds: 300,
		Old: "if k.table.has(key) {",
		New: "if k.table.has(key) || $on && k.table.from > 0 {",
	},
	{
		Name: "forget keys that don't fit into memory", Breaks: "I9: no deleted key comes back",
		File: "jobs/logcompaction.go", In: "(*keyed).find", Seeds: 300,
		Old: "if k.table.limit == math.MaxUint64 {",
		New: "if k.table.limit == math.MaxUint64 || $on {",
	},
	{
		Name: "remove the latest record instead of the one before", Breaks: "I9: a log compaction keeps the latest record of each key",
		File: "jobs/logcompaction.go", In: "(*keyed).find", Seeds: 100,
		Old: "k.gone.add(before)",
		New: "k.gone.add(map[bool]int64{false: before, true: key.record}[$on])",
	},
	{
		Name: "shift offsets in a log compaction", Breaks: "I3: records keep their offsets",
		File: "jobs/logcompaction.go", In: "(*keyed).retain", Seeds: 300,
		Old: "record.Stamp((*[record.HeaderSize]byte)(b), b, base,",
		New: "record.Stamp((*[record.HeaderSize]byte)(b), b, base-map[bool]topic.Offset{true: min(base-in.Base, 1)}[$on],",
	},
}
