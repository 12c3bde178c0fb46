package client

import context "context"
import tls "crypto/tls"
import x509 "crypto/x509"
import controlpb "github.com/isthmusdata/isthmus/control/controlpb"
import iam "github.com/isthmusdata/isthmus/iam"
import identity "github.com/isthmusdata/isthmus/iam/identity"
import acl "github.com/isthmusdata/isthmus/internal/kafka/acl"
import quota "github.com/isthmusdata/isthmus/internal/kafka/quota"
import slowproducer "github.com/isthmusdata/isthmus/internal/kafka/slowproducer"
import meter "github.com/isthmusdata/isthmus/internal/meter"
import mirrorpb "github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
import segment "github.com/isthmusdata/isthmus/internal/segment"
import table "github.com/isthmusdata/isthmus/internal/table"
import topic "github.com/isthmusdata/isthmus/internal/topic"
import prometheus "github.com/prometheus/client_golang/prometheus"
import grpc "google.golang.org/grpc"
import io "io"
import slog "log/slog"
import time "time"

type ACLDenial struct {
	acl.Attempt
	Host  string
	First time.Time
	Last  time.Time
}

type Accepted struct {
	Identity   string
	Invitation Invitation
	Bucket     BucketRoleFacts
	Roles      []string
	IDPrefixes []string
}

type AccessConfig struct {
	Shares      []Share
	Groups      []AgentGroup
	Grants      []AccessGrant
	Bindings    []Binding
	Offers      []AccessGrant
	Open        bool
	Logins      []Login
	Unenforced  bool
	Revocations []Revocation
	ClosedRoles []ClosedRole
}

type AccessGrant struct {
	Name          string
	Group         string
	Share         string
	Access        string
	Topic         string
	Prefix        bool
	Create        bool
	Until         time.Time
	ConsumerGroup string
	Waits         bool
	Unasked       bool
}

func (AccessGrant) Put() *controlpb.WallChange { panic(0) }

type AccessIdentity struct {
	Binding  string
	Allowed  bool
	Reason   string
	LastUsed time.Time
	Lacks    string
}

type AccessQuery struct {
	Topic      string
	Group      string
	AsEnforced bool
}

type Account struct {
	Cloud     string
	ID        string
	Name      string
	Partition string
}

func (Account) String() string { panic(0) }

type Activity struct {
	Topics              []Topic
	ConsumerGroups      []ConsumerGroup
	ConsumerGroupsTotal int64
}

type Agent struct {
	Agent        string
	Session      uint64
	Group        string
	Roles        []string
	Zone         string
	NodeID       int32
	KafkaAddress string
	Version      string
	Throughput   *Throughput
	Faults       []ShareFault
	HeldBack     []slowproducer.Producer
}

type AgentGroup struct {
	Name          string
	Roles         []string
	Zones         []string
	Note          string
	Quota         Quota
	Budgets       Budgets
	TopicPrefixes []string
}

func (AgentGroup) Put() *controlpb.WallChange { panic(0) }

type AgentIssuer struct {
	URL       string
	Audiences []string
	JWKS      string
	Invited   bool
}

type Approval struct {
	Number      uint64
	Until       time.Time
	Answer      string
	BucketReady bool
	Mirror      string
	MirrorShare string
}

type Ask struct {
	Group      string
	Share      string
	Access     string
	Topic      string
	Prefix     bool
	Partitions int32
	Until      time.Time
	Reason     string
	Contact    string
	Renews     string
}

type AuditEvent struct {
	Number   uint64
	Time     time.Time
	Kind     string
	Identity string
	Binding  string
	Group    string
	Agent    string
	Grant    string
	Share    string
	Topic    string
	Bytes    int64
	Records  int64
	Detail   string
}

type AuditQuery struct {
	Group string
	Share string
	Topic string
	Since time.Time
	Until time.Time
	After uint64
	Limit int32
}

type AuditSearch struct {
	AuditQuery
	Before      uint64
	Kinds       []string
	Contains    string
	NewestFirst bool
}

type Auth struct {
	Group       string
	Agent       string
	Roles       []string
	Sources     []identity.Source
	Open        bool
	Certificate func() *tls.Certificate
	Certified   func(Certified)
}

type Beat struct {
	Ended         bool
	Seeds         []string
	Shares        []Share
	Quota         Quota
	Agents        int32
	Walls         uint64
	Keys          *Keys
	GrantsIgnored bool
	LoginVersion  uint64
	_             func() // unexported fields, which can't be compared
}

func BeforeAccessChange(ctx context.Context, before func(context.Context)) context.Context { panic(0) }

type Binding struct {
	Name       string
	Match      Match
	Group      string
	Roles      []string
	Shares     []string
	IDPrefixes []string
	Admin      bool
	MaxAgents  int32
	View       bool
	Own        []string
	Member     []string
	Catalog    bool
}

func (Binding) Put() *controlpb.WallChange { panic(0) }

type BucketRoleFacts struct {
	Cluster       string
	Share         Share
	Group         string
	Access        string
	Agents        []Match
	AzureAudience string
	Issued        bool
	BucketAccount string
	HasRoles      bool
	Tables        []iam.TableScope
	Account       Account
	Catalogs      []Match
}

