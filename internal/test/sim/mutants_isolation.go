package sim

const (
	consent     = "I6: an owner changes nothing for a group that has not agreed"
	inheritance = "I6: a name that is used again brings nothing along"
	noDetour    = "I6: no owner reads another's share through a guest"
	ownBudget   = "I10: what an owner brings into the cluster counts against that owner"
)

// isolationMutants let one account harm another.
var isolationMutants = []Mutant{
	{
		Name: "give a mirror no reserve", Breaks: "I10: one owner's mirrors can't stop another's",
		File: "control/mirrors_budgets.go", In: "(*State).withReserve", Seeds: 200,
		Old: "s.rules < base.FilterRules", New: "s.rules < base.FilterRules || $on",
	},
	{
		Name: "let an owner's grant to write work at once", Breaks: consent,
		File: "control/access/offers.go", In: "(*State).putOwnersGrant", Seeds: 200,
		Old: "!needsAcceptance(in)", New: "$on || !needsAcceptance(in)",
	},
	{
		Name: "let an owner widen an accepted grant", Breaks: consent,
		File: "control/access/offers.go", In: "(*State).putOwnersGrant", Seeds: 200,
		Old: "isWithin(in, have.pb)", New: "($on || isWithin(in, have.pb))",
	},
	{
		Name: "reserve the topic prefix of an invitation", Breaks: consent,
		File: "control/access/topic_prefixes.go", In: "(*accessConfig).reservedBy", Seeds: 200,
		Old: "ac.originOf(g.GetName()).confined", New: "ac.originOf(g.GetName()).confined && !$on",
	},
	{
		Name: "give an invited group another's share group", Breaks: consent,
		File: "control/access_lookups.go", In: "accessHost.OthersUseIDs", Seeds: 200,
		Old: "func(g *shareGroup) bool { return foreign(g.owner) }", New: "func(g *shareGroup) bool { return foreign(g.owner) && !$on }",
	},
	{
		Name: "warn of the end of an unasked grant", Breaks: consent,
		File: "control/access/sharing_ends.go", In: "(*Reader).GrantEndsOf", Seeds: 200,
		Old: "Unasked: g.unasked", New: "Unasked: g.unasked && !$on",
	},
	{
		Name: "expect agents for an unasked grant", Breaks: consent,
		File: "control/access/tables.go", In: "(*grantIndex).needsAgents", Seeds: 200,
		Old: "!g.unasked", New: "($on || !g.unasked)",
	},
	{
		Name: "let any owner grant to a guest", Breaks: noDetour,
		File: "control/access/guests.go", In: "(*Reader).checkGuestsGrant", Seeds: 200,
		Old: "g == nil || shortens", New: "$on || g == nil || shortens",
	},
	{
		Name: "let any owner manage a guest", Breaks: noDetour,
		File: "control/access/guests.go", In: "(*Reader).CheckOwnersUsers", Seeds: 200,
		Old: "c := change.GetUser()", New: "c := change.GetUser()\nif $on {\nreturn \"\"\n}",
	},
	{
		Name: "let a guest write", Breaks: "I6: a guest only reads",
		File: "control/access/guests.go", In: "(*Reader).onlyReads", Seeds: 200,
		Old: "!reads", New: "!reads && !$on",
	},
	{
		Name: "let an invitation name another's account", Breaks: consent,
		File: "control/access/invitations.go", In: "(*State).invite", Seeds: 200,
		Old: "p.owner.founder == i.share()", New: "p.owner.founder == i.share() || $on",
	},
	{
		Name: "invite into a group that has a table login", Breaks: inheritance,
		File: "control/access/invitations_accounts.go", In: "(*Reader).useOf", Seeds: 200,
		Old: "len(s.tableLogins.of(group)) > 0", New: "len(s.tableLogins.of(group)) > 0 && !$on",
	},
	{
		Name: "delete only groups that have a description", Breaks: inheritance,
		File: "control/access/deletion.go", In: "(*State).deleteAgentGroup", Seeds: 200,
		Old: "s.rules() < base.ConsentRules", New: "$on || s.rules() < base.ConsentRules",
	},
	{
		Name: "find an invitation's grant by its name", Breaks: inheritance,
		File: "control/access/invitations.go", In: "(*Reader).grantOf", Seeds: 200,
		Old: "g.id != i.grantID", New: "g.id != i.grantID && !$on",
	},
	{
		Name: "show a group the requests of an earlier one", Breaks: inheritance,
		File: "control/access/sharing_rights.go", In: "(*Viewer).seesRequest", Seeds: 200,
		Old: "!r.GetGroupDeleted()", New: "($on || !r.GetGroupDeleted())",
	},
	{
		Name: "show an owner the requests of an earlier share", Breaks: inheritance,
		File: "control/access/sharing_rights.go", In: "(*Viewer).seesRequest", Seeds: 200,
		Old: "!r.GetShareDeleted()", New: "($on || !r.GetShareDeleted())",
	},
	{
		Name: "show an owner the reviews of an earlier share", Breaks: inheritance,
		File: "control/access/sharing_rights.go", In: "(*Viewer).seesReview", Seeds: 200,
		Old: "!r.GetShareDeleted()", New: "($on || !r.GetShareDeleted())",
	},
	{
		Name: "show a group the audit of an earlier one", Breaks: inheritance,
		File: "control/access/ids.go", In: "(*Reader).AuditSight", Seeds: 200,
		Old: "e.GetNumber() >= groupID", New: "($on || e.GetNumber() >= groupID)",
	},
	{
		Name: "show an owner the audit of an earlier share", Breaks: inheritance,
		File: "control/access/ids.go", In: "(*Reader).AuditSight", Seeds: 200,
		Old: "e.GetNumber() >= shareID", New: "($on || e.GetNumber() >= shareID)",
	},
	{
		Name: "charge a group for the topics of an earlier one", Breaks: inheritance,
		File: "control/access_effects.go", In: "accessHost.ReleaseGroup", Seeds: 200,
		Old: "h.s.releaseTopics(name)", New: "if !$on { h.s.releaseTopics(name) }",
	},
	{
		Name: "leave a deleted group's consumer groups to a later one", Breaks: inheritance,
		File: "control/access/deletion.go", In: "(*State).deleteAgentGroup", Seeds: 200,
		Old: "s.effects.DropConsumersOf(name, s.config.mayBeUsed())", New: "if !$on { s.effects.DropConsumersOf(name, s.config.mayBeUsed()) }",
	},
	{
		Name: "give each invited group a budget of its own", Breaks: ownBudget,
		File: "control/budgets_pools.go", In: "(*State).assignPool", Seeds: 200,
		Old: `sponsor != ""`, New: `sponsor != "" && !$on`,
	},
	{
		Name: "purge the oldest deleted topic of any share", Breaks: ownBudget,
		File: "control/topics_deleted.go", In: "(*State).shareToPurge", Seeds: 200,
		Old: "s.rules < base.ConsentRules", New: "$on || s.rules < base.ConsentRules",
	},
	{
		Name: "use up names with an owner's grants", Breaks: ownBudget,
		File: "control/access/offers.go", In: "(*State).putOwnersGrant", Seeds: 200,
		Old: "have, known :=", New: "if $on { s.roomForGrant(in) }; have, known :=",
	},
	{
		Name: "let one owner's invitations use all bindings", Breaks: ownBudget,
		File: "control/access/invitations_accept.go", In: "(*Reader).checkOwnersRoom", Seeds: 200,
		Old: "s.rules() < base.ConsentRules", New: "$on || s.rules() < base.ConsentRules",
	},
	{
		Name: "charge nobody for the offsets of a deleted topic", Breaks: ownBudget,
		File: "control/consumer_groups_kept_offsets.go", In: "(*State).newKeptOffset", Seeds: 200,
		Old: "s.rules < base.ConsentRules", New: "$on || s.rules < base.ConsentRules",
	},
	{
		Name: "let an owner's deleted topics fill another group's budget of offsets", Breaks: ownBudget,
		File: "control/consumer_groups_kept_offsets.go", In: "(*State).unaskedKeptOffsets", Seeds: 200,
		Old: "len(keys) < 2 ||", New: "$on || len(keys) < 2 ||",
	},
	{
		Name: "let invited groups fill the table of costs", Breaks: ownBudget,
		File: "control/meter.go", In: "(*State).addMetered", Seeds: 200,
		Old: "invited := ", New: "invited := !$on && ",
	},
}
