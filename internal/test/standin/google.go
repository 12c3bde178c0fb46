package standin

import (
	"crypto/rand"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"io"
	"mime"
	"mime/multipart"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/iam/clouds/cloudpolicy"
)

// Google stands in for Google Cloud Storage.
type Google struct {
	tokens

	state    sync.Mutex
	buckets  map[string]bucket
	bindings map[string][]googleBinding // by member
	owners   []string
	sessions map[string]*session // by upload_id
	keys     serviceKeys
	narrow   map[string]boundary // by token

	softDelete time.Duration // see ReportSoftDelete

	interval time.Duration        // see LimitWrites
	written  map[string]time.Time // when each object was last written, by bucket and key
}

// session is a resumable upload.
type session struct {
	bucket, key string
	onlyNew     bool
	body        []byte
	complete    bool
}

// NewGoogle returns a stand-in without buckets.
func NewGoogle() *Google {
	return &Google{
		buckets: map[string]bucket{}, bindings: map[string][]googleBinding{}, sessions: map[string]*session{}, narrow: map[string]boundary{},
		interval: time.Second, written: map[string]time.Time{},
	}
}

// LimitWrites sets the time in which one object can be written once. It is a second, as at Google. Tests that are about something else
// set it to 0, which means no limit.
func (g *Google) LimitWrites(interval time.Duration) {
	g.state.Lock()
	defer g.state.Unlock()
	g.interval = interval
}

// ReportSoftDelete sets the time for which buckets report that they keep deleted objects. They keep none.
func (g *Google) ReportSoftDelete(kept time.Duration) {
	g.state.Lock()
	defer g.state.Unlock()
	g.softDelete = kept
}

// AddBucket creates a bucket, unless it exists.
func (g *Google) AddBucket(name string) {
	g.state.Lock()
	defer g.state.Unlock()
	if g.buckets[name] == nil {
		g.buckets[name] = bucket{}
	}
}

// Allow gives a member what the policy grants, regardless of the members that the policy names.
func (g *Google) Allow(member string, p cloudpolicy.Google) error {
	bindings, err := googleBindings(p)
	if err != nil {
		return err
	}
	g.state.Lock()
	defer g.state.Unlock()
	bindings = slices.Concat(g.bindings[member], bindings)
	if err := checkConditions(bindings); err != nil {
		return err
	}
	g.bindings[member] = bindings
	return nil
}

// AllowAll gives a member all permissions in all buckets.
func (g *Google) AllowAll(member string) {
	g.state.Lock()
	defer g.state.Unlock()
	g.owners = append(g.owners, member)
}

// Deny takes all permissions from a member.
func (g *Google) Deny(member string) {
	g.state.Lock()
	defer g.state.Unlock()
	delete(g.bindings, member)
	g.owners = slices.DeleteFunc(g.owners, func(owner string) bool { return owner == member })
}

// googleError is an error response.
type googleError struct {
	status          int
	reason, message string
}

var (
	googleNoBucket = &googleError{http.StatusNotFound, "notFound", "The specified bucket does not exist."}
	googleExists   = &googleError{http.StatusPreconditionFailed, "conditionNotMet", "At least one of the pre-conditions you specified did not hold."}
)

// tooOften refuses a write of an object that was written just before. Google counts new objects, replaced ones and deletions, and
// looks at the condition of a request only afterwards.
func (g *Google) tooOften(bucket, key string) *googleError {
	name, now := bucket+"/"+key, time.Now()
	if last, known := g.written[name]; known && now.Sub(last) < g.interval {
		return &googleError{http.StatusTooManyRequests, rateLimit, fmt.Sprintf(
			"The object %s exceeded the rate limit for object mutation operations (create, update, and delete). Please reduce your request rate. See https://cloud.google.com/storage/docs/gcs429.", name)}
	}
	g.written[name] = now
	return nil
}

const rateLimit = "rateLimitExceeded"

func googleInvalid(format string, a ...any) *googleError {
	return &googleError{http.StatusBadRequest, "invalid", fmt.Sprintf(format, a...)}
}

