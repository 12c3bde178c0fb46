package server

import (
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/awsregion"
	"github.com/isthmusdata/isthmus/internal/kafka"
)

// invitationsService serves controlpb.InvitationsService.
type invitationsService struct {
	controlpb.UnimplementedInvitationsServiceServer
	*service

	rates limiters // of people by name, and of callers without a login by address
}

// Limits of the calls of people.
const (
	invitationsPage      = 500
	invitationCallsRate  = 5 // per second, of those that read all bindings
	invitationCallsBurst = 200
)

// authorizeInviter is authorizePerson for calls that read all bindings. It limits how often people without admin make them.
func (s *invitationsService) authorizeInviter(ctx context.Context) (access.Rights, error) {
	_, rights, err := s.authorizePerson(ctx)
	if err == nil && !rights.Admin {
		err = s.limit("person "+rights.Name, invitationCallsRate, invitationCallsBurst)
	}
	return rights, err
}

func (s *invitationsService) limit(caller string, perSecond float64, burst int) error {
	if now := time.Now(); !s.rates.get(now, caller, perSecond, burst).AllowN(now, 1) {
		return fmt.Errorf("%w: too many calls about invitations: wait a minute", errBudget)
	}
	return nil
}

// InviteAccount creates an invitation with its group and grant, or only describes it.
func (s *invitationsService) InviteAccount(ctx context.Context, r *controlpb.InviteAccountRequest) (answer *controlpb.InviteAccountResponse, err error) {
	rights, err := s.authorizeInviter(ctx)
	if err != nil {
		return nil, err
	}
	if share := r.GetGrant().GetShare(); !rights.Decides(share) {
		return nil, errNoRight(rights, fmt.Sprintf("admin, or own %.80s", share))
	}
	if err := s.checkReach(rights, r.GetGrant().GetShare(), r.GetGrant(), r.GetBucketRole()); err != nil {
		return nil, err
	}
	invite := &controlpb.InviteCommand{Request: proto.CloneOf(r)}
	if r.GetGuest() != nil {
		invite.Request.Account = access.AccountOfGuest(invite.GetRequest().GetGuest())
	}
	if why := s.prepareProof(invite); why != "" {
		return &controlpb.InviteAccountResponse{Refused: refusal(kafka.PolicyViolation, why)}, nil
	}
	command := &controlpb.InvitationsCommand{Identity: rights.Name, Admin: rights.Admin, Op: &controlpb.InvitationsCommand_Invite{Invite: invite}}
	if (r.GetWas() != nil || r.GetGuest() != nil) && !rights.Admin {
		invite.Own = rights.Own
	}
	s.node.Peek(func(st *control.State) { answer = st.PreviewInvitation(command, s.bucketTokens != nil) })
	if answer.GetRefused() != nil {
		return answer, nil
	}
	if !r.GetDryRun() {
		why, err := s.proposeInvitations(ctx, command)
		if err != nil || why != nil {
			return &controlpb.InviteAccountResponse{Refused: why}, err
		}
		s.node.Peek(func(st *control.State) { answer.Status = st.Invitation(r.GetGrant().GetName(), s.bucketTokens != nil) })
	}
	s.completeFacts(answer.GetBucket())
	answer.Addresses, answer.Pin = s.addressesForOthers(), s.pinForOthers()
	return answer, nil
}

func refusal(code int16, reason string) *controlpb.ChangeResponse {
	return &controlpb.ChangeResponse{Error: int32(code), Reason: reason}
}

// prepareProof adds what the invited account needs to prove who it is, or returns why this control plane can't verify that.
func (s *invitationsService) prepareProof(c *controlpb.InviteCommand) string {
	switch a := c.GetRequest().GetAccount(); a.GetCloud() {
	case access.CloudAWS:
		regions := s.stsRegions()
		if len(regions) == 0 {
			return "this control plane can't verify AWS accounts: start its nodes with --sts-regions"
		}
		a.Partition = ""
		if p, ok := awsregion.PartitionOf(regions[0]); ok && p.ID != "aws" {
			a.Partition = p.ID
		}
	case access.CloudAzure:
		if s.issuers.Bound {
			return "this control plane runs with --oidc-bound, and tokens of Azure can't be bound to one login"
		}
		c.AzureAudience = s.invitedAudience(a.GetId())
	}
	return ""
}

