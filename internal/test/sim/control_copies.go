package sim

import (
	"time"

	"github.com/isthmusdata/isthmus/control/dedup"
)

// execution is a call at a leader, whose result answers all copies of the call.
type execution[A any] struct {
	ended   bool
	answer  A
	waiting []func(A)
}

// once handles a copy of a call as control/server does: it executes only the first one. execute must call its argument with the
// response, and with false if nothing was done. A late copy gets no response.
func once[A any](l *dedup.Leader[*execution[A]], now time.Duration, id dedup.ID, answer func(A), execute func(end func(a A, done bool))) (late bool) {
	call, verdict := l.Receive(now, groupName, id)
	switch verdict {
	case dedup.Late:
		return true
	case dedup.First:
		x := &execution[A]{}
		call.Value = x
		execute(func(a A, done bool) {
			x.ended, x.answer = true, a
			if !done {
				l.Void(call)
			}
			answer(a)
			for _, other := range x.waiting {
				other(a)
			}
		})
	case dedup.Again:
		if x := call.Value; x.ended {
			answer(x.answer)
		} else {
			x.waiting = append(x.waiting, answer)
		}
	}
	return false
}
