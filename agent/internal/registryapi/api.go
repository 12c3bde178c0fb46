package registryapi

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/fair"
	"github.com/isthmusdata/isthmus/internal/kafka/aclgate"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/wire"
)

// Control is the part of the control plane that keeps schemas.
type Control interface {
	FindSchema(context.Context, *controlpb.FindSchemaRequest) (*controlpb.FindSchemaResponse, error)
	ListSubjects(context.Context, *controlpb.ListSubjectsRequest) (*controlpb.ListSubjectsResponse, error)
	SubmitSchema(context.Context, *controlpb.SubmitSchemaRequest) (*controlpb.SubmitSchemaResponse, error)
	ChangeSubject(context.Context, *controlpb.ChangeSubjectRequest) (*controlpb.ChangeSubjectResponse, error)
	ListTopicSchemas(context.Context, *controlpb.ListTopicSchemasRequest) ([]*controlpb.TopicSchemas, error)
}

// Deps are the dependencies of an API. All are required.
type Deps struct {
	ClusterID, Version string // of the Kafka cluster, and of the program

	Control    Control
	Reachable  func() error // returns why the control plane is away, or nil
	ACLs       *aclgate.Gate
	CacheBytes int
	Life       context.Context // ends with the agent
	Log        *slog.Logger
	Registerer prometheus.Registerer
}

// API implements wire.HTTPHandler.
type API struct {
	Deps
	routes map[string]methods
	cache  *cache
	turns  *fair.Gate // one at a time: by question, and by kind of work that needs much memory
	calls  *fair.Gate // by method, so that registrations don't hold up readers
	rate   *wire.RateLog

	requests, lookups *prometheus.CounterVec
	breaks            *prometheus.GaugeVec // has no value until it is known, so a restart looks like no new break
}

// The codes that only agents answer with.
const (
	noLevel     schema.Code = 40408
	invalidMode schema.Code = 42204
	storeError  schema.Code = 50001
)

const (
	contentType = "application/vnd.schemaregistry.v1+json"
	callsAtOnce = 8
	// retryPause is the wait after the control plane has said to ask again. Agents do that, because not all clients would.
	retryPause = 250 * time.Millisecond
)

// New returns an API. ConfirmGrants must run beside it.
func New(deps Deps) (*API, error) {
	a := &API{
		Deps: deps, routes: routes(), cache: newCache(deps.CacheBytes), turns: fair.NewGate(1), calls: fair.NewGate(callsAtOnce),
		rate: wire.NewRateLog(deps.Log, time.Minute),
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "isthmus_registry_requests_total",
			Help: "Requests to the schema registry, by HTTP status."}, []string{"status"}),
		lookups: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "isthmus_registry_cache_total",
			Help: "Uses of the cache of schemas by result: hit, miss, or stale if the control plane didn't answer."}, []string{"result"}),
		breaks: prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "isthmus_registry_recent_breaks",
			Help: "Changes of schemas in the last 14 days that may break readers, in topics that the group may read."}, nil),
	}
	for _, status := range []string{"200", "500", "503"} { // so that increase() sees the first one
		a.requests.WithLabelValues(status)
	}
	for _, result := range []string{"hit", "miss", "stale"} {
		a.lookups.WithLabelValues(result)
	}
	size := prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "isthmus_registry_cache_bytes", Help: "Memory of the cache of schemas."}, a.cache.size)
	r := deps.Registerer
	return a, errors.Join(r.Register(a.requests), r.Register(a.lookups), r.Register(a.breaks), r.Register(size))
}

// Answer implements wire.HTTPHandler.
func (a *API) Answer(ctx context.Context, in *wire.HTTPRequest) wire.HTTPAnswer {
	r := &request{API: a, ctx: ctx, in: in, query: in.URL.Query(), client: a.ACLs.HTTPClient(in)}
	serve, err := r.route()
	if err != nil {
		return a.failure(err)
	}
	var notYet error
	for {
		result, err := serve(r)
		switch code := schema.CodeOf(err); {
		case err == nil:
			return a.answer(http.StatusOK, result)
		case code == 0 && notYet != nil && ctx.Err() != nil:
			return a.failure(notYet)
		case code != schema.NotYet && code != schema.TooOften, !sched.Pause(ctx, retryPause):
			return a.failure(err)
		}
		notYet = err
	}
}

// Refuse implements wire.HTTPHandler.
func (a *API) Refuse(status int, reason string) wire.HTTPAnswer {
	return a.failure(&schema.Error{Code: schema.Code(status), Message: reason})
}

// failure turns every error into Confluent's codes.
func (a *API) failure(err error) wire.HTTPAnswer {
	code, message := schema.CodeOf(err), err.Error()
	if code == 0 {
		a.rate.Warn("request", "cannot answer a request for schemas", "error", err)
	}
	switch {
	case code != 0:
	case errors.Is(err, client.ErrDenied):
		code, message = schema.Forbidden, "the control plane refuses this agent. The agent's log says why"
	case errors.Is(err, client.ErrSuspended):
		code, message = schema.NotYet, "this agent's group is suspended after a restore of the cluster, until an operator resumes it: try again later"
	case unanswered(err):
		code, message = schema.NotYet, "the control plane does not answer: try again"
	default:
		code, message = storeError, "the request failed. The agent's log says why"
	}
	return a.answer(code.Status(), object{"error_code": code, "message": message})
}

// unanswered reports whether an error says nothing about the request.
func unanswered(err error) bool {
	return errors.Is(err, client.ErrUnavailable) || errors.Is(err, client.ErrSessionEnded) || errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled)
}

type object = map[string]any

// bareText is a result that is sent as it is.
type bareText string

func (a *API) answer(status int, result any) wire.HTTPAnswer {
	var body bytes.Buffer
	encoder := json.NewEncoder(&body)
	encoder.SetEscapeHTML(false)
	if text, ok := result.(bareText); ok {
		body.WriteString(string(text))
	} else if err := encoder.Encode(result); err != nil {
		return a.failure(err)
	} else {
		body.Truncate(body.Len() - len("\n")) // clients read a deleted version with Atoi
	}
	a.requests.WithLabelValues(strconv.Itoa(status)).Inc()
	return wire.HTTPAnswer{Status: status, ContentType: contentType, Body: body.Bytes()}
}
