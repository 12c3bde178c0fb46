package access

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/sharingtext"
	"github.com/isthmusdata/isthmus/control/access"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/text/printable"
	"github.com/isthmusdata/isthmus/internal/text/usage"
)

// reviewFlags holds the flags of isthmus access review.
type reviewFlags struct {
	share, note                 string
	keep, shorten, end, numbers []string
	keepRest, finish, history   bool
	yes, html                   bool
}

func (f *reviewFlags) decides() bool {
	return len(f.keep)+len(f.shorten)+len(f.end) > 0 || f.keepRest || f.finish
}

// htmlOutput adds the format html to the value of --output.
type htmlOutput struct {
	pflag.Value
	html *bool
}

// Set implements pflag.Value.
func (v htmlOutput) Set(s string) error {
	if *v.html = strings.EqualFold(strings.TrimSpace(s), "html"); *v.html {
		s = "table"
	}
	if v.Value.Set(s) != nil {
		return errors.New("use table, json or html")
	}
	return nil
}

func newAccessReview() *cobra.Command {
	var f reviewFlags
	cmd := &cobra.Command{
		Use: "review", Short: "Review who can use your shares, and keep, shorten or expire each grant",
		Long: `review shows each grant in your shares: who can read and write what, by which identity and role at the bucket, who approved it, when it
was last used, and what isthmus doctor proved. It also lists the changes since the last review.

--keep, --shorten and --end take effect at once, in one run or in several. --finish stores the review when every grant has a decision, and
the next one is due three months later. isthmus status reports a missed review, which revokes nothing.

--output html prints a page to sign. --history lists finished reviews, and --number shows one again.`,
		Example: `  isthmus access review
  isthmus access review --share orders --end lab-fetch-orders --shorten audit-fetch-orders=30d --keep-rest --finish
  isthmus access review --number 7 --output html`,
	}
	flags := cmd.Flags()
	flags.StringVar(&f.share, "share", "", "only this share; default: all that you own")
	flags.StringSliceVar(&f.keep, "keep", nil, "grants to keep")
	flags.StringSliceVar(&f.shorten, "shorten", nil, "grants to expire earlier, GRANT=TIME with a date (2026-12-31) or a duration from now (30d)")
	flags.StringSliceVar(&f.end, "end", nil, "grants to expire now")
	flags.BoolVar(&f.keepRest, "keep-rest", false, "keep every grant that has no decision yet")
	flags.StringVar(&f.note, "note", "", "note on the decisions of this command, which the groups don't see")
	flags.BoolVar(&f.finish, "finish", false, "store the review, and start the next quarter")
	flags.BoolVar(&f.history, "history", false, "list the finished reviews")
	flags.StringSliceVar(&f.numbers, "number", nil, "show the finished reviews with these numbers")
	flags.BoolVarP(&f.yes, "yes", "y", false, "do not ask before --end, as when there is no terminal")
	cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, _ []string) error { return f.run(ctx, o) })
	output := flags.Lookup("output")
	output.Value, output.Usage = htmlOutput{output.Value, &f.html}, "table, json, or html for a page to sign"
	return cmd
}

