package access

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
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/kafka"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

var groupObject = object[client.AgentGroup]{
	what:    "group",
	implied: addImpliedGroups,
	all:     func(w client.AccessConfig) []client.AgentGroup { return w.Groups },
	name:    func(g client.AgentGroup) string { return g.Name },

	heading: "GROUP\tROLES\tZONES\tNOTE",
	row: func(g client.AgentGroup) []any {
		return []any{g.Name, words.List(g.Roles), words.List(g.Zones), words.OrDash(g.Note)}
	},
	lines: func(g client.AgentGroup) [][]any {
		rows := [][]any{{"group", g.Name}, {"roles", words.List(g.Roles)}, {"zones", words.List(g.Zones)}, {"note", words.OrDash(g.Note)}}
		for _, q := range quotaFields(&g.Quota) {
			rows = append(rows, []any{q.flag, q.bound()})
		}
		for _, b := range budgetFields(&g.Budgets) {
			rows = append(rows, []any{b.flag, b.value.describe()})
		}
		return append(rows, []any{"topic-prefix", words.List(g.TopicPrefixes)})
	},
	more: func(w client.AccessConfig, g client.AgentGroup) [][]any {
		if guest, is := w.Guest(g.Name); is {
			return [][]any{{"guest at", guest.Address}, {"guest of share", words.OrDash(guest.Share)}}
		}
		return nil
	},
}

func newGroup() *cobra.Command {
	return cli.Parent("group", "Set the roles, quotas and budgets of groups of agents, and rotate their keys",
		"  isthmus group create analytics --roles fetch\n  isthmus group list",
		newGroupCreate(), groupObject.listCommand(), groupObject.describeCommand("analytics"), newGroupAlter(), newGroupAccount(), newGroupBudgets(),
		newGroupConfirmStop(), newGroupDelete(), newGroupRotate())
}

// quotaField is one quota of a group, as a flag.
type quotaField struct {
	flag, help string
	unit       quotaUnit
	value      *int64
}

type quotaUnit int

const (
	quotaCount quotaUnit = iota
	quotaBytes
	quotaTime // in milliseconds
)

// bound returns the quota for describe.
func (q quotaField) bound() string {
	switch {
	case *q.value <= 0:
		return "-"
	case q.unit == quotaTime:
		return (*cli.Milliseconds)(q.value).String()
	case q.unit == quotaBytes:
		return units.Bytes(*q.value).String()
	}
	return fmt.Sprint(*q.value)
}

func quotaFields(q *client.Quota) []quotaField {
	return []quotaField{
		{"bytes-in", "bytes per second from producers", quotaBytes, &q.BytesIn},
		{"bytes-out", "bytes per second to consumers", quotaBytes, &q.BytesOut},
		{"requests", "Kafka requests per second", quotaCount, &q.Requests},
		{"connections", "client connections", quotaCount, &q.Connections},
		{"producer-ids", "producer ids", quotaCount, &q.ProducerIDs},
		{"partitions", "partitions of topics that the group creates", quotaCount, &q.Partitions},
		{"transaction-time", "how long a transaction may stay open, such as 15m", quotaTime, &q.TransactionMs},
	}
}

// groupFlags holds the flags of a group.
type groupFlags struct {
	roles    cli.Roles
	zones    []string
	note     string
	quota    client.Quota
	budgets  client.Budgets
	prefixes []string
}

