package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

var grantObject = object[client.AccessGrant]{
	what: "grant",
	all:  withOffers,
	name: func(g client.AccessGrant) string { return g.Name },

	heading: "GRANT\tGROUP\tACCESS\tSHARE\tTOPICS\tUNTIL\tCONSUMER GROUP\tACCEPTED",
	row: func(g client.AccessGrant) []any {
		return []any{g.Name, g.Group, g.Access, g.Share, topicsOf(g), untilOf(g), orDash(g.ConsumerGroup), consentOf(g)}
	},
	lines: func(g client.AccessGrant) [][]any {
		create := "no"
		if g.Create {
			create = "yes"
		}
		return [][]any{
			{"grant", g.Name}, {"group", g.Group}, {"access", g.Access}, {"share", g.Share}, {"topics", topicsOf(g)},
			{"consumer group", orDash(g.ConsumerGroup)}, {"creates topics", create}, {"until", untilOf(g)}, {"accepted", consentOf(g)},
		}
	},
	remove: func(ctx context.Context, c *client.Client, name string) error { return c.RemoveGrant(ctx, name) },
	gone:   (*operator).noteTableAccessEnds,
}

func topicsOf(g client.AccessGrant) string {
	switch {
	case g.Topic == "":
		return "all"
	case g.Prefix:
		return g.Topic + "*"
	}
	return g.Topic
}

func hasEnded(g client.AccessGrant) bool { return !g.Until.IsZero() && !g.Until.After(time.Now()) }

func untilOf(g client.AccessGrant) string {
	switch {
	case g.Until.IsZero():
		return "never"
	case hasEnded(g):
		return g.Until.Format(time.RFC3339) + " (expired)"
	}
	return g.Until.Format(time.RFC3339)
}

func newGrant() *cobra.Command {
	return parent("grant", "Control which topics a group of agents may produce to or fetch from",
		"  isthmus grant create --group analytics --access fetch --share orders --until 30d\n  isthmus grant list",
		newGrantCreate(), grantObject.listCommand(), grantObject.describeCommand("analytics-fetch-orders"), newGrantAlter(), newGrantAccept(),
		grantObject.deleteCommand("Delete a grant; agents lose that access at once, and query engines within an hour", "analytics-fetch-orders"), newGrantEnforce())
}

// grantFlags holds the flags of a grant.
type grantFlags struct {
	group, share, access, topic, prefix, consumerGroup, until string
	create                                                    bool
}

func (f *grantFlags) add(flags *pflag.FlagSet) {
	flags.StringVar(&f.topic, "topic", "", "only this topic")
	flags.StringVar(&f.prefix, "prefix", "", "only topics whose names begin with this; default: all topics of the share")
	flags.BoolVar(&f.create, "create-topics", false, "let clients of the group create these topics by writing to them; if it may also read them, by any request")
	flags.StringVar(&f.consumerGroup, "consumer-group", "", "with --access offsets: the consumer group; a trailing * matches any suffix")
	flags.StringVar(&f.until, "until", "", "when the grant ends: a time (2026-12-31T18:00:00Z), after a day in UTC (2026-12-31), a duration from now (8h, 30d), or never")
}

// set applies the flags to a grant.
func (f *grantFlags) set(flags *pflag.FlagSet, g *client.AccessGrant) error {
	if f.topic != "" && f.prefix != "" {
		return usage.Error{Err: errors.New("give --topic or --prefix, not both")}
	}
	if flags.Changed("topic") || flags.Changed("prefix") {
		g.Topic, g.Prefix = f.topic, false
		if f.prefix != "" {
			g.Topic, g.Prefix = f.prefix, true
		}
	}
	if flags.Changed("consumer-group") {
		g.ConsumerGroup = f.consumerGroup
	}
	if err := checkGrant(*g); err != nil {
		return usage.Error{Err: err}
	}
	if flags.Changed("create-topics") {
		g.Create = f.create
	}
	if !flags.Changed("until") {
		return nil
	}
	if strings.EqualFold(strings.TrimSpace(f.until), "never") {
		g.Until = time.Time{}
		return nil
	}
	until, err := parseTimeFlag("until", f.until, false)
	if err != nil {
		return err
	}
	if !until.After(time.Now()) {
		return usage.Error{Err: fmt.Errorf("--until %s has passed: to end a grant now, use isthmus grant delete", f.until)}
	}
	g.Until = until
	return nil
}

