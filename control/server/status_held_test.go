package server

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/authority"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/kafka/slowproducer"
)

// Each group has a budget of held-back producers, and a producer stays until its agent no longer names it.
func TestAgentsReportHeldBackProducers(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.start()
	one := slowproducer.Producer{ClientID: "app", Software: "kgo", Cause: slowproducer.Buffer, Bytes: 1, Possible: 2, Wait: 3 * time.Millisecond, Connections: 4}
	report := func(agent, group string, producers *[]slowproducer.Producer) *client.Membership {
		m := client.NewMembership(b.dial(), client.LoginRequest{Agent: agent, Group: group, Roles: []string{controlpb.RoleProduce}}, client.Hooks{
			Granted: func(client.Grant) {}, Ended: func(uint64) {}, Seeds: func([]string) {}, HeldBack: func() []slowproducer.Producer { return *producers },
		}, slog.New(slog.DiscardHandler))
		_, err := m.Grant(t.Context())
		must(t, err, m.Report(t.Context()))
		return m
	}
	many := slices.Repeat([]slowproducer.Producer{{ClientID: "\xff" + strings.Repeat("é", 5000), Cause: slowproducer.Linger, Bytes: -1}}, 100)
	for i := range slowproducer.MaxOfGroup/slowproducer.MaxOfAgent + 1 {
		report(fmt.Sprint("a", i), "loud", &many)
	}
	few := []slowproducer.Producer{one, {Cause: "of a later version"}}
	quiet := report("b", "quiet", &few)
	named := func(group string) (all []slowproducer.Producer) {
		s, err := b.dial().Status(t.Context())
		must(t, err)
		for _, a := range s.Agents {
			if a.Group == group {
				all = append(all, a.HeldBack...)
			}
		}
		return all
	}
	if all := named("loud"); len(all) != slowproducer.MaxOfGroup || len(all[0].ClientID) > slowproducer.MaxText || all[0].Bytes != 0 {
		t.Errorf("%d producers: %.300v", len(all), all)
	}
	if all := named("quiet"); !slices.Equal(all, []slowproducer.Producer{one}) {
		t.Errorf("beside a loud group: %+v", all)
	}
	few = nil
	must(t, quiet.Report(t.Context()))
	if all := named("quiet"); len(all) > 0 {
		t.Errorf("after it was tuned: %+v", all)
	}
}

// Client ids belong to a group. The owner of a share that it uses doesn't see them.
func TestOnlyWhoSeesAGroupSeesItsProducers(t *testing.T) {
	t.Parallel()
	w, ctx := newPartners(t), t.Context()
	for group, role := range map[string]string{"lab": controlpb.RoleFetch, "shop": controlpb.RoleProduce} {
		claims := authority.Claims{Method: "mtls", Identity: group + "'s", Binding: group, Group: group, Agent: group + "1", Roles: []string{role}}
		w.node.Peek(func(st *control.State) {
			bound, _ := st.Binding(group)
			claims.Match = matchHash(bound)
		})
		_, err := controlpb.NewMembershipServiceClient(w.connectWith(claims)).Heartbeat(ctx, &controlpb.HeartbeatRequest{
			Session: w.agents[group].grant.Session, HeldProducers: []*controlpb.HeldProducer{{ClientId: group + "-app", Cause: string(slowproducer.Linger)}},
		})
		must(t, err)
	}
	for person, want := range map[string]string{"view": "lab-app shop-app", "member": "lab-app", "own": ""} {
		s, err := w.person(person).Status(ctx)
		must(t, err)
		var all []slowproducer.Producer
		for _, a := range s.Agents {
			all = append(all, a.HeldBack...)
		}
		if got := namesOf(all, func(p slowproducer.Producer) string { return p.ClientID }); got != want {
			t.Errorf("%s sees %q, want %q", person, got, want)
		}
	}
}
