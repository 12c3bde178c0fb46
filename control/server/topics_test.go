package server

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// TestTopicsOfOlderPrograms: one topic that a program doesn't know must not take the others from it.
func TestTopicsOfOlderPrograms(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.start()
	id := topic.ID{7}
	for _, c := range []*controlpb.CreateTopicCommand{
		{Name: "events", Id: []byte("0123456789abcdef"), Partitions: 1, Share: topic.DefaultShare},
		{Name: "users", Id: id[:], Partitions: 1, Share: topic.DefaultShare, Config: map[string]string{"cleanup.policy": "compact"}},
	} {
		results, err := b.node.raft.Propose(t.Context(), &controlpb.Command{Op: &controlpb.Command_CreateTopic{CreateTopic: c}})
		if err != nil || results[0].Code != 0 {
			t.Fatalf("%+v, %v", results, err)
		}
	}
	conn, err := grpc.NewClient("passthrough:///node", grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return b.listener.Load().DialContext(ctx) }))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	login := func(level uint32) uint64 {
		r, err := controlpb.NewMembershipServiceClient(conn).Login(t.Context(), &controlpb.LoginRequest{
			Agent: fmt.Sprint("agent ", level), Group: "prod", Roles: []string{controlpb.RoleProduce, controlpb.RoleFetch}, FeatureLevel: level,
		})
		if err != nil {
			t.Fatal(err)
		}
		return r.GetSession()
	}
	old, current := login(0), login(control.FeatureLevel)
	const events, policy = "events[]", "users[cleanup.policy:compact]"
	for name, tc := range map[string]struct {
		ask  *controlpb.TopicsRequest
		want string
	}{
		"an older agent":                    {&controlpb.TopicsRequest{Session: old, All: true}, events},
		"an older agent that asks by name":  {&controlpb.TopicsRequest{Session: old, Names: []string{"users", "events"}, Create: true}, fmt.Sprint(kafka.UnknownTopicOrPartition, " ", events)},
		"an older agent that had it":        {&controlpb.TopicsRequest{Session: old, Ids: [][]byte{id[:]}}, fmt.Sprint(kafka.TopicAuthorizationFailed)},
		"an agent":                          {&controlpb.TopicsRequest{Session: current, All: true}, events + " " + policy},
		"an earlier tool":                   {&controlpb.TopicsRequest{All: true}, events + " users[]"},
		"an earlier tool that describes it": {&controlpb.TopicsRequest{Names: []string{"users"}}, policy},
		"a tool":                            {&controlpb.TopicsRequest{All: true, FeatureLevel: control.FeatureLevel}, events + " " + policy},
	} {
		r, err := controlpb.NewIndexServiceClient(conn).Topics(t.Context(), tc.ask)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		got := ""
		for _, x := range r.GetTopics() {
			if x.GetInternal() {
				continue
			}
			if got != "" {
				got += " "
			}
			if x.GetError() != 0 {
				got += fmt.Sprint(x.GetError())
			} else {
				got += x.GetName() + fmt.Sprint(x.GetConfig())[len("map"):]
			}
		}
		if got != tc.want {
			t.Errorf("%s gets %s, wanted %s", name, got, tc.want)
		}
	}
}

func TestAListOfTopicsExaminesOnlyTheSharesOfItsAgent(t *testing.T) {
	t.Parallel()
	w := newSecured(t)
	grant, err := w.metering("m1", "analytics", controlpb.RoleFetch).Grant(t.Context())
	must(t, err)
	w.node.Peek(func(st *control.State) {
		x, _ := st.Session(grant.Session)
		as, examined := readerOf(st, x.Caller(), nil), map[string]bool{}
		as.understands = func(t topic.Topic) (topic.Topic, bool) { examined[t.Share] = true; return t, true }
		var names []string
		for _, f := range as.all(func(int) {}) {
			names = append(names, f.Topic.Name)
		}
		if examined["secret"] || !slices.Contains(names, "events") || !slices.Contains(names, control.OffsetsTopic) {
			t.Errorf("the agent gets %q, after the shares %v were examined", names, examined)
		}
	})
}

// TestAListOfTopicsFollowsTheBindingOfTheLogin: a session keeps its binding when its agent renews the login by another one.
func TestAListOfTopicsFollowsTheBindingOfTheLogin(t *testing.T) {
	t.Parallel()
	w, roles := newSecured(t), []string{controlpb.RoleProduce}
	grant, err := w.metering("m1", "prod", roles...).Grant(t.Context())
	must(t, errors.Join(err,
		w.op.PutBinding(t.Context(), client.Binding{Name: "prod", Match: client.Match{Method: "mtls", URI: "spiffe://test/prod"}, Group: "prod", Roles: roles, Shares: []string{"default"}}),
		w.op.PutBinding(t.Context(), client.Binding{Name: "wide", Match: client.Match{Method: "mtls", URI: "spiffe://test/wide"}, Group: "prod", Roles: roles})))
	w.node.Peek(func(st *control.State) {
		for binding, want := range map[string]bool{"prod": false, "wide": true} {
			who := access.Caller{Session: grant.Session, Agent: "m1", Group: "prod", Roles: roles, Binding: binding}
			found := readerOf(st, who, nil).all(func(int) {})
			if got := slices.ContainsFunc(found, func(f topic.Found) bool { return f.Topic.Name == "hidden" }); got != want {
				t.Errorf("by the binding %s, the list has the topic of the other share: %t, want %t", binding, got, want)
			}
		}
	})
}
