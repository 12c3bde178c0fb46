package access

import controlpb "github.com/isthmusdata/isthmus/control/controlpb"
import acl "github.com/isthmusdata/isthmus/internal/kafka/acl"
import quota "github.com/isthmusdata/isthmus/internal/kafka/quota"
import mirrorpb "github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
import topic "github.com/isthmusdata/isthmus/internal/topic"
import iter "iter"

type Call struct {
	Kind          CallKind
	Share         string
	Topic         string
	Key           int16
	Group         string
	Unnamed       bool
	Transactional string
	Role          string
}

type CallKind uint8

type Caller struct {
	Session      uint64
	Agent        string
	Identity     string
	Binding      string
	Group        string
	Roles        []string
	Admin        bool
	Open         bool
	MoreBindings []string
}

func (Caller) Name() string { panic(0) }

type ClientRules struct {
	Version uint64
	Policy  acl.Policy
	Quotas  quota.Rules
	_       func() // unexported fields, which can't be compared
}

func (*ClientRules) Proto(group string) *controlpb.ClientRules            { panic(0) }
func (*ClientRules) Denials(now int64) []*controlpb.AclDenial             { panic(0) }
func (*ClientRules) NewDenials(seen []acl.Denial, now int64) []acl.Denial { panic(0) }

type Decision struct {
	Allowed bool
	Code    int16
	Reason  string
	Login   bool
	Grant   string
}

type LoginSource struct {
	Rule   *controlpb.CertificateRule
	Issuer *controlpb.TokenIssuer
	Key    string
	Prefix string
	Stamp  [8]byte
	_      func() // unexported fields, which can't be compared
}

type Notice struct {
	*controlpb.GrantEnd
	Owner        string
	OwnerContact string
	GroupContact string
}

type Reader struct {
	_ func() // unexported fields, which can't be compared
}

