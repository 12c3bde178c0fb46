package run

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/bulk"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reading"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// resuming holds the options of isthmus control resume.
type resuming struct{ people, yes, dryRun bool }

// resumeReport describes the result of isthmus control resume.
type resumeReport struct {
	Resumed         bool       `json:"resumed"` // false: it only shows
	Access          []wouldGet `json:"access"`
	Suspended       []string   `json:"suspended"` // the groups that still wait
	PeopleSuspended bool       `json:"people_suspended"`
}

func newControlResume() *cobra.Command {
	var r resuming
	cmd := &cobra.Command{
		Use: "resume [GROUP...]", Short: "Let groups and people in again after a restore", Args: cobra.ArbitraryArgs,
		Long: `A restore that may lack acknowledged changes may also lack a revocation, so it suspends all groups and people. resume shows what a
group would get, and the later changes that the restore is known to have undone. Then it asks, and lets the group in.

Repeat each lost revocation first: other commands work meanwhile, and isthmus revoke ends a group's wait. While people are suspended, log in
with a certificate of isthmus control admin-cert. Without arguments, resume lists who waits.

After a failover it refuses a group for which isthmus recover lists an undone revocation or grant, until that is repeated or settled.`,
		Example: "  isthmus control resume\n  isthmus control resume prod analytics\n  isthmus control resume --people",
	}
	f := cmd.Flags()
	f.BoolVar(&r.people, "people", false, "resume all bindings of people and their tools, such as the catalog")
	f.BoolVar(&r.dryRun, "dry-run", false, "only show what they would get")
	f.BoolVarP(&r.yes, "yes", "y", false, "do not ask; needed without a terminal")
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, groups []string) error { return r.run(ctx, o, groups) })
}

func (r *resuming) run(ctx context.Context, o *cli.Operator, groups []string) error {
	rights, err := o.Client.Rights(ctx)
	if err != nil {
		return err
	}
	if !rights.Admin {
		return fmt.Errorf("%w: resuming needs a binding with admin, or a certificate of isthmus control admin-cert", client.ErrDenied)
	}
	facts, err := reading.Of(ctx, o.Client, reading.Reach)
	if err != nil {
		return err
	}
	waits := facts.Suspension
	if groups, err = waitingOf(o, facts.AccessConfig, groups); err != nil {
		return err
	}
	people := r.people && waits.GetPeople()
	report := resumeReport{Access: []wouldGet{}, Suspended: append([]string{}, waits.GetGroups()...), PeopleSuspended: waits.GetPeople()}
	m := facts.Reach
	for _, group := range groups {
		report.Access = append(report.Access, groupWouldGet(m, group))
	}
	if people {
		report.Access = append(report.Access, peopleWouldGet(m))
	}
	if len(report.Access) == 0 || r.dryRun {
		return o.Print(report, "", append(accessRows(report.Access, waits), report.waiting()))
	}
	if err := r.ask(o, accessRows(report.Access, waits), suspendedText(groups, people)); err != nil {
		return err
	}
	results, err := o.RunJob(bulk.Job{Items: len(groups), Doing: "resuming groups"}, func(o *cli.Operator, i int) error {
		return o.Within(func(ctx context.Context) error { return o.Client.ResumeGroup(ctx, groups[i]) })
	})
	if err != nil {
		return cli.Outcome(groups, results, err)
	}
	if people {
		if err := o.Within(o.Client.ResumePeople); err != nil {
			return err
		}
	}
	report.Resumed, report.PeopleSuspended = true, report.PeopleSuspended && !people
	report.Suspended = slices.DeleteFunc(report.Suspended, func(group string) bool { return slices.Contains(groups, group) })
	return o.Print(report, "", [][]any{{"resumed", suspendedText(groups, people)}, report.waiting()})
}

// waitingOf returns those of the named groups that are suspended. It refuses a name that may be misspelt.
func waitingOf(o *cli.Operator, facts client.AccessConfig, named []string) (waiting []string, err error) {
	all := facts.Suspension.GetGroups()
	for _, group := range slices.Compact(slices.Sorted(slices.Values(named))) {
		known := slices.ContainsFunc(facts.Grants, func(g client.AccessGrant) bool { return g.Group == group }) ||
			slices.ContainsFunc(facts.Bindings, func(b client.Binding) bool { return group != "" && b.Group == group })
		switch {
		case slices.Contains(all, group):
			waiting = append(waiting, group)
		case known || len(all) == 0:
			o.Note("group %s is not suspended", group)
		default:
			return nil, fmt.Errorf("no group %q is suspended, so nothing was changed; these are: %s", group, suspendedText(all, false))
		}
	}
	return waiting, nil
}

// ask shows the access, and returns an error unless the operator agrees to it.
func (r *resuming) ask(o *cli.Operator, rows [][]any, who string) error {
	shown := &cli.Operator{Out: o.Out}
	if o.JSON {
		shown.Out = o.Err
	}
	if err := shown.Print(nil, "", rows); err != nil {
		return err
	}
	if !r.yes && !o.CanAsk() {
		return errors.New("nothing was changed: there is no terminal to ask, so add --yes if this access is right")
	}
	return o.ConfirmOnTerminal(r.yes, "resume "+who)
}

func (p resumeReport) waiting() []any {
	return []any{"suspended", suspendedText(p.Suspended, p.PeopleSuspended)}
}

// suspendedText names some groups, and people if they belong to them.
func suspendedText(groups []string, people bool) string {
	switch list := strings.Join(groups, ", "); {
	case people && list != "":
		return list + ", and people"
	case people:
		return "people"
	case list == "":
		return "nobody"
	default:
		return list
	}
}

func accessRows(all []wouldGet, waits *controlpb.Suspension) (rows [][]any) {
	for _, x := range all {
		rows = append(rows, x.rows()...)
	}
	if len(all) == 0 {
		return nil
	}
	unseen := fmt.Sprintf("changes after %s are undone, and the restore may not have seen them all", timeText(waits.GetSince()))
	if n := waits.GetOmitted(); n > 0 {
		unseen += fmt.Sprintf(". %d more are only in its output", n)
	}
	return append(rows, []any{"not seen", unseen})
}
