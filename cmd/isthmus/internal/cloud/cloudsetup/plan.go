// Package cloudsetup creates what sharing needs at a cloud: the role with which a group uses a share's bucket, and the identity of an
// invited account's agents.
//
// A Plan says what it creates, and can create it with this machine's credentials or print it for a shell or Terraform. Making a plan sends
// no request and reads nothing from this machine. Applying it twice gives the same result. At AWS it calls IAM. At Google and Azure it runs
// the script that it would print, so it needs gcloud or az.
package cloudsetup

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os/exec"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclwrite"
	"github.com/zclconf/go-cty/cty"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/shell"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// Options say what the cluster doesn't know.
type Options struct {
	IAMEndpoint, STSEndpoint string // URLs; empty: those of AWS

	Account       string // of AWS, for a share that names none
	Project       string // of Google Cloud, which has the bucket
	Subscription  string // of Azure
	ResourceGroup string // of Azure
	AWSIssuer     string // of the tokens of the agents' AWS account, for a bucket at Azure

	// PermissionsBoundary is the ARN of the policy that bounds the roles at AWS. See CheckBoundary.
	PermissionsBoundary string
	// RolePath and RoleTags are those of new roles at AWS. See ParsePath and ParseTags.
	RolePath string
	RoleTags map[string]string

	// Principals may use a table role instead of the group's account: accounts, roles and users of AWS, and service accounts of Google.
	// At AWS, self is the role itself.
	Principals []string
	// ExternalID replaces that of a table role at AWS. With none, Principals need none. It needs Principals, or the trust would stay.
	ExternalID string

	// Repair plans the role even if the share names it already.
	Repair bool
}

// Plan is something to create at a cloud.
type Plan struct {
	Where       string   // such as "your account 222222222222"
	Creates     []string // a line for each thing; none: there is nothing to create now
	Summary     string   // the same in a few words; only plans for the agents of an invited account have it
	Note        string   // why there is nothing to create
	Waits       bool     // the agents' identity is not known yet, or an option is missing. Note says which
	NeedsOption bool     // it Waits for an option
	Needs       string   // what the agents need in their own account, which this command can't check
	Lacks       string   // after Apply: what it had to leave out, and how to add that

	// Role is what the share must name. Its Group is empty if that is known only after Apply, or if the share needs none.
	Role client.ShareRole

	script    string // sets ROLE if the plan is for a bucket's role that only the cloud can name
	register  string // the command that names $ROLE in the share
	terraform string
	skipped   []string // what the plan leaves out
	apply     func(context.Context) (client.ShareRole, error)
}

// Empty reports whether there is nothing to create now.
func (p *Plan) Empty() bool { return len(p.Creates) == 0 }

// Apply creates everything with this machine's credentials. It returns the role that the share must name, if the plan is for one.
func (p *Plan) Apply(ctx context.Context) (client.ShareRole, error) {
	if p.Empty() {
		return p.Role, nil
	}
	p.Lacks = ""
	role, err := p.apply(ctx)
	p.Lacks = strings.TrimSpace(strings.Join(p.skipped, " ") + " " + p.Lacks)
	return role, err
}

// Shell returns commands that create everything. They stop at the first error, without ending the shell that they are pasted into.
func (p *Plan) Shell() string {
	if p.Empty() {
		return ""
	}
	var notes script
	for _, text := range p.skipped {
		notes.note(text)
	}
	return "(\nset -e\n" + p.script + notes.String() + p.register + ")\n"
}

// Terraform returns resources that create everything.
func (p *Plan) Terraform() string {
	var notes strings.Builder
	for _, text := range p.skipped {
		notes.WriteString("# " + strings.Join(strings.Fields(text), " ") + " Keep the resources of that trust.\n")
	}
	return string(hclwrite.Format([]byte(notes.String() + p.terraform)))
}

// Blocks are the blocks of Terraform that a command has printed. Roles may share one, and Terraform refuses a file that has it twice.
type Blocks []string

// LeaveOut removes the known blocks from a plan, and notes its others.
func (known *Blocks) LeaveOut(p *Plan) error {
	file, faults := hclwrite.ParseConfig([]byte(p.terraform), "role.tf", hcl.InitialPos)
	if faults.HasErrors() {
		return fmt.Errorf("write Terraform: %w", faults)
	}
	for _, b := range file.Body().Blocks() {
		text := fmt.Sprintln(b.Type(), b.Labels(), string(hclwrite.Format(b.Body().BuildTokens(nil).Bytes())))
		if slices.Contains(*known, text) {
			file.Body().RemoveBlock(b)
		} else {
			*known = append(*known, text)
		}
	}
	p.terraform = string(file.Bytes())
	return nil
}

// nothing returns a plan that creates nothing.
func nothing(format string, args ...any) *Plan { return &Plan{Note: fmt.Sprintf(format, args...)} }

