package try

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/console"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/demo"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/demo/local"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/client/login"
	"github.com/isthmusdata/isthmus/control/node"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

func newDemo(forms console.Runner) *cobra.Command {
	var (
		duration time.Duration
		open     bool
		http     string
		user     firstUser
	)
	cmd := &cobra.Command{
		Use:   "demo",
		Short: "Run a demo of two accounts on one machine, with a live page",
		Long: `demo runs a control plane, two produce-only agents (group prod) and two fetch-only agents
(group analytics) in this process. They speak gRPC, gossip and Kafka over loopback. Each group is a
separate account. The accounts share only a bucket and the control plane. Agents log in by their AWS identity,
and reach the bucket by a role with the policy that isthmus iam policy prints. An S3 and an STS in this
process stand in for those of AWS and enforce the policies. The bucket is in memory and holds 1 GiB.

A member of analytics requests access, and the operator approves it.

A producer of game events and a consumer run against the agents. A thief who has the credentials of both
groups' agents tries forbidden requests every few seconds. The page follows individual events from one
account through the bucket to the other. It can kill agents, and revoke and restore the access of the analytics account.

analytics reads sign-ups only from a filtered mirror, without their email addresses. It may read the topic levels, which is in the same
objects. The thief fetches such an object whole, and can't decrypt the sign-ups in it.

To run commands against the demo, set ISTHMUS_PLAY=demo in another terminal. They then act as its operator, and read at an agent of analytics.
The demo fails if prod can't write, or if analytics can't read when --for ends.

The command exits with 1 if an acknowledged event was lost, duplicated or reordered, if an email address
reached analytics, or if one of the thief's attempts was allowed. With --for it waits until the consumer has
read every game event. Ctrl-C waits only a second for that, and reports the rest as unread.`,
		Example: "  isthmus demo\n  isthmus demo --user alice\n  isthmus demo --for 30s --open=false --output json",
	}
	out := cli.AddOutputFlag(cmd)
	units.DurationVar(cmd.Flags(), &duration, "for", 0, "how long to run; 0 is until interrupted")
	cmd.Flags().BoolVar(&open, "open", true, "open the page in a browser")
	cmd.Flags().StringVar(&http, "http", "127.0.0.1:0", "address of the page; it must be loopback")
	user.addFlags(cmd.Flags())
	cli.AddConfigFlags(cmd)
	cmd.RunE = cli.Configured(func(cmd *cobra.Command) (err error) {
		if err := errors.Join(usage.LoopbackOnly(http, "--http"), user.check()); err != nil {
			return usage.Error{Err: err}
		}
		quietUnlessAsked(cmd)
		logger, err := cli.NewLogger(cmd)
		if err != nil {
			return err
		}
		if err := play.Isolate(nil); err != nil { // a profile of the user must neither be used nor get in the way
			return err
		}
		dir, err := cli.Temporary.Make("isthmus-demo-")
		if err != nil {
			return fmt.Errorf("create a folder for the demo: %w", err)
		}
		defer func() { err = errors.Join(err, cli.Temporary.Remove(dir)) }()
		if err := user.keepPassword(dir); err != nil {
			return err
		}
		clients := demo.User{Name: user.name, Password: user.password, Settings: user.settings()}
		var cluster *demoCluster
		d, err := demo.Start(cmd.Context(), http, clients, logger, func(ctx context.Context, c demo.Control) (_ demo.Cluster, err error) {
			cluster, err = startDemoCluster(ctx, dir, c, user, forms, logger)
			return cluster, err
		})
		if err != nil {
			return cli.UnlessInterrupted(cmd.Context(), err, logger)
		}
		if withdraw, fault := d.Publish(cmd.Context(), dir, cluster.variables()); fault != nil { // the demo also runs without a home directory
			fmt.Fprintf(cmd.ErrOrStderr(), "note: commands in other terminals can't find this demo: %v\n", fault)
		} else {
			defer func() { err = errors.Join(err, withdraw()) }()
		}
		if open && !out.JSON() {
			cli.OpenBrowser(d.URL())
		}
		return d.Run(cmd.Context(), duration, demo.Output{
			Out: cmd.OutOrStdout(), Err: cmd.ErrOrStderr(), JSON: out.JSON(), Terminal: cli.IsTerminal(cmd.OutOrStdout()),
		})
	})
	return cmd
}

// quietUnlessAsked logs only errors unless --log-level is given, so that log lines don't bury the command's output.
func quietUnlessAsked(cmd *cobra.Command) {
	if flag := cmd.Flags().Lookup("log-level"); flag != nil && !flag.Changed {
		_ = flag.Value.Set("error") // a valid level
	}
}

