package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/test/pipelined"
)

func farCallCases() []Case {
	return []Case{
		{"far-commits", "100 asynchronous offset commits a second on one connection, 160 ms from the control plane", []System{Isthmus}, farCommits},
		{"far-silent", "Metadata and Fetch of cached records while the control plane is silent", []System{Isthmus}, farSilent},
	}
}

// farRecord starts a cluster with a far fetch agent, and writes one record.
func farRecord(ctx context.Context, e *Env, s System) (*Target, error) {
	t, err := e.Target(ctx, s, Options{Distance: continent})
	if err != nil {
		return nil, err
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(t.Produce...), kgo.AllowAutoTopicCreation(), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err == nil {
		defer client.Close()
		err = client.ProduceSync(ctx, &kgo.Record{Topic: t.topic, Value: []byte("far")}).FirstErr()
	}
	if err != nil {
		t.Close(ctx, e)
		return nil, fmt.Errorf("write a record: %w", err)
	}
	return t, nil
}

// dialFetcher connects to the first fetch agent.
func (t *Target) dialFetcher(ctx context.Context) (*pipelined.Conn, error) {
	socket, err := new(net.Dialer).DialContext(ctx, "tcp", t.Consume[0])
	if err != nil {
		return nil, err
	}
	if err := socket.SetDeadline(time.Now().Add(waitLimit)); err != nil {
		return nil, errors.Join(err, socket.Close())
	}
	return pipelined.New(socket), nil
}

// farMember is the only member of a consumer group. It commits the offsets 1, 2, 3 and so on.
type farMember struct {
	conn       *pipelined.Conn
	topic, id  string
	generation int32
	acked      atomic.Int64

	// Only the connection's goroutine writes these.
	commits, heartbeats []time.Duration // from when each was due until its answer
	refusal             error
}

const farGroup = "far"

// farCommits reports the times of answers in round trips. Requests that have no answer a second after the load don't count.
func farCommits(ctx context.Context, e *Env, s System) (Sample, error) {
	t, err := farRecord(ctx, e, s)
	if err != nil {
		return Sample{}, err
	}
	defer t.Close(ctx, e)
	m := &farMember{topic: t.topic}
	if m.conn, err = t.dialFetcher(ctx); err != nil {
		return Sample{}, err
	}
	length := e.pick(20*time.Second, 2*time.Second)
	if err = m.join(); err == nil {
		watched := make(chan error, 1)
		go func() { watched <- m.watch(ctx, t, length+time.Second) }()
		err = errors.Join(m.commit(length), <-watched)
	}
	m.conn.Close()
	if err = errors.Join(err, m.refusal); err != nil {
		return Sample{}, err
	}
	if len(m.commits) == 0 || len(m.heartbeats) == 0 {
		return Sample{}, fmt.Errorf("%d commits and %d heartbeats were answered", len(m.commits), len(m.heartbeats))
	}
	trips := func(all []time.Duration, percent int) float64 {
		return float64(percentOf(all, percent)) / float64(continent)
	}
	return Sample{Seconds: length.Seconds(), Extra: map[string]float64{
		"commits_per_second": float64(len(m.commits)) / length.Seconds(),
		"p50_round_trips":    trips(m.commits, 50), "p99_round_trips": trips(m.commits, 99),
		"slowest_heartbeat_round_trips": trips(m.heartbeats, 100),
	}}, nil
}

// percentOf returns a percentile of some times, and sorts them.
func percentOf(all []time.Duration, percent int) time.Duration {
	slices.Sort(all)
	return all[(len(all)-1)*percent/100]
}

func (m *farMember) join() error {
	resp, err := m.conn.Ask(&kmsg.JoinGroupRequest{
		Version: 3, Group: farGroup, SessionTimeoutMillis: 45_000, RebalanceTimeoutMillis: 45_000,
		ProtocolType: "bench", Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "alone"}},
	})
	if err != nil {
		return err
	}
	joined := resp.(*kmsg.JoinGroupResponse)
	m.id, m.generation = joined.MemberID, joined.Generation
	if resp, err = m.conn.Ask(&kmsg.SyncGroupRequest{Version: 2, Group: farGroup, MemberID: m.id, Generation: m.generation}); err != nil {
		return err
	}
	if code := cmp.Or(joined.ErrorCode, resp.(*kmsg.SyncGroupResponse).ErrorCode); code != 0 {
		return fmt.Errorf("join a consumer group: %w", kerr.ErrorForCode(code))
	}
	return nil
}

