package controlpb

// Roles of agents. RoleProduce, RoleFetch and RoleJobs are also the kinds of access that a grant gives to them.
const (
	RoleProduce = "produce"
	RoleFetch   = "fetch"
	RoleJobs    = "jobs"
	RoleMirror  = "mirror"
)

// AccessOffsets is the access that lets a group commit offsets of a consumer group in its transactions.
const AccessOffsets = "offsets"

// AccessTable is the access that lets a group's query engines read the tables of topics from the bucket. It gives the group's agents
// nothing. It is also the name of the share's bucket role that holds the cloud identity of those engines.
const AccessTable = "table"

// AllShares is the share of a grant that the control plane copies into every present and later share.
const AllShares = "*"