// waiting returns a plan that can't be made yet.
func waiting(format string, args ...any) *Plan {
	return &Plan{Note: fmt.Sprintf(format, args...), Waits: true}
}

// lacking returns a plan that needs an option.
func lacking(format string, args ...any) *Plan {
	p := waiting(format, args...)
	p.NeedsOption = true
	return p
}

// byScript makes Apply run the plan's script, which needs a program.
func (p *Plan) byScript(program string, role client.ShareRole) {
	p.apply = func(ctx context.Context) (client.ShareRole, error) {
		if play.Current() != nil {
			return role, fmt.Errorf("a playground plays only AWS, and %s would act in a real account", program)
		}
		if _, err := exec.LookPath(program); err != nil {
			return role, fmt.Errorf("create it: %w (install %s, or use --print and run the commands elsewhere)", err, program)
		}
		cmd := exec.CommandContext(ctx, "sh", "-c", "set -e\nROLE=\n{\n"+p.script+"} >/dev/null\nprintf %s \"$ROLE\"")
		var complaints bytes.Buffer
		cmd.Stderr = &complaints
		out, err := cmd.Output()
		if err != nil {
			return role, fmt.Errorf("%s failed: %w: %s (--print shows the commands)", program, err, printable.Lines(strings.TrimSpace(complaints.String())))
		}
		for line := range strings.SplitSeq(complaints.String(), "\n") {
			if text, ours := strings.CutPrefix(line, notePrefix); ours {
				p.Lacks = strings.TrimSpace(p.Lacks + " " + printable.Lines(text))
			}
		}
		role.ARN, role.ExternalID, _ = strings.Cut(string(out), ",")
		return role, nil
	}
}

// RoleCommand returns the command that creates or repairs the role of a share for a group.
func RoleCommand(share, group, access string) string {
	return fmt.Sprintf("isthmus share role %s --group %s --access %s", shell.Quote(share), shell.Quote(group), shell.Quote(topic.AccessWord(access)))
}

// LooksRevoked reports whether a bucket's refusal may come from closing the role, which adds a policy to the role itself.
func LooksRevoked(refusal string) bool {
	_, where, denied := strings.Cut(refusal, "with an explicit deny")
	if !denied || strings.Contains(refusal, "policy must admit the role") { // that of the key or the bucket
		return false
	}
	return !strings.HasPrefix(where, " in ") || strings.HasPrefix(where, " in an identity-based policy")
}

// registers makes the printed forms end with the command that names the role. value is an expression of Terraform.
func (p *Plan) registers(f client.BucketRoleFacts, label, value string) {
	command := RoleCommand(f.Share.Name, f.Group, f.Access) + " --bucket-role "
	p.register = command + "\"$ROLE\"\n"
	p.terraform += fmt.Sprintf("\n# Then run: %sVALUE\noutput %q {\nvalue = %s\n}\n", command, label, value)
}

// script builds lines for a shell. Every argument is quoted.
type script struct{ strings.Builder }

func (s *script) line(format string, args ...string) {
	quoted := make([]any, len(args))
	for i, a := range args {
		quoted[i] = shell.Quote(a)
	}
	s.WriteString(fmt.Sprintf(format, quoted...) + "\n")
}

// notePrefix tells a script's notes from the warnings of gcloud and az.
const notePrefix = "isthmus: "

// note says what the script leaves out. Apply puts it into Plan.Lacks.
func (s *script) note(text string) { s.line(`printf '%%s\n' %s >&2`, notePrefix+text) }

// resources builds text for Terraform. Every argument becomes a string there.
type resources struct{ strings.Builder }

// add writes a block. In its body, LABEL stands for the label.
func (r *resources) add(label, format string, args ...string) {
	values := make([]any, len(args))
	for i, a := range args {
		values[i] = quoted(a)
	}
	if r.Len() > 0 {
		r.WriteString("\n")
	}
	r.WriteString(fmt.Sprintf(strings.ReplaceAll(format, "LABEL", label), values...) + "\n")
}

// quoted returns a text as a string of Terraform.
func quoted(text string) string { return string(hclwrite.TokensForValue(cty.StringVal(text)).Bytes()) }

// label returns a name for Terraform.
func label(name string) string {
	return strings.Map(func(r rune) rune {
		if (r >= 'a' && r <= 'z') || (r >= 'A' && r <= 'Z') || (r >= '0' && r <= '9') {
			return r
		}
		return '_'
	}, name)
}

// digest returns a short text that differs for different parts.
func digest(parts ...string) string {
	sum := sha256.Sum256([]byte(strings.Join(parts, "\n")))
	return hex.EncodeToString(sum[:4])
}

// shorten returns a name of at most n bytes. Different names stay different.
func shorten(name string, n int) string {
	if len(name) <= n {
		return name
	}
	return name[:n-9] + "-" + digest(name)
}