// commit sends 100 commits and one heartbeat a second.
func (m *farMember) commit(length time.Duration) error {
	const interval = 10 * time.Millisecond
	began := time.Now()
	for offset := int64(1); offset <= int64(length/interval); offset++ {
		due := began.Add(time.Duration(offset) * interval)
		time.Sleep(time.Until(due))
		commit := &kmsg.OffsetCommitRequest{
			Version: 7, Group: farGroup, MemberID: m.id, Generation: m.generation,
			Topics: []kmsg.OffsetCommitRequestTopic{{Topic: m.topic, Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: offset}}}},
		}
		err := m.conn.Send(commit, func(resp kmsg.Response, err error) {
			if err == nil && m.count(&m.commits, due, resp.(*kmsg.OffsetCommitResponse).Topics[0].Partitions[0].ErrorCode) {
				m.acked.Store(offset)
			}
		})
		if err == nil && offset%100 == 1 {
			err = m.conn.Send(&kmsg.HeartbeatRequest{Group: farGroup, MemberID: m.id, Generation: m.generation}, func(resp kmsg.Response, err error) {
				if err == nil {
					m.count(&m.heartbeats, due, resp.(*kmsg.HeartbeatResponse).ErrorCode)
				}
			})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// count notes an answer, and reports whether it is a success.
func (m *farMember) count(times *[]time.Duration, due time.Time, code int16) bool {
	if code != 0 {
		m.refusal = fmt.Errorf("a commit or heartbeat was refused: %w", kerr.ErrorForCode(code))
		return false
	}
	*times = append(*times, time.Since(due))
	return true
}

// watch checks on another connection that the group's offset never goes back, and is never behind an acknowledged commit.
func (m *farMember) watch(ctx context.Context, t *Target, length time.Duration) error {
	conn, err := t.dialFetcher(ctx)
	if err != nil {
		return err
	}
	defer conn.Close()
	for seen, began := int64(0), time.Now(); time.Since(began) < length; {
		least := max(seen, m.acked.Load())
		resp, err := conn.Ask(&kmsg.OffsetFetchRequest{
			Version: 1, Group: farGroup, Topics: []kmsg.OffsetFetchRequestTopic{{Topic: m.topic, Partitions: []int32{0}}},
		})
		if err != nil {
			return err
		}
		p := resp.(*kmsg.OffsetFetchResponse).Topics[0].Partitions[0]
		if seen = max(p.Offset, 0); p.ErrorCode != 0 || seen < least {
			return fmt.Errorf("the group's offset is %d with code %d, and was %d", p.Offset, p.ErrorCode, least)
		}
	}
	return nil
}

// farSilent times requests after the control plane has been silent for over 30 s, when the agent would wait for a topic that it has cached.
// Until then a consumer keeps reading the record. back_ms is the time from the end of the silence until the agent confirms that a topic
// doesn't exist.
func farSilent(ctx context.Context, e *Env, s System) (Sample, error) {
	t, err := farRecord(ctx, e, s)
	if err != nil {
		return Sample{}, err
	}
	defer t.Close(ctx, e)
	conn, err := t.dialFetcher(ctx)
	if err != nil {
		return Sample{}, err
	}
	defer conn.Close()
	if _, err := timeFetch(conn, t.topic); err != nil {
		return Sample{}, err
	}
	t.cluster.far.Mute()
	began := time.Now()
	var fetches, metadata []time.Duration
	for silence := e.pick(31*time.Second, 8*time.Second); len(fetches) < 3; time.Sleep(100 * time.Millisecond) {
		counts := time.Since(began) > silence
		took, err := timeFetch(conn, t.topic)
		if err != nil {
			return Sample{}, fmt.Errorf("after %s of silence: %w", time.Since(began).Round(time.Second), err)
		}
		if counts {
			fetches = append(fetches, took)
		}
	}
	for asking := time.Now(); len(metadata) < 9 && time.Since(asking) < time.Second; {
		code, took, err := timeMetadata(conn, t.topic)
		if err = cmp.Or(err, kerr.ErrorForCode(code)); err != nil {
			return Sample{}, fmt.Errorf("get metadata: %w", err)
		}
		metadata = append(metadata, took)
	}
	if err := t.cluster.far.Heal(); err != nil {
		return Sample{}, err
	}
	healed := time.Now()
	for code := int16(0); code != kerr.UnknownTopicOrPartition.Code; time.Sleep(10 * time.Millisecond) {
		if code, _, err = timeMetadata(conn, "missing"); err != nil {
			return Sample{}, err
		}
	}
	ms := func(d time.Duration) float64 { return d.Seconds() * 1000 }
	return Sample{Seconds: time.Since(began).Seconds(), Extra: map[string]float64{
		"metadata_ms": ms(percentOf(metadata, 50)), "fetch_ms": ms(percentOf(fetches, 50)), "back_ms": ms(time.Since(healed)),
	}}, nil
}

func timeMetadata(conn *pipelined.Conn, topic string) (code int16, took time.Duration, err error) {
	began := time.Now()
	resp, err := conn.Ask(&kmsg.MetadataRequest{Version: 9, Topics: []kmsg.MetadataRequestTopic{{Topic: &topic}}})
	if err != nil {
		return 0, 0, err
	}
	return resp.(*kmsg.MetadataResponse).Topics[0].ErrorCode, time.Since(began), nil
}

// timeFetch reads the first record of a topic.
func timeFetch(conn *pipelined.Conn, topic string) (time.Duration, error) {
	req, part := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopicPartition()
	req.Version, req.MaxWaitMillis, req.MinBytes, part.PartitionMaxBytes = 11, 5000, 1, 1<<20
	req.Topics = []kmsg.FetchRequestTopic{{Topic: topic, Partitions: []kmsg.FetchRequestTopicPartition{part}}}
	began := time.Now()
	resp, err := conn.Ask(req)
	if err != nil {
		return 0, err
	}
	if got := resp.(*kmsg.FetchResponse).Topics; len(got) == 0 || len(got[0].Partitions[0].RecordBatches) == 0 {
		return 0, fmt.Errorf("a fetch got no record: %+v", got)
	}
	return time.Since(began), nil
}
