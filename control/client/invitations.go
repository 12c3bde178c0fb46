package client

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/iam"
)

// Clouds of an Account.
const (
	CloudAWS    = "aws"
	CloudGoogle = "gcp"
	CloudAzure  = "azure"
)

// Account is an account of AWS, a project of Google Cloud or a tenant of Azure.
type Account struct {
	Cloud     string `json:"cloud"`
	ID        string `json:"id"`
	Name      string `json:"name,omitempty"`      // for people
	Partition string `json:"partition,omitempty"` // of AWS; empty: aws
}

// String returns the cloud and the id, such as "AWS 333333333333".
func (a Account) String() string {
	names := map[string]string{CloudAWS: "AWS", CloudGoogle: "Google Cloud", CloudAzure: "Azure"}
	return cmp.Or(names[a.Cloud], a.Cloud) + " " + a.ID
}

func (a Account) proto() *controlpb.CloudAccount {
	return &controlpb.CloudAccount{Cloud: a.Cloud, Id: a.ID, Name: a.Name, Partition: a.Partition}
}

func accountOf(a *controlpb.CloudAccount) Account {
	return Account{Cloud: a.GetCloud(), ID: a.GetId(), Name: a.GetName(), Partition: a.GetPartition()}
}

// Stage says how far an invited account has come.
type Stage string

// The stages.
const (
	StageInvited   Stage = "invited"    // the account has not joined yet
	StageExpired   Stage = "expired"    // it did not join in time
	StageNeedsRole Stage = "needs-role" // the owner has yet to create the share's role for the group
	StageUnchecked Stage = "unchecked"  // it has joined, but doctor has not reached the bucket
	StageRefused   Stage = "refused"    // doctor found that the bucket refuses what must work, or allows too much
	StageReady     Stage = "ready"
	StageEnded     Stage = "ended" // its grant has expired or is gone
)

// Invitation lets one account join a group. Its Grant stands for all that the group has.
type Invitation struct {
	Name      string      `json:"name"` // also that of the grant with which it was made
	Account   Account     `json:"account"`
	Grant     AccessGrant `json:"grant"`
	InvitedBy string      `json:"invited_by"`
	Created   time.Time   `json:"created"`
	Expires   time.Time   `json:"expires"` // when its line stops working
	// Binds: it may add identities to the group. Otherwise only those that the group has can accept it.
	Binds    bool      `json:"binds"`
	Joined   time.Time `json:"joined,omitzero"`
	JoinedBy string    `json:"joined_by,omitempty"`

	Stage      Stage  `json:"stage,omitempty"`
	Detail     string `json:"detail,omitempty"`      // what doctor reported. The invited account chose this text
	BucketRole string `json:"bucket_role,omitempty"` // empty: the share names none
	Agents     int32  `json:"agents"`                // of the group, running
	// Guest is the address of a guest. Its invitation has no line, and Account is where its agents run, if the request has shown that.
	Guest string `json:"guest,omitempty"`
}

func invitationOf(s *controlpb.InvitationStatus) Invitation {
	i := s.GetInvitation()
	g := i.GetGrant()
	return Invitation{
		Name: g.GetName(), Account: accountOf(i.GetAccount()), InvitedBy: i.GetInvitedBy(), Created: timeOrZero(i.GetCreated()),
		Expires: timeOrZero(i.GetExpires()), Binds: i.GetBinds(), Joined: timeOrZero(i.GetJoined()), JoinedBy: i.GetJoinedBy(),
		Grant: accessGrantOf(g), Stage: Stage(s.GetStage()), Detail: s.GetDetail(), BucketRole: s.GetBucketRole().GetRoleArn(), Agents: s.GetAgents(),
		Guest: s.GetGuest(),
	}
}

// BucketRoleFacts say where a share is stored, and who the agents of a group are.
type BucketRoleFacts struct {
	Cluster       string
	Share         Share // with the group's role for this access, if it has one
	Group, Access string
	Agents        []Match // none: not known until the account has joined
	AzureAudience string  // for which agents in Azure get their tokens to log in
	Issued        bool    // the control plane issues tokens for this bucket, so agents need no role
	BucketAccount string  // the AWS account of the share or its other roles; empty: not known
	HasRoles      bool    // the share names roles for any group

	// For the access table. Its Agents are the identities with which the group has joined from Google or Azure.
	Tables   []iam.TableScope // that the group's valid grants cover
	Account  Account          // as an invitation or an operator has named it; zero: nobody has
	Catalogs []Match          // the identities of bindings with the right catalog
}

