package sim

// lossMutants break how missing objects are found and skipped.
var lossMutants = []Mutant{
	{
		Name: "take a denied object for missing", Breaks: "a worker reports an object as missing only if the bucket says so",
		File: "jobs/check.go", In: "(*Worker).checkEach", Seeds: 100,
		Old: "var stored objstore.Info",
		New: "if $on && errors.Is(err, objstore.ErrDenied) { o.Fault = segment.Missing; return }; var stored objstore.Info",
	},
	{
		Name: "take the end of a page for the end of the list", Breaks: "a worker reports an object as missing only if the bucket says so",
		File: "jobs/check.go", In: "(*Worker).checkByList", Seeds: 100,
		Old: "len(page) == 0 && more",
		New: "len(page) == 0 && more && !$on",
	},
	{
		Name: "take the next object in a slot for checked", Breaks: "workers look for every object that an agent names",
		File: "control/damage_checks.go", In: "(*Checks).lastRound", Seeds: 100,
		Old: "c.slots[slot].object == c.hash(g)",
		New: "(c.slots[slot].object == c.hash(g) || $on)",
	},
	{
		Name: "never look for a missing object again", Breaks: "an object that comes back is no longer missing",
		File: "control/damage_checks.go", In: "(*Checks).findDue", Seeds: 300,
		Old: "c.round-last < recheckEvery",
		New: "c.round-last < recheckEvery || $on",
	},
	{
		Name: "keep quiet where consumers stop", Breaks: "the status has every fault at which consumers stop",
		File: "fetch/unreadable.go", In: "(*Handler).report", Seeds: 200,
		Old: "!ok ||",
		New: "!ok || $on ||",
	},
	{
		Name: "take an unknown refusal for a short object", Breaks: "an agent blames an object only if the bucket says what is wrong with it",
		File: "fetch/unreadable.go", In: "faultOf", Seeds: 100,
		Old: "errors.Is(err, objstore.ErrShort)",
		New: "errors.Is(err, objstore.ErrShort) || ($on && errors.Is(err, objstore.ErrInvalid))",
	},
	{
		Name: "skip an offset whatever object it is in", Breaks: "I3: an operator skips only the records that were found unreadable",
		File: "control/damage_faults.go", In: "(*State).findEntry", Seeds: 200,
		Old: "string(s.index.segments.at(n.segment).nonce[:]) == string(nonce)",
		New: "(string(s.index.segments.at(n.segment).nonce[:]) == string(nonce) || $on)",
	},
	{
		Name: "skip the end of an aborted transaction with its records", Breaks: "consumers get the records that a producer commits after an abort",
		File: "control/damage_skip.go", In: "(*extent).join", Seeds: 200,
		Old: "next.marker().Kind != segment.NoMarker",
		New: "next.marker().Kind != segment.NoMarker && !$on",
	},
}
