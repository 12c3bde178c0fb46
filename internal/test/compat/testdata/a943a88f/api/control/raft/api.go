package raft

import context "context"
import tls "crypto/tls"
import raft "github.com/hashicorp/raft"
import control "github.com/isthmusdata/isthmus/control"
import controlpb "github.com/isthmusdata/isthmus/control/controlpb"
import objstore "github.com/isthmusdata/isthmus/internal/objstore"
import prometheus "github.com/prometheus/client_golang/prometheus"
import io "io"
import slog "log/slog"
import net "net"
import time "time"

type Addresses struct {
	Agents []string
	Places map[string]string
}

type Admission struct {
	ClusterID   string
	Incarnation uint32
	RaftID      string
}

type Applicant struct {
	Peer
	Nonce string
	Rules uint32
}

type Claims interface {
	Head(ctx context.Context, key string) (objstore.Info, error)
	List(ctx context.Context, prefix string, after string, limit int) (page []objstore.Info, more bool, err error)
	objstore.Putter
	objstore.Getter
}

type Config struct {
	Dir             string
	NodeID          string
	Peers           []string
	Join            bool
	Keys            bool
	EntryBytes      int
	InFlight        int
	QueueBytes      int
	SnapshotBytes   int64
	SnapshotAge     time.Duration
	TrailingEntries uint64
	ElectionTimeout time.Duration
	TurnLook        time.Duration
	JournalSync     bool
	Diskless        bool
	ClockJump       time.Duration
	Limits          control.Limits
	_               func() // unexported fields, which can't be compared
}

func (Config) Validate() error { panic(0) }

func Default() Config { panic(0) }

type Deps struct {
	Cluster          string
	Store            Claims
	Bucket           string
	Applied          func(*control.State, control.Result)
	Restored         func()
	Elected          func(ctx context.Context)
	Secrets          func(ctx context.Context) ([]byte, error)
	Layer            raft.StreamLayer
	Join             func(ctx context.Context, j Joining) (Admission, error)
	Remembered       func(ctx context.Context, own Identity, others []Peer) uint64
	OthersHearLeader func(ctx context.Context) bool
	Waiting          func(what string)
	SecondClock      SecondClock
	Wall             func() time.Time
	Logger           *slog.Logger
	Registerer       prometheus.Registerer
}

type DialMember func(ctx context.Context, member string, address string) (net.Conn, error)

type Diskless struct {
	stateLog
	_ func() // unexported fields, which can't be compared
}

func (*Diskless) Close() error                                                { panic(0) }
func (*Diskless) Snapshot(context.Context) error                              { panic(0) }
func (*Diskless) Journaled(context.Context) error                             { panic(0) }
func (*Diskless) JournalBehind() time.Duration                                { panic(0) }
func (*Diskless) Ready() error                                                { panic(0) }
func (*Diskless) Following() bool                                             { panic(0) }
func (*Diskless) Current() bool                                               { panic(0) }
func (*Diskless) Leader() Peer                                                { panic(0) }
func (*Diskless) Report() Report                                              { panic(0) }
func (*Diskless) Heard(r Report) (last uint64, handsOver bool)                { panic(0) }
func (*Diskless) HearsLeader() bool                                           { panic(0) }
func (*Diskless) Reports() (all []Report, complete bool)                      { panic(0) }
func (*Diskless) Members() (all []Member, _ error)                            { panic(0) }
func (*Diskless) Voter() bool                                                 { panic(0) }
func (*Diskless) Silent() []string                                            { panic(0) }
func (*Diskless) Admit(context.Context, Applicant) (Admission, error)         { panic(0) }
func (*Diskless) Remove(context.Context, string) error                        { panic(0) }
func (*Diskless) Reach(context.Context, string, DialMember) (net.Conn, error) { panic(0) }
func (*Diskless) Transfer(ctx context.Context, to string) error               { panic(0) }

type DisklessDeps struct {
	Address    string
	Agents     []string
	NewSecrets func(context.Context, Identity) ([]byte, error)
	UseSecrets func(ctx context.Context, id Identity, sealed []byte) (key []byte, err error)
	Meet       func(ctx context.Context, address string, r Report) (last uint64, handsOver bool, leads bool, err error)
}

var ErrInUse error

var ErrInvalid error

var ErrNotLeader error

var ErrOverloaded error

var ErrRefused error

var ErrStopped error

var ErrStoreUnfit error

var ErrSuperseded error

var ErrTooLarge error

var ErrUnknownOutcome error

type Identity struct {
	Format      int
	Node        string
	Cluster     string
	ClusterID   string
	Incarnation uint32
	Ready       bool
	RaftID      string
	Several     bool
	Voters      int
}

func (Identity) Member() string { panic(0) }

type Joining struct {
	Self     Peer
	Known    Identity
	Contacts []Peer
}

type Layer struct {
	net.Listener
	_ int // unexported fields
}

func (*Layer) Transport(timeout time.Duration, log *slog.Logger) *raft.NetworkTransport { panic(0) }
func (*Layer) Accept() (net.Conn, error)                                                { panic(0) }
func (*Layer) Dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) { panic(0) }
func (*Layer) Addr() net.Addr                                                           { panic(0) }

type Member struct {
	ID      string
	Address string
	Voter   bool
	Leader  bool
}

