package try

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloud/cloudsetup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/demo/local"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/client/login"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/iam/policy"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/topic"
)

const (
	// maxAccounts is how many ids there are from 222222222222 to 999999999999.
	maxAccounts = 8
	// accountsCluster is the name of a cluster with accounts. Names of roles begin with it.
	accountsCluster = "playground"
)

// checkAccounts checks and tidies --accounts.
func (p *playground) checkAccounts() error {
	if len(p.accounts) == 0 {
		return nil
	}
	var names []string
	for _, name := range p.accounts {
		if name = strings.ToLower(strings.TrimSpace(name)); name == "" || slices.Contains(names, name) {
			continue
		}
		if err := segment.CheckName("account", name); err != nil {
			return fmt.Errorf("--accounts: %w", err)
		}
		if slices.ContainsFunc(p.groups, func(group string) bool { return strings.TrimSpace(group) == name }) {
			return fmt.Errorf("--accounts and --groups both name %s: each account has a group of its name already", name)
		}
		names = append(names, name)
	}
	switch p.accounts = names; {
	case len(names) < 2 || len(names) > maxAccounts:
		return fmt.Errorf("--accounts: name 2 to %d accounts, such as shop,analytics,ads", maxAccounts)
	case p.dir+p.bucket+p.listen != "":
		return errors.New("--accounts: the accounts and their bucket exist only in this process: leave out --dir, --bucket and --listen, or use --groups")
	}
	return nil
}

// stage has the accounts of a playground. The first owns the cluster and the bucket, and the others have nothing until they join.
type stage struct {
	*cloud
	options  *playground
	log      *slog.Logger
	accounts []play.Account
	catalog  string                  // ARN of its identity
	control  aws.CredentialsProvider // of the control plane

	// Set by configure.
	cluster  *local.Cluster
	operator *client.Client
	own      int // agents of the first account, whose ports come first

	starting sync.Mutex            // held while an agent is replaced
	joined   map[string]play.Agent // by account; guarded by starting
}

// startStage creates the accounts and the bucket. From then on, this process has only the credentials of the first account.
func startStage(ctx context.Context, p *playground, dir string, log *slog.Logger) (*stage, error) {
	if _, err := play.Find(ctx, play.OfPlayground); err == nil {
		return nil, fmt.Errorf("another playground with accounts is running, and %s can lead to only one: stop it first", play.Variable)
	}
	c, err := startCloud(ctx, log)
	if err != nil {
		return nil, err
	}
	s := &stage{cloud: c, options: p, log: log, joined: map[string]play.Agent{}}
	for i, name := range p.accounts {
		id := strings.Repeat(strconv.Itoa(i+2), 12)
		a := play.Account{Name: name, ID: id, Dir: filepath.Join(dir, "accounts", name), Env: c.createAdmin(id)}
		s.accounts, err = append(s.accounts, a), errors.Join(err, os.MkdirAll(a.Dir, 0o700))
	}
	owner := s.accounts[0]
	if err = errors.Join(err, play.Isolate(owner.Env), c.createBucket(owner.ID)); err != nil {
		return nil, errors.Join(err, c.server.Close())
	}
	if s.control, err = c.createControl(owner); err != nil {
		return nil, errors.Join(err, c.server.Close())
	}
	s.catalog = c.createIdentity(owner.ID, "isthmus-catalog", allowing("sts:AssumeRole", c.RoleARN(owner.ID, "isthmus-"+accountsCluster+"-*-"+grants.Table)))
	return s, nil
}

func matching(arn string) client.Match { return client.Match{Method: identity.MethodSigV4, ARN: arn} }

// configure sets the first account up as its administrator would, and gives its agents their identities.
func (s *stage) configure(ctx context.Context, c *local.Cluster, operator *client.Client, agents []agent.Config) error {
	s.cluster, s.operator, s.own = c, operator, len(agents)
	owner := s.accounts[0]
	if err := s.bindAdmin(ctx); err != nil {
		return err
	}
	if err := operator.PutBinding(ctx, client.Binding{Name: "catalog", Catalog: true, Match: matching(s.catalog)}); err != nil {
		return err
	}
	share := client.Share{Name: topic.DefaultShare, Bucket: s.bucketURL(), Region: cloudRegion, Account: owner.ID}
	for i := range agents {
		roles, err := s.admit(ctx, &agents[i], share)
		if err != nil {
			return fmt.Errorf("set up group %s: %w", agents[i].Group, err)
		}
		share.Roles = append(share.Roles, roles...)
	}
	if err := operator.PutShare(ctx, share); err != nil {
		return err
	}
	for _, a := range s.accounts {
		if err := s.introduce(ctx, a); err != nil {
			return fmt.Errorf("set up account %s: %w", a.Name, err)
		}
	}
	return operator.SetListing(ctx, client.ListingChange{Share: share.Name, Owner: &owner.Name, Contact: &owner.Name, Listed: new(true)})
}

