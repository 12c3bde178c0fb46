package sim

import (
	"context"
	"errors"
	"slices"
	"time"

	state "github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/hub"
	"github.com/isthmusdata/isthmus/fetch"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

const never = sched.Never

// incarnation is the cluster's incarnation, which is also every partition's leader epoch.
const incarnation = 1

// watches serves the watches of a control node. It is a real hub that receives every command in order.
type watches struct {
	r     *readPath
	node  *node
	hub   *hub.Hub
	feeds []*watchStream
}

func newWatches(r *readPath, n *node) *watches {
	return &watches{r: r, node: n, hub: hub.New(func() { r.w.saw("watch overrun") })}
}

// watchesOf returns the watches of a node.
func watchesOf(n *node) *watches {
	for _, s := range n.services {
		if w, ok := s.(*watches); ok {
			return w
		}
	}
	return nil
}

func (w *watches) applied(r state.Result) {
	w.hub.Publish(r.Events)
	w.pump()
}

func (w *watches) restored() {
	w.hub.Lose()
	w.pump()
}

func (w *watches) pump() {
	for _, fd := range slices.Clone(w.feeds) {
		fd.pump()
	}
}

func (w *watches) elected() {}

// resigned ends all watches, because they don't outlive the term.
func (w *watches) resigned() {
	for _, fd := range slices.Clone(w.feeds) {
		fd.breakStream()
	}
}

// watchStream is one watch stream: a real hub watch at the leader's end, and messages that arrive in order until the stream breaks.
type watchStream struct {
	f       *fetcher
	ctx     context.Context
	at      *watches
	watch   *hub.Watch // nil until it is open
	freeAt  [2]time.Duration
	sending bool
	broken  bool // only messages already in flight can still arrive
	cut     bool // messages in flight are lost, too
	news    [][]segment.Event
	err     error // what the agent gets after the last message
	came    chan struct{}
}

var errBroken = errors.New("the stream is broken")

// Watch implements fetch.Index.
func (f *fetcher) Watch(ctx context.Context) (fetch.Watch, error) {
	fd := &watchStream{f: f, ctx: ctx, came: make(chan struct{}, 1)}
	opening, cancel := f.scheduler.Timeout(ctx, 5*time.Second)
	defer cancel()
	err := f.ask(opening, func(n *node) {
		if fd.broken {
			return // the caller is no longer waiting
		}
		fd.at = watchesOf(n)
		fd.watch = fd.at.hub.Open(f.r.queue)
		fd.at.feeds = append(fd.at.feeds, fd)
	})
	switch {
	case err != nil:
		fd.breakStream()
		return nil, err
	case fd.broken:
		return nil, errBroken
	}
	f.stream = fd
	f.w.saw("watched")
	return fd, nil
}

func (fd *watchStream) arrival(direction int) time.Duration {
	w := fd.f.w
	fd.freeAt[direction] = max(fd.freeAt[direction], w.now) + fd.f.network()
	return fd.freeAt[direction] - w.now
}

// Add implements fetch.Watch. The message is in flight when Add returns.
func (fd *watchStream) Add(partitions []topic.Partition) error {
	return fd.tell(func() {
		fd.at.node.confirm(func() {
			if fd.broken {
				return
			}
			for _, p := range partitions {
				fd.watch.Join(fd.at.node.state, fd.f.w.reader(), p)
			}
			fd.pump()
		})
	})
}

// Remove implements fetch.Watch.
func (fd *watchStream) Remove(partitions []topic.Partition) error {
	return fd.tell(func() {
		for _, p := range partitions {
			fd.watch.Remove(p)
		}
	})
}

// tell sends a message to the leader.
func (fd *watchStream) tell(do func()) error {
	if fd.err != nil {
		return fd.err
	}
	fd.f.w.after(fd.arrival(0), "watch is told", func() {
		if !fd.broken {
			do()
		}
	})
	return nil
}

// locationsPerMessage limits the locations per message. It is far below a real server's limit.
const locationsPerMessage = 8

// pump sends what the watch holds, message by message.
func (fd *watchStream) pump() {
	if fd.sending || fd.broken || fd.watch == nil || !signaled(fd.watch.Wake()) {
		return
	}
	<-fd.watch.Wake()
	events, err := fd.watch.Take(locationsPerMessage)
	if err != nil {
		fd.breakStream()
		return
	}
	if len(events) == 0 {
		return
	}
	w := fd.f.w
	disclose(fd.at.node.state, w.reader(), events)
	takes := time.Millisecond
	if w.now < fd.f.slowUntil {
		takes = w.between(100*time.Millisecond, 3*time.Second)
	}
	fd.sending = true
	w.after(takes, "news sent", func() {
		fd.sending = false
		fd.f.later(fd.arrival(1), "news arrives", func() { fd.deliver(events) })
		fd.pump()
	})
}

// deliver hands a message to the agent. Some of the messages in flight when the stream broke may still arrive.
func (fd *watchStream) deliver(events []segment.Event) {
	fd.cut = fd.cut || (fd.broken && fd.f.w.rng.IntN(2) == 0)
	if fd.cut || fd.err != nil {
		return
	}
	fd.news = append(fd.news, events)
	fd.signal()
}

func (fd *watchStream) signal() {
	select {
	case fd.came <- struct{}{}:
	default:
	}
}

// Recv implements fetch.Watch.
func (fd *watchStream) Recv() ([]segment.Event, error) {
	for {
		if len(fd.news) > 0 {
			events := fd.news[0]
			fd.news = fd.news[1:]
			fd.f.checks.heard(events)
			return events, nil
		}
		if fd.err != nil {
			return nil, fd.err
		}
		if fd.f.scheduler.Wait(fd.ctx, never, fd.came) != 0 {
			fd.breakStream()
			return nil, errBroken
		}
	}
}

// breakStream breaks the stream; the agent finds out within a second.
func (fd *watchStream) breakStream() {
	if fd.broken {
		return
	}
	fd.broken = true
	if fd.watch != nil {
		fd.watch.Close()
		fd.at.feeds = slices.DeleteFunc(fd.at.feeds, func(o *watchStream) bool { return o == fd })
	}
	fd.f.later(fd.f.w.between(0, time.Second), "watch found broken", func() {
		fd.err = errBroken
		fd.signal()
	})
}

// breakStream breaks the agent's stream.
func (f *fetcher) breakStream() {
	if f.stream != nil {
		f.stream.breakStream()
		f.stream = nil
	}
}
