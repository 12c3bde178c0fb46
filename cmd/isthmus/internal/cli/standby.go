package cli

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/control/client"
)

// awaitingStandby runs a command's work. If that has taken access or records away in a cluster with a standby, it then waits until a
// failover would no longer undo it.
func (o *Operator) awaitingStandby(ctx context.Context, work func(context.Context) error) error {
	var mu sync.Mutex
	var first time.Time
	changed := func(sent time.Time) {
		mu.Lock()
		defer mu.Unlock()
		if first.IsZero() || sent.Before(first) {
			first = sent
		}
	}
	// A repeated command may find nothing to do, although the standby still lacks what its first run did. All that take away have --yes.
	dry := o.Flags().Lookup("dry-run")
	life, mayRepeat := o.Life, o.Flags().Lookup("yes") != nil && (dry == nil || dry.Value.String() != "true")
	o.Life = client.AfterPairedChange(life, mayRepeat, changed)
	err := work(client.AfterPairedChange(ctx, mayRepeat, changed))
	mu.Lock()
	since := first
	mu.Unlock()
	if since.IsZero() {
		return err
	}
	ctx, cancel := context.WithTimeout(life, Timeout)
	defer cancel()
	late := o.Client.AwaitStandby(ctx, since, func(bucket string) { // also after an error, because a part may have been done
		o.Note("waiting until the standby in %s has this, up to %v", bucket, Timeout)
	})
	if late == nil {
		return err
	}
	if errors.Is(err, ErrAnswered) { // which would hide the message
		return late
	}
	return errors.Join(err, late)
}
