package agent

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/fetch"
	"github.com/isthmusdata/isthmus/iam/creds"
	"github.com/isthmusdata/isthmus/internal/meter"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/failing"
	"github.com/isthmusdata/isthmus/internal/objstore/metered"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/jobs"
	"github.com/isthmusdata/isthmus/produce"
)

// storesDeps is what stores needs from its agent.
type storesDeps struct {
	Deps
	Credentials Credentials
	Cluster     string // first part of every key
	Group       string
	Agent       string
	Meter       *meter.Meter
	Life        context.Context
	Spawn       func(func())                                                              // runs a part of the agent
	Issue       func(ctx context.Context, share, role string) (client.BucketToken, error) // asks the control plane for a token
	Active      func() bool                                                               // reports whether clients have fetched recently

	// Missing is called when a share is needed that the agent doesn't know. It must not wait.
	Missing func()
	// Unreachable is called when a bucket stops answering, and when it answers again.
	Unreachable func(share string, yes bool)
	// Denied is called when a bucket denies access, and with a nil error when it allows access again.
	Denied func(share, role string, why error)
	// Failing is called when a bucket can't be opened, or all uploads or all reads fail, and with "" when that ends. It must not wait.
	Failing func(share, role, reason string)
}

// stores are the buckets of an agent's shares. A bucket is opened at its first use, once for each role of the agent, with the
// credentials of that role.
type stores struct {
	storesDeps
	metrics     *metered.Metrics
	credMetrics *creds.Metrics
	current     atomic.Pointer[[]client.Share]

	following   sync.Mutex // held while incarnation and the shares change together
	incarnation uint32     // that has named the shares

	mu        sync.Mutex
	shares    map[string]client.Share
	encrypted map[string]bool // also of shares whose grant has ended in this session, because their stores stay open
	opened    map[shareRole]*openedStore
	unopened  map[shareRole]bool // the last attempt has failed
	refused   map[shareRole]refusal
	retired   []*openedStore // replaced, because the share's settings have changed; still in use, so closed at the end
}

type shareRole struct{ share, role string }

// settings are the settings of a share whose change requires a new connection.
type settings struct{ bucket, region, account, kmsKey, arn, externalID string }

type openedStore struct {
	*failing.Store
	access   *access
	watched  *watchedStore
	settings settings
	cancel   context.CancelFunc // ends the renewal of credentials and the checks of access
}

func newStores(deps storesDeps, shares []client.Share) (*stores, error) {
	metrics, err := metered.NewMetrics(deps.Registry)
	if err != nil {
		return nil, fmt.Errorf("register the metrics of object storage: %w", err)
	}
	credMetrics, err := creds.NewMetrics(deps.Registry)
	if err != nil {
		return nil, err
	}
	s := &stores{storesDeps: deps, metrics: metrics, credMetrics: credMetrics, shares: map[string]client.Share{}, opened: map[shareRole]*openedStore{}}
	s.unopened, s.refused, s.encrypted = map[shareRole]bool{}, map[shareRole]refusal{}, map[string]bool{}
	s.setShares(shares)
	return s, nil
}

// retire makes the next request to a share open its bucket again. Requests that use it now can finish.
func (s *stores) retire(key shareRole) {
	o := s.opened[key]
	o.cancel()
	o.access.ignoreDenials()
	o.watched.retire()
	o.Ignore(true)
	s.retired = append(s.retired, o)
	delete(s.opened, key)
}

// setShares sets the shares that are granted. A share's role and other settings can change, and a new incarnation can have it in another
// bucket. If an open share is no longer granted, requests to it fail; that is not reported as a loss of access.
func (s *stores) setShares(shares []client.Share) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.current.Store(&shares)
	clear(s.shares)
	for _, share := range shares {
		s.shares[share.Name], s.encrypted[share.Name] = share, share.Encrypted
	}
	for key := range s.unopened { // its settings may have changed, so the next request decides
		s.Failing(key.share, key.role, "")
	}
	clear(s.unopened)
	for key, r := range s.refused {
		if share, granted := s.shares[key.share]; granted && r.settings != settingsOf(share, s.roleOf(share, key.role)) {
			delete(s.refused, key)
			s.Failing(key.share, key.role, "")
		}
	}
	for key, o := range s.opened {
		share, granted := s.shares[key.share]
		if o.Ignore(!granted); !granted {
			o.access.ignoreDenials()
			continue
		}
		o.access.watchDenials()
		if o.settings != settingsOf(share, s.roleOf(share, key.role)) {
			s.retire(key)
		}
	}
}

