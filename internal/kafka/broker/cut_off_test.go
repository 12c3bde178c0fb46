package broker

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// mutedAgent returns an agent that has known the topic a for an hour, and whose calls get lost while muted is true.
func mutedAgent(t *testing.T) (a *agent, control *fakeControl, muted *atomic.Bool) {
	t.Helper()
	control, muted = newFakeControl("a"), &atomic.Bool{}
	control.hold = func(ctx context.Context, _ topic.Query) {
		if muted.Load() {
			<-ctx.Done()
		}
	}
	control.serve = func(ctx context.Context, _ Call, req kmsg.Request) (kmsg.Response, error) {
		control.hold(ctx, topic.Query{})
		return req.ResponseKind(), ctx.Err()
	}
	a = newAgent(t, Default(), control, alone(), nil)
	a.ask(kmsg.NewPtrMetadataRequest(), 12)
	time.Sleep(time.Hour) // virtual
	muted.Store(true)
	t.Cleanup(func() { time.Sleep(time.Minute) }) // virtual: reads in the background end
	return a, control, muted
}

// codeOf returns the code of a topic in Metadata, and how long the answer took.
func (a *agent) codeOf(name string) (int16, time.Duration) {
	a.t.Helper()
	began := time.Now()
	resp := a.ask(&kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: &name}}, IncludeTopicAuthorizedOperations: true}, 12)
	return resp.(*kmsg.MetadataResponse).Topics[0].ErrorCode, time.Since(began)
}

// TestCutOffNothingWaitsForATopic: what the agent knows is answered at once, and nothing else is called unknown (I9).
func TestCutOffNothingWaitsForATopic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, _, _ := mutedAgent(t)
		cache, began := a.deps.Topics, time.Now()
		time.AfterFunc(6*time.Second, func() { cache.Reached(false) })
		for range 2 { // the first has waited, which must not delay the second
			if all := a.ask(kmsg.NewPtrMetadataRequest(), 13).(*kmsg.MetadataResponse); len(all.Topics) != 2 || all.ErrorCode != 0 {
				t.Errorf("all topics: %+v", all)
			}
		}
		for name, want := range map[string]int16{"a": 0, "new": kafka.LeaderNotAvailable} {
			if code, _ := a.codeOf(name); code != want {
				t.Errorf("Metadata of %s: code %d, want %d", name, code, want)
			}
			req := &kmsg.DescribeTopicPartitionsRequest{Topics: []kmsg.DescribeTopicPartitionsRequestTopic{{Topic: name}}}
			if code := a.ask(req, 0).(*kmsg.DescribeTopicPartitionsResponse).Topics[0].ErrorCode; code != want {
				t.Errorf("DescribeTopicPartitions of %s: code %d, want %d", name, code, want)
			}
		}
		cluster := a.ask(&kmsg.DescribeClusterRequest{IncludeClusterAuthorizedOperations: true}, 0).(*kmsg.DescribeClusterResponse)
		if len(cluster.Brokers) != 1 || cluster.ClusterAuthorizedOperations != unknownOperations {
			t.Errorf("DescribeCluster: %+v", cluster)
		}
		if got, err := cache.LookupID(t.Context(), idOf("a", 0)); err != nil || got.Name != "a" {
			t.Errorf("by id: %+v, %v", got, err)
		}
		if _, err := cache.Lookup(t.Context(), "new"); err == nil || refused(err) {
			t.Errorf("a topic that isn't cached: %v", err)
		}
		if got, errs := cache.LookupAll(t.Context(), []string{"a", "new"}, nil); got[0].Name != "a" || errs[0] != nil || !errors.Is(errs[1], errCutOff) {
			t.Errorf("several: %+v, %v", got, errs)
		}
		if took := time.Since(began) - 6*time.Second; took > 10*time.Millisecond {
			t.Errorf("all this took %s after the agent was cut off", took)
		}
	})
}

// TestCutOffEnds: a heartbeat or a probe ends it, and the next request learns of a revoked grant.
func TestCutOffEnds(t *testing.T) {
	for _, byHeartbeat := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			a, control, muted := mutedAgent(t)
			a.deps.Topics.Reached(false)
			control.ungranted = map[string]bool{"a": true}
			a.codeOf("a")
			synctest.Wait()
			muted.Store(false)
			if byHeartbeat {
				a.deps.Topics.Reached(true)
			} else {
				time.Sleep(probeTimeout) // virtual
				synctest.Wait()
				a.codeOf("a")
				synctest.Wait()
			}
			if _, err := a.deps.Topics.LookupID(t.Context(), idOf("a", 0)); !refused(err) {
				t.Errorf("by heartbeat: %v: %v", byHeartbeat, err)
			}
		})
	}
}

// TestCutOffAgain: if heartbeats stay overdue after a probe was answered, one read that times out is enough.
func TestCutOffAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, _, muted := mutedAgent(t)
		a.deps.Topics.Reached(false)
		muted.Store(false)
		a.codeOf("a")
		synctest.Wait()
		muted.Store(true)
		for _, want := range []time.Duration{Default().CallTimeout, 0} {
			if code, took := a.codeOf("a"); code != 0 || took != want {
				t.Errorf("code %d after %s, want 0 after %s", code, took, want)
			}
		}
	})
}

// TestAnAnswerEndsCutOff: a client that has created a topic finds it in the list, although no heartbeat has been answered yet.
func TestAnAnswerEndsCutOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, control, muted := mutedAgent(t)
		a.deps.Topics.Reached(false)
		muted.Store(false)
		control.create("new", 1)
		a.ask(&kmsg.CreateTopicsRequest{Topics: []kmsg.CreateTopicsRequestTopic{{Topic: "new"}}}, 7)
		all := a.ask(kmsg.NewPtrMetadataRequest(), 12).(*kmsg.MetadataResponse).Topics
		if !slices.ContainsFunc(all, func(t kmsg.MetadataResponseTopic) bool { return *t.Topic == "new" }) {
			t.Errorf("the list of %d topics lacks the new one", len(all))
		}
	})
}