// ServeHTTP implements http.Handler.
func (g *Google) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return // the client has disconnected
	}
	if r.URL.Path == tokenPath {
		g.serveToken(w, body)
		return
	}
	if r.URL.Path == exchangePath {
		g.exchange(w, body)
		return
	}
	if failed := g.serve(w, r, body); failed != nil {
		domain := "global"
		if failed.reason == rateLimit {
			domain = "usageLimits"
		}
		answer(w, failed.status, map[string]any{"error": map[string]any{
			"code": failed.status, "message": failed.message,
			"errors": []map[string]string{{"domain": domain, "reason": failed.reason, "message": failed.message}},
		}})
	}
}

func answer(w http.ResponseWriter, status int, v any) {
	w.Header().Set("Content-Type", "application/json; charset=UTF-8")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(v) // the client may have disconnected
}

func (g *Google) serve(w http.ResponseWriter, r *http.Request, body []byte) *googleError {
	g.state.Lock()
	defer g.state.Unlock()
	query := r.URL.Query()
	if id := query.Get("upload_id"); id != "" { // a secret that needs no token
		return g.resume(w, r, id, body)
	}
	member, known := g.caller(r)
	if !known {
		return &googleError{http.StatusUnauthorized, "authError", "Invalid Credentials"}
	}
	path, upload := strings.CutPrefix(r.URL.EscapedPath(), "/upload")
	path, storage := strings.CutPrefix(path, "/storage/v1/b/")
	name, key, objects := strings.Cut(path, "/o")
	key, err := url.PathUnescape(strings.TrimPrefix(key, "/"))
	if storage && !objects && r.Method == http.MethodGet && g.buckets[name] != nil {
		return googleCall{g, member, name, g.narrow[bearer(r)]}.settings(w)
	}
	if !storage || !objects || err != nil {
		return &googleError{http.StatusNotFound, "notFound", "Not Found"}
	}
	if g.buckets[name] == nil {
		return googleNoBucket
	}
	c := googleCall{g, member, name, g.narrow[bearer(r)]}
	switch {
	case upload && r.Method == http.MethodPost:
		return c.upload(w, r, body)
	case key == "" && r.Method == http.MethodGet:
		return c.list(w, query)
	case key != "" && r.Method == http.MethodDelete:
		return c.remove(w, key)
	case key != "" && r.Method == http.MethodGet:
		return c.get(w, r, key)
	}
	return &googleError{http.StatusMethodNotAllowed, "methodNotAllowed", "Method Not Allowed"}
}

// googleCall is a member's request to a bucket that exists.
type googleCall struct {
	*Google
	member, bucket string
	within         boundary // of the token
}

// needs returns an error unless the member has the permission. key is that of an object, or the prefix of a list.
func (c googleCall) needs(permission, key string) *googleError {
	granted := func(b googleBinding) bool { return b.allows(permission, c.bucket, key) }
	if (slices.Contains(c.owners, c.member) || slices.ContainsFunc(c.bindings[c.member], granted)) && c.within.allows(permission, c.bucket, key) {
		return nil
	}
	return &googleError{http.StatusForbidden, "forbidden", fmt.Sprintf(
		"%s does not have %s access to the Google Cloud Storage object. Permission '%s' denied on resource (or it may not exist).", c.member, permission, permission)}
}

// settings describes the bucket.
func (c googleCall) settings(w http.ResponseWriter) *googleError {
	if failed := c.needs("storage.buckets.get", ""); failed != nil {
		return failed
	}
	answer(w, http.StatusOK, map[string]any{
		"location": "EUROPE-WEST3", "softDeletePolicy": map[string]string{"retentionDurationSeconds": strconv.Itoa(int(c.softDelete.Seconds()))},
	})
	return nil
}

// find returns an object. A member that may not list objects doesn't learn that one is missing.
func (c googleCall) find(permission, key string) (object, *googleError) {
	if failed := c.needs(permission, key); failed != nil {
		return object{}, failed
	}
	o, found := c.buckets[c.bucket][key]
	if found {
		return o, nil
	}
	if failed := c.needs(googleList, key); failed != nil {
		return o, failed
	}
	return o, &googleError{http.StatusNotFound, "notFound", "No such object: " + c.bucket + "/" + key}
}

