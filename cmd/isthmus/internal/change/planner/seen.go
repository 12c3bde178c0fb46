package planner

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/setup"
	"github.com/isthmusdata/isthmus/control/client"
)

// Plans take no lock. Instead, each change of a grant names the grants that the plan expects, and the control plane compares them.

// seenGrants returns a group's grants as client.GrantsSeen needs them, by name.
func seenGrants(w client.AccessConfig, r client.Rights, group string) map[string]client.AccessGrant {
	all := map[string]client.AccessGrant{}
	for _, g := range slices.Concat(w.Grants, w.Offers) {
		if g.Group == group && r.Decides(g.Share) {
			all[g.Name] = g
		}
	}
	return all
}

func seenIn(w client.AccessConfig, group string, grants map[string]client.AccessGrant) *client.GrantsSeen {
	seen := &client.GrantsSeen{Group: group, Grants: slices.Collect(maps.Values(grants))}
	for _, r := range w.Revocations {
		if r.Group == group {
			seen.Revoked = r.At
		}
	}
	return seen
}

func (p *Plan) expected() *client.GrantsSeen { return seenIn(p.was.AccessConfig, p.wish.Group, p.seen) }

// checkSeen makes that comparison for the steps that change no grant.
func (p *Plan) checkSeen() error {
	_, err := p.currentConfig()
	return err
}

// currentConfig reads the access config, and fails unless the group's grants are as expected.
func (p *Plan) currentConfig() (w client.AccessConfig, err error) {
	if err := p.O.Within(func(ctx context.Context) error { w, err = p.O.Client.AccessConfig(ctx); return err }); err != nil {
		return w, err
	}
	present := seenGrants(w, p.was.Rights, p.wish.Group)
	// The control plane makes the copies of a grant for all shares, so a plan takes them as they are.
	maps.DeleteFunc(p.seen, func(_ string, g client.AccessGrant) bool { return g.CopyOf != "" })
	for name, g := range present {
		if g.CopyOf != "" {
			p.seen[name] = g
		}
	}
	now, want := seenIn(w, p.wish.Group, present), p.expected()
	if !bytes.Equal(now.Digest(), want.Digest()) || now.Revoked.After(want.Revoked) {
		return w, fmt.Errorf("somebody has changed or revoked the access of group %s in the meantime", p.wish.Group)
	}
	return w, nil
}

// checked returns a step that first makes sure that the plan still holds.
func (p *Plan) checked(s setup.Step) setup.Step {
	run := s.Run
	s.Run = func() error {
		if err := p.checkSeen(); err != nil {
			return err
		}
		return run()
	}
	return s
}