func (f *groupFlags) add(flags *pflag.FlagSet) {
	flags.Var(&f.roles, "roles", "roles that its agents may have, even if a binding allows more: "+cli.RolesHelp()+"; default: all")
	flags.StringSliceVar(&f.zones, "zones", nil, "availability zones of its agents")
	flags.StringVar(&f.note, "note", "", "a note, for instance about its network")
	flags.StringSliceVar(&f.prefixes, "topic-prefix", nil, "the group creates only topics whose names start with this prefix, and no other group may; can be repeated")
	for _, b := range budgetFields(&f.budgets) {
		flags.Var(b.value, b.flag, "budget at the control plane: "+b.help+`; 0 is no limit, and "default" restores the default`)
	}
	for _, q := range quotaFields(&f.quota) {
		help := "quota of the whole group: " + q.help + "; 0 is no limit"
		if q.value == &f.quota.Partitions || q.value == &f.quota.TransactionMs {
			help = "quota of the whole group: " + q.help + "; 0 is the default"
		}
		switch q.unit {
		case quotaBytes:
			flags.Var((*units.Bytes)(q.value), q.flag, help)
		case quotaTime:
			flags.Var((*cli.Milliseconds)(q.value), q.flag, help)
		default:
			flags.Int64Var(q.value, q.flag, 0, help)
		}
	}
}

// set applies the flags to a group, and reports whether any were given.
func (f *groupFlags) set(flags *pflag.FlagSet, g *client.AgentGroup) (some bool, err error) {
	take := func(flag string, set func()) {
		if flags.Changed(flag) {
			some = true
			set()
		}
	}
	take("roles", func() { g.Roles = f.roles })
	take("zones", func() { g.Zones = f.zones })
	take("note", func() { g.Note = f.note })
	take("topic-prefix", func() { g.TopicPrefixes = f.prefixes })
	budgets := budgetFields(&g.Budgets)
	for i, b := range budgetFields(&f.budgets) {
		take(b.flag, func() { *budgets[i].value.n = *b.value.n })
	}
	to := quotaFields(&g.Quota)
	for i, q := range quotaFields(&f.quota) {
		if *q.value < 0 {
			err = errors.Join(err, usage.Error{Err: fmt.Errorf("--%s %d must not be negative; 0 is no limit", q.flag, *q.value)})
		}
		take(q.flag, func() { *to[i].value = *q.value })
	}
	return some, err
}

func newGroupCreate() *cobra.Command {
	var f groupFlags
	cmd := &cobra.Command{
		Use: "create NAME", Short: "Create a group of agents, with its roles and quotas",
		Long: `create creates a group: the agents of one account, VPC or region. Bindings say which identities belong to the group
(isthmus binding create). Grants say which topics it may use (isthmus grant create).`,
		Example: "  isthmus group create prod --roles produce --zones eu-west-1a,eu-west-1b --bytes-in 50MiB",
	}
	f.add(cmd.Flags())
	return cli.AsOperatorForEach(cmd, func(ctx context.Context, o *cli.Operator, name string) error {
		g := client.AgentGroup{Name: name}
		if _, err := f.set(cmd.Flags(), &g); err != nil {
			return err
		}
		w, err := o.Client.AccessConfig(ctx)
		if err != nil {
			return err
		}
		if err := groupObject.absent(w, g.Name); err != nil {
			return err
		}
		if err := o.Client.PutGroup(ctx, g); err != nil {
			return err
		}
		return groupObject.done(o, "created", g)
	})
}

func newGroupAlter() *cobra.Command {
	var f groupFlags
	cmd := &cobra.Command{
		Use: "alter NAME", Short: "Change a group's roles, zones, note, quotas, budgets or topic prefixes", Args: cobra.ExactArgs(1),
		Long:    "alter changes what its flags name. It needs admin. The owners of a guest's share may change that guest's --bytes-out and --connections.",
		Example: "  isthmus group alter analytics --bytes-out 200MiB --connections 500\n  isthmus group alter prod --index-entries 50000000 --topic-prefix prod.",
	}
	f.add(cmd.Flags())
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		if some, err := f.set(cmd.Flags(), &client.AgentGroup{}); err != nil {
			return err
		} else if !some {
			return usage.Error{Err: errors.New("nothing to change: give --roles, --zones, --note, --topic-prefix, a quota or a budget (try: isthmus group alter --help)")}
		}
		g, err := groupObject.get(ctx, o, args[0])
		if err != nil {
			return err
		}
		if _, err := f.set(cmd.Flags(), &g); err != nil {
			return err
		}
		if err := o.Client.PutGroup(ctx, g); err != nil {
			return err
		}
		return groupObject.done(o, "altered", g)
	})
}