// Role returns the share's role for the group. Its ARN is empty if there is none.
func (f BucketRoleFacts) Role() ShareRole {
	if len(f.Share.Roles) == 0 {
		return ShareRole{Group: f.Group, Role: f.Access}
	}
	return f.Share.Roles[0]
}

func bucketRoleFactsOf(f *controlpb.BucketRoleFacts) BucketRoleFacts {
	return BucketRoleFacts{
		Cluster: f.GetCluster(), Share: shareOf(f.GetShare()), Group: f.GetGroup(), Access: f.GetAccess(),
		Agents: agentsOf(f.GetAgents()), AzureAudience: f.GetAzureAudience(), Issued: f.GetIssued(), BucketAccount: f.GetBucketAccount(), HasRoles: f.GetHasRoles(),
		Tables: tableScopesOf(f.GetGrants()), Account: accountOf(f.GetAccount()), Catalogs: agentsOf(f.GetCatalogs()),
	}
}

func agentsOf(in []*controlpb.Match) (out []Match) {
	for _, m := range in {
		out = append(out, matchOf(m))
	}
	return out
}

// InviteRequest describes a new invitation.
type InviteRequest struct {
	Grant      AccessGrant
	Account    Account
	Hash       []byte    // SHA-256 of the secret
	BucketRole ShareRole // without a Group, the share's roles stay as they are
	DryRun     bool      // only check and describe
	Was        *GrantsSeen
	Guest      *InvitedGuest // in place of Account
}

// Invited is the answer to an InviteRequest.
type Invited struct {
	Invitation Invitation
	Bucket     BucketRoleFacts
	Topics     int      // of the share
	Replaces   bool     // an earlier invitation, whose line stops working
	Addresses  []string // at which the control nodes can be reached, as far as they know
	Pin        string   // of their certificate; empty: they have none
}

// InviteAccount creates an invitation with its group and grant, or replaces one. It needs the right to own the share.
func (c *Client) InviteAccount(ctx context.Context, r InviteRequest) (Invited, error) {
	request := &controlpb.InviteAccountRequest{Grant: r.Grant.proto(), Account: r.Account.proto(), Hash: r.Hash, DryRun: r.DryRun, Was: r.Was.proto()}
	if r.Guest != nil {
		request.Account, request.Guest = nil, r.Guest.proto()
	}
	if r.BucketRole.Group != "" {
		request.BucketRole = r.BucketRole.proto()
	}
	got, err := controlpb.NewInvitationsServiceClient(c.conn(always)).InviteAccount(ctx, request)
	if why := got.GetRefused(); r.Guest != nil && strings.HasPrefix(why.GetReason(), `"" account ""`) { // an older node sees only that the account is missing
		err = fmt.Errorf("%w: guests need an upgrade of the control plane", ErrOlder)
	} else if why != nil {
		err = &Refused{int16(why.GetError()), why.GetReason()}
	}
	if err != nil {
		return Invited{}, fmt.Errorf("invite %s: %w", r.Grant.Group, err)
	}
	return Invited{
		Invitation: invitationOf(got.GetStatus()), Bucket: bucketRoleFactsOf(got.GetBucket()), Topics: int(got.GetTopics()),
		Replaces: got.GetReplaces(), Addresses: got.GetAddresses(), Pin: got.GetPin(),
	}, nil
}

// Invitations returns the invitation with this name, or all if it is empty. It leaves out those that the caller may not see.
func (c *Client) Invitations(ctx context.Context, name string) ([]Invitation, error) {
	all := []Invitation{}
	for request := (&controlpb.InvitationsRequest{Name: name}); ; request.After = all[len(all)-1].Name {
		got, err := controlpb.NewInvitationsServiceClient(c.conn(always)).Invitations(ctx, request)
		if err != nil {
			return nil, err
		}
		for _, s := range got.GetInvitations() {
			all = append(all, invitationOf(s))
		}
		if !got.GetMore() || len(got.GetInvitations()) == 0 {
			return all, nil
		}
	}
}

func (c *Client) changeInvitations(ctx context.Context, what string, again retryPolicy, change *controlpb.InvitationsChange) error {
	got, err := controlpb.NewInvitationsServiceClient(c.conn(again)).ChangeInvitations(ctx, &controlpb.ChangeInvitationsRequest{Change: change})
	if why := got.GetRefused(); why != nil {
		err = &Refused{int16(why.GetError()), why.GetReason()}
	}
	if err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	return nil
}

