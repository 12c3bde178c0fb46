package access

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/bindings"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/grants"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

func newBindingApply() *cobra.Command {
	var path string
	var dryRun bool
	cmd := &cobra.Command{
		Use: "apply -f FILE", Short: "Create and change bindings, shares, groups and grants from a file",
		Long: `apply reads YAML, and creates or changes the bindings in it. The file can also have shares, groups and grants, with the field
names that list -o json shows. apply does not change anything that the file does not name. The Terraform module bucket writes such a file.
A group keeps the quota, zones, note, budgets and topic prefixes that the file leaves out, and a grant keeps its expiry. A share loses the
bucket roles that the file leaves out, except those of invitations, requests and mirrors.
isthmus apply reads the same files, also knows topics, users and ACLs, and can prune.

  bindings:
  - name: prod-agents
    match:
      method: aws-sigv4
      arn: arn:aws:iam::222222222222:role/isthmus-agent-prod
    grant: {cluster: main, group: prod, roles: [produce], max_agents: 200}

Write numbers and times as in flags: 10MB, 20k, 30d, 2026-12-31. apply checks the whole file before it changes anything.

A binding matches an identity by arn (and unique_id), by issuer and sub, or by uri. Its grant can also have id_prefixes, by default GROUP-,
and admin. If the cluster has no bindings yet, one in the file must have admin.

People are also matched by issuer and claim, and can have view, own and member:

  - name: orders-team
    match: {issuer: "https://login.example.com", claim: groups=orders}
    grant: {own: [orders], member: [analytics]}`,
		Example: "  isthmus binding apply -f bindings.yaml\n  terraform output -raw bindings_yaml | isthmus binding apply -f -",
	}
	cmd.Flags().StringVarP(&path, "file", "f", "", "file to apply; - is standard input")
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "check the file and print what would change, but change nothing")
	cli.AddYesFlag(cmd)
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, _ []string) error {
		file, err := readAccessFile(path, cmd.InOrStdin())
		if err != nil {
			return err
		}
		for _, wide := range file.Warnings {
			fmt.Fprintln(o.Err, "warning:", wide)
		}
		status, err := o.Client.Status(ctx)
		if err != nil {
			return err
		}
		o.Answered()
		ctx = o.Life // from here on each request has its own timeout, because a large file takes many requests
		wanted, err := accessConfigOf(file, status.Cluster)
		if err != nil {
			return err
		}
		have, _, err := accessToChange(ctx, o)
		if err != nil {
			return err
		}
		keepLimits(o, file, have, &wanted)
		if err := keepRoles(ctx, o, have, wanted.Shares); err != nil {
			return err
		}
		if have.Open && len(wanted.Bindings) == 0 {
			defer grants.NoteUnenforced(o)
		}
		return applyFile(ctx, o, have, wanted, dryRun)
	})
}

// applied is the result for one object in the file.
type applied struct {
	Kind   string `json:"kind"`
	Name   string `json:"name"`
	Result string `json:"result"` // created, altered or unchanged
}

