package users

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// aclFlags holds the flags that name ACLs.
type aclFlags struct {
	group, host                              string
	users, operations                        []string
	topics, consumerGroups, transactionalIDs []string
	cluster, literal, deny, super            bool
}

// add adds the flags that all commands for ACLs have.
func (f *aclFlags) add(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.group, "group", "", "group of agents whose clients it is about")
	cli.AddOnlyTyped(cmd.Flags(), func(flags *pflag.FlagSet) {
		flags.StringArrayVar(&f.users, "user", nil, "name of a user; * is everybody, and ANONYMOUS a client without a login")
		flags.StringSliceVar(&f.operations, "operation", nil, "read, write, create, delete, alter, describe, describe-configs, alter-configs, all, or another of Kafka's")
		flags.StringArrayVar(&f.topics, "topic", nil, "a topic; a trailing * matches any suffix")
		flags.StringArrayVar(&f.consumerGroups, "consumer-group", nil, "a consumer group; a trailing * matches any suffix")
		flags.StringArrayVar(&f.transactionalIDs, "transactional-id", nil, "a transactional id; a trailing * matches any suffix")
		flags.BoolVar(&f.cluster, "cluster", false, "the cluster: ACLs, users, quotas and broker configs")
		flags.BoolVar(&f.literal, "literal", false, "take names exactly as they are, with spaces, commas and *")
		flags.StringVar(&f.host, "host", "", "IP address of the client, as agents see it")
	})
	cli.CompleteWith(cmd, "operation", cli.Several(acl.OperationNames()...))
	cli.CompleteWith(cmd, "user", cli.Asked(aclUsers))
	cli.CompleteWith(cmd, "transactional-id", cli.Asked(cli.TransactionalIDs))
	cli.CompleteWith(cmd, "host", cli.Freely)
}

// addKinds adds the flags for ACLs that deny, and for super users.
func (f *aclFlags) addKinds(flags *pflag.FlagSet, deny, super string) {
	cli.AddOnlyTyped(flags, func(flags *pflag.FlagSet) {
		flags.BoolVar(&f.deny, "deny", false, deny)
		flags.BoolVar(&f.super, "super", false, super)
	})
}

// agentGroupFlag returns the value of --group.
func agentGroupFlag(text string, needed bool) (string, error) {
	name := strings.TrimSpace(text)
	if name == "" && needed {
		return "", usage.Error{Err: errors.New("give --group, the group of agents that the clients connect to")}
	}
	if err := segment.CheckName("group", name); err != nil && name != "" {
		return "", usage.Error{Err: fmt.Errorf("--group: %w", err)}
	}
	return name, nil
}

// userName reads the name of a user. People also write it as Kafka's principal, and then it is taken exactly.
func userName(text string) string {
	if n := len(acl.UserPrefix); len(text) >= n && strings.EqualFold(text[:n], acl.UserPrefix) {
		return text[n:]
	}
	return strings.TrimSpace(text)
}

// namedResource is a resource with the pattern of its name.
type namedResource struct {
	acl.Resource
	pattern acl.Pattern
}

// aclSelection is what aclFlags name. A list is empty if its flags are not given.
type aclSelection struct {
	group, host string
	principals  []string
	operations  []acl.Operation
	resources   []namedResource
}

func (f *aclFlags) read(needsGroup bool) (s aclSelection, err error) {
	if s.group, err = agentGroupFlag(f.group, needsGroup); err != nil {
		return s, err
	}
	for _, text := range f.users {
		if userName(text) == "" {
			return s, usage.Error{Err: errors.New("--user is empty: give a name, * for everybody, or ANONYMOUS for clients without a login")}
		}
		s.principals = append(s.principals, acl.UserPrefix+userName(text))
	}
	for _, text := range f.operations {
		op, ok := acl.ParseOperation(text)
		if !ok {
			return s, usage.Error{Err: fmt.Errorf("--operation %w", cli.CheckOneOf(acl.OperationNames(), text))}
		}
		s.operations = append(s.operations, op)
	}
	if s.host = strings.TrimSpace(f.host); s.host != "" && s.host != acl.Wildcard {
		address, err := netip.ParseAddr(s.host)
		if err != nil {
			return s, usage.Error{Err: fmt.Errorf("--host %q: give one IP address, because ACLs match neither host names nor ranges", f.host)}
		}
		s.host = address.Unmap().String()
	}
	if s.resources, err = f.resources(); err == nil && f.super && (f.deny || s.host != "" || len(s.operations)+len(s.resources) > 0) {
		err = errors.New("a super user may do everything: with --super, give only --group and --user")
	}
	if err != nil {
		return s, usage.Error{Err: err}
	}
	return s, nil
}

