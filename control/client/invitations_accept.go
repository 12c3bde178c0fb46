package client

import (
	"context"
	"fmt"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/iam/identity"
)

// Offer is what the secret of an invitation shows without a proof.
type Offer struct {
	Invitation    Invitation // with BucketRole, but without a stage
	Cluster       string
	Contact       string   // of the share
	Agents        []Match  // who the group's agents are, or will be; none: not known
	BucketKind    string   // s3, gs, azblob, …
	AzureAudience string   // for which an identity in Azure must get its token
	STSRegions    []string // for which proofs by aws-sigv4 may be signed
	Issued        bool     // as in BucketRoleFacts
	// Terms are the grants and offers that joining accepts. There is at least one.
	Terms []AccessGrant

	digest []byte // of Terms; nil: the control plane has sent none
}

// ReadInvitation describes the invitation with this secret. It needs no login, and changes nothing.
func (c *Client) ReadInvitation(ctx context.Context, secret []byte) (Offer, error) {
	got, err := controlpb.NewInvitationsServiceClient(c.conn(always)).ReadInvitation(ctx, &controlpb.ReadInvitationRequest{Secret: secret})
	offer := Offer{
		Invitation: invitationOf(&controlpb.InvitationStatus{Invitation: got.GetInvitation(), BucketRole: &controlpb.ShareRole{RoleArn: got.GetBucketRole()}}),
		Cluster:    got.GetCluster(), Contact: got.GetContact(), Agents: agentsOf(got.GetAgents()), BucketKind: got.GetBucketKind(),
		AzureAudience: got.GetAzureAudience(), STSRegions: got.GetStsRegions(), Issued: got.GetIssued(),
	}
	for _, g := range got.GetTerms() {
		offer.Terms = append(offer.Terms, accessGrantOf(g))
	}
	if len(offer.Terms) == 0 {
		offer.Terms = []AccessGrant{offer.Invitation.Grant}
	} else {
		offer.digest = controlpb.DigestOfGrants(got.GetTerms())
	}
	return offer, err
}

// Accepted is what an account learns when it accepts an invitation.
type Accepted struct {
	Identity   string // as proven
	Invitation Invitation
	Bucket     BucketRoleFacts
	Roles      []string // for which the group has grants, and its agents a binding
	IDPrefixes []string
}

// AcceptInvitation proves the caller's account with source, and joins the group of the invitation on the terms that were read. It needs no
// login, and can be repeated.
func (c *Client) AcceptInvitation(ctx context.Context, secret []byte, read Offer, source identity.Source) (Accepted, error) {
	var got *controlpb.AcceptInvitationResponse
	err := c.try(ctx, nil, "AcceptInvitation", always, func(ctx context.Context, n node, trailer *metadata.MD) error {
		begun, err := controlpb.NewAuthServiceClient(n.conn).Begin(ctx, &controlpb.BeginRequest{}, grpc.Trailer(trailer))
		if err != nil {
			return err
		}
		proof, err := source.Proof(ctx, challengeOf(begun, identity.Claim{Group: read.Invitation.Grant.Group, Agent: controlpb.AcceptingAgent(secret)}))
		if err != nil {
			return fmt.Errorf("%w by %s: %w", errNoProof, source.Method(), err)
		}
		got, err = controlpb.NewInvitationsServiceClient(n.conn).AcceptInvitation(ctx, &controlpb.AcceptInvitationRequest{
			Secret: secret, Method: source.Method(), Nonce: begun.GetNonce(), Proof: proof, Terms: read.digest,
		}, grpc.Trailer(trailer))
		return err
	})
	return Accepted{
		Identity: got.GetIdentity(), Invitation: invitationOf(got.GetStatus()), Bucket: bucketRoleFactsOf(got.GetBucket()),
		Roles: got.GetRoles(), IDPrefixes: got.GetIdPrefixes(),
	}, err
}