func (f *reviewFlags) run(ctx context.Context, o *cli.Operator) error {
	f.share = strings.TrimSpace(f.share)
	switch {
	case f.decides() && (f.history || len(f.numbers) > 0):
		return usage.Error{Err: errors.New("--history and --number show finished reviews, which can't change: leave them out to decide")}
	case f.history && (f.html || len(f.numbers) > 0):
		return usage.Error{Err: errors.New("--history only lists reviews: show one with --number instead")}
	case f.note != "" && len(f.keep)+len(f.shorten)+len(f.end) == 0 && !f.keepRest:
		return usage.Error{Err: errors.New("--note belongs to decisions: give --keep, --shorten, --end or --keep-rest")}
	case f.history:
		return printReviewHistory(ctx, o, f.share)
	case len(f.numbers) > 0:
		reviews, err := finishedReviews(ctx, o, f.numbers)
		if err != nil {
			return err
		}
		return printReviews(ctx, o, reviews, f.html)
	}
	if err := noteTopicReview(ctx, o); err != nil {
		return err
	}
	reviews, err := openReviews(ctx, o, f.share)
	if err != nil {
		return err
	}
	grants.NoteWaiting(ctx, o, func(g client.AccessGrant) bool { // a review has only the access in effect
		return f.share == "" || g.Share == f.share
	})
	if !f.decides() {
		return printReviews(ctx, o, reviews, f.html)
	}
	changes, err := f.plan(ctx, o, reviews)
	if err != nil {
		return err
	}
	if len(f.end) > 0 {
		if err := o.ConfirmOnTerminal(f.yes, "expire "+strings.Join(f.end, ", ")+" now"); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(o.Life, cli.Timeout)
	defer cancel()
	if reviews, err = f.decide(ctx, o, changes); err != nil {
		return err
	}
	return printReviews(ctx, o, reviews, f.html)
}

// noteTopicReview helps somebody who meant isthmus access TOPIC.
func noteTopicReview(ctx context.Context, o *cli.Operator) error {
	page, err := o.Client.Find(ctx, client.FindQuery{Kind: "topic", Name: "review"})
	if page.Total > 0 {
		o.Note("this reviews whole shares: isthmus access -- review shows who can use the topic named review")
	}
	return err
}

// openReviews returns the reviews in progress of one share, or of all that the caller may review and that have something to show.
func openReviews(ctx context.Context, o *cli.Operator, share string) ([]client.Review, error) {
	reviews, err := o.Client.Reviews(ctx, client.ReviewQuery{Share: share})
	switch {
	case err != nil:
		return nil, err
	case len(reviews) == 0 && share != "":
		return nil, fmt.Errorf("there is no share %q that you may review: it needs a binding with admin, view, or own %s (isthmus whoami shows your rights)", share, share)
	case len(reviews) == 0:
		return nil, errors.New("you own no share: a review needs a binding with admin, view or own (isthmus whoami shows your rights)")
	case share != "":
		return reviews, nil
	}
	return slices.DeleteFunc(reviews, func(r client.Review) bool {
		return len(r.Lines)+len(r.Changes)+len(r.Mirrors)+len(r.OpenRoles) == 0 && !r.Unenforced
	}), nil
}

func finishedReviews(ctx context.Context, o *cli.Operator, numbers []string) (all []client.Review, err error) {
	for _, text := range numbers {
		number, err := strconv.ParseUint(text, 10, 64)
		if err != nil || number == 0 {
			return nil, usage.Error{Err: fmt.Errorf("--number %q is not the number of a review (--history lists them)", text)}
		}
		found, err := o.Client.Reviews(ctx, client.ReviewQuery{Number: number})
		if err != nil {
			return nil, err
		}
		if len(found) == 0 {
			return nil, fmt.Errorf("there is no review %d that you may see (--history lists them)", number)
		}
		all = append(all, found...)
	}
	return all, nil
}

// shareDecisions are the decisions of one command about one share.
type shareDecisions struct {
	review    client.Review
	decisions []client.ReviewDecision
}

// named returns the decisions in --keep, --shorten and --end, by grant.
func (f *reviewFlags) named() (map[string]client.ReviewDecision, error) {
	var all []client.ReviewDecision
	for _, name := range f.keep {
		all = append(all, client.ReviewDecision{Grant: name, Action: access.ReviewKeep})
	}
	for _, name := range f.end {
		all = append(all, client.ReviewDecision{Grant: name, Action: access.ReviewEnd})
	}
	for _, text := range f.shorten {
		name, when, _ := strings.Cut(text, "=")
		until, err := grants.ParseAccessEnd("shorten", when)
		if err != nil {
			return nil, err
		}
		if until.IsZero() {
			return nil, usage.Error{Err: fmt.Errorf("--shorten %q: write GRANT=TIME, such as %s=30d", text, name)}
		}
		all = append(all, client.ReviewDecision{Grant: strings.TrimSpace(name), Action: access.ReviewShorten, Until: until})
	}
	byGrant := map[string]client.ReviewDecision{}
	for _, d := range all {
		if other, twice := byGrant[d.Grant]; twice && other != d {
			return nil, usage.Error{Err: fmt.Errorf("there are two decisions on grant %s: give one", d.Grant)}
		}
		byGrant[d.Grant] = d
	}
	return byGrant, nil
}

// plan sorts the decisions by share. It finds what it can before anything changes, because each share changes on its own.
func (f *reviewFlags) plan(ctx context.Context, o *cli.Operator, reviews []client.Review) (all []shareDecisions, err error) {
	named, err := f.named()
	if err != nil {
		return nil, err
	}
	rights, err := o.Client.Rights(ctx)
	if err != nil {
		return nil, err
	}
	var known, open []string
	for _, r := range reviews {
		s := shareDecisions{review: r}
		mine := rights.Decides(r.Share) || f.share != "" // the control plane explains a missing right
		for _, l := range r.Lines {
			name := l.Grant.Name
			d, given := named[name]
			delete(named, name)
			known = append(known, name)
			switch undecided := mine && !given && l.Decision == nil && !l.Ended; {
			case undecided && f.keepRest:
				d, given = client.ReviewDecision{Grant: name, Action: access.ReviewKeep}, true
			case undecided:
				open = append(open, name)
			}
			if d.Note = f.note; given {
				s.decisions = append(s.decisions, d)
			}
		}
		if len(s.decisions) > 0 || (mine && (f.finish || f.keepRest)) {
			all = append(all, s)
		}
	}
	switch unknown := slices.Sorted(maps.Keys(named)); {
	case len(unknown) > 0:
		return nil, fmt.Errorf("this review has %s (isthmus access review lists the grants)", cli.SeesAll.Missing("grant", unknown[0], known))
	case f.finish && len(open) > 0:
		return nil, fmt.Errorf("nothing was changed: --finish needs a decision on %s, first of them %s (give --keep, --shorten or --end for each, or --keep-rest)", words.Plural(int64(len(open)), "more grant"), open[0])
	case len(all) == 0:
		return nil, errors.New("there is nothing to decide: that needs a share with grants, and a binding with admin or own (isthmus whoami shows your rights)")
	}
	return all, nil
}

// decide applies decisions, and returns the reviews afterwards.
func (f *reviewFlags) decide(ctx context.Context, o *cli.Operator, all []shareDecisions) (reviews []client.Review, err error) {
	for _, s := range all {
		q := client.ReviewQuery{Share: s.review.Share}
		for rest := s.decisions; len(rest) > 0 || (f.finish && q.Number == 0); {
			n := min(len(rest), access.MaxDecisions)
			if q.Number, err = o.Client.Decide(ctx, q.Share, rest[:n], f.finish && n == len(rest)); err != nil {
				return nil, err
			}
			rest = rest[n:]
		}
		noteDecided(o, s, q.Number)
		after, err := o.Client.Reviews(ctx, q)
		if err != nil {
			return nil, err
		}
		reviews = append(reviews, after...)
	}
	return reviews, nil
}

// noteDecided says how to print a finished review.
func noteDecided(o *cli.Operator, s shareDecisions, number uint64) {
	if number != 0 {
		o.Note("finished review %d of share %s: isthmus access review --number %d --output html prints the page to sign", number, s.review.Share, number)
	}
}

func printReviews(ctx context.Context, o *cli.Operator, reviews []client.Review, html bool) error {
	if o.JSON {
		return o.Print(reviews, "", nil)
	}
	if html {
		status, err := o.Client.Status(ctx)
		if err != nil {
			return err
		}
		return sharingtext.WritePage(o.Out, status.Cluster, reviews, time.Now())
	}
	if len(reviews) == 0 {
		o.Note("no group has a grant in your shares")
	}
	open := 0
	for i, r := range reviews {
		if i > 0 {
			fmt.Fprintln(o.Out)
		}
		n, err := printReview(o, r)
		if open += n; err != nil {
			return err
		}
	}
	if open > 0 {
		o.Note("%s without a decision: give --keep GRANT, --shorten GRANT=30d, --end GRANT or --keep-rest, and then --finish", words.Plural(int64(open), "grant"))
	}
	return nil
}

// printReview prints the review of one share, and returns how many of its lines need a decision.
func printReview(o *cli.Operator, r client.Review) (open int, err error) {
	fmt.Fprintf(o.Out, "share %s: %s\n", r.Share, printable.Line(sharingtext.Facts(r)))
	var rows, after [][]any
	for _, caution := range sharingtext.Cautions(r) {
		after = append(after, []any{caution})
	}
	for _, line := range sharingtext.Mirrors(r) {
		after = append(after, []any{line})
	}
	for _, row := range sharingtext.Rows(r) {
		rows = append(rows, []any{
			row.Grant, row.Decision, row.Group, row.Access, row.Topics, row.Until, row.LastUsed, row.Doctor, row.ApprovedBy, strings.Join(row.Identities, ", "), row.BucketRole,
		})
		if row.Failed {
			after = append(after, []any{fmt.Sprintf("Doctor failed for %s %s", row.Grant, row.DoctorDetail)})
		}
		if row.Open {
			open++
		}
	}
	if err := o.Print(nil, "GRANT\tDECISION\tGROUP\tACCESS\tTOPICS\tUNTIL\tLAST USED\tDOCTOR\tAPPROVED BY\tIDENTITY\tBUCKET ROLE", rows); err != nil {
		return 0, err
	}
	after = append(after, []any{sharingtext.ChangesHeading(r)})
	for _, c := range r.Changes {
		after = append(after, []any{"  " + c.Kind, c.Grant, c.Detail})
	}
	return open, o.Print(nil, "", after)
}

func printReviewHistory(ctx context.Context, o *cli.Operator, share string) error {
	reviews, err := o.Client.Reviews(ctx, client.ReviewQuery{Share: share, Finished: true})
	if err != nil {
		return err
	}
	type summary struct {
		Number uint64    `json:"number"`
		Share  string    `json:"share"`
		At     time.Time `json:"at"`
		By     string    `json:"by"`
	}
	data, rows := make([]summary, len(reviews)), make([][]any, len(reviews))
	for i, r := range reviews {
		data[i], rows[i] = summary{r.Number, r.Share, r.At, r.By}, []any{r.Number, r.Share, words.TimeOrDash(r.At), r.By}
	}
	return o.Print(data, "REVIEW\tSHARE\tFINISHED\tBY", rows)
}
