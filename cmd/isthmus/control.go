package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/client/login"
	"github.com/isthmusdata/isthmus/control/server"
	"github.com/isthmusdata/isthmus/internal/clouds/issue"
	"github.com/isthmusdata/isthmus/internal/objstore"
	"github.com/isthmusdata/isthmus/internal/objstore/metered"
	"github.com/isthmusdata/isthmus/internal/obs"
	"github.com/isthmusdata/isthmus/internal/seal"
	"github.com/isthmusdata/isthmus/internal/usage"
)

// controlConfig is the configuration of a control node.
type controlConfig struct {
	server.Config
	HTTP      string // empty: none
	Health    string // the same, only for health checks of other machines
	Metrics   string // the same, only for Prometheus on other machines
	Admission admission
	Meta      metaRole
	// IssueTokens lets agents get tokens for buckets at Google and Azure.
	IssueTokens bool
	// Journal is async or sync, see docs/operate/configuration.md. SecretsKey encrypts the cluster's keys outside of the data directory.
	Journal, SecretsKey string

	listener net.Listener // for agents; nil: the node listens on Listen
	google   issue.Google // for tests
}

// Usage of the flags that control nodes and agents share.
const (
	healthUsage  = "address of /healthz and /readyz alone, in plain text, for load balancers and Kubernetes; default: none"
	metricsUsage = "address of /metrics alone, in plain text, for Prometheus on another machine; default: none"
)

const secretsKeyUsage = "key that encrypts the cluster's authority in the bucket and in backups: a file, or the ARN of a KMS key; without it they have no copy"

func defaultControlConfig() controlConfig {
	c := controlConfig{Config: server.Default(), HTTP: "127.0.0.1:7480", Journal: journalAsync}
	c.Cluster, c.Version = "isthmus", version
	return c
}

func newControl() *cobra.Command {
	config := defaultControlConfig()
	cmd := &cobra.Command{
		Use:   "control",
		Short: "Run the control plane, which orders records and keeps the index",
		Long: `control runs the control node of a cluster. It keeps its log in --data-dir. At its first start it claims
the cluster's prefix in the bucket, so that no other control plane can use it. Agents learn the bucket from it.

On loopback it accepts TLS and plain text, and until there is a binding it accepts every caller. On other
addresses it accepts only TLS, and every caller must log in. Its certificate comes from the cluster's own
authority, unless --tls-cert names another one.`,
		Example: "  isthmus control --data-dir ./control --bucket file:///var/lib/isthmus/bucket\n" +
			"  isthmus control --id 1 --data-dir ./control --bucket s3://my-bucket/streams --listen 10.0.0.1:7400 --secrets-key ./key --peers 1=10.0.0.1:7400,2=10.0.0.2:7400,3=10.0.0.3:7400\n" +
			"  isthmus control --data-dir ./control --bucket s3://my-bucket/streams --listen 0.0.0.0:7400 --advertise control.example\n" +
			"  isthmus control --data-dir ./control --bucket 's3://my-bucket/streams?region=eu-west-1'",
	}
	f := cmd.Flags()
	f.StringVar(&config.Raft.Dir, "data-dir", "", "folder for the log; without it the cluster is lost")
	f.StringVar(&config.BucketURL, "bucket", "", "URL of the bucket: s3://BUCKET/PREFIX?region=..., gs://BUCKET/PREFIX, azblob://CONTAINER/PREFIX?account=..., file:///DIR")
	f.StringVar(&config.Cluster, "cluster", config.Cluster, "name of the cluster, with which every key begins")
	f.StringVar(&config.Listen, "listen", config.Listen, "address for agents")
	f.StringVar(&config.HTTP, "http", config.HTTP, "address of metrics, health and profiles; empty: none")
	f.StringVar(&config.Health, "health", config.Health, healthUsage)
	f.StringVar(&config.Metrics, "metrics", config.Metrics, metricsUsage)
	f.StringVar(&config.Raft.NodeID, "id", config.Raft.NodeID, "id of this node")
	f.StringSliceVar(&config.Raft.Peers, "peers", nil, "all control nodes of the cluster, ID=HOST:PORT,..., with the address at which they reach each other; the same list for each; default: this node alone")
	f.StringVar(&config.JoinToken, "join-token", "", "token of isthmus control join, or a file with it, with which a node with an empty --data-dir joins a cluster")
	f.StringSliceVar(&config.Advertise, "advertise", nil, "more names and addresses of this node, for its certificate")
	f.StringSliceVar(&config.AgentAddresses, "advertise-address", nil, "HOST:PORT at which agents reach this node, if there are several; they learn it from the others; default: as --listen, or with the name in --peers")
	config.Admission.addFlags(f)
	config.Meta.addFlags(f)
	f.StringVar(&config.Journal, "journal", config.Journal, "async: the copy of the log in the bucket may be a second behind; sync: every answer waits for it")
	f.StringVar(&config.SecretsKey, "secrets-key", "", secretsKeyUsage)
	f.BoolVar(&config.IssueTokens, "issue-bucket-tokens", false, "issue short-lived tokens for shares at Google and Azure to agents with --credentials issued; this node's own identity needs access to their records")
	f.BoolVar(&config.Insecure, "insecure", false, "allow plain text on addresses that other machines can reach")
	f.BoolVar(&config.AutoCreate, "auto-create-topics", config.AutoCreate, "create a topic when a client asks for it by name")
	f.Int32Var(&config.DefaultPartitions, "num-partitions", config.DefaultPartitions, "partitions of a topic if its creator does not choose a number")
	addUnder(f, "Limits and times that most clusters never change:", func(f *pflag.FlagSet) { limitFlags(f, &config.Config) })
	addConfigFlags(cmd)
	cmd.RunE = configured(func(cmd *cobra.Command) error {
		logger, err := newLogger(cmd)
		if err != nil {
			return err
		}
		return runControl(cmd.Context(), config, logger)
	}, func(*cobra.Command) error { return config.check() })
	cmd.AddCommand(newControlStatus(), newControlConfirmClock(), newControlAdminCert(), newControlBackup(), newControlRestore(), newControlCheck(), newControlJoin(), newControlRemove(), newControlTransfer())
	return cmd
}