// addImpliedGroups adds the groups that only agents, grants, bindings or roles name. They come last, so that scripts find the others
// where they were.
func addImpliedGroups(ctx context.Context, o *cli.Operator, w *client.AccessConfig) error {
	names, err := o.Groups(ctx, *w)
	have := map[string]bool{}
	for _, g := range w.Groups {
		have[g.Name] = true
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if !have[name] {
			w.Groups = append(w.Groups, client.AgentGroup{Name: name})
		}
	}
	return err
}

func newGroupDelete() *cobra.Command {
	cmd := &cobra.Command{
		Use: "delete NAME", Short: "Delete a group that has no bindings and no grants, with all that is stored under its name",
		Long: `delete deletes a group with its users, ACLs, logins for tables, members, invitations and waiting requests, and its consumer groups
with their offsets. A later group with the same name starts with nothing, and sees none of its history. Run isthmus revoke first: it
removes the bindings and grants, and closes the roles at the buckets.

A consumer group stays if the binding of another group allows its name, and in a cluster without bindings.`,
		Example: "  isthmus group delete analytics",
	}
	return cli.AsOperatorForEach(cmd, func(ctx context.Context, o *cli.Operator, name string) error {
		w, err := groupObject.config(ctx, o)
		if err != nil {
			return err
		}
		g, unknown := groupObject.find(ctx, o, w, name)
		g.Name = name // a group needs no description
		err = o.Client.RemoveGroup(ctx, g.Name)
		if refused, ok := errors.AsType[*client.Refused](err); ok && refused.Code == kafka.ResourceNotFound {
			return cmp.Or(unknown, fmt.Errorf("there is nothing to delete: group %s is listed only while agents, grants or bindings name it", g.Name))
		} else if err != nil {
			return err
		}
		for _, s := range w.Shares {
			for _, r := range s.Roles {
				if r.Group == g.Name && r.ARN != "" {
					o.Note("the role %s of share %s still exists at its cloud: delete it there", r.ARN, s.Name)
				}
			}
		}
		return groupObject.done(o, "deleted", g)
	})
}

func newGroupConfirmStop() *cobra.Command {
	cmd := &cobra.Command{
		Use: "confirm-stop NAME", Short: "Say that a group's agents are stopped on purpose, so that this is no problem", Args: cobra.ExactArgs(1),
		Long: `A role that a group has served, and that none of its agents has now, is a problem in isthmus status and fires an alert. confirm-stop
ends that for the roles which the group lacks at this moment, so run it after the agents have stopped. It stops no agent and changes no
access. Once an agent with such a role logs in, the role is watched again.

It needs admin, or member of the group. The owners of a guest's shares may confirm for that guest.`,
		Example: "  isthmus group confirm-stop analytics",
	}
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		roles, err := o.Client.ConfirmStop(ctx, args[0])
		if err != nil {
			return err
		}
		said := "group " + args[0] + " lacks no role that it needs, or that is confirmed already: nothing was changed"
		if len(roles) > 0 {
			said = fmt.Sprintf("group %s is without %s on purpose, until such an agent logs in again", args[0], strings.Join(roles, " and "))
		}
		return o.Print(map[string]any{"name": args[0], "roles": append([]string{}, roles...)}, "", [][]any{{said}})
	})
}

func newGroupRotate() *cobra.Command {
	cmd := &cobra.Command{
		Use: "rotate NAME", Short: "Give a group's agents new gossip keys and certificates", Args: cobra.ExactArgs(1),
		Long: `rotate gives a group a new gossip key and new certificates. First every agent learns the new key, then all agents use it, and
then they delete the old one. The group keeps serving clients throughout.`,
		Example: "  isthmus group rotate analytics",
	}
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		if err := o.Client.RotateGroup(ctx, args[0]); err != nil {
			return err
		}
		return o.Print(map[string]string{"name": args[0]}, "", [][]any{{"rotating the keys of group " + args[0]}})
	})
}
