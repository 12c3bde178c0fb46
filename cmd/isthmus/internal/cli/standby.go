package cli

import (
	"context"
	"errors"
	"fmt"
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
	life := o.Life
	o.Life = client.AfterPairedChange(life, changed)
	err := work(client.AfterPairedChange(ctx, changed))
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
	late = fmt.Errorf("%w\nA repeated command that changes nothing doesn't wait again, so its success says nothing about the standby", late)
	if errors.Is(err, ErrAnswered) { // which would hide the message
		return late
	}
	return errors.Join(err, late)
}
