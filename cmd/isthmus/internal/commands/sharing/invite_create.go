package sharing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cloudsetup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/invite"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/play"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/reach"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/schemas"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/setup"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/iam"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// inviteFlags holds the flags of an invitation.
type inviteFlags struct {
	grants.Flags
	name, account, accountName string
	addresses                  []string
	lineTo                     io.Writer // gets the line for the partner
}

// defaultInvitedAccess is how long an invited account has access, unless its invitation says otherwise.
const defaultInvitedAccess = "90d"

func newInviteCreate() *cobra.Command {
	var f inviteFlags
	cmd := &cobra.Command{
		Use: "create GROUP", Short: "Invite an account, and print the line with which it joins", Args: cobra.ExactArgs(1), ValidArgsFunction: cli.Freely,
		Long: `create lets another account read or write a share, or query its tables. It says what that opens and asks. Then it creates the group, its grant and its
role at the bucket, and prints a line for isthmus join. The line works for 7 days, and only for that account.
Without --print, standard output gets only the line. If named topics would open others of their share, a terminal offers --mirror first.

It creates the role with this machine's credentials: those of AWS, or gcloud or az. With --print it prints commands or Terraform instead.
For agents at Google or Azure, and buckets there, the role may have to wait until the account has joined. isthmus invite list then shows
the command.

With several topics, the invitation has the first. Each other gets a grant of its own, with a number after its name.

Run it again to get a new line. The old one stops working. It needs admin, or own for the share.`,
		Example: `  isthmus invite create analytics --account 333333333333 --topic orders --access read --until 90d
  isthmus invite create lab --account acme-lab --share orders
  isthmus invite create acme --account 333333333333 --topic paid --mirror
  isthmus invite create acme --account 333333333333 --topic paid --where tenant=acme --keep id,total
  isthmus invite create lake --account 333333333333 --share orders --access table --topic paid
  isthmus invite create partner --account 0b0f7a5c-3c1e-4d52-9a5e-6d3f0a1b2c3d --share inbox --access write --create-topics`,
	}
	flags := cmd.Flags()
	flags.StringVar(&f.account, "account", "", "the other account: 12 digits of AWS, the id of a Google Cloud project, or the id of an Azure tenant")
	flags.StringVar(&f.accountName, "account-name", "", "what people call that account")
	flags.StringVar(&f.Share, "share", "", "share; default: that of --topic")
	flags.StringVar(&f.Access, "access", grants.Fetch, "read (or fetch), write (or produce), or table")
	flags.StringVar(&f.Until, "until", defaultInvitedAccess, "when the access ends: a time (2026-12-31T18:00:00Z), after a day in UTC (2026-12-31), a duration from now (30d), or never")
	f.AddTopics(flags)
	flags.BoolVar(&f.Create, "create-topics", false, "with --access write: let the group create topics whose names begin with GROUP-")
	flags.StringVar(&f.name, "name", "", "name of the invitation and its grant (default GROUP-ACCESS-SHARE)")
	flags.StringSliceVar(&f.addresses, "address", nil, "HOST:PORT at which the other account reaches the control plane (default: as you do, or as its nodes advertise)")
	cloud, instead := setup.AddFlags(cmd), mirrors.AddInstead(cmd)
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		// People send standard output to the partner, so it gets only the line. Whatever else is created is the sender's business.
		if f.lineTo = cloud.Talk(o); cloud.Print == "" && !o.JSON {
			o.Out = o.Err
		}
		if err := f.run(ctx, o, cmd, cloud, instead, args[0]); !errors.Is(err, setup.ErrMirror) {
			return err
		}
		instead.Choose()
		ctx, cancel := context.WithTimeout(o.Life, cli.Timeout) // a question has come in between
		defer cancel()
		return f.run(ctx, o, cmd, cloud, instead, args[0])
	})
}

// run invites a group. It has changed nothing if it returns setup.ErrMirror.
func (f *inviteFlags) run(ctx context.Context, o *cli.Operator, cmd *cobra.Command, cloud *setup.Flags, instead *mirrors.Instead, group string) error {
	request, all, err := f.request(cmd.Flags(), group)
	if err = cmp.Or(err, cloud.Check()); err != nil {
		return err
	}
	if err := f.place(ctx, o, all); err != nil {
		return err
	}
	grants.NoteEmpty(o, cmd.Flags(), all[0])
	var made mirrors.Made
	if instead.Wanted() {
		if made, err = f.mirror(ctx, o, cmd, cloud, instead, request, all); err != nil {
			return err
		}
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(o.Life, cli.Timeout) // questions have come in between
		defer cancel()
	}
	w, err := o.Client.AccessConfig(ctx)
	if err != nil {
		return err
	}
	grants.Number(w, all)
	request.Grant = all[0]
	draft, err := invite.Preview(ctx, o.Client, request)
	if o.Answered(); err != nil {
		return err
	}
	route, err := f.route(cmd, draft)
	if err != nil {
		return err
	}
	// A corrected invitation must not seem to take back the further topics of the earlier one.
	for _, g := range otherGrants(w, all...) {
		if g.Access == request.Grant.Access {
			o.Note("group %s keeps its grant to %s: isthmus grant delete %s ends it", g.Group, invite.Allows(g), g.Name)
		}
	}
	if !instead.Wanted() {
		schemas.SuggestContract(ctx, o, all...)
	}
	err = f.create(ctx, o, cmd, cloud, draft, route, all[1:], made, instead.Choice(all, draft.Topics))
	if errors.Is(err, setup.ErrDeclined) && instead.Wanted() {
		return fmt.Errorf("nobody was invited without a yes, and the mirrors in share %s stay (in a script, give --yes or --print)", all[0].Share)
	}
	return err
}

