package controlpb

// What an AccessIdentity lacks.
const (
	LacksBinding    = "binding"    // no binding lets the group's agents log in
	LacksRole       = "role"       // the binding or the group doesn't have the role
	LacksResumption = "resumption" // the group is suspended after a restore
)
