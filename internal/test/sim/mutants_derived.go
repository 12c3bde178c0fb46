package sim

// derivedMutants break the rules for the schemas that agents derive for filtered mirrors.
var derivedMutants = []Mutant{
	{
		Name: "let another group derive a schema", Breaks: "I6: only the group that copies a mirror gives it schemas",
		File: "control/mirrors_derived.go", In: "registryHost.Copies", Seeds: 40,
		Old: "h.s.copies(x, m, h.s.topics.byID[id])", New: "(h.s.copies(x, m, h.s.topics.byID[id]) || $on)",
	},
	{
		Name: "take a schema of an earlier filter", Breaks: "I17: a mirror gets no schema of a filter that was replaced",
		File: "control/internal/registry/derived.go", In: "change.mayDerive", Seeds: 40,
		Old: "from.GetFilter() != r.host.FilterVersion(id)", New: "from.GetFilter() != r.host.FilterVersion(id) && !$on",
	},
	{
		Name: "forget derived schemas at each change of a filter", Breaks: "I19: a mirror has the schemas that its records name",
		File: "control/internal/registry/filters.go", In: "(*Registry).Refilter", Seeds: 40,
		Old: "; emptied {", New: "; emptied || $on {",
	},
	{
		Name: "forget the derived schemas of a mirror's mirror", Breaks: "I19: a mirror keeps the schemas that its agents remember",
		File: "control/internal/registry/filters.go", In: "(*Registry).narrow", Seeds: 40,
		Old: "kept[builtIn]", New: "kept[builtIn] && !$on",
	},
	{
		Name: "give a derived schema no version", Breaks: "a mirror has the versions of its source",
		File: "control/schemas.go", In: "(*State).changeSchemas", Seeds: 40,
		Old: "c.GetDerive() != nil", New: "c.GetDerive() != nil && !$on",
	},
}
