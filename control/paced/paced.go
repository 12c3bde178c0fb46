// Package paced splits a long read of shared state into turns. Writers wait while the state is read, so a long read
// regularly yields to them.
package paced

import "iter"

// AtOnce is how many entries are visited before others get a turn. In the control plane's state, each takes about a microsecond.
const AtOnce = 1000

// Read calls f with the state to read. f calls visited with the number of entries that it has visited since its last call. If there were
// enough, others get their turn before visited returns, and what f read earlier may have changed.
//
// first and later run a function while nobody changes anything. If first does not run it, Read returns its error.
func Read[S any](first func(func(S)) error, later func(func(S)), f func(s S, visited func(entries int))) error {
	var from S
	resume, stop := iter.Pull(func(pause func(struct{}) bool) {
		n := 0
		f(from, func(entries int) {
			if n += entries; n >= AtOnce {
				n = 0
				pause(struct{}{})
			}
		})
	})
	defer stop()
	more := false
	if err := first(func(s S) { from = s; _, more = resume() }); err != nil {
		return err
	}
	for more {
		later(func(S) { _, more = resume() })
	}
	return nil
}

// ReadAll is Read for a read that can't fail.
func ReadAll[S any](read func(func(S)), f func(s S, visited func(entries int))) {
	_ = Read(func(some func(S)) error { read(some); return nil }, read, f) // the first function returns no error
}
