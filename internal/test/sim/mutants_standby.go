package sim

// standbyMutants break what a standby's copy promises.
var standbyMutants = []Mutant{
	{
		Name: "copy an entry before its objects", Breaks: "I23: the copy has every object that its journal names",
		File: "control/standby/session_journal.go", In: "(*session).extend", Seeds: 20,
		Old: "e.Index > whole", New: "e.Index > whole && !$on",
	},
	{
		Name: "copy a snapshot before its objects", Breaks: "I23: the copy has every object that its journal names",
		File: "control/standby/session_journal.go", In: "(*session).extend", Seeds: 20,
		Old: "s.start.at.index <= whole", New: "(s.start.at.index <= whole || $on)",
	},
	{
		Name: "copy a table's pointer without its files", Breaks: "I23: the tables of the copy can be read",
		File: "control/standby/session_follow.go", In: "(*session).TableChanged", Seeds: 20,
		Old: "pointerOf(after) != pointerOf(before)", New: "pointerOf(after) != pointerOf(before) && !$on",
	},
	{
		Name: "continue a copy after a stray part", Breaks: "I23: a frozen process leaves no gap in the copy's journal",
		File: "control/journal/copy.go", In: "(*Copy).store", Seeds: 300,
		Old: "newer.newest() > c.snapshot", New: "newer.newest() > c.snapshot && !$on",
	},
	{
		Name: "delete from the copy before its journal knows", Breaks: "I23: the copy has every object that its journal names",
		File: "control/standby/session_deletions.go", In: "(*session).dueDeletions", Seeds: 20,
		Old: "d.index > s.copied.index", New: "d.index > s.copied.index && !$on",
	},
	{
		Name: "report deletions without a sweep", Breaks: "I21: an erasure is done only when the copy has deleted too",
		File: "control/standby/session_deletions.go", In: "(*session).needSweep", Seeds: 100,
		Old: "s.sweeps+1, unswept,", New: "s.sweeps+1, map[bool]uint64{false: unswept}[$on],",
	},
	{
		Name: "copy backwards without stopping the old leader", Breaks: "I12: a failover's old leader is stopped for good",
		File: "control/standby/session.go", In: "(*session).begin", Seeds: 20,
		Old: "err := s.to.MakeCopy(ctx, s.claimed, s.meta.ClusterID, s.meta.Incarnation); err != nil",
		New: "err := func() error { if $on && s.claimed.Begun != 0 { return nil }; " +
			"return s.to.MakeCopy(ctx, s.claimed, s.meta.ClusterID, s.meta.Incarnation) }(); err != nil",
	},
	{
		Name: "delete in a bucket that has become active", Breaks: "I8: a process that has missed a failover deletes nothing that the cluster uses",
		File: "control/standby/session.go", In: "(*session).stillCopy", Seeds: 100,
		Old: "if superseded {", New: "if superseded && !$on {",
	},
	{
		Name: "take the active bucket's segments for leftovers", Breaks: "I8: the sweep of the active bucket deletes nothing that the cluster uses",
		File: "control/standby/session_leftovers.go", In: "(*session).sweepLeftovers", Seeds: 50,
		Old: "delete(listed, o)", New: "if !$on { delete(listed, o) }",
	},
	{
		Name: "delete the objects of late records", Breaks: "late records can be recovered until they are settled",
		File: "control/standby/session_deletions.go", In: "(*session).dueDeletions", Seeds: 50,
		Old: "!s.late.kept[d.key]", New: "!s.late.kept[d.key] || $on",
	},
	{
		Name: "delete the journal of late records", Breaks: "late records can be recovered until they are settled",
		File: "control/standby/session_late.go", In: "(*late).compare", Seeds: 50,
		Old: "settled && found.Settled()", New: "settled && (found.Settled() || $on)",
	},
}

// standbyRaceMutants break guards that only a rare order of requests needs.
var standbyRaceMutants = []Mutant{
	{
		Name: "sweep the copy by an older state", Breaks: "I23: a sweep spares what another process has copied",
		File: "control/standby/session_follow.go", In: "(*session).follow", Seeds: 5,
		Old: "s.compare(added)", New: "if s.compare(added); $on { questions = slices.Clone(s.questions) }",
	},
	{
		Name: "end the copy where a deleted object is needed", Breaks: "I23: a copy that is too late for an object skips to a snapshot",
		File: "control/standby/session_follow.go", In: "(*session).explain", Seeds: 5,
		Old: "j.dead && !j.dropped", New: "j.dead && !j.dropped && !$on",
	},
	{
		Name: "skip to a snapshot without a bridge", Breaks: "I23: the parts of all processes form one chain",
		File: "control/journal/copy.go", In: "(*Copy).Open", Seeds: 5,
		Old: "if next > snapshot {", New: "if $on { next = max(next, snapshot+1) }; if next > snapshot {",
	},
	{
		Name: "keep an object that is stored after its deletion", Breaks: "I21: a slow or frozen process deletes what it has stored too late",
		File: "control/standby/session_follow.go", In: "(*session).SegmentChanged", Seeds: 5,
		Old: "j.dead = true", New: "if j.dead = true; $on { return }",
	},
	{
		Name: "begin a copy with a state from before its marker", Breaks: "I23: a failover undoes no command that hasn't waited for the first copy",
		File: "control/standby/session_journal.go", In: "(*session).announce", Seeds: 5,
		Old: "s.start.at.index < s.read.index", New: "s.start.at.index < s.read.index && !$on",
	},
}
