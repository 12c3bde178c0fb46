package sharing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/dialogue"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/planner"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/setup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/invite"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/schemas"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/topic"
)

// inviteFlags holds the flags of an invitation.
type inviteFlags struct {
	grants.Flags
	server                     serverFlags
	name, account, accountName string
	addresses                  []string
	accesses                   []string
	guest                      guestFlags
}

// defaultInvitedAccess is how long an invited account has access, unless its invitation says otherwise.
const defaultInvitedAccess = "90d"

// likeMonths matches the durations that people may mean as up to a year.
var likeMonths = lazyregexp.New(`^([1-9]|1[0-2])m$`)

func newInviteCreate() *cobra.Command {
	var f inviteFlags
	cmd := &cobra.Command{
		Use: "create GROUP", Short: "Invite an account or a guest, or change what a partner gets", Args: cobra.ExactArgs(1), ValidArgsFunction: cli.Freely,
		Long: `create sets a partner's access. It shows the changes, asks for confirmation, and creates or removes the grants, mirrors and roles at the
bucket. Topics that it doesn't name stay as they are. After an interruption, run it again.

--topic adds a topic, or sets its whole filter. TOPIC:read, TOPIC:write and TOPIC:table override --access. A missing topic to write is
created, and so is a missing table. A filter removes the partner's direct access to the topic, and its table is then that of the mirror. A
narrower filter deletes the records copied so far, and a wider one applies from now on. isthmus revoke GROUP --topic removes a topic.

--until sets the expiry: of the named topics, or else of all. Without it, a topic keeps its expiry, and a new one gets the partner's
earliest, or 90 days.

--account says who may join, and prints an invitation code for all that the partner has. The code works for 7 days, only for that account,
and replaces the earlier one. Without --print, standard output has only the join command. Later changes need no new code.

With --guest, it invites a partner who runs no agents, and only reads. You run its agents, and it gets an address and a password. The
command writes the guest's settings to --out, and the options of its agents to GROUP-agent.yaml. If that is another cluster's,
the file is named after --out. A guest keeps its existing password.

With --server, it prints a secret code for each server, with which one agent joins within a day. That needs admin, and no cloud account.

It changes roles with this machine's credentials: those of AWS, or gcloud or az. With --print it prints commands or Terraform instead.
For agents at Google or Azure, and buckets there, the role may have to wait until the account has joined. isthmus invite list then shows
the command.

It needs admin rights, or share ownership. For a filter, you must also own the mirror's share, which only an admin creates.`,
		Example: `  isthmus invite create analytics --account 333333333333 --topic orders --topic orders:table --topic scores:write
  isthmus invite create acme --account 333333333333 --topic paid --where tenant=acme --keep id,total
  isthmus invite create acme --guest acme.streams.example:9093 --topic orders --where tenant=acme --out acme.properties
  isthmus invite create prod --server kafka1.example --share '*' --access read,write,jobs
  isthmus invite create acme --topic refunds
  isthmus invite create acme --until 30d
  isthmus invite create lake --account 333333333333 --share orders --access table --topic paid
  isthmus invite create partner --account 0b0f7a5c-3c1e-4d52-9a5e-6d3f0a1b2c3d --share inbox --access write --create-topics`,
	}
	flags := cmd.Flags()
	flags.StringVar(&f.account, "account", "", "the other account: 12 digits of AWS, the id of a Google Cloud project, or the id of an Azure tenant")
	flags.StringVar(&f.accountName, "account-name", "", "what people call that account")
	flags.StringVar(&f.Share, "share", "", "share, or * for all present and later ones; default: that of --topic")
	flags.StringSliceVar(&f.accesses, "access", []string{grants.Fetch}, "read (or fetch), write (or produce), table or jobs; can be a list")
	flags.StringVar(&f.Until, "until", defaultInvitedAccess, "when the access expires: a time (2026-12-31T18:00:00Z), after a day in UTC (2026-12-31), a duration from now (30d), or never")
	f.AddTopics(flags)
	flags.Lookup("topic").Usage = "only this topic; TOPIC:write overrides --access; can be repeated"
	flags.BoolVar(&f.Create, "create-topics", false, "with --access write: let the group create topics whose names begin with GROUP-; with --share '*', any topic, which is the default")
	flags.StringVar(&f.name, "name", "", "name of the invitation and its grant (default GROUP-ACCESS-SHARE)")
	flags.StringSliceVar(&f.addresses, "address", nil, "HOST:PORT at which the other account reaches the control plane (default: the one you use, or those advertised)")
	f.guest.add(flags)
	f.server.add(flags)
	cli.AddVerboseFlag(cmd, "each grant, role and step")
	cloud, copying := setup.AddFlags(cmd.Flags()), dialogue.AddCopyFlags(cmd.Flags())
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		d := dialogue.Dialogue{Planner: planner.Planner{O: o, Cloud: cloud}, Copy: copying, MustAnswer: true}
		w, err := f.wish(ctx, d, args[0])
		if err != nil {
			return err
		}
		if w.Guest != nil {
			return f.guest.invite(ctx, d, w)
		}
		if w.OnServers {
			return f.server.admit(ctx, d, w)
		}
		// People send standard output to the partner, so it gets only the line. Whatever else is created is the sender's business.
		lineTo := cloud.Talk(o)
		if cloud.Print == "" && !o.JSON {
			o.Out = o.Err
		}
		p, err := d.Run(w)
		if p == nil || (err != nil && p.Result.Invitation.Name == "") {
			return err
		}
		return errors.Join(err, printInvited(o, lineTo, p)) // the line can't be shown again
	})
}

