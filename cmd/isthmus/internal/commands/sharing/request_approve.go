package sharing

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/bucketroles"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/dialogue"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/mirrors"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/planner"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/change/setup"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/schemas"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/sharingtext"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/printable"
)

// approval holds the flags of isthmus request approve.
type approval struct {
	until, note string
	setup       *setup.Flags
	instead     *dialogue.CopyFlags
}

func newRequestApprove() *cobra.Command {
	var a approval
	cmd := &cobra.Command{
		Use: "approve NUMBER", Short: "Approve a request for one of your shares",
		Long: `approve says what a request really opens, asks on a terminal, and gives the grant. For a request to write to a new topic, it also creates
the topic. With --mirror, a request to read one topic becomes one for a mirror of it, and its answer names the mirror. With --where,
--keep or --hash, that mirror has only a part of the topic.

The group's agents need a role at the bucket, too. approve creates it with this machine's cloud credentials or, with --print, prints
commands or Terraform. If that step fails, the grant stays: run approve again.`,
		Example: "  isthmus request approve 41\n  isthmus request approve 41 --mirror\n  isthmus request approve 41 --until 30d --print terraform",
	}
	cmd.Flags().StringVar(&a.until, "until", "", untilUsage+"; default: as asked")
	cmd.Flags().StringVar(&a.note, "note", "", "note for the group that asked")
	a.setup, a.instead = setup.AddFlags(cmd.Flags()), dialogue.AddCopyFlags(cmd.Flags())
	cli.AddVerboseFlag(cmd, "each grant, role and step of --mirror")
	cmd.Flags().Lookup("yes").Usage = "approve and create the bucket's role without asking"
	return onRequest(cmd, func(ctx context.Context, o *cli.Operator, r client.Request) error { return a.run(ctx, o, r) })
}

func (a *approval) run(ctx context.Context, o *cli.Operator, r client.Request) error {
	until, err := grants.ParseAccessEnd("until", a.until)
	if err != nil {
		return err
	}
	if err := a.setup.Check(); err != nil {
		return err
	}
	keeper := bucketroles.Of(o)
	keeper.Flags = a.setup
	talk, waits := a.setup.Talk(o), r.State == access.RequestAsked
	decision := client.Approval{Number: r.Number, Until: until, Answer: a.note}
	var made mirrors.Made
	if a.instead.Wanted() && r.State == access.RequestApproved {
		s, err := mirrors.Find(ctx, o, r.Topic)
		if err == nil {
			err = a.instead.Check(ctx, o, s)
		}
		if err != nil {
			return fmt.Errorf("request %d is approved already, for share %s (isthmus grant delete %s removes that): %w", r.Number, r.Share, r.Grant, err)
		}
	}
	if waits && !r.MayDecide && a.instead.Wanted() {
		return fmt.Errorf("approving request %d needs a binding with own for share %s, or admin", r.Number, r.Share)
	}
	if waits && r.MayDecide {
		if err := checkAsked(ctx, o, r); err != nil {
			return err
		}
		schemas.SuggestContract(ctx, o, client.AccessGrant{Share: r.Share, Topic: r.Topic, Prefix: r.Prefix})
		if !until.IsZero() {
			r.Ends = until
		}
	}
	switch {
	case waits && r.MayDecide && a.instead.Wanted():
		r, made, err = a.approveMirror(o, r, decision)
	case waits && r.MayDecide:
		if err := a.confirm(o, r); err != nil {
			return err
		}
		fallthrough
	default:
		r, err = approve(o, decision)
	}
	if err != nil {
		return err
	}
	a.setup.Yes = a.setup.Yes || (waits && o.CanAsk()) // the person has been asked
	if r.Stage == access.StageEnded {
		return fmt.Errorf("request %d was approved, and its access has expired or was removed: the group asks again with isthmus request create", r.Number)
	}
	fmt.Fprintf(talk, "approved request %d: grant %s, until %s\n", r.Number, r.Grant, words.End(r.Ends))
	use, confirms := bucketroles.Use{Share: r.Share, Group: r.Group, Access: r.Access}, !waits || a.setup.Role+a.setup.Print != "" || !hasBucketRole(r)
	if confirms && !(waits && a.instead.Wanted()) { // otherwise the planner has done it
		keeper.Plan(use, a.setup)
	}
	if err := keeper.Match(r.Group); err != nil {
		return fmt.Errorf("request %d is approved, but %w", r.Number, err)
	}
	role := keeper.Result(use)
	if confirms {
		if r, err = approve(o, client.Approval{Number: r.Number, BucketReady: role.Missing == "" && role.Printed == ""}); err != nil {
			return err
		}
	}
	if r.Missing != "" && r.Missing != access.MissingRole {
		o.Note("%s", printable.Line(r.Missing))
	}
	if !o.JSON {
		return nil
	}
	return o.Print(struct {
		describedRequest
		Bucket  setup.BucketRoleResult `json:"bucket"`
		Created mirrors.Made           `json:"created,omitzero"` // by --mirror
	}{describeRequest(r), role, made}, "", nil)
}