// described is the JSON of an object.
type described struct {
	Name    string     `json:"name"`
	Size    string     `json:"size,omitempty"`
	Updated *time.Time `json:"updated,omitempty"`
	CRC32C  string     `json:"crc32c,omitempty"`
}

func describe(key string, o object) described {
	return described{key, strconv.Itoa(len(o.body)), &o.modified, crc32c(o.body)}
}

func crc32c(body []byte) string {
	return base64.StdEncoding.EncodeToString(binary.BigEndian.AppendUint32(nil, crc32.Checksum(body, crc32.MakeTable(crc32.Castagnoli))))
}

func (c googleCall) get(w http.ResponseWriter, r *http.Request, key string) *googleError {
	o, failed := c.find(googleGet, key)
	if failed != nil {
		return failed
	}
	if r.URL.Query().Get("alt") != "media" {
		answer(w, http.StatusOK, describe(key, o))
		return nil
	}
	some, contentRange, status := part(r.Header.Get("Range"), o.body)
	if status == http.StatusRequestedRangeNotSatisfiable {
		return &googleError{status, "requestedRangeNotSatisfiable", "Request range not satisfiable"}
	}
	if contentRange != "" {
		w.Header().Set("Content-Range", contentRange)
	}
	w.Header().Set("X-Goog-Hash", "crc32c="+crc32c(o.body))
	w.Header().Set("Content-Length", strconv.Itoa(len(some)))
	w.WriteHeader(status)
	_, _ = w.Write(some)
	return nil
}

func (c googleCall) remove(w http.ResponseWriter, key string) *googleError {
	if _, failed := c.find(googleDelete, key); failed != nil {
		return failed
	}
	if failed := c.tooOften(c.bucket, key); failed != nil {
		return failed
	}
	delete(c.buckets[c.bucket], key)
	w.WriteHeader(http.StatusNoContent)
	return nil
}

func (c googleCall) list(w http.ResponseWriter, query url.Values) *googleError {
	if failed := c.needs(googleList, query.Get("prefix")); failed != nil {
		return failed
	}
	most := 1000
	if n, err := strconv.Atoi(query.Get("maxResults")); err == nil && n > 0 {
		most = min(n, most)
	}
	keys, next := c.buckets[c.bucket].page(query.Get("prefix"), max(query.Get("startOffset"), query.Get("pageToken")), most)
	page := struct {
		Items         []described `json:"items,omitempty"`
		NextPageToken string      `json:"nextPageToken,omitempty"`
	}{NextPageToken: next}
	for _, key := range keys {
		page.Items = append(page.Items, describe(key, c.buckets[c.bucket][key]))
	}
	answer(w, http.StatusOK, page)
	return nil
}

// mayStore asks for the permission to delete if there is an object, even if the condition of the request protects it.
func (c googleCall) mayStore(key string, onlyNew bool) *googleError {
	if failed := c.needs(googleCreate, key); failed != nil {
		return failed
	}
	if _, taken := c.buckets[c.bucket][key]; taken {
		if failed := c.needs(googleDelete, key); failed != nil {
			return failed
		}
		if onlyNew {
			return googleExists
		}
	}
	return nil
}

