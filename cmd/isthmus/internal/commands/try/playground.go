package try

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/shares"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/demo/local"
	"github.com/isthmusdata/isthmus/control/client/login"
	"github.com/isthmusdata/isthmus/control/node"
	"github.com/isthmusdata/isthmus/control/raft"
	"github.com/isthmusdata/isthmus/internal/objstore/open"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// playgroundGroup is the group of a playground without accounts. Its agent has every role.
const playgroundGroup = "playground"

const (
	playgroundHeartbeat = 100 * time.Millisecond
	playgroundPoll      = 500 * time.Millisecond // so that a new table has its rows before the user has typed a query
)

func newPlayground() *cobra.Command {
	p := playground{registry: cli.RegistryURL()}
	cmd := &cobra.Command{
		Use:   "playground",
		Short: "Run an empty cluster in one process, to try things",
		Long: `playground runs a control plane, an agent with every role and a catalog of tables, on loopback. With --dir it keeps its data.
Without --dir it deletes everything when it stops.

With --accounts it simulates AWS accounts, with its own S3, STS and IAM, so that you can try isthmus invite and isthmus join. The first
account owns the cluster and the bucket. After export ISTHMUS_PLAY=NAME, isthmus acts as that account in that terminal, and ignores your
own AWS credentials and contexts.

With --groups it also runs an agent for each of these groups, at the ports after that of --kafka. They need no invitation, and their
clients can write and read only what you allow with isthmus grant create. The playground's own group has grants for all topics.

With --user all clients must log in, as they would in production. It prints their settings.

With --standby it runs a cluster in two regions instead, as several processes, so that you can try isthmus standby switch.

In a container, listen on all addresses, and use --advertise to tell clients where the published port is.

With --listen agents on other machines can join over TLS. It prints the command for one agent. All
machines must reach the bucket, so name it with --bucket s3://...`,
		Example: `  isthmus playground
  isthmus playground --accounts shop,analytics,ads
  isthmus playground --dir ./play --groups shop,analytics,ads
  isthmus playground --user alice
  isthmus playground --standby
  isthmus playground --source prod=prod.yaml
  isthmus playground --kafka 0.0.0.0:9092 --insecure --advertise localhost
  isthmus playground --dir ./play --bucket s3://my-bucket/play --listen 0.0.0.0:7400`,
	}
	f := cmd.Flags()
	f.StringVar(&p.dir, "dir", "", "folder for the cluster's data; default: a temporary one")
	f.StringVar(&p.bucket, "bucket", "", "URL of the bucket; default: a folder in --dir")
	f.StringVar(&p.kafka, "kafka", "127.0.0.1:9092", "address for Kafka clients")
	f.StringVar(&p.catalog, "catalog", "", "address of the Iceberg catalog for SQL engines; default: "+p.catalogConfig().Listen+", or a free port")
	cli.CompleteWith(cmd, "catalog", cli.Freely)
	f.StringSliceVar(&p.accounts, "accounts", nil, "simulated AWS accounts, of which the first can invite the others, such as shop,analytics,ads")
	cli.CompleteWith(cmd, "accounts", cli.Freely)
	f.StringSliceVar(&p.groups, "groups", nil, "more groups, each with an agent and without grants, such as shop,analytics")
	f.StringSliceVar(&p.sources, "source", nil, "Kafka cluster or schema registry to copy from, as NAME=FILE, as for isthmus agent; can be repeated")
	f.StringVar(&p.http, "http", "127.0.0.1:0", "address of the agent's metrics, health and profiles")
	f.StringVar(&p.listen, "listen", "", "address at which agents on other machines reach the control plane, over TLS; default: they can't")
	f.StringVar(&p.advertise, "advertise", "", "HOST by which others reach this machine, or HOST:PORT if Kafka clients use another port than that of --kafka; default: a name or address of this machine")
	f.BoolVar(&p.insecure, "insecure", false, "allow Kafka clients and SQL engines on other machines to connect in plain text")
	f.Var(&p.registry, p.registry.Flag, cli.RegistryUsage)
	cli.AddOnlyTyped(f, func(f *pflag.FlagSet) { // ISTHMUS_STANDBY is meant for a control node
		f.BoolVar(&p.standby, "standby", false, "run a cluster with a standby, and print the commands of a switch")
	})
	p.user.addFlags(f)
	cli.AddConfigFlags(cmd)
	cmd.RunE = cli.Configured(func(cmd *cobra.Command) error {
		if p.standby {
			return runRegions(cmd, p.kafka)
		}
		return runPlayground(cmd, p)
	})
	return cmd
}