// bindAdmin creates the first binding, as a caller from this machine. From then on, everyone must log in.
func (s *stage) bindAdmin(ctx context.Context) error {
	here, owner := s.options.login(s.cluster), s.accounts[0]
	here.Method = login.Open
	c, err := cli.DialControl(&here, s.log)
	if err != nil {
		return err
	}
	return errors.Join(c.PutBinding(ctx, client.Binding{Name: owner.Name + "-admin", Admin: true, Match: matching(s.UserARN(owner.ID, cloudAdmin))}), c.Close())
}

// admit creates the identity and the binding of an agent of the first account, and its roles at the bucket.
func (s *stage) admit(ctx context.Context, config *agent.Config, share client.Share) (roles []client.ShareRole, err error) {
	name := fmt.Sprintf("isthmus-agent-%.50s", config.Group)
	arn := s.RoleARN(share.Account, name)
	var may policy.SourceSpec // what the Terraform module agent-group allows
	s.logIn(config, s.accounts[0], arn)
	for _, access := range config.Roles {
		if access == "mirror" {
			continue // it uses the bucket roles of produce and fetch
		}
		role, err := createRole(ctx, client.BucketRoleFacts{
			Cluster: accountsCluster, Share: client.Share{Name: share.Name, Bucket: share.Bucket}, BucketAccount: share.Account,
			Group: config.Group, Access: access, Agents: []client.Match{matching(arn)},
		})
		if err != nil {
			return nil, err
		}
		roles = append(roles, role)
		may.Roles = append(may.Roles, role.ARN, s.RoleARN(share.Account, policy.GroupRoles(accountsCluster, config.Group, iam.Role(access))))
	}
	permission, err := policy.Source(may)
	if err != nil {
		return nil, err
	}
	s.createIdentity(share.Account, name, permission)
	return roles, s.operator.PutBinding(ctx, client.Binding{
		Name: config.Group + "-agents", Group: config.Group, Roles: config.Roles, IDPrefixes: []string{"*"}, Match: matching(arn),
	})
}

// admitEngines creates the first account's role for tables, without which its query engines would need credentials of their own.
func (s *stage) admitEngines(ctx context.Context) error {
	facts, err := s.operator.BucketRoleFacts(ctx, topic.DefaultShare, s.accounts[0].Name, grants.Table)
	if err != nil {
		return err
	}
	role, err := createRole(ctx, facts)
	if err != nil {
		return err
	}
	return s.operator.PutBucketRole(ctx, topic.DefaultShare, role)
}

// createRole creates a role at the bucket, as isthmus share role does.
func createRole(ctx context.Context, facts client.BucketRoleFacts) (client.ShareRole, error) {
	plan, err := cloudsetup.BucketRole(facts, cloudsetup.Options{})
	if err != nil {
		return client.ShareRole{}, err
	}
	return plan.Apply(ctx)
}

// introduce tells an account where the cluster is. It also creates the account's group, without access, so that one can ask why it has none.
func (s *stage) introduce(ctx context.Context, a play.Account) error {
	options := map[string]string{"control": s.cluster.ControlAddress(), "control-pin": s.cluster.Control().Pin(), "login": identity.MethodSigV4}
	maps.Copy(a.Env, s.options.user.variables(options))
	if err := s.operator.PutGroup(ctx, client.AgentGroup{Name: a.Name}); err != nil {
		return err
	}
	return s.operator.PutGroupAccount(ctx, a.Name, client.Account{Cloud: client.CloudAWS, ID: a.ID, Name: a.Name})
}

// logIn makes an agent run with a role of an account, and with no other credentials.
func (s *stage) logIn(config *agent.Config, a play.Account, role string) {
	own := s.assume(a, role)
	config.Login = s.options.login(s.cluster)
	config.Login.Own = identity.NewSigV4Source(own, cloudRegion, time.Now)
	config.Credentials.STSEndpoint, config.Credentials.Own = s.url, own
}

// Accounts implements play.Playground.
func (s *stage) Accounts() []play.Account {
	all := slices.Clone(s.accounts)
	for _, running := range s.cluster.States() {
		if i := slices.Index(s.options.accounts, running.Name); i >= 0 {
			all[i].Kafka, all[i].Group = running.Kafka, running.Group
		}
	}
	return all
}