func (*Reader) AccessFile() (hash string, issued int64, faults []string)       { panic(0) }
func (*Reader) CheckAgainstAccessFile(c *controlpb.WallChange) (reason string) { panic(0) }
func (*Reader) AccessFileDifferences(visited func(int)) (all []string)         { panic(0) }
func (*Reader) ReopenedRoles() (all []string)                                  { panic(0) }
func (*Reader) ClientRules(group string) *ClientRules                          { panic(0) }
func (*Reader) AllClientRules() iter.Seq2[string, *ClientRules]                { panic(0) }
func (*Reader) CheckClientRules() error                                        { panic(0) }
func (*Reader) OutdatedAgents(group string) string                             { panic(0) }
func (*Reader) ClientRuleWarnings() (all []string)                             { panic(0) }
func (*Reader) CheckClient(group string, host string, a acl.Attempt, visited func(entries int)) []*controlpb.ClientCheck {
	panic(0)
}
func (*Reader) TopicUsers(group string, name string, visited func(entries int)) (all []*controlpb.TopicUser) {
	panic(0)
}
func (*Reader) Allow(who Caller, what Call) Decision                                       { panic(0) }
func (*Reader) Audit(q *controlpb.AuditRequest) (found []*controlpb.AuditEvent, more bool) { panic(0) }
func (*Reader) AuditEvents(after uint64, before uint64, newest bool, n int) (events []*controlpb.AuditEvent) {
	panic(0)
}
func (*Reader) LastAuditEvent() uint64                                       { panic(0) }
func (*Reader) Unarchived(n int) (count int, oldest []*controlpb.AuditEvent) { panic(0) }
func (*Reader) Author(who Caller, user string) *controlpb.Author             { panic(0) }
func (*Reader) EachBinding(f func(*controlpb.Binding) bool)                  { panic(0) }
func (*Reader) Binding(name string) (*controlpb.Binding, bool)               { panic(0) }
func (*Reader) Bindings() iter.Seq[*controlpb.Binding]                       { panic(0) }
func (*Reader) CheckCertificate(c *controlpb.CertificateCommand) (refusal string, news bool) {
	panic(0)
}
func (*Reader) CertificateWarnings() (warnings []string)                                  { panic(0) }
func (*Reader) CheckChange(c *controlpb.WallChange) error                                 { panic(0) }
func (*Reader) Open() bool                                                                { panic(0) }
func (*Reader) Unenforced() (unenforced bool, untilFirstGrant bool)                       { panic(0) }
func (*Reader) GrantsIgnored() bool                                                       { panic(0) }
func (*Reader) AccessVersion() uint64                                                     { panic(0) }
func (*Reader) DescribeAccessConfig() *controlpb.WallsResponse                            { panic(0) }
func (*Reader) FileFacts(r Rights, visited func(int)) *controlpb.FileFactsResponse        { panic(0) }
func (*Reader) GossipKeys(group string) (*controlpb.GossipKeys, bool)                     { panic(0) }
func (*Reader) EachRotation(f func(group string, epoch uint64) bool)                      { panic(0) }
func (*Reader) HadAgents(group string) bool                                               { panic(0) }
func (*Reader) Quota(group string) *controlpb.Quota                                       { panic(0) }
func (*Reader) EmptyGroups() (names []string)                                             { panic(0) }
func (*Reader) AuditSight(r Rights) func(*controlpb.AuditEvent) bool                      { panic(0) }
func (*Reader) CheckAcceptance(c *controlpb.AcceptCommand) (refusal string, changes bool) { panic(0) }
func (*Reader) GroupAccounts() map[string]*controlpb.CloudAccount                         { panic(0) }
func (*Reader) HasGrantIn(group string, shares []string) bool                             { panic(0) }
func (*Reader) BucketRoleFacts(share string, group string, access string) (_ *controlpb.BucketRoleFacts, refusal string) {
	panic(0)
}
func (*Reader) HasInvitedAgents(group string) bool            { panic(0) }
func (*Reader) AgentIssuer(url string) *controlpb.AgentIssuer { panic(0) }
func (*Reader) AgentIssuers() []*controlpb.AgentIssuer        { panic(0) }
func (*Reader) PreviewInvitation(c *controlpb.InvitationsCommand, issues bool) *controlpb.InviteAccountResponse {
	panic(0)
}
func (*Reader) Invitation(name string, issues bool) *controlpb.InvitationStatus { panic(0) }
func (*Reader) Invitations(from string) iter.Seq[*controlpb.Grant]              { panic(0) }
func (*Reader) ReadInvitation(hash []byte) (_ *controlpb.ReadInvitationResponse, refusal string) {
	panic(0)
}
func (*Reader) AgentSettings(group string) (roles []string, idPrefixes []string)       { panic(0) }
func (*Reader) InvitationWith(hash []byte) string                                      { panic(0) }
func (*Reader) JoinToken(hash []byte) (*controlpb.JoinToken, bool)                     { panic(0) }
func (*Reader) Readers(most int, visited func(int)) func(*mirrorpb.Status)             { panic(0) }
func (*Reader) AgreedTo(r Rights, share string) bool                                   { panic(0) }
func (*Reader) MemberFor(r Rights) []string                                            { panic(0) }
func (*Reader) IsUnasked(group string, share string) bool                              { panic(0) }
func (*Reader) UnaskedShares(group string, shares []*controlpb.Share) (names []string) { panic(0) }
func (*Reader) Access(q *controlpb.AccessRequest, visited func(entries int)) *controlpb.AccessResponse {
	panic(0)
}
func (*Reader) Sponsor(group string) string                                      { panic(0) }
func (*Reader) Rights(who Caller) Rights                                         { panic(0) }
func (*Reader) SeesTopic(r Rights, share string, name string) bool               { panic(0) }
func (*Reader) HidesMembers(who Caller, consumerGroup string) bool               { panic(0) }
func (*Reader) HidesOffsets(who Caller, consumerGroup string, share string) bool { panic(0) }
func (*Reader) CheckOwner(own []string, c *controlpb.WallChange) (reason string) { panic(0) }
func (*Reader) CheckReach(r Rights, share string, g *controlpb.Grant, role *controlpb.ShareRole) (reason string) {
	panic(0)
}
func (*Reader) UsesOwnShare(r Rights, group string) bool                             { panic(0) }
func (*Reader) AccessConfigFor(r Rights, visited func(int)) *controlpb.WallsResponse { panic(0) }
func (*Reader) AccessFor(r Rights, q *controlpb.AccessRequest, visited func(entries int)) *controlpb.AccessResponse {
	panic(0)
}
func (*Reader) ShareFor(who Caller, name string) (share string, d Decision) { panic(0) }
func (*Reader) HasShare(name string) bool                                   { panic(0) }
func (*Reader) EachShare(f func(name string, bucket string) bool)           { panic(0) }
func (*Reader) BucketOf(name string) (bucket string, others []string)       { panic(0) }
func (*Reader) Find(v *Viewer, ask *controlpb.FindRequest, visited func(entries int)) *controlpb.FindResponse {
	panic(0)
}
func (*Reader) GrantEndsOf(group string, now int64, most int) (ends []*controlpb.GrantEnd)  { panic(0) }
func (*Reader) EndedGrantsOf(group string, now int64, most int) (ended []*controlpb.Grant)  { panic(0) }
func (*Reader) GrantEnds(now int64, visited func(entries int)) (all []*controlpb.GrantEnd)  { panic(0) }
func (*Reader) Reminders(v *Viewer, visited func(entries int)) *controlpb.RemindersResponse { panic(0) }
func (*Reader) Notices(now int64, visited func(entries int)) (due []Notice)                 { panic(0) }
func (*Reader) GrantsInUse(uses []Use, visited func(entries int)) map[string]bool           { panic(0) }
func (*Reader) ListRequests(v *Viewer, q *controlpb.ListRequestsRequest, visited func(entries int)) *controlpb.ListRequestsResponse {
	panic(0)
}
func (*Reader) Reviews(v *Viewer, q *controlpb.ReviewsRequest, visited func(entries int)) *controlpb.ReviewsResponse {
	panic(0)
}
func (*Reader) AllowSharing(v *Viewer, c *controlpb.ChangeSharingRequest) Decision { panic(0) }
func (*Reader) TableLogin(id string) *controlpb.TableLogin                         { panic(0) }
func (*Reader) TableLogins(group string) []*controlpb.TableLogin                   { panic(0) }
func (*Reader) TableGrant(group string, share string, name string, now int64) (longest *controlpb.Grant) {
	panic(0)
}
func (*Reader) TableRole(group string, share string) (*controlpb.Share, *controlpb.ShareRole) {
	panic(0)
}
func (*Reader) SeesTable(r Rights, share string, name string) bool  { panic(0) }
func (*Reader) SharesWithTableRoles() (names []string)              { panic(0) }
func (*Reader) TableRoleWarnings() (warnings []string)              { panic(0) }
func (*Reader) LoginVersion(group string) uint64                    { panic(0) }
func (*Reader) UserIn(group string, name string) *controlpb.User    { panic(0) }
func (*Reader) UserNames(group string) []string                     { panic(0) }
func (*Reader) UserCounts(group string, name string) bool           { panic(0) }
func (*Reader) DescribeUsers(group string) *controlpb.UsersResponse { panic(0) }
func (*Reader) CheckUsersChange() error                             { panic(0) }
func (*Reader) UserToChange(c *controlpb.UserChange) (u *controlpb.User, code int16, reason string) {
	panic(0)
}
func (*Reader) LoginSources(group string) []*LoginSource                       { panic(0) }
func (*Reader) CheckLoginName(group string, x *LoginSource, name string) error { panic(0) }

type Rights struct {
	Name   string
	Admin  bool
	View   bool
	Own    []string
	Member []string
}

func (Rights) Any() bool                                                { panic(0) }
func (Rights) SeesAll() bool                                            { panic(0) }
func (Rights) Decides(share string) bool                                { panic(0) }
func (Rights) ActsFor(group string) bool                                { panic(0) }
func (Rights) SeesShare(share string) bool                              { panic(0) }
func (Rights) SeesGroup(group string) bool                              { panic(0) }
func (Rights) SeesUse(group string, share string) bool                  { panic(0) }
func (Rights) AuditEvent(e *controlpb.AuditEvent) *controlpb.AuditEvent { panic(0) }

type Use struct {
	Group string
	Role  string
	Topic topic.ID
}

type Viewer struct {
	Rights
	Caller Caller
	Agents string
	Now    int64
	InUse  map[string]bool
}