// follow passes the shares of an incarnation to set, unless a later one has named its shares already. A late answer of the old control
// plane would otherwise send new segments to the old bucket.
func (s *stores) follow(incarnation uint32, set func([]client.Share), shares []client.Share) {
	s.following.Lock()
	defer s.following.Unlock()
	if incarnation >= s.incarnation {
		set(shares)
		s.incarnation = incarnation
	}
}

// beginSession is setShares after a login. A restore may have brought back a control plane of version 0.6, which would drop the secret
// of an encrypted segment and acknowledge its records. So nothing is remembered from earlier sessions.
func (s *stores) beginSession(shares []client.Share) {
	s.setShares(shares)
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.encrypted, func(share string, _ bool) bool { return !s.shares[share].Encrypted })
}

// granted returns the shares that are granted. It takes no lock, so the functions of storesDeps may call it.
func (s *stores) granted() []client.Share { return *s.current.Load() }

// isOpen reports whether the agent has used a share in a role.
func (s *stores) isOpen(share, role string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.opened[shareRole{share, role}] != nil
}

// isUnasked reports whether the group has not accepted its grants in a share.
func (s *stores) isUnasked(name string) bool {
	return slices.ContainsFunc(s.granted(), func(share client.Share) bool { return share.Name == name && share.Unasked })
}

// roleOf returns the IAM role that this agent assumes for a share, in one of its own roles.
func (s *stores) roleOf(share client.Share, role string) client.ShareRole {
	for _, r := range share.Roles {
		if r.Group == s.Group && r.Role == role {
			return r
		}
	}
	return client.ShareRole{Group: s.Group, Role: role}
}

func settingsOf(s client.Share, r client.ShareRole) settings {
	return settings{bucket: s.Bucket, region: s.Region, account: s.Account, kmsKey: s.KMSKey, arn: r.ARN, externalID: r.ExternalID}
}

// store returns the bucket of a share for a role, and opens it if necessary.
func (s *stores) store(ctx context.Context, name, role string) (*openedStore, error) {
	return s.open(ctx, name, role, true)
}

// tryStore is store for a test of a bucket that nothing needs yet. A failure is no fault of the agent: its grants may cover shares that
// are never used, and that name no IAM role.
func (s *stores) tryStore(ctx context.Context, name, role string) (*openedStore, error) {
	return s.open(ctx, name, role, false)
}

func (s *stores) open(ctx context.Context, name, role string, needed bool) (*openedStore, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := shareRole{name, role}
	if r, refused := s.refused[key]; refused {
		return nil, fmt.Errorf("%w: %w", objstore.ErrDenied, r.why)
	}
	if o := s.opened[key]; o != nil {
		return o, nil
	}
	share, ok := s.shares[name]
	if !ok {
		s.Missing() // the control plane allows a new grant at once, but the share comes with a heartbeat
		return nil, fmt.Errorf("share %q is not granted to this agent's group, or the grant has not reached the agent yet: %w", name, objstore.ErrDenied)
	}
	o, err := s.openShare(ctx, share, s.roleOf(share, role))
	if err != nil {
		if needed && !errors.Is(err, context.Canceled) {
			s.unopened[key] = true
			s.Failing(name, role, failing.Reason(err))
		}
		return nil, fmt.Errorf("open the bucket of share %s to %s: %w", name, role, err)
	}
	if s.unopened[key] {
		delete(s.unopened, key)
		s.Failing(name, role, "")
	}
	s.opened[key] = o
	return o, nil
}