// StartAgent implements play.Playground.
func (s *stage) StartAgent(ctx context.Context, a play.Agent) (string, error) {
	if a.Guest != "" {
		return a.Guest, s.startGuest(ctx, a)
	}
	s.starting.Lock()
	defer s.starting.Unlock()
	return s.replaceAgent(ctx, a)
}

// FollowBindings implements play.Playground.
func (s *stage) FollowBindings(ctx context.Context) error {
	s.starting.Lock()
	defer s.starting.Unlock()
	if len(s.joined) == 0 {
		return nil
	}
	w, err := s.operator.AccessConfig(ctx)
	if err != nil {
		return err
	}
	for _, b := range w.Bindings {
		for _, a := range s.joined {
			if b.Group != a.Group || b.Match.ARN != a.Identity || slices.Equal(b.Roles, slices.Sorted(slices.Values(a.Roles))) {
				continue
			}
			a.Roles = b.Roles
			if _, err := s.replaceAgent(ctx, a); err != nil {
				return err
			}
		}
	}
	return nil
}

// replaceAgent returns the address of the new agent. The caller holds starting.
func (s *stage) replaceAgent(ctx context.Context, a play.Agent) (string, error) {
	i := slices.Index(s.options.accounts, a.Account)
	if i < 1 {
		return "", fmt.Errorf("it runs no further agent for %s: join again with --out agent.yaml, and start one with isthmus agent --config agent.yaml", a.Account)
	}
	config, err := s.options.agent(s.own+i-1, a.Group, a.Roles...)
	if err != nil {
		return "", err
	}
	s.logIn(&config, s.accounts[i], a.Identity)
	if err := s.cluster.Remove(ctx, a.Account); err != nil {
		return "", err
	}
	if err := s.options.user.create(ctx, s.operator, s.options.ownGroup(), []agent.Config{config}); err != nil {
		return "", err
	}
	if err := s.cluster.Add(ctx, a.Account, config); err != nil {
		return "", err
	}
	s.joined[a.Account] = a
	return s.Accounts()[i].Kafka, nil
}

// startGuest creates the identity of a guest's agent, as the Terraform module would, and replaces that agent.
func (s *stage) startGuest(ctx context.Context, a play.Agent) error {
	owner, name := s.accounts[0], "guest "+a.Group
	config := local.AgentConfig(a.Group, grants.Fetch)
	config.Kafka, config.KafkaLogins = a.Guest, []string{"scram"}
	s.starting.Lock()
	defer s.starting.Unlock()
	roles := s.RoleARN(owner.ID, policy.GroupRoles(accountsCluster, a.Group, iam.Fetch))
	s.logIn(&config, owner, s.createIdentity(owner.ID, cloudsetup.RoleName(a.Identity), allowing("sts:AssumeRole", roles)))
	if err := s.cluster.Remove(ctx, name); err != nil {
		return err
	}
	err := s.cluster.Add(ctx, name, config)
	if errors.Is(err, syscall.EADDRINUSE) { // the agent's own advice names a flag that invite create doesn't have
		return fmt.Errorf("%s is in use: free it, or give another port with --guest", a.Guest)
	}
	return err
}

// greet prints the accounts, and how to be one of them. Each command names its account, because it would reach a real cluster otherwise.
func (s *stage) greet(w io.Writer, catalogURL string) {
	owner, guest, agents := s.accounts[0], s.accounts[1], s.cluster.States()
	fmt.Fprintf(w, `bootstrap.servers=%s
schema.registry.url=http://%[1]s
S3, STS and IAM    %s
control plane      %s
catalog of tables  %s
data               up to 1 GiB in memory, deleted when the playground stops
%s
Made-up AWS accounts
  %-16s %s  owns the cluster, the bucket and the share default
`, agents[0].Kafka, s.url, s.cluster.ControlAddress(), catalogURL, s.options.user.settings(), owner.Name, owner.ID)
	for _, a := range s.accounts[1:] {
		fmt.Fprintf(w, "  %-16s %s  gets an agent when it joins\n", a.Name, a.ID)
	}
	printGroups(w, agents[1:])
	fmt.Fprintf(w, `
Make another terminal one of them. There isthmus ignores your own AWS credentials and contexts, until you unset %[1]s.
  export %[1]s=%[2]s

Invite, join, read, end
  echo 'order 1' | %[1]s=%[2]s isthmus produce orders --create
  %[1]s=%[2]s isthmus invite create %[3]s --account %[4]s --access read --topic orders --yes > invitation.txt
  %[1]s=%[3]s isthmus join --yes < invitation.txt
  %[1]s=%[3]s isthmus consume orders
  %[1]s=%[2]s isthmus revoke %[3]s --yes

Or invite in a browser
  %[1]s=%[2]s isthmus console
`, play.Variable, owner.Name, guest.Name, guest.ID)
}
