package sim

// tableMutants break that each record is in its table exactly once, and that a table has the files that it needs.
var tableMutants = []Mutant{
	{
		Name: "store a table's pointer without its offsets", Breaks: "I13: pointer and offsets change together",
		File: "control/tables_commit.go", In: "(*State).commitTable", Seeds: 20,
		Old: "to.GetFirst(), to.GetNext(),",
		New: "to.GetFirst(), map[bool]int64{false: to.GetNext(), true: p.GetNext()}[$on],",
	},
	{
		Name: "report the offsets of rows that were not stored", Breaks: "I13: a table passes only records whose rows are in its snapshot",
		File: "jobs/tables.go", In: "(*tableJob).end", Seeds: 60,
		Old: "r := j.result",
		New: "r := j.result; if $on { r.Partitions = j.partitions }",
	},
	{
		Name: "convert a merged location from its start", Breaks: "I13: a table has no record twice",
		File: "jobs/tables_append.go", In: "(*tableJob).add", Seeds: 60,
		Old: "p, plan := &j.partitions[index], &j.Plans[index]",
		New: "p, plan := &j.partitions[index], &j.Plans[index]; if $on { p.Next = min(p.Next, in.Base) }",
	},
	{
		Name: "give aborted records rows", Breaks: "I13: a table has only committed records",
		File: "jobs/tables_append.go", In: "aborted", Seeds: 20,
		Old: "b.IsTransactional() &&",
		New: "b.IsTransactional() && !$on &&",
	},
	{
		Name: "write a table past an open transaction", Breaks: "I13: a table ends at the last stable offset",
		File: "control/tables_tasks.go", In: "(*State).tableWork", Seeds: 20,
		Old: "plan.Locations = slices.DeleteFunc(",
		New: "if $on { plan.LastStable = plan.HighWatermark }; plan.Locations = slices.DeleteFunc(",
	},
	{
		Name: "skip a location that a table can't read", Breaks: "I13: a table never leaves out records on its own",
		File: "jobs/tables_append.go", In: "(*tableJob).add", Seeds: 400,
		Old: "j.stopped[index] = true",
		New: "j.stopped[index] = !$on",
	},
	{
		Name: "compact a log before its table has the records", Breaks: "I13: the table of a compacted topic has all changes",
		File: "control/tables_tasks.go", In: "(*State).tableNeeds", Seeds: 100,
		Old: "t != nil &&",
		New: "t != nil && !$on &&",
	},
	{
		Name: "keep deleted rows in the file at the edge", Breaks: "a table follows DeleteRecords",
		File: "jobs/tables_maintain.go", In: "(*tableJob).hasDeleted", Seeds: 60,
		Old: "o.Partition >= 0 &&",
		New: "o.Partition >= 0 && !$on &&",
	},
	{
		Name: "let a table's rows expire with the topic's", Breaks: "a table keeps rows for its own retention",
		File: "jobs/tables_maintain.go", In: "(*tableJob).keptFrom", Seeds: 60,
		Old: "keep == table.Forever ||",
		New: "keep == table.Forever && !$on ||",
	},
	{
		Name: "delete a table's files while queries may read them", Breaks: "I7: files stay for the deletion delay",
		File: "control/tables_tasks.go", In: "(*State).tableDue", Seeds: 200,
		Old: "s.limits.DeletionDelay.Milliseconds()",
		New: "map[bool]int64{false: s.limits.DeletionDelay.Milliseconds()}[$on]",
	},
	{
		Name: "delete the files of a deleted table only once", Breaks: "I8: files that a frozen worker stores late are deleted too",
		File: "control/tables_commit.go", In: "(*State).finishTables", Seeds: 400,
		Old: "l.since >= t.GetDropped()+purgeAgain",
		New: "(l.since >= t.GetDropped()+purgeAgain || $on)",
	},
	{
		Name: "let a task store a table's files days after it began", Breaks: "I8: no file is stored after the last deletion of its table",
		File: "jobs/tables.go", In: "retrying.PutNew", Seeds: 2500,
		Old: "s.w.deps.WallClock().After(s.deadline)",
		New: "s.w.deps.WallClock().After(s.deadline) && !$on",
	},
	{
		Name: "give rows to an open batch that begins before the log start", Breaks: "I13: a table has only committed records",
		File: "jobs/tables_append.go", In: "(*tableJob).add", Seeds: 400,
		Old: "max(base, p.Next) < plan.LastStable",
		New: "(max(base, p.Next) < plan.LastStable || $on && base < plan.LastStable)",
	},
	{
		Name: "sweep a table without looking at older snapshots", Breaks: "I8: a sweep finds only files that no kept snapshot needs",
		File: "internal/table/iceberg/table.go", In: "(*Table).Referenced", Seeds: 100,
		Old: "s := &t.meta.Snapshots[i]",
		New: "s := &t.meta.Snapshots[i]; if $on { s = t.current() }",
	},
	{
		Name: "expire files that a merged manifest still has", Breaks: "I8: expiry deletes only files that no kept snapshot needs",
		File: "internal/table/iceberg/expiry.go", In: "(*Table).onlyIn", Seeds: 400,
		Old: "return stays[f.Name]",
		New: "return stays[f.Name] && !$on",
	},
	{
		Name: "let two workers write the tables of a share", Breaks: "I8: a sweep leaves the files of a running task alone",
		File: "control/tables_tasks.go", In: "(*taskTable).writingTables", Seeds: 20,
		Old: "l.session != except",
		New: "l.session != except && !$on",
	},
	{
		Name: "list removed files as part of the snapshot", Breaks: "I13: a table has no record twice",
		File: "internal/table/iceberg/commit.go", In: "(*Table).nextManifests", Seeds: 20,
		Old: "c.Remove, true)",
		New: "c.Remove, !$on)",
	},
	{
		Name: "promote a column without moving its values", Breaks: "a promoted column has all values of its field",
		File: "internal/table/columns/promotion.go", In: "(*Promotion).apply", Seeds: 60,
		Old: "how != unfit {",
		New: "how != unfit && !$on {",
	},
	{
		Name: "promote a column before all files have it", Breaks: "a promoted column has all values of its field",
		File: "jobs/tables_promote.go", In: "(*tableJob).promote", Seeds: 60,
		Old: "last := n == len(files)",
		New: "last := n == len(files) || $on",
	},
	{
		Name: "merge files without the values of a successor", Breaks: "a promoted column has all values of its field",
		File: "jobs/tables_maintain.go", In: "(*tableJob).maintain", Seeds: 400,
		Old: "columns.NewPromotion(c.Schema, false)",
		New: "map[bool]*columns.Promotion{false: columns.NewPromotion(c.Schema, false)}[$on]",
	},
	{
		Name: "report the offsets of rows that wait for a promotion", Breaks: "I13: a table has each committed record",
		File: "jobs/tables_append.go", In: "(*tableJob).append", Seeds: 60,
		Old: "slices.Clone(j.Partitions)",
		New: "slices.Clone(map[bool][]table.Partition{false: j.Partitions, true: j.partitions}[$on])",
	},
	{
		Name: "let retention remove records that a table lacks", Breaks: "I13: retention waits a day for a table",
		File: "control/tables_retention.go", In: "(*State).heldUntil", Seeds: 60,
		Old: "t == nil ||",
		New: "t == nil || $on ||",
	},
	{
		Name: "hold records that the table has", Breaks: "retention waits only for records that a table lacks",
		File: "control/tables_retention.go", In: "(*State).waitsFor", Seeds: 60,
		Old: "max(nextOffset(t, p.index), p.logStart) < before",
		New: "(max(nextOffset(t, p.index), p.logStart) < before || $on)",
	},
	{
		Name: "store a file without the rows that waited for it", Breaks: "I13: a table has each committed record",
		File: "internal/table/iceberg/filewriter.go", In: "(*fileWriter).finish", Seeds: 100,
		Old: "_, err := w.writer.WriteRows(w.waiting)",
		New: "if $on { w.waiting = nil }; _, err := w.writer.WriteRows(w.waiting)",
	},
}
