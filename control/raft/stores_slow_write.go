package raft

import (
	"sync"
	"time"
)

// slowSteps is the number of steps in which slowWrite is measured. A process that was frozen during a write sees only one late step and
// continues.
const slowSteps = 8

// writeWatch calls slow if a write takes longer than slowWrite, not counting the time in which the process was frozen.
type writeWatch struct {
	slow func()

	mu    sync.Mutex
	timer *time.Timer
	left  int // steps; 0: the write has ended, or slow was called
}

func watchWrite(slow func()) *writeWatch {
	w := &writeWatch{slow: slow, left: slowSteps}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.timer = time.AfterFunc(slowWrite/slowSteps, w.step)
	return w
}

func (w *writeWatch) step() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.left == 0 {
		return
	}
	if w.left--; w.left > 0 {
		w.timer.Reset(slowWrite / slowSteps)
		return
	}
	go w.slow()
}

func (w *writeWatch) stop() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.left = 0
	w.timer.Stop()
}
