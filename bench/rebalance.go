package main

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/errgroup"

	"github.com/isthmusdata/isthmus/internal/bench"
)

// The members of these cases send only the requests of a rebalance, each on its own connection, and without pauses. So the processor
// time is that of rebalances alone. A group reads two partitions for each member.
func rebalanceCases() []Case {
	return []Case{
		{"rebalance-classic", "all members of a classic group join again; processor time of one rebalance of 100 and of 1,000", []System{Isthmus}, rebalances("rebalance-classic", classicRebalance)},
		{"rebalance-consumer", "the same with the consumer protocol, where one member comes or goes", []System{Isthmus}, rebalances("rebalance-consumer", consumerRebalance)},
	}
}

// maxRebalanceRatio is how much more a rebalance of ten times as many members may cost.
const maxRebalanceRatio = 11

// rebalance runs one rebalance to its end. Round 0 forms the group.
type rebalance func(members []*groupMember, round int) error

func rebalances(name string, one rebalance) func(context.Context, *Env, System) (Sample, error) {
	return func(ctx context.Context, e *Env, _ System) (Sample, error) {
		sample := Sample{Extra: map[string]float64{}}
		for _, members := range []int{100, 1000} {
			began := time.Now()
			cpu, rounds, err := measureRebalances(ctx, e, name, one, members)
			if err != nil {
				return Sample{}, fmt.Errorf("%d members: %w", members, err)
			}
			sample.Seconds, sample.CPUSeconds = sample.Seconds+time.Since(began).Seconds(), sample.CPUSeconds+cpu
			sample.Extra[fmt.Sprintf("cpu_%d_members_ms", members)] = 1000 * cpu / float64(rounds)
		}
		times := ratio(sample.Extra["cpu_1000_members_ms"], sample.Extra["cpu_100_members_ms"])
		if sample.Extra["times"] = times; times > maxRebalanceRatio {
			e.warn("%s: 1,000 members cost %.1f times as much as 100, and should cost at most %d times", name, times, maxRebalanceRatio)
		}
		return sample, nil
	}
}

// measureRebalances returns the processor time of a new cluster for some rebalances of one group.
func measureRebalances(ctx context.Context, e *Env, name string, one rebalance, size int) (cpuSeconds float64, rounds int, err error) {
	c, err := e.StartIsthmus(ctx, Options{})
	if err != nil {
		return 0, 0, err
	}
	defer c.Stop()
	if err := c.operate(ctx, "topic", "create", rebalanceName, "--partitions", strconv.Itoa(2*size)); err != nil {
		return 0, 0, err
	}
	members := make([]*groupMember, size)
	for i := range members {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", c.FetchAddresses()[0])
		if err != nil {
			return 0, 0, err
		}
		defer conn.Close()
		members[i] = &groupMember{conn: conn, in: bufio.NewReader(conn)}
	}
	const warmup = 3
	rounds = int(e.pick(40*time.Second, 10*time.Second).Milliseconds()) / size // about a millisecond for each member
	var before bench.Usage
	for round := range warmup + rounds {
		if round == warmup {
			defer e.profile(ctx, c, fmt.Sprint(name, "-", size), 0, e.Measure())()
			before, err = bench.Total(c.PIDs())
		}
		if err := errors.Join(err, ctx.Err(), one(members, round)); err != nil {
			return 0, 0, fmt.Errorf("rebalance %d: %w", round, err)
		}
	}
	after, err := bench.Total(c.PIDs())
	return after.CPUSeconds - before.CPUSeconds, rounds, err
}

// rebalanceName is the name of the group and of its topic.
const rebalanceName = "rebalance"

// groupMember is a member of either protocol.
type groupMember struct {
	conn net.Conn
	in   *bufio.Reader

	id    string
	epoch int32 // or the generation
	owned []kmsg.ConsumerGroupHeartbeatRequestTopic
}

func (m *groupMember) ask(req kmsg.Request, resp kmsg.Response) error {
	if err := m.conn.SetDeadline(time.Now().Add(2 * time.Minute)); err != nil {
		return err
	}
	if _, err := m.conn.Write(kmsg.NewRequestFormatter(kmsg.FormatterClientID("bench")).AppendRequest(nil, req, 1)); err != nil {
		return err
	}
	var head [9]byte // size, correlation id and no tags
	if _, err := io.ReadFull(m.in, head[:]); err != nil {
		return err
	}
	body := make([]byte, binary.BigEndian.Uint32(head[:])-5)
	if _, err := io.ReadFull(m.in, body); err != nil {
		return err
	}
	resp.SetVersion(req.GetVersion())
	return resp.ReadFrom(body)
}

// together calls f for all members at the same time.
func together(members []*groupMember, f func(*groupMember) error) error {
	var all errgroup.Group
	for _, m := range members {
		all.Go(func() error { return f(m) })
	}
	return all.Wait()
}