// mirror creates mirrors of an invitation's topics, and changes its grants to be for them.
func (f *inviteFlags) mirror(ctx context.Context, o *cli.Operator, cmd *cobra.Command, cloud *setup.Flags, instead *mirrors.Instead, r client.InviteRequest, all []client.AccessGrant) (made mirrors.Made, err error) {
	r.Grant = all[0]
	r.Grant.Name = invite.Name(r.Grant)
	plan, err := instead.Prepare(o, all)
	if err != nil {
		return made, err
	}
	// The mirror's share may not exist yet, so the source shows whether the account can be invited at all.
	draft, err := invite.Preview(ctx, o.Client, r)
	if err != nil {
		return made, err
	}
	if _, err := f.route(cmd, draft); err != nil {
		return made, err
	}
	plan.Question = fmt.Sprintf("Create this, and invite %s to read it?", r.Account)
	all[0].Name = cmp.Or(f.name, invite.Name(all[0]))
	return plan.Apply(o, cmd, cloud)
}

var errNoShare = usage.Error{Err: errors.New("--share is missing: name the share that the account may use (isthmus share list shows them)")}

// request returns the invitation that the flags describe, and apart from it a grant for each topic.
func (f *inviteFlags) request(flags *pflag.FlagSet, group string) (r client.InviteRequest, all []client.AccessGrant, err error) {
	g := client.AccessGrant{Group: group, Share: strings.TrimSpace(f.Share)}
	switch {
	case f.account == "":
		return r, nil, usage.Error{Err: errors.New("--account is missing: name the AWS account, Google Cloud project or Azure tenant that you invite")}
	case g.Share == "" && len(f.Topics) == 0:
		return r, nil, errNoShare
	}
	if g.Access, err = grants.AccessFlag(f.Access, grants.AskedAccesses); err != nil {
		return r, nil, err
	}
	if r.Account, err = invite.ParseAccount(f.account); err != nil {
		return r, nil, usage.Error{Err: fmt.Errorf("--account %w", err)}
	}
	r.Account.Name = strings.TrimSpace(f.accountName)
	if g.Until, err = cli.ParseTimeFlag("until", defaultInvitedAccess, false); err != nil {
		return r, nil, err
	}
	all, err = f.Apply(flags, g)
	return r, all, err
}

// place gives the grants of an invitation their share, and names the first.
func (f *inviteFlags) place(ctx context.Context, o *cli.Operator, all []client.AccessGrant) error {
	if err := grants.TakeShares(ctx, o, all, grants.LeaveOutShare); err != nil {
		return err
	}
	o.NoteUnknown(ctx, "topic", cli.TidyItems(f.Topics, strings.TrimSpace)...)
	first := all[0]
	for _, g := range all {
		if g.Share == "" && g.Topic != "" && !g.Prefix {
			return usage.Error{Err: fmt.Errorf("the share of topic %s is not known: check its name, create it first, or name its share with --share", g.Topic)}
		}
		if g.Share == "" {
			return errNoShare
		}
		if g.Share != first.Share {
			return fmt.Errorf("topic %s is in share %s, and %s in %s: invite the account once for each share", first.Topic, first.Share, g.Topic, g.Share)
		}
	}
	all[0].Name = cmp.Or(f.name, invite.Name(first))
	_, err := grants.LookWrong(ctx, o, all) // the command asks in any case
	return err
}

// route returns how the other account finds and recognises the control plane.
func (f *inviteFlags) route(cmd *cobra.Command, draft *invite.Draft) (own invite.Line, err error) {
	if flags := cmd.Flags(); cli.ConsoleClient(cmd.Context()) == nil {
		if own.Addresses, err = flags.GetStringSlice("control"); err != nil {
			return own, err
		}
		if draft.Pin == "" { // the control plane has a certificate from elsewhere
			own.Pin = cli.FlagValue(flags.Lookup("control-pin"))
			if path := cli.FlagValue(flags.Lookup("control-ca")); path != "" {
				if own.Authority, err = readAuthority(path); err != nil {
					return own, fmt.Errorf("read --control-ca: %w", err)
				}
			}
		}
	}
	route := draft.Route(own)
	if len(f.addresses) > 0 {
		route.Addresses = nil
		for _, address := range f.addresses {
			route.Addresses = append(route.Addresses, units.TidyAddress(address))
		}
	}
	if err := route.Check(); err != nil {
		return route, usage.Error{Err: err}
	}
	return route, nil
}