// wish returns what the flags ask for.
func (f *inviteFlags) wish(ctx context.Context, d dialogue.Dialogue, group string) (w planner.Wish, err error) {
	flags := d.O.Flags()
	w = planner.Wish{Group: group, Name: f.name, Route: planner.Route(d.O, f.addresses), Invite: f.account != ""}
	if w.Guest, err = f.guest.parse(flags); err != nil {
		return w, usage.Error{Err: err}
	}
	if w.Invite {
		if w.Account, err = invite.ParseAccount(f.account); err != nil {
			return w, usage.Error{Err: fmt.Errorf("--account %w", err)}
		}
		w.Account.Name = strings.TrimSpace(f.accountName)
	}
	if w.OnServers, err = f.server.parse(flags); err != nil {
		return w, usage.Error{Err: err}
	}
	if w.Guest != nil && f.Create {
		return w, usage.Error{Err: errors.New("--create-topics: guests only read")}
	}
	all, err := f.grants(flags, group)
	if err = cmp.Or(err, d.Cloud.Check()); err != nil {
		return w, err
	}
	if likeMonths.MatchString(f.Until) {
		d.O.Note("--until %s means minutes, not months: for six months, write 180d", f.Until)
	}
	scope := []string{"share", "topic", "prefix"}
	scoped, typed := slices.ContainsFunc(scope, flags.Changed), slices.ContainsFunc(scope, func(name string) bool { return cli.Typed(flags, name) })
	names := scoped || flags.Changed("access") || d.Copy.Wanted()
	switch {
	case !w.Invite && w.Guest == nil && !w.OnServers && (flags.Changed("account") || f.name != "" || f.Create || (!names && !flags.Changed("until"))):
		return w, usage.Error{Err: planner.ErrNoAccount}
	case !w.Invite && scoped && !typed && !d.Copy.Wanted(): // what reads like a renewal would give more
		return w, usage.Error{Err: errors.New("only a variable names the share or topic: type --topic, --prefix or --share to give it, " +
			"or unset ISTHMUS_SHARE, ISTHMUS_TOPIC and ISTHMUS_PREFIX to change the expiry of all topics")}
	case !names && flags.Changed("until"):
		w.Until = &all[0].Until
		fallthrough
	case !names:
		return w, nil
	case d.Copy.Wanted() && !scoped:
		return w, usage.Error{Err: errors.New("--topic is missing: name the topic that the filter or mirror is for")}
	case all[0].Topic == "" && (flags.Changed("topic") || flags.Changed("prefix")):
		return w, usage.Error{Err: errors.New("--topic or --prefix has an empty value, as from a variable that isn't set: leave it out to open the whole share")}
	}
	if err := place(ctx, d.O, all); err != nil {
		return w, err
	}
	if !d.Copy.Wanted() {
		schemas.SuggestContract(ctx, d.O, all...)
	}
	w.Put, err = d.Copy.Topics(d.O, all)
	hasSuffix := slices.ContainsFunc(slices.Concat(f.Topics, f.Prefixes), func(name string) bool { return strings.Contains(name, ":") })
	for i := range w.Put {
		t := &w.Put[i]
		t.KeepsEnd, t.OnlyRenews = !flags.Changed("until"), flags.Changed("until") && !t.Grant.Create
		t.AnyAccess = !flags.Changed("access") && !hasSuffix
	}
	return w, err
}