func (f *aclFlags) resources() (all []namedResource, _ error) {
	for _, kind := range []struct {
		acl.ResourceType
		names []string
	}{{acl.Topic, f.topics}, {acl.ConsumerGroup, f.consumerGroups}, {acl.TransactionalID, f.transactionalIDs}} {
		for _, text := range kind.names {
			r := namedResource{acl.Resource{Type: kind.ResourceType, Name: text}, acl.Literal}
			if !f.literal {
				r.Name = strings.TrimSpace(text)
				if prefix, ok := strings.CutSuffix(r.Name, acl.Wildcard); ok && prefix != "" {
					r.Name, r.pattern = prefix, acl.Prefixed
				}
			}
			if r.Name == "" {
				return nil, fmt.Errorf("--%s is empty: give a name, or '*' for all", r.Type)
			}
			if err := topic.CheckName(r.Name); err != nil && r.Type == acl.Topic && r.Name != acl.Wildcard && !f.literal {
				return nil, fmt.Errorf("--topic: %w (repeat the flag for several topics; only a trailing * is a wildcard)", err)
			}
			all = append(all, r)
		}
	}
	if f.cluster {
		all = append(all, namedResource{acl.TheCluster, acl.Literal})
	}
	return all, nil
}

// checkComplete returns an error unless the selection has users, operations and resources, and each operation fits a resource and
// each resource an operation.
func (s *aclSelection) checkComplete() error {
	switch {
	case len(s.principals) == 0:
		return usage.Error{Err: errors.New("give --user: a name, * for everybody, or ANONYMOUS for clients without a login")}
	case len(s.operations) == 0:
		return usage.Error{Err: errors.New("give --operation, such as read or write")}
	case len(s.resources) == 0:
		return usage.Error{Err: errors.New("give --topic, --consumer-group, --transactional-id or --cluster")}
	}
	unfit := func(op acl.Operation, r namedResource) error {
		var names []string
		for _, op := range r.Type.Operations() {
			names = append(names, op.String())
		}
		return usage.Error{Err: fmt.Errorf("the operation %s means nothing for --%s: use %s or all", op, r.Type, strings.Join(names, ", "))}
	}
	for _, op := range s.operations {
		if !slices.ContainsFunc(s.resources, func(r namedResource) bool { return fits(op, r) }) {
			return unfit(op, s.resources[0])
		}
	}
	for _, r := range s.resources {
		if !slices.ContainsFunc(s.operations, func(op acl.Operation) bool { return fits(op, r) }) {
			return unfit(s.operations[0], r)
		}
	}
	return nil
}

func fits(op acl.Operation, r namedResource) bool {
	return op == acl.All || slices.Contains(r.Type.Operations(), op)
}

// selects reports whether an ACL has one of the values of each flag that is given. With applying, a name also selects the ACLs for
// its prefixes and for all names.
func (s *aclSelection) selects(a *acl.ACL, applying bool) bool {
	named := func(r namedResource) bool {
		filter := acl.Filter{Type: r.Type, Name: &r.Name, Pattern: r.pattern}
		if applying && r.pattern == acl.Literal {
			filter.Pattern = acl.Match
		}
		return filter.Selects(a)
	}
	return s.hasPrincipal(a.Principal) && (len(s.operations) == 0 || slices.Contains(s.operations, a.Operation)) &&
		(s.host == "" || (&acl.Filter{Host: &s.host}).Selects(a)) && (len(s.resources) == 0 || slices.ContainsFunc(s.resources, named))
}

func (s *aclSelection) hasPrincipal(principal string) bool {
	return len(s.principals) == 0 || slices.Contains(s.principals, principal)
}

// rulesOf reads the rules of one group, and prints a note if no such group is known.
func rulesOf(ctx context.Context, o *cli.Operator, group string) (client.ClientRules, error) {
	all, err := allRules(ctx, o, group)
	if err != nil {
		return client.ClientRules{}, err
	}
	return all[0], nil
}

// allRules is like rulesOf, but reads the rules of all groups if the name is empty.
func allRules(ctx context.Context, o *cli.Operator, group string) ([]client.ClientRules, error) {
	all, err := o.Client.ACLs(ctx, group)
	if err != nil || group == "" {
		return all, err
	}
	w, err := o.Client.AccessConfig(ctx)
	if err != nil {
		return nil, err
	}
	groups, err := o.Groups(ctx, w)
	if err != nil {
		return nil, err
	}
	o.NoteMissing(ctx, "group", group, groups)
	return all, nil
}

// aclUsers are the users with a password, and those that ACLs or quotas name.
var aclUsers = cli.NamesOf{Control: func(ctx context.Context, o *cli.Operator) (names []string, err error) {
	users, err := o.Client.Users(ctx, "")
	if err != nil {
		return nil, err
	}
	for _, u := range users.Users {
		names = append(names, u.Name)
	}
	all, err := o.Client.ACLs(ctx, "")
	for _, r := range all {
		for _, principal := range r.Policy.Principals() {
			names = append(names, cli.UserOf(principal))
		}
		for _, q := range r.Quotas {
			if q.User.Text != "" {
				names = append(names, q.User.Text)
			}
		}
	}
	return names, err
}}
