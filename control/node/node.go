package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/control/server"
	"github.com/isthmusdata/isthmus/iam/clouds/issue"
	"github.com/isthmusdata/isthmus/internal/certs/expiry"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/failing"
	"github.com/isthmusdata/isthmus/internal/objstore/metered"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/obs"
)

// Deps is what a control node gets from its process. Log and Registry are required.
type Deps struct {
	Log         *slog.Logger
	Registry    *prometheus.Registry
	Open        func(ctx context.Context, url string, by open.Access) (objstore.Store, error) // opens the bucket; nil: by its URL
	Wall        func() time.Time                                                              // the time of day; nil: time.Now
	Listener    net.Listener                                                                  // for agents; nil: the node listens on Config.Listen
	Credentials aws.CredentialsProvider                                                       // the node's own; nil: as the AWS SDK finds them
	ParseAccess func(text []byte, cluster string) (*controlpb.AccessFile, error)              // reads the file of Config.Access
	Google      *http.Client                                                                  // for Google's token service; nil: the library's
}

// Node is a running control node.
type Node struct {
	server      atomic.Pointer[server.Node] // nil until it has started
	waiting     atomic.Pointer[string]      // what the start waits for; nil: the bucket
	holds       []func() error              // keep /startupz from passing, and must not block; complete before server is set
	publishing  sync.WaitGroup              // of the pin
	routes      obs.Servers
	closeBucket func() error // nil until the bucket is open
}

// Start starts a control node. It waits for the bucket until ctx ends. The node is ready once the cluster has a leader.
func Start(ctx context.Context, config Config, deps Deps) (*Node, error) {
	n := &Node{}
	if err := n.start(ctx, config, deps); err != nil {
		stop, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		return nil, errors.Join(err, n.Stop(stop))
	}
	return n, nil
}

func (n *Node) start(ctx context.Context, config Config, deps Deps) error {
	// This comes first, because the node could not undo its claim to a prefix of the bucket if a port were in use.
	if err := n.serveHTTP(config, deps.Registry); err != nil {
		return err
	}
	bucket, by, closeBucket, err := openBucket(ctx, config, deps)
	if err != nil {
		return err
	}
	n.closeBucket = closeBucket
	if config.Raft.Diskless {
		config.Raft.Dir = ""
	} else if err := os.MkdirAll(filepath.Dir(filepath.Clean(config.Raft.Dir)), 0o700); err != nil {
		return fmt.Errorf("create the folder above --data-dir: %w", err)
	}
	life, endProbes := context.WithCancel(context.WithoutCancel(ctx))
	n.closeBucket = func() error {
		endProbes()
		n.publishing.Wait()
		return closeBucket()
	}
	parts, err := serverDeps(life, config, deps, bucket)
	if err != nil {
		return err
	}
	config.KeyInDataDir = keyInDataDir(config)
	key, err := openSecretsKey(ctx, config, parts.Store, deps.Log)
	if err != nil {
		return err
	}
	if key != nil {
		parts.Seal, parts.Unseal = key.Seal, key.Unseal
	}
	parts.Waiting = func(what string) { n.waiting.Store(&what) }
	config.Raft.Join = config.JoinToken != ""
	started, err := server.Start(ctx, config.Config, parts)
	if err != nil {
		return err
	}
	n.holds = append(n.holds, started.AccessFileReady) // first, because the pin's metadata must show its result
	if config.PublishPin || config.reportsAccess() {
		p := &pinPublisher{node: started, certificate: parts.Certificate, config: config, bucket: bucket, by: by, log: deps.Log}
		n.holds = append(n.holds, p.published)
		n.publishing.Go(func() { p.run(life) })
	}
	n.server.Store(started)
	return nil
}

// serverDeps builds what the server is handed. Probes of the bucket end with life.
func serverDeps(life context.Context, config Config, deps Deps, bucket objstore.Store) (server.Deps, error) {
	metrics, err := metered.NewMetrics(deps.Registry)
	if err != nil {
		return server.Deps{}, err
	}
	d := server.Deps{Listener: deps.Listener, Logger: deps.Log, Registerer: deps.Registry, Wall: deps.Wall, ParseAccess: deps.ParseAccess}
	var fault atomic.Value
	fault.Store("")
	d.BucketFault = func() string { return fault.Load().(string) }
	d.Store = failing.Watch(metered.New(bucket, metrics), failing.Options{
		Life: life, Spawn: func(f func()) { go f() }, Notify: func(reason string) { fault.Store(reason) }, Denials: true,
	})
	if config.IssueTokens {
		d.BucketTokens = &bucketTokens{issue.Issuer{Google: issue.Google{Client: deps.Google}}}
	}
	spec, err := open.Parse(config.BucketURL)
	if err != nil {
		return server.Deps{}, err
	}
	d.Certificates = expiry.New(deps.Wall)
	d.Certificates.AddEnvironment()
	d.Certificates.Add(func() []expiry.Set { return expiry.Bucket(spec.CAFile()) })
	if err := config.Admission.apply(&d, config.Insecure, deps.Log); err != nil {
		return server.Deps{}, err
	}
	return d, nil
}

// Server returns the node's server, which knows its addresses, its pin and its state.
func (n *Node) Server() *server.Node { return n.server.Load() }

// Stop stops a node gracefully.
func (n *Node) Stop(ctx context.Context) error {
	var faults []error
	if s := n.Server(); s != nil {
		faults = append(faults, s.Stop(ctx))
	}
	faults = append(faults, n.routes.Close(ctx))
	if n.closeBucket != nil {
		faults = append(faults, n.closeBucket())
	}
	return errors.Join(faults...)
}
