package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/hub"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// watchPart is the maximum number of locations in one message of a watch.
const watchPart = 4096

// Watch sends new locations of the partitions that the agent adds. Followers serve it too. The stream ends with its session, with
// the right to watch, with the contact to a leader and with the node. Then the agent opens another one and adds its partitions
// again. When a grant ends, its partitions are reported as removed.
func (s *service) Watch(stream grpc.BidiStreamingServer[controlpb.WatchRequest, controlpb.WatchResponse]) error {
	t, err := s.informed()
	if err != nil {
		return err
	}
	first, err := stream.Recv()
	if err != nil {
		return err
	}
	if err := s.confirm(stream.Context()); err != nil { // this node may not know the session yet
		return err
	}
	who, err := s.watcher(stream.Context(), first.GetSession())
	if err != nil {
		return err
	}
	end, err := s.beginStream(who)
	if err != nil {
		return err
	}
	defer end()
	if err := stream.SendHeader(metadata.Pairs(controlpb.ReadyHeader, "1")); err != nil {
		return err
	}
	w := s.hub.Open(s.config.WatchQueue)
	defer w.Close()
	s.m.watchStreams.Inc()
	defer s.m.watchStreams.Dec()
	err = s.runStream(stream.Context(), t,
		recheck{func(st *control.State) error { return s.mayWatch(st, who) }, func() { s.reviewWatch(w, who) }},
		func(ctx context.Context) error { return s.receiveWatch(ctx, stream, w, who, first) },
		func(ctx context.Context) error { return s.sendWatch(ctx, stream, w, who) })
	if errors.Is(err, io.EOF) {
		return nil // the agent has closed the stream
	}
	return err
}

// watcher authenticates a caller that opens a watch.
func (s *service) watcher(ctx context.Context, session uint64) (who access.Caller, err error) {
	if who, err = s.caller(ctx, session); err == nil {
		s.node.Peek(func(st *control.State) { err = s.mayWatch(st, who) })
	}
	return who, err
}

// reviewWatch removes partitions without a grant from a watch. Partitions that are added meanwhile are
// checked when they are added.
func (s *service) reviewWatch(w *hub.Watch, who access.Caller) {
	for part := range slices.Chunk(w.Partitions(), readPart) {
		s.node.Peek(func(st *control.State) { w.Review(st, who, part) })
	}
}

// mayWatch returns an error if the session has ended or may not watch at all.
func (s *service) mayWatch(st *control.State, who access.Caller) error {
	if _, err := s.inSession(st, who, who.Session); err != nil {
		return err
	}
	return checkState(st, who, access.Call{Kind: access.CallWatch})
}

func (s *service) receiveWatch(ctx context.Context, stream grpc.BidiStreamingServer[controlpb.WatchRequest, controlpb.WatchResponse], w *hub.Watch, who access.Caller, r *controlpb.WatchRequest) error {
	for {
		for _, p := range r.GetRemove() {
			gone, err := partitionOf(p)
			if err != nil {
				return err
			}
			w.Remove(gone)
		}
		if err := s.addWatch(ctx, w, who, r.GetAdd()); err != nil {
			return err
		}
		var err error
		if r, err = stream.Recv(); errors.Is(err, io.EOF) {
			return io.EOF
		} else if err != nil {
			return err
		}
	}
}

// addWatch adds partitions to the watch after a leadership check. It reads their ends and adds them under the
// same lock, so no event is missed in between.
func (s *service) addWatch(ctx context.Context, w *hub.Watch, who access.Caller, add []*controlpb.Partition) error {
	if len(add) == 0 {
		return nil
	}
	if n := w.Watching() + len(add); n > s.config.WatchPartitions {
		return fmt.Errorf("%w: a watch with %d partitions, at most %d are allowed", errInvalid, n, s.config.WatchPartitions)
	}
	partitions := make([]topic.Partition, len(add))
	for i, p := range add {
		var err error
		if partitions[i], err = partitionOf(p); err != nil {
			return err
		}
	}
	if err := s.confirm(ctx); err != nil {
		return err
	}
	for part := range slices.Chunk(partitions, readPart) {
		var err error
		s.node.Peek(func(st *control.State) {
			if err = s.mayWatch(st, who); err != nil {
				return
			}
			for _, p := range part {
				w.Join(st, who, p)
			}
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// disclose returns events as the watcher may get them now. reviewWatch runs beside the sender, so records that were committed after the
// end of a grant could overtake it.
func (s *service) disclose(who access.Caller, events []segment.Event) ([]segment.Event, map[topic.ID]control.Reach) {
	reaches := map[topic.ID]control.Reach{}
	var asked []topic.Partition // one of each topic
	stopped := map[topic.ID]bool{}
	for i := range events {
		p := events[i].Partition
		if _, known := reaches[p.Topic]; !known && !events[i].Removed {
			reaches[p.Topic], asked = control.Reach{}, append(asked, p)
		}
	}
	for part := range slices.Chunk(asked, readPart) {
		s.node.Peek(func(st *control.State) {
			for _, p := range part {
				reaches[p.Topic] = st.ReachOf(who, access.CallWatch, p)
				if st.FollowsStop(p.Topic) {
					stopped[p.Topic] = true
				}
			}
		})
	}
	for i := range events {
		if len(events[i].Locations) > 0 {
			events[i] = reaches[events[i].Partition.Topic].Event(events[i])
		}
		id := events[i].Partition.Topic
		if stopped[id] && reaches[id].Allowed && !events[i].Removed {
			s.node.Peek(func(st *control.State) { events[i].Stopped = st.TellsOfStop(who.Session, events[i].Partition) })
		}
	}
	return events, reaches
}

func (s *service) sendWatch(ctx context.Context, stream grpc.BidiStreamingServer[controlpb.WatchRequest, controlpb.WatchResponse], w *hub.Watch, who access.Caller) error {
	opened := time.Now()
	published := opened // when the oldest event in the queue was published, or earlier
	for {
		select {
		case <-w.Wake():
		default: // the queue is empty
			select {
			case <-ctx.Done():
				return context.Cause(ctx)
			case <-w.Wake():
				published = time.Now()
			}
		}
		events, err := w.Take(watchPart)
		if err != nil {
			return err
		}
		if len(events) == 0 {
			continue
		}
		m := encodeEvents(s.disclose(who, events))
		m.PublishedMs = published.Sub(opened).Milliseconds()
		if len(w.Wake()) == 0 {
			published = time.Now()
		}
		if err := stream.Send(m); err != nil {
			return err
		}
	}
}
