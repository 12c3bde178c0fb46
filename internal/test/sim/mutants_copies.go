package sim

// copiesMutants break what keeps old copies of a request from changing anything.
var copiesMutants = []Mutant{
	{
		Name: "execute every copy of a request", Breaks: "a request changes nothing more when its client has an answer",
		File: "control/dedup/leader.go", In: "(*Leader).Receive", Seeds: 100,
		Old: "c := g.find(at)",
		New: "c := g.find(at); if $on { c = nil }",
	},
	{
		Name: "queue an offset commit that its agent has given up", Breaks: "a commit that has timed out never replaces a later one",
		File: "control/dedup/overdue.go", In: "ID.Overdue", Seeds: 100,
		Old: "id.Until < now",
		New: "id.Until < now && !$on",
	},
}
