package sharing

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/setup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloud/cloudsetup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloud/doctor"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/invite"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/client/login"
	"github.com/isthmusdata/isthmus/internal/sched"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/shell"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// joining is one run of isthmus join.
type joining struct {
	setup.Flags
	file     string // for the agent's options
	module   string // source of the Terraform module agent-group
	modules  cloudsetup.Modules
	noCreate bool
	settle   time.Duration

	cmd   *cobra.Command
	o     *cli.Operator
	to    io.Writer // of say: the person until the answer, and then the result
	log   *slog.Logger
	line  invite.Code
	offer client.Offer
	// person is how the caller logs in, and agents is how the group's agents do. At Google and Azure they are the same.
	person, agents login.Config
	report         joinReport
	admitted       bool // this run has seen the bucket let the group in
	ownerUnaware   bool // the fault is in a role that the owner's list of invitations doesn't show
	notAgents      bool // the caller may not act as the agents, as when Terraform has yet to create their role
}

// joinReport is what isthmus join prints as JSON.
type joinReport struct {
	Cluster  string               `json:"cluster"`
	Grant    client.AccessGrant   `json:"grant"`
	Terms    []client.AccessGrant `json:"terms"` // all that joining accepts
	Joined   bool                 `json:"joined"`
	Identity string               `json:"identity,omitempty"` // of the caller, as proven
	Agents   string               `json:"agents,omitempty"`   // their identity
	Created  bool                 `json:"created"`            // or updated
	Printed  string               `json:"printed,omitempty"`  // commands or Terraform that somebody must apply first
	Stage    client.Stage         `json:"stage,omitempty"`
	Bucket   string               `json:"bucket,omitempty"` // what the check of the bucket showed
	Config   string               `json:"config,omitempty"` // path
	Context  string               `json:"context,omitempty"`

	// With which engines read tables.
	Role       string `json:"bucket_role,omitempty"`
	ExternalID string `json:"external_id,omitempty"`
}

func newJoin() *cobra.Command {
	j := joining{settle: time.Minute}
	cmd := &cobra.Command{
		Use: "join [CODE]", Short: "Accept an invitation, and set this account up to use the share", Args: cobra.ArbitraryArgs, ValidArgsFunction: cli.Freely,
		Long: `join takes an invitation code from isthmus invite create. It shows the inviter, the terms and what it will create, and asks. Then
it authenticates your account to the cluster, creates an identity for your agents, checks the bucket as isthmus doctor does, and writes agent.yaml.
You become a member of the group, and get a context for isthmus find and isthmus request. An invitation to tables needs no agents:
join then prints the role for your query engines, and writes no agent.yaml.

It uses this machine's credentials: those of AWS, or gcloud or az. You can run it again while the code is valid. Without a code, or with -, it
reads one from standard input, even if a mail program has wrapped or quoted it. It then asks on the terminal.

Exit codes: 0 the account has joined, or the command has printed or created what must come first; 1 it has not, or the bucket refused.`,
		Example: `  isthmus join isthmusinvite1.eyJjIjpbImNvbnRyb2wuZXhhbXBsZS5jb206NzQwMCJd...
  isthmus join < invitation.txt
  isthmus join - --print terraform < invitation.txt > role.tf
  isthmus join - --print terraform --module ./terraform/modules/agent-group < invitation.txt > agents.tf`,
	}
	j.Add(cmd.Flags())
	f := cmd.Flags()
	f.StringVar(&j.file, "out", "agent.yaml", "file for the agent's options; other options in it stay")
	f.StringVar(&j.module, "module", "", "AWS, with --print terraform: source of the module agent-group; prints a call of it, which runs the agents and creates their role")
	f.BoolVar(&j.noCreate, "no-create", false, "the agents' identity exists, or Terraform will create it: only join, check the bucket and write the file")
	units.DurationVar(f, &j.settle, "settle", j.settle, "how long to wait for new permissions to take effect")
	cli.AddVerboseFlag(cmd, "identities, what the new role may do, and each step")
	out := cli.AddOutputFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		defer cli.ShowProgress(cmd, "joining")()
		if j.log, err = cli.NewLogger(cmd); err != nil {
			return err
		}
		if j.settle < 0 || j.settle > doctor.MaxSettle {
			return usage.Error{Err: fmt.Errorf("--settle %v: write a time up to %v, such as 10m", j.settle, doctor.MaxSettle)}
		}
		if err := j.Check(); err != nil {
			return err
		}
		if j.module = strings.TrimSpace(j.module); cmd.Flags().Changed("module") && (j.module == "" || j.Print != setup.AsTerraform || j.noCreate) {
			return usage.Error{Err: errors.New("--module needs the source of the module agent-group and --print terraform, and excludes --no-create")}
		}
		if j.module != "" {
			if j.modules, err = cloudsetup.FindModules(j.module); err != nil {
				return usage.Error{Err: fmt.Errorf("--module: %w", err)}
			}
		}
		j.cmd, j.o = cmd, cli.OperatorOf(cmd, out.JSON())
		j.to = j.o.Err
		err = j.run(cmd.Context(), args)
		if j.o.JSON && (err == nil || j.report.Joined) {
			err = errors.Join(err, j.o.Print(j.report, "", nil))
		}
		return printable.Error(err)
	}
	return cmd
}

