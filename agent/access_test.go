package agent

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/memstore"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/segment/canary"
)

// deniedStore denies access to certain keys, or to all.
type deniedStore struct {
	objstore.Store
	mu            sync.Mutex
	denied        map[string]bool // by key
	all           bool
	cause, hidden error // of a denied read, and of a missing object
	explained     bool  // of a denied read
	gets          map[string]int
}

func (s *deniedStore) GetRange(ctx context.Context, key string, position, length int64) ([]byte, error) {
	s.mu.Lock()
	s.gets[key]++
	denied := s.all || s.denied[key]
	s.mu.Unlock()
	if denied {
		return nil, &objstore.Error{Op: "get", Name: key, Class: objstore.ErrDenied, Cause: s.cause, Explained: s.explained}
	}
	b, err := s.Store.GetRange(ctx, key, position, length)
	if errors.Is(err, objstore.ErrNotFound) { // as S3 answers who may not list
		err = &objstore.Error{Op: "get", Name: key, Class: objstore.ErrDenied, Cause: s.hidden}
	}
	return b, err
}

func (s *deniedStore) deny(all bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.all = all
}

// TestCanaryTellsGoneFromRevoked: an object that is denied while the canary can be read does not exist (I7).
func TestCanaryTellsGoneFromRevoked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		life, end := context.WithCancel(t.Context())
		defer synctest.Wait()
		defer end()
		canaryTellsGoneFromRevoked(t, life)
	})
}

func canaryTellsGoneFromRevoked(t *testing.T, life context.Context) {
	s := &deniedStore{Store: memstore.Open(t.Name()), denied: map[string]bool{}, gets: map[string]int{}}
	put := func(key, body string) {
		t.Helper()
		b := [][]byte{[]byte(body)}
		if err := s.PutNew(life, key, b, objstore.Sum(b)); err != nil {
			t.Fatal(err)
		}
	}
	put("c/data/s/g/1", "x")
	notified := make(chan error, 10)
	active := true
	a := newAccess(s, accessDeps{
		Cluster: "c", Share: "s", Canaries: s, Agent: "a", Role: "fetch", Life: life, Spawn: func(f func()) { go f() }, Active: func() bool { return active },
		Notify: func(why error) { notified <- why }, Log: slog.New(slog.DiscardHandler),
	})
	// Until then, an answer about the canary is reused.
	nextAnswer := func() { time.Sleep(2 * time.Second) }
	get := func(key string) error {
		nextAnswer()
		_, err := a.GetRange(life, key, 0, -1)
		return err
	}
	idle := func() time.Time { return time.Now().Add(time.Hour) }
	// While there is no canary, a denial proves nothing.
	a.checkIdle(idle())
	put(CanaryKey("c"), policy.CanaryBody("c"))
	if err := get("c/data/s/g/1"); err != nil {
		t.Fatal(err)
	}
	if err := get("c/data/s/g/gone"); !errors.Is(err, objstore.ErrNotFound) {
		t.Errorf("denied, but the canary can be read: %v", err)
	}
	if len(notified) != 0 {
		t.Errorf("notified: %v", <-notified)
	}
	s.deny(true)
	for range 3 {
		if err := get("c/data/s/g/1"); !errors.Is(err, objstore.ErrDenied) {
			t.Errorf("denied like the canary: %v", err)
		}
	}
	if why := <-notified; !errors.Is(why, objstore.ErrDenied) {
		t.Errorf("notified of %v", why)
	}
	s.deny(false)
	if why := <-notified; why != nil { // after a probe
		t.Errorf("notified of %v", why)
	}
	nextAnswer()
	active = false
	before := s.gets[CanaryKey("c")]
	a.checkIdle(idle())
	if s.gets[CanaryKey("c")] != before {
		t.Error("the canary was read although no client fetches")
	}
	active = true
	s.deny(true)
	a.checkIdle(idle())
	if why := <-notified; !errors.Is(why, objstore.ErrDenied) {
		t.Errorf("idle, and notified of %v", why)
	}
	a.ignoreDenials()
	if why := <-notified; why != nil {
		t.Errorf("no longer granted, and notified of %v", why)
	}
	if len(notified) != 0 {
		t.Errorf("notified %d times more", len(notified))
	}
}

