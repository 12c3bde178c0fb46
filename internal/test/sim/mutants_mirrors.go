package sim

// mirrorMutants each leave out one rule of mirrors.
var mirrorMutants = []Mutant{
	{
		Name: "mirror a row after an abandoned one", Breaks: "I16: a row starts at next",
		File: "control/mirrors_rows.go", In: "(*State).checkSpan", Seeds: 40,
		Old: "sp.GetFrom() != at.GetNext()", New: "sp.GetFrom() != at.GetNext() && !($on && sp.GetFrom() > at.GetNext())",
	},
	{
		Name: "mirror a row from before a restore", Breaks: "I16: a row was read in the current incarnation",
		File: "control/mirrors_rows.go", In: "(*State).checkSpan", Seeds: 500,
		Old: "sp.GetIncarnation() != s.limits.Meta.Incarnation", New: "sp.GetIncarnation() != s.limits.Meta.Incarnation && !$on",
	},
	{
		Name: "mirror with a replaced filter", Breaks: "I16: a row names the current filter",
		File: "control/mirrors_rows.go", In: "(*State).checkSpan", Seeds: 200,
		Old: "sp.GetVersion() != m.GetVersion()", New: "sp.GetVersion() != m.GetVersion() && !$on",
	},
	{
		Name: "splice two histories of Kafka", Breaks: "I16: a row continues the leader epoch of its partition",
		File: "control/mirrors_rows.go", In: "(*State).checkSpan", Seeds: 500,
		Old: "sp.GetFromEpoch() != at.GetEpoch()", New: "sp.GetFromEpoch() != at.GetEpoch() && !$on",
	},
	{
		Name: "mirror what is before the chosen start", Breaks: "I16: a mirror has nothing from before its start",
		File: "control/mirrors_start.go", In: "(*State).startLater", Seeds: 40,
		Old: "n.starts[i].Offset = max(start, n.starts[i].GetOffset())", New: "if !$on { n.starts[i].Offset = max(start, n.starts[i].GetOffset()) }",
	},
	{
		Name: "mirror the whole batch in which a mirror starts", Breaks: "I16: a mirror has nothing from before its start",
		File: "internal/mirroring/rows/builder.go", In: "(*Builder).examine", Seeds: 200,
		Old: "base < b.at.next", New: "base < b.at.next && !$on",
	},
	{
		Name: "leave next behind a trim", Breaks: "erasure: a trim beyond next moves next",
		File: "control/mirrors_follow.go", In: "(*State).followStart", Seeds: 100,
		Old: "start <= at.GetNext()", New: "start <= at.GetNext() || $on",
	},
	{
		Name: "trim a mirror into a gap", Breaks: "a reader that has missed nothing stays in range: the log start doesn't enter a gap",
		File: "control/mirrors_follow.go", In: "(*State).beforeGap", Seeds: 100,
		Old: "e.records > 0", New: "e.records > 0 || $on",
	},
	{
		Name: "begin a merge with a gap", Breaks: "a reader that has missed nothing stays in range: no merge begins with a gap",
		File: "control/mirrors_follow.go", In: "(*State).keepsGap", Seeds: 500,
		Old: "e.records == 0", New: "e.records == 0 && !$on",
	},
	{
		Name: "promote during a transaction", Breaks: "promotion: the last stable offset is the end",
		File: "control/mirrors_promote.go", In: "(*State).checkPromotion", Seeds: 100,
		Old: "p.GetStable() != p.GetEnd()", New: "p.GetStable() != p.GetEnd() && !$on",
	},
	{
		Name: "promote a mirror that is behind", Breaks: "promotion: the topic has all that Kafka had",
		File: "control/mirrors_promote.go", In: "(*State).checkPromotion", Seeds: 100,
		Old: "next != p.GetStable()", New: "next != p.GetStable() && !$on",
	},
	{
		Name: "mirror into a promoted topic", Breaks: "promotion: a promoted topic takes no mirrored rows",
		File: "control/mirrors_rows.go", In: "(*State).checkSpan", Seeds: 100,
		Old: "m.GetState() != following", New: "m.GetState() != following && !($on && m.GetState() == promoted)",
	},
	{
		Name: "stop watching at the promotion", Breaks: "promotion: later records at Kafka are reported",
		File: "control/mirrors_agents.go", In: "(*State).attends", Seeds: 100,
		Old: "m.GetState() != stopped", New: "m.GetState() != stopped && !($on && m.GetState() == promoted)",
	},
	{
		Name: "import a group with members", Breaks: "import: the consumer group has no members at Kafka",
		File: "control/mirrors_promote.go", In: "mirrorChange.importPositions", Seeds: 100,
		Old: "q.GetSeen().GetMembers() > 0", New: "q.GetSeen().GetMembers() > 0 && !$on",
	},
	{
		Name: "import a position beyond next", Breaks: "import: a position is at most next",
		File: "control/mirrors_promote.go", In: "(*State).positionsIn", Seeds: 100,
		Old: "p.GetPosition() > next", New: "p.GetPosition() > next && !$on",
	},
	{
		Name: "import a position twice", Breaks: "import: the consumer group has no position here yet",
		File: "control/mirrors_promote.go", In: "(*State).positionsIn", Seeds: 100,
		Old: "case hasPosition", New: "case hasPosition && !$on",
	},
	{
		Name: "mirror aborted records", Breaks: "I16: a mirror has only committed records",
		File: "internal/mirroring/rows/fetched.go", In: "(*aborts).hides", Seeds: 40,
		Old: "return aborted", New: "return aborted && !$on",
	},
	{
		Name: "let a mirror apply the retention that it has copied", Breaks: "I16: a mirror follows its source's log start",
		File: "control/index_retention.go", In: "(*State).retentionOf", Seeds: 100,
		Old: "m.GetState() == following", New: "m.GetState() == following && !$on",
	},
	{
		Name: "let a stopped mirror of Kafka keep its records for ever", Breaks: "a stopped mirror of Kafka applies the retention that it has copied",
		File: "control/mirrors_follow.go", In: "(*State).dropCopiedRetention", Seeds: 500,
		Old: "s.rules >= base.StoppedMirrorRules", New: "s.rules >= base.StoppedMirrorRules && !$on",
	},
	{
		Name: "let readers wait at the end of a stopped mirror", Breaks: "a reader gets an error at the end of a stopped mirror",
		File: "control/mirrors_stops.go", In: "(*State).getsNoMore", Seeds: 500,
		Old: "m.GetState() == stopped", New: "m.GetState() == stopped && !$on",
	},
	{
		Name: "refuse the records of a stopped mirror", Breaks: "a stopped mirror stays readable",
		File: "control/mirrors_stops.go", In: "(*State).RefuseAtStop", Seeds: 500,
		Old: "q.Offset == plan.HighWatermark", New: "(q.Offset == plan.HighWatermark || $on)",
	},
	{
		Name: "promote with a retention that Kafka no longer has", Breaks: "promotion: the topic gets Kafka's present configs",
		File: "control/mirrors_promote.go", In: "mirrorChange.promote", Seeds: 500,
		Old: "len(x.config) > 0", New: "len(x.config) > 0 && !$on",
	},
	{
		Name: "promote a mirror that starts after its source", Breaks: "promotion: the topic has all that Kafka had",
		File: "control/mirrors_promote.go", In: "(*State).checkPromotion", Seeds: 500,
		Old: "!meant", New: "!meant && !$on",
	},
	{
		Name: "continue after Kafka has gone back in time", Breaks: "I16: Kafka still has the last batch",
		File: "internal/mirroring/rows/history.go", In: "(*Builder).Compare", Seeds: 300,
		Old: "now != b.at.checksum", New: "now != b.at.checksum && !$on",
	},
	{
		Name: "splice two histories with one leader epoch", Breaks: "I16: a row continues the last batch of its partition",
		File: "control/mirrors_rows.go", In: "(*State).checkSpan", Seeds: 500,
		Old: "sp.GetFromChecksum() != at.GetChecksum()", New: "sp.GetFromChecksum() != at.GetChecksum() && !$on",
	},
	{
		Name: "trust the cleanup.policy that a mirror has stored", Breaks: "I16: Kafka's present configs count too",
		File: "internal/mirroring/rows/history.go", In: "MissedTombstones", Seeds: 1000,
		Old: "c.Cleanup.Keyed()", New: "c.Cleanup.Keyed() && !($on && c != configs[0])",
	},
	{
		Name: "skip offsets of a topic that was never seen compacted", Breaks: "I16: without compaction, no offset is missing",
		File: "control/mirrors_agents.go", In: "(*State).wholeChanges", Seeds: 1000,
		Old: "at.GetCompleteAt() != 0", New: "at.GetCompleteAt() != 0 && !$on",
	},
	{
		Name: "forget the delete.retention.ms that Kafka had", Breaks: "I16: a mirror that was behind for too long skips no offset",
		File: "control/mirrors_follow.go", In: "(*State).cleanupChanged", Seeds: 1000,
		Old: "complete != 0", New: "complete != 0 && !$on",
	},
	{
		Name: "place a row that skips offsets by an old position", Breaks: "I16: the state refuses missing offsets too",
		File: "control/mirrors_rows.go", In: "(*State).checkSpan", Seeds: 1000,
		Old: "sp.GetCompacted()", New: "sp.GetCompacted() && !$on",
	},
}
