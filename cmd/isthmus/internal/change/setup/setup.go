package setup

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloud/cloudsetup"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// Timeout bounds the creation of identities and roles at a cloud.
const Timeout = 10 * time.Minute

// The forms in which a plan can be printed.
const (
	AsShell     = "sh"
	AsTerraform = "terraform"
)

// Flags are the flags of commands that create something at a cloud.
type Flags struct {
	cloudsetup.Options
	Yes   bool
	Print string
	Role  string // of the bucket
	Step  bool   // the role is a step of a larger plan, which reports its own success
	// Unattended: nobody has agreed to the account of this machine's credentials, so the cluster must know that it is the bucket's.
	Unattended bool

	tags []string // KEY=VALUE

	*memory
}

// memory is what the copies of a command's Flags share.
type memory struct {
	answers *bufio.Reader // the only reader of standard input, so that no answer is lost in a buffer
	printed cloudsetup.Blocks
	shares  []client.Share // see KnowShares
	warned  string         // the last warning of a missing key
	agreed  *string        // the answer to the command's one question: "" or a form
}

// NewFlags returns the flags of a command that adds none of them itself.
func NewFlags() *Flags { return &Flags{memory: &memory{}} }

// ForFiles returns the flags of a command that has asked already, but not about roles.
func ForFiles() *Flags {
	f := NewFlags()
	f.Yes, f.Unattended = true, true
	return f
}

// ForWorkers returns the flags for the role of a group that copies or maintains, without those that are about a reader's role.
func (f *Flags) ForWorkers() *Flags {
	x := f.AsStep()
	x.Yes = f.Yes || play.Current() != nil // a playground's cloud is made up
	if x.Principals, x.ExternalID = nil, ""; !strings.EqualFold(strings.TrimSpace(x.Role), "none") {
		x.Role = ""
	}
	return x
}

// AsStep returns the flags for a role that is a step of a larger plan.
func (f *Flags) AsStep() *Flags {
	x := *f
	x.Step = true
	return &x
}

// Add adds the flags that the owner of a bucket and an invited account both have.
func (f *Flags) Add(flags *pflag.FlagSet) {
	f.memory = &memory{}
	flags.BoolVarP(&f.Yes, "yes", "y", false, "create it without asking")
	flags.StringVar(&f.Print, "print", "", "create nothing at the cloud, and print it instead: sh or terraform")
	flags.StringVar(&f.Subscription, "subscription", "", "Azure: id of the subscription")
	flags.StringVar(&f.ResourceGroup, "resource-group", "", "Azure: resource group")
	flags.StringVar(&f.PermissionsBoundary, "permissions-boundary", "", "AWS: ARN of the policy that is the role's permissions boundary; without it, a bucket's role gets that of isthmus-CLUSTER-control")
	flags.StringVar(&f.RolePath, "role-path", "", "AWS: path of a new role, such as /platform/ (default for a bucket's role: that of the cluster's other roles)")
	flags.StringArrayVar(&f.tags, "role-tag", nil, "AWS: KEY=VALUE, a tag of the role; can be repeated (default for a bucket's role: those of isthmus-CLUSTER-control)")
	flags.StringVar(&f.IAMEndpoint, "iam-endpoint", "", "URL of IAM, if it is not AWS's")
	flags.StringVar(&f.STSEndpoint, "sts-endpoint", "", "URL of STS, if it is not AWS's")
}

// AddFlags adds the flags of commands that create a share's role for a group.
func AddFlags(flags *pflag.FlagSet) *Flags {
	f := AddAgentFlags(flags)
	flags.StringSliceVar(&f.Principals, "principal", nil, "access table: who may use the role instead of the group's whole account: an AWS account, role or user, self, or a service account of Google; can be repeated")
	flags.StringVar(&f.ExternalID, "external-id", "", "access table at AWS, with --principal: the external id that the engine has chosen, or, each time, none for AWS's console (default: the share's, or CLUSTER/GROUP)")
	return f
}

// AddAgentFlags is AddFlags without the flags for query engines.
func AddAgentFlags(flags *pflag.FlagSet) *Flags {
	f := &Flags{}
	f.Add(flags)
	flags.StringVar(&f.Role, "bucket-role", "", "use this role at the bucket instead of creating one, written as for isthmus share create --role; none: the agents' own credentials")
	flags.StringVar(&f.Project, "project", "", "bucket at Google: project for the role's service account")
	flags.StringVar(&f.AWSIssuer, "aws-issuer", "", "bucket at Azure: URL of the token issuer of the agents' AWS account")
	return f
}

// errPrintsNothing keeps people from pasting a playground's plan into a tool that knows nothing of the playground.
var errPrintsNothing = errors.New("a playground prints no plans, because aws and terraform would apply them to your real account: let isthmus create it, with --yes")

// Check reports faults of the flags, and tidies them.
func (f *Flags) Check() (err error) {
	given := f.Print
	switch f.Print = strings.ToLower(strings.TrimSpace(f.Print)); f.Print {
	case "", AsShell, AsTerraform:
	case "shell", "bash":
		f.Print = AsShell
	case "tf", "hcl":
		f.Print = AsTerraform
	default:
		return usage.Error{Err: fmt.Errorf("--print %q: write sh or terraform", given)}
	}
	if f.Print != "" && play.Current() != nil {
		return usage.Error{Err: errPrintsNothing}
	}
	f.PermissionsBoundary, f.ExternalID = strings.TrimSpace(f.PermissionsBoundary), strings.TrimSpace(f.ExternalID)
	if err := cloudsetup.CheckBoundary(f.PermissionsBoundary); err != nil {
		return usage.Error{Err: fmt.Errorf("--permissions-boundary %w", err)}
	}
	if f.RolePath, err = cloudsetup.ParsePath(f.RolePath); err != nil {
		return usage.Error{Err: fmt.Errorf("--role-path %w", err)}
	}
	if f.RoleTags, err = cloudsetup.ParseTags(f.tags); err != nil {
		return usage.Error{Err: fmt.Errorf("--role-tag %w", err)}
	}
	return nil
}

