//go:build e2e && linux

package e2e

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/time/rate"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// TestHostileAccount measures the clients of two accounts while the agent of a third one loads the control plane. They must get no
// error and lose no record.
//
// All share the same processors, so any load slows them down. With ISTHMUS_HOSTILE=each, as in make hostile, each load comes three
// times: from an honest agent that is as fast as it can be, from a hostile one at the same rate, and from a hostile one at full speed.
// Otherwise only the first load comes, at full speed.
func TestHostileAccount(t *testing.T) {
	c := startAgents(t, "file://"+filepath.Join(t.TempDir(), "bucket"), 1)
	for group, access := range map[string]string{"prod": "produce", "analytics": "fetch"} {
		c.isthmus("grant", "create", group, "--group", group, "--access", access, "--prefix", "honest-")
	}
	for _, access := range []string{"produce", "fetch"} {
		c.isthmus("grant", "create", "rival-"+access, "--group", "rival", "--access", access, "--topic", rivalTopic)
	}
	c.isthmus("topic", "create", rivalTopic, "--partitions", fmt.Sprint(rivalPartitions))
	a := &account{hostile: &hostile{T: t, cluster: c}}
	if os.Getenv("ISTHMUS_HOSTILE") != "each" {
		a.beside(accountLoads[0].name, "hostile", rate.Inf, accountLoads[0].hostile)
		return
	}
	a.agent = c.startAgent("rival", "produce,fetch")
	ready(t, "the third account's agent", a.agent.http)
	a.honest("nobody", a.crowd(nil))
	for _, load := range accountLoads {
		if load.honest != nil {
			same := a.beside(load.name, "honest", rate.Inf, load.honest)
			a.beside(load.name, "hostile, same rate", same, load.hostile)
		}
		a.beside(load.name, "hostile", rate.Inf, load.hostile)
	}
	var b strings.Builder
	fmt.Fprintf(&b, "| %-40s | %11s | %9s | %13s | %13s |\n", "load, and agent", "a second", "read", "ack p50 / p99", "read p50 / p99")
	for _, r := range a.rows {
		fmt.Fprintf(&b, "| %-40s | %11s | %4.1f MB/s | %3.0f / %4.0f ms | %4.0f / %4.0f ms |\n", r.crowd, r.did, r.honest.ConsumedMBPerSecond,
			r.honest.Produce.P50, r.honest.Produce.P99, r.honest.EndToEnd.P50, r.honest.EndToEnd.P99)
	}
	t.Logf("clients of two other accounts\n%s", b.String())
}

// account is a cluster with a third account.
type account struct {
	*hostile
	agent  *agent // an honest one of the third account
	agents int    // hostile ones so far
}

// loadClient prepares one of several clients. Each call of step sends some requests, and returns how many rows, offsets, partitions or
// logins they had.
type loadClient func(ctx context.Context, a *account) (step func() (int, error))

// accountLoads are what an account can ask of the control plane. Honest agents log in only when they start.
var accountLoads = []struct {
	name            string
	honest, hostile loadClient
}{
	{"rows", throughAgent(9, tinyBatchesOf(rivalTopic, rivalPartitions)), forgesRows},
	{"offsets", throughAgent(7, offsetsOf("rival", rivalTopic, rivalPartitions)), commitsForNewGroups},
	{"partitions read", throughAgent(7, offsetsAtTime(rivalTopic, rivalPartitions)), plansWithoutEnd},
	{"logins", nil, logsInWithoutEnd},
}

const accountWorkers = 16

// beside measures the other accounts beside a load with a rate for each second, and returns the rate that it had.
func (a *account) beside(load, agent string, perSecond rate.Limit, prepare loadClient) rate.Limit {
	ctx, cancel := context.WithCancel(a.Context())
	defer cancel()
	pace := rate.NewLimiter(perSecond, 100*rivalPartitions)
	steps := make([]func() (int, error), accountWorkers)
	for i := range steps {
		steps[i] = prepare(ctx, a)
	}
	var done atomic.Int64
	var working sync.WaitGroup
	began, had := time.Now(), rate.Limit(0)
	for _, step := range steps {
		working.Go(func() {
			for ctx.Err() == nil {
				n, err := step()
				if err != nil && ctx.Err() == nil {
					a.Errorf("%s of the %s agent: %v", load, agent, err)
					return
				}
				done.Add(int64(n))
				time.Sleep(pace.ReserveN(time.Now(), n).Delay())
			}
		})
	}
	a.honest(load+", "+agent, func() (string, error) {
		had = rate.Limit(float64(done.Load()) / time.Since(began).Seconds())
		cancel()
		working.Wait()
		return fmt.Sprintf("%.0f", had), nil
	})
	if had == 0 {
		a.Errorf("the %s agent has sent no %s", agent, load)
	}
	return had
}

