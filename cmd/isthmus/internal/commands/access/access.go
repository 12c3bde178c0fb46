package access

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/bindings"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/words"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func newAccess() *cobra.Command {
	var group string
	cmd := &cobra.Command{
		Use: "access TOPIC", Short: "Show who can read and write a topic, or why a group can't", Args: cobra.ExactArgs(1),
		ValidArgsFunction: cli.Positional(cli.Asked(cli.ShownTopics)),
		Long: `access shows which groups can produce to a topic, fetch it, read its table, or maintain its objects: by which identity, grant and
role at the bucket, until when, and when they last did. The control plane answers as it would answer their agents. The last use comes from the audit log, and
may be up to a minute later than the actual use.

With --group, access also explains why that group has no access, and how to grant it. isthmus why checks its agents and users too. A client has at most the access of the group whose agents
it connects to. If groups have users or ACLs, a second table shows which users can write and read the topic, and by which ACL.
A last table shows the mirrors that have its records, the groups that can read those, and what their filters let pass.

access does not contact the bucket. isthmus doctor checks what a role may do there.

For a topic named review, write isthmus access -- review, with any flags before the two dashes.`,
		Example: "  isthmus access events\n  isthmus access events --group analytics",
	}
	cmd.Flags().StringVar(&group, "group", "", "only this group of agents, and why it has no access")
	cmd.AddCommand(newAccessReview())
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		q := client.AccessQuery{Topic: strings.TrimSpace(args[0]), Group: strings.TrimSpace(group)}
		if err := topic.CheckName(q.Topic); err != nil {
			return usage.Error{Err: err}
		}
		if err := segment.CheckName("group", q.Group); err != nil && q.Group != "" {
			return usage.Error{Err: fmt.Errorf("--group: %w", err)}
		}
		waits := func(g client.AccessGrant) bool {
			return (q.Group == "" || g.Group == q.Group) && grants.Covers(g, q.Topic)
		}
		answer, err := o.Client.Access(ctx, q)
		if errors.Is(err, topic.ErrUnknown) {
			grants.NoteWaiting(ctx, o, waits)
			return o.TopicFault(ctx, q.Topic, kerr.UnknownTopicOrPartition)
		}
		if err != nil {
			return err
		}
		w, err := o.Client.AccessConfig(ctx)
		if err != nil {
			return err
		}
		if q.Group != "" {
			groups, err := o.Groups(ctx, w)
			if err != nil {
				return err
			}
			o.NoteMissing(ctx, "group", q.Group, groups)
		}
		report := newAccessReport(q, answer, w)
		users, err := o.Client.TopicUsers(ctx, q.Topic, q.Group)
		if err != nil && !errors.Is(err, client.ErrOlder) { // an older control plane has no users
			return err
		}
		report.Users = append([]client.TopicUser{}, users...)
		if err := report.addMirrors(ctx, o, q.Group); err != nil {
			return err
		}
		if err := printAccess(o, report); err != nil {
			return err
		}
		noteAccess(o, report, q, w)
		if len(w.Offers) > 0 {
			grants.NoteWaiting(ctx, o, func(g client.AccessGrant) bool { return g.Share == answer.Share && waits(g) })
		}
		return nil
	})
}

// accessReport is the result of isthmus access.
type accessReport struct {
	Topic  string      `json:"topic"`
	Share  string      `json:"share"`
	Access []accessRow `json:"access"`
	// ShareReaders are groups without access to the topic whose agents can read the objects that hold its records.
	ShareReaders []string `json:"share_readers"`
	// Users can use the topic through their groups.
	Users []client.TopicUser `json:"users"`
	// Mirrors have the topic's records, and readers of their own.
	Mirrors  []mirrortext.Mirror `json:"mirrors,omitempty"`
	ReadOnly bool                `json:"read_only,omitempty"` // the topic is a mirror
	Filter   *mirrortext.Filter  `json:"filter,omitempty"`    // of that mirror
}

// addMirrors adds the mirrors of the topic: all, or those that a group reads.
func (r *accessReport) addMirrors(ctx context.Context, o *cli.Operator, group string) error {
	all, err := mirrortext.Seen(ctx, o.Client)
	self, copies := mirrortext.Around(all, r.Topic)
	r.ReadOnly = self != nil && self.State != mirrortext.Promoted
	if self != nil {
		r.Filter = self.Filter
	}
	r.Mirrors = slices.DeleteFunc(copies, func(m mirrortext.Mirror) bool { return group != "" && !slices.Contains(m.Readers, group) })
	return err
}

// accessRow is the access of one identity in one role.
type accessRow struct {
	Group      string                 `json:"group"`
	Access     string                 `json:"access"`
	Allowed    bool                   `json:"allowed"`
	Reason     string                 `json:"reason,omitempty"` // why access is denied
	Binding    string                 `json:"binding,omitempty"`
	Identity   string                 `json:"identity,omitempty"`
	Grants     []client.CoveringGrant `json:"grants"`
	Until      time.Time              `json:"until,omitzero"` // when the last grant ends; zero: never, or there is none
	BucketRole string                 `json:"bucket_role,omitempty"`
	LastUsed   time.Time              `json:"last_used,omitzero"`
	Agents     int32                  `json:"agents"` // of the group that run with this role
}

