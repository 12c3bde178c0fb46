package sim

// linkMutants break how a cluster works around links that fail on one side.
var linkMutants = []Mutant{
	{
		Name: "keep leading without the bucket", Breaks: "a node that reaches the bucket leads within 15 s",
		File: "control/quorum/handover.go", In: "(*Handover).Due", Seeds: 100,
		Old: "waited >= BucketPatience",
		New: "waited >= BucketPatience && !$on",
	},
	{
		Name: "keep leading although nobody can call", Breaks: "an agent that reaches a majority has a way to the leader",
		File: "control/quorum/handover.go", In: "(*Handover).Due", Seeds: 100,
		Old: "|| !reached",
		New: "|| !reached && !$on",
	},
	{
		Name: "add up short stalls", Breaks: "short cuts cause no election",
		File: "control/quorum/handover.go", In: "(*Handover).Due", Seeds: 100,
		Old: "if !due",
		New: "if !due && !$on",
	},
	{
		Name: "hand over to a node that is no better", Breaks: "leadership doesn't go round in circles",
		File: "control/quorum/handover.go", In: "(*Handover).Compare", Seeds: 100,
		Old: "others[id].rank() <= own.rank()",
		New: "others[id].rank() <= own.rank() && !$on",
	},
	{
		Name: "hand over after one test", Breaks: "short cuts cause no election",
		File: "control/quorum/handover.go", In: "(*Handover).Compare", Seeds: 100,
		Old: "better[id] >= comparisons",
		New: "(better[id] >= comparisons || $on)",
	},
	{
		Name: "count a node without the bucket as a good leader", Breaks: "a node that reaches the bucket leads within 15 s",
		File: "control/quorum/handover.go", In: "Links.rank", Seeds: 100,
		Old: "!l.Bucket",
		New: "!l.Bucket && !$on",
	},
	{
		Name: "hand over to a node that can't win", Breaks: "leadership doesn't go round in circles",
		File: "control/quorum/handover.go", In: "Links.rank", Seeds: 100,
		Old: "!l.Reaches",
		New: "!l.Reaches && !$on",
	},
	{
		Name: "leave a node out of its own majority", Breaks: "a leader with the bucket and a majority stays",
		File: "control/quorum/handover.go", In: "WithMajority", Seeds: 200,
		Old: "others+1",
		New: "others+map[bool]int{false: 1}[$on]",
	},
	{
		Name: "never ask for a relay", Breaks: "an agent that reaches a majority has a way to the leader",
		File: "control/quorum/relay.go", In: "(*Search).Failed", Seeds: 100,
		Old: "return true",
		New: "return !$on",
	},
	{
		Name: "ask for a relay at once", Breaks: "short cuts cause no relay",
		File: "control/quorum/relay.go", In: "(*Search).Failed", Seeds: 100,
		Old: "now-s.since < relayAfter",
		New: "now-s.since < relayAfter && !$on",
	},
	{
		Name: "add up short searches", Breaks: "short cuts cause no relay",
		File: "control/quorum/relay.go", In: "(*Search).Found", Seeds: 100,
		Old: "s.failing = false",
		New: "s.failing = s.failing && $on",
	},
	{
		Name: "offer a relay without reaching the leader", Breaks: "an offered relay works",
		File: "control/quorum/relay.go", In: "Relays", Seeds: 200,
		Old: "answered < Silence",
		New: "answered < Silence || $on",
	},
}