// upload stores an object of one request, or begins a resumable upload.
func (c googleCall) upload(w http.ResponseWriter, r *http.Request, body []byte) *googleError {
	query := r.URL.Query()
	onlyNew := query.Get("ifGenerationMatch") == "0"
	kind := query.Get("uploadType")
	var o described
	content := body
	switch kind {
	case "media":
		o.Name = query.Get("name")
	case "resumable":
		if err := json.Unmarshal(body, &o); err != nil {
			return googleInvalid("the description of the object: %v", err)
		}
	case "multipart":
		var err error
		if o, content, err = related(r.Header.Get("Content-Type"), body); err != nil {
			return googleInvalid("the parts of the request: %v", err)
		}
	default:
		return googleInvalid("unknown uploadType %q", kind)
	}
	if o.Name == "" {
		return googleInvalid("Required")
	}
	failed := c.mayStore(o.Name, onlyNew)
	if kind != "resumable" && (failed == nil || failed == googleExists) {
		if often := c.tooOften(c.bucket, o.Name); often != nil {
			return often
		}
	}
	if failed != nil {
		return failed
	}
	if kind == "resumable" {
		id := rand.Text()
		c.sessions[id] = &session{bucket: c.bucket, key: o.Name, onlyNew: onlyNew}
		scheme := "http://"
		if r.TLS != nil {
			scheme = "https://"
		}
		w.Header().Set("Location", scheme+r.Host+r.URL.Path+"?uploadType=resumable&upload_id="+id)
		w.WriteHeader(http.StatusOK)
		return nil
	}
	if o.CRC32C != "" && o.CRC32C != crc32c(content) {
		return googleInvalid("Provided CRC32C %q doesn't match calculated CRC32C %q.", o.CRC32C, crc32c(content))
	}
	stored := object{content, time.Now()}
	c.buckets[c.bucket][o.Name] = stored
	answer(w, http.StatusOK, describe(o.Name, stored))
	return nil
}

// related reads a request with two parts, the description of an object and its bytes.
func related(contentType string, body []byte) (o described, content []byte, err error) {
	_, params, err := mime.ParseMediaType(contentType)
	if err != nil {
		return o, nil, err
	}
	parts := multipart.NewReader(strings.NewReader(string(body)), params["boundary"])
	first, err := parts.NextPart()
	if err != nil {
		return o, nil, err
	}
	if err := json.NewDecoder(first).Decode(&o); err != nil {
		return o, nil, err
	}
	second, err := parts.NextPart()
	if err != nil {
		return o, nil, err
	}
	content, err = io.ReadAll(second)
	return o, content, err
}

const (
	granule         = 256 << 10 // the length of each request of an upload is a multiple of it, except for the last
	statusCancelled = 499
)

// resume continues a resumable upload.
func (g *Google) resume(w http.ResponseWriter, r *http.Request, id string, body []byte) *googleError {
	s := g.sessions[id]
	if s == nil || g.buckets[s.bucket] == nil {
		return &googleError{http.StatusNotFound, "notFound", "Not Found"}
	}
	if r.Method == http.MethodDelete {
		delete(g.sessions, id)
		w.WriteHeader(statusCancelled)
		return nil
	}
	var first, last, total int64
	header := r.Header.Get("Content-Range")
	n, _ := fmt.Sscanf(header, "bytes %d-%d/%d", &first, &last, &total)
	has := int64(len(s.body))
	switch {
	case s.complete:
	case n >= 2 && (first > has || last-first+1 != int64(len(body)) || (n == 2 && len(body)%granule != 0)):
		return googleInvalid("%s with %d bytes, after %d", header, len(body), has)
	case n >= 2:
		s.body = append(s.body, body[min(has-first, int64(len(body))):]...)
	default:
		if _, err := fmt.Sscanf(header, "bytes */%d", &total); err != nil {
			total = -1
		}
	}
	if n == 2 {
		total = -1
	}
	if !s.complete && total != int64(len(s.body)) {
		if len(s.body) > 0 {
			w.Header().Set("Range", fmt.Sprintf("bytes=0-%d", len(s.body)-1))
		}
		w.WriteHeader(http.StatusPermanentRedirect)
		return nil
	}
	if !s.complete {
		if failed := g.tooOften(s.bucket, s.key); failed != nil {
			return failed
		}
		if _, taken := g.buckets[s.bucket][s.key]; taken && s.onlyNew {
			return googleExists
		}
		if sum, found := strings.CutPrefix(r.Header.Get("X-Goog-Hash"), "crc32c="); found && sum != crc32c(s.body) {
			return googleInvalid("Provided CRC32C %q doesn't match calculated CRC32C %q.", sum, crc32c(s.body))
		}
		g.buckets[s.bucket][s.key] = object{s.body, time.Now()}
		s.complete = true
	}
	answer(w, http.StatusOK, describe(s.key, g.buckets[s.bucket][s.key]))
	return nil
}
