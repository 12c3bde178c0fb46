package sharing

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloudsetup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/doctor"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/invite"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/setup"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/client/login"
	"github.com/isthmusdata/isthmus/iam/identity"
	"github.com/isthmusdata/isthmus/internal/clouds/machine"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/shell"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// joining is one run of isthmus join.
type joining struct {
	setup.Flags
	file     string // for the agent's options
	noCreate bool
	settle   time.Duration

	cmd   *cobra.Command
	o     *cli.Operator
	log   *slog.Logger
	line  invite.Line
	offer client.Offer
	// person is how the caller logs in, and agents is how the group's agents do. At Google and Azure they are the same.
	person, agents login.Config
	report         joinReport
}

// joinReport is what isthmus join prints as JSON.
type joinReport struct {
	Cluster  string             `json:"cluster"`
	Grant    client.AccessGrant `json:"grant"`
	Joined   bool               `json:"joined"`
	Identity string             `json:"identity,omitempty"` // of the caller, as proven
	Agents   string             `json:"agents,omitempty"`   // their identity
	Created  bool               `json:"created"`            // or updated
	Printed  string             `json:"printed,omitempty"`  // commands or Terraform that somebody must apply first
	Stage    client.Stage       `json:"stage,omitempty"`
	Bucket   string             `json:"bucket,omitempty"` // what the check of the bucket showed
	Config   string             `json:"config,omitempty"` // path
	Context  string             `json:"context,omitempty"`

	// With which engines read tables.
	Role       string `json:"bucket_role,omitempty"`
	ExternalID string `json:"external_id,omitempty"`
}

func newJoin() *cobra.Command {
	j := joining{settle: time.Minute}
	cmd := &cobra.Command{
		Use: "join [LINE]", Short: "Accept an invitation, and set this account up to use the share", Args: cobra.ArbitraryArgs, ValidArgsFunction: cli.Freely,
		Long: `join accepts an invitation from isthmus invite create. It says who invites, to what, until when and what it will create, and asks. Then
it proves your account to the cluster, creates an identity for your agents, checks the bucket as isthmus doctor does, and writes agent.yaml.
You become a member of the group, and get a context for isthmus find and isthmus request. An invitation to tables needs no agents:
join then prints the role for your query engines, and writes no agent.yaml.

It uses this machine's credentials: those of AWS, or gcloud or az. You can run it again while the line is valid. Without a line, or with -, it
reads one from standard input, even if a mail program has wrapped or quoted it.

Exit codes: 0 the account has joined, or the command has printed or created what must come first; 1 it has not, or the bucket refused.`,
		Example: `  isthmus join isthmusinvite1.eyJjIjpbImNvbnRyb2wuZXhhbXBsZS5jb206NzQwMCJd...
  isthmus join - --yes < invitation.txt
  isthmus join - --print terraform < invitation.txt > agents.tf`,
	}
	j.Add(cmd)
	f := cmd.Flags()
	f.StringVar(&j.file, "out", "agent.yaml", "file for the agent's options; other options in it stay")
	f.BoolVar(&j.noCreate, "no-create", false, "the agents' identity exists: only join, check the bucket and write the file")
	units.DurationVar(f, &j.settle, "settle", j.settle, "how long to wait for new permissions to take effect")
	out := cli.AddOutputFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		if j.log, err = cli.NewLogger(cmd); err != nil {
			return err
		}
		if j.settle < 0 || j.settle > doctor.MaxSettle {
			return usage.Error{Err: fmt.Errorf("--settle %v: write a time up to %v, such as 10m", j.settle, doctor.MaxSettle)}
		}
		if err := j.Check(); err != nil {
			return err
		}
		j.cmd, j.o = cmd, cli.OperatorOf(cmd, out.JSON())
		err = j.run(cmd.Context(), args)
		if j.o.JSON && (err == nil || j.report.Joined) {
			err = errors.Join(err, j.o.Print(j.report, "", nil))
		}
		return printable.Error(err)
	}
	return cmd
}

