package logins

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"runtime"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/internal/fair"
	"github.com/isthmusdata/isthmus/internal/kafka/scram"
	"github.com/isthmusdata/isthmus/internal/sched"
)

const (
	// rememberHashes is how long a hashed password is used again, and maxHashes how many of each kind are kept.
	rememberHashes = time.Hour
	maxHashes      = 1 << 14
	// maxHashJobs limits the passwords that wait to be hashed. One origin may have three quarters of what others leave.
	maxHashJobs = 4096
	// An origin is suspect after more than freeHashes wrong passwords, until it has sent none for suspectFor. It gets one
	// password hashed in each suspectPause, which takes a few percent of a processor. Remembered ones don't wait.
	freeHashes   = 64
	suspectFor   = time.Minute
	suspectPause = 100 * time.Millisecond
)

var errHashing = errors.New("too many PLAIN passwords wait to be hashed; clients that use SCRAM hash their own")

// hashInput is all that a salted password depends on.
type hashInput struct {
	mechanism  scram.Mechanism
	password   string
	salt       string
	iterations int
}

type hashKey [sha256.Size]byte

// hasher salts the passwords of PLAIN logins, which takes milliseconds each.
type hasher struct {
	secret []byte                   // for keys, so that no password is kept
	right  *recent[hashKey, []byte] // that the control plane has accepted. Guesses can't push these out
	tried  *recent[hashKey, []byte] // all others, so a client that repeats a wrong password costs nothing
	hashes prometheus.Counter

	mu      sync.Mutex
	idle    int // workers that may still be started
	jobs    map[hashKey]*hashJob
	queue   fair.Queue[*hashJob]
	origins *recent[string, *hashOrigin]
}

type hashJob struct {
	key     hashKey
	in      hashInput
	waiters int // guarded by the hasher's mu
	salted  []byte
	err     error
	done    chan struct{}
}

// hashOrigin is guarded by the hasher's mu.
type hashOrigin struct {
	wrong int       // passwords
	next  time.Time // when it may have the next one hashed, if it is suspect
}

func newHasher() *hasher {
	return &hasher{
		secret: []byte(rand.Text()), right: newRecent[hashKey, []byte](maxHashes, rememberHashes), tried: newRecent[hashKey, []byte](maxHashes, rememberHashes),
		idle: max(1, runtime.GOMAXPROCS(0)/4), jobs: map[hashKey]*hashJob{}, origins: newRecent[string, *hashOrigin](maxHashes, suspectFor),
		hashes: prometheus.NewCounter(prometheus.CounterOpts{Name: "isthmus_logins_hashes_total",
			Help: "PLAIN passwords that were hashed, because the agent did not remember them."}),
	}
}

func (h *hasher) keyOf(in hashInput) hashKey {
	mac := hmac.New(sha256.New, h.secret)
	mac.Write(fmt.Appendf(nil, "%d %d %x %s", in.mechanism, in.iterations, in.salt, in.password))
	return hashKey(mac.Sum(nil))
}

func (h *hasher) remembered(key hashKey) ([]byte, bool) {
	if salted, ok := h.right.get(key); ok {
		return salted, true
	}
	return h.tried.get(key)
}

// salted returns the salted password. Clients that send the same one at the same time share the work.
func (h *hasher) salted(ctx context.Context, origin string, in hashInput) ([]byte, error) {
	key := h.keyOf(in)
	if salted, ok := h.remembered(key); ok {
		return salted, nil
	}
	wait, ok := h.delay(origin)
	if sched.Pause(ctx, wait); !ok || ctx.Err() != nil {
		return nil, errHashing
	}
	job := h.submit(origin, key, in)
	if job == nil {
		return nil, errHashing
	}
	select {
	case <-job.done:
		return job.salted, job.err
	case <-ctx.Done():
		h.mu.Lock()
		defer h.mu.Unlock()
		job.waiters--
		return nil, errHashing
	}
}

// delay returns how long an origin must wait with a password. It returns false if that is too long for a login.
func (h *hasher) delay(origin string) (time.Duration, bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	o, ok := h.origins.get(origin)
	if !ok || o.wrong <= freeHashes {
		return 0, true
	}
	wait := max(0, time.Until(o.next))
	if wait > checkTimeout/2 {
		return 0, false
	}
	o.next = time.Now().Add(wait + suspectPause)
	return wait, true
}

// submit returns the job for a password, or nil if there is no room for one.
func (h *hasher) submit(origin string, key hashKey, in hashInput) *hashJob {
	h.mu.Lock()
	defer h.mu.Unlock()
	job := h.jobs[key]
	if job == nil {
		if !fair.Admits(h.queue.SizeOf(origin), 1, h.queue.Size(), maxHashJobs) {
			return nil
		}
		job = &hashJob{key: key, in: in, done: make(chan struct{})}
		h.jobs[key] = job
		h.queue.Push(origin, job, 1)
		if h.idle > 0 {
			h.idle--
			go h.work()
		}
	}
	job.waiters++
	return job
}

// work hashes passwords until none waits.
func (h *hasher) work() {
	for job := h.next(nil); job != nil; job = h.next(job) {
		var ok bool
		if job.salted, ok = h.remembered(job.key); !ok { // an earlier job may have ended just before this one was submitted
			h.hashes.Inc()
			if job.salted, job.err = job.in.mechanism.Salted(job.in.password, []byte(job.in.salt), job.in.iterations); job.err == nil {
				h.tried.put(job.key, job.salted)
			}
		}
		close(job.done)
	}
}

// next forgets a finished job, and returns one that a client still waits for. If there is none, the worker must end.
func (h *hasher) next(finished *hashJob) *hashJob {
	h.mu.Lock()
	defer h.mu.Unlock()
	if finished != nil {
		delete(h.jobs, finished.key)
	}
	for {
		job, ok := h.queue.Pop(1)
		if !ok {
			h.idle++
			return nil
		}
		if job.waiters > 0 {
			return job
		}
		delete(h.jobs, job.key)
	}
}

// confirm notes that a password was right.
func (h *hasher) confirm(in hashInput, salted []byte) {
	key := h.keyOf(in)
	if _, ok := h.right.get(key); !ok {
		h.right.put(key, salted)
	}
}

// blame notes that an origin has sent a wrong password.
func (h *hasher) blame(origin string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	o, ok := h.origins.get(origin)
	if !ok {
		o = &hashOrigin{}
	}
	o.wrong++
	h.origins.put(origin, o)
}
