package server

import (
	"context"
	"crypto/sha256"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/authority"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/control/standby/report"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/internal/objstore/memstore"
	"github.com/isthmusdata/isthmus/internal/test/eventually"
)

// restoreFromACopy replaces the node with one that was restored from a bucket that may be behind.
func (b *testbed) restoreFromACopy(changes ...func(*raft.Restored)) {
	b.t.Helper()
	b.stop()
	keys := AuthorityDir(b.config.Raft.Dir)
	b.config.Raft.Dir = filepath.Join(b.t.TempDir(), "restored")
	r, err := raft.Restore(b.t.Context(), raft.RestoreOptions{
		Dir: b.config.Raft.Dir, NodeID: "1", Cluster: b.config.Cluster, Store: b.deps.Store, Pause: time.Millisecond, Logger: quiet(),
	}, nil)
	must(b.t, err)
	r.Origin.Copied = true
	for _, change := range changes {
		change(r)
	}
	must(b.t, r.Save(b.t.Context()))
	must(b.t, os.Rename(keys, AuthorityDir(b.config.Raft.Dir)))
	b.start()
}

func TestI22AnAgentWaitsUntilItsGroupIsResumed(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.start()
	a := b.agent("a", "fetch")
	b.restoreFromACopy()
	_, err := a.Login(t.Context(), client.LoginRequest{Agent: "a", Group: "g-a", Roles: []string{"fetch"}})
	if !errors.Is(err, client.ErrSuspended) || !errors.Is(err, client.ErrUnavailable) || strings.Contains(err.Error(), "does not answer") {
		t.Fatalf("the login ends with %v", err)
	}
	if got := b.node.service.warnings(); len(got) == 0 || !strings.HasSuffix(got[0], "(isthmus control resume g-a)") {
		t.Errorf("warnings %q", got)
	}
	must(t, b.dial().ResumeGroup(t.Context(), "g-a"))
	a.login(t, "a", "fetch")
}

func TestAGroupWithAnUndoneRevocationIsNotResumed(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.start()
	b.agent("a", "fetch")
	must(t, b.dial().ChangePair(t.Context(), pairRequest()))
	b.restoreFromACopy(func(r *raft.Restored) {
		r.State.SwapBuckets(nil) // twice, so that it stays in its bucket
		r.State.SwapBuckets(&controlpb.Failover{Incarnation: r.From})
	})
	c, id := b.dial(), b.node.Identity()
	r := &report.Report{ClusterID: id.ClusterID, Incarnation: id.Incarnation, Rules: control.Rules, LateKept: true}
	r.LateChanges = []report.LateChange{{Change: "put binding x", Group: "g-a"}, {Change: "revoke group g-a", Group: "g-a"}}
	must(t, report.Write(t.Context(), b.deps.Store.(*memstore.Store), id.Cluster, r))
	eventually.True(t, "the suspension shows the change", func() bool {
		b.node.service.refreshStandby(t.Context())
		config, err := c.AccessConfig(t.Context())
		return err == nil && len(config.Suspension.GetUndone()) == 2
	})
	if err := c.ResumeGroup(t.Context(), "g-a"); err == nil || !strings.Contains(err.Error(), "revoke group g-a") {
		t.Fatalf("resume ends with %v", err)
	}
	_, err := c.ChangeLate(t.Context(), &controlpb.ChangeLateRequest{DiscardFork: 1})
	must(t, err, c.ResumeGroup(t.Context(), "g-a"))
}

// An agent empties its caches when it is refused. If it took the suspension for an outage, it would go on serving from them.
func TestI22ARunningAgentLearnsThatItIsRefused(t *testing.T) {
	t.Parallel()
	b, _ := boundBed(t)
	ctx, refused := context.WithCancelCause(t.Context())
	defer refused(nil)
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	request := client.LoginRequest{Agent: "a", Group: "analytics", Roles: []string{"fetch"}}
	hooks := client.Hooks{Granted: func(client.Grant) {}, Ended: func(uint64) {}, Seeds: func([]string) {}, Denied: refused}
	m := client.NewMembership(b.as(request.Group, request.Agent, request.Roles, role("analytics")).Client, request, hooks, quiet())
	_, err := m.Grant(ctx)
	must(t, err)
	b.restoreFromACopy()
	m.BeatNow()
	must(t, m.Run(ctx))
	if err := context.Cause(ctx); !errors.Is(err, client.ErrSuspended) {
		t.Errorf("the agent has heard: %v", err)
	}
}

