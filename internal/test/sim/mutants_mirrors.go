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
}