func (j *joining) run(ctx context.Context, args []string) (err error) {
	if j.line, err = j.readInvitation(args); err != nil {
		return usage.Error{Err: err}
	}
	if err := j.connect(ctx); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, j.o.Client.Close()) }()
	if err := j.checkFile(); err != nil {
		return err
	}
	i := j.offer.Invitation
	j.say("\n  %s invites %s to %s of the cluster %s, %s.\n", j.inviter(), i.Account, invite.AllowsShare(i.Grant), j.offer.Cluster, invite.Until(i.Grant))
	if i.Grant.Create {
		j.say("  Topics that your clients create will be in that share, whose owners decide who reads them.\n")
	}
	j.say("  The cluster is at %s. Your group there is %s.\n", strings.Join(j.line.Addresses, ", "), i.Grant.Group)
	plan, err := j.plan(ctx)
	if err != nil {
		return err
	}
	if plan.Waits {
		return usage.Error{Err: errors.New(plan.Note)}
	}
	form, err := j.Decide(j.cmd, j.o, plan, "Join now?")
	if err != nil {
		return err
	}
	if form != "" {
		j.ShowPlan(j.o, plan, form)
		j.report.Printed = setup.Printed(plan, form)
		j.say("\n  You have not joined yet. %s\n", j.nextRun(plan))
		return nil
	}
	j.say("\n")
	accepted, err := j.accept(ctx, plan)
	if err != nil || !j.report.Joined {
		return err
	}
	return j.finish(ctx, accepted)
}

func (j *joining) say(format string, args ...any) {
	for i, a := range args {
		args[i] = printable.Line(fmt.Sprint(a)) // the other account chose much of it, and must not be able to add lines
	}
	fmt.Fprintf(j.Talk(j.o), format, args...)
}

// inviter returns the share's contact, which anybody can choose, with the identity that the cluster has verified.
func (j *joining) inviter() string {
	if by := j.offer.Invitation.InvitedBy; j.offer.Contact != "" {
		return j.offer.Contact + " (" + by + ")"
	}
	return j.offer.Invitation.InvitedBy
}

// nextRun says what to do after a plan was printed.
func (j *joining) nextRun(plan *cloudsetup.Plan) string {
	switch {
	case plan.Empty():
		return "Run the same line again without --print."
	case j.offer.Invitation.Account.Cloud == client.CloudAzure:
		return "When this exists, give the identity " + cloudsetup.AzureIdentity(j.offer.Invitation.Grant.Group) + " to a machine, and run the same line there."
	}
	return "When this exists, run the same line again with --no-create."
}

// readInvitation takes the line from the arguments, or from standard input.
func (j *joining) readInvitation(args []string) (invite.Line, error) {
	if len(args) > 0 && !slices.Equal(args, []string{"-"}) {
		return invite.Parse([]byte(strings.Join(args, " ")))
	}
	if !cli.IsTerminal(j.cmd.InOrStdin()) {
		text, err := io.ReadAll(io.LimitReader(j.Input(j.cmd), invite.MaxText+1))
		if err != nil {
			return invite.Line{}, fmt.Errorf("read the invitation: %w", err)
		}
		return invite.Parse(text)
	}
	fmt.Fprintln(j.o.Err, "Paste the invitation:")
	for text := ""; ; {
		more, ended := j.ReadLine(j.cmd)
		text += more
		line, err := invite.Parse([]byte(text))
		if err == nil || ended != nil || len(text) > invite.MaxText || strings.TrimSpace(more) == "" && strings.Contains(text, "isthmusinvite") {
			return line, err
		}
	}
}

// connect reads the invitation from the control plane.
func (j *joining) connect(ctx context.Context) error {
	j.person = login.Config{Addresses: j.line.Addresses, Pin: j.line.Pin, Method: login.Auto, STS: j.STSEndpoint}
	c, err := j.dial(j.person, nil)
	if err != nil {
		return err
	}
	ctx, giveUp := context.WithCancelCause(ctx)
	defer giveUp(nil)
	go func() {
		if err := cli.AwaitAddress(ctx, j.line.Addresses); errors.Is(err, cli.ErrRefused) {
			giveUp(cli.ErrRefused)
		}
	}()
	if j.offer, err = c.ReadInvitation(ctx, j.line.Secret); err != nil {
		if errors.Is(err, client.ErrUnavailable) || errors.Is(err, cli.ErrRefused) {
			err = fmt.Errorf("%w (this machine must reach the control plane at %s: ask whoever invited you)", err, strings.Join(j.line.Addresses, ", "))
		}
		return errors.Join(withoutCall(err), c.Close())
	}
	j.o.Client = c
	j.report = joinReport{Cluster: j.offer.Cluster, Grant: j.offer.Invitation.Grant}
	j.chooseLogins()
	return nil
}

// withoutCall drops the name of a call from the control plane's refusal, which is written for the person who joins.
func withoutCall(err error) error {
	if _, reason, refused := strings.Cut(err.Error(), " says: not allowed: "); refused {
		return errors.New(reason)
	}
	return err
}

