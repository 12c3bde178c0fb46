package setup

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloudsetup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/play"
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

	ahead   string        // an answer that was read before its question
	answers *bufio.Reader // the only reader of standard input, so that no answer is lost in a buffer
	printed cloudsetup.Blocks
	warned  string // the last warning of a missing key
}

// Add adds the flags that the owner of a bucket and an invited account both have.
func (f *Flags) Add(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.BoolVarP(&f.Yes, "yes", "y", false, "create it without asking")
	flags.StringVar(&f.Print, "print", "", "create nothing at the cloud, and print it instead: sh or terraform")
	flags.StringVar(&f.Subscription, "subscription", "", "Azure: id of the subscription")
	flags.StringVar(&f.ResourceGroup, "resource-group", "", "Azure: resource group")
	flags.StringVar(&f.PermissionsBoundary, "permissions-boundary", "", "AWS: ARN of the policy that is the role's permissions boundary")
	flags.StringVar(&f.IAMEndpoint, "iam-endpoint", "", "URL of IAM, if it is not AWS's")
	flags.StringVar(&f.STSEndpoint, "sts-endpoint", "", "URL of STS, if it is not AWS's")
}

// AddFlags adds the flags of commands that create a share's role for a group.
func AddFlags(cmd *cobra.Command) *Flags {
	f, flags := AddAgentFlags(cmd), cmd.Flags()
	flags.StringSliceVar(&f.Principals, "principal", nil, "access table: who may use the role instead of the group's whole account: an AWS account, role or user, self, or a service account of Google; can be repeated")
	flags.StringVar(&f.ExternalID, "external-id", "", "access table at AWS, with --principal: the external id that the engine has chosen, or, each time, none for AWS's console (default: the share's, or CLUSTER/GROUP)")
	return f
}

// AddAgentFlags is AddFlags without the flags for query engines.
func AddAgentFlags(cmd *cobra.Command) *Flags {
	f := &Flags{}
	f.Add(cmd)
	flags := cmd.Flags()
	flags.StringVar(&f.Role, "bucket-role", "", "use this role at the bucket instead of creating one, written as for isthmus share create --role; none: the agents' own credentials")
	flags.StringVar(&f.Project, "project", "", "bucket at Google: project for the role's service account")
	flags.StringVar(&f.AWSIssuer, "aws-issuer", "", "bucket at Azure: URL of the token issuer of the agents' AWS account")
	return f
}

// errPrintsNothing keeps people from pasting a playground's plan into a tool that knows nothing of the playground.
var errPrintsNothing = errors.New("a playground prints no plans, because aws and terraform would apply them to your real account: let isthmus create it, with --yes")

// Check reports faults of the flags, and tidies them.
func (f *Flags) Check() error {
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
func (f *Flags) ReadLine(cmd *cobra.Command) (string, error) {
	type result struct {
		line string
		err  error
	}
	if line := f.ahead; line != "" {
		f.ahead = ""
		return line, nil
	}
	if f.answers == nil {
		f.answers = bufio.NewReader(cmd.InOrStdin())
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
	case <-cmd.Context().Done():
		return "", context.Cause(cmd.Context())
	}
}

// ErrDeclined means that the user did not agree to a plan.
var ErrDeclined = errors.New("nothing was changed")

var errNoAnswer = fmt.Errorf("%w: no answer came (in a script, give --yes or --print)", ErrDeclined)

// AskAhead is for a command that changes something before it calls Decide, and has no terminal on which to ask about that. It fails
// unless Decide will go on. The answer stays for Decide, because scripts give only one.
func (f *Flags) AskAhead(cmd *cobra.Command, o *cli.Operator, question string) (err error) {
	if f.Yes || f.Print != "" || cli.ConsoleClient(cmd.Context()) != nil || cli.CanAsk(cmd) {
		return nil
	}
	fmt.Fprintf(o.Err, "\n  %s [yes / no] ", question)
	f.ahead, err = f.ReadLine(cmd)
	fmt.Fprintln(o.Err)
	switch answer := answerIn(f.ahead); {
	case errors.Is(err, io.EOF):
		return errNoAnswer
	case err != nil:
		return fmt.Errorf("%w: %w", ErrDeclined, err)
	case answer == "y" || answer == "yes":
	case !slices.Contains([]string{"p", "print", AsShell, AsTerraform}, answer):
		return ErrDeclined
	case play.Current() != nil:
		return errPrintsNothing
	}
	return nil
}

// AfterChanges rewords a refused question for a command that has changed something before it asked.
func AfterChanges(err error) error {
	if errors.Is(err, ErrDeclined) {
		return errors.New("it got no yes (in a script, give --yes or --print)")
	}
	return err
}

// answerIn returns the word in a line of input.
func answerIn(line string) string {
	if text, err := userfile.Text([]byte(line)); err == nil {
		line = string(text)
	}
	return strings.ToLower(strings.TrimSpace(line))
}

// ErrMirror means that the user has chosen a mirror instead of a plan.
var ErrMirror = errors.New("a mirror was chosen")

// Decide says what a plan creates, and asks whether to go on. It returns the form in which to print the plan, or "" to apply it. Unless
// mirror is empty, a person at a terminal gets that text, and a mirror as the first choice.
func (f *Flags) Decide(cmd *cobra.Command, o *cli.Operator, p *cloudsetup.Plan, question, mirror string) (form string, err error) {
	w, choices := o.Err, "yes / no"
	if !p.Empty() {
		fmt.Fprintf(w, "\n  In %s this creates\n    %s\n", p.Where, strings.Join(p.Creates, "\n    "))
		if question = "Create it now?"; play.Current() == nil {
			choices += " / print"
		}
	} else if p.Note != "" {
		fmt.Fprintf(w, "\n  %s\n", p.Note)
	}
	switch {
	case f.Print != "":
		return f.Print, nil
	case cli.ConsoleClient(cmd.Context()) != nil && play.Current() != nil: // the credentials are made up
		return "", nil
	case cli.ConsoleClient(cmd.Context()) != nil: // the person has confirmed a form, and this machine's credentials are not theirs
		return AsShell, nil
	case f.Yes:
		return "", nil
	}
	offered := mirror != "" && cli.CanAsk(cmd)
	if offered {
		fmt.Fprintf(w, "\n  %s\n", mirror)
		choices = "mirror / " + choices
	}
	for range 3 {
		fmt.Fprintf(w, "\n  %s [%s] ", question, choices)
		line, err := f.ReadLine(cmd)
		if !cli.IsTerminal(cmd.InOrStdin()) || err != nil {
			fmt.Fprintln(w)
		}
		if errors.Is(err, io.EOF) {
			return "", errNoAnswer
		}
		if err != nil {
			return "", fmt.Errorf("%w: %w", ErrDeclined, err)
		}
		switch answerIn(line) {
		case "m", "mirror":
			if !offered {
				continue
			}
			return "", ErrMirror
		case "y", "yes":
			return "", nil
		case "n", "no", "":
			return "", ErrDeclined
		case "p", "print", AsShell:
			form = AsShell
		case AsTerraform:
			form = AsTerraform
		default:
			continue
		}
		if play.Current() != nil {
			return "", errPrintsNothing
		}
		return form, nil
	}
	return "", ErrDeclined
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
