package sharing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/dialogue"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/planner"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloud/cloudsetup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/bindings"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/invite"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/partners"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/shell"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// guestFlags holds the flags with which isthmus invite create invites a guest.
type guestFlags struct {
	address, agents, out string
	prefixes             []string
}

func (f *guestFlags) add(flags *pflag.FlagSet) {
	cli.AddOnlyTyped(flags, func(flags *pflag.FlagSet) {
		flags.StringVar(&f.address, "guest", "", "HOST:PORT at which a guest's clients will connect to the agents that you run for it")
		flags.StringVar(&f.out, "out", "", "with --guest: new file for its settings and password, or - to print them; without it, GROUP.properties")
		flags.StringVar(&f.agents, "agents", "", "with --guest: who runs its agents, if not the bucket's AWS account: an account or role at AWS, "+
			"a project or service account of Google, TENANT/OBJECT at Azure, or the spiffe:// URI of a certificate")
		flags.StringSliceVar(&f.prefixes, "id-prefixes", nil, "with --guest: how the names of its consumer groups may begin, beside GROUP-; replaces earlier ones, and needs admin")
	})
}

// parse returns the guest that the flags describe, or nil.
func (f *guestFlags) parse(flags *pflag.FlagSet) (_ *client.InvitedGuest, err error) {
	if !flags.Changed("guest") {
		if slices.ContainsFunc([]string{"out", "agents", "id-prefixes"}, flags.Changed) {
			return nil, errors.New("--out, --agents and --id-prefixes need --guest with the guest's address")
		}
		return nil, nil
	}
	if flags.Changed("account") || flags.Changed("account-name") {
		return nil, errors.New("--guest and --account: a guest has no account. If you run its agents in another account than the bucket's, name that with --agents")
	}
	g := &client.InvitedGuest{}
	for _, prefix := range f.prefixes {
		g.IDPrefixes = bindings.SortedNames(append(g.IDPrefixes, strings.TrimSpace(prefix)))
	}
	if g.Address, err = invite.ParseGuestAddress(f.address); err != nil {
		return nil, fmt.Errorf("--guest: %w", err)
	}
	if g.Agents, g.Account, err = invite.ParseAgents(f.agents); err != nil {
		return nil, fmt.Errorf("--agents %w", err)
	}
	switch p := play.Current(); {
	case p == nil:
	case p.Of == play.OfDemo:
		return nil, play.ErrDemoIsFull
	case !invite.IsLocal(g.Address) || f.agents != "":
		return nil, errors.New("the playground runs a guest's agent itself, on this machine: write --guest localhost:9100, and leave out --agents")
	}
	return g, nil
}

// guestReport is what isthmus invite create prints as JSON for a guest.
type guestReport struct {
	invited         //nolint:govet // its Created hides the fields of that name
	Line     string `json:"line,omitempty"` // hides the field of that name: a guest has none
	User     string `json:"user"`
	Password string `json:"password,omitempty"` // if it was drawn and not written to a file
	Files    struct {
		Java       string `json:"java,omitempty"`
		Librdkafka string `json:"librdkafka,omitempty"`
		Agents     string `json:"agents,omitempty"`
	} `json:"files,omitzero"`
}

// hosting is one invitation of a guest.
type hosting struct {
	dialogue.Dialogue
	group, address string
	files          guestFiles // zero: the password is printed
	hasAgentsFile  bool
	agentsFile     string // depends on the cluster's pin, so it is known once the invitation is planned
	report         guestReport
}

// invite applies the wish, and then does for the guest what an account does with isthmus join.
func (f *guestFlags) invite(ctx context.Context, d dialogue.Dialogue, w planner.Wish) error {
	h := hosting{Dialogue: d, group: w.Group, address: w.Guest.Address}
	if err := h.chooseFiles(ctx, f.out); err != nil {
		return err
	}
	route := w.Route
	w.Route = func(draft *invite.Draft) (invite.Code, error) { // the planner asks before it changes anything
		code, err := route(draft)
		if err == nil && h.hasAgentsFile {
			h.agentsFile, err = h.files.forAgents(h.group, code.Pin)
		}
		return code, err
	}
	result := d.Cloud.Talk(d.O)
	if d.Cloud.Print == "" && !d.O.JSON {
		d.O.Out = d.O.Err
	}
	p, err := d.Run(w)
	if err != nil {
		return err
	}
	r := p.Result
	h.report = guestReport{invited: invited{Invitation: r.Invitation, MoreGrants: moreGrants(r), Report: dialogue.ReportOf(p), Created: r.Made}, User: h.group}
	err = h.prepareAgents(r)
	if err == nil {
		err = h.createUser()
	}
	if err != nil {
		again := invite.GuestCommand(h.group, h.address)
		if f.out != "" {
			again += " --out " + shell.Quote(f.out)
		}
		return fmt.Errorf("%w\n%s is invited, but can't read yet. Once that is fixed, this does the rest: %s", err, h.group, again)
	}
	if d.O.JSON {
		return d.O.Print(h.report, "", nil)
	}
	return h.say(result, p)
}

// chooseFiles refuses files that can't be written, before anything is changed.
func (h *hosting) chooseFiles(ctx context.Context, out string) error {
	inConsole := cli.ConsoleClient(ctx) != nil
	if inConsole && out != "" && out != "-" {
		return errors.New("the console can't use files: run this command in a terminal")
	}
	keeps, err := h.keepsPassword(ctx)
	if err != nil {
		return err
	}
	if !inConsole && out != "-" {
		h.files = filesOf(h.group, h.address, cmp.Or(out, h.group+".properties"))
	}
	switch {
	case !keeps:
		if err := h.files.check(); err != nil {
			return usage.Error{Err: err}
		}
	case out != "" && !inConsole && !h.files.exist():
		return usage.Error{Err: fmt.Errorf("--out: %s has a password, which can't be shown again. Leave out --out, or give it a new password: %s",
			h.group, invite.PasswordCommand(h.group))}
	}
	if inConsole || play.Current() != nil {
		return nil
	}
	h.hasAgentsFile = true
	return nil
}