// playground holds the options of a playground.
type playground struct {
	dir, bucket, kafka, catalog, http, listen, advertise string
	insecure, standby                                    bool
	groups, accounts, sources                            []string
	user                                                 firstUser
	registry                                             cli.SecretURL

	stage *stage // of --accounts, once it runs
}

// check reports every fault of the options at once.
func (p *playground) check() error {
	faults := []error{usage.LoopbackOnly(p.http, "--http"), usage.PlainText(p.kafka, "--kafka", "keep it on loopback", p.insecure), p.user.check(), p.checkCatalog(), p.checkAccounts()}
	if p.bucket != "" {
		faults = append(faults, shares.CheckBucket(p.bucket))
	}
	if p.listen != "" {
		if _, err := units.Loopback(p.listen); err != nil {
			faults = append(faults, fmt.Errorf("--listen: %w", err))
		}
		if spec, err := open.Parse(p.bucket); p.bucket == "" || (err == nil && !spec.Remote()) {
			faults = append(faults, errors.New("--listen: agents on other machines can't reach a bucket that is a folder on this one: name a bucket that they can reach with --bucket s3://BUCKET/PREFIX"))
		}
	}
	return errors.Join(faults...)
}

func runPlayground(cmd *cobra.Command, p playground) (err error) {
	if err := p.check(); err != nil {
		return usage.Error{Err: err}
	}
	agents, err := p.agents()
	if err != nil {
		return usage.Error{Err: err}
	}
	dir, bucket := p.dir, p.bucket
	quietUnlessAsked(cmd)
	logger, err := cli.NewLogger(cmd)
	if err != nil {
		return err
	}
	if dir == "" {
		if dir, err = cli.Temporary.Make("isthmus-playground-"); err != nil {
			return fmt.Errorf("create a folder for the playground: %w", err)
		}
		defer func() { err = errors.Join(err, cli.Temporary.Remove(dir)) }()
	}
	if dir, err = filepath.Abs(dir); err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("create the folder of --dir: %w", err)
	}
	if agents[0].Sources, err = withSecret(p.sources, dir); err != nil {
		return err
	}
	if len(p.accounts) > 0 {
		if p.stage, err = startStage(cmd.Context(), &p, dir, logger); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, p.stage.server.Close()) }()
		bucket = p.stage.bucketURL()
	}
	if bucket == "" {
		bucket = "file://" + filepath.Join(dir, "bucket")
	}
	c, err := local.Start(cmd.Context(), local.Options{Dir: dir, Bucket: bucket, Version: cli.Version, Log: logger, Control: p.adjustControl})
	if errors.Is(err, raft.ErrInUse) {
		return fmt.Errorf("another playground is running in %s: stop it, or choose another folder with --dir", dir)
	}
	if err != nil {
		return err
	}
	defer func() {
		ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
		defer cancel()
		err = errors.Join(err, c.Stop(ctx))
	}()
	if err := p.user.keepPassword(dir); err != nil {
		return err
	}
	operator, err := cli.DialControl(new(p.login(c)), logger)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, operator.Close()) }()
	if err := p.startAgents(cmd.Context(), c, operator, agents); err != nil {
		return err
	}
	tables, err := p.startCatalog(cmd.Context(), c, logger)
	if err != nil {
		return err
	}
	defer func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		err = errors.Join(err, tables.Stop(ctx))
	}()
	if p.stage == nil {
		printPlayground(cmd.OutOrStdout(), c, p, dir, bucket, tables.URL())
	} else {
		var withdraw func() error
		if withdraw, err = play.Publish(play.OfPlayground, p.stage, p.stage.calls, p.stage.url); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, withdraw()) }()
		p.stage.greet(cmd.OutOrStdout(), tables.URL())
	}
	if p.listen != "" {
		host, _ := splitAdvertised(p.advertise)
		if err := printJoin(cmd.Context(), cmd.OutOrStdout(), c, operator, host); err != nil {
			return err
		}
	}
	fmt.Fprintln(cmd.OutOrStdout(), "\nCtrl-C stops it.")
	<-cmd.Context().Done()
	fmt.Fprintln(cmd.ErrOrStderr(), "stopping")
	return nil
}