// TestADenialIsNoMissingObject: the cluster's canary can be read, unless the bucket is bare.
func TestADenialIsNoMissingObject(t *testing.T) {
	const record = "c/data/s/g/1"
	probe, byList := canary.WorkerKey("c", "s", "new"), errors.New("not authorized to perform: s3:ListBucket")
	marker, byKMS := segment.MarkerKey("c", "s"), errors.New("User: r is not authorized to perform: kms:Decrypt on resource: k")
	for name, c := range map[string]struct {
		encrypted, marked, probed, bare bool
		denied                          []string
		cause, hidden, want             error
		explained, shareDenied          bool
	}{
		"missing, with a marker":             {marked: true, want: objstore.ErrNotFound},
		"missing, with a probe":              {encrypted: true, probed: true, want: objstore.ErrNotFound},
		"missing or denied, without a probe": {encrypted: true, marked: true, want: objstore.ErrDenied},
		"missing, as AWS says":               {encrypted: true, hidden: byList, want: objstore.ErrNotFound},
		"missing, and no canary at all":      {encrypted: true, bare: true, hidden: byList, want: objstore.ErrNotFound},
		"a policy denies all":                {marked: true, denied: []string{marker, record}, cause: byKMS, want: objstore.ErrDenied, shareDenied: true},
		"the key denies, unmarked":           {encrypted: true, denied: []string{record}, cause: byKMS, want: objstore.ErrDenied},
		"one object has another key":         {marked: true, denied: []string{record}, cause: byKMS, want: objstore.ErrDenied},
		"a new key denies":                   {encrypted: true, marked: true, probed: true, denied: []string{probe, record}, cause: byKMS, want: objstore.ErrDenied, shareDenied: true},
		"the key is disabled": {
			encrypted: true, probed: true, denied: []string{probe, record}, cause: objstore.ErrKey, explained: true,
			want: objstore.ErrDenied, shareDenied: true,
		},
		"an earlier key is disabled": {
			encrypted: true, probed: true, denied: []string{record}, cause: objstore.ErrKey, explained: true, want: objstore.ErrDenied,
		},
		"one object is archived":    {marked: true, denied: []string{record}, explained: true, want: objstore.ErrDenied},
		"the marker has an old key": {encrypted: true, marked: true, probed: true, denied: []string{marker}, cause: byKMS, want: objstore.ErrNotFound},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := &deniedStore{Store: memstore.Open(t.Name()), denied: map[string]bool{}, gets: map[string]int{}, cause: c.cause, hidden: c.hidden}
				s.explained = c.explained
				for key, there := range map[string]bool{CanaryKey("c"): !c.bare, marker: c.marked, probe: c.probed, record: slices.Contains(c.denied, record)} {
					if body := [][]byte{[]byte(policy.CanaryBody("c"))}; there {
						if err := s.PutNew(t.Context(), key, body, objstore.Sum(body)); err != nil {
							t.Fatal(err)
						}
					}
				}
				for _, key := range c.denied {
					s.denied[key] = true
				}
				notified := make(chan error, 10)
				a := newAccess(s, accessDeps{
					Cluster: "c", Share: "s", Canaries: s, KMSKey: map[bool]string{true: "new"}[c.encrypted], Role: "fetch", Life: t.Context(), Spawn: func(f func()) { go f() },
					Notify: func(why error) { notified <- why },
				})
				_, err := a.GetRange(t.Context(), record, 0, -1)
				if !errors.Is(err, c.want) || (errors.Is(err, objstore.ErrNotFound) && errors.Is(err, objstore.ErrDenied)) {
					t.Errorf("got %v, want %v", err, c.want)
				}
				if time.Sleep(time.Hour); (len(notified) == 1) != c.shareDenied || len(notified) > 1 {
					t.Fatalf("notified %d times", len(notified))
				}
				if c.shareDenied {
					s.mu.Lock()
					clear(s.denied)
					s.mu.Unlock()
					if denied, later := <-notified, <-notified; denied == nil || later != nil {
						t.Errorf("notified of %v, and after the repair of %v", denied, later)
					}
				}
			})
		})
	}
}
