package server

import (
	"context"
	"fmt"
	"time"

	"golang.org/x/time/rate"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// How many calls a person without admin may make: per second, and at once. A tab of the console makes a few each second.
const callsOfPerson, burstOfPerson = 50, 1000

// callsOfCatalog is the same for all catalogs with one identity. Each request of an engine is one call.
const callsOfCatalog = 5000

// changesOfOwner is how many changes an owner may send in one call.
const changesOfOwner = 1000

// limited reports whether a caller logged in as a person without admin.
func limited(who access.Caller) bool { return who.Group == "" && !who.Admin }

// queueOf names the queue in which a caller's work waits for its turn. The people of a binding have their own, so they delay neither
// operators nor agents. No group has a space in its name.
func queueOf(who access.Caller) string {
	if limited(who) {
		return "binding " + who.Binding
	}
	return who.Group
}

// countCall refuses the call of a person without admin who has made too many.
func (s *service) countCall(who access.Caller) error {
	if !limited(who) {
		return nil
	}
	var b *controlpb.Binding
	s.node.Peek(func(st *control.State) { b, _ = st.Binding(who.Binding) })
	if b.GetCatalog() {
		return s.limitCalls(who, callsOfCatalog, callsOfCatalog)
	}
	return s.limitCalls(who, callsOfPerson, burstOfPerson)
}

// limitCalls counts a call against a number of calls a second.
func (s *service) limitCalls(who access.Caller, calls, burst int) error {
	now := time.Now()
	if s.loginRates.get(now, "calls of "+who.Identity, float64(calls), burst).AllowN(now, 1) {
		return nil
	}
	return fmt.Errorf("%w: %s makes more than %d calls a second, which is the limit without admin: try again later", errBudget, who.Identity, calls)
}

// loggedBytes are the largest requests that callers without admin may send to the methods that write theirs to the log. Only the state
// checks their contents, and by then all nodes have stored them. Each has room for the largest valid request.
var loggedBytes = map[string]int{
	"Change": maxAccessChange, "ChangeSharing": maxSharingChange, "ChangeTable": maxTableChange, "SetLabels": 512 << 10,
	"CheckChanges":  maxAccessChange, // not logged, but it must refuse what Change would
	"InviteAccount": 16 << 10, "ChangeInvitations": 16 << 10, "ChangeTableLogin": 4 << 10, "Restore": 4 << 10, "Purge": 4 << 10,
	"ChangeUsers": 16 << 10, "ChangeSubject": 16 << 10, "AlterTopicSchemas": 4 << 10, "ChangeMirror": maxMirrorChange, "ChangeLate": 4 << 20,
}

// The loggedBytes that the reference of limits states.
const (
	maxAccessChange  = 1 << 20
	maxSharingChange = 2 << 20
	maxTableChange   = 512 << 10
	maxMirrorChange  = 5 << 20 // the lists of a filter, and 1 MiB
)

// checkSize refuses a request that exceeds loggedBytes.
func checkSize(who access.Caller, method string, request any) error {
	most, logged := loggedBytes[method]
	if m, ok := request.(proto.Message); ok && logged && !who.Admin {
		if size := proto.Size(m); size > most {
			return fmt.Errorf("%w: a change of %d bytes, at most %d are allowed without admin: shorten or split it", errInvalid, size, most)
		}
	}
	return nil
}

// queuedStream is a stream whose context names its queue.
type queuedStream struct {
	grpc.ServerStream
	ctx context.Context
}

func (q queuedStream) Context() context.Context { return q.ctx }

// limitToOwner returns the shares to which the state must limit some changes, or nil for an admin. It refuses all changes if the person may
// not make one of them, so that those never get into the log.
func (s *service) limitToOwner(ctx context.Context, r access.Rights, changes []*controlpb.WallChange) (own []string, err error) {
	switch now := s.clock(); {
	case r.Admin:
		return nil, nil
	case len(r.Own) == 0: // the person has just lost the right, and no shares would mean no limit
		return nil, errNoRight(r, "admin or own")
	case len(changes) > changesOfOwner:
		return nil, errTooManyChanges(len(changes))
	case !s.changesOf(r, now).AllowN(now, len(changes)): // each is kept in the audit
		return nil, errChangesTooOften(r)
	}
	for i, change := range changes {
		var reason string
		if err := s.turn(ctx, i == 0, func(st *control.State) { reason = st.CheckOwner(r.Own, change) }); err != nil {
			return nil, err
		}
		if reason != "" {
			return nil, fmt.Errorf("%w: %s", errDenied, reason)
		}
	}
	return r.Own, nil
}

// changesOf returns the budget of an owner's changes.
func (s *service) changesOf(r access.Rights, now time.Time) *rate.Limiter {
	return s.ownerRates.get(now, r.Name, changesASecond, changesOfOwner)
}

func errChangesTooOften(r access.Rights) error {
	return fmt.Errorf("%w: %s makes more than %d changes a second: try again later", errBudget, r.Name, changesASecond)
}

func errTooManyChanges(n int) error {
	return fmt.Errorf("%w: %d changes at once, and an owner may make %d: split the file", errInvalid, n, changesOfOwner)
}

// checkReach refuses a grant or a bucket role with which an owner would reach another share.
func (s *service) checkReach(r access.Rights, share string, g *controlpb.Grant, role *controlpb.ShareRole) error {
	var reason string
	if s.node.Peek(func(st *control.State) { reason = st.CheckReach(r, share, g, role) }); reason != "" {
		return fmt.Errorf("%w: %s", errDenied, reason)
	}
	return nil
}