const (
	accessFetch   = "fetch"
	accessJobs    = "jobs"    // delete objects of a whole share that nothing refers to
	accessOffsets = "offsets" // commit offsets of a consumer group in transactions
	accessTable   = "table"   // read the tables of topics from the bucket, without agents
)

// bucketRoles are the roles of agents that need a grant, and an IAM role at the bucket.
var bucketRoles = []string{"produce", accessFetch, accessJobs}

// namedRoles are the roles for which a share names identities at its bucket.
var namedRoles = append(slices.Clone(bucketRoles), accessTable)

// askedAccesses are those of invitations and requests.
var askedAccesses = []string{accessFetch, "produce", accessTable}

// accesses are the values of --access. Offsets are stored by the control plane, so that access needs no IAM role.
var accesses = append(slices.Clone(bucketRoles), accessOffsets, accessTable)

// checkOneOf returns an error if a name is unknown. The error lists the known names and suggests a similar one.
func checkOneOf(known []string, name string) error {
	if slices.Contains(known, name) {
		return nil
	}
	last := len(known) - 1
	fault := fmt.Errorf("%q: use %s or %s", name, strings.Join(known[:last], ", "), known[last])
	if near := units.Nearest(name, known); near != "" {
		fault = fmt.Errorf("%w (did you mean %q?)", fault, near)
	}
	return fault
}

// checkGrant returns an error if a grant has a field that its access excludes, or lacks one that it needs.
func checkGrant(g client.AccessGrant) error {
	switch {
	case g.Access == accessJobs && g.Topic != "":
		return errors.New("a grant with the access jobs is for a whole share, because an object holds records of many topics: leave out topic and prefix")
	case g.Access == accessOffsets && g.ConsumerGroup == "":
		return errors.New("a grant with the access offsets is for a consumer group: name it with --consumer-group, or with consumer_group in a file")
	case g.Access != accessOffsets && g.ConsumerGroup != "":
		return fmt.Errorf("only a grant with the access offsets is for a consumer group, and this one has the access %s: leave out consumer group %s", g.Access, g.ConsumerGroup)
	}
	return nil
}

func newGrantCreate() *cobra.Command {
	var f grantFlags
	cmd := &cobra.Command{
		Use: "create [NAME]", Short: "Let a group produce to or fetch from a share or some of its topics, read their tables, maintain its objects, or commit offsets", Args: cobra.MaximumNArgs(1),
		Long: `create lets a group produce to or fetch from a share, or some of its topics, optionally until a date. Without a NAME the grant
is named GROUP-ACCESS-SHARE. Clients of a group don't see topics that none of its grants cover. An expired grant is replaced.

An owner's grant to produce or for jobs waits until a member of the group accepts it with isthmus grant accept.

In a new cluster, every group can use the share default until you create the first grant. From then on, each group needs one.

With --access jobs, agents of the group that have the role jobs delete objects of the share that nothing refers to. Each share needs such a
group: without it, the bucket grows. The grant is always for a whole share. Give it to a group in the account that owns the bucket.

With --access offsets, transactions of the group may commit offsets of a consumer group that belongs to another group. A job needs this
if it reads at agents of one group and writes at agents of another, exactly once. The grant covers offsets in all topics of the share, or
in those of --topic or --prefix.

With --access table, the group's query engines may read the tables of these topics from the bucket. The group needs no agents, and its
agents get nothing from the grant. isthmus share role then creates its role at the bucket.

Other grants for single topics do not protect against a compromised agent. Each object in the bucket holds records of many topics of a share, so
such an agent can read all of them. Use separate shares for data that must stay separate.`,
		Example: `  isthmus grant create --group prod --access produce --share orders --create-topics
  isthmus grant create auditors --group audit --access fetch --share orders --prefix paid- --until 2026-12-31T18:00:00Z
  isthmus grant create --group maintenance --access jobs --share orders
  isthmus grant create --group prod --access offsets --share orders --consumer-group analytics-etl
  isthmus grant create --group lake --access table --share orders --topic paid --until 90d`,
	}
	cmd.Flags().StringVar(&f.group, "group", "", "group of agents")
	cmd.Flags().StringVar(&f.access, "access", "", "produce, fetch, jobs, offsets or table")
	cmd.Flags().StringVar(&f.share, "share", "default", "share that the group may use")
	f.add(cmd.Flags())
	return asOperator(cmd, func(ctx context.Context, o *operator, args []string) error {
		if f.group == "" {
			return usage.Error{Err: errors.New("give --group, the group of agents that gets the grant")}
		}
		if err := checkOneOf(accesses, f.access); err != nil {
			return usage.Error{Err: fmt.Errorf("--access %w", err)}
		}
		if f.create && f.access != "produce" {
			return usage.Error{Err: errors.New("--create-topics needs --access produce")}
		}
		g := client.AccessGrant{Name: f.group + "-" + f.access + "-" + f.share, Group: f.group, Share: f.share, Access: f.access}
		if len(args) > 0 {
			g.Name = args[0]
		}
		if err := f.set(cmd.Flags(), &g); err != nil {
			return err
		}
		w, _, err := o.accessToChange(ctx)
		if err != nil {
			return err
		}
		if _, err := shareObject.find(ctx, o, w, g.Share); err != nil {
			return err
		}
		have := map[string]client.AccessGrant{}
		for _, other := range withOffers(w) {
			have[other.Name] = other
		}
		if len(args) == 0 {
			g.Name = defaultGrantName(have, g)
		}
		old, replaces := have[g.Name]
		if err := grantObject.absent(w, g.Name); err != nil && !hasEnded(old) {
			if len(args) == 0 {
				err = fmt.Errorf("%w, or give this one a name: isthmus grant create NAME --group GROUP", err)
			}
			return err
		}
		if err := o.noteGrants(ctx, w, g); err != nil {
			return err
		}
		if err := o.puttingGrants(ctx, w, func() error { return o.client.PutGrant(ctx, g) }); err != nil {
			return err
		}
		if replaces {
			o.note("this replaces the grant %s that ended at %s", old.Name, old.Until.Format(time.RFC3339))
		}
		o.noteTableRole(w, old, g)
		return grantObject.done(o, "created", o.noteOffers(ctx, g)[0])
	})
}

