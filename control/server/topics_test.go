package server

import (
	"errors"
	"slices"
	"testing"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func TestAListOfTopicsHasOnlyTheSharesOfItsAgent(t *testing.T) {
	t.Parallel()
	w := newSecured(t)
	grant, err := w.metering("m1", "analytics", controlpb.RoleFetch).Grant(t.Context())
	must(t, err)
	w.node.Peek(func(st *control.State) {
		x, _ := st.Session(grant.Session)
		as := reader{x.Caller(), st}
		var names []string
		for _, f := range as.all(func(int) {}) {
			names = append(names, f.Topic.Name)
		}
		if slices.Contains(names, "hidden") || !slices.Contains(names, "events") || !slices.Contains(names, control.OffsetsTopic) {
			t.Errorf("the agent gets %q", names)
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
			found := reader{who, st}.all(func(int) {})
			if got := slices.ContainsFunc(found, func(f topic.Found) bool { return f.Topic.Name == "hidden" }); got != want {
				t.Errorf("by the binding %s, the list has the topic of the other share: %t, want %t", binding, got, want)
			}
		}
	})
}