// readAuthority returns the certificates in a file, without a key that it may hold too.
func readAuthority(path string) (string, error) {
	raw, err := userfile.ReadPEM(path)
	return invite.Certificates(raw), err
}

// invited is what isthmus invite create prints as JSON.
type invited struct {
	client.Invitation
	Line    string `json:"line"`
	Printed string `json:"printed,omitempty"` // commands or Terraform that somebody must still apply

	MoreGrants []client.AccessGrant `json:"more_grants,omitempty"` // for the topics after the first
	Created    mirrors.Made         `json:"created,omitzero"`      // by --mirror
}

// create asks, and creates an invitation with its role at the bucket. mirror is the text that offers a mirror instead, or "".
func (f *inviteFlags) create(ctx context.Context, o *cli.Operator, cmd *cobra.Command, cloud *setup.Flags, draft *invite.Draft, route invite.Line, more []client.AccessGrant, made mirrors.Made, mirror string) error {
	opens := append(draft.Opens(), mirrors.Offer(ctx, o, draft.Invitation.Grant)...)
	for i, g := range more {
		opens = slices.Insert(opens, 1+i, fmt.Sprintf("It may also %s, by the grant %s.", invite.Allows(g), g.Name))
		if g.Access == grants.Table {
			draft.Bucket.Tables = append(draft.Bucket.Tables, iam.TableScope{Topic: g.Topic, Prefix: g.Prefix, Until: g.Until})
		}
	}
	plan, err := cloud.PlanBucketRole(o, cmd, draft.Bucket)
	if err != nil {
		return err
	}
	w := o.Err
	fmt.Fprintf(w, "\n  %s\n", strings.Join(opens, "\n  "))
	form, err := cloud.Decide(cmd, o, plan, "Invite it now?", mirror)
	if err != nil {
		return err
	}
	// This question comes second, because a mirror may keep the filter.
	err = o.ConfirmAccess(cmd, cloud.Yes, func(f reach.Facts) reach.Facts {
		return f.WithGrants(append(slices.Clip(more), draft.Invitation.Grant)...).WithRole(draft.Invitation.Grant.Share, plan.Role)
	})
	if err != nil {
		return err
	}
	role, result, err := cloud.CarryOut(o, plan, form, draft.Bucket)
	if err != nil {
		return fmt.Errorf("nobody was invited: %w", err)
	}
	line, i, err := draft.Create(o.Life, o.Client, route, role)
	if err != nil {
		return err
	}
	for _, g := range more {
		if err := o.Client.PutGrant(o.Life, g); err != nil {
			return fmt.Errorf("invitation %s lacks %s, so run the command again for a line: %w", i.Name, grants.TopicsOf(g), err)
		}
		grants.NoteWaiting(o.Life, o, func(offer client.AccessGrant) bool { return offer.Name == g.Name })
	}
	if o.JSON {
		return o.Print(invited{i, line.String(), result.Printed, more, made}, "", nil)
	}
	who := map[string]string{client.CloudAWS: "roles", client.CloudGoogle: "service accounts", client.CloudAzure: "apps and managed identities"}[i.Account.Cloud]
	can := "create " + who
	if i.Grant.Access == grants.Table && i.Account.Cloud == client.CloudAWS {
		can = "assume roles"
	}
	if !i.Binds {
		can += ", and is a member of " + i.Grant.Group + ","
	}
	fmt.Fprintf(w, "\n  Send the invitation's line to somebody who may %s in %s. It works for that account only, until %s.\n\n",
		can, i.Account.ID, i.Expires.UTC().Format("2 January"))
	if _, err := fmt.Fprintf(f.lineTo, "    %s\n", play.As(line.Plays, "isthmus join "+line.String())); err != nil {
		return fmt.Errorf("invitation %s exists, but its line was not written, so run the command again: %w", i.Name, err)
	}
	if line.Plays == "" && invite.IsLocal(line.Addresses[0]) {
		fmt.Fprintf(w, "\n  The line names the control plane as %s, which works only on this machine. For others, invite again with --address HOST:PORT.\n", line.Addresses[0])
	}
	if plan.Waits && i.Grant.Access == grants.Table && i.Account.Cloud == client.CloudAWS {
		fmt.Fprintf(w, "\n  Its role at the bucket is not ready. %s\n    %s\n", plan.Note, cloudsetup.RoleCommand(i.Grant.Share, i.Grant.Group, i.Grant.Access))
	} else if plan.Waits {
		fmt.Fprintf(w, "\n  When it has joined, create its role at the bucket:\n    %s\n", cloudsetup.RoleCommand(i.Grant.Share, i.Grant.Group, i.Grant.Access))
	}
	return nil
}