// RemoveInvitation deletes an invitation, so that its line stops working. If nobody has accepted it, the grant and the group that it
// created go too.
func (c *Client) RemoveInvitation(ctx context.Context, name string) error {
	return c.changeInvitations(ctx, "delete invitation "+name, onlyIfRefused, &controlpb.InvitationsChange{Change: &controlpb.InvitationsChange_Remove{Remove: name}})
}

// BucketRoleFacts returns what the owner of a share needs to create its role for a group. The group must have a grant there.
func (c *Client) BucketRoleFacts(ctx context.Context, share, group, access string) (BucketRoleFacts, error) {
	got, err := controlpb.NewInvitationsServiceClient(c.conn(always)).BucketRole(ctx, &controlpb.BucketRoleRequest{Share: share, Group: group, Access: access})
	return bucketRoleFactsOf(got.GetFacts()), err
}

// PutBucketRole names the role of a share for a group that has a grant there. It needs the right to own the share.
func (c *Client) PutBucketRole(ctx context.Context, share string, role ShareRole) error {
	return c.changeInvitations(ctx, "name the role of share "+share+" for group "+role.Group, always, &controlpb.InvitationsChange{
		Change: &controlpb.InvitationsChange_PutBucketRole{PutBucketRole: &controlpb.ShareRoleChange{Share: share, Role: role.proto()}},
	})
}

// GroupAccounts returns the accounts of the groups that the caller may see, by group. A group has none if nobody has named it and its
// bindings don't show it.
func (c *Client) GroupAccounts(ctx context.Context) (map[string]Account, error) {
	got, err := controlpb.NewInvitationsServiceClient(c.conn(always)).GroupAccounts(ctx, &controlpb.GroupAccountsRequest{})
	all := map[string]Account{}
	for _, a := range got.GetAccounts() {
		all[a.GetGroup()] = accountOf(a.GetAccount())
	}
	return all, err
}

// PutGroupAccount says whose a group is. Without an id, it changes only the account's name. It needs admin.
func (c *Client) PutGroupAccount(ctx context.Context, group string, a Account) error {
	return c.changeInvitations(ctx, "name the account of group "+group, always, &controlpb.InvitationsChange{
		Change: &controlpb.InvitationsChange_PutAccount{PutAccount: &controlpb.GroupAccount{Group: group, Account: a.proto()}},
	})
}

// AgentIssuer is an issuer whose tokens prove who agents and operators are.
type AgentIssuer struct {
	URL       string   `json:"url"`
	Audiences []string `json:"audiences,omitempty"` // only for a tenant of Azure
	JWKS      string   `json:"jwks,omitempty"`      // URL of its keys; empty: from its configuration
	Invited   bool     `json:"invited"`             // an invitation added it
}

// AgentIssuers lists the issuers in the cluster's state. Those of the control nodes' options are in AccessConfig.Logins, too.
func (c *Client) AgentIssuers(ctx context.Context) ([]AgentIssuer, error) {
	got, err := controlpb.NewInvitationsServiceClient(c.conn(always)).AgentIssuers(ctx, &controlpb.AgentIssuersRequest{})
	all := []AgentIssuer{}
	for _, i := range got.GetIssuers() {
		all = append(all, AgentIssuer{URL: i.GetUrl(), Audiences: i.GetAudiences(), JWKS: i.GetJwks(), Invited: i.GetInvited()})
	}
	return all, err
}

// PutAgentIssuer makes the control plane accept an issuer's tokens. It needs admin.
func (c *Client) PutAgentIssuer(ctx context.Context, i AgentIssuer) error {
	return c.changeInvitations(ctx, "accept issuer "+i.URL, always, &controlpb.InvitationsChange{
		Change: &controlpb.InvitationsChange_PutIssuer{PutIssuer: &controlpb.AgentIssuer{Url: i.URL, Audiences: i.Audiences, Jwks: i.JWKS}},
	})
}

// RemoveAgentIssuer makes the control plane refuse new logins with an issuer's tokens. It needs admin.
func (c *Client) RemoveAgentIssuer(ctx context.Context, url string) error {
	return c.changeInvitations(ctx, "delete issuer "+url, onlyIfRefused, &controlpb.InvitationsChange{Change: &controlpb.InvitationsChange_RemoveIssuer{RemoveIssuer: url}})
}