// proposeInvitations returns why a command was refused, or nil.
func (s *invitationsService) proposeInvitations(ctx context.Context, c *controlpb.InvitationsCommand) (*controlpb.ChangeResponse, error) {
	results, err := s.node.Propose(ctx, &controlpb.Command{Op: &controlpb.Command_Invitations{Invitations: c}})
	if err != nil {
		return nil, fmt.Errorf("change the invitations: %w", err)
	}
	if results[0].Code != 0 {
		return refusal(results[0].Code, results[0].Reason), nil
	}
	return nil, nil
}

// pinForOthers returns the pin of the control plane, or "" if its certificate is from elsewhere.
func (s *service) pinForOthers() string {
	if !s.ownCertified {
		return ""
	}
	return s.authority.Pin()
}

// addressesForOthers returns where other accounts may reach the control nodes.
func (s *service) addressesForOthers() []string {
	if all := s.controlNodes.Load().GetAddresses(); len(all) > 0 {
		return all
	}
	if _, port, err := net.SplitHostPort(s.config.Listen); err == nil && port != "0" && len(s.config.AgentAddresses) == 0 && len(s.config.Advertise) > 0 {
		return []string{net.JoinHostPort(s.config.Advertise[0], port)}
	}
	return s.agentsAt
}

func (s *service) issuesTokensFor(kind string) bool {
	return s.bucketTokens != nil && (kind == "gs" || kind == "azblob")
}

// completeFacts adds what the state doesn't know.
func (s *invitationsService) completeFacts(f *controlpb.BucketRoleFacts) {
	f.Cluster, f.Issued = s.config.Cluster, s.issuesTokensFor(access.BucketKind(f.GetShare().GetBucket()))
	for _, m := range slices.Concat(f.GetCatalogs(), f.GetAgents()) {
		if m.GetMethod() == access.MethodAzure {
			f.AzureAudience = s.audienceOf(f.GetGroup(), m.GetIssuer())
		}
	}
}

// Invitations lists the invitations that the caller may see.
func (s *invitationsService) Invitations(ctx context.Context, r *controlpb.InvitationsRequest) (*controlpb.InvitationsResponse, error) {
	_, rights, err := s.authorizePerson(ctx)
	if err != nil {
		return nil, err
	}
	answer := &controlpb.InvitationsResponse{}
	s.read(func(st *control.State, visited func(int)) {
		for g := range st.Invitations(max(r.GetName(), r.GetAfter())) {
			if r.GetName() != "" && g.GetName() != r.GetName() {
				return
			}
			if visited(1); g.GetName() == r.GetAfter() || !rights.SeesUse(g.GetGroup(), g.GetShare()) {
				continue
			}
			if answer.More = len(answer.Invitations) == invitationsPage; answer.More {
				return
			}
			if i := st.Invitation(g.GetName(), s.bucketTokens != nil); i != nil && rights.SeesUse(i.GetInvitation().GetGrant().GetGroup(), i.GetInvitation().GetGrant().GetShare()) {
				answer.Invitations = append(answer.Invitations, i)
			}
		}
	})
	return answer, nil
}