// keepsPassword reports whether the guest has its user, and will still have it after the invitation.
func (h *hosting) keepsPassword(ctx context.Context) (bool, error) {
	w, err := h.O.Client.AccessConfig(ctx)
	if err != nil {
		return false, err
	}
	if _, is := w.Guest(h.group); !is || !slices.ContainsFunc(w.Grants, func(g client.AccessGrant) bool { return g.Group == h.group }) {
		return false, nil
	}
	return h.hasUser(ctx)
}

func (h *hosting) hasUser(ctx context.Context) (bool, error) {
	all, err := h.O.Client.Users(ctx, h.group)
	if errors.Is(err, client.ErrDenied) { // the invitation's refusal says why
		return false, nil
	}
	return len(all.Users) > 0, err
}

// prepareAgents writes the options of the guest's agents. A playground runs the agent instead.
func (h *hosting) prepareAgents(r planner.Result) (err error) {
	if p := play.Current(); p != nil {
		if err := p.StartGuest(h.O.Life, h.group, r.Bucket.Agents[0].ARN, h.address); err != nil {
			return fmt.Errorf("the playground can't run the guest's agent: %w", err)
		}
	} else if h.hasAgentsFile {
		err = h.writeAgentsFile(r)
	}
	return err
}

// createUser gives a guest without users its password. The files come first, so that a full disk can't lose it.
func (h *hosting) createUser() error {
	ctx, cancel := context.WithTimeout(h.O.Life, cli.Timeout)
	defer cancel()
	if has, err := h.hasUser(ctx); err != nil || has {
		return err
	}
	password := cli.DrawPassword()
	if err := h.files.write(password); err != nil {
		return err
	}
	restorable, err := h.O.Client.ChangeUser(ctx, client.UserChange{Name: h.group, Groups: []string{h.group}, Password: password, Create: true})
	if errors.As(err, new(*client.Refused)) || errors.Is(err, client.ErrDenied) { // otherwise the password may have been set
		return errors.Join(err, h.files.remove())
	} else if err != nil {
		return err
	}
	if h.report.Files.Java, h.report.Files.Librdkafka = h.files.java, h.files.librdkafka; h.files.java == "" {
		h.report.Password = password
	}
	if !restorable && play.Current() == nil {
		h.O.Note("the control plane runs without --secrets-key: after a restore from the bucket or a backup, the guest needs a new password")
	}
	return nil
}

// guestsTopics names the topics as the guest's clients do.
func guestsTopics(t partners.Terms) string {
	var names []string
	for _, x := range t.Distinct() {
		if !x.Ended {
			names = append(names, topicsOf(x.Grant))
		}
	}
	return strings.Join(names, ", ")
}

// say tells the owner what to send to the guest, and what is left to do. to gets a password that no file has.
func (h *hosting) say(to io.Writer, p *planner.Plan) error {
	r, files := h.report, h.report.Files
	switch {
	case r.Password != "":
		const form = "address          %s\nsecurity         %s, %s\nuser             %s\npassword         %s\ntopics           %s\nconsumer groups  begin with %[4]s-\n"
		security := map[bool]string{true: "SASL_PLAINTEXT", false: "SASL_SSL"}[invite.IsLocal(h.address)]
		if _, err := fmt.Fprintf(to, form, h.address, security, guestMechanism, h.group, r.Password, guestsTopics(p.After)); err != nil {
			return fmt.Errorf("the guest's password was not written, so set another with %s: %w", invite.PasswordCommand(h.group), err)
		}
		fmt.Fprintf(h.O.Err, "✓ Invited %s. Send it these values. The password is shown only this once.\n", h.group)
	case files.Java != "":
		fmt.Fprintf(h.O.Err, "✓ Invited %s. Send it %s, or %s. Only these have its password.\n", h.group, files.Java, files.Librdkafka)
		fmt.Fprintf(h.O.Err, "Tell it to read %s.\n", guestsTopics(p.After))
	default:
		fmt.Fprintf(h.O.Err, "✓ %s is invited, and keeps its password. For a new one: %s\n", h.group, play.Pasted(invite.PasswordCommand(h.group)))
	}
	if g := r.Grant; p.Result.Role.Missing != "" {
		fmt.Fprintf(h.O.Err, "! %s Then run: %s\n", p.Result.Role.Missing, cloudsetup.RoleCommand(g.Share, g.Group, g.Access))
	}
	switch {
	case play.Current() != nil && files.Librdkafka != "" && r.Grant.Topic != "" && !r.Grant.Prefix:
		fmt.Fprintf(h.O.Err, "Its agent runs. Try: kcat -F %s -C -e -t %s\n", shell.Quote(files.Librdkafka), r.Grant.Topic)
	case play.Current() != nil:
		fmt.Fprintln(h.O.Err, "Its agent runs.")
	case r.Agents > 0:
	case files.Agents == "":
		fmt.Fprintf(h.O.Err, "Next: start its agents with Terraform, or with the options that this writes: %s\n", invite.GuestCommand(h.group, h.address))
	default:
		certificate := map[bool]string{false: " --tls-cert FILE --tls-key FILE"}[invite.IsLocal(h.address)]
		fmt.Fprintf(h.O.Err, "Next: start its agents with Terraform or, as %s:\n  isthmus agent --config %s%s\n",
			bindings.Identity(p.Result.Bucket.Agents[0]), shell.Quote(files.Agents), certificate)
	}
	return nil
}
