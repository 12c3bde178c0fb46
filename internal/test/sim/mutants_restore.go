package sim

// restoreMutants break what a restore from the journal promises.
var restoreMutants = []Mutant{
	{
		Name: "keep sessions over a restore", Breaks: "I8: a session of the old incarnation commits nothing in the new one",
		File: "control/restore.go", In: "(*State).BeginIncarnation", Seeds: 100,
		Old: "s.endSession(id)",
		New: "if !$on { s.endSession(id) }",
	},
	{
		Name: "give session numbers twice", Breaks: "I2: no agent gets the answer to another agent's commit",
		File: "control/restore.go", In: "(*State).BeginIncarnation", Seeds: 300,
		Old: "s.sessions.next += lostSessions",
		New: "s.sessions.next += map[bool]uint64{false: lostSessions}[$on]",
	},
	{
		Name: "give producer ids twice", Breaks: "I5: no two producers have the same id",
		File: "control/restore.go", In: "(*State).BeginIncarnation", Seeds: 300,
		Old: "s.issuer.next+lostProducers",
		New: "s.issuer.next+map[bool]int64{false: lostProducers}[$on]",
	},
	{
		Name: "keep transactions over a restore", Breaks: "a transaction is committed as a whole, or not at all, even if a restore has lost a part",
		File: "control/restore.go", In: "(*State).BeginIncarnation", Seeds: 100,
		Old: "s.resetProcesses()",
		New: "if !$on { s.resetProcesses() }",
	},
	{
		Name: "let any lost process go on", Breaks: "the latest process of a transactional id is not fenced by an earlier one, even if a restore has lost both",
		File: "control/transactions_processes.go", In: "(*transactional).mayContinue", Seeds: 300,
		Old: "p.after(t.lastSeen)",
		New: "(p.after(t.lastSeen) || $on)",
	},
	{
		Name: "restore without taking the next turn", Breaks: "I12: an old leader stops before a restored one serves",
		File: "internal/controlplane/journal/takeover.go", In: "(*Takeover).Run", Seeds: 300,
		Old: "err := t.Fence(ctx); err != nil",
		New: "err := map[bool]func(context.Context) error{false: t.Fence, true: func(context.Context) error { return nil }}[$on](ctx); err != nil",
	},
	{
		Name: "restore without waiting for an old leader", Breaks: "I12: an old leader stops before a restored one serves",
		File: "internal/controlplane/journal/takeover.go", In: "(*Takeover).Run", Seeds: 300,
		Old: "t.Place.Sched.Now() + t.Pause",
		New: "t.Place.Sched.Now() + map[bool]time.Duration{false: t.Pause}[$on]",
	},
	{
		Name: "read the journal before an old leader has stopped", Breaks: "I3: a restore has everything up to the last second",
		File: "internal/controlplane/journal/takeover.go", In: "(*Takeover).readNew", Seeds: 100,
		Old: "have.After(t.next-1)",
		New: "map[bool][]uint64{false: have.After(t.next - 1)}[$on]",
	},
	{
		Name: "end the journal at a missing part", Breaks: "I3: a restore refuses a journal with a gap",
		File: "internal/controlplane/journal/takeover.go", In: "(*Takeover).apply", Seeds: 100,
		Old: "return t.gapBefore(p.First)",
		New: "if $on { return nil }; return t.gapBefore(p.First)",
	},
	{
		Name: "answer although the journal is behind", Breaks: "I3: a restore lacks at most one second of answers",
		File: "internal/controlplane/journal/tail.go", In: "(*Tail).Behind", Seeds: 100,
		Old: "now-t.entries[0].at >= t.policy.Lag",
		New: "!$on && now-t.entries[0].at >= t.policy.Lag",
	},
	{
		Name: "answer before a synchronous journal has the entry", Breaks: "I3: with a synchronous journal, a restore lacks nothing",
		File: "internal/controlplane/journal/tail.go", In: "(*Tail).Behind", Seeds: 100,
		Old: "return t.policy.Sync ||",
		New: "return t.policy.Sync && !$on ||",
	},
	{
		Name: "take an existing part for the last attempt", Breaks: "I3: a part that arrived late may have fewer entries",
		File: "internal/controlplane/journal/writer.go", In: "(*Writer).write", Seeds: 300,
		Old: "p, err = w.place.Part(ctx, p.First)",
		New: "there, found := w.place.Part(ctx, p.First); err = found; if !$on { p = there }",
	},
	{
		Name: "delete objects before the journal knows", Breaks: "I8: a restored index refers to no deleted object",
		File: "internal/controlplane/journal/writer.go", In: "(*Writer).Flush", Seeds: 300,
		Old: "w.tail.Next() > last",
		New: "(w.tail.Next() > last || $on)",
	},
	{
		Name: "delete parts of the journal that are needed", Breaks: "I3: the journal has no gap after its newest snapshot",
		File: "internal/controlplane/journal/state.go", In: "Place.deleteOld", Seeds: 100,
		Old: "c.Parts[i+1] <= index+1",
		New: "(c.Parts[i+1] <= index+1 || $on)",
	},
	{
		Name: "list the journal from its snapshot on", Breaks: "I3: a restore reads the part that begins before the snapshot and ends after it",
		File: "internal/controlplane/journal/objects.go", In: "Place.Contents", Seeds: 100,
		Old: "first <= next",
		New: "(first <= next || $on)",
	},
	{
		Name: "adopt batches that may be duplicates", Breaks: "I5: a batch is in the log once, even if it was stored twice",
		File: "control/restore.go", In: "(*State).continues", Seeds: 300,
		Old: "segment.Distance(p.last, b.First) != 1",
		New: "(segment.Distance(p.last, b.First) != 1 && !$on)",
	},
	{
		Name: "wait for batches that a restore has lost", Breaks: "a producer can continue after a restore",
		File: "control/commit_sequence.go", In: "(*State).sequence", Seeds: 100,
		Old: "p.lost && afterGap(p, b)",
		New: "p.lost && !$on && afterGap(p, b)",
	},
	{
		Name: "forget what the last leader had not written", Breaks: "I3: the journal has no gap when the leader changes",
		File: "internal/controlplane/journal/writer.go", In: "(*Writer).Open", Seeds: 300,
		Old: "range missing",
		New: "range map[bool][]Entry{false: missing}[$on]",
	},
	{
		Name: "lead on without a journal", Breaks: "I3: a restore lacks at most one second of answers",
		File: "internal/controlplane/journal/writer.go", In: "(*Writer).Wait", Seeds: 300,
		Old: "!w.protect ||",
		New: "!w.protect || w.opening && $on ||",
	},
	{
		Name: "leave a share in the old bucket", Breaks: "I8: after a restore into a copy, the old bucket can be deleted",
		File: "control/internal/access/shares.go", In: "(*State).MoveShare", Seeds: 100,
		Old: "s.config.shares.Set(name, sh)",
		New: "if !$on { s.config.shares.Set(name, sh) }",
	},
	{
		Name: "name only the last hole of a partition", Breaks: "I3: a restore names all records that a copy of the bucket lacks",
		File: "control/restore.go", In: "(*State).Holes", Seeds: 100,
		Old: "min(h.First, e.base)",
		New: "map[bool]int64{false: min(h.First, e.base), true: e.base}[$on]",
	},
}
