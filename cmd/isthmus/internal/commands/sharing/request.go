package sharing

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/play"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/sharingtext"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

func newRequest() *cobra.Command {
	return cli.Parent("request", "Ask for access to a share, and decide on requests",
		"  isthmus request create --group lab --share clicks --access read --reason 'churn model'\n  isthmus request approve 41",
		newRequestCreate(), newRequestList(), newRequestDescribe(), newRequestApprove(), newRequestRefuse(), newRequestWithdraw(), newRequestRenew())
}

// askFlags holds the flags that a request and a renewal have in common.
type askFlags struct{ until, reason, contact string }

func (f *askFlags) add(cmd *cobra.Command, otherwise string) {
	cmd.Flags().StringVar(&f.until, "until", "", untilUsage+"; default: "+otherwise)
	cmd.Flags().StringVar(&f.reason, "reason", "", "why the group needs the access, for the owner")
	cmd.Flags().StringVar(&f.contact, "contact", "", "where the owner reaches you, also for expiry notices")
}

const untilUsage = "when the access expires: a time (2026-12-31T18:00:00Z), after a day in UTC (2026-12-31), or a duration from now (30d)"

// send makes a request and prints it.
func (f *askFlags) send(ctx context.Context, o *cli.Operator, a client.Ask) (err error) {
	if a.Until, err = grants.ParseAccessEnd("until", f.until); err != nil {
		return err
	}
	a.Reason, a.Contact = f.reason, f.contact
	number, err := o.Client.CreateRequest(ctx, a)
	if err != nil {
		return err
	}
	r, err := o.Client.Request(ctx, number)
	if err != nil {
		return fmt.Errorf("request %d was made: %w", number, err)
	}
	if err := printSummary(o, r, fmt.Sprintf("created request %d", number)); err != nil {
		return err
	}
	o.Note("the owner decides with: %s", play.ForOwner(fmt.Sprint("isthmus request approve ", number)))
	o.Note("this shows how far it is: isthmus request describe %d", number)
	return nil
}

// printSummary prints a request as JSON, or a result and what the request opens.
func printSummary(o *cli.Operator, r client.Request, result string) error {
	rows := [][]any{{result}}
	for _, line := range sharingtext.Summary(r) {
		for part := range strings.SplitSeq(o.Fit("  "+printable.Line(line)), "\n") {
			rows = append(rows, []any{part})
		}
	}
	return o.Print(describeRequest(r), "", rows)
}

// describedRequest is a request as JSON shows it.
type describedRequest struct {
	client.Request
	Opens []string `json:"opens,omitempty"`
}

func describeRequest(r client.Request) describedRequest {
	return describedRequest{r, sharingtext.Opens(r.Ask, r.ShareTopics)}
}

func newRequestCreate() *cobra.Command {
	var f askFlags
	var a client.Ask
	var topics grants.Flags
	cmd := &cobra.Command{
		Use: "create", Short: "Ask the owner of a share to let a group read it or write to it",
		Long: `create asks for access in the name of a group of which you are a member. isthmus find shows what there is to read.

An approval opens only the topics that the request names. The owner may give you a mirror of a topic instead, and the request then has its name.
With --access table, the group's query engines read only the tables that the request names.

To write, name a share for your group alone and a topic. Neither has to exist: the approval creates the topic together with the grant.

Each --topic gets a request of its own. A new request for the same access replaces one that waits.`,
		Example: `  isthmus request create --group lab --share clicks --access read --until 90d --reason 'churn model'
  isthmus request create --group lab --topic paid --access table --reason 'monthly report'
  isthmus request create --group lab --share from-lab --access write --topic scores --partitions 6 --reason 'daily scores'`,
	}
	flags := cmd.Flags()
	flags.StringVar(&a.Group, "group", "", "group of agents that gets the access; default: yours, if you are a member of one")
	flags.StringVar(&a.Share, "share", "", "share; default: that of --topic")
	flags.StringVar(&a.Access, "access", grants.Fetch, "read (or fetch), write (or produce), or table")
	topics.AddTopics(flags)
	flags.Int32VarP(&a.Partitions, "partitions", "p", 0, "with --access write: partitions of --topic, if it is new; default: one")
	f.add(cmd, "90 days after the approval")
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, _ []string) error {
		access, err := grants.AccessFlag(a.Access, grants.AskedAccesses)
		if err != nil {
			return err
		}
		all, err := topics.ForEachTopic(client.AccessGrant{Share: strings.TrimSpace(a.Share)})
		if err != nil {
			return err
		}
		if err := grants.TakeShares(ctx, o, all, grants.LeaveOutShare); err != nil {
			return err
		}
		for _, g := range all {
			if g.Share != "" {
				continue
			}
			if !g.Prefix {
				o.NoteUnknown(ctx, "topic", g.Topic)
			}
			return usage.Error{Err: errors.New("give --share (isthmus find lists shares and topics)")}
		}
		if err := completeAsk(ctx, o, &a); err != nil {
			return err
		}
		for _, g := range all {
			a.Access, a.Share, a.Topic, a.Prefix = access, g.Share, g.Topic, g.Prefix
			if err := f.send(ctx, o, a); err != nil {
				return err
			}
		}
		return nil
	})
}

