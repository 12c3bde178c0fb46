package base

// Part is a kind of state with a section of its own at the end of a snapshot. control.State lists its parts once, and then writes, reads
// and cleans up all of them alike.
type Part interface {
	// Since returns the first version of snapshots that have the part.
	Since() uint64
	// Snapshot copies the part cheaply, and returns a function that writes the copy. That function may run while the part changes.
	Snapshot() func(*Encoder)
	// Read reads the section into an empty part, and rebuilds what is derived. It refuses contradictions with Decoder.Fail.
	Read(*Decoder)
	// ForgetGroup removes what the part holds for a deleted agent group, so that a later group with that name inherits nothing. It runs
	// under all rules, and records nothing in the audit.
	ForgetGroup(name string)
}
