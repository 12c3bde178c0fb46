package broker

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/isthmusdata/isthmus/internal/topic"
)

const aliasStep = 1 << 24

// threeAgents has two agents in the zone b.
func threeAgents(self int32) *fakeGroup {
	both := []string{RoleProduce, RoleFetch}
	return &fakeGroup{self: self, members: []Member{
		{NodeID: 1, Host: "one", Port: 1, Zone: "a", Roles: both}, {NodeID: 2, Host: "two", Port: 2, Zone: "b", Roles: both},
		{NodeID: 3, Host: "three", Port: 3, Zone: "b", Roles: both},
	}}
}

func TestMetadataHasAliases(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		control := newFakeControl("before")
		orders := control.create("orders", 24)
		orders.ReplicationFactor = 3
		control.topics["orders"] = orders
		named := &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: new("orders")}}}
		for _, zone := range []string{"", ",zone=b"} {
			client, group := "app,connections=4"+zone, threeAgents(2)
			a := newAgent(t, Default(), control, group, nil)
			plain, got := a.ask(named, 13, "app"+zone).(*kmsg.MetadataResponse), a.ask(named, 13, client).(*kmsg.MetadataResponse)
			listed := map[int32]bool{}
			for _, b := range got.Brokers {
				m := group.members[b.NodeID%aliasStep-1]
				if listed[b.NodeID] = true; b.Host != m.Host || b.Port != m.Port || *b.Rack != m.Zone {
					t.Errorf("broker %+v is not at agent %+v", b, m)
				}
			}
			if len(listed) != 12 || len(plain.Brokers) != 3 || got.ControllerID != 2 {
				t.Errorf("%d brokers, %d without the word, controller %d", len(listed), len(plain.Brokers), got.ControllerID)
			}
			led := map[int32]int{} // by the number of the alias
			for i, p := range got.Topics[0].Partitions {
				without := plain.Topics[0].Partitions[i]
				hint := Aliases(group, client).Leader(topic.Partition{Topic: orders.ID, Index: p.Partition}, without.Leader)
				if led[p.Leader/aliasStep]++; p.Leader%aliasStep != without.Leader || !listed[p.Leader] || hint != p.Leader {
					t.Errorf("partition %d is led by %d, without the word by %d, and in a hint by %d", i, p.Leader, without.Leader, hint)
				}
				if !slices.Equal(p.Replicas, append([]int32{p.Leader}, without.Replicas[1:]...)) || !slices.Equal(p.ISR, p.Replicas) {
					t.Errorf("partition %d has the replicas %v, and %v without the word", i, p.Replicas, without.Replicas)
				}
			}
			expect(t, "partitions by alias", fmt.Sprint(led), "map[0:6 1:6 2:6 3:6]")
			other := newAgent(t, Default(), control, threeAgents(1), nil)
			all := other.ask(kmsg.NewPtrMetadataRequest(), 13, client).(*kmsg.MetadataResponse)
			all.Topics = all.Topics[len(all.Topics)-1:]
			expect(t, "another agent's list of all topics", printTopics(all), printTopics(got))
			if none := a.ask(&kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{}}, 13, client).(*kmsg.MetadataResponse); len(none.Brokers) != 12 {
				t.Errorf("without topics, there are %d brokers", len(none.Brokers))
			}
		}
	})
}

// librdkafka without idempotence can reorder records when a partition's broker id changes. So only a change of its agent may change the id.
func TestANewAgentChangesNoOtherAlias(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		control, two := newFakeControl(), threeAgents(1)
		control.create("orders", 24)
		two.members = two.members[:2]
		leaders := func(g *fakeGroup) []kmsg.MetadataResponseTopicPartition {
			req := &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: new("orders")}}}
			return newAgent(t, Default(), control, g, nil).ask(req, 13, "app,connections=8").(*kmsg.MetadataResponse).Topics[0].Partitions
		}
		before, stayed := leaders(two), 0
		for i, p := range leaders(threeAgents(1)) {
			if was := before[i].Leader; was%aliasStep == p.Leader%aliasStep {
				if stayed++; was != p.Leader {
					t.Errorf("partition %d stays at its agent, but goes from broker %d to %d", i, was, p.Leader)
				}
			}
		}
		if stayed == 0 {
			t.Error("all partitions have moved")
		}
	})
}

