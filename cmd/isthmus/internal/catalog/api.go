package catalog

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/table"
)

// requestTimeout is shorter than engines wait, so that they show the catalog's reason.
const requestTimeout = 25 * time.Second

// maxField bounds the names, secrets and tokens that go to the control plane, in bytes. None that is valid is longer.
const maxField = 512

// controlPlane checks logins and grants.
type controlPlane interface {
	IssueTableToken(ctx context.Context, p client.TableProof) (client.TableToken, error)
	GrantedTables(ctx context.Context, q client.TableQuery) (client.GrantedTables, error)
}

// api answers the requests of engines.
type api struct {
	control controlPlane
	files   *files
	budgets *budgets
	url     string
	log     *slog.Logger
	m       *metrics
	now     func() time.Time
}

// answer is the body of a response, in parts, so that a metadata file isn't copied. Without parts, the status is 204.
type answer [][]byte

func encode(v any) (answer, error) {
	body, err := json.Marshal(v)
	return answer{body}, err
}

// refusal is an error as the protocol describes it. Engines choose their exception by status and kind, and show the message.
type refusal struct {
	status        int
	kind, message string
}

func (r *refusal) Error() string { return r.message }

var (
	errNoLogin = &refusal{http.StatusUnauthorized, "NotAuthorizedException",
		"the token is missing, has expired, or its login was deleted or rotated: give the engine the client id and secret from isthmus table login"}
	errReadOnly = &refusal{http.StatusForbidden, "ForbiddenException",
		"this catalog is read-only: the rows of a table are the records of its topic, so produce to the topic, or use isthmus table"}
	errNoRoute = &refusal{http.StatusNotFound, "NotFoundException",
		"this Iceberg REST catalog has no such route: /v1/config lists them, and the URL in an engine's settings ends before /v1"}
	errNoControl = &refusal{http.StatusServiceUnavailable, "ServiceUnavailableException", "the catalog can't ask its control plane: try again later"}
	errSuspended = &refusal{http.StatusServiceUnavailable, "ServiceUnavailableException",
		"access is suspended after a restore or in an incomplete upgrade of the cluster, until an operator acts: try again later"}
)

// handler returns the routes.
func (a *api) handler() http.Handler {
	mux := http.NewServeMux()
	var endpoints []string
	for _, route := range []struct {
		name, path string
		head       bool
		serve      func(*http.Request, *client.GrantedTables) (answer, error)
	}{
		{"namespaces", "/namespaces", false, a.listNamespaces},
		{"namespace", "/namespaces/{namespace}", true, a.loadNamespace},
		{"tables", "/namespaces/{namespace}/tables", false, a.listTables},
		{"table", "/namespaces/{namespace}/tables/{table}", true, a.loadTable},
		{"credentials", "/namespaces/{namespace}/tables/{table}/credentials", false, a.loadCredentials},
	} {
		mux.Handle("GET /v1"+route.path, a.route(route.name, a.withGrants(route.serve)))
		if endpoints = append(endpoints, "GET /v1/{prefix}"+route.path); route.head {
			endpoints = append(endpoints, "HEAD /v1/{prefix}"+route.path)
		}
	}
	mux.Handle("GET /v1/config", a.route("config", a.withGrants(func(*http.Request, *client.GrantedTables) (answer, error) {
		return encode(map[string]any{"defaults": struct{}{}, "overrides": struct{}{}, "endpoints": endpoints})
	})))
	mux.Handle("POST /v1/oauth/tokens", a.route(tokensRoute, a.issueToken))
	mux.Handle("/", a.route("other", func(_ http.ResponseWriter, r *http.Request) error {
		if r.Method == http.MethodGet || r.Method == http.MethodHead || !strings.HasPrefix(r.URL.Path, "/v1/") || strings.HasSuffix(r.URL.Path, "/oauth/tokens") {
			return errNoRoute
		}
		return errReadOnly
	}))
	return mux
}

