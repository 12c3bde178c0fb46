package sim

// shareGroupMutants break the queues of share groups.
var shareGroupMutants = []Mutant{
	{
		Name: "confirm an acknowledgement without the log", Breaks: "I15: an acknowledged record is never delivered again",
		File: "control/share_groups_calls.go", In: "(*State).PlanQueues", Seeds: 20,
		Old: "plan.Logged = append(plan.Logged, i)",
		New: "if !$on || len(a.GetAcquired()) > 0 { plan.Logged = append(plan.Logged, i) }",
	},
	{
		Name: "confirm an acknowledgement that failed", Breaks: "I15: an acknowledged record is never delivered again",
		File: "fetch/share_groups_call.go", In: "(*sharePart).fail", Seeds: 40,
		Old: "len(p.acknowledgements) > 0",
		New: "len(p.acknowledgements) > 0 && !$on",
	},
	{
		Name: "take back records that were delivered", Breaks: "I15: one member holds a record at a time",
		File: "internal/queue/acknowledge.go", In: "(*Queue).TakeBack", Seeds: 40,
		Old: "s.Holder.Session == by.Session && s.Holder.Call >= since && s.Holder.Call < by.Call",
		New: "($on || s.Holder.Session == by.Session && s.Holder.Call >= since && s.Holder.Call < by.Call)",
	},
	{
		Name: "let a late call take back newer records", Breaks: "I15: one member holds a record at a time",
		File: "control/share_groups_calls.go", In: "(*queueCall).serve", Seeds: 200,
		Old: "q.TakeBack(x.by,",
		New: "late := x.by; if $on { late.Call += 1000 }; q.TakeBack(late,",
	},
	{
		Name: "skip records that didn't fit", Breaks: "I15: no record of a share group is lost",
		File: "fetch/share_groups_read.go", In: "(*shareCutter).cutLocation", Seeds: 20,
		Old: "case !c.fits(c.records.size, len(b)):",
		New: "case !c.fits(c.records.size, len(b)): if $on { c.skipTo(base) }",
	},
	{
		Name: "trim an acquired record from its batch", Breaks: "I15: no record of a share group is lost",
		File: "fetch/share_groups_read.go", In: "(*shareCutter).needed", Seeds: 20,
		Old: "c.overlaps(at, at+1)",
		New: "c.overlaps(at, at+1) && !($on && at == c.last)",
	},
	{
		Name: "deliver aborted records to a share group", Breaks: "share groups with read_committed get only committed records",
		File: "fetch/share_groups_read.go", In: "(*shareCutter).isAborted", Seeds: 20,
		Old: "b.IsTransactional()",
		New: "b.IsTransactional() && !$on",
	},
	{
		Name: "never let a lock expire", Breaks: "records of a member that has gone are delivered again",
		File: "internal/queue/acquire.go", In: "Rules.hold", Seeds: 20,
		Old: "now + r.Lock",
		New: "now + r.Lock*map[bool]int64{false: 1, true: 1000}[$on]",
	},
}