// adjustControl applies the options to the playground's control node.
func (p *playground) adjustControl(c *node.Config, deps *node.Deps) {
	// Agents learn of a grant with their next heartbeat. At this rate, that is before the user types the next command.
	c.Raft.Limits.Heartbeat = playgroundHeartbeat
	c.MinTableFreshness, c.TrustAgents = time.Second, true
	if p.stage != nil { // not at the default address, where a command that plays no account would log in with real credentials
		c.Cluster, c.Admission.STSRegions, c.Admission.STSEndpoint = accountsCluster, []string{cloudRegion}, p.stage.url
		deps.Credentials = p.stage.control
		return
	}
	if p.listen == "" {
		deps.Listener = listenAtDefaultAddress()
		return
	}
	c.Outside = p.listen
	if host, _ := splitAdvertised(p.advertise); host != "" {
		c.Advertise = []string{host}
	}
}

// listenAtDefaultAddress listens on the default address of the control plane, so that commands find it without --control. It returns
// nil if another process uses the address.
func listenAtDefaultAddress() net.Listener {
	listener, err := net.Listen("tcp", login.Default().Addresses[0])
	if err != nil {
		return nil
	}
	return listener
}

func printPlayground(w io.Writer, c *local.Cluster, p playground, dir, bucket, catalogURL string) {
	address := c.States()[0].Kafka
	data := "deleted when the playground stops (keep it with --dir DIR)"
	if p.dir != "" {
		data = "kept in " + dir
	}
	option := " --control " + c.ControlAddress() // also the default address, because another terminal may have a context for a real cluster
	fmt.Fprintf(w, `bootstrap.servers=%[1]s
schema.registry.url=http://%[1]s
bucket             %[2]s
control plane      %[3]s
data               %[4]s
%[7]s
Command line
  echo hello | isthmus produce greetings --create --brokers %[1]s%[6]s
  isthmus consume greetings --brokers %[1]s%[6]s

Java
  Properties p = new Properties();
  p.put("bootstrap.servers", "%[1]s");%[8]s
  var producer = new KafkaProducer<>(p, new StringSerializer(), new StringSerializer());
  producer.send(new ProducerRecord<>("greetings", "hello")).get();

Go (github.com/twmb/franz-go/pkg/kgo)
  client, err := kgo.NewClient(kgo.SeedBrokers("%[1]s")%[9]s)
  err = client.ProduceSync(ctx, &kgo.Record{Topic: "greetings", Value: []byte("hello")}).FirstErr()

Topics and groups
  isthmus topic list%[5]s
  isthmus consumer-group list%[5]s
`, address, bucket, c.ControlAddress(), data, option, p.user.options(), p.user.settings(), p.user.java(), p.user.franzGo())
	printTables(w, catalogURL, address+p.user.options(), option)
	printSharing(w, c.States()[1:], option, p.user.options())
	if host, _, err := net.SplitHostPort(p.kafka); err == nil && p.advertise == "" && (host == "" || net.ParseIP(host).IsUnspecified()) {
		fmt.Fprintf(w, "\nClients are sent to %s. If they can't reach that, as outside a container, add --advertise localhost\n", address)
	}
}

// printGroups lists the agents of --groups.
func printGroups(w io.Writer, others []local.AgentState) {
	if len(others) > 0 {
		fmt.Fprintln(w, "\nGroups whose clients need a grant")
	}
	for _, a := range others {
		fmt.Fprintf(w, "  %-16s %s\n", a.Group, a.Kafka)
	}
}

// printSharing shows how to share a topic with the agents of --groups.
func printSharing(w io.Writer, others []local.AgentState, option, sasl string) {
	if len(others) == 0 {
		fmt.Fprintf(w, `
Access: a group needs a grant for each topic. The group playground has them for all.
  isthmus grant list%s
  %s     # in place of this one: share a topic between accounts
`, option, play.Start)
		return
	}
	printGroups(w, others)
	writer, reader := others[0], others[min(1, len(others)-1)]
	fmt.Fprintf(w, `
Share a topic
  isthmus topic create orders%[1]s
  isthmus grant create --group %[2]s --access write --topic orders%[1]s
  isthmus grant create --group %[4]s --access read --topic orders%[1]s
  echo 'order 1' | isthmus produce orders --brokers %[3]s
  isthmus consume orders --brokers %[5]s
`, option, writer.Group, writer.Kafka+sasl, reader.Group, reader.Kafka+sasl)
	if len(others) > 2 {
		fmt.Fprintf(w, "  isthmus consume orders --brokers %s     # refused: %s has no grant\n", others[2].Kafka+sasl, others[2].Group)
	}
	fmt.Fprintf(w, "  isthmus access orders%[1]s\n  isthmus grant delete %[2]s-fetch-default%[1]s\n", option, reader.Group)
}