// demoAdminLife is how long the certificate of the demo's operator is valid.
const demoAdminLife = 30 * 24 * time.Hour

// demoCluster is a local cluster to which agents and operators log in over TLS.
type demoCluster struct {
	*local.Cluster
	forms    console.Runner
	settings demo.Control
	user     firstUser
	log      *slog.Logger
	admin    string // folder of the operator's certificate
}

func startDemoCluster(ctx context.Context, dir string, c demo.Control, user firstUser, forms console.Runner, log *slog.Logger) (*demoCluster, error) {
	cluster, err := local.Start(ctx, local.Options{
		Dir: dir, Bucket: c.Bucket, Version: cli.Version, Log: log, Observe: c.Observe,
		Control: func(config *node.Config, deps *node.Deps) {
			config.Cluster, deps.Credentials = c.Cluster, c.Credentials
			config.Admission.STSRegions, config.Admission.STSEndpoint = []string{c.Region}, c.STS
		},
	})
	if err != nil {
		return nil, err
	}
	admin := filepath.Join(dir, "operator")
	if _, err := cli.WriteAdmin(ctx, local.DataDir(dir), "", admin, c.Admin, demoAdminLife); err != nil {
		return nil, errors.Join(err, cluster.Stop(ctx))
	}
	return &demoCluster{Cluster: cluster, settings: c, user: user, forms: forms, log: log, admin: admin}, nil
}

func (c *demoCluster) login() login.Config {
	l := login.Default()
	l.Addresses, l.CA = []string{c.ControlAddress()}, filepath.Join(c.admin, "ca.crt")
	return l
}

func (c *demoCluster) awsLogin(credentials aws.CredentialsProvider) login.Config {
	l := c.login()
	l.Method, l.Own = identity.MethodSigV4, identity.NewSigV4Source(credentials, c.settings.Region, time.Now)
	return l
}

func (c *demoCluster) operatorLogin() login.Config {
	l := c.login()
	l.Method, l.Cert, l.Key = identity.MethodMTLS, filepath.Join(c.admin, "admin.crt"), filepath.Join(c.admin, "admin.key")
	return l
}

// variables returns those with which commands log in as the demo's operator.
func (c *demoCluster) variables() map[string]string {
	l := c.operatorLogin()
	return c.user.variables(map[string]string{"control": c.ControlAddress(), "control-ca": l.CA, "login": l.Method, "login-cert": l.Cert, "login-key": l.Key})
}

// Operator implements demo.Cluster.
func (c *demoCluster) Operator() (*client.Client, error) {
	return cli.DialControl(new(c.operatorLogin()), c.log)
}

// Person implements demo.Cluster.
func (c *demoCluster) Person(credentials aws.CredentialsProvider) (*client.Client, error) {
	return cli.DialControl(new(c.awsLogin(credentials)), c.log)
}

// Dial implements demo.Cluster.
func (c *demoCluster) Dial(group string, role iam.Role, credentials aws.CredentialsProvider) (*client.Client, error) {
	l := c.awsLogin(credentials)
	config, err := l.Client(group, "stranger", []string{string(role)})
	if err != nil {
		return nil, err
	}
	return client.Dial(config, c.log, prometheus.NewRegistry())
}

// Start implements demo.Cluster.
func (c *demoCluster) Start(ctx context.Context, a demo.Agent) error {
	config := local.AgentConfig(a.Group, string(a.Role))
	config.Login = c.awsLogin(a.Credentials)
	config.Credentials.STSEndpoint, config.Credentials.Own = c.settings.STS, a.Credentials
	if a.Role == iam.Produce || a.Role == iam.Fetch {
		c.user.require(&config)
	}
	return c.Add(ctx, a.Name, config)
}

// Agents implements demo.Cluster.
func (c *demoCluster) Agents() []demo.AgentState {
	var all []demo.AgentState
	for _, a := range c.States() {
		all = append(all, demo.AgentState(a))
	}
	return all
}

// Stop implements demo.Cluster.
func (c *demoCluster) Stop(ctx context.Context) error {
	var faults []error
	for _, a := range c.States() {
		if a.Up {
			faults = append(faults, c.Kill(a.Name))
		}
	}
	return errors.Join(append(faults, c.Cluster.Stop(ctx))...)
}

// Console implements demo.Cluster.
func (c *demoCluster) Console() console.Config { return console.Config{Run: c.forms, Log: c.log} }