func NewLayer(l net.Listener, advertise string, config *tls.Config) *Layer { panic(0) }

func NewNonce() string { panic(0) }

type Node struct {
	_ func() // unexported fields, which can't be compared
}

func (*Node) Current() bool                                                             { panic(0) }
func (*Node) Journaled(ctx context.Context) error                                       { panic(0) }
func (*Node) JournalBehind() time.Duration                                              { panic(0) }
func (*Node) Backup(ctx context.Context, to io.Writer) error                            { panic(0) }
func (*Node) Snapshot(ctx context.Context) error                                        { panic(0) }
func (*Node) Transfer(ctx context.Context, to string) error                             { panic(0) }
func (*Node) Members() ([]Member, error)                                                { panic(0) }
func (*Node) Leader() Peer                                                              { panic(0) }
func (*Node) Voter() bool                                                               { panic(0) }
func (*Node) Admit(ctx context.Context, p Applicant) (Admission, error)                 { panic(0) }
func (*Node) Reach(ctx context.Context, node string, dial DialMember) (net.Conn, error) { panic(0) }
func (*Node) Remove(ctx context.Context, node string) error                             { panic(0) }
func (*Node) Report() Report                                                            { panic(0) }
func (*Node) Heard(r Report) (highest uint64, gone bool)                                { panic(0) }
func (*Node) Reports() (all []Report, complete bool)                                    { panic(0) }
func (*Node) HearsLeader() bool                                                         { panic(0) }
func (*Node) Silent() (nodes []string)                                                  { panic(0) }
func (*Node) Identity() Identity                                                        { panic(0) }
func (*Node) Propose(ctx context.Context, commands ...*controlpb.Command) ([]control.Result, error) {
	panic(0)
}
func (*Node) Enqueue(commands ...*controlpb.Command) (*Pending, error)                  { panic(0) }
func (*Node) EnqueueFor(group string, commands ...*controlpb.Command) (*Pending, error) { panic(0) }
func (*Node) Confirm(ctx context.Context) error                                         { panic(0) }
func (*Node) View(ctx context.Context, read func(*control.State)) error                 { panic(0) }
func (*Node) AwaitApplied(ctx context.Context, index uint64) error                      { panic(0) }
func (*Node) Peek(read func(*control.State))                                            { panic(0) }
func (*Node) Observe(begin func(entryBytes int) (done func()))                          { panic(0) }
func (*Node) Now() int64                                                                { panic(0) }
func (*Node) Applied() uint64                                                           { panic(0) }
func (*Node) Ready() error                                                              { panic(0) }
func (*Node) Following() bool                                                           { panic(0) }
func (*Node) Done() <-chan struct{}                                                     { panic(0) }
func (*Node) Err() error                                                                { panic(0) }
func (*Node) Fail(err error)                                                            { panic(0) }
func (*Node) Close() error                                                              { panic(0) }

func Open(ctx context.Context, c Config, d Deps) (*Node, error) { panic(0) }

func OpenDiskless(ctx context.Context, c Config, d Deps, more DisklessDeps) (*Diskless, error) {
	panic(0)
}

func ParsePeers(entries []string) ([]Peer, error) { panic(0) }

type Peer struct {
	ID      string
	Address string
}

func (Peer) String() string { panic(0) }

type Pending struct {
	_ func() // unexported fields, which can't be compared
}

func (*Pending) Wait(ctx context.Context) ([]control.Result, error) { panic(0) }
func (*Pending) Done() <-chan struct{}                              { panic(0) }

func ReadIdentity(dir string) (Identity, error) { panic(0) }

type Report struct {
	RaftID  string
	Address string
	Last    uint64
	Rules   uint32
	Listens string
	*Addresses
}

func Restore(ctx context.Context, o RestoreOptions) (_ *Restored, err error) { panic(0) }

type RestoreOptions struct {
	Dir       string
	Diskless  bool
	NodeID    string
	Cluster   string
	Store     Claims
	Bucket    string
	Backup    io.Reader
	AcceptGap bool
	Pause     time.Duration
	Logger    *slog.Logger
}

type Restored struct {
	State      *control.State
	Identity   Identity
	From       uint32
	Taken      time.Time
	Missing    time.Duration
	Gap        string
	OpenEnded  bool
	Secrets    []byte
	JournalKey []byte
	Undone     []control.Undone
	Unread     []string
	_          func() // unexported fields, which can't be compared
}

func (*Restored) Begin()                         { panic(0) }
func (*Restored) Save(ctx context.Context) error { panic(0) }
func (*Restored) Close() error                   { panic(0) }

const RulesWait time.Duration = 600000000000

func SealedKeys(ctx context.Context, store Claims, cluster string) (id Identity, sealed []byte, err error) {
	panic(0)
}

type SecondClock func(context.Context) (time.Time, error)

type stateLog interface {
	Applied() uint64
	AwaitApplied(context.Context, uint64) error
	Backup(context.Context, io.Writer) error
	Confirm(context.Context) error
	Done() <-chan struct{}
	EnqueueFor(string, ...*controlpb.Command) (*Pending, error)
	Err() error
	Fail(error)
	Identity() Identity
	Now() int64
	Peek(func(*control.State))
	Propose(context.Context, ...*controlpb.Command) ([]control.Result, error)
}