// Values of --journal.
const journalAsync, journalSync = "async", "sync"

// check reports every fault of the options at once.
func (c *controlConfig) check() error {
	var faults []error
	if c.HTTP != "" {
		faults = append(faults, usage.PlainText(c.HTTP, "--http", "keep it on loopback", c.Insecure))
	}
	if c.BucketURL != "" {
		faults = append(faults, checkBucket(c.BucketURL))
	}
	if least := server.Default().Raft.Limits.DeletionDelay; c.Raft.Limits.DeletionDelay < least {
		faults = append(faults, fmt.Errorf("--deletion-delay %s: at least %s, because agents may still read the objects", c.Raft.Limits.DeletionDelay, least))
	}
	if c.Journal != journalAsync && c.Journal != journalSync {
		faults = append(faults, fmt.Errorf("--journal %q: write async or sync", c.Journal))
	}
	return errors.Join(append(faults, c.Admission.check(), c.Meta.check(c.BucketURL), c.Validate())...)
}

func runControl(ctx context.Context, config controlConfig, log *slog.Logger) error {
	n, err := startControl(ctx, config, log, obs.NewRegistry(), openBucket)
	if err != nil {
		return unlessInterrupted(ctx, err, log)
	}
	select {
	case <-ctx.Done():
		log.Info("stopping")
	case <-n.node.Done():
	}
	stop, cancel := context.WithTimeout(context.Background(), drainTimeout)
	defer cancel()
	return n.stop(stop)
}

// controlNode is a running control node.
type controlNode struct {
	node  *server.Node
	up    atomic.Pointer[server.Node] // the same as node, for other goroutines
	waits atomic.Pointer[string]      // what the start waits for; nil: the bucket
	store objstore.Store
	renew context.CancelFunc // ends the renewal of credentials; nil: there is none

	http, health, metrics *obs.Server // nil: none
}

// readiness returns why the node is not ready. A node can wait long for its bucket.
func (n *controlNode) readiness() error {
	if node := n.up.Load(); node != nil {
		return node.Ready()
	}
	if what := n.waits.Load(); what != nil {
		return errors.New(*what)
	}
	return errors.New("waiting for the bucket to answer")
}

// warnings are what an operator should look at, while the node can do its work.
func (n *controlNode) warnings() []string {
	if node := n.up.Load(); node != nil {
		return node.Warnings()
	}
	return nil
}

func startControl(ctx context.Context, config controlConfig, log *slog.Logger, registry *prometheus.Registry, open storeOpener) (_ *controlNode, err error) {
	n := &controlNode{}
	defer func() {
		if err != nil {
			stop, cancel := context.WithTimeout(context.Background(), time.Second)
			defer cancel()
			err = errors.Join(err, n.stop(stop))
		}
	}()
	wall, err := testClock(log)
	if err != nil {
		return nil, err
	}
	if config.HTTP != "" { // before the node claims a prefix of the bucket, which it can't undo if the port is in use
		if n.http, err = obs.Serve(config.HTTP, registry, n.readiness, n.warnings); err != nil {
			return nil, err
		}
	}
	if config.Health != "" {
		if n.health, err = obs.ServeHealth(config.Health, n.readiness); err != nil {
			return nil, err
		}
	}
	if config.Metrics != "" {
		if n.metrics, err = obs.ServeMetrics(config.Metrics, registry); err != nil {
			return nil, err
		}
	}
	by, err := config.bucketAccess(ctx, n, registry, log)
	if err != nil {
		return nil, err
	}
	if n.store, err = open(ctx, config.BucketURL, by); err != nil {
		return nil, err
	}
	metrics, err := metered.NewMetrics(registry)
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(filepath.Dir(filepath.Clean(config.Raft.Dir)), 0o700); err != nil {
		return nil, fmt.Errorf("create the folder above --data-dir: %w", err)
	}
	deps := server.Deps{Waiting: func(what string) { n.waits.Store(&what) }, Listener: config.listener, Store: metered.New(n.store, metrics), Logger: log, Registerer: registry, Wall: wall}
	if config.IssueTokens {
		deps.BucketTokens = &bucketTokens{issue.Issuer{Google: config.google}}
	}
	if err := config.Admission.apply(&deps, config.Insecure, log); err != nil {
		return nil, err
	}
	if deps.CurrentRoots, err = currentRoots(config.Admission.ClientCAs, log); err != nil {
		return nil, err
	}
	if config.SecretsKey != "" {
		key, err := seal.Open(config.SecretsKey)
		if err != nil {
			return nil, err
		}
		deps.Seal, deps.Unseal = key.Seal, key.Unseal
	}
	if config.JoinToken, err = readJoinToken(config.JoinToken); err != nil {
		return nil, err
	}
	config.Raft.JournalSync, config.Raft.Join = config.Journal == journalSync, config.JoinToken != ""
	node, err := server.Start(ctx, config.Config, deps)
	if err != nil {
		return nil, err
	}
	n.node = node
	n.up.Store(node)
	return n, nil
}