func (j *joining) run(ctx context.Context, args []string) (err error) {
	if j.line, err = j.readInvitation(args); err == nil && j.line.Server != nil {
		err = errors.New("this code is for a server, which needs no other step: isthmus agent --join CODE --state DIR")
	}
	if err != nil {
		return usage.Error{Err: err}
	}
	if err := j.checkPlayground(); err != nil {
		return err
	}
	if err := j.connect(ctx); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, j.o.Client.Close()) }()
	if err := j.checkFile(); err != nil {
		return err
	}
	j.sayOffer()
	plan, err := j.plan(ctx)
	if err != nil {
		return err
	}
	if plan.Waits {
		return usage.Error{Err: errors.New(plan.Note)}
	}
	j.sayPlan(plan)
	form, err := j.Ask(j.o, "Join the cluster at "+printable.Line(strings.Join(j.line.Addresses, ", "))+"?", !plan.Empty())
	if err != nil {
		return err
	}
	if form != "" {
		j.ShowPlan(j.o, plan, form)
		j.report.Printed = setup.Printed(plan, form)
		j.say("\nYou have not joined yet. %s\n", j.nextRun(plan))
		return nil
	}
	j.say("\n")
	j.to = j.Talk(j.o)
	accepted, err := j.accept(ctx, plan)
	if err != nil || !j.report.Joined {
		return err
	}
	return j.finish(ctx, accepted)
}

// nextRun says what to do after a plan was printed.
func (j *joining) nextRun(plan *cloudsetup.Plan) string {
	switch {
	case plan.Empty():
		return "Run the same command again without --print."
	case j.module != "":
		return "Join before you apply this, because Terraform waits until the agents have logged in: run the same command with --no-create --settle 0s."
	case j.offer.Invitation.Account.Cloud == client.CloudAWS && j.offer.BucketKind == "s3" && j.Print == setup.AsTerraform:
		return "When this exists, run the same command again with --no-create. If the Terraform module agent-group is to run the agents, give --module instead."
	case j.offer.Invitation.Account.Cloud == client.CloudAzure:
		return "When this exists, give the identity " + cloudsetup.AzureIdentity(j.offer.Invitation.Grant.Group) + " to a machine, and run the same command there."
	}
	return "When this exists, run the same command again with --no-create."
}

// await repeats an attempt while new permissions may be taking effect.
func (j *joining) await(ctx context.Context, attempt func() error) error {
	for deadline := time.Now().Add(j.settle); ; {
		err := attempt()
		if err == nil || !time.Now().Before(deadline) {
			return err
		}
		if !sched.Pause(ctx, min(j.settle, 2*time.Second)) {
			return err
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
	if err := j.checkRefusal(); err != nil {
		return err
	}
	if p := play.Current(); p != nil && !j.cmd.Flags().Changed("out") {
		return j.finishInPlayground(ctx, p, accepted)
	}
	j.sayJoined("")
	j.sayClient(ctx, "the address of your agents", accepted)
	j.sayContext(previous)
	if j.notAgents {
		j.say("Next: terraform apply, if it runs the agents. Otherwise, as their role: isthmus agent --config %s\n", shell.Quote(j.file))
	} else {
		j.say("Next: isthmus agent --config %s\n", shell.Quote(j.file))
	}
	return nil
}

// checkRefusal fails if the bucket has refused.
func (j *joining) checkRefusal() error {
	if j.report.Stage != client.StageRefused {
		return nil
	}
	j.sayBucket()
	if g := j.report.Grant; cloudsetup.LooksRevoked(j.report.Bucket) && !j.ownerUnaware {
		j.say("  If the group was revoked, the owner runs: %s\n", reach.RolesCommand(g.Group))
	}
	return errors.New("the account has joined, but the check of the bucket failed")
}