// completeAsk finds the group of a request that names none.
func completeAsk(ctx context.Context, o *cli.Operator, a *client.Ask) error {
	if a.Group = strings.TrimSpace(a.Group); a.Group != "" {
		o.NoteUnknown(ctx, "group", a.Group)
		return nil
	}
	rights, err := o.Client.Rights(ctx)
	if err != nil {
		return err
	}
	if len(rights.Member) != 1 {
		return usage.Error{Err: errors.New("give --group, the group of agents that gets the access (isthmus whoami shows yours)")}
	}
	a.Group = rights.Member[0]
	return nil
}

func newRequestRenew() *cobra.Command {
	var f askFlags
	cmd := &cobra.Command{
		Use: "renew GRANT", Short: "Ask the owner to extend a grant of your group", Args: cobra.ExactArgs(1), ValidArgsFunction: cli.Asked(grants.Names),
		Long: `renew asks for more time for a grant, also for one that has expired. The owner approves it like any request. Consumer groups keep their
offsets for 30 days after a grant has expired, so readers continue where they stopped.`,
		Example: "  isthmus request renew lab-fetch-clicks\n  isthmus request renew lab-fetch-clicks --until 180d --reason 'the model is in production'",
	}
	f.add(cmd, "90 days after its current expiry, or after the approval if that is later")
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		name := strings.TrimSpace(args[0])
		if name == "" {
			return usage.Error{Err: errors.New("give the name of a grant (isthmus grant list shows them)")}
		}
		return f.send(ctx, o, client.Ask{Renews: name})
	})
}

func newRequestList() *cobra.Command {
	var q client.RequestQuery
	cmd := &cobra.Command{
		Use: "list", Short: "List requests and their progress, newest first",
		Long: `list shows the requests of your groups and those for your shares. A request goes through the stages asked, approved, bucket ready, and
reading or writing, until it has ended. It may also be refused or withdrawn.`,
		Example: "  isthmus request list --waiting\n  isthmus request list --group lab --output json",
	}
	cmd.Flags().StringVar(&q.Group, "group", "", "only those of this group")
	cmd.Flags().StringVar(&q.Share, "share", "", "only those for this share")
	cmd.Flags().BoolVar(&q.Waiting, "waiting", false, "only those without a decision")
	cmd.Flags().Int32Var(&q.Limit, "limit", 50, "requests on a page, at most 1000")
	cmd.Flags().Uint64Var(&q.Before, "before", 0, "only those with a lower number, as the previous page says")
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, _ []string) error {
		if err := checkPage(q.Limit); err != nil {
			return err
		}
		q.Group, q.Share = strings.TrimSpace(q.Group), strings.TrimSpace(q.Share)
		all, more, err := o.Client.Requests(ctx, q)
		if err != nil {
			return err
		}
		if len(all) == 0 {
			o.NoteUnknown(ctx, "group", q.Group)
			o.NoteUnknown(ctx, "share", q.Share)
		}
		data, rows := make([]any, len(all)), make([][]any, len(all))
		var notes []func() string
		for i, r := range all {
			data[i] = describeRequest(r)
			until := "-"
			if !r.Ends.IsZero() {
				until = words.End(r.Ends)
			}
			rows[i] = []any{r.Number, r.Stage, r.Group, r.Access, r.Share, words.Pattern(r.Topic, r.Prefix), until, r.AskedBy, words.OrDash(r.Reason)}
			if r.Missing != "" && !o.JSON {
				notes = append(notes, func() string { return fmt.Sprintf("request %d: %s", r.Number, printable.Line(r.Missing)) })
			}
		}
		if err := o.Print(data, "REQUEST\tSTAGE\tGROUP\tACCESS\tSHARE\tTOPICS\tUNTIL\tASKED BY\tREASON", rows); err != nil {
			return err
		}
		if o.NoteAll(notes); more {
			o.Note("there are older requests: add --before %d for the next page", all[len(all)-1].Number)
		}
		return nil
	})
}