func (n *controlNode) stop(ctx context.Context) error {
	var faults []error
	if n.node != nil {
		faults = append(faults, n.node.Stop(ctx))
	}
	for _, pages := range []*obs.Server{n.http, n.health, n.metrics} {
		if pages != nil {
			faults = append(faults, pages.Close(ctx))
		}
	}
	if n.renew != nil {
		n.renew()
	}
	if n.store != nil {
		faults = append(faults, n.store.Close())
	}
	return errors.Join(faults...)
}

// dialControl connects to the control plane as an operator.
func dialControl(login *login.Config, log *slog.Logger) (*client.Client, error) {
	config, err := login.Client("", "", nil)
	if err != nil {
		return nil, err
	}
	config.Patience, config.LeaveStrangers = operatorTimeout, true
	return client.Dial(config, log, prometheus.NewRegistry())
}

// statusJSON is the JSON of a status. The leader also has a name in lower case.
type statusJSON struct {
	client.Status
	LeaderID string `json:"leader"`
}

func nodeRole(n client.ControlNode) string {
	switch {
	case n.Leader:
		return ", leads"
	case !n.Voter:
		return ", is catching up"
	case n.Silent:
		return ", does not answer"
	}
	return ""
}

func newControlStatus() *cobra.Command {
	cmd := &cobra.Command{
		Use: "status", Short: "Show the control plane: leader, sizes, agents", Example: "  isthmus control status --control 127.0.0.1:7400",
		Long: `status shows what one control node knows: the leader, the sizes of the index, and each agent. To find out whether the whole cluster is
all right, run isthmus status.`,
	}
	return asOperator(cmd, func(ctx context.Context, o *operator, _ []string) error {
		s, err := o.client.Status(ctx)
		if err != nil {
			return err
		}
		if o.json {
			return o.print(statusJSON{s, s.Leader}, "", nil)
		}
		fmt.Fprintf(o.out, "cluster        %s (%s), incarnation %d\nleader         %s\napplied        %d\ntopics         %d with %d partitions\nindex          %d entries, %d segments, %d bytes live\nproducers      %d\n",
			s.Cluster, s.ClusterID, s.Incarnation, s.Leader, s.Applied, s.Topics, s.Partitions, s.IndexEntries, s.Segments, s.LiveBytes, s.Producers)
		if s.ClockFrozen {
			fmt.Fprintln(o.out, "clock          frozen: retention and expiry wait until you confirm the leader's clock (isthmus control confirm-clock)")
		}
		for _, g := range s.Garbage {
			fmt.Fprintf(o.out, "garbage        share %s: %d objects with %d bytes wait for deletion, the first may be deleted from %s on\n", g.Share, g.Objects, g.Bytes, g.Oldest.Format(time.RFC3339))
		}
		for _, warning := range s.Warnings {
			fmt.Fprintln(o.out, "warning       ", warning)
		}
		if len(s.Nodes) > 1 {
			for _, n := range s.Nodes {
				fmt.Fprintf(o.out, "node           %s at %s%s\n", n.ID, n.Address, nodeRole(n))
			}
		}
		rows := make([][]any, len(s.Agents))
		for i, a := range s.Agents {
			rows[i] = []any{a.Group, a.NodeID, a.Roles, a.Zone, a.KafkaAddress, a.Session}
		}
		return o.print(nil, "GROUP\tNODE\tROLES\tZONE\tKAFKA\tSESSION", rows)
	})
}

func newControlConfirmClock() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "confirm-clock",
		Short: "Confirm the leader's clock after a jump",
		Long: `confirm-clock says that the leader's clock is right. The control plane asks for that if, at an election, the
leader's clock differs from the cluster's time by more than a minute, and no second clock agrees with it.
Until then no records, producers and offsets expire. Everything else works.`,
		Example: "  date && isthmus control confirm-clock --control 127.0.0.1:7400",
	}
	return asOperator(cmd, func(ctx context.Context, o *operator, _ []string) error {
		now, err := o.client.ConfirmClock(ctx)
		if err != nil {
			return err
		}
		return o.print(map[string]any{"time": now}, "", [][]any{{"the leader's clock is confirmed: " + now.Format(time.RFC3339)}})
	})
}