// defaultGrantName returns the name for a grant that the user hasn't named. It is g.Name, with a number if a grant for other topics
// has that name. That lets a group be granted topics one by one, with the command that error messages suggest.
func defaultGrantName(have map[string]client.AccessGrant, g client.AccessGrant) string {
	for name, n := g.Name, 2; ; name, n = fmt.Sprintf("%s-%d", g.Name, n), n+1 {
		other, taken := have[name]
		if !taken || g.Topic == "" || other.Topic == "" || topicsOf(other) == topicsOf(g) {
			return name
		}
	}
}

func newGrantAlter() *cobra.Command {
	var f grantFlags
	cmd := &cobra.Command{
		Use: "alter NAME", Short: "Change the topics, the consumer group or the end of a grant", Args: cobra.ExactArgs(1),
		Example: "  isthmus grant alter auditors --until 7d\n  isthmus grant alter auditors --until never",
	}
	f.add(cmd.Flags())
	return asOperator(cmd, func(ctx context.Context, o *operator, args []string) error {
		flags := cmd.Flags()
		if !slices.ContainsFunc([]string{"topic", "prefix", "consumer-group", "create-topics", "until"}, flags.Changed) {
			return usage.Error{Err: errors.New("nothing to change: give --topic, --prefix, --consumer-group, --create-topics or --until")}
		}
		w, offers, err := o.accessToChange(ctx)
		if err != nil {
			return err
		}
		g, err := grantObject.find(ctx, o, w, args[0])
		if i := slices.IndexFunc(offers, func(g client.AccessGrant) bool { return g.Name == args[0] }); i >= 0 && err != nil {
			return fmt.Errorf("grant %s is only an offer, and your change would put it into effect. If you want that, first run: %s", args[0], acceptCommand(offers[i]))
		} else if err != nil {
			return err
		}
		old := g
		if err := f.set(flags, &g); err != nil {
			return err
		}
		if err := o.noteGrants(ctx, w, g); err != nil {
			return err
		}
		if err := o.client.PutGrant(ctx, g); err != nil {
			return err
		}
		o.noteTableRole(w, old, g)
		g = o.noteOffers(ctx, g)[0]
		o.noteAltered(g, w.Grants, offers)
		return grantObject.done(o, "altered", g)
	})
}
