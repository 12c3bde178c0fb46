package users

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

func newACL() *cobra.Command {
	cmd := cli.Parent("acl", "Control what the users of a group of agents may do",
		`  isthmus acl mode shadow --group prod
  isthmus acl create --group prod --user billing --operation read --topic orders --consumer-group prod-billing
  isthmus acl denied
  isthmus acl mode on --group prod`,
		newACLCreate(), newACLList(), newACLDelete(), newACLMode(), newACLDenied(), newACLCheck())
	cmd.Long = `ACLs say what Kafka clients may do at the agents of one group. They only restrict: no client can do more than the grants of the group
allow. They apply while the group's authorizer is on.`
	return cmd
}

// aclList is ACLs and super users, as the commands print them.
type aclList struct {
	ACLs       []groupACL  `json:"acls"`
	SuperUsers []superUser `json:"super_users"`
}

type groupACL struct {
	Group string `json:"group"`
	acl.ACL
}

type superUser struct {
	Group     string `json:"group"`
	Principal string `json:"principal"`
}

func newACLListOf(group string, acls []acl.ACL, supers []string) aclList {
	l := aclList{[]groupACL{}, []superUser{}}
	l.add(group, acls, supers)
	return l
}

func (l *aclList) add(group string, acls []acl.ACL, supers []string) {
	for _, a := range acls {
		l.ACLs = append(l.ACLs, groupACL{group, a})
	}
	for _, principal := range supers {
		l.SuperUsers = append(l.SuperUsers, superUser{group, principal})
	}
}

func printACLs(o *cli.Operator, l aclList) error {
	var rows [][]any
	for _, u := range l.SuperUsers {
		rows = append(rows, []any{u.Group, cli.UserOf(u.Principal), "super user", "-", "-", "-", "-"})
	}
	for _, a := range l.ACLs {
		name := a.Name
		switch {
		case a.Type == acl.Cluster:
			name = "-"
		case a.Pattern == acl.Prefixed:
			name += acl.Wildcard
		case name != acl.Wildcard && strings.HasSuffix(name, acl.Wildcard):
			name += " (literal)"
		}
		rows = append(rows, []any{a.Group, cli.UserOf(a.Principal), a.Permission, a.Operation, a.Type, name, a.Host})
	}
	return o.Print(l, "GROUP\tUSER\tPERMISSION\tOPERATION\tRESOURCE\tNAME\tHOST", rows)
}

// printChanged prints one line for each ACL and super user that a command has changed.
func printChanged(o *cli.Operator, l aclList, verb string) error {
	var rows [][]any
	for _, u := range l.SuperUsers {
		rows = append(rows, []any{fmt.Sprintf("%s in group %s: super user %s", verb, u.Group, u.Principal)})
	}
	for _, a := range l.ACLs {
		rows = append(rows, []any{fmt.Sprintf("%s in group %s: %s", verb, a.Group, a.ACL)})
	}
	return o.Print(l, "", rows)
}

func newACLCreate() *cobra.Command {
	var f aclFlags
	cmd := &cobra.Command{
		Use: "create", Short: "Allow or deny operations on topics, consumer groups, transactional ids or the cluster",
		Long: `create adds an ACL for each user, operation and resource that fit together. An ACL that exists already is no error.

A producer needs write on its topics, and on its transactional id if it has one. A consumer needs read on its topics and its consumer group.
Both include describe. An ACL that denies wins over all that allow, and is refused while the authorizer is off.`,
		Example: `  isthmus acl create --group prod --user shop --operation write --topic 'orders-*'
  isthmus acl create --group prod --user billing --operation read --topic orders --consumer-group prod-billing
  isthmus acl create --group prod --user '*' --operation all --topic salaries --deny
  isthmus acl create --group prod --user admin --super`,
	}
	f.add(cmd)
	f.addKinds(cmd.Flags(), "deny the operations, whatever other ACLs allow", "make the user a super user, who skips ACLs but not grants")
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, _ []string) error {
		s, err := f.read(true)
		if err != nil {
			return err
		}
		change, err := f.creating(&s)
		if err != nil {
			return err
		}
		rules, err := rulesOf(ctx, o, s.group)
		if err != nil {
			return err
		}
		if err := noteUnknownUsers(ctx, o, s.group, s.principals); err != nil {
			return err
		}
		if err := noteResources(ctx, o, &s); err != nil {
			return err
		}
		if err := o.Client.ChangeACLs(ctx, change); err != nil {
			return fmt.Errorf("create ACLs: %w", err)
		}
		if rules.Policy.Mode == acl.Off {
			o.Note("the authorizer of group %s is off, so ACLs have no effect yet: try them with isthmus acl mode shadow --group %[1]s", s.group)
		}
		for _, a := range change.Create {
			if a.Permission == acl.Allow && a.Operation != acl.All && a.Pattern == acl.Literal {
				user := rules.Policy.Client(a.Principal, a.Host)
				if d := user.Decide(a.Operation, a.Resource); !d.Allowed && d.By != nil {
					o.Note("%s still may not %s %s, because %s", a.Principal, a.Operation, a.Resource, d)
				}
			}
		}
		return printChanged(o, newACLListOf(s.group, change.Create, change.AddSuperUsers), "created")
	})
}