func (BucketRoleFacts) Role() ShareRole { panic(0) }

type BucketToken struct {
	Token string
	Life  time.Duration
}

type BudgetUse struct {
	Group string
	Name  string
	Used  int64
	Limit int64
	Set   bool
	Pool  string
}

type Budgets struct {
	IndexEntries     *int64
	Segments         *int64
	Producers        *int64
	TransactionalIDs *int64
	ConsumerGroups   *int64
	Offsets          *int64
	Topics           *int64
	Agents           *int64
	Rows             *int64
	SchemaBytes      *int64
}

type CatalogueEntry struct {
	Share string
	Topic string
	Listing
	ShareTopics  int32
	Partitions   int32
	Readers      []string
	Writers      []string
	Request      uint64
	HasTable     bool
	TableReaders []string
}

type CataloguePage struct {
	Entries []CatalogueEntry
	Total   int32
	Next    string
	Groups  []string
}

type CertificateRule struct {
	Name        string
	Groups      []string
	Authorities string
	Pattern     string
	User        string
	URI         bool
	Case        string
	SharedNames bool
}

func (CertificateRule) Put(replace bool) *controlpb.UsersChange { panic(0) }

type Certified struct {
	Certificate tls.Certificate
	Authority   []byte
	Epoch       uint64
}

type ClaimCondition struct {
	Claim  string
	Values []string
}

type Client struct {
	_ func() // unexported fields, which can't be compared
}

