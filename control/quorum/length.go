package quorum

// Length says how far a log goes.
type Length struct {
	// Last is the index of its last entry. It falls when a new leader removes entries, so an intact log can seem shorter than it was.
	Last uint64
	// Written also counts those entries, and never falls. It is 0 if a node of an earlier version has reported or remembered the length.
	Written uint64
}

// LengthOf returns the length of a log, given how many entries were ever removed from its end.
func LengthOf(last, removed uint64) Length { return Length{Last: last, Written: last + removed} }

// Then returns what to remember after a later report. Written is unknown after a downgrade. After an upgrade, it stays unknown until the log
// has reached the last index from before, because the upgraded node may run on an older copy.
func (l Length) Then(later Length) Length {
	next := Length{Last: max(l.Last, later.Last)}
	if upgradedAndShort := l.Written == 0 && later.Last < l.Last; later.Written > 0 && !upgradedAndShort {
		next.Written = max(l.Written, later.Written)
	}
	return next
}

func (l Length) shorter(remembered Length) bool { return l.Written < remembered.Written }

func (l Length) seemsShorter(remembered Length) bool {
	if remembered.Written == 0 {
		return l.Last < remembered.Last
	}
	return l.shorter(remembered)
}
