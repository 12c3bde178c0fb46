package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/journal"
	"github.com/isthmusdata/isthmus/internal/objstore/memstore"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// ledBy starts a diskless node whose journal was begun by another node with some rules.
func ledBy(t *testing.T, node string, rules uint32) (*testbed, *logLines) {
	t.Helper()
	b, lines := newBed(t), &logLines{}
	b.deps.Logger = slog.New(slog.NewTextHandler(lines, nil))
	b.config.Raft.Diskless, b.config.AgentAddresses = true, []string{inProcess}
	b.deps.Unseal = func(_ context.Context, _ string, sealed []byte) ([]byte, error) { return sealed, nil }
	b.deps.Seal = b.deps.Unseal
	b.start()
	b.stop()

	store, prefix := b.deps.Store.(*memstore.Store), segment.MetaKey("main", "1/journal/")
	objects, _, err := store.List(t.Context(), prefix, "", 1000)
	must(t, err)
	for _, o := range objects {
		must(t, store.Delete(t.Context(), o.Key))
	}
	log := &journal.Log{
		Place: journal.Place{Store: store, Prefix: prefix, Sched: sched.Machine()}, Turns: segment.MetaKey("main", "1/turns/"),
		Begin: func(*journal.About, io.ReadCloser) error { return nil },
	}
	leader, err := log.Lead(t.Context(), journal.Turn{Number: 2, Nonce: "older", Node: node, Address: node})
	must(t, err)
	entry, err := proto.Marshal(&controlpb.Entry{Term: 1, Commands: []*controlpb.Command{{
		Time: time.Now().UnixMilli(),
		Op:   &controlpb.Command_Elect{Elect: &controlpb.ElectCommand{Term: 1, Limits: b.config.Raft.Limits.Proto(), Rules: rules, Node: node}},
	}}})
	must(t, err)
	_, err = leader.Append(t.Context(), 1, entry)
	must(t, err)
	b.start()
	return b, lines
}

func TestALeaderServesOnlyTheUpgradeBesideANodeBefore06(t *testing.T) {
	t.Parallel()
	b, lines := ledBy(t, "b", controlpb.OldestRules-1)
	c, s := b.dial(), b.node.service
	const names = "last ran a version before 0.6: b. Upgrade"
	status, err := c.Status(t.Context())
	must(t, err)
	if !slices.ContainsFunc(status.Problems, func(p string) bool { return strings.Contains(p, names) }) {
		t.Errorf("the problems are %q", status.Problems)
	}

	var served []string
	for name, service := range b.node.grpc.GetServiceInfo() {
		for _, m := range service.Methods {
			err := s.checkServed("/" + name + "/" + m.Name)
			if err == nil {
				served = append(served, m.Name)
			} else if !strings.Contains(err.Error(), names) {
				t.Errorf("%s: %v", m.Name, err)
			}
		}
	}
	slices.Sort(served)
	if got := fmt.Sprint(served); got != "[Authenticate Backup Begin Confirm Invite Join Meet RemoveNode Status TestLinks Transfer]" {
		t.Errorf("the leader serves %s", got)
	}
	if _, err := c.AccessConfig(t.Context()); !errors.Is(err, client.ErrSuspended) || !strings.Contains(err.Error(), names) {
		t.Errorf("a call gets %v", err)
	}

	announce := func(node string, rules uint32) {
		_, err := b.node.raft.Propose(t.Context(), &controlpb.Command{Op: &controlpb.Command_AnnounceNode{
			AnnounceNode: &controlpb.AnnounceNodeCommand{Node: node, Rules: rules},
		}})
		must(t, err)
	}
	eventually.True(t, "the log names the node", func() bool { return lines.count(names) > 0 })
	announce("c", controlpb.OldestRules-1)
	announce("b", controlpb.OldestRules)
	eventually.True(t, "the log names only the node that remains", func() bool { return lines.count("before 0.6: c. Upgrade") > 0 })
	announce("c", controlpb.OldestRules)
	b.agent("a", controlpb.RoleProduce).topic(t, "events")
}

func TestADisklessLeaderLeavesTheRulesBefore06AtOnce(t *testing.T) {
	t.Parallel()
	b, _ := ledBy(t, "diskless", controlpb.OldestRules-1)
	b.node.Peek(func(st *control.State) {
		if st.Rules() != controlpb.OldestRules {
			t.Errorf("the rules are %d: a node of 0.6 must still be able to take over", st.Rules())
		}
	})
	b.agent("a", controlpb.RoleProduce).topic(t, "events")
}

func TestAgentsThatAreTooOldGetAndKeepNoSession(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.start()
	current := b.agent("current", controlpb.RoleProduce)
	old := &controlpb.LoginRequest{Agent: "old", Group: "prod", Roles: []string{controlpb.RoleProduce}, Version: "0.3.0", FeatureLevel: oldestLevel - 1}
	// An earlier leader lets it in.
	results, err := b.node.raft.Propose(t.Context(), &controlpb.Command{Op: &controlpb.Command_Login{
		Login: &controlpb.LoginCommand{Request: old, GossipKey: make([]byte, gossipKeyBytes)},
	}})
	must(t, err)
	session := results[0].Login.GetSession()
	b.stop()
	b.start()

	if beat, err := b.dial().Heartbeat(t.Context(), session, 0); err != nil || !beat.Ended {
		t.Errorf("the old agent's session goes on: %+v, %v", beat, err)
	}
	if beat, err := current.Heartbeat(t.Context(), current.grant.Session, 0); err != nil || beat.Ended {
		t.Errorf("the other agent's session has ended: %+v, %v", beat, err)
	}
	_, err = controlpb.NewMembershipServiceClient(b.conn()).Login(t.Context(), old)
	if text := fmt.Sprint(err); !strings.Contains(text, `agent "old" of group "prod": its version "0.3.0" is too old for this cluster: install`) {
		t.Errorf("its login gets %s", text)
	}
}

// conn returns a connection for calls that package client would never make.
func (b *testbed) conn() *grpc.ClientConn {
	conn, err := grpc.NewClient("passthrough:///node", grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return b.listener.Load().DialContext(ctx) }))
	must(b.t, err)
	b.t.Cleanup(func() { conn.Close() })
	return conn
}
