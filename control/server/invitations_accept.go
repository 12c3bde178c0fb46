package server

import (
	"context"
	"crypto/sha256"
	"fmt"
	"time"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/authority"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/iam/identity"
)

// The calls in this file need no login. Their limits count by address, and apart for each secret that the cluster knows. So neither somebody
// who guesses secrets nor somebody who has found one can use up what the invited account needs.
const (
	strangerCallsRate  = 1 // per second
	strangerCallsBurst = 60
	acceptsOfAccount   = 60 // in a minute, with a valid proof of the invited account
)

// openInvitation returns what a secret shows.
func (s *invitationsService) openInvitation(ctx context.Context, secret []byte) (offer *controlpb.ReadInvitationResponse, hash []byte, err error) {
	if _, err := s.leading(); err != nil {
		s.nameNodes(ctx)
		return nil, nil, err
	}
	if len(secret) > maxClaim {
		return nil, nil, fmt.Errorf("%w: the secret of an invitation has %d bytes", errInvalid, len(secret))
	}
	sum, name, why := sha256.Sum256(secret), "", ""
	s.node.Peek(func(st *control.State) { name = st.InvitationWith(sum[:]) })
	if err := s.limit(identity.SourceOf(peerAddress(ctx))+" for "+name, strangerCallsRate, strangerCallsBurst); err != nil {
		return nil, nil, err
	}
	if err := s.node.Confirm(ctx); err != nil {
		return nil, nil, err
	}
	s.node.Peek(func(st *control.State) { offer, why = st.ReadInvitation(sum[:]) })
	if why != "" {
		return nil, nil, fmt.Errorf("%w: %s", errDenied, why)
	}
	if err := s.checkGroup(offer.GetInvitation().GetGrant().GetGroup()); err != nil {
		return nil, nil, err
	}
	return offer, sum[:], nil
}

// ReadInvitation describes an invitation to anybody who has its secret.
func (s *invitationsService) ReadInvitation(ctx context.Context, r *controlpb.ReadInvitationRequest) (*controlpb.ReadInvitationResponse, error) {
	offer, _, err := s.openInvitation(ctx, r.GetSecret())
	if err != nil {
		return nil, err
	}
	offer.Cluster, offer.Issued = s.config.Cluster, s.issuesTokensFor(offer.GetBucketKind())
	switch a := offer.GetInvitation().GetAccount(); a.GetCloud() {
	case access.CloudAWS:
		offer.StsRegions = s.stsRegions()
	case access.CloudAzure:
		offer.AzureAudience = s.audienceOf(offer.GetInvitation().GetGrant().GetGroup(), a.GetId())
	}
	return offer, nil
}

// AcceptInvitation binds the caller and the agents of its account, if it proves the account that was invited.
func (s *invitationsService) AcceptInvitation(ctx context.Context, r *controlpb.AcceptInvitationRequest) (*controlpb.AcceptInvitationResponse, error) {
	offer, hash, err := s.openInvitation(ctx, r.GetSecret())
	if err != nil {
		return nil, err
	}
	grant := offer.GetInvitation().GetGrant()
	login, proven, err := s.proveAccount(ctx, r, grant.GetGroup())
	if err != nil {
		return nil, err
	}
	accept := &controlpb.AcceptCommand{Hash: hash, Proven: exactMatch(proven)}
	if len(offer.GetTerms()) > 0 && len(r.GetTerms()) <= sha256.Size { // otherwise a control node may not know the field
		accept.Terms = r.GetTerms()
	}
	why, changes := "", false
	s.node.Peek(func(st *control.State) { why, changes = st.CheckAcceptance(accept) })
	if why == "" {
		if err := login.spend(authority.Claims{Identity: "invitation " + grant.GetName()}, acceptsOfAccount); err != nil {
			return nil, err
		}
	}
	if changes {
		refused, err := s.proposeInvitations(ctx, &controlpb.InvitationsCommand{Identity: proven.Name(), Op: &controlpb.InvitationsCommand_Accept{Accept: accept}})
		if err != nil {
			return nil, err
		}
		why = refused.GetReason()
	}
	answer := &controlpb.AcceptInvitationResponse{Identity: proven.Name()}
	if why == "" {
		s.node.Peek(func(st *control.State) {
			answer.Bucket, why = st.BucketRoleFacts(grant.GetShare(), grant.GetGroup(), grant.GetAccess())
			answer.Status = st.Invitation(grant.GetName(), s.bucketTokens != nil)
			answer.Roles, answer.IdPrefixes = st.AgentSettings(grant.GetGroup())
		})
	}
	if why != "" {
		err := fmt.Errorf("%w: %s", errDenied, why)
		s.refusedLogin(ctx, login, "refused", proven.Name(), err)
		return nil, err
	}
	s.completeFacts(answer.GetBucket())
	answer.Bucket.BucketAccount, answer.Bucket.HasRoles, answer.Bucket.Catalogs = "", false, nil // they are about others
	if changes {
		s.log.Info("an account has accepted an invitation", "invitation", grant.GetName(), "group", grant.GetGroup(), "identity", proven.Name(), "peer", peerAddress(ctx))
	}
	return answer, nil
}

// proveAccount verifies a proof as for a login. The proof is for this invitation, so it can't serve as a login.
func (s *invitationsService) proveAccount(ctx context.Context, r *controlpb.AcceptInvitationRequest, group string) (*attempt, identity.Proven, error) {
	t, err := s.leading()
	if err != nil {
		return nil, identity.Proven{}, err
	}
	login := &attempt{
		AuthenticateRequest: &controlpb.AuthenticateRequest{Method: r.GetMethod(), Nonce: r.GetNonce(), Proof: r.GetProof(), Group: group, Agent: controlpb.AcceptingAgent(r.GetSecret())},
		nonces:              t.nonces, began: time.Now(),
	}
	if m := r.GetMethod(); m != identity.MethodSigV4 && m != identity.MethodGoogle && m != identity.MethodAzure {
		return nil, identity.Proven{}, fmt.Errorf("%w: an account proves itself by %s, %s or %s, not by %.40q", errInvalid, identity.MethodSigV4, identity.MethodGoogle, identity.MethodAzure, m)
	}
	if err := validateLogin(login.AuthenticateRequest); err != nil {
		return nil, identity.Proven{}, err
	}
	if _, err := t.nonces.Check(r.GetNonce()); err != nil {
		return nil, identity.Proven{}, err
	}
	proven, err := s.verifyProof(ctx, login.AuthenticateRequest)
	if err != nil {
		s.refusedLogin(ctx, login, "refused", "", err)
	}
	return login, proven, err
}

// exactMatch returns the match for one identity and no other, not even one that is created later under its name.
func exactMatch(p identity.Proven) *controlpb.Match {
	m := &controlpb.Match{Method: p.Method, Arn: p.ARN, UniqueId: p.UniqueID, Subject: p.Subject}
	if p.Method == identity.MethodAzure {
		m.Issuer = p.Issuer
	}
	return m
}
