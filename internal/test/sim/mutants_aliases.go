package sim

// aliasMutants break the broker ids that a client gets.
var aliasMutants = []Mutant{
	{
		Name: "lead under an alias that isn't listed", Breaks: "a leader is a broker of the client's Metadata",
		File: "internal/kafka/alias/alias.go", In: "(*View).IDs", Seeds: 20,
		Old: "i < v.each",
		New: "i < v.each && (!$on || i < v.each-1)",
	},
	{
		Name: "lead under the alias of another agent", Breaks: "a partition's agent doesn't depend on the client's connections",
		File: "internal/kafka/alias/alias.go", In: "(*View).Leader", Seeds: 20,
		Old: "return agent + turn*step",
		New: "if $on && turn > 0 { agent ^= 1 }; return agent + turn*step",
	},
	{
		Name: "give aliases beside a large broker id", Breaks: "no two agents have the same broker id",
		File: "internal/kafka/alias/alias.go", In: "NewView", Seeds: 100,
		Old: "slices.Max(agents) >= step",
		New: "(slices.Max(agents) >= step && !$on)",
	},
}

// aliasOrderMutants break what keeps the order of a client's batches when their alias changes. With two agents, a change of agent would
// catch them first.
var aliasOrderMutants = []Mutant{
	{
		Name: "place a batch that begins a run on another connection", Breaks: "I5: a batch waits for a lower one on another connection to its agent",
		File: "control/commit_sequence.go", In: "(*State).sameEpoch", Seeds: 60,
		Old: "return s.refuseGap(p, b.Epoch)",
		New: "if $on && b.Order == segment.Lowest { return s.producers.accept(p, b, end) }; return s.refuseGap(p, b.Epoch)",
	},
	{
		Name: "forget that a connection has closed", Breaks: "an old copy of a batch isn't committed after its client has dropped the alias",
		File: "internal/pipeline/pipeline.go", In: "(*Conn).Close", Seeds: 20,
		Old: "c.closed.Store(true)",
		New: "c.closed.Store(!$on)",
	},
}