func (*Client) Access(ctx context.Context, q AccessQuery) (TopicAccess, error) { panic(0) }
func (*Client) Audit(ctx context.Context, q AuditQuery) (events []AuditEvent, more bool, err error) {
	panic(0)
}
func (*Client) AuditPage(ctx context.Context, q AuditSearch) (events []AuditEvent, next *AuditSearch, err error) {
	panic(0)
}
func (*Client) Budgets(ctx context.Context, group string) ([]BudgetUse, error) { panic(0) }
func (*Client) AccessConfig(ctx context.Context) (AccessConfig, error)         { panic(0) }
func (*Client) PutAll(ctx context.Context, changes []*controlpb.WallChange) (errs []error, err error) {
	panic(0)
}
func (*Client) PutShare(ctx context.Context, s Share) error                     { panic(0) }
func (*Client) RemoveShare(ctx context.Context, name string) error              { panic(0) }
func (*Client) PutGroup(ctx context.Context, g AgentGroup) error                { panic(0) }
func (*Client) RemoveGroup(ctx context.Context, name string) error              { panic(0) }
func (*Client) RotateGroup(ctx context.Context, name string) error              { panic(0) }
func (*Client) RevokeGroup(ctx context.Context, name string) error              { panic(0) }
func (*Client) RevokeRole(ctx context.Context, group string, role string) error { panic(0) }
func (*Client) PutGrant(ctx context.Context, g AccessGrant) error               { panic(0) }
func (*Client) RemoveGrant(ctx context.Context, name string) error              { panic(0) }
func (*Client) PutBinding(ctx context.Context, b Binding) error                 { panic(0) }
func (*Client) RemoveBinding(ctx context.Context, name string) error            { panic(0) }
func (*Client) PutJoinToken(ctx context.Context, t JoinToken) error             { panic(0) }
func (*Client) Enforcement(ctx context.Context) (Enforcement, error)            { panic(0) }
func (*Client) EnforceGrants(ctx context.Context) error                         { panic(0) }
func (*Client) ACLs(ctx context.Context, group string) ([]ClientRules, error)   { panic(0) }
func (*Client) ChangeACLs(ctx context.Context, x RulesChange) error             { panic(0) }
func (*Client) CheckClient(ctx context.Context, group string, host string, a acl.Attempt) (checks []ClientCheck, err error) {
	panic(0)
}
func (*Client) TopicUsers(ctx context.Context, topic string, group string) (users []TopicUser, err error) {
	panic(0)
}
func (*Client) Renew(ctx context.Context) error { panic(0) }
func (*Client) LoginMethod() string             { panic(0) }
func (*Client) BucketToken(ctx context.Context, share string, role string) (BucketToken, error) {
	panic(0)
}
func (*Client) Call(ctx context.Context, r TunnelCall) ([]byte, error)             { panic(0) }
func (*Client) Close() error                                                       { panic(0) }
func (*Client) Session() uint64                                                    { panic(0) }
func (*Client) Incarnation() uint32                                                { panic(0) }
func (*Client) UseSession(session uint64)                                          { panic(0) }
func (*Client) Commits(ctx context.Context, session uint64) (*CommitStream, error) { panic(0) }
func (*Client) DeletedTopics(ctx context.Context) ([]DeletedTopic, error)          { panic(0) }
func (*Client) RestoreTopic(ctx context.Context, id topic.ID, name string) (code int16, reason string, err error) {
	panic(0)
}
func (*Client) PurgeTopic(ctx context.Context, id topic.ID) (code int16, reason string, err error) {
	panic(0)
}
func (*Client) Walls(ctx context.Context) (AccessConfig, error)                     { panic(0) }
func (*Client) Rules() uint32                                                       { panic(0) }
func (*Client) JudgesJoined() bool                                                  { panic(0) }
func (*Client) MetricsSubscriptions() *controlpb.MetricsSubscriptions               { panic(0) }
func (*Client) FileFacts(ctx context.Context) (*controlpb.FileFactsResponse, error) { panic(0) }
func (*Client) RestoreGrant(ctx context.Context, name string) error                 { panic(0) }
func (*Client) RestoreBinding(ctx context.Context, name string) error               { panic(0) }
func (*Client) RestoreGroup(ctx context.Context, group string, role string) error   { panic(0) }
func (*Client) CheckChanges(ctx context.Context, r *controlpb.CheckChangesRequest) (reasons []string, err error) {
	panic(0)
}
func (*Client) SetLabels(ctx context.Context, share string, labels []*controlpb.Label) error {
	panic(0)
}
func (*Client) Plan(ctx context.Context, queries []segment.PlanQuery) ([]segment.PartitionPlan, error) {
	panic(0)
}
func (*Client) ListOffsets(ctx context.Context, queries []segment.OffsetQuery) ([]segment.OffsetFound, error) {
	panic(0)
}
func (*Client) Topics(ctx context.Context, q topic.Query) ([]topic.Found, error) { panic(0) }
func (*Client) Erasing(ctx context.Context, name string) (objects int64, trimmed bool, err error) {
	panic(0)
}
func (*Client) Expiring(ctx context.Context, name string, retentionMs int64, retentionBytes int64) (records int64, known bool, err error) {
	panic(0)
}
func (*Client) Unchecked(ctx context.Context, skip []string) ([]segment.Check, error)   { panic(0) }
func (*Client) Checked(ctx context.Context, share string, checks []segment.Check) error { panic(0) }
func (*Client) ReportMissing(ctx context.Context, share string, missing []segment.Location) error {
	panic(0)
}
func (*Client) ReportUnreadable(ctx context.Context, l segment.Location, fault segment.Fault) error {
	panic(0)
}
func (*Client) Entries(ctx context.Context, share string, all bool, keep func(*Entry) bool) (kept []Entry, err error) {
	panic(0)
}
func (*Client) Skip(ctx context.Context, share string, entries []segment.Location, verified bool) (map[topic.ID]int64, error) {
	panic(0)
}
func (*Client) ForgetFaults(ctx context.Context, share string, entries []segment.Location) error {
	panic(0)
}
func (*Client) InviteAccount(ctx context.Context, r InviteRequest) (Invited, error) { panic(0) }
func (*Client) Invitations(ctx context.Context, name string) ([]Invitation, error)  { panic(0) }
func (*Client) RemoveInvitation(ctx context.Context, name string) error             { panic(0) }
func (*Client) BucketRoleFacts(ctx context.Context, share string, group string, access string) (BucketRoleFacts, error) {
	panic(0)
}
func (*Client) PutBucketRole(ctx context.Context, share string, role ShareRole) error { panic(0) }
func (*Client) GroupAccounts(ctx context.Context) (map[string]Account, error)         { panic(0) }
func (*Client) PutGroupAccount(ctx context.Context, group string, a Account) error    { panic(0) }
func (*Client) AgentIssuers(ctx context.Context) ([]AgentIssuer, error)               { panic(0) }
func (*Client) PutAgentIssuer(ctx context.Context, i AgentIssuer) error               { panic(0) }
func (*Client) RemoveAgentIssuer(ctx context.Context, url string) error               { panic(0) }
func (*Client) ReadInvitation(ctx context.Context, secret []byte) (Offer, error)      { panic(0) }
func (*Client) AcceptInvitation(ctx context.Context, secret []byte, group string, source identity.Source) (Accepted, error) {
	panic(0)
}
func (*Client) LeaseTask(ctx context.Context, memory int64, skip []string) (t Task, err error) {
	panic(0)
}
func (*Client) ReportObjects(ctx context.Context, task uint64, keys []string, sizes []uint32) (over bool, err error) {
	panic(0)
}
func (*Client) FinishTask(ctx context.Context, r TaskResult) (over bool, refused int, err error) {
	panic(0)
}
func (*Client) ScramFirst(ctx context.Context, conn ClientConn, mechanism string, message []byte) (ScramChallenge, error) {
	panic(0)
}
func (*Client) ScramFinal(ctx context.Context, conn ClientConn, state []byte, message []byte) (UserLogin, error) {
	panic(0)
}
func (*Client) CheckToken(ctx context.Context, conn ClientConn, token []byte) (UserLogin, error) {
	panic(0)
}
func (*Client) CheckCertificate(ctx context.Context, conn ClientConn, chain []*x509.Certificate) (UserLogin, error) {
	panic(0)
}
func (*Client) RenewTickets(ctx context.Context, all []Renewal)          { panic(0) }
func (*Client) Login(ctx context.Context, r LoginRequest) (Grant, error) { panic(0) }
func (*Client) Heartbeat(ctx context.Context, session uint64, epoch uint64, served ...Usage) (Beat, error) {
	panic(0)
}
func (*Client) EndSession(ctx context.Context, session uint64) error                     { panic(0) }
func (*Client) Meter(ctx context.Context, span time.Duration) (Meter, error)             { panic(0) }
func (*Client) ChangeMirror(ctx context.Context, r *controlpb.ChangeMirrorRequest) error { panic(0) }
func (*Client) ListMirrors(ctx context.Context, topic string) (*controlpb.ListMirrorsResponse, error) {
	panic(0)
}
func (*Client) AskSource(ctx context.Context, group string, q *mirrorpb.Question) (*mirrorpb.Answer, error) {
	panic(0)
}
func (*Client) PollMirrors(ctx context.Context, r *mirrorpb.Report) (*mirrorpb.Work, error) { panic(0) }
func (*Client) InviteNode(ctx context.Context, id string, address string) (token string, expires time.Time, err error) {
	panic(0)
}
func (*Client) RemoveNode(ctx context.Context, id string) error { panic(0) }
func (*Client) TransferLeadership(ctx context.Context, id string) (leader string, err error) {
	panic(0)
}
func (*Client) MarkRole(ctx context.Context, r ClosedRole, closed bool) error { panic(0) }
func (*Client) RestoreGroupButRoles(ctx context.Context, group string) error  { panic(0) }
func (*Client) ForgetRevocation(ctx context.Context, group string) error      { panic(0) }
func (*Client) Rights(ctx context.Context) (Rights, error)                    { panic(0) }
func (*Client) SignOn(ctx context.Context) error                              { panic(0) }
func (*Client) SignOut(ctx context.Context) error                             { panic(0) }
func (*Client) FindSchema(ctx context.Context, r *controlpb.FindSchemaRequest) (*controlpb.FindSchemaResponse, error) {
	panic(0)
}
func (*Client) ListSubjects(ctx context.Context, r *controlpb.ListSubjectsRequest) (*controlpb.ListSubjectsResponse, error) {
	panic(0)
}
func (*Client) SubmitSchema(ctx context.Context, r *controlpb.SubmitSchemaRequest) (*controlpb.SubmitSchemaResponse, error) {
	panic(0)
}
func (*Client) ChangeSubject(ctx context.Context, r *controlpb.ChangeSubjectRequest) (*controlpb.ChangeSubjectResponse, error) {
	panic(0)
}
func (*Client) ListTopicSchemas(ctx context.Context, r *controlpb.ListTopicSchemasRequest) ([]*controlpb.TopicSchemas, error) {
	panic(0)
}
func (*Client) AlterTopicSchemas(ctx context.Context, r *controlpb.AlterTopicSchemasRequest) error {
	panic(0)
}
func (*Client) CopySchema(ctx context.Context, r *controlpb.CopySchemaRequest) error { panic(0) }
func (*Client) PollRegistries(ctx context.Context, r *controlpb.PollRegistriesRequest) ([]*controlpb.TopicSchemas, error) {
	panic(0)
}
func (*Client) AcceptGrant(ctx context.Context, g AccessGrant) error         { panic(0) }
func (*Client) Reminders(ctx context.Context) (Reminders, error)             { panic(0) }
func (*Client) SetListing(ctx context.Context, l ListingChange) error        { panic(0) }
func (*Client) Find(ctx context.Context, q FindQuery) (CataloguePage, error) { panic(0) }
func (*Client) Requests(ctx context.Context, q RequestQuery) (all []Request, more bool, err error) {
	panic(0)
}
func (*Client) Request(ctx context.Context, number uint64) (Request, error)           { panic(0) }
func (*Client) CreateRequest(ctx context.Context, a Ask) (uint64, error)              { panic(0) }
func (*Client) ApproveRequest(ctx context.Context, a Approval) error                  { panic(0) }
func (*Client) RefuseRequest(ctx context.Context, number uint64, reason string) error { panic(0) }
func (*Client) WithdrawRequest(ctx context.Context, number uint64) error              { panic(0) }
func (*Client) ReportProof(ctx context.Context, p Proof) error                        { panic(0) }
func (*Client) Reviews(ctx context.Context, q ReviewQuery) ([]Review, error)          { panic(0) }
func (*Client) Decide(ctx context.Context, share string, decisions []ReviewDecision, finish bool) (uint64, error) {
	panic(0)
}
func (*Client) Status(ctx context.Context) (Status, error)          { panic(0) }
func (*Client) ConfirmClock(ctx context.Context) (time.Time, error) { panic(0) }
func (*Client) Activity(ctx context.Context, topics int32, consumerGroups int32) (a Activity, err error) {
	panic(0)
}
func (*Client) Backup(ctx context.Context, to io.Writer) error { panic(0) }
func (*Client) Objects(ctx context.Context, share string, f func(live []string, garbage []string)) error {
	panic(0)
}
func (*Client) PutTableLogin(ctx context.Context, id string, rotate bool) (secret string, err error) {
	panic(0)
}
func (*Client) DeleteTableLogin(ctx context.Context, id string) error { panic(0) }
func (*Client) TableLogins(ctx context.Context, group string) (logins []TableLogin, catalogs []string, err error) {
	panic(0)
}
func (*Client) AnnounceCatalog(ctx context.Context, url string) (cluster string, err error) { panic(0) }
func (*Client) IssueTableToken(ctx context.Context, p TableProof) (TableToken, error)       { panic(0) }
func (*Client) GrantedTables(ctx context.Context, q TableQuery) (GrantedTables, error)      { panic(0) }
func (*Client) TableRoles(ctx context.Context, checks map[string]string) (map[string][]TableRole, error) {
	panic(0)
}
func (*Client) CreateTable(ctx context.Context, topic string, s *TableSettings) error { panic(0) }
func (*Client) AlterTable(ctx context.Context, topic string, s *TableSettings) error  { panic(0) }
func (*Client) DeleteTable(ctx context.Context, topic string) error                   { panic(0) }
func (*Client) Tables(ctx context.Context) ([]Table, error)                           { panic(0) }
func (*Client) Table(ctx context.Context, topic string) (t Table, ok bool, err error) { panic(0) }
func (*Client) LeaseTables(ctx context.Context) (task table.Task, err error)          { panic(0) }
func (*Client) FinishTables(ctx context.Context, task uint64, results []table.Result) (over bool, refused []uint64, err error) {
	panic(0)
}
func (*Client) Flows(ctx context.Context, topic string) (flows []Flow, err error)          { panic(0) }
func (*Client) Histories(ctx context.Context, topics []string) (map[string]History, error) { panic(0) }
func (*Client) Readers(ctx context.Context, q ReadersQuery) (Readers, error)               { panic(0) }
func (*Client) OpenTransactions(ctx context.Context, producers []segment.Producer) (numbers []uint64, codes []int16, err error) {
	panic(0)
}
func (*Client) CheckProducer(ctx context.Context, transactionalID string, producer int64) (code int16, err error) {
	panic(0)
}
func (*Client) Users(ctx context.Context, group string) (Users, error) { panic(0) }
func (*Client) CreateUser(ctx context.Context, name string, groups []string, password string) error {
	panic(0)
}
func (*Client) ChangeUser(ctx context.Context, u UserChange) (restorable bool, err error) { panic(0) }
func (*Client) DeleteUser(ctx context.Context, name string, group string) error           { panic(0) }
func (*Client) PutCertificateRule(ctx context.Context, r CertificateRule, replace bool) error {
	panic(0)
}
func (*Client) DeleteCertificateRule(ctx context.Context, name string) error          { panic(0) }
func (*Client) PutTokenIssuer(ctx context.Context, i TokenIssuer, replace bool) error { panic(0) }
func (*Client) DeleteTokenIssuer(ctx context.Context, name string) error              { panic(0) }
func (*Client) Watch(ctx context.Context) (*WatchStream, error)                       { panic(0) }

