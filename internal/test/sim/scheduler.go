package sim

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/isthmusdata/isthmus/internal/sched"
)

// scheduler is a Sched in virtual time. It runs the goroutines of one process as coroutines, one at a time until it waits. The seed
// decides which runnable one is next.
type scheduler struct {
	w       *World
	ctx     context.Context // of the process: it ends with the scheduler
	end     context.CancelFunc
	tasks   []*task // that have not ended
	spare   []*task // ended, and kept for reuse: a new coroutine is costly, and must grow its stack again
	choices []*task // buffer of ready
	running *task
	over    bool
	frozen  bool          // no task runs, as after SIGSTOP
	armed   time.Duration // when the scheduler next checks its tasks, or sched.Never
}

// task is one coroutine and what it waits for.
type task struct {
	run    func() // nil once it has returned
	yield  func(struct{}) bool
	next   func() (struct{}, bool)
	stop   func()
	begun  bool
	ctx    context.Context
	until  time.Duration
	from   [3]<-chan struct{}
	result int
}

func newScheduler(w *World) *scheduler {
	c := &scheduler{w: w, armed: sched.Never}
	c.ctx, c.end = context.WithCancel(context.Background())
	return c
}

var _ sched.Sched = (*scheduler)(nil)

// Now implements sched.Sched.
func (c *scheduler) Now() time.Duration { return c.w.now }

// Rand implements sched.Sched.
func (c *scheduler) Rand() uint64 { return c.w.rng.Uint64() }

// Go implements sched.Sched. A caller outside a task must call runTasks afterwards.
func (c *scheduler) Go(f func()) {
	if c.over {
		return
	}
	var t *task
	if last := len(c.spare) - 1; last >= 0 {
		t, c.spare = c.spare[last], c.spare[:last]
	} else {
		t = newTask()
	}
	t.run = f
	c.tasks = append(c.tasks, t)
}

// newTask returns a coroutine that runs one function after another.
func newTask() *task {
	t := &task{}
	t.next, t.stop = iter.Pull(func(yield func(struct{}) bool) {
		t.yield = yield
		for more := true; more; more = yield(struct{}{}) {
			t.run()
			t.run = nil
		}
	})
	return t
}

// Wait implements sched.Sched.
func (c *scheduler) Wait(ctx context.Context, until time.Duration, from ...<-chan struct{}) int {
	t := c.running
	if t == nil || len(from) > len(t.from) {
		panic(fmt.Sprintf("sim: waiting for %d channels, in a task: %v", len(from), t != nil))
	}
	t.ctx, t.until, t.from = ctx, until, [3]<-chan struct{}{}
	copy(t.from[:], from)
	if deadline, ok := ctx.Value(deadlineKey{}).(*deadline); ok {
		t.until = min(t.until, deadline.nearest())
	}
	c.running = nil
	goesOn := !c.over && t.yield(struct{}{})
	c.running = t
	if !goesOn {
		return sched.Over
	}
	return t.result
}

// ready reports whether a task can continue, and sets the result of its wait.
func (t *task) ready(w *World) bool {
	if !t.begun {
		return true
	}
	for i, from := range t.from {
		if from != nil && signaled(from) {
			t.result = i
			return true
		}
	}
	if w.now >= t.until {
		t.result = sched.Late
		if d, ok := t.ctx.Value(deadlineKey{}).(*deadline); ok && d.expire() {
			t.result = sched.Over
		}
		return true
	}
	if t.ctx.Err() != nil {
		t.result = sched.Over
		return true
	}
	return false
}

// signaled reports whether a channel holds a token or is closed. It consumes nothing: a receive from an empty channel succeeds only if it
// is closed.
func signaled(from <-chan struct{}) bool {
	if len(from) > 0 {
		return true
	}
	select {
	case <-from:
		return true
	default:
		return false
	}
}

// runTasks runs tasks until none can continue.
func (c *scheduler) runTasks() {
	if c.running != nil || c.frozen {
		return // an outer call is already running them, or a later one will
	}
	for !c.over {
		ready := c.ready()
		if len(ready) == 0 {
			break
		}
		c.resume(ready[c.w.rng.IntN(len(ready))])
	}
	c.arm()
}

func (c *scheduler) ready() []*task {
	c.choices = c.choices[:0]
	for _, t := range c.tasks {
		if t.ready(c.w) {
			c.choices = append(c.choices, t)
		}
	}
	return c.choices
}

// resume lets one task run until it waits or ends.
func (c *scheduler) resume(t *task) {
	if t.begun && t.result >= 0 && len(t.from[t.result]) > 0 {
		<-t.from[t.result]
	}
	t.begun = true
	c.running = t
	t.next()
	c.running = nil
	if t.run == nil {
		c.tasks = slices.DeleteFunc(c.tasks, func(o *task) bool { return o == t })
		*t = task{yield: t.yield, next: t.next, stop: t.stop}
		c.spare = append(c.spare, t)
	}
}

// arm schedules runTasks for the earliest timeout.
func (c *scheduler) arm() {
	first := sched.Never
	for _, t := range c.tasks {
		first = min(first, t.until)
	}
	if c.over || first >= c.armed {
		return
	}
	c.armed = first
	c.w.after(first-c.w.now, "time", func() {
		if c.armed == first {
			c.armed = sched.Never
		}
		c.runTasks()
	})
}

// do runs an external event, and then the tasks.
func (c *scheduler) do(f func()) {
	if c.over {
		return
	}
	f()
	c.runTasks()
}

// kill stops all tasks immediately, as a crash does. The events that they wait for never happen.
func (c *scheduler) kill() {
	c.over = true
	c.end()
	for len(c.tasks) > 0 {
		tasks := c.tasks
		c.tasks = nil
		for _, t := range tasks {
			c.running = t
			t.stop()
			c.running = nil
		}
	}
	for _, t := range c.spare {
		t.stop()
	}
	c.spare = nil
}

// Timeout implements sched.Sched.
func (c *scheduler) Timeout(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	outer, _ := ctx.Value(deadlineKey{}).(*deadline)
	inner, cancel := context.WithCancel(ctx)
	return &deadline{Context: inner, w: c.w, at: c.w.now + d, cancel: cancel, outer: outer}, cancel
}

// deadline is a context that expires in virtual time, once a task that waits on it notices.
type deadline struct {
	context.Context
	w      *World
	at     time.Duration
	cancel context.CancelFunc
	outer  *deadline
}

type deadlineKey struct{}

// Value implements context.Context.
func (d *deadline) Value(key any) any {
	if key == (deadlineKey{}) {
		return d
	}
	return d.Context.Value(key)
}

// Err implements context.Context.
func (d *deadline) Err() error {
	if d.w.now >= d.nearest() {
		return context.DeadlineExceeded
	}
	return d.Context.Err()
}

func (d *deadline) nearest() time.Duration {
	if d.outer != nil {
		return min(d.at, d.outer.nearest())
	}
	return d.at
}

// expire cancels the contexts that are due, and reports whether there were any.
func (d *deadline) expire() bool {
	due := false
	for ; d != nil; d = d.outer {
		if d.w.now >= d.at {
			due = true
			d.cancel()
		}
	}
	return due
}
