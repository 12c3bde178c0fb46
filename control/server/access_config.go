package server

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// changesAtOnce is how many changes are proposed together. Nothing else is applied at the same time.
const changesAtOnce = 500

// Change changes shares, groups, grants, bindings and keys. The state ends affected sessions when it applies
// a change, and streams check their access again right after.
func (s *service) Change(ctx context.Context, r *controlpb.ChangeRequest) (*controlpb.ChangeResponse, error) {
	who, rights, err := s.authorizeRights(ctx, access.CallDecide)
	if err != nil {
		return nil, err
	}
	changes := append([]*controlpb.WallChange{r.GetChange()}, r.GetMore()...)
	was := make([]*controlpb.GrantsSeen, len(changes))
	if r.GetWas() != nil || len(r.GetMoreWas()) > 0 {
		if was = append([]*controlpb.GrantsSeen{r.GetWas()}, r.GetMoreWas()...); len(was) != len(changes) || len(was) > controlpb.MaxCheckedChanges {
			return nil, fmt.Errorf("%w: if one change depends on a group's grants, all must, and there may be %d", errInvalid, controlpb.MaxCheckedChanges)
		}
	}
	own, err := s.limitToOwner(ctx, rights, changes)
	if err == nil {
		err = s.checkResumes(ctx, changes)
	}
	if err != nil {
		return nil, err
	}
	// Events belong to the group or share that has their name when they are written.
	if slices.ContainsFunc(changes, func(c *controlpb.WallChange) bool { return c.GetRemoveGroup()+c.GetRemoveShare() != "" }) {
		whole, cancel := context.WithTimeout(context.WithoutCancel(ctx), flushTimeout) // or a repeated call could overtake the events
		defer cancel()
		if err := errors.Join(s.writeAudit(whole), s.writeMeters(whole)); err != nil {
			return nil, err
		}
	}
	var results []control.Result
	for part := range slices.Chunk(changes, changesAtOnce) {
		some, err := s.propose(ctx, who, own, part, was[len(results):])
		if err != nil {
			return nil, err
		}
		results = append(results, some...)
	}
	answer := &controlpb.ChangeResponse{Error: int32(results[0].Code), Reason: results[0].Reason}
	for _, result := range results[1:] {
		answer.More = append(answer.More, &controlpb.ChangeResponse{Error: int32(result.Code), Reason: result.Reason})
	}
	return answer, nil
}

func (s *service) propose(ctx context.Context, who access.Caller, own []string, changes []*controlpb.WallChange, was []*controlpb.GrantsSeen) ([]control.Result, error) {
	var member []string
	s.node.Peek(func(st *control.State) { member = st.MemberFor(st.Rights(who)) })
	commands := make([]*controlpb.Command, len(changes))
	for i, change := range changes {
		key := make([]byte, gossipKeyBytes)
		if _, err := rand.Read(key); err != nil {
			return nil, fmt.Errorf("create a gossip key: %w", err)
		}
		commands[i] = &controlpb.Command{Op: &controlpb.Command_ChangeWalls{
			ChangeWalls: &controlpb.ChangeWallsCommand{Change: change, Identity: identityOf(who), GossipKey: key, Own: own, Member: member, Was: was[i]},
		}}
	}
	results, err := s.proposeChanges(ctx, commands)
	if err != nil {
		return nil, fmt.Errorf("change the access config: %w", err)
	}
	return results, nil
}

// identityOf returns the author of a change for the audit.
func identityOf(who access.Caller) string {
	return who.Name()
}

// Walls returns the shares, groups, grants and bindings that the caller sees.
func (s *service) Walls(ctx context.Context, r *controlpb.WallsRequest) (answer *controlpb.WallsResponse, err error) {
	_, rights, err := s.authorizePerson(ctx)
	if err != nil {
		return nil, err
	}
	describeEncryption := func(st *control.State, visited func(int)) {
		answer.Encrypts = st.Rules() >= base.EncryptionRules
		answer.Encryption = st.EncryptionFor(rights, answer.GetShares(), r.GetOlderGroups(), visited)
		for i, sh := range answer.GetShares() {
			answer.Encryption[i].IssuesTokens = s.issuesTokensFor(access.BucketKind(sh.GetBucket()))
		}
	}
	if !rights.SeesAll() { // and no login methods, whose issuers name other accounts
		err := s.readFor(ctx, func(st *control.State, visited func(int)) {
			answer = st.AccessConfigFor(rights, visited)
			if len(rights.Member) > 0 { // for the command that starts an agent
				answer.Addresses, answer.Pin = s.addressesForOthers(), s.pinForOthers()
			}
			describeEncryption(st, visited)
		})
		return answer, err
	}
	s.read(func(st *control.State, visited func(int)) {
		answer = st.DescribeAccessConfig()
		answer.Suspension = s.withUndoneAccess(st, answer.GetSuspension())
		describeEncryption(st, visited)
	})
	answer.Addresses, answer.Pin = s.addressesForOthers(), s.pinForOthers()
	if s.config.ConsoleIssuer != "" {
		answer.Logins = append(answer.Logins, &controlpb.Login{Method: access.MethodSSO, Of: []string{s.config.ConsoleIssuer}})
	}
	for _, a := range s.loginMethods() {
		login := &controlpb.Login{Method: a.Method()}
		if bound, ok := a.(interface{ Of() []string }); ok {
			login.Of = bound.Of()
		}
		answer.Logins = append(answer.Logins, login)
	}
	return answer, nil
}
