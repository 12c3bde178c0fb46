package server

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
)

// caller authenticates a call in a session. An operator's tool has session 0.
func (s *service) caller(ctx context.Context, session uint64) (who access.Caller, err error) {
	if who, err = s.callerOf(ctx); err != nil {
		return who, err
	}
	s.node.Peek(func(st *control.State) { who, err = s.inSession(st, who, session) })
	return who, err
}

// inSession returns the caller as the owner of a session. Only its own agent can use a session.
func (s *service) inSession(st *control.State, who access.Caller, session uint64) (access.Caller, error) {
	if session == 0 {
		return who, nil
	}
	x, ok := st.Session(session)
	if ok && !owns(who, &x) {
		return who, fmt.Errorf("%w: session %d is not of %s", errDenied, session, nameOf(who))
	}
	if !ok || x.Ended {
		return who, fmt.Errorf("session %d: %w", session, errEnded)
	}
	who.Session, who.Agent, who.Group = x.ID, x.Agent, x.Group
	if who.Open {
		who.Roles, who.Admin = x.Roles, s.config.TrustAgents // the roles are as claimed at login
		return who, nil
	}
	who.Roles = slices.DeleteFunc(slices.Clone(x.Roles), func(role string) bool { return !slices.Contains(who.Roles, role) })
	return who, nil
}

// owns reports whether a session belongs to the caller. In an open cluster, callers without a name may use
// every session.
func owns(who access.Caller, x *control.Session) bool {
	if who.Open && who.Agent == "" {
		return true
	}
	return who.Agent != "" && who.Agent == x.Agent && who.Group == x.Group
}

// nameOf describes a caller for errors.
func nameOf(who access.Caller) string {
	switch {
	case who.Agent != "":
		return fmt.Sprintf("agent %s of group %s", who.Agent, who.Group)
	case who.Identity != "":
		return who.Identity
	}
	return "the caller"
}

// maxShareText is longer than the name of any share.
const maxShareText = 1024

// checkState returns an error if the state does not allow the call.
func checkState(st *control.State, who access.Caller, what access.Call) error {
	if len(what.Share) > maxShareText { // a denial would repeat it several times
		return fmt.Errorf("%w: %.80q is too long for the name of a share", errInvalid, what.Share)
	}
	if d := st.Allow(who, what); !d.Allowed {
		return refuse(who, d)
	}
	return nil
}

// checkAllowed is checkState with the current state.
func (s *service) checkAllowed(who access.Caller, what access.Call) (err error) {
	s.node.Peek(func(st *control.State) { err = checkState(st, who, what) })
	return err
}

// checkGroup returns an error if a group is suspended. It is for callers that have proven their group, and have no token.
func (s *service) checkGroup(group string) (err error) {
	s.node.Peek(func(st *control.State) {
		if d := st.AllowGroup(group); !d.Allowed {
			err = refuse(access.Caller{}, d)
		}
	})
	return err
}

// broadcast wakes all goroutines that wait for a change.
type broadcast struct {
	mu   sync.Mutex
	wait chan struct{}
}

// next returns a channel that is closed at the next change.
func (n *broadcast) next() <-chan struct{} {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.wait == nil {
		n.wait = make(chan struct{})
	}
	return n.wait
}

func (n *broadcast) notify() {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.wait != nil {
		close(n.wait)
		n.wait = nil
	}
}

// recheck says how to check a stream again after a change of the access config.
type recheck struct {
	allowed func(*control.State) error // an error ends the stream
	changed func()                     // called after each change of the access config; may be nil
}

// recheckAccess runs alongside a stream. It checks whether the stream may continue, at every change of the access config and once per
// heartbeat interval.
func (s *service) recheckAccess(ctx context.Context, r recheck) error {
	again := time.NewTicker(s.config.Raft.Limits.Heartbeat)
	defer again.Stop()
	for last, first := uint64(0), true; ; first = false {
		changed := s.accessChanges.next() // before the check, so that it misses no change
		var err error
		var now uint64
		s.node.Peek(func(st *control.State) { now, err = st.AccessVersion(), r.allowed(st) })
		if err != nil {
			return err
		}
		if r.changed != nil && (first || now != last) {
			r.changed()
		}
		last = now
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-changed:
		case <-again.C:
		}
	}
}