func newAccessReport(q client.AccessQuery, answer client.TopicAccess, w client.AccessConfig) accessReport {
	identities := map[string]string{}
	if w.Open {
		identities[""] = "anybody local"
	}
	for _, b := range w.Bindings {
		identities[b.Name] = bindings.Identity(b.Match)
	}
	r := accessReport{Topic: q.Topic, Share: answer.Share, Access: []accessRow{}, ShareReaders: []string{}}
	for _, a := range answer.Groups {
		if a.Role == grants.Fetch && a.ReachesShare && !a.Allowed {
			r.ShareReaders = append(r.ShareReaders, a.Group)
		}
		for _, id := range a.Identities {
			identity := identities[id.Binding]
			if a.Role == grants.Table {
				identity = "query engines"
			}
			if id.Allowed || q.Group != "" {
				r.Access = append(r.Access, accessRow{
					Group: a.Group, Access: a.Role, Allowed: id.Allowed, Reason: id.Reason, Binding: id.Binding, Identity: identity,
					Grants: append([]client.CoveringGrant{}, a.Grants...), Until: lastEnd(a.Grants), BucketRole: a.BucketRole, LastUsed: id.LastUsed, Agents: a.Agents,
				})
			}
		}
	}
	return r
}

// lastEnd returns when the last of some grants ends, or zero if one has no end.
func lastEnd(grants []client.CoveringGrant) (last time.Time) {
	for _, g := range grants {
		if g.Until.IsZero() {
			return time.Time{}
		}
		if g.Until.After(last) {
			last = g.Until
		}
	}
	return last
}

func (r *accessRow) cells() []any {
	var grants []string
	for _, g := range r.Grants {
		if !g.Ended {
			grants = append(grants, g.Name)
		}
	}
	until, used := "never", "-"
	if len(grants) == 0 {
		grants, until = []string{"none needed"}, "-"
	} else if !r.Until.IsZero() {
		until = r.Until.Format(time.RFC3339)
	}
	if !r.LastUsed.IsZero() {
		used = r.LastUsed.Format(time.RFC3339)
	}
	return []any{r.Group, r.Access, words.OrDash(r.Identity), words.List(grants), until, used, words.OrDash(r.BucketRole)}
}

// whyNot returns a line that explains a denial.
func (r *accessRow) whyNot() string {
	why := r.Reason
	if i := slices.IndexFunc(r.Grants, func(g client.CoveringGrant) bool { return g.Ended && g.Until.Equal(r.Until) }); i >= 0 {
		why = fmt.Sprintf("grant %s ended at %s; %s", r.Grants[i].Name, r.Until.Format(time.RFC3339), why)
	}
	if r.Identity != "" && r.Binding != "" {
		return fmt.Sprintf("no %s as %s: %s", r.Access, r.Identity, why)
	}
	return fmt.Sprintf("no %s: %s", r.Access, why)
}

func printAccess(o *cli.Operator, r accessReport) error {
	var rows [][]any
	var denials []string
	for i := range r.Access {
		switch row := &r.Access[i]; {
		case row.Allowed:
			rows = append(rows, row.cells())
		case row.Access != grants.Jobs || row.Agents > 0 || len(row.Grants) > 0: // few groups are meant to run jobs
			denials = append(denials, row.whyNot())
		}
	}
	if o.JSON || len(rows) > 0 {
		if err := o.Print(r, "GROUP\tACCESS\tIDENTITY\tGRANT\tUNTIL\tLAST USED\tBUCKET ROLE", rows); err != nil || o.JSON {
			return err
		}
	} else if len(denials) == 0 {
		denials = append(denials, fmt.Sprintf("no group has access to topic %s of share %s", r.Topic, r.Share))
	}
	lines := make([][]any, len(denials))
	for i, text := range denials {
		lines[i] = []any{text}
	}
	if err := o.Print(nil, "", lines); err != nil {
		return err
	}
	if err := printTopicUsers(o, r.Users); err != nil || len(r.Mirrors) == 0 {
		return err
	}
	rows = nil
	for _, m := range r.Mirrors {
		rows = append(rows, []any{m.Topic, m.Share, m.State, words.List(m.Readers), m.Filter})
	}
	return o.Print(nil, "\nMIRROR\tSHARE\tSTATE\tREAD BY\tGETS", rows)
}

func printTopicUsers(o *cli.Operator, users []client.TopicUser) error {
	if len(users) == 0 {
		return nil
	}
	rows := make([][]any, len(users))
	for i, u := range users {
		hosts := "all"
		if len(u.OnlyFrom) > 0 {
			hosts = words.List(u.OnlyFrom)
		} else if len(u.NotFrom) > 0 {
			hosts = "all but " + words.List(u.NotFrom)
		}
		rows[i] = []any{u.Group, cli.UserOf(u.Principal), u.Access, hosts, u.Reason}
	}
	fmt.Fprintln(o.Out)
	return o.Print(nil, "GROUP\tUSER\tACCESS\tHOSTS\tWHY", rows)
}

// noteAccess prints notes about access that the rows don't show.
func noteAccess(o *cli.Operator, r accessReport, q client.AccessQuery, w client.AccessConfig) {
	var idle []string
	for _, row := range r.Access {
		if q.Group != "" && row.Allowed && len(row.Grants) > 0 && row.Agents == 0 && row.Access != grants.Table && !slices.Contains(idle, row.Access) {
			idle = append(idle, row.Access)
			o.Note("no agent of group %s runs with the role %s", row.Group, row.Access)
		}
	}
	if r.ReadOnly {
		o.Note("%s is a mirror, so no client can write to it, whatever grants say", r.Topic)
	}
	if r.Filter != nil {
		o.Note("its readers get only this of its source: %s", r.Filter)
	}
	if len(r.ShareReaders) > 0 {
		o.Note("objects of share %s hold records of all its topics, so a compromised agent of these groups can read this one, too: %s", r.Share, strings.Join(r.ShareReaders, ", "))
	}
	if w.Open {
		grants.NoteUnenforced(o)
	}
}
