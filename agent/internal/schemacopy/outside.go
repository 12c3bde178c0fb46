package schemacopy

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/internal/certs"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/schema"
	"github.com/isthmusdata/isthmus/internal/schema/schemapb"
	"github.com/isthmusdata/isthmus/internal/source"
)

const (
	requestTimeout      = 5 * time.Second
	maxAnswerBytes      = 4 << 20
	maxListBytes        = 32 << 20 // of all pages
	guidsPath           = "/schemas/guids/"
	maxRedirects        = 3
	pageItems, maxItems = 1000, 200_000

	// A comparison or an import begins again after a fault. Without further tries, a long one would never get past a limit on requests.
	busyTries, busyPause = 4, time.Second
)

// outside reads a registry. Its errors are of the type *fault.
type outside struct {
	*source.Registry
	client *http.Client
	shown  atomic.Int64 // when it last listed a subject, in Unix nanoseconds
}

// errAbsent is the registry's own word that it lacks something. The 404 of a proxy or of a wrong path is another fault.
var errAbsent = &fault{public: "the registry lacks what was asked for", unfit: true}

func unfit(format string, args ...any) error {
	return &fault{public: fmt.Sprintf(format, args...), unfit: true}
}

func newOutside(r *source.Registry) *outside {
	return &outside{Registry: r, client: &http.Client{
		Timeout:   requestTimeout,
		Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: r.TLS(), MaxResponseHeaderBytes: 64 << 10, IdleConnTimeout: time.Minute},
		CheckRedirect: func(next *http.Request, via []*http.Request) error {
			if first := via[0].URL; len(via) > maxRedirects || next.URL.Scheme != first.Scheme || next.URL.Host != first.Host {
				return http.ErrUseLastResponse
			}
			return nil
		},
	}}
}

// send repeats a request while the registry, or its proxy, says that it is busy.
func (o *outside) send(request *http.Request) (*http.Response, error) {
	busy := []int{http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout}
	for try := 1; ; try++ {
		response, err := o.client.Do(request)
		if err != nil || try == busyTries || !slices.Contains(busy, response.StatusCode) {
			return response, err
		}
		response.Body.Close()
		if !sched.Pause(request.Context(), time.Duration(try)*busyPause) {
			return nil, request.Context().Err()
		}
	}
}

// get never quotes an answer in an error, because that may repeat the login.
func (o *outside) get(ctx context.Context, path string, into any) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, o.URL+path, nil)
	if err != nil {
		return &fault{public: "the registry's URL is invalid", cause: err}
	}
	request.Header.Set("Accept", "application/vnd.schemaregistry.v1+json, application/json")
	if login, err := o.Authorization(); err != nil {
		return &fault{public: "the agent can't read the file with the registry's login", cause: err}
	} else if login != "" {
		request.Header.Set("Authorization", login)
	}
	for name, value := range map[string]string{"target-sr-cluster": o.Cluster, "Confluent-Identity-Pool-Id": o.Pool} {
		if value != "" {
			request.Header.Set(name, value)
		}
	}
	var body []byte
	response, err := o.send(request)
	if err == nil {
		defer response.Body.Close()
		body, err = io.ReadAll(io.LimitReader(response.Body, maxAnswerBytes+1))
	}
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		cause, remedy := certs.Distrust(err, "check url", "name the authority's file with tls-ca")
		return &fault{public: "the registry's certificate " + cause + ": " + remedy, cause: err}
	} else if err != nil && strings.Contains(err.Error(), "remote error: tls") { // alerts have no exported type
		return &fault{public: "the registry refuses the TLS handshake: check tls-cert and tls-key", cause: err}
	} else if err != nil {
		return &fault{public: "the registry does not answer", cause: err}
	}
	var refusal struct {
		Code schema.Code `json:"error_code"`
	}
	switch status := response.StatusCode; {
	case status == http.StatusNotFound && json.Unmarshal(body, &refusal) == nil && refusal.Code/100 == http.StatusNotFound,
		status == http.StatusNotFound && strings.HasPrefix(path, guidsPath): // most registries have no GUIDs
		return errAbsent
	case status == http.StatusForbidden:
		return errForbidden
	case status == http.StatusUnauthorized:
		return &fault{public: "the registry refuses the agent's login with HTTP 401"}
	case status/100 == 3:
		return &fault{public: "the registry redirects to another address: put that into url"}
	case status != http.StatusOK:
		return &fault{public: fmt.Sprintf("the registry answers with HTTP %d", status)}
	case len(body) > maxAnswerBytes:
		return errLarge
	case json.Unmarshal(body, into) != nil:
		return errForeign
	}
	return nil
}

var (
	errForeign   = &fault{public: "the answer is not that of a schema registry: check url"}
	errForbidden = &fault{public: "the registry refuses the agent's login with HTTP 403", unfit: true}
	errLarge     = unfit("the registry's answer has more than %d MiB", maxAnswerBytes>>20)
)

// list reads all pages of a list. The path has a query. A registry may send fewer items than it is asked for, or ignore offset and limit.
func list[T comparable](ctx context.Context, o *outside, path string) (all []T, _ error) {
	for size := 0; len(all) <= maxItems && size <= maxListBytes; {
		var page []T
		if err := o.get(ctx, fmt.Sprintf("%s&offset=%d&limit=%d", path, len(all), pageItems), &page); err != nil {
			return nil, err
		}
		if len(page) == 0 || (len(all) > 0 && slices.Contains(page, all[0])) {
			return all, nil
		}
		all, size = append(all, page...), size+len(fmt.Sprint(page))
	}
	return nil, unfit("a list of the registry has more than %d items or %d MiB", maxItems, maxListBytes>>20)
}