// Clients share a list of all topics only if they get the same aliases. However many numbers they name, there are at most 32 lists.
func TestListsOfAllTopicsByConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		control, builds := newFakeControl("orders"), make(chan struct{}, 1000)
		a := newAgent(t, Default(), control, alone(), nil, func(d *Deps) {
			d.Incarnation = func() uint32 { // each response asks once
				builds <- struct{}{}
				time.Sleep(time.Second)
				return 3
			}
		})
		var clients sync.WaitGroup
		for n := range 200 {
			clients.Go(func() {
				resp, err := a.try(kmsg.NewPtrMetadataRequest(), 13, fmt.Sprint("app,connections=", n))
				if err != nil || len(resp.(*kmsg.MetadataResponse).Brokers) != min(max(n, 1), 32) {
					t.Errorf("%d connections: %+v, %v", n, resp, err)
				}
			})
		}
		if synctest.Wait(); len(builds) != 32 {
			t.Errorf("%d lists are built at once", len(builds))
		}
		clients.Wait()
		time.Sleep(time.Second) // the pauses after the lists
	})
}

// All answers but Metadata are the same with the word and without it.
func TestOtherAnswersHaveRealIDs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		control := newFakeControl()
		control.create("orders", 24)
		control.serve = func(_ context.Context, _ Call, req kmsg.Request) (kmsg.Response, error) {
			if dirs, ok := req.(*kmsg.DescribeLogDirsRequest); ok { // the answer shows which partitions the agent takes for its own
				return &kmsg.DescribeLogDirsResponse{Dirs: []kmsg.DescribeLogDirsResponseDir{{Dir: fmt.Sprint(dirs.Topics)}}}, nil
			}
			return req.ResponseKind(), nil
		}
		a := newAgent(t, Default(), control, threeAgents(2), nil)
		keys := []string{"a", "b", "c", "d", "e", "f"}
		for _, req := range []kmsg.Request{
			&kmsg.DescribeClusterRequest{Version: 1, EndpointType: endpointBrokers},
			&kmsg.FindCoordinatorRequest{Version: 6, CoordinatorKeys: keys},
			&kmsg.FindCoordinatorRequest{Version: 6, CoordinatorKeys: keys, CoordinatorType: coordinatorTxn},
			&kmsg.DescribeTopicPartitionsRequest{ResponsePartitionLimit: 100},
			&kmsg.DescribeLogDirsRequest{Version: 4},
		} {
			with, without := a.ask(req, req.GetVersion(), "app,connections=8"), a.ask(req, req.GetVersion(), "app")
			if !slices.Equal(with.AppendTo(nil), without.AppendTo(nil)) {
				t.Errorf("%s: %+v, and without the word %+v", kmsg.NameForKey(req.Key()), with, without)
			}
		}
		time.Sleep(time.Second) // the pause after the list
	})
}

func TestAnAliasHasTheConfigsOfItsAgent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		control := newFakeControl()
		control.serve = func(_ context.Context, _ Call, req kmsg.Request) (kmsg.Response, error) {
			resp := kmsg.NewPtrDescribeConfigsResponse()
			for _, res := range req.(*kmsg.DescribeConfigsRequest).Resources {
				resp.Resources = append(resp.Resources, kmsg.DescribeConfigsResponseResource{ResourceName: res.ResourceName, ErrorMessage: &res.ResourceName})
			}
			return resp, nil
		}
		a, req := newAgent(t, Default(), control, threeAgents(2), nil), kmsg.NewPtrDescribeConfigsRequest()
		for _, name := range []string{"", "2", "16777218", "33554434", "x", "-1"} {
			req.Resources = append(req.Resources, kmsg.DescribeConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: name})
		}
		req.Resources = append(req.Resources, kmsg.DescribeConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "16777218"})
		for client, want := range map[string]string{
			"app,connections=2": "= 2=2 16777218=2 33554434=33554434 x=x -1=-1 16777218=16777218 ",
			"app":               "= 2=2 16777218=16777218 33554434=33554434 x=x -1=-1 16777218=16777218 ",
		} {
			got := ""
			for _, res := range a.ask(req, 4, client).(*kmsg.DescribeConfigsResponse).Resources {
				got += res.ResourceName + "=" + *res.ErrorMessage + " "
			}
			expect(t, "what "+client+" and the control plane see", got, want)
		}
	})
}