// route counts the requests of a route, and turns its errors into responses. It is the only place that does.
func (a *api) route(name string, serve func(http.ResponseWriter, *http.Request) error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		began := time.Now()
		ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), requestTimeout) // a caller that hangs up still pays for a wrong login
		defer cancel()
		status := http.StatusOK
		if err := serve(w, r.WithContext(ctx)); err != nil {
			status = a.refuse(w, name, err)
		}
		a.m.requests.WithLabelValues(name, strconv.Itoa(status)).Inc()
		a.m.seconds.WithLabelValues(name).Observe(time.Since(began).Seconds())
	}
}

func (a *api) refuse(w http.ResponseWriter, route string, err error) (status int) {
	why := errNoControl
	if errors.Is(err, client.ErrSuspended) {
		why = errSuspended
	} else if !errors.As(err, &why) {
		a.log.Debug("cannot answer an engine", "route", route, "error", err) // Catalog.announce warns, once
	}
	var body any = map[string]any{"error": map[string]any{"message": why.message, "type": why.kind, "code": why.status}}
	if route == tokensRoute {
		body = oauthError(why)
	}
	switch why.status {
	case http.StatusTooManyRequests, http.StatusServiceUnavailable:
		w.Header().Set("Retry-After", "1")
	case http.StatusUnauthorized:
		w.Header().Set("WWW-Authenticate", "Bearer")
	}
	if why.status == http.StatusUnauthorized || route == "other" {
		w.Header().Set("Connection", "close") // strangers keep no idle connections
	}
	parts, _ := encode(body) // strings and numbers
	respond(w, why.status, parts)
	return why.status
}

func respond(w http.ResponseWriter, status int, parts answer) {
	h, size := w.Header(), 0
	h.Set("Cache-Control", "no-store")
	if len(parts) == 0 {
		w.WriteHeader(http.StatusNoContent)
		return
	}
	for _, part := range parts {
		size += len(part)
	}
	h.Set("Content-Type", "application/json")
	h.Set("Content-Length", strconv.Itoa(size))
	h.Set("X-Content-Type-Options", "nosniff")
	w.WriteHeader(status)
	for _, part := range parts {
		w.Write(part) //nolint:errcheck // the engine is gone
	}
}

func bearerOf(r *http.Request) string {
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "Bearer") {
		return ""
	}
	return field(strings.TrimSpace(token))
}

// field makes a text fit for the control plane. What it changes was no valid name, secret or token before, and is none afterwards.
func field(text string) string {
	return strings.ToValidUTF8(text[:min(len(text), maxField)], "?")
}

// withGrants asks the control plane what the request's token may read of what the request names.
func (a *api) withGrants(serve func(*http.Request, *client.GrantedTables) (answer, error)) func(http.ResponseWriter, *http.Request) error {
	return func(w http.ResponseWriter, r *http.Request) error {
		q := client.TableQuery{Token: bearerOf(r), Namespace: nameOf(r, "namespace"), Table: nameOf(r, "table")}
		q.Load = q.Table != "" && r.Method == http.MethodGet
		p, from := proofOf("", "", q.Token), a.budgets.addressOf(r)
		done, err := a.budgets.admit(p, from, a.now())
		if err != nil {
			return err
		}
		defer done()
		granted, err := client.GrantedTables{}, client.ErrTableLogin
		if q.Token != "" {
			granted, err = a.control.GrantedTables(r.Context(), q)
		}
		if errors.Is(err, client.ErrTableLogin) {
			a.budgets.failed(p, from, a.now())
			return errNoLogin
		} else if err != nil {
			return err
		}
		a.budgets.accepted(p, table.GroupOfLogin(granted.Login))
		parts, err := serve(r, &granted)
		if err == nil {
			respond(w, http.StatusOK, parts)
		}
		return err
	}
}

// nameOf returns a name from the path. Names are in lower case, and engines pass on what people type.
func nameOf(r *http.Request, wildcard string) string {
	return strings.ToLower(field(r.PathValue(wildcard)))
}