// showsAny returns a fault if the registry lists no subject. Its 404 then proves nothing: Karapace answers a login without rights so.
// Without the empty prefix, Confluent would list the subjects of other contexts too.
func (o *outside) showsAny(ctx context.Context) error {
	if time.Since(time.Unix(0, o.shown.Load())) < pollInterval {
		return nil
	}
	var some []string
	if err := o.get(ctx, "/subjects"+withDeleted+"&subjectPrefix=&limit=1", &some); err != nil && !errors.Is(err, errLarge) {
		return err
	} else if err == nil && len(some) == 0 {
		return &fault{public: "the registry shows no subject at all: check the rights of the agent's login, and the context in url"}
	}
	o.shown.Store(time.Now().UnixNano())
	return nil
}

// uses returns the id that a tag has in the URL's context, and the versions with that id.
func (o *outside) uses(ctx context.Context, tag schema.Tag) (id int32, _ []version, _ error) {
	if id = tag.ID; id == 0 {
		type contextID struct {
			Context string
			ID      int32
		}
		var ids []contextID
		if err := o.get(ctx, guidsPath+tag.String()+"/ids", &ids); err != nil {
			return 0, nil, err
		}
		at := slices.IndexFunc(ids, func(x contextID) bool { return x.Context == o.Context() })
		if at < 0 {
			return 0, nil, errAbsent
		}
		id = ids[at].ID
	}
	versions, err := list[version](ctx, o, idPath(id)+"/versions"+withDeleted)
	return id, versions, err
}

// version is one version of a subject.
type version struct {
	Subject string
	Version int32
}

// Paths ask for deleted versions too, because records may still name them.
const withDeleted = "?deleted=true"

func versionsPath(subject string) string { return "/subjects/" + url.PathEscape(subject) + "/versions" }

func (v version) path() string {
	return fmt.Sprintf("%s/%d%s", versionsPath(v.Subject), v.Version, withDeleted)
}

func idPath(id int32) string { return fmt.Sprintf("/schemas/ids/%d", id) }

// bundle reads the schema at a path with all that it refers to. It also returns the id and the GUID in the answer, if it has them.
func (o *outside) bundle(ctx context.Context, path string) (_ *schemapb.Bundle, named schema.Tag, _ error) {
	w := walk{outside: o, seen: map[version]*schemapb.Schema{}}
	root, err := w.read(ctx, path, "")
	if err != nil {
		return nil, named, err
	}
	named = schema.Tag{ID: root.GetId(), GUID: schema.NewTag(0, root.GetGuid()).GUID}
	root.Id, root.Guid = 0, nil
	return &schemapb.Bundle{Schema: root, Imports: w.imports}, named, nil
}

// walk follows the references of one schema.
type walk struct {
	*outside
	seen    map[version]*schemapb.Schema // nil while it is being read
	imports []*schemapb.Schema
	bytes   int
}

// read takes the context in which references are meant, such as :.orders:, or "" for that of the URL.
func (w *walk) read(ctx context.Context, path, within string) (*schemapb.Schema, error) {
	var d struct {
		ID                       int32
		GUID, Schema, SchemaType string
		Metadata, RuleSet        json.RawMessage
		References               [schema.MaxReferences + 1]*schemapb.Reference // an array, so that further ones take no memory
	}
	if err := w.get(ctx, path, &d); err != nil {
		return nil, err
	}
	if d.Schema == "" {
		return nil, errForeign
	}
	s := &schemapb.Schema{Id: d.ID, Type: cmp.Or(d.SchemaType, schema.Avro), Text: d.Schema, Metadata: kept(d.Metadata), RuleSet: kept(d.RuleSet)}
	s.Guid, _ = hex.DecodeString(strings.ReplaceAll(d.GUID, "-", "")) // anything but 16 bytes counts as no GUID
	s.References = slices.Clone(slices.DeleteFunc(d.References[:], func(to *schemapb.Reference) bool { return to == nil }))
	if w.bytes += proto.Size(s); w.bytes > schema.MaxBundleBytes {
		return nil, unfit("it has more than %d MiB with its references", schema.MaxBundleBytes>>20)
	}
	for i, to := range s.GetReferences() {
		if !strings.HasPrefix(to.GetSubject(), ":.") {
			to.Subject = within + to.GetSubject()
		}
		id, err := w.follow(ctx, version{to.GetSubject(), to.GetVersion()})
		if err != nil {
			return nil, err
		}
		s.References[i] = &schemapb.Reference{Name: to.GetName(), Id: id}
	}
	return s, nil
}

var contextPrefix = regexp.MustCompile(`^:\.[^:]*:`)

// follow returns the number of a version among the imports.
func (w *walk) follow(ctx context.Context, v version) (int32, error) {
	switch s, seen := w.seen[v]; {
	case s != nil:
		return s.GetId(), nil
	case seen:
		return 0, unfit("its references form a circle")
	case len(w.seen) == schema.MaxReferences:
		return 0, unfit("it refers to more than %d schemas", schema.MaxReferences)
	}
	w.seen[v] = nil
	s, err := w.read(ctx, v.path(), contextPrefix.FindString(v.Subject))
	if errors.Is(err, errAbsent) {
		return 0, &fault{"it refers to a version that the registry lacks", fmt.Errorf("%d of subject %.200q", v.Version, v.Subject), true}
	} else if err != nil {
		return 0, err
	}
	w.seen[v], w.imports = s, append(w.imports, s)
	s.Id = int32(len(w.imports))
	return s.GetId(), nil
}

// kept returns metadata or rules as they are stored.
func kept(part json.RawMessage) string {
	var b bytes.Buffer
	if json.Compact(&b, part) != nil || b.String() == "null" || b.String() == "{}" {
		return ""
	}
	return string(bytes.ToValidUTF8(b.Bytes(), nil))
}
