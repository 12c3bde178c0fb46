package broker

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// A connection's requests are served in order, and most take a round trip to the control plane. But clients send some without waiting for
// answers: asynchronous commits, and in librdkafka a ListOffsets or OffsetForLeaderEpoch for each partition. So those that have waited
// behind each other are joined: they become one request, with all their lists of topics in order.
//
// The control plane applies the offsets of a request in order and in one log entry, whatever its version. Retries and elections can
// therefore neither part nor swap joined commits, and each offset is checked and counted as it would be alone.

// maxJoinedBytes limits the bytes of joined requests together. It is enough for 100 commits a second of 300 partitions, at a round trip of 160 ms.
const maxJoinedBytes = 128 << 10

// maxJoinedRequests limits their number, because each is compared with all before it.
const maxJoinedRequests = 256

// joins reports whether next may be served together with the requests before it. One heartbeat may be among them, or it would add a
// round trip for all behind it.
func (b *broker) joins(taken []*wire.Request, next *wire.Request) bool {
	if len(taken) >= maxJoinedRequests {
		return false
	}
	size := next.Size
	for _, r := range taken {
		if size += r.Size; !compatible(r, next) {
			return false
		}
	}
	return size <= min(maxJoinedBytes, b.cfg.MaxCall)
}

// compatible reports whether two requests may be served together, of which the client has sent early first.
func compatible(early, late *wire.Request) bool {
	switch {
	case isHeartbeat(early):
		return late.Key == kafka.KeyOffsetCommit
	case isHeartbeat(late):
		// With a list of partitions, a member may give some up. Its commits for them must be stored before another member gets them.
		beat, ok := late.Body.(*kmsg.ConsumerGroupHeartbeatRequest)
		return early.Key == kafka.KeyOffsetCommit && (!ok || beat.Topics == nil)
	case early.Key != late.Key || early.Version != late.Version || early.ClientID != late.ClientID:
		return false
	}
	switch a := early.Body.(type) {
	case *kmsg.OffsetCommitRequest:
		b := late.Body.(*kmsg.OffsetCommitRequest)
		sameInstance := a.InstanceID == b.InstanceID || (a.InstanceID != nil && b.InstanceID != nil && *a.InstanceID == *b.InstanceID)
		return a.Group == b.Group && a.MemberID == b.MemberID && a.Generation == b.Generation && sameInstance
	case *kmsg.ListOffsetsRequest:
		b := late.Body.(*kmsg.ListOffsetsRequest)
		if a.Version == 0 || !asksForOneEnd(a) || !asksForOneEnd(b) {
			return false
		}
		twice := a.Topics[0].Topic == b.Topics[0].Topic && a.Topics[0].Partitions[0].Partition == b.Topics[0].Partitions[0].Partition
		return !twice && a.IsolationLevel == b.IsolationLevel && a.TimeoutMillis == b.TimeoutMillis
	case *kmsg.OffsetForLeaderEpochRequest:
		return true
	}
	return false
}

// isHeartbeat reports whether a request is the heartbeat of a member that neither joins nor leaves its consumer group.
func isHeartbeat(r *wire.Request) bool {
	beat, ok := r.Body.(*kmsg.ConsumerGroupHeartbeatRequest)
	return (ok && beat.MemberEpoch > 0) || r.Key == kafka.KeyHeartbeat
}

// asksForOneEnd reports whether a request asks for the start or end of one partition. A search by time reads the bucket, and could use up
// the timeout of the others.
func asksForOneEnd(req *kmsg.ListOffsetsRequest) bool {
	if len(req.Topics) != 1 || len(req.Topics[0].Partitions) != 1 {
		return false
	}
	at := req.Topics[0].Partitions[0].Timestamp
	return at == segment.TimestampLatest || at == segment.TimestampEarliest
}

// serveJoined answers requests that joins has accepted, or a single one.
func (b *broker) serveJoined(ctx context.Context, all []*wire.Request) ([]wire.Reply, error) {
	var answers []kmsg.Response
	var err error
	if at := slices.IndexFunc(all, isHeartbeat); at >= 0 && len(all) > 1 {
		answers, err = b.serveBeside(ctx, all, at)
	} else {
		answers, err = b.serveAsOne(ctx, all)
	}
	if err != nil {
		return nil, err
	}
	replies := make([]wire.Reply, len(all))
	for i, resp := range answers {
		logRefusals(all[i], resp)
		replies[i].Body = resp
	}
	return replies, nil
}

