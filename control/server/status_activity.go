package server

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/tally"
	"github.com/isthmusdata/isthmus/internal/topic"
)

const (
	// activityPart is how many topics or consumer groups one message contains.
	activityPart = 4096
	// lagShare is the minimum ratio of the interval between two scans of all lags to the duration of one scan. Commands that poll therefore
	// use at most a tenth of a processor, however many consumer groups there are.
	lagShare = 10

	// Limits of what an agent reports about its shares.
	maxFaults     = 64
	maxFaultBytes = 512
)

func throughput(v tally.Volume) *controlpb.Throughput {
	return &controlpb.Throughput{BytesIn: v.BytesIn, BytesOut: v.BytesOut, RecordsIn: v.RecordsIn, RecordsOut: v.RecordsOut}
}

// shareFaults limits what an agent reports, and leaves out shares that it has no grant for. It returns nil if there is no fault.
func shareFaults(reports []*controlpb.ShareFault, granted []*controlpb.Share) (faults []*controlpb.ShareFault) {
	short := func(s string) string { return strings.ToValidUTF8(s[:min(len(s), maxFaultBytes)], "") }
	for _, f := range reports[:min(len(reports), maxFaults)] {
		if !slices.ContainsFunc(granted, func(sh *controlpb.Share) bool { return sh.GetName() == f.GetShare() }) {
			continue
		}
		faults = append(faults, &controlpb.ShareFault{Share: short(f.GetShare()), Role: short(f.GetRole()), Reason: short(f.GetReason())})
	}
	return faults
}

// lagCache holds the latest scan of the lag of all consumer groups, the furthest behind first.
type lagCache struct {
	mu   sync.Mutex
	term *term
	next time.Time // when to read again
	all  []control.GroupLag
}

// lags returns the lag of all consumer groups.
func (s *service) lags(t *term) []control.GroupLag {
	c := &s.lagged
	c.mu.Lock()
	defer c.mu.Unlock()
	began := time.Now()
	if c.term == t && began.Before(c.next) {
		return c.all
	}
	var all []control.GroupLag
	var from control.GroupLags
	for done := false; !done; {
		s.node.Peek(func(st *control.State) {
			done = from.Next(st, func(lag control.GroupLag) { all = append(all, lag) })
		})
	}
	slices.SortStableFunc(all, furthestBehind)
	c.term, c.all, c.next = t, all, time.Now().Add((lagShare-1)*time.Since(began))
	return all
}

// furthestBehind sorts groups with members before those that nobody uses at the moment.
func furthestBehind(a, b control.GroupLag) int {
	if a.Members != b.Members {
		if a.Members {
			return -1
		}
		return 1
	}
	if (a.Since == 0) != (b.Since == 0) {
		return cmp.Compare(b.Since, a.Since)
	}
	return cmp.Or(cmp.Compare(a.Since, b.Since), cmp.Compare(b.Records, a.Records))
}

// Activity describes topics and consumer groups.
func (s *service) Activity(r *controlpb.ActivityRequest, stream grpc.ServerStreamingServer[controlpb.ActivityResponse]) error {
	if _, err := s.authorizeRead(stream.Context(), control.CallMeter, 0, 0, 0); err != nil {
		return err
	}
	t, err := s.leading()
	if err != nil {
		return err
	}
	_, rates, _ := s.rates.Now(s.now())
	var topics []control.TopicSize
	if most := int(r.GetTopics()); most > 0 {
		topics = s.busiest(rates, most)
	} else {
		topics = s.everyTopic()
	}
	for part := range slices.Chunk(topics, activityPart) {
		answer := &controlpb.ActivityResponse{}
		for _, t := range part {
			answer.Topics = append(answer.Topics, &controlpb.TopicActivity{
				Name: t.Name, Share: t.Share, Partitions: t.Partitions, StoredBytes: t.Bytes, Throughput: throughput(rates[t.ID]),
			})
		}
		if err := stream.Send(answer); err != nil {
			return err
		}
	}
	now, groups := s.node.Now(), s.lags(t)
	total := int64(len(groups))
	if most := int(r.GetConsumerGroups()); most > 0 {
		groups = groups[:min(most, len(groups))]
	}
	for part := range slices.Chunk(groups, activityPart) {
		answer := &controlpb.ActivityResponse{}
		for _, g := range part {
			lag := &controlpb.ConsumerGroupLag{Name: g.Name, Members: g.Members, Records: g.Records, Topic: g.Topic}
			if g.Since > 0 {
				lag.BehindMs = max(now-g.Since, 0)
			}
			answer.ConsumerGroups = append(answer.ConsumerGroups, lag)
		}
		if err := stream.Send(answer); err != nil {
			return err
		}
	}
	return stream.Send(&controlpb.ActivityResponse{ConsumerGroupsTotal: total})
}

func (s *service) everyTopic() (all []control.TopicSize) {
	var from control.TopicSizes
	for done := false; !done; {
		s.node.Peek(func(st *control.State) {
			done = from.Next(st, func(t control.TopicSize) { all = append(all, t) })
		})
	}
	return all
}

// busiest returns the topics with the highest rates in each direction, sorted by name. If there are fewer, it adds idle ones.
func (s *service) busiest(rates map[topic.ID]tally.Volume, most int) (all []control.TopicSize) {
	chosen := map[topic.ID]bool{}
	ids := slices.Collect(maps.Keys(rates))
	for _, size := range []func(tally.Volume) int64{
		func(v tally.Volume) int64 { return v.BytesIn }, func(v tally.Volume) int64 { return v.BytesOut },
	} {
		slices.SortFunc(ids, func(a, b topic.ID) int {
			return cmp.Or(cmp.Compare(size(rates[b]), size(rates[a])), bytes.Compare(a[:], b[:]))
		})
		for _, id := range ids[:min(most, len(ids))] {
			chosen[id] = true
		}
	}
	s.read(func(st *control.State, visited func(int)) {
		for t := range st.Topics() {
			if len(chosen) >= most {
				break
			}
			chosen[t.ID] = true
			visited(1)
		}
		for id := range chosen {
			if t, ok := st.TopicSize(id); ok {
				all = append(all, t)
				visited(int(t.Partitions))
			}
		}
	})
	slices.SortFunc(all, func(a, b control.TopicSize) int { return strings.Compare(a.Name, b.Name) })
	return all
}
