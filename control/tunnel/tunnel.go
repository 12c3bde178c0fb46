package tunnel

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/singleflight"

	"github.com/isthmusdata/isthmus/control"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/awake"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/paced"
	"github.com/isthmusdata/isthmus/internal/fair"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// Backend is the leader's state and log.
type Backend interface {
	// Propose applies commands together and returns a result for each. After an error
	// the outcome is unknown, unless the error says more.
	Propose(ctx context.Context, cmds ...*controlpb.Command) ([]control.Result, error)
	// View reads the state after a check that this node leads.
	View(ctx context.Context, read func(*control.State)) error
	// Peek reads this node's state, which has all changes of the access config that the
	// node has applied.
	Peek(read func(*control.State))
}

var (
	// ErrUnsupported means that the tunnel does not support the API key or version.
	ErrUnsupported = errors.New("unsupported request")
	// ErrMalformed means that the body cannot be decoded or is too large.
	ErrMalformed = errors.New("malformed request")
	// ErrAway means that this node does not serve groups. The request can always be
	// repeated.
	ErrAway = errors.New("consumer groups are not served by this node now")
)

// Tunnel handles requests. It is safe for concurrent use.
type Tunnel struct {
	backend Backend
	cfg     Config
	log     *slog.Logger
	apis    map[int16]api
	awake   *awake.Clock // the coordinator's clock; each term reads it
	metrics *metrics
	rate    *wire.RateLog // logs refusals whose answers have no field for a text

	readers paced.Readers
	queuing *fair.Gate // see awaitQueue

	searches singleflight.Group // see findTopics
	matching *fair.Gate         // see findMatches
	large    *fair.Gate         // see awaitRoom

	onDenied    func(who access.Caller, key int16, what access.Call, reason string)
	onACLDenial func(who access.Caller, mode acl.Mode, d acl.Denial)
	ruleChanges changeRates

	topicChanges changeRates // see awaitTopicChanges

	users userChanges

	// altering has a place for each topic's name. A config change holds it while it reads and replaces the overrides.
	altering *fair.Gate
	// alteringOther is the same for other resources, which more callers may change. Each resource has one of the locks.
	alteringOther [64]sync.Mutex
	configChanges changeRates

	quorum func() ([]QuorumNode, error)

	mu   sync.Mutex
	term *term // nil: this node does not serve groups
}

// refusalLogInterval is the minimum time between two log lines about refusals of the
// same kind and group.
const refusalLogInterval = 10 * time.Second

// New returns a tunnel. It serves groups between Elected and Resigned, and other
// requests while its Backend does.
func New(b Backend, cfg Config, log *slog.Logger) *Tunnel {
	return &Tunnel{
		backend: b, cfg: cfg, log: log, apis: allAPIs(), awake: awake.Machine(), metrics: newMetrics(), rate: wire.NewRateLog(log, refusalLogInterval),
		queuing: fair.NewGate(queuedEntries * cfg.EntryBytes), matching: fair.NewGate(1), large: fair.NewGate(cfg.MaxRequestBytes),
		quorum: alone, altering: fair.NewGate(1),
	}
}

// OnDenied sets a function that is called for every denial, while the state is locked.
// Set it before the first call.
func (t *Tunnel) OnDenied(f func(who access.Caller, key int16, what access.Call, reason string)) {
	t.onDenied = f
}

// call is a decoded request with its sender.
type call struct {
	req  kmsg.Request
	from *controlpb.CallRequest
	who  access.Caller
	// forAgent means that the agent cleans up after a client, so ACLs don't apply.
	forAgent bool

	brokers map[int32]control.Broker // see broker

	rules  *access.ClientRules // see aclClient
	client acl.Client
	added  control.OwnerBudget // topics and partitions that the request adds

	replaces *controlpb.ProducerEpoch // set by initProducerID: the agent must send the request again and name this
}

// broker finds an agent of the caller's group by its node id.
func (c *call) broker(s *control.State, id int32) (control.Broker, bool) {
	if c.brokers == nil {
		c.brokers = s.Brokers(c.who.Group)
	}
	b, ok := c.brokers[id]
	return b, ok
}

// Call answers a request of who. It checks access for each part and never caches
// a decision.
func (t *Tunnel) Call(ctx context.Context, who access.Caller, r *controlpb.CallRequest) (*controlpb.CallResponse, error) {
	began := time.Now()
	ctx = fair.With(ctx, cmp.Or(who.Group, fair.Group(ctx)))
	leave, err := t.awaitRoom(ctx, len(r.GetBody()))
	if err != nil {
		return nil, err
	}
	defer leave()
	a, c, err := t.decode(r)
	if err != nil {
		t.metrics.count(kmsg.NameForKey(int16(r.GetKey())), "malformed")
		return nil, err
	}
	if c.who = who; a.parks { // it may wait for a request that waits for room
		leave()
	}
	resp, err := a.serve(t, ctx, c)
	name := kmsg.NameForKey(a.key)
	var body []byte
	if err == nil && c.replaces == nil {
		resp.SetVersion(c.req.GetVersion())
		body, err = wire.Append(nil, resp)
	}
	if !a.parks {
		t.metrics.seconds.WithLabelValues(name).Observe(time.Since(began).Seconds())
	}
	switch {
	case errors.Is(err, ErrAway):
		t.metrics.count(name, "away")
	case err != nil:
		t.metrics.count(name, "failed")
	case c.replaces != nil:
		t.metrics.count(name, "again")
		return &controlpb.CallResponse{Replaces: c.replaces}, nil
	default:
		t.metrics.count(name, "ok")
		return &controlpb.CallResponse{Body: body}, nil
	}
	return nil, fmt.Errorf("answer %s: %w", name, err)
}

// decode decodes a request. The size of the body limits the size of arrays.
func (t *Tunnel) decode(r *controlpb.CallRequest) (api, *call, error) {
	key, version := r.GetKey(), r.GetVersion()
	a, ok := t.apis[int16(key)]
	if !ok || key != int32(a.key) || version < int32(a.min) || version > int32(a.max) {
		return api{}, nil, fmt.Errorf("%w: key %d version %d", ErrUnsupported, key, version)
	}
	if len(r.GetBody()) > t.cfg.MaxRequestBytes {
		return api{}, nil, fmt.Errorf("%w: key %d: %d B, at most %d B are allowed", ErrMalformed, key, len(r.GetBody()), t.cfg.MaxRequestBytes)
	}
	req := kmsg.RequestForKey(a.key)
	if a.request != nil {
		req = a.request()
	}
	req.SetVersion(int16(version))
	err := req.ReadFrom(r.GetBody())
	if err == nil && a.request == nil { // other bodies have their own limits
		err = wire.CheckSize(req, len(r.GetBody()))
	}
	if err != nil {
		return api{}, nil, fmt.Errorf("%w: key %d version %d: %w", ErrMalformed, key, version, err)
	}
	mergeRepeats(req)
	// Descriptions of groups repeat these texts to other callers. A client id grows when the agent makes it valid UTF-8.
	if max(len(r.GetClientId()), len(r.GetClientHost())) > wire.MaxString {
		r.ClientId, r.ClientHost = safe(r.GetClientId()), safe(r.GetClientHost())
	}
	return a, &call{req: req, from: r}, nil
}

// text returns an optional string, or an empty one.
func text(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}

// optional returns nil for an empty string.
func optional(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}
