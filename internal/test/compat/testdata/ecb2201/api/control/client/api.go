package client

import context "context"
import tls "crypto/tls"
import x509 "crypto/x509"
import controlpb "github.com/isthmusdata/isthmus/control/controlpb"
import identity "github.com/isthmusdata/isthmus/iam/identity"
import meter "github.com/isthmusdata/isthmus/internal/meter"
import segment "github.com/isthmusdata/isthmus/internal/segment"
import topic "github.com/isthmusdata/isthmus/internal/topic"
import prometheus "github.com/prometheus/client_golang/prometheus"
import grpc "google.golang.org/grpc"
import io "io"
import slog "log/slog"
import time "time"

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
}

func (AccessGrant) Put() *controlpb.WallChange { panic(0) }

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
}

type AgentGroup struct {
	Name  string
	Roles []string
	Zones []string
	Note  string
	Quota Quota
}

func (AgentGroup) Put() *controlpb.WallChange { panic(0) }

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
	Ended  bool
	Seeds  []string
	Shares []Share
	Quota  Quota
	Agents int32
	Walls  uint64
	Keys   *Keys
}

type Binding struct {
	Name       string
	Match      Match
	Group      string
	Roles      []string
	Shares     []string
	IDPrefixes []string
	Admin      bool
	MaxAgents  int32
}

func (Binding) Put() *controlpb.WallChange { panic(0) }

type BucketToken struct {
	Token string
	Life  time.Duration
}

type Certified struct {
	Certificate tls.Certificate
	Authority   []byte
	Epoch       uint64
}

type Client struct {
	_ func() // unexported fields, which can't be compared
}

func (*Client) Activity(ctx context.Context, topics int32, consumerGroups int32) (a Activity, err error) {
	panic(0)
}
func (*Client) Audit(ctx context.Context, q AuditQuery) (events []AuditEvent, more bool, err error) {
	panic(0)
}
func (*Client) Renew(ctx context.Context) error                { panic(0) }
func (*Client) LoginMethod() string                            { panic(0) }
func (*Client) Backup(ctx context.Context, to io.Writer) error { panic(0) }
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
func (*Client) Plan(ctx context.Context, queries []segment.PlanQuery) ([]segment.PartitionPlan, error) {
	panic(0)
}
func (*Client) ListOffsets(ctx context.Context, queries []segment.OffsetQuery) ([]segment.OffsetFound, error) {
	panic(0)
}
func (*Client) Topics(ctx context.Context, q topic.Query) ([]topic.Found, error) { panic(0) }
func (*Client) LeaseTask(ctx context.Context, memory int64, skip []string) (t Task, err error) {
	panic(0)
}
func (*Client) ReportObjects(ctx context.Context, task uint64, keys []string, sizes []uint32) (over bool, err error) {
	panic(0)
}
func (*Client) FinishTask(ctx context.Context, r TaskResult) (over bool, refused int, err error) {
	panic(0)
}
func (*Client) Login(ctx context.Context, r LoginRequest) (Grant, error) { panic(0) }
func (*Client) Heartbeat(ctx context.Context, session uint64, epoch uint64, served ...Usage) (Beat, error) {
	panic(0)
}
func (*Client) EndSession(ctx context.Context, session uint64) error         { panic(0) }
func (*Client) Meter(ctx context.Context, span time.Duration) (Meter, error) { panic(0) }
func (*Client) InviteNode(ctx context.Context, id string, address string) (token string, expires time.Time, err error) {
	panic(0)
}
func (*Client) RemoveNode(ctx context.Context, id string) error { panic(0) }
func (*Client) TransferLeadership(ctx context.Context, id string) (leader string, err error) {
	panic(0)
}
func (*Client) Objects(ctx context.Context, share string, f func(live []string, garbage []string)) error {
	panic(0)
}
func (*Client) Status(ctx context.Context) (Status, error)          { panic(0) }
func (*Client) ConfirmClock(ctx context.Context) (time.Time, error) { panic(0) }
func (*Client) OpenTransactions(ctx context.Context, producers []segment.Producer) (numbers []uint64, codes []int16, err error) {
	panic(0)
}
func (*Client) Walls(ctx context.Context) (Walls, error) { panic(0) }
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
func (*Client) Watch(ctx context.Context) (*WatchStream, error)                 { panic(0) }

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
}

type CompactionRun struct {
	Partition  topic.Partition
	Locations  []segment.Location
	Dirty      topic.Offset
	Tombstones topic.Offset
	Aborted    []segment.AbortedTransaction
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

func Default() Config { panic(0) }

type DeletedTopic struct {
	Name       string
	ID         topic.ID
	Share      string
	Partitions int32
	Bytes      int64
	Deleted    time.Time
	Until      time.Time
}

func Dial(c Config, log *slog.Logger, r prometheus.Registerer, extra ...grpc.DialOption) (*Client, error) {
	panic(0)
}

var ErrDenied error

var ErrInternal error

var ErrInvalid error

var ErrOlder error

var ErrSessionEnded error

var ErrStranger error

var ErrUnavailable error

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

type Hooks struct {
	Granted func(Grant)
	Ended   func(session uint64)
	Seeds   func(seeds []string)
	Walls   func(Beat)
	Keys    func(Keys)
	Served  func() []Usage
	Metered func() []meter.Total
	Faults  func() []ShareFault
	Denied  func(error)
	Reached func(bool)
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

type Quota struct {
	BytesIn       int64
	BytesOut      int64
	Requests      int64
	Connections   int64
	ProducerIDs   int64
	Partitions    int64
	TransactionMs int64
}

type Refused struct {
	Code   int16
	Reason string
}

func (*Refused) Error() string { panic(0) }

type Share struct {
	Name    string
	Bucket  string
	Region  string
	KMSKey  string
	Account string
	Roles   []ShareRole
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

type Status struct {
	Cluster      string
	ClusterID    string
	Incarnation  uint32
	Leader       string
	Applied      uint64
	Topics       int64
	Partitions   int64
	IndexEntries int64
	Segments     int64
	Producers    int64
	LiveBytes    int64
	ClockFrozen  bool
	Version      string
	Agents       []Agent
	Warnings     []string
	Garbage      []Garbage
	Nodes        []ControlNode
	Throughput   *Throughput
	EmptyGroups  []string
	Problems     []string
}

type Stored struct {
	Share          string
	Bytes          int64
	Objects        int64
	GarbageBytes   int64
	GarbageObjects int64
}

func TLS(authorities *x509.CertPool, pin string) (*tls.Config, error) { panic(0) }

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

type Topic struct {
	Name        string
	Share       string
	Partitions  int32
	StoredBytes int64
	Throughput  Throughput
}

type TunnelCall struct {
	Key        int16
	Version    int16
	Body       []byte
	ClientID   string
	ClientHost string
	Principal  string
}

type Usage struct {
	Topic   topic.ID
	Bytes   int64
	Records int64
}

type Walls struct {
	Shares   []Share
	Groups   []AgentGroup
	Grants   []AccessGrant
	Bindings []Binding
	Open     bool
	Logins   []Login
}

type WatchStream struct {
	_ func() // unexported fields, which can't be compared
}

func (*WatchStream) Add(ps []topic.Partition) error    { panic(0) }
func (*WatchStream) Remove(ps []topic.Partition) error { panic(0) }
func (*WatchStream) Recv() ([]segment.Event, error)    { panic(0) }
func (*WatchStream) Close() error                      { panic(0) }
