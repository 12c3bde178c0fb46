package sim

// orderMutants break the two guards against a batch that passes an earlier one: that of agents, and that of the control plane.
var orderMutants = []Mutant{
	{
		Name: "pass a batch behind a dropped one", Breaks: "I5: an agent that drops a batch holds back the later ones of its run",
		File: "produce/order.go", In: "(*Writer).holdBack", Seeds: 100,
		Old: "return b.Turn.HeldBack()",
		New: "return b.Turn.HeldBack() && !$on",
	},
	{
		Name: "accept a relayed batch behind a refused one", Breaks: "I5: a target that drops a batch holds back the rest of its link",
		File: "internal/pipeline/pipeline.go", In: "Turn.HeldBack", Seeds: 400,
		Old: "t.run == nil",
		New: "t.run == nil || $on && t.conn == nil",
	},
	{
		Name: "relay a batch behind a dropped one", Breaks: "I5: an agent that drops a batch holds back the later ones of its run",
		File: "produce/relay.go", In: "(*Writer).relay", Seeds: 400,
		Old: "w.holdBack(s)",
		New: "if !$on { w.holdBack(s) }",
	},
	{
		Name: "forget what the writer has dropped", Breaks: "I5: a batch that arrives after an earlier one was abandoned is held back",
		File: "produce/writer.go", In: "(*Writer).respond", Seeds: 400,
		Old: "!succeeded(a.Code)",
		New: "!succeeded(a.Code) && !$on",
	},
	{
		Name: "vouch for every batch", Breaks: "I5: a batch is its client's lowest only if all before it are stored",
		File: "internal/pipeline/pipeline.go", In: "(*Conn).Arrive", Seeds: 100,
		Old: "r.stored == r.arrived-1",
		New: "r.stored == r.arrived-1 || $on",
	},
	{
		Name: "hold back a client that has gone back", Breaks: "a client can continue after an error",
		File: "internal/pipeline/pipeline.go", In: "(*Conn).Arrive", Seeds: 100,
		Old: "segment.Distance(r.first, first) <= 0",
		New: "segment.Distance(r.first, first) <= 0 && !$on",
	},
	{
		Name: "begin with a batch that is only repeated", Breaks: "I5: a producer begins above 0 only with a batch for which its agent vouches",
		File: "control/commit_sequence.go", In: "(*State).beginSequence", Seeds: 400,
		Old: "s.vouched(b)",
		New: "(s.vouched(b) || $on)",
	},
	{
		Name: "place a batch over a gap that is only repeated", Breaks: "I5: a gap is passed only by a batch for which its agent vouches",
		File: "control/commit_sequence.go", In: "(*State).resume", Seeds: 100,
		Old: "!s.vouched(b)",
		New: "!s.vouched(b) && !$on",
	},
	{
		Name: "relay batches without a producer id", Breaks: "an old copy of a batch isn't committed behind newer records",
		File: "produce/relay.go", In: "(*Batch).relayable", Seeds: 400,
		Old: "b.idempotent()",
		New: "(b.idempotent() || $on)",
	},
	{
		Name: "commit batches whose client has gone", Breaks: "an old copy of a batch isn't committed behind newer records",
		File: "produce/order.go", In: "(*Writer).leaveOutOrphans", Seeds: 100,
		Old: "b.Turn.Orphan()",
		New: "b.Turn.Orphan() && !$on",
	},
}