// onRequest returns a command whose argument is the number of a request.
func onRequest(cmd *cobra.Command, work func(ctx context.Context, o *cli.Operator, r client.Request) error) *cobra.Command {
	cmd.Args, cmd.ValidArgsFunction = cobra.ExactArgs(1), cli.Asked(requestNumbers(cmd.Name() != "describe"))
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		number, err := strconv.ParseUint(strings.TrimPrefix(strings.TrimSpace(args[0]), "#"), 10, 64)
		if err != nil {
			return usage.Error{Err: fmt.Errorf("%q is not the number of a request (isthmus request list shows them)", args[0])}
		}
		r, err := o.Client.Request(ctx, number)
		if err != nil {
			return err
		}
		return work(ctx, o, r)
	})
}

func requestNumbers(waiting bool) cli.NamesOf {
	return cli.NamesOf{Control: func(ctx context.Context, o *cli.Operator) (numbers []string, err error) {
		all, _, err := o.Client.Requests(ctx, client.RequestQuery{Waiting: waiting})
		for _, r := range all {
			numbers = append(numbers, fmt.Sprintf("%d\t%s: %s %s", r.Number, r.Group, r.Access, r.Share))
		}
		return numbers, err
	}}
}

func newRequestDescribe() *cobra.Command {
	cmd := &cobra.Command{Use: "describe NUMBER", Short: "Show a request, what it opens, and its progress", Example: "  isthmus request describe 41"}
	return onRequest(cmd, func(_ context.Context, o *cli.Operator, r client.Request) error {
		rows := [][]any{{"request", r.Number}, {"stage", sharingtext.Progress(r)}}
		add := func(name, value string) {
			if value != "" {
				rows = append(rows, []any{name, value})
			}
		}
		add("missing", r.Missing)
		name := "access"
		for _, line := range sharingtext.Summary(r) {
			add(name, line)
			name = ""
		}
		add("asked", words.TimeOrDash(r.AskedAt)+" by "+r.AskedBy)
		add("reason", r.Reason)
		add("contact", r.Contact)
		if r.State != access.RequestAsked {
			add(r.State, strings.TrimSuffix(words.TimeOrDash(r.DecidedAt)+" by "+r.DecidedBy, " by "))
		}
		add("answer", r.Answer)
		add("grant", r.Grant)
		return o.Print(describeRequest(r), "", rows)
	})
}

func newRequestRefuse() *cobra.Command {
	var reason string
	cmd := &cobra.Command{
		Use: "refuse NUMBER", Short: "Refuse a request for one of your shares",
		Example: "  isthmus request refuse 41 --reason 'clicks has personal data: ask for clicks-anonymous'",
	}
	cmd.Flags().StringVar(&reason, "reason", "", "why you refuse, for the group that asked")
	return onRequest(cmd, func(ctx context.Context, o *cli.Operator, r client.Request) error {
		if strings.TrimSpace(reason) == "" {
			return usage.Error{Err: errors.New("give --reason, which the group sees")}
		}
		if err := o.Client.RefuseRequest(ctx, r.Number, reason); err != nil {
			return err
		}
		return printDecided(ctx, o, r.Number, "refused")
	})
}

func newRequestWithdraw() *cobra.Command {
	cmd := &cobra.Command{Use: "withdraw NUMBER", Short: "Take back a request of your group that waits", Example: "  isthmus request withdraw 41"}
	return onRequest(cmd, func(ctx context.Context, o *cli.Operator, r client.Request) error {
		if err := o.Client.WithdrawRequest(ctx, r.Number); err != nil {
			return err
		}
		return printDecided(ctx, o, r.Number, "withdrew")
	})
}

// printDecided prints a request after a decision.
func printDecided(ctx context.Context, o *cli.Operator, number uint64, did string) error {
	r, err := o.Client.Request(ctx, number)
	if err != nil {
		return fmt.Errorf("%s request %d: %w", did, number, err)
	}
	return printSummary(o, r, fmt.Sprintf("%s request %d", did, number))
}
