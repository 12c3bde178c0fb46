package quorum

// Witnesses keeps an older copy of a data directory out of elections, if the nodes that could tell were unreachable when it started.
// Such a copy and a node that lags would elect a leader without acknowledged entries. The zero value has heard from no node.
type Witnesses struct {
	answered map[string]bool // by node
	log      Length
	proved   bool   // see Directory.Proved
	last     uint64 // the highest in answers without Written
}

// Reach records the length of this node's log.
func (w *Witnesses) Reach(l Length) { w.log = w.log.Then(l) }

// Answer records the greatest length that another node remembers of this log, and returns what that says about the directory.
func (w *Witnesses) Answer(node string, remembered Length) Directory {
	if w.answered == nil {
		w.answered = map[string]bool{}
	}
	d := Directory{Log: w.log, Remembered: []Length{remembered}}
	w.answered[node], w.proved = true, w.proved || d.Proved()
	if remembered.Written == 0 {
		w.last = max(w.last, remembered.Last)
	}
	return d
}

// Behind reports whether the log may lack entries that it once had. After a proof the node must join again, because Written also grows with
// entries that are removed later. An answer without Written may be wrong, so the log only has to reach its index.
func (w *Witnesses) Behind() bool { return w.proved || w.log.Last < w.last }

// MayElectWith reports whether this node may give a member its vote, or ask for that member's.
func (w *Witnesses) MayElectWith(member string) bool {
	return w.answered[NodeID(member)] && !w.Behind()
}
