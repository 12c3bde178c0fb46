package access

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/bucketroles"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/dialogue"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/planner"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/setup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

var grantObject = object[client.AccessGrant]{
	what: "grant",
	all:  grants.WithOffers,
	name: func(g client.AccessGrant) string { return g.Name },

	heading: "GRANT\tGROUP\tACCESS\tSHARE\tTOPICS\tUNTIL\tCONSUMER GROUP\tACCEPTED",
	row: func(g client.AccessGrant) []any {
		return []any{g.Name, g.Group, g.Access, g.Share, grants.TopicsOf(g), grants.UntilOf(g), words.OrDash(g.ConsumerGroup), consentOf(g)}
	},
	lines: func(g client.AccessGrant) [][]any {
		return [][]any{
			{"grant", g.Name}, {"group", g.Group}, {"access", g.Access}, {"share", g.Share}, {"topics", grants.TopicsOf(g)},
			{"consumer group", words.OrDash(g.ConsumerGroup)}, {"creates topics", words.YesOrNo(g.Create)}, {"until", grants.UntilOf(g)}, {"accepted", consentOf(g)},
		}
	},
	remove:  func(ctx context.Context, c *client.Client, name string) error { return c.RemoveGrant(ctx, name) },
	ordered: func(g client.AccessGrant) bool { return g.Share == controlpb.AllShares }, // its copies go with it
}

func newGrant() *cobra.Command {
	restore := grantObject.restoreCommand("analytics-fetch-orders", restoreGrant)
	cli.AcceptYes(restore)
	return cli.Parent("grant", "Control which topics a group of agents may produce to or fetch from",
		"  isthmus grant create --group analytics --access read --share orders --until 30d\n  isthmus grant list",
		newGrantCreate(), newGrantList(), grantObject.describeCommand("analytics-fetch-orders"), newGrantAlter(), newGrantAccept(),
		grantObject.deleteCommand("Delete a grant; agents lose that access at once, and for tables a note says when query engines do", "analytics-fetch-orders"),
		restore)
}

func restoreGrant(ctx context.Context, o *cli.Operator, name string) error {
	return o.Client.RestoreGrant(o.Life, name)
}

func newGrantList() *cobra.Command {
	byTopic := func(ctx context.Context, o *cli.Operator, name string) (func(client.AccessGrant) bool, error) {
		share, err := grants.ShareOf(ctx, o, name)
		return func(g client.AccessGrant) bool {
			return reach.Covers(g, name) && (g.Share == share || (share == "" && g.Topic != ""))
		}, err
	}
	return grantObject.listCommand(
		cli.By("group", func(g client.AccessGrant) string { return g.Group }),
		cli.By("share", func(g client.AccessGrant) string { return g.Share }),
		grants.ByAccess(func(g client.AccessGrant) string { return g.Access }),
		cli.Filter[client.AccessGrant]{Flag: "topic", Select: byTopic})
}