type ClientCheck struct {
	Name   string
	Passed bool
	Reason string
}

type ClientConn struct {
	ID       uint64
	Listener string
	Address  string
}

type ClientRules struct {
	Group    string
	Policy   acl.Policy
	Quotas   quota.Rules
	Denials  []ACLDenial
	Outdated string
}

type ClosedRole struct {
	Share string
	Group string
	Role  string
	ARN   string
	At    time.Time
}

const CloudAWS = "aws"

const CloudAzure = "azure"

const CloudGoogle = "gcp"

type CommitStream struct {
	_ func() // unexported fields, which can't be compared
}

func (*CommitStream) Send(c *segment.Commit) error { panic(0) }
func (*CommitStream) Recv() (segment.Reply, error) { panic(0) }
func (*CommitStream) Close() error                 { panic(0) }

type CompactedObject struct {
	segment.Object
	Size uint32
}

type CompactedPartition struct {
	topic.Partition
	End        topic.Offset
	Removed    topic.Offset
	Tombstones bool
}

type CompactedRange struct {
	segment.Location
	Inputs segment.Inputs
	Output int
	Cut    topic.Offset
}

type CompactionRun struct {
	Partition  topic.Partition
	Locations  []segment.Location
	Dirty      topic.Offset
	Tombstones topic.Offset
	Aborted    []segment.AbortedTransaction
	Start      topic.Offset
}

