package sim

// failoverMutants each leave out one rule of a failover, or of followed offsets.
var failoverMutants = []Mutant{
	{
		Name: "fail over without a gap", Breaks: "failover: new records get no offset that the source may have used",
		File: "control/mirrors_failover.go", In: "(*State).skipTo", Seeds: 200,
		Old: "pl.addGap(end)", New: "if !$on { pl.addGap(end) }",
	},
	{
		Name: "leave committed offsets before a failover's gap", Breaks: "failover: the gap is no lag",
		File: "control/mirrors_failover.go", In: "mirrorChange.resume", Seeds: 200,
		Old: "s.moveOffsetsPastGaps(t.topic.ID)", New: "if !$on { s.moveOffsetsPastGaps(t.topic.ID) }",
	},
	{
		Name: "move committed offsets past records", Breaks: "failover: a consumer group skips no record",
		File: "control/mirrors_failover_offsets.go", In: "(*State).pastGap", Seeds: 200,
		Old: "at.GetNext() <= int64(o.Offset)", New: "(at.GetNext() <= int64(o.Offset) || $on)",
	},
	{
		Name: "skip the same offsets at any rate", Breaks: "failover: new records get no offset that the source may have used",
		File: "internal/mirroring/gap.go", In: "ResumeAt", Seeds: 200,
		Old: "len(p.GetSourceEnds()) > 1", New: "len(p.GetSourceEnds()) > 1 && !$on",
	},
	{
		Name: "keep the ends of a source only at the leader", Breaks: "failover: new records get no offset that the source may have used",
		File: "control/mirrors_agents.go", In: "(*State).endIsDue", Seeds: 200,
		Old: "validEnd(p)", New: "validEnd(p) && !$on",
	},
	{
		Name: "ignore the ends that only the leader knows", Breaks: "failover: new records get no offset that the source may have used",
		File: "control/mirrors_failover.go", In: "(*State).resumed", Seeds: 500,
		Old: "validEnd(p)", New: "validEnd(p) && !$on",
	},
	{
		Name: "mirror a row after a failover", Breaks: "I16: a topic that has failed over takes no more rows",
		File: "control/mirrors_rows.go", In: "(*State).checkSpan", Seeds: 200,
		Old: "return kafka.TopicAuthorizationFailed", New: "if !$on || !m.GetFailedOver() { return kafka.TopicAuthorizationFailed }",
	},
	{
		Name: "copy an offset beyond the mirror", Breaks: "follow: a consumer misses no record that the mirror has",
		File: "control/mirrors_offsets.go", In: "(*State).copyOf", Seeds: 200,
		Old: "min(p.GetOffset(), here.end)", New: "min(p.GetOffset(), here.end+map[bool]int64{true: 1 << 40}[$on])",
	},
	{
		Name: "copy an offset before the mirror's start", Breaks: "follow: a consumer misses no record that the mirror has",
		File: "control/mirrors_offsets.go", In: "(*State).copyOf", Seeds: 200,
		Old: "here.logStart", New: "map[bool]int64{false: here.logStart}[$on]",
	},
	{
		Name: "copy no reset", Breaks: "follow: a reset at the source is copied",
		File: "control/mirrors_offsets.go", In: "(*State).changedOffsets", Seeds: 200,
		Old: "int64(have.Offset) == p.GetOffset()", New: "(int64(have.Offset) == p.GetOffset() || ($on && int64(have.Offset) > p.GetOffset()))",
	},
	{
		Name: "copy over a commit here", Breaks: "follow: copies never overwrite a local decision",
		File: "control/mirrors_offsets.go", In: "(*State).commitsHere", Seeds: 200,
		Old: "!s.hasCopies(o.GetGroup())", New: "!s.hasCopies(o.GetGroup()) || $on",
	},
	{
		Name: "copy into a topic that has failed over", Breaks: "follow: copies never overwrite a local decision",
		File: "control/mirrors_offsets.go", In: "(*State).changedOffsets", Seeds: 200,
		Old: "!promotable(m)", New: "(!promotable(m) && !($on && m != nil))",
	},
}
