package sim

// quorumMutants break what several control nodes promise, and what a new leader does with the journal.
var quorumMutants = []Mutant{
	{
		Name: "found a cluster without a majority", Breaks: "I3: what is acknowledged is on a majority of the nodes",
		File: "control/quorum/quorum.go", In: "Majority", Seeds: 100,
		Old: "n/2 + 1",
		New: "n/2 + map[bool]int{false: 1}[$on]",
	},
	{
		Name: "let two nodes vote", Breaks: "a node that joins makes the cluster no weaker",
		File: "control/quorum/quorum.go", In: "NewVoters", Seeds: 100,
		Old: "odd && len(ids) < 2",
		New: "odd && !$on && len(ids) < 2",
	},
	{
		Name: "never let a new node vote", Breaks: "a node that has caught up votes",
		File: "control/quorum/quorum.go", In: "NewVoters", Seeds: 100,
		Old: "case m.CaughtUp:",
		New: "case m.CaughtUp && !$on:",
	},
	{
		Name: "trust copied files", Breaks: "I3: an older copy of a data directory has no vote",
		File: "control/quorum/quorum.go", In: "Directory.Older", Seeds: 300,
		Old: "d.Copied ||",
		New: "d.Copied && !$on ||",
	},
	{
		Name: "trust a directory whose turn is taken", Breaks: "I3: an older copy of a data directory has no vote",
		File: "control/quorum/quorum.go", In: "Directory.Older", Seeds: 300,
		Old: "d.Superseded ||",
		New: "d.Superseded && !$on ||",
	},
	{
		Name: "forget what a node has reported", Breaks: "I3: an older copy of a data directory has no vote",
		File: "control/quorum/length.go", In: "Length.shorter", Seeds: 300,
		Old: "l.Written < remembered.Written",
		New: "l.Written < remembered.Written && !$on",
	},
	{
		Name: "ignore what an earlier version remembers", Breaks: "I3: an older copy of a data directory has no vote",
		File: "control/quorum/witnesses.go", In: "(*Witnesses).Behind", Seeds: 300,
		Old: "w.log.Last < w.last",
		New: "w.log.Last < w.last && !$on",
	},
	{
		Name: "forget at an upgrade what a node has reported", Breaks: "I3: an older copy of a data directory has no vote",
		File: "control/quorum/length.go", In: "Length.Then", Seeds: 300,
		Old: "!upgradedAndShort",
		New: "(!upgradedAndShort || $on)",
	},
	{
		Name: "forget at a restart that the log was too short", Breaks: "I3: an older copy of a data directory has no vote",
		File: "control/quorum/quorum.go", In: "Directory.Older", Seeds: 300,
		Old: "d.Marked ||",
		New: "d.Marked && !$on ||",
	},
	{
		Name: "take a shortened log for an older copy", Breaks: "a node with an intact disk keeps its vote",
		File: "control/quorum/length.go", In: "LengthOf", Seeds: 300,
		Old: "last + removed",
		New: "last + map[bool]uint64{false: removed}[$on]",
	},
	{
		Name: "vote with a node that wasn't asked about the log", Breaks: "I3: an older copy of a data directory has no vote",
		File: "control/quorum/witnesses.go", In: "(*Witnesses).MayElectWith", Seeds: 1000,
		Old: "w.answered[NodeID(member)] &&",
		New: "(w.answered[NodeID(member)] || $on) &&",
	},
	{
		Name: "vote while the log is shorter than it was", Breaks: "I3: an older copy of a data directory has no vote",
		File: "control/quorum/witnesses.go", In: "(*Witnesses).MayElectWith", Seeds: 300,
		Old: "!w.Behind()",
		New: "(!w.Behind() || $on)",
	},
	{
		Name: "keep the vote of a lost disk", Breaks: "lost nodes don't count for a majority",
		File: "control/quorum/quorum.go", In: "Former", Seeds: 300,
		Old: "NodeID(m.ID) == node",
		New: "NodeID(m.ID) == node && !$on",
	},
	{
		Name: "take any control node for the right one", Breaks: "I3: no process counts as two members",
		File: "control/quorum/places.go", In: "Proves", Seeds: 300,
		Old: "member == there",
		New: "member == there || $on",
	},
	{
		Name: "look for nodes only where they were", Breaks: "nodes that have all moved find each other",
		File: "control/quorum/places.go", In: "(*Places).Of", Seeds: 100,
		Old: "p.named[NodeID(member)]",
		New: "map[bool]string{false: p.named[NodeID(member)]}[$on]",
	},
	{
		Name: "serve watches without a leader", Breaks: "I9: a watch ends when its node has not heard from a leader for a while",
		File: "control/quorum/quorum.go", In: "Informed", Seeds: 100,
		Old: "ago < Silence",
		New: "ago < Silence || $on",
	},
	{
		Name: "let followers get ahead of the leader", Breaks: "I9: a confirmed read knows everything that a watch has announced",
		File: "control/quorum/quorum.go", In: "Visible", Seeds: 100,
		Old: "min(committed, appliedByLeader)",
		New: "map[bool]uint64{false: min(committed, appliedByLeader), true: committed}[$on]",
	},
	{
		Name: "begin a watch at once", Breaks: "I9: a watch begins with everything that was answered before",
		File: "control/quorum/quorum.go", In: "Reached", Seeds: 100,
		Old: "applied >= confirmed",
		New: "applied >= confirmed || $on",
	},
}