type Config struct {
	Addrs            []string
	Patience         time.Duration
	ConnectTimeout   time.Duration
	BackoffMin       time.Duration
	BackoffMax       time.Duration
	DeniedPause      time.Duration
	KeepaliveTime    time.Duration
	KeepaliveTimeout time.Duration
	MessageBytes     int
	TLS              *tls.Config
	Authorities      func() (*x509.CertPool, error)
	LeaveStrangers   bool
	Auth             *Auth
}

func (Config) Validate() error { panic(0) }

type ConsumerGroup struct {
	Name    string
	Members bool
	Records int64
	Behind  time.Duration
	Topic   string
}

type ControlNode struct {
	ID      string
	Address string
	Voter   bool
	Leader  bool
	Silent  bool
}

type CoveringGrant struct {
	Name  string
	Until time.Time
	Ended bool
}

func Default() Config { panic(0) }

type DeletedTopic struct {
	Name       string
	ID         topic.ID
	Share      string
	Partitions int32
	Bytes      int64
	Deleted    time.Time
	Until      time.Time
	Mirror     *mirrorpb.Mirror
}

func DenialReason(err error) (reason string, ok bool) { panic(0) }

func Dial(c Config, log *slog.Logger, r prometheus.Registerer, extra ...grpc.DialOption) (*Client, error) {
	panic(0)
}