func TestI22ASuspendedGroupGetsNoCertificate(t *testing.T) {
	t.Parallel()
	b, _ := boundBed(t)
	hash := sha256.Sum256([]byte("token"))
	b.change(&controlpb.WallChange{Change: &controlpb.WallChange_PutJoinToken{PutJoinToken: &controlpb.JoinToken{
		Hash: hash[:], Until: time.Now().Add(time.Hour).UnixMilli(), Group: "analytics", Roles: []string{"fetch"},
	}}})
	joined := b.as("analytics", "joined", []string{"fetch"}, identity.NewCertificate(), joinToken("token"))
	must(t, joined.Renew(t.Context()))
	b.restoreFromACopy()
	agents := []*caller{joined, b.as("analytics", "new", []string{"fetch"}, role("analytics"))}
	for i, a := range agents {
		had := a.certs.Current()
		if err := a.Renew(t.Context()); !errors.Is(err, client.ErrSuspended) || a.certs.Current() != had {
			t.Errorf("agent %d: the login ends with %v", i, err)
		}
	}
	b.change(&controlpb.WallChange{Change: &controlpb.WallChange_ResumeGroup{ResumeGroup: "analytics"}})
	for _, a := range agents {
		must(t, a.Renew(t.Context()))
	}
}

// TestI22NoMethodAnswersTheSuspended calls every method as a person with every right, and as an agent.
func TestI22NoMethodAnswersTheSuspended(t *testing.T) {
	t.Parallel()
	w := newPartners(t).withSchemas().withMirror()
	hash := sha256.Sum256([]byte("token"))
	w.change(&controlpb.WallChange{Change: &controlpb.WallChange_PutJoinToken{PutJoinToken: &controlpb.JoinToken{
		Hash: hash[:], Until: time.Now().Add(time.Hour).UnixMilli(), Group: "edge", Roles: []string{"fetch"},
	}}})
	w.inviteAcme()
	line := sha256.Sum256([]byte("line"))
	invite := &controlpb.InviteCommand{Request: &controlpb.InviteAccountRequest{
		Grant: &controlpb.Grant{Name: "bi-out", Group: "bi", Share: "orders", Access: "fetch"}, Hash: line[:],
		Account: &controlpb.CloudAccount{Cloud: access.CloudAWS, Id: "444444444444"},
	}}
	_, err := (&invitationsService{service: w.node.service}).proposeInvitations(t.Context(), &controlpb.InvitationsCommand{Op: &controlpb.InvitationsCommand_Invite{Invite: invite}})
	must(t, err)
	config, err := w.op.AccessConfig(t.Context())
	must(t, err)
	all := decisions(w)
	w.restoreFromACopy()
	for _, b := range config.Bindings {
		claims := withBinding(authority.Claims{Identity: b.Name, Group: b.Group, Roles: b.Roles}, b.Put().GetPutBinding())
		if b.Group != "" {
			claims.Agent = "agent"
		}
		conn := w.connectWith(claims)
		for service, info := range w.node.grpc.GetServiceInfo() {
			found, err := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(service))
			must(t, err)
			for _, m := range info.Methods {
				name := strings.TrimSuffix(string(found.Name()), "Service") + "/" + m.Name
				if all[name].may == noLogin {
					continue
				}
				answer, err := invoke(t.Context(), conn, found.(protoreflect.ServiceDescriptor).Methods().ByName(protoreflect.Name(m.Name)), all[name].request)
				refusedEach := name == "Tunnel/CallAll" && answer == "answers:{}" // it has no error for a single call
				if err == nil && !refusedEach {
					t.Errorf("%s answers %s: %.200s", name, b.Name, answer)
				}
			}
		}
	}

	if err := w.as("edge", "new", []string{"fetch"}, joinToken("token")).Renew(t.Context()); !errors.Is(err, client.ErrSuspended) {
		t.Errorf("a join token: %v", err)
	}
	if _, err := w.dial().ReadInvitation(t.Context(), []byte("line")); !errors.Is(err, client.ErrSuspended) {
		t.Errorf("an invitation: %v", err)
	}
}
