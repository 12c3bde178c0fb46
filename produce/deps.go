package produce

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/internal/kafka/aclgate"
	"github.com/isthmusdata/isthmus/internal/kafka/redirect"
	"github.com/isthmusdata/isthmus/internal/meter"
	"github.com/isthmusdata/isthmus/internal/obs/tracing"
	"github.com/isthmusdata/isthmus/internal/schema/contract"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Deps are the dependencies of a Runner.
type Deps struct {
	Sequencer Sequencer
	// Uploader returns the store of a share. It may be called often and from many goroutines.
	Uploader func(ctx context.Context, share string) (Uploader, error)
	Log      *slog.Logger
	// Metrics may be nil.
	Metrics prometheus.Registerer
	// Meter counts requests and bytes by share; nil counts nothing.
	Meter *meter.Meter
	// Transactions finds the open transactions of clients before Produce version 12. If it is nil, they can't produce in transactions.
	Transactions Transactions
	// Wall is the clock for timestamps of records; nil: time.Now.
	Wall func() time.Time
	// Tracer adds spans to the traces of records; nil: tracing is off.
	Tracer *tracing.Tracer
	// Group is the name of the agent's group, for error messages.
	Group string
	// ACLs decide what clients may write. If ACLs is nil, clients may write everything.
	ACLs *aclgate.Gate
	// Peers is needed to relay batches. If it is nil, the agent uploads all batches itself.
	Peers Peers
	// Changes keeps the configs of topics current. If it is nil, Topics must keep them current itself.
	Changes Changes
	// Contracts has the schemas of topics with a contract; nil: such topics refuse all batches.
	Contracts *contract.Cache
	// HeldBack collects the producers that are slowed down by their own settings. It may be nil.
	HeldBack *HeldBack
	// Redirects sends clients to other agents; nil: none.
	Redirects *redirect.Server
}

// Changes applies changes of topics to the agent's cache. Its methods block the goroutine that reads the connection, so no later batch
// overtakes the waiting batch. The methods return within a few seconds, even if the control plane is unreachable.
type Changes interface {
	// KeepRecent returns when the agent has all changes of topics that are older than a second.
	KeepRecent(ctx context.Context)
	// CatchUp returns when the agent has all changes of topics that were made before the given time.
	CatchUp(ctx context.Context, since time.Time)
}

// Peers finds and reaches the agent to which this one relays batches.
type Peers interface {
	// Target returns the address of the agent to relay to, or "" if there is none. A chain of targets must never form a circle.
	Target() string
	// Healthy reports whether this agent reaches the control plane and its buckets.
	Healthy() bool
	Dial(ctx context.Context, address string) (net.Conn, error)
	// TLS has this agent's certificate. Its VerifyConnection accepts only agents that have the same rights to produce.
	TLS() *tls.Config
}

// Uploader is all that produce needs from object storage. PutNew tries once, and its errors wrap those of objstore. When it
// returns nil, every reader can read the object. It does not read body after it has returned.
type Uploader interface {
	PutNew(ctx context.Context, key string, body [][]byte, crc32c uint32) error
	// Encrypted reports whether new segments of the share must be encrypted.
	Encrypted() bool
}

// Sequencer is what produce needs from the control plane. The runner repeats each call until it succeeds. An error that wraps
// topic.ErrDenied means that the agent has no access. Waiting batches then get TOPIC_AUTHORIZATION_FAILED.
type Sequencer interface {
	// Commits opens a stream for the commits of a session, even one that has ended.
	Commits(ctx context.Context, session uint64) (CommitStream, error)
	// EndSession ends the session if it has not ended yet. When it returns nil, no further commit of that session can be
	// applied.
	EndSession(ctx context.Context, session uint64) error
	// Login returns a session that is newer than any that has ended.
	Login(ctx context.Context) (Session, error)
}

// Transactions finds the open transactions of producers. The answer comes from a read at the leader that started after the call. For each
// producer, the answer has the number of the transaction that is open in the producer's epoch, or the Kafka code with which to refuse the
// batch.
type Transactions interface {
	OpenTransactions(ctx context.Context, producers []segment.Producer) (numbers []uint64, codes []int16, err error)
}

// CommitStream sends commits and receives their replies, in the same order. One goroutine sends and another receives.
// Either may call Close, which ends both.
type CommitStream interface {
	Send(*segment.Commit) error
	Recv() (segment.Reply, error)
	Close() error
}

// Topics finds topics. An error that wraps topic.ErrUnknown or topic.ErrDenied, or that has a method KafkaCode() int16, is
// final. After any other error, clients try again. Lookup must return within a few seconds in any case, because it blocks
// the goroutine that reads the connection.
type Topics interface {
	Lookup(ctx context.Context, name string) (topic.Topic, error)
	// Forget makes the next Lookup ask the control plane.
	Forget(name string)
}
