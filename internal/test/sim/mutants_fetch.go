package sim

// fetchMutants break the fetching agent.
var fetchMutants = []Mutant{
	{
		Name: "believe a no older than the request", Breaks: "I9: that something is not there is said only by a read that began after the request",
		File: "fetch/plan.go", In: "(*planner).look", Seeds: 200,
		Old: "no.tick > since",
		New: "(no.tick > since || $on)",
	},
	{
		Name: "serve a stale beyond the end", Breaks: "I9: what this agent has not heard of may be there",
		File: "fetch/plan.go", In: "(*planner).look", Seeds: 100,
		Old: "v.verdict = p.ask(now, t, offset)",
		New: "if $on && t.confirmed && offset > t.high { v.verdict, v.code = refused, kafka.OffsetOutOfRange; return v }\n\tv.verdict = p.ask(now, t, offset)",
	},
	{
		Name: "call the end out of range", Breaks: "I9: the offset of the next record is not beyond the end",
		File: "fetch/plan.go", In: "(*planner).answer", Seeds: 100,
		Old: "q.Offset > plan.HighWatermark",
		New: "q.Offset > plan.HighWatermark || $on && q.Offset == plan.HighWatermark",
	},
	{
		Name: "use a location after its life", Breaks: "I7: a location is used for its life, for objects are deleted after it",
		File: "fetch/plan.go", In: "(*planner).expire", Seeds: 200,
		Old: "t.plans[i].until <= now",
		New: "t.plans[i].until <= now && !$on",
	},
	{
		Name: "let a chunk outlive its segment", Breaks: "I9: of what is known to be gone nothing is given",
		File: "fetch/plan.go", In: "(*planner).invalidate", Seeds: 500,
		Old: "p.forget(t)",
		New: "if !$on { p.forget(t) }",
	},
	{
		Name: "plan no gap after a reconnect", Breaks: "I9: who waits is woken for what a broken watch has not told",
		File: "fetch/plan.go", In: "(*planner).event", Seeds: 100, World: runAbsences,
		Old: "t.high > high",
		New: "t.high > high && !$on",
	},
	{
		Name: "take ends back", Breaks: "I9: ends only move up, in whichever order their news arrives",
		File: "fetch/watch.go", In: "(*tail).raise", Seeds: 100,
		Old: "t.logStart, t.high, t.stable = max(t.logStart, logStart), max(t.high, high), max(t.stable, stable)",
		New: "if $on { t.logStart, t.high, t.stable = logStart, high, stable }\n\tt.logStart, t.high, t.stable = max(t.logStart, logStart), max(t.high, high), max(t.stable, stable)",
	},
	{
		Name: "tell the high watermark as it was", Breaks: "I9: no answer tells less than one before",
		File: "fetch/reply.go", In: "(*fetch).raiseEnds", Seeds: 200,
		Old: "p.out.high, p.out.stable = max(p.out.high, t.high), max(p.out.stable, t.stable)",
		New: "if !$on { p.out.high, p.out.stable = max(p.out.high, t.high), max(p.out.stable, t.stable) }",
	},
	{
		Name: "tell ends before a confirmed read", Breaks: "I9: before the first confirmed read there is nothing to tell",
		File: "fetch/read.go", In: "(*fetch).finish", Seeds: 300,
		Old: "!v.known && code == 0",
		New: "!v.known && code == 0 && !$on",
	},
	{
		Name: "give kafka-go a marker for a gap", Breaks: "I9: a client that shows markers gets none for a gap",
		File: "fetch/gaps.go", In: "(*fetch).showsMarkers", Seeds: 300,
		Old: "f.version == 10", New: "f.version == 10 && !$on",
	},
	{
		Name: "cross records as if they were a gap", Breaks: "I9: a response skips only offsets without records",
		File: "fetch/gaps.go", In: "(*planner).cross", Seeds: 100,
		Old: "!l.IsGap()", New: "(!l.IsGap() && !($on && l.Empty > 0))",
	},
	{
		Name: "restamp with the end", Breaks: "I9: a batch carries the offset of its first record",
		File: "fetch/cut.go", In: "(*cutter).cut", Seeds: 100,
		Old: "c.stamp(b, first)",
		New: "if $on { first = base }\n\t\t\t\tc.stamp(b, first)",
	},
	{
		Name: "restamp no leader epoch", Breaks: "I9: a batch carries the incarnation",
		File: "fetch/cut.go", In: "(*cutter).stamp", Seeds: 100,
		Old: "record.Stamp((*[record.HeaderSize]byte)(dst), b, base, c.epoch)",
		New: "epoch := c.epoch\n\tif $on { epoch = 0 }\n\trecord.Stamp((*[record.HeaderSize]byte)(dst), b, base, epoch)",
	},
	{
		Name: "skip the batch that holds the offset", Breaks: "I9: a batch that holds the offset is given whole",
		File: "fetch/cut.go", In: "(*cutter).cut", Seeds: 100,
		Old: "base > c.next",
		New: "base > c.next && !($on && base == c.next+1)",
	},
	{
		Name: "lend the bytes of an answer again", Breaks: "I9: bytes do not change until they are written",
		File: "fetch/reply.go", In: "(*fetch).reply", Seeds: 100,
		Old: "return wire.Reply{Gathered",
		New: "if $on { defer f.scratch.release() }\n\treturn wire.Reply{Gathered",
	},
	{
		Name: "serve a chunk for another object", Breaks: "I9: a cached chunk is of the object asked for",
		File: "internal/chunk/cache.go", In: "(*cache).find", Seeds: 100,
		Old: "*entry {",
		New: "*entry {\n\tif $on { for other := range c.entries { if other.Share == o.Share && other.ID.Sequence < o.ID.Sequence { o = other } } }",
	},
	{
		Name: "believe bytes unseen", Breaks: "I9: what a bucket or another agent gives is verified",
		File: "internal/chunk/reader.go", In: "(*Read).verify", Seeds: 100,
		Old: "if read.forPeer {",
		New: "if $on { return nil }\n\tif read.forPeer {",
	},
	{
		Name: "leave a changed partition out", Breaks: "I9: an incremental answer mentions what has changed",
		File: "fetch/session.go", In: "(*session).mustMention", Seeds: 100,
		Old: "m.last.high != high",
		New: "(m.last.high != high && !$on)",
	},
	{
		Name: "join a watch without its ends", Breaks: "I9: a watch begins with the ends as they are",
		File: "control/hub/hub.go", In: "(*Watch).add", Seeds: 1500,
		Old: "w.push(&ends)",
		New: "if !$on || ends.Removed { w.push(&ends) }",
	},
	{
		Name: "answer a search from the index", Breaks: "I9: a search by time is exact, or an error",
		File: "internal/timesearch/timesearch.go", In: "search", Seeds: 100,
		Old: "return noRecord, err",
		New: "if $on { return at, nil }; return noRecord, err",
	},
}
