package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloudsetup"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// setupTimeout bounds the creation of identities and roles at a cloud.
const setupTimeout = 10 * time.Minute

// The forms in which a plan can be printed.
const (
	asShell     = "sh"
	asTerraform = "terraform"
)

// setupFlags are the flags of commands that create something at a cloud.
type setupFlags struct {
	cloudsetup.Options
	yes   bool
	print string
	role  string // of the bucket

	answers *bufio.Reader // of standard input
}

// add adds the flags that the owner of a bucket and an invited account both have.
func (f *setupFlags) add(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.BoolVarP(&f.yes, "yes", "y", false, "create it without asking")
	flags.StringVar(&f.print, "print", "", "create nothing at the cloud, and print it instead: sh or terraform")
	flags.StringVar(&f.Subscription, "subscription", "", "Azure: id of the subscription")
	flags.StringVar(&f.ResourceGroup, "resource-group", "", "Azure: resource group")
	flags.StringVar(&f.PermissionsBoundary, "permissions-boundary", "", "AWS: ARN of the policy that is the role's permissions boundary")
	flags.StringVar(&f.IAMEndpoint, "iam-endpoint", "", "URL of IAM, if it is not AWS's")
	flags.StringVar(&f.STSEndpoint, "sts-endpoint", "", "URL of STS, if it is not AWS's")
}

// addSetupFlags adds the flags of commands that create a share's role for a group.
func addSetupFlags(cmd *cobra.Command) *setupFlags {
	f := &setupFlags{}
	f.add(cmd)
	flags := cmd.Flags()
	flags.StringVar(&f.role, "bucket-role", "", "use this role at the bucket instead of creating one, written as for isthmus share create --role; none: the agents' own credentials")
	flags.StringSliceVar(&f.Principals, "principal", nil, "access table: who may use the role instead of the group's whole account: an AWS account, role or user, self, or a service account of Google; can be repeated")
	flags.StringVar(&f.ExternalID, "external-id", "", "access table at AWS, with --principal: the external id that the engine has chosen, or, each time, none for AWS's console (default: the share's, or CLUSTER/GROUP)")
	flags.StringVar(&f.Project, "project", "", "bucket at Google: project for the role's service account")
	flags.StringVar(&f.AWSIssuer, "aws-issuer", "", "bucket at Azure: URL of the token issuer of the agents' AWS account")
	return f
}

// check reports faults of the flags, and tidies them.
func (f *setupFlags) check() error {
	given := f.print
	switch f.print = strings.ToLower(strings.TrimSpace(f.print)); f.print {
	case "", asShell, asTerraform:
	case "shell", "bash":
		f.print = asShell
	case "tf", "hcl":
		f.print = asTerraform
	default:
		return usage.Error{Err: fmt.Errorf("--print %q: write sh or terraform", given)}
	}
	f.PermissionsBoundary, f.ExternalID = strings.TrimSpace(f.PermissionsBoundary), strings.TrimSpace(f.ExternalID)
	if err := cloudsetup.CheckBoundary(f.PermissionsBoundary); err != nil {
		return usage.Error{Err: fmt.Errorf("--permissions-boundary %w", err)}
	}
	return nil
}

// talk returns where a command explains itself. That is standard error if standard output is for a program.
func (f *setupFlags) talk(o *operator) io.Writer {
	if o.json || f.print != "" {
		return o.err
	}
	return o.out
}

// input returns the one reader of standard input, so that no answer is lost in a buffer.
func (f *setupFlags) input(cmd *cobra.Command) *bufio.Reader {
	if f.answers == nil {
		f.answers = bufio.NewReader(cmd.InOrStdin())
	}
	return f.answers
}

// readLine returns the next line of standard input, or io.EOF.
func (f *setupFlags) readLine(cmd *cobra.Command) (string, error) {
	type result struct {
		line string
		err  error
	}
	done, in := make(chan result, 1), f.input(cmd)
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

var errDeclined = errors.New("nothing was changed")

// decide says what a plan creates, and asks whether to go on. It returns the form in which to print the plan, or "" to apply it.
func (f *setupFlags) decide(cmd *cobra.Command, o *operator, p *cloudsetup.Plan, question string) (form string, err error) {
	w := f.talk(o)
	choices := "yes / no"
	if !p.Empty() {
		fmt.Fprintf(w, "\n  In %s this creates\n    %s\n", p.Where, strings.Join(p.Creates, "\n    "))
		question, choices = "Create it now?", "yes / no / print"
	} else if p.Note != "" {
		fmt.Fprintf(w, "\n  %s\n", p.Note)
	}
	switch {
	case f.print != "":
		return f.print, nil
	case consoleClient(cmd.Context()) != nil: // the person has confirmed a form, and this machine's credentials are not theirs
		return asShell, nil
	case f.yes:
		return "", nil
	}
	for range 3 {
		fmt.Fprintf(w, "\n  %s [%s] ", question, choices)
		line, err := f.readLine(cmd)
		if !isTerminal(cmd.InOrStdin()) || err != nil {
			fmt.Fprintln(w)
		}
		if errors.Is(err, io.EOF) {
			return "", fmt.Errorf("%w: no answer came (in a script, give --yes or --print)", errDeclined)
		}
		if err != nil {
			return "", fmt.Errorf("%w: %w", errDeclined, err)
		}
		if text, err := userfile.Text([]byte(line)); err == nil {
			line = string(text)
		}
		switch strings.ToLower(strings.TrimSpace(line)) {
		case "y", "yes":
			return "", nil
		case "n", "no", "":
			return "", errDeclined
		case "p", "print", asShell:
			return asShell, nil
		case asTerraform:
			return asTerraform, nil
		}
	}
	return "", errDeclined
}

// printed returns a plan in a form.
func printed(p *cloudsetup.Plan, form string) string {
	if form == asTerraform {
		return p.Terraform()
	}
	return p.Shell()
}

// showPlan prints a plan to standard output, unless that is for JSON.
func (f *setupFlags) showPlan(o *operator, p *cloudsetup.Plan, form string) {
	if p.Empty() || o.json {
		return
	}
	if f.print == "" {
		fmt.Fprintf(o.out, "\n  Run this in %s (--print terraform shows it for Terraform):\n\n", p.Where)
	}
	fmt.Fprint(o.out, printed(p, form))
}