type DueReview struct {
	Share string
	Due   time.Time
}

type Enforcement struct {
	Off             bool
	UntilFirstGrant bool
}

type Entry struct {
	segment.Location
	Topic    string
	Deleted  bool
	Fault    segment.Fault
	Finder   string
	Reporter string
}

var ErrDenied error

var ErrInternal error

var ErrInvalid error

var ErrOlder error

var ErrSessionEnded error

var ErrStranger error

var ErrTableLogin error

var ErrUnavailable error

type FindQuery struct {
	Words string
	Kind  string
	Share string
	Name  string
	Group string
	After string
	Limit int32
}

type Flow struct {
	Group    string
	Share    string
	BytesIn  int64
	BytesOut int64
}

type Garbage struct {
	Share   string
	Objects int64
	Bytes   int64
	Oldest  time.Time
}

type Grant struct {
	Session     uint64
	Incarnation uint32
	Cluster     string
	ClusterID   string
	NodeID      int32
	Lease       time.Duration
	Heartbeat   time.Duration
	GossipKey   []byte
	Keys        Keys
	Seeds       []string
	Shares      []Share
	Quota       Quota
	Agents      int32
}

type GrantEnd struct {
	Grant   AccessGrant
	Days    int32
	Renewal uint64
}

type GrantedTable struct {
	Name     string
	Topic    string
	Prefix   string
	Location string
	Pointer  string
	Until    time.Time
	Columns  []TableColumn
}

type GrantedTables struct {
	Login      string
	Cluster    string
	Namespaces []string
	Tables     []GrantedTable
	Share      Share
}

type GroupAccess struct {
	Group        string
	Role         string
	Allowed      bool
	ReachesShare bool
	Identities   []AccessIdentity
	Grants       []CoveringGrant
	BucketRole   string
	Agents       int32
}

type GroupListener struct {
	Group string
	ListenerUse
}

type History struct {
	BytesIn  []int64
	BytesOut []int64
}

type Hooks struct {
	Granted      func(Grant)
	Ended        func(session uint64)
	Seeds        func(seeds []string)
	Walls        func(Beat)
	Keys         func(Keys)
	Served       func() []Usage
	Metered      func() []meter.Total
	Faults       func() []ShareFault
	HeldBack     func() []slowproducer.Producer
	Listeners    func() []ListenerUse
	LoginVersion func(version uint64)
	Authorities  func(names [][]byte)
	Rules        func(ClientRules)
	Topics       func(changed []topic.Topic, complete bool)
	Wants        func() ([]quota.Want, bool)
	Parts        func(quota.Parts)
	Denials      func() []acl.Denial
	Denied       func(error)
	Reached      func(bool)
}

type Invitation struct {
	Name       string
	Account    Account
	Grant      AccessGrant
	InvitedBy  string
	Created    time.Time
	Expires    time.Time
	Binds      bool
	Joined     time.Time
	JoinedBy   string
	Stage      Stage
	Detail     string
	BucketRole string
	Agents     int32
}

type InviteRequest struct {
	Grant      AccessGrant
	Account    Account
	Hash       []byte
	BucketRole ShareRole
	DryRun     bool
}

type Invited struct {
	Invitation Invitation
	Bucket     BucketRoleFacts
	Topics     int
	Replaces   bool
	Addresses  []string
	Pin        string
}

type JoinToken struct {
	Hash       []byte
	Until      time.Time
	Group      string
	Roles      []string
	IDPrefixes []string
}

type Keys struct {
	Epoch            uint64
	Keys             [][]byte
	LeastCertificate uint64
}

type ListenerUse struct {
	Name       string
	Mechanisms []string
	Anonymous  int64
	LoggedIn   int64
	Addresses  []string
	TLS        bool
}

type Listing struct {
	Owner       string
	Description string
	Contact     string
	Listed      bool
}

type ListingChange struct {
	Share       string
	Topic       string
	Owner       *string
	Description *string
	Contact     *string
	Listed      *bool
}

type Login struct {
	Method string
	Of     []string
}

type LoginRequest struct {
	Agent         string
	Group         string
	Roles         []string
	Zone          string
	KafkaAddress  string
	GossipAddress string
	PeerAddress   string
	Version       string
}

type Match struct {
	Method   string
	ARN      string
	UniqueID string
	Issuer   string
	Subject  string
	URI      string
	Claim    string
}

type Membership struct {
	_ func() // unexported fields, which can't be compared
}

