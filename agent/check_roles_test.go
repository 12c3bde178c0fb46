package agent

import (
	"errors"
	"log/slog"
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam/preflight"
	"github.com/isthmusdata/isthmus/internal/meter"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/obs"
)

// agentWith returns an agent that has only buckets, and runs nothing in the background.
func agentWith(t *testing.T, shares ...client.Share) *Agent {
	a := &Agent{log: slog.New(slog.DiscardHandler)}
	a.outage.parts, a.outage.denied, a.outage.faults = map[string]bool{}, map[shareRole]error{}, map[client.ShareFault]string{}
	var err error
	a.stores, err = newStores(storesDeps{
		Deps: Deps{Log: a.log, Registry: obs.NewRegistry(), Open: open.With}, Group: "prod", Meter: meter.New("prod"), Life: t.Context(),
		Failing: a.outage.setFailing, Spawn: func(func()) {},
	}, shares)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(a.stores.close)
	return a
}

func TestARefusedRoleFailsOnlyItsShare(t *testing.T) {
	inbox := client.Share{Name: "inbox", Bucket: "file://" + t.TempDir()}
	a := agentWith(t, inbox, client.Share{Name: "own", Bucket: "file://" + t.TempDir()})
	c := &roleCheck{share: inbox, role: a.stores.roleOf(inbox, "produce"), checks: []preflight.Check{{Name: "list", Result: preflight.Excess}}}
	a.stores.refuse(c)
	_, refused := a.stores.putter(t.Context(), "inbox")
	if _, err := a.stores.putter(t.Context(), "own"); err != nil || !errors.Is(refused, objstore.ErrDenied) || len(a.outage.reported()) != 1 {
		t.Fatalf("its own share: %v; the other: %v; reported: %v", err, refused, a.outage.reported())
	}
	if c.checks[0].Result = preflight.Inconclusive; !a.stores.isStillRefused(c) {
		t.Error("a check without a result has ended the refusal")
	}
	if c.checks = nil; a.stores.isStillRefused(c) {
		t.Error("the refusal outlasts a good check")
	}
	if _, err := a.stores.putter(t.Context(), "inbox"); err != nil || len(a.outage.reported()) != 0 {
		t.Errorf("after a good check: %v; reported: %v", err, a.outage.reported())
	}
}

func TestAnUnaskedShareSendsNoClientsAway(t *testing.T) {
	a := agentWith(t, client.Share{Name: "ads", Unasked: true})
	a.setSilent(t.Context(), "ads", true)
	a.setDenied(t.Context(), "ads", "fetch", objstore.ErrDenied)
	if err := a.outage.denials(a.stores.granted()); err != nil || len(a.outage.parts) > 0 {
		t.Errorf("the agent is not ready for %v, and lacks %v", err, a.outage.parts)
	}
	if a.outage.denials([]client.Share{{Name: "ads"}}) == nil {
		t.Error("the agent is ready without access to its only accepted share")
	}
}
