package users

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// authorizerState is the result of acl mode, for one group.
type authorizerState struct {
	Group      string   `json:"group"`
	Mode       acl.Mode `json:"mode"`
	ACLs       int      `json:"acls"`
	SuperUsers int      `json:"super_users"`
	Denials    int      `json:"denials"`
}

func newACLMode() *cobra.Command {
	var group string
	var force bool
	cmd := &cobra.Command{
		Use: "mode [MODE]", Short: "Show or set whether the ACLs of a group apply: off, shadow or on", Args: cobra.MaximumNArgs(1),
		ValidArgsFunction: func(cmd *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
			if len(args) > 0 {
				return cli.Freely(cmd, args, typed)
			}
			return acl.ModeNames(), cobra.ShellCompDirectiveNoFileComp
		},
		Long: `mode shows or sets the mode of a group's authorizer. Agents apply a change within seconds, to open connections too.

  off      clients may do all that the group's grants allow
  shadow   the same, but isthmus acl denied shows what on would deny
  on       clients may do only what ACLs allow

mode refuses on while isthmus acl denied shows something. --force denies those clients. It asks first if no listener of the group has
logins.

While the authorizer is on, the group's bindings with admin administer only this group: its ACLs, users and quotas, and the topics that
its grants let it create.`,
		Example: "  isthmus acl mode\n  isthmus acl mode shadow --group prod\n  isthmus acl mode on --group prod",
	}
	cmd.Flags().StringVar(&group, "group", "", "group of agents")
	yes := cli.AddYesFlag(cmd)
	cli.AddOnlyTyped(cmd.Flags(), func(flags *pflag.FlagSet) {
		flags.BoolVar(&force, "force", false, "turn the authorizer on although it denies clients")
	})
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		name, err := agentGroupFlag(group, len(args) > 0)
		if err != nil {
			return err
		}
		if len(args) == 0 {
			return printModes(ctx, o, name)
		}
		mode, ok := acl.ParseMode(args[0])
		if !ok {
			return usage.Error{Err: fmt.Errorf("the mode %w", cli.CheckOneOf(acl.ModeNames(), args[0]))}
		}
		rules, err := rulesOf(ctx, o, name)
		if err != nil {
			return err
		}
		w, err := o.Client.AccessConfig(ctx)
		if err != nil {
			return err
		}
		if mode == acl.On && lacksLogins(ctx, o, name) {
			o.Note("no listener of group %s has logins, so %s (isthmus agent --kafka-logins adds them)", name, withoutLogins(&rules.Policy))
			if err := o.ConfirmOnTerminal(*yes || force, "turn the authorizer on anyway"); err != nil {
				return err
			}
		}
		ctx, cancel := context.WithTimeout(o.Life, cli.Timeout) // the answer may have taken long
		defer cancel()
		if err := o.Client.ChangeACLs(ctx, client.RulesChange{Group: name, Mode: &mode, Force: force}); err != nil {
			return fmt.Errorf("set the mode %s: %w", mode, err)
		}
		if rules.Policy.Mode = mode; mode == acl.Off {
			rules.Denials = nil
		} else {
			noteMode(o, &rules, w)
		}
		return o.Print(stateOf(&rules), "", [][]any{{fmt.Sprintf("the authorizer of group %s has the mode %s", name, mode)}})
	})
}

// withoutLogins says what the mode on does to clients that can't log in.
func withoutLogins(p *acl.Policy) string {
	if named := p.Principals(); slices.Contains(named, acl.Anonymous) || slices.Contains(named, acl.Everybody) {
		return "the mode on denies every client all that no ACL allows to ANONYMOUS or *"
	}
	return "the mode on locks out every client"
}

func stateOf(r *client.ClientRules) authorizerState {
	return authorizerState{r.Group, r.Policy.Mode, len(r.Policy.ACLs()), len(r.Policy.SuperUsers()), len(r.Denials)}
}

func printModes(ctx context.Context, o *cli.Operator, group string) error {
	all, err := allRules(ctx, o, group)
	if err != nil {
		return err
	}
	states, rows := []authorizerState{}, [][]any(nil)
	for i := range all {
		s := stateOf(&all[i])
		states, rows = append(states, s), append(rows, []any{s.Group, s.Mode, s.ACLs, s.SuperUsers, s.Denials})
	}
	if len(all) == 0 {
		o.Note("the authorizer of every group is off")
	}
	return o.Print(states, "GROUP\tMODE\tACLS\tSUPER USERS\tDENIALS", rows)
}

// noteMode prints notes about effects of the mode shadow or on that an operator may not expect.
func noteMode(o *cli.Operator, r *client.ClientRules, w client.AccessConfig) {
	on := r.Policy.Mode == acl.On
	if on && len(r.Policy.ACLs())+len(r.Policy.SuperUsers()) == 0 {
		o.Note("group %s has no ACLs, so its clients can do nothing: isthmus acl denied shows what they try", r.Group)
	}
	for _, b := range w.Bindings {
		if b.Admin && b.Group == r.Group {
			o.Note("in the mode on, binding %s administers only group %s, and the topics that it has a grant with --create-topics for", b.Name, r.Group)
		}
	}
}

// deniedRow is one denial in the result of acl denied.
type deniedRow struct {
	Group string `json:"group"`
	client.ACLDenial
	// Command allows it. It is empty if another command of the result does so too, or if there is a Reason.
	Command string `json:"command,omitempty"`
	Reason  string `json:"reason,omitempty"` // why no new ACL can allow just this
}