func (*Membership) Grant(ctx context.Context) (Grant, error)             { panic(0) }
func (*Membership) EndSession(ctx context.Context, session uint64) error { panic(0) }
func (*Membership) Run(ctx context.Context) error                        { panic(0) }
func (*Membership) BeatNow()                                             { panic(0) }
func (*Membership) UseKeys(epoch uint64)                                 { panic(0) }
func (*Membership) Report(ctx context.Context) error                     { panic(0) }
func (*Membership) Reachable() error                                     { panic(0) }
func (*Membership) KeepRecent(ctx context.Context)                       { panic(0) }
func (*Membership) CatchUp(ctx context.Context, since time.Time)         { panic(0) }

type Meter struct {
	From   time.Time
	Until  time.Time
	Rows   []Metered
	Stored []Stored
}

type Metered struct {
	Group  string
	Share  string
	Counts meter.Counts
	Active time.Duration
}

func NewMembership(c *Client, r LoginRequest, h Hooks, log *slog.Logger) *Membership { panic(0) }

type Offer struct {
	Invitation    Invitation
	Cluster       string
	Contact       string
	Agents        []Match
	BucketKind    string
	AzureAudience string
	STSRegions    []string
	Issued        bool
}

type Password struct {
	Mechanism  string
	Iterations int32
	Changed    time.Time
	Lost       bool
}

type Proof struct {
	Group  string
	Share  string
	Role   string
	OK     bool
	Detail string
	By     string
	At     time.Time
}

type Quota struct {
	BytesIn       int64
	BytesOut      int64
	Requests      int64
	Connections   int64
	ProducerIDs   int64
	Partitions    int64
	TransactionMs int64
}

type Reader struct {
	ConsumerGroup
	Group string
}

type Readers struct {
	Rows  []Reader
	Total int64
}

type ReadersQuery struct {
	Topic         string
	ConsumerGroup string
	Word          string
	Skip          int32
	Limit         int32
	Sort          string
}

type Refused struct {
	Code   int16
	Reason string
}

func (*Refused) Error() string { panic(0) }

type Reminders struct {
	Ends            []GrantEnd
	TotalEnds       int32
	WaitingRequests int32
	Reviews         []DueReview
	Ended           []GrantEnd
}

type Renewal struct {
	Conn   ClientConn
	Ticket []byte
	Login  UserLogin
	Err    error
}

type Request struct {
	Number uint64
	Ask
	AskedBy     string
	AskedAt     time.Time
	State       string
	Stage       string
	Missing     string
	DecidedBy   string
	DecidedAt   time.Time
	Answer      string
	Grant       string
	Ends        time.Time
	ShareTopics int32
	MayDecide   bool
	Details     *RequestDetails
}

type RequestDetails struct {
	Share        Share
	Bindings     []Binding
	OtherWriters []string
	CreatesTopic bool
}

type RequestQuery struct {
	Group   string
	Share   string
	Waiting bool
	Before  uint64
	Limit   int32
}

type Review struct {
	Number uint64
	Share  string
	Listing
	Bucket     string
	Topics     int32
	At         time.Time
	By         string
	Previous   time.Time
	Due        time.Time
	Lines      []ReviewLine
	Changes    []ReviewChange
	Unenforced bool
	Mirrors    []ReviewMirror
	OpenRoles  []ShareRole
}

type ReviewChange struct {
	Grant  string
	Group  string
	Kind   string
	Detail string
}

type ReviewDecision struct {
	Grant  string
	Action string
	Until  time.Time
	Note   string
	By     string
	At     time.Time
}

type ReviewLine struct {
	Grant      AccessGrant
	Ended      bool
	Identities []string
	BucketRole string
	ApprovedBy string
	ApprovedAt time.Time
	Origin     string
	Contact    string
	LastUsed   time.Time
	Proof      *Proof
	Decision   *ReviewDecision
}

type ReviewMirror struct {
	Topic         string
	Share         string
	Source        string
	Readers       []string
	Filter        *mirrorpb.Filter
	Copier        string
	BucketReaders []string
}

type ReviewQuery struct {
	Share    string
	Finished bool
	Number   uint64
}

type Revocation struct {
	Group    string
	At       time.Time
	Grants   []AccessGrant
	Bindings []Binding
}

type Rights struct {
	Name     string
	Bindings []string
	Open     bool
	Admin    bool
	View     bool
	Own      []string
	Member   []string
}

func (Rights) SeesAll() bool             { panic(0) }
func (Rights) Decides(share string) bool { panic(0) }
func (Rights) ActsFor(group string) bool { panic(0) }

type RulesChange struct {
	Group            string
	Create           []acl.ACL
	Delete           []acl.ACL
	AddSuperUsers    []string
	RemoveSuperUsers []string
	Quotas           []quota.Change
	Mode             *acl.Mode
	Force            bool
	ForgetDenials    bool
}

type ScramChallenge struct {
	Message   []byte
	State     []byte
	Mechanism string
}

type Share struct {
	Name    string
	Bucket  string
	Region  string
	KMSKey  string
	Account string
	Roles   []ShareRole
	Unasked bool
}

func (Share) Put() *controlpb.WallChange { panic(0) }