// applyFile makes the changes that turn have into want. Shares and groups come first, because grants name them, and bindings last.
// Operator bindings come before the others, because the first binding of a cluster must be an operator's. apply tries all changes on a
// copy before it makes any.
func applyFile(ctx context.Context, o *cli.Operator, have, want client.AccessConfig, dryRun bool) error {
	slices.SortStableFunc(want.Bindings, func(a, b client.Binding) int { return compareAdmin(a.Admin, b.Admin) })
	var done []applied
	var changes []*controlpb.WallChange
	var of []int // each change's index in done
	note := func(a applied, change *controlpb.WallChange) {
		if a.Result != "unchanged" {
			changes, of = append(changes, change), append(of, len(done))
		}
		done = append(done, a)
	}
	compare(shareObject, have, want, note)
	compare(groupObject, have, want, note)
	var created []client.AccessGrant
	first := len(done)
	compare(grantObject, client.AccessConfig{Grants: asPut(have)}, want, note)
	for i, g := range grantObject.all(want) {
		if done[first+i].Result == "created" {
			created = append(created, g)
		}
	}
	compare(bindingObject, have, want, note)
	name := func(change int) string { return done[of[change]].Kind + " " + done[of[change]].Name }
	if err := errors.Join(checkShares(ctx, o, changes), tryChanges(have, changes, name), checkWithTerraform(ctx, o, changes)); err != nil {
		return err
	}
	w := client.AccessConfig{Groups: append(have.Groups, want.Groups...), Bindings: append(have.Bindings, want.Bindings...), Grants: have.Grants, Shares: have.Shares}
	if err := noteGrants(ctx, o, w, want.Grants...); err != nil {
		return err
	}
	bindings.NoteLogins(o, have, want.Bindings...)
	grants.NoteDirectAccess(o, slices.Concat(have.Shares, want.Shares), created...)
	if dryRun {
		o.Note("nothing was changed; without --dry-run, apply would do this")
		return printApplied(o, done)
	}
	put := func() error { return putAll(ctx, o, changes, name) }
	var err error
	if len(want.Grants) > 0 && len(want.Bindings) == 0 { // the first binding has its own note
		err = grants.Putting(ctx, o, have, put)
	} else {
		err = put()
	}
	if err != nil {
		return err
	}
	noteOffers(ctx, o, want.Grants...)
	if len(want.Bindings) > 0 {
		bindings.NoteFirst(o, have, want.Bindings...)
	}
	return printApplied(o, done)
}

// putAll makes the changes. Its error names those that were refused.
func putAll(ctx context.Context, o *cli.Operator, changes []*controlpb.WallChange, name func(change int) string) error {
	answers, err := o.Client.PutAll(ctx, changes)
	var faults []error
	for i, why := range answers {
		if why != nil {
			faults = append(faults, fmt.Errorf("put %s: %w", name(i), why))
		}
	}
	if made := len(answers) - len(faults); err != nil || len(faults) > 0 {
		err = errors.Join(errors.Join(faults...), err)
		if made > 0 {
			err = fmt.Errorf("%w; %d other changes were made: correct the file and apply it again", err, made)
		}
		return err
	}
	return nil
}

func printApplied(o *cli.Operator, done []applied) error {
	rows := make([][]any, len(done))
	for i, d := range done {
		rows[i] = []any{d.Result, d.Kind, d.Name}
	}
	return o.Print(done, "RESULT\tKIND\tNAME", rows)
}

// compare calls note for each wanted object of one kind, with the result and the change that it needs.
func compare[T interface{ Put() *controlpb.WallChange }](n object[T], have, want client.AccessConfig, note func(applied, *controlpb.WallChange)) {
	there := map[string]T{}
	for _, x := range n.all(have) {
		there[n.name(x)] = x
	}
	for _, x := range n.all(want) {
		result := "created"
		if y, known := there[n.name(x)]; known {
			if result = "altered"; same(x, y) {
				result = "unchanged"
			}
		}
		note(applied{n.what, n.name(x), result}, x.Put())
	}
}

// asPut returns the grants as a file would have them. An offer stands for the grant with its name.
func asPut(w client.AccessConfig) []client.AccessGrant {
	all := slices.CompactFunc(grants.WithOffers(w), func(a, b client.AccessGrant) bool { return a.Name == b.Name })
	for i := range all {
		all[i].Waits, all[i].Unasked = false, false
	}
	return all
}

func sortedItems(list reflect.Value) (items []string) {
	for _, item := range list.Seq2() {
		items = append(items, fmt.Sprintf("%#v", item.Interface()))
	}
	slices.Sort(items)
	return items
}

// same reports whether two objects are equal. An empty list equals a missing one, and the order of a list doesn't count.
func same(a, b any) bool {
	x, y := reflect.ValueOf(a), reflect.ValueOf(b)
	for i := range x.NumField() {
		f, g := x.Field(i), y.Field(i)
		if f.Kind() == reflect.Slice && slices.Equal(sortedItems(f), sortedItems(g)) {
			continue
		}
		if t, ok := f.Interface().(time.Time); ok && t.Equal(g.Interface().(time.Time)) {
			continue
		}
		if !reflect.DeepEqual(f.Interface(), g.Interface()) {
			return false
		}
	}
	return true
}
