package sim

// trimMutants break a trim of several partitions in one command.
var trimMutants = []Mutant{
	{
		Name: "trim all partitions to the first one's offset", Breaks: "a trim removes only the records before each partition's own offset",
		File: "control/topics_delete_records.go", In: "(*State).deleteRecords", Seeds: 20, World: runTableTrims,
		Old: "slot, offset, why := s.checkTrim(t, code, x)",
		New: "if $on { x = &controlpb.LogStart{Index: x.GetIndex(), Offset: c.GetOffset()} }; slot, offset, why := s.checkTrim(t, code, x)",
	},
	{
		Name: "trim only the first partition of a table", Breaks: "a table follows DeleteRecords in all its partitions",
		File: "control/topics_delete_records.go", In: "(*State).deleteRecords", Seeds: 400, World: runTableTrims,
		Old: "s.recordsDeleted(t.topic.ID, done)",
		New: "s.recordsDeleted(t.topic.ID, map[bool][]*controlpb.LogStart{false: done, true: done[:1]}[$on])",
	},
	{
		Name: "erase only the first partition of a trim", Breaks: "erasure: the deleted records of all partitions leave the bucket",
		File: "control/topics_delete_records.go", In: "(*State).deleteRecords", Seeds: 300, World: runTrims,
		Old: "s.trimmed(p)",
		New: "if i == 0 || !$on { s.trimmed(p) }",
	},
}