// ChangeInvitations deletes an invitation, names a role at a bucket or a group's account, or changes the issuers.
func (s *invitationsService) ChangeInvitations(ctx context.Context, r *controlpb.ChangeInvitationsRequest) (*controlpb.ChangeInvitationsResponse, error) {
	rights, err := s.authorizeInviter(ctx)
	if err != nil {
		return nil, err
	}
	switch ch := r.GetChange().GetChange().(type) {
	case *controlpb.InvitationsChange_Remove:
		var g *controlpb.Grant
		s.node.Peek(func(st *control.State) { g = st.Invitation(ch.Remove, false).GetInvitation().GetGrant() })
		switch {
		case g == nil || !rights.SeesUse(g.GetGroup(), g.GetShare()):
			return &controlpb.ChangeInvitationsResponse{Refused: refusal(kafka.ResourceNotFound, fmt.Sprintf("there is no invitation %.80q", ch.Remove))}, nil
		case !rights.Decides(g.GetShare()):
			return nil, errNoRight(rights, "admin, or own "+g.GetShare())
		}
	case *controlpb.InvitationsChange_PutBucketRole:
		if share := ch.PutBucketRole.GetShare(); !rights.Decides(share) {
			return nil, errNoRight(rights, fmt.Sprintf("admin, or own %.80s", share))
		}
		if err := s.checkReach(rights, ch.PutBucketRole.GetShare(), nil, ch.PutBucketRole.GetRole()); err != nil {
			return nil, err
		}
	default:
		if !rights.Admin {
			return nil, errNoRight(rights, "admin")
		}
	}
	if issuer := r.GetChange().GetPutIssuer(); issuer != nil {
		if _, err := s.issuers.authenticator(issuer, s.clock); err != nil {
			return &controlpb.ChangeInvitationsResponse{Refused: refusal(kafka.InvalidRequest, err.Error())}, nil
		}
	}
	why, err := s.proposeInvitations(ctx, &controlpb.InvitationsCommand{Identity: rights.Name, Admin: rights.Admin, Op: &controlpb.InvitationsCommand_Change{Change: r.GetChange()}})
	return &controlpb.ChangeInvitationsResponse{Refused: why}, err
}

// BucketRole returns what the owner of a share needs to create its role for a group.
func (s *invitationsService) BucketRole(ctx context.Context, r *controlpb.BucketRoleRequest) (*controlpb.BucketRoleResponse, error) {
	rights, err := s.authorizeInviter(ctx)
	if err != nil {
		return nil, err
	}
	if !rights.SeesShare(r.GetShare()) {
		return nil, errNoRight(rights, fmt.Sprintf("admin, view, or own %.80s", r.GetShare()))
	}
	answer, why := &controlpb.BucketRoleResponse{}, ""
	s.node.Peek(func(st *control.State) {
		answer.Facts, why = st.BucketRoleFacts(r.GetShare(), r.GetGroup(), r.GetAccess())
	})
	if why != "" {
		return nil, fmt.Errorf("%w: %s", errInvalid, why)
	}
	s.completeFacts(answer.GetFacts())
	return answer, nil
}

// GroupAccounts returns the accounts of the caller's groups, and of those that have a grant in one of its shares.
func (s *invitationsService) GroupAccounts(ctx context.Context, _ *controlpb.GroupAccountsRequest) (*controlpb.GroupAccountsResponse, error) {
	rights, err := s.authorizeInviter(ctx)
	if err != nil {
		return nil, err
	}
	answer := &controlpb.GroupAccountsResponse{}
	s.node.Peek(func(st *control.State) {
		all := st.GroupAccounts()
		for _, group := range slices.Sorted(maps.Keys(all)) {
			if rights.SeesGroup(group) || st.HasGrantIn(group, rights.Own) {
				answer.Accounts = append(answer.Accounts, &controlpb.GroupAccount{Group: group, Account: all[group]})
			}
		}
	})
	return answer, nil
}

// AgentIssuers lists the issuers in the state.
func (s *invitationsService) AgentIssuers(ctx context.Context, _ *controlpb.AgentIssuersRequest) (*controlpb.AgentIssuersResponse, error) {
	_, rights, err := s.authorizePerson(ctx)
	if err != nil {
		return nil, err
	}
	if !rights.SeesAll() {
		return nil, errNoRight(rights, "admin or view")
	}
	answer := &controlpb.AgentIssuersResponse{}
	s.node.Peek(func(st *control.State) { answer.Issuers = st.AgentIssuers() })
	return answer, nil
}
