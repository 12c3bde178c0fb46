package standin

import (
	"cmp"
	"crypto/cipher"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/sched"
)

// Options configure a World. The zero value is valid.
type Options struct {
	Now       func() time.Time // nil: the machine's clock
	Moved     bool             // a test changes Now: signatures that are valid by the machine's clock are accepted too
	Region    string           // of new buckets; empty: us-east-1
	Partition string           // empty: aws
	Org       string           // organization of all accounts; empty: none
	MaxBytes  int64            // of all objects and parts; 0: 1 GiB
	MaxObject int64            // of one object; 0: 128 MiB

	// Observe is called for every request after the decision, on the goroutine that answers it. It may be nil.
	Observe func(Event)
}

// Event describes one request and its result.
type Event struct {
	At        time.Time
	Service   Service
	Principal string // ARN; empty: the request was not signed
	Action    string // such as s3:GetObject; the first one that was denied, or else the first that was needed
	Resource  string // ARN
	Status    int
	Code      string // error code; empty: the request succeeded
	By        string // what denied it, such as the statement's Sid
}

// Service is one of the simulated services.
type Service string

// The services.
const (
	S3  Service = "s3"
	STS Service = "sts"
	IAM Service = "iam" // it is down and slow together with STS
	KMS Service = "kms"
)

// Limits of a World in addition to those in Options.
const (
	maxCredentials = 20_000
	maxUploads     = 1_000
	maxBuckets     = 10_000 // and keys
	maxKey         = 1024
	maxForm        = 64 << 10 // body of a request to STS
	maxDocument    = 2 << 20  // XML body
)

// World has accounts, identities and buckets, and is the HTTP handler for requests to AWS. Its methods are safe for
// concurrent use.
type World struct {
	opts   Options
	sealer cipher.AEAD

	mu          sync.Mutex
	accounts    map[string]*account
	principals  map[string]*principal  // by ARN
	credentials map[string]*credential // by access key id
	buckets     map[string]*bucket
	keyPolicies map[string]policy.Document // by ARN
	bytes       int64                      // of all objects and parts
	outages     map[Service]outage
	issuer      issuer
}

type outage struct {
	down bool
	slow time.Duration
}

// New returns a World without accounts.
func New(o Options) *World {
	if o.Now == nil {
		o.Now = time.Now
	}
	o.Region = cmp.Or(o.Region, "us-east-1")
	o.Partition = cmp.Or(o.Partition, "aws")
	o.MaxBytes = cmp.Or(o.MaxBytes, 1<<30)
	o.MaxObject = cmp.Or(o.MaxObject, 128<<20)
	return &World{
		opts: o, sealer: newSealer(), accounts: map[string]*account{}, principals: map[string]*principal{}, credentials: map[string]*credential{},
		buckets: map[string]*bucket{}, keyPolicies: map[string]policy.Document{}, outages: map[Service]outage{},
	}
}

// Down makes a service close connections without a response, until it is called with false.
func (w *World) Down(s Service, down bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	t := w.outages[s]
	t.down = down
	w.outages[s] = t
}

// Slow makes a service wait before each response.
func (w *World) Slow(s Service, by time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	t := w.outages[s]
	t.slow = by
	w.outages[s] = t
}

// ServeHTTP answers requests to S3, STS, IAM and KMS. The request shows which of them it is for.
func (w *World) ServeHTTP(rw http.ResponseWriter, r *http.Request) {
	id := requestID()
	rw.Header().Set("Date", w.opts.Now().UTC().Format(http.TimeFormat))
	hosted := hostedBucket(r) != ""
	if document := w.wellKnown(r.URL.Path); document != nil && !hosted {
		rw.Header().Set("Content-Type", "application/json")
		_, _ = rw.Write(document) // the client may have disconnected
		return
	}
	service := S3
	if !hosted && r.URL.Path == "/" && (r.Method == http.MethodPost || r.URL.Query().Has("Action")) {
		service = STS
	}
	if strings.HasPrefix(r.Header.Get("X-Amz-Target"), kmsTarget) {
		service = KMS
	}
	w.delayOrAbort(service, r)
	e := &Event{At: w.opts.Now(), Service: service}
	status := &statusWriter{ResponseWriter: rw}
	var f *fault
	switch service {
	case KMS:
		if f = w.serveKMS(status, r, e); f != nil {
			respondJSON(status, f.status, map[string]string{"__type": f.code, "message": f.message})
		}
	case STS:
		rw.Header().Set("X-Amzn-Requestid", id)
		rw.Header().Set("Content-Type", "text/xml") // as in STS; some clients of GetCallerIdentity require it
		if f = w.serveSTS(status, r, e); f != nil {
			stsFault(status, f)
		}
	default:
		rw.Header().Set("X-Amz-Request-Id", id)
		if f = w.serveS3(status, r, e); f != nil {
			s3Fault(status, r, f)
		}
	}
	if f != nil {
		e.Code = f.code
	}
	if e.Status = status.status; e.Status == 0 {
		e.Status = http.StatusOK
	}
	if w.opts.Observe != nil {
		w.opts.Observe(*e)
	}
}

// delayOrAbort waits if the service is slow, and closes the connection if it is down.
func (w *World) delayOrAbort(s Service, r *http.Request) {
	w.mu.Lock()
	t := w.outages[s]
	w.mu.Unlock()
	if t.slow > 0 {
		sched.Pause(r.Context(), t.slow)
	}
	if t.down {
		panic(http.ErrAbortHandler)
	}
}

// statusWriter keeps the status for the event.
type statusWriter struct {
	http.ResponseWriter
	status int
}

func (w *statusWriter) WriteHeader(status int) {
	w.status = cmp.Or(w.status, status)
	w.ResponseWriter.WriteHeader(status)
}

// arn returns the ARN of a resource without a region.
func (w *World) arn(service, account, resource string) string {
	return strings.Join([]string{"arn", w.opts.Partition, service, "", account, resource}, ":")
}

// take reserves n bytes. It returns false if there is no room for them.
func (w *World) take(n int64) bool {
	if w.bytes+n > w.opts.MaxBytes {
		return false
	}
	w.bytes += n
	return true
}
