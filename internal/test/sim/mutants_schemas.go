package sim

// schemaMutants break the way of a tag from a record to its topic, and the rules of the registry.
var schemaMutants = []Mutant{
	{
		Name: "note no key of a simple record", Breaks: "I19: a topic has the schemas that its records name",
		File: "internal/record/scan.go", In: "(*scanner).plain", Seeds: 400,
		Old: "s.key.news(b, keyAt, key)", New: "s.key.news(b, keyAt, key) && !$on",
	},
	{
		Name: "note no header", Breaks: "I19: a topic has the schemas that its records name",
		File: "internal/record/visit.go", In: "(*scanner).tellKept", Seeds: 400,
		Old: "if f.header.ok", New: "if f.header.ok && !$on",
	},
	{
		Name: "keep a record's header for the next", Breaks: "I19: a topic has the schemas that its records name",
		File: "internal/record/visit.go", In: "(*scanner).begin", Seeds: 400,
		Old: "false, false", New: "false, f.header.ok && $on",
	},
	{
		Name: "note no outside id", Breaks: "I19: a topic has the schemas that its records name",
		File: "internal/schema/tagset/collector.go", In: "(*Collector).Begin", Seeds: 400,
		Old: "t.Registry != \"\" || t.Mirror", New: "(t.Registry != \"\" || t.Mirror) && !$on",
	},
	{
		Name: "note only a row's last batch", Breaks: "I19: a topic has the schemas that its records name",
		File: "internal/schema/tagset/rows.go", In: "(*Rows).Add", Seeds: 400,
		Old: "old != (Tags{})", New: "old != (Tags{}) && !$on",
	},
	{
		Name: "give a row any number of tags", Breaks: "I19: a commit's lists stay within the limits",
		File: "internal/schema/tagset/list.go", In: "List.union", Seeds: 400,
		Old: "len(tags) <= schema.MaxOfRow", New: "len(tags) <= schema.MaxOfRow || $on",
	},
	{
		Name: "add a batch to a row without room for its tags", Breaks: "I19: a topic has the schemas that its records name",
		File: "produce/schemas.go", In: "addNoted", Seeds: 400,
		Old: "to.EndRow(b.Partition)", New: "if !$on { to.EndRow(b.Partition) }",
	},
	{
		Name: "give a commit any number of tags", Breaks: "I19: a commit's lists stay within the limits",
		File: "produce/seal.go", In: "(*Writer).gather", Seeds: 400,
		Old: "tags.Full()", New: "tags.Full() && !$on",
	},
	{
		Name: "note rows by their places before some were dropped", Breaks: "I19: a topic has the schemas that its records name",
		File: "produce/schemas.go", In: "(*sealedSegment).schemas", Seeds: 400,
		Old: "g.placement[i].Row", New: "map[bool]int{false: g.placement[i].Row, true: min(g.sealed.Placement[i].Row, rows-1)}[$on]",
	},
	{
		Name: "resend a commit without its schemas", Breaks: "I19: a topic has the schemas that its records name",
		File: "produce/commit.go", In: "(*Writer).sendAgain", Seeds: 400,
		Old: "c := *g.commit", New: "c := *g.commit; if $on { g.commit.Schemas = nil }",
	},
	{
		Name: "place a row whose schemas don't fit", Breaks: "I19: a topic has the schemas that its records name",
		File: "control/schemas.go", In: "(*placement).schemasFit", Seeds: 400,
		Old: "pl.schemas.Give(pl.notes, row, &pl.topic.topic)", New: "pl.schemas.Give(pl.notes, row, &pl.topic.topic) || $on",
	},
	{
		Name: "let an older agent write under a contract", Breaks: "a contract's values are checked",
		File: "control/schemas.go", In: "(*placement).schemasFit", Seeds: 400,
		Old: "pl.session.level < schemaLevel", New: "pl.session.level < schemaLevel && !$on",
	},
	{
		Name: "give a shared list only to its first topic", Breaks: "I19: a topic has the schemas that its records name",
		File: "control/internal/registry/rows.go", In: "(*Notes).each", Seeds: 400,
		Old: "if !known {", New: "for k, was := range n.given { if $on && k.list == l && was { fits, known = true, true } }; if !known {",
	},
	{
		Name: "give a topic a hidden schema", Breaks: "I6: a group sees only the schemas of its topics",
		File: "control/internal/registry/rows.go", In: "View.news", Seeds: 400,
		Old: "v.sees(text)", New: "v.sees(text) || $on",
	},
	{
		Name: "ignore the GUIDs of a row", Breaks: "I19: a topic has the schemas that its records name",
		File: "control/internal/registry/rows.go", In: "(*Registry).idIn", Seeds: 400,
		Old: "text != nil", New: "text != nil && !$on",
	},
	{
		Name: "give schemas beyond the budget", Breaks: "I10: a group's schemas have a budget",
		File: "control/internal/registry/rows.go", In: "View.give", Seeds: 400,
		Old: "r.room(payer, cost) != nil", New: "r.room(payer, cost) != nil && !$on",
	},
	{
		Name: "forget that records use a schema", Breaks: "I19: a topic has the schemas that its records name",
		File: "control/internal/registry/rows.go", In: "View.give", Seeds: 400,
		Old: "e.Used = true", New: "e.Used = !$on",
	},
	{
		Name: "want no outside id", Breaks: "I19: a topic has the schemas that its records name",
		File: "control/internal/registry/rows.go", In: "View.give", Seeds: 400,
		Old: "r.want(x, outside, key)", New: "if !$on { r.want(x, outside, key) }",
	},
	{
		Name: "take another cluster's id for a built-in one", Breaks: "I18: a topic with an outside registry asks it about every id",
		File: "control/internal/registry/rows.go", In: "View.news", Seeds: 400,
		Old: "!r.mayCollide(t)", New: "!r.mayCollide(t) || $on",
	},
	{
		Name: "want an id for only one part of a record", Breaks: "I19: a topic has the schemas that its records name",
		File: "control/internal/registry/rows.go", In: "wants", Seeds: 400,
		Old: "w.GetKey() == key", New: "(w.GetKey() == key || $on)",
	},
	{
		Name: "delete a used schema with its subject", Breaks: "I19: a topic has the schemas that its records name",
		File: "control/internal/registry/subjects.go", In: "change.deleteVersions", Seeds: 400,
		Old: "e.GetUsed()", New: "e.GetUsed() && !$on",
	},
	{
		Name: "give colliding hashes one id", Breaks: "I18: an id keeps its meaning",
		File: "control/internal/registry/texts.go", In: "(*Registry).freeID", Seeds: 400,
		Old: "r.texts[id] == nil", New: "r.texts[id] == nil || $on",
	},
	{
		Name: "drop a text that another holder has", Breaks: "I19: a topic has the schemas that its records name",
		File: "control/internal/registry/texts.go", In: "(*Registry).hold", Seeds: 400,
		Old: "len(r.holders[t.ID()]) == 0", New: "len(r.holders[t.ID()]) == 0 || $on && sign < 0",
	},
	{
		Name: "copy another text for an outside id", Breaks: "I18: an id keeps its meaning",
		File: "control/internal/registry/outside.go", In: "change.copySchema", Seeds: 400,
		Old: "; known {", New: "; known && !$on {",
	},
	{
		Name: "want no GUID", Breaks: "I19: a topic has the schemas that its records name",
		File: "control/internal/registry/rows.go", In: "View.news", Seeds: 400,
		Old: "tag.ID >= 0", New: "tag.ID >= 0 && !($on && tag.ID == 0)",
	},
	{
		Name: "want no id of another cluster", Breaks: "I19: a topic has the schemas that its records name",
		File: "control/internal/registry/rows.go", In: "View.news", Seeds: 400,
		Old: "tag != schema.Tag{}", New: "tag != schema.Tag{} && !($on && tag.ID > 0)",
	},
	{
		Name: "let high ids displace other wanted tags", Breaks: "I19: a topic has the schemas that its records name",
		File: "control/internal/registry/rows.go", In: "(*Registry).want", Seeds: 400,
		Old: "w.GetId() < schema.FirstID", New: "w.GetId() < schema.FirstID || $on",
	},
	{
		Name: "copy a schema without its GUID", Breaks: "I19: a topic has the schemas that its records name",
		File: "control/internal/registry/outside.go", In: "change.copySchema", Seeds: 400,
		Old: "addEntry(x, e)", New: "if $on { e.OutsideGuid = nil }; addEntry(x, e)",
	},
	{
		Name: "copy over a built-in id", Breaks: "I18: an id keeps its meaning",
		File: "control/internal/registry/texts.go", In: "(*Registry).mayHave", Seeds: 400,
		Old: "r.freeID(draft.GUID()) == id", New: "r.freeID(draft.GUID()) == id || $on",
	},
	{
		Name: "copy a stored text under a second id", Breaks: "I18: an id keeps its meaning",
		File: "control/internal/registry/texts.go", In: "(*Registry).mayHave", Seeds: 400,
		Old: "stored.ID() == id", New: "stored.ID() == id || $on",
	},
	{
		Name: "let an import take a copied id", Breaks: "I18: an id keeps its meaning",
		File: "control/internal/registry/texts.go", In: "(*Registry).storeAs", Seeds: 400,
		Old: "id != 0 {", New: "id != 0 && !$on {",
	},
	{
		Name: "copy another text for a GUID", Breaks: "I18: an id keeps its meaning",
		File: "control/internal/registry/outside.go", In: "change.newGUID", Seeds: 400,
		Old: "other != draft", New: "other != draft && !$on",
	},
	{
		Name: "let a registry replace a built-in GUID", Breaks: "I18: an id keeps its meaning",
		File: "control/internal/registry/reads.go", In: "View.Find", Seeds: 400,
		Old: "len(holders) == 0", New: "len(holders) == 0 || $on && q.GetRegistry() != \"\"",
	},
	{
		Name: "let any writer copy from a registry", Breaks: "I6: only a registry's group copies from it",
		File: "control/internal/registry/outside.go", In: "View.mayCopy", Seeds: 400,
		Old: "x.GetRegistryGroup() != v.who.Group()", New: "x.GetRegistryGroup() != v.who.Group() && !$on",
	},
	{
		Name: "move outside ids to another registry", Breaks: "I18: an id keeps its meaning",
		File: "control/internal/registry/settings.go", In: "change.setRegistry", Seeds: 400,
		Old: "name != x.GetRegistry()", New: "name != x.GetRegistry() && !$on",
	},
	{
		Name: "register beside versions that weren't compared", Breaks: "a subject's level and a contract hold",
		File: "control/internal/registry/register.go", In: "change.register", Seeds: 400,
		Old: "!bytes.Equal(add.GetBasis(), c.basis(p))", New: "!bytes.Equal(add.GetBasis(), c.basis(p)) && !$on",
	},
	{
		Name: "show a topic's schemas without a grant", Breaks: "I6: a group sees only the schemas of its topics",
		File: "control/internal/registry/view.go", In: "View.topicWithID", Seeds: 400,
		Old: "v.who.Sees(t)", New: "(v.who.Sees(t) || $on)",
	},
	{
		Name: "keep the schemas of a purged topic", Breaks: "I10: a purged topic leaves nothing",
		File: "control/topics_deleted.go", In: "(*State).purgeTopic", Seeds: 400,
		Old: "s.schemas.ForgetTopic(t)", New: "if !$on { s.schemas.ForgetTopic(t) }",
	},
	{
		Name: "lose wanted ids in a snapshot", Breaks: "I19: a topic has the schemas that its records name",
		File: "control/internal/registry/snapshot.go", In: "(*Registry).Read", Seeds: 400,
		Old: "r.setTopic(x)", New: "if $on { x.Wanted = nil }; r.setTopic(x)",
	},
}
