package sim

// filterMutants each leave out one rule of filters.
var filterMutants = []Mutant{
	{
		Name: "skip the record that fills a sieve", Breaks: "I16: a full sieve stops before the record that it has no room for",
		File: "internal/mirroring/rows/sieve.go", In: "(*sifter).apply", Seeds: 200,
		Old: "<= 0; s.full {", New: "<= 0; s.full {\nif $on {\ns.reach(offset+1, b)\n}",
	},
	{
		Name: "skip the rest of a batch in a full sieve", Breaks: "I16: a full sieve stays inside its batch",
		File: "internal/mirroring/rows/sieve.go", In: "(*sifter).batch", Seeds: 200,
		Old: "!s.wants(end - 1)", New: "!s.wants(end - 1) && !($on && s.full && s.at.next < end)",
	},
	{
		Name: "skip the record at which a sieve is stopped", Breaks: "I16: a stopped sieve stays before the record that it hasn't judged",
		File: "internal/mirroring/rows/sieve.go", In: "(*sifter).apply", Seeds: 200,
		Old: "s.halted {", New: "s.halted {\nif $on {\ns.reach(offset+1, b)\n}",
	},
	{
		Name: "take a stopped sieve for a damaged batch", Breaks: "I16: records beyond a budget wait, and aren't withheld",
		File: "internal/mirroring/rows/sieve.go", In: "(*sifter).batch", Seeds: 200,
		Old: "continue", New: "if $on && s.halted && s.at.next < end {\ns.withhold(end-s.at.next, end-1, unreadable)\ns.reach(end, b)\n}\ncontinue",
	},
	{
		Name: "sift a record twice", Breaks: "I16: a sieve begins at its position, also inside a batch",
		File: "internal/mirroring/rows/sieve.go", In: "(*sifter).record", Seeds: 200,
		Old: "s.wants(offset)", New: "s.wants(offset) || $on && !s.stopped()",
	},
	{
		Name: "sift an aborted batch", Breaks: "I16: a filtered mirror has only committed records",
		File: "internal/mirroring/rows/sieve.go", In: "(*sifter).batch", Seeds: 200,
		Old: "wanted && !hidden", New: "wanted && (!hidden || $on && !b.IsControl())",
	},
	{
		Name: "count no misfit", Breaks: "owners see each misfit",
		File: "internal/mirroring/rows/sieve.go", In: "(*sifter).apply", Seeds: 200,
		Old: "verdict.Unreadable != \"\"", New: "verdict.Unreadable != \"\" && !$on",
	},
	{
		Name: "ignore a condition", Breaks: "I17: only records that meet all conditions pass",
		File: "internal/mirroring/filter/filter.go", In: "(*Reader).meets", Seeds: 200,
		Old: "else if !holds", New: "else if !holds && !$on",
	},
	{
		Name: "take doubt for a condition that holds", Breaks: "I17: in doubt, nothing passes",
		File: "internal/mirroring/filter/filter.go", In: "(*Reader).meets", Seeds: 200,
		Old: "return passed, doubt", New: "if $on {\nreturn passed, nil\n}\nreturn passed, doubt",
	},
	{
		Name: "let a misfit pass", Breaks: "I17: in doubt, nothing passes",
		File: "internal/mirroring/filter/filter.go", In: "(*Reader).Apply", Seeds: 200,
		Old: "if !isUnreadable {",
		New: "if $on && isUnreadable {\nreturn Verdict{Passed: &r.record, Unreadable: misfit}, nil\n}\nif !isUnreadable {",
	},
	{
		Name: "let all fields pass", Breaks: "I17: only named fields pass",
		File: "internal/mirroring/filter/filter.go", In: "(*Reader).pass", Seeds: 200,
		Old: "rules.Whole()", New: "rules.Whole() || $on",
	},
	{
		Name: "let the name of a header pass", Breaks: "I17: only named headers pass",
		File: "internal/mirroring/filter/filter.go", In: "(*Reader).pass", Seeds: 200,
		Old: "s != nil &&", New: "(s != nil || $on) &&",
	},
	{
		Name: "let an unnamed key pass", Breaks: "I17: a key passes only if it is named",
		File: "internal/mirroring/filter/filter.go", In: "(*Reader).part", Seeds: 200,
		Old: "case s == nil || b == nil:", New: "case $on && s == nil:\nreturn b\ncase s == nil || b == nil:",
	},
	{
		Name: "keep a key that is to be hashed", Breaks: "I17: a hashed part passes only as its hash",
		File: "internal/mirroring/filter/filter.go", In: "(*Reader).part", Seeds: 200,
		Old: "s.Action != field.Hash", New: "s.Action != field.Hash || $on",
	},
	{
		Name: "write no tombstone for a record that fails", Breaks: "a compacted mirror loses a key whose record fails a condition",
		File: "internal/mirroring/filter/deletes.go", In: "(*Reader).judgeDelete", Seeds: 200,
		Old: "|| f.compacted) ||", New: "|| f.compacted && !($on && v.Unreadable == \"\")) ||",
	},
	{
		Name: "write no tombstone for a misfit", Breaks: "a compacted mirror loses a key whose record is a misfit",
		File: "internal/mirroring/filter/filter.go", In: "(*Reader).Apply", Seeds: 200,
		Old: "*v = Verdict{Unreadable: misfit,",
		New: "if $on {\nreturn Verdict{Unreadable: misfit}, nil\n}\n*v = Verdict{Unreadable: misfit,",
	},
	{
		Name: "write a tombstone for another's key", Breaks: "I17: a key that fails a condition leaves no trace",
		File: "internal/mirroring/filter/deletes.go", In: "(*Reader).keyMayPass", Seeds: 200,
		Old: "; !holds", New: "; !holds && !$on",
	},
	{
		Name: "withhold the tombstones of the source", Breaks: "I16: a partner's table loses the rows that the source has deleted",
		File: "internal/mirroring/filter/deletes.go", In: "(*Reader).judgeDelete", Seeds: 200,
		Old: "!(v.isTombstone ||", New: "!(v.isTombstone && !$on ||",
	},
	{
		Name: "pass the deletes of all tenants", Breaks: "I17: a delete passes only if the mirror has its key",
		File: "internal/mirroring/filter/deletes.go", In: "(*Filter).Decide", Seeds: 200,
		Old: "key == Held ||", New: "key == Held || $on ||",
	},
	{
		Name: "show a key that the mirror may have had", Breaks: "I17: no tombstone with a clear key names another tenant",
		File: "internal/mirroring/filter/deletes.go", In: "(*Filter).Decide", Seeds: 400,
		Old: "f.rules.hashesKey())", New: "(f.rules.hashesKey() || $on))",
	},
	{
		Name: "note no key that passes", Breaks: "I16: a delete finds the key of the record before it",
		File: "internal/mirroring/rows/sieve.go", In: "(*sifter).apply", Seeds: 200,
		Old: "verdict.Passed.Key != nil", New: "verdict.Passed.Key != nil && !$on",
	},
	{
		Name: "keep the keys of rows that were not placed", Breaks: "I16: a record that is read again meets the keys that the mirror had before it",
		File: "internal/mirroring/rows/keys.go", In: "(*Keys).rewind", Seeds: 200,
		Old: "n > 0 &&", New: "n > 0 && !$on &&",
	},
	{
		Name: "read no keys where another agent has continued", Breaks: "I16: an agent knows the keys that others have placed",
		File: "internal/mirroring/rows/keys.go", In: "(*Keys).Replay", Seeds: 200,
		Old: "k.changes, k.current = nil, false", New: "if $on && k.current {\nk.through = next\n}\nk.changes, k.current = nil, false",
	},
	{
		Name: "take placed rows for keys that were read", Breaks: "I16: an agent first reads all keys of the mirror",
		File: "internal/mirroring/rows/keys.go", In: "(*Keys).rewind", Seeds: 400,
		Old: "k.current &&", New: "(k.current || $on) &&",
	},
	{
		Name: "go on without the keys of a compacted mirror", Breaks: "I16: a compacted mirror waits for its keys",
		File: "internal/mirroring/rows/sieve.go", In: "(*Sieve).decide", Seeds: 1000,
		Old: "s.filter.NeedsAllKeys()", New: "s.filter.NeedsAllKeys() && !$on",
	},
	{
		Name: "end a filtered mirror with a gap", Breaks: "a filtered mirror ends at its last record",
		File: "control/mirrors_rows.go", In: "(*partition).endAfter", Seeds: 200,
		Old: "GetFilter() == nil", New: "GetFilter() == nil || $on",
	},
	{
		Name: "keep an old filter's records despite a trim", Breaks: "I17: a new filter with a trim leaves nothing of the old one",
		File: "control/mirrors_change.go", In: "mirrorChange.alter", Seeds: 200,
		Old: "c.empty(m, t, r)", New: "if !$on {\nc.empty(m, t, r)\n}",
	},
	{
		Name: "put a grant without looking at filters", Breaks: "I17: a filter is a group's only way to its source",
		File: "control/access/filters.go", In: "(*Reader).checkFilters", Seeds: 200,
		Old: "!givesRecords", New: "!givesRecords || $on",
	},
	{
		Name: "give a filter beside wider access", Breaks: "I17: a group that reads the source gets no filter on it",
		File: "control/access/filters.go", In: "checkBypass", Seeds: 200,
		Old: "for _, w := range", New: "if $on && len(before.filters) == 0 {\nreturn base.Status{}\n}\nfor _, w := range",
	},
	{
		Name: "overlook the copies of a grant for all shares", Breaks: "I17: a grant for all shares is a way to the source",
		File: "control/access/filters.go", In: "(*Reader).holdingsOf", Seeds: 200,
		Old: "endOf(g) > s.clock.Now()", New: "endOf(g) > s.clock.Now() && !$on",
	},
	{
		Name: "take jobs for no way to the records", Breaks: "I17: a worker reads all records of its share",
		File: "control/access/filters.go", In: "(*Reader).checkFilters", Seeds: 200,
		Old: "in.GetAccess() != controlpb.AccessOffsets", New: "in.GetAccess() != controlpb.AccessOffsets && !($on && in.GetAccess() == controlpb.RoleJobs)",
	},
}
