package users

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/kafka/acl"
	"github.com/isthmusdata/isthmus/internal/kafka/quota"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

func newQuota() *cobra.Command {
	cmd := cli.Parent("quota", "Limit the throughput of users and client ids",
		"  isthmus quota set --group prod --user '*' --bytes-in 10MiB\n  isthmus quota list", newQuotaSet(), newQuotaList(), newQuotaDelete())
	cmd.Long = `These quotas limit single users and client ids of a group of agents. isthmus group alter sets those of all its clients together. Both apply,
and each agent enforces an equal part.`
	return cmd
}

// eachName is how the command line writes the default of a quota.
const eachName = "*"

// quotaTarget holds the flags that say who a quota is for.
type quotaTarget struct {
	flags               *pflag.FlagSet
	group, user, client string
}

func (t *quotaTarget) add(cmd *cobra.Command) {
	t.flags = cmd.Flags()
	t.flags.StringVar(&t.group, "group", "", "group of agents whose clients it is about")
	cli.AddOnlyTyped(t.flags, func(flags *pflag.FlagSet) {
		flags.StringVar(&t.user, "user", "", "name of a user; * is each user without a quota of its own, and ANONYMOUS a client without a login")
		flags.StringVar(&t.client, "client-id", "", "client.id of the clients; * is each one without a quota of its own")
	})
	cli.CompleteWith(cmd, "user", cli.Asked(aclUsers))
	cli.CompleteWith(cmd, "client-id", cli.Freely)
}

// read returns the group and the entity. If they are not needed, they may be empty.
func (t *quotaTarget) read(needed bool) (group string, e quota.Entity, err error) {
	if group, err = agentGroupFlag(t.group, needed); err != nil {
		return "", e, err
	}
	name := func(text string) quota.Name {
		if text == eachName {
			return quota.Name{Default: true}
		}
		return quota.Name{Text: text}
	}
	e = quota.Entity{User: name(userName(t.user)), Client: name(strings.TrimSpace(t.client))}
	switch {
	case t.flags.Changed("user") && !e.User.Given(), t.flags.Changed("client-id") && !e.Client.Given():
		err = errors.New("--user or --client-id is empty: give a name, or '*' for each")
	case e != quota.Entity{}:
		err = e.Check()
	case needed:
		err = errors.New("give --user, --client-id or both (isthmus group alter sets the quotas of a whole group)")
	}
	if err != nil {
		return "", e, usage.Error{Err: err}
	}
	return group, e, nil
}

// quotaRow is the quotas of one entity, as the commands print them.
type quotaRow struct {
	Group             string  `json:"group"`
	User              string  `json:"user,omitempty"`
	ClientID          string  `json:"client_id,omitempty"`
	BytesIn           float64 `json:"bytes_in,omitempty"`
	BytesOut          float64 `json:"bytes_out,omitempty"`
	RequestPercentage float64 `json:"request_percentage,omitempty"`
	Mutations         float64 `json:"mutations,omitempty"`
}

func quotaRowOf(group string, r quota.Rule) quotaRow {
	name := func(n quota.Name) string {
		if n.Default {
			return eachName
		}
		return n.Text
	}
	return quotaRow{
		group, name(r.User), name(r.Client),
		r.Rates[quota.ProducerBytes], r.Rates[quota.ConsumerBytes], r.Rates[quota.RequestPercentage], r.Rates[quota.Mutations],
	}
}

const quotaHeading = "GROUP\tUSER\tCLIENT ID\tBYTES IN\tBYTES OUT\tREQUEST %\tMUTATIONS"

func (r quotaRow) cells() []any {
	cells := []any{r.Group, words.OrDash(r.User), words.OrDash(r.ClientID)}
	for i, rate := range []float64{r.BytesIn, r.BytesOut, r.RequestPercentage, r.Mutations} {
		switch {
		case rate == 0:
			cells = append(cells, "-")
		case i < 2 && rate < 1<<62:
			cells = append(cells, units.Bytes(rate).String())
		default:
			cells = append(cells, strconv.FormatFloat(rate, 'f', -1, 64))
		}
	}
	return cells
}

// quotaFlags are the flags that set the quotas.
var quotaFlags = [quota.Keys]string{"bytes-in", "bytes-out", "request-percentage", "mutations"}