func newGrantCreate() *cobra.Command {
	var f grants.Flags
	cmd := &cobra.Command{
		Use: "create [NAME]", Short: "Let a group produce to or fetch from a share or some of its topics, read their tables, maintain its objects, or commit offsets", Args: cobra.MaximumNArgs(1),
		Long: `create lets a group produce to or fetch from a share, or some of its topics, optionally until a date. Without a NAME the grant
is named GROUP-ACCESS-SHARE. Clients of a group don't see topics that none of its grants cover. An expired grant is replaced.
Without --until, the grant of a guest, or of a group with an account, expires with its earliest. It lasts 90 days
if all have expired, or if a guest or an invited group has none.

Each --topic gets a grant of its own, in the topic's share. Further grants have a number after their name.

An owner's grant to produce or for jobs waits until a member of the group accepts it with isthmus grant accept.

With --access jobs, agents of the group that have the role jobs delete objects of the share that nothing refers to. Each share needs such a
group: without it, the bucket grows. The grant is always for a whole share. Give it to a group in the account that owns the bucket.

With --access offsets, transactions of the group may commit offsets of a consumer group that belongs to another group. A job needs this
if it reads at agents of one group and writes at agents of another, exactly once. The grant covers offsets in all topics of the share, or
in those of --topic or --prefix.

With --access table, the group's query engines may read the tables of these topics from the bucket. The group needs no agents, and its
agents get nothing from the grant.

The group's roles at the bucket are created, opened or rewritten with this machine's credentials, which must be of the bucket's account. If
that fails, the grant stays, and the command exits with 1. A group that uses the bucket with its own credentials gets no role.

With --mirror, the group reads a copy of each --topic, in a share of its own.`,
		Example: `  isthmus grant create --group prod --access write --share orders --create-topics
  isthmus grant create auditors --group audit --access read --share orders --prefix paid- --until 2026-12-31T18:00:00Z
  isthmus grant create --group acme --access read --topic paid --mirror
  isthmus grant create --group acme --access read --topic paid --where tenant=acme --keep id,total
  isthmus grant create --group maintenance --access jobs --share orders
  isthmus grant create --group prod --access offsets --share orders --consumer-group analytics-etl
  isthmus grant create --group lake --access table --share orders --topic paid --until 90d`,
	}
	cmd.Flags().StringVar(&f.Group, "group", "", "group of agents")
	cmd.Flags().StringVar(&f.Access, "access", "", "read (or fetch), write (or produce), jobs, offsets or table")
	cmd.Flags().StringVar(&f.Share, "share", "default", "share that the group may use; a --topic that exists brings its own")
	cloud, instead := setup.AddAgentFlags(cmd.Flags()), dialogue.AddCopyFlags(cmd.Flags())
	cli.AddVerboseFlag(cmd, "each grant, role and step")
	cmd.Flags().Lookup("yes").Usage = "go on after a warning, and create what --mirror needs, without asking"
	f.Add(cmd.Flags())
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		if f.Group == "" {
			return usage.Error{Err: errors.New("give --group, the group of agents that gets the grant")}
		}
		access, err := grants.AccessFlag(f.Access, grants.Accesses)
		if err != nil {
			return err
		}
		if f.Create && access != "produce" {
			return usage.Error{Err: errors.New("--create-topics needs --access write")}
		}
		if err := cloud.Check(); err != nil {
			return err
		}
		keeper := bucketroles.Of(o)
		keeper.Flags = cloud
		g := client.AccessGrant{Group: strings.TrimSpace(f.Group), Access: access}
		if cmd.Flags().Changed("share") {
			g.Share = strings.TrimSpace(f.Share)
		}
		all, err := f.Apply(cmd.Flags(), g)
		if err != nil {
			return err
		}
		w, _, err := accessToChange(ctx, o)
		if err != nil {
			return err
		}
		if instead.Wanted() {
			return grantMirrors(ctx, dialogue.Dialogue{Planner: planner.Planner{O: o, Cloud: cloud}, Copy: instead}, w, all)
		}
		if err := placeGrants(ctx, o, w, all, f.Share); err != nil {
			return err
		}
		if !cmd.Flags().Changed("until") {
			if err := endAsOthers(ctx, o, w, all); err != nil {
				return err
			}
		}
		if err := nameGrants(w, all, args); err != nil {
			return err
		}
		if err := confirmGrants(ctx, o, cloud.Yes, w, all); err != nil {
			return err
		}
		return putGrants(o, w, all, func(old, g client.AccessGrant) error {
			if old.Name != "" {
				o.Note("this replaces the grant %s that expired on %s", old.Name, words.LastDay(old.Until))
			}
			if cloud.Role != "" {
				keeper.Plan(bucketroles.Use{Share: g.Share, Group: g.Group, Access: g.Access}, cloud)
			}
			grants.NoteDirectAccess(o, w.Shares, g)
			return grantObject.done(o, "created", g)
		})
	})
}

func newGrantAlter() *cobra.Command {
	var f grants.Flags
	cmd := &cobra.Command{
		Use: "alter NAME", Short: "Change the topics, the consumer group or the expiry of a grant", Args: cobra.ExactArgs(1),
		Example: "  isthmus grant alter auditors --until 7d\n  isthmus grant alter auditors --until never",
		Long:    "alter changes a grant. With several topics or prefixes, it gets the first, and each other gets a new grant on the same terms.",
	}
	yes := cli.AddYesFlag(cmd)
	f.Add(cmd.Flags())
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		flags := cmd.Flags()
		if !slices.ContainsFunc([]string{"topic", "prefix", "consumer-group", "create-topics", "until"}, flags.Changed) {
			return usage.Error{Err: errors.New("nothing to change: give --topic, --prefix, --consumer-group, --create-topics or --until")}
		}
		w, offers, err := accessToChange(ctx, o)
		if err != nil {
			return err
		}
		g, err := grantObject.find(ctx, o, w, args[0])
		if i := slices.IndexFunc(offers, func(g client.AccessGrant) bool { return g.Name == args[0] }); i >= 0 && err != nil {
			return fmt.Errorf("grant %s is only an offer, and your change would put it into effect. If you want that, first run: %s", args[0], grants.AcceptCommand(offers[i]))
		} else if err != nil {
			return err
		}
		all, err := f.Apply(flags, g)
		if err != nil {
			return err
		}
		if flags.Changed("topic") { // a grant that is wrong already can still be shortened
			if err := grants.TakeShares(ctx, o, all, "a grant keeps its share, so make another with isthmus grant create"); err != nil {
				return err
			}
		}
		grants.Number(w, all)
		if err := confirmGrants(ctx, o, *yes, w, all); err != nil {
			return err
		}
		return putGrants(o, w, all, func(old, g client.AccessGrant) error {
			if noteAltered(o, g, w.Grants, offers); old.Name == "" {
				return grantObject.done(o, "created", g)
			}
			return grantObject.done(o, "altered", g)
		})
	})
}