// dial connects to the control plane as the line says. With nil roles, the client doesn't log in.
func (j *joining) dial(l login.Config, roles []string) (*client.Client, error) {
	return j.dialAs(l, j.offer.Invitation.Grant.Group, "join", roles)
}

// dialAs is dial for an agent of a group or, without both, for a person.
func (j *joining) dialAs(l login.Config, group, agent string, roles []string) (*client.Client, error) {
	config, err := l.Client(group, agent, roles)
	if err != nil {
		return nil, err
	}
	if roles == nil {
		config.Auth = nil
	}
	if j.line.Authority != "" {
		pool := x509.NewCertPool()
		if !pool.AppendCertsFromPEM([]byte(j.line.Authority)) {
			return nil, errors.New("the invitation's certificate authority is not a certificate: ask for a new invitation")
		}
		if config.TLS, err = client.TLS(pool, ""); err != nil {
			return nil, err
		}
	}
	config.Patience, config.LeaveStrangers = cli.Timeout, true
	return client.Dial(config, slog.New(quietHandler{j.log.Handler()}), prometheus.NewRegistry())
}

// quietHandler drops the notes of a client that logs in as an agent, unless debugging is on.
type quietHandler struct{ slog.Handler }

func (h quietHandler) Enabled(ctx context.Context, level slog.Level) bool {
	return h.Handler.Enabled(ctx, level) && (level > slog.LevelInfo || h.Handler.Enabled(ctx, slog.LevelDebug))
}

// chooseLogins decides how the caller and the agents prove who they are.
func (j *joining) chooseLogins() {
	name := cloudsetup.AgentsIdentity(j.offer)
	switch j.offer.Invitation.Account.Cloud {
	case client.CloudAWS:
		j.person.Method = identity.MethodSigV4
		if regions := j.offer.STSRegions; len(regions) > 0 {
			j.person.Region = regions[max(0, slices.Index(regions, os.Getenv("AWS_REGION")))]
		}
	case client.CloudGoogle:
		j.person.Method, j.person.As = identity.MethodGoogle, name
	default:
		j.person.Method, j.person.Audience = identity.MethodAzure, j.offer.AzureAudience
	}
	j.agents = j.person
	if !j.readsTables() || j.offer.Invitation.Account.Cloud != client.CloudAWS {
		j.agents.As, j.report.Agents = name, name
	}
}

// plan returns what the account has yet to create.
func (j *joining) plan(ctx context.Context) (*cloudsetup.Plan, error) {
	ctx, cancel := context.WithTimeout(ctx, cli.AWSTimeout)
	defer cancel()
	account, caller, exists := j.offer.Invitation.Account, "", j.noCreate
	switch {
	case account.Cloud == client.CloudAWS:
		arn, id, err := cloudsetup.Caller(ctx, j.Options)
		switch {
		case err != nil:
			return nil, err
		case id != account.ID:
			return nil, fmt.Errorf("the invitation is for the AWS account %s, but you are %s (set AWS_PROFILE, or ask for an invitation for %s)", account.ID, arn, id)
		case strings.HasSuffix(arn, ":root"):
			return nil, errors.New("you are the account's root user, who can't assume roles: log in as an administrator")
		}
		j.say("  You are %s. The invitation is for this account.\n", arn)
		if j.readsTables() {
			return &cloudsetup.Plan{Note: "Nothing is created: query engines need no agents."}, nil
		}
		caller, exists = arn, exists || machine.IsSessionOf(arn, j.agents.As)
	case exists || j.Print != "":
	case account.Cloud == client.CloudGoogle || machine.HomeOf("") == machine.HomeAzure: // elsewhere, Azure's metadata service would not answer
		_, err := j.person.Source().Proof(ctx, identity.Challenge{Server: "probe", Nonce: make([]byte, 16)}) // which is not sent
		exists = err == nil
		j.log.Debug("tried the agents' identity", "error", err)
	}
	if exists {
		return &cloudsetup.Plan{Note: "Nothing is created: the agents' identity exists."}, nil
	}
	return cloudsetup.Agents(j.offer, j.Options, caller)
}

