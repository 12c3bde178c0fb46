package client

import (
	"sync"
	"time"
)

// firstCall notices a control plane that has answered nothing for a while.
type firstCall struct {
	after time.Duration
	tell  func() // nil: nobody wants to know

	once  sync.Once
	timer *time.Timer
}

// IfFirstCallWaits has tell called if no call has ended some time after the first has begun. It must be called before that.
func (c *Client) IfFirstCallWaits(after time.Duration, tell func()) {
	c.first.after, c.first.tell = after, tell
}

func (f *firstCall) begin() (end func()) {
	if f.tell == nil {
		return func() {}
	}
	f.once.Do(func() { f.timer = time.AfterFunc(f.after, f.tell) })
	return func() { f.timer.Stop() }
}