func (s *stores) openShare(ctx context.Context, share client.Share, role client.ShareRole) (*openedStore, error) {
	spec, err := open.Parse(share.Bucket)
	if err != nil {
		return nil, err
	}
	by := open.Access{Region: share.Region, Owner: share.Account}
	if role.Role != "fetch" {
		by.KMSKey = share.KMSKey
	}
	life, cancel := context.WithCancel(s.Life)
	var provider *creds.Provider
	if spec.Scheme == "s3" {
		if provider, err = s.provider(ctx, share, role, s.credMetrics); err != nil {
			cancel()
			return nil, err
		}
		by.Credentials = provider
	}
	if err := s.cloudCredentials(life, spec, share, role, s.credMetrics, &by); err != nil {
		cancel()
		return nil, err
	}
	if err := s.narrowed(life, spec, share.Name, role.Role, s.credMetrics, &by); err != nil {
		cancel()
		return nil, err
	}
	bucket, err := s.Open(ctx, share.Bucket, by)
	if err != nil {
		cancel()
		return nil, err
	}
	if provider != nil {
		s.Spawn(func() { provider.Run(life) })
	}
	watched := watchBucket(s.Life, bucket, s.Spawn, func(unreachable bool) { s.Unreachable(share.Name, unreachable) })
	measured := metered.New(watched, s.metrics).For(s.Meter.Share(share.Name))
	counted := failing.Watch(measured, failing.Options{
		Life: life, Spawn: s.Spawn, Refused: readRefused, Notify: func(reason string) { s.Failing(share.Name, role.Role, reason) },
		ProbeKey: func() string { return probeKey(s.Cluster, s.Agent) },
		Denials:  role.Role == "jobs", // access reports those of the other roles
	})
	checked := newAccess(counted, accessDeps{
		Cluster: s.Cluster, Agent: s.Agent, Role: role.Role, Life: life, Spawn: s.Spawn, Active: s.Active,
		Share: share.Name, Group: s.Group, KMSKey: share.KMSKey, Canaries: measured,
		Notify: func(why error) { s.Denied(share.Name, role.Role, why) },
		Log:    s.Log.With("share", share.Name, "role", role.Role),
	})
	if spec.Remote() && role.Role == "fetch" {
		s.Spawn(checked.checkWhileIdle)
	}
	return &openedStore{Store: counted, access: checked, watched: watched, settings: settingsOf(share, role), cancel: cancel}, nil
}

// provider returns the credentials of a role. Without metrics they are not counted.
func (s *stores) provider(ctx context.Context, share client.Share, role client.ShareRole, metrics *creds.Metrics) (*creds.Provider, error) {
	o, err := s.Credentials.options(s.Cluster, share, role, s.Agent)
	if err != nil {
		return nil, err
	}
	o.Metrics, o.Log = metrics, s.Log
	if s.Wall != nil {
		o.Clock = creds.WallClock(s.Wall)
	}
	return creds.New(ctx, o)
}

// putOnly hides all methods of a store but those that the role produce needs.
type putOnly struct {
	objstore.Putter
	encrypted bool
}

// Encrypted implements produce.Uploader.
func (p putOnly) Encrypted() bool { return p.encrypted }

// getOnly hides all methods of a store but those that the role fetch needs.
type getOnly struct{ objstore.Getter }

// putter returns the bucket of a share, for objects to be stored there.
func (s *stores) putter(ctx context.Context, share string) (produce.Uploader, error) {
	o, err := s.store(ctx, share, "produce")
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return putOnly{o.access, s.encrypted[share]}, nil
}

// getter returns the bucket of a share, for objects to be read there.
func (s *stores) getter(share string) (fetch.Getter, error) {
	o, err := s.store(context.Background(), share, "fetch")
	if err != nil {
		return nil, err
	}
	return getOnly{o.access}, nil
}

// getMirrored reads from an object of a mirror that the agent copies. A denial concerns no client, so it doesn't take the agent out of
// service.
func (s *stores) getMirrored(ctx context.Context, object segment.Object, position, length int64) ([]byte, error) {
	for _, share := range s.granted() {
		if share.Name == object.Share && s.roleOf(share, "produce").ARN != "" && !s.namesRole(share, "fetch") {
			return nil, fmt.Errorf("the group has no role to read share %s: %w", share.Name, objstore.ErrDenied)
		}
	}
	o, err := s.store(ctx, object.Share, "fetch")
	if err != nil {
		return nil, err
	}
	return o.GetRange(ctx, segment.Key(s.Cluster, object), position, length)
}

func (s *stores) namesRole(share client.Share, role string) bool {
	return slices.ContainsFunc(share.Roles, func(r client.ShareRole) bool { return r.Group == s.Group && r.Role == role })
}

// jobsStore returns the bucket of a share, for work on its objects.
func (s *stores) jobsStore(ctx context.Context, share string) (jobs.Store, error) {
	o, err := s.store(ctx, share, "jobs")
	if err != nil {
		return nil, err
	}
	return o.Store, nil
}

// jobsStoreIn is jobsStore for a task of an incarnation, which a worker can get just before the agent has that incarnation's shares.
func (s *stores) jobsStoreIn(ctx context.Context, incarnation uint32, share string) (jobs.Store, error) {
	s.following.Lock()
	known := s.incarnation
	s.following.Unlock()
	if known < incarnation {
		return nil, fmt.Errorf("%w: the agent doesn't know yet where share %s is after the restore", objstore.ErrUnavailable, share)
	}
	return s.jobsStore(ctx, share)
}

func (s *stores) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, o := range s.opened {
		s.retired = append(s.retired, o)
	}
	for _, o := range s.retired {
		o.cancel()
		_ = o.Close() // no request is running, and Close writes nothing
	}
}