func newACLDenied() *cobra.Command {
	var group string
	var forget bool
	cmd := &cobra.Command{
		Use: "denied", Short: "Print the commands that would allow what ACLs have denied, or would have",
		Long: `denied prints a command for each thing that clients have tried in the last 8 days, and that the ACLs still don't allow. The modes shadow
and on report such attempts within seconds.

Read the commands before you run them: every client can add to them, just by trying. With -o json, denied also shows when and from where.`,
		Example: "  isthmus acl denied\n  isthmus acl denied --group prod -o json\n  isthmus acl denied --group prod --forget",
	}
	cmd.Flags().StringVar(&group, "group", "", "only this group of agents")
	cli.AddOnlyTyped(cmd.Flags(), func(flags *pflag.FlagSet) {
		flags.BoolVar(&forget, "forget", false, "forget the group's denials after printing them; a client that tries again adds its own again")
	})
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, _ []string) error {
		name, err := agentGroupFlag(group, forget)
		if err != nil {
			return err
		}
		all, err := allRules(ctx, o, name)
		if err != nil {
			return err
		}
		if forget {
			if err := o.Client.ChangeACLs(ctx, client.RulesChange{Group: name, ForgetDenials: true}); err != nil {
				return fmt.Errorf("forget denials: %w", err)
			}
		}
		denied, watching := []deniedRow{}, false
		for i := range all {
			denied, watching = append(denied, deniedRows(&all[i])...), watching || all[i].Policy.Mode != acl.Off
			if isFull(all[i].Denials) {
				o.Note("group %s has as many denials as are kept, so there may be more: allow or forget these, and look again", all[i].Group)
			}
		}
		var rows [][]any
		var notes []func() string
		for _, d := range denied {
			if d.Command != "" {
				rows = append(rows, []any{d.Command})
			} else if d.Reason != "" {
				notes = append(notes, func() string {
					return printable.Line(fmt.Sprintf("%s of group %s tried to %s %s, and %s", d.Principal, d.Group, d.Operation, d.Resource, d.Reason))
				})
			}
		}
		switch o.NoteAll(notes); {
		case !watching:
			o.Note("the authorizer is off, so it reports nothing: start it with isthmus acl mode shadow --group GROUP")
		case len(denied) == 0:
			o.Note("the ACLs allow all that clients have tried")
		}
		return o.Print(denied, "", rows)
	})
}

func isFull(denials []client.ACLDenial) bool {
	of := map[string]int{}
	for _, d := range denials {
		if of[d.Principal]++; of[d.Principal] >= acl.MaxDenialsOfOne {
			return true
		}
	}
	return len(denials) >= acl.MaxDenials
}

// deniedRows returns the denials of a group with as few commands as allow them.
func deniedRows(r *client.ClientRules) []deniedRow {
	rows := make([]deniedRow, len(r.Denials))
	policy := r.Policy
	// An ACL for another operation may allow these too, so they come last.
	implied := []acl.Operation{acl.Describe, acl.DescribeConfigs, acl.IdempotentWrite}
	for _, last := range []bool{false, true} {
		for i, d := range r.Denials {
			if slices.Contains(implied, d.Operation) != last {
				continue
			}
			rows[i] = deniedRow{Group: r.Group, ACLDenial: d}
			user := policy.Client(d.Principal, d.Host)
			allowing, ok := d.Allowing()
			switch decision := user.Permits(d.Operation, d.Resource); {
			case decision.Allowed:
			case decision.By != nil:
				rows[i].Reason = fmt.Sprintf("an ACL denies that; this deletes it: isthmus acl delete --group %s %s", r.Group, decision.By.Flags())
			case !ok || printable.Line(allowing.Flags()) != allowing.Flags():
				rows[i].Reason = "no command is given for such a name"
			default:
				rows[i].Command, policy = fmt.Sprintf("isthmus acl create --group %s %s", r.Group, flagsFor(allowing)), policy.With(allowing)
			}
		}
	}
	return rows
}

// clientVerdict is the result of acl check.
type clientVerdict struct {
	Allowed bool                 `json:"allowed"`
	Checks  []client.ClientCheck `json:"checks"`
}

func newACLCheck() *cobra.Command {
	var f aclFlags
	cmd := &cobra.Command{
		Use: "check", Short: "Say why a user may or may not do something",
		Long: `check shows each check that a client must pass: whether the user can log in at the group, whether the ACLs allow the operation, and whether
the grants and bindings let the group's agents do it. It exits with 1 if the user may not.

Without --host, it answers for a host that no ACL names.`,
		Example: "  isthmus acl check --group prod --user billing --operation read --topic orders\n  isthmus acl check --group prod --user admin --operation alter --cluster",
	}
	f.add(cmd)
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, _ []string) error {
		s, err := f.read(true)
		if err != nil {
			return err
		}
		if err := s.checkComplete(); err != nil {
			return err
		}
		a := acl.Attempt{Principal: s.principals[0], Operation: s.operations[0], Resource: s.resources[0].Resource}
		if len(s.principals)+len(s.operations)+len(s.resources) > 3 || a.Principal == acl.Everybody || a.Operation == acl.All ||
			a.Name == acl.Wildcard || s.resources[0].pattern != acl.Literal {
			return usage.Error{Err: errors.New("check takes one user, one operation and one resource, without wildcards")}
		}
		if _, err := rulesOf(ctx, o, s.group); err != nil {
			return err
		}
		v := clientVerdict{Allowed: true}
		if v.Checks, err = o.Client.CheckClient(ctx, s.group, s.host, a); err != nil {
			return err
		}
		var rows [][]any
		for _, c := range v.Checks {
			v.Allowed = v.Allowed && c.Passed
			rows = append(rows, []any{c.Name, words.YesOrNo(c.Passed), c.Reason})
		}
		if err := o.Print(v, "CHECK\tPASSED\tWHY", rows); err != nil || v.Allowed {
			return err
		}
		return fmt.Errorf("%s may not %s %s at group %s", a.Principal, a.Operation, a.Resource, s.group)
	})
}