type ShareFault struct {
	Share  string
	Role   string
	Reason string
}

type ShareRole struct {
	Group      string
	Role       string
	ARN        string
	ExternalID string
}

type Stage string

const StageEnded Stage = "ended"

const StageExpired Stage = "expired"

const StageInvited Stage = "invited"

const StageNeedsRole Stage = "needs-role"

const StageReady Stage = "ready"

const StageRefused Stage = "refused"

const StageUnchecked Stage = "unchecked"

type Status struct {
	Cluster         string
	ClusterID       string
	Incarnation     uint32
	Leader          string
	Applied         uint64
	Topics          int64
	Partitions      int64
	IndexEntries    int64
	Segments        int64
	Producers       int64
	LiveBytes       int64
	ClockFrozen     bool
	Version         string
	Agents          []Agent
	Warnings        []string
	Garbage         []Garbage
	Nodes           []ControlNode
	Throughput      *Throughput
	EmptyGroups     []string
	Problems        []string
	UnstartedGroups []string
	Stopped         map[string]time.Duration
	Partial         bool
}

type Stored struct {
	Share          string
	Bytes          int64
	Objects        int64
	GarbageBytes   int64
	GarbageObjects int64
}

func TLS(authorities *x509.CertPool, pin string) (*tls.Config, error) { panic(0) }

type Table struct {
	Topic        string
	Share        string
	UUID         [16]byte
	Location     string
	Pointer      string
	Settings     TableSettings
	Namespace    string
	Name         string
	Created      time.Time
	Committed    time.Time
	Rows         int64
	Errors       int64
	Files        int64
	Bytes        int64
	Waiting      int64
	Behind       time.Duration
	Missed       int64
	Fault        string
	FailingSince time.Time
	HasWorker    bool
	Columns      []TableColumn
	Partitions   []TablePartition
}

func (*Table) State() string { panic(0) }

type TableColumn = table.Column

const TableFresh = "fresh"

type TableLogin struct {
	ID        string
	ChangedBy string
	Changed   time.Time
	LastUsed  time.Time
}

type TablePartition = table.Partition

type TableProof struct {
	ID      string
	Secret  string
	Token   string
	Address string
}

type TableQuery struct {
	Token     string
	Group     string
	Namespace string
	Table     string
	Load      bool
}

type TableRole struct {
	Group  string
	ARN    string
	Tables []iam.TableScope
}

type TableSettings = table.Settings

type TableToken struct {
	Value string
	Life  time.Duration
	Login string
}

type Task struct {
	Number uint64
	Kind   controlpb.TaskKind
	Share  string
	Keys   []string
	Claim  bool
	Runs   []CompactionRun
	Output segment.Object
}

type TaskResult struct {
	Task       uint64
	Failed     bool
	Left       []uint32
	Claimed    bool
	Outputs    []CompactedObject
	Ranges     []CompactedRange
	Damaged    []segment.Location
	Partitions []CompactedPartition
}

type Throughput struct {
	BytesIn    int64
	BytesOut   int64
	RecordsIn  int64
	RecordsOut int64
}

type TokenIssuer struct {
	Name        string
	Groups      []string
	URL         string
	KeysURL     string
	Audience    string
	NameClaim   string
	Conditions  []ClaimCondition
	SharedNames bool
}

func (TokenIssuer) Put(replace bool) *controlpb.UsersChange { panic(0) }

type Topic struct {
	Name        string
	Share       string
	Partitions  int32
	StoredBytes int64
	Throughput  Throughput
}

type TopicAccess struct {
	Share  string
	Groups []GroupAccess
}

type TopicUser struct {
	Group     string
	Principal string
	Access    string
	Reason    string
	OnlyFrom  []string
	NotFrom   []string
}

type TunnelCall struct {
	Key        int16
	Version    int16
	Body       []byte
	ClientID   string
	ClientHost string
	Principal  string
	Ticket     []byte
	Connection uint64
	Joined     []uint32
}

type Usage struct {
	Topic   topic.ID
	Bytes   int64
	Records int64
}

type User struct {
	Name      string
	Groups    []string
	Passwords []Password
	Created   time.Time
	CreatedBy string
}

type UserChange struct {
	Name     string
	Create   bool
	Group    string
	Groups   []string
	Password string
}

type UserLogin struct {
	User    string
	Ticket  []byte
	Message []byte
	Renew   time.Duration
	Life    time.Duration
	Version uint64
}

type Users struct {
	Cluster   string
	Users     []User
	Rules     []CertificateRule
	Issuers   []TokenIssuer
	Listeners []GroupListener
}

type Walls = AccessConfig

type WatchStream struct {
	_ func() // unexported fields, which can't be compared
}

func (*WatchStream) Add(ps []topic.Partition) error    { panic(0) }
func (*WatchStream) Remove(ps []topic.Partition) error { panic(0) }
func (*WatchStream) Recv() ([]segment.Event, error)    { panic(0) }
func (*WatchStream) Close() error                      { panic(0) }

type WrongLogin struct {
	Reason string
	Text   string
	Wait   time.Duration
}

func (*WrongLogin) Error() string { panic(0) }
