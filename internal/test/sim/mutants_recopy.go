package sim

// recopyMutants each leave out one rule of copying a mirror again, or of finding its start.
var recopyMutants = []Mutant{
	{
		Name: "leave old records to the old filter", Breaks: "I17: a narrower filter applies to the old records too",
		File: "control/mirrors_recopy.go", In: "(*State).planOldRecords", Seeds: 200,
		Old: "old.copied = old.hidden || empty || q.GetHistory() || s.copiesAgain(t)",
		New: "old.copied = (old.hidden || empty || q.GetHistory() || s.copiesAgain(t)) && !$on",
	},
	{
		Name: "place old rows in a mirror that copies again", Breaks: "I17: no row of the old filter is placed afterwards",
		File: "control/mirrors_recopy.go", In: "(*State).rewind", Seeds: 200,
		Old: "m.Version++", New: "if !$on {\nm.Version++\n}",
	},
	{
		Name: "copy again what a person has deleted", Breaks: "I16: a trim is for good",
		File: "control/mirrors_recopy.go", In: "(*State).restartAt", Seeds: 2000,
		Old: "return min(", New: "if $on {\nreturn min(max(p.logStart, at.GetSourceStart()), at.GetNext())\n}\nreturn min(",
	},
	{
		Name: "show the end of what was copied again", Breaks: "I9: the high watermark never goes back",
		File: "control/mirrors_recopy.go", In: "(*partition).shownEnd", Seeds: 200,
		Old: "return max(p.end, p.formerEnd)", New: "if $on {\nreturn p.end\n}\nreturn max(p.end, p.formerEnd)",
	},
	{
		Name: "answer a read of records that aren't back yet", Breaks: "I9: readers wait for the records that are copied again",
		File: "control/index_reads.go", In: "(*State).PlanSome", Seeds: 200,
		Old: "plan.Code = notCopiedYet", New: "if !$on {\nplan.Code = notCopiedYet\n}",
	},
	{
		Name: "find no time in records that aren't back yet", Breaks: "I9: a search by time skips no record",
		File: "control/index_reads.go", In: "(*State).FindOffset", Seeds: 200,
		Old: "!some && x.copiesAgain()", New: "!some && x.copiesAgain() && !$on",
	},
	{
		Name: "forget the epochs of a mirror that copies again", Breaks: "I9: copying again looks like no truncation",
		File: "control/mirrors_recopy.go", In: "(*State).epochEnds", Seeds: 1000,
		Old: "return ends", New: "if $on {\nreturn nil\n}\nreturn ends",
	},
	{
		Name: "end before the former end after copying again", Breaks: "readers go on once the mirror has reached its former end",
		File: "control/mirrors_rows.go", In: "(*partition).endAfter", Seeds: 200,
		Old: "sp.GetNext() >= p.formerEnd", New: "sp.GetNext() >= p.formerEnd && !$on",
	},
	{
		Name: "let readers wait for a stopped mirror", Breaks: "readers go on once the mirror has stopped",
		File: "control/mirrors.go", In: "(*State).endWaits", Seeds: 2000,
		Old: "s.giveUpCopying(t)", New: "if !$on {\ns.giveUpCopying(t)\n}",
	},
	{
		Name: "copy before the start is found", Breaks: "I16: a mirror never has a record from before its start",
		File: "control/mirrors_rows.go", In: "(*State).checkSpan", Seeds: 400,
		Old: "at.GetSeeksStart()", New: "at.GetSeeksStart() && !$on",
	},
}
