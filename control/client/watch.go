package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// watchPart is the maximum number of partitions in a message.
const watchPart = 4096

// WatchStream receives the events of the added partitions. Only one goroutine may call Recv; Add and Remove
// may be called concurrently. After an error, open another stream and add the partitions again.
type WatchStream struct {
	addr    string
	session uint64
	stream  grpc.BidiStreamingClient[controlpb.WatchRequest, controlpb.WatchResponse]
	cancel  context.CancelFunc
	send    sync.Mutex
	heard   atomic.Int64 // when the last message came, Unix nanoseconds
	delay   delay        // only for Recv
}

// delay estimates how late messages arrive because they waited at the control node, in transit, or here while this process was not running.
// It compares the times between messages at both ends.
type delay struct {
	opened time.Time
	last   time.Duration
	least  time.Duration
}

// of returns the delay of a message that was published at due, measured from the start of the stream.
func (d *delay) of(now time.Time, due time.Duration) time.Duration {
	if d.opened.IsZero() {
		d.opened = now.Add(-due)
	}
	passed := now.Sub(d.opened)
	// The clocks of two machines may drift apart by less than 1/1000.
	d.least += (passed - d.last) / 1000
	d.last = passed
	d.least = min(d.least, passed-due)
	return passed - due - d.least
}

// Watch opens a stream to a follower, which keeps it when the leader changes, or to the leader. It ends with ctx.
func (c *Client) Watch(ctx context.Context) (*WatchStream, error) {
	ctx, cancel := context.WithCancel(ctx)
	s := &WatchStream{cancel: cancel}
	var at node
	open := func(ctx context.Context, n node) (grpc.ClientStream, error) {
		stream, err := controlpb.NewIndexServiceClient(n.conn).Watch(ctx)
		if err != nil {
			return nil, err
		}
		at, s.addr, s.stream, s.session = n, n.addr, stream, c.Session()
		// The first message has the session. If the stream is broken, reading gives the reason.
		return stream, ignoreEOF(stream.Send(&controlpb.WatchRequest{Session: s.session}))
	}
	if !c.openAtFollower(ctx, open) {
		if err := c.open(ctx, "Watch", open); err != nil {
			cancel()
			return nil, fmt.Errorf("open watch: %w", err)
		}
	}
	go s.endIfSilent(at, &c.nodes)
	return s, nil
}

// endIfSilent ends the watch when its node stops answering, for instance because the machine is frozen. Then another node can
// serve it. Keepalive would take much longer.
func (s *WatchStream) endIfSilent(n node, all *nodes) {
	life := s.stream.Context()
	for sleep(life, 2*stalled) == nil {
		if time.Since(time.Unix(0, s.heard.Load())) < stalled || all.count() == 1 {
			continue
		}
		ctx, cancel := context.WithTimeout(life, 2*stalled)
		_, err := controlpb.NewAuthServiceClient(n.conn).Begin(ctx, &controlpb.BeginRequest{}) // a follower refuses it, which is an answer, too
		cancel()
		if status.Code(err) == codes.DeadlineExceeded {
			s.cancel()
			return
		}
	}
}

// followerTimeout limits the attempt to open a watch at a follower.
const followerTimeout = 2 * time.Second

// openAtFollower tries one node that does not lead. It reports whether the stream is open.
func (c *Client) openAtFollower(ctx context.Context, try func(context.Context, node) (grpc.ClientStream, error)) bool {
	n, ok := c.nodes.other()
	if !ok || c.ensure(ctx) != nil {
		return false
	}
	attempt, cancel := context.WithTimeout(ctx, followerTimeout)
	defer cancel()
	err := n.ready(attempt, searchTimeout) // it is often the leader that has just gone
	if err == nil {
		err = c.openAt(ctx, attempt, n, &metadata.MD{}, try)
	}
	if err != nil {
		c.log.Debug("follower refused the watch, using the leader", "address", n.addr, "error", err)
	}
	return err == nil
}

// Add subscribes to partitions. The first event of each has its ends, from a confirmed read at the leader.
// The events after it have no gap.
func (s *WatchStream) Add(ps []topic.Partition) error {
	for part := range slices.Chunk(ps, watchPart) {
		if err := s.ask(&controlpb.WatchRequest{Add: partitions(part)}); err != nil {
			return err
		}
	}
	return nil
}

// Remove ends the subscription of partitions. Events in flight may still arrive.
func (s *WatchStream) Remove(ps []topic.Partition) error {
	for part := range slices.Chunk(ps, watchPart) {
		if err := s.ask(&controlpb.WatchRequest{Remove: partitions(part)}); err != nil {
			return err
		}
	}
	return nil
}

func (s *WatchStream) ask(m *controlpb.WatchRequest) error {
	s.send.Lock()
	defer s.send.Unlock()
	if err := s.stream.Send(m); err != nil {
		return fmt.Errorf("watch at %s: %w: stream is broken", s.addr, ErrUnavailable)
	}
	return nil
}

// Recv returns the next events in the order in which they were applied.
func (s *WatchStream) Recv() ([]segment.Event, error) {
	m, err := s.stream.Recv()
	if err != nil {
		return nil, fmt.Errorf("watch: %w", classify(s.addr, err, s.stream.Trailer()).err)
	}
	s.heard.Store(time.Now().UnixNano())
	objects, err := objects(m.GetObjects())
	if err != nil {
		return nil, fmt.Errorf("watch: %w", err)
	}
	age := s.delay.of(time.Now(), time.Duration(m.GetPublishedMs())*time.Millisecond)
	events := make([]segment.Event, len(m.GetEvents()))
	for i, e := range m.GetEvents() {
		p, err := partitionOf(e.GetPartition())
		if err != nil {
			return nil, fmt.Errorf("watch: %w", err)
		}
		events[i] = segment.Event{
			Partition: p, Removed: e.GetRemoved() && !e.GetStopped(), Stopped: e.GetStopped(), Reset: e.GetReset_(),
			LogStart: topic.Offset(e.GetLogStart()), HighWatermark: topic.Offset(e.GetHighWatermark()),
			Undecided: e.GetUndecided(), Aborted: abortedOf(e.GetAborted()), Age: age,
		}
		if events[i].Locations, err = locations(p, e.GetExtents(), objects); err != nil {
			return nil, fmt.Errorf("watch %s: %w", p, err)
		}
	}
	return events, nil
}

// Close ends the stream. Recv then fails.
func (s *WatchStream) Close() error {
	s.cancel()
	return nil
}

// ignoreEOF ignores io.EOF from a send: reading the stream gives the reason.
func ignoreEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}