// creating returns the change that creates what the flags name.
func (f *aclFlags) creating(s *aclSelection) (client.RulesChange, error) {
	change := client.RulesChange{Group: s.group}
	if err := s.checkNames(); err != nil && !f.literal {
		return change, err
	}
	if f.super && len(s.principals) > 0 {
		for _, principal := range s.principals {
			if err := acl.CheckSuperUser(principal); err != nil {
				return change, usage.Error{Err: err}
			}
		}
		change.AddSuperUsers = s.principals
		return change, nil
	}
	if err := s.checkComplete(); err != nil {
		return change, err
	}
	for _, principal := range s.principals {
		for _, r := range s.resources {
			for _, op := range s.operations {
				a := acl.ACL{Principal: principal, Resource: r.Resource, Pattern: r.pattern, Operation: op, Permission: f.permission(), Host: cmp.Or(s.host, acl.Wildcard)}
				if err := a.Check(); err != nil {
					return change, usage.Error{Err: err}
				}
				if fits(op, r) {
					change.Create = append(change.Create, a)
				}
			}
		}
	}
	return change, nil
}

func (f *aclFlags) permission() acl.Permission {
	if f.deny {
		return acl.Deny
	}
	return acl.Allow
}

func newACLList() *cobra.Command {
	var f aclFlags
	cmd := &cobra.Command{
		Use: "list", Short: "List ACLs and super users",
		Long: `list shows the ACLs and super users of all groups, or those that the flags select. The name of a resource selects all ACLs that apply
to it, including those for a prefix or for *.`,
		Example: "  isthmus acl list\n  isthmus acl list --group prod --topic orders\n  isthmus acl list --user billing -o json",
	}
	f.add(cmd)
	f.addKinds(cmd.Flags(), "only ACLs that deny", "only super users")
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, _ []string) error {
		s, err := f.read(false)
		if err != nil {
			return err
		}
		all, err := allRules(ctx, o, s.group)
		if err != nil {
			return err
		}
		l := newACLListOf("", nil, nil)
		for _, r := range all {
			acls := slices.DeleteFunc(slices.Clone(r.Policy.ACLs()), func(a acl.ACL) bool {
				return f.super || (f.deny && a.Permission != acl.Deny) || !s.selects(&a, true)
			})
			supers := slices.DeleteFunc(slices.Clone(r.Policy.SuperUsers()), func(p string) bool { return f.deny || !s.hasPrincipal(p) })
			noteOddUsers(o, r.Group, acls)
			if l.add(r.Group, acls, supers); len(acls) > 0 && r.Policy.Mode != acl.On {
				o.Note("the ACLs of group %s deny nothing, because the mode of its authorizer is %s", r.Group, r.Policy.Mode)
			}
		}
		return printACLs(o, l)
	})
}

func newACLDelete() *cobra.Command {
	var f aclFlags
	var all, dryRun bool
	cmd := &cobra.Command{
		Use: "delete", Short: "Delete ACLs or super users",
		Long: `delete removes the ACLs of a group that have all that the flags name. A name must be written as in isthmus acl list: orders doesn't
select an ACL for ord*. ACLs that deny are only deleted with --deny or --all, because deleting one gives access.`,
		Example: `  isthmus acl delete --group prod --user billing --operation read --topic orders
  isthmus acl delete --group prod --user billing --dry-run
  isthmus acl delete --group prod --user admin --super`,
	}
	f.add(cmd)
	f.addKinds(cmd.Flags(), "ACLs that deny, instead of those that allow", "super users, instead of ACLs")
	cli.AddOnlyTyped(cmd.Flags(), func(flags *pflag.FlagSet) {
		flags.BoolVar(&all, "all", false, "ACLs that allow or deny, and super users; without other flags, all of the group")
	})
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "show what would be deleted, but change nothing")
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, _ []string) error {
		s, err := f.read(true)
		if err != nil {
			return err
		}
		narrow := s.host != "" || len(s.operations)+len(s.resources) > 0
		switch {
		case all && (f.deny || f.super):
			return usage.Error{Err: errors.New("--all includes --deny and --super: give only one of them")}
		case !all && !narrow && len(s.principals) == 0:
			return usage.Error{Err: errors.New("say what to delete with --user, --operation or a resource, or give --all")}
		}
		rules, err := rulesOf(ctx, o, s.group)
		if err != nil {
			return err
		}
		change := client.RulesChange{Group: s.group}
		change.Delete = slices.DeleteFunc(slices.Clone(rules.Policy.ACLs()), func(a acl.ACL) bool {
			return f.super || (!all && a.Permission != f.permission()) || !s.selects(&a, false)
		})
		if f.super || (all && !narrow) {
			change.RemoveSuperUsers = slices.DeleteFunc(slices.Clone(rules.Policy.SuperUsers()), func(p string) bool { return !s.hasPrincipal(p) })
		}
		l := newACLListOf(s.group, change.Delete, change.RemoveSuperUsers)
		switch {
		case len(l.ACLs)+len(l.SuperUsers) == 0:
			return fmt.Errorf("group %s has no such ACL or super user (isthmus acl list --group %[1]s shows them; those that deny need --deny)", s.group)
		case dryRun:
			return printChanged(o, l, "would delete")
		}
		if err := o.Client.ChangeACLs(ctx, change); err != nil {
			return fmt.Errorf("delete ACLs: %w", err)
		}
		for _, principal := range s.principals {
			if !f.super && !all && slices.Contains(rules.Policy.SuperUsers(), principal) {
				o.Note("%s is still a super user: --super removes that", principal)
			}
		}
		return printChanged(o, l, "deleted")
	})
}