// serveBeside serves the request at an index at the same time as the others.
func (b *broker) serveBeside(ctx context.Context, all []*wire.Request, at int) ([]kmsg.Response, error) {
	var own kmsg.Response
	var ownErr error
	var beside sync.WaitGroup
	beside.Go(func() { own, ownErr = b.serve[all[at].Key](ctx, all[at]) })
	others, err := b.serveAsOne(ctx, slices.Concat(all[:at], all[at+1:]))
	beside.Wait()
	if err != nil {
		return nil, err
	}
	return slices.Insert(others, at, own), ownErr
}

// serveAsOne serves requests that differ only in their topics.
func (b *broker) serveAsOne(ctx context.Context, all []*wire.Request) ([]kmsg.Response, error) {
	serve := b.serve[all[0].Key]
	if len(all) == 1 {
		resp, err := serve(ctx, all[0])
		return []kmsg.Response{resp}, err
	}
	switch all[0].Key {
	case kafka.KeyOffsetCommit:
		return b.serveCommits(ctx, all, serve)
	case int16(kmsg.ListOffsets):
		return joinTopics(ctx, all, serve,
			func(r *kmsg.ListOffsetsRequest) *[]kmsg.ListOffsetsRequestTopic { return &r.Topics },
			func(r *kmsg.ListOffsetsResponse) *[]kmsg.ListOffsetsResponseTopic { return &r.Topics })
	default:
		return joinTopics(ctx, all, serve,
			func(r *kmsg.OffsetForLeaderEpochRequest) *[]kmsg.OffsetForLeaderEpochRequestTopic { return &r.Topics },
			func(r *kmsg.OffsetForLeaderEpochResponse) *[]kmsg.OffsetForLeaderEpochResponseTopic { return &r.Topics })
	}
}

// serveCommits serves joined commits.
//
// With an old member epoch, one partition that the member doesn't own refuses a whole commit, so the control plane must know where each
// commit ends.
func (b *broker) serveCommits(ctx context.Context, all []*wire.Request, serve serveFunc) ([]kmsg.Response, error) {
	first := *all[0]
	for _, r := range all {
		first.Joined = append(first.Joined, uint32(len(r.Body.(*kmsg.OffsetCommitRequest).Topics)))
	}
	return joinTopics(ctx, append([]*wire.Request{&first}, all[1:]...), serve,
		func(r *kmsg.OffsetCommitRequest) *[]kmsg.OffsetCommitRequestTopic { return &r.Topics },
		func(r *kmsg.OffsetCommitResponse) *[]kmsg.OffsetCommitResponseTopic { return &r.Topics })
}

// joinTopics serves one request with the topics of all, and divides the topics of its response among them.
func joinTopics[Request, Response, Asked, Answered any](
	ctx context.Context, all []*wire.Request, serve serveFunc, asked func(*Request) *[]Asked, answered func(*Response) *[]Answered,
) ([]kmsg.Response, error) {
	bodyOf := func(r *wire.Request) *Request { return any(r.Body).(*Request) }
	whole, body := *all[0], *bodyOf(all[0])
	topics := asked(&body)
	*topics = nil
	for _, r := range all {
		*topics = append(*topics, *asked(bodyOf(r))...)
	}
	// The ACLs must be as recent as the last request.
	whole.Body, whole.Read = any(&body).(kmsg.Request), all[len(all)-1].Read
	got, err := serve(ctx, &whole)
	if err != nil {
		return nil, err
	}
	resp := any(got).(*Response)
	left := *answered(resp)
	if len(left) != len(*topics) {
		return nil, fmt.Errorf("the control plane has answered %d of %d topics", len(left), len(*topics))
	}
	answers := make([]kmsg.Response, len(all))
	for i, r := range all {
		own, n := *resp, len(*asked(bodyOf(r)))
		*answered(&own), left = left[:n], left[n:]
		answers[i] = any(&own).(kmsg.Response)
	}
	return answers, nil
}