// throughAgent sends a Kafka request about all partitions to the honest agent.
func throughAgent(version int16, request kmsg.Request) loadClient {
	request.SetVersion(version)
	return func(_ context.Context, a *account) func() (int, error) {
		conn := mustDialDirect(a.T, a.agent.kafka)
		own := kmsg.RequestForKey(request.Key()) // sending sets its version
		own.SetVersion(version)
		if err := own.ReadFrom(request.AppendTo(nil)); err != nil {
			a.Fatal(err)
		}
		return func() (int, error) {
			_, err := ask[kmsg.Response](conn, version, own)
			return rivalPartitions, err
		}
	}
}

// offsetsAtTime asks for offsets by a time after all records, which only the control plane can answer.
func offsetsAtTime(topic string, partitions int32) *kmsg.ListOffsetsRequest {
	r := kmsg.NewPtrListOffsetsRequest()
	r.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: topic}}
	for i := range partitions {
		r.Topics[0].Partitions = append(r.Topics[0].Partitions, kmsg.ListOffsetsRequestTopicPartition{Partition: i, CurrentLeaderEpoch: -1, Timestamp: 1 << 60})
	}
	return r
}

// intruder logs another agent of the third account in, with a join token. So it has a binding, and is no operator.
func (a *account) intruder() (c *caller, name string, wide *controlpb.Topic) {
	conn, err := grpc.NewClient("passthrough:///"+a.address, grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(64<<20)))
	c = &caller{twoAccounts: &twoAccounts{t: a.T}, actor: "rival", conn: conn}
	c.check(err)
	a.Cleanup(func() { conn.Close() })
	a.agents++
	name, roles := fmt.Sprint("rival-", a.agents), []string{"produce", "fetch"}
	c.joinWithToken(c, name, "rival", name, roles...) // on loopback, it is an operator until then
	c.check(c.join("rival", name, roles...))
	wide, err = c.topicNamed(rivalTopic)
	c.check(err)
	return c, name, wide
}

// aliveIntruder is intruder with heartbeats until ctx ends.
func (a *account) aliveIntruder(ctx context.Context) (c *caller, name string, wide *controlpb.Topic) {
	c, name, wide = a.intruder()
	context.AfterFunc(ctx, c.keepAlive())
	return c, name, wide
}

func forgesRows(ctx context.Context, a *account) func() (int, error) {
	c, _, wide := a.aliveIntruder(ctx)
	f, err := c.forge(ctx, topic.DefaultShare, wide)
	c.check(err)
	const commits = 16
	return func() (int, error) {
		_, err := f.commit(commits, rivalPartitions, withoutProducer) // it continues when its rows are refused
		return commits * rivalPartitions, err
	}
}

func commitsForNewGroups(ctx context.Context, a *account) func() (int, error) {
	c, name, _ := a.aliveIntruder(ctx)
	n := 0
	return func() (int, error) {
		n++
		_, err := c.commitOffsets(fmt.Sprint(name, "-", n), rivalTopic, rivalPartitions)
		return rivalPartitions, err
	}
}

func plansWithoutEnd(ctx context.Context, a *account) func() (int, error) {
	c, _, wide := a.aliveIntruder(ctx)
	r := &controlpb.PlanRequest{Session: c.session}
	for i := range int32(10 * rivalPartitions) {
		r.Partitions = append(r.Partitions, &controlpb.PlanPartition{Partition: &controlpb.Partition{TopicId: wide.GetId(), Index: i % rivalPartitions}, MaxBytes: 1 << 30})
	}
	ctx = metadata.AppendToOutgoingContext(ctx, "authorization", "Bearer "+c.token)
	return func() (int, error) {
		_, err := controlpb.NewIndexServiceClient(c.conn).Plan(ctx, r)
		return len(r.GetPartitions()), err
	}
}

func logsInWithoutEnd(ctx context.Context, a *account) func() (int, error) {
	c, name, _ := a.intruder()
	ctx = metadata.AppendToOutgoingContext(ctx, "authorization", "Bearer "+c.token)
	return func() (int, error) {
		_, err := controlpb.NewMembershipServiceClient(c.conn).Login(ctx, &controlpb.LoginRequest{
			Agent: name, Group: "rival", Roles: []string{"produce"}, FeatureLevel: controlpb.FeatureLevel,
		})
		if status.Code(err) == codes.ResourceExhausted {
			err = nil // it continues
		}
		return 1, err
	}
}