// Talk returns where a command says what it has done. That is standard error if standard output is for a program. Notes, questions and
// what a question is about never go here, but to o.Err: the person must see them when standard output is a file.
func (f *Flags) Talk(o *cli.Operator) io.Writer {
	if o.JSON || f.Print != "" || (play.Current() != nil && cli.ConsoleClient(o.Life) != nil) {
		return o.Err
	}
	return play.Advising(o.Out)
}

// ReadLine returns the next line of standard input, or io.EOF.
func (f *Flags) ReadLine(o *cli.Operator) (string, error) {
	type result struct {
		line string
		err  error
	}
	if f.answers == nil {
		f.answers = bufio.NewReader(o.In())
	}
	done, in := make(chan result, 1), f.answers
	go func() {
		line, err := in.ReadSlice('\n')
		done <- result{string(line), err}
	}()
	select {
	case r := <-done:
		if r.line == "" {
			return "", r.err
		}
		return r.line, nil
	case <-o.Life.Done():
		return "", context.Cause(o.Life)
	}
}

// ErrDeclined means that the user did not agree to a plan.
var ErrDeclined = errors.New("nothing was changed")

var errNoAnswer = fmt.Errorf("%w: no answer came (in a script, give --yes or --print)", ErrDeclined)

// answerIn returns the word in a line of input.
func answerIn(line string) string {
	if text, err := userfile.Text([]byte(line)); err == nil {
		line = string(text)
	}
	return strings.ToLower(strings.TrimSpace(line))
}

// Decide says what a plan creates, and asks whether to go on. It returns the form in which to print the plan, or "" to apply it.
func (f *Flags) Decide(o *cli.Operator, p *cloudsetup.Plan, question string) (form string, err error) {
	switch {
	case f.Step && !o.Verbose && (f.Yes || f.Print != "" || f.agreed != nil): // the larger plan has named it
	case !p.Empty():
		question = "Create it now?"
		fmt.Fprintf(o.Err, "\n  In %s this creates\n    %s\n\n", p.Where, strings.Join(p.Creates, "\n    "))
	case p.Note != "":
		fmt.Fprintf(o.Err, "\n  %s\n\n", p.Note)
	}
	return f.Ask(o, question, !p.Empty())
}

// Ask asks one question, unless a flag or an earlier answer has. A script answers on standard input. printable offers to print what the command
// would create at a cloud. The answer is "" for yes, or a form to print.
func (f *Flags) Ask(o *cli.Operator, question string, printable bool) (answer string, err error) {
	switch {
	case f.Print != "":
		return f.Print, nil
	case cli.ConsoleClient(o.Life) != nil && play.Current() != nil: // the credentials are made up
		return "", nil
	case cli.ConsoleClient(o.Life) != nil: // the person has confirmed a form, and this machine's credentials are not theirs
		return AsShell, nil
	case f.agreed != nil:
		return *f.agreed, nil
	case f.Yes:
		return "", nil
	}
	offered := []string{"y/N"}
	if printable && play.Current() == nil {
		offered = append(offered, "print")
	}
	for range 3 {
		fmt.Fprintf(o.Err, "%s [%s] ", question, strings.Join(offered, "/"))
		line, err := f.ReadLine(o)
		if !cli.IsTerminal(o.In()) || err != nil {
			fmt.Fprintln(o.Err)
		}
		if errors.Is(err, io.EOF) {
			return "", errNoAnswer
		}
		if err != nil {
			return "", fmt.Errorf("%w: %w", ErrDeclined, err)
		}
		switch answer = answerIn(line); answer {
		case "y", "yes":
			answer = ""
		case "n", "no", "":
			return "", ErrDeclined
		case "p", "print":
			answer = AsShell
		case AsShell, AsTerraform:
		default:
			continue
		}
		if answer != "" && play.Current() != nil {
			return "", errPrintsNothing
		}
		f.agreed = &answer
		return answer, nil
	}
	return "", ErrDeclined
}

// Acts reports whether the command changes things at a cloud itself, instead of printing how.
func (f *Flags) Acts(o *cli.Operator) bool {
	return f.Print == "" && (f.agreed == nil || *f.agreed == "") && (cli.ConsoleClient(o.Life) == nil || play.Current() != nil)
}

// Printed returns a plan in a form.
func Printed(p *cloudsetup.Plan, form string) string {
	if form == AsTerraform {
		return p.Terraform()
	}
	return p.Shell()
}

// ShowPlan prints a plan to standard output, unless that is for JSON.
func (f *Flags) ShowPlan(o *cli.Operator, p *cloudsetup.Plan, form string) {
	if p.Empty() || o.JSON {
		return
	}
	if f.Print == "" {
		fmt.Fprintf(o.Err, "\n  Run this in %s (--print terraform shows it for Terraform):\n\n", p.Where)
	}
	fmt.Fprint(o.Out, Printed(p, form))
}