// invitedAccesses are the values of --access, and the suffixes of topics.
var invitedAccesses = append(slices.Clone(grants.AskedAccesses), grants.Jobs)

// grants returns a grant for each topic and access.
func (f *inviteFlags) grants(flags *pflag.FlagSet, group string) (all []client.AccessGrant, err error) {
	g := client.AccessGrant{Group: group, Share: strings.TrimSpace(f.Share)}
	if g.Share != controlpb.AllShares {
		if g.Until, err = cli.ParseTimeFlag("until", defaultInvitedAccess, false); err != nil {
			return nil, err
		}
	}
	if len(f.Topics) > 0 && len(f.Prefixes) > 0 {
		return nil, usage.Error{Err: errors.New("give --topic or --prefix, not both")}
	}
	names := slices.Concat(f.Topics, f.Prefixes)
	if len(names) == 0 {
		names = []string{""}
	}
	for _, text := range names {
		one, accesses := f.Flags, f.accesses
		name, suffix, overrides := strings.Cut(text, ":")
		if overrides {
			accesses = []string{suffix}
		}
		if len(f.Topics) > 0 {
			one.Topics = []string{name}
		} else if len(f.Prefixes) > 0 {
			one.Prefixes = []string{name}
		}
		for _, access := range accesses {
			if g.Access, err = grants.AccessFlag(access, invitedAccesses); err != nil && overrides {
				return nil, usage.Error{Err: fmt.Errorf("%q: after the colon, write read, write or table", text)}
			} else if err != nil {
				return nil, err
			}
			one.Create = f.Create && g.Access == controlpb.RoleProduce
			g.Create = g.Share == controlpb.AllShares && g.Access == controlpb.RoleProduce // unless the flag says otherwise
			some, err := one.Apply(flags, g)
			if err != nil {
				return nil, err
			}
			all = append(all, some...)
		}
	}
	switch {
	case len(all) == 0:
		return nil, usage.Error{Err: errors.New("--access is empty: write read, write or table")}
	case f.Create && !slices.ContainsFunc(all, func(g client.AccessGrant) bool { return g.Create }):
		return nil, usage.Error{Err: errors.New("--create-topics needs --access write")}
	}
	for i := range all { // a duration counts once
		all[i].Until = all[0].Until
	}
	return all, nil
}

var errNoShare = usage.Error{Err: errors.New("--share is missing: name the share that the account may use (isthmus share list shows them)")}

// place gives grants the shares of their topics. A new topic to write gets the share of the first other topic, or else the share default.
func place(ctx context.Context, o *cli.Operator, all []client.AccessGrant) error {
	if all[0].Share == "" && (all[0].Topic == "" || all[0].Prefix) {
		return errNoShare
	}
	if all[0].Share == controlpb.AllShares {
		return nil
	}
	if err := grants.TakeShares(ctx, o, all, grants.LeaveOutShare); err != nil {
		return err
	}
	usual := topic.DefaultShare
	if at := slices.IndexFunc(all, func(g client.AccessGrant) bool { return g.Share != "" }); at >= 0 {
		usual = all[at].Share
	}
	var needed []client.AccessGrant
	for i, g := range all {
		if slices.ContainsFunc(all, func(x client.AccessGrant) bool { return x.Topic == g.Topic && x.Access == controlpb.RoleProduce }) {
			all[i].Share = cmp.Or(g.Share, usual)
		} else {
			needed = append(needed, g)
		}
		if all[i].Share == "" {
			grants.NoteUnknownTopics(ctx, o, needed)
			return usage.Error{Err: fmt.Errorf("the share of topic %s is not known: check its name, create it first, or name its share with --share", g.Topic)}
		}
	}
	grants.NoteUnknownTopics(ctx, o, needed)
	_, err := grants.LookWrong(ctx, o, all) // the command asks in any case
	return err
}