func newQuotaSet() *cobra.Command {
	var target quotaTarget
	var in, out units.Bytes
	var requests, mutations float64
	var literal bool
	cmd := &cobra.Command{
		Use: "set", Short: "Set quotas of a user, a client id, or a user with a client id",
		Long: `set changes the quotas that its flags name, and 0 removes one. They are for all agents of the group together.

For each kind of quota, a client gets the first that matches: its user by name, then --user '*', then none; and within each of these, its client
id in the same order. Clients choose their own ids, so only a quota without --client-id restrains a user.`,
		Example: `  isthmus quota set --group prod --user '*' --bytes-in 10MiB --bytes-out 20MiB
  isthmus quota set --group prod --user backfill --bytes-out 200MiB
  isthmus quota set --group prod --client-id crawler --request-percentage 5`,
	}
	target.add(cmd)
	cli.AddOnlyTyped(cmd.Flags(), func(flags *pflag.FlagSet) {
		flags.Var(&in, quotaFlags[quota.ProducerBytes], "bytes per second from producers (producer_byte_rate)")
		flags.Var(&out, quotaFlags[quota.ConsumerBytes], "bytes per second to consumers (consumer_byte_rate)")
		flags.Float64Var(&requests, quotaFlags[quota.RequestPercentage], 0, fmt.Sprintf("1 is %d requests per second (request_percentage)", quota.RequestsPerPercent))
		flags.Float64Var(&mutations, quotaFlags[quota.Mutations], 0, "partitions created, and topics grown or deleted, per second (controller_mutation_rate)")
		flags.BoolVar(&literal, "literal", false, "take names exactly as they are, with commas and *")
	})
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, _ []string) error {
		group, entity, err := target.read(true)
		if err != nil {
			return err
		}
		var changes []quota.Change
		for k, rate := range [quota.Keys]float64{float64(in), float64(out), requests, mutations} {
			c := quota.Change{Entity: entity, Key: quota.Key(k), Rate: rate}
			if err := c.Check(); err != nil {
				return usage.Error{Err: fmt.Errorf("--%s: %w", quotaFlags[k], err)}
			}
			if cmd.Flags().Changed(quotaFlags[k]) {
				changes = append(changes, c)
			}
		}
		if len(changes) == 0 {
			return usage.Error{Err: errors.New("nothing to set: give --bytes-in, --bytes-out, --request-percentage or --mutations")}
		}
		if err := checkQuotaNames(changes); err != nil && !literal {
			return err
		}
		rules, err := rulesOf(ctx, o, group)
		if err != nil {
			return err
		}
		if user := entity.User.Text; user != "" {
			if err := noteUnknownUsers(ctx, o, group, []string{acl.UserPrefix + user}); err != nil {
				return err
			}
		}
		if err := o.Client.ChangeACLs(ctx, client.RulesChange{Group: group, Quotas: changes}); err != nil {
			return fmt.Errorf("set the quotas of %s: %w", entity, err)
		}
		row := quotaRowOf(group, rules.Quotas.With(changes...).Of(entity))
		return o.Print(row, quotaHeading, [][]any{row.cells()})
	})
}

func newQuotaList() *cobra.Command {
	var target quotaTarget
	cmd := &cobra.Command{
		Use: "list", Short: "List the quotas of users and client ids",
		Example: "  isthmus quota list\n  isthmus quota list --group prod --user backfill",
	}
	target.add(cmd)
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, _ []string) error {
		group, entity, err := target.read(false)
		if err != nil {
			return err
		}
		all, err := allRules(ctx, o, group)
		if err != nil {
			return err
		}
		listed, rows := []quotaRow{}, [][]any(nil)
		for _, rules := range all {
			for _, r := range rules.Quotas {
				if (!entity.User.Given() || entity.User == r.User) && (!entity.Client.Given() || entity.Client == r.Client) {
					row := quotaRowOf(rules.Group, r)
					listed, rows = append(listed, row), append(rows, row.cells())
				}
			}
		}
		return o.Print(listed, quotaHeading, rows)
	})
}

func newQuotaDelete() *cobra.Command {
	var target quotaTarget
	cmd := &cobra.Command{
		Use: "delete", Short: "Delete all quotas of a user, a client id, or a user with a client id",
		Example: "  isthmus quota delete --group prod --user backfill",
	}
	target.add(cmd)
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, _ []string) error {
		group, entity, err := target.read(true)
		if err != nil {
			return err
		}
		rules, err := rulesOf(ctx, o, group)
		if err != nil {
			return err
		}
		rule := rules.Quotas.Of(entity)
		changes := quota.Rules{rule}.Changes()
		if len(changes) == 0 {
			return fmt.Errorf("%s has no quota in group %s (isthmus quota list shows them)", entity, group)
		}
		for i := range changes {
			changes[i].Rate = 0
		}
		if err := o.Client.ChangeACLs(ctx, client.RulesChange{Group: group, Quotas: changes}); err != nil {
			return fmt.Errorf("delete the quotas of %s: %w", entity, err)
		}
		return o.Print(quotaRowOf(group, rule), "", [][]any{{fmt.Sprintf("deleted the quotas of %s in group %s", entity, group)}})
	})
}