func grantOf(r client.Request) client.AccessGrant {
	return client.AccessGrant{Group: r.Group, Access: r.Access, Share: r.Share, Topic: r.Topic, Prefix: r.Prefix, Until: r.Ends}
}

// confirm says what a request opens, and asks.
func (a *approval) confirm(o *cli.Operator, r client.Request) error {
	for _, line := range sharingtext.ForOwner(r) {
		fmt.Fprintln(o.Err, "  "+printable.Line(line))
	}
	return o.ConfirmOnTerminal(a.setup.Yes, fmt.Sprintf("approve request %d", r.Number))
}

// approveMirror has the planner create a mirror, and approves the request for that. It returns the request afterwards.
func (a *approval) approveMirror(o *cli.Operator, r client.Request, decision client.Approval) (_ client.Request, made mirrors.Made, err error) {
	if r.Topic == "" || r.Prefix {
		return r, made, fmt.Errorf("request %d is for %s, and --mirror needs one topic: refuse it, and ask for a request with --topic", r.Number, words.Topics(r.Share, r.Topic, r.Prefix))
	}
	w, of := planner.Wish{Group: r.Group, Uninvited: true}, r.Topic
	if w.Put, err = a.instead.Topics(o, []client.AccessGrant{grantOf(r)}); err != nil {
		return r, made, err
	}
	if a.instead.Filters() {
		of = "a part of " + of
	}
	if r.Renews != "" { // the mirror's grant is new, and would not count from the old one's end
		decision.Until = r.Ends
	}
	w.Give = func(g client.AccessGrant) (err error) {
		decision.Mirror, decision.MirrorShare = g.Topic, g.Share
		decision.Answer = strings.TrimSpace(fmt.Sprintf("Read %s: it is a mirror of %s, with the same offsets. %s", g.Topic, of, a.note))
		r, err = approve(o, decision)
		return err
	}
	lines, mirror := sharingtext.ForOwner(r), a.instead.ForMirror(grantOf(r))
	lines[slices.Index(lines, sharingtext.Opens(r.Ask, r.ShareTopics)[0])] = fmt.Sprintf("It gets the mirror %s of share %s instead.", mirror.Topic, mirror.Share)
	for _, line := range lines {
		fmt.Fprintln(o.Err, "  "+printable.Line(line))
	}
	d := dialogue.Dialogue{Planner: planner.Planner{O: o, Cloud: a.setup}, Copy: a.instead, Question: fmt.Sprintf("Approve request %d", r.Number)}
	p, err := d.Run(w)
	if err != nil {
		return r, made, err
	}
	return r, p.Result.Made, nil
}

// checkAsked refuses a request whose topic is in another share, and notes one whose topics don't exist.
func checkAsked(ctx context.Context, o *cli.Operator, r client.Request) error {
	asked := []client.AccessGrant{{Share: r.Share, Topic: r.Topic, Prefix: r.Prefix}}
	if err := grants.TakeShares(ctx, o, asked, fmt.Sprintf("refuse it with isthmus request refuse %d", r.Number)); err != nil {
		return err
	}
	if !r.Prefix && r.Access != "produce" { // otherwise the approval creates it
		o.NoteUnknown(ctx, "topic", r.Topic)
	}
	_, err := grants.LookWrong(ctx, o, asked) // the command asks in any case
	return err
}

// approve sends an approval and returns the request afterwards. It has its own timeout, because a question may have come before it.
func approve(o *cli.Operator, a client.Approval) (client.Request, error) {
	ctx, cancel := context.WithTimeout(o.Life, cli.Timeout)
	defer cancel()
	if err := o.Client.ApproveRequest(ctx, a); err != nil {
		return client.Request{}, err
	}
	return o.Client.Request(ctx, a.Number)
}

// hasBucketRole reports whether the group of a request has used the share's bucket in this way before, or the share names a role for that.
// A table role has the topics and ends of its grants, so each approval changes it.
func hasBucketRole(r client.Request) bool {
	if r.Access == grants.Table {
		return false
	}
	return r.Renews != "" || (r.Details != nil && slices.ContainsFunc(r.Details.Share.Roles, func(have client.ShareRole) bool { return have.Role == r.Access }))
}
