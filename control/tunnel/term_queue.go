package tunnel

import (
	"cmp"
	"context"
	"fmt"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/grouplog"
)

// jobResult is the result of a job.
type jobResult struct {
	results []control.Result
	err     error
}

// await waits for a job. If the caller disconnects, the job continues.
func await(ctx context.Context, ch <-chan jobResult) ([]control.Result, error) {
	select {
	case a := <-ch:
		return a.results, a.err
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// enqueueEach appends a job for each command, so they may get into the log one by one. It reports all results together. There must be
// at least one command.
func enqueueEach(l *grouplog.Log, commands []*controlpb.Command) <-chan jobResult {
	outcome := make(chan jobResult, 1)
	var all jobResult
	left := len(commands)
	for i := range commands {
		l.Enqueue(commands[i:i+1], func(rs []control.Result, err error) {
			all.results, all.err = append(all.results, rs...), cmp.Or(all.err, err)
			if left--; left == 0 {
				outcome <- all
			}
		})
	}
	return outcome
}

// propose writes jobs to the log, with one proposal at a time, so that they are applied
// in order.
func (tm *term) propose() {
	for {
		select {
		case <-tm.ctx.Done():
			return
		case <-tm.wake:
		}
		for tm.proposeBatch() {
		}
	}
}

// proposeBatch writes the next batch to the log and waits for it. It returns false if
// the queue is empty.
func (tm *term) proposeBatch() bool {
	tm.mu.Lock()
	batch := tm.groups.Take(tm.t.cfg.EntryBytes)
	tm.mu.Unlock()
	commands := batch.Commands()
	if len(commands) == 0 {
		return false
	}
	results, err := tm.t.propose(tm.ctx, commands...)
	if err := tm.withLog(func(l *grouplog.Log, now int64) { l.Settle(now, batch, results, err) }); err != nil {
		tm.t.log.Debug("settle consumer groups after the term", "error", err)
	}
	return true
}

// propose checks that the backend returns one result for each command.
func (t *Tunnel) propose(ctx context.Context, commands ...*controlpb.Command) ([]control.Result, error) {
	results, err := t.backend.Propose(ctx, commands...)
	if err == nil && len(results) != len(commands) {
		err = fmt.Errorf("propose %d commands: %d results", len(commands), len(results))
	}
	return results, err
}
