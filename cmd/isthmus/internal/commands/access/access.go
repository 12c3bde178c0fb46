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

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/words"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/bindings"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/grants"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/mirrortext"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reach"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/reading"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/sharingtext"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/text/usage"
	"github.com/isthmusdata/isthmus/internal/topic"
)

func newAccess() *cobra.Command {
	var group string
	cmd := &cobra.Command{
		Use: "access [TOPIC]", Short: "List what partners get, or show who can read and write a topic", Args: cobra.MaximumNArgs(1),
		ValidArgsFunction: cli.Positional(cli.Asked(cli.ShownTopics)),
		Long: `Without a topic, access lists what each partner gets: which topics, rows and fields, and until when. It also lists revoked partners, and roles
that still open a bucket without a grant.

With a topic, access shows which groups can write to it, read it, query its table, or maintain its objects: by which identity, grant and
role at the bucket, until when, and when they last did. The control plane answers as it would answer their agents. The last use comes from the audit log, and
may be up to a minute later than the actual use.

With --group, access also explains why that group has no access. isthmus why checks its agents and users too, and suggests a fix. A client has at most the access of the group whose agents
it connects to. If groups have users or ACLs, a second table shows which users can write and read the topic, and by which ACL.
Further tables show its mirrors with their filters, and the groups that get its records without a grant for it: at the bucket, or in a mirror.

access does not contact the bucket. isthmus doctor checks what a role may do there.

For a topic named review, write isthmus access -- review, with any flags before the two dashes.`,
		Example: "  isthmus access\n  isthmus access events\n  isthmus access events --group analytics",
	}
	cmd.Flags().StringVar(&group, "group", "", "only this group of agents, and why it has no access")
	cmd.AddCommand(newAccessReview())
	return cli.AsOperator(cmd, func(ctx context.Context, o *cli.Operator, args []string) error {
		q := client.AccessQuery{Group: strings.TrimSpace(group)}
		if err := segment.CheckName("group", q.Group); err != nil && q.Group != "" {
			return usage.Error{Err: fmt.Errorf("--group: %w", err)}
		}
		if len(args) == 0 {
			return listPartners(ctx, o, q.Group)
		}
		q.Topic = strings.TrimSpace(args[0])
		if err := topic.CheckName(q.Topic); err != nil {
			return usage.Error{Err: err}
		}
		waits := func(g client.AccessGrant) bool {
			return (q.Group == "" || g.Group == q.Group) && reach.Covers(g, q.Topic)
		}
		answer, err := o.Client.Access(ctx, q)
		if errors.Is(err, topic.ErrUnknown) {
			grants.NoteWaiting(ctx, o, waits)
			return o.TopicFault(ctx, q.Topic, kerr.UnknownTopicOrPartition)
		}
		if err != nil {
			return err
		}
		facts, err := reading.Of(ctx, o.Client, reading.Reach)
		if err != nil {
			return err
		}
		w, known := facts.AccessConfig, facts.Reach
		if q.Group != "" {
			groups, err := o.Groups(ctx, w)
			if err != nil {
				return err
			}
			o.NoteMissing(ctx, "group", q.Group, groups)
		}
		report := newAccessReport(q, answer, known)
		users, err := o.Client.TopicUsers(ctx, q.Topic, q.Group)
		if err != nil {
			return err
		}
		report.Users = append([]client.TopicUser{}, users...)
		report.addReach(known, q.Group)
		if err := printAccess(o, report); err != nil {
			return err
		}
		noteAccess(o, report, q, known)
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
	// ShareReaders are groups without access to the topic whose agents can read its records at the bucket.
	ShareReaders []string `json:"share_readers"`
	// Users can use the topic through their groups.
	Users []client.TopicUser `json:"users"`
	// Mirrors have the topic's records, and readers of their own.
	Mirrors  []mirrortext.Mirror `json:"mirrors,omitempty"`
	ReadOnly bool                `json:"read_only,omitempty"` // the topic is a mirror
	Filter   *mirrortext.Filter  `json:"filter,omitempty"`    // of that mirror
	// Reach has every way in which a group gets the topic's records.
	Reach   []reach.Way `json:"reach"`
	Revoked time.Time   `json:"revoked,omitzero"` // when the group of --group was revoked
}

// addReach adds the ways to the topic's records, and its mirrors: of all groups, or of one.
func (r *accessReport) addReach(known *reach.Map, group string) {
	r.Reach = append([]reach.Way{}, known.Ways(group, r.Share, r.Topic)...)
	r.Revoked, _ = known.Revoked(group)
	for _, w := range r.indirect() {
		if w.By == reach.Bucket && !w.Mirrored {
			r.ShareReaders = append(r.ShareReaders, w.Group)
		}
	}
	self, copies := mirrortext.Around(known.Mirrors, r.Topic)
	if self != nil {
		r.ReadOnly, r.Filter = self.State != mirrortext.Promoted, self.Filter
	}
	isOther := func(g string) bool { return group != "" && g != group }
	for _, m := range known.WithReaders(copies...) {
		if m.Readers = slices.DeleteFunc(slices.Clone(m.Readers), isOther); group == "" || len(m.Readers) > 0 {
			r.Mirrors = append(r.Mirrors, m)
		}
	}
}

// indirect returns the ways that the rows of the report don't show.
func (r *accessReport) indirect() []reach.Way {
	allowed := map[string]bool{}
	for _, row := range r.Access {
		allowed[row.Group] = allowed[row.Group] || (row.Allowed && row.Access == grants.Fetch)
	}
	return reach.Indirect(reach.WithoutRefusedAgents(r.Reach, func(group string) bool { return allowed[group] }))
}

// accessRow is the access of one identity in one role.
type accessRow struct {
	Group      string                 `json:"group"`
	Guest      string                 `json:"guest,omitempty"` // its address. Identity is then that of the agents that its owner runs
	Access     string                 `json:"access"`
	Allowed    bool                   `json:"allowed"`
	Reason     string                 `json:"reason,omitempty"` // why access is denied
	Binding    string                 `json:"binding,omitempty"`
	Identity   string                 `json:"identity,omitempty"`
	Grants     []client.CoveringGrant `json:"grants"`
	Until      time.Time              `json:"until,omitzero"` // when the last grant ends; zero: never, or there is none
	BucketRole string                 `json:"bucket_role,omitempty"`
	Obstacle   string                 `json:"obstacle,omitempty"` // at the bucket: reach.Closed or reach.NoRole
	LastUsed   time.Time              `json:"last_used,omitzero"`
	Agents     int32                  `json:"agents"` // of the group that run with this role
}

func newAccessReport(q client.AccessQuery, answer client.TopicAccess, w *reach.Map) accessReport {
	identities := map[string]string{}
	if w.Open {
		identities[""] = "anybody local"
	}
	for _, b := range w.Bindings {
		identities[b.Name] = bindings.Identity(b.Match)
	}
	r := accessReport{Topic: q.Topic, Share: answer.Share, Access: []accessRow{}, ShareReaders: []string{}}
	for _, a := range answer.Groups {
		for _, id := range a.Identities {
			identity := identities[id.Binding]
			if a.Role == grants.Table {
				identity = "query engines"
			}
			guest, _ := w.Guest(a.Group)
			if id.Allowed || q.Group != "" {
				r.Access = append(r.Access, accessRow{
					Group: a.Group, Guest: guest.Address, Access: a.Role, Allowed: id.Allowed, Reason: id.Reason, Binding: id.Binding, Identity: identity,
					Grants: append([]client.CoveringGrant{}, a.Grants...), Until: lastEnd(a.Grants), BucketRole: a.BucketRole, LastUsed: id.LastUsed, Agents: a.Agents,
					Obstacle: w.Obstacle(a.Group, answer.Share, a.Role),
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
		until = words.End(r.Until)
	}
	if !r.LastUsed.IsZero() {
		used = r.LastUsed.Format(time.RFC3339)
	}
	role := map[string]string{"": words.OrDash(r.BucketRole), reach.Closed: r.BucketRole + " (closed)", reach.NoRole: "missing"}[r.Obstacle]
	who := words.OrDash(r.Identity)
	if r.Guest != "" {
		who = sharingtext.GuestReader(r.Guest)
	}
	return []any{r.Group, r.Access, who, words.List(grants), until, used, role}
}

// whyNot returns a line that explains a denial.
func (r *accessRow) whyNot(name string) string {
	why, access := r.Reason, topic.AccessWord(r.Access)
	// The control plane advises a grant without an end, and knows nothing of the filters that it would undo.
	if strings.HasPrefix(why, fmt.Sprintf("group %q has no grant to ", r.Group)) && (r.Access == grants.Fetch || r.Access == controlpb.RoleProduce) {
		why = fmt.Sprintf("it has no grant (this says what helps: isthmus why %s --group %s --access %s)", name, r.Group, access)
	}
	if i := slices.IndexFunc(r.Grants, func(g client.CoveringGrant) bool { return g.Ended && g.Until.Equal(r.Until) }); i >= 0 {
		why = fmt.Sprintf("grant %s expired on %s; %s", r.Grants[i].Name, words.LastDay(r.Until), why)
	}
	if r.Identity != "" && r.Binding != "" {
		return fmt.Sprintf("no %s access as %s: %s", access, r.Identity, why)
	}
	return fmt.Sprintf("no %s access: %s", access, why)
}

func printAccess(o *cli.Operator, r accessReport) error {
	var rows [][]any
	var denials []string
	for i := range r.Access {
		switch row := &r.Access[i]; {
		case row.Allowed:
			rows = append(rows, row.cells())
		case row.Guest != "" && row.Access != grants.Fetch: // guests only read
		case row.Access != grants.Jobs || row.Agents > 0 || len(row.Grants) > 0: // few groups are meant to run jobs
			denials = append(denials, row.whyNot(r.Topic))
		}
	}
	if o.JSON || len(rows) > 0 {
		if err := o.Print(r, "GROUP\tACCESS\tIDENTITY\tGRANT\tUNTIL\tLAST USED\tBUCKET ROLE", rows); err != nil || o.JSON {
			return err
		}
	} else if len(denials) == 0 {
		denials = append(denials, fmt.Sprintf("no group has a grant for topic %s of share %s", r.Topic, r.Share))
	}
	if !r.Revoked.IsZero() {
		denials = []string{"the group was revoked on " + words.ShortDay(r.Revoked)}
	}
	lines := make([][]any, len(denials))
	for i, text := range denials {
		lines[i] = []any{text}
	}
	if err := o.Print(nil, "", lines); err != nil {
		return err
	}
	var mirrors, others [][]any
	for _, m := range r.Mirrors {
		mirrors = append(mirrors, []any{m.Topic, m.Share, m.State, words.List(m.Readers), m.Filter.String() + m.Since()})
	}
	for _, w := range r.indirect() {
		if !w.Mirrored {
			others = append(others, []any{w.Group, w})
		}
	}
	return errors.Join(printTopicUsers(o, r.Users), printIfAny(o, "\nALSO READ BY\tHOW", others), printIfAny(o, "\nMIRROR\tSHARE\tSTATE\tREAD BY\tGETS", mirrors))
}

func printIfAny(o *cli.Operator, heading string, rows [][]any) error {
	if len(rows) == 0 {
		return nil
	}
	return o.Print(nil, heading, rows)
}

func printTopicUsers(o *cli.Operator, users []client.TopicUser) error {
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
	return printIfAny(o, "\nGROUP\tUSER\tACCESS\tHOSTS\tWHY", rows)
}

// noteOwnCredentials names the groups that the report doesn't list as readers, and whose own credentials may open the topic's bucket.
func noteOwnCredentials(o *cli.Operator, r accessReport, group string, w *reach.Map) {
	others := slices.DeleteFunc(w.WithoutRoleBesideMeta(), func(g string) bool {
		listed := slices.ContainsFunc(r.Reach, func(x reach.Way) bool { return x.Group == g && !x.Mirrored })
		return listed || (group != "" && g != group)
	})
	if len(others) > 0 && w.Encryption[r.Share].BesideMeta {
		o.Note("own credentials for all of the bucket read the keys in meta/, and so this topic too. These groups have no role there: %s", words.Some(others))
	}
}

// noteAccess prints notes about access that the rows don't show.
func noteAccess(o *cli.Operator, r accessReport, q client.AccessQuery, w *reach.Map) {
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
	var notes []string
	for _, way := range reach.Besides(r.Reach) {
		if way.Command != "" && !slices.Contains(notes, way.Advice()) {
			notes = append(notes, way.Advice())
		}
	}
	o.NoteTexts(notes)
	noteOwnCredentials(o, r, q.Group, w)
}