// classicRebalance makes all members join with new metadata, and get their assignments.
func classicRebalance(members []*groupMember, round int) error {
	metadata := (&kmsg.ConsumerMemberMetadata{Topics: []string{rebalanceName}, UserData: fmt.Append(nil, round)}).AppendTo(nil)
	join := func(m *groupMember) (resp kmsg.JoinGroupResponse, err error) {
		err = m.ask(&kmsg.JoinGroupRequest{
			Version: 9, Group: rebalanceName, MemberID: m.id, SessionTimeoutMillis: 120_000, RebalanceTimeoutMillis: 60_000,
			ProtocolType: "consumer", Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: metadata}},
		}, &resp)
		m.id, m.epoch = resp.MemberID, resp.Generation
		return resp, err
	}
	if round == 0 { // each gets its id
		if err := together(members, func(m *groupMember) error { _, err := join(m); return err }); err != nil {
			return err
		}
	}
	return together(members, func(m *groupMember) error {
		for {
			joined, err := join(m)
			if err := errors.Join(err, kerr.ErrorForCode(joined.ErrorCode)); err != nil {
				return err
			}
			if n := len(joined.Members); n > 0 && n < len(members) { // the first generation has begun without some
				continue
			}
			sync := &kmsg.SyncGroupRequest{Version: 5, Group: rebalanceName, MemberID: m.id, Generation: m.epoch}
			for i, other := range joined.Members {
				a := kmsg.ConsumerMemberAssignment{Topics: []kmsg.ConsumerMemberAssignmentTopic{{Topic: rebalanceName, Partitions: []int32{int32(2 * i), int32(2*i + 1)}}}}
				sync.GroupAssignment = append(sync.GroupAssignment, kmsg.SyncGroupRequestGroupAssignment{MemberID: other.MemberID, MemberAssignment: a.AppendTo(nil)})
			}
			var synced kmsg.SyncGroupResponse
			if err := m.ask(sync, &synced); err != nil || synced.ErrorCode != kerr.RebalanceInProgress.Code {
				return errors.Join(err, kerr.ErrorForCode(synced.ErrorCode))
			}
		}
	})
}

// consumerRebalance makes the last member leave or join. All send heartbeats until they have the new epoch and all partitions.
func consumerRebalance(members []*groupMember, round int) error {
	partitions, last := 2*len(members), members[len(members)-1]
	var err error
	switch {
	case round == 0:
		for i, m := range members {
			m.id = fmt.Sprint("member-", i)
		}
		// The interval between two assignments would only add a wait.
		err = errors.Join(together(members, (*groupMember).heartbeat), last.assignAtOnce())
	case round%2 == 1:
		last.epoch, members = -1, members[:len(members)-1]
		err = last.heartbeat()
	default:
		last.epoch, last.owned = 0, nil
		err = last.heartbeat()
	}
	for ; err == nil; time.Sleep(time.Millisecond) {
		err = together(members, (*groupMember).heartbeat)
		owned, least, epoch := 0, partitions, true
		for _, m := range members {
			n := 0
			for _, t := range m.owned {
				n += len(t.Partitions)
			}
			owned, least, epoch = owned+n, min(least, n), epoch && m.epoch == members[0].epoch
		}
		if owned == partitions && least >= 2 && epoch {
			break
		}
	}
	return err
}

// heartbeat sends a heartbeat. Like a client, it confirms a new assignment at once.
func (m *groupMember) heartbeat() error {
	req := &kmsg.ConsumerGroupHeartbeatRequest{Version: 1, Group: rebalanceName, MemberID: m.id, RebalanceTimeoutMillis: -1}
	if m.epoch == 0 {
		req.RebalanceTimeoutMillis, req.SubscribedTopicNames, req.Topics = 60_000, []string{rebalanceName}, []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	}
	for {
		var resp kmsg.ConsumerGroupHeartbeatResponse
		req.MemberEpoch = m.epoch
		if err := m.ask(req, &resp); err != nil || resp.ErrorCode != 0 {
			return errors.Join(err, kerr.ErrorForCode(resp.ErrorCode))
		}
		if m.epoch = resp.MemberEpoch; resp.Assignment == nil {
			return nil
		}
		m.owned = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
		for _, t := range resp.Assignment.Topics {
			m.owned = append(m.owned, kmsg.ConsumerGroupHeartbeatRequestTopic{TopicID: t.TopicID, Partitions: t.Partitions})
		}
		req.RebalanceTimeoutMillis, req.SubscribedTopicNames, req.Topics = -1, nil, m.owned
	}
}

func (m *groupMember) assignAtOnce() error {
	var resp kmsg.IncrementalAlterConfigsResponse
	err := m.ask(&kmsg.IncrementalAlterConfigsRequest{Version: 1, Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: rebalanceName,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "consumer.assignment.interval.ms", Value: kmsg.StringPtr("0")}},
	}}}, &resp)
	for _, r := range resp.Resources {
		err = errors.Join(err, kerr.ErrorForCode(r.ErrorCode))
	}
	time.Sleep(time.Second) // the last assignment has set the time of the next one
	return err
}