// accept proves the account and creates the agents' identity. At AWS the caller's own credentials are the proof, so nothing is created for
// an invitation that would be refused. Elsewhere the proof is the new identity.
func (j *joining) accept(ctx context.Context, plan *cloudsetup.Plan) (accepted client.Accepted, err error) {
	cloud, group := j.offer.Invitation.Account.Cloud, j.offer.Invitation.Grant.Group
	join := func() error {
		accepted, err = j.o.Client.AcceptInvitation(ctx, j.line.Secret, group, j.person.Source())
		if err != nil {
			return withoutCall(err)
		}
		j.report.Joined, j.report.Identity, j.report.Stage = true, accepted.Identity, accepted.Invitation.Stage
		return nil
	}
	if cloud == client.CloudAWS {
		if err := join(); err != nil || j.readsTables() {
			return accepted, err
		}
	}
	if err := j.create(ctx, plan); err != nil {
		return accepted, err
	}
	switch {
	case cloud == client.CloudAWS:
		return accepted, nil
	case cloud == client.CloudAzure && !plan.Empty():
		j.say("\n  Azure gives its tokens only to its own machines. Give the identity %s to the machine of your agents, and run the same line there.\n"+
			"  If that machine has several identities, set AZURE_CLIENT_ID.\n", cloudsetup.AzureIdentity(group))
		return accepted, nil
	case !plan.Empty():
		if err := j.await(ctx, func() error {
			_, err := j.person.Source().Proof(ctx, identity.Challenge{Server: "probe", Nonce: make([]byte, 16)})
			return err
		}); err != nil {
			return accepted, fmt.Errorf("%w (Google can take several minutes: run the same line again)", err)
		}
	}
	err = join()
	j.report.Agents = cmp.Or(j.report.Agents, accepted.Identity)
	return accepted, err
}

func (j *joining) create(ctx context.Context, plan *cloudsetup.Plan) error {
	what := "identity"
	if j.offer.Invitation.Account.Cloud == client.CloudAWS {
		what = "role"
	}
	if plan.Empty() {
		j.step(what, "exists")
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, setup.Timeout)
	defer cancel()
	role, err := plan.Apply(ctx)
	if err != nil {
		return err
	}
	if strings.HasPrefix(j.agents.As, "arn:") && role.ARN != "" { // a role that existed may have a path, without which it can't be assumed
		j.agents.As, j.report.Agents = role.ARN, role.ARN
	}
	j.report.Created = true
	j.step(what, "created")
	return nil
}

// step reports the result of one step.
func (j *joining) step(what, result string) { j.say("  %-10s %s\n", what, result) }

// await repeats an attempt while new permissions may be taking effect.
func (j *joining) await(ctx context.Context, attempt func() error) error {
	for deadline := time.Now().Add(j.settle); ; {
		err := attempt()
		if err == nil || !time.Now().Before(deadline) {
			return err
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(min(j.settle, 2*time.Second)):
		}
	}
}

// finish writes the files, checks the bucket, and says what comes next.
func (j *joining) finish(ctx context.Context, accepted client.Accepted) error {
	g := j.offer.Invitation.Grant
	j.step("cluster", "knows it as group "+g.Group)
	if j.readsTables() {
		return j.finishTables(ctx, accepted)
	}
	previous, err := j.writeFiles(accepted)
	if err != nil {
		return err
	}
	if err := j.checkBucket(ctx, accepted); err != nil {
		return err
	}
	if err := j.reportBucket(); err != nil {
		return err
	}
	verb := map[string]string{grants.Fetch: "read", "produce": "write"}[g.Access]
	j.say("\n  Start an agent here to try it, or where your programs run, with that %s:\n    isthmus agent --config %s\n",
		map[bool]string{true: "role", false: "identity"}[j.offer.Invitation.Account.Cloud == client.CloudAWS], shell.Quote(j.file))
	j.say("  They then %s at its address. Names of their %s begin with %s.\n",
		verb, map[string]string{grants.Fetch: "consumer groups", "produce": "transactional ids"}[g.Access], strings.Join(accepted.IDPrefixes, " or "))
	j.say("\n  Your commands use the context %s from now on. Try isthmus find WORD.\n", j.report.Context)
	if previous != "" && previous != j.report.Context {
		j.say("  To go back: isthmus context use %s\n", shell.Quote(previous))
	}
	return nil
}

// reportBucket says what the check of the bucket showed, and fails if the bucket refused.
func (j *joining) reportBucket() error {
	j.step("bucket", j.report.Bucket)
	switch j.report.Stage {
	case client.StageRefused:
		j.step("", "The owner sees this too, with the command that helps. Then run the same line again.")
		return errors.New("the account has joined, but the check of the bucket failed")
	case client.StageNeedsRole:
		j.step("", "The owner sees this too, with the command that helps. Then run the same line again.")
	}
	return nil
}
